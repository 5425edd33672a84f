//! Tasks that can only fail: they count when they run, since the run may skip them. They fail before anything is done on the host.

use crate::events::Fault;
use crate::inventory::{Node, Place, Problem};
use crate::modules::{Failure, foreign};
use crate::playbook::{Directives, Task};

use super::check;
use super::included::told;
use super::ready::PreparedTask;
use super::walk::texts_of;

/// Returns why the task's module cannot run on any host.
pub(super) fn no_module(task: &Task) -> Option<Problem> {
    let refused = || {
        let why = foreign::refusal(&task.module)?;
        Some(Problem::new(&task.module_place, format!("`{}` is not supported", task.module)).help(why))
    };
    task.missing.clone().or_else(refused)
}

/// Whether a condition or a loop may skip the task; `chain` has the directives that apply to it.
pub(super) fn may_be_skipped(task: &Task, chain: &[&Directives]) -> bool {
    task.is_conditional() || chain.iter().any(|directives| !directives.when.is_empty())
}

impl PreparedTask<'_> {
    /// Checks the task before it does anything: its module and arguments, and the templates that are only rendered when the module has ended.
    pub(super) fn can_succeed(&self) -> Result<(), Failure> {
        let of_arguments = || check::with_defaults(self.task, self.chain).into_iter().next();
        let wrong = no_module(self.task).or_else(of_arguments).or_else(|| self.wrong_afterwards());
        wrong.map_or(Ok(()), |problem| Err(Failure::new(Fault::Failed, told(&problem))))
    }

    fn wrong_afterwards(&self) -> Option<Problem> {
        let Task { changed_when, failed_when, until, loop_control, .. } = self.task;
        let judging = [changed_when, failed_when].into_iter().flatten().chain([until, &loop_control.break_when]);
        let expressions = judging.flatten().map(|one| (one.text.clone(), one.place.clone(), true));
        let mut names = Vec::new();
        let notify = self.chain.iter().flat_map(|directives| &directives.notify);
        notify.for_each(|node: &Node| texts_of(node, &mut names));
        let names = names.into_iter().map(|(text, place)| (text, place, false));
        let run = self.engine.run;
        expressions.chain(names).find_map(|(text, place, bare)| {
            let faults = run.templates.faults(&text, &place, bare, false);
            faults.into_iter().next().or_else(|| run.doubts.iter().find(|doubt| is_about(doubt, &place)).cloned())
        })
    }
}

/// Whether a problem was found in this text, or in a variable that it uses.
fn is_about(problem: &Problem, text: &Place) -> bool {
    let related = problem.related.as_ref().map(|(place, _)| place);
    [Some(&problem.place), related].into_iter().flatten().any(|place| {
        place.source.name == text.source.name && (text.start..=text.end).contains(&place.start) && place.end <= text.end
    })
}
