//! Reads what the runs of a backlog have left due. A run's handlers are its own until a later run records that it has taken them over.

use std::fs::File;

use super::folder::sync_folder;
use super::{Backlog, Journal, JournalError};
use crate::events::{Due, Dues};

/// The file in a run's folder which says that the operator no longer wants its handlers to run.
const FORGOTTEN: &str = "forgotten";

/// What the ended runs of a playbook have left due.
#[derive(Debug, Default)]
pub struct Left {
    /// The handlers, those of the oldest run first.
    pub due: Vec<Due>,
    /// The runs whose journals are damaged, so that more may be due.
    pub damaged: Vec<String>,
}

/// A run of a backlog.
struct Listed {
    id: String,
    dues: Dues,
    is_running: bool,
    is_sound: bool,
}

impl Left {
    /// Reads the journals of a backlog, and takes the runs off it that no longer matter.
    ///
    /// # Errors
    /// When the backlog or one of its journals cannot be read.
    pub fn of(backlog: &Backlog) -> Result<Self, JournalError> {
        let mut runs = Vec::new();
        for id in backlog.runs()? {
            // The operator may have deleted the journal.
            if backlog.state.run(&id)?.join("journal.jsonl").try_exists().unwrap_or(true) {
                runs.push(Listed::read(backlog, id)?);
            } else {
                backlog.strike(&id)?;
            }
        }
        let mut left = Self::default();
        for run in runs.iter_mut().filter(|run| !run.is_running) {
            if !backlog.state.run(&run.id)?.join(FORGOTTEN).exists() {
                left.due.extend(run.dues.finish());
                left.damaged.extend((!run.is_sound).then(|| run.id.clone()));
            }
        }
        left.due.retain(|due| !runs.iter().any(|run| run.dues.has_taken(due)));
        for due in &mut left.due {
            // What Ansible would have forgotten expires with the run that notified it.
            due.handlers.retain(|one| !one.after_failure || backlog.state.run(&one.run).is_ok_and(|run| run.exists()));
        }
        left.due.retain(|due| !due.handlers.is_empty());
        left.strike_settled(backlog, &runs)?;
        Ok(left)
    }

    /// Forgets the handlers that a run has notified or taken over, and those that are due with them. Returns what was forgotten.
    ///
    /// # Errors
    /// When the backlog cannot be read, or the run's folder cannot be written.
    pub fn forget(backlog: &Backlog, id: &str) -> Result<Vec<Due>, JournalError> {
        let Self { mut due, damaged } = Self::of(backlog)?;
        let meant = due.iter().filter(|due| due.run == id || due.handlers.iter().any(|handler| handler.run == id));
        let runs: Vec<String> =
            meant.map(|due| due.run.clone()).chain(damaged.into_iter().filter(|run| run == id)).collect();
        for run in &runs {
            let folder = backlog.state.run(run)?;
            File::create(folder.join(FORGOTTEN)).map_err(JournalError::io("create", &folder.join(FORGOTTEN)))?;
            sync_folder(&folder)?;
        }
        due.retain(|due| runs.contains(&due.run));
        Self::of(backlog).map(|_| due)
    }

    /// Strikes the runs in which nothing is due. One that has taken over from a listed run stays, as the record of that.
    fn strike_settled(&self, backlog: &Backlog, runs: &[Listed]) -> Result<(), JournalError> {
        let mut listed: Vec<&str> = runs.iter().map(|run| run.id.as_str()).collect();
        for run in runs {
            let matters = run.is_running
                || self.damaged.contains(&run.id)
                || self.due.iter().any(|due| due.run == run.id)
                || run.dues.predecessors().any(|earlier| listed.contains(&earlier));
            if !matters {
                backlog.strike(&run.id)?;
                listed.retain(|id| *id != run.id);
            }
        }
        Ok(())
    }
}

impl Listed {
    fn read(backlog: &Backlog, id: String) -> Result<Self, JournalError> {
        // Before the journal is read: a run that ends in between would seem to have been killed.
        let is_running = Journal::is_being_written(&backlog.state, &id)?;
        let mut dues = Dues::default();
        let reading = Journal::follow(&backlog.state, &id, |written| dues.fold(&written.event.kind))?;
        Ok(Self { id, dues, is_running, is_sound: reading.is_sound() })
    }
}
