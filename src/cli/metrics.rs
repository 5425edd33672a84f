//! `quorate runs --metrics`: writes what a monitoring system asks about past runs and backups.

use std::fs::read_dir;
use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::exit::Exit;
use super::{console, written};
use crate::events::{Event, Kind, State};
use crate::journal::{Journal, JournalError, StateDir};
use crate::report::Metrics;

/// What the manifest of a backup says about it.
#[derive(Deserialize)]
struct Manifest {
    taken: jiff::Timestamp,
    host: String,
    cluster_id: String,
}

/// Writes the file.
pub(super) fn write(state_dir: Option<&Path>, path: &Path) -> Exit {
    match all(state_dir) {
        Ok(metrics) => written::file(path, &metrics.to_string()),
        Err(error) => console::refuse(error.fault(), &error.to_string()),
    }
}

fn all(state_dir: Option<&Path>) -> Result<Metrics, JournalError> {
    let state = StateDir::from_environment(state_dir)?;
    let mut metrics = Metrics::default();
    // Backups stay longer than the journals of their runs, and may be elsewhere.
    let mut folders = below(&state.path().join("backups"), 3);
    for id in state.all_runs()? {
        // A journal that cannot be read says nothing; `quorate runs` shows the damage.
        let Ok(reading) = Journal::read(&state, &id) else { continue };
        if !Journal::is_being_written(&state, &id).unwrap_or(false) {
            metrics.run(&State::of(&reading.events));
        }
        for event in &reading.events {
            match in_store(event) {
                Some((cluster, host)) => metrics.backup(cluster, host, event.at),
                None => folders.extend(backup(event)),
            }
        }
    }
    for (name, at) in super::job::failed_starts(&state) {
        metrics.failed_start(&name, at);
    }
    folders.sort_unstable();
    folders.dedup();
    for folder in folders {
        let manifest = std::fs::read(folder.join("manifest.json")).ok();
        let manifest = manifest.and_then(|text| serde_json::from_slice::<Manifest>(&text).ok());
        if let Some(Manifest { taken, host, cluster_id }) = manifest {
            metrics.backup(&cluster_id, &host, taken);
        }
    }
    Ok(metrics)
}

/// Returns the cluster and the host of a backup that a run took to a store, where its manifest is not read: `s3://BUCKET/…/CLUSTER/RUN/HOST`.
fn in_store(event: &Event) -> Option<(&str, &str)> {
    let Kind::BackupTaken { host, path, .. } = &event.kind else { return None };
    Some((path.strip_prefix("s3://")?.rsplit('/').nth(2)?, host))
}

/// Returns the folder of a backup that a run took.
fn backup(event: &Event) -> Option<PathBuf> {
    match &event.kind {
        Kind::BackupTaken { path, .. } => Some(PathBuf::from(path)),
        _ => None,
    }
}

/// Returns the folders at that depth.
fn below(folder: &Path, depth: u8) -> Vec<PathBuf> {
    let inside = read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    if depth == 1 { inside.collect() } else { inside.flat_map(|path| below(&path, depth - 1)).collect() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_in_a_store_is_known_by_its_url() {
        let taken = |path: &str| Event {
            seq: 0,
            at: jiff::Timestamp::UNIX_EPOCH,
            elapsed: std::time::Duration::ZERO,
            kind: Kind::BackupTaken { host: "h1".to_owned(), path: path.to_owned(), size: 1, proof: String::new() },
        };
        assert_eq!(in_store(&taken("s3://b/etcd/65bc/01A/h1@3.5.35")), Some(("65bc", "h1")));
        assert_eq!(in_store(&taken("s3://b/65bc/01A/h1")), Some(("65bc", "h1")));
        assert_eq!(in_store(&taken("/backups/65bc/01A/h1")), None);
    }
}
