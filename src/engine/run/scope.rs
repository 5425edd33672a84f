//! The variables that a task sees on a host, in Ansible's order of precedence.

use std::borrow::Cow;
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use indexmap::IndexSet;
use serde_json::{Map, Value};

use crate::ansible::{Ansible, Variables};
use crate::events::{Fault, fingerprint};
use crate::inventory::{Entry, Node, NodeValue, Place, Source, UnknownNames, Vars, looks, merge};
use crate::modules::Failure;
use crate::playbook::{Directives, EngineValue, Play, Role, Scope, Task, Variable, unrendered};

use super::nodes::{Pick, data};
use super::options::VarsRoot;
use super::prepared::{Planned, Run};
use super::round::Turn;
use super::store::{FACTS, Store};
use super::vars_files::VarsFiles;

pub(crate) mod keywords;

/// The hosts of the play as its tasks see them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lists {
    /// `ansible_play_hosts_all`.
    pub(crate) all: Arc<[String]>,
    /// `ansible_play_hosts`: the hosts that did not fail.
    pub(crate) live: Arc<[String]>,
    /// `ansible_play_batch`: the hosts of this batch that did not fail.
    pub(crate) batch: Arc<[String]>,
    /// `ansible_failed_hosts`: the hosts of this batch that have failed.
    pub(crate) failed: Arc<[String]>,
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
    /// The play's own keywords.
    pub(crate) directives: &'a Directives,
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
            directives: &play.directives,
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
    /// The task, for its file and its module.
    pub(crate) task: Option<&'a Task>,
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
    "ansible_current_hosts",
    "ansible_failed_hosts",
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

/// The magic variables that are not listed among those of a host in `hostvars`. Playbooks that go through them know only Ansible's.
const NOT_IN_HOSTVARS: [&str; 3] = ["hostvars", "quorate_run", "quorate_version"];

/// The Python of the control machine. Finding it may start a program, so it is not listed among the names of a scope.
const PLAYBOOK_PYTHON: &str = "ansible_playbook_python";

/// The Python of a host. That of a `localhost` that is not in the inventory is [`PLAYBOOK_PYTHON`].
const INTERPRETER: &str = "ansible_python_interpreter";

/// The variables of the host that a task is delegated to.
const DELEGATED: &str = "ansible_delegated_vars";

/// Where variables are defined, but for the magic ones.
#[derive(Clone, Copy)]
enum Level {
    Extra,
    Parameters,
    Set,
    Included,
    Task,
    RoleVariables,
    Play,
    Facts,
    Inventory,
    RoleDefaults,
    Settings,
}

/// All levels, highest precedence first.
const LEVELS: [Level; 11] = [
    Level::Extra,
    Level::Parameters,
    Level::Set,
    Level::Included,
    Level::Task,
    Level::RoleVariables,
    Level::Play,
    Level::Facts,
    Level::Inventory,
    Level::RoleDefaults,
    Level::Settings,
];

/// Whether a variable is one of Ansible's magic variables. They do not configure connections, and some list all hosts of the play.
pub(super) fn is_magic(name: &str) -> bool {
    MAGIC.contains(&name)
}

/// The names that every task has because of its keywords and its connection.
const OF_KEYWORDS: [&str; 10] = [
    "ansible_host",
    "ansible_ssh_host",
    "ansible_connection",
    "ansible_timeout",
    "ansible_ssh_timeout",
    "ansible_pipelining",
    "ansible_ssh_pipelining",
    "ansible_shell_executable",
    "ansible_module_compression",
    "environment",
];

