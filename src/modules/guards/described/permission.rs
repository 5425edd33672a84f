//! Waits until a member may stop, and prepares it for that.

use std::time::{Duration, Instant};

use crate::events::{Fault, Kind};
use crate::guards::guard::shutdowns::warn;
use crate::guards::guard::waits::{gave_up, unless_stopped};
use crate::guards::guard::{Choice, OnHost, PermissionRequest};
use crate::playbook::TaskOrder;
use crate::{Failure, Fleet};

use super::drain::Say;
use super::history::History;
use super::judge::{self, Count, No};
use super::look::{Described, has};
use super::seen::Seen;
use super::turn::{PATIENCE, Turn, Wait};

/// The pause between two looks at all members.
const PAUSE: Duration = Duration::from_secs(1);

impl Described {
    /// Waits until one of the waiting hosts may stop its members, or the answer is certainly no. Prepares the members for their stop.
    pub(super) async fn permitted(&self, request: PermissionRequest<'_>, order: TaskOrder) -> Result<Choice, Failure> {
        let mut drained = Vec::new();
        let answer = Box::pin(self.awaited(request, order, &mut drained)).await;
        let may = answer.as_ref().is_ok_and(|choice| choice.verdict.may);
        for seen in drained.iter().filter(|_| !may) {
            // The stop does not happen. Its reason matters more than a member that could not be revived.
            if let Err(failure) = self.member_of(request.fleet, seen)?.revive(seen, request.say).await {
                (request.say)(Kind::Warning {
                    text: format!("{}\nthe next run that asks the guard tries again", failure.msg),
                })?;
            }
        }
        answer
    }

    /// Asks the clusters of the first waiting host. Also returns those that wait and stop members of no other clusters.
    async fn look_for(
        &self,
        request: PermissionRequest<'_>,
        first: &OnHost,
    ) -> Result<(Vec<Vec<Seen>>, Vec<OnHost>), Failure> {
        let all = self.seats(request.fleet, &self.hosts_of(request.fleet, &first.host)?, request.known).await?;
        let (own, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|seats| has(seats, first));
        let is_in = |clusters: &[Vec<_>], on| clusters.iter().any(|seats| has(seats, on));
        let waiting = request.waiting.iter().filter(|on| is_in(&own, on) && !is_in(&others, on)).cloned().collect();
        Ok((self.ask_all(request.fleet, &own).await?, waiting))
    }

