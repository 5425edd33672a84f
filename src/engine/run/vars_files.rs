//! The variables from `vars_files:` of a play. A name of a file may depend on facts, as in `vars/{{ ansible_os_family }}.yml`: then all files that it can
//! mean are read before the run, and each host gets the variables of its own one.

use std::collections::HashMap;
use std::path::{Component, Path, PathBuf};

use serde_json::Value;

use crate::inventory::{Node, Problem, Vars};
use crate::playbook::Templates;

use super::nodes::texts_of;

/// The variables from files, as the hosts of a play see them.
#[derive(Debug, Default)]
pub(crate) struct VarsFiles {
    /// The variables from the files that are known before the run, by host.
    pub(crate) known: HashMap<String, Vars>,
    /// The other items of `vars_files:`, in order.
    items: Vec<Node>,
    /// The variables of every file that one of these items can mean.
    candidates: HashMap<PathBuf, Vars>,
}

/// Splits the items of `vars_files:` at the first one that depends on a fact. Those behind it are left for the run as well, since later files win.
pub(crate) fn split(items: &[Node]) -> (&[Node], &[Node]) {
    items.split_at(items.iter().position(depends_on_facts).unwrap_or(items.len()))
}

fn depends_on_facts(node: &Node) -> bool {
    let mut texts = Vec::new();
    texts_of(node, &mut texts);
    texts.iter().any(|(text, _)| Templates::names_in(text, false).facts.iter().any(|fact| fact.is_gathered))
}

impl VarsFiles {
    /// Adds items that depend on facts, and reads all files that they can mean.
    pub(crate) fn add_late(
        &mut self,
        items: &[Node],
        mut read: impl FnMut(&Path, &Node) -> Result<Vars, Problem>,
    ) -> Result<(), Problem> {
        for item in items {
            let mut found = false;
            for choice in item.as_sequence().unwrap_or(std::slice::from_ref(item)) {
                let pattern = folder(choice).join(with_wildcards(choice.as_str().unwrap_or_default()));
                let paths = glob::glob(&pattern.to_string_lossy()).into_iter().flatten().flatten();
                for path in paths.filter(|path| path.is_file()) {
                    self.candidates.insert(plain(&path), read(&path, choice)?);
                    found = true;
                }
            }
            if !found {
                let shown = item.as_str().map_or_else(|| item.to_json().to_string(), ToOwned::to_owned);
                return Err(Problem::new(&item.place, format!("{shown} is not the name of a file")));
            }
        }
        self.items.extend_from_slice(items);
        Ok(())
    }

    /// Returns the names of all variables that any host may have.
    pub(crate) fn all_names(&self) -> impl Iterator<Item = String> + '_ {
        self.known.values().chain(self.candidates.values()).flat_map(|vars| vars.keys().cloned())
    }

    /// Whether a file that depends on facts may define this variable.
    pub(crate) fn may_give(&self, name: &str) -> bool {
        self.candidates.values().any(|vars| vars.contains_key(name))
    }

    /// Returns the variables of the files that depend on facts, as far as `render` can give their names by now.
    pub(crate) fn late(&self, render: impl Fn(&Node) -> Option<Value>) -> Vec<&Vars> {
        let mut files = Vec::new();
        for item in &self.items {
            let choices = item.as_sequence().unwrap_or(std::slice::from_ref(item));
            files.extend(choices.iter().find_map(|choice| self.candidate(choice, render(choice)?.as_str()?)));
        }
        files
    }

    fn candidate(&self, choice: &Node, name: &str) -> Option<&Vars> {
        self.candidates.get(&plain(&folder(choice).join(name)))
    }
}

/// Returns the folder that relative paths in a playbook's file start from.
fn folder(node: &Node) -> &Path {
    node.place.source.name.parent().unwrap_or(Path::new(""))
}

/// Returns the path without `.` in it, so that equal paths compare as equal.
fn plain(path: &Path) -> PathBuf {
    path.components().filter(|part| *part != Component::CurDir).collect()
}

/// Returns a pattern that fits everything that the templates in a path can give.
fn with_wildcards(text: &str) -> String {
    let mut pattern = String::new();
    let mut rest = text;
    while let Some((before, behind)) = rest.split_once("{{") {
        pattern.push_str(&glob::Pattern::escape(before));
        pattern.push('*');
        rest = behind.split_once("}}").map_or("", |(_, rest)| rest);
    }
    pattern + &glob::Pattern::escape(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_in_a_path_can_give_anything() {
        assert_eq!(with_wildcards("vars/{{ ansible_os_family | lower }}-{{ x }}.yml"), "vars/*-*.yml");
        assert_eq!(with_wildcards("a[1].yml"), "a[[]1[]].yml");
    }
}
