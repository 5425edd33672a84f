//! `fetch`: copies a file from a host to the control machine.
//!
//! Local names come from the playbook and from the inventory's name of the host, never from what the host returns.
//!
//! Differs from Ansible: files get mode 0600, since fetched files are often secret.

use std::path::{Path, PathBuf};

use serde_json::{Map, Value};
use sha1::{Digest, Sha1};

use crate::events::Fault;
use crate::inventory::written_path;
use crate::remote::RemotePath;
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::writing::attributes::check_written;
use crate::writing::deliver::{failed, hex, local_md5};
use crate::writing::host_paths::absolute;
use crate::{Call, Failure, Module, Outcome, PathKind};

/// The table row of `fetch`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("src", Shape::Path, "the file on the host").required(),
        Argument::new(
            "dest",
            Shape::Path,
            "a local folder: the file is stored as dest/HOST/SRC; with `flat`, the path of the file itself",
        )
        .required(),
        Argument::new("flat", Shape::Bool, "dest is the path of the file, or of its folder if it ends in `/`")
            .default("no"),
        Argument::new("fail_on_missing", Shape::Bool, "fail if the file is missing").default("yes"),
        Argument::new("validate_checksum", Shape::Bool, "fail if the file changes during the transfer").default("yes"),
    ],
    returns: &[
        ("dest", "the local file"),
        ("checksum", "the local file's SHA-1, in hex"),
        ("md5sum", "the local file's MD5, in hex"),
        ("remote_checksum", "the SHA-1 of the file on the host"),
        ("file", "the file on the host"),
    ],
    check: CheckMode::Skipped("check mode not (yet) supported for this module"),
    preflight_local: Some(|args, _| check_written(args, &["src"])),
    module: Some(&Fetch),
    ..Row::new("fetch", "copies a file from the host to the control machine")
};

struct Fetch;

impl Module for Fetch {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let src = call.text("src").unwrap_or_default();
            let path = absolute(&call.probe, src).await?;
            let dest = destination(&call, src)?;
            let mut result = Map::from_iter([("file".to_owned(), Value::from(src))]);
            let size = match call.probe.stat(&path, true).await? {
                Some(stat) if stat.kind == "file" => stat.size,
                other => return not_fetched(&call, &path, other.map(|stat| stat.kind), result),
            };
            let remote = call.probe.sha1(&path).await?;
            let changed = local_sum(&dest).await?.as_deref() != Some(&remote);
            if changed {
                carry(&call, &path, size, &dest).await?;
            }
            let sum = local_sum(&dest).await?.unwrap_or_default();
            result.insert("dest".to_owned(), Value::from(dest.display().to_string()));
            result.insert("checksum".to_owned(), Value::from(sum));
            result.insert("md5sum".to_owned(), Value::from(local_md5(&dest).await));
            result.insert("remote_checksum".to_owned(), Value::from(remote));
            Ok(Outcome { changed, result, ..Outcome::default() })
        })
    }

    /// The local file is named after `src` as it was given.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        match argument {
            "src" => Some(PathKind::MayStayRelative),
            "dest" => Some(PathKind::Elsewhere),
            _ => None,
        }
    }

    fn own_words(&self, usual: &str) -> Option<&'static str> {
        usual.starts_with("missing required").then_some("src and dest are required")
    }
}

/// Returns the answer for a source that is missing, or of a kind that is not a file.
fn not_fetched(
    call: &Call<'_>,
    path: &RemotePath,
    kind: Option<&str>,
    mut result: Map<String, Value>,
) -> Result<Outcome, Failure> {
    let why = match kind {
        None => "the remote file does not exist".to_owned(),
        Some("directory") => "remote file is a directory, fetch cannot work on directories".to_owned(),
        Some(kind) => format!("remote file is a {kind}, fetch copies only regular files"),
    };
    if call.flag("fail_on_missing") {
        return Err(failed(call, path, &why).with(result));
    }
    result.insert("msg".to_owned(), Value::from(format!("{why}, not transferring, ignored")));
    Ok(Outcome { result, ..Outcome::default() })
}

