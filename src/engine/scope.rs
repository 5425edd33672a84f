//! The variables that a task sees on a host, in Ansible's order of precedence.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use serde_json::{Map, Value};

use super::round::Turn;
use super::run::{Planned, Run};
use super::store::{FACTS, Store};
use super::vars_files::VarsFiles;
use crate::ansible::{Ansible, Variables};
use crate::inventory::{Entry, Node, UnknownNames, looks};
use crate::playbook::{Directives, EngineValue, Play, Role, Scope, Variable, unrendered};

/// The hosts of the play as its tasks see them.
#[derive(Clone, Debug, Default)]
pub(super) struct Lists {
    /// `ansible_play_hosts_all`.
    pub(super) all: Arc<[String]>,
    /// `ansible_play_hosts`: the hosts that did not fail.
    pub(super) live: Arc<[String]>,
    /// `ansible_play_batch`: the hosts of this batch that did not fail.
    pub(super) batch: Arc<[String]>,
    /// The roles whose variables all tasks of the play see.
    pub(super) roles: Vec<Arc<Role>>,
}

/// What all hosts of a play share.
#[derive(Clone, Copy)]
pub(super) struct PlayScope<'a> {
    pub(super) name: &'a str,
    /// The folder of the playbook that contains the play.
    pub(super) folder: &'a Path,
    pub(super) vars: &'a [Entry],
    /// The variables from `vars_files`.
    pub(super) files: &'a VarsFiles,
    pub(super) lists: &'a Lists,
    /// The current turn, in a rolling play.
    pub(super) turn: Option<&'a Turn<'a>>,
}

/// Calls `act` with what the hosts of a play share before it starts: no host has failed, and none is left out.
pub(super) fn before_play<T>(play: &Play, planned: &Planned, act: impl FnOnce(PlayScope<'_>) -> T) -> T {
    let hosts: Arc<[String]> = planned.hosts.as_slice().into();
    let lists = Lists { all: Arc::clone(&hosts), live: Arc::clone(&hosts), batch: hosts, roles: play.roles.clone() };
    let vars = play.directives.vars.as_slice();
    act(PlayScope {
        name: &planned.name,
        folder: &planned.folder,
        vars,
        files: &planned.files,
        lists: &lists,
        turn: None,
    })
}

/// The variables of one host, as one task (or none) sees them.
///
/// Lowest precedence first: defaults of roles, inventory variables, facts, the play's `vars`, `vars_files`, variables of roles, the `vars` of blocks and
/// the task, `include_vars`, variables that were set or registered, parameters of roles and includes, `-e`, the magic variables, and those of the
/// current loop item.
#[derive(Clone)]
pub(super) struct HostScope<'a> {
    pub(super) run: &'a Run,
    pub(super) store: &'a Store,
    pub(super) host: &'a str,
    pub(super) play: Option<PlayScope<'a>>,
    /// The directives of the blocks, outermost first, then those of the task.
    pub(super) chain: &'a [&'a Directives],
    pub(super) local: Map<String, Value>,
    /// Whether `hostvars` is available; it is not in the variables that it is made of.
    pub(super) with_hostvars: bool,
    /// Whether facts are available. They are not where it is decided how a host is reached: what it says about itself must not change that.
    pub(super) with_facts: bool,
    /// Whether the variables of files whose names depend on facts are available; they are not in these names.
    pub(super) with_late_files: bool,
}

const MAGIC: &[&str] = &[
    "inventory_hostname",
    "inventory_hostname_short",
    "inventory_dir",
    "inventory_file",
    "ansible_inventory_sources",
    "groups",
    "group_names",
    "hostvars",
    "playbook_dir",
    "ansible_play_hosts",
    "ansible_play_hosts_all",
    "ansible_play_batch",
    "ansible_play_name",
    "ansible_check_mode",
    "ansible_diff_mode",
    "ansible_forks",
    "ansible_verbosity",
    "ansible_run_tags",
    "ansible_skip_tags",
    "ansible_limit",
    "ansible_dependent_role_names",
    "ansible_play_role_names",
    "ansible_role_names",
    "ansible_version",
    "play_hosts",
    "quorate_run",
    "quorate_version",
];

