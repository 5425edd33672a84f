//! The module that a task calls, and its arguments.

use std::path::Path;
use std::sync::Arc;

use crate::ansible::{Found, Kind};
use crate::inventory::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, looks, nearest};

use super::arguments::{self, Keys, first_word, from_line};
use super::keywords::{Home, nearest_keyword};
use super::search::collection_of;
use super::shapes::{is_template, kind};
use super::{Parser, Reader, without_collection};
use crate::playbook::missing::help;
use crate::playbook::tree::is_all_template;
use crate::playbook::{Role, Task};

/// A module call in a task.
pub(super) struct Call {
    pub(super) module: String,
    pub(super) place: Place,
    pub(super) args: Node,
    /// Why there is no such module.
    pub(super) missing: Option<Problem>,
    /// Whether the missing module counts only when the task runs, although ansible-core lacks it too.
    pub(super) is_sought_late: bool,
    /// The template that gives the module's name.
    pub(super) template: Option<Node>,
}

impl Call {
    fn new(module: String, place: &Place, args: Node) -> Self {
        Self { module, place: place.clone(), args, missing: None, is_sought_late: false, template: None }
    }
}

/// The argument that holds free text.
const TEXT: &str = "_raw_params";

/// Modules whose work the engine does, so that no plugin can take their place.
const OF_THE_ENGINE: [&str; 7] =
    ["add_host", "group_by", "include_role", "include_tasks", "include_vars", "meta", "set_fact"];

/// Modules of `ansible.builtin`, and others that are often called by their short names, that quorate does not have.
const OF_ANSIBLE: [&str; 12] = [
    "acl",
    "at",
    "dpkg_selections",
    "expect",
    "filesystem",
    "lvol",
    "npm",
    "parted",
    "rpm_key",
    "selinux",
    "subversion",
    "sysvinit",
];

impl Parser<'_> {
    /// Returns a task whose module comes from a template as it would be with `name` in that place. `role` is the role of the task.
    ///
    /// # Errors
    /// If there is no such module.
    pub fn calling(self, task: &Task, name: &str, role: Option<&Arc<Role>>) -> Result<Task, Problem> {
        let mut reader = Reader::new(self.vocabulary, self.search);
        reader.role = role.cloned();
        let module = reader.known(name).ok_or_else(|| reader.no_module(name, &task.module_place))?;
        let mut task = Task { module, ..task.clone() };
        task.computed.module = None;
        reader.settle_arguments(&mut task);
        Ok(task)
    }
}

