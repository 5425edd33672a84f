//! The folder on the control machine for backups that are on their way to a store or from one.

use std::collections::BTreeMap;
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use crate::Call;

/// The name of the folder within the run's own. The next run removes what a killed run has left there.
const FOLDER: &str = "backups";

/// The folder of a run, which is removed when the run ends.
#[derive(Default)]
pub(super) struct Transit {
    folder: Mutex<Option<PathBuf>>,
    /// The fetched backups by their URLs. While one is fetched, other calls wait for it.
    pub(super) fetched: tokio::sync::Mutex<BTreeMap<String, PathBuf>>,
}

impl Transit {
    /// Creates the folder for a direction, which only this user can read.
    pub(super) fn folder(&self, call: &Call<'_>, direction: &str) -> io::Result<PathBuf> {
        let (folder, private) = (call.run_dir.join(FOLDER), |path: &Path| {
            std::fs::DirBuilder::new().recursive(true).mode(0o700).create(path)
        });
        let into = folder.join(direction);
        private(&into)?;
        *self.folder.lock() = Some(folder);
        Ok(into)
    }
}

impl Drop for Transit {
    fn drop(&mut self) {
        if let Some(folder) = self.folder.get_mut() {
            let _ = std::fs::remove_dir_all(&folder);
            // Only a check run has no journal there.
            let _ = folder.parent().map(std::fs::remove_dir);
        }
    }
}
