//! Runs a module that may stop members: the call asks for permission first (`before.rs`), and ends only when the members are back (`after.rs`).

pub(crate) mod after;
pub(crate) mod before;
pub(crate) mod clock;
pub(crate) mod exempt;
mod own_task;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use secrecy::SecretString;
use serde_json::Value;
use tokio::sync::Notify;

use crate::engine::cluster::asker::Asker;
use crate::engine::cluster::asker::serve::{CANCELLED, RECONNECT};
use crate::engine::cluster::fleet::PlayFleet;
use crate::engine::cluster::gates;
use crate::engine::cluster::reading::Reading;
use crate::engine::live::gate::PAUSE;
use crate::engine::live::ledger::{Ledger, SOON};
use crate::engine::live::members::{Listed, State};
use crate::engine::run::scope::HostScope;
use crate::modules::stops::Effects;
use crate::modules::{AllGuards, Failure, Fleet, Kept, OnHost, Outcome, OwnTask, Script, Stops};
use crate::remote::{Apart, Change, Gate, Permit, Probe, RemoteHost};
use crate::transport::BoxFuture;

use self::clock::Clock;
use super::PreparedTask;

/// Access to the other hosts for a module, and the permissions that the module asks for.
pub(crate) struct CallFleet<'c> {
    prepared: &'c PreparedTask<'c>,
    scope: &'c HostScope<'c>,
    /// The host that the module works on.
    on: &'c str,
    /// The right to change the host, if this is a check run and the call has it all the same.
    exempt: Option<&'c Permit>,
    /// The host, if the call's commands are ended there at its time limit.
    marked: Option<RemoteHost>,
    permissions: Mutex<Permissions<'c>>,
    /// Notified when there are gates to attend to, and when the call has ended.
    changed: Notify,
    over: AtomicBool,
    /// Whether the module runs something that may install or start a member.
    may_start: AtomicBool,
    /// Whether the module has said that it changes nothing, whatever it reports.
    only_reads: AtomicBool,
    clock: Clock,
    /// How many stops without permission the run had seen before the call.
    unasked: usize,
}

/// The permissions and gates of a call.
#[derive(Default)]
struct Permissions<'c> {
    /// Members that the call may stop.
    permitted: Vec<OnHost>,
    watched: Option<Watched>,
    /// Tells the play that this call attends to the gates of its host.
    attends: Option<Listed<'c>>,
    /// The gates that are open because the guard is disabled, by unit.
    opened: Vec<(String, Gate, Listed<'c>)>,
    /// Other hosts that the call logs in to.
    others: Vec<String>,
    /// The members that cannot be asked, as they were before the call.
    apart: Option<(Probe, Apart)>,
    /// Keeps other calls waiting whose stops are only seen afterwards.
    single: Option<tokio::sync::MutexGuard<'c, ()>>,
}

/// A call that may stop members on its host, now or later.
#[derive(Clone)]
struct Watched {
    root: Probe,
    reading: Reading,
    /// Whether the module itself waits for the host's reboot.
    waits_for_boot: bool,
}

/// How long a call may take.
#[derive(Clone, Copy)]
pub(crate) struct Limit {
    pub(crate) time: Option<Duration>,
    /// Whether the playbook did not mean to wait for the task (`poll: 0`).
    pub(crate) is_detached: bool,
}

impl<'c> CallFleet<'c> {
    pub(crate) fn new(prepared: &'c PreparedTask<'c>, scope: &'c HostScope<'c>, on: &'c str) -> Self {
        let permissions = Mutex::default();
        let changed = Notify::new();
        let over = AtomicBool::new(false);
        let unasked = prepared.engine.members.state().unasked.len();
        Self {
            prepared,
            scope,
            on,
            exempt: None,
            marked: None,
            permissions,
            changed,
            over,
            may_start: AtomicBool::new(false),
            only_reads: AtomicBool::new(false),
            clock: Clock::default(),
            unasked,
        }
    }

    /// Sets the right with which the call changes its host.
    pub(crate) fn with_permit(self, permit: Option<&'c Permit>) -> Self {
        Self { exempt: permit.filter(|_| self.prepared.engine.permit.is_none()), ..self }
    }

    /// Sets the access by which the call changes its host. If that marks its commands, they are ended at the time limit.
    pub(crate) fn ending(self, change: Option<&Change>) -> Self {
        Self { marked: change.map(|change| change.probe().host()).filter(|host| host.has_mark()).cloned(), ..self }
    }

