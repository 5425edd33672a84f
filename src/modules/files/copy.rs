//! `copy`: copies files and folders of the control machine, or text from the playbook, to a host.
//!
//! Differs from Ansible: a diff shows contents only if both sides are text of at most 104448 bytes, and never those of an encrypted file.

mod remote_tree;

use std::path::{Path, PathBuf};

use serde_json::{Map, Value, json};

use crate::events::{Diff, Fault};
use crate::inventory::{Node, NodeValue, Problem};
use crate::playbook::template::json_text;
use crate::remote::{RemotePath, Stat};
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, Retry, RoleFile, Row, Shape, joined};
use crate::writing::attributes::{FILE, Sort, Wanted, check_written, needed_path, settle};
use crate::writing::deliver::{Content, Delivered, Delivery, LocalFile, deliver, deliver_over, failed, look};
use crate::writing::encrypted;
use crate::writing::local;
use crate::writing::results::{registered, worded};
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
    ("md5sum", "the file's MD5, in hex, if the file was changed"),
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

/// The table row of `copy`.
pub const ROW: Row = Row {
    arguments: &joined::<21>(
        &[
            Argument::new(
                "src",
                Shape::Path,
                "a local file or folder; with `/` at the end, only what is in the folder",
            ),
            Argument::new("content", Shape::Any, "the contents of the file; lists and mappings become JSON"),
            DEST,
            Argument::new("remote_src", Shape::Bool, "src is on the host").default("no"),
            Argument::new("decrypt", Shape::Bool, "decrypt files that are encrypted with Ansible Vault").default("yes"),
            Argument::new("directory_mode", Shape::Any, "the mode of new folders when a folder is copied"),
            Argument::new(
                "local_follow",
                Shape::Bool,
                "copy the targets of links in a folder; by default, only for local folders",
            ),
            Argument::new("checksum", Shape::Text, "the SHA-1 that the source must have, in hex"),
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

const NO_SOURCE: &str = "src (or content) is required";

struct Copy;

impl Module for Copy {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let wanted = Wanted::of(&call)?;
            let mut diff = Vec::new();
            let done = if call.args.contains_key("content") {
                text(&call, &wanted, &mut diff).await?
            } else if call.text("src").is_none_or(str::is_empty) {
                return Err(Failure::new(Fault::Failed, NO_SOURCE));
            } else if call.flag("remote_src") {
                remote(&call, &wanted, &mut diff).await?
            } else {
                let name = call.text("src").unwrap_or_default();
                let path = local::find(call.playbook_dir, "files", name).map_err(Failure::unjudged)?;
                if path.is_dir() {
                    folder(&call, &wanted, &path, name.ends_with('/'), &mut diff).await?
                } else {
                    file(&call, &wanted, &path, &mut diff).await?
                }
            };
            Ok(Outcome { changed: done.changed, result: done.result, diff, ..Outcome::default() })
        })
    }

    fn own_words(&self, usual: &str) -> Option<&'static str> {
        match usual.split_once(':')?.0 {
            "missing required arguments" => Some("dest is required"),
            "parameters are mutually exclusive" => Some("src and content are mutually exclusive"),
            _ => Some(NO_SOURCE),
        }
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
        return Err(worded("can not use content with a dir as dest", json!({ "dest": dest.as_str() })));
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
    single(call, order, there, diff).await
}

async fn remote(call: &Call<'_>, wanted: &Wanted, diff: &mut Vec<Diff>) -> Result<Delivered, Failure> {
    let source = needed_path(call, "src")?;
    let Some(stat) = call.probe.stat(&source, true).await? else {
        return Err(worded(format!("Source {source} not found"), json!({})));
    };
    if stat.kind == "directory" {
        return remote_tree::copy(call, wanted, &source, &stat).await;
    }
    if stat.kind != "file" {
        return Err(failed(
            call,
            &source,
            &format!("is a {}; with `remote_src` only files and folders are copied", stat.kind),
        ));
    }
    let (dest, there) = destination(call, source.name()).await?;
    let shown_source = Some(source.to_string());
    let content = Content::Remote(source, Box::new(stat));
    let order = Delivery { dest, content, wanted, replace: call.flag("force"), shown_source };
    single(call, order, there, diff).await
}

async fn file(call: &Call<'_>, wanted: &Wanted, path: &Path, diff: &mut Vec<Diff>) -> Result<Delivered, Failure> {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let (dest, there) = destination(call, name).await?;
    let content = source(call, path, call.flag("decrypt")).await?;
    let shown_source = Some(path.display().to_string());
    let order = Delivery { dest, content, wanted, replace: call.flag("force"), shown_source };
    single(call, order, there, diff).await
}

