//! `ansible_failed_task` and `ansible_failed_result`: what a `rescue` learns about the failure.

use serde_json::{Map, Value, json};

use crate::engine::play::naming::{own_name, written_module};
use crate::engine::play::outcome::TaskResult;
use crate::engine::run::nodes::Pick;
use crate::engine::run::scope::HostScope;
use crate::inventory::{MASK, Node};
use crate::playbook::Expression;

use super::{FLAGS, PreparedTask};

/// The keywords that are off unless they are set, besides [`FLAGS`].
const SWITCHES: [(&str, Pick); 2] =
    [("no_log", |d| d.no_log.as_ref()), ("any_errors_fatal", |d| d.any_errors_fatal.as_ref())];

/// The keywords that are null unless they are set.
const OPTIONAL: [(&str, Pick); 11] = [
    ("become_exe", |d| d.become_exe.as_ref()),
    ("become_flags", |d| d.become_flags.as_ref()),
    ("become_method", |d| d.become_method.as_ref()),
    ("become_user", |d| d.become_user.as_ref()),
    ("delegate_facts", |d| d.delegate_facts.as_ref()),
    ("delegate_to", |d| d.delegate_to.as_ref()),
    ("port", |d| d.port.as_ref()),
    ("remote_user", |d| d.remote_user.as_ref()),
    ("run_once", |d| d.run_once.as_ref()),
    ("throttle", |d| d.throttle.as_ref()),
    ("timeout", |d| d.timeout.as_ref()),
];

impl PreparedTask<'_> {
    /// Sets the two variables for the host. As in Ansible, it has them for the rest of the run.
    pub(super) fn keep_for_rescue(&self, scope: &HostScope<'_>, end: &mut TaskResult) {
        let mut task = self.keywords(scope);
        // Playbooks print this variable, so it has no values of a task with `no_log`.
        let (mut args, mut vars) = (Map::new(), Map::new());
        if !end.hidden {
            let written = || self.written.to_json().as_object().cloned().unwrap_or_default();
            args = self.without_secrets(end.arguments.take().unwrap_or_else(written));
            vars.extend(self.task.directives.vars.iter().map(|entry| (entry.key.clone(), entry.value.to_json())));
        }
        task.extend([("args".to_owned(), args.into()), ("vars".to_owned(), vars.into())]);
        self.engine.store.set(scope.host, "ansible_failed_task", Value::Object(task));
        self.engine.store.set(scope.host, "ansible_failed_result", Value::Object(end.result.clone()));
    }

    /// Returns the task's name, its module and its keywords, with those that it inherits.
    fn keywords(&self, scope: &HostScope<'_>) -> Map<String, Value> {
        let task = self.task;
        let tags: Vec<&String> = self.chain.iter().rev().flat_map(|directives| &directives.tags).collect();
        let own = [
            ("name", task.name.as_ref().map(|_| own_name(task, scope)).unwrap_or_default().into()),
            ("action", written_module(task).into()),
            ("tags", json!(tags)),
            ("when", texts(self.chain.iter().flat_map(|directives| &directives.when))),
            ("changed_when", texts(task.changed_when.iter().flatten())),
            ("failed_when", texts(task.failed_when.iter().flatten())),
            ("until", texts(&task.until)),
            ("notify", self.notifies(scope).ok().filter(|names| !names.is_empty()).into()),
            ("retries", task.retries.as_ref().map(Node::to_json).into()),
            ("loop_with", task.lookup.as_deref().or(task.with_items.then_some("items")).into()),
        ];
        let switches =
            FLAGS.into_iter().chain(SWITCHES).map(|(name, pick)| (name, self.flag(scope, name, pick).ok().into()));
        let optional = OPTIONAL.map(|(name, pick)| (name, self.keyword(scope, pick).ok().flatten().into()));
        own.into_iter().chain(switches).chain(optional).map(|(name, value)| (name.to_owned(), value)).collect()
    }

    /// Masks the arguments that the module never shows.
    fn without_secrets(&self, mut args: Map<String, Value>) -> Map<String, Value> {
        let secret = self.row.arguments.iter().filter(|argument| argument.secret);
        for name in secret.flat_map(|argument| argument.aliases.iter().chain([&argument.name])) {
            if let Some(value) = args.get_mut(*name) {
                *value = MASK.into();
            }
        }
        args
    }
}

fn texts<'e>(conditions: impl IntoIterator<Item = &'e Expression>) -> Value {
    conditions.into_iter().map(|condition| condition.text.as_str()).collect()
}
