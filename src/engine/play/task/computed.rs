//! Tasks whose module or arguments come from templates. For each host and item they become a plain task, for which all rules hold again.

use std::borrow::Cow;
use std::sync::OnceLock;

use parking_lot::Mutex;
use serde_json::Value;

use crate::engine::check::{defaults, must_succeed, turns};
use crate::engine::run::nodes::placed;
use crate::engine::run::scope::HostScope;
use crate::inventory::{Node, NodeValue, Problem};
use crate::modules::arguments::{is_template, written};
use crate::modules::{self, Failure, NeedsTurn, Row};
use crate::playbook::{Parser, Search, Task};

use super::{PreparedTask, failure_for};

/// Modules for which the engine does more than call them. It must know them when it plans the play.
const PLANNED: [&str; 6] = ["add_host", "group_by", "include_role", "include_tasks", "include_vars", "meta"];

/// A task with the module and the arguments that its templates have given.
pub(super) struct Plain {
    task: Task,
    row: &'static Row,
}

impl PreparedTask<'_> {
    /// Returns the task as it is on this host; `None` if its module and the names of its arguments are written out.
    pub(super) fn plain(&self, scope: &HostScope<'_>) -> Result<Option<Box<Plain>>, Failure> {
        let (mut task, row) = match &self.task.computed.module {
            Some(template) => self.with_module(scope, template)?,
            None if self.with_defaults.computed.arguments.is_empty() => return Ok(None),
            None => (Task::clone(&self.with_defaults), self.row),
        };
        for layer in std::mem::take(&mut task.computed.arguments).iter().rev() {
            defaults::fill(&mut task.args, &self.arguments_in(scope, layer)?, row);
        }
        let mut problems = turns::one(self.written_play, &task, self.chain, None);
        problems.extend(must_succeed::one(&task, self.chain));
        problems.first().map_or_else(|| Ok(Some(Box::new(Plain { task, row }))), |problem| Err(failure_for(problem)))
    }

    /// Returns this task with another module and other arguments.
    pub(super) fn as_plain<'p>(&'p self, plain: &'p Plain) -> Box<PreparedTask<'p>> {
        let Plain { task, row } = plain;
        Box::new(PreparedTask {
            task,
            row,
            with_defaults: Cow::Borrowed(task),
            written: written(task, row),
            name: self.name.clone(),
            handler: self.handler.clone(),
            inherited: self.inherited.clone(),
            jobs: Mutex::default(),
            shared: OnceLock::new(),
            ..*self
        })
    }

    /// Returns the task with the module that the template names, and with the defaults for that module.
    fn with_module(&self, scope: &HostScope<'_>, template: &Node) -> Result<(Task, &'static Row), Failure> {
        let wrong = |message: String| failure_for(&Problem::new(&template.place, message));
        let name = match scope.render(template).map_err(Failure::unjudged)? {
            Value::String(name) => name,
            other => return Err(wrong(format!("the name of a module must be text, not {other}"))),
        };
        let search = Search { names: self.written_play.collections.clone(), ..self.engine.run.options.search.clone() };
        let parser = Parser { vocabulary: &modules::vocabulary(), search: &search };
        let task = parser.calling(self.task, name.trim(), scope.role()).map_err(|problem| failure_for(&problem))?;
        // The locks and the guard of a play depend on the modules that work on a cluster.
        let is_open = |row: &&Row| {
            row.system.is_none()
                && row.lock.is_none()
                && row.needs_turn == NeedsTurn::Never
                && !PLANNED.contains(&row.name)
        };
        let Some(row) = modules::find(&task.module).filter(is_open) else {
            return Err(wrong(format!("`{}` can't come from a template: write its name into the task", task.module)));
        };
        Ok((defaults::applied(&task, row, self.chain).into_owned(), row))
    }

    /// Returns the mapping of arguments that a template gives. Values that the operator wrote are rendered later, and only if the task uses them. All
    /// others are data.
    fn arguments_in(&self, scope: &HostScope<'_>, layer: &Node) -> Result<Node, Failure> {
        let evaluator = self.evaluator(scope);
        let mut mapping = evaluator.followed(layer);
        let is_data = mapping.tag.is_some() || mapping.as_mapping().is_none();
        if is_data {
            let value = scope.unless_omitted(layer).map_err(Failure::unjudged)?;
            mapping = placed(&layer.place, value.unwrap_or_else(|| Value::Object(serde_json::Map::new())));
        }
        let NodeValue::Mapping(entries) = &mut mapping.value else {
            let message = "the arguments must be a mapping, and this template gives none";
            let registered = "Finalization of task args failed: Task args must resolve to a 'dict'.";
            return Err(failure_for(&Problem::new(&layer.place, message)).registered_as(registered));
        };
        for entry in entries {
            if entry.key.starts_with("_ansible_") || (is_data && is_template(&entry.key)) {
                let message = format!("this template gives `{}`, which can't be an argument", entry.key);
                return Err(failure_for(&Problem::new(&layer.place, message)));
            }
            if is_data {
                evaluator.mark_data(&mut entry.value, layer.as_str().unwrap_or_default());
            }
        }
        Ok(mapping)
    }
}