    /// Whether there are members of a cluster on the host.
    pub(crate) async fn has_members(&self) -> Result<bool, Failure> {
        let Some(asker) = self.asker() else { return Ok(false) };
        Ok(asker.found(self.on).await?.has_members())
    }

    /// Returns the host that the module works on.
    pub(crate) fn host(&self) -> &str {
        self.on
    }

    /// Whether the members on the host serve and have caught up, or do so within this time.
    pub(crate) async fn are_members_back(&self, time: Duration) -> bool {
        let Some(asker) = self.asker() else { return false };
        let Ok(found) = asker.found(self.on).await else { return false };
        let on = OnHost { host: self.on.to_owned(), units: found.asked() };
        tokio::select! {
            is_back = asker.is_back_within(&on, time) => is_back,
            () = self.prepared.engine.interrupt.stopping() => false,
        }
    }

    fn is_over(&self) -> bool {
        self.over.load(Ordering::Relaxed)
    }

    /// Returns the request of this task to the guard, if there is a guard for tasks of any kind.
    fn asker(&self) -> Option<Asker<'_>> {
        let asker = Asker::of(PlayFleet { chain: self.prepared.chain, ..self.prepared.fleet })?;
        Some(Asker { by: self.scope.host, task: &self.prepared.name, ..asker })
    }

    fn start_watch(&self, watched: Watched) {
        let attends = Listed::new(&self.prepared.engine.members, |state: &mut State| &mut state.scripts, self.on);
        let mut permissions = self.permissions.lock();
        (permissions.watched, permissions.attends) = (Some(watched), Some(attends));
        self.changed.notify_one();
    }

    /// Runs the call, and ensures that all members that it stopped are back, or are known to be down. `late` returns the failure for its time limit.
    pub(crate) async fn perform(
        &self,
        call: impl Future<Output = Result<Outcome, Failure>>,
        limit: Limit,
        late: impl FnOnce(Duration) -> Failure,
    ) -> Result<Outcome, Failure> {
        let members = &self.prepared.engine.members;
        let started = Instant::now();
        let mut call = std::pin::pin!(async {
            let answer = self.within(call, limit).await;
            self.over.store(true, Ordering::Relaxed);
            self.changed.notify_one();
            answer
        });
        let mut attended = std::pin::pin!(self.attend());
        let answer = tokio::select! {
            biased;
            answer = &mut call => answer,
            Err(failure) = &mut attended => {
                if failure.result.contains_key(CANCELLED) {
                    // A package manager must not lose its output half way.
                    call.await;
                }
                return Err(failure);
            }
        };
        attended.await?;
        let abandoned =
            self.permissions.lock().watched.as_ref().filter(|_| answer.is_none()).map(|watched| watched.root.clone());
        let answer = answer.unwrap_or_else(|| Err(late(limit.time.unwrap_or_default())));
        let may_change = self.prepared.engine.permit.is_some() || self.exempt.is_some();
        let Some(asker) = self.asker().filter(|_| may_change) else { return answer };
        if answer.as_ref().is_ok_and(|outcome| outcome.changed) && !self.only_reads.load(Ordering::Relaxed) {
            // The task has succeeded, and has not asked to stop anything.
            let _ = Box::pin(self.watch_change(&asker, started.elapsed())).await;
        }
        if self.may_start.load(Ordering::Relaxed) {
            members.state().outdated.insert(self.on.to_owned());
        }
        let booted = Box::pin(self.finish(&asker)).await.map_err(|failure| joined(&answer, failure))?;
        if let Some(root) = abandoned {
            members.ledger(self.on, Ledger::abandon_command);
            Box::pin(asker.keep_gates(self.on, &root)).await?;
        }
        match answer {
            // The reboot has ended the command, whose end the playbook did not want to see.
            Err(_) if booted && limit.is_detached => Ok(Outcome { changed: true, ..Outcome::default() }),
            answer => answer,
        }
    }

    /// Returns the call's answer, unless it exceeds its limit. A command that may be stopping or starting a member is not ended, but waited for.
    async fn within<T>(&self, call: impl Future<Output = T>, limit: Limit) -> Option<T> {
        let Some(time) = limit.time else { return Some(call.await) };
        let mut call = std::pin::pin!(call);
        tokio::select! {
            answer = &mut call => return Some(answer),
            () = self.clock.run_for(time) => {}
        }
        let stops = self.permissions.lock().watched.as_ref().is_some_and(|watched| watched.reading.stops());
        if !stops && Box::pin(self.end_commands()).await {
            return None;
        }
        tokio::select! {
            answer = call => limit.is_detached.then_some(answer),
            () = self.clock.run_for(SOON.unsigned_abs()) => None,
        }
    }

    /// Ends the commands of a call with `async`. Returns `false` if they must go on, since they may be stopping or starting a member.
    async fn end_commands(&self) -> bool {
        let Some(host) = &self.marked else { return true };
        let members = &self.prepared.engine.members;
        let (has_turn, is_harmless) = {
            let permissions = self.permissions.lock();
            let is_quiet = permissions.watched.as_ref().is_none_or(|watched| watched.reading.effects.is_quiet());
            (!permissions.permitted.is_empty(), is_quiet && permissions.opened.is_empty())
        };
        if has_turn || (!is_harmless && members.has_to_finish(self.scope.host)) {
            return false;
        }
        let units = match self.asker().filter(|_| !is_harmless) {
            Some(asker) => asker.found(self.on).await.map(|found| found.units),
            None => Ok(Vec::new()),
        };
        // A host that cannot be asked keeps its commands, and the task fails all the same.
        let Ok(units) = units else { return true };
        host.end_marked(&units).await.unwrap_or(true)
    }

    /// Attends to the gates on the host until the call has ended.
    async fn attend(&self) -> Result<(), Failure> {
        let mut pause = PAUSE;
        while !self.is_over() {
            let is_watched = self.permissions.lock().watched.is_some();
            tokio::select! {
                () = self.changed.notified() => continue,
                () = tokio::time::sleep(pause), if is_watched => {}
            }
            // A lost connection is handled by the task itself.
            let answers = Box::pin(gates::look(self.prepared.engine, self.on, false)).await.is_ok();
            pause = if answers { PAUSE } else { RECONNECT };
            if let Some(asker) = self.asker().filter(|_| answers) {
                let _pause = self.clock.pause();
                Box::pin(asker.serve(self.on, &|| self.is_over())).await?;
            }
        }
        Ok(())
    }
}