/// Whether a variable is one of Ansible's magic variables. They do not configure connections, and some list all hosts of the play.
pub(super) fn is_magic(name: &str) -> bool {
    MAGIC.contains(&name)
}

/// The names of the variables that every host has without a definition.
pub(super) static BUILT_IN: LazyLock<HashSet<&str>> = LazyLock::new(|| {
    // A rescue sees what failed; `ansible_facts` always exists, even if it is empty.
    let more = [
        FACTS,
        "ansible_failed_task",
        "ansible_failed_result",
        "ansible_host",
        "omit",
        "role_name",
        "role_path",
        "ansible_role_name",
        "ansible_parent_role_names",
        "ansible_parent_role_paths",
    ];
    MAGIC.iter().copied().chain(more).collect()
});

impl<'a> HostScope<'a> {
    /// Creates the scope of the host's variables outside any play.
    pub(super) fn new(run: &'a Run, store: &'a Store, host: &'a str) -> Self {
        let local = Map::new();
        Self {
            run,
            store,
            host,
            play: None,
            chain: &[],
            local,
            with_hostvars: true,
            with_facts: true,
            with_late_files: true,
        }
    }

    /// Returns the folder of the playbook that contains the play: an imported one has its own.
    pub(super) fn playbook_dir(&self) -> PathBuf {
        self.play.map_or_else(|| self.run.options.playbook_dir(), |play| play.folder.to_path_buf())
    }

    fn magic(&self, name: &str) -> Option<Value> {
        let options = &self.run.options;
        let text = |path: &std::path::Path| Value::from(absolute(path).to_string_lossy().into_owned());
        Some(match name {
            "inventory_hostname" => Value::from(self.host),
            "inventory_hostname_short" => Value::from(self.host.split('.').next().unwrap_or_default()),
            "inventory_dir" => {
                let dir = self.run.inventory().inventory_dir(self.host);
                text(dir.or(options.inventory_dir.as_deref())?)
            }
            "ansible_inventory_sources" => Value::from(options.inventory_sources.clone()),
            "inventory_file" => text(self.run.inventory().inventory_file(self.host)?),
            "groups" => {
                self.run.inventory().groups().into_iter().map(|(k, v)| (k.to_owned(), Value::from(v))).collect()
            }
            "group_names" => Value::from(self.run.inventory().group_names_of(self.host)),
            "playbook_dir" => text(&self.playbook_dir()),
            "role_name" => Value::from(self.role()?.short_name()),
            "ansible_role_name" => Value::from(self.role()?.name.as_str()),
            "role_path" => text(&self.role()?.path),
            "ansible_parent_role_names" => {
                self.role()?.parents.iter().map(|role| Value::from(role.name.as_str())).collect()
            }
            "ansible_parent_role_paths" => self.role()?.parents.iter().map(|role| text(&role.path)).collect(),
            "ansible_play_role_names" | "ansible_dependent_role_names" | "ansible_role_names" => {
                let wanted = |role: &&Arc<Role>| match name {
                    "ansible_play_role_names" => !role.is_dependency,
                    "ansible_dependent_role_names" => role.is_dependency,
                    _ => true,
                };
                let mut names: Vec<&str> = Vec::new();
                for role in self.play?.lists.roles.iter().filter(wanted) {
                    if !names.contains(&role.name.as_str()) {
                        names.push(&role.name);
                    }
                }
                Value::from(names)
            }
            "ansible_version" => ansible_version(),
            "play_hosts" => Value::from(&*self.play?.lists.batch),
            "ansible_play_hosts" => Value::from(&*self.play?.lists.live),
            "ansible_play_hosts_all" => Value::from(&*self.play?.lists.all),
            "ansible_play_batch" => Value::from(&*self.play?.lists.batch),
            "ansible_play_name" => Value::from(self.play?.name),
            "ansible_check_mode" => Value::from(options.check),
            "ansible_diff_mode" => Value::from(options.diff),
            "ansible_forks" => Value::from(options.forks),
            "ansible_verbosity" => Value::from(options.verbosity),
            "ansible_run_tags" if options.tags.only.is_empty() => Value::from(vec!["all"]),
            "ansible_run_tags" => Value::from(options.tags.only.clone()),
            "ansible_skip_tags" => Value::from(options.tags.skip.clone()),
            "ansible_limit" => Value::from(options.limit.clone()?),
            "quorate_run" => Value::from(options.run.as_str()),
            "quorate_version" => Value::from(env!("CARGO_PKG_VERSION")),
            _ => return self.play?.turn?.value(name),
        })
    }

