//! The tools beside etcd, etcdctl and etcdutl: a release contains them, and operators expect them to match its version.

use semver::Version;

use crate::etcd::release::{self, Binary, Origin};
use crate::etcd_rules::{from_tool_output, since};
use crate::events::Fault;
use crate::remote::{Attributes, Change, Probe, RemotePath, Swap};
use crate::{Call, Failure, refused};

use super::facts::Facts;
use super::installed::Installed;

/// The names of the tools, on the host and in the archive.
const ETCDCTL: &str = "etcdctl";
pub(crate) const ETCDUTL: &str = "etcdutl";

/// `$1` is a path. Prints what the program there reports as its version; nothing if there is none, or if it does not come from a release: a script of
/// that name is the operator's own. Up to 3.3 the tools report it with `--version`, from 3.4 on only with `version`; they answer the other form with
/// their whole help on standard output and an exit code (seen in the lab).
const VERSION: &str = r#"
[ -f "$1" ] && [ "$(head -c 4 -- "$1" | od -An -tx1 | tr -d ' ')" = 7f454c46 ] || exit 0
said=$("$1" --version 2>/dev/null) || said=$("$1" version 2>/dev/null)
printf '%s\n' "$said"
exit 0
"#;

/// `$1` is a name. Prints where a shell finds the program of that name, or nothing.
const FIND: &str = r#"command -v -- "$1" || exit 0"#;

/// Returns the names of the programs in a release.
pub(crate) fn programs(version: &Version) -> Vec<&'static str> {
    let utl = since::ETCDUTL.holds(version).then_some(ETCDUTL);
    ["etcd", ETCDCTL].into_iter().chain(utl).collect()
}

/// Returns the tool that creates a member from a snapshot, and reads a snapshot's status: 3.5 has both, and 3.6 only the second (etcd CHANGELOG-3.5
/// and -3.6).
pub(crate) fn of_snapshots(version: &Version) -> &'static str {
    if since::ETCDUTL_ONLY.holds(version) { ETCDUTL } else { ETCDCTL }
}

/// Whether a tool of version `found` fits data of `version`. All minors of 2.x share one format; from 3.0 on each minor has its own (a 2.3 tool fails
/// on a log of 3.0, etcd issue 7150).
fn fits(found: &Version, version: &Version) -> bool {
    found.major == version.major && (version.major < 3 || found.minor == version.minor)
}

async fn version_of(probe: &Probe, name: &str, path: &RemotePath) -> Result<Option<Version>, Failure> {
    let said = probe.script(&format!("ask {name} for its version"), VERSION, &[path.as_str()], None).await?;
    Ok(from_tool_output(&said.stdout).ok())
}

/// Returns the tool on the host that fits data of that version, with the tool's own version: beside the program, under the name that an upgrade
/// staged it as, or wherever a shell finds it.
///
/// # Errors
/// When the host does not answer.
pub(crate) async fn installed(
    probe: &Probe,
    program: &RemotePath,
    name: &str,
    version: &Version,
) -> Result<Option<(RemotePath, Version)>, Failure> {
    let beside = program.parent().join(name);
    for path in [beside.clone(), Installed::beside(&beside, version)] {
        if let Some(found) = version_of(probe, name, &path).await?.filter(|found| fits(found, version)) {
            return Ok(Some((path, found)));
        }
    }
    let found = probe.script(&format!("look for {name}"), FIND, &[name], None).await?;
    let path = RemotePath::from_absolute(String::from_utf8_lossy(&found.stdout).trim());
    let Some(path) = path.filter(|path| *path != beside) else { return Ok(None) };
    let found = version_of(probe, name, &path).await?.filter(|found| fits(found, version));
    Ok(found.map(|found| (path, found)))
}

/// Returns the failure that there is no tool for data of that version, and how to get it, in one line.
pub(crate) fn lacking(host: &str, name: &str, version: &Version, program: &RemotePath, why: &str) -> Failure {
    let line = if version.major < 3 { "2.x".to_owned() } else { format!("{}.{}", version.major, version.minor) };
    let beside = program.parent().join(name);
    let text = format!(
        "no {name} of {line} for the data: {why}; install {name} of {version} as {beside}, or name a folder with the archive of {version}: \
         `-e etcd_releases=FOLDER`"
    );
    refused(host, text)
}

/// Returns the path on the host of the tool that fits data of that version: the installed one, or one from the release archive.
///
/// # Errors
/// When neither is available.
pub(crate) async fn of(
    call: &Call<'_>,
    change: &Change,
    program: &RemotePath,
    machine: &str,
    name: &'static str,
    version: &Version,
    scratch: &RemotePath,
) -> Result<RemotePath, Failure> {
    if let Some((path, _)) = installed(&call.probe, program, name, version).await? {
        return Ok(path);
    }
    let need = |why: &str| lacking(call.host, name, version, program, why);
    let Ok(origin @ Origin::Releases(_)) = Origin::from_call(call) else {
        return Err(need("it is not on the host"));
    };
    let binary = release::take(call, origin, name, version, machine).await;
    let binary = binary.map_err(|failure| need(&failure.msg))?;
    let target = scratch.join(name);
    let file = tokio::fs::File::open(&binary.path).await;
    let file = file.map_err(|e| Failure::new(Fault::Disk, format!("{}: {e}", binary.path.display())))?;
    let attributes = Attributes { mode: Some(0o700), ..Attributes::default() };
    change.upload(&target, file, binary.size, &binary.sha256, &attributes).await?;
    Ok(target)
}

/// A tool that is installed, or replaces an older one, together with etcd.
pub(crate) struct Tool {
    pub(crate) place: Installed,
    pub(crate) binary: Binary,
    /// The version of the existing tool; if there is none, the new tool's own.
    from: Version,
}

