//! Where the files are that a playbook names: roles, collections, and templates in their paths.

use std::env;
use std::path::{Path, PathBuf};

use crate::ansible::Ansible;
use crate::inventory::{Entry, Node, NodeValue, Problem, ScalarStyle, Vault, looks};
use crate::playbook::{Scope, Templates, Variable};

use super::Reader;
use super::imports::identity;
use super::shapes::is_template;

/// The extensions of files that roles consist of; a name may leave them out.
const ENDINGS: [&str; 3] = [".yml", ".yaml", ".json"];

/// Where roles and collections are, and what is known when a playbook is read.
#[derive(Clone, Debug, Default)]
pub struct Search {
    /// The folder of the playbook.
    pub playbook: PathBuf,
    /// Folders with roles, after `roles` in the playbook's folder.
    pub roles: Vec<PathBuf>,
    /// Folders that contain `ansible_collections`, after `collections` in the playbook's folder.
    pub collections: Vec<PathBuf>,
    /// The collections in which roles without a full name are looked for first: the play's `collections`.
    pub names: Vec<String>,
    /// Variables for templates in the paths of imports, such as those of `-e`.
    pub extra: Vec<Entry>,
    /// The passwords for encrypted files.
    pub vault: Vault,
    /// The ansible-core that has the modules that quorate does not have.
    pub ansible: Ansible,
}

impl Search {
    /// Looks for roles where `ansible-galaxy` installs them: below the user's home, `/usr/share/ansible` and `/etc/ansible`.
    #[must_use]
    pub fn beside(playbook: &Path) -> Self {
        let of = |kind: &str| {
            let home = env::var_os("HOME").map(|home| Path::new(&home).join(".ansible").join(kind));
            home.into_iter().chain([Path::new("/usr/share/ansible").join(kind)])
        };
        Self {
            playbook: playbook.parent().unwrap_or(Path::new("")).to_path_buf(),
            roles: of("roles").chain([PathBuf::from("/etc/ansible/roles")]).collect(),
            collections: of("collections").collect(),
            names: Vec::new(),
            extra: Vec::new(),
            vault: Vault::default(),
            ansible: Ansible::default(),
        }
    }

    /// Returns the folders in which a part of a collection, such as its roles, may be.
    pub(super) fn in_collection(&self, namespace: &str, name: &str, part: &str) -> Vec<PathBuf> {
        let own = self.playbook.join("collections");
        let folder = |root: &PathBuf| root.join("ansible_collections").join(namespace).join(name).join(part);
        std::iter::once(&own).chain(&self.collections).map(folder).collect()
    }
}

/// Splits the full name of something in a collection: `namespace.collection.name`.
pub(super) fn in_a_collection(name: &str) -> Option<(&str, &str, &str)> {
    let (namespace, rest) = name.split_once('.')?;
    let (collection, name) = rest.split_once('.')?;
    let plain = |part: &str| !part.is_empty() && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    (plain(namespace) && plain(collection) && !name.contains('/')).then_some((namespace, collection, name))
}

/// Returns the collection that a file belongs to: `namespace.collection`.
pub(super) fn collection_of(file: &Path) -> Option<String> {
    let parts: Vec<_> = file.components().map(|part| part.as_os_str().to_string_lossy()).collect();
    let root = parts.iter().rposition(|part| part == "ansible_collections")?;
    match parts.get(root + 1..)? {
        [namespace, collection, _, ..] => Some(format!("{namespace}.{collection}")),
        _ => None,
    }
}

/// The variables that are known while a playbook is read.
struct Known<'k>(Vec<&'k Entry>);

impl Scope for Known<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        self.0.iter().rev().find(|entry| entry.key == name).map(|entry| Variable::Source(entry.value.clone()))
    }

    fn names(&self) -> Vec<String> {
        self.0.iter().map(|entry| entry.key.clone()).collect()
    }
}

impl Reader<'_> {
    /// Renders the path or name of an import with the variables of its play and the command line.
    pub(super) fn rendered(&self, node: &Node) -> Result<String, Problem> {
        self.rendered_words(node)
    }

    /// Renders a text, or a template that gives a list of words, which are joined with commas.
    pub(super) fn rendered_words(&self, node: &Node) -> Result<String, Problem> {
        let text = node.as_str().unwrap_or_default();
        if !is_template(text) {
            return Ok(text.to_owned());
        }
        let folder = identity(&self.home);
        let magic = |name: &str, path: &Path| Entry {
            key: name.to_owned(),
            key_place: node.place.clone(),
            value: Node::new(&node.place, NodeValue::String(path.to_string_lossy().into_owned(), ScalarStyle::Quoted)),
        };
        let mut own = vec![magic("playbook_dir", &folder)];
        own.extend(self.role.iter().map(|role| magic("role_path", &role.path)));
        let of_role = self.role.iter().flat_map(|role| role.defaults.iter().chain(&role.vars));
        let around = self.around.iter().flat_map(|directives| directives.vars.iter().chain(&directives.params));
        let known = Known(of_role.chain(&self.vars).chain(around).chain(&self.search.extra).chain(&own).collect());
        match Templates::new().value(node, &known)? {
            serde_json::Value::String(text) => Ok(text),
            serde_json::Value::Array(words) if words.iter().all(serde_json::Value::is_string) => {
                Ok(words.iter().filter_map(serde_json::Value::as_str).collect::<Vec<_>>().join(","))
            }
            other => Err(Problem::new(&node.place, format!("expected a path or a name, found {other}"))),
        }
    }
}

/// Returns the file of that name in a folder, which may leave out its ending.
pub(super) fn file_in(folder: &Path, name: &str) -> Option<PathBuf> {
    looks::at(&folder.join(name), |whole| {
        if whole.is_file() {
            return Some(whole.to_path_buf());
        }
        let with_ending = |ending: &&str| {
            let mut path = whole.as_os_str().to_owned();
            path.push(ending);
            PathBuf::from(path)
        };
        ENDINGS.iter().map(with_ending).find(|path| path.is_file())
    })
}
