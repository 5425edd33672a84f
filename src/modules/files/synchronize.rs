//! `synchronize`: copies files with rsync, over quorate's own sessions.
//!
//! Differs from Ansible: rsync does not run ssh to reach the host, so the arguments for ssh have no effect there. `become` works with su and with
//! passwords. Between two hosts, the data passes through the control machine.

mod bridge;
mod options;

use std::path::{Path, PathBuf};

use serde_json::{Map, Value};

use crate::commands::command::LONGEST;
use crate::commands::stops::touches;
use crate::contract::row::{Argument, Row, Shape};
use crate::events::{Diff, Fault, Kind};
use crate::guards::guard::AnyTask as _;
use crate::guards::guard::unasked::MANIFESTS;
use crate::remote::{Probe, Ran, RunOptions};
use crate::transport::{BoxFuture, Target};
use crate::{Call, Failure, Module, Outcome, Script, Stops, refused};
use options::CHANGED;

const fn switch(name: &'static str, doc: &'static str) -> Argument {
    Argument::new(name, Shape::Bool, doc)
}

/// The table row of `synchronize`.
pub const ROW: Row = Row {
    aliases: &["ansible.posix.synchronize"],
    arguments: &[
        Argument::new("src", Shape::Text, "the file or folder to copy; with `/` at its end, the folder's contents")
            .required(),
        Argument::new("dest", Shape::Text, "where to copy it").required(),
        Argument::new("mode", Shape::Text, "`push` copies to the host, and `pull` from it")
            .choices(&["push", "pull"])
            .default("push"),
        switch("archive", "copy folders, links, modes, times, owners and groups").default("yes"),
        switch("recursive", "copy folders; by default as `archive` says"),
        switch("links", "copy symbolic links as links; by default as `archive` says"),
        switch("perms", "keep modes; by default as `archive` says"),
        switch("times", "keep times; by default as `archive` says"),
        switch("owner", "keep owners; by default as `archive` says"),
        switch("group", "keep groups; by default as `archive` says"),
        switch("copy_links", "copy what symbolic links point to").default("no"),
        switch("dirs", "copy folders without their contents").default("no"),
        switch("checksum", "compare checksums instead of sizes and times").default("no"),
        switch("compress", "compress the data in transit").default("yes"),
        switch("delay_updates", "put all files in place at the end").default("yes"),
        switch("delete", "remove files from `dest` that `src` does not have").default("no"),
        switch("existing_only", "do not make new files").default("no"),
        switch("partial", "keep files that were copied in part").default("no"),
        switch("quiet", "do not list the files").default("no"),
        Argument::new("link_dest", Shape::List, "folders with files to link to instead of copying them"),
        Argument::new("rsync_opts", Shape::List, "more options of rsync"),
        Argument::new(
            "rsync_path",
            Shape::Text,
            "the command that starts rsync on the host; `become` does not apply to it",
        ),
        Argument::new("rsync_timeout", Shape::Int, "the seconds without data after which rsync gives up").default("0"),
        Argument::new("dest_port", Shape::Int, "the SSH port of a machine that `src` or `dest` names"),
        Argument::new("private_key", Shape::Text, "the SSH key for a machine that `src` or `dest` names"),
        switch("verify_host", "refuse an unknown host key of a machine that `src` or `dest` names").default("no"),
        switch("set_remote_user", "no effect: the host's own login is used").default("yes"),
        switch("use_ssh_args", "no effect: the host's own options of ssh always apply").default("no"),
        switch("ssh_connection_multiplexing", "no effect: the host's open connection is used").default("no"),
    ],
    returns: &[
        ("cmd", "the command line of rsync"),
        ("rc", "its exit code"),
        ("msg", "its list of changes"),
        ("stdout_lines", "that list, line by line"),
    ],
    module: Some(&Synchronize),
    ..Row::new("synchronize", "copies files to the host or from it with rsync, which both sides need")
};

/// The most that is kept of rsync's list of changes.
const LONGEST_LIST: usize = 64 * 1024 * 1024;

struct Synchronize;

/// Where the two programs run.
struct Sides {
    /// Runs the rsync that starts the transfer.
    client: Probe,
    /// Runs the other rsync, unless both paths are for the client.
    server: Option<Probe>,
}

