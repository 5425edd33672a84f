//! Lists the runs of each playbook that may have left handlers due, so that the next run need not search all journals.
//!
//! A run is listed by an empty file, `due/PLAYBOOK/ID` in the state folder. What is due is in its journal.

use std::fs::{self, DirBuilder, File};
use std::io::ErrorKind;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use super::folder::sync_folder;
use super::{JournalError, StateDir};
use crate::events::fingerprint;

/// The folder of all backlogs, in the state folder.
const FOLDER: &str = "due";

/// The runs of one playbook that may have left handlers due.
#[derive(Clone, Debug)]
pub struct Backlog {
    pub(super) state: StateDir,
    folder: PathBuf,
}

impl Backlog {
    /// Returns the backlog of a playbook. With another `ssh_config`, the same addresses may lead to other machines.
    #[must_use]
    pub fn of(state: &StateDir, playbook: &Path, ssh_config: Option<&Path>) -> Self {
        let name = format!("{}\0{}", resolved(playbook), ssh_config.map(resolved).unwrap_or_default());
        Self { state: state.clone(), folder: state.path().join(FOLDER).join(fingerprint(&name)) }
    }

    /// Returns the backlogs of all playbooks.
    ///
    /// # Errors
    /// When their folder exists but cannot be read.
    pub fn all(state: &StateDir) -> Result<Vec<Self>, JournalError> {
        let folder = state.path().join(FOLDER);
        Ok(names_in(&folder)?.iter().map(|name| Self { state: state.clone(), folder: folder.join(name) }).collect())
    }

    /// Returns the IDs of the listed runs, the oldest first.
    pub(super) fn runs(&self) -> Result<Vec<String>, JournalError> {
        let mut ids = names_in(&self.folder)?;
        ids.retain(|id| self.state.run(id).is_ok());
        ids.sort_unstable();
        Ok(ids)
    }

    /// Lists a run. The entry is durable on return.
    pub(super) fn enter(&self, id: &str) -> Result<(), JournalError> {
        let folder = &self.folder;
        let is_new = !folder.is_dir();
        DirBuilder::new().recursive(true).mode(0o700).create(folder).map_err(JournalError::io("create", folder))?;
        File::create(folder.join(id)).map_err(JournalError::io("create", &folder.join(id)))?;
        folder.ancestors().take(if is_new { 3 } else { 1 }).try_for_each(sync_folder)
    }

    /// Takes a run off the list. That is durable on return, since the run that has its handlers now may go next.
    pub(super) fn strike(&self, id: &str) -> Result<(), JournalError> {
        let entry = self.folder.join(id);
        match fs::remove_file(&entry) {
            // Another run may do so at the same time.
            Err(error) if error.kind() != ErrorKind::NotFound => Err(JournalError::io("remove", &entry)(error)),
            _ => sync_folder(&self.folder),
        }
    }
}

/// Returns a path without links, or as it is if it names no file, as for a playbook that comes with quorate.
fn resolved(path: &Path) -> String {
    fs::canonicalize(path).as_deref().unwrap_or(path).to_string_lossy().into_owned()
}

fn names_in(folder: &Path) -> Result<Vec<String>, JournalError> {
    match fs::read_dir(folder) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(Vec::new()),
        Err(error) => Err(JournalError::io("read", folder)(error)),
        Ok(entries) => Ok(entries.flatten().filter_map(|entry| entry.file_name().into_string().ok()).collect()),
    }
}
