//! The variables from `vars_files:` of a play. A name of a file may depend on facts, as in `vars/{{ ansible_os_family }}.yml`: then all files that it can
//! mean are read before the run, and each host gets the variables of its own one.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::{Component, Path, PathBuf};
use std::sync::OnceLock;

use serde_json::Value;

use crate::inventory::{Node, NodeValue, Problem, ScalarStyle, Source, Vars, Vault, from_yaml, read_text};
use crate::playbook::{Templates, paths_of_vars_file};

use super::nodes::texts_of;

/// The variables from files, as the hosts of a play see them.
#[derive(Debug, Default)]
pub(crate) struct VarsFiles {
    /// The variables from the files that are known before the run, by host. Those without a host are for the play's own keywords.
    pub(crate) known: HashMap<String, Vars>,
    /// Whether a file was skipped that the run may still find.
    pub(crate) is_open: bool,
    /// The files that do not exist, and that a task may make.
    awaited: Vec<Awaited>,
    /// The other items of `vars_files:`, in order.
    items: Vec<Node>,
    /// The variables of every file that one of these items can mean, or why it cannot be read.
    candidates: HashMap<PathBuf, Result<Vars, Problem>>,
}

/// A file that did not exist when its play started.
#[derive(Debug)]
pub(crate) struct Awaited {
    /// Its name as written.
    named: Node,
    /// What the name gives for the hosts that want the file.
    rendered: Value,
    /// Where it is looked for.
    pub(crate) paths: Vec<PathBuf>,
    /// The variables that later files set.
    pub(crate) shadowed: HashSet<String>,
    vars: OnceLock<Vars>,
}

impl Awaited {
    pub(crate) fn new(named: &Node, rendered: Value, paths: Vec<PathBuf>) -> Self {
        Self { named: named.clone(), rendered, paths, shadowed: HashSet::new(), vars: OnceLock::new() }
    }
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
    /// Adds items that depend on facts, and reads all files that they can mean. Returns a warning for each item that can mean none.
    ///
    /// `of_hosts` render a template with the variables that each host has by now.
    pub(crate) fn add_late(
        &mut self,
        items: &[Node],
        of_hosts: &[impl Fn(&Node) -> Option<Value>],
        vault: &Vault,
    ) -> Vec<Problem> {
        let mut warnings = Vec::new();
        for item in items {
            let mut found = false;
            for choice in choices(item) {
                let patterns =
                    patterns(choice, of_hosts).into_iter().flat_map(|name| paths_of_vars_file(&name, choice));
                let paths = patterns.filter_map(|pattern| glob::glob(&pattern.to_string_lossy()).ok());
                for path in paths.flatten().flatten().filter(|path| path.is_file()) {
                    self.candidates.entry(plain(&path)).or_insert_with(|| read_vars(&path, choice, vault));
                    found = true;
                }
            }
            if !found {
                let shown = item.as_str().map_or_else(|| item.to_json().to_string(), ToOwned::to_owned);
                warnings.push(
                    Problem::new(&item.place, format!("{shown} is not the name of a file")).help("it is skipped"),
                );
                self.is_open = true;
            }
        }
        self.items.extend_from_slice(items);
        warnings
    }

    /// Notes files that a host lacks.
    pub(crate) fn await_all(&mut self, files: Vec<Awaited>) {
        for file in files {
            self.is_open = true;
            if self.awaited.iter().all(|known| known.paths != file.paths) {
                self.awaited.push(file);
            }
        }
    }

    /// Reads the missing files that exist by now.
    pub(crate) fn read_awaited(&self, vault: &Vault) -> Result<(), Problem> {
        for file in self.awaited.iter().filter(|file| file.vars.get().is_none()) {
            if let Some(path) = file.paths.iter().find(|path| path.is_file()) {
                let mut vars = read_vars(path, &file.named, vault)?;
                vars.retain(|name, _| !file.shadowed.contains(name));
                file.vars.get_or_init(|| vars);
            }
        }
        Ok(())
    }

