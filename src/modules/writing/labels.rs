//! SELinux contexts and the flags of chattr. On a host without SELinux, contexts are ignored, as in Ansible.
//!
//! Differs from Ansible: a task changes nothing if the flags are as requested, also with `+` and `-`.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::{Map, Value};

use crate::events::{Diff, Fault};
use crate::remote::{Probe, RemotePath, RunOptions};
use crate::{Call, Failure};

/// Succeeds if the host uses SELinux, in any mode.
const IS_ENABLED: &str = r#"
if command -v selinuxenabled >/dev/null; then selinuxenabled; else [ -e /sys/fs/selinux/enforce ]; fi
"#;
// The next three scripts print a line for each name on standard input.
const CONTEXTS: &str = r"xargs -0 -r stat --printf '%C\n' -- 2>/dev/null";
const DEFAULTS: &str = "xargs -0 -r matchpathcon -n 2>/dev/null";
const FLAGS: &str = r#"
xargs -0 -r sh -c 'for name; do
    if [ -L "$name" ]; then echo link; else flags=$(lsattr -d -- "$name" 2>/dev/null); printf "%s\n" "${flags%% *}"; fi
done' sh
"#;
const FILE_SYSTEM: &str = r#"exec stat -f -c %T -- "$1" 2>/dev/null"#;
const CHCON: &str = r#"exec xargs -0 -r chcon -h -- "$1""#;
const CHATTR: &str = r#"exec xargs -0 -r chattr "$@""#;

/// File systems on which all files have the context of the mount, by parts of the names that `stat` gives them.
const WITH_ONE_CONTEXT: [&str; 7] = ["9fs", "fuse", "msdos", "nfs", "ramfs", "vboxsf", "vfat"];
/// Flags that only the file system sets (chattr(1)).
const AUTOMATIC: &str = "eEhINV";
/// The parts of a context, in its order.
const PARTS: [&str; 4] = ["seuser", "serole", "setype", "selevel"];
/// The value of a part that asks for what the policy says.
const DEFAULT: &str = "_default";

/// The maximum size of an answer in bytes, and its time limit: enough for a million files.
const CAP: usize = 64 * 1024 * 1024;
const LONGEST: Duration = Duration::from_secs(3600);

/// The context and the flags that a task wants files to have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Labels {
    /// User, role, type and level; a missing part stays as it is.
    context: [Option<String>; 4],
    /// The flags as chattr takes them, with or without `+`, `-` or `=`.
    flags: Option<String>,
}

impl Labels {
    /// Reads the arguments of the call.
    pub(crate) fn of(call: &Call<'_>) -> Self {
        let given = |name: &str| call.text(name).filter(|text| !text.is_empty()).map(ToOwned::to_owned);
        Self { context: PARTS.map(given), flags: given("attributes") }
    }

    /// Whether the task asks for nothing.
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the labels for a file that is about to be written. It keeps the context of the file that it replaces, or gets the policy's if it is new.
    pub(crate) async fn for_new_contents(
        &self,
        call: &Call<'_>,
        path: &RemotePath,
        exists: bool,
    ) -> Result<Self, Failure> {
        let mut labels = self.clone();
        if !uses_selinux(call).await? {
            return Ok(labels);
        }
        let old = if exists { context_of(call, path).await? } else { None };
        let mut old = old.iter().flat_map(|context| context.splitn(4, ':'));
        for part in &mut labels.context {
            let otherwise = old.next().unwrap_or(DEFAULT);
            part.get_or_insert_with(|| otherwise.to_owned());
        }
        Ok(labels)
    }

    /// Labels the files where they differ; returns whether anything was (in a check run: would be) changed. The diff shows the first file.
    pub(crate) async fn settle(
        &self,
        call: &Call<'_>,
        paths: &[String],
        diff: &mut Vec<Diff>,
    ) -> Result<bool, Failure> {
        let contexts = self.context_changes(call, paths).await?;
        let flags = self.flag_changes(call, paths).await?;
        for (name, changes) in [("secontext", &contexts), ("attributes", &flags)] {
            diff.extend(changes.first().filter(|_| call.diff).map(|change| Diff {
                path: change.path.to_owned(),
                before: format!("{name}: {}\n", change.before),
                after: format!("{name}: {}\n", change.after),
            }));
        }
        apply(call, "chcon", CHCON, &contexts).await?;
        apply(call, "chattr", CHATTR, &flags).await?;
        Ok(!contexts.is_empty() || !flags.is_empty())
    }

