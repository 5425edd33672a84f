//! The folders of backups on the control machine: their names, when a backup counts as complete, and how long it is kept.

use std::fs::File;
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use crate::Failure;

use super::{MANIFEST, Manifest, disk};

/// Returns the folder name for a host's backup within the folder of its run: the name of the host. If a run takes several backups, the later ones
/// have the version in their name, and a number if that version already has one. A backup that is taken `again` after a lost connection replaces the
/// last one.
pub(super) fn name_of(run: &Path, host: &str, version: &semver::Version, again: bool) -> String {
    let of_version = |name: &String| -> Option<String> {
        let text = std::fs::read(run.join(name).join(MANIFEST)).ok()?;
        let manifest: Manifest = serde_json::from_slice(&text).ok()?;
        Some(manifest.version)
    };
    let mut last = None;
    for name in names(host, version) {
        match of_version(&name) {
            Some(found) => last = Some(name).filter(|_| again && found == version.to_string()),
            None => return last.unwrap_or(name),
        }
    }
    host.to_owned()
}

/// Returns the folder names of a host's backups within a run, in the order in which they are used.
pub(super) fn names(host: &str, version: &semver::Version) -> impl Iterator<Item = String> {
    let first = [host.to_owned(), format!("{host}@{version}")].into_iter();
    first.chain((2u32..).map(move |number| format!("{host}@{version}-{number}")))
}

/// Whether this folder name belongs to a backup of the host, finished or not.
pub(super) fn is_of(name: &str, host: &str) -> bool {
    name.strip_prefix(host).is_some_and(|rest| rest.is_empty() || rest.starts_with('@') || rest == ".partial")
}

/// Writes the manifest and gives the folder its final name: from here on the backup counts as complete.
pub(super) fn complete(partial: &Path, path: &Path, manifest: &Manifest) -> std::io::Result<PathBuf> {
    let text = serde_json::to_vec_pretty(manifest).map_err(std::io::Error::other)?;
    let file = partial.join(MANIFEST);
    std::fs::write(&file, text)?;
    std::fs::File::open(&file)?.sync_all()?;
    if path.exists() {
        std::fs::remove_dir_all(path)?;
    }
    std::fs::rename(partial, path)?;
    if let Some(folder) = path.parent() {
        std::fs::File::open(folder)?.sync_all()?;
    }
    Ok(path.to_owned())
}

/// Creates the folder and locks it (flock). Until it is locked, another run may treat it as abandoned and remove it; then it is created again.
pub(super) fn being_written(partial: &Path) -> std::io::Result<File> {
    const ATTEMPTS: u8 = 100;
    let locked = || {
        std::fs::create_dir_all(partial)?;
        let folder = File::open(partial)?;
        folder.lock()?;
        let own = folder.metadata()?.ino();
        if std::fs::metadata(partial)?.ino() == own { Ok(folder) } else { Err(ErrorKind::NotFound.into()) }
    };
    let gone = |made: &std::io::Result<File>| made.as_ref().is_err_and(|error| error.kind() == ErrorKind::NotFound);
    (1..ATTEMPTS).map(|_| locked()).find(|made| !gone(made)).unwrap_or_else(locked)
}

/// Returns the lock of an unfinished backup that no process writes to any more; hold it until the backup is removed.
fn left_behind(partial: &Path) -> Option<File> {
    let folder = File::open(partial).ok()?;
    folder.try_lock().ok()?;
    Some(folder)
}

/// Returns the backups that are removed if the newest `keep` stay, out of all complete ones from the oldest on. At least one stays.
pub(super) fn outdated<T>(complete: &[T], keep: usize) -> &[T] {
    complete.get(..complete.len().saturating_sub(keep.max(1))).unwrap_or_default()
}

