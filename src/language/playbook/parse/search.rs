//! Where the files are that a playbook names: roles, collections, tasks and variables.

use std::collections::HashMap;
use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use parking_lot::Mutex;

use crate::ansible::Ansible;
use crate::inventory::{Entry, Node, NodeValue, Vault, looks};

/// The extensions of files that roles consist of; a name may leave them out.
const ENDINGS: [&str; 3] = [".yml", ".yaml", ".json"];

/// The folder that contains the namespaces of collections.
const COLLECTIONS: &str = "ansible_collections";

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
    /// `private_role_vars`: whether roles keep their variables from the rest of the play. `None` means that only included roles do.
    pub private_role_vars: Option<bool>,
    /// `invalid_task_attribute_failed = false`: whether a keyword that an include cannot have is only a warning.
    pub ignores_include_keywords: bool,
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
            private_role_vars: None,
            ignores_include_keywords: false,
        }
    }

    /// Returns the folders in which a part of a collection, such as its roles, may be.
    pub(super) fn in_collection(&self, namespace: &str, name: &str, part: &str) -> Vec<PathBuf> {
        let own = self.playbook.join("collections");
        let roots = std::iter::once(&own).chain(&self.collections);
        roots.map(|root| part_of(root, namespace, name).join(part)).collect()
    }

    /// Returns the folders in which a part of a collection may be that was installed as a Python package, such as those of `ansible`.
    ///
    /// This starts Python, so it is the last resort.
    pub(super) fn in_python(&self, namespace: &str, name: &str, part: &str) -> Vec<PathBuf> {
        let roots = if self.ansible.is_there() { python_path(&self.ansible.playbook_python()) } else { Vec::new() };
        let collections = roots.iter().map(|root| part_of(root, namespace, name));
        collections.filter(|folder| folder.is_dir()).map(|folder| folder.join(part)).collect()
    }
}

fn part_of(root: &Path, namespace: &str, name: &str) -> PathBuf {
    // A setting may name the folder `ansible_collections` itself.
    let all = if root.ends_with(COLLECTIONS) { root.to_path_buf() } else { root.join(COLLECTIONS) };
    all.join(namespace).join(name)
}

/// Returns the folders in which a Python finds its packages. Each Python is asked once.
fn python_path(python: &Path) -> Vec<PathBuf> {
    static KNOWN: LazyLock<Mutex<HashMap<PathBuf, Vec<PathBuf>>>> = LazyLock::new(Mutex::default);
    let ask = || {
        let mut command = Command::new(python);
        let output = command.args(["-c", "import sys; print(*sys.path, sep='\\n')"]).stdin(Stdio::null()).output();
        let lines = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
        lines.lines().map(PathBuf::from).filter(|folder| folder.is_absolute()).collect()
    };
    KNOWN.lock().entry(python.to_path_buf()).or_insert_with(ask).clone()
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
    let root = parts.iter().rposition(|part| part == COLLECTIONS)?;
    match parts.get(root + 1..)? {
        [namespace, collection, _, ..] => Some(format!("{namespace}.{collection}")),
        _ => None,
    }
}

/// Returns the items of a list, or a single value as a list.
pub(super) fn items(node: &Node) -> &[Node] {
    match &node.value {
        NodeValue::Sequence(items) => items,
        NodeValue::Null => &[],
        _ => std::slice::from_ref(node),
    }
}

/// Returns the texts of a list, or one text.
pub(super) fn words(node: &Node) -> Vec<String> {
    items(node).iter().filter_map(Node::as_str).map(str::to_owned).collect()
}

/// Returns a path with the user's home in place of a leading `~`.
pub(super) fn from_home(name: &str) -> PathBuf {
    let below = name.strip_prefix("~/").and_then(|rest| Some(Path::new(&env::var_os("HOME")?).join(rest)));
    below.unwrap_or_else(|| PathBuf::from(name))
}

/// Returns the paths that an item of `vars_files` can mean, in the order in which they are tried. `named` is the item.
#[doc(hidden)]
#[must_use]
pub fn paths_of_vars_file(name: &str, named: &Node) -> Vec<PathBuf> {
    let folder = named.place.source.name.parent().unwrap_or(Path::new(""));
    let name = from_home(name);
    let in_vars = (name.is_relative() && !name.starts_with("vars")).then(|| folder.join("vars").join(&name));
    in_vars.into_iter().chain([folder.join(name)]).collect()
}

/// Returns the file of that name in a folder, which may leave out its ending.
pub(super) fn file_in(folder: &Path, name: &str) -> Option<PathBuf> {
    looks::at(&folder.join(from_home(name)), |whole| {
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
