//! Lookups that read files of the control machine: `file`, `template`, `unvault` and `fileglob`.

use std::path::{Component, Path, PathBuf};

use serde_json::{Map, Value as Json};

use super::super::about::About;
use super::{Call, Trouble, is_true, text_of};
use crate::inventory::{read_text, written_path};

/// The first characters of everything that ansible-vault has encrypted.
const ENCRYPTED: &str = "$ANSIBLE_VAULT;";

/// Returns the paths at which a file is looked for: in each folder first in `sub` (`files`, `templates`), then in the folder itself.
pub(super) fn candidates(folders: &[PathBuf], sub: &str, name: &str) -> Vec<PathBuf> {
    let path = Path::new(name);
    if path.is_absolute() || name.starts_with("~/") {
        return vec![written_path(Path::new("/"), name)];
    }
    let has_sub = path.components().find(|part| *part != Component::CurDir) == Some(Component::Normal(sub.as_ref()));
    let inside = |folder: &PathBuf| (!has_sub && !sub.is_empty()).then(|| folder.join(sub).join(path));
    folders.iter().flat_map(|folder| inside(folder).into_iter().chain([folder.join(path)])).collect()
}

/// Finds a file, or says where it was looked for.
pub(super) fn find(call: &Call<'_>, sub: &str, name: &str) -> Result<PathBuf, Trouble> {
    let paths = candidates(&call.around.folders(), sub, name);
    if let Some(found) = paths.iter().find(|path| path.exists()) {
        return Ok(found.clone());
    }
    let paths: Vec<String> = paths.iter().map(|path| path.display().to_string()).collect();
    let searched = if paths.is_empty() { String::new() } else { format!("; searched {}", paths.join(" and ")) };
    Err(format!("could not find `{name}` on this machine{searched}").into())
}

/// Reads the text of a file, decrypted if ansible-vault has encrypted it.
pub(super) fn read(call: &Call<'_>, path: &Path) -> Result<String, Trouble> {
    let text = read_text(path).map_err(|error| format!("{}: {error}", path.display()))?;
    if text.starts_with(ENCRYPTED) { call.around.decrypted(&text) } else { Ok(text) }
}

/// `file`: the contents of files, without white space at the end (`rstrip`) and, if asked, at the beginning (`lstrip`).
pub(super) fn file(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let (left, right) = (call.flag("lstrip", false), call.flag("rstrip", true));
    let mut found = Vec::new();
    for name in call.texts()? {
        let text = read(call, &find(call, "files", name)?)?;
        let text = if left { text.trim_start() } else { &text };
        found.push(Json::from(if right { text.trim_end() } else { text }));
    }
    Ok(found)
}

/// `unvault`: the contents of files, decrypted if they are encrypted.
pub(super) fn unvault(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let read = |name: &str| read(call, &find(call, "files", name)?).map(Json::from);
    call.texts()?.into_iter().map(read).collect()
}

/// Options of `template` that set Jinja's delimiters.
const DELIMITERS: [&str; 4] =
    ["variable_start_string", "variable_end_string", "comment_start_string", "comment_end_string"];

/// `template`: renders files, with the additional variables in `template_vars`.
///
/// `convert_data` has no effect, as in ansible-core 2.19: the result is text.
pub(super) fn template(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let own = match call.options.get("template_vars") {
        None | Some(Json::Null) => Map::new(),
        Some(Json::Object(own)) => own.clone(),
        Some(_) => return Err("template_vars must be a mapping".into()),
    };
    let set = DELIMITERS.iter().filter_map(|name| Some((name, call.options.get(*name)?)));
    let lstrip = call.options.get("lstrip_blocks").map(|value| format!("lstrip_blocks: {}", is_true(value)));
    let trim = call.options.get("trim_blocks").map(|value| format!("trim_blocks: {}", is_true(value)));
    let header = set.map(|(name, value)| format!("{name}: '{}'", text_of(value))).chain(lstrip).chain(trim);
    let header: Vec<String> = header.collect();
    let rendered = |name: &str| {
        let path = find(call, "templates", name)?;
        call.around.rendered(About { name, path: &path, dest: None }, &header.join(", "), &own)
    };
    call.texts()?.into_iter().map(rendered).collect()
}

/// `fileglob`: the regular files that match a pattern, which may only stand in the last part of the path.
pub(super) fn fileglob(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let mut found = Vec::new();
    for term in call.texts()? {
        let (folder, pattern) = term.rsplit_once('/').unwrap_or(("", term));
        let folders = if folder.is_empty() && !term.starts_with('/') {
            call.around.folders().iter().flat_map(|folder| [folder.join("files"), folder.clone()]).collect()
        } else {
            let folder = if folder.is_empty() { "/" } else { folder };
            let paths = candidates(&call.around.folders(), "files", folder);
            paths.into_iter().find(|path| path.exists()).into_iter().collect::<Vec<_>>()
        };
        for folder in folders {
            let files = matching(&folder, pattern)?;
            if !files.is_empty() {
                found.extend(files);
                break;
            }
        }
    }
    Ok(found)
}

/// Returns the regular files in a folder that match a pattern, by name.
fn matching(folder: &Path, pattern: &str) -> Result<Vec<Json>, Trouble> {
    let whole = Path::new(&glob::Pattern::escape(&folder.to_string_lossy())).join(pattern);
    // As in Python, a wildcard does not match the dot at the beginning of a hidden file.
    let how = glob::MatchOptions { require_literal_leading_dot: true, ..glob::MatchOptions::new() };
    let paths = glob::glob_with(&whole.to_string_lossy(), how).map_err(|error| format!("`{pattern}`: {error}"))?;
    let files = paths.flatten().filter(|path| path.is_file());
    Ok(files.map(|path| Json::from(path.to_string_lossy())).collect())
}