    /// Asks the members until the answer is yes, or certainly no. `drained` collects the members that were prepared for their stop.
    async fn awaited(
        &self,
        request: PermissionRequest<'_>,
        order: TaskOrder,
        drained: &mut Vec<Seen>,
    ) -> Result<Choice, Failure> {
        let (PermissionRequest { fleet, say, .. }, Some(first)) = (request, request.waiting.first()) else {
            return Err(Failure::new(Fault::Bug, "the guard was called without a host"));
        };
        let mut wait = Wait::new();
        let mut said = String::new();
        let history = History::of(fleet, &self.name);
        let mut is_complete = false;
        loop {
            let asked = Instant::now();
            let (clusters, waiting) = unless_stopped(fleet, &said, self.look_for(request, first)).await??;
            let took = asked.elapsed();
            let members = clusters.concat();
            // If a host has members of several clusters, each guard is asked until all of them agree. A member is drained only once for that.
            for on in &waiting {
                if drained.is_empty() {
                    drained.extend(
                        members.iter().filter(|seen| self.health_before_drain(fleet, seen, on).is_some()).cloned(),
                    );
                }
            }
            self.revive_left(fleet, &members, drained, say).await?;
            let prepared = drained.first().and_then(|seen| waiting.iter().find(|on| seen.seat.is_among(on)));
            let on = prepared.or_else(|| judge::next(&members, &waiting, order)).unwrap_or(first);
            let were_healthy = members.iter().filter(|seen| self.health_before_drain(fleet, seen, on) == Some(true));
            let turn = Turn {
                drained: were_healthy.map(|seen| &seen.seat).collect(),
                on,
                of: self.member(fleet, &on.host)?.of,
                clusters: clusters.iter().map(Vec::as_slice).filter(|members| includes(members, on)).collect(),
            };
            if turn.clusters.is_empty() {
                return Ok(turn.permission("there is no member on this host".to_owned()));
            }
            if !is_complete {
                let asked = Instant::now();
                for members in &clusters {
                    if let Some(why) = unless_stopped(fleet, &said, self.misses(fleet, members, say)).await?? {
                        return Ok(turn.refusal(why));
                    }
                }
                is_complete = clusters.iter().all(|members| members.iter().any(Seen::is_healthy));
                if asked.elapsed() > PAUSE {
                    // The members' answers are too old now.
                    continue;
                }
            }
            // Another guard of the host may have been asked since this one agreed to a repair.
            let is_mended =
                history.lock().mended.as_ref().is_some_and(|(mended, at)| mended == on && at.elapsed() < PATIENCE);
            let mut verdict = turn.verdict(waiting.len(), is_mended || !drained.is_empty());
            let waited = verdict.as_ref().err().map(|no| wait.note(&on.host, no)).unwrap_or_default();
            if matches!(verdict, Err(No::Itself(_))) && waited >= PATIENCE {
                history.lock().mended = Some((on.clone(), Instant::now()));
                verdict = turn.verdict(waiting.len(), true);
            }
            let no = match verdict {
                Ok((reason, later)) => {
                    warn(fleet, later, say)?;
                    // What drains a member takes its time, so the others are asked again.
                    if self.prepare(request, &turn, drained).await? {
                        wait = Wait::new();
                        continue;
                    }
                    let early = &mut history.lock().early;
                    early.retain(|early| early != on);
                    early.extend(turn.is_early(&waiting).then(|| on.clone()));
                    return Ok(turn.permission(reason));
                }
                Err(no) => no,
            };
            if matches!(no, No::Needed(_) | No::Others(_) | No::Itself(_)) && fleet.more_wait() {
                // One of them may be able to stop now.
                return Err(gave_up(no.reason()));
            }
            if waited >= turn.patience(&no, &history.lock(), &wait) {
                return Ok(turn.refusal(turn.last_word(&no)));
            }
            if said != no.reason() {
                no.reason().clone_into(&mut said);
                let host = on.host.clone();
                let act = "guard".to_owned();
                say(Kind::Progress { host, act, text: said.clone(), done: None, total: None })?;
            }
            unless_stopped(fleet, &said, tokio::time::sleep(PAUSE.max(took))).await?;
        }
    }

    /// Returns whether a member was healthy until this run drained it; `None` if the run has not drained it, or if it is not among `on`.
    fn health_before_drain(&self, fleet: &dyn Fleet, seen: &Seen, on: &OnHost) -> Option<bool> {
        if !seen.seat.is_among(on) {
            return None;
        }
        self.member_of(fleet, seen).ok()?.health_before_drain(seen)
    }

    /// Drains the next of the members that are to stop, and returns whether there was one. Otherwise warns of what their stop costs.
    async fn prepare(
        &self,
        request: PermissionRequest<'_>,
        turn: &Turn<'_>,
        drained: &mut Vec<Seen>,
    ) -> Result<bool, Failure> {
        let own: Vec<&Seen> = turn.members().filter(|seen| seen.seat.is_among(turn.on)).collect();
        for seen in own {
            if drained.iter().any(|done| done.seat == seen.seat) {
                continue;
            }
            match self.member_of(request.fleet, seen)?.drain(seen, request.say).await {
                Ok(false) => continue,
                Ok(true) => {}
                Err(failure) if seen.is_healthy() || failure.lost => {
                    // The command may have done a part of its work.
                    drained.extend((failure.fault == Fault::Failed).then(|| seen.clone()));
                    return Err(failure);
                }
                // The command is made from an answer that a broken member has not given.
                Err(failure) if failure.fault == Fault::Input => continue,
                Err(failure) => (request.say)(Kind::Warning {
                    text: format!("{}\nthe member is not healthy, so it is stopped without being drained", failure.msg),
                })?,
            }
            drained.push(seen.clone());
            return Ok(true);
        }
        for count in turn.clusters.iter().map(|members| Count::of(members, Some(turn.on), turn.of.stay)) {
            if count.is_small(turn.of.stay) {
                let name = &self.name;
                let all = count.all;
                let host = &turn.on.host;
                let text = format!(
                    "{name}: a cluster of {all} has no majority without one member: it is down while {host} restarts"
                );
                (request.say)(Kind::Warning { text })?;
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

/// Whether a cluster includes one of the members in `on`, or may, because their host could not be asked.
fn includes(members: &[Seen], on: &OnHost) -> bool {
    members.iter().any(|seen| seen.seat.is_among(on) || (seen.lost.is_some() && seen.seat.host == on.host))
}
