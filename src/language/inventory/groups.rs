//! Reads YAML and JSON inventories, with groups of `hosts`, `children` and `vars`, like Ansible's `yaml` plugin (ansible-core 2.21).

use std::path::Path;

use super::entry::hosts_from;
use super::hosts::{Inventory, Warning};
use super::scalar::resolve;
use super::{Entry, Node, NodeValue, Problem, names, nearest};

/// The keys that a group may have.
pub(super) const SECTIONS: [&str; 3] = ["hosts", "children", "vars"];

/// Which types the keys of a file can have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Keys {
    /// As in YAML, where `1:` is a number.
    Typed,
    /// As in TOML.
    Text,
}

/// Reads the groups at the top of a file into the inventory.
///
/// Returns the parts that Ansible skips with a warning, although hosts may be in them: a group that is not a mapping, a misspelt `hosts:`.
///
/// # Errors
/// The first other thing that is wrong.
pub(super) fn read_into(
    inventory: &mut Inventory,
    root: &Node,
    file: &Path,
    keys: Keys,
    warnings: &mut Vec<Warning>,
) -> Result<Vec<Problem>, Problem> {
    let mut reader = GroupsReader { inventory, file, keys, warnings, skipped: Vec::new() };
    for entry in root.as_mapping().into_iter().flatten() {
        match sections(entry) {
            Ok(_) => reader.group(entry)?,
            Err(problem) => reader.skipped.push(problem),
        }
    }
    Ok(reader.skipped)
}

/// Reports a file that is not a mapping.
pub(super) fn not_groups(root: &Node) -> Problem {
    Problem::new(&root.place, format!("an inventory must be a mapping of groups, found {}", kind(root)))
}

struct GroupsReader<'i> {
    inventory: &'i mut Inventory,
    file: &'i Path,
    keys: Keys,
    warnings: &'i mut Vec<Warning>,
    skipped: Vec<Problem>,
}

impl GroupsReader<'_> {
    fn group(&mut self, entry: &Entry) -> Result<(), Problem> {
        let name = text_key(entry, self.keys, "group")?;
        let sections = sections(entry)?;
        self.inventory.add_group(name, &entry.key_place)?;
        for section in sections {
            match section.key.as_str() {
                "vars" => self.vars(name, section)?,
                "children" => self.children(name, section)?,
                "hosts" => self.hosts(name, section)?,
                _ => self.unknown(name, section),
            }
        }
        Ok(())
    }

    fn vars(&mut self, group: &str, section: &Entry) -> Result<(), Problem> {
        for var in members(section)?.iter() {
            self.inventory.set_group_var(group, &var.key, &var.key_place, var.value.clone(), self.warnings)?;
        }
        Ok(())
    }

    fn children(&mut self, group: &str, section: &Entry) -> Result<(), Problem> {
        for child in members(section)?.iter() {
            self.group(child)?;
            self.inventory.add_child(group, &child.key, &child.key_place);
        }
        Ok(())
    }

    fn hosts(&mut self, group: &str, section: &Entry) -> Result<(), Problem> {
        for entry in members(section)?.iter() {
            let place = &entry.key_place;
            let hosts = hosts_from(text_key(entry, self.keys, "host")?, place)?;
            hosts.warn_if_empty(place, self.warnings);
            let vars = match &entry.value.value {
                NodeValue::Null => &[],
                NodeValue::String(text, _) if text.is_empty() => &[],
                NodeValue::Sequence(items) if items.is_empty() => &[],
                NodeValue::Mapping(vars) => vars.as_slice(),
                _ => {
                    let message = format!(
                        "host `{}` must be a mapping of variables, found {}",
                        names::visible(&entry.key),
                        kind(&entry.value)
                    );
                    return Err(Problem::new(&entry.value.place, message));
                }
            };
            for name in &hosts.names {
                self.inventory.add_host(name, group, hosts.port.as_ref(), place, self.file)?;
                for var in vars {
                    self.inventory.set_host_var(name, &var.key, &var.key_place, var.value.clone())?;
                }
            }
        }
        Ok(())
    }

    /// Warns about an unknown key, which Ansible skips with a warning too. A misspelt known key counts as a part that was not read.
    fn unknown(&mut self, group: &str, section: &Entry) {
        let message = format!("unknown key `{}` in group `{}`", names::visible(&section.key), names::visible(group));
        if let Some(meant) = nearest(&section.key, SECTIONS) {
            self.skipped.push(Problem::new(&section.key_place, message).help(format!("did you mean `{meant}`?")));
            return;
        }
        let message = format!("{message}, skipped: a group has `hosts`, `children` and `vars`");
        self.warnings.push(Warning { message, place: Some(section.key_place.clone()) });
    }
}

/// Returns the sections of a group.
fn sections(group: &Entry) -> Result<&[Entry], Problem> {
    match &group.value.value {
        NodeValue::Null => Ok(&[]),
        NodeValue::Mapping(sections) => Ok(sections),
        _ => {
            let message =
                format!("group `{}` must be a mapping, found {}", names::visible(&group.key), kind(&group.value));
            Err(Problem::new(&group.value.place, message).help("put the hosts of a group under its `hosts:`"))
        }
    }
}

/// Returns the entries of a section; a single word is an entry without a value, as in Ansible.
fn members(section: &Entry) -> Result<std::borrow::Cow<'_, [Entry]>, Problem> {
    match &section.value.value {
        NodeValue::Null => Ok([].as_slice().into()),
        NodeValue::Mapping(entries) => Ok(entries.as_slice().into()),
        NodeValue::String(text, _) if text.contains(":\u{a0}") => {
            let problem = Problem::new(&section.value.place, "a no-break space follows the colon, so this is one word");
            Err(problem.help("replace it with a plain space"))
        }
        NodeValue::String(text, _) => {
            let place = &section.value.place;
            let value = Node::new(place, NodeValue::Null);
            Ok(vec![Entry { key: text.clone(), key_place: place.clone(), value }].into())
        }
        _ => {
            let message = format!("`{}` must be a mapping, found {}", section.key, kind(&section.value));
            Err(Problem::new(&section.value.place, message)
                .help("write each name as a key: `name:` with a colon, and without a `-` before it"))
        }
    }
}

/// Returns the name in a key, which must be text for Ansible: `1:` is a number, `"1":` is a name.
fn text_key<'e>(entry: &'e Entry, keys: Keys, what: &str) -> Result<&'e str, Problem> {
    let written = entry.key_place.source.text.get(entry.key_place.start..entry.key_place.end).unwrap_or_default();
    if keys == Keys::Typed && written == entry.key && !matches!(resolve(&entry.key), NodeValue::String(..)) {
        let message = format!("the {what} `{}` must be text", entry.key);
        return Err(Problem::new(&entry.key_place, message).help(format!("put it in quotes: \"{}\"", entry.key)));
    }
    Ok(&entry.key)
}

/// Names the type of a value for messages.
#[doc(hidden)]
pub fn kind(node: &Node) -> &'static str {
    match node.value {
        NodeValue::Null => "nothing",
        NodeValue::Bool(_) => "a boolean",
        NodeValue::Int(..) | NodeValue::Float(..) => "a number",
        NodeValue::String(..) => "text",
        NodeValue::Sequence(_) => "a list",
        NodeValue::Mapping(_) => "a mapping",
    }
}
