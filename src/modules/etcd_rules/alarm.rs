//! Alarms, which one member raises and all members of the cluster know.

use std::fmt;

/// An alarm and the member that raised it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Alarm {
    /// `NOSPACE`, `CORRUPT`, or a kind that a later release adds.
    pub kind: String,
    /// The member that raised it.
    pub member: u64,
}

impl Alarm {
    /// The kind that is raised when a database has reached its quota: from then on the cluster accepts only writes that free space.
    pub const NO_SPACE: &'static str = "NOSPACE";

    /// Whether this is a `NOSPACE` alarm.
    #[must_use]
    pub fn is_no_space(&self) -> bool {
        self.kind == Self::NO_SPACE
    }
}

impl fmt::Display for Alarm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of member {:x}", self.kind, self.member)
    }
}
