//! The files that change together with the program: unit file, drop-ins, environment and configuration files that the operator provides.

use std::path::Path;

use serde_json::Value;
use tokio::io::AsyncReadExt as _;

use crate::contract::arguments::is_template;
use crate::contract::row::{Argument, Shape};
use crate::etcd::host::wanted::{CAP, Wanted};
use crate::etcd::release::{self, sha256};
use crate::events::{Diff, Fault};
use crate::inventory::{Node, Problem};
use crate::remote::{Attributes, Change, ReadAs, RemotePath, Swap};
use crate::writing::deliver::text_diff;
use crate::writing::local;
use crate::{Call, Failure};

/// Suffixes for the names of staged files and of kept files.
const STAGED: &str = "quorate-staged";
const KEPT: &str = "quorate-before";

/// The argument that lists these files.
pub(crate) const FILES: Argument = Argument::new(
    "files",
    Shape::List,
    "the unit file, drop-ins, environment and configuration files that change with the program: a list of items with \
     `src` or `content`, and `dest`",
);
/// The keys that an item may have.
const KEYS: [&str; 3] = ["src", "content", "dest"];
/// A file that differs from its intended text.
#[derive(Clone)]
pub(crate) struct Changing {
    pub(crate) wanted: Wanted,
    /// SHA-256 of the new text.
    pub(crate) want: String,
    /// The file's current state, as the transaction reports it: SHA-256, or `none`.
    pub(crate) before: String,
    /// Owner and mode, taken from the current file.
    pub(crate) attributes: Attributes,
    /// Whether the names of the staged and the kept file start with a dot, so that no pattern in `EnvironmentFile=` matches them.
    pub(crate) hides_copies: bool,
}

/// The files that change with the program on one host.
#[derive(Clone, Default)]
pub(crate) struct Files {
    /// The files that differ.
    pub(crate) changing: Vec<Changing>,
    /// What systemd must have read afterwards, and what it has read now, if one of the files is for systemd.
    pub(crate) read_as: Option<(ReadAs, ReadAs)>,
    /// Whether all files are as intended, but the process is older than one of them.
    pub(crate) stale: bool,
    /// Options that were rewritten, and in which file, one per line.
    pub(crate) rewritten: Vec<String>,
}

/// Checks the argument before a run, together with the source of the program.
pub(crate) fn on_paper(args: &Node, dir: &Path) -> Vec<Problem> {
    let mut problems = release::on_paper(args, dir);
    problems.extend(crate::etcd::release::rules::on_paper(args, dir));
    for item in args.get("files").and_then(Node::as_sequence).unwrap_or_default() {
        if item.as_str().is_some_and(is_template) {
            continue;
        }
        let Some(entries) = item.as_mapping() else {
            problems.push(Problem::new(&item.place, "files: expected a mapping with `src` or `content`, and `dest`"));
            continue;
        };
        for entry in entries.iter().filter(|entry| !KEYS.contains(&entry.key.as_str())) {
            let what = format!("files: an item cannot have `{}`", entry.key);
            problems.push(Problem::new(&entry.key_place, what).help(format!("allowed: {}", KEYS.join(", "))));
        }
        if let Err(what) = one_source(item.get("src").is_some(), item.get("content").is_some()) {
            problems.push(Problem::new(&item.place, what));
        }
        match item.get("dest").map(|node| (node, node.as_str())) {
            None => problems.push(Problem::new(&item.place, "files: an item needs `dest`")),
            Some((_, Some(text))) if is_template(text) || destination(text).is_some() => {}
            Some((node, _)) => problems.push(Problem::new(&node.place, "files: `dest` must be an absolute path")),
        }
        if let Some(Err(problem)) = local::written(item, "src", "files", dir, false) {
            problems.push(problem);
        }
    }
    problems
}

fn one_source(src: bool, content: bool) -> Result<(), &'static str> {
    if src != content { Ok(()) } else { Err("files: an item needs one of `src` and `content`") }
}

