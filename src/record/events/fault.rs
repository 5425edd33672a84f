//! The kinds of failures, their exit codes and their order.

use serde::{Deserialize, Serialize};

/// The kind of a failure, which decides the exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fault {
    /// A bug in quorate: 1.
    Bug,
    /// A task failed on a host: 2.
    Failed,
    /// Refused before any change: 3.
    Refused,
    /// Host unreachable, or login or become refused: 4.
    Unreachable,
    /// Input that was found invalid only at run time: 5.
    Input,
    /// Host key unknown or changed: 6.
    HostKey,
    /// The control machine's disk or journal cannot be written: 7.
    Disk,
    /// Locked by another run: 8.
    Locked,
    /// A certificate has expired or expires soon, and the command was asked to fail for that: 9.
    CertificateEnds,
    /// A member was rolled back to its old binary and is healthy: 10.
    RolledBack,
    /// A member is down or unhealthy, but the quorum holds: 11.
    MemberDown,
    /// The quorum is lost or not known to hold: 12.
    QuorumLost,
    /// The outcome of a host's transaction is not known yet: 13.
    OutcomeUnknown,
    /// All members run the new version, but the upgrade is not finished and cannot be undone: 14.
    ForwardOnly,
    /// A task has left a stop for later that no gate can hold: 15.
    StopToCome,
    /// Stopped at a safe point at the operator's request: 20.
    Stopped,
}

impl Fault {
    /// Returns the exit code of a run in which this is the worst fault.
    #[must_use]
    pub fn exit_code(self) -> u8 {
        match self {
            Self::Bug => 1,
            Self::Failed => 2,
            Self::Refused => 3,
            Self::Unreachable => 4,
            Self::Input => 5,
            Self::HostKey => 6,
            Self::Disk => 7,
            Self::Locked => 8,
            Self::CertificateEnds => 9,
            Self::RolledBack => 10,
            Self::MemberDown => 11,
            Self::QuorumLost => 12,
            Self::OutcomeUnknown => 13,
            Self::ForwardOnly => 14,
            Self::StopToCome => 15,
            Self::Stopped => 20,
        }
    }

    /// Returns the meaning of the exit code in one line.
    #[must_use]
    pub fn meaning(self) -> &'static str {
        match self {
            Self::Bug => "a bug in quorate",
            Self::Failed => "a task failed on a host",
            Self::Refused => "refused before any change",
            Self::Unreachable => "a host is unreachable, or login or become was refused",
            Self::Input => "invalid input: usage, inventory or playbook",
            Self::HostKey => "a host key is unknown or changed",
            Self::Disk => "this machine's disk or journal is not writable",
            Self::Locked => "locked by another run",
            Self::CertificateEnds => "a certificate has expired or expires soon",
            Self::RolledBack => "halted: one member was rolled back to its old binary, and is healthy",
            Self::MemberDown => "one member down or unhealthy, the quorum holds",
            Self::QuorumLost => "quorum lost or not known to hold",
            Self::OutcomeUnknown => "the outcome on a host is not known yet",
            Self::ForwardOnly => "all members run the new release, but the upgrade is not finished; do not go back",
            Self::StopToCome => "a stop is still to come, and no gate holds it",
            Self::Stopped => "stopped at a safe point",
        }
    }

    /// Returns the more serious of two faults: the one that the operator must see first decides the exit code.
    ///
    /// The state of the cluster comes first, by urgency (12, 11, 13, 15, 10, 14), then a requested stop, then the faults that stopped the run
    /// itself, and then the faults of single hosts, where unreachable outweighs failed, as in Ansible.
    #[must_use]
    pub fn gravest(self, other: Self) -> Self {
        if other.gravity() > self.gravity() { other } else { self }
    }

    fn gravity(self) -> u8 {
        match self {
            Self::QuorumLost => 15,
            Self::MemberDown => 14,
            Self::OutcomeUnknown => 13,
            Self::StopToCome => 12,
            Self::RolledBack => 11,
            Self::ForwardOnly => 10,
            Self::Stopped => 9,
            Self::Bug => 8,
            Self::Disk => 7,
            Self::HostKey => 6,
            Self::Unreachable => 5,
            Self::Locked => 4,
            Self::Input => 3,
            Self::Refused => 2,
            Self::Failed => 1,
            Self::CertificateEnds => 0,
        }
    }
}
