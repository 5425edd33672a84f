//! A run in progress: all that it holds, its events, and whether it goes on.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::StreamExt as _;
use parking_lot::Mutex;
use secrecy::SecretString;

use crate::engine::run::halt::Halt;
use crate::engine::run::interrupt::{Interrupt, StopRequest};
use crate::engine::run::prepared::Run;
use crate::engine::run::store::Store;
use crate::events::{Emitter, Fault, Kind};
use crate::modules::{Failure, Kept};
use crate::remote::Permit;
use crate::transport::{BoxFuture, Connector};

use super::connections::Connections;
use super::hosts::{HostState, HostStates};
use super::library::Library;
use super::locks::{Locks, Operator};
use super::members::Members;
use super::patience::Patience;
use super::progress::Progress;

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

/// A run in progress.
pub(crate) struct Engine<'r> {
    pub(crate) run: &'r Run,
    pub(crate) store: Store,
    pub(crate) hosts: HostStates,
    pub(crate) connections: Connections,
    pub(crate) emitter: Arc<Emitter>,
    pub(crate) interrupt: Interrupt,
    /// Permission to change hosts; a check run has none.
    pub(crate) permit: Option<Permit>,
    /// The right of tasks with `check_mode: false` to change hosts in a check run. A plan has none.
    pub(crate) exempt_permit: Option<Permit>,
    pub(crate) operator: Operator,
    pub(crate) locks: Locks,
    /// The secrets that the operator gave outside the inventory.
    pub(crate) secrets: BTreeMap<&'static str, SecretString>,
    /// Members of clusters on the hosts, and the permissions to stop them.
    pub(crate) members: Members,
    /// What modules keep for each other.
    pub(crate) kept: Kept,
    /// The files that tasks have included.
    pub(crate) library: Library,
    pub(crate) progress: Mutex<Progress>,
}

impl<'r> Engine<'r> {
    pub(crate) fn new(run: &'r Run, means: Means) -> Self {
        let patience = Patience {
            attempts: run.options.connect_tries,
            emitter: Arc::clone(&means.emitter),
            interrupt: means.interrupt.clone(),
            said: Mutex::default(),
        };
        Self {
            run,
            store: Store::of(run),
            hosts: HostStates::default(),
            connections: Connections::new(means.connector, means.login_password, means.become_password, patience),
            emitter: means.emitter,
            interrupt: means.interrupt,
            // These are the only places that let a run change hosts.
            permit: (!run.options.check).then(Permit::of_a_real_run),
            exempt_permit: (run.options.check && run.options.command != "plan").then(Permit::of_a_real_run),
            operator: means.operator,
            locks: Locks::default(),
            secrets: means.secrets,
            members: Members::default(),
            kept: Kept::default(),
            library: Library::default(),
            progress: Mutex::default(),
        }
    }

    pub(crate) fn run_id(&self) -> &str {
        &self.run.options.run
    }

    pub(crate) fn emit(&self, kind: Kind) -> Result<(), Halt> {
        Ok(self.emitter.emit(kind)?)
    }

    /// Emits an event for a module or guard. An announced act must not start without the journal. Other events may fail without ending work that
    /// started before the journal failed: quorate still waits for a member that is down. The task's own end fails then.
    pub(crate) fn say(&self, kind: Kind) -> Result<(), Failure> {
        let act = match &kind {
            Kind::ActBegins { host, act } => Some((host.clone(), act.clone())),
            Kind::ActEnded { host } => {
                self.progress(|progress| progress.at_work.remove(host));
                None
            }
            _ => None,
        };
        match (self.emit(kind), act) {
            (Err(halt), Some(_)) => return Err(halt.into()),
            (Ok(()), Some((host, act))) => {
                self.progress(|progress| progress.at_work.insert(host, act));
            }
            (_, None) => {}
        }
        Ok(())
    }

