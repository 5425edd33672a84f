//! The variables that a task sees on a host, in Ansible's order of precedence.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use serde_json::{Map, Value};

use crate::ansible::{Ansible, Variables};
use crate::events::{Fault, fingerprint};
use crate::inventory::{Entry, Node, NodeValue, UnknownNames, Vars, looks};
use crate::modules::Failure;
use crate::playbook::{Directives, EngineValue, Play, Role, Scope, Variable, unrendered};

use super::nodes::Pick;
use super::prepared::{Planned, Run};
use super::round::Turn;
use super::store::{FACTS, Store};
use super::vars_files::VarsFiles;

/// The hosts of the play as its tasks see them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lists {
    /// `ansible_play_hosts_all`.
    pub(crate) all: Arc<[String]>,
    /// `ansible_play_hosts`: the hosts that did not fail.
    pub(crate) live: Arc<[String]>,
    /// `ansible_play_batch`: the hosts of this batch that did not fail.
    pub(crate) batch: Arc<[String]>,
    /// The roles whose variables all tasks of the play see.
    pub(crate) roles: Vec<Arc<Role>>,
}

/// What all hosts of a play share.
#[derive(Clone, Copy)]
pub(crate) struct PlayScope<'a> {
    pub(crate) name: &'a str,
    /// The folder of the playbook that contains the play.
    pub(crate) folder: &'a Path,
    pub(crate) vars: &'a [Entry],
    /// The variables from `vars_files`.
    pub(crate) files: &'a VarsFiles,
    pub(crate) lists: &'a Lists,
    /// The current turn, in a rolling play.
    pub(crate) turn: Option<&'a Turn<'a>>,
}

impl<'a> PlayScope<'a> {
    /// Returns what the hosts of a play share outside of a turn.
    pub(crate) fn of(play: &'a Play, planned: &'a Planned, lists: &'a Lists) -> Self {
        Self {
            name: &planned.name,
            folder: &planned.folder,
            vars: &play.directives.vars,
            files: &planned.files,
            lists,
            turn: None,
        }
    }
}

/// The variables of one host, as one task (or none) sees them.
///
/// Lowest precedence first: defaults of roles, inventory variables, facts, the play's `vars`, `vars_files`, variables of roles, the `vars` of blocks and
/// the task, `include_vars`, variables that were set or registered, parameters of roles and includes, `-e`, the magic variables, and those of the
/// current loop item.
#[derive(Clone)]
pub(crate) struct HostScope<'a> {
    pub(crate) run: &'a Run,
    pub(crate) store: &'a Store,
    pub(crate) host: &'a str,
    pub(crate) play: Option<PlayScope<'a>>,
    /// The directives of the blocks, outermost first, then those of the task.
    pub(crate) chain: &'a [&'a Directives],
    pub(crate) local: Map<String, Value>,
    /// Whether `hostvars` is available; it is not in the variables that it is made of.
    pub(crate) with_hostvars: bool,
    /// Whether facts are available. They are not where it is decided how a host is reached: what it says about itself must not change that.
    pub(crate) with_facts: bool,
    /// Whether the variables of files whose names depend on facts are available; they are not in these names.
    pub(crate) with_late_files: bool,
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
    "role_names",
    "ansible_version",
    "play_hosts",
    "quorate_run",
    "quorate_version",
];

/// The Python of the control machine. Finding it may start a program, so it is not listed among the names of a scope.
const PLAYBOOK_PYTHON: &str = "ansible_playbook_python";

/// The Python of a host. That of a `localhost` that is not in the inventory is [`PLAYBOOK_PYTHON`].
const INTERPRETER: &str = "ansible_python_interpreter";

/// Whether a variable is one of Ansible's magic variables. They do not configure connections, and some list all hosts of the play.
pub(super) fn is_magic(name: &str) -> bool {
    MAGIC.contains(&name)
}

/// The names of the variables that every host has without a definition.
pub(crate) static BUILT_IN: LazyLock<HashSet<&str>> = LazyLock::new(|| {
    // A rescue sees what failed; `ansible_facts` always exists, even if it is empty.
    let more = [
        FACTS,
        "ansible_failed_task",
        "ansible_failed_result",
        "ansible_host",
        PLAYBOOK_PYTHON,
        INTERPRETER,
        "omit",
        "_task",
        "role_name",
        "role_path",
        "role_uuid",
        "ansible_collection_name",
        "ansible_role_name",
        "ansible_parent_role_names",
        "ansible_parent_role_paths",
    ];
    MAGIC.iter().copied().chain(more).collect()
});

