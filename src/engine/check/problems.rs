//! Problems in the input: how they are collected, and their hints.

use std::collections::HashSet;

use crate::inventory::{Place, Problem, nearest};
use crate::playbook::Task;

/// What a finding means for the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    /// It may never matter.
    Caution,
    /// Its task fails if it runs.
    Doubt,
    /// It ends the run before it starts.
    Refusal,
}

/// What the static checks have found.
#[derive(Default)]
pub(crate) struct Findings {
    pub(crate) problems: Vec<Problem>,
    pub(crate) doubts: Vec<Problem>,
    pub(crate) cautions: Vec<Problem>,
}

impl Findings {
    pub(crate) fn add(&mut self, weight: Weight, found: impl IntoIterator<Item = Problem>) {
        match weight {
            Weight::Caution => self.cautions.extend(found),
            Weight::Doubt => self.doubts.extend(found),
            Weight::Refusal => self.problems.extend(found),
        }
    }

    /// Adds problems of one weight, which is only determined if there are any.
    pub(super) fn weighed(&mut self, found: impl IntoIterator<Item = Problem>, weigh: impl FnOnce() -> Weight) {
        let mut found = found.into_iter().peekable();
        if found.peek().is_some() {
            self.add(weigh(), found);
        }
    }

    /// Returns the places of everything of at least this weight.
    pub(crate) fn places(&self, weight: Weight) -> HashSet<String> {
        let all = [(Weight::Caution, &self.cautions), (Weight::Doubt, &self.doubts), (Weight::Refusal, &self.problems)];
        let enough = all.into_iter().filter(|(own, _)| *own >= weight).flat_map(|(_, found)| found);
        enough.map(|problem| problem.place.to_string()).collect()
    }

    pub(super) fn append(&mut self, other: Self) {
        self.problems.extend(other.problems);
        self.doubts.extend(other.doubts);
        self.cautions.extend(other.cautions);
    }

    /// Keeps only the first of findings with the same place and message, and no caution about the place of a doubt.
    pub(super) fn remove_repeated(&mut self) {
        let mut seen = HashSet::new();
        for found in [&mut self.problems, &mut self.doubts, &mut self.cautions] {
            found.retain(|problem| seen.insert(problem.to_string()));
        }
        let graver = self.places(Weight::Doubt);
        self.cautions.retain(|caution| !graver.contains(&caution.place.to_string()));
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
