//! Where the events of a run go: its journal, and the output for people or programs.

use std::io::stdout;
use std::time::Duration;

use super::arguments::Output;
use super::console::{self, refuse};
use super::exit::Exit;
use crate::events::Sink;
use crate::journal::{Journal, JournalError, Retention, StateDir};
use crate::report::{Head, JsonLines};

/// Everything that takes the events of a run.
pub(super) struct Sinks {
    /// The sink that the run needs: the journal, or what collects the answers to a question.
    pub(super) vital: Box<dyn Sink>,
    /// The sinks that may fail.
    pub(super) readers: Vec<Box<dyn Sink>>,
    /// Where the reasons for a failure are shown.
    pub(super) reasons: Reasons,
}

/// Whether a run whose output goes elsewhere also gives the reason for a failure on standard error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reasons {
    /// As cron mails them.
    OnStandardError,
    /// The command that started the run shows them.
    Elsewhere,
}

/// Creates the run's journal; also returns its path for people. Old runs go first, which may make room for it.
pub(super) fn journal(state: &StateDir, id: &str, output: &Output) -> Result<(Journal, String), Exit> {
    let age = Duration::from_secs(u64::from(output.keep_days) * 24 * 3600);
    if let Err(error) = state.tidy(Retention { runs: output.keep_runs, age }) {
        console::warn(&error.to_string());
    }
    let journal = Journal::create(state, id).map_err(|error| journal_fault(&error))?;
    let path = journal.folder().join("journal.jsonl").display().to_string();
    Ok((journal, path))
}

pub(super) fn journal_fault(error: &JournalError) -> Exit {
    refuse(error.fault(), &format!("{error}\n  nothing was changed; free some disk space, or use --state-dir"))
}

/// Returns the head of a run's journal, which is known at the run's end.
pub(super) fn head(journal: &Journal) -> Head {
    let head = journal.head();
    Head::of(move || head.sum())
}

/// Returns what writes to standard output: JSON lines if requested, otherwise the output for `people`.
pub(super) fn reader(output: &Output, head: Head, people: impl FnOnce(Head) -> Box<dyn Sink>) -> Vec<Box<dyn Sink>> {
    vec![if output.json { Box::new(JsonLines::new(stdout(), head)) } else { people(head) }]
}