/// Removes the host's backups beyond the newest `keep`. At least one is kept, and only complete ones count. Unfinished backups of runs before the
/// newest complete one are removed too, since no process will finish them.
pub(super) fn retain(cluster: &Path, host: &str, keep: usize) -> Result<(), Failure> {
    let runs = std::fs::read_dir(cluster).map_err(|e| disk(cluster, &e))?;
    // Runs are named by ULIDs, so sorting by name sorts by time.
    let mut runs: Vec<PathBuf> = runs.flatten().map(|run| run.path()).collect();
    runs.sort();
    let complete: Vec<&PathBuf> = runs.iter().filter(|run| run.join(host).join(MANIFEST).is_file()).collect();
    let mut going: Vec<PathBuf> = Vec::new();
    for run in outdated(&complete, keep) {
        let here = std::fs::read_dir(run).map_err(|e| disk(run, &e))?;
        let of_host = |entry: &std::fs::DirEntry| is_of(&entry.file_name().to_string_lossy(), host);
        going.extend(here.flatten().filter(of_host).map(|entry| entry.path()));
    }
    let before = runs.iter().filter(|run| complete.last().is_some_and(|newest| run < newest));
    let partial = before.map(|run| run.join(format!("{host}.partial")));
    let partial: Vec<(PathBuf, File)> = partial.filter_map(|path| Some((path.clone(), left_behind(&path)?))).collect();
    for path in going.into_iter().chain(partial.iter().map(|(path, _)| path.clone())) {
        // A folder that is removed as a whole is listed twice.
        if path.exists() {
            std::fs::remove_dir_all(&path).map_err(|e| disk(&path, &e))?;
        }
        // This removes only an empty folder: other hosts' backups of that run are removed in their own turn.
        path.parent().map(std::fs::remove_dir);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_backup_of_a_run_takes_the_place_of_another() {
        let run = tempfile::tempdir().unwrap();
        let (old, new) = (semver::Version::new(3, 4, 23), semver::Version::new(3, 5, 35));
        let take = |version: &semver::Version, again: bool| {
            let name = name_of(run.path(), "h1", version, again);
            let manifest = Manifest { version: version.to_string(), ..Manifest::sample() };
            std::fs::create_dir_all(run.path().join(&name)).unwrap();
            std::fs::write(run.path().join(&name).join("manifest.json"), serde_json::to_vec(&manifest).unwrap())
                .unwrap();
            name
        };
        assert_eq!([take(&old, false), take(&new, false)], ["h1", "h1@3.5.35"]);
        assert_eq!([take(&new, true), take(&new, false)], ["h1@3.5.35", "h1@3.5.35-2"]);
        assert!(is_of("h1@3.5.35-2", "h1") && !is_of("h10", "h1"));
    }

    #[test]
    fn a_backup_that_is_being_written_is_not_deleted_by_another_run() {
        let cluster = tempfile::tempdir().unwrap();
        let newest = cluster.path().join("01Z/h1");
        std::fs::create_dir_all(&newest).unwrap();
        std::fs::write(newest.join("manifest.json"), "{}").unwrap();
        std::thread::scope(|scope| {
            let written = scope.spawn(|| {
                for run in 0..200 {
                    let partial = cluster.path().join(format!("01A{run}/h1.partial"));
                    let _lock = being_written(&partial).unwrap();
                    std::fs::write(partial.join("copy"), "").unwrap();
                }
            });
            while !written.is_finished() {
                retain(cluster.path(), "h1", 1).unwrap();
            }
        });
    }

    #[test]
    fn retention_never_deletes_the_newest_backup() {
        let dir = tempfile::tempdir().unwrap();
        for run in ["01A", "01B", "01C"] {
            let path = dir.path().join(run).join("h1");
            std::fs::create_dir_all(&path).unwrap();
            std::fs::write(path.join("manifest.json"), "{}").unwrap();
            std::fs::create_dir_all(dir.path().join(run).join("h1@3.0.17")).unwrap();
        }
        for unfinished in ["01B/h2.partial", "01A0/h1.partial", "01D/h1.partial"] {
            std::fs::create_dir_all(dir.path().join(unfinished)).unwrap();
        }
        let left = |dir: &Path| ["01A", "01B", "01C"].map(|run| dir.join(run).join("h1").exists());
        retain(dir.path(), "h1", 2).unwrap();
        assert_eq!(left(dir.path()), [false, true, true]);
        retain(dir.path(), "h1", 0).unwrap();
        assert_eq!(left(dir.path()), [false, false, true]);
        assert!(dir.path().join("01C/h1@3.0.17").exists());
        assert!(!dir.path().join("01A").exists() && !dir.path().join("01A0").exists());
        // A newer run may still be running, and another host's backups are not affected.
        assert!(dir.path().join("01D/h1.partial").exists() && dir.path().join("01B/h2.partial").exists());
    }
}
