//! What the run knows about its gates, and about the stops that are still to come.

use crate::engine::live::gate::Gate;
use crate::engine::live::ledger::Ledger;
use crate::events::ToCome;
use crate::modules::OnHost;
use crate::remote::AtGate;

use super::Members;

impl Members {
    pub(crate) fn gates_on(&self, host: &str) -> Vec<(String, Gate)> {
        self.state().gates.get(host).cloned().unwrap_or_default().into_iter().collect()
    }

    /// Returns the units of a host whose stops waited for permission at the last look.
    pub(crate) fn at_gates(&self, host: &str) -> Vec<String> {
        self.gates_on(host).into_iter().filter(|(_, gate)| gate.waits()).map(|(unit, _)| unit).collect()
    }

    /// Whether a shutdown of the host waits for its turn. One that is only `scheduled` does so if it is a task's.
    pub(crate) fn holds_shutdown(&self, host: &str, scheduled: bool) -> bool {
        let state = self.state();
        let is_gated = state.gates.get(host).is_some_and(|gates| !gates.is_empty() && gates.values().all(Gate::holds));
        let is_own =
            state.scripts.iter().any(|on| on == host) || state.later.get(host).is_some_and(|of| of.has_shutdown());
        is_gated && !state.open.iter().any(|on| on == host) && (is_own || !scheduled)
    }

    pub(crate) fn ledger<T>(&self, host: &str, act: impl FnOnce(&mut Ledger) -> T) -> T {
        act(self.state().later.entry(host.to_owned()).or_default())
    }

    /// Returns the stops that wait at gates.
    pub(crate) fn on_hold(&self) -> Vec<ToCome> {
        let mut all = Vec::new();
        for (host, gates) in &self.state().gates {
            for (unit, gate) in gates.iter().filter(|(_, gate)| gate.has_stop()) {
                let what = if gate.last.at == Some(AtGate::HostDown) { "a shutdown" } else { "a stop" };
                let what = format!("{what} that is on hold at the gate of {unit}");
                all.push(ToCome { host: host.clone(), what, due: None, gated: true, gate_until: None });
            }
        }
        all
    }

    /// Notes those of these members that have got no gate, since they are not running. The task that starts now may start them.
    pub(crate) fn note_stopped(&self, on: &OnHost) {
        let gates = self.gates_on(&on.host);
        let mut stopped = on.clone();
        stopped.units.retain(|unit| !gates.iter().any(|(gated, _)| gated == unit));
        let mut state = self.state();
        if !stopped.units.is_empty() && !state.may_start.contains(&stopped) {
            state.may_start.push(stopped);
        }
    }
}
