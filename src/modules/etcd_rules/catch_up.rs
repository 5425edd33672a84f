//! Whether a restarted member has caught up: the check that replaces "wait two minutes" in the upgrade guides.

use std::time::Duration;

use semver::Version;

use super::answer::Health;
use super::not_now::NotNow;
use super::view::{ClusterView, MemberView};

/// The wait for one member: it takes successive views of the cluster until the member has caught up.
///
/// The rule (etcd issue 6019 and the guides' own reason for waiting): the member's applied index reaches the index that the leader had when
/// the member first answered, all members agree on the member list and the leader, and this lasts for two election timeouts.
#[derive(Clone, Debug)]
pub struct CatchUp {
    host: String,
    target: Version,
    election_timeout: Duration,
    goal: Option<u64>,
    calm: Option<Calm>,
}

/// The start of the current stable period, and what must not change during it.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Calm {
    since: Duration,
    leader: Option<u64>,
    term: u64,
    answers: u32,
}

/// Why the member has not caught up yet.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Lag {
    /// The member does not answer every request, or is unhealthy.
    #[error("waiting for {host}: {reason}")]
    Silent {
        /// The host.
        host: String,
        /// The reason.
        reason: String,
    },
    /// The member runs another version.
    #[error("{host} runs {found}, expected {expected}")]
    OtherVersion {
        /// The host.
        host: String,
        /// The version that it runs.
        found: Version,
        /// The version that it should run.
        expected: Version,
    },
    /// The member still lacks log entries.
    #[error("catching up, {index} of {goal} entries")]
    Behind {
        /// The applied index.
        index: u64,
        /// The index to reach.
        goal: u64,
    },
    /// The member lags too far behind for log entries, so the leader sends it a snapshot.
    #[error("receiving a full snapshot from the leader, {index} of {goal} entries")]
    Snapshot {
        /// The applied index.
        index: u64,
        /// The index to reach.
        goal: u64,
    },
    /// The cluster is not healthy.
    #[error(transparent)]
    Cluster(#[from] NotNow),
    /// The cluster is healthy, but not for long enough yet.
    #[error("stable for {} ms of {} ms", so_far.as_millis(), wanted.as_millis())]
    Settling {
        /// How long it has been stable.
        so_far: Duration,
        /// How long it must be stable.
        wanted: Duration,
    },
}

/// The result of a finished wait: the member has caught up and the cluster is healthy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stability {
    /// The applied index that the member reached.
    pub index: u64,
    /// The number of consecutive good views.
    pub answers: u32,
}

/// The number of consecutive good views that are needed: a single good answer may be chance.
const ANSWERS: u32 = 5;
/// The reason for a member that answers and reports itself unhealthy.
const UNHEALTHY: &str = "it reports that it is unhealthy";

impl CatchUp {
    /// Starts a wait until the member on `host` runs `target` and has caught up.
    #[must_use]
    pub fn new(host: &str, target: &Version, election_timeout: Duration) -> Self {
        Self { host: host.to_owned(), target: target.clone(), election_timeout, goal: None, calm: None }
    }

    /// The host of the member.
    #[must_use]
    pub fn host(&self) -> &str {
        &self.host
    }

    /// Checks the member's final answer to `/health`, or the reason why there is none.
    ///
    /// # Errors
    /// If the member is not healthy yet.
    pub fn healthy(&self, said: Result<Health, String>) -> Result<(), Lag> {
        let reason = match said {
            Ok(Health::Healthy) => return Ok(()),
            Ok(Health::Unhealthy) => UNHEALTHY.to_owned(),
            Err(reason) => reason,
        };
        Err(Lag::Silent { host: self.host.clone(), reason })
    }

    /// How long the leader and term must not change: two election timeouts, since etcd draws each timeout from one to two times that value.
    #[must_use]
    pub fn settle(&self) -> Duration {
        self.election_timeout * 2
    }

    /// Checks one view of the cluster, taken at `now` on the monotonic clock.
    ///
    /// # Errors
    /// If the member has not caught up yet.
    pub fn look(&mut self, view: &ClusterView, now: Duration) -> Result<Stability, Lag> {
        let verdict = self.examine(view);
        let (index, leader, term) = match verdict {
            Ok(good) => good,
            Err(lag) => {
                self.calm = None;
                return Err(lag);
            }
        };
        let wanted = self.settle();
        let calm = match self.calm.take() {
            Some(calm) if calm.leader == leader && calm.term == term => Calm { answers: calm.answers + 1, ..calm },
            _ => Calm { since: now, leader, term, answers: 1 },
        };
        let so_far = now.saturating_sub(calm.since);
        let answers = calm.answers;
        self.calm = Some(calm);
        if so_far >= wanted && answers >= ANSWERS {
            Ok(Stability { index, answers })
        } else {
            Err(Lag::Settling { so_far, wanted })
        }
    }

    fn examine(&mut self, view: &ClusterView) -> Result<(u64, Option<u64>, u64), Lag> {
        let silent = |reason: String| Lag::Silent { host: self.host.clone(), reason };
        let member = match view.hosts.get(&self.host) {
            Some(Ok(member)) => member,
            Some(Err(reason)) => return Err(silent(reason.clone())),
            None => return Err(silent("it was not queried".to_owned())),
        };
        if member.version.server != self.target {
            let (found, expected) = (member.version.server.clone(), self.target.clone());
            return Err(Lag::OtherVersion { host: self.host.clone(), found, expected });
        }
        // An alarm applies to the whole cluster, and makes even a member that serves requests unhealthy.
        if member.read.is_ok()
            && let Some(alarm) = super::view::alarm(view)
        {
            return Err(alarm.into());
        }
        if member.health != Health::Healthy {
            return Err(silent(UNHEALTHY.to_owned()));
        }
        // A fixed goal, not a moving one: it is taken once, after the member has answered, from the leader; without a leader, from the member
        // that is furthest ahead.
        let reached = |m: &MemberView| m.index.max(m.raft.as_ref().map_or(0, |raft| raft.commit));
        let leader = view.hosts.values().flatten().find(|m| m.leader == Some(m.id));
        let furthest = view.hosts.values().flatten().map(reached).max().unwrap_or(member.index);
        let goal = *self.goal.get_or_insert(leader.map_or(furthest, reached));
        let seen = leader.and_then(|leader| leader.raft.as_ref()?.progress.get(&member.id));
        if seen.is_some_and(|seen| seen.snapshot) {
            return Err(Lag::Snapshot { index: member.index, goal });
        }
        // Both the member and the leader must report it: something else may answer in the member's place.
        if let Some(seen) = seen.filter(|seen| seen.matched < goal) {
            return Err(Lag::Behind { index: seen.matched.min(member.index), goal });
        }
        if member.index < goal {
            return Err(Lag::Behind { index: member.index, goal });
        }
        super::view::may_stop(view, &self.host, true)?;
        Ok((member.index, member.leader, member.term))
    }
}

/// Whether the member on `host` is the reason why a wait failed: it does not answer reads through raft, and the others would form a quorum
/// with it. Another program would help neither a member that answers reads nor a cluster that has no quorum in any case.
#[must_use]
pub fn is_to_blame(view: &ClusterView, host: &str) -> bool {
    let reads = |told: &Result<MemberView, String>| told.as_ref().is_ok_and(|member| member.read.is_ok());
    let others = view.hosts.iter().filter(|(name, told)| name.as_str() != host && reads(told)).count();
    !view.hosts.get(host).is_some_and(reads) && others + 1 >= super::view::quorum(view.hosts.len())
}

#[cfg(test)]
mod tests;
