//! The handlers that are due on one host of a batch: those that its tasks have notified, and those that an earlier run has left.

use crate::events::{Due, DueHandler, Finished, Restart, Variables};

/// What is due on one host.
#[derive(Debug, Default)]
pub(crate) struct Debt {
    entries: Vec<Entry>,
    /// What tasks had registered and set in the earlier runs, the oldest first.
    pub(super) variables: Vec<Variables>,
    /// The handlers that had finished there.
    pub(super) finished: Vec<Finished>,
    /// The restarts that the due handlers were about to make there.
    pub(super) restarts: Vec<Restart>,
    /// Whether the variables of the finished handlers were restored.
    pub(super) has_restored: bool,
    /// Whether the host was about to leave the play, and has had the chance to run its handlers first.
    pub(super) has_flushed_first: bool,
    /// The host's current task, if it may notify handlers.
    pub(super) notifier: Option<Notifier>,
    /// Whether the journal may say something else.
    is_unrecorded: bool,
}

/// A handler that is due.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) due: DueHandler,
    pub(super) stage: Stage,
    pub(super) origin: Origin,
    /// Whether it is a task that another handler has included. The journal has that handler in its place.
    is_included: bool,
}

/// How far a due handler is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// An earlier run has notified it, and the host has not yet passed the task that did.
    Waiting,
    /// Ansible would have forgotten it, so this run does not notify it again.
    Dormant,
    /// It runs with the next handlers.
    Notified,
    /// Its task has changed the host, but did not succeed.
    Unfinished,
    /// It has included tasks, and is done when they are.
    Including,
}

/// Which run has made a handler due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    Own,
    Earlier,
    /// An earlier run, and this one has changed the host again.
    Both,
}

/// A task that may notify handlers.
#[derive(Clone, Debug)]
pub(super) struct Notifier {
    /// What it makes due, without the handler's name.
    pub(super) due: DueHandler,
    /// Whether it is a handler that an earlier run has left.
    pub(super) is_inherited: bool,
    /// The handlers that it was expected to notify.
    pub(super) expected: Vec<DueHandler>,
}

impl Debt {
    /// Adds what an earlier run has left. `forgets` says that handlers which a failure kept from running stay dormant.
    pub(super) fn inherit(&mut self, due: &Due, forgets: bool) {
        for handler in &due.handlers {
            let stage = if forgets && handler.after_failure { Stage::Dormant } else { Stage::Waiting };
            let due = DueHandler { after_failure: stage == Stage::Dormant, ..handler.clone() };
            self.entries.retain(|known| !known.due.is_like(&due) || known.stage == Stage::Waiting);
            if !self.entries.iter().any(|known| known.due.is_like(&due)) {
                self.entries.push(Entry { due, stage, origin: Origin::Earlier, is_included: false });
            }
        }
        self.variables.extend(due.variables.iter().cloned());
        self.finished.extend(due.finished.iter().cloned());
        self.restarts.extend(due.restarts.iter().cloned());
        self.is_unrecorded = true;
    }

    pub(super) fn entry(&self, name: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.due.name.as_deref() == Some(name))
    }

    /// Returns the handlers that are due, without the tasks that they include.
    pub(super) fn handlers(&self) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(|entry| !entry.is_included)
    }

    /// Makes a handler due. One that an earlier run has left keeps that origin too.
    pub(super) fn add(&mut self, due: DueHandler, stage: Stage, origin: Origin) {
        let known = self.entries.iter().find(|known| known.due.is_like(&due) && known.stage != Stage::Dormant);
        let origin = match known {
            Some(known) if known.origin != origin => Origin::Both,
            _ => origin,
        };
        // A task that did not succeed takes no notification back.
        let stage = known.filter(|_| stage == Stage::Unfinished).map_or(stage, |known| known.stage);
        self.entries.retain(|known| !known.due.is_like(&due));
        self.entries.push(Entry { due, stage, origin, is_included: false });
        self.is_unrecorded = true;
    }

    /// Adds a task that a handler includes, and returns whether it has to run: it may have finished in the earlier run.
    pub(super) fn add_included(&mut self, handler: &str, name: &str) -> bool {
        let Some(outer) = self.entry(handler).cloned() else { return true };
        if outer.origin == Origin::Earlier && self.finished.iter().any(|finished| finished.handler == name) {
            return false;
        }
        let due = DueHandler { name: Some(name.to_owned()), ..outer.due };
        self.entries.push(Entry { due, stage: Stage::Notified, origin: outer.origin, is_included: true });
        true
    }

    /// Moves the handlers on for which `is_meant` holds.
    pub(super) fn advance(&mut self, to: Stage, is_meant: impl Fn(&Entry) -> bool) {
        self.entries.iter_mut().filter(|entry| is_meant(entry)).for_each(|entry| entry.stage = to);
    }

    /// Removes the handlers for which `is_meant` holds, and returns them.
    pub(super) fn remove(&mut self, is_meant: impl Fn(&Entry) -> bool) -> Vec<Entry> {
        let gone: Vec<Entry> = self.entries.extract_if(.., |entry| is_meant(entry)).collect();
        self.is_unrecorded |= !gone.is_empty();
        gone
    }

    /// Removes the handlers whose included tasks have all finished.
    pub(super) fn close_includes(&mut self) {
        while let Some(at) = self.entries.iter().position(|entry| self.is_closed(entry)) {
            self.entries.remove(at);
            self.is_unrecorded = true;
        }
    }

    fn is_closed(&self, entry: &Entry) -> bool {
        let Some(name) = entry.due.name.as_deref().filter(|_| entry.stage == Stage::Including) else { return false };
        let mut others =
            self.entries.iter().filter_map(|other| other.due.name.as_deref()).filter(|other| *other != name);
        !others.any(|other| DueHandler::is_part_of(other, name))
    }

    /// Notes that a failure keeps the handlers from running. Those that an interrupted run has left stay due as they are.
    pub(super) fn mark_after_failure(&mut self) {
        for entry in self.entries.iter_mut().filter(|entry| entry.origin == Origin::Own) {
            entry.due.after_failure = true;
            self.is_unrecorded = true;
        }
    }

    /// Notes that a handler has run and failed. From then on, it counts as one of this run.
    pub(super) fn mark_failed(&mut self, name: &str) {
        for entry in &mut self.entries {
            if entry.due.name.as_deref().is_some_and(|own| DueHandler::is_part_of(name, own)) {
                entry.origin = Origin::Own;
            }
        }
    }

    /// Notes that the journal may say something else.
    pub(super) fn mark_unrecorded(&mut self) {
        self.is_unrecorded = true;
    }

    /// Returns the handlers for the journal, unless it has them already.
    pub(super) fn take_unrecorded(&mut self) -> Option<Vec<DueHandler>> {
        let mut all: Vec<DueHandler> = std::mem::take(&mut self.is_unrecorded)
            .then(|| self.handlers().map(|entry| entry.due.clone()).collect())?;
        all.sort();
        Some(all)
    }
}
