//! The lookup `first_found`.

use std::path::{Component, Path, PathBuf};

use serde_json::{Map, Value as Json};

use super::files::candidates;
use super::{Call, Trouble, is_true};

/// What to look for.
#[derive(Default)]
struct Search {
    names: Vec<String>,
    skip: bool,
}

/// `first_found`: the path of the first file that exists.
///
/// A term is a name, or a mapping with `files`, `paths` and `skip`; the same names are options too. With `skip`, the result is empty if there is
/// no file. `_subdir` is where roles and playbooks keep files of that kind: without it, the name of the task's module decides.
pub(super) fn first_found(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let mut search = Search { skip: call.flag("skip", false), ..Search::default() };
    if call.terms.is_empty() {
        add(&mut search, call.options, &[]);
    }
    terms(&mut search, call.terms, call.options)?;
    let sub = match call.text("_subdir") {
        Some(sub) => sub,
        None => subdir(call.around.module()?.as_deref().unwrap_or_default()).to_owned(),
    };
    let folders = call.around.folders();
    let found = search.names.iter().flat_map(|name| candidates(&folders, &sub, name)).find(|path| path.exists());
    match found {
        Some(path) => Ok(vec![Json::from(plain(&path).to_string_lossy())]),
        None if search.skip => Ok(Vec::new()),
        None => Err(format!(
            "none of these files exists: {}; with `skip: true`, that is not an error",
            search.names.join(", ")
        )
        .into()),
    }
}

/// Returns the folder in which roles keep the files of a module.
fn subdir(module: &str) -> &'static str {
    match module {
        _ if module.contains("template") => "templates",
        _ if module.contains("var") => "vars",
        _ => "files",
    }
}

fn terms(search: &mut Search, terms: &[Json], options: &Map<String, Json>) -> Result<(), Trouble> {
    for term in terms {
        match term {
            Json::String(name) => add(search, options, std::slice::from_ref(name)),
            Json::Array(inner) => self::terms(search, inner, options)?,
            Json::Object(own) => {
                search.skip = own.get("skip").or_else(|| options.get("skip")).is_some_and(is_true);
                add(search, own, &[]);
            }
            _ => return Err("expected names of files".into()),
        }
    }
    Ok(())
}

/// Adds names, or those in `files`, each in all `paths`.
fn add(search: &mut Search, options: &Map<String, Json>, names: &[String]) {
    let files = if names.is_empty() { split(options.get("files"), &[',', ';']) } else { names.to_vec() };
    let paths = split(options.get("paths"), &[',', ':', ';']);
    if paths.is_empty() {
        return search.names.extend(files);
    }
    for path in &paths {
        search.names.extend(files.iter().map(|file| Path::new(path).join(file).to_string_lossy().into_owned()));
    }
}

/// Returns the names in a text or a list, each of which may hold several.
fn split(value: Option<&Json>, signs: &[char]) -> Vec<String> {
    match value {
        Some(Json::String(text)) => text.split(signs).map(str::to_owned).collect(),
        Some(Json::Array(items)) => items.iter().flat_map(|item| split(Some(item), signs)).collect(),
        _ => Vec::new(),
    }
}

/// Removes `.` and `..` from a path.
fn plain(path: &Path) -> PathBuf {
    let mut made = PathBuf::new();
    for part in path.components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir => drop(made.pop()),
            part => made.push(part),
        }
    }
    made
}