impl Tool {
    /// Finds the tools to swap with etcd of version `to`: if a release is installed, and an older etcdctl or etcdutl is beside the unit's program. If
    /// etcdctl is there and etcdutl is not, etcdutl is added: from 3.6 on backups need it.
    pub(crate) async fn find(call: &Call<'_>, facts: &Facts, to: &Version) -> Result<Vec<Self>, Failure> {
        let mut tools = Vec::new();
        let Ok(Origin::Releases(_)) = Origin::from_call(call) else { return Ok(tools) };
        let target = facts.program.parent().join(ETCDCTL);
        let etcdctl = version_of(&call.probe, ETCDCTL, &target).await?;
        if let Some(from) = etcdctl.clone().filter(|from| is_taken(from, to, call.flag("downgrade"))) {
            let standing = call.probe.sha256(&target).await?;
            tools.push(Self::new(call, facts, ETCDCTL, to, from, standing).await?);
        }
        if !since::ETCDUTL.holds(to) {
            return Ok(tools);
        }
        let beside = facts.program.parent().join(ETCDUTL);
        let there = version_of(&call.probe, ETCDUTL, &beside).await?;
        let old = match there {
            Some(from) if is_taken(&from, to, call.flag("downgrade")) => {
                Some((from, call.probe.sha256(&beside).await?))
            }
            None if etcdctl.is_some() && call.probe.standing(&beside).await? == NONE => {
                Some((to.clone(), NONE.to_owned()))
            }
            _ => None,
        };
        let Some((from, standing)) = old else { return Ok(tools) };
        let is_new = standing == NONE;
        match Self::new(call, facts, ETCDUTL, to, from, standing).await {
            Ok(mut tool) if is_new => {
                // It gets the attributes of etcdctl beside it.
                tool.place.attributes = Installed::at(&call.probe, target, String::new(), to).await?.attributes;
                tools.push(tool);
            }
            Ok(tool) => tools.push(tool),
            // The archive was repacked without it.
            Err(failure) if failure.fault == Fault::Input => {}
            Err(failure) => return Err(failure),
        }
        Ok(tools)
    }

    async fn new(
        call: &Call<'_>,
        facts: &Facts,
        name: &'static str,
        to: &Version,
        from: Version,
        standing: String,
    ) -> Result<Self, Failure> {
        let binary = release::take(call, Origin::from_call(call)?, name, to, &facts.machine).await?;
        let place = Installed::at(&call.probe, facts.program.parent().join(name), standing, to).await?;
        Ok(Self { place, binary, from })
    }

    /// Returns the path of the tool that is there now, if it has this name and fits data of that version.
    pub(crate) fn there(&self, name: &str, version: &Version) -> Option<&RemotePath> {
        let fits = self.place.standing != NONE && self.place.target.name() == name && fits(&self.from, version);
        fits.then_some(&self.place.target)
    }

    /// Returns the swap to the new tool.
    pub(crate) fn swap(&self) -> Swap {
        Swap { beside: true, ..self.place.swap(&self.from, &self.binary.sha256) }
    }

    /// Returns the swap back to the old tool, or to none.
    pub(crate) fn swap_back(&self) -> Swap {
        Swap { beside: true, ..self.place.swap_back(&self.from, &self.binary.sha256) }
    }
}

/// The value for an empty path in a swap.
const NONE: &str = "none";

/// Whether an existing tool is replaced: a newer one is left alone, except in a downgrade.
fn is_taken(from: &Version, to: &Version, down: bool) -> bool {
    from < to || (from > to && down)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_newly_installed_tool_is_removed_by_a_rollback() {
        let path = |text: &str| RemotePath::from_absolute(text).unwrap();
        let (target, staged) = (path("/usr/bin/etcdutl"), path("/usr/bin/etcdutl.3.6.16"));
        let (running, standing) = (NONE.to_owned(), NONE.to_owned());
        let place = Installed { target, staged, running, standing, attributes: Attributes::default() };
        let binary = Binary { path: "etcdutl".into(), size: 1, sha256: "new".to_owned() };
        let tool = Tool { place, binary, from: Version::new(3, 6, 16) };
        let (there, back) = (tool.swap(), tool.swap_back());
        assert_eq!((there.before.as_str(), there.want.as_str(), there.beside), (NONE, "new", true));
        assert_eq!((back.before.as_str(), back.want.as_str(), back.beside), ("new", NONE, true));
    }

    #[test]
    fn tools_are_upgraded_with_etcd_and_downgraded_only_together() {
        let (old, new) = (Version::new(3, 5, 35), Version::new(3, 6, 16));
        assert!(is_taken(&old, &new, false) && !is_taken(&new, &old, false) && is_taken(&new, &old, true));
        assert!(!is_taken(&new, &new, true));
        assert!(fits(&new, &Version::new(3, 6, 1)) && !fits(&old, &new));
        assert!(fits(&Version::new(2, 0, 5), &Version::new(2, 3, 8)));
        assert_eq!([of_snapshots(&old), of_snapshots(&new)], ["etcdctl", "etcdutl"]);
    }

    #[test]
    fn how_to_get_a_tool_is_told_in_one_line() {
        let program = RemotePath::from_absolute("/usr/local/bin/etcd").unwrap();
        let failure = lacking("etcd1", "etcdutl", &Version::new(3, 6, 16), &program, "it is not on the host");
        assert_eq!(failure.msg.lines().count(), 1);
        assert!(failure.msg.contains("/usr/local/bin/etcdutl") && failure.msg.contains("-e etcd_releases="));
    }
}
