//! The gates that a run has on hosts with members: setting them up, looking at them, and leaving them.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;

use crate::events::{Fault, Kind};
use crate::modules::{Failure, Fleet as _, OnHost};
use crate::remote::{self, AtGate, Change, GateAnswer, GateOrder, GateRule, Probe};
use crate::transport::BoxFuture;

use super::super::execute::Engine;
use super::asker::Asker;
use super::{GUARD, Members};

/// The interval between two checks of a gate while a task runs behind it.
pub(super) const PAUSE: Duration = Duration::from_millis(250);
/// How long a gate certainly exists after a check: well below the lease of `state.sh`.
const FRESH: Duration = Duration::from_secs(8);
/// How long a member may take to be healthy again if its guard does not say.
const BACK: Duration = Duration::from_secs(600);

/// A gate that the run has put on a host.
#[derive(Clone)]
pub(super) struct Gate {
    pub(super) remote: remote::Gate,
    /// Its last answer.
    pub(super) last: GateAnswer,
    /// Whether the stop that waits was refused by an earlier run. It stays on hold until a command asks for it again.
    is_inherited: bool,
    /// Whether the host had not finished its boot.
    pub(super) boots: bool,
    seen: Instant,
    /// Held while the gate is asked.
    talk: Arc<tokio::sync::Mutex<()>>,
}

impl Gate {
    pub(super) fn has_stop(&self) -> bool {
        matches!(self.last.at, Some(AtGate::Stop | AtGate::HostDown))
    }

    /// Whether a stop waits for this run's permission.
    pub(super) fn waits(&self) -> bool {
        self.has_stop() && !self.is_inherited
    }
}

impl Members {
    pub(super) fn gates_on(&self, host: &str) -> Vec<(String, Gate)> {
        self.state().gates.get(host).cloned().unwrap_or_default().into_iter().collect()
    }

    /// Returns the units of a host whose stops waited for permission at the last look.
    pub(super) fn at_gates(&self, host: &str) -> Vec<String> {
        self.gates_on(host).into_iter().filter(|(_, gate)| gate.waits()).map(|(unit, _)| unit).collect()
    }

    /// Whether a shutdown of the host waits for its turn. One that is only `scheduled` does so if it is a task's.
    pub(in crate::engine) fn holds_shutdown(&self, host: &str, scheduled: bool) -> bool {
        let state = self.state();
        let holds = |gate: &Gate| !gate.last.passing && gate.seen.elapsed() < FRESH;
        let is_gated = state.gates.get(host).is_some_and(|gates| !gates.is_empty() && gates.values().all(holds));
        let is_own =
            state.scripts.iter().any(|on| on == host) || state.later.get(host).is_some_and(|of| of.has_shutdown());
        is_gated && !state.open.iter().any(|on| on == host) && (is_own || !scheduled)
    }
}

/// Returns the refusal of a task for which no gate would hold.
pub(super) fn no_gate(host: &str, units: &[String], why: &str, next: &str) -> Failure {
    let text = format!(
        "{host}: no gate can hold the stops of {}: {why}\nnext: {next}; or set `{GUARD}: none` to go on without a guard",
        units.join(", ")
    );
    Failure::new(Fault::Refused, text)
}

impl Asker<'_> {
    /// Puts a gate before the stops of each of these members that runs, unless there is one.
    pub(super) async fn put_gates(&self, on: &OnHost, root: &Probe) -> Result<(), Failure> {
        let (engine, host) = (self.fleet.engine, &on.host);
        let Some(permit) = &engine.permit else { return Ok(()) };
        let known = engine.members.gates_on(host);
        for unit in &on.units {
            let known = known.iter().find(|(name, _)| name == unit).map(|(_, gate)| gate);
            if known.is_some_and(|gate| gate.seen.elapsed() < FRESH && !gate.boots) || !is_up(root, unit).await? {
                continue;
            }
            // A gate under a unit's other name, such as Debian's etcd2.service, would hold the stops that have permission.
            if self.is_alias(host, unit, root).await? {
                continue;
            }
            let remote = Change::new(root.host().clone(), permit).gate(unit, &engine.run.options.run);
            let last = remote.put(&self.rule(host, unit).await).await.map_err(|error| match error {
                remote::RemoteError::Failed { detail, .. } => {
                    let why = detail.lines().next().unwrap_or_default();
                    no_gate(host, std::slice::from_ref(unit), why, "remove the cause; a gate needs 100 KiB in /run")
                }
                error => error.into(),
            })?;
            engine.note_answer(host, unit, &last);
            let is_inherited = last.held && known.is_none_or(|gate| gate.is_inherited);
            let gate =
                Gate { remote, is_inherited, boots: last.boots, last, seen: Instant::now(), talk: Arc::default() };
            engine.members.state().gates.entry(host.clone()).or_default().insert(unit.clone(), gate);
        }
        Ok(())
    }

    /// Whether this is another name of one of the host's members.
    async fn is_alias(&self, host: &str, unit: &str, root: &Probe) -> Result<bool, Failure> {
        let mut others = self.found(host).await?.units;
        others.retain(|other| other != unit);
        Ok(!others.is_empty() && others.contains(&root.unit(unit).await?.get("Id").to_owned()))
    }

    async fn rule(&self, host: &str, unit: &str) -> GateRule {
        self.guard.gate_rule(&self.fleet, host, unit).await.unwrap_or_else(|| {
            // The cluster is not known, so any host of the play may belong to it, and so may others.
            let hosts = &self.fleet.play.lists.all;
            let place = hosts.iter().position(|other| other == host).unwrap_or(hosts.len());
            GateRule::by_the_clock(place, hosts.len().max(3), BACK)
        })
    }

    /// Puts gates before all members on these hosts, so that no other program stops one while the run has another one down. The guard deals with hosts
    /// that do not answer.
    pub(super) async fn put_gates_on(&self, hosts: &[String]) -> Result<(), Failure> {
        let mut each: Vec<BoxFuture<'_, Result<(), Failure>>> = Vec::new();
        for host in hosts.iter().filter(|host| self.fleet.var(host, GUARD).is_none_or(|value| value != "none")) {
            each.push(Box::pin(async move {
                self.fleet.reach_once(host).await?;
                let on = OnHost { host: host.clone(), units: self.found(host).await?.units };
                self.put_gates(&on, &self.fleet.reach_once(host).await?.once()).await
            }));
        }
        let mut failures = self.fleet.engine.on_each(each).await.into_iter().filter_map(Result::err);
        failures.find(|failure| failure.fault == Fault::Refused).map_or(Ok(()), Err)
    }
}

