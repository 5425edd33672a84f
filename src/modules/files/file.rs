//! `file`: creates and removes files, folders and links on a host, and sets their attributes.
//!
//! Differs from Ansible: entries directly under `/` and the system's own folders are never removed recursively, nor is
//! anything mounted below a folder.

use std::path::Path;

use serde_json::{Map, Value, json};

use crate::events::{Diff, Fault};
use crate::inventory::{Node, Problem};
use crate::remote::{Attributes, RemoteError, RemotePath, Stat};
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, Retry, Row, Shape, joined};
use crate::writing::attributes::{FILE, Sort, Wanted, check_written, describe, needed_path, settle};
use crate::writing::deliver::failed;
use crate::writing::labels;
use crate::writing::results::{Warnings, worded};
use crate::{Call, Failure, Module, Outcome, PathKind};
use times::Times;

mod link;
mod times;
mod tree;

/// Prints the path with every link in it followed, even if it leads nowhere.
const REAL_PATH: &str = r#"exec readlink -n -m -- "$1""#;
/// Succeeds if the start of the file contains a NUL.
const IS_BINARY: &str = r#"[ -f "$1" ] && [ "$(head -c 8192 -- "$1" | tr -dc '\000' | wc -c)" -gt 0 ]"#;

/// How the times are written unless a task says otherwise.
const TIME_FORMAT: &str = "%Y%m%d%H%M.%S";

/// The table row of `file`.
pub const ROW: Row = Row {
    arguments: &joined::<20>(
        &[
            Argument::new("path", Shape::Path, "the path on the host").aliases(&["dest", "name"]).required(),
            Argument::new(
                "state",
                Shape::Text,
                "what must be at the path; by default what is there already, else `file`",
            )
            .choices(&["absent", "directory", "file", "hard", "link", "touch"]),
            Argument::new("src", Shape::Text, "for a link: its target; for a hard link: the file"),
            Argument::new("recurse", Shape::Bool, "for a folder: set the attributes of everything in it too")
                .default("no"),
            Argument::new("force", Shape::Bool, "create a link with a missing target, or in place of a file")
                .default("no"),
            Argument::new("follow", Shape::Bool, "work on the targets of links, also with `recurse`").default("yes"),
            Argument::new("access_time", Shape::Text, "`now`, `preserve`, or a local time of the host"),
            Argument::new("access_time_format", Shape::Text, "how that time is written").default(TIME_FORMAT),
            Argument::new("modification_time", Shape::Text, "`now`, `preserve`, or a local time of the host"),
            Argument::new("modification_time_format", Shape::Text, "how that time is written").default(TIME_FORMAT),
            Argument::new("_diff_peek", Shape::Bool, "change nothing, and only return `appears_binary`"),
        ],
        &FILE,
    ),
    returns: &[
        ("path", "the path (returned as `dest` for links and `touch`)"),
        ("state", "what is there now"),
        ("src", "the target of a link"),
        ("mode", "the permission bits, in octal"),
        ("owner", "the owner"),
        ("group", "the group"),
        ("uid", "the owner's UID"),
        ("gid", "the group's GID"),
        ("size", "the size in bytes"),
        ("secontext", "the SELinux context, if the host uses SELinux"),
    ],
    preflight_local: Some(preflight),
    begins_anew: Retry::Always,
    module: Some(&File),
    ..Row::new("file", "makes and removes files, folders and links, and sets their attributes")
};

struct File;

/// The work on one path, as it progresses.
struct Act<'a, 'c> {
    call: &'a Call<'c>,
    path: RemotePath,
    wanted: Wanted,
    times: Times,
    /// What is at the path itself; links are not followed.
    there: Option<Stat>,
    /// What is there now, if that is known: nothing was changed, or the change said what it has left.
    left: Option<Stat>,
    /// The changes, with a line `name: value` on both sides for each attribute.
    diff: Vec<Diff>,
    /// What was in a folder that is removed.
    contents: Option<Value>,
    result: Map<String, Value>,
}

