//! Inventories that a program prints: scripts, and what `ansible-inventory` finds out with Ansible's plugins.
//!
//! The JSON is that of `--list`: groups with `hosts`, `children` and `vars`, and the variables of hosts under `_meta`.

use std::path::Path;
use std::process::{Command, Stdio};

use indexmap::IndexSet;

use super::file::InventoryError;
use super::hosts::{Inventory, Warning};
use super::{Entry, Node, NodeValue, Problem, ScalarStyle, Source, from_yaml, groups, names};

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
    let Printed { output, errors } = printed(script, &["--list"])?;
    if inventory.rules().shows_script_errors && !errors.is_empty() {
        warnings.push(Warning { message: format!("{}: {errors}", script.display()), place: None });
    }
    let listed = read(script, &output)?;
    let hosts = read_into(inventory, &listed, script, warnings)?;
    if listed.get("_meta").is_some() {
        return Ok(());
    }
    // An older script prints the variables of each host by itself.
    for name in hosts {
        let output = printed(script, &["--host", &name])?.output;
        set_variables(inventory, &name, &read(script, &output)?)?;
    }
    Ok(())
}

/// What a script has printed.
struct Printed {
    output: String,
    errors: String,
}

fn printed(script: &Path, arguments: &[&str]) -> Result<Printed, InventoryError> {
    let absolute = std::path::absolute(script).map_err(InventoryError::read(script))?;
    let ran = Command::new(absolute).args(arguments).stdin(Stdio::null()).output();
    let help = "check the interpreter in its first line; run `chmod -x` if the file is not a program";
    let ran =
        ran.map_err(|error| InventoryError::file(script, format!("the script cannot be started: {error}"), help))?;
    let errors = String::from_utf8_lossy(&ran.stderr).trim().to_owned();
    if !ran.status.success() {
        let message = format!("the script failed with `{}` ({}): {errors}", arguments.join(" "), ran.status);
        let help = "a script must print its hosts as JSON; run `chmod -x` if the file is not a program";
        return Err(InventoryError::file(script, message, help));
    }
    let output = String::from_utf8(ran.stdout).map_err(|_| {
        let said = if errors.is_empty() { String::new() } else { format!("; it says: {errors}") };
        InventoryError::file(script, format!("the script's output is not UTF-8{said}"), "let it print JSON in UTF-8")
    })?;
    Ok(Printed { output, errors })
}

/// Reads the JSON that a program printed.
pub(super) fn read(program: &Path, json: &str) -> Result<Node, InventoryError> {
    let source = Source::new(format!("<output of {}>", program.display()), json);
    Ok(from_yaml(&source)?)
}

/// Reads hosts and groups into the inventory, and returns the hosts. A host that is only named under `_meta` is left out.
///
/// # Errors
/// The first thing that is wrong.
pub(super) fn read_into(
    inventory: &mut Inventory,
    listed: &Node,
    program: &Path,
    warnings: &mut Vec<Warning>,
) -> Result<Vec<String>, Problem> {
    let Some(groups) = listed.as_mapping() else {
        return Err(Problem::new(&listed.place, "an inventory program must print a mapping of groups"));
    };
    let mut hosts = IndexSet::new();
    for group in groups.iter().filter(|group| group.key != "_meta") {
        hosts.extend(read_group(inventory, group, program, warnings)?);
    }
    let meta = entries(listed.get("_meta"), "`_meta`")?.iter().find(|entry| entry.key == "hostvars");
    for host in entries(meta.map(|entry| &entry.value), "`hostvars`")? {
        if hosts.contains(host.key.as_str()) {
            set_variables(inventory, &host.key, &host.value)?;
        }
    }
    Ok(hosts.into_iter().map(str::to_owned).collect())
}

/// Reads a group, and returns its own hosts.
fn read_group<'g>(
    inventory: &mut Inventory,
    group: &'g Entry,
    program: &Path,
    warnings: &mut Vec<Warning>,
) -> Result<Vec<&'g str>, Problem> {
    let Entry { key: name, key_place, value } = group;
    inventory.add_group(name, key_place)?;
    let is_mapping = value.as_mapping().is_some();
    let mut hosts = Vec::new();
    for host in list(if is_mapping { value.get("hosts") } else { Some(value) }, "the hosts of a group")? {
        let text = host.as_str().ok_or_else(|| Problem::new(&host.place, "a host's name must be text"))?;
        inventory.add_host(text, name, None, &host.place, program)?;
        hosts.push(text);
    }
    for child in list(value.get("children"), "`children`")? {
        let text = child.as_str().ok_or_else(|| Problem::new(&child.place, "a group's name must be text"))?;
        inventory.add_group(text, &child.place)?;
        inventory.add_child(name, text, &child.place);
    }
    let mut vars = value.get("vars");
    if is_mapping && groups::SECTIONS.iter().all(|section| value.get(section).is_none()) {
        let message = format!("`{}` has no `hosts`, `children` or `vars`, so it is also a host", names::visible(name));
        warnings.push(Warning { message, place: Some(key_place.clone()) });
        inventory.add_host(name, name, None, key_place, program)?;
        hosts.push(name);
        vars = Some(value);
    }
    for var in entries(vars, "`vars`")? {
        inventory.set_group_var(name, &var.key, &var.key_place, unwrapped(&var.value), warnings)?;
    }
    Ok(hosts)
}

fn set_variables(inventory: &mut Inventory, host: &str, vars: &Node) -> Result<(), Problem> {
    let vars = entries(Some(vars), "the variables of a host")?;
    vars.iter().try_for_each(|var| inventory.set_host_var(host, &var.key, &var.key_place, unwrapped(&var.value)))
}

/// Returns the items of a list, which may be missing.
fn list<'n>(node: Option<&'n Node>, what: &str) -> Result<&'n [Node], Problem> {
    let Some(node) = node.filter(|node| !matches!(node.value, NodeValue::Null)) else { return Ok(&[]) };
    let wrong = || Problem::new(&node.place, format!("{what} must be a list, found {}", groups::kind(node)));
    node.as_sequence().ok_or_else(wrong)
}

/// Returns the entries of a mapping, which may be missing. PHP prints an empty mapping as `[]`.
fn entries<'n>(node: Option<&'n Node>, what: &str) -> Result<&'n [Entry], Problem> {
    let Some(node) = node else { return Ok(&[]) };
    match &node.value {
        NodeValue::Mapping(entries) => Ok(entries),
        NodeValue::Null => Ok(&[]),
        NodeValue::Sequence(items) if items.is_empty() => Ok(&[]),
        _ => Err(Problem::new(&node.place, format!("{what} must be a mapping, found {}", groups::kind(node)))),
    }
}

/// Returns a value with YAML's tags in place of the mappings that JSON has for them.
#[doc(hidden)]
#[must_use]
pub fn unwrapped(node: &Node) -> Node {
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