    /// Sets only the context, for a folder that is about to be filled: a flag could make it immutable.
    pub(crate) async fn settle_context(&self, call: &Call<'_>, paths: &[String]) -> Result<(), Failure> {
        apply(call, "chcon", CHCON, &self.context_changes(call, paths).await?).await
    }

    async fn context_changes<'p>(&self, call: &Call<'_>, paths: &'p [String]) -> Result<Vec<Relabel<'p>>, Failure> {
        let Some(first) = paths.first().filter(|_| self.context.iter().any(Option::is_some)) else {
            return Ok(Vec::new());
        };
        // The answer that the run has kept may be from before a reboot.
        if !is_enabled(&call.probe).await? || has_one_context(call, first).await? {
            return Ok(Vec::new());
        }
        let contexts = per_file(call, "read SELinux contexts", CONTEXTS, paths).await?;
        let needs_policy = self.context.iter().any(|part| part.as_deref() == Some(DEFAULT));
        let defaults =
            if needs_policy { per_file(call, "ask the SELinux policy", DEFAULTS, paths).await? } else { Vec::new() };
        let mut defaults = defaults.into_iter();
        let changes = paths.iter().zip(contexts).map(|(path, before)| {
            let after = self.context_for(&before, &defaults.next().unwrap_or_default());
            Relabel { path, before, after }
        });
        Ok(changes.filter(|change| change.before.contains(':') && change.before != change.after).collect())
    }

    /// Returns the context that a file is to have. `default` is the policy's, which may be missing.
    fn context_for(&self, now: &str, default: &str) -> String {
        let mut defaults = default.splitn(4, ':').filter(|_| default.contains(':'));
        let parts =
            now.splitn(4, ':').zip(&self.context).map(|(now, wanted)| match (wanted.as_deref(), defaults.next()) {
                (Some(DEFAULT), default) => default.unwrap_or(now),
                (wanted, _) => wanted.unwrap_or(now),
            });
        parts.collect::<Vec<_>>().join(":")
    }

    async fn flag_changes<'p>(&self, call: &Call<'_>, paths: &'p [String]) -> Result<Vec<Relabel<'p>>, Failure> {
        let Some(wanted) = &self.flags else { return Ok(Vec::new()) };
        let found = per_file(call, "read the flags of files", FLAGS, paths).await?;
        let changes = paths.iter().zip(found).filter(|(_, flags)| flags != "link").map(|(path, flags)| {
            let before = flags.replace('-', "");
            Relabel { path, after: chattr_arguments(wanted, &before), before }
        });
        Ok(changes.filter(|change| !change.after.is_empty()).collect())
    }
}

/// A change to one file.
struct Relabel<'p> {
    path: &'p str,
    before: String,
    /// The arguments of the program that makes it, separated by spaces.
    after: String,
}

/// Returns the arguments of chattr that turn the flags `now` into the wanted ones; empty if there is nothing to do.
fn chattr_arguments(wanted: &str, now: &str) -> String {
    let letters = wanted.trim_start_matches(['+', '-', '=']);
    let added: String = letters.chars().filter(|flag| !wanted.starts_with('-') && !now.contains(*flag)).collect();
    let goes = |flag: &char| match wanted.chars().next() {
        Some('+') => false,
        Some('-') => letters.contains(*flag),
        _ => !letters.is_empty() && !letters.contains(*flag) && !AUTOMATIC.contains(*flag),
    };
    let removed: String = now.chars().filter(goes).collect();
    let words = [('+', added), ('-', removed)].into_iter().filter(|(_, flags)| !flags.is_empty());
    words.map(|(sign, flags)| format!("{sign}{flags}")).collect::<Vec<_>>().join(" ")
}

