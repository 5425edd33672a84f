//! Files, roles and variables that tasks include while the playbook runs.

use std::collections::hash_map::Entry as Slot;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use elsa::sync::FrozenVec;
use parking_lot::Mutex;
use serde_json::{Map, Value};

use crate::events::{Fault, Status};
use crate::inventory::{Entry, Problem};
use crate::modules;
use crate::modules::arguments::boolean;
use crate::playbook::{self, Block, Directives, Handler, Included, Item, Role, Scope as _, Task, Variable};

use super::batch::{Batch, Ends};
use super::check;
use super::course::{Course, Group};
use super::outcome::TaskResult;
use super::read_vars;
use super::ready::PreparedTask;
use super::scope::HostScope;
use super::walk::each_item_with_directives;

/// What has been included so far. It stays until the run ends, since tasks refer to it.
#[derive(Default)]
pub(super) struct Library {
    files: FrozenVec<Box<Included>>,
    /// The number of each file, by its path or the role's arguments.
    known: Mutex<HashMap<String, usize>>,
    /// The variables and keywords of single includes.
    around: FrozenVec<Box<Directives>>,
    handlers: FrozenVec<Box<Handler>>,
    /// The hosts that have included a role, each with the role's name.
    ran: Mutex<HashSet<(String, String)>>,
}

/// What a host includes by one task, or one item of its loop.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Inclusion {
    /// The number of the file.
    file: usize,
    /// The variables of the loop.
    local: Map<String, Value>,
}

