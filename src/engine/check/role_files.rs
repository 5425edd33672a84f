//! Files of the control machine that tasks name: they are looked for in the roles and beside the task first, and beside the playbook last.

use std::iter::once;
use std::path::{Path, PathBuf};

use serde_json::{Map, Value};

use crate::inventory::{Node, NodeValue, ScalarStyle, looks};
use crate::modules::script::first_word;
use crate::modules::{NamedBy, RoleFile, Row};
use crate::playbook::{Role, Task};

/// Where a task comes from.
#[derive(Clone, Copy)]
pub(crate) struct Origin<'o> {
    pub(crate) role: Option<&'o Role>,
    pub(crate) task: &'o Task,
    pub(crate) playbook_dir: &'o Path,
}

impl Origin<'_> {
    /// Returns the folders that come before the playbook's, nearest first.
    fn folders(&self) -> Vec<PathBuf> {
        let roles = self.role.into_iter().flat_map(|role| once(role).chain(role.parents.iter().map(AsRef::as_ref)));
        let of_task = self.task.place.source.name.parent();
        let of_task = of_task.filter(|folder| !folder.as_os_str().is_empty() && *folder != self.playbook_dir);
        let tasks = self.role.map(|role| role.path.join("tasks"));
        roles.map(|role| role.path.clone()).chain(of_task.map(Path::to_path_buf)).chain(tasks).collect()
    }
}

/// Returns the file of that name in one of the task's own folders, if there is one.
fn find(origin: Origin<'_>, folder: &str, name: &str) -> Option<PathBuf> {
    if name.is_empty() || Path::new(name).is_absolute() || name.starts_with('~') {
        return None;
    }
    let mut folders = origin.folders().into_iter().flat_map(|own| [own.join(folder), own]);
    // A slash at the end means the contents of a folder.
    let slash = if name.ends_with('/') { "/" } else { "" };
    let found = folders.find_map(|folder| Some(folder.join(name)).filter(|path| looks::at(path, Path::exists)))?;
    let found = looks::at(&found, |found| std::path::absolute(found).unwrap_or_else(|_| found.to_path_buf()));
    Some(PathBuf::from(format!("{}{slash}", found.to_string_lossy().trim_end_matches('/'))))
}

/// Returns what a text becomes if the task's own folders have the file that it names. A command line keeps the words behind the name.
fn found(origin: Origin<'_>, file: &RoleFile, text: &str) -> Option<String> {
    match file.named_by {
        NamedBy::FirstWord => {
            let (name, rest) = first_word(text)?;
            Some(format!("{}{rest}", shlex::try_quote(&path(origin, file, &name)?).ok()?))
        }
        NamedBy::Value | NamedBy::Fields(_) => path(origin, file, text),
    }
}

fn path(origin: Origin<'_>, file: &RoleFile, name: &str) -> Option<String> {
    Some(find(origin, file.folder, name)?.to_string_lossy().into_owned())
}

/// Replaces the name of a local file in rendered arguments by its path in the task's own folders.
pub(crate) fn in_arguments(row: &Row, origin: Origin<'_>, args: &mut Map<String, Value>) {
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
                    .for_each(|value| replace(origin, file, value));
            }
            (Some(value), NamedBy::Value | NamedBy::FirstWord) => replace(origin, file, value),
            _ => {}
        }
    }
}

fn replace(origin: Origin<'_>, file: &RoleFile, value: &mut Value) {
    if let Some(new) = value.as_str().and_then(|text| found(origin, file, text)) {
        *value = Value::from(new);
    }
}

/// Replaces the name of a local file in arguments as written by its path in the task's own folders, for checks before the run.
pub(super) fn in_written(row: &Row, origin: Origin<'_>, args: &mut Node) {
    if matches!(args.get("remote_src").map(|node| &node.value), Some(NodeValue::Bool(true))) {
        return;
    }
    let NodeValue::Mapping(entries) = &mut args.value else { return };
    for file in row.role_files.iter().filter(|file| !matches!(file.named_by, NamedBy::Fields(_))) {
        for entry in entries.iter_mut().filter(|entry| entry.key == file.argument) {
            if let Some(new) = entry.value.as_str().and_then(|value| found(origin, file, value)) {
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