/// Whether a unit runs. None does on a host that has only the files of systemd.
pub(super) async fn is_up(probe: &Probe, unit: &str) -> Result<bool, Failure> {
    match probe.unit(unit).await {
        Ok(state) => Ok(state.is_up()),
        Err(_) if matches!(probe.run(&["test", "-d", "/run/systemd/system"]).await, Ok(ran) if !ran.success()) => {
            Ok(false)
        }
        Err(error) => Err(error.into()),
    }
}

impl Engine<'_> {
    /// Looks at the gates of a host, which also renews their leases.
    pub(super) async fn look_at_gates(&self, host: &str, closely: bool) -> Result<(), Failure> {
        for (unit, gate) in self.members.gates_on(host) {
            // Otherwise an answer could overtake the one that reports the end of the member.
            let _one_at_a_time = gate.talk.lock().await;
            self.note_answer(host, &unit, &gate.remote.look(closely).await?);
        }
        Ok(())
    }

    /// Gives the gates of these members an order, and returns their answers.
    pub(super) async fn order_gates(&self, on: &OnHost, order: GateOrder) -> Result<Vec<GateAnswer>, Failure> {
        let mut answers = Vec::new();
        for (unit, gate) in self.members.gates_on(&on.host).iter().filter(|(unit, _)| on.units.contains(unit)) {
            let _one_at_a_time = gate.talk.lock().await;
            let answer = match gate.remote.order(order).await.map_err(Failure::from) {
                // The connection may have been lost long before, and each order may be given twice.
                Err(failure) if failure.lost => gate.remote.order(order).await?,
                answer => answer?,
            };
            self.note_answer(&on.host, unit, &answer);
            answers.push(answer);
        }
        Ok(answers)
    }

    /// Keeps a gate's answer, and reports stops that the guard was not asked about.
    fn note_answer(&self, host: &str, unit: &str, answer: &GateAnswer) {
        let mut state = self.members.state();
        let (may_boot, may_end) = (state.may_stop(host, None), state.may_stop(host, Some(unit)));
        let Some(gates) = state.gates.get_mut(host).filter(|_| answer.at.is_some()) else { return };
        let Some(gate) = gates.get_mut(unit) else { return };
        let (booted, differs) = (gate.last.boot != answer.boot, gate.last.at != answer.at);
        gate.is_inherited &= answer.held;
        (gate.last, gate.seen) = (answer.clone(), Instant::now());
        if answer.at == Some(AtGate::NoGate) {
            // The next task that may stop something puts a new one there.
            gates.remove(unit);
        }
        drop(state);
        if booted && !may_boot {
            self.report_unasked(host, "the host has rebooted");
        } else if answer.ended && !may_end {
            self.report_unasked(host, &format!("{unit} has ended"));
        } else if answer.passed_alone {
            let what = format!("while this run was silent, {unit} has stopped in its turn, but");
            // A broken journal is reported at the end of the task.
            let _ = self.emit(Kind::StopUnasked { host: host.to_owned(), what });
        }
        if differs {
            self.members.changed.notify_waiters();
        }
    }

    /// Reports that a member has stopped past its gate, or may have.
    pub(super) fn report_unasked(&self, host: &str, what: &str) {
        let mut state = self.members.state();
        state.unasked.push((host.to_owned(), what.to_owned()));
        state.asked = true;
        drop(state);
        // A broken journal is reported at the end of the task.
        let _ = self.emit(Kind::StopUnasked { host: host.to_owned(), what: what.to_owned() });
    }

    /// Leaves the gates of these hosts, or all gates if no hosts are named.
    pub(in crate::engine) async fn leave_gates(&self, hosts: Option<&[String]>) {
        let leaves = |host: &String, _: &mut _| hosts.is_none_or(|hosts| hosts.contains(host));
        let gone: Vec<_> = self.members.state().gates.extract_if(.., leaves).collect();
        let mut leave: Vec<BoxFuture<'_, ()>> = Vec::new();
        for gate in gone.iter().flat_map(|(_, gates)| gates.values()) {
            leave.push(Box::pin(async move {
                // An unreachable host removes its gate by itself.
                let order = gate.remote.leave(self.run.options.resumes.as_deref());
                let _ = tokio::time::timeout(Duration::from_secs(15), order).await;
            }));
        }
        join_all(leave).await;
    }
}
