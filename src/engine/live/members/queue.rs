//! The queue of tasks that want to stop members: who waits, who asks the guard, and who has permission.

use crate::modules::OnHost;

use super::{Down, Members};

/// A place in the queue, given up when it is dropped.
pub(crate) struct Ticket<'m> {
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
pub(crate) struct Asking<'m>(&'m Members);

impl Drop for Asking<'_> {
    fn drop(&mut self) {
        self.0.state().asking = false;
        self.0.changed.notify_waiters();
    }
}

/// The state of a task that waits.
pub(crate) enum InQueue<'m> {
    May,
    /// The task must ask the guard.
    Asks(Asking<'m>),
    Waits,
    /// The stop no longer waits at its gate.
    Gone,
    /// No more permissions are given.
    Closed,
}

impl Members {
    /// Adds the request of a task on `by` to the queue.
    pub(crate) fn join_queue<'m>(&'m self, on: &'m OnHost, by: &'m str) -> Ticket<'m> {
        let mut state = self.state();
        state.waiting.push((on.clone(), by.to_owned()));
        state.asked = true;
        Ticket { members: self, on, by }
    }

    /// Notes which members the guard has chosen, if any.
    pub(crate) fn note_choice(&self, chosen: Option<OnHost>) {
        let mut state = self.state();
        state.chosen = chosen;
        state.has_warned_of_lock = false;
    }

    /// Moves a request on: it takes the permission if it was chosen, or the duty to ask the guard if that is free.
    pub(crate) fn move_up(&self, on: &OnHost, is_needed: bool) -> InQueue<'_> {
        let mut state = self.state();
        if state.closed.is_some() {
            return InQueue::Closed;
        }
        if let Some(chosen) = state.chosen.take_if(|chosen| chosen == on) {
            state.holders.push(chosen);
            return InQueue::May;
        }
        if !is_needed && !state.asking {
            return InQueue::Gone;
        }
        if state.asking || state.chosen.is_some() || !state.may_ask().contains(on) {
            return InQueue::Waits;
        }
        state.asking = true;
        InQueue::Asks(Asking(self))
    }

    /// Notes that these members are back, so that the next one may be stopped.
    pub(crate) fn mark_back(&self, on: &OnHost) {
        let mut state = self.state();
        state.holders.retain(|holder| holder != on);
        state.down.retain(|down| down.on != *on);
        state.freed.retain(|freed| freed != on);
        drop(state);
        self.changed.notify_waiters();
    }

    pub(crate) fn mark_down(&self, down: Down) {
        let mut state = self.state();
        state.holders.retain(|holder| *holder != down.on);
        match state.down.iter_mut().find(|known| known.on == down.on) {
            Some(known) => known.may_return = down.may_return,
            None => state.down.push(down),
        }
        drop(state);
        self.changed.notify_waiters();
    }

    /// Whether more members wait for permission than the guard is being asked about.
    pub(crate) fn more_wait(&self) -> bool {
        let state = self.state();
        state.asking && state.may_ask().iter().any(|on| !state.asked_about.contains(on))
    }

    /// Whether these members have the guard's permission to stop.
    pub(crate) fn is_chosen(&self, on: &OnHost) -> bool {
        self.state().chosen.as_ref() == Some(on)
    }
}
