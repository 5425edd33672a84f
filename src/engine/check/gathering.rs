//! Decides which plays start by gathering facts, and by checking their variables.

use std::path::PathBuf;

use serde_json::Value;

use crate::engine::run::options::Gathering;
use crate::engine::run::prepared::{Planned, Run};
use crate::engine::run::scope::HostScope;
use crate::engine::run::vars_files::read_vars;
use crate::inventory::{Node, NodeValue, Problem};
use crate::modules;
use crate::modules::arguments::{boolean, check_args};
use crate::playbook::{Play, Task, Validation};

use super::before_play::BeforePlay;

/// Gives the plays that gather facts their first task. Finds problems with `gather_facts:` and the keywords beside it.
pub(super) fn plan(run: &mut Run) -> Vec<Problem> {
    let known: &Run = run;
    let plays = known.each_play();
    let wanted: Vec<Result<bool, Problem>> = plays.map(|(play, planned)| gathers(known, play, planned)).collect();
    let validations: Vec<_> = known.each_play().map(|(play, planned)| validation(known, play, planned)).collect();
    let mut problems = Vec::new();
    for ((play, wanted), validation) in run.playbook.plays.iter_mut().zip(wanted).zip(validations) {
        match validation {
            Ok(task) => play.gathering.validation = task,
            Err(problem) => problems.push(problem),
        }
        match wanted {
            Ok(true) => {
                play.gathering.begin(&play.place, !play.directives.tags.is_empty());
                problems.extend(play.gathering.task.iter().flat_map(|task| checked(task)));
            }
            Ok(false) => {}
            Err(problem) => problems.push(problem),
        }
    }
    problems
}

/// Returns what is wrong with the arguments of the task.
fn checked(task: &Task) -> Vec<Problem> {
    let Some(row) = modules::find(&task.module) else { return Vec::new() };
    let mut problems = check_args(task, row);
    problems.extend(row.preflight_local.into_iter().flat_map(|check| check(&task.args, std::path::Path::new(""))));
    problems
}

fn gathers(run: &Run, play: &Play, planned: &Planned) -> Result<bool, Problem> {
    let by_default = run.options.gathering != Gathering::Explicit && play.rolling.is_none();
    let Some(node) = &play.gather_facts else { return Ok(by_default) };
    let value = run.templates.value(node, &BeforePlay::of(run, play, planned).scope(""))?;
    let gathers = if value.is_null() { Some(by_default) } else { boolean(&value) };
    gathers.ok_or_else(|| Problem::new(&node.place, format!("`gather_facts` must be yes or no, not {value}")))
}

/// Returns the task that `validate_argspec` asks for.
fn validation(run: &Run, play: &Play, planned: &Planned) -> Result<Option<Box<Task>>, Problem> {
    let Some(node) = &play.gathering.argument_spec else { return Ok(None) };
    let Some(name) = name_of_spec(play, node, &BeforePlay::of(run, play, planned).scope(""))? else { return Ok(None) };
    let path = file_of_specs(play, node)?;
    let specs = read_vars(&path, node, &run.options.vault)?;
    let spec = specs.get("argument_specs").and_then(|all| all.get(&name));
    let spec = spec.filter(|spec| spec.get("options").and_then(Node::as_mapping).is_some()).ok_or_else(|| {
        let problem =
            Problem::new(&node.place, format!("{} does not describe the arguments of `{name}`", path.display()));
        problem.help(format!("write them under `argument_specs: {{\"{name}\": {{options: …}}}}`"))
    })?;
    let validation = Validation {
        name: format!("Validating arguments against arg spec {name}"),
        spec,
        provided: &[],
        context: [
            ("type", "play".to_owned()),
            ("name", name.clone()),
            ("argument_spec_name", name),
            ("path", std::path::absolute(&path).unwrap_or(path).display().to_string()),
        ],
    };
    let mut task = validation.task(play.directives.tags.is_empty().then(|| "always".to_owned()).into_iter().collect());
    task.directives.run_once = Some(Node::new(&node.place, NodeValue::Bool(false)));
    Ok(Some(task))
}

/// Returns the name of the description that `validate_argspec` means; `None` if it is switched off.
fn name_of_spec(play: &Play, node: &Node, scope: &HostScope<'_>) -> Result<Option<String>, Problem> {
    let templates = &scope.run.templates;
    match templates.value(node, scope)? {
        Value::Null | Value::Bool(false) => Ok(None),
        Value::String(name) => Ok(Some(name).filter(|name| !name.is_empty())),
        Value::Bool(true) => match play.name.as_ref().map(|name| templates.value(name, scope)).transpose()? {
            Some(Value::String(name)) if !name.is_empty() => Ok(Some(name)),
            _ => Err(Problem::new(&node.place, "`validate_argspec: true` needs a play with a name")
                .help("name the play, or write the name of the description in place of `true`")),
        },
        other => Err(Problem::new(&node.place, format!("`validate_argspec` must be yes, no or a name, not {other}"))),
    }
}

/// Finds the file with the descriptions: `site.meta.yml` for `site.yml`.
fn file_of_specs(play: &Play, node: &Node) -> Result<PathBuf, Problem> {
    const ENDINGS: [&str; 4] = [".yml", ".yaml", ".json", ""];
    let playbook = play.place.source.name.to_string_lossy();
    let stem = ENDINGS.iter().find_map(|ending| playbook.strip_suffix(ending)).unwrap_or_default();
    let mut paths = ENDINGS.iter().map(|ending| PathBuf::from(format!("{stem}.meta{ending}")));
    let missing =
        || Problem::new(&node.place, format!("there is no file {stem}.meta.yml to describe the play's arguments"));
    paths.find(|path| path.is_file()).ok_or_else(missing)
}
