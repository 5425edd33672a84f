//! Waits until a member may stop, and prepares it for that.

use std::time::{Duration, Instant};

use super::Described;
use super::description::{Description, Stay};
use super::drain::Say;
use super::judge::{self, No};
use super::look::Looked;
use super::member::Seen;
use crate::events::{Fault, Kind, Verdict};
use crate::modules::guard::shutdowns::{Stops, warn};
use crate::modules::guard::waits::{gave_up, unless_stopped};
use crate::modules::guard::{Choice, OnHost};
use crate::modules::{Failure, Fleet};
use crate::playbook::TaskOrder;

/// How long a member that is not healthy may take to become so before the answer is no: right after a restart, the others may need a moment.
const PATIENCE: Duration = Duration::from_secs(30);
/// The pause between two looks at all members.
const PAUSE: Duration = Duration::from_secs(1);

/// The hosts whose members are to stop, and the order in which they do.
pub(super) type InOrder<'a> = (&'a [String], TaskOrder);

impl Described {
    /// Waits until one of these hosts may stop its member, or the answer is certainly no. Prepares the member for its stop.
    pub(super) async fn permitted(
        &self,
        fleet: &dyn Fleet,
        hosts: InOrder<'_>,
        known: &[OnHost],
        say: Say<'_>,
    ) -> Result<Choice, Failure> {
        let mut drained = None;
        let answer = self.awaited(fleet, hosts, known, say, &mut drained).await;
        let may = answer.as_ref().is_ok_and(|choice| choice.verdict.may);
        if let Some(seen) = drained.filter(|_| !may) {
            // The stop does not happen. Its reason matters more than a member that could not be revived.
            if let Err(failure) = self.member(fleet, &seen.host)?.revive(&seen, say).await {
                say(Kind::Warning { text: format!("{}\nthe next run that asks the guard tries again", failure.msg) })?;
            }
        }
        answer
    }

    /// Does the work of `permitted`. `drained` is the member that was prepared for its stop.
    async fn awaited(
        &self,
        fleet: &dyn Fleet,
        (waiting, order): InOrder<'_>,
        known: &[OnHost],
        say: Say<'_>,
        drained: &mut Option<Seen>,
    ) -> Result<Choice, Failure> {
        let Some(first) = waiting.first() else {
            return Err(Failure::new(Fault::Bug, "the guard was called without a host"));
        };
        let (begun, mut said) = (Instant::now(), String::new());
        let mut is_complete = false;
        loop {
            let asked = Instant::now();
            let Looked { members, of } = unless_stopped(fleet, &said, self.look(fleet, first, known)).await??;
            let took = asked.elapsed();
            // If a host has members of several clusters, each guard is asked until all of them agree. A member is drained only once for that.
            for seen in members.iter().filter(|seen| waiting.contains(&seen.host)) {
                if drained.is_none() && self.member(fleet, &seen.host)?.is_drained_by_run(seen) {
                    *drained = Some(seen.clone());
                }
            }
            let prepared = drained.as_ref().map(|seen| seen.host.clone());
            self.revive_left(fleet, &members, prepared.as_deref(), say).await?;
            let next = || judge::next(&members, waiting, order).map_or_else(|| first.clone(), |seen| seen.host.clone());
            let host = prepared.unwrap_or_else(next);
            let choice = |may: bool, reason: String| {
                let fault = of.fault(&members);
                Choice { host: host.clone(), verdict: Verdict { may, reason }, fault }
            };
            let Some(own) = members.iter().find(|seen| seen.host == host) else {
                return Ok(choice(true, "there is no member on this host".to_owned()));
            };
            if let Some(seen) = members.iter().find(|seen| seen.is_healthy()).filter(|_| !is_complete) {
                let (member, asked) = (self.member(fleet, &seen.host)?, Instant::now());
                if let Some(why) = unless_stopped(fleet, &said, member.misses(&members, say)).await?? {
                    return Ok(choice(false, why));
                }
                is_complete = true;
                if asked.elapsed() > PAUSE {
                    // The members' answers are too old now.
                    continue;
                }
            }
            let waited = begun.elapsed();
            let stops = Stops { left: waiting.len(), back: of.catch_up_timeout };
            let may = judge::none_leaves(&members, &host, of.stay, stops)
                .map(|later| (judge::may_stop(&members, &host, of.stay), later));
            let (reason, later) = match may {
                // The member is not healthy because it was drained.
                Ok((Err(No::Itself(_)), later)) if drained.is_some() => {
                    ("drained; all others are healthy".to_owned(), later)
                }
                Ok((Err(No::Itself(why)), later)) if waited >= PATIENCE => {
                    (format!("it goes first, since only this member is not healthy: {why}"), later)
                }
                Ok((Ok(reason), later)) => (reason, later),
                Ok((Err(no), _)) | Err(no) => {
                    if waited >= no.patience(&of) {
                        return Ok(choice(false, no.last_word(&members)));
                    }
                    if matches!(no, No::Needed(_)) && fleet.more_wait() {
                        // One of them may be able to stop now.
                        return Err(gave_up(no.reason()));
                    }
                    if said != no.reason() {
                        no.reason().clone_into(&mut said);
                        let (host, act) = (host.clone(), "guard".to_owned());
                        say(Kind::Progress { host, act, text: said.clone(), done: None, total: None })?;
                    }
                    unless_stopped(fleet, &said, tokio::time::sleep(PAUSE.max(took))).await?;
                    continue;
                }
            };
            warn(fleet, later, say)?;
            // What drains a member takes its time, so the others are asked again.
            if drained.is_none() && self.member(fleet, &host)?.drain(own, say).await? {
                *drained = Some(own.clone());
                continue;
            }
            if of.stay.is_none() && members.len() < 3 {
                let (name, all) = (&self.name, members.len());
                let text = format!(
                    "{name}: a cluster of {all} has no majority without one member: it is down while {host} restarts"
                );
                say(Kind::Warning { text })?;
            }
            return Ok(choice(true, reason));
        }
    }

