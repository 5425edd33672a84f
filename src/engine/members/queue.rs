//! The queue of tasks that want to stop members: one at a time, in the guard's order.

use std::time::Duration;

use crate::events::{Fault, Kind, Verdict};
use crate::modules::{After, Choice, Failure, OnHost, PermissionRequest};
use crate::remote::Lock;

use super::super::halt::{Halt, after_a_no};
use super::asker::Asker;
use super::{Down, Members, State};

/// How long to wait for other hosts that run the same task. Of several hosts, the guard chooses the leader's last, which avoids an election.
const OTHERS: Duration = Duration::from_millis(200);

/// The interval between two checks whether another run has ended.
const ANOTHER_RUN: Duration = Duration::from_secs(2);

/// The next step after the guard has refused a stop at a gate. A second run of the playbook would start its script twice.
const ON_HOLD: &str =
    "restore the cluster to health; `quorate status` then shows the stops on hold, and how to give them their turns";

/// A place in the queue, given up when it is dropped.
struct Ticket<'m> {
    members: &'m Members,
    on: &'m OnHost,
    by: &'m str,
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        let mut state = self.members.state();
        if let Some(at) = state.waiting.iter().position(|(on, by)| on == self.on && by == self.by) {
            state.waiting.remove(at);
        }
        drop(state);
        self.members.changed.notify_waiters();
    }
}

/// Marks that a task is asking the guard for all that wait.
struct Asking<'m>(&'m Members);

impl Drop for Asking<'_> {
    fn drop(&mut self) {
        self.0.state().asking = false;
        self.0.changed.notify_waiters();
    }
}

/// The state of a task that waits.
enum Stand<'m> {
    May,
    /// The task must ask the guard.
    Asks(Asking<'m>),
    Waits,
    /// The stop no longer waits at its gate.
    Gone,
    /// No more permissions are given.
    Closed,
}

/// For a stop that already waits at a gate: whether it still does.
pub(super) type Needed<'a> = Option<&'a (dyn Fn() -> bool + Sync)>;

impl State {
    /// Returns the waiting members that the guard may be asked about, one request for each host. While a member is down, only its host may ask, for
    /// others that its tasks stop too: the guard decides about those.
    pub(super) fn may_ask(&self) -> Vec<OnHost> {
        let mut all: Vec<OnHost> = Vec::new();
        for (on, by) in &self.waiting {
            let is_beside =
                |holder: &OnHost| holder.host == on.host && !holder.units.iter().any(|unit| on.units.contains(unit));
            let is_free = self.holders.iter().all(is_beside) && self.down.iter().all(|down| down.by == *by);
            if is_free && !all.iter().any(|other| other.host == on.host) {
                all.push(on.clone());
            }
        }
        all
    }
}

impl Members {
    fn stand(&self, on: &OnHost, is_needed: bool) -> Stand<'_> {
        let mut state = self.state();
        if state.closed.is_some() {
            return Stand::Closed;
        }
        if let Some(chosen) = state.chosen.take_if(|chosen| chosen == on) {
            state.holders.push(chosen);
            return Stand::May;
        }
        if !is_needed && !state.asking {
            return Stand::Gone;
        }
        if state.asking || state.chosen.is_some() || !state.may_ask().contains(on) {
            return Stand::Waits;
        }
        state.asking = true;
        Stand::Asks(Asking(self))
    }

    /// Notes that these members are back, so that the next one may be stopped.
    pub(super) fn mark_back(&self, on: &OnHost) {
        let mut state = self.state();
        state.holders.retain(|holder| holder != on);
        state.down.retain(|down| down.on != *on);
        state.freed.retain(|freed| freed != on);
        drop(state);
        self.changed.notify_waiters();
    }

    fn mark_down(&self, down: Down) {
        let mut state = self.state();
        state.holders.retain(|holder| *holder != down.on);
        match state.down.iter_mut().find(|known| known.on == down.on) {
            Some(known) => known.may_return = down.may_return,
            None => state.down.push(down),
        }
        drop(state);
        self.changed.notify_waiters();
    }
}

