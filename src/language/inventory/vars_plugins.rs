//! The variables that Ansible's vars plugins give to hosts and groups.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use serde_json::{Map, Value, json};

use super::file::InventoryError;
use super::hosts::{Inventory, Surroundings, Vars, Warning};
use super::{Node, dynamic};
use crate::ansible::{VARS_PLUGINS, ask_vars_plugins};

/// A folder for which variables are looked up.
pub(super) struct Base {
    pub(super) path: PathBuf,
    /// Whether it is that of a playbook, and not of an inventory.
    pub(super) of_playbook: bool,
}

/// The groups and hosts whose variables are looked up.
pub(super) struct Wanted {
    pub(super) groups: Vec<String>,
    pub(super) hosts: Vec<String>,
}

/// The variables of groups and hosts from one origin.
#[derive(Default)]
pub(super) struct Layer {
    pub(super) groups: HashMap<String, Vars>,
    pub(super) hosts: HashMap<String, Vars>,
}

/// What the plugins give for one folder.
pub(super) struct Given {
    /// The variables that `group_vars` and `host_vars` override.
    pub(super) before: Layer,
    /// The variables that override them.
    pub(super) after: Layer,
}

/// Returns what the plugins give for each folder; nothing if there are no plugins.
///
/// # Errors
/// A plugin fails. Unless the rules are lenient, ansible-core is not installed.
pub(super) fn run(
    inventory: &Inventory,
    bases: &[Base],
    wanted: &Wanted,
    warnings: &mut Vec<Warning>,
) -> Result<Vec<Given>, InventoryError> {
    let around = &inventory.surroundings;
    let folders: Vec<PathBuf> =
        around.playbook.iter().cloned().chain(around.ansible.folders_with_vars_plugins()).collect();
    let is_wanted = !wanted.groups.is_empty() || !wanted.hosts.is_empty();
    let is_needed = is_wanted && !bases.is_empty();
    let Some(first) = first_plugin(around, &folders).filter(|_| is_needed) else { return Ok(Vec::new()) };
    let python = match around.ansible.python() {
        Ok(python) => python,
        Err(why) => {
            let (message, help) =
                ("the variables of this vars plugin are missing", format!("it needs ansible-core, but {why}"));
            if around.ansible.is_there() && !around.rules.is_lenient {
                return Err(InventoryError::file(&first, message, help));
            }
            warnings.push(Warning { message: format!("{}: {message}; {help}", first.display()), place: None });
            return Ok(Vec::new());
        }
    };
    let answer = ask_vars_plugins(&python, &request(inventory, &folders, bases, wanted));
    let answer = answer.map_err(|message| InventoryError::File { path: VARS_PLUGINS.into(), message, help: None })?;
    let answer = dynamic::read(Path::new(VARS_PLUGINS), &answer)?;
    let each = answer.as_sequence().unwrap_or_default().iter();
    Ok(each.map(|one| Given { before: layer(one.get("before")), after: layer(one.get("after")) }).collect())
}

/// Returns the file or the name of a plugin, if there is any.
fn first_plugin(around: &Surroundings, folders: &[PathBuf]) -> Option<PathBuf> {
    let own = folders.iter().map(|folder| folder.join(VARS_PLUGINS));
    let all = own.chain(around.rules.vars_plugin_folders.iter().cloned());
    let files = all.flat_map(std::fs::read_dir).flatten().flatten().map(|entry| entry.path());
    let plugins =
        files.filter(|file| file.extension().is_some_and(|ending| ending == "py") && !file.ends_with("__init__.py"));
    plugins.min().or_else(|| around.rules.vars_plugins.first().map(PathBuf::from))
}

fn request(inventory: &Inventory, folders: &[PathBuf], bases: &[Base], wanted: &Wanted) -> Value {
    let groups = inventory.groups.iter().map(|(name, group)| {
        let members: Vec<&String> = group.children.keys().chain(&group.hosts).collect();
        (name.clone(), json!({ "vars": to_json(&group.vars), "members": members }))
    });
    let hosts = inventory.hosts.iter().map(|(name, host)| (name.clone(), to_json(&host.vars)));
    let bases = bases.iter().map(|base| json!({ "path": whole(&base.path), "of_playbook": base.of_playbook }));
    json!({
        "playbook_dir": whole(inventory.playbook_dir().unwrap_or(Path::new(""))),
        "folders": folders.iter().map(|folder| whole(folder)).collect::<Vec<_>>(),
        "bases": bases.collect::<Vec<_>>(),
        "groups": groups.collect::<Map<_, _>>(),
        "hosts": hosts.collect::<Map<_, _>>(),
        "wanted_groups": wanted.groups,
        "wanted_hosts": wanted.hosts,
    })
}

fn to_json(vars: &Vars) -> Value {
    Value::Object(vars.iter().map(|(name, value)| (name.clone(), value.to_json())).collect())
}

fn whole(path: &Path) -> String {
    std::path::absolute(Path::new(".").join(path)).unwrap_or_default().to_string_lossy().into_owned()
}

fn layer(node: Option<&Node>) -> Layer {
    node.map(|node| Layer { groups: by_name(node.get("groups")), hosts: by_name(node.get("hosts")) })
        .unwrap_or_default()
}

fn by_name(node: Option<&Node>) -> HashMap<String, Vars> {
    let each = node.and_then(Node::as_mapping).unwrap_or_default().iter().map(|named| {
        let vars = named.value.as_mapping().unwrap_or_default().iter();
        (named.key.clone(), vars.map(|var| (var.key.clone(), dynamic::unwrapped(&var.value))).collect())
    });
    each.collect()
}
