//! Inventories that a program prints: scripts, and what `ansible-inventory` finds out with Ansible's plugins.
//!
//! The JSON is that of `--list`: groups with `hosts`, `children` and `vars`, and the variables of hosts under `_meta`.

use std::path::Path;
use std::process::{Command, Stdio};

use super::file::InventoryError;
use super::hosts::{Inventory, Warning};
use super::{Entry, Node, NodeValue, Problem, ScalarStyle, Source, from_yaml};

/// What `ansible-inventory` writes around texts that are never templates, and around encrypted ones.
const WRAPPED: [(&str, &str); 2] = [("__ansible_unsafe", "!unsafe"), ("__ansible_vault", "!vault")];

/// Runs a script with `--list`, and reads its hosts into the inventory.
///
/// # Errors
/// When the script fails, or prints something else than an inventory.
pub(super) fn run_into(
    inventory: &mut Inventory,
    script: &Path,
    warnings: &mut Vec<Warning>,
) -> Result<(), InventoryError> {
    let listed = read(script, &printed(script, &["--list"])?)?;
    read_into(inventory, &listed, script, warnings)?;
    if listed.get("_meta").is_some() {
        return Ok(());
    }
    // An older script tells the variables of each host by itself.
    let hosts: Vec<(String, Node)> = listed
        .as_mapping()
        .into_iter()
        .flatten()
        .flat_map(|group| hosts_of(&group.value))
        .filter_map(|host| Some((host.as_str()?.to_owned(), host.clone())))
        .collect();
    for (name, host) in hosts {
        let told = read(script, &printed(script, &["--host", &name])?)?;
        for var in told.as_mapping().into_iter().flatten() {
            inventory.set_host_var(&name, &var.key, &host.place, unwrapped(&var.value))?;
        }
    }
    Ok(())
}

fn printed(script: &Path, arguments: &[&str]) -> Result<String, InventoryError> {
    let absolute = std::path::absolute(script).map_err(InventoryError::read(script))?;
    let ran = Command::new(absolute).args(arguments).stdin(Stdio::null()).output();
    let ran = ran.map_err(InventoryError::read(script))?;
    if !ran.status.success() {
        let said = String::from_utf8_lossy(&ran.stderr).trim().to_owned();
        let message = format!("the script failed with `{}` ({}): {said}", arguments.join(" "), ran.status);
        let help = "a script must print its hosts as JSON; run `chmod -x` if the file is not a program";
        return Err(InventoryError::file(script, message, help));
    }
    String::from_utf8(ran.stdout)
        .map_err(|_| InventoryError::file(script, "the script's output is not UTF-8", "let it print JSON in UTF-8"))
}

/// Reads the JSON that a program printed.
pub(super) fn read(program: &Path, json: &str) -> Result<Node, InventoryError> {
    let source = Source::new(format!("<output of {}>", program.display()), json);
    Ok(from_yaml(&source)?)
}

/// Reads hosts and groups into the inventory.
///
/// # Errors
/// The first thing that is wrong.
pub(super) fn read_into(
    inventory: &mut Inventory,
    listed: &Node,
    program: &Path,
    warnings: &mut Vec<Warning>,
) -> Result<(), Problem> {
    let Some(groups) = listed.as_mapping() else {
        return Err(Problem::new(&listed.place, "an inventory program must print a mapping of groups"));
    };
    for group in groups.iter().filter(|group| group.key != "_meta") {
        inventory.add_group(&group.key, &group.key_place)?;
        for host in hosts_of(&group.value) {
            let Some(name) = host.as_str() else {
                return Err(Problem::new(&host.place, "a host's name must be text"));
            };
            inventory.add_host(name, &group.key, None, &host.place, program)?;
        }
        for child in list(group.value.get("children")) {
            if let Some(name) = child.as_str() {
                inventory.add_group(name, &child.place)?;
                inventory.add_child(&group.key, name, &child.place);
            }
        }
        for var in entries(group.value.get("vars")) {
            inventory.set_group_var(&group.key, &var.key, &var.key_place, unwrapped(&var.value), warnings)?;
        }
    }
    let meta = listed.get("_meta").and_then(|meta| meta.get("hostvars"));
    for host in entries(meta) {
        if inventory.host(&host.key).is_none() {
            inventory.add_host(&host.key, "ungrouped", None, &host.key_place, program)?;
        }
        for var in entries(Some(&host.value)) {
            inventory.set_host_var(&host.key, &var.key, &var.key_place, unwrapped(&var.value))?;
        }
    }
    Ok(())
}

/// Returns the hosts of a group, which may also be a plain list of hosts.
fn hosts_of(group: &Node) -> &[Node] {
    match &group.value {
        NodeValue::Sequence(hosts) => hosts,
        _ => list(group.get("hosts")),
    }
}

fn list(node: Option<&Node>) -> &[Node] {
    match node.map(|node| &node.value) {
        Some(NodeValue::Sequence(items)) => items,
        _ => &[],
    }
}

fn entries(node: Option<&Node>) -> &[Entry] {
    node.and_then(Node::as_mapping).map_or(&[], |entries| entries)
}

/// Returns a value with YAML's tags in place of the mappings that JSON has for them.
fn unwrapped(node: &Node) -> Node {
    let value = match &node.value {
        NodeValue::Mapping(entries) => {
            if let [Entry { key, value, .. }] = entries.as_slice()
                && let Some((_, tag)) = WRAPPED.iter().find(|(name, _)| name == key)
                && let Some(text) = value.as_str()
            {
                let value = NodeValue::String(text.to_owned(), ScalarStyle::Quoted);
                return Node { tag: Some((*tag).to_owned()), ..Node::new(&node.place, value) };
            }
            let each = entries.iter().map(|entry| Entry { value: unwrapped(&entry.value), ..entry.clone() });
            NodeValue::Mapping(each.collect())
        }
        NodeValue::Sequence(items) => NodeValue::Sequence(items.iter().map(unwrapped).collect()),
        other => other.clone(),
    };
    Node { value, ..node.clone() }
}
