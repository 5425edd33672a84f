//! How long runs are kept on this machine, so that those of nightly jobs do not fill the disk.

use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

use super::{Backlog, Journal, JournalError, StateDir};

/// Which runs are kept: the newest ones, and all younger ones. A run goes only if it is neither.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// The number of runs that are kept, however old they are.
    pub runs: usize,
    /// The age up to which all runs are kept.
    pub age: Duration,
}

/// The folders in a run's own whose files are needed only while it runs: unpacked programs, and backups on their way to a store or from one.
const PASSING: [&str; 2] = ["binaries", "backups"];

/// Number of runs in which such folders of killed runs are looked for.
const LOOKED_AT: usize = 50;

/// The end of the name that a run's folder has while it is removed.
const GOING: &str = ".old";

impl StateDir {
    /// Removes the runs that need not be kept, and what killed runs have left behind. A run stays while it is running or has handlers due.
    /// Returns how many were removed.
    ///
    /// # Errors
    /// When the folder cannot be read, or a run cannot be removed.
    pub fn tidy(&self, keep: Retention) -> Result<usize, JournalError> {
        let runs = self.all_runs()?;
        let ended = |id: &str| matches!(Journal::is_being_written(self, id), Ok(false));
        for id in runs.iter().take(LOOKED_AT) {
            let folder = self.run(id)?;
            for left in PASSING.map(|name| folder.join(name)) {
                if left.is_dir() && ended(id) {
                    remove(&left)?;
                }
            }
        }
        let mut removed = 0;
        let mut old: Vec<&String> =
            runs.iter().skip(keep.runs).filter(|id| age_of(id) > keep.age && ended(id)).collect();
        if !old.is_empty() {
            for backlog in Backlog::all(self)? {
                let listed = backlog.runs()?;
                old.retain(|id| !listed.contains(id));
            }
        }
        for id in old {
            let folder = self.run(id)?;
            // Its name goes first, so that a run that is removed only in part does not look like one.
            let going = folder.with_file_name(format!(".{id}{GOING}"));
            fs::rename(&folder, &going).map_err(JournalError::io("remove", &folder))?;
            removed += 1;
        }
        let left = fs::read_dir(self.path().join("runs")).into_iter().flatten().flatten();
        for entry in left.filter(|entry| entry.file_name().to_string_lossy().ends_with(GOING)) {
            remove(&entry.path())?;
        }
        Ok(removed)
    }
}

fn remove(path: &Path) -> Result<(), JournalError> {
    match fs::remove_dir_all(path) {
        // Another run may tidy up at the same time.
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(JournalError::io("remove", path)(error)),
        _ => Ok(()),
    }
}

/// Returns the age of a run: its ID begins with its time.
fn age_of(id: &str) -> Duration {
    let began = ulid::Ulid::from_string(id).map_or_else(|_| SystemTime::now(), |id| id.datetime());
    SystemTime::now().duration_since(began).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use ulid::Ulid;

    use super::*;

    const DAY: Duration = Duration::from_secs(24 * 3600);

    /// Creates the journal of a run that started so many days ago, and returns its ID.
    fn run(state: &StateDir, days: u32) -> (String, Journal) {
        let id = Ulid::from_datetime(SystemTime::now() - DAY * days).to_string();
        let journal = Journal::create(state, &id).unwrap();
        (id, journal)
    }

    #[test]
    fn a_run_goes_only_if_it_is_old_and_there_are_enough_newer_ones() {
        let folder = tempfile::tempdir().unwrap();
        let state = StateDir::from_environment(Some(folder.path())).unwrap();
        let ids: Vec<String> = [1, 2, 40, 50, 60].into_iter().map(|days| run(&state, days).0).collect();
        assert_eq!(state.tidy(Retention { runs: 5, age: Duration::ZERO }).unwrap(), 0);
        assert_eq!(state.tidy(Retention { runs: 0, age: DAY * 90 }).unwrap(), 0);
        assert_eq!(state.tidy(Retention { runs: 3, age: DAY * 45 }).unwrap(), 2);
        assert_eq!(state.runs(), ids[..3]);
        let left: Vec<_> = fs::read_dir(folder.path().join("runs")).unwrap().collect();
        assert_eq!(left.len(), 3);
    }

    #[test]
    fn a_run_that_is_still_running_stays_with_its_programs() {
        let folder = tempfile::tempdir().unwrap();
        let state = StateDir::from_environment(Some(folder.path())).unwrap();
        let (running, journal) = run(&state, 100);
        let (killed, _) = run(&state, 1);
        let programs = |id: &str| state.run(id).unwrap().join("binaries");
        for id in [&running, &killed] {
            fs::create_dir(programs(id)).unwrap();
        }
        let nothing = Retention { runs: 1, age: Duration::ZERO };
        assert_eq!(state.tidy(nothing).unwrap(), 0);
        assert!(programs(&running).exists() && !programs(&killed).exists());
        drop(journal);
        assert_eq!(state.tidy(nothing).unwrap(), 1);
    }

    #[test]
    fn a_folder_without_runs_is_tidy() {
        let folder = tempfile::tempdir().unwrap();
        let state = StateDir::from_environment(Some(&folder.path().join("none"))).unwrap();
        assert_eq!(state.tidy(Retention { runs: 1, age: DAY }).unwrap(), 0);
    }
}
