//! After a module has run: the stops that it has left for later get their turns, its members come back, and nothing else may have stopped.

use std::time::{Duration, Instant};

use crate::engine::cluster::asker::Asker;
use crate::engine::cluster::asker::serve::{RECONNECT, not_back};
use crate::engine::cluster::reading::Reading;
use crate::engine::cluster::{gates, locking};
use crate::engine::live::gate::PAUSE;
use crate::engine::live::ledger::{Ledger, SOON};
use crate::engine::live::members::NOT_RUN;
use crate::engine::run::halt::Halt;
use crate::events::{Fault, Kind};
use crate::modules::guard::unasked::change;
use crate::modules::row::RunsOn;
use crate::modules::{CheckMode, Failure, OnHost};
use crate::remote::{Change, GateOrder, Pending, Probe};

use super::before::Why;
use super::{CallFleet, Watched};

/// How long a host may be silent after a script that is not known to reboot it.
const SILENT: Duration = Duration::from_secs(30);
/// How long logind may take to start a shutdown, or a member to act on a signal, after the command has returned.
const ORDERED: Duration = Duration::from_secs(2);
/// How long to wait for a member that a later task may have to start: after the task that ended it, and after each further one.
const FIRST: Duration = Duration::from_secs(20);
const FURTHER: Duration = Duration::from_secs(5);

