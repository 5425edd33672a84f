//! The result of each host as JSON, in a file with the host's name.

use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use serde_json::{Map, Value};

use super::lost;
use crate::events::{Event, Kind, Sink, SinkError, Status};

/// Writes the last result of each host into a folder. Only their owner can read new files.
#[derive(Debug)]
pub struct Tree {
    folder: PathBuf,
}

impl Tree {
    /// Makes the folder if it does not exist.
    ///
    /// # Errors
    /// The folder cannot be made.
    pub fn create(folder: &Path) -> io::Result<Self> {
        std::fs::create_dir_all(folder).map(|()| Self { folder: folder.to_path_buf() })
    }

    fn store(&self, host: &str, result: &Map<String, Value>) -> io::Result<()> {
        let mut file =
            OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(self.folder.join(host))?;
        file.write_all(&serde_json::to_vec(result)?)
    }
}

impl Sink for Tree {
    fn name(&self) -> &'static str {
        "tree"
    }

    fn write(&mut self, event: &Event) -> Result<(), SinkError> {
        let Kind::TaskEnded { host, status, changed, result, .. } = &event.kind else { return Ok(()) };
        if *status == Status::Skipped {
            return Ok(());
        }
        let mut result = result.clone();
        result.insert("changed".to_owned(), (*changed).into());
        self.store(host, &result).map_err(|error| lost("tree", &error))
    }
}
