//! Whether a cluster keeps its quorum while a host is stopped, as the guard's answers say it.

use super::earlier::margin_in;
use super::{Margin, Verdict};

/// Returns the end of a guard's reason: how many members remain while one is stopped, and how many must.
#[must_use]
pub fn remaining(left: usize, quorum: usize) -> String {
    format!("{left} remain, quorum is {quorum}")
}

impl Verdict {
    /// Returns whether the members that remain are enough for the cluster to serve; `None` if that is not known.
    ///
    /// The operator may accept that a cluster of one or two members does not serve for a while.
    #[must_use]
    pub fn keeps_quorum(&self) -> Option<bool> {
        self.margin().or_else(|| margin_in(&self.reason)).map(Margin::keeps_quorum)
    }

    /// Returns a permission with the numbers behind it, if they are known.
    #[doc(hidden)]
    pub fn permission(reason: String, margin: Option<Margin>) -> Self {
        Self { may: true, reason, left: margin.map(|margin| margin.left), quorum: margin.map(|margin| margin.quorum) }
    }

    /// Returns the verdict's numbers, if it has both.
    #[doc(hidden)]
    pub fn margin(&self) -> Option<Margin> {
        Some(Margin { left: self.left?, quorum: self.quorum? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_what_a_guard_says() {
        let verdict = |reason: String| Verdict { may: true, reason, ..Verdict::default() };
        let said = |left, quorum| verdict(format!("a follower; 3 of 3 healthy, {}", remaining(left, quorum)));
        assert_eq!(said(2, 2).keeps_quorum(), Some(true));
        assert_eq!(said(0, 1).keeps_quorum(), Some(false));
        assert_eq!(verdict("2 remain, quorum is 2, and it rains".to_owned()).keeps_quorum(), Some(true));
        for other in ["", "all is well", "some remain, quorum is 2", "2 remain, quorum is lost"] {
            assert_eq!(verdict(other.to_owned()).keeps_quorum(), None, "{other}");
        }
    }
}