/// The two paths, as rsync takes them.
struct Paths {
    source: String,
    dest: String,
}

impl Module for Synchronize {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let sides = Sides::of(&call).await?;
            if let Some(command) = call.text("rsync_path").filter(|command| !command.is_empty()) {
                announce(&call, &sides, command).await?;
                if call.change.is_none() && command.contains([';', '&', '|', '>', '`', '(', '\n']) {
                    let reason = "`rsync_path` runs other commands, which a check run leaves out";
                    return call.unforeseen(reason, Outcome::skipped(reason).result);
                }
            }
            let paths = Paths::of(&call, &sides).await?;
            let mut argv = vec![program(&call, &sides.client).await?];
            argv.extend(options::of(&call, &paths.source, &paths.dest, sides.server.is_some())?);
            argv.extend([paths.source, paths.dest]);
            let ran = match &sides.server {
                Some(server) => bridge::run(&argv, &sides.client, server, is_pull(&call)).await?,
                None => {
                    let options =
                        RunOptions { deadline: Some(LONGEST), cap: Some(LONGEST_LIST), ..RunOptions::default() };
                    sides.client.run_with(&argv, options).await?
                }
            };
            outcome(&call, &argv, &ran)
        })
    }
}

fn is_pull(call: &Call<'_>) -> bool {
    call.text("mode") == Some("pull")
}

impl Sides {
    /// Finds the sides. Without `delegate_to`, the client is the control machine; with it, the delegate. As in Ansible, `become` applies to the host.
    async fn of(call: &Call<'_>) -> Result<Self, Failure> {
        let own = call.change.as_ref().map_or(&call.probe, |change| change.probe()).clone();
        let origin = match call.fleet.task() {
            Some(task) => task.origin().await?,
            None => None,
        };
        let (client, server) = match origin {
            Some(origin) if origin.host().place() != own.host().place() => {
                (own.host().clone().acting_as(None).fenced(None), origin)
            }
            None if own.host().place() != Target::HERE => (own.host().on_this_machine(), own),
            _ => return Ok(Self { client: own, server: None }),
        };
        let client = Probe::new(client).once();
        let remote = call.text(if is_pull(call) { "src" } else { "dest" }).unwrap_or_default();
        if options::names_machine(remote) {
            return Ok(Self { client, server: None });
        }
        if !is_pull(call) && server.name() != call.probe.name() {
            refuse_member_files(call, remote)?;
        }
        let mut host = server.host().clone().with_environment(Vec::new());
        if call.text("rsync_path").is_some_and(|command| !command.is_empty()) && host.user().is_some() {
            // Only the user to become may be able to see the run's lock.
            server.run(&["true"]).await?;
            host = host.acting_as(None).fenced(None);
        }
        Ok(Self { client, server: Some(Probe::new(host).once()) })
    }
}

/// Refuses a delegated copy to files whose change stops a member: the guard watches only the delegate.
fn refuse_member_files(call: &Call<'_>, dest: &str) -> Result<(), Failure> {
    let files = call.fleet.guards().map(|guards| guards.files(call.fleet, call.host)).unwrap_or_default();
    if !touches(dest, &MANIFESTS) && !touches(dest, &files) {
        return Ok(());
    }
    let what =
        format!("a change in {dest} may stop a cluster member, and the guard cannot hold a delegated `synchronize`");
    Err(refused(call.host, what).with_next("remove `delegate_to`, or copy the files to another folder first"))
}

/// Tells the guard about the operator's command that starts rsync on the host.
async fn announce(call: &Call<'_>, sides: &Sides, command: &str) -> Result<(), Failure> {
    let text = match &sides.server {
        Some(server) if server.name() != call.probe.name() => format!("ssh {} {command}", server.name()),
        _ => command.to_owned(),
    };
    call.fleet.may_run(&Stops::Unknown, Script { text: &text, folder: None }).await
}

