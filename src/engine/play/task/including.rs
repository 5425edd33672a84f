//! Reads the files, roles and variables that a task includes.

use std::path::Path;
use std::sync::Arc;

use serde_json::{Map, Value};

use crate::ansible::Kind;
use crate::engine::check::problems::with_help;
use crate::engine::check::tasks;
use crate::engine::check::walk::{each_item_with_directives, handler_chain};
use crate::engine::live::library::Inclusion;
use crate::engine::play::outcome::TaskResult;
use crate::engine::play::reserved;
use crate::engine::play::worlds::growths;
use crate::engine::run::nodes;
use crate::engine::run::scope::HostScope;
use crate::events::{Fault, Status};
use crate::inventory::{Entry, Node, NodeValue, Problem};
use crate::modules::arguments::boolean;
use crate::modules::{self, Failure};
use crate::playbook::{Directives, Included, Including, NotIncluded, Parser, Role, Scope as _, Search, Task, Variable};

use super::{PreparedTask, read_vars};

impl PreparedTask<'_> {
    /// Reads what the task includes, and adds it to the result. A file that cannot be read fails the task, whatever `ignore_errors` says.
    pub(super) fn including(&self, scope: &HostScope<'_>, end: TaskResult) -> TaskResult {
        if end.status != Status::Ok || self.task.include.is_none() {
            return self.adding(scope.host, end);
        }
        let name = end.result.get("include").and_then(Value::as_str).unwrap_or_default().to_owned();
        let read = match self.row.name {
            "include_vars" => return self.include_vars(scope, end),
            "include_role" => self.role(scope),
            _ => self.tasks(scope, &name),
        };
        match read {
            Ok(file) => {
                let inclusion = Inclusion { file, local: scope.local.clone() };
                TaskResult { included: vec![inclusion], ..end }
            }
            Err(failure) => TaskResult { is_binding: true, is_unjudged: true, ..TaskResult::from_answer(Err(failure)) },
        }
    }

    /// The role that the task belongs to.
    pub(super) fn own_role(&self) -> Option<&Arc<Role>> {
        self.chain.iter().rev().find_map(|directives| directives.role.as_ref())
    }

    fn tasks(&self, scope: &HostScope<'_>, name: &str) -> Result<usize, Failure> {
        let place = &self.task.args.place;
        self.read(scope, name, |parser, by| parser.tasks_for(by, name, place).map_err(|why| failure(&why, true)))
    }

    fn role(&self, scope: &HostScope<'_>) -> Result<usize, Failure> {
        let arguments = self.rendered_arguments(scope)?;
        let is_off = |key: &str| arguments.get(key).and_then(boolean) == Some(false);
        let place = &self.task.args.place;
        let data = |values: &Map<String, Value>| -> Vec<Entry> {
            values.iter().map(|(name, value)| nodes::data(name, value, place)).collect()
        };
        // Each item of a loop makes another role of it, which only matters if duplicates are not allowed.
        let items = if is_off("allow_duplicates") { scope.local.clone() } else { Map::new() };
        let key = serde_json::json!([arguments, items]).to_string();
        self.read(scope, &key, |parser, by| {
            let value = Node::new(place, NodeValue::Mapping(data(&arguments)));
            let entry = Entry { key: self.row.name.to_owned(), key_place: self.task.module_place.clone(), value };
            let vars = [self.task.directives.vars.clone(), data(&items)].concat();
            parser.role_for(by, &entry, vars).map_err(|why| failure(&why, !is_off("rescuable")))
        })
    }

    /// Returns the task's arguments, without those that have no value.
    fn rendered_arguments(&self, scope: &HostScope<'_>) -> Result<Map<String, Value>, Failure> {
        let mut all = Map::new();
        for node in self.task.computed.arguments.iter().chain([&self.written]) {
            if let Value::Object(more) = scope.render(node)? {
                all.extend(more.into_iter().filter(|(_, value)| !value.is_null()));
            }
        }
        Ok(all)
    }

    /// Returns the number of the file that `wanted` stands for. It is read once, and its tasks are checked like those of the playbook.
    fn read(
        &self,
        scope: &HostScope<'_>,
        wanted: &str,
        read: impl for<'p> FnOnce(Parser<'p>, Including<'p>) -> Result<Included, Failure>,
    ) -> Result<usize, Failure> {
        let role = self.own_role();
        let is_handler = self.handler.is_some();
        // The same task has other variables in each play, and in each use of its role.
        let owners = (std::ptr::from_ref(self.written_play), role.map(Arc::as_ptr));
        let key = format!("{wanted}|{}|{owners:?}|{is_handler}", self.task.place);
        let library = &self.engine.library;
        let mut known = library.known.lock();
        if let Some(number) = known.get(&key) {
            return Ok(*number);
        }
        let names = self.written_play.collections.clone();
        let search = Search { names, ..self.engine.run.options.search.clone() };
        let by = Including { role, folder: self.play_folder(), is_handler, scope: Some(scope) };
        let included = read(Parser { vocabulary: &modules::vocabulary(), search: &search }, by)?;
        let key = key + &included.rendered.concat();
        if let Some(number) = known.get(&key) {
            return Ok(*number);
        }
        self.check_included(&included)?;
        library.files.push(Box::new(included));
        let number = library.files.len() - 1;
        known.insert(key, number);
        Ok(number)
    }

    /// Returns the folder of the playbook that contains the play, as the parser knows it.
    fn play_folder(&self) -> &Path {
        self.play.folder.strip_prefix(".").unwrap_or(self.play.folder)
    }

    fn check_included(&self, included: &Included) -> Result<(), Failure> {
        let (mut unknown, mut problems) = (Vec::new(), Vec::new());
        // A host continues alone while its member is down.
        let is_strict = self.is_checked_strictly() || !self.engine.members.alone().is_empty();
        let mut check = |task: &Task, chain: &[&Directives]| {
            unknown.extend(self.unknown_module(task, chain));
            problems.extend(tasks::included(self.written_play, self.task, task, chain, is_strict));
        };
        let outer = self.chain.split_last().map(|(_, outer)| outer).unwrap_or_default();
        let apply = self.task.include.iter().map(|include| &include.apply);
        let chain: Vec<&Directives> = outer.iter().copied().chain(apply).chain([&included.block.directives]).collect();
        each_item_with_directives(&included.block.block, &chain, &mut check);
        included.handlers.iter().for_each(|handler| check(&handler.task, &handler_chain(self.written_play, handler)));
        match (unknown.is_empty(), problems.is_empty()) {
            (false, _) => Err(Failure::new(Fault::Input, lines(&unknown))),
            (true, false) => Err(Failure::new(Fault::Failed, lines(&problems))),
            (true, true) => Ok(()),
        }
    }

    /// Returns the problem that neither quorate nor ansible-core has the module of an included task that no condition can skip.
    fn unknown_module(&self, task: &Task, chain: &[&Directives]) -> Option<Problem> {
        let problem = task.missing.as_ref().filter(|_| task.include.is_none())?;
        let is_certain = !task.is_conditional() && chain.iter().all(|directives| directives.when.is_empty());
        let ansible = &self.engine.run.options.search.ansible;
        let was_asked = || ansible.is_there() && ansible.find(Kind::Module, &task.module, &[], &[]).is_ok();
        (is_certain && was_asked()).then(|| problem.clone())
    }

    fn include_vars(&self, scope: &HostScope<'_>, mut end: TaskResult) -> TaskResult {
        let arguments = match self.rendered_arguments(scope) {
            Ok(arguments) => arguments,
            Err(failure) => return TaskResult::from_answer(Err(failure)),
        };
        let role = self.own_role().map(AsRef::as_ref);
        let search = Search { playbook: self.play_folder().to_path_buf(), ..Search::default() };
        let search = Search { vault: self.engine.run.options.search.vault.clone(), ..search };
        let (files, mut entries) = match read_vars::included(&arguments, &self.task.args.place, role, &search) {
            Ok(read) => read,
            Err(problem) => return TaskResult::from_answer(Err(without_variables(&problem))),
        };
        if arguments.get("hash_behaviour").is_some_and(|how| how == "merge") {
            entries.iter_mut().for_each(|entry| merge_with_known(scope, entry));
        }
        reserved::check_entries(self.engine, &entries);
        let shown = entries.iter().map(|entry| (entry.key.clone(), entry.value.to_json())).collect();
        end.result.shift_remove("include");
        end.result.insert("ansible_facts".to_owned(), Value::Object(shown));
        end.result.insert("ansible_included_var_files".to_owned(), Value::from(files));
        let delegates = self.flag(scope, "delegate_facts", |d| d.delegate_facts.as_ref()).unwrap_or(false);
        let delegate = self.keyword(scope, |d| d.delegate_to.as_ref()).ok().flatten().filter(|_| delegates);
        match delegate.as_ref().and_then(Value::as_str) {
            Some(other) => self.engine.store.include(other, &entries),
            None => self.share(scope.host, |host| self.engine.store.include(host, &entries)),
        }
        end
    }

    /// Notes in the result whether `add_host` or `group_by` changes anything.
    fn adding(&self, host: &str, mut end: TaskResult) -> TaskResult {
        let added = growths(host, &end.result, &self.task.place);
        if added.is_empty() {
            return end;
        }
        let is_repeated =
            !self.engine.library.added.lock().insert(format!("{host}|{}", Value::from(end.result.clone())));
        if is_repeated || added.iter().all(|growth| self.engine.run.inventory().has(growth)) {
            end.result.insert("changed".to_owned(), Value::from(false));
        }
        end
    }
}

