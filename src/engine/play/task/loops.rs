//! `loop:` and `with_items:`: run a task once for each item, one after the other.

use serde_json::{Map, Value, json};

use crate::engine::play::outcome::TaskResult;
use crate::engine::run::halt::{Halt, halts};
use crate::engine::run::scope::HostScope;
use crate::events::{Fault, Kind, Status};
use crate::inventory::Node;
use crate::modules::Failure;

use super::PreparedTask;

impl PreparedTask<'_> {
    /// Runs the task for each item.
    pub(super) async fn each(&self, scope: &HostScope<'_>, items: &Node, secret: bool) -> Result<TaskResult, Halt> {
        let items = match self.items(scope, items) {
            Ok(items) => items,
            Err(end) => return Ok(*end),
        };
        if items.is_empty() {
            return Ok(TaskResult::no_items());
        }
        let control = &self.task.loop_control;
        let name = control.loop_var.as_deref().unwrap_or("item");
        let mut ends = Vec::with_capacity(items.len());
        for (index, item) in items.iter().enumerate() {
            if index > 0 {
                self.pause(scope).await;
                if let Err(halt) = self.engine.goes_on_with(scope.host) {
                    return Ok(TaskResult::of_items(ends).cut_short(halt.fault, &halt.reason(), index, items.len()));
                }
            }
            let mut scope = scope.clone();
            scope.local.insert(name.to_owned(), item.clone());
            if let Some(index_var) = &control.index_var {
                scope.local.insert(index_var.clone(), Value::from(index));
            }
            if control.extended {
                let all = control.extended_allitems.unwrap_or(true);
                scope.local.insert("ansible_loop".to_owned(), extended(&items, index, all));
            }
            let mut end = self.one(&scope).await;
            end.result.insert("ansible_loop_var".to_owned(), Value::from(name));
            end.result.insert(name.to_owned(), item.clone());
            if let Some(index_var) = &control.index_var {
                end.result.insert("ansible_index_var".to_owned(), Value::from(index_var.as_str()));
                end.result.insert(index_var.clone(), Value::from(index));
            }
            end.hidden = secret;
            let last = self.report_item(&scope, &end, item)?;
            let status = end.status;
            let enough = match self.is_enough(&scope, &end) {
                Ok(enough) => enough,
                Err(failure) => {
                    ends.push(TaskResult::from_answer(Err(failure)));
                    break;
                }
            };
            ends.push(end);
            if last || enough || status == Status::Unreachable {
                break;
            }
        }
        Ok(TaskResult::of_items(ends))
    }

    /// Whether `break_when` ends the loop after this item.
    fn is_enough(&self, scope: &HostScope<'_>, end: &TaskResult) -> Result<bool, Failure> {
        let conditions = &self.task.loop_control.break_when;
        Ok(!conditions.is_empty() && self.holds(conditions, &self.with_result(scope, end))?)
    }

    /// Returns the items, or the task's result if there are none to be had.
    fn items(&self, scope: &HostScope<'_>, node: &Node) -> Result<Vec<Value>, Box<TaskResult>> {
        let value = scope.render(node).map_err(|failure| self.without_items(scope, failure.msg))?;
        if let Some(lookup) = &self.task.lookup {
            let terms = if let Value::Array(terms) = value { terms } else { vec![value] };
            // Roles keep the files of these modules in folders of their own.
            let folder = match self.task.module.as_str() {
                "include_vars" => Some("vars"),
                "template" => Some("templates"),
                _ => None,
            };
            let folder = folder.filter(|_| lookup == "first_found");
            let options: Map<String, Value> =
                folder.map(|name| ("_subdir".to_owned(), Value::from(name))).into_iter().collect();
            let found = self.engine.run.templates.lookup(lookup, &terms, &options, scope);
            return found.map_err(|why| self.without_items(scope, format!("with_{lookup}: {why}")));
        }
        match value {
            Value::Array(items) if self.task.with_items => Ok(items.into_iter().flat_map(flat).collect()),
            Value::Array(items) => Ok(items),
            other if self.task.with_items => Ok(flat(other)),
            other => Err(self.without_items(scope, format!("`loop` must be a list, not {other}"))),
        }
    }

    /// Returns the result of a task whose items cannot be found.
    fn without_items(&self, scope: &HostScope<'_>, msg: String) -> Box<TaskResult> {
        // `when` may skip the task, and then its loop does not matter.
        Box::new(match self.skipped(scope) {
            Ok(Some(skipped)) => skipped,
            _ => TaskResult::failure(Fault::Failed, msg),
        })
    }

    async fn pause(&self, scope: &HostScope<'_>) {
        let Some(node) = &self.task.loop_control.pause else { return };
        let pause = scope.render(node).ok().and_then(|value| Self::seconds(&value));
        if let Some(pause) = pause {
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                () = self.engine.interrupt.stopping() => {}
            }
        }
    }

    /// Reports how an item ended. Returns whether the loop must end with it.
    fn report_item(&self, scope: &HostScope<'_>, end: &TaskResult, item: &Value) -> Result<bool, Halt> {
        let label = match &self.task.loop_control.label {
            Some(node) => scope.render(node).unwrap_or_else(|_| item.clone()),
            None => item.clone(),
        };
        let reported = self.engine.emit(Kind::ItemEnded {
            host: scope.host.to_owned(),
            item: if end.hidden { Value::from("(censored)") } else { label },
            status: if self.ignores(scope, end) { Status::Ignored } else { end.status },
            changed: end.changed(),
            result: end.shown(),
        });
        reported.map_err(|halt| end.unwritten(scope.host, halt))?;
        Ok(end.fault.is_some_and(halts))
    }
}

fn flat(value: Value) -> Vec<Value> {
    match value {
        Value::Array(items) => items,
        other => vec![other],
    }
}

/// `ansible_loop`, for `loop_control: {extended: true}`.
fn extended(items: &[Value], index: usize, all: bool) -> Value {
    let length = items.len();
    let mut map: Map<String, Value> = Map::new();
    if all {
        map.insert("allitems".to_owned(), Value::Array(items.to_vec()));
    }
    map.insert("index".to_owned(), json!(index + 1));
    map.insert("index0".to_owned(), json!(index));
    map.insert("first".to_owned(), json!(index == 0));
    map.insert("last".to_owned(), json!(index + 1 == length));
    map.insert("length".to_owned(), json!(length));
    map.insert("revindex".to_owned(), json!(length - index));
    map.insert("revindex0".to_owned(), json!(length - index - 1));
    if let Some(item) = index.checked_sub(1).and_then(|before| items.get(before)) {
        map.insert("previtem".to_owned(), item.clone());
    }
    if let Some(item) = items.get(index + 1) {
        map.insert("nextitem".to_owned(), item.clone());
    }
    Value::Object(map)
}
