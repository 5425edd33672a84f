//! Executes a run: its plays one after the other, and then its exit code.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use parking_lot::Mutex;
use secrecy::SecretString;

use crate::events::{Emitter, Fault, Kind};
use crate::modules::{Failure, Kept};
use crate::playbook::Play;
use crate::remote::Permit;
use crate::transport::{BoxFuture, Connector};

use super::connections::Connections;
use super::halt::Halt;
use super::included::Library;
use super::interrupt::Interrupt;
use super::locks::{Locks, Operator};
use super::members::Members;
use super::outcome::worst;
use super::patience::Patience;
use super::run::{Planned, Run};
use super::store::Store;

/// The time limit for closing connections: a goodbye is one packet.
const CLOSES: Duration = Duration::from_secs(3);

/// What a run needs from its caller.
pub struct Means {
    /// Creates the sessions.
    pub connector: Arc<dyn Connector>,
    /// Numbers events and writes them, the journal first.
    pub emitter: Arc<Emitter>,
    /// Carries the request to stop.
    pub interrupt: Interrupt,
    /// Login password that the operator typed (`--ask-pass`), for hosts without their own.
    pub login_password: Option<SecretString>,
    /// Become password that the operator typed (`--ask-become-pass`), for hosts without their own.
    pub become_password: Option<SecretString>,
    /// The operator of the run.
    pub operator: Operator,
    /// Other secrets that the operator gave outside the inventory, by the variable that each one stands for.
    pub secrets: BTreeMap<&'static str, SecretString>,
}

/// The progress of a run so far.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// Hosts that failed and take no part in later plays, with the fault of each.
    pub(super) failed: HashMap<String, Fault>,
    /// The hosts among them that failed only because `any_errors_fatal` or `run_once` extended another host's failure to them.
    pub(super) with_others: BTreeSet<String>,
    /// The next steps that the failures of these hosts name.
    pub(super) advice: BTreeSet<String>,
    /// Hosts that were unreachable and take no part in later plays, with the fault of each.
    pub(super) unreachable: HashMap<String, Fault>,
    /// Hosts on which at least one task ran.
    pub(super) touched: BTreeSet<String>,
    /// Whether any host was changed.
    pub(super) changed: bool,
    /// The duration of the slowest turn of a host in a rolling play.
    pub(super) slowest: Option<Duration>,
    /// The hosts on which a task is running.
    pub(super) running: BTreeSet<String>,
    /// The acts that have started and not ended, by host.
    pub(super) at_work: BTreeMap<String, String>,
    /// Hosts on which an act may still be running, since its outcome is unknown.
    pub(super) in_doubt: BTreeSet<String>,
    /// Whether `meta: end_play` ended the current play.
    pub(super) play_ended: bool,
    /// Whether `--start-at-task` was reached.
    pub(super) started: bool,
    /// Whether the operator has asked not to be asked any more (`--step`).
    pub(super) unasked: bool,
    /// Handlers that were notified again on a host because the resumed run had left them out.
    pub(super) notified_again: BTreeSet<(String, String)>,
    /// Tasks of the resumed run, by their positions there, that have notified their handlers again.
    pub(super) changes_told: BTreeSet<usize>,
    /// Warnings already given.
    warned: BTreeSet<String>,
    /// Why a run would be refused now, as a check run has found out.
    pub(super) refused: Option<Halt>,
    pub(super) halted: Option<Halt>,
}

/// A run in progress.
pub(super) struct Engine<'r> {
    pub(super) run: &'r Run,
    pub(super) store: Store,
    pub(super) connections: Connections,
    pub(super) emitter: Arc<Emitter>,
    pub(super) interrupt: Interrupt,
    /// Permission to change hosts; a check run has none.
    pub(super) permit: Option<Permit>,
    pub(super) operator: Operator,
    pub(super) locks: Locks,
    /// The secrets that the operator gave outside the inventory.
    pub(super) secrets: BTreeMap<&'static str, SecretString>,
    /// Members of clusters on the hosts, and the permissions to stop them.
    pub(super) members: Members,
    /// What modules keep for each other.
    pub(super) kept: Kept,
    /// The files that tasks have included.
    pub(super) library: Library,
    pub(super) progress: Mutex<Progress>,
}