    /// Returns the variables of every host outside plays: those of the inventory, those learned during the run, and `-e`. A variable that cannot be
    /// rendered is left out, so that a template that uses it fails with its name.
    fn hostvars(&self) -> EngineValue {
        let hosts = self.run.inventory().host_names().chain((!self.run.known(self.host)).then_some(self.host));
        EngineValue::of_entries(
            hosts.map(|host| (host.to_owned(), self.store.hostvars(host, || self.hostvars_of(host)))),
        )
    }

    fn hostvars_of(&self, host: &str) -> EngineValue {
        let scope = HostScope { with_hostvars: false, ..HostScope::new(self.run, self.store, host) };
        let entry = |name: String| {
            let value = match scope.get(&name)? {
                Variable::Data(value) => EngineValue::of(&value),
                Variable::Ready(ready) => ready,
                Variable::Source(node) => EngineValue::of(&self.run.templates.value(&node, &scope).ok()?),
            };
            Some((name, value))
        };
        EngineValue::of_entries(scope.names().into_iter().filter_map(entry))
    }

    /// Returns the names of the variables for which `is_wanted` holds, sorted.
    pub(super) fn names_that(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<String> {
        let mut learned = self.store.set_names(self.host);
        learned.extend(self.store.included_names(self.host));
        if self.with_facts {
            learned.push(FACTS.to_owned());
            learned.extend(self.store.fact_names(self.host));
        }
        learned.extend(self.play.iter().flat_map(|play| play.files.names(self)));
        let mut names: Vec<&str> = learned.iter().chain(self.local.keys()).map(String::as_str).collect();
        names.extend(MAGIC.iter().filter(|name| **name != "hostvars" || self.with_hostvars).copied());
        names.extend(keys(&self.run.options.extra));
        names.extend(self.chain.iter().flat_map(|directives| keys(&directives.vars).chain(keys(&directives.params))));
        let of_play = self.play.iter().flat_map(|play| &play.lists.roles);
        let roles = of_play.chain(self.chain.iter().filter_map(|directives| directives.role.as_ref()));
        names.extend(roles.flat_map(|role| keys(&role.vars).chain(keys(&role.defaults))));
        if let Some(play) = &self.play {
            names.extend(keys(play.vars));
            play.turn.iter().flat_map(|turn| turn.names()).for_each(|name| names.push(name));
        }
        names.extend(self.run.vars_of(self.host).into_iter().flat_map(|vars| vars.keys().map(String::as_str)));
        names.extend(self.run.options.managed.is_some().then_some(MANAGED));
        names.retain(|name| is_wanted(name));
        names.sort_unstable();
        names.dedup();
        names.into_iter().map(ToOwned::to_owned).collect()
    }

    /// The role that the task belongs to.
    pub(super) fn role(&self) -> Option<&Arc<Role>> {
        self.chain.iter().rev().find_map(|directives| directives.role.as_ref())
    }

    /// Returns a variable of the task's own role, or else of the roles of the play, the last of which takes precedence.
    fn of_roles(&self, name: &str, own: fn(&Role) -> &[Entry], shared: fn(&Role) -> &[Entry]) -> Option<&Node> {
        let of_play = self.play.iter().flat_map(|play| play.lists.roles.iter().rev());
        self.role()
            .and_then(|role| last(own(role), name))
            .or_else(|| of_play.clone().find_map(|role| last(shared(role), name)))
    }

    fn in_chain(&self, name: &str) -> Option<&Node> {
        self.chain.iter().rev().find_map(|directives| last(&directives.vars, name))
    }
}

/// `ansible_version`: the release of Ansible whose language this is.
fn ansible_version() -> Value {
    serde_json::json!({"full": "2.22.0", "major": 2, "minor": 22, "revision": 0, "string": "2.22.0"})
}

fn keys(entries: &[Entry]) -> impl Iterator<Item = &str> {
    entries.iter().map(|entry| entry.key.as_str())
}

/// Returns the last entry with that name. Duplicate keys are refused elsewhere; merged lists keep the later entry.
fn last<'e>(entries: &'e [Entry], name: &str) -> Option<&'e Node> {
    entries.iter().rev().find(|entry| entry.key == name).map(|entry| &entry.value)
}

