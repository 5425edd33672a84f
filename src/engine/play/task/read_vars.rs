//! The variables that `include_vars` reads: a file, or the files of a folder.

use std::path::{Path, PathBuf};

use regex::Regex;
use serde_json::{Map, Value};

use crate::inventory::{Entry, Node, NodeValue, Place, Problem};
use crate::modules::arguments::{FREE_FORM, boolean, int};
use crate::playbook::{Role, Search, included_vars};

/// The extensions of files in a folder that are read by default.
const EXTENSIONS: [&str; 3] = ["yaml", "yml", "json"];

/// Returns the files and the variables in them.
pub(crate) fn included(
    arguments: &Map<String, Value>,
    place: &Place,
    role: Option<&Role>,
    search: &Search,
) -> Result<(Vec<String>, Vec<Entry>), Problem> {
    let mut entries: Vec<Entry> = Vec::new();
    let mut files = Vec::new();
    let merges = merges(arguments);
    let names: Vec<String> = match text(arguments, "dir") {
        Some(dir) => {
            in_folder(dir, arguments, place, role, search)?.iter().map(|path| path.display().to_string()).collect()
        }
        None => {
            let name = text(arguments, "file").or_else(|| text(arguments, FREE_FORM));
            vec![name.unwrap_or_default().trim().to_owned()]
        }
    };
    for name in names {
        let (path, more) = included_vars(&name, place, role, search)?;
        files.push(path.display().to_string());
        more.into_iter().for_each(|entry| add(&mut entries, entry, merges));
    }
    if let Some(name) = text(arguments, "name") {
        let all = Node::new(place, NodeValue::Mapping(entries));
        entries = vec![Entry { key: name.to_owned(), key_place: place.clone(), value: all }];
    }
    Ok((files, entries))
}

fn text<'a>(arguments: &'a Map<String, Value>, key: &str) -> Option<&'a str> {
    arguments.get(key).and_then(Value::as_str)
}

/// Whether mappings are merged with those that are there.
pub(super) fn merges(arguments: &Map<String, Value>) -> bool {
    arguments.get("hash_behaviour").and_then(Value::as_str) == Some("merge")
}

/// Adds a variable; with `merges`, a mapping is merged with the one of that name.
pub(super) fn add(entries: &mut Vec<Entry>, entry: Entry, merges: bool) {
    let Some(known) = entries.iter_mut().find(|known| known.key == entry.key) else {
        entries.push(entry);
        return;
    };
    match (&mut known.value.value, entry.value.value) {
        (NodeValue::Mapping(old), NodeValue::Mapping(new)) if merges => {
            new.into_iter().for_each(|entry| add(old, entry, true));
        }
        (old, new) => *old = new,
    }
}

/// Returns the files of a folder that are to be read, sorted.
fn in_folder(
    dir: &str,
    arguments: &Map<String, Value>,
    place: &Place,
    role: Option<&Role>,
    search: &Search,
) -> Result<Vec<PathBuf>, Problem> {
    let beside = place.source.name.parent().unwrap_or(Path::new(""));
    let of_role =
        role.iter().flat_map(|role| [role.path.join("vars").join(dir), role.path.join(dir)]).collect::<Vec<_>>();
    let mut tried =
        of_role.into_iter().chain([beside.join("vars").join(dir), beside.join(dir), search.playbook.join(dir)]);
    let folder =
        tried.find(|path| path.is_dir()).ok_or_else(|| Problem::new(place, format!("there is no folder `{dir}`")))?;
    let ignored: Vec<&str> = list(arguments, "ignore_files").collect();
    let own: Vec<&str> = list(arguments, "extensions").map(|ending| ending.trim_start_matches('.')).collect();
    let extensions = if own.is_empty() { EXTENSIONS.to_vec() } else { own };
    let pattern = arguments.get("files_matching").and_then(Value::as_str).map(Regex::new).transpose();
    let pattern = pattern.map_err(|error| Problem::new(place, format!("files_matching: {error}")))?;
    let depth = arguments.get("depth").and_then(int).unwrap_or(0);
    let lenient = arguments.get("ignore_unknown_extensions").and_then(boolean).unwrap_or(false);
    let mut found = Vec::new();
    for path in below(&folder, if depth <= 0 { i64::MAX } else { depth }) {
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        if ignored.iter().any(|known| *known == name)
            || pattern.as_ref().is_some_and(|pattern| !pattern.is_match(&name))
        {
            continue;
        }
        if path.extension().is_some_and(|ending| extensions.iter().any(|known| ending == *known)) {
            found.push(path);
        } else if !lenient {
            let what = format!("{}: its extension is not one of {}", path.display(), extensions.join(", "));
            return Err(Problem::new(place, what).help("`ignore_unknown_extensions: true` leaves such files out"));
        }
    }
    Ok(found)
}

fn list<'a>(arguments: &'a Map<String, Value>, key: &str) -> impl Iterator<Item = &'a str> {
    arguments.get(key).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}

fn below(folder: &Path, depth: i64) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    paths.sort();
    let (folders, mut files): (Vec<PathBuf>, Vec<PathBuf>) = paths.into_iter().partition(|path| path.is_dir());
    if depth > 1 {
        files.extend(folders.iter().flat_map(|folder| below(folder, depth - 1)));
    }
    files
}
