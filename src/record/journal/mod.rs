//! The run's journal: every act is on disk before it happens, and a run can be read back.
//!
//! Each line contains the sum of the previous one, so that a line that was changed, removed or inserted later is detected and named. A journal
//! that was cut at its end or completely rewritten is detected by its head, which the run has shown.

mod backlog;
mod folder;
mod left;
mod line;
mod read;
mod retention;
mod soon;
mod write;

pub use backlog::Backlog;
pub use folder::StateDir;
pub use left::Left;
pub use read::{Reading, Unsound, Written};
pub use retention::Retention;
pub use write::{Head, Journal};

/// Why a journal cannot be created, written or read: exit 7, except for a run that does not exist.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// The environment does not determine a folder for the state.
    #[error("no folder for run journals: neither HOME nor XDG_STATE_HOME is an absolute path; use --state-dir")]
    NoFolder,
    /// Not a run ID, which has 26 characters of Crockford's base 32.
    #[error("`{given}` is not a run ID: expected 26 characters, such as 01ARZ3NDEKTSV4RRFFQ69G5FAV")]
    RunId {
        /// What was given.
        given: String,
    },
    /// No run matches.
    #[error("no run `{given}` in {}; `quorate runs` lists all runs", folder.display())]
    NoRun {
        /// What was given.
        given: String,
        /// The folder in which runs are kept.
        folder: std::path::PathBuf,
    },
    /// Too few characters of an ID.
    #[error("`{given}` is too short for a run: use its ID, at least six characters from its start or end, or `last`")]
    ShortId {
        /// What was given.
        given: String,
    },
    /// More than one run matches.
    #[error("`{given}` matches {} runs: {}{}", runs.len(), few(runs), if runs.len() > FEW { ", ..." } else { "" })]
    Ambiguous {
        /// What was given.
        given: String,
        /// The runs, newest first.
        runs: Vec<String>,
    },
    /// A system call failed.
    #[error("{act} {}: {error}", path.display())]
    Io {
        /// The failed action: "create", "write".
        act: &'static str,
        /// The path.
        path: std::path::PathBuf,
        /// The system's error.
        error: std::io::Error,
    },
}

/// Maximum number of matching runs to name.
const FEW: usize = 3;

fn few(runs: &[String]) -> String {
    runs.iter().take(FEW).map(String::as_str).collect::<Vec<_>>().join(", ")
}

impl JournalError {
    /// Returns the kind of fault, which decides the exit code.
    #[must_use]
    pub fn fault(&self) -> crate::events::Fault {
        match self {
            Self::NoFolder
            | Self::RunId { .. }
            | Self::NoRun { .. }
            | Self::ShortId { .. }
            | Self::Ambiguous { .. } => crate::events::Fault::Input,
            Self::Io { .. } => crate::events::Fault::Disk,
        }
    }

    /// Returns a function that converts an I/O error, for `map_err`.
    fn io(act: &'static str, path: &std::path::Path) -> impl FnOnce(std::io::Error) -> Self {
        let path = path.to_path_buf();
        move |error| Self::Io { act, path, error }
    }
}

#[cfg(test)]
mod tests;