/// Parses a path that can be given to systemd and listed in a transaction: it must not contain blanks.
fn destination(text: &str) -> Option<RemotePath> {
    let odd = |c: char| c.is_whitespace() || c.is_control();
    RemotePath::from_absolute(text).filter(|path| !path.as_str().contains(odd) && !text.contains("//"))
}

/// Whether the call lists any files.
pub(crate) fn has_files(call: &Call<'_>) -> bool {
    call.args.get("files").and_then(Value::as_array).is_some_and(|items| !items.is_empty())
}

/// Reads the argument, with the texts of local files.
pub(crate) async fn wanted(call: &Call<'_>) -> Result<Vec<Wanted>, Failure> {
    let wrong = |what: String| Failure::new(Fault::Input, what);
    let items = call.args.get("files").and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default();
    let mut all: Vec<Wanted> = Vec::new();
    for item in items {
        let fields = item.as_object().ok_or_else(|| wrong(format!("files: expected a mapping, found {item}")))?;
        if let Some(key) = fields.keys().find(|key| !KEYS.contains(&key.as_str())) {
            return Err(wrong(format!("files: an item cannot have `{key}`; allowed: {}", KEYS.join(", "))));
        }
        let text = |key: &str| fields.get(key).and_then(Value::as_str);
        one_source(text("src").is_some(), text("content").is_some()).map_err(|what| wrong(what.to_owned()))?;
        let dest = text("dest").and_then(destination);
        let dest =
            dest.ok_or_else(|| wrong(format!("files: `dest` must be an absolute path without blanks: {item}")))?;
        if all.iter().any(|other| other.dest == dest) {
            return Err(wrong(format!("files: {dest} is given twice")));
        }
        let text = match (text("src"), text("content")) {
            (Some(name), _) => {
                let path = local::find(call.playbook_dir, "files", name)
                    .map_err(|failure| Failure::of(Fault::Input, *failure.cause))?;
                local_text(&path).await.map_err(|error| wrong(format!("{}: {error}", path.display())))?
            }
            (None, content) => content.unwrap_or_default().to_owned(),
        };
        if text.len() > CAP {
            return Err(wrong(format!("files: {dest} would have {} bytes; the limit is {CAP}", text.len())));
        }
        all.push(Wanted::given(dest, text));
    }
    Ok(all)
}

/// Reads a local file, up to one byte beyond the limit.
async fn local_text(path: &Path) -> std::io::Result<String> {
    let mut text = String::new();
    let most = u64::try_from(CAP).unwrap_or(u64::MAX).saturating_add(1);
    tokio::fs::File::open(path).await?.take(most).read_to_string(&mut text).await?;
    Ok(text)
}

/// Returns the paths of the staged and the kept file beside this one, with names that systemd does not read.
pub(crate) fn besides(dest: &RemotePath) -> [RemotePath; 2] {
    [STAGED, KEPT].map(|suffix| beside(dest, suffix))
}

fn beside(dest: &RemotePath, suffix: &str) -> RemotePath {
    dest.parent().join(&format!("{}.{suffix}", dest.name()))
}

impl Changing {
    /// The path of the new file until the swap, with a name that systemd does not read.
    pub(crate) fn staged(&self) -> RemotePath {
        self.copy(STAGED)
    }

    /// The path at which the replaced file is kept.
    pub(crate) fn kept(&self) -> RemotePath {
        self.copy(KEPT)
    }

    fn copy(&self, suffix: &str) -> RemotePath {
        let path = beside(&self.wanted.dest, suffix);
        if self.hides_copies { path.parent().join(&format!(".{}", path.name())) } else { path }
    }

    /// The swap to the new text.
    fn swap(&self) -> Swap {
        Swap {
            target: self.wanted.dest.clone(),
            staged: self.staged(),
            kept: self.kept(),
            want: self.want.clone(),
            before: self.before.clone(),
            link: None,
            beside: false,
        }
    }

