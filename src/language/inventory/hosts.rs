//! The hosts and groups of an inventory while it is built, and their order, which is that of Ansible.

pub(super) mod growth;
pub(super) mod load;
pub(super) mod pattern;
mod precedence;
pub(super) mod unread;

use std::borrow::Cow;
use std::collections::{HashMap, HashSet, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};

use super::range::MOST_HOSTS;
use super::rules::{GroupNames, Rules};
use super::skipped::Unread;
pub(super) use super::warning::Warning;
use super::{Node, NodeValue, Place, Problem, Vault, merging, names};
use crate::ansible::Ansible;

/// The variables of one host or group at one precedence level, in the order of the source.
pub type Vars = IndexMap<String, Node>;

/// The maximum depth of nested groups; real inventories have about five levels.
const GROUP_DEPTH: usize = 64;

/// The hosts and groups of an inventory with their variables, in the order in which they are first mentioned.
#[derive(Clone, Debug)]
pub struct Inventory {
    pub(super) hosts: IndexMap<String, Host>,
    pub(super) groups: IndexMap<String, Group>,
    /// Where `group_vars` and `host_vars` of hosts and groups are that are added later.
    pub(super) surroundings: Surroundings,
    /// Warnings about names, until the loader takes them.
    pub(super) doubts: Vec<Warning>,
    /// The `host_vars` of this machine, under the names that the inventory does not mention.
    pub(super) of_implicit: IndexMap<&'static str, VarsFiles>,
    unread: Vec<Unread>,
    has_whole_source: bool,
}

/// One host.
#[derive(Clone, Debug)]
pub struct Host {
    /// Where the host is first mentioned.
    pub place: Place,
    /// The source that first mentions it (`inventory_file`): an absolute path, or the host list itself.
    pub(super) file: Arc<Path>,
    /// Variables from the inventory's own files.
    pub(super) vars: Vars,
    /// Variables from `host_vars/`, if there are any.
    pub(super) files: Option<Box<VarsFiles>>,
    /// The groups that list it by name, each once.
    pub(super) groups: Vec<String>,
}

/// One group.
#[derive(Clone, Debug)]
pub(super) struct Group {
    pub(super) hosts: IndexSet<String>,
    /// Child groups, with the place where each is made a child.
    pub(super) children: IndexMap<String, Place>,
    pub(super) parents: IndexSet<String>,
    pub(super) vars: Vars,
    pub(super) files: VarsFiles,
    /// `ansible_group_priority`, which decides between groups of the same depth.
    pub(super) priority: i64,
    /// The length of the longest path down from `all`.
    pub(super) depth: usize,
}

/// The variables of one host or group from `group_vars` or `host_vars`.
#[derive(Clone, Debug, Default)]
pub(super) struct VarsFiles {
    /// Beside the inventory: one for each source's directory, in the order of the sources.
    pub inventory: Vec<Vars>,
    /// Beside the playbook: one for each folder.
    pub playbook: Vec<Vars>,
    /// The encrypted files that no password opens; their variables are missing.
    pub locked: Vec<Problem>,
}

impl VarsFiles {
    /// Adds what one folder has for the name: its variables, and the files that no password opens.
    pub(super) fn add(&mut self, vars: Vars, locked: Vec<Problem>, of_playbook: bool) {
        self.locked.extend(locked);
        if of_playbook {
            self.playbook.push(vars);
        } else {
            self.inventory.push(vars);
        }
    }
}

impl Group {
    fn new() -> Self {
        Self {
            hosts: IndexSet::new(),
            children: IndexMap::new(),
            parents: IndexSet::new(),
            vars: Vars::new(),
            files: VarsFiles::default(),
            priority: 1,
            depth: 0,
        }
    }
}

/// What an inventory was read from, and how.
#[derive(Clone, Debug, Default)]
pub(super) struct Surroundings {
    /// The sources of the inventory.
    pub(super) sources: Vec<PathBuf>,
    /// The folders of the playbook, lowest precedence first.
    pub(super) playbook: Vec<PathBuf>,
    /// The passwords for encrypted files.
    pub(super) vault: Vault,
    pub(super) ansible: Ansible,
    pub(super) rules: Arc<Rules>,
}

impl Inventory {
    /// Gives back memory that was reserved for more variables and groups, which counts with a hundred thousand hosts.
    pub(super) fn shrink(&mut self) {
        for host in self.hosts.values_mut() {
            host.vars.shrink_to_fit();
            host.groups.shrink_to_fit();
        }
    }

