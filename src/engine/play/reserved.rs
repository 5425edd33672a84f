//! Warns of variables that are named like a keyword or a function of templates, as Ansible does when a task sees them.

use crate::engine::live::context::Engine;
use crate::engine::run::scope::HostScope;
use crate::inventory::{Entry, Place};
use crate::playbook::{Scope as _, Variable};

/// The reserved names of ansible-core 2.22, sorted.
const NAMES: &[&str] = &[
    "action",
    "always",
    "any_errors_fatal",
    "args",
    "async",
    "async_val",
    "become",
    "become_exe",
    "become_flags",
    "become_method",
    "become_user",
    "block",
    "changed_when",
    "check_mode",
    "collections",
    "connection",
    "cycler",
    "debugger",
    "delay",
    "delegate_facts",
    "delegate_to",
    "dict",
    "diff",
    "environment",
    "fact_path",
    "failed_when",
    "force_handlers",
    "gather_facts",
    "gather_timeout",
    "handlers",
    "hosts",
    "ignore_errors",
    "ignore_unreachable",
    "joiner",
    "lipsum",
    "local_action",
    "lookup",
    "loop",
    "loop_control",
    "loop_with",
    "max_fail_percentage",
    "module_defaults",
    "name",
    "namespace",
    "no_log",
    "notify",
    "now",
    "omit",
    "order",
    "poll",
    "port",
    "post_tasks",
    "pre_tasks",
    "q",
    "query",
    "range",
    "register",
    "remote_user",
    "rescue",
    "retries",
    "roles",
    "run_once",
    "serial",
    "strategy",
    "tags",
    "tasks",
    "throttle",
    "timeout",
    "undef",
    "until",
    "validate_argspec",
    "vars_files",
    "vars_prompt",
    "when",
    "with_",
];

/// Checks the variables of a host at the start of a play: those of the inventory, the play, its roles and the command line.
pub(super) fn check_scope(engine: &Engine<'_>, scope: &HostScope<'_>) {
    for name in scope.names_that(is_reserved) {
        // What a task has set was checked then.
        if let Some(Variable::Source(node)) = scope.get(&name) {
            check(engine, &name, &node.place);
        }
    }
}

pub(super) fn check_entries(engine: &Engine<'_>, entries: &[Entry]) {
    entries.iter().for_each(|entry| check(engine, &entry.key, &entry.value.place));
}

/// Checks a variable that is defined at `place`.
pub(super) fn check(engine: &Engine<'_>, name: &str, place: &Place) {
    if is_reserved(name) {
        engine.warn_once(format!("{place}: the variable `{name}` has a name that Ansible reserves; rename it"));
    }
}

fn is_reserved(name: &str) -> bool {
    NAMES.binary_search(&name).is_ok()
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_names_are_sorted() {
        assert!(super::NAMES.is_sorted());
    }
}
