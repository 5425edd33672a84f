//! Renders what a module gets: its arguments and its environment.

use indexmap::IndexMap;
use serde_json::{Map, Value};

use crate::engine::check::problems::with_help;
use crate::engine::check::role_files::{self, Origin};
use crate::engine::run::scope::HostScope;
use crate::events::Fault;
use crate::inventory::Node;
use crate::modules::arguments::{check_args, complete, is_template};
use crate::modules::row::RunsOn;
use crate::modules::{Failure, assert, set_fact, setup};
use crate::playbook::template::text_of;

use super::PreparedTask;

impl PreparedTask<'_> {
    /// Checks the rendered arguments, and completes them with defaults.
    pub(super) fn completed(
        &self,
        scope: &HostScope<'_>,
        rendered: Map<String, Value>,
    ) -> Result<Map<String, Value>, Failure> {
        let mut args = complete(self.row, rendered).map_err(|failure| self.with_place(failure))?;
        let role = self.own_role().map(AsRef::as_ref);
        role_files::in_arguments(
            self.row,
            Origin { role, task: self.task, playbook_dir: &scope.playbook_dir() },
            &mut args,
        );
        Ok(args)
    }

    /// Returns the rendered arguments.
    pub(super) fn rendered(&self, scope: &HostScope<'_>) -> Result<Map<String, Value>, Failure> {
        let entries = self.written.as_mapping().unwrap_or_default();
        // `assert` evaluates its conditions itself, one after the other. Only `set_fact` renders the names of its arguments.
        let is_condition = |key: &str| self.row.name == assert::ROW.name && key == "that";
        let is_special = |key: &str| is_condition(key) || (is_template(key) && self.row.name != set_fact::ROW.name);
        if self.written.tag.is_some() || !entries.iter().any(|entry| is_special(&entry.key)) {
            return Ok(
                if let Value::Object(args) = scope.render_arguments(&self.written).map_err(Failure::unjudged)? {
                    args
                } else {
                    Map::new()
                },
            );
        }
        let mut args = Map::new();
        for entry in entries {
            let value = if is_condition(&entry.key) {
                Some(entry.value.to_json())
            } else {
                scope.unless_omitted(&entry.value).map_err(Failure::unjudged)?
            };
            args.extend(value.map(|value| (entry.key.clone(), value)));
        }
        Ok(args)
    }

    /// Returns the failure for wrong arguments with its place in the playbook, if it shows there.
    fn with_place(&self, failure: Failure) -> Failure {
        let failure = match check_args(&self.with_defaults, self.row).first() {
            Some(problem) => Failure::new(Fault::Failed, with_help(problem)).registered_as(failure.msg),
            None => failure,
        };
        // In Ansible, only a module on a host answers to wrong arguments with a result.
        if self.row.place == RunsOn::Control { failure.unjudged() } else { failure }
    }

    /// Returns the merged `environment:` of play, blocks and task; inner values take precedence.
    pub(super) fn environment(&self, scope: &HostScope<'_>) -> Result<Vec<(String, String)>, Failure> {
        let mut merged = IndexMap::new();
        for node in self.chain.iter().flat_map(|directives| &directives.environment) {
            let value = match scope.render(node) {
                Ok(value) => value,
                Err(failure) => self.without_facts(scope, node, failure).map_err(Failure::unjudged)?,
            };
            for map in if let Value::Array(maps) = value { maps } else { vec![value] } {
                match map {
                    Value::Object(map) => merged.extend(map.into_iter().map(|(name, value)| (name, text_of(&value)))),
                    Value::Null => {}
                    _ => self
                        .engine
                        .warn_once(format!("{}: this `environment` is ignored: it is not a mapping", node.place)),
                }
            }
        }
        Ok(merged.into_iter().collect())
    }

    /// Renders an `environment:` without the entries that need the host's own environment, which is known only once its facts are gathered.
    fn without_facts(&self, scope: &HostScope<'_>, node: &Node, failure: Failure) -> Result<Value, Failure> {
        let gathers = [setup::ROW.name, setup::GATHER.name].contains(&self.row.name);
        let needs_facts = |failure: &Failure| {
            failure.msg.contains("ansible_env") || (gathers && failure.msg.contains("ansible_facts"))
        };
        let Some(entries) = node.as_mapping() else {
            return if gathers && needs_facts(&failure) { Ok(Value::Null) } else { Err(failure) };
        };
        let mut map = Map::new();
        for entry in entries {
            match scope.unless_omitted(&entry.value) {
                Ok(value) => map.extend(value.map(|value| (entry.key.clone(), value))),
                Err(failure) if needs_facts(&failure) => {}
                Err(failure) => return Err(failure),
            }
        }
        Ok(Value::Object(map))
    }
}