impl Reader<'_> {
    /// Returns the name of a module as the vocabulary spells it, if the module exists.
    pub(super) fn module(&self, name: &str) -> Option<&'static str> {
        self.modules.get(without_collection(name)).copied()
    }

    /// Returns the name of a module that quorate has. As in Ansible, a plugin of that name beside the playbook or in the role takes its place.
    pub(super) fn built_in(&self, name: &str) -> Option<String> {
        let own = self.module(name)?;
        // The playbooks that come with quorate are not files, and have no plugins beside them.
        let is_shipped = self.sources.first().is_some_and(|source| !looks::at(&source.name, Path::is_file));
        let mut folders = self.role.iter().map(|role| &role.path).chain([&self.home]);
        let is_replaced = !is_shipped
            && !name.starts_with("ansible.builtin.")
            && folders.any(|folder| looks::at(folder, plugins_in).iter().any(|plugin| plugin == own))
            && !OF_THE_ENGINE.contains(&own)
            && self.foreign(own).is_ok();
        Some(if is_replaced { format!("ansible.legacy.{own}") } else { own.to_owned() })
    }

    /// Returns the full name of a module that quorate does not have, but the installed ansible-core has; `None` if there is none.
    ///
    /// # Errors
    /// Why there is no ansible-core that could be asked.
    pub(super) fn foreign(&self, name: &str) -> Result<Option<String>, String> {
        let plain =
            |part: &str| !part.is_empty() && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '_' || c == '-');
        if !name.split('.').all(plain) {
            return Ok(None);
        }
        let folders: Vec<&Path> = self.role.iter().map(|role| role.path.as_path()).collect();
        let own = self.role.as_ref().and_then(|role| collection_of(&role.path.join("tasks")));
        let mut collections: Vec<String> = own.into_iter().chain(self.collections.iter().cloned()).collect();
        if !collections.is_empty()
            && !collections.iter().any(|name| name == "ansible.builtin" || name == "ansible.legacy")
        {
            collections.push("ansible.legacy".to_owned());
        }
        let found = self.search.ansible.find(Kind::Module, name, &collections, &folders)?;
        Ok(found.map(|Found { name, .. }| self.as_in_tasks(name)))
    }

    /// Returns the name that tasks have for a module that Ansible has found.
    pub(super) fn as_in_tasks(&self, name: String) -> String {
        match self.module(&name) {
            // Ansible's short names may lead to a module that quorate has.
            Some(own) => own.to_owned(),
            None if name.contains('.') => name,
            // One that stands beside the playbook or in a role.
            None => format!("ansible.legacy.{name}"),
        }
    }

    /// Returns the full name of a module that quorate or the installed ansible-core has.
    fn known(&self, name: &str) -> Option<String> {
        self.built_in(name).or_else(|| self.foreign(name).ok().flatten())
    }

    /// Whether the ansible-core that may have a module is not installed, or does not start.
    fn cannot_ask(&self, name: &str) -> bool {
        self.search.ansible.is_there() && self.foreign(name).is_err()
    }

    /// Returns the modules that a key of `module_defaults` stands for, and reports one that does not exist.
    pub(super) fn modules_called(&mut self, name: &str, place: &Place) -> Vec<String> {
        let mut modules: Vec<String> =
            self.known(name).into_iter().chain(self.module(name).map(str::to_owned)).collect();
        if let Some(full) = modules.first().filter(|name| name.contains('.')) {
            modules.extend(self.search.ansible.with_same_action(full));
        }
        modules.sort_unstable();
        modules.dedup();
        if modules.is_empty() {
            let problem = self.no_module(name, place);
            // An ansible-core may have it.
            if self.cannot_ask(name) { &mut self.warnings } else { &mut self.problems }.push(problem);
        }
        modules
    }

    /// Reads a call that is a key of the task: `copy: …`.
    pub(super) fn call(&mut self, name: &str, entry: &Entry) -> Call {
        let args = self.arguments(name, &entry.value, &entry.key_place);
        Call::new(name.to_owned(), &entry.key_place, args)
    }

    /// Reads a key that looks like a module, but is nowhere to be found. In a role or an included file it only counts if the task runs, so the task is
    /// kept there; and so it is if no ansible-core can be asked, which may have the module. Otherwise it is reported.
    fn missing(&mut self, name: &str, value: &Node, place: &Place) -> Option<Call> {
        if !self.is_apart() && !self.cannot_ask(name) {
            let problem = self.no_module(name, place);
            self.problems.push(problem);
            return None;
        }
        let args = match &value.value {
            NodeValue::Mapping(_) => value.clone(),
            NodeValue::Null => Node::new(place, NodeValue::Mapping(Vec::new())),
            _ => Node::new(&value.place, NodeValue::Mapping(vec![text_entry(value.clone())])),
        };
        Some(self.missing_call(name, args, place))
    }

    fn missing_call(&self, name: &str, args: Node, place: &Place) -> Call {
        let bare = without_collection(name);
        let module = if bare.contains('.') { bare.to_owned() } else { format!("ansible.legacy.{bare}") };
        Call { missing: Some(self.no_module(name, place)), ..Call::new(module, place, args) }
    }

    /// Reads the call in `action:` or `local_action:`.
    pub(super) fn action(&mut self, entry: &Entry) -> Option<Call> {
        match &entry.value.value {
            NodeValue::String(..) => Some(self.action_line(&entry.value)),
            NodeValue::Mapping(entries) => {
                let Some(named) = entry.value.get("module").filter(|named| named.as_str().is_some()) else {
                    self.problem(&entry.value.place, format!("`{}` does not name a module", entry.key));
                    return None;
                };
                let mut call = self.action_line(named);
                // Of several values for one argument, that under `args` counts, then that on the module's line.
                let inner = entry.value.get("args").map(|args| self.arguments("", args, &args.place));
                let inner = inner.unwrap_or_else(|| Node::new(&entry.value.place, NodeValue::Mapping(Vec::new())));
                let on_line = call.args.as_mapping().unwrap_or_default().iter();
                let beside = entries.iter().filter(|inner| inner.key != "module" && inner.key != "args");
                let all = with_args(inner, on_line.chain(beside).cloned().collect());
                call.args = Node { value: all.value, ..entry.value.clone() };
                Some(call)
            }
            _ => {
                self.wrong_shape(&entry.key, &entry.value, "a module with its arguments");
                None
            }
        }
    }

    /// Reads a module's name, which may be a template, and the arguments behind it. Ansible looks for that module only when the task runs.
    fn action_line(&mut self, node: &Node) -> Call {
        let (name, line) = first_word(node.as_str().unwrap_or_default());
        let known = self.known(name);
        let args = self.arguments(known.as_deref().unwrap_or(name), &text_like(node, line), &node.place);
        match known {
            Some(module) => Call::new(module, &node.place, args),
            None if is_template(name) => {
                Call { template: Some(text_like(node, name)), ..Call::new(name.to_owned(), &node.place, args) }
            }
            None => Call { is_sought_late: self.foreign(name).is_ok(), ..self.missing_call(name, args, &node.place) },
        }
    }

    /// Returns the problem that a module does not exist.
    fn no_module(&self, name: &str, place: &Place) -> Problem {
        let problem = Problem::new(place, format!("unknown module `{name}`"));
        let bare = without_collection(name);
        let near = nearest(bare, self.vocabulary.modules.iter().copied());
        let is_another = bare.contains('.') || OF_ANSIBLE.contains(&bare);
        let help = match near.filter(|_| !is_another) {
            Some(near) => format!("did you mean `{near}`?"),
            None if !self.search.ansible.is_there() => "`quorate doc` lists the available modules".to_owned(),
            None => help(&self.search.ansible, Kind::Module, bare),
        };
        problem.help(help)
    }

    /// Reports the keys of a task that are neither keywords nor modules. If the task calls no module, the one that looks most like a module is taken for
    /// one.
    pub(super) fn unknown_keys(&mut self, entries: &[&Entry], calls: &mut Vec<Call>, home: Home) {
        let likeness = |entry: &&&Entry| self.moduleness(entry, home);
        let module = entries.iter().max_by(|a, b| likeness(a).total_cmp(&likeness(b)));
        let module = module.filter(|entry| calls.is_empty() && likeness(entry) > 0.0).map(|entry| entry.key.clone());
        for entry in entries {
            if module.as_ref() == Some(&entry.key) {
                calls.extend(self.missing(&entry.key, &entry.value, &entry.key_place));
            } else {
                self.unknown_keyword(entry, home);
            }
        }
    }

    /// Returns how much an unknown key looks like a module: above zero if it looks more like a module than like a keyword.
    fn moduleness(&self, entry: &Entry, home: Home) -> f64 {
        let likeness = |name: Option<&'static str>| name.map_or(0.0, |name| strsim::jaro_winkler(&entry.key, name));
        let module = likeness(nearest(without_collection(&entry.key), self.vocabulary.modules.iter().copied()));
        let keyword = likeness(nearest_keyword(&entry.key, home));
        let shaped = match &entry.value.value {
            NodeValue::Mapping(_) => true,
            NodeValue::String(text, _) => from_line(text, Keys::Names).is_ok_and(|line| !line.pairs.is_empty()),
            _ => false,
        };
        module - keyword + if shaped { 0.5 } else { 0.01 } + if entry.key.contains('.') { 1.0 } else { 0.0 }
    }

    /// Returns the arguments of a module as a mapping, however they are written.
    fn arguments(&mut self, module: &str, value: &Node, place: &Place) -> Node {
        match &value.value {
            NodeValue::Mapping(_) => value.clone(),
            NodeValue::Null => Node::new(place, NodeValue::Mapping(Vec::new())),
            NodeValue::String(..) if value.tag.as_deref() == Some("!vault") => {
                Node::new(&value.place, NodeValue::Mapping(vec![text_entry(value.clone())]))
            }
            NodeValue::String(text, _) => {
                let entries = self.argument_line(module, text, value);
                Node::new(&value.place, NodeValue::Mapping(entries))
            }
            NodeValue::Bool(truth) if self.free_form(module) && written(value) != truth.to_string() => {
                let problem =
                    Problem::new(&value.place, format!("YAML reads `{}` as {truth}, not as a program", written(value)));
                self.problems.push(problem.help(format!("write it in quotes: \"{}\"", written(value))));
                Node::new(place, NodeValue::Mapping(Vec::new()))
            }
            NodeValue::Bool(_) | NodeValue::Int(..) | NodeValue::Float(..) if self.free_form(module) => {
                let text = super::shapes::scalar_text(value).unwrap_or_default();
                let entries = self.argument_line(module, &text, value);
                Node::new(&value.place, NodeValue::Mapping(entries))
            }
            _ => {
                let message = format!("the arguments of `{module}` must be a mapping, found {}", kind(value));
                self.problem(&value.place, message);
                Node::new(place, NodeValue::Mapping(Vec::new()))
            }
        }
    }

    fn free_form(&self, module: &str) -> bool {
        self.vocabulary.free_form.contains(&without_collection(module))
    }

    /// Reads arguments written on one line; `text` is the text of `node`.
    fn argument_line(&mut self, module: &str, text: &str, node: &Node) -> Vec<Entry> {
        let place = &node.place;
        let keys = match (self.free_form(module), OF_THE_ENGINE.contains(&module)) {
            (true, true) => Keys::Names,
            (true, false) => Keys::BesideFreeForm,
            (false, _) => Keys::All,
        };
        let arguments::Line { pairs, text: free, text_at } = match from_line(text, keys) {
            Ok(line) => line,
            Err(at) => {
                let message = "a quote or a template is never closed";
                self.problem_with(
                    &within(place, text, at..at + 1),
                    message,
                    "write the arguments as a mapping instead",
                );
                return Vec::new();
            }
        };
        let mut entries: Vec<Entry> = Vec::new();
        for (key, value, range) in pairs {
            let place = within(place, text, range);
            if let Some(first) = entries.iter().position(|entry| entry.key == key) {
                let problem = Problem::new(&place, format!("the argument `{key}` is given twice; this one counts"));
                self.warnings.push(problem.related(&entries.remove(first).key_place, "first given here"));
            }
            entries.push(Entry { key, key_place: place.clone(), value: Node { place, ..text_like(node, &value) } });
        }
        if let Some(at) = text_at {
            entries.push(text_entry(Node { place: within(place, text, at), ..text_like(node, &free) }));
        }
        entries
    }

    /// Checks the arguments of a task whose module is known. If the module takes no free text, a template in that place gives its arguments.
    pub(super) fn settle_arguments(&mut self, task: &mut Task) {
        let module = task.module.as_str();
        let NodeValue::Mapping(entries) = &mut task.args.value else { return };
        if self.free_form(module) {
            return;
        }
        for entry in entries.iter().filter(|entry| entry.key.starts_with("_ansible_")) {
            let message =
                format!("`{}` can't be an argument: its prefix is reserved for internal use only.", entry.key);
            self.problem(&entry.key_place, message);
        }
        let Some(at) = entries.iter().position(|entry| entry.key == TEXT) else { return };
        let is_unknown = task.missing.is_some() || task.computed.module.is_some();
        if is_unknown || (module.contains('.') && self.search.ansible.takes_text(module)) {
            return;
        }
        let text = entries.remove(at).value;
        let help = "write `key=value` with quotes around a value that has blanks, or a mapping of arguments";
        if text.as_str().is_some_and(is_all_template) {
            task.computed.arguments.push(text);
        } else if module == "set_fact" {
            self.warn(&text.place, "`set_fact` ignores this text", help);
        } else {
            let message = format!("`{module}` does not support raw params, that is, free text");
            task.directives.flaws.push(Problem::new(&text.place, message).help(help));
        }
    }
}