impl Module for File {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let mut warnings = Warnings::default();
            let answer = establish(&call, &mut warnings).await;
            warnings.attach(answer)
        })
    }

    /// The target of a symbolic link goes into the link.
    fn path_kind(&self, argument: &str, args: &Map<String, Value>) -> Option<PathKind> {
        let is_hard = args.get("state").is_some_and(|state| state == "hard");
        (argument == "src").then_some(if is_hard { PathKind::InWorkingFolder } else { PathKind::MayStayRelative })
    }
}

fn preflight(args: &Node, _: &Path) -> Vec<Problem> {
    check_written(args, &["path", "dest", "name"])
}

async fn establish(call: &Call<'_>, warnings: &mut Warnings) -> Result<Outcome, Failure> {
    if call.text("path") == Some("") && call.text("state") == Some("absent") {
        let result = Map::from_iter([("path".to_owned(), json!("")), ("state".to_owned(), json!("absent"))]);
        return Ok(Outcome { result, ..Outcome::default() });
    }
    let (path, there) = subject(call, warnings).await?;
    if call.args.contains_key("_diff_peek") {
        return peek(call, &path).await;
    }
    let state = state(call, there.as_ref());
    if call.flag("recurse") && state != "directory" {
        return Err(worded("recurse option requires state to be 'directory'", json!({ "path": path.as_str() })));
    }
    if source(call)?.is_some() && !matches!(state, "link" | "hard") {
        return Err(worded("src option requires state to be 'link' or 'hard'", json!({ "path": path.as_str() })));
    }
    let wanted = Wanted::of(call)?.with_umask(call).await?;
    if call.change.is_none() && state != "absent" {
        warn_of_missing_owners(call, &wanted, there.as_ref(), warnings).await?;
    }
    let times = Times::of(call, state == "touch").await?;
    let mut act =
        Act { call, path, wanted, times, there, left: None, diff: Vec::new(), contents: None, result: Map::new() };
    let changed = match state {
        "absent" => act.absent().await?,
        "directory" => act.directory().await?,
        "link" => act.symlink().await?,
        "hard" => act.hardlink().await?,
        "touch" => act.touch().await?,
        _ => act.file().await?,
    };
    if call.diff && (changed || state != "absent") {
        act.result.insert("diff".to_owned(), act.registered_diff());
    }
    Ok(Outcome { changed, result: act.result, diff: act.diff, ..Outcome::default() })
}

/// Returns the path to work on, and what is there. A hard link to a folder goes into that folder.
async fn subject(call: &Call<'_>, warnings: &mut Warnings) -> Result<(RemotePath, Option<Stat>), Failure> {
    let path = needed_path(call, "path")?;
    let there = match call.probe.stat(&path, false).await {
        Err(RemoteError::Failed { detail, .. }) if detail.contains("Permission denied") => {
            warnings.add(call, format!("Insufficient permissions to access {path}. Treating as absent"))?;
            None
        }
        there => there?,
    };
    let is_folder = there.as_ref().is_some_and(|stat| stat.kind == "directory");
    let name = source(call)?.filter(|_| is_folder && call.text("state") == Some("hard"));
    let Some(inside) = name.and_then(|name| path.child(name.rsplit('/').next()?)) else { return Ok((path, there)) };
    let there = call.probe.stat(&inside, false).await?;
    Ok((inside, there))
}

async fn peek(call: &Call<'_>, path: &RemotePath) -> Result<Outcome, Failure> {
    let ran = call.probe.script(&format!("read {path}"), IS_BINARY, &[path.as_str()], None).await?;
    let mut result = Map::from_iter([
        ("path".to_owned(), Value::from(path.as_str())),
        ("appears_binary".to_owned(), Value::from(ran.success())),
    ]);
    call.probe.stat(path, false).await?.iter().for_each(|stat| describe(stat, &mut result));
    Ok(Outcome { result, ..Outcome::default() })
}

fn state<'a>(call: &'a Call<'_>, there: Option<&Stat>) -> &'a str {
    call.text("state").unwrap_or(match there {
        None if call.flag("recurse") => "directory",
        Some(stat) if matches!(stat.kind, "directory" | "link") => stat.kind,
        Some(stat) if stat.links > 1 => "hard",
        _ => "file",
    })
}

