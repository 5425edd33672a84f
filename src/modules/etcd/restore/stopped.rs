//! The settings that a stopped member would run with: from its unit and environment, since there is no process to read them from.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use semver::Version;

use crate::etcd::host::command::next_command;
use crate::etcd::host::config_file;
use crate::etcd::host::failures::{combined, followed_by};
use crate::etcd::host::next_start::is_read;
use crate::etcd::host::program::version_of;
use crate::etcd::host::seen::Seen;
use crate::etcd::host::unit::unit_on;
use crate::etcd_rules::{self, Flags, Rules};
use crate::remote::{Probe, RemotePath, UnitState};
use crate::{Call, Failure, Fleet, refused};

use super::archive::Backup;
use super::start::FIRST_START;

/// Returns the command that stops a unit on these hosts. The guard would let only one member stop.
pub(super) fn stop_command(hosts: &str, unit: &str) -> String {
    format!("quorate exec {hosts} -i INVENTORY -b -e quorate_guard=none -- systemctl stop {unit}")
}

/// `$1` is the data directory, `$2` the log's or empty, `$3` the program. Prints both directories with links followed and what they are (two empty
/// lines if no log is named), and each process of an etcd.
const LOOK: &str = r#"
for named in "$1" "$2"; do
    [ -n "$named" ] || { printf '\n\n'; continue; }
    dir=$(readlink -m -- "$named") || exit 1
    printf '%s\n' "$dir"
    if [ ! -e "$dir" ]; then echo none; elif [ ! -d "$dir" ]; then echo other; elif mountpoint -q -- "$dir"; then echo mount; else echo folder; fi
done
program=$(readlink -f -- "$3")
for process in /proc/[0-9]*; do
    exe=$(readlink "$process/exe") || continue
    exe=${exe%" (deleted)"}
    case $exe in "$program" | */etcd) echo "${process#/proc/}" ;; esac
done 2>/dev/null
exit 0
"#;

/// The state of one of etcd's directories.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Directory {
    /// It does not exist.
    None,
    /// A folder.
    Folder,
    /// A mount point, which cannot be renamed.
    Mount,
}

/// A stopped member.
pub(super) struct Stopped {
    pub(super) unit: String,
    pub(super) state: UnitState,
    /// The command line, with variables expanded.
    pub(super) argv: Vec<String>,
    pub(super) environment: BTreeMap<String, String>,
    pub(super) flags: Flags,
    pub(super) program: RemotePath,
    pub(super) version: Version,
    /// Absolute and without links.
    pub(super) data_dir: RemotePath,
    pub(super) place: Directory,
    /// The directory of the log and its state, if it is outside the data.
    pub(super) log: Option<(RemotePath, Directory)>,
}

impl Stopped {
    /// Reads the settings from the host; refuses a member that runs, and one whose settings a restore cannot handle.
    pub(super) async fn gather(fleet: &dyn Fleet, probe: &Probe, unit: &str) -> Result<Self, Failure> {
        let host = probe.name();
        let unit = unit_on(fleet, probe, unit).await?;
        let state = probe.unit(&unit).await?;
        if !state.exists() || state.load_state() != "loaded" {
            return Err(refused(
                host,
                format!("systemd has no unit {unit} to start (LoadState {})", state.load_state()),
            ));
        }
        is_read(probe, &unit, &state).await?;
        let seen = Seen::default();
        let (argv, environment) = next_command(probe, &seen, &unit, &state).await?;
        let program = state.binary().ok_or_else(|| refused(host, format!("{unit} has no absolute ExecStart")))?;
        let home = Some(state.get("WorkingDirectory")).filter(|dir| dir.starts_with('/')).unwrap_or("/");
        let flags = config_file::with_file(probe, &seen, home, Flags::from_process(&argv, &environment), &[]).await?;
        let full = |dir: &str| if dir.starts_with('/') { dir.to_owned() } else { format!("{home}/{dir}") };
        let dir = full(&flags.data_dir());
        let log = flags.wal_dir().map(full);
        let args = [dir.as_str(), log.as_deref().unwrap_or_default(), program.as_str()];
        let looked = probe.script("look for etcd", LOOK, &args, None).await?;
        let text = String::from_utf8_lossy(&looked.stdout).into_owned();
        let mut lines = text.lines();
        let (data_dir, place) = directory(host, &dir, lines.next(), lines.next())?;
        let found = (lines.next(), lines.next());
        let log = log.map(|named| directory(host, &named, found.0, found.1)).transpose()?;
        let running: Vec<&str> = lines.collect();
        Self::is_stopped(host, &unit, &state, &running)?;
        let arch = environment.get(etcd_rules::UNSUPPORTED_ARCH).map(String::as_str);
        let version = version_of(probe, program.as_str(), arch).await?;
        let stopped = Self { unit, state, argv, environment, flags, program, version, data_dir, place, log };
        stopped.known_settings(host)?;
        Ok(stopped)
    }

