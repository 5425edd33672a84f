//! `register:` and `_task`: how a task's own conditions, its later items and later tasks see its result.

use std::sync::Arc;

use serde_json::{Map, Value};

use crate::engine::play::outcome::TaskResult;
use crate::engine::play::reserved;
use crate::engine::run::nodes::texts_of;
use crate::engine::run::scope::HostScope;
use crate::events::Fault;
use crate::inventory::{Entry, Node, NodeValue, ScalarStyle};
use crate::modules::Failure;
use crate::modules::conditions::Origins;
use crate::playbook::{Directives, Projection};

use super::PreparedTask;

/// The variable in which a task's templates find its result.
const OWN: &str = "_task";

/// An item of a loop.
#[derive(Clone, Copy)]
pub(crate) struct Item<'i> {
    /// Its variables, which its result has too.
    pub(super) variables: &'i Map<String, Value>,
    /// The results of the items before it.
    pub(super) earlier: &'i [TaskResult],
}

impl PreparedTask<'_> {
    /// Returns whether the templates of the task use `_task`.
    pub(super) fn mentions_own_result(&self) -> bool {
        let task = self.task;
        let mut texts = Vec::new();
        let vars = task.directives.vars.iter().map(|entry| &entry.value);
        vars.chain([&task.args]).chain(&task.loop_control.label).for_each(|node| texts_of(node, &mut texts));
        let judging = task.changed_when.iter().chain(&task.failed_when).flatten();
        let when = self.chain.iter().flat_map(|directives| &directives.when);
        let mut conditions = when.chain(judging).chain(&task.until).chain(&task.loop_control.break_when);
        !task.projections.is_empty()
            || conditions.any(|condition| condition.text.contains(OWN))
            || texts.iter().any(|(text, _)| text.contains(OWN))
    }

    /// Returns the variables plus the latest result, for `until`, `changed_when`, `failed_when`, and the next item of a loop.
    pub(super) fn with_result<'s>(
        &self,
        scope: &HostScope<'s>,
        end: &TaskResult,
        item: Option<Item<'_>>,
    ) -> HostScope<'s> {
        let mut scope = scope.clone();
        let uses_own_result = self.shared().uses_own_result;
        if !uses_own_result && self.task.register.is_none() {
            return scope;
        }
        let mut latest = end.clone();
        latest.result.extend(item.into_iter().flat_map(|item| item.variables.clone()));
        if uses_own_result {
            let mut result = latest.result.clone();
            for key in ["warnings", "deprecations"] {
                result.entry(key).or_insert_with(|| Value::Array(Vec::new()));
            }
            let all = item.map(|item| TaskResult::of_items([item.earlier, std::slice::from_ref(&latest)].concat()));
            scope.local.insert(OWN.to_owned(), own(&result, all.as_ref().map(|all| &all.result), &result));
            let projected = self.projected(&scope);
            scope.local.extend(projected.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value.ok()?))));
        }
        scope.local.extend(self.task.register.clone().map(|name| (name, Value::Object(latest.result))));
        scope
    }

    /// Sets the variables that the task registers. It fails if one of them cannot be evaluated.
    pub(super) fn register(&self, scope: &HostScope<'_>, end: &mut TaskResult) {
        if let Some(name) = &self.task.register {
            self.set(scope.host, name, &Value::Object(end.result.clone()));
        }
        if self.task.projections.is_empty() {
            return;
        }
        let is_loop = self.task.r#loop.is_some();
        let last =
            end.result.get("results").and_then(|items| items.as_array()?.last()?.as_object()).filter(|_| is_loop);
        let mut scope = scope.clone();
        scope.local.extend(last.into_iter().flat_map(loop_variables));
        let all = Some(&end.result).filter(|_| is_loop);
        scope.local.insert(OWN.to_owned(), own(last.unwrap_or(&end.result), all, &end.result));
        for (name, value) in self.projected(&scope) {
            match value {
                Ok(value) => self.set(scope.host, name, &value),
                Err(_) if end.fault.is_some() => {}
                Err(failure) => {
                    end.result.shift_remove("skipped");
                    end.result.insert("msg".to_owned(), format!("cannot register `{name}`: {}", failure.msg).into());
                    end.fail(Fault::Failed);
                }
            }
        }
    }

    fn set(&self, host: &str, name: &str, value: &Value) {
        reserved::check(self.engine, name, &self.task.place);
        self.share(host, |host| {
            self.engine.store.set(host, name, value.clone());
            self.note_origin(host, name, None);
        });
    }

    /// Notes that a variable is made from the items of the task's loop, and from this value.
    pub(super) fn note_origin(&self, host: &str, name: &str, value: Option<&Node>) {
        let nodes = self.shared().items.clone().into_iter().chain(value.cloned().map(Arc::new));
        self.engine.kept.of::<Origins>().note(host, name, nodes.collect());
    }

    /// Evaluates the variables of a `register:` that is a mapping. They may use each other, in any order.
    fn projected(&self, scope: &HostScope<'_>) -> Vec<(&str, Result<Value, Failure>)> {
        let own =
            Directives { params: self.task.projections.iter().map(as_variable).collect(), ..Directives::default() };
        let chain = [scope.chain, &[&own]].concat();
        let mut scope = HostScope { chain: &chain, ..scope.clone() };
        scope.local.retain(|name, _| !self.task.registered().any(|registered| registered == name));
        let values = own.params.iter().map(|entry| scope.render(&entry.value));
        self.task.projections.iter().map(|projection| projection.name.as_str()).zip(values).collect()
    }
}

/// Returns the value of `_task`.
fn own(latest: &Map<String, Value>, of_loop: Option<&Map<String, Value>>, registered: &Map<String, Value>) -> Value {
    let parts = [("result", Some(latest)), ("loop_result", of_loop), ("polymorphic_result", Some(registered))];
    parts.into_iter().filter_map(|(name, result)| Some((name, Value::Object(result?.clone())))).collect()
}

/// Returns the variables of an item, from its result.
fn loop_variables(result: &Map<String, Value>) -> Map<String, Value> {
    let fixed = ["ansible_loop_var", "ansible_index_var", "ansible_loop"];
    let named = fixed.into_iter().filter_map(|key| result.get(key)?.as_str());
    fixed.into_iter().chain(named).filter_map(|key| Some((key.to_owned(), result.get(key)?.clone()))).collect()
}

fn as_variable(projection: &Projection) -> Entry {
    let place = &projection.expression.place;
    let template = NodeValue::String(format!("{{{{ {} }}}}", projection.expression.text), ScalarStyle::Quoted);
    Entry { key: projection.name.clone(), key_place: place.clone(), value: Node::new(place, template) }
}
