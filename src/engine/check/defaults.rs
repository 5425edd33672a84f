//! `module_defaults:`: arguments that tasks get from their play, blocks or themselves if they do not set them.

use std::borrow::Cow;

use crate::inventory::{Entry, Node, NodeValue};
use crate::modules::{Row, setup};
use crate::playbook::{Directives, Task};

/// Returns the task with the arguments that it gets by default. Those that templates give are added to its computed arguments.
pub(crate) fn applied<'t>(task: &'t Task, row: &Row, chain: &[&Directives]) -> Cow<'t, Task> {
    let layers = layers(task, row, chain);
    if layers.is_empty() {
        return Cow::Borrowed(task);
    }
    let mut task = task.clone();
    if task.computed.arguments.is_empty() && layers.iter().all(|layer| layer.as_mapping().is_some()) {
        layers.into_iter().for_each(|layer| fill(&mut task.args, layer, row));
    } else {
        task.computed.arguments.splice(..0, layers.into_iter().rev().cloned());
    }
    Cow::Owned(task)
}

/// Adds those arguments of a mapping that `args` does not have yet, under any of their names.
pub(crate) fn fill(args: &mut Node, more: &Node, row: &Row) {
    let NodeValue::Mapping(own) = &mut args.value else { return };
    let before = own.len();
    for entry in more.as_mapping().unwrap_or_default() {
        if !own.iter().take(before).any(|known| is_same_argument(row, known, entry)) {
            own.push(entry.clone());
        }
    }
}

/// Returns the defaults for a task, by falling precedence: those for its module, then those for its groups. Of the defaults for one module or group,
/// only the innermost count.
fn layers<'c>(task: &Task, row: &Row, chain: &[&'c Directives]) -> Vec<&'c Node> {
    if chain.iter().all(|directives| directives.module_defaults.is_empty()) {
        return Vec::new();
    }
    // The row of Ansible's modules is the same for all of them.
    let mut keys = vec![task.module.as_str(), row.name];
    keys.extend(row.aliases);
    keys.extend((row.name == setup::GATHER.name).then_some(setup::ROW.name));
    let groups = chain.iter().rev().flat_map(|directives| directives.action_groups.iter().rev());
    let groups = groups.filter(|group| group.modules.iter().any(|module| keys.contains(&module.as_str())));
    let groups: Vec<&str> = groups.map(|group| group.key.as_str()).collect();
    let entries = chain.iter().rev().flat_map(|directives| directives.module_defaults.iter().rev());
    let mut layers: Vec<&Node> = Vec::new();
    for key in keys.into_iter().chain(groups) {
        let Some(Entry { value, .. }) = entries.clone().find(|entry| entry.key == key) else { continue };
        if !matches!(value.value, NodeValue::Null) && !layers.iter().any(|known| std::ptr::eq(*known, value)) {
            layers.push(value);
        }
    }
    layers
}

fn is_same_argument(row: &Row, known: &Entry, entry: &Entry) -> bool {
    known.key == entry.key || row.argument(&entry.key).is_some_and(|argument| argument.is_called(&known.key))
}
