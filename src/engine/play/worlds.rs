//! Hosts and groups that `add_host` and `group_by` add during the run, and an inventory that is read again. Later plays see them.

use serde_json::{Map, Value};

use crate::engine::check::guards::guards_of;
use crate::engine::check::plays::{has_late_hosts, hosts_again, is_first};
use crate::engine::check::variable_files::with_files;
use crate::engine::live::context::Engine;
use crate::engine::run::beside::Beside;
use crate::engine::run::halt::{Halt, input};
use crate::engine::run::nodes;
use crate::engine::run::prepared::{Planned, Run, World};
use crate::inventory::{Growth, Inventory, Mismatch, Place, Problem};
use crate::modules::described;
use crate::playbook::Play;

use super::outcome::TaskResult;

/// Starts the play with this number, from 0, and returns its hosts and files of variables.
pub(crate) fn start<'r>(
    engine: &'r Engine<'_>,
    number: usize,
    play: &Play,
    before: &'r Planned,
) -> Result<&'r Planned, Halt> {
    engine.run.start_play(number);
    engine.store.next_version();
    let planned = planned(engine, play, before)?;
    match &planned.mismatch {
        Some(problem) if engine.run.inventory().rules().mismatch == Mismatch::Fail => {
            Err(input(format!("{problem}, and `host_pattern_mismatch` is `error`")))
        }
        _ => Ok(planned),
    }
}

/// Returns the play's hosts and files of variables, which the tasks of earlier plays may have changed.
fn planned<'r>(engine: &'r Engine<'_>, play: &Play, before: &'r Planned) -> Result<&'r Planned, Halt> {
    let run = engine.run;
    let has_other_hosts = run.worlds.last().is_some() || has_late_hosts(run, play);
    if !has_other_hosts && (play.vars_files.is_empty() || is_first(run, play)) {
        return Ok(before);
    }
    let planned = if has_other_hosts { hosts_again(run, play, &engine.store) } else { Ok(without_files(before)) };
    let planned = planned.and_then(|planned| with_files(run, play, planned, &engine.store));
    Ok(run.worlds.plays.push_get(Box::new(planned.map_err(|problem| input(problem.to_string()))?)))
}

fn without_files(planned: &Planned) -> Planned {
    let Planned { name, hosts, skipped, folder, .. } = planned;
    let (name, hosts, skipped, folder) = (name.clone(), hosts.clone(), skipped.clone(), folder.clone());
    Planned { name, hosts, skipped, folder, mismatch: planned.mismatch.clone(), ..Planned::default() }
}

/// Adds the hosts and groups that a task asked for, on each of these hosts.
pub(super) fn grow(engine: &Engine<'_>, results: &[(String, TaskResult)], place: &Place) -> Result<(), Halt> {
    let more: Vec<Growth> = results.iter().flat_map(|(host, end)| growths(host, &end.result, place)).collect();
    engine.library.added.lock().clear();
    if more.is_empty() {
        return Ok(());
    }
    let added = engine.run.inventory().grown(&more).and_then(|inventory| add_world(engine.run, inventory));
    added.map_err(|problem| input(problem.to_string()))?;
    engine.run.worlds.growths.lock().extend(more);
    engine.store.next_version();
    Ok(())
}

/// Reads the inventory again, and keeps what tasks have added. Returns the hosts of the batch that are no longer in it.
///
/// The running play must not go on with a host that the inventory has lost, or that has lost its guards.
pub(super) fn refresh(
    engine: &Engine<'_>,
    planned: &Planned,
    batch: &[String],
    place: &Place,
) -> Result<Vec<String>, Halt> {
    let wrong = |why: String| input(format!("{place}: the inventory was not refreshed: {why}"));
    let old = engine.run.inventory();
    let (read, _) = old.read_again().map_err(|error| wrong(error.to_string()))?;
    let mut growths = engine.run.worlds.growths.lock().clone();
    // `group_by` does not bring back a host that is gone.
    let added: Vec<String> =
        growths.iter().map(|one| one.host.clone()).filter(|host| engine.run.inventory.host(host).is_none()).collect();
    growths.retain(|one| read.host(&one.host).is_some() || added.contains(&one.host));
    let new = read.grown(&growths).map_err(|problem| wrong(problem.to_string()))?;
    let mut gone = Vec::new();
    for host in planned.hosts.iter().filter(|host| old.host(host).is_some()) {
        let is_guarded = |inventory: &Inventory| inventory.host_var(host, described::VARIABLE).is_some();
        match new.host(host) {
            _ if is_guarded(old) && !is_guarded(&new) => return Err(wrong(format!("{host} would lose its guards"))),
            None if batch.contains(host) => gone.push(host.clone()),
            None => return Err(wrong(format!("{host} is no longer in it, but belongs to another batch of this play"))),
            Some(_) => {}
        }
    }
    add_world(engine.run, new).map_err(|problem| wrong(problem.to_string()))?;
    engine.store.next_version();
    Ok(gone)
}

fn add_world(run: &Run, inventory: Inventory) -> Result<(), Problem> {
    let implicit = run.vars().keys().map(String::as_str).filter(|host| inventory.is_implicit(host));
    let vars =
        inventory.host_names().chain(implicit).map(|host| (host.to_owned(), inventory.host_vars(host))).collect();
    let (guards, problems) = guards_of(&run.options, &inventory);
    if let Some(problem) = problems.into_iter().next() {
        return Err(problem);
    }
    run.worlds.all.push(Box::new(World { inventory, vars, guards, beside: Beside::default() }));
    Ok(())
}

/// Returns what a result, or the items of a loop, adds.
pub(super) fn growths(host: &str, result: &Map<String, Value>, place: &Place) -> Vec<Growth> {
    if let Some(items) = result.get("results").and_then(Value::as_array) {
        return items.iter().filter_map(Value::as_object).flat_map(|item| growths(host, item, place)).collect();
    }
    if let Some(group) = result.get("add_group").and_then(Value::as_str) {
        let groups = vec![group.to_owned()];
        let parents = names(result.get("parent_groups"));
        return vec![Growth { host: host.to_owned(), groups, parents, vars: Vec::new(), place: place.clone() }];
    }
    let Some(added) = result.get("add_host").and_then(Value::as_object) else { return Vec::new() };
    let vars = added.get("host_vars").and_then(Value::as_object).into_iter().flatten();
    vec![Growth {
        host: added.get("host_name").and_then(Value::as_str).unwrap_or_default().to_owned(),
        groups: names(added.get("groups")),
        parents: Vec::new(),
        vars: vars.map(|(name, value)| nodes::data(name, value, place)).collect(),
        place: place.clone(),
    }]
}

fn names(list: Option<&Value>) -> Vec<String> {
    let items = list.and_then(Value::as_array).into_iter().flatten();
    items.filter_map(Value::as_str).map(str::to_owned).collect()
}
