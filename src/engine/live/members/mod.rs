//! What a run knows about the members of clusters on its hosts: which there are, which are down, and whether more may stop.

pub(crate) mod found;
pub(crate) mod gates;
pub(crate) mod queue;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, OnceCell};

use crate::engine::run::halt::{Break, Halt};
use crate::events::Fault;
use crate::modules::guard::search::Found;
use crate::modules::{Failure, OnHost};
use crate::remote::Rights;

use super::gate::{Gate, PAUSE};
use super::ledger::Ledger;

/// The variable that disables the guard, for a host, a play or a task.
pub(crate) const GUARD: &str = "quorate_guard";

/// Marks a failure that is only a skipped task: the task did not run because no more members may be stopped.
pub(crate) const NOT_RUN: &str = "not_run";

/// What the run knows about members.
#[derive(Default)]
pub(crate) struct Members {
    state: Mutex<State>,
    /// Notified whenever the queue may move on.
    pub(crate) changed: Notify,
    /// Held by the one call that runs although its stops are only seen afterwards.
    pub(crate) single: tokio::sync::Mutex<()>,
}

#[derive(Default)]
pub(crate) struct State {
    /// What was found on each host.
    pub(crate) found: HashMap<String, Arc<OnceCell<Found>>>,
    /// Hosts on which a task may have started a member since they were searched.
    pub(crate) outdated: BTreeSet<String>,
    /// The members that wait for permission to be stopped, in the order of the requests, each with the host whose task asks.
    pub(crate) waiting: Vec<(OnHost, String)>,
    /// Whether the guard is being asked.
    pub(crate) asking: bool,
    /// The members that the guard was last asked about.
    pub(crate) asked_about: Vec<OnHost>,
    /// The members that the guard has chosen, until one of the requests for them takes the permission.
    pub(crate) chosen: Option<OnHost>,
    /// The members that have permission to be stopped, and are not back yet. All are on one host.
    pub(crate) holders: Vec<OnHost>,
    /// The members whose turn it is in a rolling play.
    pub(crate) turn: Option<OnHost>,
    /// Members that were not serving, and were stopped without asking. They must be back before the next one is stopped.
    pub(crate) freed: Vec<OnHost>,
    /// Members that were not running when a task started on their host that may start them.
    pub(crate) may_start: Vec<OnHost>,
    /// The hosts of the current play whose members were broken, once it has looked for them.
    pub(crate) broken: Option<Vec<String>>,
    /// Members that a task has stopped and left down.
    pub(crate) down: Vec<Down>,
    /// Why no more permissions are given, if so.
    pub(crate) closed: Option<Halt>,
    /// Hosts whose cluster this run has locked.
    pub(crate) locked: BTreeSet<String>,
    /// The gates, by host and unit.
    pub(crate) gates: BTreeMap<String, BTreeMap<String, Gate>>,
    /// Hosts whose gates a call attends to.
    pub(crate) scripts: Vec<String>,
    /// Hosts on which a stop at a gate has its turn or waits for it.
    pub(crate) serving: Vec<String>,
    /// Those of them that are shutting down.
    pub(crate) going_down: Vec<String>,
    /// Hosts whose gates are open because the guard is disabled.
    pub(crate) open: Vec<String>,
    /// The stops without permission that were seen, each with its host.
    pub(crate) unasked: Vec<(String, String)>,
    /// What is still to come, by host.
    pub(crate) later: BTreeMap<String, Ledger>,
    /// Whether the login can become root, by host and connection.
    pub(crate) roots: HashMap<(String, String), Result<(), Failure>>,
    /// What logins may do that cannot, by host, connection and user.
    pub(crate) rights: HashMap<String, Rights>,
    /// Hosts on which the guard was disabled for a task.
    pub(crate) unguarded: BTreeSet<String>,
    /// Hosts of a rolling play on which a task has stopped something during their turn.
    pub(crate) in_turn: BTreeSet<String>,
    /// Whether any member was to be stopped.
    pub(crate) asked: bool,
    /// Whether quorate has warned that another run has the cluster's lock.
    pub(crate) has_warned_of_lock: bool,
}

/// A member that a task has stopped.
#[derive(Clone, Debug)]
pub(crate) struct Down {
    pub(crate) on: OnHost,
    /// The host whose task stopped the member.
    pub(crate) by: String,
    /// Empty if no task did.
    pub(crate) task: String,
    /// Whether the member was not waited for to the end, and may still come back by itself.
    pub(crate) may_return: bool,
}

