//! Static checks of local files that tasks name.

use std::borrow::Cow;
use std::path::PathBuf;

use parking_lot::Mutex;
use serde_json::Value;

use crate::ansible::{Ansible, Variables};
use crate::engine::run::nodes::placed;
use crate::engine::run::prepared::{Planned, Run};
use crate::engine::run::scope::HostScope;
use crate::inventory::{Entry, Node, NodeValue, Problem};
use crate::modules::arguments::{is_template, written};
use crate::modules::{self, Row, Shape};
use crate::playbook::{Role, Scope, Templates, Variable};

use super::before_play::BeforePlay;
use super::problems::{Findings, Weight};
use super::role_files::{self, Origin};
use super::rule::{CaughtBy, Fault, Rule};
use super::set_by_tasks::SetByTasks;
use super::sites::Site;
use super::trial::{Trial, looks_outside};

/// Arguments that name no local file. Their templates are only rendered for a strict check, or if they have a line break, which no path may have.
const OF_THE_HOST: [&str; 3] = ["content", "dest", "path"];

/// Finds problems with local files that tasks name, before any host is contacted. Templates are rendered as far as the operator's input allows.
pub(super) fn problems(rule: &Rule<'_>) -> Findings {
    let mut found = Findings::default();
    let late = SetByTasks::of(rule.run);
    for site in &rule.sites.all {
        let Some(before) = rule.plays.get(site.play) else { continue };
        if let Some(row) = site.row().filter(|row| row.preflight_local.is_some()) {
            let check = TaskFiles { run: rule.run, planned: before.planned, site, row, late: &late };
            let mut problems = check.on_all_hosts(before);
            let is_missing = |problem: &&mut Problem| problem.place.source.name == site.task.place.source.name;
            for problem in problems.iter_mut().filter(is_missing).filter(|problem| problem.help.is_none()) {
                let may_be_made = !site.is_strict && rule.sites.may_have_made_files(site, rule.plays);
                problem.help = may_be_made.then(|| "this does no harm if an earlier task makes the file".to_owned());
            }
            found.weighed(problems, || check.weigh(rule));
        }
    }
    found
}

/// The check of one task that names local files.
struct TaskFiles<'c> {
    run: &'c Run,
    planned: &'c Planned,
    site: &'c Site<'c>,
    row: &'static Row,
    late: &'c SetByTasks,
}

impl TaskFiles<'_> {
    /// Checks each set of arguments that the task has: a template may name a different file for each host.
    fn on_all_hosts(&self, before: &BeforePlay<'_>) -> Vec<Problem> {
        let mut problems = Vec::new();
        let mut seen: Vec<Value> = Vec::new();
        let mut last: Option<Node> = None;
        let mut used: Option<Vec<Used>> = None;
        let without_host = self.planned.hosts.is_empty().then(|| before.scope(""));
        for scope in before.scopes().chain(without_host) {
            let scope =
                HostScope { chain: self.site.chain.get(1..).unwrap_or_default(), task: Some(self.site.task), ..scope };
            // Most hosts share the variables that the arguments use.
            if used.as_ref().is_some_and(|used| used.iter().all(|one| one.is_same_in(&scope))) {
                continue;
            }
            let watched = Watched { scope: &scope, may_look_up: self.site.is_strict, used: Mutex::default() };
            let args = self.arguments(&watched);
            seen.extend(last.take().map(|last| last.to_json()));
            if seen.is_empty() || !seen.contains(&args.to_json()) {
                let found = self.with_arguments(&args);
                // A task that is skipped may lack what its arguments need.
                if !found.is_empty() && !self.is_skipped(&scope) {
                    problems.extend(found);
                }
                last = Some(args);
            }
            used = Some(watched.used.into_inner());
            if used.as_ref().is_some_and(Vec::is_empty) {
                break;
            }
        }
        problems
    }

    /// Returns the weight of what is wrong with the task's files.
    fn weigh(&self, rule: &Rule<'_>) -> Weight {
        let may_be_made = rule.sites.may_have_made_files(self.site, rule.plays);
        let fails = |_: &Site<'_>, trial: &Trial<'_>| {
            let mut args = written(self.site.task, self.row);
            if let NodeValue::Mapping(entries) = &mut args.value {
                for entry in entries.iter_mut().filter(|entry| entry.value.as_str().is_some_and(is_template)) {
                    let value = trial.value(&entry.value).filter(Value::is_string);
                    entry.value = value.map_or_else(|| entry.value.clone(), |value| placed(&entry.value.place, value));
                }
            }
            role_files::in_written(self.row, self.origin(), &mut args);
            // A fault inside a file is there to stay.
            let lasts =
                |problem: &Problem| !may_be_made || problem.place.source.name != self.site.task.place.source.name;
            self.with_arguments(&args).iter().any(lasts)
        };
        rule.weigh([self.site.task], Fault { caught_by: CaughtBy::FailedWhen, fails: &fails, ..Fault::OF_TASK })
    }

    fn arguments(&self, scope: &Watched<'_>) -> Node {
        let is_strict = self.site.is_strict || self.run.options.strict;
        let mut args =
            filled(self.run, written(self.site.task, self.row), scope, if is_strict { &[] } else { &OF_THE_HOST });
        as_numbers_were_written(&mut args, self.row, scope, self.late);
        role_files::in_written(self.row, self.origin(), &mut args);
        args
    }

    fn origin(&self) -> Origin<'_> {
        Origin { role: self.role(), task: self.site.task, playbook_dir: &self.planned.folder }
    }

    fn role(&self) -> Option<&Role> {
        self.site.chain.iter().rev().find_map(|directives| directives.role.as_deref())
    }

    fn with_arguments(&self, args: &Node) -> Vec<Problem> {
        let folder = &self.planned.folder;
        let templates = &self.run.templates;
        let mut found = self.row.preflight_local.map(|check| check(args, folder)).unwrap_or_default();
        if let Some(own) = self.role().and_then(|role| role_files::lacking(self.row, role, args)) {
            for problem in found.iter_mut().filter(|problem| problem.help.is_none()) {
                problem.help = Some(format!("the role does not have {} either", own.display()));
            }
        }
        found.extend(modules::locked_source(self.row, args, folder, templates.vault()));
        found.extend(modules::template::malformed(self.row, args, folder, templates));
        found
    }

    fn is_skipped(&self, scope: &HostScope<'_>) -> bool {
        let trial = Trial::new(scope, &|_, _| false);
        scope.chain.iter().flat_map(|directives| &directives.when).any(|one| trial.holds(one) == Some(false))
    }
}

