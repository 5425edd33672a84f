//! Reasons not to stop a member, and whether they may go away by themselves.

use std::time::Duration;

/// What is known about a member that has not answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Absence {
    /// Its own host shows that it does not run, or does not listen.
    Down,
    /// Its host is unreachable; the member may serve.
    Unreachable,
    /// The question did not get to it, or was rejected; the member may serve.
    NotAsked,
}

/// Why a member must not be stopped now. A missing or incomplete answer is also a reason.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotNow {
    /// The host is not in the view.
    #[error("{host} is not among the queried hosts")]
    NotAsked {
        /// The host.
        host: String,
    },
    /// The check took so long that its first answers may be outdated.
    #[error("checking the cluster took {} ms, and answers are valid for only {} ms", took.as_millis(), limit.as_millis())]
    Stale {
        /// How long the check took.
        took: Duration,
        /// The limit.
        limit: Duration,
    },
    /// A member did not answer every request.
    #[error("{host} {reason}")]
    Silent {
        /// The host.
        host: String,
        /// The member's state and the reason for it, such as `is down: connection refused`.
        reason: String,
    },
    /// A member reports that it is unhealthy.
    #[error("{host} ({name}) reports that it is unhealthy")]
    Unhealthy {
        /// The host.
        host: String,
        /// The member.
        name: String,
    },
    /// An alarm is raised; from 3.3 on it makes members unhealthy, and with `NOSPACE` the cluster accepts no writes.
    #[error("{host} ({name}) reports an alarm: {alarms}; fix its cause, then disarm it (`etcdctl alarm disarm`)")]
    Alarm {
        /// The host.
        host: String,
        /// The member.
        name: String,
        /// The alarms.
        alarms: String,
    },
    /// A member's host is about to go down, and the member with it.
    #[error("{host} is about to go down: {how}; wait until it is back, or cancel the shutdown (`shutdown -c`)")]
    Leaves {
        /// The host.
        host: String,
        /// How and when it goes down.
        how: String,
    },
    /// A member is a learner, which has no vote.
    #[error("member {name} is a learner: promote or remove it first")]
    Learner {
        /// The member, by name or ID.
        name: String,
    },
    /// A member does not serve reads through raft.
    #[error("{host} ({name}) does not answer a read through raft: {reason}")]
    NoRead {
        /// The host.
        host: String,
        /// The member.
        name: String,
        /// The answer or error.
        reason: String,
    },
    /// A member has no leader.
    #[error("{host} ({name}) has no leader")]
    NoLeader {
        /// The host.
        host: String,
        /// The member.
        name: String,
    },
    /// Two members report different leaders.
    #[error("{} and {} disagree on the leader: {:x} and {:x}", hosts.0, hosts.1, leaders.0, leaders.1)]
    TwoLeaders {
        /// Two hosts.
        hosts: (String, String),
        /// Their leaders.
        leaders: (u64, u64),
    },
    /// Two members report different terms.
    #[error("{} and {} disagree on the term: {} and {}", hosts.0, hosts.1, terms.0, terms.1)]
    TwoTerms {
        /// Two hosts.
        hosts: (String, String),
        /// Their terms.
        terms: (u64, u64),
    },
    /// Two members belong to different clusters.
    #[error("{} and {} belong to different clusters: {:x} and {:x}", hosts.0, hosts.1, clusters.0, clusters.1)]
    TwoClusters {
        /// Two hosts.
        hosts: (String, String),
        /// Their clusters.
        clusters: (u64, u64),
    },
    /// Two members report different member lists.
    #[error("{} and {} disagree on the member list", hosts.0, hosts.1)]
    TwoMemberLists {
        /// Two hosts.
        hosts: (String, String),
    },
    /// The inventory and the member list do not match one to one.
    #[error("the inventory and the member list differ: {detail}")]
    NotTheMembers {
        /// What is missing on which side.
        detail: String,
    },
    /// A member lags behind.
    #[error("{host} ({name}) is {behind} entries behind {leader}, more than the allowed {limit}")]
    Lags {
        /// The host.
        host: String,
        /// The member.
        name: String,
        /// Entries.
        behind: u64,
        /// The member that is ahead.
        leader: String,
        /// The limit.
        limit: u64,
    },
    /// A member reports a higher index than its leader knows of it; an index that the leader does not confirm does not allow a stop.
    #[error("{host} ({name}) reports entry {index}, but the leader {leader} knows it only up to {known}")]
    NotBorneOut {
        /// The host.
        host: String,
        /// The member.
        name: String,
        /// The index that the member reports.
        index: u64,
        /// The leader.
        leader: String,
        /// The index that the leader reports for the member.
        known: u64,
    },
    /// Too few members would be left.
    #[error("stopping {host} would leave {left} of {voters} members, and the quorum is {quorum}")]
    NoQuorumLeft {
        /// The host.
        host: String,
        /// Members left.
        left: usize,
        /// Members.
        voters: usize,
        /// The quorum.
        quorum: usize,
    },
}