/// The names of the variables that every host has without a definition.
pub(crate) static BUILT_IN: LazyLock<HashSet<&str>> = LazyLock::new(|| {
    // A rescue sees what failed; `ansible_facts` always exists, even if it is empty.
    let more = [
        FACTS,
        "ansible_failed_task",
        "ansible_failed_result",
        PLAYBOOK_PYTHON,
        INTERPRETER,
        DELEGATED,
        "ansible_search_path",
        "ansible_config_file",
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
    MAGIC.iter().copied().chain(more).chain(OF_KEYWORDS).collect()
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
            task: None,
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
            "inventory_hostname_short" if self.host.parse::<std::net::IpAddr>().is_ok() => Value::from(self.host),
            "ansible_search_path" => self.folders().iter().map(|folder| folder.to_string_lossy()).collect(),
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
            "ansible_play_hosts" => Value::from(&*self.play?.lists.live),
            "ansible_play_hosts_all" => Value::from(&*self.play?.lists.all),
            "ansible_play_batch" | "ansible_current_hosts" | "play_hosts" => Value::from(&*self.play?.lists.batch),
            "ansible_failed_hosts" => Value::from(&*self.play?.lists.failed),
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

    /// Returns the definition of a variable that takes precedence. With `hash_behaviour = merge`, a mapping is merged with those below it.
    pub(super) fn defined(&self, name: &str) -> Option<Variable> {
        if !self.run.options.merges_hashes {
            return LEVELS.into_iter().find_map(|level| self.definitions(level, name, 1).pop());
        }
        let mut all = LEVELS.into_iter().flat_map(|level| self.definitions(level, name, usize::MAX));
        let highest = all.next()?;
        let mappings: Vec<Node> = std::iter::once(highest.clone()).chain(all).map_while(mapping).collect();
        let merged =
            (mappings.len() > 1).then_some(mappings).into_iter().flatten().rev().reduce(|mut lower, higher| {
                merge(&mut lower, higher);
                lower
            });
        Some(merged.map_or(highest, Variable::Source))
    }

    /// Returns up to `most` definitions of a variable at one level, highest precedence first.
    fn definitions(&self, level: Level, name: &str, most: usize) -> Vec<Variable> {
        let written =
            |nodes: &mut dyn Iterator<Item = &Node>| nodes.take(most).map(|node| self.written(node)).collect();
        let (options, inner_first) = (&self.run.options, self.chain.iter().rev());
        match level {
            Level::Extra => written(&mut named(&options.extra, name)),
            Level::Parameters => written(&mut inner_first.flat_map(|directives| named(&directives.params, name))),
            Level::Set => Vec::from_iter(self.store.set_value(self.host, name).map(Variable::Data)),
            Level::Included => Vec::from_iter(self.store.included(self.host, name).map(Variable::Source)),
            // The `vars` of a task replace those of its blocks, whatever `hash_behaviour` is.
            Level::Task => written(&mut inner_first.flat_map(|directives| named(&directives.vars, name)).take(1)),
            Level::RoleVariables => written(&mut self.of_roles(name, |role| &role.vars, |role| &role.exported)),
            Level::Play => {
                let own = self.play.iter().flat_map(|play| named(play.vars, name));
                written(&mut self.files().rev().filter_map(|vars| vars.get(name)).chain(own))
            }
            Level::Facts => {
                let is_variable = self.with_facts && (options.injects_facts || matches!(name, FACTS | "ansible_local"));
                Vec::from_iter(self.store.fact(self.host, name).filter(|_| is_variable).map(Variable::Ready))
            }
            Level::Inventory => Vec::from_iter(self.of_inventory(name)),
            Level::RoleDefaults => written(&mut self.of_roles(name, |role| &role.defaults, |role| &role.defaults)),
            Level::Settings => written(&mut named(&options.settings, name)),
        }
    }

    /// Returns a variable from the inventory.
    fn of_inventory(&self, name: &str) -> Option<Variable> {
        let inventory = self.run.inventory();
        if name == INTERPRETER
            && inventory.is_implicit(self.host)
            && !inventory.own_host_vars(self.host, true).contains_key(name)
        {
            return self.magic(PLAYBOOK_PYTHON).map(Variable::Data);
        }
        self.inventory_vars()?.get(name).map(|node| self.written(node))
    }

    /// Returns the variables from the inventory. `hostvars` has those of `localhost` even if neither the inventory nor a play names it.
    fn inventory_vars(&self) -> Option<Cow<'a, Vars>> {
        let inventory = self.run.inventory();
        let of_this_machine =
            || (!self.with_hostvars && inventory.is_implicit(self.host)).then(|| inventory.host_vars(self.host));
        let role = if self.run.options.vars_root == VarsRoot::Role { self.role() } else { None };
        let folder = role.map(|role| role.path.as_path()).or(self.play.map(|play| play.folder));
        self.run.vars_of(self.host, folder).map(Cow::Borrowed).or_else(|| of_this_machine().map(Cow::Owned))
    }

    /// Returns the variables of a host outside plays: those of the inventory, those learned during the run, and `-e`.
    fn outside_plays<'h>(&'h self, host: &str) -> Option<HostScope<'h>> {
        let host = self.run.inventory().name_of(host).or((host == self.host).then_some(self.host))?;
        Some(HostScope { with_hostvars: false, ..HostScope::new(self.run, self.store, host) })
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
        names.extend(MAGIC.iter().filter(|name| self.with_hostvars || !NOT_IN_HOSTVARS.contains(name)).copied());
        names.extend(keys(&self.run.options.extra));
        names.extend(self.chain.iter().flat_map(|directives| keys(&directives.vars).chain(keys(&directives.params))));
        let of_play = self.play.iter().flat_map(|play| &play.lists.roles);
        let roles = of_play.chain(self.chain.iter().filter_map(|directives| directives.role.as_ref()));
        names.extend(roles.flat_map(|role| keys(&role.vars).chain(keys(&role.defaults))));
        if let Some(play) = &self.play {
            names.extend(keys(play.vars));
            play.turn.iter().flat_map(|turn| turn.names()).for_each(|name| names.push(name));
        }
        let of_inventory = self.inventory_vars();
        names.extend(of_inventory.iter().flat_map(|vars| vars.keys().map(String::as_str)));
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

    /// Returns the definitions of a variable in the task's own role, and then in the roles of the play, the last of which takes precedence.
    fn of_roles(
        &self,
        name: &str,
        own: fn(&Role) -> &[Entry],
        shared: fn(&Role) -> &[Entry],
    ) -> impl Iterator<Item = &Node> {
        let of_play = self.play.iter().flat_map(|play| play.lists.roles.iter().rev());
        let lists = self.role().map(|role| own(role)).into_iter().chain(of_play.map(move |role| shared(role)));
        lists.flat_map(move |entries| named(entries, name))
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

    /// Renders a value of a task, which fails if that is not possible.
    pub(crate) fn render(&self, node: &Node) -> Result<Value, Failure> {
        let value = self.run.templates.value(node, self);
        value.map_err(|problem| Failure::new(Fault::Failed, problem.to_string()))
    }

    /// Renders the arguments of the task. A date with a time stays as templates print it if the module keeps it, shows it, or writes it to a file.
    pub(crate) fn render_arguments(&self, node: &Node) -> Result<Value, Failure> {
        if matches!(self.module(), Some("set_fact" | "add_host" | "copy" | "debug")) {
            return self.render(node);
        }
        let value = self.run.templates.arguments(node, self);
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

/// Returns the values of the entries with that name, the last one first.
fn named<'e>(entries: &'e [Entry], name: &str) -> impl Iterator<Item = &'e Node> {
    entries.iter().rev().filter(move |entry| entry.key == name).map(|entry| &entry.value)
}

/// Returns a variable as a node, if it is a mapping. Data stays data.
fn mapping(variable: Variable) -> Option<Node> {
    let of_data = |value: &Value| data("", value, &Place::new(&Source::new("<data>", ""), 0, 0)).value;
    let node = match variable {
        Variable::Source(node) => node,
        Variable::Data(value) => of_data(&value),
        Variable::Ready(ready) => of_data(&ready.to_data()),
    };
    node.as_mapping().is_some().then_some(node)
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
            return Some(Variable::Ready(EngineValue::hostvars()));
        }
        if let Some(value) = self.magic(name) {
            return Some(Variable::Data(value));
        }
        if name == DELEGATED {
            return self.delegate().map(|_| Variable::Ready(EngineValue::delegated_vars()));
        }
        if let Some(variable) = self.defined(name) {
            return Some(variable);
        }
        if name == "ansible_config_file" {
            return Some(Variable::Data(Value::Null));
        }
        if name == MANAGED {
            return self.run.options.managed.clone().map(|text| Variable::Data(text.into()));
        }
        self.of_keywords(name)
    }

    fn names(&self) -> Vec<String> {
        let mut names = self.names_that(|_| true);
        let has_python = self.run.inventory().is_implicit(self.host) && !names.iter().any(|name| name == INTERPRETER);
        names.extend(has_python.then(|| INTERPRETER.to_owned()));
        names
    }

    fn folders(&self) -> Vec<std::path::PathBuf> {
        let role = self.role();
        let roles = role.into_iter().chain(role.into_iter().flat_map(|role| &role.parents));
        let of_task = self.task.and_then(|task| task.place.source.name.parent()).filter(|folder| folder.is_dir());
        let folders = roles.map(|role| role.path.clone()).chain(role.map(|role| role.path.join("tasks")));
        let folders = folders.chain(of_task.map(Path::to_path_buf)).chain([self.playbook_dir()]);
        folders.map(|folder| absolute(&folder)).collect::<IndexSet<_>>().into_iter().collect()
    }

    fn of_host(&self, name: &str) -> Option<Variables> {
        self.outside_plays(name).map(|scope| unrendered(&scope))
    }

    fn host_names(&self) -> Vec<String> {
        let own = (!self.run.known(self.host) && !self.host.is_empty()).then_some(self.host);
        self.run.inventory().host_names().chain(own).map(str::to_owned).collect()
    }

    fn host_scope(&self, host: &str) -> Option<Box<dyn Scope + '_>> {
        Some(Box::new(self.outside_plays(host)?))
    }

    fn delegate(&self) -> Option<String> {
        self.task?;
        // The name of the host can't depend on its variables.
        let scope = HostScope { task: None, ..self.clone() };
        let host = scope.keyword(self.chain, |directives| directives.delegate_to.as_ref()).ok()??;
        host.as_str().filter(|host| !host.is_empty()).map(str::to_owned)
    }

    fn delegate_scope(&self) -> Option<Box<dyn Scope + '_>> {
        let name = self.delegate()?;
        let mut local = Map::from_iter([("inventory_hostname".to_owned(), Value::from(self.host))]);
        // A host that is not in the inventory has nothing but its address.
        let host = self.run.inventory().name_of(&name).unwrap_or_default();
        local.extend(host.is_empty().then(|| ("ansible_host".to_owned(), Value::from(name))));
        Some(Box::new(HostScope { host, task: None, local, with_hostvars: false, ..self.clone() }))
    }

    fn managed(&self) -> Option<&str> {
        self.run.options.managed.as_deref()
    }

    fn module(&self) -> Option<&str> {
        self.task.map(|task| task.module.as_str())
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
