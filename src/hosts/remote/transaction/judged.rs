//! The files on which the assessment of a unit's start was based: those that systemd has read, and all others that determine how the unit starts.

use super::{RemotePath, UnitState};

/// The files, and no others, that systemd must have read for the unit before its program is started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadAs {
    /// The unit's own file.
    pub fragment: RemotePath,
    /// Its drop-ins, in systemd's order.
    pub drop_ins: Vec<RemotePath>,
}

/// A file on which the assessment of the unit's start was based, and which must not have changed when the unit is started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judged {
    /// Its path, as the unit or its options specify it; links are followed.
    pub path: RemotePath,
    /// Its content then: SHA-256 in hex, `none` if there was nothing, `other` if it was not a file. `pattern` means that the path is a pattern, which
    /// must match only files that were assessed or are swapped.
    pub holds: String,
}

impl ReadAs {
    /// The files that systemd reports to have read for a unit; `None` if the unit has no file.
    #[must_use]
    pub fn of(state: &UnitState) -> Option<Self> {
        Some(Self { fragment: state.fragment_path()?, drop_ins: state.drop_ins() })
    }

    /// `FragmentPath` and `DropInPaths`, joined as in the script.
    pub(super) fn in_systemds_words(&self) -> String {
        let drop_ins: Vec<&str> = self.drop_ins.iter().map(RemotePath::as_str).collect();
        format!("{} {}", self.fragment, drop_ins.join(" "))
    }
}

impl Judged {
    /// Its line in the transaction's folder.
    pub(super) fn line(&self) -> String {
        format!("{}\t{}\n", self.path, self.holds)
    }
}
