//! Templates that are rendered while a playbook is read: the paths of imports, the names of roles, and tags.

use std::path::Path;
use std::sync::Arc;

use serde_json::Value;

use crate::ansible::Ansible;
use crate::inventory::{Entry, Node, NodeValue, Problem, ScalarStyle};
use crate::playbook::{Role, Scope, Templates, Variable};

use super::imports::identity;
use super::search::{items, paths_of_vars_file};
use super::shapes::{is_template, scalar_text};
use super::{Reader, files};

/// The variables that are known while a playbook is read. Later entries take precedence.
struct Known<'k> {
    entries: Vec<&'k Entry>,
    /// The variables of the task that includes the file, which come after `entries`.
    including: Option<&'k dyn Scope>,
    /// The defaults of roles, which come last.
    defaults: Vec<&'k Entry>,
    ansible: &'k Ansible,
}

impl Scope for Known<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        last(&self.entries, name).or_else(|| self.including?.get(name)).or_else(|| last(&self.defaults, name))
    }

    fn names(&self) -> Vec<String> {
        let own = self.entries.iter().chain(&self.defaults).map(|entry| entry.key.clone());
        own.chain(self.including.into_iter().flat_map(Scope::names)).collect()
    }

    fn ansible(&self) -> Option<&Ansible> {
        Some(self.ansible).filter(|ansible| ansible.is_there())
    }
}

fn last(entries: &[&Entry], name: &str) -> Option<Variable> {
    entries.iter().rev().find(|entry| entry.key == name).map(|entry| Variable::Source(entry.value.clone()))
}

impl Reader<'_> {
    /// Renders a path, a name or tags with the variables of the play and the command line. The words of a list are joined with commas.
    pub(super) fn rendered(&self, node: &Node) -> Result<String, Problem> {
        if !node.as_str().is_some_and(is_template) {
            return Ok(scalar_text(node).unwrap_or_default());
        }
        let value = self.rendered_value(node)?;
        let words: Option<Vec<String>> =
            value.as_array().map_or(std::slice::from_ref(&value), Vec::as_slice).iter().map(word).collect();
        let words = words.ok_or_else(|| Problem::new(&node.place, format!("expected a path or a name, found {value}")));
        Ok(words?.join(","))
    }

    /// Renders a value that is needed before the run.
    pub(super) fn rendered_value(&self, node: &Node) -> Result<Value, Problem> {
        let value = self.value_with(node, &self.variable_files());
        match &value {
            Ok(value) => self.rendered.borrow_mut().push(value.to_string()),
            // An include has more variables during the run, such as the item of its loop.
            Err(_) => self.is_cut.set(true),
        }
        value
    }

    /// Reads those `vars_files` of the play whose names are known. The checks before the run report what is wrong with them.
    fn variable_files(&self) -> Vec<Arc<Node>> {
        let mut read = Vec::new();
        for item in &self.vars_files {
            let paths = items(item)
                .iter()
                .filter_map(|choice| Some(paths_of_vars_file(self.value_with(choice, &read).ok()?.as_str()?, choice)));
            let path = paths.flatten().find(|path| path.is_file());
            let root = path.and_then(|path| files::read(&path, true, &self.search.vault, |_| {}).ok());
            read.extend(root.inspect(|root| self.search.vault.hide(root)));
        }
        read
    }

    fn value_with(&self, node: &Node, files: &[Arc<Node>]) -> Result<Value, Problem> {
        let magic = self.magic(node);
        let exported = self.brought.listed.exported.iter().chain(&self.brought.imported.exported);
        let own: Vec<&Role> =
            self.role.iter().flat_map(|role| role.parents.iter().rev().chain([role])).map(AsRef::as_ref).collect();
        let mut entries: Vec<&Entry> = self.vars.iter().chain(&self.above).collect();
        entries.extend(files.iter().filter_map(|root| root.as_mapping()).flatten());
        entries.extend(exported.clone().flat_map(|role| &role.exported));
        entries.extend(own.iter().flat_map(|role| role.own.vars.iter().chain(&role.own.given)));
        entries.extend(self.around.iter().flat_map(|directives| &directives.vars));
        entries.extend(self.around.iter().flat_map(|directives| &directives.params));
        entries.extend(self.search.extra.iter().chain(&magic));
        let defaults = exported.flat_map(|role| &role.defaults).chain(own.iter().flat_map(|role| &role.own.defaults));
        let known =
            Known { entries, including: self.including, defaults: defaults.collect(), ansible: &self.search.ansible };
        Templates::new().with_vault(self.search.vault.clone()).value(node, &known)
    }

    /// Returns the magic variables that need no host.
    fn magic(&self, node: &Node) -> Vec<Entry> {
        let absolute = |path: &Path| identity(&Path::new(".").join(path)).to_string_lossy().into_owned();
        let mut all = vec![("playbook_dir", absolute(&self.home))];
        if let Some(role) = &self.role {
            all.push(("role_path", absolute(&role.path)));
            all.push(("role_name", role.short_name().to_owned()));
            all.push(("ansible_role_name", role.name.clone()));
        }
        let entries = all.into_iter().map(|(name, text)| Entry {
            key: name.to_owned(),
            key_place: node.place.clone(),
            value: Node::new(&node.place, NodeValue::String(text, ScalarStyle::Quoted)),
        });
        entries.collect()
    }
}

fn word(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned).or_else(|| value.as_number().map(ToString::to_string))
}
