//! Finds the run that `quorate resume` means, and what is left to do in it, according to the journals.

use std::path::{Path, PathBuf};

use clap::Parser as _;

use crate::cli::arguments::{Cli, Command, Run};
use crate::events::{Due, Fault, Kind, Owed, State};
use crate::journal::{Journal, JournalError, StateDir};

/// A past run that has a journal.
pub(super) struct Past {
    pub(super) id: String,
    pub(super) state: State,
    /// Whether its journal has more than one line.
    has_started: bool,
    /// The run's arguments, if its journal contains them and this version of quorate accepts them.
    pub(super) asked: Option<Box<Run>>,
}

impl Past {
    pub(super) fn read(state: &StateDir, id: &str) -> Result<Self, JournalError> {
        let events = Journal::read(state, id)?.events;
        let state = State::of(&events);
        let asked = state.invoked.as_ref().and_then(|(words, _)| asked_for(words));
        Ok(Self { id: id.to_owned(), has_started: events.len() > 1, asked, state })
    }

    /// Returns the index of the first unfinished playbook of the run's command, from 0: the run's own playbook, or the next one if that
    /// succeeded.
    fn first_left(&self) -> usize {
        let playbooks = self.asked.as_ref().map_or(&[][..], |asked| &asked.playbooks);
        let State { playbook, number, ended, .. } = &self.state;
        first_left(playbooks, playbook, *number, *ended == Some(0))
    }

    /// Returns the index of the playbook with which its command is repeated. If all have succeeded, the run's own has left handlers due.
    pub(super) fn first_to_repeat(&self) -> usize {
        self.first_left().saturating_sub(usize::from(self.state.ended == Some(0) && self.left().is_empty()))
    }

    /// Returns the unfinished playbooks of its command, as far as they are known.
    pub(super) fn left(&self) -> &[PathBuf] {
        self.asked.as_ref().and_then(|asked| asked.playbooks.get(self.first_left()..)).unwrap_or_default()
    }

    /// Whether the run and the rest of its command succeeded, and it has left no handlers among those that are `due`.
    pub(super) fn is_done(&self, due: &[Due]) -> bool {
        self.state.ended == Some(0) && self.left().is_empty() && !self.has_due(due)
    }

    /// Whether it has left handlers due. Those that Ansible would have forgotten count for the run that notified them, and others for the last run that
    /// took them over.
    pub(super) fn has_due(&self, due: &[Due]) -> bool {
        due.iter()
            .any(|due| due.handlers.iter().any(|one| *(if one.after_failure { &one.run } else { &due.run }) == self.id))
    }

    /// Whether it ended before it did anything: it was killed at once, or another run had its hosts.
    fn did_nothing(&self, state: &StateDir) -> bool {
        let was_locked_out = self.state.ended == Some(Fault::Locked.exit_code()) && self.state.recap.is_empty();
        was_locked_out || (!self.has_started && !Journal::is_being_written(state, &self.id).unwrap_or(false))
    }

    /// Whether it is a real run of a playbook, as far as its journal says.
    fn is_run(&self) -> bool {
        self.state.command == "run" && !self.state.check
    }

    /// Whether this run continues the earlier one: with the same playbook, or with the next one of its command.
    fn goes_on_with(&self, earlier: &Self) -> bool {
        [&self.state.resumes, &self.state.follows].into_iter().any(|id| id.as_deref() == Some(&earlier.id))
    }

    /// Returns what this run and earlier ones of its playbook owe to handlers, back to the last one that succeeded. That is only needed for journals
    /// that do not record what is due.
    pub(super) fn owed(&self, state: &StateDir) -> Result<Owed, JournalError> {
        let mut runs = Vec::new();
        for id in state.all_runs()?.into_iter().filter(|id| *id <= self.id) {
            let is_of_playbook = |other: &State| {
                let is_run = other.command == "run" && !other.check;
                is_run && lies(other, &other.playbook) == lies(&self.state, &self.state.playbook)
            };
            if Journal::opening(state, &id).is_ok_and(|opening| is_of_playbook(&opening)) {
                let Ok(read) = Journal::read(state, &id) else { continue };
                let records_due = read
                    .events
                    .iter()
                    .any(|event| matches!(event.kind, Kind::TaskTracked(_) | Kind::HandlersDue { .. }));
                if records_due || (State::of(&read.events).ended == Some(0) && id != self.id) {
                    break;
                }
                runs.push(read.events);
            }
        }
        let mut owed = Owed::default();
        runs.iter().rev().for_each(|events| owed.fold(events));
        Ok(owed)
    }

    /// Returns the selection of tasks: tags to run, tags to skip, and the task to start at.
    fn tasks(&self) -> (&[String], &[String], Option<&str>) {
        let part = self
            .asked
            .as_ref()
            .map(|asked| (&*asked.part.tags, &*asked.part.skip_tags, asked.start_at_task.as_deref()));
        part.unwrap_or_default()
    }

    /// Returns its inventories: hosts of the same name in another one may be other machines.
    fn inventories(&self) -> Vec<PathBuf> {
        let sources = self.asked.iter().flat_map(|asked| &asked.connection.inventory);
        sources.map(|source| lies(&self.state, source)).collect()
    }

    /// Whether this run was limited to some of the tasks and the other one did not have the same limits.
    fn is_less_than(&self, other: &Self) -> bool {
        let tasks = self.tasks();
        tasks != Default::default() && tasks != other.tasks()
    }

