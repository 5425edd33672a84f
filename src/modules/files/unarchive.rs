//! `unarchive`: unpacks an archive on a host, with the host's own tar or unzip.
//!
//! Differs from Ansible: the type of an archive is read from its first bytes; a check run compares only ZIP archives, as Ansible's does, and no local one
//! is uploaded for that.

mod archive;
mod compare;
mod zip;

use std::path::PathBuf;

use archive::{Archive, Kind};
use serde_json::{Map, Value};

use crate::commands::web::{Client, Follow, Order, VALIDATE_CERTS};
use crate::contract::arguments::boolean;
use crate::contract::row::{Argument, RoleFile, Row, Shape, joined};
use crate::events::Fault;
use crate::files::copy;
use crate::inventory::{Node, NodeValue, Problem};
use crate::remote::{Attributes, RemotePath, RunOptions};
use crate::transport::BoxFuture;
use crate::writing::attributes::{FILE, Mode, Wanted, check_written, describe, needed_path, remote_path};
use crate::writing::deliver::{Content, LocalFile, failed};
use crate::writing::local;
use crate::{Call, Failure, Module, Outcome, PathKind};

const OWN: [Argument; 13] = [
    Argument::new("src", Shape::Text, "the archive: a local file, or with `remote_src` a path on the host or a URL")
        .required(),
    Argument::new("dest", Shape::Path, "an existing folder on the host").required(),
    Argument::new("remote_src", Shape::Bool, "src is on the host, or a URL").default("no"),
    Argument::new("copy", Shape::Bool, "deprecated: the opposite of `remote_src`"),
    Argument::new("creates", Shape::Path, "a path or glob pattern; if it exists, nothing is unpacked"),
    Argument::new("list_files", Shape::Bool, "return the names in the archive").default("no"),
    Argument::new("keep_newer", Shape::Bool, "keep files that are newer than those in the archive").default("no"),
    Argument::new("exclude", Shape::List, "names and patterns that are not unpacked"),
    Argument::new("include", Shape::List, "the only names and patterns that are unpacked"),
    Argument::new("extra_opts", Shape::List, "more options for tar or unzip"),
    Argument::new("decrypt", Shape::Bool, "decrypt a file that is encrypted with Ansible Vault").default("yes"),
    Argument::new("io_buffer_size", Shape::Int, "has no effect: the host's own tools read the files").default("65536"),
    VALIDATE_CERTS,
];

/// The table row of `unarchive`.
pub const ROW: Row = Row {
    arguments: &joined::<22>(&OWN, &FILE),
    one_of: &[(&["include", "exclude"], false), (&["copy", "remote_src"], false)],
    returns: &[
        ("dest", "the folder"),
        ("src", "the archive on the host"),
        ("handler", "Ansible's name for the type of the archive"),
        ("extract_results", "the command that unpacked, with `rc`, `out` and `err`"),
        ("files", "the names in the archive, with `list_files`"),
        ("mode", "the folder's permission bits, in octal"),
        ("owner", "the folder's owner"),
        ("group", "the folder's group"),
        ("uid", "the owner's UID"),
        ("gid", "the group's GID"),
        ("size", "the folder's size in bytes"),
        ("state", "`directory`"),
    ],
    preflight_local: Some(preflight),
    role_files: &[RoleFile::new("src", "files")],
    module: Some(&Unarchive),
    ..Row::new("unarchive", "unpacks an archive on the host")
};

struct Unarchive;

impl Module for Unarchive {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            if let Some(path) = remote_path(&call, "creates")?
                && call.probe.is_there(&path).await?
            {
                return Ok(Outcome::skipped(format!("skipped, since {path} exists")));
            }
            let dest = needed_path(&call, "dest")?;
            let folder = call.probe.stat(&dest, true).await?;
            if folder.is_none_or(|stat| stat.kind != "directory") {
                let failure = failed(&call, &dest, "dest must be an existing folder");
                return Err(failure.registered_as(format!("dest '{dest}' must be an existing dir")));
            }
            let source = Source::of(&call).await?;
            let Some(change) = &call.change else { return foretell(&call, source, &dest).await };
            let place = RemotePath::root().join("tmp").join(&format!("quorate-unarchive-{}", ulid::Ulid::generate()));
            let (path, upload) = match source {
                Source::Remote(path) => (path, None),
                Source::Here { content, .. } => (place.join("source"), Some(content)),
            };
            let Some(content) = upload else { return unpack(&call, &path, &dest).await };
            let only_we = Attributes { mode: Some(0o700), ..Attributes::default() };
            change.mkdir(&place, &only_we, false).await?;
            let only_us = Attributes { mode: Some(0o600), ..Attributes::default() };
            let mut done = content.put(change, &path, &only_us).await.map(|_| Outcome::default());
            if done.is_ok() {
                done = unpack(&call, &path, &dest).await;
            }
            let cleaned = change.remove(&place, true).await;
            let done = done?;
            cleaned?;
            Ok(done)
        })
    }

    /// The archive may be on the host.
    fn path_kind(&self, argument: &str, args: &Map<String, Value>) -> Option<PathKind> {
        let is_remote =
            args.get("remote_src") == Some(&Value::Bool(true)) || args.get("copy") == Some(&Value::Bool(false));
        (argument == "src" && is_remote).then_some(PathKind::InWorkingFolder)
    }

    fn own_words(&self, usual: &str) -> Option<&'static str> {
        usual.starts_with("missing required").then_some("src (or content) and dest are required")
    }
}

