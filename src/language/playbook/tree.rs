//! The typed tree of a playbook. Values that may hold templates stay [`Node`]s until the engine renders them.

use std::path::PathBuf;
use std::sync::Arc;

use crate::inventory::{Entry, Node, Place, Problem};

use super::Gathering;

/// The modules that a playbook may call, supplied by the caller, which knows them.
#[derive(Clone, Debug)]
pub struct Vocabulary {
    /// The name and aliases of every module; the prefixes `ansible.builtin.` and `ansible.legacy.` are accepted too.
    pub modules: Vec<&'static str>,
    /// Modules that take free-form text (`command: ls -l`), which is stored under `_raw_params`.
    pub free_form: Vec<&'static str>,
}

/// A playbook file.
#[derive(Clone, Debug)]
pub struct Playbook {
    /// Its plays, in order.
    pub plays: Vec<Play>,
    /// Things that are not wrong but may surprise the operator; reported once, before the run.
    pub warnings: Vec<Problem>,
    /// What is wrong with it. Tasks that could not be read are missing in the plays.
    pub faults: Vec<Problem>,
    /// Variables that missing tasks would register.
    pub lost: Vec<String>,
}

impl Playbook {
    /// Returns the playbook if it was read without faults.
    ///
    /// # Errors
    /// Everything that is wrong with the playbook and its imports, in the order of the text.
    pub fn checked(self) -> Result<Self, Vec<Problem>> {
        if self.faults.is_empty() { Ok(self) } else { Err(self.faults) }
    }
}

/// A Jinja expression without braces, as in `when:`.
#[derive(Clone, Debug)]
pub struct Expression {
    /// Its place in the playbook.
    pub place: Place,
    /// Its text; a YAML boolean becomes `true` or `false`.
    pub text: String,
}

impl Expression {
    /// Returns whether it is an expression indeed, and not a template with statements: `{% if … %}`.
    #[must_use]
    pub fn is_bare(&self) -> bool {
        !self.text.starts_with("{%")
    }

    /// Returns whether the operator wrote it as a template: `"{{ x }}"`. A text that such a template gives is an expression itself.
    #[must_use]
    pub fn is_in_braces(&self) -> bool {
        let written = self.place.source.text.get(self.place.start..self.place.end).unwrap_or_default();
        // The parser removes the braces around a single expression.
        let inside = written.strip_prefix(['"', '\'']).unwrap_or(written).trim_start_matches(['|', '>', '-', '+']);
        is_all_template(&self.text) || inside.trim_start().starts_with("{{")
    }
}

/// Returns whether a text begins and ends with a template, so that it may give something other than text.
#[doc(hidden)]
pub fn is_all_template(text: &str) -> bool {
    let text = text.trim();
    ["{{", "{%", "{#"].iter().any(|open| text.starts_with(open))
        && ["}}", "%}", "#}"].iter().any(|close| text.ends_with(close))
}

/// `order:`: the order of the hosts in a play.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HostOrder {
    /// The order of the inventory.
    #[default]
    Inventory,
    /// The reverse order of the inventory.
    ReverseInventory,
    /// By name.
    Sorted,
    /// By name, in reverse.
    ReverseSorted,
    /// Random.
    Shuffle,
}

impl HostOrder {
    /// Each order with its name in playbooks.
    pub const NAMES: [(&'static str, Self); 5] = [
        ("inventory", Self::Inventory),
        ("reverse_inventory", Self::ReverseInventory),
        ("sorted", Self::Sorted),
        ("reverse_sorted", Self::ReverseSorted),
        ("shuffle", Self::Shuffle),
    ];
}

/// `rolling.order:`: which host is next, decided again before each host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TaskOrder {
    /// The order of the play's hosts.
    Play,
    /// Unhealthy members first, then followers, the leader last.
    #[default]
    LeaderLast,
}

/// `rolling:`: the guard that gives permission to touch the next host.
#[derive(Clone, Debug)]
pub struct Rolling {
    /// The place of the keyword.
    pub place: Place,
    /// `guard:`: the name of the quorum system that gives permission, such as `etcd`.
    pub guard: String,
    /// `order:`.
    pub order: TaskOrder,
    /// `rounds:`: a list, or a template that gives one; the play runs on all its hosts once for each item.
    pub rounds: Option<Node>,
    /// `until:`: the end of the maintenance window, or a template that gives it.
    pub until: Option<Node>,
}

