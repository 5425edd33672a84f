//! The names of tasks as they are displayed, and those by which another run finds a task or play again.

use crate::engine::run::nodes::as_text;
use crate::engine::run::prepared::Run;
use crate::engine::run::scope::HostScope;
use crate::inventory::Node;
use crate::playbook::{Directives, Play, Task};

/// Returns the task's name after that of its role.
pub(super) fn task_name(task: &Task, scope: &HostScope<'_>) -> String {
    if let Some(role) = task.args.get("name").or_else(|| task.args.get("role")).and_then(Node::as_str)
        && task.module == "include_role"
        && task.name.is_none()
    {
        return format!("{} : {role}", written_module(task));
    }
    let name = own_name(task, scope);
    match scope.role() {
        Some(role) => format!("{} : {name}", role.name),
        None => name,
    }
}

/// Returns the task's own name, or as written if it cannot be rendered.
pub(super) fn own_name(task: &Task, scope: &HostScope<'_>) -> String {
    let Some(node) = &task.name else { return written_module(task) };
    as_text(&scope.render(node).unwrap_or_else(|_| node.to_json()))
}

/// Returns the task's name as written, after that of its role. Unlike its line and its rendered name, that survives corrections and holds no secret.
pub(super) fn task_key(task: &Task, chain: &[&Directives]) -> String {
    let name = task.name.as_ref().map_or_else(|| task.module.clone(), |name| as_text(&name.to_json()));
    match chain.iter().rev().find_map(|directives| directives.role.as_ref()) {
        Some(role) => format!("{} : {name}", role.name),
        None => name,
    }
}

/// Returns the play's name, with a number if earlier plays have that name too.
pub(super) fn play_key(run: &Run, play: &Play) -> String {
    let Some(at) = run.each_play().position(|(other, _)| std::ptr::eq(other, play)) else { return String::new() };
    let names: Vec<&str> = run.plays().iter().take(at + 1).map(|planned| planned.name.as_str()).collect();
    let name = names.last().copied().unwrap_or_default();
    numbered(name, names.iter().filter(|other| **other == name).count())
}

/// Returns the name for the one with this number among several of one name, from 1.
pub(super) fn numbered(name: &str, number: usize) -> String {
    if number > 1 { format!("{name} #{number}") } else { name.to_owned() }
}

/// Returns the name of the task's module as the playbook has it, perhaps with `ansible.builtin.` in front.
pub(super) fn written_module(task: &Task) -> String {
    let place = &task.module_place;
    let written = place.source.text.get(place.start..place.end).unwrap_or_default().trim_matches(['"', '\'']);
    let is_it = written.strip_suffix(task.module.as_str()).is_some_and(|prefix| prefix.starts_with("ansible."))
        // A module of Ansible, whose full name it need not be.
        || (task.module.contains('.') && task.module.ends_with(written));
    if is_it { written.to_owned() } else { task.module.clone() }
}
