//! Tests with a real shell, in folders of their own.

mod again;
mod become_command;
mod become_user;
mod commands;
mod files;
mod folders;
mod frame;
mod lock;
mod operator;
mod python;
mod quoting;
mod resident;
mod sums;
mod system;
mod writing;

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use super::{Change, Permit, Probe, RemoteHost, RemotePath};
use crate::program::install;
use crate::transport::LocalSession;

/// This machine as a host, with a folder for the test.
struct Bench {
    folder: tempfile::TempDir,
}

impl Bench {
    fn new() -> Self {
        Self { folder: tempfile::tempdir().unwrap() }
    }

    fn host(&self) -> RemoteHost {
        RemoteHost::new(Arc::new(LocalSession::new("h1"))).with_deadline(Duration::from_secs(30))
    }

    fn probe(&self) -> Probe {
        Probe::new(self.host())
    }

    fn change(&self) -> Change {
        Change::new(self.host(), &Permit::of_a_real_run())
    }

    /// A path in the folder, as the host sees it.
    fn at(&self, name: &str) -> RemotePath {
        RemotePath::from_absolute(self.folder.path().to_str().unwrap()).unwrap().join(name)
    }

    /// A path in the folder, as the test sees it.
    fn local(&self, name: &str) -> std::path::PathBuf {
        self.folder.path().join(name)
    }

    /// Creates a program with this text; it comes first in the search path of commands that [`Bench::with_programs`] runs.
    fn program(&self, name: &str, text: &str) {
        install("/dev/stdin", &self.local("bin").join(name), text);
    }

    fn with_programs(&self) -> RemoteHost {
        let path = format!("{}:/usr/sbin:/usr/bin:/sbin:/bin", self.local("bin").display());
        self.host().with_environment(vec![("PATH".to_owned(), path)])
    }

    /// The names in the folder, including hidden ones.
    fn names(&self) -> Vec<String> {
        let mut names: Vec<String> =
            self.folder.path().read_dir().unwrap().map(|e| e.unwrap().file_name().into_string().unwrap()).collect();
        names.sort();
        names
    }
}

fn mode(path: &Path) -> u32 {
    path.metadata().unwrap().permissions().mode() & 0o7777
}