    /// Revives the members on a host that were drained for a stop that does not happen.
    pub(super) async fn call_off(&self, fleet: &dyn Fleet, host: &str, say: Say<'_>) -> Result<(), Failure> {
        if self.hosts.get(host).is_none_or(|of| of.drain.is_none()) {
            return Ok(());
        }
        let members = self.look_at(fleet, host, &[]).await?;
        self.revive_left(fleet, &members, None, say).await
    }

    /// Revives members that a run has drained and left so.
    async fn revive_left(
        &self,
        fleet: &dyn Fleet,
        members: &[Seen],
        but: Option<&str>,
        say: Say<'_>,
    ) -> Result<(), Failure> {
        for seen in members.iter().filter(|seen| seen.is_drained && Some(seen.host.as_str()) != but) {
            self.member(fleet, &seen.host)?.revive(seen, say).await?;
        }
        Ok(())
    }
}

impl No {
    /// For how long the answer may still become yes. A member that was restarted can take long until the others may do without one of them.
    fn patience(&self, of: &Description) -> Duration {
        match self {
            Self::TooFew(_) | Self::Leaves(_) => Duration::ZERO,
            Self::Others(_) | Self::Itself(_) => PATIENCE,
            Self::Needed(_) => of.catch_up_timeout,
        }
    }

    /// Returns the reason for the operator when the wait is over. Nothing is wrong with a cluster that only needs the member.
    fn last_word(&self, members: &[Seen]) -> String {
        match self {
            Self::Needed(why) => format!("{why}; all {} members serve", members.len()),
            other => other.reason().to_owned(),
        }
    }
}

impl Description {
    /// Returns what a "no" means with these members, once the run has changed something.
    fn fault(&self, members: &[Seen]) -> Fault {
        match members.iter().filter(|seen| seen.is_healthy()).count() {
            healthy if healthy == members.len() => Fault::Failed,
            healthy if healthy >= self.stay_of(members.len()) => Fault::MemberDown,
            _ => Fault::QuorumLost,
        }
    }

    pub(super) fn stay_of(&self, members: usize) -> usize {
        self.stay.unwrap_or(Stay::Majority).of(members)
    }
}