fn absolute(path: &std::path::Path) -> std::path::PathBuf {
    looks::at(path, |path| std::fs::canonicalize(path).unwrap_or_else(|_| path.to_path_buf()))
}

/// The text that marks files as managed, which ansible.cfg may set.
const MANAGED: &str = "ansible_managed";

impl Scope for HostScope<'_> {
    fn ansible(&self) -> Option<&Ansible> {
        Some(self.run.templates.ansible()).filter(|ansible| ansible.is_there())
    }

    fn get(&self, name: &str) -> Option<Variable> {
        let written = |node: &Node| Some(Variable::Source(self.run.templates.vault().opened(node).into_owned()));
        if let Some(value) = self.local.get(name) {
            return Some(Variable::Data(value.clone()));
        }
        if name == "hostvars" && self.with_hostvars {
            return Some(Variable::Ready(self.hostvars()));
        }
        if let Some(value) = self.magic(name) {
            return Some(Variable::Data(value));
        }
        if let Some(node) = last(&self.run.options.extra, name) {
            return written(node);
        }
        if let Some(node) = self.chain.iter().rev().find_map(|directives| last(&directives.params, name)) {
            return written(node);
        }
        if let Some(value) = self.store.set_value(self.host, name) {
            return Some(Variable::Data(value));
        }
        if let Some(node) = self.store.included(self.host, name) {
            return Some(Variable::Source(node));
        }
        if let Some(node) = self.in_chain(name) {
            return written(node);
        }
        if let Some(node) = self.of_roles(name, |role| &role.vars, |role| &role.exported) {
            return written(node);
        }
        if let Some(play) = &self.play
            && let Some(node) = play.files.find(self, name).or_else(|| last(play.vars, name))
        {
            return written(node);
        }
        if let Some(fact) = self.store.fact(self.host, name).filter(|_| self.with_facts) {
            return Some(Variable::Ready(fact));
        }
        if let Some(node) = self.run.vars_of(self.host).and_then(|vars| vars.get(name)) {
            return written(node);
        }
        if let Some(node) = self.of_roles(name, |role| &role.defaults, |role| &role.defaults) {
            return written(node);
        }
        if name == MANAGED {
            return self.run.options.managed.clone().map(|text| Variable::Data(text.into()));
        }
        if name == "ansible_user" && self.play.is_some() {
            return self.run.options.user.clone().map(|user| Variable::Data(user.into()));
        }
        // A host without an address is reached by its inventory name. Tasks see that name, `hostvars` does not (ansible-core 2.19, tried).
        (name == "ansible_host" && self.play.is_some() && !self.host.is_empty())
            .then(|| Variable::Data(self.host.into()))
    }

    fn names(&self) -> Vec<String> {
        self.names_that(|_| true)
    }

    fn folders(&self) -> Vec<std::path::PathBuf> {
        let of_role = self.role().into_iter().flat_map(|role| [role.path.clone(), role.path.join("tasks")]);
        of_role.chain([self.playbook_dir()]).map(|folder| absolute(&folder)).collect()
    }

    fn of_host(&self, name: &str) -> Option<Variables> {
        let is_there = self.run.known(name) || name == self.host;
        let scope = || HostScope { with_hostvars: false, ..HostScope::new(self.run, self.store, name) };
        is_there.then(|| unrendered(&scope()))
    }

    fn decrypted(&self, text: &str) -> Option<Result<String, String>> {
        let opened = self.run.templates.vault().decrypt(text.as_bytes()).map_err(|error| error.to_string());
        Some(opened.and_then(|bytes| String::from_utf8(bytes.to_vec()).map_err(|_| "it is not UTF-8 text".to_owned())))
    }

    fn hosts(&self, pattern: &str) -> Option<Vec<String>> {
        let hosts = self.run.inventory().select(pattern, None, UnknownNames::Warn, &mut Vec::new()).ok()?;
        Some(hosts.into_iter().map(str::to_owned).collect())
    }
}