    /// Gives a warning once per run: otherwise every host and item would repeat it.
    pub(crate) fn warn_once(&self, text: String) {
        if self.progress(|progress| progress.warned.insert(text.clone())) {
            // A broken journal is reported at the end of the task.
            let _ = self.emit(Kind::Warning { text });
        }
    }

    /// Checks that the journal can still be written: without it, nothing may start on a host.
    pub(crate) fn check_journal(&self) -> Result<(), Halt> {
        Ok(self.emitter.stands()?)
    }

    pub(crate) fn progress<T>(&self, act: impl FnOnce(&mut Progress) -> T) -> T {
        act(&mut self.progress.lock())
    }

    /// Does this work for several hosts, for as many at a time as `--forks` allows, and returns the results in the same order.
    pub(crate) async fn on_each<T: Send>(&self, work: Vec<BoxFuture<'_, T>>) -> Vec<T> {
        futures_util::stream::iter(work).buffered(self.run.options.forks.max(1)).collect().await
    }

    /// Closes the connections to a host, unless something there still needs the run: a member, or a lock.
    pub(crate) async fn done_with(&self, host: &str) {
        let is_needed = self.members.is_on(host) || self.locks.held().contains_key(host);
        if !is_needed {
            self.connections.forget(host).await;
        }
    }

    /// Returns a halt if the run was asked to stop, or has lost a lock.
    pub(crate) fn stop_if_asked(&self) -> Result<(), Halt> {
        if let Some(host) = self.locks.lost() {
            return Err(Halt::new(
                Fault::Locked,
                format!("this run no longer holds the lock on {host}: it was broken or taken over"),
                "find out why, then run again; running work was finished",
            ));
        }
        if self.interrupt.request() == StopRequest::None {
            return Ok(());
        }
        let next = format!("{} when you are ready", self.again(""));
        Err(Halt::new(Fault::Stopped, "asked to stop; running work was finished", next))
    }

    /// Returns how the operator continues this run, with these options of `quorate resume`.
    pub(crate) fn again(&self, options: &str) -> String {
        match self.run.options.command.as_str() {
            // A check run is not resumed.
            "run" if !self.run.options.check => format!("`quorate resume {}{options}` continues", self.run_id()),
            _ => "run the command again".to_owned(),
        }
    }

    /// Like `stop_if_asked`, for one host: a host whose tasks have stopped a member continues until that member is back, even if the run is asked to stop.
    pub(crate) fn goes_on_with(&self, host: &str) -> Result<(), Halt> {
        match self.stop_if_asked() {
            Err(halt) if halt.fault == Fault::Stopped && self.members.has_to_finish(host) => Ok(()),
            asked => asked,
        }
    }

    /// Returns the reason to end the run after a whole batch, or a host, has failed.
    pub(crate) fn all_failed(&self, hosts: &[String]) -> Halt {
        let fault = self.hosts.fault_of(hosts).unwrap_or(Fault::Failed);
        // With `any_errors_fatal`, some hosts of a batch can end the whole batch.
        let to_blame = self.hosts.that(hosts, HostState::is_to_blame);
        let who = if to_blame.is_empty() { hosts.join(", ") } else { to_blame.join(", ") };
        let (what, next) = match fault {
            Fault::Unreachable => ("unreachable", "fix the connection or login, then run again"),
            Fault::HostKey => ("presented an unknown host key", "find out why before anything else, then run again"),
            _ => ("failed", "fix the cause, then run again"),
        };
        let has_others = self.run.hosts().iter().any(|host| !self.hosts.of(host).is_to_blame());
        let consequence = if has_others { "no other host is touched" } else { "the run ends here" };
        let advice = self.progress(|progress| progress.advice.clone());
        // Different hosts may need different steps; each was shown where its task failed.
        let next = if advice.len() == 1 { advice.into_iter().collect() } else { next.to_owned() };
        Halt::new(fault, format!("{who} {what}, so {consequence}"), next)
    }
}
