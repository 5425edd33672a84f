//! The files that were read on a host when a start of the unit was judged: the transaction compares the same files again right before it stops the
//! unit, and once more before it starts it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;

use crate::etcd::release::sha256;
use crate::remote::{Content, Judged, Probe, RemoteError, RemotePath};
use crate::{Failure, refused};

use super::wanted::{CAP, Wanted};

/// The content of each file when it was first read: what is judged and what is compared later are the same bytes.
#[derive(Clone, Default)]
pub(crate) struct Seen {
    files: Arc<Mutex<BTreeMap<RemotePath, Content>>>,
    /// The patterns that were expanded; they must not match any other file later.
    patterns: Arc<Mutex<BTreeSet<RemotePath>>>,
}

/// `$1` is a pattern, followed by the paths of files that are to be written. Prints the paths that match then.
const MATCHES: &str = r#"
pattern=$1 IFS=
shift
for file in $pattern; do [ ! -e "$file" ] || printf '%s\n' "$file"; done
for file; do case $file in $pattern) printf '%s\n' "$file" ;; esac; done
"#;

/// Whether the path is a pattern. `EnvironmentFile=` takes patterns (systemd.exec(5)), and systemd expands them only at the start.
pub(crate) fn is_pattern(path: &RemotePath) -> bool {
    path.as_str().contains(['*', '?', '['])
}

impl Seen {
    fn files(&self) -> parking_lot::MutexGuard<'_, BTreeMap<RemotePath, Content>> {
        self.files.lock()
    }

    /// Returns a unit's environment files, each with whether it may be missing. Patterns are replaced by what they match once the `new` files are written.
    ///
    /// # Errors
    /// When the host does not list the files, or a pattern that the unit needs matches none.
    pub(crate) async fn expand(
        &self,
        probe: &Probe,
        files: &[(RemotePath, bool)],
        new: &[Wanted],
    ) -> Result<Vec<(RemotePath, bool)>, Failure> {
        let mut all = Vec::new();
        for (path, optional) in files {
            if !is_pattern(path) {
                all.push((path.clone(), *optional));
                continue;
            }
            // A wildcard matches neither a slash nor the dot that starts a name.
            let form =
                |path: &RemotePath| path.as_str().split('/').map(|name| name.starts_with('.')).collect::<Vec<_>>();
            let written = new.iter().filter(|file| file.text.is_some() && form(&file.dest) == form(path));
            let args: Vec<&str> =
                std::iter::once(path.as_str()).chain(written.map(|file| file.dest.as_str())).collect();
            let ran = probe.script("list the environment files", MATCHES, &args, None).await?;
            if !ran.success() {
                return Err(refused(probe.name(), format!("cannot list {path}: {}", ran.words())));
            }
            let text = String::from_utf8_lossy(&ran.stdout);
            let found: BTreeSet<&str> = text.lines().collect();
            if found.is_empty() && !optional {
                let what = format!(
                    "no file matches EnvironmentFile={path}, so the unit would not start; add the file, or put `-` before the pattern"
                );
                return Err(refused(probe.name(), what));
            }
            self.patterns.lock().insert(path.clone());
            all.extend(found.into_iter().filter_map(RemotePath::from_absolute).map(|file| (file, *optional)));
        }
        Ok(all)
    }

    /// Reads the files that were not read yet, in one request.
    ///
    /// # Errors
    /// As [`Probe::texts`].
    pub(crate) async fn read(&self, probe: &Probe, paths: &[RemotePath]) -> Result<(), RemoteError> {
        let mut missing: Vec<RemotePath> = paths.to_vec();
        missing.retain(|path| !self.files().contains_key(path));
        missing.sort();
        missing.dedup();
        let found = probe.texts(&missing, CAP).await?;
        let mut files = self.files();
        for (path, content) in missing.into_iter().zip(found) {
            files.entry(path).or_insert(content);
        }
        Ok(())
    }

    /// Returns what is at a path, links followed.
    ///
    /// # Errors
    /// As [`Probe::texts`].
    pub(crate) async fn content(&self, probe: &Probe, path: &RemotePath) -> Result<Content, RemoteError> {
        self.read(probe, std::slice::from_ref(path)).await?;
        Ok(self.files().get(path).cloned().unwrap_or(Content::None))
    }

    /// Returns the bytes of a file that must exist.
    ///
    /// # Errors
    /// As [`Probe::read`].
    pub(crate) async fn bytes(&self, probe: &Probe, path: &RemotePath) -> Result<Vec<u8>, RemoteError> {
        match self.content(probe, path).await? {
            Content::Bytes(bytes) => Ok(bytes),
            // Reading it again gives the host's own reason for the failure.
            Content::None | Content::Other => probe.read(path, CAP).await,
        }
    }

    /// Returns all files in the form that a transaction compares.
    pub(crate) fn judged(&self) -> Vec<Judged> {
        let holds = |content: &Content| match content {
            Content::None => "none".to_owned(),
            Content::Other => "other".to_owned(),
            Content::Bytes(bytes) => sha256(bytes),
        };
        let patterns =
            self.patterns.lock().clone().into_iter().map(|path| Judged { path, holds: "pattern".to_owned() });
        self.files()
            .iter()
            .map(|(path, content)| Judged { path: path.clone(), holds: holds(content) })
            .chain(patterns)
            .collect()
    }
}