impl<'a> HostScope<'a> {
    /// Creates the scope of the host's variables outside any play.
    pub(crate) fn new(run: &'a Run, store: &'a Store, host: &'a str) -> Self {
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
    pub(crate) fn playbook_dir(&self) -> PathBuf {
        self.play.map_or_else(|| self.run.options.playbook_dir(), |play| play.folder.to_path_buf())
    }

    fn magic(&self, name: &str) -> Option<Value> {
        let options = &self.run.options;
        Some(match name {
            "inventory_hostname" => Value::from(self.host),
            "inventory_hostname_short" => Value::from(self.host.split('.').next().unwrap_or_default()),
            "inventory_dir" => {
                let dir = self.run.inventory().inventory_dir(self.host);
                path_value(dir.or(options.inventory_dir.as_deref())?)
            }
            "ansible_inventory_sources" => Value::from(options.inventory_sources.clone()),
            "inventory_file" => path_value(self.run.inventory().inventory_file(self.host)?),
            "groups" => {
                self.run.inventory().groups().into_iter().map(|(k, v)| (k.to_owned(), Value::from(v))).collect()
            }
            "group_names" => Value::from(self.run.inventory().group_names_of(self.host)),
            "playbook_dir" => path_value(&self.playbook_dir()),
            "role_name" => Value::from(self.role()?.short_name()),
            "ansible_role_name" => Value::from(self.role()?.name.as_str()),
            "role_path" => path_value(&self.role()?.path),
            "ansible_collection_name" => Value::from(self.role()?.collection()),
            "role_uuid" => Value::from(fingerprint(&self.role()?.identity)),
            "ansible_parent_role_names" => self.includers(|role| Value::from(role.name.as_str()))?,
            "ansible_parent_role_paths" => self.includers(|role| path_value(&role.path))?,
            "ansible_play_role_names" | "role_names" => {
                let direct = self.play?.lists.roles.iter().filter(|role| !role.is_dependency);
                direct.map(|role| role.name.as_str()).collect()
            }
            "ansible_dependent_role_names" => self.role_names(|role| role.is_dependency)?,
            "ansible_role_names" => self.role_names(|_| true)?,
            "ansible_version" => ansible_version(),
            PLAYBOOK_PYTHON => Value::from(self.run.templates.ansible().playbook_python().to_string_lossy()),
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
        let entries = scope.names().into_iter().filter_map(|name| scope.engine_value(&name).map(|value| (name, value)));
        EngineValue::of_entries(entries)
    }

    fn engine_value(&self, name: &str) -> Option<EngineValue> {
        Some(match self.get(name)? {
            Variable::Data(value) => EngineValue::of(&value),
            Variable::Ready(value) => value,
            Variable::Source(node) => EngineValue::of(&self.run.templates.value(&node, self).ok()?),
        })
    }

    /// Returns the names of the variables for which `is_wanted` holds, sorted.
    pub(crate) fn names_that(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<String> {
        let mut learned = self.store.set_names(self.host);
        learned.extend(self.store.included_names(self.host));
        if self.with_facts {
            learned.push(FACTS.to_owned());
            learned.extend(self.store.fact_names(self.host));
        }
        learned.extend(self.files().flat_map(|vars| vars.keys().cloned()));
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
    pub(crate) fn role(&self) -> Option<&Arc<Role>> {
        self.chain.iter().rev().find_map(|directives| directives.role.as_ref())
    }

    /// Returns a variable of the task's own role, or else of the roles of the play, the last of which takes precedence.
    fn of_roles(&self, name: &str, own: fn(&Role) -> &[Entry], shared: fn(&Role) -> &[Entry]) -> Option<&Node> {
        let of_play = self.play.iter().flat_map(|play| play.lists.roles.iter().rev());
        self.role()
            .and_then(|role| last(own(role), name))
            .or_else(|| of_play.clone().find_map(|role| last(shared(role), name)))
    }

    /// Returns the variables of the host's `vars_files`, in order.
    fn files(&self) -> impl DoubleEndedIterator<Item = &'a Vars> {
        let files = self.play.map(|play| play.files);
        let known = files.and_then(|files| files.known.get(self.host));
        let late = files.filter(|_| self.with_late_files).map(|files| files.late(|name| self.file_name(name)));
        known.into_iter().chain(late.unwrap_or_default())
    }

    /// Renders the name of a file, which must not depend on what is in such files.
    fn file_name(&self, name: &Node) -> Option<Value> {
        let scope = HostScope { with_late_files: false, ..self.clone() };
        self.run.templates.value(name, &scope).ok()
    }

    /// Returns a variable as the operator wrote it, decrypted.
    fn written(&self, node: &Node) -> Variable {
        Variable::Source(self.run.templates.vault().opened(node).into_owned())
    }

    /// Returns a list about the roles that have imported or included the task's role; `None` if there are none.
    fn includers(&self, about: fn(&Role) -> Value) -> Option<Value> {
        let all: Vec<Value> = self.role()?.includers().map(about).collect();
        (!all.is_empty()).then(|| Value::from(all))
    }

    /// Returns the names of some roles of the play, each once.
    fn role_names(&self, is_wanted: fn(&Role) -> bool) -> Option<Value> {
        let mut names: Vec<&str> = Vec::new();
        for role in self.play?.lists.roles.iter().filter(|role| is_wanted(role)) {
            if !names.contains(&role.name.as_str()) {
                names.push(&role.name);
            }
        }
        Some(Value::from(names))
    }

    fn in_chain(&self, name: &str) -> Option<&Node> {
        self.chain.iter().rev().find_map(|directives| last(&directives.vars, name))
    }

    /// Renders a value of a task, which fails if that is not possible.
    pub(crate) fn render(&self, node: &Node) -> Result<Value, Failure> {
        let value = self.run.templates.value(node, self);
        value.map_err(|problem| Failure::new(Fault::Failed, problem.to_string()))
    }

    /// Renders the value of a keyword; `None` if it is `omit`.
    pub(crate) fn unless_omitted(&self, node: &Node) -> Result<Option<Value>, Failure> {
        let value = self.render(node)?;
        if !value.is_null() {
            return Ok(Some(value));
        }
        // A list leaves `omit` out, and keeps null.
        let list = self.render(&Node::new(&node.place, NodeValue::Sequence(vec![node.clone()])))?;
        Ok(list.get(0).cloned())
    }

    /// Renders a keyword from the innermost of these directives that sets it, and does not omit it.
    pub(crate) fn keyword(&self, chain: &[&Directives], pick: Pick) -> Result<Option<Value>, Failure> {
        let mut nodes = chain.iter().rev().filter_map(|directives| pick(directives));
        nodes.find_map(|node| self.unless_omitted(node).transpose()).transpose()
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

fn path_value(path: &Path) -> Value {
    Value::from(absolute(path).to_string_lossy().into_owned())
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
            return Some(self.written(node));
        }
        if let Some(node) = self.chain.iter().rev().find_map(|directives| last(&directives.params, name)) {
            return Some(self.written(node));
        }
        if let Some(value) = self.store.set_value(self.host, name) {
            return Some(Variable::Data(value));
        }
        if let Some(node) = self.store.included(self.host, name) {
            return Some(Variable::Source(node));
        }
        if let Some(node) = self.in_chain(name) {
            return Some(self.written(node));
        }
        if let Some(node) = self.of_roles(name, |role| &role.vars, |role| &role.exported) {
            return Some(self.written(node));
        }
        if let Some(play) = &self.play
            && let Some(node) = self.files().rev().find_map(|vars| vars.get(name)).or_else(|| last(play.vars, name))
        {
            return Some(self.written(node));
        }
        let may_be_fact = self.run.options.injects_facts || matches!(name, FACTS | "ansible_local");
        if let Some(fact) = self.store.fact(self.host, name).filter(|_| self.with_facts && may_be_fact) {
            return Some(Variable::Ready(fact));
        }
        if name == INTERPRETER && self.run.inventory().is_implicit(self.host) {
            return self.magic(PLAYBOOK_PYTHON).map(Variable::Data);
        }
        if let Some(node) = self.run.vars_of(self.host).and_then(|vars| vars.get(name)) {
            return Some(self.written(node));
        }
        if let Some(node) = self.of_roles(name, |role| &role.defaults, |role| &role.defaults) {
            return Some(self.written(node));
        }
        if let Some(node) = last(&self.run.options.settings, name) {
            return Some(self.written(node));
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
        let scope = HostScope { with_hostvars: false, ..HostScope::new(self.run, self.store, name) };
        is_there.then(|| unrendered(&scope))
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
