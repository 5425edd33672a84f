//! `etcd_restore`: restores a whole cluster from one proven backup, onto members that are all stopped.
//!
//! It never restores onto a living cluster, nor a single member of one: a member that is put back has forgotten what it acknowledged, and writes that
//! the cluster has confirmed are silently lost (etcd v2.3.8 Documentation/admin_guide.md, read 2026-11-24).
//!
//! The first host of the play becomes a cluster of one from the backup. It is first opened on the loopback only, so that no client writes before its
//! keys are counted. The others join it one after the other with empty data. Each host's own unit and its files stay as they are: the additional
//! settings of a first start go to a transient unit, which is gone before the host's own unit is started.
//!
//! From 3.0 on, every member is created from the same snapshot, and all start together.

mod archive;
mod data;
mod first;
mod join;
mod lacking;
mod revisions;
mod snapshot;
mod start;
mod stopped;
mod v2;

use std::time::Duration;

use archive::Backup;
use serde::{Deserialize, Serialize};
use serde_json::{Map, json};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::etcd::host::failures::{followed_by, quoted};
use crate::events::{Cause, Fault, Kind};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::backup::store;
use super::{LOCK, RELEASES, UNIT};

const BACKUP: Argument = Argument::new(
    "backup",
    Shape::Path,
    "on the control machine or, as `s3://BUCKET/PATH`, in an S3-compatible store: the folder of one host's backup (manifest.json, and copy.tar or \
     snapshot.db), or a file of `etcdctl snapshot save`",
)
.required();
const CONFIRM: Argument = Argument::new(
    "confirm",
    Shape::Text,
    "the ID of the cluster that the backup replaces, from the manifest, or the SHA-256 of the file; nothing is restored without it",
);

/// The table of the check that contacts no host.
pub(crate) const BACKUP_CHECK: Row = Row {
    arguments: &[BACKUP, CONFIRM],
    returns: &[("manifest", "the backup's content, and when and how it was taken and verified")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    preflight_local: Some(|args, _| store::on_paper(args, "backup")),
    module: Some(&BackupCheck),
    ..crate::etcd::row(
        "etcd_backup_check",
        "verifies a backup's manifest and checksum on the control machine, and that its restore is confirmed",
    )
};

/// The module's table.
pub(crate) const ROW: Row = Row {
    lock: Some(LOCK),
    arguments: &[
        BACKUP,
        CONFIRM,
        UNIT,
        RELEASES,
        Argument::new(
            "phase",
            Shape::Text,
            "`check` changes nothing; `restore` restores the play's hosts in order, one at a time",
        )
        .choices(&["check", "restore"])
        .default("restore"),
    ],
    returns: &[
        (
            "ansible_facts.etcd_restore",
            "`run`, `cluster_id` of the new cluster, `keys` and `index` of the opened backup",
        ),
        ("aside", "where the old data was moved; empty if there was none"),
    ],
    facts: &["etcd_restore"],
    preflight_local: Some(|args, _| store::on_paper(args, "backup")),
    module: Some(&EtcdRestore),
    ..crate::etcd::no_time_limit(
        "etcd_restore",
        "restores a dead cluster from one verified backup, onto members that are all stopped",
    )
};

/// What the first member's restore leaves for the members that join, as a fact of every restored host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Restored {
    run: String,
    /// In hex.
    cluster_id: String,
    keys: u64,
    index: u64,
    /// The initial cluster that all members restored from a snapshot are created with; empty for one from 2.x, whose members join one after the
    /// other.
    #[serde(default)]
    initial_cluster: String,
    /// How far the revisions were raised above those of the snapshot.
    #[serde(default)]
    raised: u64,
}

struct BackupCheck;

impl Module for BackupCheck {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let backup = Backup::from_call(&call).await?;
            backup.confirmed(call.text("confirm"))?;
            let mut result = Map::new();
            result.insert("manifest".to_owned(), json!(backup.manifest));
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

struct EtcdRestore;

impl Module for EtcdRestore {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let backup = Backup::from_call(&call).await?;
            backup.confirmed(call.text("confirm"))?;
            let hosts = call.fleet.hosts();
            let before: Vec<String> = hosts.iter().take_while(|host| *host != call.host).cloned().collect();
            if call.text("phase") == Some("check") {
                let found = stopped::whole_cluster(&call, &backup).await.map(drop);
                lacking::with_lacking(&call, &backup, found).await?;
                return Ok(Outcome::default());
            }
            let restore = Restore { call: &call, backup: &backup, last: hosts.last().is_some_and(|h| h == call.host) };
            if restore.backup.is_snapshot() {
                return restore.of_snapshot(&before).await;
            }
            if before.is_empty() { restore.first().await } else { restore.join(&before).await }
        })
    }
}

/// The restore of one host.
struct Restore<'c> {
    call: &'c Call<'c>,
    backup: &'c Backup,
    /// Whether all other hosts are restored.
    last: bool,
}

impl Restore<'_> {
    fn host(&self) -> &str {
        self.call.host
    }

    fn unit(&self) -> &str {
        super::unit_of(self.call)
    }

    /// Returns how long one start may take: 1 MB/s to replay the data or to receive it, a fifth of what an old disk under load gives, and two minutes
    /// for elections.
    fn deadline(&self) -> Duration {
        Duration::from_secs(120 + self.backup.unpacked / 1_000_000)
    }

    fn begins(&self, act: String) -> Result<(), Failure> {
        (self.call.say)(Kind::ActBegins { host: self.host().to_owned(), act })
    }

    fn progress(&self, text: String) -> Result<(), Failure> {
        let host = self.host().to_owned();
        let act = "restore".to_owned();
        (self.call.say)(Kind::Progress { host, act, text, done: None, total: None })
    }

    fn would(&self) -> Outcome {
        Outcome { changed: true, ..Outcome::default() }
    }

    fn done(&self, restored: &Restored, aside: &str) -> Outcome {
        let mut result = Map::new();
        result.insert("ansible_facts".to_owned(), json!({ "etcd_restore": restored }));
        result.insert("aside".to_owned(), json!(aside));
        Outcome { changed: true, result, ..Outcome::default() }
    }

    /// Returns a failure after which the host's etcd does not run, with what to do about it.
    fn fell(&self, failure: Failure, aside: &str) -> Failure {
        let old = if aside.is_empty() { String::new() } else { format!("its old data is in {aside}; ") };
        let host = self.host();
        let failure = failure.amended(|cause| {
            if cause.host.as_deref() != Some(host) {
                *cause = Cause { host: Some(host.to_owned()), ..quoted("", cause) };
            }
        });
        let stop = stopped::stop_command("etcd", self.unit());
        followed_by(
            failure,
            &format!("{old}to retry, stop etcd on all hosts and run the playbook again\nto stop it: `{stop}`"),
        )
    }
}

fn failed(host: &str, what: impl std::fmt::Display) -> Failure {
    Failure::on(Fault::Failed, host, what.to_string())
}
