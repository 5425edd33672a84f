//! Variable precedence: levels 2 to 10 of Ansible's rules, merged for one host.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;

use indexmap::IndexMap;

use super::{Group, Inventory, Vars, VarsFiles, Warning};
use crate::inventory::rules::{GroupNames, Level};
use crate::inventory::{Node, NodeValue, Place, Problem, ScalarStyle, Source, merging};

/// Names that mean this machine even if the inventory does not mention them (ansible-core 2.21, `constants.py: LOCALHOST`).
pub(super) const LOCALHOST: [&str; 3] = ["127.0.0.1", "localhost", "::1"];

impl Inventory {
    /// Returns the variables of a host, with their templates not rendered.
    ///
    /// This also works for `localhost`, `127.0.0.1` and `::1` if the inventory does not mention them.
    ///
    /// From low to high precedence: the inventory's variables of `all`, then those of the other groups; `group_vars/all` beside the
    /// inventory, then beside the playbook; `group_vars/*` beside the inventory, then beside the playbook; the inventory's host
    /// variables; `host_vars/*` beside the inventory, then beside the playbook. A value replaces a lower one as a whole. Groups are
    /// ordered by depth, then priority, then name. The inventory's [`Rules`](crate::inventory::Rules) may change the order of the levels, and
    /// merge mappings.
    #[must_use]
    pub fn host_vars(&self, host: &str) -> Vars {
        let mut vars = self.combined(self.levels(host));
        if self.is_implicit(host) && !self.own_host_vars(host, true).contains_key("ansible_connection") {
            let place = Place::new(&Source::new("<implicit localhost>", ""), 0, 0);
            let local = NodeValue::String("local".to_owned(), ScalarStyle::Quoted);
            vars.insert("ansible_connection".to_owned(), Node::new(&place, local));
        }
        vars
    }

    /// Returns one variable of a host, with the same precedence as [`Inventory::host_vars`]. Mappings are not merged.
    #[must_use]
    pub fn host_var(&self, host: &str, key: &str) -> Option<&Node> {
        self.levels(host).into_iter().rev().find_map(|level| level.get(key))
    }

    /// Returns all values that a variable has for a host, from low to high precedence.
    #[doc(hidden)]
    pub fn host_var_everywhere(&self, host: &str, key: &str) -> Vec<&Node> {
        self.levels(host).into_iter().filter_map(|level| level.get(key)).collect()
    }

    /// Returns whether a host is this machine, under a name that the inventory does not mention.
    #[must_use]
    pub fn is_implicit(&self, host: &str) -> bool {
        LOCALHOST.contains(&host) && !self.hosts.contains_key(host)
    }

    /// Returns the inventory's own copy of a host's name, if it has that host, or if the name means this machine.
    #[doc(hidden)]
    #[must_use]
    pub fn name_of(&self, host: &str) -> Option<&str> {
        let listed = self.hosts.get_key_value(host).map(|(name, _)| name.as_str());
        listed.or_else(|| LOCALHOST.into_iter().find(|name| *name == host))
    }

    fn levels(&self, host: &str) -> Vec<&Vars> {
        let all: Vec<&Group> = self.groups.get("all").into_iter().collect();
        let groups = self.groups_by_weight(host);
        let mut levels: Vec<&Vars> = Vec::new();
        for level in &self.rules().precedence {
            match level {
                Level::AllInInventory => levels.extend(all.iter().map(|all| &all.vars)),
                Level::GroupsInInventory => levels.extend(groups.iter().map(|group| &group.vars)),
                Level::AllBesideInventory => levels.extend(by_folder(&all, |files| &files.inventory)),
                Level::AllBesidePlaybook => levels.extend(by_folder(&all, |files| &files.playbook)),
                Level::GroupsBesideInventory => levels.extend(by_folder(&groups, |files| &files.inventory)),
                Level::GroupsBesidePlaybook => levels.extend(by_folder(&groups, |files| &files.playbook)),
            }
        }
        levels.extend(self.hosts.get(host).map(|own| &own.vars));
        if let Some(VarsFiles { inventory, playbook, .. }) = self.files_of(host) {
            levels.extend(inventory.iter().chain(playbook));
        }
        levels
    }