impl Paths {
    async fn of(call: &Call<'_>, sides: &Sides) -> Result<Self, Failure> {
        let (source, dest) = (call.text("src").unwrap_or_default(), call.text("dest").unwrap_or_default());
        if source.is_empty() || dest.is_empty() {
            return Err(Failure::new(Fault::Failed, "synchronize: `src` and `dest` must not be empty"));
        }
        let (has_server, is_pull) = (sides.server.is_some(), is_pull(call));
        Ok(Self {
            source: if has_server && is_pull {
                on_server(source)
            } else {
                on_client(call, &sides.client, source).await?
            },
            dest: if has_server && !is_pull { on_server(dest) } else { on_client(call, &sides.client, dest).await? },
        })
    }
}

/// Returns a path on the host. Its `~` is the home of the login, in which the server starts, and not that of the user to become.
fn on_server(path: &str) -> String {
    match path.strip_prefix('~') {
        Some(rest) if rest.is_empty() || rest.starts_with('/') => format!("host:.{rest}"),
        _ => format!("host:{path}"),
    }
}

/// Returns a path for the client. A relative one is looked for like the source of `copy`, and is else in the playbook's folder.
async fn on_client(call: &Call<'_>, client: &Probe, path: &str) -> Result<String, Failure> {
    if path.starts_with('/') || options::names_machine(path) {
        return Ok(path.to_owned());
    }
    if path.starts_with('~') {
        let expanded = crate::writing::host_paths::expanded(client, vec![path.to_owned()]).await?;
        return Ok(expanded.concat());
    }
    let mut folders = call.scope.folders();
    folders.push(call.playbook_dir.to_owned());
    let mut places = folders.iter().flat_map(|folder| [folder.join("files").join(path), folder.join(path)]);
    let found = places.find(|place| place.exists()).unwrap_or_else(|| call.playbook_dir.join(path));
    let slash = if path.ends_with('/') { "/" } else { "" };
    Ok(format!("{}{slash}", normalized(&found).display()))
}

/// Returns the absolute path without `.` and `..`. rsync would take a path that ends with them for the folder's contents.
fn normalized(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in std::path::absolute(path).as_deref().unwrap_or(path).components() {
        match part {
            std::path::Component::ParentDir => drop(plain.pop()),
            part => plain.push(part),
        }
    }
    plain
}

/// Returns the path of the client's rsync.
async fn program(call: &Call<'_>, client: &Probe) -> Result<String, Failure> {
    let named = call.fleet.var(call.host, "ansible_rsync_path");
    let name = named.as_ref().and_then(Value::as_str).unwrap_or("rsync");
    let ran = client.script("find rsync", r#"command -v "$1""#, &[name], None).await?;
    if ran.success() {
        return Ok(String::from_utf8_lossy(&ran.stdout).trim_end().to_owned());
    }
    let machine = if client.host().place() == Target::HERE { "the control machine" } else { client.name() };
    Err(Failure::on(Fault::Failed, call.host, format!("{name} is not installed on {machine}")))
}

fn outcome(call: &Call<'_>, argv: &[String], ran: &Ran) -> Result<Outcome, Failure> {
    let line = argv.iter().map(|word| options::shown(word)).collect::<Vec<_>>().join(" ");
    let mut result = Map::from_iter([("cmd".to_owned(), Value::from(line)), ("rc".to_owned(), Value::from(ran.rc))]);
    if !ran.success() {
        return Err(Failure::new(Fault::Failed, String::from_utf8_lossy(&ran.stderr)).with(result));
    }
    if ran.cut {
        (call.say)(Kind::Warning {
            text: format!("{}: rsync's list of changes is too long; its middle was dropped", call.host),
        })?;
    }
    let printed = String::from_utf8_lossy(&ran.stdout);
    // With `link_dest`, rsync also lists what is unchanged, with a dot first.
    let is_change = |line: &str| !(options::links(call) && line.starts_with('.'));
    let changed = printed.lines().filter_map(|line| line.strip_prefix(CHANGED)).any(is_change);
    let list = if call.flag("quiet") { String::new() } else { printed.replace(CHANGED, "") };
    let lines: Vec<&str> = list.lines().filter(|line| !line.is_empty()).collect();
    result.insert("stdout_lines".to_owned(), lines.into());
    result.insert("msg".to_owned(), list.as_str().into());
    let path = call.text("dest").unwrap_or_default().to_owned();
    let diff = (call.diff && changed).then(|| Diff { path, before: String::new(), after: list });
    Ok(Outcome { changed, result, diff: diff.into_iter().collect(), ..Outcome::default() })
}
