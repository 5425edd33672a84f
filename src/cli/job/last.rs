//! The last start of a job, and its run.

use ulid::Ulid;

use super::file::Job;
use super::user;
use crate::events::State;
use crate::journal::{Journal, JournalError, Reading, StateDir};

/// What became of the last start of a job.
pub(super) enum Last {
    /// The job never started, as far as its user's state folder knows.
    Never,
    /// The job started at this time, but was refused before there was a run.
    Refused(jiff::Timestamp),
    /// The job became this run.
    Run { id: String, state: StateDir, goes_on: bool },
}

/// Returns the file that names the last start.
fn mark(state: &StateDir, name: &str) -> std::path::PathBuf {
    state.path().join("jobs").join(name)
}

/// Returns systemd's ID of this start of the unit, which all its processes have (systemd.exec(5)).
fn invocation() -> String {
    std::env::var("INVOCATION_ID").unwrap_or_default()
}

/// Records that the job starts now, so that a start without a run can be told from the run before it.
pub(super) fn begin(state: &StateDir, name: &str) -> std::io::Result<()> {
    let path = mark(state, name);
    path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
    std::fs::write(path, format!("{} {}\n", Ulid::generate(), invocation()))
}

/// Whether the job's program ran in this start of its unit: without a credential, for example, systemd does not start it.
pub(super) fn has_begun(state: &StateDir, name: &str) -> bool {
    let text = std::fs::read_to_string(mark(state, name)).unwrap_or_default();
    text.split_whitespace().nth(1).unwrap_or_default() == invocation()
}

/// Returns the names of the jobs that were started with this state folder.
pub(super) fn started(state: &StateDir) -> Vec<String> {
    let marks = std::fs::read_dir(state.path().join("jobs")).into_iter().flatten().flatten();
    marks.filter_map(|entry| entry.file_name().into_string().ok()).collect()
}

impl Last {
    pub(super) fn of(job: &Job) -> Result<Self, JournalError> {
        let Some(state) = user::state_dir(&job.user) else { return Ok(Self::Never) };
        Self::in_state(state, &job.name)
    }

    /// Looks in the state folder of the job's user.
    pub(super) fn in_state(state: StateDir, name: &str) -> Result<Self, JournalError> {
        let started = std::fs::read_to_string(mark(&state, name)).ok();
        let started = started.and_then(|text| Ulid::from_string(text.split_whitespace().next()?).ok());
        let is_of_job = |id: &String| Journal::opening(&state, id).is_ok_and(|opening| opening.job() == Some(name));
        // Without a mark, the job has started on no later day than its last run.
        let newest = state.all_runs()?.into_iter().find(is_of_job);
        let run = newest.filter(|id| started.is_none_or(|started| *id >= started.to_string()));
        Ok(match (run, started) {
            (Some(id), _) => {
                let goes_on = Journal::is_being_written(&state, &id).unwrap_or(false);
                Self::Run { id, state, goes_on }
            }
            (None, Some(started)) => Self::Refused(started.datetime().try_into().unwrap_or_default()),
            (None, None) => Self::Never,
        })
    }

    /// Reads the run's journal, if there is a run.
    pub(super) fn read(&self) -> Option<(Reading, State)> {
        let Self::Run { id, state, .. } = self else { return None };
        let reading = Journal::read(state, id).ok()?;
        let folded = State::of(&reading.events);
        Some((reading, folded))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::events::{Event, Kind, Sink};

    fn run_of(state: &StateDir, job: &str) -> String {
        std::thread::sleep(Duration::from_millis(2));
        let id = Ulid::generate().to_string();
        let mut journal = Journal::create(state, &id).unwrap();
        let started = Kind::RunStarted {
            run: id.clone(),
            version: "0.1.0".into(),
            playbook: "p.yml".into(),
            hosts: Vec::new(),
            check: false,
            command: "run".into(),
        };
        let arguments = ["run", "--job", job].map(str::to_owned).to_vec();
        let invoked = Kind::Invoked { arguments, folder: "/".into(), resumes: None, follows: None, number: None };
        for (seq, kind) in (0..).zip([started, invoked]) {
            let (at, elapsed) = (jiff::Timestamp::UNIX_EPOCH, Duration::ZERO);
            journal.write(&Event { seq, at, elapsed, kind }).unwrap();
        }
        id
    }

    #[test]
    fn the_last_start_is_a_run_or_a_refusal() {
        let folder = tempfile::tempdir().unwrap();
        let state = StateDir::from_environment(Some(folder.path())).unwrap();
        let last = || match Last::in_state(state.clone(), "night").unwrap() {
            Last::Never => "never".to_owned(),
            Last::Refused(_) => "refused".to_owned(),
            Last::Run { id, .. } => id,
        };
        assert_eq!(last(), "never");
        begin(&state, "night").unwrap();
        assert_eq!(last(), "refused");
        let id = run_of(&state, "night");
        run_of(&state, "other");
        assert_eq!(last(), id);
        std::thread::sleep(Duration::from_millis(2));
        begin(&state, "night").unwrap();
        assert_eq!(last(), "refused");
    }
}