    /// Returns the `host_vars` of a host, if it has any.
    fn files_of(&self, host: &str) -> Option<&VarsFiles> {
        self.hosts.get(host).map_or_else(|| self.of_implicit.get(host), |own| own.files.as_deref())
    }

    /// Returns the names of this machine that the inventory does not mention.
    pub(in crate::inventory) fn implicit_names(&self) -> Vec<&'static str> {
        LOCALHOST.into_iter().filter(|name| self.is_implicit(name)).collect()
    }

    /// Combines levels of variables, which come lowest first.
    fn combined<'v>(&self, levels: impl IntoIterator<Item = &'v Vars>) -> Vars {
        let all = levels.into_iter().flatten();
        if self.rules().merges_hashes {
            let mut vars = Vars::new();
            all.for_each(|(key, value)| merging::set(&mut vars, key, value.clone(), true));
            return vars;
        }
        let highest: IndexMap<&String, &Node> = all.collect();
        highest.into_iter().map(|(key, value)| (key.clone(), value.clone())).collect()
    }

    fn own_vars(&self, vars: &Vars, files: Option<&VarsFiles>, with_playbook: bool) -> Vars {
        let beside_inventory = files.into_iter().flat_map(|files| &files.inventory);
        let beside_playbook = files.filter(|_| with_playbook).into_iter().flat_map(|files| &files.playbook);
        self.combined([vars].into_iter().chain(beside_inventory).chain(beside_playbook))
    }

    /// Returns the encrypted variables files of a host and its groups that no vault password opens, or those of all hosts and groups.
    ///
    /// The variables in them are missing, so nothing should be done that depends on the host's variables.
    #[must_use]
    pub fn locked_files(&self, host: Option<&str>) -> Vec<Problem> {
        let files: Vec<&VarsFiles> = match host {
            None => self
                .groups
                .values()
                .map(|group| &group.files)
                .chain(self.hosts.values().filter_map(|host| host.files.as_deref()))
                .chain(self.of_implicit.values())
                .collect(),
            Some(host) => {
                let groups = self.groups.get("all").into_iter().chain(self.groups_by_weight(host));
                groups.map(|group| &group.files).chain(self.files_of(host)).collect()
            }
        };
        let mut locked: Vec<Problem> = Vec::new();
        for problem in files.into_iter().flat_map(|files| &files.locked) {
            // A folder may be the inventory's and the playbook's at the same time.
            if !locked.iter().any(|known| known.place.source.name == problem.place.source.name) {
                locked.push(problem.clone());
            }
        }
        locked
    }

    /// Returns the groups of a host except `all`, lowest precedence first: by depth, priority and name.
    fn groups_by_weight(&self, host: &str) -> Vec<&Group> {
        let mut groups: Vec<(&str, &Group)> =
            self.ancestors_of_host(host).into_iter().filter_map(|name| Some((name, self.groups.get(name)?))).collect();
        groups.sort_by_key(|(name, group)| (group.depth, group.priority, *name));
        groups.into_iter().map(|(_, group)| group).collect()
    }

    /// Returns the sorted names of a host's groups without `all`, which is the magic variable `group_names`.
    #[must_use]
    pub fn group_names_of(&self, host: &str) -> Vec<&str> {
        let mut names: Vec<&str> = self.ancestors_of_host(host).into_iter().collect();
        names.sort_unstable();
        names
    }

    /// Returns every group with the hosts in it and below it, in their order, which is the magic variable `groups`.
    #[must_use]
    pub fn groups(&self) -> IndexMap<&str, Vec<&str>> {
        self.groups.keys().map(|name| (name.as_str(), self.hosts_of(name))).collect()
    }

    /// Returns the source that first mentions a host, which is the magic variable `inventory_file`: an absolute path, or the host list.
    #[must_use]
    pub fn inventory_file(&self, host: &str) -> Option<&Path> {
        self.hosts.get(host).map(|host| host.file.as_ref())
    }

    /// Returns the folder of [`Inventory::inventory_file`], which is empty for a host list.
    #[must_use]
    pub fn inventory_dir(&self, host: &str) -> Option<&Path> {
        self.inventory_file(host).map(|file| file.parent().unwrap_or(Path::new("")))
    }

    /// Returns the variables that are set on a host itself: in the inventory, in the `host_vars` beside it, and with `with_playbook`
    /// also in those beside the playbook.
    #[must_use]
    pub fn own_host_vars(&self, host: &str, with_playbook: bool) -> Vars {
        let none = Vars::new();
        self.own_vars(self.hosts.get(host).map_or(&none, |own| &own.vars), self.files_of(host), with_playbook)
    }

    /// Returns the variables that are set on a group itself, like [`Inventory::own_host_vars`], and its priority unless that is 1.
    #[must_use]
    pub fn own_group_vars(&self, group: &str, with_playbook: bool) -> Vars {
        let Some(group) = self.groups.get(group) else { return Vars::new() };
        let mut vars = self.own_vars(&group.vars, Some(&group.files), with_playbook);
        if group.priority != 1 {
            let place = Place::new(&Source::new("<priority>", ""), 0, 0);
            let value = NodeValue::Int(group.priority, group.priority.to_string());
            vars.insert("ansible_group_priority".to_owned(), Node::new(&place, value));
        }
        vars
    }

    /// Returns the hosts that a group lists by name.
    pub fn members_of(&self, group: &str) -> impl Iterator<Item = &str> {
        self.groups.get(group).into_iter().flat_map(|group| group.hosts.iter().map(String::as_str))
    }

    /// Returns the direct child groups of a group, in their order.
    pub fn children_of(&self, group: &str) -> impl Iterator<Item = &str> {
        self.groups.get(group).into_iter().flat_map(|group| group.children.keys().map(String::as_str))
    }

    /// Warns about things that are allowed but hardly intended.
    pub(super) fn look_over(&self, warnings: &mut Vec<Warning>) {
        for name in self.groups.keys().filter(|name| self.hosts.contains_key(*name)) {
            let place = self.hosts.get(name).map(|host| host.place.clone());
            warnings.push(Warning { message: format!("`{name}` is both a host and a group"), place });
        }
        let odd: Vec<&str> = self.group_names().filter(|name| !is_variable_name(name)).collect();
        if !odd.is_empty() && self.rules().group_names == GroupNames::Warn {
            let message = format!("templates can't use group names that are not variable names: {}", odd.join(", "));
            warnings.push(Warning { message, place: None });
        }
        self.warn_of_shared_addresses(warnings);
    }

    /// Warns about two names for one machine: a rolling play would take it down twice, and no longer one host at a time.
    ///
    /// Addresses that are templates are skipped, because they are only known when they are rendered.
    fn warn_of_shared_addresses(&self, warnings: &mut Vec<Warning>) {
        let mut known: HashMap<(String, String), &str> = HashMap::new();
        let mut shared: BTreeMap<(String, String), Vec<&str>> = BTreeMap::new();
        for name in self.hosts.keys() {
            let last_set = |keys: [&str; 2]| {
                keys.iter().rev().find_map(|key| self.host_var(name, key)).map(crate::inventory::python::str)
            };
            let address = last_set(["ansible_host", "ansible_ssh_host"]).unwrap_or_else(|| name.clone());
            let port = last_set(["ansible_port", "ansible_ssh_port"]).unwrap_or_default();
            let connection = self.host_var(name, "ansible_connection").and_then(Node::as_str);
            if address.contains("{{") || port.contains("{{") || connection == Some("local") {
                continue;
            }
            let key = (address.to_ascii_lowercase(), port);
            match known.get(&key) {
                Some(first) => shared.entry(key).or_insert_with(|| vec![first]).push(name),
                None => {
                    known.insert(key, name);
                }
            }
        }
        for ((address, _), names) in shared {
            let place = names.get(1).and_then(|name| self.hosts.get(*name)).map(|host| host.place.clone());
            let message = format!("{} are the same machine: all have the address {address}", names.join(" and "));
            warnings.push(Warning { message, place });
        }
    }
}

/// Returns the variables of groups folder by folder: a later folder takes precedence over all groups of an earlier one.
fn by_folder<'g>(groups: &[&'g Group], pick: fn(&VarsFiles) -> &Vec<Vars>) -> Vec<&'g Vars> {
    let folders = groups.iter().map(|group| pick(&group.files).len()).max().unwrap_or_default();
    (0..folders).flat_map(|at| groups.iter().filter_map(move |group| pick(&group.files).get(at))).collect()
}

fn is_variable_name(name: &str) -> bool {
    !name.starts_with(|c: char| c.is_ascii_digit()) && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}
