//! The keywords that plays, blocks and tasks share.

use crate::inventory::{Entry, Node, NodeValue};

use super::Reader;
use super::shapes::is_template;
use crate::playbook::Directives;

/// The supported connections; `smart` means `ssh` here.
const CONNECTIONS: [&str; 3] = ["ssh", "smart", "local"];

impl Reader<'_> {
    /// Reads an entry into the directives; returns `false` if it is not one of them.
    pub(super) fn directive(&mut self, entry: &Entry, into: &mut Directives) -> bool {
        match entry.key.as_str() {
            "when" => into.when = self.expressions(entry),
            "tags" => into.tags = self.tags(entry),
            "vars" => into.vars = self.variables(entry),
            "environment" => into.environment = self.environment(entry),
            "notify" => into.notify = self.texts(entry),
            "become" => into.r#become = self.boolean(entry),
            "become_user" => into.become_user = self.text(entry),
            "become_method" => into.become_method = self.one_of(entry, &["sudo"]),
            "connection" => into.connection = self.one_of(entry, &CONNECTIONS),
            "remote_user" => into.remote_user = self.text(entry),
            "port" => into.port = self.port(entry),
            "ignore_errors" => into.ignore_errors = self.boolean(entry),
            "ignore_unreachable" => into.ignore_unreachable = self.boolean(entry),
            "no_log" => into.no_log = self.boolean(entry),
            "check_mode" => into.check_mode = self.boolean(entry),
            "diff" => into.diff = self.boolean(entry),
            "run_once" => into.run_once = self.boolean(entry),
            "delegate_to" => into.delegate_to = self.text(entry),
            "delegate_facts" => into.delegate_facts = self.boolean(entry),
            // Roles are looked for in those of the play, and all modules are built in.
            "collections" => drop(self.texts(entry)),
            "debugger" => self.debugger(entry),
            "module_defaults" => into.module_defaults = self.module_defaults(entry),
            "throttle" => into.throttle = self.number(entry, 0, true),
            "timeout" => into.timeout = self.number(entry, 0, true),
            "any_errors_fatal" => into.any_errors_fatal = self.boolean(entry),
            _ => return false,
        }
        true
    }

    /// Warns that no debugger will start.
    fn debugger(&mut self, entry: &Entry) {
        if !matches!(entry.value.value, NodeValue::Null) && entry.value.as_str() != Some("never") {
            let message = "`debugger` has no effect: quorate has no debugger";
            self.warn(&entry.key_place, message, "see what a task would do with `--check --diff`");
        }
    }

    /// Reads the arguments that tasks get by default: a mapping of modules, or a list of such mappings.
    fn module_defaults(&mut self, entry: &Entry) -> Vec<Entry> {
        let maps = match &entry.value.value {
            NodeValue::Sequence(maps) => maps.as_slice(),
            NodeValue::Null => &[],
            _ => std::slice::from_ref(&entry.value),
        };
        let mut defaults = Vec::new();
        for map in maps {
            let NodeValue::Mapping(entries) = &map.value else {
                self.wrong_shape("module_defaults", map, "a mapping of modules");
                continue;
            };
            for module in entries {
                let of_group = module.key.starts_with("group/");
                let known = if of_group { None } else { self.either(&module.key, &module.key_place) };
                let key = known.unwrap_or_else(|| module.key.clone());
                defaults.push(Entry { key, ..module.clone() });
            }
        }
        defaults
    }

    /// Reads one of a few names, or a template.
    pub(super) fn one_of(&mut self, entry: &Entry, known: &[&str]) -> Option<Node> {
        let node = self.text(entry)?;
        let name = node.as_str()?;
        if is_template(name) || known.contains(&name) {
            return Some(node);
        }
        let message = format!("`{}: {name}` is not supported by quorate yet", entry.key);
        self.problem_with(&node.place, message, format!("supported: {}", super::listed(known)));
        None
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
