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
    let names: Vec<String> = match text(arguments, "dir") {
        Some(dir) => {
            let found = in_folder(&folder(dir, place, role, search)?, arguments, place)?;
            found.iter().map(|path| absolute(path)).collect()
        }
        None => {
            let name = text(arguments, "file").or_else(|| text(arguments, FREE_FORM));
            vec![name.unwrap_or_default().trim().to_owned()]
        }
    };
    let mut entries: Vec<Entry> = Vec::new();
    let mut files = Vec::new();
    for name in names {
        let (path, more) = included_vars(&name, place, role, search)?;
        files.push(absolute(&path));
        entries.retain(|known| more.iter().all(|entry| entry.key != known.key));
        entries.extend(more);
    }
    if let Some(name) = text(arguments, "name").filter(|name| !name.is_empty()) {
        let all = Node::new(place, NodeValue::Mapping(entries));
        entries = vec![Entry { key: name.to_owned(), key_place: place.clone(), value: all }];
    }
    Ok((files, entries))
}

fn text<'a>(arguments: &'a Map<String, Value>, key: &str) -> Option<&'a str> {
    arguments.get(key).and_then(Value::as_str)
}

fn absolute(path: &Path) -> String {
    std::path::absolute(path).as_deref().unwrap_or(path).display().to_string()
}

/// Finds the folder that `dir` names.
fn folder(dir: &str, place: &Place, role: Option<&Role>, search: &Search) -> Result<PathBuf, Problem> {
    let beside = place.source.name.parent().unwrap_or(Path::new(""));
    let of_role = role.into_iter().flat_map(|role| [role.path.join("vars"), role.path.clone()]);
    let bases = of_role.chain([beside.to_path_buf(), beside.join("vars"), search.playbook.clone()]);
    let found = bases.map(|base| base.join(dir)).find(|path| path.is_dir());
    found.ok_or_else(|| Problem::new(place, format!("there is no folder `{dir}`")))
}

/// Returns the files of a folder that are to be read, in order.
fn in_folder(folder: &Path, arguments: &Map<String, Value>, place: &Place) -> Result<Vec<PathBuf>, Problem> {
    let pattern =
        |key: &str, text: &str| Regex::new(text).map_err(|error| Problem::new(place, format!("{key}: {error}")));
    let ignored = words(arguments, "ignore_files").unwrap_or_default();
    let ignored: Vec<Regex> =
        ignored.iter().map(|end| pattern("ignore_files", &format!("{end}$"))).collect::<Result<_, _>>()?;
    let wanted = text(arguments, "files_matching").map(|text| pattern("files_matching", text)).transpose()?;
    let extensions = words(arguments, "extensions").unwrap_or_else(|| EXTENSIONS.to_vec());
    let depth = arguments.get("depth").and_then(int).filter(|depth| *depth > 0).unwrap_or(i64::MAX);
    let lenient = arguments.get("ignore_unknown_extensions").and_then(boolean).unwrap_or(false);
    let mut paths = below(folder, depth);
    paths.sort_by_cached_key(|path| (path.parent().map(|parent| parent.as_os_str().to_owned()), path.clone()));
    let mut found = Vec::new();
    for path in paths {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if ignored.iter().any(|end| end.is_match(&name)) || wanted.as_ref().is_some_and(|own| !own.is_match(&name)) {
            continue;
        }
        if extensions.iter().any(|known| path.extension().unwrap_or_default() == known.trim_start_matches('.')) {
            found.push(path);
        } else if !lenient {
            let what = format!("{}: its extension is not one of {}", path.display(), extensions.join(", "));
            return Err(Problem::new(place, what).help("`ignore_unknown_extensions: true` leaves such files out"));
        }
    }
    Ok(found)
}

/// Returns the texts of a list, or the words of one text.
fn words<'a>(arguments: &'a Map<String, Value>, key: &str) -> Option<Vec<&'a str>> {
    match arguments.get(key)? {
        Value::Array(items) => Some(items.iter().filter_map(Value::as_str).collect()),
        other => Some(other.as_str()?.split_whitespace().collect()),
    }
}

fn below(folder: &Path, depth: i64) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let (folders, mut files): (Vec<PathBuf>, Vec<PathBuf>) =
        paths.filter(|path| path.exists()).partition(|path| path.is_dir());
    if depth > 1 {
        files.extend(folders.iter().flat_map(|folder| below(folder, depth - 1)));
    }
    files
}