/// One play.
#[derive(Clone, Debug)]
pub struct Play {
    /// Where the play begins.
    pub place: Place,
    /// `name:`; without it the play is shown by its `hosts:`.
    pub name: Option<Node>,
    /// `hosts:`: a pattern or a list of patterns.
    pub hosts: Node,
    /// `serial:`: a number, a percentage, or a list of these; `None` means all hosts at once.
    pub serial: Option<Node>,
    /// `order:`.
    pub order: HostOrder,
    /// `order:`, if it is a template.
    pub order_template: Option<Node>,
    /// `strategy:`; `None` means `linear`.
    pub strategy: Option<Node>,
    /// `rolling:`, a keyword of quorate's own.
    pub rolling: Option<Rolling>,
    /// `gather_facts:`; `None` if it is not set.
    pub gather_facts: Option<Node>,
    /// The task that gathers facts, and the keywords for it.
    pub gathering: Gathering,
    /// `any_errors_fatal:`.
    pub any_errors_fatal: Option<Node>,
    /// `max_fail_percentage:`.
    pub max_fail_percentage: Option<Node>,
    /// `force_handlers:`.
    pub force_handlers: Option<Node>,
    /// `vars_files:`: each item is a path, or a list of paths of which the first that exists is used.
    pub vars_files: Vec<Node>,
    /// The directives that its tasks inherit.
    pub directives: Directives,
    /// `pre_tasks:`.
    pub pre_tasks: Vec<Item>,
    /// `tasks:`.
    pub tasks: Vec<Item>,
    /// `post_tasks:`.
    pub post_tasks: Vec<Item>,
    /// The handlers of `roles:`, those in `handlers:`, and those of imported roles.
    pub handlers: Vec<Handler>,
    /// Its roles in order, each with the variables that all of its tasks see. Dependencies and private roles have none here.
    pub roles: Vec<Arc<Role>>,
    /// `vars_prompt:`.
    pub prompts: Vec<Prompt>,
    /// `collections:`: where roles without a full name are looked for first.
    pub collections: Vec<String>,
}

impl Play {
    /// Returns `pre_tasks`, `tasks` and `post_tasks`, in the order in which they run.
    #[must_use]
    pub fn sections(&self) -> [&[Item]; 3] {
        [&self.pre_tasks, &self.tasks, &self.post_tasks]
    }

    /// Returns its handlers, and those that tasks may include.
    #[must_use]
    pub fn all_handlers(&self) -> Vec<&Handler> {
        let mut all: Vec<&Handler> = self.handlers.iter().collect();
        self.each_task(&mut |task| all.extend(task.include.iter().flat_map(|include| &include.handlers)));
        all
    }

    /// Returns all roles that its tasks belong to.
    #[must_use]
    pub fn all_roles(&self) -> Vec<Arc<Role>> {
        let mut all = self.roles.clone();
        for items in self.sections() {
            roles_in(items, &mut all);
        }
        all
    }

    /// Whether tasks may include files that are not known before the run.
    #[must_use]
    pub fn is_open(&self) -> bool {
        let mut open = false;
        self.each_task(&mut |task| open |= task.is_open());
        open
    }

    /// Visits every task in order, with those that it may include, but not the handlers.
    pub fn each_task<'p>(&'p self, visit: &mut dyn FnMut(&'p Task)) {
        for items in self.sections() {
            each_in(items, visit);
        }
    }
}

fn roles_in(items: &[Item], all: &mut Vec<Arc<Role>>) {
    for item in items {
        let blocks = match item {
            Item::Task(task) => task.include.iter().flat_map(|include| &include.known).collect::<Vec<_>>(),
            Item::Block(block) => vec![&**block],
        };
        for block in blocks {
            all.extend(block.directives.role.clone());
            [&block.block, &block.rescue, &block.always].into_iter().for_each(|items| roles_in(items, all));
        }
    }
}

fn each_in<'p>(items: &'p [Item], visit: &mut dyn FnMut(&'p Task)) {
    for item in items {
        match item {
            Item::Task(task) => {
                visit(task);
                for block in task.include.iter().flat_map(|include| &include.known) {
                    each_in(&block.block, visit);
                }
            }
            Item::Block(block) => {
                for items in [&block.block, &block.rescue, &block.always] {
                    each_in(items, visit);
                }
            }
        }
    }
}

