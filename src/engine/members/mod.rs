//! Members of clusters on the hosts of a run: any task that stops a member waits for its turn, and the next member is stopped only when the last one
//! is back.
//!
//! A module says what it is about to stop (`call/`), and waits in the queue (`queue.rs`) until the guard gives permission. Stops that cannot be
//! known in advance, since a script causes them, wait at a gate on the host (`gates.rs`) until they get their turn (`serve.rs`). `later.rs` finds those
//! that a task leaves for later.

mod asker;
mod at_end;
mod call;
mod called_off;
mod found;
mod gates;
mod in_turn;
mod later;
mod ledger;
mod login;
mod mending;
mod queue;
mod reading;
mod serve;
mod watch;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, OnceCell};

use crate::events::Fault;
use crate::modules::guard::search::Found;
use crate::modules::{Failure, OnHost};
use crate::remote::Rights;

use super::halt::{Break, Halt};

pub(super) use asker::Asker;
pub(super) use call::{CallFleet, Limit};
pub(super) use in_turn::Gates;

/// The variable that disables the guard, for a host, a play or a task.
const GUARD: &str = "quorate_guard";

/// Marks a failure that is only a skipped task: the task did not run because no more members may be stopped.
pub(super) const NOT_RUN: &str = "not_run";

/// What the run knows about members.
#[derive(Default)]
pub(super) struct Members {
    state: Mutex<State>,
    /// Notified whenever the queue may move on.
    changed: Notify,
    /// Held by the one call that runs although its stops are only seen afterwards.
    single: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct State {
    /// What was found on each host.
    found: HashMap<String, Arc<OnceCell<Found>>>,
    /// Hosts on which a task may have started a member since they were searched.
    outdated: BTreeSet<String>,
    /// The members that wait for permission to be stopped, in the order of the requests, each with the host whose task asks.
    waiting: Vec<(OnHost, String)>,
    /// Whether the guard is being asked.
    asking: bool,
    /// The members that the guard was last asked about.
    asked_about: Vec<OnHost>,
    /// The members that the guard has chosen, until one of the requests for them takes the permission.
    chosen: Option<OnHost>,
    /// The members that have permission to be stopped, and are not back yet. All are on one host.
    holders: Vec<OnHost>,
    /// The members whose turn it is in a rolling play.
    turn: Option<OnHost>,
    /// Members that were not serving, and were stopped without asking. They must be back before the next one is stopped.
    freed: Vec<OnHost>,
    /// Members that were not running when a task started on their host that may start them.
    may_start: Vec<OnHost>,
    /// The hosts of the current play whose members were broken, once it has looked for them.
    broken: Option<Vec<String>>,
    /// Members that a task has stopped and left down.
    down: Vec<Down>,
    /// Why no more permissions are given, if so.
    closed: Option<Halt>,
    /// Hosts whose cluster this run has locked.
    locked: BTreeSet<String>,
    /// The gates, by host and unit.
    gates: BTreeMap<String, BTreeMap<String, gates::Gate>>,
    /// Hosts whose gates a call attends to.
    scripts: Vec<String>,
    /// Hosts on which a stop at a gate has its turn or waits for it.
    serving: Vec<String>,
    /// Those of them that are shutting down.
    going_down: Vec<String>,
    /// Hosts whose gates are open because the guard is disabled.
    open: Vec<String>,
    /// The stops without permission that were seen, each with its host.
    unasked: Vec<(String, String)>,
    /// What is still to come, by host.
    later: BTreeMap<String, ledger::Ledger>,
    /// Whether the login can become root, by host and connection.
    roots: HashMap<(String, String), Result<(), Failure>>,
    /// What logins may do that cannot, by host, connection and user.
    rights: HashMap<String, Rights>,
    /// Hosts on which the guard was disabled for a task.
    unguarded: BTreeSet<String>,
    /// Hosts of a rolling play on which a task has stopped something during their turn.
    in_turn: BTreeSet<String>,
    /// Whether any member was to be stopped.
    asked: bool,
    /// Whether quorate has warned that another run has the cluster's lock.
    told_locked: bool,
}

/// A member that a task has stopped.
#[derive(Clone, Debug)]
struct Down {
    on: OnHost,
    /// The host whose task stopped the member.
    by: String,
    /// Empty if no task did.
    task: String,
    /// Whether the member was not waited for to the end, and may still come back by itself.
    may_return: bool,
}

impl State {
    /// Whether the run has allowed this member on the host to stop, or any.
    fn may_stop(&self, host: &str, unit: Option<&str>) -> bool {
        let mut allowed =
            self.holders.iter().chain(&self.turn).chain(&self.freed).chain(self.down.iter().map(|down| &down.on));
        let is_meant = |on: &OnHost| on.host == host && unit.is_none_or(|unit| on.units.iter().any(|one| one == unit));
        allowed.any(is_meant) || (unit.is_none() && self.unguarded.contains(host))
    }
}

/// Keeps a host in one of the state's lists until it is dropped.
struct Listed<'m> {
    members: &'m Members,
    list: fn(&mut State) -> &mut Vec<String>,
    host: String,
}

