//! Files of the control machine that tasks of a role name: they are looked for in the role first.

use std::path::{Path, PathBuf};

use serde_json::{Map, Value};

use crate::inventory::{Node, NodeValue, ScalarStyle, looks};
use crate::modules::script::first_word;
use crate::modules::{NamedBy, RoleFile, Row};
use crate::playbook::Role;

/// Returns the file of that name in the role, or else in one of the roles that include it or depend on it.
fn find(role: &Role, folder: &str, name: &str) -> Option<PathBuf> {
    if name.is_empty() || Path::new(name).is_absolute() || name.starts_with('~') {
        return None;
    }
    let roles = std::iter::once(role).chain(role.parents.iter().map(AsRef::as_ref));
    let of_roles = roles.flat_map(|role| [role.path.join(folder), role.path.clone()]);
    let mut folders = of_roles.chain([role.path.join("tasks").join(folder), role.path.join("tasks")]);
    // A slash at the end means the contents of a folder.
    let slash = if name.ends_with('/') { "/" } else { "" };
    let found = folders.find_map(|folder| Some(folder.join(name)).filter(|path| looks::at(path, Path::exists)))?;
    let found = looks::at(&found, |found| std::path::absolute(found).unwrap_or_else(|_| found.to_path_buf()));
    Some(PathBuf::from(format!("{}{slash}", found.to_string_lossy().trim_end_matches('/'))))
}

/// Returns what a text becomes if the role has the file that it names. A command line keeps the words behind the name.
fn found(role: &Role, file: &RoleFile, text: &str) -> Option<String> {
    match file.named_by {
        NamedBy::FirstWord => {
            let (name, rest) = first_word(text)?;
            Some(format!("{}{rest}", shlex::try_quote(&path(role, file, &name)?).ok()?))
        }
        NamedBy::Value | NamedBy::Fields(_) => path(role, file, text),
    }
}

fn path(role: &Role, file: &RoleFile, name: &str) -> Option<String> {
    Some(find(role, file.folder, name)?.to_string_lossy().into_owned())
}

/// Replaces the name of a local file in rendered arguments by the path of the role's file.
pub(crate) fn in_arguments(row: &Row, role: Option<&Role>, args: &mut Map<String, Value>) {
    let Some(role) = role else { return };
    if args.get("remote_src").and_then(Value::as_bool) == Some(true) {
        return;
    }
    for file in row.role_files {
        match (args.get_mut(file.argument), file.named_by) {
            (Some(Value::Object(fields)), NamedBy::Fields(key)) => {
                let fields = fields.values_mut().filter_map(Value::as_object_mut);
                fields
                    .filter(|field| !field.contains_key("content"))
                    .filter_map(|field| field.get_mut(key))
                    .for_each(|value| replace(role, file, value));
            }
            (Some(value), NamedBy::Value | NamedBy::FirstWord) => replace(role, file, value),
            _ => {}
        }
    }
}

fn replace(role: &Role, file: &RoleFile, value: &mut Value) {
    if let Some(new) = value.as_str().and_then(|text| found(role, file, text)) {
        *value = Value::from(new);
    }
}

/// Replaces the name of a local file in arguments as written by the path of the role's file, for checks before the run.
pub(super) fn in_written(row: &Row, role: Option<&Role>, args: &mut Node) {
    let Some(role) = role else { return };
    if matches!(args.get("remote_src").map(|node| &node.value), Some(NodeValue::Bool(true))) {
        return;
    }
    let NodeValue::Mapping(entries) = &mut args.value else { return };
    for file in row.role_files.iter().filter(|file| !matches!(file.named_by, NamedBy::Fields(_))) {
        for entry in entries.iter_mut().filter(|entry| entry.key == file.argument) {
            if let Some(new) = entry.value.as_str().and_then(|value| found(role, file, value)) {
                entry.value.value = NodeValue::String(new, ScalarStyle::Quoted);
            }
        }
    }
}

/// Returns where the role would keep a file that these arguments name, if it does not have that file.
pub(super) fn lacking(row: &Row, role: &Role, args: &Node) -> Option<PathBuf> {
    let files = row.role_files.iter().filter(|file| matches!(file.named_by, NamedBy::Value));
    let mut names = files.filter_map(|file| Some((file.folder, args.get(file.argument)?.as_str()?)));
    let (folder, name) = names.find(|(_, name)| !name.starts_with(['/', '~']))?;
    Some(role.path.join(folder).join(name))
}
