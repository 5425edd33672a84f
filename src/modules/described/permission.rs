//! Waits until a member may stop, and prepares it for that.

use std::time::{Duration, Instant};

use super::description::Description;
use super::drain::Say;
use super::history::History;
use super::judge::{self, Count, No};
use super::look::{Described, has};
use super::seen::{Life, Seen};
use crate::events::{Fault, Kind, Verdict};
use crate::modules::guard::shutdowns::{Stops, warn};
use crate::modules::guard::waits::{gave_up, unless_stopped};
use crate::modules::guard::{Choice, OnHost, Wish};
use crate::modules::{Failure, Fleet};
use crate::playbook::TaskOrder;

/// How long a member that is not healthy may take to become so before the guard decides.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);
/// How long a reason must hold that the description calls lasting. Other members may ask for their turns meanwhile.
const LASTING: Duration = Duration::from_secs(15);
/// The pause between two looks at all members.
const PAUSE: Duration = Duration::from_secs(1);

/// Members that are to stop together, with their clusters.
struct Turn<'a> {
    on: &'a OnHost,
    of: &'a Description,
    clusters: Vec<&'a [Seen]>,
}

/// Why members may stop, and the hosts that go down later.
type Yes = (String, Vec<(String, String)>);

impl Turn<'_> {
    fn members(&self) -> impl Iterator<Item = &Seen> {
        self.clusters.iter().flat_map(|members| members.iter())
    }

    fn choice(&self, may: bool, reason: String) -> Choice {
        let fault = self.clusters.iter().map(|members| judge::fault(members, self.of.stay)).reduce(Fault::gravest);
        Choice { host: self.on.host.clone(), verdict: Verdict { may, reason }, fault: fault.unwrap_or(Fault::Failed) }
    }

    /// Decides for all clusters. `left` is the number of stops that are still to come.
    fn verdict(&self, left: usize, waited: Duration, is_drained: bool) -> Result<Yes, No> {
        let (mut reasons, mut later) = (Vec::new(), Vec::new());
        for members in &self.clusters {
            later.extend(judge::none_leaves(
                members,
                self.on,
                self.of.stay,
                Stops { left, back: self.of.catch_up_timeout },
            )?);
            let are_healthy = members.iter().all(|seen| seen.seat.is_among(self.on) || seen.is_healthy());
            reasons.push(match judge::may_stop(members, self.on, self.of.stay) {
                // The member is not healthy because it was drained.
                Err(No::Itself(_)) if is_drained => {
                    format!("drained; {} others are healthy", if are_healthy { "all" } else { "enough" })
                }
                Err(No::Itself(why)) if waited >= PATIENCE => {
                    format!(
                        "it goes first, since {} is not healthy: {why}",
                        if are_healthy { "only this member" } else { "it" }
                    )
                }
                other => other?,
            });
        }
        reasons.dedup();
        Ok((reasons.join("; "), later))
    }

    /// For how long the answer may still become yes. `started` is when the guard was asked.
    fn patience(&self, no: &No, history: &History, started: Instant) -> Duration {
        // A member that has given its data to a restarted one has to catch up in turn.
        let has_restarted = |seen: &Seen| {
            history
                .back
                .get(&seen.seat.host)
                .is_some_and(|at| started.saturating_duration_since(*at) < self.of.catch_up_timeout)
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
    fn last_word(&self, no: &No) -> String {
        match no {
            No::Needed(unmet) if self.members().all(Seen::is_healthy) => {
                format!("{}; all {} members serve", unmet.why, self.members().count())
            }
            No::Others(why) if self.members().any(|seen| seen.seat.is_among(self.on) && !seen.is_healthy()) => format!(
                "{why}; {} is not healthy either, but may still serve clients or have a vote: mend the others first, or set `quorate_guard: none` for the repair",
                self.on.host
            ),
            No::Others(why) => format!("{why}; {} may stop once that is mended", self.on.host),
            other => other.reason().to_owned(),
        }
    }

    /// Whether the members are broken, and others too that wait and without which there is no majority.
    fn is_early(&self, waiting: &[OnHost]) -> bool {
        self.clusters.iter().any(|members| {
            let is_broken = |on: &OnHost| members.iter().any(|seen| seen.life != Life::Runs && seen.seat.is_among(on));
            let Count { left, own, must, .. } = Count::of(members, Some(self.on), self.of.stay);
            left + own < must && is_broken(self.on) && waiting.iter().any(|other| other != self.on && is_broken(other))
        })
    }
}

impl Described {
    /// Waits until one of the waiting hosts may stop its members, or the answer is certainly no. Prepares the members for their stop.
    pub(super) async fn permitted(&self, wish: Wish<'_>, order: TaskOrder) -> Result<Choice, Failure> {
        let mut drained = Vec::new();
        let answer = Box::pin(self.awaited(wish, order, &mut drained)).await;
        let may = answer.as_ref().is_ok_and(|choice| choice.verdict.may);
        for seen in drained.iter().filter(|_| !may) {
            // The stop does not happen. Its reason matters more than a member that could not be revived.
            if let Err(failure) = self.member_of(wish.fleet, seen)?.revive(seen, wish.say).await {
                (wish.say)(Kind::Warning {
                    text: format!("{}\nthe next run that asks the guard tries again", failure.msg),
                })?;
            }
        }
        answer
    }

    /// Asks the clusters of the first waiting host. Also returns those that wait and stop members of no other clusters.
    async fn look_for(&self, wish: Wish<'_>, first: &OnHost) -> Result<(Vec<Vec<Seen>>, Vec<OnHost>), Failure> {
        let all = self.seats(wish.fleet, &self.hosts_of(wish.fleet, &first.host)?, wish.known).await?;
        let (own, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|seats| has(seats, first));
        let is_in = |clusters: &[Vec<_>], on| clusters.iter().any(|seats| has(seats, on));
        let waiting = wish.waiting.iter().filter(|on| is_in(&own, on) && !is_in(&others, on)).cloned().collect();
        Ok((self.ask_all(wish.fleet, &own).await?, waiting))
    }

    /// Does the work of `permitted`. `drained` are the members that were prepared for their stop.
    async fn awaited(&self, wish: Wish<'_>, order: TaskOrder, drained: &mut Vec<Seen>) -> Result<Choice, Failure> {
        let (Wish { fleet, say, .. }, Some(first)) = (wish, wish.waiting.first()) else {
            return Err(Failure::new(Fault::Bug, "the guard was called without a host"));
        };
        let (started, mut said, history) = (Instant::now(), String::new(), History::of(fleet, &self.name));
        let mut is_complete = false;
        loop {
            let asked = Instant::now();
            let (clusters, waiting) = unless_stopped(fleet, &said, self.look_for(wish, first)).await??;
            let (took, members) = (asked.elapsed(), clusters.concat());
            // If a host has members of several clusters, each guard is asked until all of them agree. A member is drained only once for that.
            for on in &waiting {
                let by_run = |seen: &&Seen| {
                    seen.seat.is_among(on)
                        && self.member_of(fleet, seen).is_ok_and(|member| member.is_drained_by_run(seen))
                };
                if drained.is_empty() {
                    drained.extend(members.iter().filter(by_run).cloned());
                }
            }
            self.revive_left(fleet, &members, drained, say).await?;
            let prepared = drained.first().and_then(|seen| waiting.iter().find(|on| seen.seat.is_among(on)));
            let on = prepared.or_else(|| judge::next(&members, &waiting, order)).unwrap_or(first);
            let is_own = |members: &&[Seen]| {
                members.iter().any(|seen| seen.seat.is_among(on) || (seen.lost.is_some() && seen.seat.host == on.host))
            };
            let turn = Turn {
                on,
                of: self.member(fleet, &on.host)?.of,
                clusters: clusters.iter().map(Vec::as_slice).filter(is_own).collect(),
            };
            if turn.clusters.is_empty() {
                return Ok(turn.choice(true, "there is no member on this host".to_owned()));
            }
            if !is_complete {
                let asked = Instant::now();
                for members in &clusters {
                    if let Some(why) = unless_stopped(fleet, &said, self.misses(fleet, members, say)).await?? {
                        return Ok(turn.choice(false, why));
                    }
                }
                is_complete = clusters.iter().all(|members| members.iter().any(Seen::is_healthy));
                if asked.elapsed() > PAUSE {
                    // The members' answers are too old now.
                    continue;
                }
            }
            let waited = started.elapsed();
            let no = match turn.verdict(waiting.len(), waited, !drained.is_empty()) {
                Ok((reason, later)) => {
                    warn(fleet, later, say)?;
                    // What drains a member takes its time, so the others are asked again.
                    if self.prepare(wish, &turn, drained).await? {
                        continue;
                    }
                    let early = &mut history.lock().early;
                    early.retain(|early| early != on);
                    early.extend(turn.is_early(&waiting).then(|| on.clone()));
                    return Ok(turn.choice(true, reason));
                }
                Err(no) => no,
            };
            if matches!(no, No::Needed(_) | No::Others(_) | No::Itself(_)) && fleet.more_wait() {
                // One of them may be able to stop now.
                return Err(gave_up(no.reason()));
            }
            if waited >= turn.patience(&no, &history.lock(), started) {
                return Ok(turn.choice(false, turn.last_word(&no)));
            }
            if said != no.reason() {
                no.reason().clone_into(&mut said);
                let (host, act) = (on.host.clone(), "guard".to_owned());
                say(Kind::Progress { host, act, text: said.clone(), done: None, total: None })?;
            }
            unless_stopped(fleet, &said, tokio::time::sleep(PAUSE.max(took))).await?;
        }
    }

    /// Drains the next of the members that are to stop, and returns whether there was one. Otherwise warns of what their stop costs.
    async fn prepare(&self, wish: Wish<'_>, turn: &Turn<'_>, drained: &mut Vec<Seen>) -> Result<bool, Failure> {
        let own: Vec<&Seen> = turn.members().filter(|seen| seen.seat.is_among(turn.on)).collect();
        for seen in own {
            if drained.iter().any(|done| done.seat == seen.seat) {
                continue;
            }
            match self.member_of(wish.fleet, seen)?.drain(seen, wish.say).await {
                Ok(false) => continue,
                Ok(true) => {}
                Err(failure) if seen.is_healthy() || failure.lost => {
                    // The command may have done a part of its work.
                    drained.extend((failure.fault == Fault::Failed).then(|| seen.clone()));
                    return Err(failure);
                }
                // The command is made from an answer that a broken member has not given.
                Err(failure) if failure.fault == Fault::Input => continue,
                Err(failure) => (wish.say)(Kind::Warning {
                    text: format!("{}\nthe member is not healthy, so it stops without that", failure.msg),
                })?,
            }
            drained.push(seen.clone());
            return Ok(true);
        }
        for count in turn.clusters.iter().map(|members| Count::of(members, Some(turn.on), turn.of.stay)) {
            if count.is_small(turn.of.stay) {
                let (name, all, host) = (&self.name, count.all, &turn.on.host);
                let text = format!(
                    "{name}: a cluster of {all} has no majority without one member: it is down while {host} restarts"
                );
                (wish.say)(Kind::Warning { text })?;
            }
        }
        Ok(false)
    }

    /// Revives the members on a host that were drained for a stop that does not happen.
    pub(super) async fn call_off(&self, fleet: &dyn Fleet, host: &str, say: Say<'_>) -> Result<(), Failure> {
        if self.hosts.get(host).is_none_or(|of| of.drain.is_none()) {
            return Ok(());
        }
        for seen in self.look_at(fleet, host).await?.iter().filter(|seen| seen.is_drained) {
            self.member_of(fleet, seen)?.revive(seen, say).await?;
        }
        Ok(())
    }

    /// Revives members that a run has drained and left so. One that is not healthy may need its restart for that, and keeps the others from stopping.
    async fn revive_left(
        &self,
        fleet: &dyn Fleet,
        members: &[Seen],
        but: &[Seen],
        say: Say<'_>,
    ) -> Result<(), Failure> {
        for seen in members.iter().filter(|seen| seen.is_drained && but.iter().all(|other| other.seat != seen.seat)) {
            match self.member_of(fleet, seen)?.revive(seen, say).await {
                Err(failure) if seen.is_healthy() || failure.fault != Fault::Failed => return Err(failure),
                _ => {}
            }
        }
        Ok(())
    }
}