/// Adds the task's own failure to that of a member that does not come back, which comes first.
fn joined(answer: &Result<Outcome, Failure>, failure: Failure) -> Failure {
    let own = answer.as_ref().err().and_then(|own| own.msg.lines().next());
    match own {
        Some(own) => failure.with_note(format!("the task itself failed: {own}")),
        None => failure,
    }
}

impl Fleet for CallFleet<'_> {
    fn hosts(&self) -> Vec<String> {
        self.prepared.fleet.hosts()
    }

    fn var(&self, host: &str, name: &str) -> Option<Value> {
        self.prepared.fleet.var(host, name)
    }

    fn defaults_of(&self, module: &str) -> Result<serde_json::Map<String, Value>, Failure> {
        let entries = self.prepared.chain.iter().flat_map(|directives| &directives.module_defaults);
        let Some(innermost) = entries.rev().find(|entry| entry.key == module) else {
            return Ok(serde_json::Map::new());
        };
        Ok(self.scope.render(&innermost.value)?.as_object().cloned().unwrap_or_default())
    }

    fn unreadable(&self, host: &str, name: &str) -> Option<String> {
        self.prepared.fleet.unreadable(host, name)
    }

    fn secret(&self, host: &str, name: &str) -> Option<SecretString> {
        self.prepared.fleet.secret(host, name)
    }

    fn allow_login(&self, host: &str) {
        self.prepared.fleet.allow_login(host);
    }

    fn kept(&self) -> &Kept {
        self.prepared.fleet.kept()
    }

    fn probe<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Probe, Failure>> {
        self.prepared.fleet.probe(host)
    }

    fn inventory(&self) -> Vec<String> {
        self.prepared.fleet.inventory()
    }

    fn task(&self) -> Option<&dyn OwnTask> {
        Some(self)
    }

    fn guards(&self) -> Option<&AllGuards> {
        self.prepared.fleet.guards()
    }

    fn may_stop<'a>(&'a self, what: &'a Stops<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        self.may_run(what, Script::default())
    }

    fn may_run<'a>(&'a self, what: &'a Stops<'a>, script: Script<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        self.may_start.store(true, Ordering::Relaxed);
        Box::pin(self.ask(what, Effects::default(), script))
    }

    fn may_read<'a>(&'a self, programs: &'a [&'a str], script: Script<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(self.ask_to_read(programs, script))
    }
}
