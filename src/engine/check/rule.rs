//! Decides whether a finding refuses the run. It does if the task surely runs, fails on all hosts, and nothing catches that.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use crate::engine::run::prepared::Run;
use crate::engine::run::scope::HostScope;
use crate::engine::run::store::FACTS;
use crate::inventory::Place;
use crate::playbook::{Task, Templates};

use super::before_play::BeforePlay;
use super::problems::Weight;
use super::sites::{Site, Sites};
use super::trial::Trial;

/// Variables that list the hosts which have not failed.
const OF_THE_LIVING: [&str; 3] = ["ansible_play_hosts", "ansible_play_batch", "play_hosts"];
/// How many items of a loop are tried.
const ITEMS: usize = 50;

/// What is known about the run before it starts.
pub(super) struct Rule<'r> {
    pub(super) run: &'r Run,
    pub(super) plays: &'r [BeforePlay<'r>],
    pub(super) sites: Sites<'r>,
    /// The names that the run may define without a task that sets them, and not in the inventory.
    pub(super) elsewhere: &'r BTreeSet<String>,
}

/// A fault that shows when a task runs.
#[derive(Clone, Copy)]
pub(super) struct Fault<'f> {
    pub(super) moment: Moment<'f>,
    pub(super) caught_by: CaughtBy,
    /// Whether it is in a role or an included file, in a task that may be skipped. Not even a strict check refuses that.
    pub(super) is_optional: bool,
    /// Names that the task has, although its scope lacks them before the run.
    pub(super) locals: &'f [String],
    /// Whether the task fails on a host with these variables.
    pub(super) fails: &'f dyn Fn(&Site<'_>, &Trial<'_>) -> bool,
}

impl Fault<'_> {
    /// A fault of the task itself, on any host.
    pub(super) const OF_TASK: Self = Self {
        moment: Moment::Task,
        caught_by: CaughtBy::IgnoreErrors,
        is_optional: false,
        locals: &[],
        fails: &|_, _| true,
    };
}

/// How far a task must get for a fault to show.
#[derive(Clone, Copy)]
pub(super) enum Moment<'m> {
    /// To the condition at this place.
    Condition(&'m Place),
    /// To the items of its loop.
    Items,
    /// To its module.
    Task,
}

/// What catches a fault. Each includes those before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum CaughtBy {
    Rescue,
    IgnoreErrors,
    FailedWhen,
}