    /// Creates an inventory with the groups `all` and `ungrouped`, and no hosts.
    pub(super) fn new(surroundings: Surroundings) -> Self {
        let groups = IndexMap::from([("all".to_owned(), Group::new()), ("ungrouped".to_owned(), Group::new())]);
        Self {
            hosts: IndexMap::new(),
            groups,
            surroundings,
            doubts: Vec::new(),
            of_implicit: IndexMap::new(),
            unread: Vec::new(),
            has_whole_source: false,
        }
    }

    /// Returns the rules by which the inventory was read.
    #[must_use]
    pub fn rules(&self) -> &Rules {
        &self.surroundings.rules
    }

    /// Returns the folder of the playbook whose `group_vars` and `host_vars` were read.
    #[must_use]
    pub fn playbook_dir(&self) -> Option<&Path> {
        self.surroundings.playbook.last().map(PathBuf::as_path)
    }

    /// Returns the name that a group gets in this inventory, by `force_valid_group_names`.
    #[must_use]
    pub fn group_name<'n>(&self, written: &'n str) -> Cow<'n, str> {
        if matches!(self.rules().group_names, GroupNames::Warn | GroupNames::Keep) {
            return written.into();
        }
        let is_valid = |at: usize, c: char| c.is_alphanumeric() && !(at == 0 && c.is_numeric());
        written.char_indices().map(|(at, c)| if is_valid(at, c) { c } else { '_' }).collect()
    }

    /// Returns the names of all hosts, in the order in which they are first mentioned.
    pub fn host_names(&self) -> impl Iterator<Item = &str> {
        self.hosts.keys().map(String::as_str)
    }

    /// Returns the names of all groups: `all` and `ungrouped`, then the rest in the order in which they are first mentioned.
    pub fn group_names(&self) -> impl Iterator<Item = &str> {
        self.groups.keys().map(String::as_str)
    }

    /// Returns the host with that name, if the inventory mentions it.
    #[must_use]
    pub fn host(&self, name: &str) -> Option<&Host> {
        self.hosts.get(name)
    }

    /// Returns whether the inventory mentions no hosts at all.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.hosts.is_empty()
    }

    /// Creates a group, unless it exists.
    pub(super) fn add_group(&mut self, name: &str, place: &Place) -> Result<&mut Group, Problem> {
        let valid = self.group_name(name);
        if let Some(fault) = names::group_fault(&valid) {
            return Err(Problem::new(place, fault));
        }
        if valid != name && self.rules().group_names == GroupNames::Replace && !self.groups.contains_key(&*valid) {
            let message = format!("the group `{}` is renamed to `{valid}`", names::visible(name));
            self.doubts.push(Warning { message, place: Some(place.clone()) });
        }
        Ok(self.groups.entry(valid.into_owned()).or_insert_with(Group::new))
    }

    /// Creates a host, unless it exists, and adds it to a group, which must exist. A port only counts at the first mention.
    pub(super) fn add_host(
        &mut self,
        name: &str,
        group: &str,
        port: Option<&Node>,
        place: &Place,
        file: &Path,
    ) -> Result<(), Problem> {
        if let Some(fault) = names::host_fault(name) {
            return Err(Problem::new(place, format!("{fault}: `{}`", names::visible(name))));
        }
        if !self.hosts.contains_key(name) {
            if self.hosts.len() >= MOST_HOSTS {
                return Err(Problem::new(place, format!("more than {MOST_HOSTS} hosts")));
            }
            let vars = port.map(|port| ("ansible_port".to_owned(), port.clone())).into_iter().collect();
            let (files, groups) = (None, Vec::new());
            // Most hosts come from the same file as the one before.
            let last = self.hosts.last().map(|(_, last)| &last.file).filter(|last| ***last == *file);
            let file = last.map_or_else(|| Arc::from(file), Arc::clone);
            let host = Host { place: place.clone(), file, vars, files, groups };
            self.hosts.insert(name.to_owned(), host);
        }
        let group = &*self.group_name(group);
        if let (Some(members), Some(host)) = (self.groups.get_mut(group), self.hosts.get_mut(name))
            && members.hosts.insert(name.to_owned())
        {
            host.groups.push(group.to_owned());
        }
        Ok(())
    }

    pub(super) fn set_host_var(
        &mut self,
        host: &str,
        key: &str,
        key_place: &Place,
        value: Node,
    ) -> Result<(), Problem> {
        let rules = &self.surroundings.rules;
        check_variable(key, key_place, &value, rules, &mut self.doubts)?;
        if let Some(host) = self.hosts.get_mut(host) {
            merging::set(&mut host.vars, key, value, rules.merges_hashes);
        }
        Ok(())
    }

    /// Sets a variable of a group; `ansible_group_priority` is not a variable but sets the priority of the group.
    pub(super) fn set_group_var(
        &mut self,
        group: &str,
        key: &str,
        key_place: &Place,
        value: Node,
        warnings: &mut Vec<Warning>,
    ) -> Result<(), Problem> {
        let (group, rules) = (self.group_name(group), &self.surroundings.rules);
        check_variable(key, key_place, &value, rules, warnings)?;
        let Some(group) = self.groups.get_mut(&*group) else { return Ok(()) };
        if key != "ansible_group_priority" {
            merging::set(&mut group.vars, key, value, rules.merges_hashes);
            return Ok(());
        }
        match whole_number(&value) {
            Some(priority) => group.priority = priority,
            // ansible-core 2.21 does the same.
            None => warnings.push(Warning {
                message: "`ansible_group_priority` is not a whole number, so the priority stays 1".to_owned(),
                place: Some(value.place),
            }),
        }
        Ok(())
    }

    /// Makes `child` a child of `parent`; both must exist.
    pub(super) fn add_child(&mut self, parent: &str, child: &str, place: &Place) {
        let (parent, child) = (&*self.group_name(parent), &*self.group_name(child));
        if let Some(group) = self.groups.get_mut(parent) {
            group.children.entry(child.to_owned()).or_insert_with(|| place.clone());
        }
        if let Some(group) = self.groups.get_mut(child) {
            group.parents.insert(parent.to_owned());
        }
    }

    /// Completes the groups after all sources are read, like Ansible.
    ///
    /// Groups without a parent go under `all`, `ungrouped` is determined again, and depths are measured.
    ///
    /// # Errors
    /// Groups that contain each other, or more than 64 levels of groups.
    pub(super) fn settle(&mut self, nowhere: &Place) -> Result<(), Problem> {
        if let Some(all) = self.groups.get("all")
            && let Some(parent) = all.parents.first()
        {
            let place = self.groups.get(parent).and_then(|group| group.children.get("all")).unwrap_or(nowhere);
            return Err(Problem::new(place, "`all` contains every group, so it can't be a child of one"));
        }
        self.adopt_orphans(nowhere);
        self.work_out_ungrouped();
        self.measure_depths(nowhere)
    }

    fn adopt_orphans(&mut self, nowhere: &Place) {
        // `ungrouped` is a child of `all` from the start, so it comes before the explicit children.
        let explicit = self.groups.get_mut("all").map(|all| std::mem::take(&mut all.children)).unwrap_or_default();
        self.add_child("all", "ungrouped", nowhere);
        for (child, place) in &explicit {
            self.add_child("all", child, place);
        }
        let orphans: Vec<String> = self
            .groups
            .iter()
            .filter(|(name, group)| name.as_str() != "all" && group.parents.is_empty())
            .map(|(name, _)| name.clone())
            .collect();
        for orphan in orphans {
            self.add_child("all", &orphan, nowhere);
        }
    }

    fn work_out_ungrouped(&mut self) {
        let Some(ungrouped) = self.groups.get_mut("ungrouped") else { return };
        for (name, host) in &mut self.hosts {
            let in_real_group = host.groups.iter().any(|group| group != "all" && group != "ungrouped");
            if in_real_group {
                host.groups.retain(|group| group != "ungrouped");
            } else if ungrouped.hosts.insert(name.clone()) {
                host.groups.push("ungrouped".to_owned());
            }
        }
        let hosts = &self.hosts;
        ungrouped
            .hosts
            .retain(|name| hosts.get(name).is_some_and(|host| host.groups.iter().any(|group| group == "ungrouped")));
    }

    /// Measures depths from `all` downwards; each group comes after all its parents, so that its longest path is known by then.
    fn measure_depths(&mut self, nowhere: &Place) -> Result<(), Problem> {
        let mut waiting: HashMap<String, usize> =
            self.groups.iter().map(|(name, group)| (name.clone(), group.parents.len())).collect();
        let mut ready = VecDeque::from(["all".to_owned()]);
        let mut reached = 0;
        while let Some(name) = ready.pop_front() {
            reached += 1;
            let Some(group) = self.groups.get(&name) else { continue };
            let depth = group.depth + 1;
            let children: Vec<(String, Place)> = group.children.iter().map(|(c, p)| (c.clone(), p.clone())).collect();
            for (child, place) in children {
                if depth > GROUP_DEPTH {
                    return Err(Problem::new(&place, format!("more than {GROUP_DEPTH} levels of nested groups")));
                }
                if let Some(group) = self.groups.get_mut(&child) {
                    group.depth = group.depth.max(depth);
                }
                if let Some(left) = waiting.get_mut(&child) {
                    *left -= 1;
                    if *left == 0 {
                        ready.push_back(child);
                    }
                }
            }
        }
        if reached == self.groups.len() { Ok(()) } else { Err(self.cycle(&waiting, nowhere)) }
    }

    /// Reports groups that contain each other, with the cycle from one of them back to itself.
    fn cycle(&self, waiting: &HashMap<String, usize>, nowhere: &Place) -> Problem {
        let stuck = |name: &str| waiting.get(name).is_some_and(|left| *left > 0);
        let mut path: Vec<&str> = Vec::new();
        let mut at = self.groups.keys().find(|name| stuck(name)).map(String::as_str);
        // A stuck group always has a stuck parent, so the path upwards must meet itself.
        while let Some(name) = at.filter(|name| !path.contains(name)) {
            path.push(name);
            let parents = self.groups.get(name).map(|group| &group.parents);
            at = parents.and_then(|parents| parents.iter().find(|parent| stuck(parent))).map(String::as_str);
        }
        let start = path.iter().position(|name| Some(*name) == at).unwrap_or_default();
        let mut circle: Vec<&str> = path.split_off(start);
        circle.reverse();
        let parent = circle.last().copied().unwrap_or_default();
        let child = circle.first().copied().unwrap_or_default();
        let place = self.groups.get(parent).and_then(|group| group.children.get(child)).unwrap_or(nowhere);
        let names: Vec<&str> = circle.iter().copied().chain([child]).map(|name| name as &str).collect();
        Problem::new(place, format!("groups contain each other: {}", names.join(" > ")))
    }

    /// Returns the hosts of a group and of all groups below it, each once.
    ///
    /// The group's own hosts come first, then those of its children, then those of their children. This is the order of tasks, of
    /// `serial` batches and of `groups['name'][0]`.
    #[must_use]
    pub fn hosts_of(&self, group: &str) -> Vec<&str> {
        let mut hosts: IndexSet<&str> = IndexSet::new();
        for name in self.with_descendants(group) {
            if let Some(group) = self.groups.get(name) {
                hosts.extend(group.hosts.iter().map(String::as_str));
            }
        }
        hosts.into_iter().collect()
    }

    /// Returns the group itself and all groups below it, level by level.
    fn with_descendants<'i>(&'i self, group: &'i str) -> IndexSet<&'i str> {
        let mut found: IndexSet<&str> = IndexSet::from([group]);
        let mut next = 0;
        while let Some(name) = found.get_index(next).copied() {
            next += 1;
            if let Some(group) = self.groups.get(name) {
                found.extend(group.children.keys().map(String::as_str));
            }
        }
        found
    }

    /// Returns all groups of a host except `all`: those that list it, and those above them.
    pub(super) fn ancestors_of_host(&self, host: &str) -> HashSet<&str> {
        let mut found: HashSet<&str> = HashSet::new();
        let direct = self.hosts.get(host).map(|host| &host.groups);
        let mut left: Vec<&str> = direct.into_iter().flatten().map(String::as_str).collect();
        while let Some(name) = left.pop() {
            if name != "all"
                && found.insert(name)
                && let Some(group) = self.groups.get(name)
            {
                left.extend(group.parents.iter().map(String::as_str));
            }
        }
        found
    }
}

/// Checks a variable that may be one for connections.
pub(super) fn check_variable(
    key: &str,
    key_place: &Place,
    value: &Node,
    rules: &Rules,
    warnings: &mut Vec<Warning>,
) -> Result<(), Problem> {
    match names::check_key(key, key_place, value).and_then(|()| names::check_port(key, value)) {
        Ok(()) => {}
        Err(problem) if !rules.is_lenient => return Err(problem),
        Err(problem) => {
            let warning = Warning::from(problem);
            // A range of hosts, or a script, has the same mistake many times.
            if !warnings.iter().any(|known| known.message == warning.message) {
                warnings.push(warning);
            }
        }
    }
    Ok(())
}

fn whole_number(value: &Node) -> Option<i64> {
    match &value.value {
        NodeValue::Int(number, _) => Some(*number),
        NodeValue::Bool(value) => Some(i64::from(*value)),
        NodeValue::String(text, _) => text.trim().parse().ok(),
        _ => None,
    }
}