/// Returns the names of the modules and action plugins in the folder of a playbook or a role.
fn plugins_in(folder: &Path) -> Arc<[String]> {
    let files = ["library", "action_plugins"].into_iter().flat_map(|kind| std::fs::read_dir(folder.join(kind)));
    let paths = files.flatten().flatten().map(|file| file.path());
    let programs = paths.filter(|path| path.extension().is_none_or(|ending| ending == "py") && path.is_file());
    programs.filter_map(|path| Some(path.file_stem()?.to_str()?.to_owned())).collect()
}

/// Returns a text at the place of a node, and with its tag.
fn text_like(node: &Node, text: &str) -> Node {
    Node { tag: node.tag.clone(), ..Node::new(&node.place, NodeValue::String(text.to_owned(), ScalarStyle::Quoted)) }
}

fn text_entry(value: Node) -> Entry {
    Entry { key: TEXT.to_owned(), key_place: value.place.clone(), value }
}

/// Adds more arguments to those of a module; the module's own win.
pub(super) fn with_args(mut node: Node, more: Vec<Entry>) -> Node {
    if let NodeValue::Mapping(own) = &mut node.value {
        for entry in more {
            if !own.iter().any(|known| known.key == entry.key) {
                own.push(entry);
            }
        }
    }
    node
}

/// Returns the place of a part of a scalar, or the place of the whole scalar if its text is written differently in the source.
fn within(place: &Place, text: &str, part: std::ops::Range<usize>) -> Place {
    let Some(written) = place.source.text.get(place.start..place.end) else { return place.clone() };
    // `action: copy src=a` only passes on the end of the scalar.
    match written.find(text) {
        Some(at) if !text.is_empty() => {
            Place::new(&place.source, place.start + at + part.start, place.start + at + part.end)
        }
        _ => place.clone(),
    }
}

/// Returns a value as it is written in the file.
fn written(node: &Node) -> &str {
    node.place.source.text.get(node.place.start..node.place.end).unwrap_or_default()
}
