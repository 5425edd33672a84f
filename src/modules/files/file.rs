//! `file`: creates and removes files, folders and links on a host, and sets their attributes.
//!
//! Differs from Ansible: entries directly under `/` and the system's own folders are never removed recursively, nor is
//! anything mounted below a folder; `access_time` and `modification_time` are only `now` or `preserve`; a folder that
//! is not empty is never replaced by a link, not even with `force`; for symbolic modes see `attributes`.

use std::path::Path;

use serde_json::{Map, Value};

use crate::events::{Diff, Fault};
use crate::inventory::{Node, Problem};
use crate::remote::{RemotePath, Stat};
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, Retry, Row, Shape, joined};
use crate::writing::attributes::{FILE, Sort, Wanted, check_written, describe, needed_path, settle};
use crate::writing::deliver::failed;
use crate::{Call, Failure, Module, Outcome};

mod link;
mod tree;

/// `touch` for only one of the two times.
const TOUCH_ONE: &str = r#"exec touch -c "$1" -- "$2""#;

const TIMES: &[&str] = &["now", "preserve"];

/// The table row of `file`.
pub const ROW: Row = Row {
    arguments: &joined::<17>(
        &[
            Argument::new("path", Shape::Path, "the path on the host").aliases(&["dest", "name"]).required(),
            Argument::new(
                "state",
                Shape::Text,
                "what must be at the path; by default what is there already, else `file`",
            )
            .choices(&["absent", "directory", "file", "hard", "link", "touch"]),
            Argument::new("src", Shape::Text, "for a link: its target; for a hard link: the file, as an absolute path"),
            Argument::new("recurse", Shape::Bool, "for a folder: set the attributes of everything in it too")
                .default("no"),
            Argument::new("force", Shape::Bool, "create a link with a missing target, or in place of a file")
                .default("no"),
            Argument::new("follow", Shape::Bool, "for a link: work on its target").default("yes"),
            Argument::new("access_time", Shape::Text, "for `touch`: the access time").choices(TIMES),
            Argument::new("modification_time", Shape::Text, "for `touch`: the modification time").choices(TIMES),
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
    /// What is at the path itself; links are not followed.
    there: Option<Stat>,
    /// What is there now, if that is known: nothing was changed, or the change said what it has left.
    left: Option<Stat>,
    diff: Vec<Diff>,
    result: Map<String, Value>,
}

impl Module for File {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let path = needed_path(&call, "path")?;
            let wanted = Wanted::of(&call)?;
            let there = call.probe.stat(&path, false).await?;
            let state = state(&call, there.as_ref());
            if call.flag("recurse") && state != "directory" {
                return Err(failed(&call, &path, "`recurse` works only with state=directory"));
            }
            if call.args.contains_key("src") && !matches!(state, "link" | "hard") {
                return Err(failed(&call, &path, "`src` works only with state=link and state=hard"));
            }
            let mut act = Act { call: &call, path, wanted, there, left: None, diff: Vec::new(), result: Map::new() };
            let changed = match state {
                "absent" => act.absent().await?,
                "directory" => act.directory().await?,
                "link" => act.symlink().await?,
                "hard" => act.hardlink().await?,
                "touch" => act.touch().await?,
                _ => act.file().await?,
            };
            Ok(Outcome { changed, result: act.result, diff: act.diff, ..Outcome::default() })
        })
    }
}

fn preflight(args: &Node, _: &Path) -> Vec<Problem> {
    check_written(args, &["path", "dest", "name"])
}

fn state<'a>(call: &'a Call<'_>, there: Option<&Stat>) -> &'a str {
    if let Some(state) = call.text("state") {
        return state;
    }
    match there.map(|stat| stat.kind) {
        _ if call.flag("recurse") => "directory",
        Some("directory") => "directory",
        Some("link") => "link",
        _ if call.args.contains_key("src") => "link",
        _ => "file",
    }
}

