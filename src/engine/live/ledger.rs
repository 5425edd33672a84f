//! What the tasks of a run have left on a host for later, told apart from what was there before.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};

use crate::events::ToCome;
use crate::remote::{Coming, Pending, PendingKind};

/// A stop within this time is part of its task, and a gate stays this long after something has started to run.
pub(crate) const SOON: SignedDuration = SignedDuration::from_mins(10);
/// How late a timer or a job of `at` may run: both are exact to a minute.
const LATE: SignedDuration = SignedDuration::from_secs(90);
/// A timer or job whose commands show no stop gets a gate only if it runs within this time.
const DAY: SignedDuration = SignedDuration::from_hours(24);

/// What the commands of something show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shows {
    NoStop,
    /// A stop that waits at a gate.
    Stop,
    /// A stop that no gate can hold.
    Forced,
}

#[derive(Clone, Debug)]
struct Left {
    pending: Pending,
    shows: Shows,
    /// When it runs, or when it was found running.
    from: Timestamp,
}

/// What is known about one host. All times are those of its clock.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ledger {
    pub(crate) boot: String,
    pub(crate) clock: Timestamp,
    /// What does not concern the run.
    others: Vec<Pending>,
    left: Vec<Left>,
    /// When a command exceeded its time limit, which does not end it.
    abandoned: Option<Timestamp>,
}

impl Ledger {
    /// Starts with what is there. A shutdown or crontab from within the time of a task that has just `run` is that task's.
    pub(crate) fn new(coming: Coming, run: Duration) -> Self {
        let Coming { boot, clock, pending: mut others, .. } = coming;
        // Both times are whole seconds.
        let is_recent = |at| !run.is_zero() && clock.duration_since(at).unsigned_abs() < run + Duration::from_secs(1);
        others.retain(|one| !matches!(one.kind, PendingKind::Shutdown { ordered: at } | PendingKind::Cron { written: at } if is_recent(at)));
        Self { boot, clock, others, ..Self::default() }
    }

    pub(crate) fn ids(&self) -> Vec<&str> {
        self.others.iter().chain(self.left.iter().map(|left| &left.pending)).map(|one| one.id.as_str()).collect()
    }

    pub(crate) fn processes(&self) -> Vec<&str> {
        let all = self.left.iter().map(|left| &left.pending);
        all.filter(|one| matches!(one.kind, PendingKind::Process { .. })).map(|one| one.name.as_str()).collect()
    }

    /// Forgets what is gone, and returns what is new.
    pub(crate) fn update(&mut self, coming: Coming) -> Vec<Pending> {
        if coming.boot != self.boot {
            // A boot starts each timer again.
            (self.others, self.abandoned) =
                (coming.pending.iter().filter(|one| self.is_old(one)).cloned().collect(), None);
        }
        (self.boot, self.clock) = (coming.boot, coming.clock);
        self.left.retain(|left| coming.pending.iter().any(|one| one.id == left.pending.id));
        let known = self.ids();
        coming.pending.into_iter().filter(|one| !known.contains(&one.id.as_str())).collect()
    }

    /// Whether a timer or job was there before the run, under the ID of an earlier boot.
    fn is_old(&self, one: &Pending) -> bool {
        matches!(one.kind, PendingKind::Timer { .. } | PendingKind::At | PendingKind::Cron { .. })
            && self.others.iter().any(|old| old.name == one.name)
    }

    pub(crate) fn add(&mut self, pending: Pending, shows: Shows) {
        let from = pending.due.unwrap_or(self.clock).max(self.clock);
        let is_routine = matches!(pending.kind, PendingKind::Timer { of_package: true } | PendingKind::Cron { .. })
            || from.duration_since(self.clock) > DAY;
        if shows == Shows::NoStop && is_routine {
            self.others.push(pending);
        } else {
            self.left.push(Left { pending, shows, from });
        }
    }

    /// Counts all that is new as no concern of the run.
    pub(crate) fn ignore_new(&mut self, coming: Coming) {
        let new = self.update(coming);
        self.others.extend(new);
    }

    pub(crate) fn abandon_command(&mut self) {
        self.abandoned = Some(self.clock);
    }

    pub(crate) fn has_shutdown(&self) -> bool {
        self.left.iter().any(Left::is_shutdown)
    }