impl PreparedTask<'_> {
    /// Reads what the task includes, and adds it to the result. A file that cannot be read fails the task.
    pub(super) fn including(&self, scope: &HostScope<'_>, end: TaskResult) -> TaskResult {
        if end.status != Status::Ok || self.task.include.is_none() {
            return self.adding(scope.host, end);
        }
        let name = end.result.get("include").and_then(Value::as_str).unwrap_or_default().to_owned();
        let read = match self.row.name {
            "include_vars" => return self.include_vars(scope, end),
            "include_role" if self.ran_before(scope) => return end,
            "include_role" => self.role(scope),
            _ => self.tasks(&name),
        };
        match read {
            Ok(file) => {
                // What failed before is told to each host by itself.
                let is_of_loop = |(name, _): &(&String, &Value)| !name.starts_with("ansible_failed_");
                let local = scope.local.iter().filter(is_of_loop).map(|(name, value)| (name.clone(), value.clone()));
                let inclusion = Inclusion { file, local: local.collect() };
                TaskResult { included: vec![inclusion], ..end }
            }
            Err(problems) => {
                let told: Vec<String> = problems.iter().map(told).collect();
                TaskResult::failure(Fault::Failed, told.join("\n"))
            }
        }
    }

    /// The role that the task belongs to.
    pub(super) fn own_role(&self) -> Option<&Arc<Role>> {
        self.chain.iter().rev().find_map(|directives| directives.role.as_ref())
    }

    fn tasks(&self, name: &str) -> Result<usize, Vec<Problem>> {
        let role = self.own_role();
        let key = format!(
            "{name}|{}|{}",
            self.task.place,
            role.map(|role| role.path.display().to_string()).unwrap_or_default()
        );
        self.read(key, |around| {
            playbook::included_tasks(name, &self.task.args.place, role, around).map(|(_, included)| included)
        })
    }

    fn role(&self, scope: &HostScope<'_>) -> Result<usize, Vec<Problem>> {
        let wrong = |msg: String| vec![Problem::new(&self.task.args.place, msg)];
        let arguments = self.rendered(scope, &self.written).map_err(|failure| wrong(failure.msg))?;
        let value = check::placed(&self.task.args.place, arguments.clone());
        let entry = Entry { key: self.row.name.to_owned(), key_place: self.task.module_place.clone(), value };
        self.read(format!("{arguments}|{}", self.task.place), |around| {
            playbook::included_role(&entry, self.own_role(), around)
        })
    }

    /// Whether the role must not run again (`allow_duplicates: false`) and this host has included it.
    fn ran_before(&self, scope: &HostScope<'_>) -> bool {
        let Ok(arguments) = self.rendered(scope, &self.written) else { return false };
        let name = arguments.get("name").or(arguments.get("role")).and_then(Value::as_str).unwrap_or_default();
        let is_new = self.engine.library.ran.lock().insert((scope.host.to_owned(), name.to_owned()));
        !is_new && arguments.get("allow_duplicates").and_then(boolean) == Some(false)
    }

    /// Returns the number of a file, which is read once. Its tasks are checked like those of the playbook.
    fn read(
        &self,
        key: String,
        read: impl FnOnce((&playbook::Vocabulary, &playbook::Search)) -> Result<Included, Vec<Problem>>,
    ) -> Result<usize, Vec<Problem>> {
        let library = &self.engine.library;
        let mut known = library.known.lock();
        if let Some(number) = known.get(&key) {
            return Ok(*number);
        }
        let names = self.written_play.collections.clone();
        let search = playbook::Search { names, ..self.engine.run.options.search.clone() };
        let mut included = read((&modules::vocabulary(), &search))?;
        let mut problems = Vec::new();
        let mut every = |task: &Task, chain: &[&Directives]| {
            problems.extend(check::included(self.written_play, self.task, task, chain));
        };
        let outer = self.chain.split_last().map(|(_, outer)| outer).unwrap_or_default();
        let apply = self.task.include.iter().map(|include| &include.apply);
        let chain: Vec<&Directives> = outer.iter().copied().chain(apply).chain([&included.block.directives]).collect();
        each_item_with_directives(&included.block.block, &chain, &mut every);
        for handler in &included.handlers {
            let around = handler.around.iter().chain([&handler.task.directives]);
            every(&handler.task, &self.chain.iter().copied().take(1).chain(around).collect::<Vec<_>>());
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        included.take_needs();
        library.files.push(Box::new(included));
        let number = library.files.len() - 1;
        known.insert(key, number);
        Ok(number)
    }

    fn include_vars(&self, scope: &HostScope<'_>, mut end: TaskResult) -> TaskResult {
        let arguments = match self.rendered(scope, &self.written) {
            Ok(Value::Object(arguments)) => arguments,
            Ok(_) => Map::new(),
            Err(failure) => return TaskResult::from_answer(Err(failure)),
        };
        let role = self.own_role().map(AsRef::as_ref);
        match read_vars::included(&arguments, &self.task.args.place, role, &self.engine.run.options.search) {
            Ok((files, read)) => {
                let mut entries = if read_vars::merges(&arguments) { known(scope, &read) } else { Vec::new() };
                read.into_iter().for_each(|entry| read_vars::add(&mut entries, entry, true));
                let shown: Map<String, Value> =
                    entries.iter().map(|entry| (entry.key.clone(), entry.value.to_json())).collect();
                end.result.shift_remove("include");
                end.result.insert("ansible_facts".to_owned(), Value::Object(shown));
                end.result.insert("ansible_included_var_files".to_owned(), Value::from(files));
                self.share(scope.host, |host| self.engine.store.include(host, &entries));
                end
            }
            Err(problem) => TaskResult::failure(Fault::Failed, told(&problem)),
        }
    }
}

/// Returns the variables of these names that the task sees.
fn known(scope: &HostScope<'_>, entries: &[Entry]) -> Vec<Entry> {
    let value = |entry: &Entry| match scope.get(&entry.key)? {
        Variable::Source(node) => Some(Entry { value: node, ..entry.clone() }),
        Variable::Data(value) => Some(check::data(&entry.key, &value, &entry.key_place)),
        Variable::Ready(_) => None,
    };
    entries.iter().filter_map(value).collect()
}

/// Returns a problem as a task reports it.
pub(super) fn told(problem: &Problem) -> String {
    problem.help.as_ref().map_or_else(|| problem.to_string(), |help| format!("{problem} ({help})"))
}