    /// Whether this run did what the earlier one left: the same playbook with at least its tasks and hosts, or the next playbook of its command.
    fn did(&self, earlier: &Self) -> bool {
        let (here, there) = (&self.state, &earlier.state);
        let left = earlier.left().first().map_or_else(|| there.playbook.clone(), |path| path.display().to_string());
        let of_another = there.ended == Some(0);
        here.ended == Some(0)
            && !self.is_less_than(earlier)
            && (of_another || self.inventories() == earlier.inventories())
            && lies(here, &here.playbook) == lies(there, &left)
            && (of_another || there.hosts.iter().all(|host| here.hosts.contains(host)))
    }

    /// Whether this run had the same command as the earlier one, and did what that one left.
    fn repeats(&self, earlier: &Self) -> bool {
        earlier.is_run()
            && earlier.state.ended != Some(0)
            && self.state.invoked == earlier.state.invoked
            && self.did(earlier)
    }

    fn is_settled_by(&self, later: &[Self], due: &[Due]) -> bool {
        self.is_done(due)
            || (!self.has_due(due) && later.iter().any(|other| other.goes_on_with(self) || other.did(self)))
    }
}

/// Returns the path of a playbook that the run with this state names.
fn lies(state: &State, playbook: &str) -> PathBuf {
    let folder = state.invoked.as_ref().map(|(_, folder)| folder.as_str()).unwrap_or_default();
    Path::new(folder).join(playbook)
}

fn asked_for(words: &[String]) -> Option<Box<Run>> {
    let line = std::iter::once("quorate").chain(words.iter().map(String::as_str));
    match Cli::try_parse_from(line).ok()?.command {
        Command::Run(asked) => Some(asked),
        _ => None,
    }
}

/// Returns the index of the playbook with that path and number, or the next index if it succeeded.
fn first_left(playbooks: &[PathBuf], playbook: &str, number: Option<u64>, ended_well: bool) -> usize {
    // Older journals do not contain the number, so the playbook is found by its path.
    let at = match number {
        Some(number) => usize::try_from(number).ok().and_then(|number| number.checked_sub(1)),
        None => playbooks.iter().position(|path| path.to_string_lossy() == playbook),
    };
    match (at, ended_well) {
        (Some(at), true) => at + 1,
        (Some(at), false) => at,
        (None, true) => playbooks.len(),
        (None, false) => 0,
    }
}

/// Finds the run with this name, or the latest run that continued it or repeated its command with success.
pub(super) fn named(state: &StateDir, name: &str, due: &[Due]) -> Result<Past, JournalError> {
    let mut past = Past::read(state, &state.find(name)?)?;
    // An ID begins with its time, so a run that continued another one has a greater ID.
    for id in state.all_runs()?.iter().rev().filter(|id| **id > past.id.clone()).cloned().collect::<Vec<_>>() {
        if let Ok(later) = Past::read(state, &id)
            && (later.goes_on_with(&past) || (later.repeats(&past) && !past.has_due(due)))
        {
            past = later;
        }
    }
    Ok(past)
}

/// Returns the ID of the newest run that has done the work of an unfinished one, with whatever arguments.
pub(super) fn successor(state: &StateDir, past: &Past) -> Result<Option<String>, JournalError> {
    if !past.is_run() || past.state.ended == Some(0) {
        return Ok(None);
    }
    Ok(all(state)?.take_while(|later| later.id > past.id).find(|later| later.did(past)).map(|later| later.id))
}

/// Finds the newest run of a playbook. If that did nothing, and the run before it is an unfinished one of the same playbook, that one is meant: the
/// operator had tried to continue it.
pub(super) fn newest(state: &StateDir) -> Result<Option<Past>, JournalError> {
    let mut newest: Option<Past> = None;
    for past in all(state)? {
        match &newest {
            Some(newer) if newer.state.playbook != past.state.playbook || past.state.ended == Some(0) => break,
            _ if !past.did_nothing(state) => return Ok(Some(past)),
            Some(_) => {}
            None => newest = Some(past),
        }
    }
    Ok(newest)
}

/// Returns the runs with something left to do that no later run has done, the newest first.
pub(super) fn unfinished(state: &StateDir, due: &[Due]) -> Result<Vec<Past>, JournalError> {
    let runs: Vec<Past> = all(state)?.collect();
    let mut open = Vec::new();
    for (number, past) in runs.iter().enumerate() {
        open.push(!past.did_nothing(state) && !past.is_settled_by(runs.get(..number).unwrap_or_default(), due));
    }
    Ok(runs.into_iter().zip(open).filter_map(|(past, is_open)| is_open.then_some(past)).collect())
}

/// Returns the real runs of playbooks whose journals can be read, the newest first.
fn all(state: &StateDir) -> Result<impl Iterator<Item = Past>, JournalError> {
    Ok(state.all_runs()?.into_iter().filter_map(|id| Past::read(state, &id).ok()).filter(Past::is_run))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resume_continues_with_the_interrupted_playbook() {
        let all: Vec<PathBuf> = ["a.yml", "b.yml", "c.yml"].map(PathBuf::from).to_vec();
        let left = |at: &str| all[first_left(&all, at, None, false)..].to_vec();
        assert_eq!(left("b.yml"), all[1..]);
        assert_eq!(left("elsewhere.yml"), all);
    }

    #[test]
    fn after_a_successful_playbook_the_next_one_is_resumed() {
        let all: Vec<PathBuf> = ["a.yml", "a.yml", "c.yml"].map(PathBuf::from).to_vec();
        let left = |at, number, ended_well| all[first_left(&all, at, number, ended_well)..].to_vec();
        assert_eq!(left("a.yml", Some(1), true), all[1..]);
        assert_eq!(left("a.yml", Some(2), true), all[2..]);
        assert_eq!(left("a.yml", Some(2), false), all[1..]);
        assert_eq!(left("c.yml", Some(3), true), all[3..]);
        assert_eq!(left("c.yml", None, true), all[3..]);
        assert_eq!(left("elsewhere.yml", None, true), all[3..]);
    }
}