impl<'m> Listed<'m> {
    fn new(members: &'m Members, list: fn(&mut State) -> &mut Vec<String>, host: &str) -> Self {
        list(&mut members.state()).push(host.to_owned());
        Self { members, list, host: host.to_owned() }
    }
}

impl Drop for Listed<'_> {
    fn drop(&mut self) {
        let mut state = self.members.state();
        let list = (self.list)(&mut state);
        if let Some(at) = list.iter().position(|host| *host == self.host) {
            list.swap_remove(at);
        }
    }
}

impl Members {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Returns the hosts that have left a member down. They continue alone until it is back.
    pub(super) fn alone(&self) -> BTreeSet<String> {
        self.state().down.iter().map(|down| down.by.clone()).collect()
    }

    /// Returns the members that a task of this host has left down.
    fn down_by(&self, host: &str) -> Vec<Down> {
        self.state().down.iter().filter(|down| down.by == host).cloned().collect()
    }

    /// Notes that the member on a host may have been stopped during the host's turn in a rolling play.
    pub(super) fn acts_in_turn(&self, host: &str) {
        self.state().in_turn.insert(host.to_owned());
    }

    /// Waits while the shutdown of a host has its turn or waits for it, unless that turn may depend on the task of `by`.
    pub(super) async fn wait_for_host(&self, host: &str, by: &str) {
        while self.state().going_down.iter().any(|on| on == host) && !self.has_to_finish(by) {
            tokio::time::sleep(gates::PAUSE).await;
        }
    }

    /// Returns the reason to end the run when a play has ended for a host that has left a member down.
    pub(super) fn left_down(&self) -> Halt {
        let state = self.state();
        let one = |Down { on, task, .. }: &Down| format!("{} on {} (task `{task}`)", on.units.join(", "), on.host);
        let all: Vec<String> = state.down.iter().map(one).collect();
        Halt {
            fault: Fault::MemberDown,
            reason: format!("the play ended with a member stopped: {}", all.join("; ")),
            next: "start it by hand, or add a task that starts it to the same play; then run again".to_owned(),
        }
    }

    /// Checks that the run may continue, as far as members are concerned.
    pub(super) fn goes_on(&self) -> Result<(), Halt> {
        self.state().closed.clone().map_or(Ok(()), Err)
    }

    /// Stops giving permission to stop members, because the run ends.
    pub(super) fn close(&self, stop: &Break) {
        let halt = match stop {
            Break::Run(halt) => halt.clone(),
            Break::Batch | Break::Play => Halt {
                fault: Fault::Stopped,
                reason: "`meta` ended the play while hosts were waiting for their turn".to_owned(),
                next: "run again when you are ready".to_owned(),
            },
        };
        self.close_for(halt);
    }

    /// Stops giving permissions because of a failure on a host, and returns the failure.
    fn halt_for(&self, host: &str, failure: Failure) -> Failure {
        self.close_for(Halt::of_host(failure.fault, host, &failure.msg));
        failure
    }

    fn close_for(&self, halt: Halt) {
        self.state().closed.get_or_insert(halt);
        self.changed.notify_waiters();
    }

    /// Returns the failure of a task that did not start because no more permissions are given.
    fn not_begun(host: &str) -> Failure {
        let what = format!("{host}: the task did not run here; its member keeps running");
        let mut failure = Failure::new(Fault::Stopped, what);
        failure.result.insert(NOT_RUN.to_owned(), true.into());
        failure
    }
}