/// A variable that the operator is asked for when the playbook starts.
#[derive(Clone, Debug)]
pub struct Prompt {
    /// The variable.
    pub name: String,
    /// Where it is written.
    pub place: Place,
    /// What the operator is shown; the name, if there is nothing else.
    pub prompt: Option<String>,
    /// The value if the operator only presses Enter.
    pub default: Option<Node>,
    /// Whether what is typed stays hidden.
    pub private: bool,
    /// Whether it has to be typed twice.
    pub confirm: bool,
    /// The hash that the variable gets in place of the text, such as `sha512_crypt`.
    pub encrypt: Option<String>,
    /// The length of the hash's salt.
    pub salt_size: Option<usize>,
    /// The hash's salt.
    pub salt: Option<String>,
    /// Whether the value is data, whatever it looks like.
    pub r#unsafe: bool,
}

/// A role, as its tasks see it. Later entries of a list take precedence.
#[derive(Debug, Default)]
pub struct Role {
    /// Its name, which is shown before the names of its tasks.
    pub name: String,
    /// Its folder.
    pub path: PathBuf,
    /// Its defaults, after those of its dependencies and of the roles that depend on it.
    pub defaults: Vec<Entry>,
    /// The variables that its tasks see.
    pub vars: Vec<Entry>,
    /// The variables that other tasks of the play see too.
    pub exported: Vec<Entry>,
    /// The roles that it is a dependency or an included part of, nearest first.
    pub parents: Vec<Arc<Role>>,
    /// Whether it runs because another role depends on it.
    pub is_dependency: bool,
    /// What it has in common with itself only: its folder, its parameters and its keywords.
    pub identity: String,
    /// Whether it runs as often as it is asked for, and not only once.
    pub repeats: bool,
    /// Its variables, without those of other roles.
    pub own: Arc<RoleVariables>,
    /// The roles that it depends on directly.
    pub dependencies: Vec<Arc<Role>>,
    /// The collections in which its modules and roles are looked for first: its own, and those that its metadata name.
    pub collections: Vec<String>,
}

/// The variables of one role.
#[derive(Debug, Default)]
pub struct RoleVariables {
    /// Those in `defaults/`.
    pub defaults: Vec<Entry>,
    /// Those in `vars/`.
    pub vars: Vec<Entry>,
    /// `vars:` beside its name in `roles:` or `dependencies:`.
    pub given: Vec<Entry>,
}

impl Role {
    /// Returns the names by which one of its handlers or topics can be notified: alone, and after each name of the role.
    #[must_use]
    pub fn names_of(&self, handler: &str) -> Vec<String> {
        let mut names = vec![handler.to_owned()];
        names.extend([self.short_name(), &self.name].map(|role| format!("{role} : {handler}")));
        names.dedup();
        names
    }

    /// Returns those of its parents whose tasks import or include a role, nearest first. The others only depend on one.
    pub fn includers(&self) -> impl Iterator<Item = &Self> {
        let parents = self.parents.iter().map(AsRef::as_ref);
        let children = std::iter::once(self).chain(parents.clone());
        children.zip(parents).filter(|(child, _)| !child.is_dependency).map(|(_, parent)| parent)
    }

    /// Returns the collection that it belongs to.
    #[must_use]
    pub fn collection(&self) -> Option<&str> {
        self.name.strip_suffix(self.short_name())?.strip_suffix('.')
    }

    /// Returns its name without that of its collection.
    #[must_use]
    pub fn short_name(&self) -> &str {
        let of_collection = self
            .name
            .rsplit_once('.')
            .filter(|_| self.path.components().any(|part| part.as_os_str() == "ansible_collections"));
        of_collection.map_or(self.name.as_str(), |(_, short)| short)
    }
}

/// What a task such as `include_tasks` may include, as far as that is known before the run.
#[derive(Clone, Debug, Default)]
pub struct Include {
    /// `apply:`: directives for the included tasks.
    pub apply: Directives,
    /// The files that its path may stand for, each as a block.
    pub known: Vec<Block>,
    /// The handlers that come with a role.
    pub handlers: Vec<Handler>,
    /// Names of variables that it may set.
    pub sets: Vec<String>,
    /// Whether it may include other files too, since its path is a template.
    pub open: bool,
}

/// A task or a block of tasks.
#[derive(Clone, Debug)]
pub enum Item {
    /// A task.
    Task(Box<Task>),
    /// A block.
    Block(Box<Block>),
}