    fn is_stopped(host: &str, unit: &str, state: &UnitState, running: &[&str]) -> Result<(), Failure> {
        let active = state.active_state();
        if !matches!(active, "inactive" | "failed") {
            let sub = state.sub_state();
            return Err(refused(
                host,
                format!(
                    "{unit} is {active} ({sub}), and a restore needs etcd stopped on every host\n\
                     if the cluster's data may be replaced, run `{}`",
                    stop_command("etcd", unit)
                ),
            ));
        }
        if running.is_empty() {
            return Ok(());
        }
        let pids = running.join(", ");
        Err(refused(
            host,
            format!(
                "{unit} is stopped, but an etcd is still running: process {pids}\n\
                 if an interrupted restore left it running, run `{}`",
                stop_command(host, FIRST_START)
            ),
        ))
    }

    fn known_settings(&self, host: &str) -> Result<(), Failure> {
        let unit = &self.unit;
        let moved = if self.place == Directory::Mount { self.data_dir.join("member") } else { self.data_dir.clone() };
        if let Some((log, Directory::Mount)) = &self.log
            && log.as_str().starts_with(&format!("{moved}/"))
        {
            let what = format!("{log} is a mount point in {moved}, and would be moved aside with it; unmount it first");
            return Err(refused(host, what));
        }
        let set = |name: &str| self.flags.get(name).is_some_and(|value| !value.is_empty());
        let why = if set("discovery") || set("discovery-srv") {
            format!(
                "{unit} finds its cluster by discovery, which does not know a restored cluster; set initial-cluster instead"
            )
        } else if let Some(fault) = self.flags.faults(Rules::built_in(), &self.version).first() {
            format!("{unit}: {fault}")
        } else {
            return Ok(());
        };
        Err(refused(host, why))
    }

    /// Whether the member will serve the v2 API.
    fn serves_v2(&self) -> bool {
        self.flags.tells_v2().unwrap_or(!etcd_rules::serves_v2_if_told(&self.version))
    }

    /// Returns the URLs at which its peers reach the member.
    pub(super) fn peer_urls(&self) -> Vec<String> {
        let urls = self.flags.get("initial-advertise-peer-urls");
        // etcd v2.0.5 etcdmain/config.go, read 2026-11-24.
        let old = "http://localhost:2380,http://localhost:7001";
        let urls = urls.unwrap_or(if self.version.major < 3 { old } else { "http://localhost:2380" });
        urls.split(',').map(str::trim).filter(|url| !url.is_empty()).map(str::to_owned).collect()
    }

    /// Returns the peer URLs that the unit names as its cluster.
    fn initial_cluster(&self) -> BTreeSet<String> {
        let pairs = self.flags.get("initial-cluster").unwrap_or_default().split(',');
        pairs.filter_map(|pair| pair.split_once('=')).map(|(_, url)| url.trim().to_owned()).collect()
    }
}

/// Reads what the host reports about a directory.
fn directory(
    host: &str,
    named: &str,
    path: Option<&str>,
    kind: Option<&str>,
) -> Result<(RemotePath, Directory), Failure> {
    let path = path.and_then(RemotePath::from_absolute);
    let path = path.ok_or_else(|| refused(host, format!("`{named}` is not a valid directory path")))?;
    match kind {
        Some("none") => Ok((path, Directory::None)),
        Some("folder") => Ok((path, Directory::Folder)),
        Some("mount") => Ok((path, Directory::Mount)),
        _ => Err(refused(host, format!("{path} is not a directory"))),
    }
}

