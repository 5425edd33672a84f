//! Finds the run that `quorate resume` means, and what is left to do in it, according to the journals.

use std::path::{Path, PathBuf};

use clap::Parser as _;

use crate::cli::arguments::{Cli, Command, Run};
use crate::events::{Fault, Owed, State};
use crate::journal::{Journal, JournalError, StateDir};

/// A past run that has a journal.
pub(super) struct Past {
    pub(super) id: String,
    pub(super) state: State,
    /// Whether its journal has more than one line.
    begun: bool,
    /// The run's arguments, if its journal contains them and this version of quorate accepts them.
    pub(super) asked: Option<Box<Run>>,
}

/// The selected run.
pub(super) struct Meant {
    pub(super) past: Past,
    /// Later runs with nothing left to do, newest first.
    pub(super) later: Vec<Past>,
}

impl Past {
    fn read(state: &StateDir, id: &str) -> Result<Self, JournalError> {
        let events = Journal::read(state, id)?.events;
        let state = State::of(&events);
        let asked = state.invoked.as_ref().and_then(|(words, _)| asked_for(words));
        Ok(Self { id: id.to_owned(), begun: events.len() > 1, asked, state })
    }

    /// Returns the index of the first unfinished playbook of the run's command, from 0: the run's own playbook, or the next one if that
    /// succeeded.
    pub(super) fn first_left(&self) -> usize {
        let playbooks = self.asked.as_ref().map_or(&[][..], |asked| &asked.playbooks);
        let State { playbook, number, ended, .. } = &self.state;
        first_left(playbooks, playbook, *number, *ended == Some(0))
    }

    /// Returns the unfinished playbooks of its command, as far as they are known.
    pub(super) fn left(&self) -> &[PathBuf] {
        self.asked.as_ref().and_then(|asked| asked.playbooks.get(self.first_left()..)).unwrap_or_default()
    }

    /// Whether the run and the rest of its command succeeded.
    pub(super) fn is_done(&self) -> bool {
        self.state.ended == Some(0) && self.left().is_empty()
    }

    /// Whether this run continues the earlier one: with the same playbook, or with the next one of its command.
    fn goes_on_with(&self, earlier: &Self) -> bool {
        [&self.state.resumes, &self.state.follows].into_iter().any(|id| id.as_deref() == Some(&earlier.id))
    }

    /// Returns what this run and earlier ones of its playbook owe to handlers, back to the last one that succeeded.
    pub(super) fn owed(&self, state: &StateDir) -> Result<Owed, JournalError> {
        let mut runs = Vec::new();
        for id in state.all_runs()?.into_iter().filter(|id| *id <= self.id) {
            let is_of_playbook = |other: &State| {
                let is_run = other.command == "run" && !other.check;
                is_run && lies(other, &other.playbook) == lies(&self.state, &self.state.playbook)
            };
            if Journal::opening(state, &id).is_ok_and(|opening| is_of_playbook(&opening)) {
                let Ok(read) = Journal::read(state, &id) else { continue };
                if State::of(&read.events).ended == Some(0) && id != self.id {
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
            // Another run does not notify the handlers that the earlier one has left out.
            && there.left_handlers.is_empty()
            && !self.is_less_than(earlier)
            && lies(here, &here.playbook) == lies(there, &left)
            && (of_another || there.hosts.iter().all(|host| here.hosts.contains(host)))
    }

    fn is_settled_by(&self, later: &[Self]) -> bool {
        self.is_done() || later.iter().any(|other| other.goes_on_with(self) || other.did(self))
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

/// Finds the run with this name, or the latest run that continued it.
pub(super) fn named(state: &StateDir, name: &str) -> Result<Meant, JournalError> {
    let mut past = Past::read(state, &state.find(name)?)?;
    // An ID begins with its time, so a run that continued another one has a greater ID.
    for id in state.all_runs()?.iter().rev().filter(|id| **id > past.id.clone()).cloned().collect::<Vec<_>>() {
        if let Ok(later) = Past::read(state, &id)
            && later.goes_on_with(&past)
        {
            past = later;
        }
    }
    Ok(Meant { past, later: Vec::new() })
}

/// Finds the newest run of a playbook with something left to do; if there is none, the newest run.
///
/// A run that was killed before it had recorded its command had done nothing, not even locked a host: it is only selected if there is no
/// other run.
pub(super) fn newest(state: &StateDir) -> Result<Option<Meant>, JournalError> {
    let (mut later, mut unbegun) = (Vec::new(), None);
    for id in state.all_runs()? {
        match Past::read(state, &id) {
            Ok(past) if past.state.command != "run" || past.state.check => {}
            // Another run had the hosts, so this one did nothing.
            Ok(past) if past.state.ended == Some(Fault::Locked.exit_code()) && past.state.recap.is_empty() => {
                unbegun = unbegun.or(Some(past));
            }
            Ok(past) if !past.begun && !Journal::is_being_written(state, &id).unwrap_or(false) => {
                unbegun = unbegun.or(Some(past));
            }
            Ok(past) if past.is_settled_by(&later) => later.push(past),
            Ok(past) => return Ok(Some(Meant { past, later })),
            Err(_) => {}
        }
    }
    let newest = later.into_iter().next().or(unbegun);
    Ok(newest.map(|past| Meant { past, later: Vec::new() }))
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
