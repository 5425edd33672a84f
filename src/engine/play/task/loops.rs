//! `loop:` and `with_items:`: run a task once for each item, one after the other.

use serde_json::{Map, Value, json};

use crate::engine::play::outcome::TaskResult;
use crate::engine::run::halt::{Halt, halts};
use crate::engine::run::scope::HostScope;
use crate::events::{Fault, Kind, Status};
use crate::inventory::Node;
use crate::modules::Failure;
use crate::modules::conditions::as_registered;
use crate::modules::set_fact::check_names;
use crate::playbook::LoopControl;
use crate::playbook::template::text_of;

use super::register::Item;
use super::{PreparedTask, not_converted, yes_or_no};

/// The variable that `extended: true` adds.
const EXTENDED: &str = "ansible_loop";

impl PreparedTask<'_> {
    /// Runs the task for each item.
    pub(super) async fn each(&self, scope: &HostScope<'_>, items: &Node) -> Result<TaskResult, Halt> {
        let mut end = match self.items(scope, items) {
            Ok(items) if items.is_empty() => TaskResult::no_items(),
            Ok(items) => match self.control(scope) {
                Ok(control) => return self.each_of(scope, &items, &control).await,
                Err(failure) => TaskResult::from_answer(Err(failure)),
            },
            Err(end) => *end,
        };
        self.hide(scope, &mut end);
        Ok(end)
    }

    async fn each_of(&self, scope: &HostScope<'_>, items: &[Value], control: &LoopControl) -> Result<TaskResult, Halt> {
        let name = control.loop_var.as_deref().unwrap_or("item");
        self.note_origin(scope.host, name, None);
        let mut ends: Vec<TaskResult> = Vec::with_capacity(items.len());
        for (index, value) in items.iter().enumerate() {
            if index > 0 {
                self.pause(scope).await;
                if let Err(halt) = self.engine.goes_on_with(scope.host) {
                    return Ok(TaskResult::of_items(ends).cut_short(halt.fault, &halt.reason(), index, items.len()));
                }
            }
            let variables = variables(control, items, index);
            let item = Item { variables: &variables, earlier: &ends };
            let scope = self.scope_of(scope, item);
            let mut end = self.one(&scope, Some(item)).await;
            end.ignoring = (end.status != Status::Skipped).then(|| self.ignoring(&scope));
            let is_last = self.breaks(&scope, item, &mut end) || self.ends_loop(&end);
            let label = self.label(&scope, item, &mut end).unwrap_or_else(|| value.clone());
            for (key, value) in variables {
                if key == EXTENDED { end.add_unshown(&key, value) } else { drop(end.result.insert(key, value)) }
            }
            self.report_item(&scope, &end, label)?;
            ends.push(end);
            if is_last {
                break;
            }
        }
        Ok(TaskResult::of_items(ends))
    }

    /// Returns `loop_control` with the templates in its names and switches rendered.
    fn control(&self, scope: &HostScope<'_>) -> Result<LoopControl, Failure> {
        let mut control = self.task.loop_control.clone();
        // A pause that cannot be rendered yet may depend on the item.
        let pause = Self::own_keyword(scope, control.pause.as_ref()).ok().flatten();
        if let Some(pause) = pause.filter(|pause| Self::seconds(pause).is_none()) {
            let failure = Failure::new(Fault::Failed, format!("`pause` must be a number of seconds, not {pause}"));
            return Err(failure.registered_as(not_converted("pause", &pause, "float")));
        }
        for entry in std::mem::take(&mut control.templates) {
            let Some(value) = Self::own_keyword(scope, Some(&entry.value))? else { continue };
            let keyword = entry.key.as_str();
            match keyword {
                "loop_var" => control.loop_var = Some(variable_name(keyword, &value)?),
                "index_var" => control.index_var = Some(variable_name(keyword, &value)?),
                "extended" => control.extended = switch(keyword, &value)?,
                _ => control.extended_allitems = Some(switch(keyword, &value)?),
            }
        }
        Ok(control)
    }

    /// Returns the variables that an item sees: its own, and the result of the item before it under the registered name.
    fn scope_of<'s>(&self, scope: &HostScope<'s>, item: Item<'_>) -> HostScope<'s> {
        let mut scope = scope.clone();
        scope.local.extend(item.variables.clone());
        // An include passes these variables on to its tasks.
        let Some((last, earlier)) = item.earlier.split_last().filter(|_| self.task.include.is_none()) else {
            return scope;
        };
        let mut scope = self.with_result(&scope, last, Some(Item { variables: &Map::new(), earlier }));
        scope.local.extend(item.variables.clone());
        scope
    }

    /// Applies `break_when`, and returns whether the loop ends after this item. The item fails if that cannot be evaluated.
    fn breaks(&self, scope: &HostScope<'_>, item: Item<'_>, end: &mut TaskResult) -> bool {
        let conditions = &self.task.loop_control.break_when;
        if conditions.is_empty() || end.fault.is_some_and(halts) {
            return false;
        }
        match self.holds(conditions, &self.with_result(scope, end, Some(item))) {
            Ok(breaks) => {
                end.add_unshown("break_when_result", Value::from(breaks));
                breaks
            }
            Err(_) if end.status == Status::Unreachable => true,
            Err(problem) => {
                end.suppress_failure("break_when");
                end.add_unshown("break_when_result", Value::from(as_registered(&problem.message)));
                end.show_as(problem.to_string());
                end.fail(end.fault.unwrap_or(Fault::Failed));
                true
            }
        }
    }

    /// Whether no further item is started after one that has ended like this. An unreachable delegate says nothing about the next one.
    fn ends_loop(&self, end: &TaskResult) -> bool {
        let goes_on = !self.strict && (end.delegated_to.is_some() || end.ignoring.is_some_and(|own| own.unreachable));
        end.fault.is_some_and(halts) || (end.status == Status::Unreachable && !goes_on)
    }

    /// Returns the rendered `label`, if there is one. If it cannot be rendered, the result gets a warning.
    fn label(&self, scope: &HostScope<'_>, item: Item<'_>, end: &mut TaskResult) -> Option<Value> {
        let node = self.task.loop_control.label.as_ref()?;
        let label = self.with_result(scope, end, Some(item)).render(node);
        label.map_err(|failure| end.add_unshown("warnings", json!([as_registered(&failure.msg)]))).ok()
    }

    /// Returns the items, or the task's result if there are none to be had.
    fn items(&self, scope: &HostScope<'_>, node: &Node) -> Result<Vec<Value>, Box<TaskResult>> {
        let value = if self.task.lookup.as_deref() == Some("first_found") {
            // The name of a file that uses an undefined variable is left out.
            let terms = self.engine.run.templates.defined_parts(node, scope);
            terms.map_err(|problem| Failure::new(Fault::Failed, problem.to_string()))
        } else {
            scope.render(node)
        };
        let value = value.map_err(|failure| self.without_items(scope, failure.msg))?;
        if let Some(lookup) = &self.task.lookup {
            let terms = if let Value::Array(terms) = value { terms } else { vec![value] };
            let found = self.engine.run.templates.lookup(lookup, &terms, &Map::new(), scope);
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
            _ => TaskResult::from_answer(Err(Failure::new(Fault::Failed, msg).unjudged())),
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

    fn report_item(&self, scope: &HostScope<'_>, end: &TaskResult, label: Value) -> Result<(), Halt> {
        let reported = self.engine.emit(Kind::ItemEnded {
            host: scope.host.to_owned(),
            item: if end.hidden { Value::from("(censored)") } else { label },
            status: if self.ignores(scope, end) { Status::Ignored } else { end.status },
            changed: end.changed(),
            result: end.shown(),
        });
        reported.map_err(|halt| end.unwritten(scope.host, halt))
    }
}

/// Returns the variables of the item with this index.
fn variables(control: &LoopControl, items: &[Value], index: usize) -> Map<String, Value> {
    let name = control.loop_var.as_deref().unwrap_or("item");
    let mut variables = Map::new();
    variables.insert("ansible_loop_var".to_owned(), Value::from(name));
    variables.insert(name.to_owned(), items.get(index).cloned().unwrap_or_default());
    if let Some(index_var) = &control.index_var {
        variables.insert("ansible_index_var".to_owned(), Value::from(index_var.as_str()));
        variables.insert(index_var.clone(), Value::from(index));
    }
    if control.extended {
        variables.insert(EXTENDED.to_owned(), extended(items, index, control.extended_allitems.unwrap_or(true)));
    }
    variables
}

/// Reads the rendered value of `loop_var` or `index_var`.
fn variable_name(keyword: &str, value: &Value) -> Result<String, Failure> {
    let name = text_of(value);
    match check_names(keyword, [&name]) {
        Ok(()) => Ok(name),
        Err(failure) => Err(failure.registered_as(format!("Invalid '{keyword}': Invalid variable name '{name}'."))),
    }
}

/// Reads the rendered value of `extended` or `extended_allitems`.
fn switch(keyword: &str, value: &Value) -> Result<bool, Failure> {
    yes_or_no(keyword, value).map_err(|failure| failure.registered_as(not_converted(keyword, value, "bool")))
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