impl Act<'_, '_> {
    fn kind(&self) -> &'static str {
        self.there.as_ref().map_or("absent", |stat| stat.kind)
    }

    fn failed(&self, what: &str) -> Failure {
        failed(self.call, &self.path, what)
    }

    /// Adds the change of state to the diff.
    fn turns(&mut self, after: &str) {
        if self.call.diff {
            let before = format!("state: {}\n", self.kind());
            self.diff.push(Diff { path: self.path.to_string(), before, after: format!("state: {after}\n") });
        }
    }

    /// Continues with the target if the path is a link, unless `follow` is off.
    async fn follow(&mut self) -> Result<(), Failure> {
        if self.kind() == "link" && self.call.flag("follow") {
            if self.call.probe.stat(&self.path, true).await?.is_none() {
                return Err(self.failed("is a link with a missing target"));
            }
            self.path = self.call.probe.canonical(&self.path).await?;
            self.there = self.call.probe.stat(&self.path, false).await?;
        }
        Ok(())
    }

    /// Sets the attributes and the return values; for something that a check run did not create, only the state.
    async fn finish(&mut self, key: &str, state: &str, sort: Sort) -> Result<bool, Failure> {
        self.result.insert(key.to_owned(), Value::from(self.path.as_str()));
        let mut changed = false;
        let now = match self.left.take() {
            Some(left) => Some(left),
            None => self.call.probe.stat(&self.path, false).await?,
        };
        if let Some(now) = now.filter(|now| self.call.change.is_some() || Some(now) == self.there.as_ref()) {
            let attributes = self.wanted.for_file(Some(&now), sort, None);
            changed = settle(self.call, &self.path, &now, &attributes, &mut self.diff).await?;
            let after = if changed { self.call.probe.stat(&self.path, false).await? } else { Some(now) };
            after.iter().for_each(|stat| describe(stat, &mut self.result));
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
            kind => return Err(self.failed(&format!("is a {kind}; expected a folder or nothing"))),
        };
        let settled = self.finish("path", "directory", Sort::Folder).await?;
        let within = !made && self.call.flag("recurse") && tree::settle(self.call, &self.path, &self.wanted).await?;
        Ok(made || settled || within)
    }

    async fn file(&mut self) -> Result<bool, Failure> {
        self.follow().await?;
        match self.kind() {
            "absent" => Err(self.failed("is absent; expected a file (state=touch creates an empty one)")),
            "directory" => Err(self.failed("is a directory; expected a file")),
            _ => {
                self.left = self.there.clone();
                self.finish("path", "file", Sort::File).await
            }
        }
    }

    async fn touch(&mut self) -> Result<bool, Failure> {
        self.follow().await?;
        let sort = if self.kind() == "directory" { Sort::Folder } else { Sort::File };
        let preserve = |name| self.call.text(name) == Some("preserve");
        let access = preserve("access_time");
        let modification = preserve("modification_time");
        let new = self.there.is_none();
        let touched = new || !(access && modification);
        if new {
            self.turns("touch");
        }
        if let Some(change) = self.call.change.as_ref().filter(|_| touched) {
            if !new && (access || modification) {
                let one = if access { "-m" } else { "-a" };
                let act = format!("touch {}", self.path);
                let ran = change.script(&act, TOUCH_ONE, &[one, self.path.as_str()], None).await?;
                if !ran.success() {
                    return Err(self.failed(&ran.words()));
                }
            } else {
                let attributes = self.wanted.for_file(self.there.as_ref(), sort, None);
                change.touch(&self.path, &attributes).await?;
            }
        }
        Ok(self.finish("dest", "file", sort).await? || touched)
    }
}

/// Returns the `src` argument of a link.
fn source<'a>(act: &'a Act<'_, '_>) -> Result<Option<&'a str>, Failure> {
    match act.call.text("src") {
        Some(text) if text.is_empty() || text.contains(['\0', '\n']) => {
            Err(Failure::new(Fault::Failed, format!("src {text:?} is not a path")))
        }
        text => Ok(text),
    }
}

#[cfg(test)]
mod tests;
