//! The guard's answer for members that are to stop together, and how long it waits for a better one.

use std::mem::{Discriminant, discriminant};
use std::time::{Duration, Instant};

use crate::events::{Fault, Margin, Verdict};
use crate::guards::guard::shutdowns::Stops;
use crate::guards::guard::{Choice, OnHost};

use super::description::Description;
use super::history::History;
use super::judge::{self, Count, No};
use super::seen::{Life, Seat, Seen, Unmet};

/// How long a member that is not healthy may take to become so before the guard decides.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);
/// How long a reason must hold that the description calls lasting. Other members may ask for their turns meanwhile.
const LASTING: Duration = Duration::from_secs(15);

/// The host of a "no", its kind, and whether it lasts.
type Kind = (String, Discriminant<No>, bool);

/// The times of a wait for permission.
pub(super) struct Wait {
    started: Instant,
    /// The last "no", and since when the guard has said that. One odd answer late in a long wait must decide nothing.
    same: Option<(Kind, Instant)>,
}

impl Wait {
    pub(super) fn new() -> Self {
        Self { started: Instant::now(), same: None }
    }

    /// Notes a "no", and returns for how long it counts as having lasted.
    pub(super) fn note(&mut self, host: &str, no: &No) -> Duration {
        let lasts = matches!(no, No::Needed(Unmet { lasts: true, .. }));
        let kind = (host.to_owned(), discriminant(no), lasts);
        self.same.take_if(|(known, _)| *known != kind);
        let (_, since) = self.same.get_or_insert((kind, Instant::now()));
        if lasts || matches!(no, No::Itself(_)) { since.elapsed() } else { self.started.elapsed() }
    }
}

/// Members that are to stop together, with their clusters.
pub(super) struct Turn<'a> {
    pub(super) on: &'a OnHost,
    pub(super) of: &'a Description,
    pub(super) clusters: Vec<&'a [Seen]>,
    /// The members that were healthy until the run drained them.
    pub(super) drained: Vec<&'a Seat>,
}

/// Why members may stop, and the hosts that go down later.
pub(super) type Yes = (String, Vec<(String, String)>);

impl Turn<'_> {
    pub(super) fn members(&self) -> impl Iterator<Item = &Seen> {
        self.clusters.iter().flat_map(|members| members.iter())
    }

    /// Returns the guard's yes, with the numbers of the cluster that has the fewest voters to spare.
    pub(super) fn permission(&self, reason: String) -> Choice {
        let margins = self.clusters.iter().map(|members| Some(judge::margin(members, self.on, self.of.stay)));
        self.choice(Verdict::permission(reason, Margin::narrowest(margins).or(Some(Margin::NO_MEMBER))))
    }

    /// Returns the guard's no.
    pub(super) fn refusal(&self, reason: String) -> Choice {
        self.choice(Verdict { may: false, reason, ..Verdict::default() })
    }

    fn choice(&self, verdict: Verdict) -> Choice {
        let fault = self.clusters.iter().map(|members| judge::fault(members, self.of.stay)).reduce(Fault::gravest);
        Choice { host: self.on.host.clone(), verdict, fault: fault.unwrap_or(Fault::Failed) }
    }

    /// Decides for all clusters. `left` is the number of stops that are still to come. With `mends`, an unhealthy member has had its time to recover.
    pub(super) fn verdict(&self, left: usize, mends: bool) -> Result<Yes, No> {
        let mut reasons = Vec::new();
        let mut later = Vec::new();
        let stops = Stops { left, back: self.of.catch_up_timeout };
        for members in &self.clusters {
            later.extend(judge::none_leaves(members, self.on, self.of.stay, stops)?);
            // A member that is not healthy because it was drained needs what a healthy one does.
            let is_out = |seen: &Seen| !seen.is_healthy() && self.drained.contains(&&seen.seat);
            let as_before = |seen: &Seen| match is_out(seen) {
                true => Seen { health: Ok(()), life: Life::Runs, needed: None, ..seen.clone() },
                false => seen.clone(),
            };
            let are_healthy = members.iter().all(|seen| seen.seat.is_among(self.on) || seen.is_healthy());
            let (who, others) = if are_healthy { ("only this member", "all") } else { ("it", "enough") };
            reasons.push(
                match judge::may_stop(&members.iter().map(as_before).collect::<Vec<_>>(), self.on, self.of.stay) {
                    Ok(_) if members.iter().any(is_out) => format!("drained; {others} others are healthy"),
                    Err(No::Itself(why)) if mends => format!("it goes first, since {who} is not healthy: {why}"),
                    other => other?,
                },
            );
        }
        reasons.dedup();
        Ok((reasons.join("; "), later))
    }

    /// For how long the answer may still become yes.
    pub(super) fn patience(&self, no: &No, history: &History, wait: &Wait) -> Duration {
        // A member that has given its data to a restarted one has to catch up in turn.
        let has_restarted = |seen: &Seen| {
            history
                .back
                .get(&seen.seat.host)
                .is_some_and(|at| wait.started.saturating_duration_since(*at) < self.of.catch_up_timeout)
        };
        let recovers = self.members().any(has_restarted) && self.members().all(|seen| seen.life == Life::Runs);
        match no {
            No::TooFew(_) | No::Leaves(_) => Duration::ZERO,
            No::Others(_) if recovers => self.of.catch_up_timeout.max(PATIENCE),
            No::Others(_) | No::Itself(_) => PATIENCE,
            No::Needed(unmet) if unmet.lasts => self.of.catch_up_timeout.min(LASTING),
            No::Needed(_) => self.of.catch_up_timeout,
        }
    }

    /// Returns the reason for the operator when the wait is over. Nothing is wrong with a cluster that only needs the member.
    pub(super) fn last_word(&self, no: &No) -> String {
        match no {
            No::Needed(unmet) if self.members().all(Seen::is_healthy) => {
                format!("{}; all {} members serve", unmet.why, self.members().count())
            }
            No::Others(why) if self.members().all(|seen| seen.life == Life::Runs && !seen.is_healthy()) => format!(
                "{why}; no member counts as healthy: if the cluster works, correct the guard's `ask`, `url` or `healthy`; if it does not, set `quorate_guard: none` for the repair"
            ),
            No::Others(why) if self.members().any(|seen| seen.seat.is_among(self.on) && !seen.is_healthy()) => format!(
                "{why}; {} is not healthy either, but may still serve clients or have a vote: repair the others first, or set `quorate_guard: none` for the repair",
                self.on.host
            ),
            No::Others(why) => format!("{why}; {} may stop once that is fixed", self.on.host),
            other => other.reason().to_owned(),
        }
    }

    /// Whether the members are broken, and others too that wait and without which there is no majority.
    pub(super) fn is_early(&self, waiting: &[OnHost]) -> bool {
        self.clusters.iter().any(|members| {
            let is_broken = |on: &OnHost| members.iter().any(|seen| seen.life != Life::Runs && seen.seat.is_among(on));
            let Count { left, own, must, .. } = Count::of(members, Some(self.on), self.of.stay);
            left + own < must && is_broken(self.on) && waiting.iter().any(|other| other != self.on && is_broken(other))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_unhealthy_answer_after_a_long_wait_does_not_let_a_needed_member_stop() {
        let needed = No::Needed(Unmet { why: String::new(), lasts: false });
        let mut wait = Wait { started: Instant::now().checked_sub(PATIENCE).unwrap(), same: None };
        assert!(wait.note("a", &needed) >= PATIENCE);
        assert!(wait.note("a", &No::Itself(String::new())) < PATIENCE);
    }
}