impl State {
    /// Whether the run has allowed this member on the host to stop, or any.
    pub(crate) fn may_stop(&self, host: &str, unit: Option<&str>) -> bool {
        let mut allowed =
            self.holders.iter().chain(&self.turn).chain(&self.freed).chain(self.down.iter().map(|down| &down.on));
        allowed.any(|on| is_meant(on, host, unit)) || (unit.is_none() && self.unguarded.contains(host))
    }

    /// Returns the waiting members that the guard may be asked about, one request for each host. While a member is down, only its host may ask, for
    /// others that its tasks stop too: the guard decides about those.
    pub(crate) fn may_ask(&self) -> Vec<OnHost> {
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

fn is_meant(on: &OnHost, host: &str, unit: Option<&str>) -> bool {
    on.host == host && unit.is_none_or(|unit| on.units.iter().any(|one| one == unit))
}

/// Keeps a host in one of the state's lists until it is dropped.
pub(crate) struct Listed<'m> {
    pub(crate) members: &'m Members,
    pub(crate) list: fn(&mut State) -> &mut Vec<String>,
    pub(crate) host: String,
}

impl<'m> Listed<'m> {
    pub(crate) fn new(members: &'m Members, list: fn(&mut State) -> &mut Vec<String>, host: &str) -> Self {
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
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Returns the hosts that have left a member down. They continue alone until it is back.
    pub(crate) fn alone(&self) -> BTreeSet<String> {
        self.state().down.iter().map(|down| down.by.clone()).collect()
    }

    /// Returns the members that a task of this host has left down.
    pub(crate) fn down_by(&self, host: &str) -> Vec<Down> {
        self.state().down.iter().filter(|down| down.by == host).cloned().collect()
    }

    /// Notes that the member on a host may have been stopped during the host's turn in a rolling play.
    pub(crate) fn note_stop_in_turn(&self, host: &str) {
        self.state().in_turn.insert(host.to_owned());
    }

    /// Waits while the shutdown of a host has its turn or waits for it, unless that turn may depend on the task of `by`.
    pub(crate) async fn wait_for_host(&self, host: &str, by: &str) {
        while self.state().going_down.iter().any(|on| on == host) && !self.has_to_finish(by) {
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Returns the reason to end the run when a play has ended for a host that has left a member down.
    pub(crate) fn left_down(&self) -> Halt {
        let state = self.state();
        let all: Vec<String> = state
            .down
            .iter()
            .map(|Down { on, task, .. }| format!("{} on {} (task `{task}`)", on.units.join(", "), on.host))
            .collect();
        Halt::new(
            Fault::MemberDown,
            format!("the play ended with a member stopped: {}", all.join("; ")),
            "start it by hand, or add a task that starts it to the same play; then run again",
        )
    }

    /// Checks that the run may continue, as far as members are concerned.
    pub(crate) fn goes_on(&self) -> Result<(), Halt> {
        self.state().closed.clone().map_or(Ok(()), Err)
    }

    /// Stops giving permission to stop members, because the run ends.
    pub(crate) fn close(&self, stop: &Break) {
        let halt = match stop {
            Break::Run(halt) => halt.clone(),
            Break::Batch | Break::Play => Halt::new(
                Fault::Stopped,
                "`meta` ended the play while hosts were waiting for their turn",
                "run again when you are ready",
            ),
        };
        self.close_for(halt);
    }

    /// Stops giving permissions because of a failure on a host, and returns the failure.
    pub(crate) fn halt_for(&self, host: &str, failure: Failure) -> Failure {
        self.close_for(Halt::of_host(host, &failure));
        failure
    }

    pub(crate) fn close_for(&self, halt: Halt) {
        self.state().closed.get_or_insert(halt);
        self.changed.notify_waiters();
    }

    /// Returns the failure of a task that did not start because no more permissions are given.
    pub(crate) fn not_started(host: &str) -> Failure {
        let what = "the run ended before this host's turn; its member keeps running";
        let mut failure = Failure::on(Fault::Stopped, host, what);
        failure.result.insert(NOT_RUN.to_owned(), true.into());
        failure
    }

    /// Makes the next play look for broken members again.
    pub(crate) fn forget_broken(&self) {
        self.state().broken = None;
    }

    /// Whether a task of this host has stopped a member that may still be down: the host's next tasks may start it.
    pub(crate) fn has_to_finish(&self, host: &str) -> bool {
        let state = self.state();
        state.in_turn.contains(host) || state.down.iter().any(|down| down.by == host)
    }
}