/// Returns every host of the play, after checking that all are stopped and agree on the cluster's members.
pub(super) async fn whole_cluster(call: &Call<'_>, backup: &Backup) -> Result<BTreeMap<String, Stopped>, Failure> {
    let unit = crate::etcd::unit_of(call);
    let ask = |host: String| async move {
        let stopped = async { Stopped::gather(call.fleet, &call.fleet.probe(&host).await?, unit).await }.await;
        (host, stopped)
    };
    let mut all = BTreeMap::new();
    let mut refusals = Vec::new();
    for (host, stopped) in join_all(call.fleet.hosts().into_iter().map(ask)).await {
        match stopped {
            Ok(stopped) => drop(all.insert(host, stopped)),
            Err(failure) => refusals.push(failure),
        }
    }
    // Problems of the host come before those of its member: unreachable, host key, login.
    refusals.sort_by_key(|failure| failure.fault == crate::events::Fault::Refused);
    if let Some(failure) = combined(refusals) {
        return Err(followed_by(failure, "nothing was changed"));
    }
    agree(&all, backup)?;
    Ok(all)
}

fn agree(all: &BTreeMap<String, Stopped>, backup: &Backup) -> Result<(), Failure> {
    let known: BTreeSet<String> = all.values().flat_map(Stopped::peer_urls).collect();
    let mut names = BTreeMap::new();
    let mut urls = BTreeMap::new();
    let mut minors = BTreeSet::new();
    for (host, stopped) in all {
        if let Some(file) = stopped.flags.config_file().filter(|_| !backup.is_snapshot()) {
            // The first start of a 2.x member gets its settings by flags, which etcd ignores with a configuration file.
            let what = format!(
                "{} is started with a configuration file, {file}; restore such a member by hand from a backup of 2.x",
                stopped.unit
            );
            return Err(refused(host, what));
        }
        let minor = (stopped.version.major, stopped.version.minor);
        minors.insert(minor);
        let written = (backup.version.major, backup.version.minor);
        // From 3.0 on each minor has its own format, and the tool that restores a snapshot must be of the minor that took it.
        if minor.0 != written.0 || minor < written || (backup.is_snapshot() && minor != written) {
            let what =
                format!("{} is {}, which cannot open data of {}", stopped.program, stopped.version, backup.version);
            return Err(refused(host, what));
        }
        if let Some(v2) = backup.manifest.v2.as_ref().filter(|_| !stopped.serves_v2()) {
            let ((name, value), keys) = (etcd_rules::ENABLE_V2, v2.keys);
            let what = format!(
                "the backup has {keys} keys of the v2 store, whose API {} of {} would not serve",
                stopped.unit, stopped.version
            );
            let next = format!(
                "set `{name}={value}` for its start (as an option, a variable or a line of its configuration file), then run again"
            );
            return Err(refused(host, what).with_next(next));
        }
        if let Some(other) = names.insert(stopped.flags.name(), host) {
            return Err(refused(
                host,
                format!("has the member name `{}`, which {other} also has", stopped.flags.name()),
            ));
        }
        for url in stopped.peer_urls() {
            if all.len() > 1 && (url.contains("//localhost:") || url.contains("//127.")) {
                return Err(refused(host, format!("no other member can reach its peer URL {url}")));
            }
            if let Some(other) = urls.insert(url.clone(), host) {
                return Err(refused(host, format!("has the peer URL {url}, which {other} also has")));
            }
        }
        if let Some(missing) = stopped.initial_cluster().difference(&known).next() {
            let what = format!(
                "its unit names the peer {missing}, which is not a host of this play: that member may be alive\n\
                 restore all members at once, or remove the ones that are gone from initial-cluster"
            );
            return Err(refused(host, what));
        }
    }
    if minors.len() > 1 {
        let found: Vec<String> = all.iter().map(|(host, s)| format!("{host} {}", s.version)).collect();
        let what = format!("the hosts: have programs of different minor versions: {}", found.join(", "));
        return Err(Failure::new(crate::events::Fault::Refused, what));
    }
    Ok(())
}