    /// The swap back to the old text, or to no file if there was none.
    fn swap_back(&self) -> Swap {
        Swap {
            target: self.wanted.dest.clone(),
            staged: self.kept(),
            kept: self.staged(),
            want: self.before.clone(),
            before: self.want.clone(),
            link: None,
            beside: false,
        }
    }
}

impl Files {
    /// Whether the member must be restarted for these files.
    pub(crate) fn needed(&self) -> bool {
        self.stale || !self.changing.is_empty()
    }

    /// The swaps to the new texts.
    pub(crate) fn swaps(&self) -> impl Iterator<Item = Swap> {
        self.changing.iter().map(Changing::swap)
    }

    /// The swaps back to the old texts.
    pub(crate) fn swaps_back(&self) -> impl Iterator<Item = Swap> {
        self.changing.iter().map(Changing::swap_back)
    }

    /// The paths of the files, for messages.
    pub(crate) fn names(&self) -> Vec<String> {
        self.changing.iter().map(|file| file.wanted.dest.to_string()).collect()
    }

    /// Returns the files that are not staged yet.
    pub(crate) async fn unstaged(&self, call: &Call<'_>) -> Result<Vec<&Changing>, Failure> {
        let mut missing = Vec::new();
        for file in self.changing.iter().filter(|file| file.wanted.text.is_some()) {
            let stat = call.probe.stat(&file.staged(), false).await?.filter(|stat| stat.kind == "file");
            let attributes = &file.attributes;
            let as_it = stat.is_some_and(|stat| {
                let owner = Some(stat.uid.to_string());
                let group = Some(stat.gid.to_string());
                (Some(stat.mode), &owner, &group) == (attributes.mode, &attributes.owner, &attributes.group)
            });
            if !as_it || call.probe.sha256(&file.staged()).await? != file.want {
                missing.push(file);
            }
        }
        Ok(missing)
    }

    /// Returns the differences, if the call asks for them.
    pub(crate) async fn diff(&self, call: &Call<'_>) -> Result<Vec<Diff>, Failure> {
        let mut diffs = Vec::new();
        for file in self.changing.iter().filter(|_| call.diff) {
            let before = match (&file.wanted.before, file.before.as_str()) {
                (Some(text), _) => text.clone().into_bytes(),
                (None, "none") => Vec::new(),
                (None, _) => call.probe.read(&file.wanted.dest, CAP).await?,
            };
            let after = file.wanted.text.clone().unwrap_or_default();
            diffs.extend(text_diff(&file.wanted.dest, before, after.into_bytes()));
        }
        Ok(diffs)
    }
}

impl Changing {
    /// Stages the file. The folder of drop-ins may have to be created; an empty one has no effect on systemd.
    pub(crate) async fn stage(&self, call: &Call<'_>, change: &Change) -> Result<(), Failure> {
        let folder = self.wanted.dest.parent();
        if call.probe.stat(&folder, true).await?.is_none() {
            let attributes = Attributes { mode: Some(0o755), ..Attributes::default() };
            change.mkdir(&folder, &attributes, false).await?;
        }
        let Some(text) = &self.wanted.text else { return Ok(()) };
        Ok(change.write(&self.staged(), text.as_bytes(), &self.attributes).await?)
    }

    /// A file that is to become `wanted`, and currently has the state in `before`, or does not exist.
    pub(crate) fn new(wanted: Wanted, before: Option<(String, Attributes)>) -> Self {
        let fresh = Attributes { mode: Some(0o644), owner: Some("0".to_owned()), group: Some("0".to_owned()) };
        let (before, attributes) = before.unwrap_or_else(|| ("none".to_owned(), fresh));
        let want = wanted.text.as_ref().map_or_else(|| "none".to_owned(), |text| sha256(text.as_bytes()));
        Self { want, wanted, before, attributes, hides_copies: false }
    }
}
