//! Tracks where each host of a batch is in the play, and which task is next.
//!
//! All hosts advance together: the next task is that of the host that is furthest behind, for all hosts that have reached it. Only while a member is
//! down that a task has stopped does the host of that task continue alone.

use std::collections::{BTreeMap, HashSet};

use crate::events::Fault;
use crate::playbook::{Directives, Role, Task};

use super::steps::{Next, StepId, Steps};

/// A task and the hosts that have reached it.
#[derive(Clone)]
pub(crate) struct Group<'b> {
    /// The task's step.
    pub(crate) at: StepId,
    /// The handler's position in the play, if the task is a handler.
    pub(crate) handler: Option<usize>,
    pub(crate) task: &'b Task,
    /// The directives of the play, of the blocks (outermost first) and of the task.
    pub(crate) chain: Vec<&'b Directives>,
    pub(crate) hosts: Vec<String>,
    /// Whether a block around the task has a `rescue`.
    pub(crate) rescuable: bool,
}

impl<'b> Group<'b> {
    /// Returns the role that the task belongs to.
    pub(super) fn role(&self) -> Option<&'b Role> {
        self.chain.iter().rev().find_map(|directives| directives.role.as_deref())
    }
}

/// Where one host is in the play.
#[derive(Debug, Default)]
pub(crate) struct Position {
    pub(crate) at: StepId,
    /// Whether the host is running its handlers.
    pub(crate) is_flushing: bool,
    /// The last handler that it has run since it started with them.
    pub(crate) last_handler: Option<usize>,
    /// Whether the host stays at its step when it has run its handlers.
    pub(crate) stays: bool,
    /// Blocks in which the host failed without being rescued, and which it leaves through their `always`; with the fault if all hosts fail with it.
    pub(crate) failing: BTreeMap<usize, Option<Fault>>,
    /// Whether the host failed itself, and not only because another host did.
    pub(crate) own: bool,
}

/// The steps of a play, and where the hosts of a batch are in it.
pub(crate) struct Course<'b> {
    pub(crate) steps: Steps<'b>,
    pub(crate) places: BTreeMap<String, Position>,
    /// Tasks with `run_once` that ran for all hosts while only some of them continued.
    pub(crate) ran_once: HashSet<(StepId, Option<usize>)>,
    /// Whether failed hosts still run their handlers.
    pub(crate) forced: bool,
}

impl<'b> Course<'b> {
    pub(crate) fn new(steps: Steps<'b>, hosts: &[String], forced: bool) -> Self {
        let places = hosts.iter().map(|host| (host.clone(), Position::default())).collect();
        Self { steps, places, ran_once: HashSet::new(), forced }
    }

    /// Returns the position of a host; `None` once it no longer takes part.
    pub(crate) fn at(&self, host: &str) -> Option<StepId> {
        self.places.get(host).map(|place| place.at).filter(|at| self.steps.at(*at).is_some())
    }

    pub(crate) fn place(&mut self, host: &str) -> &mut Position {
        self.places.entry(host.to_owned()).or_default()
    }

    /// Moves the host past its step, or past one handler of it.
    pub(super) fn pass(&mut self, host: &str, handler: Option<usize>) {
        let Some(place) = self.places.get_mut(host) else { return };
        (place.is_flushing, place.last_handler) = (handler.is_some(), handler);
        if handler.is_none() && !std::mem::take(&mut place.stays) {
            place.at = self.steps.after(place.at);
        }
    }

    /// Makes the hosts run their handlers now, and continue after that.
    pub(super) fn flush(&mut self, hosts: &[String]) {
        hosts.iter().for_each(|host| self.place(host).is_flushing = true);
    }

    /// Makes the hosts run their handlers before their step.
    pub(super) fn flush_and_stay(&mut self, hosts: &[String]) {
        self.flush(hosts);
        hosts.iter().for_each(|host| self.place(host).stays = true);
    }

    /// Ends the role of a task for some of its hosts; the others go on.
    pub(super) fn end_role(&mut self, group: &Group<'b>, over: &[String]) {
        let end = self.steps.end_of_role(group.at);
        for host in &group.hosts {
            match end.filter(|_| over.contains(host)) {
                Some(end) => self.place(host).at = end,
                None => self.pass(host, group.handler),
            }
        }
    }

    /// Moves a host out of a list in which it failed.
    pub(crate) fn leave(&mut self, host: &str, list: usize, fatal: Option<Fault>) {
        let Some(place) = self.places.get_mut(host) else { return };
        (place.is_flushing, place.last_handler) = (false, None);
        place.stays = false;
        place.at = match self.steps.after_failure(list) {
            Next::Rescue(at) => at,
            Next::Out { at, block } => {
                place.failing.insert(block, fatal);
                at
            }
            Next::Lost { handlers } if self.forced && self.steps.rank(place.at) < self.steps.rank(handlers) => handlers,
            Next::Lost { .. } => StepId::END,
        };
    }

    /// Records that the task ran for all hosts: those that come to it later skip it.
    pub(super) fn mark_run_for_all(&mut self, group: &Group<'b>) {
        self.ran_once.insert((group.at, group.handler));
    }
}
