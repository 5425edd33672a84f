//! Decides which plays start by gathering facts.

use crate::engine::run::options::Gathering;
use crate::engine::run::prepared::{Planned, Run};
use crate::inventory::Problem;
use crate::modules;
use crate::modules::arguments::{boolean, check_args};
use crate::playbook::{Play, Task};

use super::before_play::BeforePlay;

/// Gives the plays that gather facts their first task. Finds problems with `gather_facts:` and the keywords beside it.
pub(super) fn plan(run: &mut Run) -> Vec<Problem> {
    let known: &Run = run;
    let plays = known.each_play();
    let wanted: Vec<Result<bool, Problem>> = plays.map(|(play, planned)| gathers(known, play, planned)).collect();
    let mut problems = Vec::new();
    for (play, wanted) in run.playbook.plays.iter_mut().zip(wanted) {
        match wanted {
            Ok(true) => {
                play.gathering.begin(&play.place, !play.directives.tags.is_empty());
                problems.extend(play.gathering.task.iter().flat_map(|task| checked(task)));
            }
            Ok(false) => {}
            Err(problem) => problems.push(problem),
        }
    }
    problems
}

/// Returns what is wrong with the arguments of the task.
fn checked(task: &Task) -> Vec<Problem> {
    let Some(row) = modules::find(&task.module) else { return Vec::new() };
    let mut problems = check_args(task, row);
    problems.extend(row.preflight_local.into_iter().flat_map(|check| check(&task.args, std::path::Path::new(""))));
    problems
}

fn gathers(run: &Run, play: &Play, planned: &Planned) -> Result<bool, Problem> {
    let Some(node) = &play.gather_facts else {
        return Ok(run.options.gathering != Gathering::Explicit && play.rolling.is_none());
    };
    let value = run.templates.value(node, &BeforePlay::of(run, play, planned).scope(""))?;
    boolean(&value).ok_or_else(|| Problem::new(&node.place, format!("`gather_facts` must be yes or no, not {value}")))
}
