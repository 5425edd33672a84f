//! Tasks that can only fail. That counts when they run, since the run may skip them.

use crate::inventory::Problem;
use crate::modules::foreign;
use crate::playbook::{Directives, Task};

/// Returns why the task's module cannot run on any host.
pub(super) fn no_module(task: &Task) -> Option<Problem> {
    task.missing.clone().or_else(|| unsupported(task))
}

fn unsupported(task: &Task) -> Option<Problem> {
    let why = foreign::refusal(&task.module)?;
    Some(Problem::new(&task.module_place, format!("`{}` is not supported", task.module)).help(why))
}

/// Whether a condition or a loop may skip the task; `chain` has the directives that apply to it.
pub(super) fn may_be_skipped(task: &Task, chain: &[&Directives]) -> bool {
    task.is_conditional() || chain.iter().any(|directives| !directives.when.is_empty())
}
