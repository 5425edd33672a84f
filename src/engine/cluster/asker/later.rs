//! Asks hosts what is still to come, and keeps their gates for it.

use std::time::Duration;

use crate::engine::cluster::reading::Reading;
use crate::engine::live::ledger::{Ledger, Shows};
use crate::engine::run::halt::Halt;
use crate::events::{Fault, Kind};
use crate::modules::guard::search::Found;
use crate::modules::stops::Effects;
use crate::modules::{Failure, OnHost};
use crate::remote::{Pending, PendingKind, Probe};
use crate::transport::BoxFuture;

use super::Asker;

impl Asker<'_> {
    /// Notes what is on a host before the run can have left anything, unless that is known. `run` is the time of a task that has run already.
    pub(crate) async fn start_ledger(&self, host: &str, probe: &Probe, run: Duration) -> Result<(), Failure> {
        let members = &self.engine().members;
        if !members.state().later.contains_key(host) {
            let ledger = Ledger::new(probe.coming(None, &[]).await?, run);
            members.state().later.entry(host.to_owned()).or_insert(ledger);
        }
        Ok(())
    }

    /// Asks the host what is still to come, after a task with this text. Returns whether the host is shutting down.
    pub(crate) async fn update_ledger(&self, host: &str, probe: &Probe, task: &Reading) -> Result<bool, Failure> {
        let members = &self.engine().members;
        let before = members.ledger(host, |ledger| ledger.clone());
        let coming = probe.coming(Some(&before.ids()), &before.processes()).await?;
        if coming.goes_down {
            return Ok(true);
        }
        let found = self.found(host).await?;
        for pending in members.ledger(host, |ledger| ledger.update(coming)) {
            let shows = self.shows(&pending, host, probe, &found, task).await?;
            members.ledger(host, |ledger| ledger.add(pending, shows));
        }
        if members.ledger(host, |ledger| ledger.gates_until() != before.gates_until()) {
            self.keep_gates(host, probe).await?;
        }
        Ok(false)
    }

    /// Leaves alone what a task without the guard has left on the host.
    pub(crate) async fn ignore_left(&self, host: &str) -> Result<(), Failure> {
        let members = &self.engine().members;
        let root = self.fleet.reach_once(host).await?.once();
        let before = members.state().later.get(host).cloned().unwrap_or_default();
        let coming = root.coming(None, &before.processes()).await?;
        members.ledger(host, |ledger| ledger.ignore_new(coming));
        Ok(())
    }

    async fn shows(
        &self,
        pending: &Pending,
        host: &str,
        probe: &Probe,
        found: &Found,
        task: &Reading,
    ) -> Result<Shows, Failure> {
        let reading = match pending.kind {
            PendingKind::Shutdown { .. } => Reading { effects: Effects::of("shutdown"), ..Reading::default() },
            // The module `script` has removed its file.
            PendingKind::Process { .. } if pending.text.contains("/quorate-script-") => task.clone(),
            _ => {
                Reading::of(Effects::of(&pending.text), "", probe, found, &self.guard.signs(&self.fleet, host)).await?
            }
        };
        let of_unasked =
            found.unasked.as_ref().and_then(|one| one.stopped_by(&reading.effects, &reading.stopped, &found.apart));
        Ok(match reading.stops() {
            _ if reading.forces || of_unasked.is_some() => Shows::Forced,
            true if !found.carriers.is_empty() || matches!(pending.kind, PendingKind::Cron { .. }) => Shows::Forced,
            true => Shows::Stop,
            false => Shows::NoStop,
        })
    }

    /// Tells the host's gates how long to stay, at once: the run may be killed.
    pub(crate) async fn keep_gates(&self, host: &str, root: &Probe) -> Result<(), Failure> {
        let members = &self.engine().members;
        let time = members.ledger(host, |ledger| ledger.gates_until().map(|until| until.duration_since(ledger.clock)));
        if time.is_some() {
            let on = OnHost { host: host.to_owned(), units: self.found(host).await?.units };
            // The recap says if there is no gate.
            let _ = self.put_gates(&on, root).await;
        }
        let for_shutdown =
            members.ledger(host, |ledger| ledger.has_shutdown() && ledger.to_come(host, true).len() == 1);
        for (_, gate) in members.gates_on(host) {
            gate.remote.stay(time.unwrap_or_default().unsigned_abs(), for_shutdown).await?;
        }
        Ok(())
    }

    /// Asks once more where something was left, for at most this long, and reports all that is still to come. Fails if no gate holds some of it.
    pub(crate) async fn report_later(&self, longest: Duration) -> Result<(), Halt> {
        let engine = self.engine();
        let members = &self.engine().members;
        let mut hosts = members.state().later.clone();
        hosts.retain(|host, ledger| !ledger.to_come(host, true).is_empty());
        let mut each: Vec<BoxFuture<'_, Result<(), Failure>>> = Vec::new();
        for host in hosts.keys() {
            each.push(Box::pin(async move {
                let root = self.fleet.reach_once(host).await?.once();
                self.update_ledger(host, &root, &Reading::default()).await?;
                self.keep_gates(host, &root).await
            }));
        }
        // For a host that does not answer, its last answer counts.
        let _ = tokio::time::timeout(longest, engine.on_each(each)).await;
        let mut all = members.on_hold();
        for host in hosts.keys() {
            let gated = !members.gates_on(host).is_empty();
            all.extend(members.ledger(host, |ledger| ledger.to_come(host, gated)));
        }
        let ungated: Vec<String> =
            all.iter().filter(|one| !one.gated).map(|one| format!("{} on {}", one.what, one.host)).collect();
        for one in all {
            // If the journal has failed, the other outputs still get this event.
            let _ = engine.emit(Kind::StopToCome(one));
        }
        if ungated.is_empty() {
            return Ok(());
        }
        Err(Halt::new(
            Fault::StopToCome,
            format!("no gate can hold a stop that is still to come: {}", ungated.join("; ")),
            "cancel these, or make sure that each member is back before the next one stops",
        ))
    }
}
