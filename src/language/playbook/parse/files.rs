//! The YAML files that playbooks import. The playbooks of one command share roles, so a file is parsed again only after its text has changed.

use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use quick_cache::Weighter;
use quick_cache::sync::Cache;

use crate::inventory::{Node, NodeValue, Problem, Source, Vault, from_yaml, looks, text_of};
use crate::playbook::Shipped;

/// The maximum size of a file in bytes: far larger than any playbook, but small enough that a wrong path can't fill the memory.
const BYTES: u64 = 16 * 1024 * 1024;
/// The usual extensions of imported files. Messages show no line of a file with another one, unless it is a list: it may be `/etc/shadow`.
const EXTENSIONS: [&str; 3] = ["yml", "yaml", "json"];

/// The maximum size of all texts that are kept in bytes, and roughly how much of it a file takes beside its text.
const ROOM: u64 = 8 << 20;
const SIZE: u64 = 1024;

static KEPT: LazyLock<Cache<PathBuf, Arc<Node>, Size>> =
    LazyLock::new(|| Cache::with_weighter((ROOM / SIZE) as usize, ROOM, Size));

#[derive(Clone)]
struct Size;

impl Weighter<PathBuf, Arc<Node>> for Size {
    fn weight(&self, _: &PathBuf, root: &Arc<Node>) -> u64 {
        SIZE + root.place.source.text.len() as u64
    }
}

/// Why a file could not be read.
pub(super) enum Unread {
    /// The reason, if nothing of its text is known.
    File(String),
    /// What is wrong with its text.
    Text(Problem),
}

/// Reads a file to import, and passes its text to `note`. A `part` of a role is trusted whatever its extension.
pub(super) fn read(
    path: &Path,
    part: bool,
    vault: &Vault,
    note: impl FnOnce(&Arc<Source>),
) -> Result<Arc<Node>, Unread> {
    if let Some(shipped) = Shipped::of(path).filter(|shipped| shipped.path() == path) {
        return parsed(Source::new(path, shipped.text), vault, note);
    }
    let is_usual =
        part || path.extension().is_some_and(|own| EXTENSIONS.iter().any(|ext| own.eq_ignore_ascii_case(ext)));
    match parse_once(path, vault, note) {
        Ok(root) if is_usual || matches!(root.value, NodeValue::Sequence(_) | NodeValue::Null) => Ok(root),
        Err(unread) if is_usual || matches!(unread, Unread::File(_)) => Err(unread),
        _ => Err(Unread::File("it is not a list in YAML".to_owned())),
    }
}

/// Parses a file, unless its text is the same as when it was last parsed.
fn parse_once(path: &Path, vault: &Vault, note: impl FnOnce(&Arc<Source>)) -> Result<Arc<Node>, Unread> {
    let size = |read: &Result<Arc<Source>, String>| read.as_ref().map_or(0, |source| source.text.len());
    let source = looks::weighed(path, source, size).map_err(Unread::File)?;
    let is_same = |known: &Arc<Source>| Arc::ptr_eq(known, &source) || known.text == source.text;
    if let Some(known) = KEPT.get(path).filter(|known| is_same(&known.place.source)) {
        note(&known.place.source);
        return Ok(known);
    }
    let root = parsed(source, vault, note)?;
    // Another playbook may not have the password.
    if !root.place.source.is_secret() {
        KEPT.insert(path.to_path_buf(), Arc::clone(&root));
    }
    Ok(root)
}

/// Reads the text of a file, or says why that is not possible.
fn source(path: &Path) -> Result<Arc<Source>, String> {
    let told = |fault: std::io::Error| fault.to_string();
    // Check this before opening the file: opening a named pipe waits for its other end.
    let about = fs::metadata(path).map_err(told)?;
    if !about.is_file() {
        return Err("it is not a file".to_owned());
    }
    let mut bytes = Vec::with_capacity(about.len().min(BYTES) as usize + 1);
    fs::File::open(path).map_err(told)?.take(BYTES + 1).read_to_end(&mut bytes).map_err(told)?;
    if bytes.len() as u64 > BYTES {
        return Err(format!("it is larger than {} MiB", BYTES >> 20));
    }
    let text = text_of(bytes).map_err(|_| "it is not UTF-8 text".to_owned())?;
    Ok(Source::new(path, text))
}

fn parsed(source: Arc<Source>, vault: &Vault, note: impl FnOnce(&Arc<Source>)) -> Result<Arc<Node>, Unread> {
    let source = vault.source(source).map_err(Unread::Text)?;
    note(&source);
    from_yaml(&source).map(Arc::new).map_err(Unread::Text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_it(path: &Path) -> Arc<Node> {
        read(path, false, &Vault::default(), |_| {}).ok().unwrap()
    }

    #[test]
    fn a_file_is_parsed_again_after_it_has_changed() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.yml");
        fs::write(&path, "a: 1").unwrap();
        let first = read_it(&path);
        assert!(Arc::ptr_eq(&first, &read_it(&path)));
        fs::write(&path, "a: 2").unwrap();
        assert_eq!(read_it(&path).to_json(), serde_json::json!({ "a": 2 }));
    }
}