/// Returns the failure of an include. Only a missing file or role that `is_rescuable` leaves the run going; other faults are those of its input.
fn failure(why: &NotIncluded, is_rescuable: bool) -> Failure {
    Failure::new(if why.is_absent && is_rescuable { Fault::Failed } else { Fault::Input }, lines(&why.problems))
}

fn lines(problems: &[Problem]) -> String {
    problems.iter().map(with_help).collect::<Vec<_>>().join("\n")
}

/// Returns the failure of `include_vars`, with the values that playbooks ask for.
fn without_variables(problem: &Problem) -> Failure {
    let message = with_help(problem);
    let result = [("ansible_included_var_files", Value::Array(Vec::new())), ("message", Value::from(message.as_str()))];
    Failure::new(Fault::Failed, message).with(result.into_iter().map(|(key, value)| (key.to_owned(), value)).collect())
}

/// Merges a variable into the one of the same name that the task sees.
fn merge_with_known(scope: &HostScope<'_>, entry: &mut Entry) {
    let mut known = match scope.get(&entry.key) {
        Some(Variable::Source(node)) => node,
        Some(Variable::Data(value)) => as_data(nodes::placed(&entry.key_place, value)),
        Some(Variable::Ready(value)) => as_data(nodes::placed(&entry.key_place, value.to_data())),
        None => return,
    };
    nodes::merge(&mut known, entry.value.clone());
    entry.value = known;
}

/// Marks each value in a mapping as data, so that those of a file that is merged into it stay templates.
fn as_data(mut node: Node) -> Node {
    match &mut node.value {
        NodeValue::Mapping(entries) if entries.iter().all(|entry| !modules::arguments::is_template(&entry.key)) => {
            entries.iter_mut().for_each(|entry| entry.value = as_data(entry.value.clone()));
        }
        _ => node.tag = Some("!unsafe".to_owned()),
    }
    node
}