/// What the arguments of a task have asked the variables of one host, with the answer.
enum Used {
    Variable(String, Option<Variable>),
    Names(Vec<String>),
}

impl Used {
    fn is_same_in(&self, scope: &dyn Scope) -> bool {
        match self {
            Self::Names(names) => *names == scope.names(),
            Self::Variable(name, value) => match (value, scope.get(name)) {
                (None, None) => true,
                (Some(Variable::Source(one)), Some(Variable::Source(other))) => one.is_same(&other),
                (Some(Variable::Data(one)), Some(Variable::Data(other))) => *one == other,
                _ => false,
            },
        }
    }
}

/// The variables of a host, and which of them have been used.
struct Watched<'s> {
    scope: &'s HostScope<'s>,
    /// Whether lookups may run before the run. They may start programs and write files.
    may_look_up: bool,
    used: Mutex<Vec<Used>>,
}

impl Scope for Watched<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        let value = self.scope.get(name);
        self.used.lock().push(Used::Variable(name.to_owned(), value.clone()));
        value.filter(|value| self.may_look_up || !matches!(value, Variable::Source(node) if looks_outside(node)))
    }

    fn names(&self) -> Vec<String> {
        let names = self.scope.names();
        self.used.lock().push(Used::Names(names.clone()));
        names
    }

    fn alike(&self) -> Vec<String> {
        // Undefined names are reported elsewhere, or may be defined by then.
        Vec::new()
    }

    fn folders(&self) -> Vec<PathBuf> {
        self.scope.folders()
    }

    fn hosts(&self, pattern: &str) -> Option<Vec<String>> {
        self.scope.hosts(pattern)
    }

    fn ansible(&self) -> Option<&Ansible> {
        self.scope.ansible()
    }

    fn outer(&self) -> Option<&dyn Scope> {
        Some(self.scope)
    }

    fn of_host(&self, name: &str) -> Option<Variables> {
        self.get("hostvars");
        self.scope.of_host(name)
    }

    fn decrypted(&self, text: &str) -> Option<Result<String, String>> {
        self.scope.decrypted(text)
    }
}

/// Returns the arguments with their templates rendered where possible, except the `spared` ones. An argument that turns out to be `omit` is left out.
fn filled(run: &Run, mut args: Node, scope: &Watched<'_>, spared: &[&str]) -> Node {
    let NodeValue::Mapping(entries) = &mut args.value else { return args };
    entries.retain_mut(|entry| {
        if let NodeValue::Sequence(items) = &mut entry.value.value {
            items.iter_mut().for_each(|item| *item = filled(run, item.clone(), scope, &[]));
        }
        let Some(text) = entry.value.as_str().filter(|text| is_template(text)) else { return true };
        if spared.contains(&entry.key.as_str()) && !text.contains('\n') {
            return true;
        }
        // Facts are known only during the run, so a `default` for a missing one says nothing yet.
        if !Templates::names_in(text, false).facts.is_empty() || (!scope.may_look_up && looks_outside(&entry.value)) {
            return true;
        }
        match run.templates.value(&entry.value, scope) {
            Ok(Value::Null) if text.contains("omit") => return false,
            Ok(value @ (Value::String(_) | Value::Array(_) | Value::Object(_))) => {
                entry.value = placed(&entry.value.place, value);
            }
            // The value is not known yet, or is not text. It is checked during the run.
            Ok(_) | Err(_) => {}
        }
        true
    });
    args
}

/// Replaces templates that are nothing but a variable's name with the number in that variable, where an argument is text. The number keeps the text
/// that was written, part of which the plain number has lost.
fn as_numbers_were_written(args: &mut Node, row: &Row, scope: &dyn Scope, late: &SetByTasks) {
    let NodeValue::Mapping(entries) = &mut args.value else { return };
    for entry in entries.iter_mut().filter(|entry| is_text(row, entry)) {
        if let Some(number) = number_behind(&entry.value, scope, late) {
            entry.value = number;
        }
    }
}

fn is_text(row: &Row, entry: &Entry) -> bool {
    row.argument(&entry.key).is_some_and(|argument| argument.shape == Shape::Text)
}

/// Returns the number that the operator gave a variable, if the template is nothing but that variable's name and no task sets it.
fn number_behind(node: &Node, scope: &dyn Scope, late: &SetByTasks) -> Option<Node> {
    let mut node = Cow::Borrowed(node);
    // The greatest depth of a template.
    for _ in 0..40 {
        let name = node.as_str()?.trim().strip_prefix("{{")?.strip_suffix("}}")?.trim();
        if name.contains(' ') {
            return None;
        }
        let Some(Variable::Source(behind)) = scope.get(name).filter(|_| !late.contains(name)) else { return None };
        if matches!(behind.value, NodeValue::Int(..) | NodeValue::Float(..)) {
            return Some(behind);
        }
        node = Cow::Owned(behind);
    }
    None
}