/// Runs the program once for all files that need the same change.
async fn apply(call: &Call<'_>, program: &str, script: &'static str, changes: &[Relabel<'_>]) -> Result<(), Failure> {
    let Some(change) = &call.change else { return Ok(()) };
    let mut groups: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for one in changes {
        groups.entry(&one.after).or_default().push(one.path);
    }
    for (arguments, paths) in groups {
        let act = format!("{program} {arguments}");
        let ran =
            change.script_with(&act, script, &arguments.split(' ').collect::<Vec<_>>(), with_names(&paths)).await?;
        // Old releases of chattr end with 0 after an error.
        if !ran.success() || !ran.stderr.is_empty() {
            return Err(Failure::on(Fault::Failed, call.host, format!("{program} failed: {}", ran.words())));
        }
    }
    Ok(())
}

fn with_names(paths: &[impl AsRef<str>]) -> RunOptions {
    let names: String = paths.iter().flat_map(|path| [path.as_ref(), "\0"]).collect();
    RunOptions { stdin: Some(names.into_bytes()), cap: Some(CAP), deadline: Some(LONGEST), ..RunOptions::default() }
}

/// Returns a line for each path; no lines if the host has not answered for all of them.
async fn per_file(call: &Call<'_>, act: &str, script: &'static str, paths: &[String]) -> Result<Vec<String>, Failure> {
    let ran = call.probe.script_with(act, script, &[], with_names(paths)).await?;
    let lines: Vec<String> = String::from_utf8_lossy(&ran.stdout).lines().map(ToOwned::to_owned).collect();
    match lines.len() {
        count if count == paths.len() || count == 0 => Ok(lines),
        count => {
            Err(Failure::on(Fault::Failed, call.host, format!("{act}: {count} answers for {} files", paths.len())))
        }
    }
}

async fn has_one_context(call: &Call<'_>, path: &str) -> Result<bool, Failure> {
    let ran = call.probe.script(&format!("find the file system of {path}"), FILE_SYSTEM, &[path], None).await?;
    let kind = String::from_utf8_lossy(&ran.stdout);
    Ok(WITH_ONE_CONTEXT.iter().any(|known| kind.contains(known)))
}

async fn is_enabled(probe: &Probe) -> Result<bool, Failure> {
    Ok(probe.script("look for SELinux", IS_ENABLED, &[], None).await?.success())
}

/// Whether each host of the run uses SELinux.
#[derive(Default)]
struct Enabled(Mutex<HashMap<String, bool>>);

/// Whether the host uses SELinux. It is asked once in a run, unless the task has an environment of its own.
async fn uses_selinux(call: &Call<'_>) -> Result<bool, Failure> {
    let host = call.probe.host();
    if host.has_variables() {
        return is_enabled(&call.probe).await;
    }
    let known = call.fleet.kept().of::<Enabled>();
    let key = format!("{} {}", host.name(), host.place());
    if let Some(enabled) = known.0.lock().get(&key) {
        return Ok(*enabled);
    }
    let enabled = is_enabled(&call.probe).await?;
    known.0.lock().insert(key, enabled);
    Ok(enabled)
}

/// Returns the SELinux context of a path itself; nothing on a host without SELinux.
pub(crate) async fn context_of(call: &Call<'_>, path: &RemotePath) -> Result<Option<String>, Failure> {
    if !uses_selinux(call).await? {
        return Ok(None);
    }
    let found = per_file(call, "read an SELinux context", CONTEXTS, &[path.to_string()]).await?;
    Ok(found.into_iter().find(|context| context.contains(':')))
}

/// Adds `secontext` to the return values, on a host with SELinux.
pub(crate) async fn describe(
    call: &Call<'_>,
    path: &RemotePath,
    result: &mut Map<String, Value>,
) -> Result<(), Failure> {
    result.extend(context_of(call, path).await?.map(|context| ("secontext".to_owned(), Value::from(context))));
    Ok(())
}

#[cfg(test)]
mod tests;
