//! `copy`: copies files and folders of the control machine, or text from the playbook, to a host.
//!
//! Differs from Ansible: no `md5sum` is returned (MD5 is not trusted for anything); `remote_src` copies only single files; `local_follow` is always
//! on; for attributes and modes see `attributes`. A diff shows contents only if
//! both sides are text of at most 104448 bytes, and never those of an encrypted file.

use std::path::{Path, PathBuf};

use serde_json::{Map, Value};

use crate::events::{Diff, Fault};
use crate::inventory::{Node, NodeValue, Problem};
use crate::playbook::template::json_text;
use crate::remote::{Attributes, RemotePath, Stat};
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, Retry, RoleFile, Row, Shape, joined};
use crate::writing::attributes::{FILE, Sort, Wanted, check_written, needed_path};
use crate::writing::deliver::{Content, Delivered, Delivery, LocalFile, deliver, deliver_over, failed, look};
use crate::writing::encrypted;
use crate::writing::local;
use crate::{Call, Failure, Module, Outcome};

const FORCE: Argument = Argument::new("force", Shape::Bool, "replace a file whose contents differ").default("yes");
pub(crate) const BACKUP: Argument =
    Argument::new("backup", Shape::Bool, "keep the replaced file next to the new one, with the time in its name")
        .default("no");
pub(crate) const FOLLOW: Argument =
    Argument::new("follow", Shape::Bool, "if dest is a link, write to its target instead of replacing the link")
        .default("no");
pub(crate) const VALIDATE: Argument = Argument::new(
    "validate",
    Shape::Text,
    "a command that must succeed before the file is put in place; %s is the path of the new file",
);

pub(crate) const DEST: Argument =
    Argument::new("dest", Shape::Path, "the path on the host; a folder if it ends in `/` or is one already").required();

/// The arguments that `template` shares.
pub(crate) const SHARED: [Argument; 13] = joined::<13>(&[FORCE, BACKUP, FOLLOW, VALIDATE], &FILE);

pub(crate) const RETURNS: &[(&str, &str)] = &[
    ("dest", "the file or folder on the host"),
    ("src", "the source"),
    ("checksum", "the file's SHA-1, in hex"),
    ("backup_file", "the new path of the replaced file"),
    ("mode", "the permission bits, in octal"),
    ("owner", "the owner"),
    ("group", "the group"),
    ("uid", "the owner's UID"),
    ("gid", "the group's GID"),
    ("size", "the size in bytes"),
    ("state", "`file` or `directory`"),
];

/// Whether `copy` can be retried: with `backup`, a retry would find the file in place already and could not return the
/// name of the backup.
pub(crate) const RETRY: Retry = Retry::Unless("backup", &["true"]);

/// The maximum depth of nested folders; a link to a parent folder would otherwise recurse forever.
const DEPTH: usize = 64;

/// The table row of `copy`.
pub const ROW: Row = Row {
    arguments: &joined::<19>(
        &[
            Argument::new(
                "src",
                Shape::Path,
                "a local file or folder; with `/` at the end, only what is in the folder",
            ),
            Argument::new("content", Shape::Any, "the contents of the file; lists and mappings become JSON"),
            DEST,
            Argument::new("remote_src", Shape::Bool, "src is a file on the host").default("no"),
            Argument::new("decrypt", Shape::Bool, "decrypt files that are encrypted with Ansible Vault").default("yes"),
            Argument::new("directory_mode", Shape::Any, "the mode of new folders when a folder is copied"),
        ],
        &SHARED,
    ),
    one_of: &[(&["src", "content"], true)],
    returns: RETURNS,
    preflight_local: Some(preflight),
    role_files: &[RoleFile::new("src", "files")],
    begins_anew: RETRY,
    module: Some(&Copy),
    ..Row::new("copy", "copies files to the host")
};

struct Copy;

impl Module for Copy {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let wanted = Wanted::of(&call)?;
            let mut diff = Vec::new();
            let done = if call.args.contains_key("content") {
                text(&call, &wanted, &mut diff).await?
            } else if call.flag("remote_src") {
                remote(&call, &wanted, &mut diff).await?
            } else {
                let name = call.text("src").unwrap_or_default();
                let path = local::find(call.playbook_dir, "files", name)?;
                if path.is_dir() {
                    folder(&call, &wanted, &path, name.ends_with('/'), &mut diff).await?
                } else {
                    file(&call, &wanted, &path, &mut diff).await?
                }
            };
            Ok(Outcome { changed: done.changed, result: done.result, diff, ..Outcome::default() })
        })
    }
}

fn preflight(args: &Node, dir: &Path) -> Vec<Problem> {
    let mut problems = check_written(args, &["dest"]);
    // If `remote_src` is a template, it is not known whether `src` is local.
    let local = args.get("remote_src").is_none_or(|node| matches!(node.value, NodeValue::Bool(false)));
    if let Some(Err(problem)) = local::written(args, "src", "files", dir, true).filter(|_| local) {
        problems.push(problem);
    }
    problems
}

async fn text(call: &Call<'_>, wanted: &Wanted, diff: &mut Vec<Diff>) -> Result<Delivered, Failure> {
    let dest = needed_path(call, "dest")?;
    let (there, kind) = look(call, &dest).await?;
    if kind == Some("directory") || call.text("dest").is_some_and(|dest| dest.ends_with('/')) {
        return Err(failed(call, &dest, "is a folder; with `content`, dest must be a file"));
    }
    let bytes = match call.args.get("content") {
        Some(Value::String(text)) => text.clone().into_bytes(),
        Some(Value::Null) | None => Vec::new(),
        // Ansible writes a bool as Python does.
        Some(Value::Bool(b)) => if *b { "True" } else { "False" }.into(),
        Some(Value::Number(number)) => number.to_string().into_bytes(),
        Some(value) => json_text(value, false).into_bytes(),
    };
    let order =
        Delivery { dest, content: Content::Bytes(bytes), wanted, replace: call.flag("force"), shown_source: None };
    deliver_over(call, order, there, diff).await
}