fn preflight(args: &Node, dir: &std::path::Path) -> Vec<Problem> {
    let mut problems = check_written(args, &["dest", "creates"]);
    let given = |name: &str| args.get(name).map(|node| boolean(&node.to_json()));
    let is_local = match (given("remote_src"), given("copy")) {
        (Some(remote), _) => remote == Some(false),
        (None, copy) => copy.is_none_or(|copy| copy == Some(true)),
    };
    if let Some(node) = args.get("src").filter(|_| is_local)
        && let NodeValue::String(text, _) = &node.value
        && text.contains("://")
    {
        problems.push(Problem::new(&node.place, "a URL needs `remote_src: yes`"));
    } else if is_local {
        problems.extend(local::written(args, "src", "files", dir, false).and_then(Result::err));
    }
    problems
}

/// Where the archive is.
enum Source {
    Remote(RemotePath),
    /// On this machine; `_file` is a download, which is removed when it is dropped.
    Here {
        content: Content,
        path: PathBuf,
        _file: Option<tempfile::NamedTempFile>,
    },
}

impl Source {
    async fn of(call: &Call<'_>) -> Result<Self, Failure> {
        let wrong = |what: String| Failure::on(Fault::Failed, call.host, what);
        let src = call.text("src").unwrap_or_default();
        let copied = call.args.get("copy").and_then(Value::as_bool);
        if !copied.map_or_else(|| call.flag("remote_src"), |copied| !copied) {
            if src.contains("://") {
                return Err(wrong("src can only be a URL with `remote_src: yes`".to_owned()));
            }
            let path = local::find(call.playbook_dir, "files", src).map_err(Failure::unjudged)?;
            let content = copy::source(call, &path, call.flag("decrypt")).await?;
            return Ok(Self::Here { content, path, _file: None });
        }
        if !src.contains("://") {
            let Some(path) = RemotePath::from_absolute(src) else {
                return Err(wrong(format!("src must be an absolute path without `..`, not `{src}`")));
            };
            let there = call.probe.stat(&path, true).await?;
            let there = there.ok_or_else(|| {
                failed(call, &path, "Source does not exist").registered_as(format!("Source '{path}' does not exist"))
            })?;
            if there.size == 0 {
                return Err(Failure::new(Fault::Failed, format!("Invalid archive '{path}', the file is 0 bytes")));
            }
            return Ok(Self::Remote(path));
        }
        let order = Order { method: "GET".to_owned(), ..Order::default() };
        let (file, answer) = Client::of(call, src, Follow::Python).await?.save(src, order).await?;
        if !(200..300).contains(&answer.response.status) {
            return Err(wrong(format!(
                "Failure downloading {}: status code {}",
                answer.target.shown, answer.response.status
            )));
        }
        let path = file.path().to_path_buf();
        Ok(Self::Here { content: Content::Local(LocalFile::look(&path).await?), path, _file: Some(file) })
    }
}

/// Reports what a real run would do. Only the directory of a ZIP archive is needed for that, which a local file has here.
async fn foretell(call: &Call<'_>, source: Source, dest: &RemotePath) -> Result<Outcome, Failure> {
    let (shown, archive) = match &source {
        Source::Remote(path) => (path.to_string(), Archive::remote(call, path).await?),
        Source::Here { path, .. } => (path.display().to_string(), Archive::local(path).await?),
    };
    if archive.kind != Kind::Zip {
        let msg = "remote module (unarchive) does not support check mode when using gtar";
        return call.unforeseen(msg, Outcome::skipped(msg).result);
    }
    let wanted = Wanted::of(call)?;
    let changed = compare::zip(call, &archive, dest, &wanted).await?;
    let mut result = described(call, dest, &archive, &shown).await?;
    listed(call, &archive.names(call), &mut result);
    Ok(Outcome { changed, result, ..Outcome::default() })
}