    /// Returns the names of all variables that any host may have.
    pub(crate) fn all_names(&self) -> impl Iterator<Item = String> + '_ {
        self.known.values().chain(self.candidates.values().flatten()).flat_map(|vars| vars.keys().cloned())
    }

    /// Whether a file that depends on facts, or that a task may make, may define this variable.
    pub(crate) fn may_give(&self, name: &str) -> bool {
        !self.awaited.is_empty() || self.candidates.values().flatten().any(|vars| vars.contains_key(name))
    }

    /// Returns the variables of the files that tasks have made or that depend on facts, as far as `render` can give their names by now.
    pub(crate) fn late(&self, render: impl Fn(&Node) -> Option<Value>) -> Vec<&Vars> {
        let made = self.awaited.iter().filter_map(|file| {
            file.vars.get().filter(|_| render(&file.named).is_some_and(|name| name == file.rendered))
        });
        made.chain(self.items.iter().filter_map(|item| self.chosen(item, &render)?.as_ref().ok())).collect()
    }

    /// Whether a file that facts may choose cannot be read.
    pub(crate) fn has_unreadable(&self) -> bool {
        self.candidates.values().any(Result::is_err)
    }

    /// Returns why a file cannot be read that a host's facts have chosen.
    pub(crate) fn unreadable(&self, render: impl Fn(&Node) -> Option<Value>) -> Option<&Problem> {
        self.items.iter().find_map(|item| self.chosen(item, &render)?.as_ref().err())
    }

    /// Returns the first file of an item that exists.
    fn chosen(&self, item: &Node, render: impl Fn(&Node) -> Option<Value>) -> Option<&Result<Vars, Problem>> {
        let paths =
            choices(item).iter().filter_map(|choice| Some(paths_of_vars_file(render(choice)?.as_str()?, choice)));
        paths.flatten().find_map(|path| self.candidates.get(&plain(&path)))
    }
}

fn choices(item: &Node) -> &[Node] {
    item.as_sequence().unwrap_or(std::slice::from_ref(item))
}

/// Reads a file of variables: a mapping, or a list of mappings.
pub(crate) fn read_vars(path: &Path, named: &Node, vault: &Vault) -> Result<Vars, Problem> {
    let text = read_text(path)
        .map_err(|error| Problem::new(&named.place, format!("can't read {}: {error}", path.display())))?;
    let root = from_yaml(&vault.source(Source::new(path, text))?)?;
    vault.hide(&root);
    let parts = match root.value {
        NodeValue::Null => Vec::new(),
        NodeValue::Sequence(parts) => parts,
        _ => vec![root],
    };
    let mut vars = Vars::new();
    for part in parts {
        let NodeValue::Mapping(entries) = part.value else {
            let problem = Problem::new(&part.place, "a variables file must be a mapping");
            return Err(problem.related(&named.place, "read here"));
        };
        vars.extend(entries.into_iter().map(|entry| (entry.key, entry.value)));
    }
    Ok(vars)
}

/// Returns the path without `.` in it, so that equal paths compare as equal.
fn plain(path: &Path) -> PathBuf {
    path.components().filter(|part| *part != Component::CurDir).collect()
}

/// Returns the patterns for all that a name can mean. A wildcard fits no `/`, so templates that need no facts, such as `playbook_dir`, are rendered too.
fn patterns(name: &Node, of_hosts: &[impl Fn(&Node) -> Option<Value>]) -> BTreeSet<String> {
    let text = name.as_str().unwrap_or_default();
    let mut patterns = BTreeSet::from([with_wildcards(text, |_| None)]);
    for render in of_hosts {
        patterns.insert(with_wildcards(text, |expression| {
            let template = NodeValue::String(format!("{{{{{expression}}}}}"), ScalarStyle::Quoted);
            let part = Some(Node::new(&name.place, template)).filter(|part| !depends_on_facts(part))?;
            render(&part)?.as_str().map(str::to_owned)
        }));
    }
    patterns
}

/// Returns a pattern that fits a path, with a wildcard for each expression whose value is not `known`.
fn with_wildcards(text: &str, known: impl Fn(&str) -> Option<String>) -> String {
    let mut pattern = String::new();
    let mut rest = text;
    while let Some((before, behind)) = rest.split_once("{{") {
        pattern.push_str(&glob::Pattern::escape(before));
        let (expression, after) = behind.split_once("}}").unwrap_or((behind, ""));
        match known(expression) {
            Some(value) => pattern.push_str(&glob::Pattern::escape(&value)),
            // Two stars would mean folders.
            None if pattern.ends_with('*') => {}
            None => pattern.push('*'),
        }
        rest = after;
    }
    pattern + &glob::Pattern::escape(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_in_a_path_can_give_anything() {
        assert_eq!(with_wildcards("vars/{{ ansible_os_family | lower }}-{{ x }}{{ y }}.yml", |_| None), "vars/*-*.yml");
        assert_eq!(with_wildcards("a[1].yml", |_| None), "a[[]1[]].yml");
    }
}
