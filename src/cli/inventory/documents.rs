//! `quorate inventory --yaml` and `--toml`: the inventory as a file that can be read again.

use std::collections::HashSet;
use std::io;

use serde_json::{Map, Value};

use crate::inventory::{Inventory, Node, NodeValue, Place, ScalarStyle, Source, Vars};
use crate::playbook::{Scope, Templates, Variable};

/// A format in place of JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cli) enum Format {
    Yaml,
    Toml,
}

impl Format {
    /// Returns the variables of one host.
    pub(super) fn of_vars(self, vars: &Vars) -> io::Result<String> {
        let mut values = Values::new(self);
        let data = values.of_vars(vars);
        values.written(&Value::Object(data))
    }
}

/// What is shown of an inventory.
pub(super) struct Documents<'d> {
    pub(super) inventory: &'d Inventory,
    /// The hosts within the limit.
    pub(super) shown: HashSet<&'d str>,
    pub(super) host_vars: &'d dyn Fn(&str) -> Vars,
    pub(super) group_vars: &'d dyn Fn(&str) -> Vars,
}

/// What has been written so far: variables and children appear only at the first mention.
struct Progress<'d> {
    hosts: HashSet<&'d str>,
    groups: HashSet<&'d str>,
    values: Values,
}

impl<'d> Documents<'d> {
    /// Returns the whole inventory. Empty groups are left out, as in Ansible.
    pub(super) fn written(&self, format: Format) -> io::Result<String> {
        let mut progress = Progress { hosts: HashSet::new(), groups: HashSet::new(), values: Values::new(format) };
        let mut top = Map::new();
        match format {
            Format::Yaml => put(&mut top, "all", self.nested("all", &mut progress)),
            Format::Toml => self.add_flat("all", &mut top, &mut progress),
        }
        progress.values.written(&Value::Object(top))
    }

    /// Returns a group with the groups below it.
    fn nested(&self, group: &'d str, progress: &mut Progress<'d>) -> Map<String, Value> {
        let mut children = Map::new();
        for child in self.inventory.children_of(group) {
            if progress.groups.insert(child) {
                put(&mut children, child, self.nested(child, progress));
            } else {
                children.insert(child.to_owned(), Map::new().into());
            }
        }
        let mut parts = Map::new();
        put(&mut parts, "children", children);
        self.add_own(group, &mut parts, progress);
        parts
    }

    /// Adds a group, and after it the groups below it.
    fn add_flat(&self, group: &'d str, top: &mut Map<String, Value>, progress: &mut Progress<'d>) {
        if !progress.groups.insert(group) {
            return;
        }
        let children: Vec<&str> = self.inventory.children_of(group).collect();
        let mut parts = Map::new();
        if group != "all" && !children.is_empty() {
            parts.insert("children".to_owned(), children.clone().into());
        }
        self.add_own(group, &mut parts, progress);
        put(top, group, parts);
        children.into_iter().for_each(|child| self.add_flat(child, top, progress));
    }

    fn add_own(&self, group: &'d str, parts: &mut Map<String, Value>, progress: &mut Progress<'d>) {
        let mut hosts = Map::new();
        for host in self.inventory.members_of(group).filter(|host| group != "all" && self.shown.contains(host)) {
            let vars = if progress.hosts.insert(host) { (self.host_vars)(host) } else { Vars::new() };
            hosts.insert(host.to_owned(), progress.values.of_vars(&vars).into());
        }
        put(parts, "hosts", hosts);
        put(parts, "vars", progress.values.of_vars(&(self.group_vars)(group)));
    }
}

/// Adds a mapping unless it is empty.
fn put(parent: &mut Map<String, Value>, key: &str, mapping: Map<String, Value>) {
    if !mapping.is_empty() {
        parent.insert(key.to_owned(), mapping.into());
    }
}

/// Converts values for a format. For YAML, a unique word stands for each text with a tag until the document is written.
struct Values {
    format: Format,
    /// Each such word, and the tag and text that replace it.
    tagged: Vec<(String, String)>,
}

impl Values {
    fn new(format: Format) -> Self {
        Self { format, tagged: Vec::new() }
    }

    fn of_vars(&mut self, vars: &Vars) -> Map<String, Value> {
        vars.iter().map(|(key, node)| (key.clone(), self.of_node(node))).collect()
    }

    fn of_node(&mut self, node: &Node) -> Value {
        match (&node.value, node.tag.as_deref()) {
            (NodeValue::Sequence(items), _) => items.iter().map(|item| self.of_node(item)).collect(),
            (NodeValue::Mapping(entries), _) => {
                entries.iter().map(|entry| (entry.key.clone(), self.of_node(&entry.value))).collect()
            }
            (NodeValue::String(..), Some(tag @ ("!vault" | "!unsafe"))) if self.format == Format::Yaml => {
                let word = format!("tagged{}", ulid::Ulid::generate());
                self.tagged.push((word.clone(), format!("{tag} {}", node.to_json())));
                word.into()
            }
            _ => node.to_json(),
        }
    }

    fn written(&self, data: &Value) -> io::Result<String> {
        if self.format == Format::Toml {
            let why = |error| io::Error::new(io::ErrorKind::InvalidData, format!("TOML has no empty values: {error}"));
            return toml::to_string(data).map_err(why);
        }
        let source = Source::new("<--yaml>", "{{ data | to_nice_yaml(indent=2) }}");
        let template = NodeValue::String(source.text.clone(), ScalarStyle::Quoted);
        let text = Templates::new().value(&Node::new(&Place::new(&source, 0, 0), template), &Data(data));
        let text = text.map_err(|problem| io::Error::new(io::ErrorKind::InvalidData, problem.message))?;
        let text = text.as_str().unwrap_or_default().trim_end_matches('\n').to_owned();
        Ok(self.tagged.iter().fold(text, |text, (word, tagged)| text.replacen(word, tagged, 1)))
    }
}

/// The document, as a variable.
struct Data<'d>(&'d Value);

impl Scope for Data<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        (name == "data").then(|| Variable::Data(self.0.clone()))
    }

    fn names(&self) -> Vec<String> {
        vec!["data".to_owned()]
    }
}
