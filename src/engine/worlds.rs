//! Hosts and groups that `add_host` and `group_by` add during the run. Later plays see them.

use std::collections::HashMap;
use std::fmt;

use elsa::sync::FrozenVec;
use serde_json::{Map, Value};

use crate::inventory::{Growth, Inventory, Place, Problem, Vars};
use crate::modules::AllGuards;
use crate::playbook::Play;

use super::check;
use super::execute::Engine;
use super::guards;
use super::halt::{Halt, input};
use super::outcome::TaskResult;
use super::ready::PreparedTask;
use super::run::{Planned, Run};

/// An inventory, and the merged variables of its hosts.
pub(super) struct World {
    pub(super) inventory: Inventory,
    pub(super) vars: HashMap<String, Vars>,
    pub(super) guards: AllGuards,
}

/// Each stays until the run ends, since running tasks may use it.
#[derive(Default)]
pub(super) struct Worlds {
    all: FrozenVec<Box<World>>,
    plays: FrozenVec<Box<Planned>>,
}

impl fmt::Debug for Worlds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Worlds").field("count", &self.all.len()).finish_non_exhaustive()
    }
}

impl Worlds {
    pub(super) fn last(&self) -> Option<&World> {
        self.all.len().checked_sub(1).and_then(|last| self.all.get(last))
    }
}

impl Run {
    fn grow(&self, more: &[Growth]) -> Result<(), Problem> {
        let inventory = self.inventory().grown(more)?;
        let vars = inventory.host_names().map(|host| (host.to_owned(), inventory.host_vars(host))).collect();
        let (guards, problems) = guards::of(&self.options, &inventory);
        if let Some(problem) = problems.into_iter().next() {
            return Err(problem);
        }
        self.worlds.all.push(Box::new(World { inventory, vars, guards }));
        Ok(())
    }
}

impl Engine<'_> {
    /// Returns the play's hosts, which earlier tasks may have added.
    pub(super) fn planned<'r>(&'r self, play: &Play, before: &'r Planned) -> Result<&'r Planned, Halt> {
        if self.run.worlds.last().is_none() {
            return Ok(before);
        }
        let planned = self.run.planned_again(play).map_err(|problem| input(problem.to_string()))?;
        Ok(self.run.worlds.plays.push_get(Box::new(planned)))
    }

    /// Adds the hosts and groups that a task asked for, on each of these hosts.
    pub(super) fn grow(&self, results: &[(String, TaskResult)], place: &Place) -> Result<(), Halt> {
        let more: Vec<Growth> = results.iter().flat_map(|(host, end)| growths(host, &end.result, place)).collect();
        if more.is_empty() {
            return Ok(());
        }
        self.run.grow(&more).map_err(|problem| input(problem.to_string()))?;
        self.store.forget_hostvars();
        Ok(())
    }
}

impl PreparedTask<'_> {
    /// Tells whether `add_host` or `group_by` changes anything.
    pub(super) fn adding(&self, host: &str, mut end: TaskResult) -> TaskResult {
        let added = growths(host, &end.result, &self.task.place);
        if !added.is_empty() && added.iter().all(|growth| self.engine.run.inventory().has(growth)) {
            end.result.insert("changed".to_owned(), Value::from(false));
        }
        end
    }
}

/// Returns what a result, or the items of a loop, adds.
fn growths(host: &str, result: &Map<String, Value>, place: &Place) -> Vec<Growth> {
    if let Some(items) = result.get("results").and_then(Value::as_array) {
        return items.iter().filter_map(Value::as_object).flat_map(|item| growths(host, item, place)).collect();
    }
    let names = |value: Option<&Value>| -> Vec<String> {
        value
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .filter_map(|name| name.as_str().map(str::to_owned))
            .collect()
    };
    if let Some(group) = result.get("add_group").and_then(Value::as_str) {
        let (groups, parents) = (vec![group.to_owned()], names(result.get("parent_groups")));
        return vec![Growth { host: host.to_owned(), groups, parents, vars: Vec::new(), place: place.clone() }];
    }
    let Some(added) = result.get("add_host").and_then(Value::as_object) else { return Vec::new() };
    let vars = added.get("host_vars").and_then(Value::as_object).into_iter().flatten();
    vec![Growth {
        host: added.get("host_name").and_then(Value::as_str).unwrap_or_default().to_owned(),
        groups: names(added.get("groups")),
        parents: Vec::new(),
        vars: vars.map(|(name, value)| check::data(name, value, place)).collect(),
        place: place.clone(),
    }]
}
