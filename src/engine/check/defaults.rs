//! `module_defaults:`: arguments that tasks get from their play, blocks or themselves if they do not set them.

use std::borrow::Cow;

use crate::inventory::{Entry, NodeValue};
use crate::modules::Row;
use crate::playbook::{Directives, Task};

/// Returns the task with the arguments that it gets by default. Those of inner blocks take precedence.
pub(crate) fn applied<'t>(task: &'t Task, row: &Row, chain: &[&Directives]) -> Cow<'t, Task> {
    let defaults: Vec<&Entry> = chain
        .iter()
        .rev()
        .flat_map(|directives| directives.module_defaults.iter())
        .filter(|entry| is_for(entry, task, row))
        .collect();
    if defaults.is_empty() {
        return Cow::Borrowed(task);
    }
    let mut task = task.clone();
    if let NodeValue::Mapping(own) = &mut task.args.value {
        for entry in defaults.iter().filter_map(|module| module.value.as_mapping()).flatten() {
            if !own.iter().any(|known| is_same_argument(row, known, entry)) {
                own.push(entry.clone());
            }
        }
    }
    Cow::Owned(task)
}

fn is_for(entry: &Entry, task: &Task, row: &Row) -> bool {
    // The row of Ansible's modules is the same for all of them.
    [row.name, &task.module].contains(&entry.key.as_str()) || row.aliases.contains(&entry.key.as_str())
}

fn is_same_argument(row: &Row, known: &Entry, entry: &Entry) -> bool {
    known.key == entry.key || row.argument(&entry.key).is_some_and(|argument| argument.is_called(&known.key))
}
