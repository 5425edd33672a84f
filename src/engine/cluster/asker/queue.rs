//! Waits in the queue of tasks that want to stop members, and asks the guard which is next.

use std::time::Duration;

use crate::engine::cluster::locking;
use crate::engine::cluster::refusal::{after_a_no, choice_of, fault_of_a_no, or_stopped};
use crate::engine::live::members::Members;
use crate::engine::live::members::queue::{Asking, InQueue};
use crate::engine::run::halt::Halt;
use crate::events::{Fault, Kind};
use crate::modules::{Choice, Failure, OnHost};
use crate::remote::Lock;

use super::Asker;

/// How long to wait for other hosts that run the same task. Of several hosts, the guard chooses the leader's last, which avoids an election.
const OTHERS: Duration = Duration::from_millis(200);

/// The interval between two checks whether another run has ended.
const ANOTHER_RUN: Duration = Duration::from_secs(2);

/// The next step after the guard has refused a stop at a gate. A second run of the playbook would start its script twice.
const ON_HOLD: &str =
    "restore the cluster to health; `quorate status` then shows the stops on hold, and how to give them their turns";

/// For a stop that already waits at a gate: whether it still does.
pub(crate) type Needed<'a> = Option<&'a (dyn Fn() -> bool + Sync)>;

impl Asker<'_> {
    /// Waits until these members may be stopped. A stop at a gate also waits until another run has released the cluster's lock. Returns whether the
    /// turn was still `needed`.
    pub(crate) async fn turn(&self, on: &OnHost, needed: Needed<'_>) -> Result<bool, Failure> {
        let members = &self.engine().members;
        let _ticket = members.join_queue(on, self.by);
        loop {
            let mut changed = std::pin::pin!(members.changed.notified());
            changed.as_mut().enable();
            match members.move_up(on, needed.is_none_or(|needed| needed())) {
                InQueue::May => return Ok(true),
                InQueue::Gone => return Ok(false),
                InQueue::Closed => return Err(self.not_started(on).await),
                InQueue::Waits => changed.await,
                InQueue::Asks(asking) => self.ask_for_all(on, needed.is_some(), asking).await?,
            }
        }
    }

    /// Asks the guard for all that wait, and notes its choice. `at_gate` says that this task runs already, and that its stop waits at a gate.
    async fn ask_for_all(&self, on: &OnHost, at_gate: bool, asking: Asking<'_>) -> Result<(), Failure> {
        let engine = self.engine();
        let members = &engine.members;
        let halt = match Box::pin(self.ask(on, at_gate)).await {
            Ok(chosen) => {
                members.note_choice(chosen);
                return Ok(());
            }
            Err(halt) => halt,
        };
        let goes_on = engine.stop_if_asked().is_ok();
        if goes_on && at_gate && halt.fault == Fault::Locked {
            // Warn once, although the other run's last sign of life is different each time.
            if !std::mem::replace(&mut members.state().has_warned_of_lock, true) {
                let whose = halt.reason();
                engine.warn_once(format!("{whose}; the waiting stop gets its turn from that run, or after it"));
            }
            drop(asking);
            tokio::time::sleep(ANOTHER_RUN).await;
            return Ok(());
        }
        if goes_on && halt.fault == Fault::Stopped && members.more_wait() {
            // The guard would wait, and a member that has joined the queue may be able to stop now.
            return Ok(());
        }
        let halt = if at_gate { or_stopped(engine, halt) } else { halt };
        members.close_for(halt.clone());
        Err(if halt.fault == Fault::Stopped && !at_gate { Members::not_started(&on.host) } else { halt.into() })
    }

    /// Asks the guard which of the waiting members may stop next. `task_runs` says that a task is running already. Returns `None` if the guard must be
    /// asked again.
    async fn ask(&self, on: &OnHost, task_runs: bool) -> Result<Option<OnHost>, Halt> {
        let engine = self.engine();
        tokio::time::sleep(OTHERS).await;
        self.wait_for_freed().await;
        self.look_for_members().await;
        let waiting: Vec<OnHost> = engine.members.state().may_ask();
        engine.members.state().asked_about.clone_from(&waiting);
        // The guard chooses from the cluster of the first.
        self.secure_cluster(waiting.first().unwrap_or(on)).await?;
        let has_changed = task_runs || engine.progress(|progress| progress.changed);
        let answer = self.ask_guard(&waiting, |guard, request| guard.next_to_stop(request)).await;
        let Choice { host, verdict, fault } = choice_of(engine, answer, &on.host)?;
        if !verdict.may && matches!(fault, Fault::MemberDown | Fault::QuorumLost | Fault::Unreachable) {
            tokio::select! {
                may_differ = Box::pin(self.wait_for_mending()) => if may_differ { return Ok(None) },
                () = engine.interrupt.stopping() => {}
            }
        }
        engine.emit(Kind::StopAsked { host: host.clone(), verdict: verdict.clone() })?;
        let Some(chosen) = waiting.into_iter().find(|waiting| waiting.host == host) else {
            return Err(Halt::bug(format!("the guard named `{host}`, which is not waiting")));
        };
        if verdict.may {
            return Ok(Some(chosen));
        }
        let next = if task_runs { ON_HOLD } else { after_a_no(fault) };
        let fault = if fault == Fault::Locked { fault } else { fault_of_a_no(fault, has_changed) };
        Err(Halt::new(fault, format!("no member may be stopped now: {}", verdict.reason), next))
    }

    /// Waits for the members that were stopped without asking, since they were not serving.
    async fn wait_for_freed(&self) {
        let engine = self.engine();
        let all = std::mem::take(&mut engine.members.state().freed);
        for freed in all {
            // A member that does not come back is reported by the guard, which finds it missing.
            tokio::select! {
                _ = self.back(&freed) => {}
                () = engine.interrupt.stopping() => continue,
            }
            if !engine.progress(|progress| progress.running.contains(&freed.host)) {
                engine.members.state().may_start.retain(|on| *on != freed);
            }
        }
    }

    /// Locks the hosts of a member's cluster, and puts gates on them. That also finds the members that the play leaves out.
    async fn secure_cluster(&self, on: &OnHost) -> Result<(), Halt> {
        let engine = self.engine();
        if let Some(lock) = self.lock.and_then(Lock::named) {
            self.lock_cluster(on, &lock).await?;
        }
        locking::confirm(engine).await?;
        let cluster: Vec<String> = match self.lock {
            Some(_) => engine.locks.held().keys().cloned().collect(),
            None => engine.members.known().into_iter().map(|on| on.host).collect(),
        };
        self.put_gates_on(&cluster).await.map_err(|failure| Halt::summarizing(failure.fault, &failure.cause))
    }

    /// In a check run, notes if the cluster is in a state in which a run would be refused now. The check run still shows everything else, and ends
    /// with this reason.
    pub(crate) async fn note_refusal(&self, on: &OnHost) {
        self.look_for_members().await;
        for one in self.conditions(std::slice::from_ref(on)).await {
            // A member that is down goes first, if the run restarts it too.
            for (host, why) in one.out.iter().filter(|(host, _)| self.fleet.play.lists.all.contains(host)) {
                self.engine().warn_once(format!(
                    "{host} is not healthy, so a run is refused unless it can mend that first: {why}"
                ));
            }
            for (host, why) in one.out.iter().filter(|(host, _)| !self.fleet.play.lists.all.contains(host)) {
                let reason = format!("a run would be refused now: {host}: {why}");
                let next = "restore the cluster to health, then run again".to_owned();
                let halt = Halt::new(Fault::Refused, reason, next);
                self.engine().progress(|progress| {
                    progress.refused.get_or_insert(halt);
                });
            }
        }
    }

    /// Takes the lock on all hosts of a cluster when a task first stops one of its members, including hosts that the run leaves out.
    async fn lock_cluster(&self, on: &OnHost, lock: &Lock) -> Result<(), Halt> {
        let engine = self.engine();
        if engine.members.state().locked.contains(&on.host) {
            return Ok(());
        }
        let cluster = self.ask_guard(std::slice::from_ref(on), |guard, request| guard.cluster(request));
        // If the member does not answer, the others are unknown; the guard reports that.
        let hosts = tokio::select! {
            hosts = cluster => hosts.unwrap_or_else(|_| vec![on.host.clone()]),
            () = engine.interrupt.stopping() => return engine.stop_if_asked(),
        };
        locking::lock_members(engine, &self.fleet, &hosts, lock).await?;
        engine.members.state().locked.extend(hosts);
        Ok(())
    }

    /// Returns the failure of a task that does not start, because the run ends before its members are stopped. If they were prepared for the stop, that
    /// is taken back.
    async fn not_started(&self, on: &OnHost) -> Failure {
        if self.engine().members.is_chosen(on) {
            let answer = self.ask_guard(std::slice::from_ref(on), |guard, request| guard.call_off(request));
            if let Err(failure) = answer.await {
                self.engine().warn_once(failure.msg);
            }
        }
        Members::not_started(&on.host)
    }
}
