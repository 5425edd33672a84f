//! When members did not serve, by the events of a run.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::events::{Event, Kind, Phase, Status, with_fields};

/// A time in which a member did not serve. Times count from the start of the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Downtime {
    pub(super) host: String,
    pub(super) from: Duration,
    pub(super) to: Duration,
    pub(super) known: Known,
}

impl Downtime {
    /// Returns for how long the member did not serve.
    pub(super) fn length(&self) -> Duration {
        self.to.saturating_sub(self.from)
    }
}

/// How well the limits of a [`Downtime`] are known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Known {
    /// The host measured them.
    Measured,
    /// A task stopped the member, which was back at the end of this time or before.
    AtMost,
    /// The run did not see the member come back.
    NotBack,
}

/// Follows the members of a run.
#[derive(Default)]
struct Watch {
    found: Vec<Downtime>,
    /// When a transaction, or a task in a turn, stopped the member of each host, and when its program answered again.
    stopped: BTreeMap<String, Duration>,
    serving: BTreeMap<String, Duration>,
    /// Since when a task may have stopped the member of each host.
    by_task: BTreeMap<String, Duration>,
    /// The hosts that continue alone, because their members are stopped between two tasks.
    alone: Vec<String>,
}

/// Returns the times in which members were down, in the order of their ends.
pub(super) fn of(events: &[Event]) -> Vec<Downtime> {
    let mut watch = Watch::default();
    let has_phases = events.iter().any(|event| matches!(event.kind, Kind::MemberPhase { .. }));
    for event in events {
        if has_phases {
            watch.follow(&event.kind, event.elapsed);
        } else {
            watch.follow(&with_fields(&event.kind), event.elapsed);
        }
    }
    let end = events.last().map_or(Duration::ZERO, |event| event.elapsed);
    let Watch { mut found, stopped, serving, by_task, .. } = watch;
    for (host, from) in stopped.into_iter().chain(by_task) {
        // A run may end for another reason while a member that answers again is still catching up.
        let back = serving.get(&host).copied().filter(|back| *back >= from);
        let known = if back.is_some() { Known::AtMost } else { Known::NotBack };
        found.push(Downtime { host, from, to: back.unwrap_or(end), known });
    }
    found
}

impl Watch {
    fn follow(&mut self, kind: &Kind, now: Duration) {
        match kind {
            Kind::MemberPhase { host, phase: Phase::Down } => {
                self.stopped.entry(host.clone()).or_insert(now);
            }
            Kind::MemberPhase { host, phase: Phase::Serving } => {
                self.serving.insert(host.clone(), now);
            }
            Kind::MemberRolled { host, down, .. } => {
                self.stopped.remove(host);
                // Some time passes between a member's first answer and its end as a member that has caught up.
                let to = self.serving.remove(host).unwrap_or(now);
                self.ended(host, to.saturating_sub(*down), to, Known::Measured);
            }
            Kind::StopAsked { host, verdict } if verdict.may => {
                self.by_task.insert(host.clone(), now);
            }
            // A turn ends only when its members are back.
            Kind::TurnEnded { host } => {
                let to = self.serving.remove(host).unwrap_or(now);
                if let Some(from) = self.stopped.remove(host) {
                    self.ended(host, from, to, Known::AtMost);
                }
            }
            Kind::MemberBack { host } => self.back_from_task(host, now),
            Kind::GoAlone { hosts } => {
                let before = std::mem::replace(&mut self.alone, hosts.clone());
                before.iter().filter(|host| !hosts.contains(host)).for_each(|host| self.back_from_task(host, now));
                hosts.iter().filter(|host| !before.contains(host)).for_each(|host| self.still_stopped(host));
            }
            // The queue gives permission to the next host only when the member is back, and a task ends after that.
            Kind::TaskEnded { host, status, .. } if *status != Status::Unreachable && !self.alone.contains(host) => {
                self.back_from_task(host, now);
            }
            _ => {}
        }
    }

    fn back_from_task(&mut self, host: &str, now: Duration) {
        if let Some(from) = self.by_task.remove(host) {
            self.ended(host, from, now, Known::AtMost);
        }
    }

