//! Attributes of a folder and everything in it.

use std::time::Duration;

use serde_json::{Value, json};

use super::times::Times;
use crate::events::Fault;
use crate::remote::{Attributes, Ran, RemotePath, RunOptions};
use crate::writing::attributes::{Mode, Sort, Wanted};
use crate::{Call, Failure};

/// Prints the type and permission bits of each entry; links have no mode of their own.
const MODES: &str = r#"exec find "$1" ! -type l -printf '%y %m\0'"#;
const TIMES: &str = r#"exec find "$1" -printf '%A@ %T@\0'"#;
const NAMES: &str = r#"exec find "$1" -print0"#;
/// Prints the type of each entry, or of its target, and its name.
const CONTENTS: &str = r#"exec find "$1" -mindepth 1 -printf '%Y%p\0'"#;
/// Prints the real paths of the links that lead somewhere.
const TARGETS: &str = r#"exec find "$1" -type l ! -xtype l -exec realpath -z -- {} +"#;
/// Changes the modes; chmod itself knows what `X` means for each entry.
const CHMOD: &str = r#"exec find "$1" ! -type l -exec chmod -- "$2" {} +"#;
/// Clears the setuid and setgid bits of folders, which chmod otherwise keeps.
const CHMOD_FOLDERS: &str = r#"exec find "$1" -type d -perm /6000 -exec chmod -- "$2" {} +"#;

/// Enough for the modes of some 9 million entries: a data directory of etcd has fewer than a hundred, the largest source trees 100,000.
const CAP: usize = 64 * 1024 * 1024;
const LONGEST: Duration = Duration::from_secs(3600);

/// Sets the attributes of everything in the folder, and with `follow` of what its links lead to; returns whether anything was (in a check run: would be)
/// changed.
pub(super) async fn settle(call: &Call<'_>, path: &RemotePath, wanted: &Wanted, times: Times) -> Result<bool, Failure> {
    if *wanted == Wanted::default() && times.are_preserved() {
        return Ok(false);
    }
    let mut changed = false;
    let mut done: Vec<RemotePath> = Vec::new();
    let mut left = vec![call.probe.canonical(path).await?];
    while let Some(root) = left.pop() {
        if done.iter().any(|folder| std::path::Path::new(root.as_str()).starts_with(folder.as_str())) {
            continue;
        }
        // Before the change, which may make the folder unreadable.
        if call.flag("follow") {
            left.extend(
                entries(call, &root, TARGETS).await?.iter().filter_map(|target| RemotePath::from_absolute(target)),
            );
        }
        changed |= settle_permissions(call, &root, wanted).await?;
        changed |= settle_times(call, &root, times).await?;
        if !wanted.labels.is_empty() {
            changed |= wanted.labels.settle(call, &entries(call, &root, NAMES).await?, &mut Vec::new()).await?;
        }
        done.push(root);
    }
    Ok(changed)
}

async fn settle_permissions(call: &Call<'_>, path: &RemotePath, wanted: &Wanted) -> Result<bool, Failure> {
    let plain = Attributes {
        mode: match &wanted.mode {
            Some(Mode::Bits(bits)) => Some(*bits),
            _ => None,
        },
        owner: wanted.owner.clone(),
        group: wanted.group.clone(),
    };
    let mut changed = plain != Attributes::default() && call.probe.differs(path, &plain, true).await?;
    if let (true, Some(change)) = (changed, &call.change) {
        change.set_attributes(path, &plain, true).await?;
        if let Some(bits) = plain.mode {
            chmod(call, path, CHMOD_FOLDERS, &format!("0{bits:04o}")).await?;
        }
    }
    if let Some(mode @ Mode::Symbolic { text, .. }) = &wanted.mode
        && entries(call, path, MODES).await?.iter().any(|entry| mode_differs(entry, mode))
    {
        changed = true;
        chmod(call, path, CHMOD, &exact(text)).await?;
    }
    Ok(changed)
}

/// Returns the clauses with which chmod does what Ansible does: there, `=` also clears the setuid and setgid bits of a folder.
fn exact(text: &str) -> String {
    let clauses = text.split(',').map(|clause| match clause.split_once('=') {
        Some((users, _)) if !users.contains(['+', '-']) => {
            format!("{}-s,{clause}", if users.is_empty() { "a" } else { users })
        }
        _ => clause.to_owned(),
    });
    clauses.collect::<Vec<_>>().join(",")
}

fn mode_differs(entry: &str, mode: &Mode) -> bool {
    let Some((kind, now)) = entry.split_once(' ') else { return true };
    let Ok(now) = u32::from_str_radix(now, 8) else { return true };
    mode.bits(Some(now), if kind == "d" { Sort::Folder } else { Sort::File }, None) != Some(now)
}

async fn chmod(call: &Call<'_>, path: &RemotePath, script: &'static str, mode: &str) -> Result<(), Failure> {
    let Some(change) = &call.change else { return Ok(()) };
    let act = format!("chmod {mode} on everything in {path}");
    let ran = change.script_with(&act, script, &[path.as_str(), mode], options()).await?;
    if ran.success() { Ok(()) } else { Err(Failure::on(Fault::Failed, call.host, format!("{act}: {}", ran.words()))) }
}

async fn settle_times(call: &Call<'_>, path: &RemotePath, times: Times) -> Result<bool, Failure> {
    if times.are_preserved() {
        return Ok(false);
    }
    let found = entries(call, path, TIMES).await?;
    let differ =
        found.iter().filter_map(|entry| entry.split_once(' ')).any(|(read, written)| !times.are(read, written));
    if differ {
        times.set(call, path, true).await?;
    }
    Ok(differ)
}

/// Returns the folders and the files in a folder, for the diff of its removal; nothing if they cannot all be listed.
pub(super) async fn contents(call: &Call<'_>, path: &RemotePath) -> Result<Option<Value>, Failure> {
    let ran = list(call, path, CONTENTS).await?;
    let text = String::from_utf8_lossy(&ran.stdout);
    let (folders, files): (Vec<_>, Vec<_>) = text.split_terminator('\0').partition(|entry| entry.starts_with('d'));
    let names = |entries: Vec<&str>| entries.iter().filter_map(|entry| entry.get(1..)).collect::<Value>();
    Ok((ran.success() && !ran.cut).then(|| json!({ "directories": names(folders), "files": names(files) })))
}

/// Returns what a script prints for each entry of a folder.
async fn entries(call: &Call<'_>, path: &RemotePath, script: &'static str) -> Result<Vec<String>, Failure> {
    let ran = list(call, path, script).await?;
    if !ran.success() || ran.cut {
        let why = if ran.cut { "too many entries".to_owned() } else { ran.words() };
        return Err(Failure::on(Fault::Failed, call.host, format!("list {path}: {why}")));
    }
    Ok(String::from_utf8_lossy(&ran.stdout).split_terminator('\0').map(ToOwned::to_owned).collect())
}

async fn list(call: &Call<'_>, path: &RemotePath, script: &'static str) -> Result<Ran, Failure> {
    Ok(call.probe.script_with(&format!("list {path}"), script, &[path.as_str()], options()).await?)
}

fn options() -> RunOptions {
    RunOptions { cap: Some(CAP), deadline: Some(LONGEST), ..RunOptions::default() }
}