/// Returns the local path of the file that the task calls `src`.
fn destination(call: &Call<'_>, src: &str) -> Result<PathBuf, Failure> {
    let wrong = |what: String| Failure::new(Fault::Failed, what);
    let text = call.text("dest").unwrap_or_default();
    let dest = written_path(call.playbook_dir, text);
    if call.flag("flat") {
        if text.ends_with('/') {
            return Ok(dest.join(Path::new(src).file_name().unwrap_or_default()));
        }
        if dest.is_dir() {
            let what =
                "dest is an existing directory, use a trailing slash if you want to fetch src into that directory";
            return Err(wrong(what.to_owned()));
        }
        return Ok(dest);
    }
    if call.host.contains(['/', '\0']) || matches!(call.host, "." | ".." | "") {
        return Err(wrong(format!("fetch: `{}` is not a valid name for a local folder; use `flat`", call.host)));
    }
    // `src` may come from the host, which must not choose a place outside of its folder.
    if src.split('/').any(|part| part == "..") {
        return Err(wrong(format!("fetch: `{src}` contains `..`, and would leave the host's folder; use `flat`")));
    }
    Ok(src
        .split('/')
        .filter(|part| !matches!(*part, "" | "."))
        .fold(dest.join(call.host), |path, part| path.join(part)))
}

/// SHA-1 of a local file; nothing if it does not exist.
async fn local_sum(path: &Path) -> Result<Option<String>, Failure> {
    let owned = path.to_path_buf();
    let summed = tokio::task::spawn_blocking(move || -> std::io::Result<Option<String>> {
        let mut file = match std::fs::File::open(&owned) {
            Ok(file) => file,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error),
        };
        let mut sum = Sha1::new();
        let mut chunk = vec![0; 64 * 1024];
        loop {
            let read = std::io::Read::read(&mut file, &mut chunk)?;
            let Some(bytes) = chunk.get(..read).filter(|bytes| !bytes.is_empty()) else { break };
            sum.update(bytes);
        }
        Ok(Some(hex(&sum.finalize())))
    });
    match summed.await {
        Ok(summed) => summed.map_err(|error| own_disk(path, &error)),
        Err(error) => Err(Failure::new(Fault::Bug, format!("{}: {error}", path.display()))),
    }
}

/// Downloads the file under a temporary name, and renames it only once it is complete and on disk.
async fn carry(call: &Call<'_>, path: &RemotePath, size: u64, dest: &Path) -> Result<(), Failure> {
    let folder = dest.parent().unwrap_or(call.playbook_dir);
    std::fs::create_dir_all(folder).map_err(|error| own_disk(folder, &error))?;
    let partial = tempfile::Builder::new().prefix(".quorate-").suffix(".partial").tempfile_in(folder);
    let partial = partial.map_err(|error| own_disk(folder, &error))?;
    let sink = partial.reopen().map_err(|error| own_disk(dest, &error))?;
    let arrived = call.probe.download(path, size, tokio::fs::File::from_std(sink)).await?;
    let expected = if call.flag("validate_checksum") { call.probe.sha256(path).await? } else { arrived.clone() };
    if arrived != expected {
        let what =
            format!("changed during the transfer: expected SHA-256 {expected}, found {arrived}; nothing was kept");
        return Err(failed(call, path, &what));
    }
    partial.as_file().sync_all().map_err(|error| own_disk(dest, &error))?;
    partial.persist(dest).map_err(|error| own_disk(dest, &error.error))?;
    let opened = std::fs::File::open(folder).and_then(|folder| folder.sync_all());
    opened.map_err(|error| own_disk(folder, &error))
}

fn own_disk(path: &Path, error: &std::io::Error) -> Failure {
    Failure::new(Fault::Failed, format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests;