    /// Takes back that the last task to stop the member was also the one that started it.
    fn still_stopped(&mut self, host: &str) {
        let last = self.found.iter().rposition(|known| known.host == host && known.known == Known::AtMost);
        if let Some(at) = last {
            let taken_back = self.found.remove(at);
            self.by_task.insert(taken_back.host, taken_back.from);
        }
    }

    fn ended(&mut self, host: &str, from: Duration, to: Duration, known: Known) {
        self.found.push(Downtime { host: host.to_owned(), from, to, known });
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Map;

    use super::*;
    use crate::events::Verdict;

    fn found(kinds: Vec<Kind>) -> Vec<(String, u64, u64, Known)> {
        let event = |(seq, kind)| {
            let seq: u64 = seq;
            Event { seq, at: jiff::Timestamp::UNIX_EPOCH, elapsed: Duration::from_secs(seq), kind }
        };
        let events: Vec<Event> = (0..).zip(kinds).map(event).collect();
        of(&events).into_iter().map(|one| (one.host, one.from.as_secs(), one.to.as_secs(), one.known)).collect()
    }

    fn step(text: &str) -> Kind {
        Kind::Progress { host: "n1".into(), act: "member".into(), text: text.into(), done: None, total: None }
    }

    fn rolled(down: u64) -> Kind {
        Kind::MemberRolled {
            host: "n1".into(),
            member: "m1".into(),
            from: "3.5.1".into(),
            to: "3.5.2".into(),
            down: Duration::from_secs(down),
            outcome: "caught up".into(),
        }
    }

    fn may_stop(host: &str) -> Kind {
        Kind::StopAsked {
            host: host.into(),
            verdict: Verdict { may: true, reason: String::new(), ..Verdict::default() },
        }
    }

    fn ended(host: &str) -> Kind {
        Kind::TaskEnded {
            host: host.into(),
            task: "t".into(),
            status: Status::Ok,
            changed: true,
            fault: None,
            result: Map::new(),
            diff: Vec::new(),
            cause: None,
            delegated_to: None,
            place: String::new(),
        }
    }

    #[test]
    fn the_log_is_not_read_if_the_run_reports_phases() {
        let phase = |phase| Kind::MemberPhase { host: "n1".into(), phase };
        let all = vec![step("starting"), phase(Phase::Down), phase(Phase::Serving), step("serving")];
        assert_eq!(found(all), [("n1".to_owned(), 1, 2, Known::AtMost)]);
    }

    #[test]
    fn a_measured_time_ends_with_the_first_answer() {
        let steps = vec![step("ready: waiting"), step("starting"), step("x"), step("serving: process 7 answers")];
        let all = steps.into_iter().chain([step("catching up"), rolled(2)]).collect();
        assert_eq!(found(all), [("n1".to_owned(), 1, 3, Known::Measured)]);
    }

    #[test]
    fn a_member_that_did_not_answer_is_down_to_the_end() {
        assert_eq!(found(vec![step("starting"), ended("n2")]), [("n1".to_owned(), 0, 1, Known::NotBack)]);
    }

    #[test]
    fn a_member_that_answers_again_is_back_even_if_the_run_ends_before_it_has_caught_up() {
        let all = vec![step("starting"), step("serving: process 7 answers"), step("catching up"), ended("n2")];
        assert_eq!(found(all), [("n1".to_owned(), 0, 1, Known::AtMost)]);
    }

    #[test]
    fn a_task_that_restarts_a_member_gives_the_longest_time() {
        let all = vec![may_stop("n1"), ended("n1"), may_stop("n2"), ended("n1"), ended("n2")];
        assert_eq!(found(all), [("n1".to_owned(), 0, 1, Known::AtMost), ("n2".to_owned(), 2, 4, Known::AtMost)]);
    }

    #[test]
    fn a_member_that_is_stopped_between_two_tasks_is_down_until_its_host_is_no_longer_alone() {
        let alone = |hosts: &[&str]| Kind::GoAlone { hosts: hosts.iter().map(|host| (*host).to_owned()).collect() };
        let all = vec![may_stop("n1"), ended("n1"), alone(&["n1"]), ended("n1"), alone(&[]), ended("n1")];
        assert_eq!(found(all), [("n1".to_owned(), 0, 4, Known::AtMost)]);
    }
}
