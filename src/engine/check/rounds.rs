//! Static check of `rounds:`.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::engine::run::nodes::texts_of;
use crate::engine::run::prepared::{Planned, Run};
use crate::engine::run::scope::HostScope;
use crate::inventory::{Node, Problem};
use crate::playbook::{Play, Scope as _, Variable};

use super::before_play::BeforePlay;
use super::set_by_tasks::SetByTasks;

/// Finds values that are not lists and depend on no task or fact. Text from `-e` is the likely cause.
pub(super) fn on_paper(run: &Run) -> Vec<Problem> {
    run.each_play().filter_map(|(play, planned)| in_play(run, play, planned)).collect()
}

fn in_play(run: &Run, play: &Play, planned: &Planned) -> Option<Problem> {
    let node = play.rolling.as_ref()?.rounds.as_ref()?;
    let before = BeforePlay::of(run, play, planned);
    let scope = before.scope(planned.hosts.first()?);
    if depends_on(run, node, &scope, &SetByTasks::of(run)) {
        return None;
    }
    // A value that cannot be rendered is reported by the other checks, or when the play starts.
    let value = run.templates.value(node, &scope).ok()?;
    let problem = Problem::new(&node.place, no_list(&value));
    match value {
        Value::Array(_) => None,
        Value::String(_) => Some(problem.help("`-e` takes a list as YAML or JSON")),
        _ => Some(problem),
    }
}

/// Whether a value depends on one of the names in `late`, directly or through the variables that it uses.
fn depends_on(run: &Run, node: &Node, scope: &HostScope<'_>, late: &SetByTasks) -> bool {
    let mut open = vec![node.clone()];
    let mut seen = BTreeSet::new();
    while let Some(node) = open.pop() {
        let mut texts = Vec::new();
        texts_of(&node, &mut texts);
        for name in texts.iter().flat_map(|(text, _)| run.templates.undeclared(text, false)) {
            // `hostvars` may lead to any variable.
            if late.contains(&name) || name == "hostvars" {
                return true;
            }
            if seen.insert(name.clone())
                && let Some(Variable::Source(node)) = scope.get(&name)
            {
                open.push(node);
            }
        }
    }
    false
}

/// The message for `rounds:` that is not a list.
pub(crate) fn no_list(value: &Value) -> String {
    format!("`rounds` must be a list, not {value}")
}