/// `block:` with its `rescue:` and `always:`.
#[derive(Clone, Debug)]
pub struct Block {
    /// Where the block begins.
    pub place: Place,
    /// `name:`.
    pub name: Option<Node>,
    /// The directives that its tasks inherit.
    pub directives: Directives,
    /// `block:`.
    pub block: Vec<Item>,
    /// `rescue:`.
    pub rescue: Vec<Item>,
    /// `always:`.
    pub always: Vec<Item>,
}

impl Block {
    /// Creates an empty block at a place.
    pub(super) fn new(place: &Place) -> Self {
        Self {
            place: place.clone(),
            name: None,
            directives: Directives::default(),
            block: Vec::new(),
            rescue: Vec::new(),
            always: Vec::new(),
        }
    }
}

/// A handler: a task that runs when notified.
#[derive(Clone, Debug)]
pub struct Handler {
    /// `listen:`: further names that notify it.
    pub listen: Vec<String>,
    /// The task.
    pub task: Task,
    /// The directives of its role and of what imports it, outermost first.
    pub around: Vec<Directives>,
    /// The role or list that it comes from, by number. Of handlers with the same name, that of the last list is called, and in it the first.
    pub list: usize,
}

/// Keywords that plays, blocks and tasks share.
///
/// The value closest to the task wins, except that `when` and `tags` add up, and `vars` and `environment` merge.
#[derive(Clone, Debug, Default)]
pub struct Directives {
    /// `when:`; all conditions must hold.
    pub when: Vec<Expression>,
    /// `tags:`.
    pub tags: Vec<String>,
    /// `vars:`.
    pub vars: Vec<Entry>,
    /// `environment:`: a mapping or a list of mappings.
    pub environment: Vec<Node>,
    /// `become:`.
    pub r#become: Option<Node>,
    /// `become_user:`.
    pub become_user: Option<Node>,
    /// `become_method:`.
    pub become_method: Option<Node>,
    /// `become_exe:`.
    pub become_exe: Option<Node>,
    /// `become_flags:`.
    pub become_flags: Option<Node>,
    /// `connection:`.
    pub connection: Option<Node>,
    /// `remote_user:`.
    pub remote_user: Option<Node>,
    /// `port:`.
    pub port: Option<Node>,
    /// `ignore_errors:`.
    pub ignore_errors: Option<Node>,
    /// `ignore_unreachable:`.
    pub ignore_unreachable: Option<Node>,
    /// `no_log:`.
    pub no_log: Option<Node>,
    /// `check_mode:`.
    pub check_mode: Option<Node>,
    /// `diff:`.
    pub diff: Option<Node>,
    /// `run_once:`.
    pub run_once: Option<Node>,
    /// `delegate_to:`.
    pub delegate_to: Option<Node>,
    /// `throttle:`.
    pub throttle: Option<Node>,
    /// `timeout:` in seconds.
    pub timeout: Option<Node>,
    /// `any_errors_fatal:` of a block or task.
    pub any_errors_fatal: Option<Node>,
    /// `notify:` of a block or task.
    pub notify: Vec<Node>,
    /// `delegate_facts:`: whether facts belong to the host in `delegate_to`.
    pub delegate_facts: Option<Node>,
    /// `module_defaults:`: arguments for tasks that do not set them, by module.
    pub module_defaults: Vec<Entry>,
    /// The groups of modules that `module_defaults:` names.
    pub action_groups: Vec<ActionGroup>,
    /// What is wrong with the values of these keywords, or with the form of the task. A task fails for it when it runs.
    pub flaws: Vec<Problem>,
    /// The role that the tasks belong to.
    pub role: Option<Arc<Role>>,
    /// Variables that take precedence over those that tasks set: parameters of a role or an include.
    pub params: Vec<Entry>,
}

/// A group of modules, as a collection defines it for `module_defaults:`.
#[derive(Clone, Debug)]
pub struct ActionGroup {
    /// Its key in [`Directives::module_defaults`], which begins with `group/`.
    pub key: String,
    /// Its modules, named like [`Task::module`].
    pub modules: Vec<String>,
}

/// The parts of a module's call that come from templates, and so are known only during the run.
#[derive(Clone, Debug, Default)]
pub struct Computed {
    /// The template that gives the module's name.
    pub module: Option<Node>,
    /// Templates that each give a mapping of arguments. Later ones take precedence, and [`Task::args`] over all of them.
    pub arguments: Vec<Node>,
}

/// A variable in a `register:` that is a mapping.
#[derive(Clone, Debug)]
pub struct Projection {
    /// The variable.
    pub name: String,
    /// Its value. It sees the result as `_task.result`.
    pub expression: Expression,
}