async fn unpack(call: &Call<'_>, path: &RemotePath, dest: &RemotePath) -> Result<Outcome, Failure> {
    let Some(change) = &call.change else { return Ok(Outcome::default()) };
    let archive = Archive::remote(call, path).await?;
    let wanted = Wanted::of(call)?;
    let names = if archive.kind == Kind::Zip {
        archive.names(call)
    } else {
        compare::tar_names(call, &archive, path, dest).await?
    };
    let differs = match archive.kind {
        Kind::Zip => compare::zip(call, &archive, dest, &wanted).await?,
        _ => compare::tar(call, &archive, path, dest).await?,
    };
    let mut changed = differs;
    let mut extracted = None;
    if differs {
        let argv = archive.unpack(call, path, dest);
        let options =
            RunOptions { chdir: Some(dest.clone()), deadline: Some(compare::LONGEST), ..RunOptions::default() };
        let ran = change.run(&argv, options).await?;
        let text = |bytes: &[u8]| Value::from(String::from_utf8_lossy(bytes).into_owned());
        let about = Map::from_iter([
            ("cmd".to_owned(), Value::from(argv)),
            ("rc".to_owned(), Value::from(ran.rc)),
            ("out".to_owned(), text(&ran.stdout)),
            ("err".to_owned(), text(&ran.stderr)),
        ]);
        if !ran.success() {
            let what = format!("failed to unpack {path} to {dest}: {}", ran.words());
            let result = Map::from_iter([("extract_results".to_owned(), Value::Object(about))]);
            return Err(Failure::on(Fault::Failed, call.host, what).with(result));
        }
        extracted = Some(about);
    }
    if differs || archive.kind != Kind::Zip {
        changed |= set_attributes(call, dest, &names, &wanted).await?;
    }
    let mut result = described(call, dest, &archive, path.as_str()).await?;
    result.extend(extracted.map(|about| ("extract_results".to_owned(), Value::Object(about))));
    listed(call, &names, &mut result);
    Ok(Outcome { changed, result, ..Outcome::default() })
}

async fn described(
    call: &Call<'_>,
    dest: &RemotePath,
    archive: &Archive,
    src: &str,
) -> Result<Map<String, Value>, Failure> {
    let mut result = Map::new();
    result.insert("dest".to_owned(), call.args.get("dest").cloned().unwrap_or_default());
    result.insert("src".to_owned(), Value::from(src));
    result.insert("handler".to_owned(), Value::from(archive.kind.handler()));
    if let Some(stat) = call.probe.stat(dest, true).await? {
        describe(&stat, &mut result);
    }
    Ok(result)
}

fn listed(call: &Call<'_>, names: &[String], result: &mut Map<String, Value>) {
    if call.flag("list_files") {
        result.insert("files".to_owned(), Value::from(names));
    }
}

/// Sets owner, group and mode of what was unpacked and of the folders at its top, as given by the task. The names are on standard input, each ended by a
/// NUL. A link has no mode of its own.
const ATTRIBUTES: &str = r#"
mode=$1 owner=$2
names=$(mktemp) || exit 1
trap 'rm -f -- "$names"' EXIT
cat > "$names"
[ -z "$owner" ] || xargs -0 -r chown -hc -- "$owner" < "$names" || exit 1
[ -z "$mode" ] || xargs -0 -r sh -c 'for f; do [ -L "$f" ] || printf "%s\0" "$f"; done' sh < "$names" | xargs -0 -r chmod -c -- "$mode"
"#;

async fn set_attributes(
    call: &Call<'_>,
    dest: &RemotePath,
    names: &[String],
    wanted: &Wanted,
) -> Result<bool, Failure> {
    let Some(change) = &call.change else { return Ok(false) };
    let mode = match &wanted.mode {
        Some(Mode::Bits(bits)) => format!("{bits:04o}"),
        Some(Mode::Symbolic { text, .. }) => text.clone(),
        Some(Mode::Preserve) | None => String::new(),
    };
    let owner = wanted.owner.clone().unwrap_or_default();
    let owner = wanted.group.as_ref().map_or_else(|| owner.clone(), |group| format!("{owner}:{group}"));
    if mode.is_empty() && owner.is_empty() && wanted.labels.is_empty() {
        return Ok(false);
    }
    let tops = names.iter().filter_map(|name| name.split_once('/')).map(|(top, _)| top.to_owned());
    let mut all: Vec<String> = names.iter().cloned().chain(tops).filter(|name| !name.is_empty()).collect();
    all.sort_unstable();
    all.dedup();
    let stdin: String = all.iter().map(|name| format!("./{name}\0")).collect();
    let options = RunOptions { stdin: Some(stdin.into_bytes()), chdir: Some(dest.clone()), ..RunOptions::default() };
    let ran = change.script_with(&format!("set attributes in {dest}"), ATTRIBUTES, &[&mode, &owner], options).await?;
    if !ran.success() {
        return Err(failed(call, dest, &ran.words()));
    }
    let paths: Vec<String> = all.iter().map(|name| dest.join(name).to_string()).collect();
    Ok(wanted.labels.settle(call, &paths, &mut Vec::new()).await? || !ran.stdout.is_empty())
}
