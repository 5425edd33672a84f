//! The module that a task calls, and its arguments.

use std::path::Path;

use crate::ansible::{Found, Kind};
use crate::inventory::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, nearest};

use super::arguments::{self, from_line};
use super::keywords::{Home, nearest_keyword};
use super::search::collection_of;
use super::shapes::{is_template, kind};
use super::{Reader, without_collection};
use crate::playbook::missing::help;

/// A module call in a task.
pub(super) struct Call {
    pub(super) module: String,
    pub(super) place: Place,
    pub(super) args: Node,
    /// Why there is no such module.
    pub(super) missing: Option<Problem>,
}

/// Modules of `ansible.builtin`, and others that are often called by their short names, that quorate does not have.
const OF_ANSIBLE: [&str; 13] = [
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
    "synchronize",
    "sysvinit",
];

impl Reader<'_> {
    /// Returns the name of a module as the vocabulary spells it, if the module exists.
    pub(super) fn module(&self, name: &str) -> Option<&'static str> {
        self.modules.get(without_collection(name)).copied()
    }

    /// Returns the full name of a module that quorate does not have, but the installed ansible-core has; `None` if there is none.
    ///
    /// # Errors
    /// Why there is no ansible-core that could be asked.
    pub(super) fn foreign(&self, name: &str) -> Result<Option<String>, String> {
        let plain = |part: &str| !part.is_empty() && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        if !name.split('.').all(plain) {
            return Ok(None);
        }
        let folders: Vec<&Path> = self.role.iter().map(|role| role.path.as_path()).collect();
        let own = self.role.as_ref().and_then(|role| collection_of(&role.path.join("tasks")));
        let collections: Vec<String> = own.into_iter().chain(self.collections.iter().cloned()).collect();
        let found = self.search.ansible.find(Kind::Module, name, &collections, &folders)?;
        Ok(found.map(|Found { name, .. }| match self.module(&name) {
            // Ansible's short names may lead to a module that quorate has.
            Some(own) => own.to_owned(),
            None if name.contains('.') => name,
            // One that stands beside the playbook or in a role.
            None => format!("ansible.legacy.{name}"),
        }))
    }

    /// Returns the full name of a module that quorate or the installed ansible-core has.
    fn known(&self, name: &str) -> Option<String> {
        self.module(name).map(str::to_owned).or_else(|| self.foreign(name).ok().flatten())
    }

    /// Returns the full name of a module like [`known`](Self::known), and reports one that does not exist.
    pub(super) fn either(&mut self, name: &str, place: &Place) -> Option<String> {
        let known = self.known(name);
        if known.is_none() {
            let problem = self.no_module(name, place);
            self.problems.push(problem);
        }
        known
    }

    /// Reads a call that is a key of the task: `copy: …`.
    pub(super) fn call(&mut self, name: &str, entry: &Entry) -> Call {
        let args = self.arguments(name, &entry.value, &entry.key_place);
        Call { module: name.to_owned(), place: entry.key_place.clone(), args, missing: None }
    }

    /// Reads a call of a module that is nowhere to be found. In a role or an included file it only counts if the task runs, so the task is kept there;
    /// and so it is if no ansible-core can be asked, which may have the module. Otherwise it is reported.
    fn missing(&mut self, name: &str, value: &Node, place: &Place) -> Option<Call> {
        let problem = self.no_module(name, place);
        let cannot_ask = self.search.ansible.is_there() && self.foreign(name).is_err();
        if !self.is_apart() && !cannot_ask {
            self.problems.push(problem);
            return None;
        }
        let args = match &value.value {
            NodeValue::Mapping(_) => value.clone(),
            NodeValue::Null => Node::new(place, NodeValue::Mapping(Vec::new())),
            _ => {
                let free = Entry { key: "_raw_params".to_owned(), key_place: place.clone(), value: value.clone() };
                Node::new(&value.place, NodeValue::Mapping(vec![free]))
            }
        };
        let bare = without_collection(name);
        let module = if bare.contains('.') { bare.to_owned() } else { format!("ansible.legacy.{bare}") };
        Some(Call { module, place: place.clone(), args, missing: Some(problem) })
    }

    /// Reads the call in `action:` or `local_action:`.
    pub(super) fn action(&mut self, entry: &Entry) -> Option<Call> {
        match &entry.value.value {
            NodeValue::String(text, _) => {
                let text = text.trim_start();
                let (name, line) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
                let value = NodeValue::String(line.to_owned(), ScalarStyle::Quoted);
                let value = Node::new(&entry.value.place, value);
                let Some(module) = self.known(name) else { return self.missing(name, &value, &entry.value.place) };
                let args = self.arguments(&module, &value, &entry.value.place);
                Some(Call { module, place: entry.value.place.clone(), args, missing: None })
            }
            NodeValue::Mapping(entries) => {
                let Some(named) = entries.iter().find(|inner| inner.key == "module") else {
                    self.problem(&entry.value.place, format!("`{}` does not name a module", entry.key));
                    return None;
                };
                let name = named.value.as_str().unwrap_or_default();
                let rest = entries.iter().filter(|inner| inner.key != "module").cloned().collect();
                let args = Node { value: NodeValue::Mapping(rest), ..entry.value.clone() };
                let Some(module) = self.known(name) else { return self.missing(name, &args, &named.value.place) };
                Some(Call { module, place: named.value.place.clone(), args, missing: None })
            }
            _ => {
                self.wrong_shape(&entry.key, &entry.value, "a module with its arguments");
                None
            }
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
            NodeValue::String(text, _) => from_line(text, false).is_ok_and(|line| !line.pairs.is_empty()),
            _ => false,
        };
        module - keyword + if shaped { 0.5 } else { 0.01 } + if entry.key.contains('.') { 1.0 } else { 0.0 }
    }

    /// Returns the arguments of a module as a mapping, however they are written.
    fn arguments(&mut self, module: &str, value: &Node, place: &Place) -> Node {
        match &value.value {
            NodeValue::Mapping(_) => value.clone(),
            NodeValue::Null => Node::new(place, NodeValue::Mapping(Vec::new())),
            NodeValue::String(text, _) => {
                let entries = self.argument_line(module, text, &value.place);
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
                let entries = self.argument_line(module, &text, &value.place);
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
        self.vocabulary.free_form.contains(&module)
    }

    /// Reads arguments written on one line.
    fn argument_line(&mut self, module: &str, text: &str, place: &Place) -> Vec<Entry> {
        let free_form = self.free_form(module);
        let arguments::Line { pairs, text: free, text_at } = match from_line(text, free_form) {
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
            if let Some(first) = entries.iter().find(|entry| entry.key == key) {
                let problem = Problem::new(&place, format!("the argument `{key}` is given twice"));
                self.problems.push(problem.related(&first.key_place, "first given here"));
                continue;
            }
            let value = Node::new(&place, NodeValue::String(value, ScalarStyle::Quoted));
            entries.push(Entry { key, key_place: place, value });
        }
        if let Some(at) = text_at {
            let place = within(place, text, at);
            if free_form {
                let value = Node::new(&place, NodeValue::String(free, ScalarStyle::Quoted));
                entries.push(Entry { key: "_raw_params".to_owned(), key_place: place, value });
            } else if is_template(text) && entries.is_empty() {
                self.problem(&place, format!("the arguments of `{module}` can't be one single template"));
            } else {
                let message = format!("`{module}` does not take free text");
                self.problem_with(&place, message, "write `key=value`, or a mapping of arguments");
            }
        }
        entries
    }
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
