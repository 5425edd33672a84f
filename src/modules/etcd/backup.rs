//! `etcd_backup`: copies a member's data while the member runs, verifies the copy and transfers it off the host.
//!
//! For 2.x, `etcdctl backup` makes the copy. It gives the copy identities of its own, so that it can restore a dead cluster but can never be put
//! under a running one by mistake (etcd v2.3.8 Documentation/admin_guide.md, read 2026-11-24). For 3.x the copy is a snapshot, with the contents of
//! the v2 store beside it.

mod carry;
pub(crate) mod database;
mod folders;
mod manifest;
pub(crate) mod proof;
pub(crate) mod snapshot;
pub(crate) mod store;
pub(crate) mod v2_backup;

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::{Map, json};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::etcd_rules::{self, Alarm, Api, MemberView};
use crate::events::{Fault, Kind};
use crate::remote::{Attributes, Change, Probe, RemotePath, RunOptions};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::checks::room;
use super::cluster::quorum;
use super::host::facts::Facts;
use super::host::failures::followed_by;
use super::host::tool;
use super::release::scratch::{self, Copy};
use super::{RELEASES, UNIT};
use carry::carry_off;
use folders::{being_written, complete, name_of, retain};

use store::Deposit;

pub(super) use manifest::{FILE as MANIFEST, Manifest};

/// How often a long backup reports that it is still running.
const SIGN_OF_LIFE: Duration = Duration::from_secs(20);
/// Number of runs whose backups are kept, unless `keep` is set.
const KEEP: usize = 5;

/// The row of `etcd_backup` in the table of modules.
pub(crate) const ROW: Row = Row {
    arguments: &[
        UNIT,
        RELEASES,
        Argument::new(
            "dest",
            Shape::Path,
            "the folder on the control machine, relative to where quorate is started, or `s3://BUCKET/PREFIX` in an \
             S3-compatible store; default: `backups` beside the runs",
        ),
        Argument::new("keep", Shape::Int, "how many backups to keep for each host").default("5"),
    ],
    returns: &[
        ("path", "the path of the backup on the control machine, or its URL in the store"),
        ("size", "its size in bytes"),
        ("sha256", "its SHA-256"),
        ("proof", "how it was verified"),
    ],
    preflight_local: Some(|args, _| store::on_paper(args, "dest")),
    begins_anew: Retry::Always,
    module: Some(&EtcdBackup),
    ..crate::etcd::must_succeed(
        "etcd_backup",
        "copies a running member's data, verifies the copy by opening it, and transfers it to the control machine",
    )
};

struct EtcdBackup;

impl Module for EtcdBackup {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let ended = back_up(&call).await;
            let ended = quorum::or_down(call.fleet, super::unit_of(&call), ended).await;
            ended.map_err(|failure| if call.change.is_some() { without_backup(call.host, failure) } else { failure })
        })
    }
}

/// Adds to the failure that this run has no backup of the host, for users who rely on a backup of each member.
fn without_backup(host: &str, failure: Failure) -> Failure {
    followed_by(failure, &format!("there is no backup of {host} from this run"))
}

/// Returns why a backup of that member may be unreliable; if it is, no older backup is deleted for it.
fn doubt(view: &MemberView) -> Option<String> {
    let alarms: Vec<String> = view.alarms.iter().filter(|alarm| !alarm.is_no_space()).map(Alarm::to_string).collect();
    if !alarms.is_empty() {
        return Some(format!("the alarm {} is raised, so its data may be damaged", alarms.join(", ")));
    }
    // Under any alarm, `read` covers raft only.
    let why = view.read.as_ref().err()?;
    Some(format!("it does not answer reads through raft ({why}), so it may lack what other members have"))
}

