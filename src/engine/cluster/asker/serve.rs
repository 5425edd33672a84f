//! Gives the stops that wait at the gates of a host their turns.

use std::time::{Duration, Instant};

use crate::engine::cluster::{gates, locking};
use crate::engine::live::gate::PAUSE;
use crate::engine::live::members::{Listed, NOT_RUN, State};
use crate::events::{Fault, Kind};
use crate::modules::guard::whole_host::WholeHost;
use crate::modules::{Failure, Fleet as _, OnHost};
use crate::remote::{AtGate, GateOrder};

use super::Asker;
use super::queue::Needed;

/// Marks the failure for a stop that was cancelled, so that the command which asked for it goes on.
pub(crate) const CANCELLED: &str = "stop_cancelled";
/// The pause between two attempts to reach a host again; sshd counts refused connections against us (PerSourcePenalties, OpenSSH 9.8).
pub(crate) const RECONNECT: Duration = Duration::from_secs(3);

impl Asker<'_> {
    /// Lets the stops that waited at the last look pass, each with the guard's permission, and waits until their members are back. `is_over` says
    /// whether a member that is stopped will stay so. Returns whether there was a stop.
    pub(crate) async fn serve(&self, host: &str, is_over: &(dyn Fn() -> bool + Sync)) -> Result<bool, Failure> {
        let engine = self.engine();
        let members = &self.engine().members;
        if members.at_gates(host).is_empty() || members.state().serving.iter().any(|on| on == host) {
            return Ok(false);
        }
        let _serving = Listed::new(members, |state: &mut State| &mut state.serving, host);
        // One command may stop several members.
        if members.gates_on(host).len() > 1 && gates::look(engine, host, true).await.is_err() {
            return Ok(false);
        }
        let on = OnHost { host: host.to_owned(), units: members.at_gates(host) };
        let boot = members.gates_on(host).into_iter().find(|(_, gate)| gate.last.at == Some(AtGate::HostDown));
        let boot = boot.map(|(_, gate)| gate.last.boot);
        let _goes_down = boot.as_ref().map(|_| Listed::new(members, |state: &mut State| &mut state.going_down, host));
        let _whole = boot.as_ref().map(|_| WholeHost::mark(&self.fleet, host));
        let on = if boot.is_some() { on } else { self.one_of_each_cluster(&on) };
        // Another run may give the stop its turn, and the host may start to shut down.
        let waits = || {
            let at = Some(if boot.is_some() { AtGate::HostDown } else { AtGate::Stop });
            members.gates_on(host).iter().any(|(unit, gate)| on.units.contains(unit) && gate.last.at == at)
        };
        match Box::pin(self.admit(&on, GateOrder::LetThrough, Some(&waits))).await {
            Ok(true) => {}
            Ok(false) => return Ok(true),
            // A host cannot stay half shut down for a run that was only asked to stop: its keeper takes over.
            Err(failure) if boot.is_some() && members.goes_on().is_err_and(|halt| halt.fault == Fault::Stopped) => {
                return Err(failure);
            }
            Err(failure) => return Err(self.hold(&on, failure).await),
        }
        match &boot {
            Some(boot) => self.wait_for_boot(host, boot).await.map_err(|failure| members.halt_for(host, failure))?,
            None => self.wait_until_passed(&on).await,
        }
        // A script may start the member only after it has stopped another one.
        let is_over = || is_over() || !members.at_gates(host).is_empty();
        Box::pin(self.settle(&on, is_over)).await?;
        if !members.state().down.iter().any(|down| down.on.host == host) {
            engine.say(Kind::MemberBack { host: host.to_owned() })?;
        }
        Ok(true)
    }

    /// Returns the members that stop together. Those of different systems may wait for each other in systemd's queue; those of one need a turn each.
    pub(crate) fn one_of_each_cluster(&self, on: &OnHost) -> OnHost {
        let parts = self.engine().run.guards().by_guard(&self.fleet, on).into_iter();
        OnHost { host: on.host.clone(), units: parts.filter_map(|(.., on)| on.units.into_iter().next()).collect() }
    }

    /// Waits for the turn of these members, and passes the permission on to their gates. Returns whether the turn was still `needed`.
    pub(crate) async fn admit(&self, on: &OnHost, order: GateOrder, needed: Needed<'_>) -> Result<bool, Failure> {
        let engine = self.engine();
        if engine.permit.is_none() {
            let what = format!("a check run stops no member, so the stop of {} gets no turn", on.units.join(", "));
            let next = "remove `check_mode: false` from the task that stops it";
            return Err(engine.members.halt_for(&on.host, Failure::on(Fault::Failed, &on.host, what).with_next(next)));
        }
        while self.turn(on, needed).await? {
            // If the order is lost, it is not known whether the member stops.
            let answers =
                gates::order(engine, on, order).await.map_err(|failure| engine.members.halt_for(&on.host, failure))?;
            if !answers.iter().any(|answer| answer.stale) {
                return Ok(true);
            }
            self.outwait_silence().await;
            engine.members.mark_back(on);
        }
        Ok(false)
    }

    /// Waits after a gate has refused a permission, until a stop that a keeper has allowed meanwhile can be seen.
    pub(crate) async fn outwait_silence(&self) {
        let text = "the hosts have not heard from this run for a while, so the guard is asked again";
        self.engine().warn_once(text.to_owned());
        tokio::time::sleep(Duration::from_secs(8)).await;
    }

    /// Waits until the stops that have permission have started. A lost connection is left to the wait for the member.
    async fn wait_until_passed(&self, on: &OnHost) {
        let engine = self.engine();
        let host = &on.host;
        let started = Instant::now();
        let passes =
            || engine.members.gates_on(host).iter().any(|(unit, gate)| on.units.contains(unit) && gate.last.passing);
        while gates::look(engine, host, false).await.is_ok() && passes() && started.elapsed() < self.boot_limit(host) {
            tokio::time::sleep(PAUSE / 2).await;
        }
    }

    /// Returns how long a host may take to reboot.
    pub(crate) fn boot_limit(&self, host: &str) -> Duration {
        let given = self.fleet.var(host, "reboot_timeout");
        Duration::from_secs(
            given.and_then(|given| given.as_u64().or_else(|| given.as_str()?.parse().ok())).unwrap_or(600),
        )
    }

    /// Waits until the host answers with another boot ID than this one.
    pub(crate) async fn wait_for_boot(&self, host: &str, before: &str) -> Result<(), Failure> {
        let engine = self.engine();
        let started = Instant::now();
        engine.locks.expect_boot(host);
        loop {
            tokio::time::sleep(RECONNECT).await;
            let asked = async { Ok::<_, Failure>(self.fleet.reach_once(host).await?.once().boot_id().await?) };
            let why = match asked.await {
                Ok(now) if now != before => break,
                Ok(_) => "it does not go down".to_owned(),
                Err(failure) => failure.msg,
            };
            if started.elapsed() > self.boot_limit(host) {
                return Err(not_back(host, started.elapsed(), &why));
            }
        }
        // The next question to the guard reports a lock that cannot be re-acquired.
        let _ = locking::confirm(engine).await;
        Ok(())
    }

    /// Keeps refused stops waiting. If they failed instead, their script would go on as if the member were down.
    async fn hold(&self, on: &OnHost, mut failure: Failure) -> Failure {
        let engine = self.engine();
        let host = &on.host;
        if failure.result.contains_key(NOT_RUN) {
            // The task has run up to this stop.
            let fault = engine.members.goes_on().err().map_or(failure.fault, |halt| halt.fault);
            failure = Failure::on(
                fault,
                host,
                format!("the task has started, but its stop of {} got no turn", on.units.join(", ")),
            );
        }
        engine.progress(|progress| progress.changed = true);
        for unit in &on.units {
            let one = OnHost { host: host.clone(), units: vec![unit.clone()] };
            let Some(answer) = gates::order(engine, &one, GateOrder::Hold).await.ok().and_then(|mut all| all.pop())
            else {
                continue;
            };
            engine.warn_once(match answer.at {
                _ if answer.cancelled => {
                    failure.result.insert(CANCELLED.to_owned(), true.into());
                    format!(
                        "{host}: a package tried to stop {unit}; that was cancelled, so that the package manager can finish. The member keeps \
                         serving; once the cluster is healthy, restart it: `quorate run restart --limit {host}`"
                    )
                }
                Some(AtGate::Stop | AtGate::HostDown) => format!(
                    "{host}: a command tried to stop {unit}; the stop is on hold and the member keeps serving. Once the cluster is healthy, \
                     `quorate run restart --limit {host}` gives it its turn"
                ),
                _ => format!("{host}: the stop of {unit} was no longer waiting when quorate refused it"),
            });
        }
        failure
    }
}

/// Returns the failure for a host that has not answered for this long since its shutdown.
pub(crate) fn not_back(host: &str, waited: Duration, why: &str) -> Failure {
    Failure::on(
        Fault::MemberDown,
        host,
        format!("not back {} s after its shutdown (`reboot_timeout`): {why}", waited.as_secs()),
    )
}