impl CallFleet<'_> {
    /// Watches the host after a module that has changed it without asking: a new file may start a unit.
    pub(super) async fn watch_change(&self, asker: &Asker<'_>, took: Duration) -> Result<(), Failure> {
        let row = self.prepared.row;
        let is_other = row.works_on_a_quorum_system() || row.check == CheckMode::Runs || row.place != RunsOn::Host;
        let has_asked = {
            let permissions = self.permissions.lock();
            permissions.watched.is_some() || !permissions.opened.is_empty()
        };
        if is_other || has_asked || !self.has_members().await? {
            return Ok(());
        }
        let root = asker.root(self.on).await??;
        if self.is_unguarded()? {
            return asker.ignore_left(self.on).await;
        }
        asker.start_ledger(self.on, &root, took).await?;
        self.start_watch(Watched { root, reading: Reading::default(), waits_for_boot: false });
        Ok(())
    }

    /// Returns when nothing that the call has stopped is down or about to stop, or the host has to go on alone. Returns whether the host has rebooted.
    pub(crate) async fn finish(&self, asker: &Asker<'_>) -> Result<bool, Failure> {
        let engine = self.prepared.engine;
        let members = &self.prepared.engine.members;
        let opened = std::mem::take(&mut self.permissions.lock().opened);
        if !opened.is_empty() {
            // The task may have taken the host down.
            let _ = asker.ignore_left(self.on).await;
        }
        for (unit, gate, _) in opened {
            let is_own = members.gates_on(self.on).iter().any(|(own, _)| *own == unit);
            let _ = gate.order(if is_own { GateOrder::Shut } else { GateOrder::Leave }).await;
        }
        let others = std::mem::take(&mut self.permissions.lock().others);
        for host in others {
            // The play must know of a stop that waits there before it ends.
            let _ = gates::look(engine, &host, true).await;
        }
        let watched = self.permissions.lock().watched.clone();
        let mut booted = false;
        let permitted = self.permissions.lock().permitted.clone();
        if let Some(watched) = &watched {
            let boot = members.ledger(self.on, |ledger| ledger.boot.clone());
            let shutdown = self.follow(asker, watched).await.map_err(|failure| members.halt_for(self.on, failure))?;
            booted = members.ledger(self.on, |ledger| ledger.boot != boot);
            let effects = &watched.reading.effects;
            let stays_down = (effects.kills || effects.forces) && !effects.shuts_down && !effects.mentions("start");
            self.end_turn(asker, stays_down || effects.powers_off).await?;
            if let Some((shutdown, wait)) = shutdown {
                self.shut_down(asker, &watched.root, &shutdown, wait).await?;
            }
            // A stop that has reached the gate only now.
            while asker.serve(self.on, &|| true).await? {}
        }
        // A host that continues alone may have started its member again.
        for left in members.down_by(self.scope.host).into_iter().filter(|left| !permitted.contains(&left.on)) {
            match left.may_return {
                true => asker.settle_within(&left.on, FURTHER).await,
                false => asker.settle(&left.on, || true).await?,
            }
        }
        if booted {
            // The next question to the guard reports a lock that cannot be re-acquired.
            let _ = locking::confirm(engine).await;
        }
        self.compare(asker).await.map(|()| booted)
    }

    /// Waits for the stops of the next minutes. Returns a shutdown among them, which is cancelled, and the time that it had left.
    async fn follow(&self, asker: &Asker<'_>, watched: &Watched) -> Result<Option<(Pending, Duration)>, Failure> {
        let engine = self.prepared.engine;
        let members = &self.prepared.engine.members;
        let host = self.on;
        let root = watched.root.clone().once();
        let effects = &watched.reading.effects;
        let started = Instant::now();
        let mut shutdown = None;
        let mut answered = started;
        let mut goes_down = effects.shuts_down && !watched.waits_for_boot;
        let mut said = String::new();
        if goes_down || effects.kills || effects.forces {
            tokio::time::sleep(ORDERED).await;
        }
        loop {
            let asked = async {
                let is_stopping = asker.update_ledger(host, &root, &watched.reading).await?;
                gates::look(engine, host, true).await.map(|()| is_stopping)
            };
            let answer = asked.await;
            let has_turn = self.is_in_turn() || !self.permissions.lock().permitted.is_empty();
            if matches!(answer, Ok(false))
                && let Some(soon) = self.cancel_shutdown(&root).await?
            {
                shutdown = Some((soon.0, Instant::now() + soon.1));
                continue;
            }
            if answer.is_ok() && asker.serve(host, &|| true).await? {
                answered = Instant::now();
                continue;
            }
            goes_down |= matches!(answer, Ok(true));
            let limit = if goes_down { asker.boot_limit(host) } else { SILENT };
            match answer {
                Ok(false) => answered = Instant::now(),
                // The wait for the member reports these.
                Err(_) if watched.waits_for_boot || effects.powers_off => break,
                Ok(true) | Err(_) if answered.elapsed() < limit => {
                    tokio::time::sleep(RECONNECT).await;
                    continue;
                }
                Ok(true) => return Err(not_back(host, limit, "it does not go down")),
                Err(failure) if goes_down => return Err(not_back(host, limit, &failure.msg)),
                Err(failure) => {
                    gates::report_unasked(
                        engine,
                        host,
                        "the host does not answer after a script, so its member may have stopped",
                    );
                    return Err(failure);
                }
            }
            // A member with a turn is waited for in any case; otherwise the gate stays.
            let goes_on = has_turn || (engine.stop_if_asked().is_ok() && members.goes_on().is_ok());
            let soon = members.ledger(host, |ledger| ledger.stop_soon(has_turn).map(ToString::to_string));
            let Some(what) = soon.filter(|_| goes_on && started.elapsed() < SOON.unsigned_abs() * 2) else { break };
            if said != what {
                self.progress(format!("waiting for {what}, which the task has left, and which may stop a member"))?;
                said = what;
            }
            tokio::time::sleep(PAUSE * 2).await;
        }
        Ok(shutdown.map(|(shutdown, due)| (shutdown, due.saturating_duration_since(Instant::now()))))
    }

    fn progress(&self, text: String) -> Result<(), Failure> {
        let host = self.on.to_owned();
        let act = "guard".to_owned();
        self.prepared.engine.say(Kind::Progress { host, act, text, done: None, total: None })
    }

    /// Cancels a shutdown of the next minutes, and returns it. The machine that quorate runs on keeps its own, since quorate cannot wait for that.
    async fn cancel_shutdown(&self, root: &Probe) -> Result<Option<(Pending, Duration)>, Failure> {
        let engine = self.prepared.engine;
        let soon = engine.members.ledger(self.on, |ledger| ledger.shutdown_soon().filter(|_| !is_this_machine(ledger)));
        if let (Some(_), Some(permit)) = (&soon, engine.permit.as_ref().or(self.exempt)) {
            Change::new(root.host().clone(), permit).cancel_shutdown().await?;
        }
        Ok(soon)
    }

    /// Orders a cancelled shutdown again, when both its time and its turn have come.
    async fn shut_down(
        &self,
        asker: &Asker<'_>,
        root: &Probe,
        shutdown: &Pending,
        wait: Duration,
    ) -> Result<(), Failure> {
        let engine = self.prepared.engine;
        let members = &self.prepared.engine.members;
        let host = self.on;
        let mode = &shutdown.name;
        let Some(permit) = &engine.permit else { return Ok(()) };
        // The task has run, so nothing is refused "before any change" any more.
        engine.progress(|progress| progress.changed = true);
        let turn = async {
            let found = asker.found(host).await?;
            if let Some(unasked) = &found.unasked {
                return Err(unasked.refusal(host, &shutdown.to_string()));
            }
            self.progress(format!(
                "the task has scheduled a {mode}; it waits {} s, and then for its turn",
                wait.as_secs()
            ))?;
            let due = Instant::now() + wait;
            while Instant::now() < due {
                let goes_on = members.goes_on().and_then(|()| engine.goes_on_with(self.scope.host));
                goes_on.map_err(|halt| Failure::from(Halt { fault: Fault::Stopped, ..halt }))?;
                tokio::time::sleep(PAUSE).await;
            }
            self.take_turn(asker, self.outside_of_turn(&found), Why::Host, root).await
        };
        if let Err(failure) = turn.await {
            engine
                .warn_once(format!("{host}: the {mode} that a task had scheduled was cancelled, and has not happened"));
            if failure.result.contains_key(NOT_RUN) {
                return Err(Failure::on(failure.fault, host, "the host stays up; its member keeps running"));
            }
            return Err(Failure::of(failure.fault, *failure.cause));
        }
        if self.is_in_turn() {
            members.note_stop_in_turn(host);
            self.report_down()?;
        }
        let boot = members.ledger(host, |ledger| ledger.boot.clone());
        let stays_down = matches!(mode.as_str(), "poweroff" | "halt");
        let down = async {
            engine.say(Kind::ActBegins { host: host.to_owned(), act: mode.clone() })?;
            match Change::new(root.host().clone(), permit).shut_down(mode, &shutdown.text).await.map_err(Failure::from)
            {
                Err(failure) if !failure.lost => return Err(failure),
                _ if stays_down => tokio::time::sleep(SILENT).await,
                _ => asker.wait_for_boot(host, &boot).await?,
            }
            engine.say(Kind::ActEnded { host: host.to_owned() })
        };
        down.await.map_err(|failure| members.halt_for(host, failure))?;
        self.end_turn(asker, stays_down).await
    }

    /// Shuts the gates of the members that had permission, and waits for them; only briefly if a later task may have to start them.
    async fn end_turn(&self, asker: &Asker<'_>, stays_down: bool) -> Result<(), Failure> {
        let engine = self.prepared.engine;
        let permitted = std::mem::take(&mut self.permissions.lock().permitted);
        for on in permitted {
            // A lock that was lost in a reboot is re-acquired before anything is done on the host that depends on it.
            let _ = locking::confirm(engine).await;
            // The wait for the member reports a lost connection.
            let _ = gates::order(engine, &on, GateOrder::Shut).await;
            match engine.members.down_by(self.scope.host).iter().find(|left| left.on == on) {
                Some(left) if left.may_return => asker.settle_within(&on, FURTHER).await,
                _ if stays_down => asker.settle_within(&on, FIRST).await,
                _ => asker.settle(&on, || true).await?,
            }
        }
        Ok(())
    }

    /// Halts the run if a member on the host has stopped without permission while the call ran.
    async fn compare(&self, asker: &Asker<'_>) -> Result<(), Failure> {
        let engine = self.prepared.engine;
        let members = &self.prepared.engine.members;
        let host = self.on;
        let apart = self.permissions.lock().apart.take();
        if let Some((probe, before)) = &apart {
            let (_, after) = probe.members(&[], &[]).await.map_err(|error| members.halt_for(host, error.into()))?;
            change(before, &after).into_iter().for_each(|what| gates::report_unasked(engine, host, what));
        }
        let is_watched = apart.is_some() || self.permissions.lock().watched.is_some();
        let Some((_, what)) = self.unasked_since_start().into_iter().find(|(on, _)| on == host && is_watched) else {
            return Ok(());
        };
        let found = asker.found(host).await?;
        let next = match &found.unasked {
            Some(unasked) => unasked.advice(),
            None => "stop members with systemctl, or put the task into a play with `rolling:`".to_owned(),
        };
        let what = format!("{what} during `{}`, without the guard's permission", asker.task);
        let failure = Failure::on(Fault::Failed, host, what).with_next(format!("check the cluster; {next}"));
        let failure = members.halt_for(host, failure);
        let on = OnHost { host: host.to_owned(), units: found.asked() };
        let is_back = on.units.is_empty() || asker.is_back_within(&on, FIRST).await;
        let fault = match is_back {
            _ if self.unasked_since_start().iter().any(|(on, _)| on != host) => Fault::QuorumLost,
            true => Fault::Failed,
            false => Fault::MemberDown,
        };
        Err(Failure { fault, ..failure })
    }

    /// Returns the stops without permission that were seen during the call, each with its host.
    fn unasked_since_start(&self) -> Vec<(String, String)> {
        self.prepared.engine.members.state().unasked.iter().skip(self.unasked).cloned().collect()
    }
}

fn is_this_machine(ledger: &Ledger) -> bool {
    std::fs::read_to_string("/proc/sys/kernel/random/boot_id").is_ok_and(|own| own.trim() == ledger.boot)
}