async fn back_up(call: &Call<'_>) -> Result<Outcome, Failure> {
    let facts = Facts::gather(call.fleet, &call.probe, super::unit_of(call)).await?;
    let view = facts.awaited_view(call).await?;
    let deposit = match call.text("dest").filter(|dest| store::is_url(dest)) {
        Some(url) => Some(Deposit::begin(call, url, &view).await?),
        None => None,
    };
    let into = match &deposit {
        Some(deposit) => deposit.staged().to_owned(),
        None => folder(call)?.join(format!("{:x}", view.cluster)).join(call.run),
    };
    let size = facts.data.size(&call.probe).await?;
    room(&call.probe, size, 0).await?;
    let path = into.join(name_of(&into, call.host, &view.version.server, call.attempt > 1));
    let doubt = doubt(&view);
    let mut result = Map::new();
    let shown = deposit.as_ref().map_or_else(|| path.display().to_string(), Deposit::url);
    result.insert("path".into(), json!(shown));
    let act = format!("back up {} of {}", facts.data.dir, view.name);
    let Some(change) = call.change.clone() else {
        (call.say)(Kind::ActPlanned { host: call.host.to_owned(), act })?;
        return Ok(Outcome { changed: true, result, ..Outcome::default() });
    };
    let host = call.host.to_owned();
    (call.say)(Kind::ActBegins { host, act })?;
    if let Some(why) = &doubt {
        let text = format!("{}: {} is being backed up, but {why}; older backups are kept", call.host, view.name);
        (call.say)(Kind::Warning { text })?;
    }
    let scratch = scratch::folder(&scratch::name(call));
    let job = BackupJob { call, change: &change, facts: &facts, view: &view, scratch: &scratch, data_size: size };
    let made = Box::pin(job.take(&path)).await;
    // Remove the scratch copy, whatever the result.
    let cleaned = change.remove(&scratch, true).await;
    let (manifest, path) = made?;
    cleaned?;
    if let Some(deposit) = &deposit {
        let text = format!("sending the backup to {shown}");
        with_signs_of_life(call, "backup", text, deposit.finish(call.host, &path, &manifest)).await?;
    }
    let keep = call.args.get("keep").and_then(serde_json::Value::as_u64).and_then(|n| usize::try_from(n).ok());
    let keep = keep.unwrap_or(KEEP);
    match (&deposit, into.parent()) {
        // Older backups may be better than this one.
        _ if doubt.is_some() => {}
        (Some(deposit), _) => {
            if let Err(what) = deposit.retain(call.host, keep, call.resumes).await {
                let text = format!("{}: older backups in the store could not be removed: {what}", call.host);
                (call.say)(Kind::Warning { text })?;
            }
        }
        (None, Some(cluster)) => retain(cluster, call.host, keep)?,
        (None, None) => {}
    }
    result.insert("sha256".into(), json!(manifest.sha256));
    result.insert("size".into(), json!(manifest.size));
    let host = call.host.to_owned();
    let proof = manifest.words();
    result.insert("proof".into(), json!(proof));
    (call.say)(Kind::BackupTaken { host, path: shown, size: manifest.size, proof })?;
    Ok(Outcome { changed: true, result, ..Outcome::default() })
}

/// Returns the folder of all backups on the control machine: `dest`, or by default `backups` beside the runs.
fn folder(call: &Call<'_>) -> Result<PathBuf, Failure> {
    if let Some(dest) = call.text("dest") {
        return Ok(PathBuf::from(dest));
    }
    let state = call.run_dir.parent().and_then(Path::parent);
    state.map(|state| state.join("backups")).ok_or_else(|| Failure::new(Fault::Bug, "the run has no state folder"))
}

/// Checks that there is room for the copies, the archive and the data unpacked for verification: never more than three of them at a time, each at
/// most as large as the data. `before` is the number of bytes that will be taken by then.
pub(super) async fn room(probe: &Probe, size: u64, before: u64) -> Result<(), Failure> {
    let space = room::at(probe, &scratch::folder("x")).await?;
    let needed = size.saturating_mul(3).saturating_add(64 << 20).saturating_add(before);
    if space.free >= needed {
        return Ok(());
    }
    let free = space.free >> 20;
    let needed = needed >> 20;
    Err(refused(
        probe.name(),
        format!("{} has {free} MiB free, but backing up {} MiB of data needs {needed} MiB", space.mount, size >> 20),
    ))
}

