//! `git`: clones a repository to a host, or updates it there, with the host's own git.
//!
//! Differs from Ansible: a check run that asks for a commit by its hash does not ask the remote whether it has it; a diff shows the two commits, not the
//! files.

mod script;

use std::time::Duration;

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Diff, Fault, Kind};
use crate::inventory::{Node, Problem};
use crate::remote::RunOptions;
use crate::transport::BoxFuture;
use crate::writing::attributes::{check_written, remote_path};
use crate::{Call, Failure, Module, Outcome, PathKind};

/// The table row of `git`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("repo", Shape::Text, "the URL or path of the repository, as the host reaches it")
            .aliases(&["name"])
            .required(),
        Argument::new("dest", Shape::Path, "the folder on the host; may be omitted with `clone: no`"),
        Argument::new("version", Shape::Text, "a branch, tag or commit").default("HEAD"),
        Argument::new("remote", Shape::Text, "the name of the remote").default("origin"),
        Argument::new("refspec", Shape::Text, "another refspec to fetch"),
        Argument::new("reference", Shape::Text, "a repository on the host to borrow objects from"),
        Argument::new("force", Shape::Bool, "discard changes to files, and local commits").default("no"),
        Argument::new("depth", Shape::Int, "how many commits of the history to fetch"),
        Argument::new("clone", Shape::Bool, "clone the repository if it does not exist").default("yes"),
        Argument::new("update", Shape::Bool, "fetch new commits if it exists").default("yes"),
        Argument::new("bare", Shape::Bool, "a repository without a working tree").default("no"),
        Argument::new("single_branch", Shape::Bool, "clone only the history of `version`").default("no"),
        Argument::new("recursive", Shape::Bool, "update the submodules too").default("yes"),
        Argument::new("track_submodules", Shape::Bool, "update submodules to the newest commit of their branch")
            .default("no"),
        Argument::new("separate_git_dir", Shape::Path, "the folder for the repository itself, outside of dest"),
        Argument::new("verify_commit", Shape::Bool, "verify the signature of the commit or tag").default("no"),
        Argument::new("gpg_allowlist", Shape::List, "the fingerprints of the keys that may sign"),
        Argument::new("accept_hostkey", Shape::Bool, "accept any host key of the server").default("no"),
        Argument::new("accept_newhostkey", Shape::Bool, "accept the host key of an unknown server").default("no"),
        Argument::new("key_file", Shape::Path, "the private key on the host for the server"),
        Argument::new("ssh_opts", Shape::Text, "more options for ssh"),
        Argument::new("executable", Shape::Path, "the git to use"),
        Argument::new("umask", Shape::Any, "the umask for new files, in octal"),
        Argument::new(
            "archive",
            Shape::Path,
            "a .tar, .tar.gz, .tgz or .zip on the host to write the files of `version` to",
        ),
        Argument::new("archive_prefix", Shape::Text, "a folder to put before the names in the archive"),
    ],
    one_of: &[(&["separate_git_dir", "bare"], false), (&["accept_hostkey", "accept_newhostkey"], false)],
    returns: &[
        ("before", "the commit before; null if the repository was cloned"),
        ("after", "the commit after"),
        ("remote_url_changed", "whether the remote had another URL"),
        ("submodules_changed", "true if submodules were updated"),
        ("git_dir_before", "where the repository itself was before `separate_git_dir`"),
        ("git_dir_now", "where it is now"),
    ],
    preflight_local: Some(preflight),
    begins_anew: Retry::Always,
    module: Some(&Git),
    ..Row::new("git", "clones or updates a git repository on the host")
};

/// The longest that a clone may take, over a slow line too.
const LONGEST: Duration = Duration::from_secs(24 * 3600);

struct Git;

