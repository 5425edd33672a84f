//! Problems in the input: how they are collected, and their hints.

use std::collections::HashSet;

use crate::inventory::{Place, Problem, nearest};
use crate::playbook::Task;

/// What the static checks have found.
#[derive(Default)]
pub(crate) struct Findings {
    /// What ends the run before it starts.
    pub(crate) problems: Vec<Problem>,
    /// What only counts if a task runs that may be skipped.
    pub(crate) doubts: Vec<Problem>,
}

impl Findings {
    pub(crate) fn add(&mut self, is_optional: bool, found: impl IntoIterator<Item = Problem>) {
        if is_optional { &mut self.doubts } else { &mut self.problems }.extend(found);
    }

    /// Returns the places of everything found so far.
    pub(crate) fn places(&self) -> HashSet<String> {
        self.problems.iter().chain(&self.doubts).map(|problem| problem.place.to_string()).collect()
    }

    pub(super) fn append(&mut self, other: Self) {
        self.problems.extend(other.problems);
        self.doubts.extend(other.doubts);
    }

    /// Keeps only the first of findings with the same place and message.
    pub(super) fn remove_repeated(&mut self) {
        let mut seen = HashSet::new();
        self.problems.retain(|problem| seen.insert(problem.to_string()));
        self.doubts.retain(|doubt| seen.insert(doubt.to_string()));
    }
}

/// Returns a line of help with the known name that is nearest to a misspelt one.
pub(super) fn did_you_mean<'k>(name: &str, known: impl IntoIterator<Item = &'k str>) -> Option<String> {
    nearest(name, known).map(|near| format!("did you mean `{near}`?"))
}

/// Returns a problem as a task reports it.
pub(crate) fn with_help(problem: &Problem) -> String {
    problem.help.as_ref().map_or_else(|| problem.to_string(), |help| format!("{problem} ({help})"))
}

/// Returns the problem with a keyword that a task's module does not allow.
pub(super) fn not_allowed(task: &Task, place: &Place, keyword: &str, why: &str) -> Problem {
    let message = format!("`{keyword}` is not allowed on `{}`", task.module);
    Problem::new(place, message).help(why).related(&task.module_place, "called here")
}