impl<'r> Rule<'r> {
    /// Returns the weight of a fault that shows in any of these tasks.
    pub(super) fn weigh<'t>(&self, tasks: impl IntoIterator<Item = &'t Task>, fault: Fault<'_>) -> Weight {
        let sites: Vec<&Site<'_>> = tasks.into_iter().filter_map(|task| self.sites.of_task(task)).collect();
        let is_strict = self.run.options.strict || sites.iter().any(|site| site.is_strict);
        if (is_strict && !fault.is_optional) || sites.iter().any(|site| self.stops_the_run(site, fault)) {
            return Weight::Refusal;
        }
        if sites.iter().any(|site| self.fails_if_it_runs(site, fault)) { Weight::Doubt } else { Weight::Caution }
    }

    /// Whether the task surely runs and fails on all hosts, and nothing catches that.
    pub(super) fn stops_the_run(&self, site: &Site<'_>, fault: Fault<'_>) -> bool {
        let Some(before) = self.plays.get(site.play) else { return false };
        let is_caught = site.around.is_rescued
            || (fault.caught_by >= CaughtBy::IgnoreErrors && site.may_ignore_errors())
            || (fault.caught_by >= CaughtBy::FailedWhen && site.task.failed_when.is_some());
        let fails_on = |host: &String| {
            let items = self.surely_runs(site, host, fault.moment);
            items
                .into_iter()
                .any(|local| self.try_on(site, host, local, fault.locals, |trial| (fault.fails)(site, trial)))
        };
        !is_caught && !before.planned.hosts.is_empty() && before.planned.hosts.iter().all(fails_on)
    }

    fn fails_if_it_runs(&self, site: &Site<'_>, fault: Fault<'_>) -> bool {
        let host = self.plays.get(site.play).and_then(|before| before.planned.hosts.first());
        self.try_on(site, host.map_or("", String::as_str), Map::new(), fault.locals, |trial| (fault.fails)(site, trial))
    }

    /// Returns the variables of the loops for each time that the task surely gets this far on a host.
    fn surely_runs(&self, site: &Site<'_>, host: &str, moment: Moment<'_>) -> Vec<Map<String, Value>> {
        let tags: Vec<&String> = site.chain.iter().flat_map(|directives| &directives.tags).collect();
        if site.around.is_optional || !self.run.options.tags.select(&tags) {
            return Vec::new();
        }
        let outer = match site.around.include.and_then(|number| self.sites.all.get(number)) {
            Some(include) => self.surely_runs(include, host, Moment::Task).into_iter().next(),
            None => Some(Map::new()),
        };
        let Some(outer) = outer else { return Vec::new() };
        let mut all = match moment {
            Moment::Items => vec![outer],
            Moment::Condition(_) | Moment::Task => self.items(site, host, &outer),
        };
        all.retain(|local| self.try_on(site, host, local.clone(), &[], |trial| conditions_hold(site, moment, trial)));
        all
    }

    /// Returns the variables for each item of the task's loop that is certain.
    fn items(&self, site: &Site<'_>, host: &str, outer: &Map<String, Value>) -> Vec<Map<String, Value>> {
        let task = site.task;
        let Some(node) = &task.r#loop else { return vec![outer.clone()] };
        let value = self.try_on(site, host, outer.clone(), &[], |trial| trial.value(node));
        let items = match (value, task.lookup.as_deref()) {
            (Some(Value::Array(items)), None) if task.with_items => items.into_iter().flat_map(flattened).collect(),
            (Some(Value::Array(items)), None | Some("list")) => items,
            (Some(Value::Object(entries)), Some("dict")) => {
                entries.into_iter().map(|(key, value)| serde_json::json!({"key": key, "value": value})).collect()
            }
            _ => Vec::new(),
        };
        let name = task.loop_control.loop_var.as_deref().unwrap_or("item");
        // `break_when` may end the loop after its first item.
        let certain = if task.loop_control.break_when.is_empty() { ITEMS } else { 1 };
        let with = |item| outer.clone().into_iter().chain([(name.to_owned(), item)]).collect();
        items.into_iter().take(certain).map(with).collect()
    }

    /// Asks a question about the variables that a task has on a host.
    fn try_on<T: Default>(
        &self,
        site: &Site<'_>,
        host: &str,
        local: Map<String, Value>,
        locals: &[String],
        ask: impl FnOnce(&Trial<'_>) -> T,
    ) -> T {
        let Some(before) = self.plays.get(site.play) else { return T::default() };
        let scope = HostScope { chain: site.chain.get(1..).unwrap_or_default(), local, ..before.scope(host) };
        let may_differ = |name: &str, is_there: bool| {
            let may_come = || self.elsewhere.contains(name) || locals.iter().any(|local| local == name);
            !scope.local.contains_key(name) && (self.may_change(name, site) || (!is_there && may_come()))
        };
        ask(&Trial::new(&scope, &may_differ))
    }

    /// Whether the run may have given a variable another value by then.
    fn may_change(&self, name: &str, site: &Site<'_>) -> bool {
        let is_fact = || name == FACTS || Templates::names_in(name, true).facts.iter().any(|fact| fact.is_gathered);
        let is_of_late_file = || self.plays.get(site.play).is_some_and(|before| before.planned.files.may_give(name));
        self.sites.may_be_set(name, site)
            || OF_THE_LIVING.contains(&name)
            || (name.starts_with("ansible_") && self.sites.may_have_facts(site) && is_fact())
            || is_of_late_file()
    }
}

/// Whether all conditions of a task surely hold that are evaluated before this moment.
fn conditions_hold(site: &Site<'_>, moment: Moment<'_>, trial: &Trial<'_>) -> bool {
    let is_before = |place: &Place| match moment {
        Moment::Condition(own) => own.start != place.start || own.source.name != place.source.name,
        Moment::Items | Moment::Task => true,
    };
    let conditions = site.chain.iter().flat_map(|directives| &directives.when);
    conditions.take_while(|condition| is_before(&condition.place)).all(|condition| trial.holds(condition) == Some(true))
}

fn flattened(item: Value) -> Vec<Value> {
    match item {
        Value::Array(inner) => inner,
        item => vec![item],
    }
}