impl NotNow {
    /// Returns the reason for a member that has not answered. It calls the member down only if that was observed.
    pub(crate) fn silent(host: &str, absence: Option<Absence>, why: &str) -> Self {
        let reason = match absence {
            Some(Absence::Down) => format!("is down: {why}"),
            // The errors of a login begin with that word, and may name the jump host after it.
            Some(Absence::Unreachable) if why.starts_with("unreachable") => format!("is {why}"),
            Some(Absence::Unreachable) => format!("is unreachable: {why}"),
            Some(Absence::NotAsked) => format!("cannot be asked: {why}"),
            None => format!("is not healthy: {why}"),
        };
        Self::Silent { host: host.to_owned(), reason }
    }

    /// Returns the reason together with what would remove it.
    pub(crate) fn with_remedy(&self) -> String {
        let remedy = match self {
            Self::Alarm { .. } | Self::Leaves { .. } | Self::Learner { .. } => return self.to_string(),
            Self::NotAsked { host } => format!("add {host} to the hosts of the play"),
            Self::Stale { .. } => {
                "run again when the hosts are less busy, or from a machine that is closer to them".to_owned()
            }
            Self::Silent { host, .. } | Self::Unhealthy { host, .. } | Self::NoRead { host, .. } => {
                format!("{host} must serve before another member stops")
            }
            Self::NoLeader { .. } | Self::TwoLeaders { .. } | Self::TwoTerms { .. } => {
                "all members must agree on one leader: check the network between them, and their disks".to_owned()
            }
            Self::TwoClusters { .. } => "give each cluster its own group, or choose one with `--limit`".to_owned(),
            Self::TwoMemberLists { .. } => "run again when `etcdctl member list` shows the same on both".to_owned(),
            Self::NotTheMembers { .. } => "the run needs exactly one host for each member".to_owned(),
            Self::Lags { host, .. } => format!("run again when {host} has caught up"),
            Self::NotBorneOut { host, leader, .. } => format!("{leader} must reach {host} at its peer URL"),
            Self::NoQuorumLeft { .. } => "add members, or allow the outage with `--accept-downtime`".to_owned(),
        };
        format!("{self}; {remedy}")
    }

    /// Whether the reason may go away soon by itself: an election, a short overload, or answers from before and after a change.
    #[must_use]
    pub fn may_pass(&self) -> bool {
        match self {
            Self::NotAsked { .. } | Self::TwoClusters { .. } | Self::NotTheMembers { .. } => false,
            Self::Alarm { .. } | Self::Leaves { .. } | Self::Learner { .. } => false,
            // Within one check, quorate does not query a host without facts again.
            Self::Silent { .. } | Self::NoQuorumLeft { .. } => false,
            Self::Stale { .. } | Self::Unhealthy { .. } | Self::NoRead { .. } | Self::NoLeader { .. } => true,
            Self::TwoLeaders { .. } | Self::TwoTerms { .. } | Self::TwoMemberLists { .. } => true,
            Self::Lags { .. } | Self::NotBorneOut { .. } => true,
        }
    }
}