impl Module for Git {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let args = arguments(&call)?;
            let args: Vec<&str> = args.iter().map(String::as_str).collect();
            let options = RunOptions { deadline: Some(LONGEST), alone: true, ..RunOptions::default() };
            let repo = call.text("repo").unwrap_or_default();
            let ran = match &call.change {
                Some(change) => {
                    change.script_with(&format!("update from {repo}"), script::UPDATE, &args, options).await?
                }
                None => {
                    let options = RunOptions { alone: false, ..options };
                    call.probe.script_with(&format!("ask {repo}"), script::FORETELL, &args, options).await?
                }
            };
            let mut result = Map::from_iter([("before".to_owned(), Value::Null)]);
            let mut changed = false;
            for (name, value) in String::from_utf8_lossy(&ran.stdout).lines().filter_map(|line| line.split_once(' ')) {
                match name {
                    "changed" => changed = true,
                    "warning" => (call.say)(Kind::Warning { text: format!("{}: git: {value}", call.host) })?,
                    "remote_url_changed" | "submodules_changed" => {
                        result.insert(name.to_owned(), Value::from(value == "true"));
                    }
                    _ => {
                        result.insert(name.to_owned(), Value::from(value));
                    }
                }
            }
            if !ran.success() {
                result.retain(|_, value| !value.is_null());
                return Err(Failure::on(Fault::Failed, call.host, format!("git: {}", ran.words())).with(result));
            }
            let commit =
                |name: &str| result.get(name).and_then(Value::as_str).map_or(String::new(), |id| format!("{id}\n"));
            let before = commit("before");
            let after = commit("after");
            let path = call.text("dest").unwrap_or(repo).to_owned();
            let diff = (call.diff && before != after).then_some(Diff { path, before, after });
            Ok(Outcome { changed, result, diff: diff.into_iter().collect(), ..Outcome::default() })
        })
    }

    /// git may be in the `PATH`.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        (argument == "executable").then_some(PathKind::MayStayRelative)
    }
}

fn preflight(args: &Node, _: &std::path::Path) -> Vec<Problem> {
    check_written(args, &["dest", "separate_git_dir", "archive", "key_file", "executable"])
}

/// Returns the arguments for the scripts: names and values, one after the other.
fn arguments(call: &Call<'_>) -> Result<Vec<String>, Failure> {
    let wrong = |what: &str| Failure::on(Fault::Failed, call.host, format!("git: {what}"));
    if call.text("dest").is_none() && call.flag("clone") {
        return Err(wrong("the destination directory must be specified unless clone=no"));
    }
    if call.text("archive_prefix").is_some() && call.text("archive").is_none() {
        return Err(wrong("`archive_prefix` needs `archive`"));
    }
    for name in ["dest", "separate_git_dir", "archive"] {
        remote_path(call, name)?;
    }
    let umask = match call.args.get("umask") {
        None => "",
        Some(Value::String(text)) if !text.is_empty() && text.bytes().all(|byte| matches!(byte, b'0'..=b'7')) => text,
        Some(_) => return Err(wrong("umask must be defined as a quoted octal integer")),
    };
    for name in ["repo", "version", "remote", "refspec"] {
        if call.text(name).is_some_and(|text| text.starts_with('-')) {
            return Err(wrong(&format!("`{name}` must not begin with a dash")));
        }
    }
    let list = call.args.get("gpg_allowlist").and_then(Value::as_array).into_iter().flatten();
    let allowed: Vec<&str> = list.filter_map(Value::as_str).collect();
    let depth = call.args.get("depth").and_then(Value::as_u64).filter(|depth| *depth > 0);
    let mut args = Vec::new();
    let mut give = |name: &str, value: &str| args.extend([name.to_owned(), value.to_owned()]);
    for name in
        ["repo", "dest", "version", "remote", "refspec", "reference", "separate_git_dir", "archive", "archive_prefix"]
    {
        give(name, call.text(name).unwrap_or_default());
    }
    for name in ["force", "clone", "update", "bare", "single_branch", "recursive", "track_submodules", "verify_commit"]
    {
        give(name, if call.flag(name) { "yes" } else { "" });
    }
    give("git", call.text("executable").unwrap_or("git"));
    give("depth", &depth.map(|depth| depth.to_string()).unwrap_or_default());
    give("allowed", &allowed.join(" "));
    give("mask", umask);
    give("ssh", &ssh(call)?);
    Ok(args)
}

/// Returns the options for ssh. git passes them to a shell, so a path is quoted.
fn ssh(call: &Call<'_>) -> Result<String, Failure> {
    let mut options = call.text("ssh_opts").unwrap_or_default().to_owned();
    let mut add = |option: &str| {
        if !options.contains(option) {
            options.push(' ');
            options.push_str(option);
        }
    };
    if call.flag("accept_hostkey") {
        add("-o StrictHostKeyChecking=no");
    }
    if call.flag("accept_newhostkey") {
        add("-o StrictHostKeyChecking=accept-new");
    }
    add("-o BatchMode=yes");
    if let Some(key) = call.text("key_file") {
        let key =
            shlex::try_quote(key).map_err(|error| Failure::new(Fault::Failed, format!("git: key_file: {error}")))?;
        add(&format!("-i {key}"));
        add("-o IdentitiesOnly=yes");
    }
    Ok(options)
}