/// Delivers the only file of a task, if it has the checksum that the task names.
async fn single(
    call: &Call<'_>,
    order: Delivery<'_>,
    there: Option<Stat>,
    diff: &mut Vec<Diff>,
) -> Result<Delivered, Failure> {
    if let Some(expected) = call.text("checksum").filter(|sum| !sum.is_empty()) {
        let found = order.content.sha1(call).await?;
        if found != expected {
            let msg = "Copied file does not match the expected checksum. Transfer failed.";
            return Err(worded(msg, json!({ "checksum": found, "expected_checksum": expected })));
        }
    }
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
        let wanted = Wanted::with_mode(call, "directory_mode")?.with_umask(call).await?;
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
    let into = needed_path(call, "dest")?;
    let mut top = into.clone();
    if !contents {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        top = into.child(name).ok_or_else(|| failed(call, &into, &format!("`{name}` is not a valid folder name")))?;
    }
    let folders = Wanted::with_mode(call, "directory_mode")?.with_umask(call).await?;
    let follows = call.args.get("local_follow") != Some(&Value::Bool(false));
    let mut changed = false;
    let mut files = Vec::new();
    let mut left = vec![Folder { from: path.to_path_buf(), to: top, above: Vec::new() }];
    while let Some(Folder { from, to, mut above }) = left.pop() {
        changed |= make_folder(call, &to, &folders).await?;
        above.extend(from.canonicalize());
        for (path, name) in entries(&from)? {
            let Some(to) = to.child(&name) else {
                return Err(Failure::new(Fault::Failed, format!("{}: not a valid name on the host", path.display())));
            };
            if let Some(target) = kept_link(&path, follows, &above) {
                changed |= make_link(call, &to, &target, wanted).await?;
            } else if path.is_dir() {
                left.push(Folder { from: path, to, above: above.clone() });
            } else {
                let content = source(call, &path, call.flag("decrypt")).await?;
                let order = Delivery { dest: to, content, wanted, replace: call.flag("force"), shown_source: None };
                let done = deliver(call, order, diff).await?;
                changed |= done.changed;
                files.push(done.result);
            }
        }
    }
    // As in Ansible, the result for a folder with one file is that of the file.
    let mut result = match <[_; 1]>::try_from(files) {
        Ok([only]) => only,
        Err(_) => {
            Map::from_iter([("dest".to_owned(), Value::from(format!("{}/", into.as_str().trim_end_matches('/'))))])
        }
    };
    result.insert("src".to_owned(), Value::from(path.display().to_string()));
    if call.diff {
        result.insert("diff".to_owned(), diff.iter().map(registered).collect());
    }
    Ok(Delivered { changed, result })
}

/// A local folder that is still to be copied.
struct Folder {
    from: PathBuf,
    to: RemotePath,
    /// The real paths of the folders that lead to it.
    above: Vec<PathBuf>,
}

/// Returns the target of a link that is copied as a link: links are not followed, or this one leads nowhere or in a circle.
fn kept_link(path: &Path, follows: bool, above: &[PathBuf]) -> Option<String> {
    let target = path.read_link().ok()?;
    let leads_on = path.canonicalize().is_ok_and(|real| !above.iter().any(|folder| folder.starts_with(&real)));
    (!follows || !leads_on).then(|| target.to_string_lossy().into_owned())
}

async fn make_link(call: &Call<'_>, path: &RemotePath, target: &str, wanted: &Wanted) -> Result<bool, Failure> {
    let mut there = call.probe.stat(path, false).await?;
    let is_new = there.as_ref().and_then(|stat| stat.target.as_deref()) != Some(target);
    if is_new {
        let Some(change) = &call.change else { return Ok(true) };
        change.symlink(path, target, true).await?;
        there = call.probe.stat(path, false).await?;
    }
    let Some(there) = there else { return Ok(is_new) };
    let owners = Wanted { mode: None, ..wanted.clone() }.for_file(None, Sort::File, None);
    Ok(settle(call, path, &there, &owners, &mut Vec::new()).await? || is_new)
}

async fn make_folder(call: &Call<'_>, path: &RemotePath, wanted: &Wanted) -> Result<bool, Failure> {
    match call.probe.stat(path, true).await? {
        Some(stat) if stat.kind == "directory" => Ok(false),
        Some(stat) => Err(failed(call, path, &format!("is a {}; expected a folder", stat.kind))),
        None => {
            if let Some(change) = &call.change {
                change.mkdir(path, &wanted.for_file(None, Sort::Folder, None), true).await?;
                wanted.labels.settle_context(call, &[path.to_string()]).await?;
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
