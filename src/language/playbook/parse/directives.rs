//! The keywords that plays, blocks and tasks share.

use crate::inventory::{Entry, Node, NodeValue, Place, Problem};

use super::Reader;
use super::shapes::is_empty;
use crate::playbook::{ActionGroup, Directives};

impl Reader<'_> {
    /// Reads an entry into the directives; returns `false` if it is not one of them.
    pub(super) fn directive(&mut self, entry: &Entry, into: &mut Directives) -> bool {
        match entry.key.as_str() {
            "tags" => into.tags = self.tags(entry),
            "vars" => into.vars = self.variables(entry),
            "environment" => into.environment = self.environment(entry),
            "notify" => into.notify = self.names(entry),
            "become_user" => into.become_user = self.text(entry).or_else(|| reset(entry)),
            "become_method" => into.become_method = self.plugin(entry),
            "become_exe" => into.become_exe = self.text(entry),
            "become_flags" => into.become_flags = self.text(entry),
            "connection" => into.connection = self.plugin(entry),
            "remote_user" => into.remote_user = self.text(entry),
            "delegate_to" => into.delegate_to = self.text(entry).or_else(|| reset(entry)),
            // The readers of plays, blocks and tasks look for modules in them.
            "collections" => drop(self.names(entry)),
            "module_defaults" => self.module_defaults(entry, into),
            _ => {
                let mut flaws = std::mem::take(&mut into.flaws);
                let is_directive = self.deferred(&mut flaws, |reader| reader.late_directive(entry, into));
                into.flaws = flaws;
                return is_directive;
            }
        }
        true
    }

    /// Reads a directive whose value Ansible checks only when a task runs; returns `false` if the entry is not one of them.
    fn late_directive(&mut self, entry: &Entry, into: &mut Directives) -> bool {
        match entry.key.as_str() {
            "when" => into.when = self.expressions(entry),
            "become" => into.r#become = self.switch(entry),
            "port" => into.port = self.port(entry),
            "ignore_errors" => into.ignore_errors = self.switch(entry),
            "ignore_unreachable" => into.ignore_unreachable = self.switch(entry),
            "no_log" => into.no_log = self.flag(entry),
            "check_mode" => into.check_mode = self.flag(entry),
            "diff" => into.diff = self.flag(entry),
            "run_once" => into.run_once = self.switch(entry),
            "delegate_facts" => into.delegate_facts = self.switch(entry),
            "throttle" => into.throttle = self.number(entry, i64::MIN, true),
            "timeout" => into.timeout = self.number(entry, 0, true),
            "any_errors_fatal" => into.any_errors_fatal = self.switch(entry),
            _ => return false,
        }
        true
    }

    /// Reads yes or no. A wrong value is reported and kept: a wrong `no_log` hides the result, too.
    fn flag(&mut self, entry: &Entry) -> Option<Node> {
        self.boolean(entry).or_else(|| Some(entry.value.clone()).filter(|node| !is_empty(node)))
    }

    /// Reads yes or no. Without a value, the keyword is off, whatever the block or the play says.
    fn switch(&mut self, entry: &Entry) -> Option<Node> {
        self.flag(entry).or_else(|| reset(entry).map(|node| Node { value: NodeValue::Bool(false), ..node }))
    }

    /// Reads the name of a plugin, without `ansible.builtin.`. The engine knows which ones it has.
    fn plugin(&mut self, entry: &Entry) -> Option<Node> {
        let mut node = self.text(entry)?;
        if let NodeValue::String(name, _) = &mut node.value {
            *name = super::without_collection(name).to_owned();
        }
        Some(node)
    }

    /// Reads a block or a task with the `collections` among its entries, in which short names of modules are looked for.
    pub(super) fn with_collections<T>(&mut self, entries: &[Entry], read: impl FnOnce(&mut Self) -> T) -> T {
        let Some(entry) = entries.iter().find(|entry| entry.key == "collections") else { return read(self) };
        let names = self.names(entry);
        let own = names.iter().filter_map(Node::as_str).map(str::to_owned).chain(self.collections.clone()).collect();
        let outer = std::mem::replace(&mut self.collections, own);
        let value = read(self);
        self.collections = outer;
        value
    }

    /// Reads the arguments that tasks get by default: a mapping of modules, or a list of such mappings.
    fn module_defaults(&mut self, entry: &Entry, into: &mut Directives) {
        let maps = match &entry.value.value {
            NodeValue::Sequence(maps) => maps.as_slice(),
            NodeValue::Null => &[],
            _ => std::slice::from_ref(&entry.value),
        };
        for map in maps {
            let NodeValue::Mapping(entries) = &map.value else {
                self.wrong_shape("module_defaults", map, "a mapping of modules");
                continue;
            };
            for module in entries {
                let keys = match module.key.strip_prefix("group/") {
                    Some(group) => {
                        into.action_groups.extend(self.action_group(group, &module.key_place));
                        vec![module.key.clone()]
                    }
                    None => self.modules_called(&module.key, &module.key_place),
                };
                into.module_defaults.extend(keys.into_iter().map(|key| Entry { key, ..module.clone() }));
            }
        }
    }

    /// Returns a group of modules. Without an ansible-core there is none, and no task can call its modules either.
    fn action_group(&mut self, name: &str, place: &Place) -> Option<ActionGroup> {
        let Some(group) = self.search.ansible.group(name).ok()? else {
            self.problem(place, format!("there is no group of modules `{name}`"));
            return None;
        };
        self.warnings.extend(group.warnings.into_iter().map(|text| Problem::new(place, text)));
        let modules = group.members.into_iter().map(|member| self.as_in_tasks(member)).collect();
        Some(ActionGroup { key: format!("group/{name}"), modules })
    }

    /// Reads a TCP port.
    fn port(&mut self, entry: &Entry) -> Option<Node> {
        let node = self.number(entry, 1, true)?;
        match &node.value {
            // YAML reads `port: 022` as 18, which is never meant.
            NodeValue::Int(number, text) if *number > 65535 || (text.len() > 1 && text.starts_with('0')) => {
                self.problem(&node.place, "`port` must be a decimal number from 1 to 65535");
                None
            }
            _ => Some(node),
        }
    }
}

/// Returns null for an empty keyword: as in Ansible, it overrides the value of the block or the play.
fn reset(entry: &Entry) -> Option<Node> {
    is_empty(&entry.value).then(|| Node::new(&entry.value.place, NodeValue::Null))
}