impl Run {
    /// Executes the run, emits its events, and returns the exit code.
    ///
    /// A second signal leaves the hosts as they are: what runs on them finishes by itself.
    pub async fn execute(&self, means: Means) -> u8 {
        let (emitter, interrupt) = (Arc::clone(&means.emitter), means.interrupt.clone());
        let engine = Engine {
            run: self,
            store: Store::default(),
            connections: Connections::new(
                means.connector,
                means.login_password,
                means.become_password,
                Patience {
                    tries: self.options.connect_tries,
                    emitter: Arc::clone(&means.emitter),
                    interrupt: means.interrupt.clone(),
                    said: Mutex::default(),
                },
            ),
            emitter: means.emitter,
            interrupt: means.interrupt,
            // This is the only place that gives permission to change hosts.
            permit: (!self.options.check).then(Permit::of_a_real_run),
            operator: means.operator,
            locks: Locks::default(),
            secrets: means.secrets,
            members: Members::default(),
            kept: Kept::default(),
            library: Library::default(),
            progress: Mutex::new(Progress { started: self.options.start_at.is_none(), ..Progress::default() }),
        };
        let (code, over) = tokio::select! {
            code = engine.perform() => (code, engine.nothing_at_work(code)),
            code = engine.let_go(&interrupt) => (code, false),
            code = engine.renew_locks() => (code, false),
        };
        if over {
            engine.leave_gates(None).await;
            engine.give_locks_back().await;
        }
        // A run that waits for its tasks leaves none.
        let hosts: Vec<String> =
            engine.progress(|progress| std::mem::take(&mut progress.running)).into_iter().collect();
        if !hosts.is_empty() {
            // If the journal has failed, the other outputs still get this event.
            let _ = emitter.emit(Kind::Detached { hosts });
        }
        let untouched = engine.untouched();
        // The exit code stays the same even if the journal can no longer record it.
        let told = emitter.emit(Kind::RunEnded { code, untouched });
        // A run that detaches does not wait for a login in progress, which may take as long as its timeout.
        let _ = tokio::time::timeout(CLOSES, engine.connections.close()).await;
        match told {
            Err(error) if code == 0 => error.fault.exit_code(),
            _ => code,
        }
    }
}

/// Returns the fault that a run ends with. If a host became unreachable because it shows another key, that is the fault.
fn by_key(fault: Fault, lost_by_key: bool) -> Fault {
    if fault == Fault::Unreachable && lost_by_key { Fault::HostKey } else { fault }
}

/// Returns why a host was left out when the run stopped. The reason may begin with the name of the host that caused it.
fn why_left(host: &String, reason: &str, hosts: &BTreeSet<&String>) -> String {
    match reason.split_once(": ") {
        Some((name, why)) if name == host => why.to_owned(),
        Some((name, why)) if hosts.iter().any(|known| *known == name) => format!("because of {name}: {why}"),
        _ => reason.to_owned(),
    }
}

