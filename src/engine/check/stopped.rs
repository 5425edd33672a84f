//! The guarded services that the tasks so far have stopped and not started again, as far as their text shows.

use secrecy::SecretString;
use serde_json::Value;

use crate::engine::run::scope::HostScope;
use crate::events::Fault;
use crate::inventory::Node;
use crate::modules::arguments::{FREE_FORM, is_template};
use crate::modules::stops::Effects;
use crate::modules::{self, Failure, Fleet, Kept};
use crate::playbook::{Directives, Scope as _, Task, Variable};
use crate::remote::Probe;
use crate::transport::BoxFuture;

use super::before_play::BeforePlay;
use super::trial::Trial;

/// The units that are stopped. A name that only the run can render is kept as it is written.
#[derive(Default)]
pub(super) struct Stopped(Vec<String>);

impl Stopped {
    pub(super) fn is_any(&self) -> bool {
        !self.0.is_empty()
    }

    /// Notes what a task stops and starts.
    pub(super) fn note(&mut self, task: &Task, chain: &[&Directives], before: &BeforePlay<'_>) {
        let Some(host) = before.planned.hosts.first() else { return };
        let scope = || HostScope { chain: chain.get(1..).unwrap_or_default(), ..before.scope(host) };
        let (stopped, started) = match modules::find(&task.module).map(|row| row.name) {
            Some("systemd" | "service") => of_service(task, &scope, self.is_any()),
            Some("command" | "shell" | "raw") => of_command(task, &scope, self.is_any()),
            _ => return,
        };
        self.0.extend(stopped.into_iter().filter(|unit| is_template(unit) || is_guarded(unit, before)));
        self.0.retain(|unit| !started.contains(unit));
    }
}

/// Returns the units that a service's module stops, and those that it starts.
fn of_service<'s>(task: &Task, scope: &dyn Fn() -> HostScope<'s>, starts_matter: bool) -> (Vec<String>, Vec<String>) {
    let state = task.args.get("state").and_then(|node| text(node, scope)).unwrap_or_default();
    let name = ["name", "unit", "service"].into_iter().find_map(|key| task.args.get(key));
    let units = || name.iter().flat_map(|name| units_of(task, name, scope)).collect();
    match state.as_str() {
        "stopped" => (units(), Vec::new()),
        "started" | "restarted" if starts_matter => (Vec::new(), units()),
        _ => (Vec::new(), Vec::new()),
    }
}

/// Returns the units that a name stands for: with a loop, one for each item.
fn units_of<'s>(task: &Task, name: &Node, scope: &dyn Fn() -> HostScope<'s>) -> Vec<String> {
    let items = task.r#loop.as_ref().filter(|_| task.lookup.is_none());
    let items = items.and_then(|items| Trial::plain(&scope()).value(items)?.as_array().cloned());
    let variable = task.loop_control.loop_var.as_deref().unwrap_or("item");
    let names: Vec<String> = match items {
        None => text(name, scope).into_iter().collect(),
        Some(items) => {
            let with = |item: &Value| {
                let mut scope = scope();
                scope.local.insert(variable.to_owned(), item.clone());
                scope
            };
            items.iter().filter_map(|item| text(name, &|| with(item))).collect()
        }
    };
    let full = |name: String| if name.contains('.') || is_template(&name) { name } else { name + ".service" };
    names.into_iter().map(full).collect()
}

fn of_command<'s>(task: &Task, scope: &dyn Fn() -> HostScope<'s>, starts_matter: bool) -> (Vec<String>, Vec<String>) {
    let matters = |node: &&Node| starts_matter || node.as_str().is_some_and(|text| text.contains("stop"));
    let command = [FREE_FORM, "cmd"].into_iter().find_map(|key| task.args.get(key)).filter(matters);
    let effects = Effects::of(&command.and_then(|node| text(node, scope)).unwrap_or_default());
    (effects.stopped, effects.started)
}

/// Returns a text, rendered if the inventory allows that.
fn text<'s>(node: &Node, scope: &dyn Fn() -> HostScope<'s>) -> Option<String> {
    let written = node.as_str()?;
    let rendered = is_template(written).then(|| Trial::plain(&scope()).value(node)).flatten();
    Some(rendered.as_ref().and_then(Value::as_str).unwrap_or(written).to_owned())
}

/// Whether a guard takes a unit of this name for a member on some host of the play. The programs of units are not known yet, so a unit that is named
/// after a member's program counts.
fn is_guarded(unit: &str, before: &BeforePlay<'_>) -> bool {
    let Some((guard, _)) = before.run.guards.for_any_task() else { return false };
    let fleet = OnPaper { before, kept: Kept::default() };
    before.planned.hosts.iter().any(|host| {
        let signs = guard.signs(&fleet, host);
        signs.fit(unit, None) || signs.programs.iter().any(|program| unit.starts_with(program.trim_end_matches('*')))
    })
}

/// The hosts of a play, before any of them is contacted.
struct OnPaper<'p> {
    before: &'p BeforePlay<'p>,
    kept: Kept,
}

impl Fleet for OnPaper<'_> {
    fn hosts(&self) -> Vec<String> {
        self.before.planned.hosts.clone()
    }

    fn var(&self, host: &str, name: &str) -> Option<Value> {
        let scope = self.before.scope(host);
        match scope.get(name)? {
            Variable::Data(value) => Some(value),
            Variable::Ready(ready) => Some(ready.to_data()),
            Variable::Source(node) => Trial::plain(&scope).value(&node),
        }
    }

    fn secret(&self, _: &str, _: &str) -> Option<SecretString> {
        None
    }

    fn kept(&self) -> &Kept {
        &self.kept
    }

    fn probe<'a>(&'a self, host: &'a str) -> BoxFuture<'a, Result<Probe, Failure>> {
        Box::pin(std::future::ready(Err(Failure::on(Fault::Bug, host, "no host is contacted before the run"))))
    }
}