impl<'b> Batch<'b> {
    /// Puts included tasks behind the task that includes them, for the hosts that do. Hosts that include the same file with the same variables run it
    /// together.
    pub(super) fn include(&mut self, course: &mut Course<'b>, group: &Group<'b>, ends: &Ends) {
        let mut wanted: Vec<(&Inclusion, BTreeSet<String>)> = Vec::new();
        for (host, inclusion) in &ends.included {
            match wanted.iter_mut().find(|(known, _)| *known == inclusion) {
                Some((_, hosts)) => {
                    hosts.insert(host.clone());
                }
                None => wanted.push((inclusion, BTreeSet::from([host.clone()]))),
            }
        }
        let library = &self.engine.library;
        // Each is put right behind the task, so the last one comes first.
        for (inclusion, hosts) in wanted.into_iter().rev() {
            let Some(file) = library.files.get(inclusion.file) else { continue };
            let Some((own, outer)) = group.chain.split_last() else { continue };
            let mut params = own.vars.clone();
            params.extend(inclusion.local.iter().map(|(name, value)| check::data(name, value, &group.task.place)));
            let params = library.around.push_get(Box::new(Directives { params, ..Directives::default() }));
            let apply = group.task.include.iter().map(|include| &include.apply);
            let chain: Vec<&'b Directives> = outer.iter().copied().chain([params]).chain(apply).collect();
            let first = self.handlers.len();
            self.handlers.extend(&file.handlers);
            self.roles.extend(file.exported.iter().cloned());
            let needs: Vec<_> = file.needs.iter().map(|need| (need, self.lacking(need, &hosts))).collect();
            if group.handler.is_some() {
                needs.iter().for_each(|(need, hosts)| self.include_in_handlers(&need.block, &chain, hosts));
                self.include_in_handlers(&file.block.block, &chain, &hosts);
            } else {
                course.include(group, &file.block, &chain, hosts);
                for (need, hosts) in needs.into_iter().rev().filter(|(_, hosts)| !hosts.is_empty()) {
                    course.include(group, need, &chain, hosts);
                }
            }
            self.name_handlers(first);
        }
    }

    /// Returns the hosts that have to run a role that another one depends on: it runs once in a play.
    fn lacking(&mut self, need: &Block, hosts: &BTreeSet<String>) -> BTreeSet<String> {
        let Some(role) = need.directives.role.as_ref().filter(|role| !role.repeats) else { return hosts.clone() };
        let needed = &mut self.needed;
        let is_new = |host: &&String| match needed.entry(((*host).clone(), role.identity.clone())) {
            Slot::Occupied(_) => false,
            Slot::Vacant(place) => {
                place.insert(Arc::clone(role));
                true
            }
        };
        hosts.iter().filter(is_new).cloned().collect()
    }

    /// Returns the hosts that run a task: not those that have run its role before because another role depends on it.
    pub(super) fn not_done(&mut self, chain: &[&Directives], hosts: &[String]) -> Vec<String> {
        let dependencies = chain.iter().filter_map(|directives| directives.role.as_ref());
        let dependencies: Vec<&Arc<Role>> = dependencies.filter(|role| role.is_dependency && !role.repeats).collect();
        let mut is_first = |host: &String, role: &Arc<Role>| {
            let known = self.needed.entry((host.clone(), role.identity.clone()));
            Arc::ptr_eq(known.or_insert_with(|| Arc::clone(role)), role)
        };
        hosts.iter().filter(|host| dependencies.iter().all(|role| is_first(host, role))).cloned().collect()
    }

    /// Makes the tasks that a handler includes handlers, which these hosts run after those that they have notified.
    fn include_in_handlers(&mut self, items: &'b [Item], chain: &[&'b Directives], hosts: &BTreeSet<String>) {
        for (task, within) in playbook::flat(items) {
            let around = chain.iter().skip(1).map(|directives| (*directives).clone()).chain(within).collect();
            let handler = Handler { listen: Vec::new(), task, around, list: 0 };
            self.handlers.push(self.engine.library.handlers.push_get(Box::new(handler)));
            for host in hosts {
                self.notified.entry(host.clone()).or_default().insert(self.handlers.len() - 1);
            }
        }
    }
}