impl Asker<'_> {
    /// Waits until these members may be stopped. A stop at a gate also waits until another run has released the cluster's lock. Returns whether the
    /// turn was still `needed`.
    pub(super) async fn turn(&self, on: &OnHost, needed: Needed<'_>) -> Result<bool, Failure> {
        let (members, patient) = (&self.engine().members, needed.is_some());
        {
            let mut state = members.state();
            state.waiting.push((on.clone(), self.by.to_owned()));
            state.asked = true;
        }
        let _ticket = Ticket { members, on, by: self.by };
        loop {
            let mut changed = std::pin::pin!(members.changed.notified());
            changed.as_mut().enable();
            match members.stand(on, needed.is_none_or(|needed| needed())) {
                Stand::May => return Ok(true),
                Stand::Gone => return Ok(false),
                Stand::Closed => return Err(self.not_begun(on).await),
                Stand::Waits => changed.await,
                Stand::Asks(asking) => {
                    let answer = Box::pin(self.ask(on, patient)).await;
                    match answer {
                        Ok(chosen) => {
                            let mut state = members.state();
                            (state.chosen, state.told_locked) = (chosen, false);
                        }
                        Err(halt)
                            if patient && halt.fault == Fault::Locked && self.engine().stop_if_asked().is_ok() =>
                        {
                            // Warn once, although the other run's last sign of life is different each time.
                            if !std::mem::replace(&mut members.state().told_locked, true) {
                                let whose = &halt.reason;
                                let text =
                                    format!("{whose}; the waiting stop gets its turn from that run, or after it");
                                self.engine().warn_once(text);
                            }
                            drop(asking);
                            tokio::time::sleep(ANOTHER_RUN).await;
                            continue;
                        }
                        // The guard would wait, and a member that has joined the queue may be able to stop now.
                        Err(halt)
                            if halt.fault == Fault::Stopped
                                && members.more_wait()
                                && self.engine().stop_if_asked().is_ok() => {}
                        Err(halt) => {
                            let halt = if patient { self.engine().or_stopped(halt) } else { halt };
                            let failure = match halt.fault {
                                Fault::Stopped if !patient => Members::not_begun(&on.host),
                                fault => Failure::new(fault, halt.reason.clone()),
                            };
                            members.close_for(halt);
                            drop(asking);
                            return Err(failure);
                        }
                    }
                    drop(asking);
                }
            }
        }
    }

    /// Asks the guard which of the waiting members may stop next. `task_runs` says that a task is running already. Returns `None` if the guard must be
    /// asked again.
    async fn ask(&self, on: &OnHost, task_runs: bool) -> Result<Option<OnHost>, Halt> {
        tokio::time::sleep(OTHERS).await;
        let (engine, say) = (self.engine(), |kind: Kind| self.engine().told(kind));
        let freed = std::mem::take(&mut engine.members.state().freed);
        for freed in freed {
            let known = engine.members.known();
            let request = PermissionRequest {
                fleet: &self.fleet,
                waiting: std::slice::from_ref(&freed),
                known: &known,
                say: &say,
            };
            // A member that does not come back is reported by the guard, which finds it missing.
            tokio::select! {
                _ = self.guard.back(request) => {
                    if !engine.progress(|progress| progress.running.contains(&freed.host)) {
                        engine.members.state().may_start.retain(|on| *on != freed);
                    }
                }
                () = engine.interrupt.stopping() => {}
            }
        }
        self.look_for_members().await;
        let known = engine.members.known();
        let waiting: Vec<OnHost> = engine.members.state().may_ask();
        engine.members.state().asked_about.clone_from(&waiting);
        let request = PermissionRequest { fleet: &self.fleet, waiting: &waiting, known: &known, say: &say };
        if let Some(lock) = self.lock.and_then(Lock::named) {
            // The guard chooses from the cluster of the first.
            self.lock_cluster(waiting.first().unwrap_or(on), request, &lock).await?;
        }
        engine.locks_hold().await?;
        let cluster: Vec<String> = match self.lock {
            Some(_) => engine.locks.held().keys().cloned().collect(),
            None => known.iter().map(|on| on.host.clone()).collect(),
        };
        self.put_gates_on(&cluster).await.map_err(|failure| Halt::of_failure(&failure))?;
        // The gates have found the members that the play leaves out, so they too are asked through their own hosts.
        let known = engine.members.known();
        let request = PermissionRequest { known: &known, ..request };
        let changed = task_runs || engine.progress(|progress| progress.changed);
        // As in a rolling play, a "no" before the first change is a refusal.
        let meant = |fault: Fault| match fault {
            Fault::Unreachable | Fault::HostKey | Fault::Locked => fault,
            _ if changed => fault,
            _ => Fault::Refused,
        };
        let Choice { host, verdict, fault } = match self.guard.next_to_stop(request).await {
            Ok(choice) => choice,
            Err(failure) if failure.fault == Fault::Stopped => return Err(engine.gave_up(failure)),
            Err(failure) => {
                let reason = format!("the guard could not be asked: {}", failure.msg);
                Choice {
                    host: on.host.clone(),
                    verdict: Verdict { may: false, reason, ..Verdict::default() },
                    fault: failure.fault,
                }
            }
        };
        if !verdict.may && matches!(fault, Fault::MemberDown | Fault::QuorumLost | Fault::Unreachable) {
            tokio::select! {
                may_differ = Box::pin(self.wait_for_mending()) => if may_differ { return Ok(None) },
                () = engine.interrupt.stopping() => {}
            }
        }
        engine.emit(Kind::StopAsked { host: host.clone(), verdict: verdict.clone() })?;
        let chosen = waiting.into_iter().find(|waiting| waiting.host == host);
        match chosen {
            Some(chosen) if verdict.may => Ok(Some(chosen)),
            Some(_) => Err(Halt {
                fault: meant(fault),
                reason: format!("no member may be stopped now: {}", verdict.reason),
                next: if task_runs { ON_HOLD } else { after_a_no(fault) }.to_owned(),
            }),
            None => {
                let reason = format!("the guard named `{host}`, which is not waiting");
                Err(Halt { fault: Fault::Bug, reason, next: "please report this".to_owned() })
            }
        }
    }

    /// In a check run, notes if the cluster is in a state in which a run would be refused now. The check run still shows everything else, and ends
    /// with this reason.
    pub(super) async fn tell_if_refused(&self, on: &OnHost) {
        self.look_for_members().await;
        let (known, say) = (self.engine().members.known(), |_: Kind| Ok(()));
        let request =
            PermissionRequest { fleet: &self.fleet, waiting: std::slice::from_ref(on), known: &known, say: &say };
        for one in self.guard.conditions(request).await {
            // A member that is down goes first, if the run restarts it too.
            for (host, why) in one.out.iter().filter(|(host, _)| self.fleet.play.lists.all.contains(host)) {
                self.engine().warn_once(format!(
                    "{host} is not healthy, so a run is refused unless it can mend that first: {why}"
                ));
            }
            for (host, why) in one.out.iter().filter(|(host, _)| !self.fleet.play.lists.all.contains(host)) {
                let reason = format!("a run would be refused now: {host}: {why}");
                let next = "restore the cluster to health, then run again".to_owned();
                let halt = Halt { fault: Fault::Refused, reason, next };
                self.engine().progress(|progress| {
                    progress.refused.get_or_insert(halt);
                });
            }
        }
    }

    /// Takes the lock on all hosts of a cluster when a task first stops one of its members, including hosts that the run leaves out.
    async fn lock_cluster(&self, on: &OnHost, request: PermissionRequest<'_>, lock: &Lock) -> Result<(), Halt> {
        let engine = self.engine();
        if engine.members.state().locked.contains(&on.host) {
            return Ok(());
        }
        let one = PermissionRequest { waiting: std::slice::from_ref(on), ..request };
        // If the member does not answer, the others are unknown; the guard reports that.
        let hosts = tokio::select! {
            hosts = self.guard.cluster(one) => hosts.unwrap_or_else(|_| vec![on.host.clone()]),
            () = engine.interrupt.stopping() => return engine.stop_if_asked(),
        };
        engine.lock_members(&self.fleet, &hosts, lock).await?;
        engine.members.state().locked.extend(hosts);
        Ok(())
    }

    /// Ends the turn of members that are back.
    async fn end_turn(&self, on: &OnHost) {
        let engine = self.engine();
        // This arms their gates again. The guard reports a host that does not answer.
        let _ = engine.look_at_gates(&on.host, false).await;
        let is_last = {
            let state = engine.members.state();
            state.holders.iter().chain(state.down.iter().map(|down| &down.on)).all(|other| other == on)
        };
        if is_last {
            self.guard.release_locks(&self.fleet).await;
        }
        engine.members.mark_back(on);
    }

    fn leave_down(&self, on: &OnHost, may_return: bool) {
        let (by, task) = (self.by.to_owned(), self.task.to_owned());
        self.engine().members.mark_down(Down { on: on.clone(), by, task, may_return });
    }

    pub(super) async fn is_back_within(&self, on: &OnHost, time: Duration) -> bool {
        let (known, say) = (self.engine().members.known(), |kind: Kind| self.engine().told(kind));
        let request =
            PermissionRequest { fleet: &self.fleet, waiting: std::slice::from_ref(on), known: &known, say: &say };
        matches!(tokio::time::timeout(time, self.guard.back(request)).await, Ok(Ok(After::Back)))
    }

    /// Waits briefly for members that were ended past systemd, which therefore cannot say whether they will start. Otherwise they count as left down.
    pub(super) async fn settle_within(&self, on: &OnHost, time: Duration) {
        if self.is_back_within(on, time).await {
            self.end_turn(on).await;
        } else {
            self.leave_down(on, true);
        }
    }

    /// Waits for the members that are still down when their host has no more tasks. Fails unless all come back.
    pub(in crate::engine) async fn settle_last(&self) -> Result<(), Halt> {
        let members = &self.engine().members;
        let down = members.state().down.clone();
        for down in down.iter().filter(|down| down.may_return) {
            // A failure ends the permissions, with its reason.
            let _ = Asker { by: &down.by, task: &down.task, ..*self }.settle(&down.on, || true).await;
            members.goes_on()?;
        }
        let stays = members.state().down.iter().any(|now| down.iter().any(|before| before.on == now.on));
        if stays { Err(members.left_down()) } else { Ok(()) }
    }

    /// Waits until the members that had permission are back. Members that are still stopped when the task has ended count as left down.
    pub(super) async fn settle(&self, on: &OnHost, is_over: impl Fn() -> bool) -> Result<(), Failure> {
        let (engine, say) = (self.engine(), |kind: Kind| self.engine().told(kind));
        let known = engine.members.known();
        loop {
            let over = is_over();
            let request =
                PermissionRequest { fleet: &self.fleet, waiting: std::slice::from_ref(on), known: &known, say: &say };
            match self.guard.back(request).await {
                Ok(After::Back) => {
                    self.end_turn(on).await;
                    return Ok(());
                }
                Ok(After::Stopped) if over => {
                    self.leave_down(on, false);
                    return Ok(());
                }
                Ok(After::Stopped) => tokio::time::sleep(OTHERS).await,
                Err(failure) => {
                    let mut halt = Halt::of_host(failure.fault, &on.host, &failure.msg);
                    if failure.fault != Fault::Unreachable {
                        halt.next = format!(
                            "find the cause on {0} and restart {1} there. If this run changed files on other members' hosts too, correct them \
                             before anything restarts these members. A second run notifies no handler for files that are already changed",
                            on.host,
                            on.units.join(", ")
                        );
                    }
                    engine.members.close_for(halt);
                    return Err(failure);
                }
            }
        }
    }
}