/// Warns in a check run of an owner or group that the host does not have: an earlier task may create it in a real run.
async fn warn_of_missing_owners(
    call: &Call<'_>,
    wanted: &Wanted,
    there: Option<&Stat>,
    warnings: &mut Warnings,
) -> Result<(), Failure> {
    let owner = wanted.owner.as_ref().filter(|owner| there.is_none_or(|stat| stat.owner != **owner));
    let group = wanted.group.as_ref().filter(|group| there.is_none_or(|stat| stat.group != **group));
    for (name, database, noun, id) in [(owner, "passwd", "user", "uid"), (group, "group", "group", "gid")] {
        let Some(name) = name else { continue };
        // 2: there is no such entry.
        if call.probe.run(&["getent", database, "--", name]).await?.rc == 2 {
            let with = if name.parse::<u32>().is_ok() { format!("with {id} ") } else { String::new() };
            warnings.add(call, format!("failed to look up {noun} {with}{name}; a real run must create it first"))?;
        }
    }
    Ok(())
}

impl Act<'_, '_> {
    fn kind(&self) -> &'static str {
        self.there.as_ref().map_or("absent", |stat| stat.kind)
    }

    /// Returns a failure with a message that playbooks know from Ansible.
    fn worded(&self, msg: String) -> Failure {
        let mut failure = worded(msg, json!({ "path": self.path.as_str(), "state": self.kind() }));
        self.there.iter().for_each(|stat| describe(stat, &mut failure.result));
        failure
    }

    /// Adds the change of an attribute to the diff.
    fn note(&mut self, name: &str, before: &str, after: &str) {
        if self.call.diff && before != after {
            let line = |value: &str| format!("{name}: {value}\n");
            self.diff.push(Diff { path: self.path.to_string(), before: line(before), after: line(after) });
        }
    }

    /// Adds the change of state to the diff.
    fn turns(&mut self, after: &str) {
        self.note("state", self.kind(), after);
    }

    /// Returns the diff as playbooks see it: a mapping of the attributes that change, for each side.
    fn registered_diff(&self) -> Value {
        let mut before = Map::from_iter([("path".to_owned(), Value::from(self.path.as_str()))]);
        let mut after = before.clone();
        let changes = self.diff.iter().flat_map(|diff| diff.before.lines().zip(diff.after.lines()));
        for (old, new) in changes.filter(|(old, new)| old != new) {
            before.extend(attribute(old));
            after.extend(attribute(new));
        }
        before.extend(self.contents.clone().map(|contents| ("path_content".to_owned(), contents)));
        json!({ "before": before, "after": after })
    }

    /// Continues with the target if the path is a link, unless `follow` is off.
    async fn follow(&mut self) -> Result<(), Failure> {
        if self.kind() == "link" && self.call.flag("follow") {
            let ran = self
                .call
                .probe
                .script(&format!("follow {}", self.path), REAL_PATH, &[self.path.as_str()], None)
                .await?;
            let real = RemotePath::from_absolute(&String::from_utf8_lossy(&ran.stdout));
            self.path = real.ok_or_else(|| failed(self.call, &self.path, "is a link that cannot be followed"))?;
            self.there = self.call.probe.stat(&self.path, false).await?;
        }
        Ok(())
    }

    /// Sets the attributes and the return values; for something that a check run did not create, only the state.
    async fn finish(&mut self, key: &str, state: &str, sort: Sort) -> Result<bool, Failure> {
        let call = self.call;
        self.result.insert(key.to_owned(), Value::from(self.path.as_str()));
        let mut changed = false;
        let now = match self.left.take() {
            Some(left) => Some(left),
            None => call.probe.stat(&self.path, false).await?,
        };
        if let Some(now) = now.filter(|now| call.change.is_some() || Some(now) == self.there.as_ref()) {
            let mut attributes = self.wanted.for_file(Some(&now), sort, None);
            // On Linux a link has no mode of its own (symlink(7)).
            attributes.mode.take_if(|_| now.kind == "link");
            changed = settle(call, &self.path, &now, &attributes, &mut self.diff).await?;
            changed |= self.times.settle(call, &self.path, &mut self.diff).await?;
            changed |= self.wanted.labels.settle(call, &[self.path.to_string()], &mut self.diff).await?;
            let after = if changed { call.probe.stat(&self.path, false).await? } else { Some(now) };
            after.iter().for_each(|stat| describe(stat, &mut self.result));
            labels::describe(call, &self.path, &mut self.result).await?;
        }
        self.result.entry("state").or_insert_with(|| Value::from(state));
        Ok(changed)
    }

    async fn absent(&mut self) -> Result<bool, Failure> {
        self.result.insert("path".to_owned(), Value::from(self.path.as_str()));
        self.result.insert("state".to_owned(), Value::from("absent"));
        if self.there.is_none() {
            return Ok(false);
        }
        self.turns("absent");
        if self.call.diff && self.kind() == "directory" {
            self.contents = tree::contents(self.call, &self.path).await?;
        }
        match &self.call.change {
            Some(change) => Ok(change.remove(&self.path, self.kind() == "directory").await?),
            None => Ok(true),
        }
    }

    async fn directory(&mut self) -> Result<bool, Failure> {
        self.follow().await?;
        let made = match self.kind() {
            "directory" => {
                self.left = self.there.clone();
                false
            }
            "absent" => {
                self.turns("directory");
                if let Some(change) = &self.call.change {
                    self.left = change.folder(&self.path, &self.wanted.for_file(None, Sort::Folder, None)).await?;
                }
                true
            }
            kind => return Err(self.worded(format!("{} already exists as a {kind}", self.path))),
        };
        let settled = self.finish("path", "directory", Sort::Folder).await?;
        let within =
            !made && self.call.flag("recurse") && tree::settle(self.call, &self.path, &self.wanted, self.times).await?;
        Ok(made || settled || within)
    }

    async fn file(&mut self) -> Result<bool, Failure> {
        self.follow().await?;
        if let kind @ ("absent" | "directory" | "link") = self.kind() {
            return Err(self.worded(format!("file ({}) is {kind}, cannot continue", self.path)));
        }
        self.left = self.there.clone();
        self.finish("path", "file", Sort::File).await
    }

    async fn touch(&mut self) -> Result<bool, Failure> {
        let given = self.path.clone();
        self.follow().await?;
        let sort = if self.kind() == "directory" { Sort::Folder } else { Sort::File };
        let is_new = self.there.is_none();
        let creator = self.call.change.as_ref().filter(|_| is_new);
        if is_new {
            self.turns("touch");
        }
        if let Some(change) = creator {
            change.touch(&self.path, &Attributes::default()).await?;
        }
        let shown = self.diff.len();
        let finished = self.finish("dest", "file", sort).await;
        if is_new {
            // A check run cannot know the attributes of a new file, so a real run shows none either.
            self.diff.truncate(shown);
        }
        if let Some(change) = creator.filter(|_| finished.is_err()) {
            // The first failure is the one to report.
            let _ = change.remove(&self.path, false).await;
        }
        self.result.insert("dest".to_owned(), Value::from(given.as_str()));
        Ok(finished? || is_new)
    }
}

/// Reads a line of the diff. IDs and times are numbers; a mode is text.
fn attribute(line: &str) -> Option<(String, Value)> {
    let (name, text) = line.split_once(": ")?;
    let number = matches!(name, "atime" | "group" | "mtime" | "owner").then(|| text.parse().ok()).flatten();
    Some((name.to_owned(), number.map_or_else(|| Value::from(text), Value::Number)))
}

/// Returns the `src` argument of a link; an empty one counts as missing.
fn source<'a>(call: &'a Call<'_>) -> Result<Option<&'a str>, Failure> {
    match call.text("src").filter(|text| !text.is_empty()) {
        Some(text) if text.contains(['\0', '\n']) => {
            Err(Failure::new(Fault::Failed, format!("src {text:?} is not a path")))
        }
        text => Ok(text),
    }
}

#[cfg(test)]
mod tests;
