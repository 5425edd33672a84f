//! The lookup `filetree`: everything in folders, for loops that copy them.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use serde_json::{Map, Value as Json, json};

use super::files::candidates;
use super::{Call, Trouble};
use crate::playbook::patterns::{Flags, Pattern};

/// The maximum depth of folders.
const DEPTH: usize = 64;

/// `filetree`: the files, folders and links in folders, each with its path and attributes. A path that was seen in an earlier folder is left out.
pub(super) fn filetree(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let excluded = call.text("exclude");
    let excluded = excluded.map(|pattern| Pattern::new(&format!("\\A(?:{pattern})"), Flags::default())).transpose();
    let excluded = excluded.map_err(|error| format!("exclude: {error}"))?;
    let mut found: Vec<Json> = Vec::new();
    for name in call.texts()? {
        // Of a trailing `/`, only the folder's contents remain in any case.
        let folders = candidates(&call.around.folders(), "files", name);
        let Some(root) = folders.into_iter().find(|path| path.is_dir()) else { continue };
        let mut entries = Vec::new();
        walk(&root, Path::new(""), 0, &mut entries)?;
        for entry in entries {
            let path = entry.get("path").and_then(Json::as_str).unwrap_or_default();
            let last = path.rsplit('/').next().unwrap_or_default();
            let known = found.iter().any(|one| one.get("path") == entry.get("path"));
            if !known && !excluded.as_ref().map_or(Ok(false), |excluded| excluded.is_match(last))? {
                found.push(entry);
            }
        }
    }
    Ok(found)
}

fn walk(root: &Path, below: &Path, depth: usize, found: &mut Vec<Json>) -> Result<(), Trouble> {
    let folder = root.join(below);
    let fault = |error: std::io::Error| format!("{}: {error}", folder.display());
    let mut names = Vec::new();
    for entry in std::fs::read_dir(&folder).map_err(fault)? {
        names.push(entry.map_err(fault)?.file_name());
    }
    names.sort();
    let mut folders = Vec::new();
    for name in names {
        let (path, whole) = (below.join(&name), folder.join(&name));
        let metadata = whole.symlink_metadata().map_err(fault)?;
        found.push(described(root, &path, &whole, &metadata));
        if metadata.is_dir() && depth < DEPTH {
            folders.push(path);
        }
    }
    folders.iter().try_for_each(|path| walk(root, path, depth + 1, found))
}

fn described(root: &Path, path: &Path, whole: &Path, metadata: &Metadata) -> Json {
    let owner = |file: &str, id: u32| name_of(file, id).map_or_else(|| Json::from(id), Json::from);
    let mut entry = Map::from_iter([
        ("root".to_owned(), Json::from(root.to_string_lossy())),
        ("path".to_owned(), Json::from(path.to_string_lossy())),
    ]);
    if metadata.is_symlink() {
        let target = std::fs::read_link(whole).unwrap_or_default();
        entry.extend([("state".to_owned(), json!("link")), ("src".to_owned(), json!(target.to_string_lossy()))]);
    } else if metadata.is_dir() {
        entry.insert("state".to_owned(), json!("directory"));
    } else {
        let source = json!(whole.to_string_lossy());
        entry.extend([("state".to_owned(), json!("file")), ("src".to_owned(), source)]);
    }
    let rest = json!({
        "size": metadata.len(),
        "mode": format!("0{:03o}", metadata.mode() & 0o7777),
        "uid": metadata.uid(),
        "gid": metadata.gid(),
        "owner": owner("/etc/passwd", metadata.uid()),
        "group": owner("/etc/group", metadata.gid()),
        "mtime": metadata.mtime(),
        "ctime": metadata.ctime(),
    });
    entry.extend(rest.as_object().cloned().unwrap_or_default());
    Json::Object(entry)
}

/// Returns the name of a user or group of this machine.
fn name_of(file: &str, id: u32) -> Option<String> {
    let text = std::fs::read_to_string(file).ok()?;
    let line = text.lines().find(|line| line.split(':').nth(2) == Some(id.to_string().as_str()))?;
    line.split(':').next().map(str::to_owned)
}