/// `loop_control:`.
#[derive(Clone, Debug, Default)]
pub struct LoopControl {
    /// `loop_var:`; the default is `item`.
    pub loop_var: Option<String>,
    /// `index_var:`.
    pub index_var: Option<String>,
    /// `label:`.
    pub label: Option<Node>,
    /// `pause:` in seconds.
    pub pause: Option<Node>,
    /// `extended:`.
    pub extended: bool,
    /// `extended_allitems:`; `None` means yes.
    pub extended_allitems: Option<bool>,
    /// `break_when:`: the loop ends after an item for which all of these hold.
    pub break_when: Vec<Expression>,
    /// Those of `loop_var`, `index_var`, `extended` and `extended_allitems` that are templates.
    pub templates: Vec<Entry>,
}

/// One task.
#[derive(Clone, Debug)]
pub struct Task {
    /// Where the task begins.
    pub place: Place,
    /// `name:`.
    pub name: Option<Node>,
    /// The module's name without `ansible.builtin.`, or the template that gives it.
    pub module: String,
    /// The place of the module's name.
    pub module_place: Place,
    /// Why there is no such module, if it is nowhere to be found. The task fails if it runs.
    pub missing: Option<Problem>,
    /// Its arguments, always a mapping, with free-form text under `_raw_params` and `args:` merged in.
    pub args: Node,
    /// The parts of the call that come from templates.
    pub computed: Computed,
    /// Its other keywords that plays and blocks have too.
    pub directives: Directives,
    /// `register:`.
    pub register: Option<String>,
    /// `register:`, if it is a mapping.
    pub projections: Vec<Projection>,
    /// `loop:` or `with_items:` (which is flattened by one level).
    pub r#loop: Option<Node>,
    /// Whether the loop was written as `with_items`.
    pub with_items: bool,
    /// The lookup that gives the items, if the loop was written as `with_NAME` with another name.
    pub lookup: Option<String>,
    /// `loop_control:`.
    pub loop_control: LoopControl,
    /// `until:`.
    pub until: Vec<Expression>,
    /// `retries:`.
    pub retries: Option<Node>,
    /// `delay:` in seconds.
    pub delay: Option<Node>,
    /// `async:`: how many seconds the task may take.
    pub r#async: Option<Node>,
    /// `poll:`: how often to look for its end, in seconds; with 0 the playbook goes on at once.
    pub poll: Option<Node>,
    /// `changed_when:`.
    pub changed_when: Option<Vec<Expression>>,
    /// `failed_when:`.
    pub failed_when: Option<Vec<Expression>>,
    /// What the task includes, if it is an include.
    pub include: Option<Box<Include>>,
}

impl Task {
    /// Whether its own keywords may skip it: a condition, or a loop without items.
    #[must_use]
    pub fn is_conditional(&self) -> bool {
        !self.directives.when.is_empty() || self.r#loop.is_some()
    }

    /// Returns the names of the variables that it registers.
    pub fn registered(&self) -> impl Iterator<Item = &str> {
        self.register.as_deref().into_iter().chain(self.projections.iter().map(|projection| projection.name.as_str()))
    }

    /// Whether the task may include files, or set variables, whose names are not known before the run.
    #[must_use]
    pub fn is_open(&self) -> bool {
        let mut keys = self.args.as_mapping().unwrap_or_default().iter().map(|entry| &entry.key);
        let sets = matches!(self.module.as_str(), "set_fact" | "include_vars")
            && (!self.computed.arguments.is_empty() || keys.any(|key| key.contains("{{")));
        let is_computed = self.computed.module.is_some() || !self.loop_control.templates.is_empty();
        // New hosts and groups have variables of their own.
        let refreshes = self.module == "meta" && self.args.to_json().to_string().contains("refresh_inventory");
        let grows = refreshes || matches!(self.module.as_str(), "add_host" | "group_by");
        let includes = self.include.as_ref().is_some_and(|include| include.open);
        sets || is_computed || grows || includes || self.may_set_facts()
    }

    /// Whether the task's module may set facts that quorate does not know: one that people wrote themselves for Ansible, or one that is called so.
    #[must_use]
    pub fn may_set_facts(&self) -> bool {
        let is_own = self.module.starts_with("ansible.legacy.");
        self.missing.is_none() && (is_own || (self.module.contains('.') && self.module.ends_with("_facts")))
    }
}