    /// Returns a shutdown that comes soon, and the time until then.
    pub(crate) fn shutdown_soon(&self) -> Option<(Pending, Duration)> {
        let left = self.left.iter().find(|left| left.is_shutdown() && left.from.duration_since(self.clock) <= SOON)?;
        Some((left.pending.clone(), left.from.duration_since(self.clock).try_into().unwrap_or_default()))
    }

    /// Returns something that is about to stop a member. A forced stop is only worth waiting for if the member `has_turn`.
    pub(crate) fn stop_soon(&self, has_turn: bool) -> Option<&Pending> {
        self.left.iter().find(|left| self.stops_soon(left, has_turn)).map(|left| &left.pending)
    }

    fn stops_soon(&self, left: &Left, has_turn: bool) -> bool {
        let over = if left.pending.due.is_some() { LATE } else { SOON };
        let stops = left.shows == Shows::Stop || (left.shows == Shows::Forced && has_turn);
        stops
            && !matches!(left.pending.kind, PendingKind::Shutdown { .. } | PendingKind::Cron { .. })
            && (-over..=SOON).contains(&left.from.duration_since(self.clock))
    }

    /// Returns what is still to come on a host, whose members are `gated` or not.
    pub(crate) fn to_come(&self, host: &str, gated: bool) -> Vec<ToCome> {
        let left = self.left.iter().map(|left| {
            // What has shown a stop needs its gate for as long as it is there.
            let from = if left.shows == Shows::NoStop { left.from } else { left.from.max(self.clock) };
            (left.pending.to_string(), left.pending.due, left.shows, from)
        });
        let abandoned =
            self.abandoned.map(|from| ("a command that exceeded its time limit".to_owned(), None, Shows::NoStop, from));
        left.chain(abandoned)
            .filter_map(|(what, due, shows, from)| {
                let until = from.checked_add(SOON).ok().filter(|until| *until > self.clock)?;
                let gated = gated && shows != Shows::Forced;
                let what = if shows == Shows::NoStop { format!("whatever {what} does") } else { what };
                (gated || shows != Shows::NoStop).then(|| ToCome {
                    host: host.to_owned(),
                    what,
                    due,
                    gated,
                    gate_until: gated.then_some(until),
                })
            })
            .collect()
    }

    /// Returns until when the host's gates must stay.
    pub(crate) fn gates_until(&self) -> Option<Timestamp> {
        self.to_come("", true).iter().filter_map(|one| one.gate_until).max()
    }
}

impl Left {
    fn is_shutdown(&self) -> bool {
        matches!(self.pending.kind, PendingKind::Shutdown { .. })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(minute: i64) -> Timestamp {
        Timestamp::from_second(minute * 60).unwrap()
    }

    fn timer(name: &str, start: u32, due: i64) -> Pending {
        let (id, kind) = (format!("timer:{name}:{start}"), PendingKind::Timer { of_package: false });
        Pending { id, kind, name: name.to_owned(), due: Some(at(due)), text: String::new() }
    }

    fn coming(boot: &str, pending: &[Pending]) -> Coming {
        Coming { boot: boot.to_owned(), clock: at(0), goes_down: false, pending: pending.to_vec() }
    }

    #[test]
    fn timers_from_before_the_run_are_not_new_after_a_reboot() {
        let mut ledger = Ledger::new(coming("a", &[timer("old", 1, 5)]), Duration::ZERO);
        assert_eq!(ledger.update(coming("b", &[timer("old", 2, 5), timer("new", 2, 5)])), [timer("new", 2, 5)]);
        // A task has restarted it.
        assert_eq!(ledger.update(coming("b", &[timer("old", 3, 5)])), [timer("old", 3, 5)]);
    }

    #[test]
    fn a_stop_is_waited_for_if_it_comes_soon_and_keeps_a_gate_otherwise() {
        let of = |due, shows| {
            let mut ledger = Ledger::new(coming("a", &[]), Duration::ZERO);
            ledger.add(timer("t", 1, due), shows);
            (
                ledger.stop_soon(false).is_some(),
                ledger.gates_until(),
                ledger.to_come("h", true).first().map(|one| one.gated),
            )
        };
        assert_eq!(of(10, Shows::Stop), (true, Some(at(20)), Some(true)));
        assert_eq!(of(5000, Shows::Stop), (false, Some(at(5010)), Some(true)));
        assert_eq!(of(5, Shows::NoStop), (false, Some(at(15)), Some(true)));
        assert_eq!(of(5000, Shows::NoStop), (false, None, None));
        assert_eq!(of(5, Shows::Forced), (false, None, Some(false)));
    }
}
