//! Reads the files, roles and variables that a task includes.

use std::sync::Arc;

use serde_json::{Map, Value};

use crate::engine::check::problems::with_help;
use crate::engine::check::tasks;
use crate::engine::check::walk::{each_item_with_directives, handler_chain};
use crate::engine::live::library::Inclusion;
use crate::engine::play::outcome::TaskResult;
use crate::engine::play::worlds::growths;
use crate::engine::run::nodes;
use crate::engine::run::scope::HostScope;
use crate::events::{Fault, Status};
use crate::inventory::{Entry, Problem};
use crate::modules;
use crate::modules::arguments::boolean;
use crate::playbook::{self, Directives, Included, Parser, Role, Scope as _, Variable};

use super::{PreparedTask, read_vars};

impl PreparedTask<'_> {
    /// Reads what the task includes, and adds it to the result. A file that cannot be read fails the task.
    pub(super) fn including(&self, scope: &HostScope<'_>, end: TaskResult) -> TaskResult {
        if end.status != Status::Ok || self.task.include.is_none() {
            return self.adding(scope.host, end);
        }
        let name = end.result.get("include").and_then(Value::as_str).unwrap_or_default().to_owned();
        let read = match self.row.name {
            "include_vars" => return self.include_vars(scope, end),
            "include_role" if !self.claim_role(scope) => return end,
            "include_role" => self.role(scope),
            _ => self.tasks(&name),
        };
        match read {
            Ok(file) => {
                // Each host gets the variables of its own last failure.
                let mut local = scope.local.clone();
                local.retain(|name, _| !name.starts_with("ansible_failed_"));
                let inclusion = Inclusion { file, local };
                TaskResult { included: vec![inclusion], ..end }
            }
            Err(problems) => {
                let lines: Vec<String> = problems.iter().map(with_help).collect();
                TaskResult::failure(Fault::Failed, lines.join("\n"))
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
        self.read(key, |parser| parser.included_tasks(name, &self.task.args.place, role).map(|(_, included)| included))
    }

    fn role(&self, scope: &HostScope<'_>) -> Result<usize, Vec<Problem>> {
        let arguments =
            scope.render(&self.written).map_err(|failure| vec![Problem::new(&self.task.args.place, failure.msg)])?;
        let value = nodes::placed(&self.task.args.place, arguments.clone());
        let entry = Entry { key: self.row.name.to_owned(), key_place: self.task.module_place.clone(), value };
        self.read(format!("{arguments}|{}", self.task.place), |parser| parser.included_role(&entry, self.own_role()))
    }

    /// Notes that this host includes the role, and returns whether it runs: with `allow_duplicates: false`, only the first time.
    fn claim_role(&self, scope: &HostScope<'_>) -> bool {
        let Ok(arguments) = scope.render(&self.written) else { return true };
        let name = arguments.get("name").or(arguments.get("role")).and_then(Value::as_str).unwrap_or_default();
        let is_new = self.engine.library.ran.lock().insert((scope.host.to_owned(), name.to_owned()));
        is_new || arguments.get("allow_duplicates").and_then(boolean) != Some(false)
    }

    /// Returns the number of a file, which is read once. Its tasks are checked like those of the playbook.
    fn read(
        &self,
        key: String,
        read: impl FnOnce(Parser<'_>) -> Result<Included, Vec<Problem>>,
    ) -> Result<usize, Vec<Problem>> {
        let library = &self.engine.library;
        let mut known = library.known.lock();
        if let Some(number) = known.get(&key) {
            return Ok(*number);
        }
        let names = self.written_play.collections.clone();
        let search = playbook::Search { names, ..self.engine.run.options.search.clone() };
        let mut included = read(Parser { vocabulary: &modules::vocabulary(), search: &search })?;
        let problems = self.problems_in(&included);
        if !problems.is_empty() {
            return Err(problems);
        }
        included.take_needs();
        library.files.push(Box::new(included));
        let number = library.files.len() - 1;
        known.insert(key, number);
        Ok(number)
    }

    fn problems_in(&self, included: &Included) -> Vec<Problem> {
        let mut problems = Vec::new();
        // A host continues alone while its member is down.
        let is_strict = self.is_checked_strictly() || !self.engine.members.alone().is_empty();
        let outer = self.chain.split_last().map(|(_, outer)| outer).unwrap_or_default();
        let apply = self.task.include.iter().map(|include| &include.apply);
        let chain: Vec<&Directives> = outer.iter().copied().chain(apply).chain([&included.block.directives]).collect();
        each_item_with_directives(&included.block.block, &chain, &mut |task, chain| {
            problems.extend(tasks::included(self.written_play, self.task, task, chain, is_strict));
        });
        for handler in &included.handlers {
            let chain = handler_chain(self.written_play, handler);
            problems.extend(tasks::included(self.written_play, self.task, &handler.task, &chain, is_strict));
        }
        problems
    }

    fn include_vars(&self, scope: &HostScope<'_>, mut end: TaskResult) -> TaskResult {
        let arguments = match scope.render(&self.written) {
            Ok(Value::Object(arguments)) => arguments,
            Ok(_) => Map::new(),
            Err(failure) => return TaskResult::from_answer(Err(failure)),
        };
        let role = self.own_role().map(AsRef::as_ref);
        match read_vars::included(&arguments, &self.task.args.place, role, &self.engine.run.options.search) {
            Ok((files, read)) => {
                let mut entries = Vec::new();
                if read_vars::merges(&arguments) {
                    entries.extend(read.iter().filter_map(|entry| known(scope, entry)));
                }
                read.into_iter().for_each(|entry| read_vars::add(&mut entries, entry, true));
                let shown: Map<String, Value> =
                    entries.iter().map(|entry| (entry.key.clone(), entry.value.to_json())).collect();
                end.result.shift_remove("include");
                end.result.insert("ansible_facts".to_owned(), Value::Object(shown));
                end.result.insert("ansible_included_var_files".to_owned(), Value::from(files));
                self.share(scope.host, |host| self.engine.store.include(host, &entries));
                end
            }
            Err(problem) => TaskResult::failure(Fault::Failed, with_help(&problem)),
        }
    }

    /// Notes in the result whether `add_host` or `group_by` changes anything.
    fn adding(&self, host: &str, mut end: TaskResult) -> TaskResult {
        let added = growths(host, &end.result, &self.task.place);
        if !added.is_empty() && added.iter().all(|growth| self.engine.run.inventory().has(growth)) {
            end.result.insert("changed".to_owned(), Value::from(false));
        }
        end
    }
}

/// Returns the variable of the same name that the task sees.
fn known(scope: &HostScope<'_>, entry: &Entry) -> Option<Entry> {
    match scope.get(&entry.key)? {
        Variable::Source(node) => Some(Entry { value: node, ..entry.clone() }),
        Variable::Data(value) => Some(nodes::data(&entry.key, &value, &entry.key_place)),
        Variable::Ready(_) => None,
    }
}