async fn remote(call: &Call<'_>, wanted: &Wanted, diff: &mut Vec<Diff>) -> Result<Delivered, Failure> {
    let source = needed_path(call, "src")?;
    let Some(stat) = call.probe.stat(&source, true).await? else {
        return Err(failed(call, &source, "no such file on the host"));
    };
    if stat.kind != "file" {
        return Err(failed(call, &source, &format!("is a {}; with `remote_src` only files are copied", stat.kind)));
    }
    let (dest, there) = destination(call, source.name()).await?;
    let shown_source = Some(source.to_string());
    let content = Content::Remote(source, Box::new(stat));
    let order = Delivery { dest, content, wanted, replace: call.flag("force"), shown_source };
    deliver_over(call, order, there, diff).await
}

async fn file(call: &Call<'_>, wanted: &Wanted, path: &Path, diff: &mut Vec<Diff>) -> Result<Delivered, Failure> {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let (dest, there) = destination(call, name).await?;
    let content = source(call, path, call.flag("decrypt")).await?;
    let shown_source = Some(path.display().to_string());
    let order = Delivery { dest, content, wanted, replace: call.flag("force"), shown_source };
    deliver_over(call, order, there, diff).await
}

/// Returns the contents of a local file, decrypted if they are to be.
pub(crate) async fn source(call: &Call<'_>, path: &Path, decrypt: bool) -> Result<Content, Failure> {
    if decrypt && let Some(content) = encrypted::content(path, call.templates.vault()).await? {
        return Ok(content);
    }
    Ok(Content::Local(LocalFile::look(path).await?))
}

/// Returns `dest`, or `name` in it if `dest` is meant as a folder, and what is there; creates the folder if it is missing.
pub(crate) async fn destination(call: &Call<'_>, name: &str) -> Result<(RemotePath, Option<Stat>), Failure> {
    let dest = needed_path(call, "dest")?;
    let (there, kind) = look(call, &dest).await?;
    let into = call.text("dest").is_some_and(|dest| dest.ends_with('/'));
    if !into && kind != Some("directory") {
        return Ok((dest, there));
    }
    if kind.is_none()
        && let Some(change) = &call.change
    {
        let wanted = Wanted::with_mode(call, "directory_mode")?;
        change.mkdir(&dest, &wanted.for_file(None, Sort::Folder, None), true).await?;
    }
    let inside = dest
        .child(name)
        .ok_or_else(|| failed(call, &dest, &format!("`{name}` is not a valid name for a file in it")))?;
    let there = call.probe.stat(&inside, false).await?;
    Ok((inside, there))
}

/// Copies a folder and everything in it, file by file; it is unchanged if nothing differs.
async fn folder(
    call: &Call<'_>,
    wanted: &Wanted,
    path: &Path,
    contents: bool,
    diff: &mut Vec<Diff>,
) -> Result<Delivered, Failure> {
    let mut dest = needed_path(call, "dest")?;
    if !contents {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        dest = dest.child(name).ok_or_else(|| failed(call, &dest, &format!("`{name}` is not a valid folder name")))?;
    }
    let folders = Wanted::with_mode(call, "directory_mode")?;
    let attributes = folders.for_file(None, Sort::Folder, None);
    let mut changed = false;
    let mut left = vec![(path.to_path_buf(), dest.clone(), 0)];
    while let Some((from, to, depth)) = left.pop() {
        changed |= make_folder(call, &to, &attributes).await?;
        for (path, name) in entries(&from)? {
            let Some(to) = to.child(&name).filter(|_| depth < DEPTH) else {
                let what = format!("{}: invalid name on the host, or over {DEPTH} folders deep", path.display());
                return Err(Failure::new(Fault::Failed, what));
            };
            if path.is_dir() {
                left.push((path, to, depth + 1));
                continue;
            }
            let content = source(call, &path, call.flag("decrypt")).await?;
            let order = Delivery { dest: to, content, wanted, replace: call.flag("force"), shown_source: None };
            changed |= deliver(call, order, diff).await?.changed;
        }
    }
    let mut result = Map::new();
    result.insert("src".to_owned(), Value::from(path.display().to_string()));
    result.insert("dest".to_owned(), Value::from(dest.as_str()));
    Ok(Delivered { changed, result })
}

async fn make_folder(call: &Call<'_>, path: &RemotePath, attributes: &Attributes) -> Result<bool, Failure> {
    match call.probe.stat(path, true).await? {
        Some(stat) if stat.kind == "directory" => Ok(false),
        Some(stat) => Err(failed(call, path, &format!("is a {}; expected a folder", stat.kind))),
        None => {
            if let Some(change) = &call.change {
                change.mkdir(path, attributes, true).await?;
            }
            Ok(true)
        }
    }
}

/// Lists the entries of a local folder, sorted by name.
pub(crate) fn entries(folder: &Path) -> Result<Vec<(PathBuf, String)>, Failure> {
    let wrong = |error: std::io::Error| Failure::new(Fault::Failed, format!("{}: {error}", folder.display()));
    let mut found = Vec::new();
    for entry in folder.read_dir().map_err(wrong)? {
        let path = entry.map_err(wrong)?.path();
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        found.push((path, name));
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests;