impl Engine<'_> {
    pub(super) fn emit(&self, kind: Kind) -> Result<(), Halt> {
        Ok(self.emitter.emit(kind)?)
    }

    pub(super) fn progress<T>(&self, act: impl FnOnce(&mut Progress) -> T) -> T {
        act(&mut self.progress.lock())
    }

    /// Does this work for several hosts, for as many at a time as `--forks` allows, and returns the results in the same order.
    pub(super) async fn on_each<T: Send>(&self, work: Vec<BoxFuture<'_, T>>) -> Vec<T> {
        futures_util::stream::iter(work).buffered(self.run.options.forks.max(1)).collect().await
    }

    /// Closes the connections to a host, unless something there still needs the run: a member, or a lock.
    pub(super) async fn done_with(&self, host: &str) {
        let is_needed = self.members.is_on(host) || self.locks.held().contains_key(host);
        if !is_needed {
            self.connections.forget(host).await;
        }
    }

    /// Gives a warning once per run: otherwise every host and item would repeat it.
    pub(super) fn warn_once(&self, text: String) {
        if self.progress(|progress| progress.warned.insert(text.clone())) {
            // A broken journal is reported at the end of the task.
            let _ = self.emit(Kind::Warning { text });
        }
    }

    /// Acknowledges the first signal, waits for the second, and returns the exit code.
    async fn let_go(&self, interrupt: &Interrupt) -> u8 {
        interrupt.stopping().await;
        self.warn_once("stopping once running work has finished; interrupt again to detach".to_owned());
        let code = interrupt.detached().await;
        for (host, act) in self.progress(|progress| std::mem::take(&mut progress.at_work)) {
            self.warn_once(format!(
                "detached from {host}, where quorate had started to {act}: a transaction that runs there finishes \
                 by itself; `quorate resume` checks it and continues"
            ));
        }
        code
    }

    async fn perform(&self) -> u8 {
        let end = match (self.all_plays().await, self.tell_clusters().await) {
            (Err(halt), Err(later)) => Err(halt.joined(later)),
            (end, later) => end.and(later),
        };
        let lost_by_key = self.connections.lost_by_key().await;
        if let Err(halt) = end {
            let halt = Halt { fault: by_key(halt.fault, lost_by_key), ..halt };
            self.progress(|progress| progress.halted = Some(halt.clone()));
            // If the journal has failed, the other outputs still get this event, and the failure is the reason itself.
            let Halt { fault, reason, next } = halt;
            let _ = self.emitter.emit(Kind::Halted { fault, reason, next });
        }
        self.progress(|progress| {
            let hosts = progress.failed.values().chain(progress.unreachable.values()).copied();
            let faults: Vec<Fault> = hosts.chain(progress.halted.as_ref().map(|halt| halt.fault)).collect();
            worst(&faults).map_or(0, |fault| match by_key(fault, lost_by_key) {
                // "Refused before any change" is only reported if it is true.
                Fault::Refused if progress.changed => Fault::Failed.exit_code(),
                fault => fault.exit_code(),
            })
        })
    }

    /// Whether a run that ends with this code leaves nothing running on any host, as far as quorate can know: the graver fault of another host may
    /// hide an unknown outcome.
    fn nothing_at_work(&self, code: u8) -> bool {
        code != Fault::OutcomeUnknown.exit_code() && self.progress(|progress| progress.in_doubt.is_empty())
    }

    async fn all_plays(&self) -> Result<(), Halt> {
        let options = &self.run.options;
        let hosts: BTreeSet<&String> = self.run.plays.iter().flat_map(|play| &play.hosts).collect();
        self.emit(Kind::RunStarted {
            run: options.run.clone(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            playbook: options.playbook.to_string_lossy().into_owned(),
            hosts: hosts.into_iter().cloned().collect(),
            check: options.check,
            command: options.command.clone(),
        })?;
        self.emit(Kind::Invoked {
            arguments: options.arguments.clone(),
            folder: options.folder.to_string_lossy().into_owned(),
            resumes: options.resumes.clone(),
            follows: options.follows.clone(),
            number: options.number,
        })?;
        for warning in &self.run.warnings {
            self.emit(Kind::Warning { text: warning.clone() })?;
        }
        // The operator may have asked to stop between two playbooks of one command.
        self.stop_if_asked()?;
        self.window_of_run()?;
        self.lock().await?;
        self.hosts_have_python().await?;
        self.guards_fit().await?;
        let plays: Vec<(&Play, &Planned)> = self.run.playbook.plays.iter().zip(&self.run.plays).collect();
        for (number, (play, planned)) in plays.iter().enumerate() {
            let planned = self.planned(play, planned)?;
            if !self.watched_play(play, planned).await? && number + 1 < plays.len() {
                return Err(self.all_failed(&planned.hosts));
            }
        }
        self.progress(|progress| progress.refused.take()).map_or(Ok(()), Err)
    }

    fn untouched(&self) -> Vec<(String, String)> {
        let hosts: BTreeSet<&String> = self.run.plays.iter().flat_map(|play| &play.hosts).collect();
        self.progress(|progress| {
            let why = |host: &String| match &progress.halted {
                Some(halt) => why_left(host, halt.reason.lines().next().unwrap_or_default(), &hosts),
                None => "no task ran on this host".to_owned(),
            };
            let left = hosts.iter().filter(|host| !progress.touched.contains(**host));
            left.map(|host| ((*host).clone(), why(host))).collect()
        })
    }

    /// Checks that the journal can still be written: without it, nothing may start on a host.
    pub(super) fn journal_stands(&self) -> Result<(), Halt> {
        Ok(self.emitter.stands()?)
    }

    /// Emits an event for a module or guard. An announced act must not start without the journal. Other events may fail without ending work that
    /// started before the journal failed: quorate still waits for a member that is down. The task's own end fails then.
    pub(super) fn told(&self, kind: Kind) -> Result<(), Failure> {
        let act = match &kind {
            Kind::ActBegins { host, act } => Some((host.clone(), act.clone())),
            Kind::ActEnded { host } => {
                self.progress(|progress| progress.at_work.remove(host));
                None
            }
            _ => None,
        };
        match (self.emit(kind), act) {
            (Err(halt), Some(_)) => return Err(Failure::new(halt.fault, halt.reason)),
            (Ok(()), Some((host, act))) => {
                self.progress(|progress| progress.at_work.insert(host, act));
            }
            (_, None) => {}
        }
        Ok(())
    }

    /// Like `stop_if_asked`, for one host: a host whose tasks have stopped a member continues until that member is back, even if the run is asked to stop.
    pub(super) fn goes_on_with(&self, host: &str) -> Result<(), Halt> {
        match self.stop_if_asked() {
            Err(halt) if halt.fault == Fault::Stopped && self.members.has_to_finish(host) => Ok(()),
            asked => asked,
        }
    }

    /// Returns a halt if the run was asked to stop, or has lost a lock.
    pub(super) fn stop_if_asked(&self) -> Result<(), Halt> {
        if let Some(host) = self.locks.lost() {
            return Err(Halt {
                fault: Fault::Locked,
                reason: format!("this run no longer holds the lock on {host}: it was broken or taken over"),
                next: "find out why, then run again; running work was finished".to_owned(),
            });
        }
        if self.interrupt.request() == super::interrupt::StopRequest::None {
            return Ok(());
        }
        Err(Halt {
            fault: Fault::Stopped,
            reason: "asked to stop; running work was finished".to_owned(),
            next: match self.run.options.command.as_str() {
                // A check run is not resumed.
                "run" if !self.run.options.check => "`quorate resume` continues when you are ready".to_owned(),
                _ => "run again when you are ready".to_owned(),
            },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_that_was_left_out_is_not_blamed_for_another_ones_fault() {
        let (h1, h2) = ("h1".to_owned(), "h2".to_owned());
        let why = |host, reason| why_left(host, reason, &BTreeSet::from([&h1, &h2]));
        assert_eq!(why(&h1, "h1: no Python"), "no Python");
        assert_eq!(why(&h2, "h1: no Python"), "because of h1: no Python");
        assert_eq!(why(&h2, "asked to stop: now"), "asked to stop: now");
    }

    #[test]
    fn a_host_lost_because_of_its_key_is_not_reported_as_unreachable() {
        assert_eq!(by_key(Fault::Unreachable, true), Fault::HostKey);
        assert_eq!(by_key(Fault::Unreachable, false), Fault::Unreachable);
        // A graver fault stays.
        assert_eq!(by_key(Fault::OutcomeUnknown, true), Fault::OutcomeUnknown);
    }
}