/// `$1` etcdctl, `$2` data directory, `$3` scratch folder, `$4` log directory.
///
/// `etcdctl backup` omits the open log segment of a running member, because that segment is locked (seen with 2.0.5: a young cluster's backup was
/// empty). So the script first copies the snapshots and the log, and the tool reads the copy. That is safe for 2.x, which has no database file: the
/// log only grows. If the copy ends in the middle of a record that was being written, the tool of 2.0.5 says "unexpected EOF" (tried 2026-12-20, its
/// log cut by 1 to 400 bytes), and the script copies the log again: up to five times, a second apart, while one write takes milliseconds.
/// Verification shows whether the copy is complete.
const COPY: &str = r#"
umask 077
etcdctl=$1 data=$2 scratch=$3 wal=$4
live=$scratch/live/member copy=$scratch/copy
copies=0
while :; do
    rm -rf "$scratch/live" "$copy" && mkdir -p "$live/snap" "$live/wal" || exit 1
    cp -p --sparse=always "$data"/member/snap/*.snap "$live/snap/" 2>/dev/null
    cp -p --sparse=always "$wal"/*.wal "$live/wal/" || exit 1
    # Early tools (2.0.5 seen) look for snap and wal right below the directory that they are given, later ones below member.
    said=$("$etcdctl" backup --data-dir "$scratch/live" --backup-dir "$copy" 2>&1) && break
    rm -rf "$copy" && mkdir -p "$copy/member" || exit 1
    below=$("$etcdctl" backup --data-dir "$live" --backup-dir "$copy/member" 2>&1) && break
    copies=$((copies + 1))
    case $copies:$said$below in
    [1-4]:*"unexpected EOF"*) sleep 1 ;;
    *) echo "$below; before: $said" >&2; exit 1 ;;
    esac
done
[ -n "$(ls "$copy/member/wal" 2>/dev/null)" ] || { echo "etcdctl said nothing, but there is no log in the copy" >&2; exit 1; }
rm -rf "$scratch/live"
chown -R --reference="$data" "$copy" && chmod --reference="$data" "$copy" || exit 1
tar -C "$scratch" --numeric-owner -cf "$scratch/copy.tar" copy && sync "$scratch/copy.tar" && rm -rf "$copy" || exit 1
sha256sum <"$scratch/copy.tar" | cut -d' ' -f1
"#;

/// `$1` folder of the scratch copies, `$2` a run that is over or whose call was lost, `$3` the unit in which that run opened a backup. Removes
/// everything that the unit was started for, including its further attempts.
const LEFT: &str = r#"
systemctl stop "$3" "$3-*" 2>/dev/null
rm -rf -- "$1/$2" "$1/$2"-*
"#;

/// `$1` folder of the scratch copies. Removes copies left by killed runs after a day: no backup takes longer, and a run from another control machine
/// may still be using a newer copy.
const SWEEP: &str = r#"exec find "$1" -mindepth 1 -maxdepth 1 -type d -mmin +1440 -exec rm -rf -- {} +"#;

/// The backup of one member, from the copy on its host to the complete folder on the control machine.
struct BackupJob<'j> {
    call: &'j Call<'j>,
    change: &'j Change,
    facts: &'j Facts,
    view: &'j MemberView,
    /// The folder on the host in which the copy is made.
    scratch: &'j RemotePath,
    /// The size of the member's data in bytes.
    data_size: u64,
}

/// A verified copy that has arrived on the control machine.
struct VerifiedCopy {
    copy: Copy,
    size: u64,
    proof: proof::Proof,
    v2: Option<v2_backup::V2Part>,
}

impl BackupJob<'_> {
    /// Takes the backup, and returns its manifest and its folder.
    async fn take(&self, path: &Path) -> Result<(Manifest, PathBuf), Failure> {
        self.remove_leftovers().await?;
        self.prepare_scratch().await?;
        let partial = path.with_file_name(format!("{}.partial", self.call.host));
        // While this lock is held, no other run treats the folder as abandoned.
        let _written = being_written(&partial).map_err(|error| disk(&partial, &error))?;
        let text = format!("copying and verifying {} MiB of data", self.data_size >> 20);
        let verified = with_signs_of_life(self.call, "backup", text, Box::pin(self.copy_and_verify(&partial))).await?;
        let manifest = self.describe(verified).await?;
        let path = complete(&partial, path, &manifest).map_err(|e| disk(&partial, &e))?;
        Ok((manifest, path))
    }

    /// Removes the copies of the run that this one resumes, and of a lost call: no process comes back for them.
    async fn remove_leftovers(&self) -> Result<(), Failure> {
        let Self { call, change, .. } = *self;
        let lost = (call.attempt > 1).then_some(call.run);
        for run in call.resumes.into_iter().chain(lost) {
            let ran = change
                .script("remove what was left of a backup", LEFT, &[scratch::FOLDER, run, &scratch::unit(run)], None)
                .await?;
            if !ran.success() {
                return Err(Failure::on(
                    Fault::Failed,
                    call.host,
                    format!("cannot remove the remains of a backup: {}", ran.words()),
                ));
            }
        }
        Ok(())
    }

    /// Creates an empty scratch folder, and removes old ones.
    async fn prepare_scratch(&self) -> Result<(), Failure> {
        let Self { call, change, scratch, .. } = *self;
        let private = Attributes { mode: Some(0o700), ..Attributes::default() };
        change.mkdir(&scratch.parent(), &private, true).await?;
        // Left by a run that was killed; it can only belong to this run if this run is being retried.
        change.remove(scratch, true).await?;
        change.mkdir(scratch, &private, false).await?;
        let swept = change.script("remove old scratch copies", SWEEP, &[scratch::FOLDER], None).await?;
        if !swept.success() {
            (call.say)(Kind::Warning {
                text: format!(
                    "{}: cannot remove old scratch copies in {}: {}",
                    call.host,
                    scratch::FOLDER,
                    swept.words()
                ),
            })?;
        }
        Ok(())
    }

    /// Copies the data, transfers the copy to the folder `partial`, and verifies it on the host.
    async fn copy_and_verify(&self, partial: &Path) -> Result<VerifiedCopy, Failure> {
        let Self { call, change, facts, view, scratch, data_size } = *self;
        // An old disk still delivers 5 MiB/s under etcd's load; the backup makes three passes over the data.
        let deadline = Duration::from_secs(120 + 3 * data_size / (5 << 20));
        match etcd_rules::api(&view.version) {
            Api::V2 => {
                let live = proof::count(&facts.client, &facts.host(), deadline).await?;
                let copy = self.copy_by_tool(deadline).await?;
                let size = carry_off(&call.probe, &copy, partial).await?;
                let proof = proof::open(call, change, facts, &copy.path, scratch, live, deadline).await?;
                Ok(VerifiedCopy { copy, size, proof, v2: None })
            }
            Api::V3 { .. } => {
                let snapshot = snapshot::save(call, change, facts, view, scratch, deadline).await?;
                let size = carry_off(&call.probe, &snapshot.copy, partial).await?;
                let snapshot = snapshot.arrived(partial);
                let v2 = v2_backup::save(call, facts, view, partial).await?;
                let proof = snapshot.prove(call, change, facts, scratch, deadline).await?;
                Ok(VerifiedCopy { copy: snapshot.copy, size, proof, v2 })
            }
        }
    }

    /// Runs `etcdctl backup` on a copy of the log, for releases that keep their data in the v2 store.
    async fn copy_by_tool(&self, deadline: Duration) -> Result<Copy, Failure> {
        let Self { call, change, facts, view, scratch, .. } = *self;
        let version = &view.version.server;
        let etcdctl = tool::of(call, change, &facts.program, &facts.machine, "etcdctl", version, scratch).await?;
        let wal = facts.data.wal_dir.as_str();
        let argv = ["/bin/sh", "-c", COPY, "quorate", etcdctl.as_str(), facts.data.dir.as_str(), scratch.as_str(), wal];
        let options = RunOptions { deadline: Some(deadline), ..RunOptions::default() };
        let ran = change.run(&argv, options).await?;
        if !ran.success() {
            return Err(Failure::on(Fault::Failed, call.host, format!("etcdctl backup: {}", ran.words())));
        }
        let sha256 = String::from_utf8_lossy(&ran.stdout).trim().to_owned();
        Ok(Copy { path: scratch.join("copy.tar"), file: "copy.tar", sha256, made_by: "etcdctl backup" })
    }

    /// Returns the manifest of a copy.
    async fn describe(&self, verified: VerifiedCopy) -> Result<Manifest, Failure> {
        let Self { call, facts, view, .. } = *self;
        let VerifiedCopy { copy, size, proof, v2 } = verified;
        let stat = call.probe.stat(&facts.data.dir, true).await?;
        Ok(Manifest {
            run: call.run.to_owned(),
            taken: jiff::Timestamp::now(),
            host: call.host.to_owned(),
            member: view.name.clone(),
            member_id: format!("{:x}", view.id),
            cluster_id: format!("{:x}", view.cluster),
            version: view.version.server.to_string(),
            kind: format!(
                "{} of the running member: restores a dead cluster with etcd_restore; never use it for one member of a \
                 running cluster",
                copy.made_by
            ),
            file: copy.file.to_owned(),
            size,
            sha256: copy.sha256,
            owner: stat.as_ref().map(|s| format!("{}:{}", s.owner, s.group)).unwrap_or_default(),
            mode: stat.map(|s| format!("{:04o}", s.mode)).unwrap_or_default(),
            proof,
            v2,
        })
    }
}

/// Reports now and then what the work is doing.
async fn with_signs_of_life<T>(
    call: &Call<'_>,
    act: &str,
    text: String,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    let mut work = std::pin::pin!(work);
    loop {
        if let Ok(done) = tokio::time::timeout(SIGN_OF_LIFE, &mut work).await {
            return done;
        }
        let host = call.host.to_owned();
        let act = act.to_owned();
        let text = text.clone();
        (call.say)(Kind::Progress { host, act, text, done: None, total: None })?;
    }
}

fn disk(path: &Path, error: &std::io::Error) -> Failure {
    Failure::new(Fault::Disk, format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_folder_on_the_host_is_a_path() {
        assert_eq!(scratch::folder("01X").as_str(), "/var/lib/quorate/backups/01X");
    }

    /// A log whose last record is being written while it is copied; the tool looks directly below its directory, like that of 2.0.5.
    #[test]
    fn a_log_copied_during_a_write_is_copied_again() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name).to_str().unwrap().to_owned();
        std::fs::create_dir_all(path("data/member/wal")).unwrap();
        std::fs::write(path("data/member/wal/0.wal"), "whole, to").unwrap();
        let tool = format!(
            "[ -d \"$3/wal\" ] || {{ echo no such file; exit 1; }}\n\
             grep -q torn \"$3/wal/0.wal\" || {{ printf rn >>{}; echo unexpected EOF; exit 1; }}\n\
             mkdir -p \"$5\"; cp -r \"$3/wal\" \"$5/\"\n",
            path("data/member/wal/0.wal")
        );
        std::fs::write(path("etcdctl"), format!("#!/bin/sh\n{tool}")).unwrap();
        let run = "chmod 755 \"$1\"; exec /bin/sh -c \"$0\" quorate \"$@\"";
        let ran = std::process::Command::new("/bin/sh")
            .args(["-c", run, COPY, &path("etcdctl"), &path("data"), &path("scratch"), &path("data/member/wal")])
            .output()
            .unwrap();
        assert!(ran.status.success(), "{}", String::from_utf8_lossy(&ran.stderr));
        let copied = std::process::Command::new("tar")
            .args(["-xOf", &path("scratch/copy.tar"), "copy/member/wal/0.wal"])
            .output()
            .unwrap();
        assert_eq!(copied.stdout, b"whole, torn");
    }

    /// No backup of a run replaces another one, and none is deleted for a backup of a member that is cut off or may be damaged.
    #[test]
    fn an_incomplete_backup_does_not_delete_older_ones() {
        let sound = MemberView::sample(1);
        let alarms = |body: &str| etcd_rules::alarms(200, body.as_bytes()).unwrap();
        let no_space = alarms(r#"{"header":{},"alarms":[{"memberID":"1","alarm":"NOSPACE"}]}"#);
        let corrupt = alarms(r#"{"header":{},"alarms":[{"memberID":"1","alarm":"CORRUPT"}]}"#);
        assert_eq!([doubt(&sound), doubt(&MemberView { alarms: no_space, ..sound.clone() })], [None, None]);
        assert!(doubt(&MemberView { alarms: corrupt, ..sound.clone() }).unwrap().contains("CORRUPT"));
        assert!(doubt(&MemberView { read: Err("no leader".to_owned()), ..sound }).unwrap().contains("no leader"));
    }
}
