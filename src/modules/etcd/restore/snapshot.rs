//! Restores a cluster of 3.x from a snapshot: every member is created from the same file, with its own name and address, and all start together as a
//! new cluster (etcd Documentation/op-guide/recovery.md, read 2026-11-24).

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::etcd::host::facts::Facts;
use crate::etcd::host::tool;
use crate::etcd_rules::{KeyCount, MemberView};
use crate::events::Fault;
use crate::remote::{Change, RemotePath, RunOptions};
use crate::{Failure, Outcome};

use super::revisions::begins_at;
use super::stopped::{self, Stopped};
use super::{Restore, Restored, failed, refused};

const PAUSE: Duration = Duration::from_millis(200);

/// `$1` is the tool, `$2` the snapshot, `$3` the data directory, `$4` the name, `$5` the initial cluster, `$6` the token, `$7` the peer URLs, `$8`
/// the log's directory or empty, `$9` how far the revisions are raised.
///
/// The tool needs a directory that does not exist yet, and the data directory may be a mount point: so it writes beside `member`, and the result is
/// then renamed. The owner is the directory's.
const MAKE: &str = r#"
umask 077
tool=$1 file=$2 dir=$3 name=$4 cluster=$5 token=$6 urls=$7 log=$8 raised=$9
made=$dir/quorate-restore
rm -rf -- "$made"
set --
[ "$raised" = 0 ] || set -- --bump-revision "$raised" --mark-compacted
ETCDCTL_API=3 "$tool" snapshot restore "$file" --data-dir "$made" --name "$name" --initial-cluster "$cluster" \
    --initial-cluster-token "$token" --initial-advertise-peer-urls "$urls" "$@" >&2 || exit 1
rmdir -- "$dir/member" && mv -T -- "$made/member" "$dir/member" && rmdir -- "$made" || exit 1
chown -R --reference="$dir" "$dir/member" && chmod 0700 "$dir/member" || exit 1
# A log is the same wherever it lies, and early tools have no option for it (3.0.17 seen).
if [ -n "$log" ]; then mv -t "$log" -- "$dir"/member/wal/* && rmdir -- "$dir/member/wal" && sync -f "$log" || exit 1; fi
sync -f "$dir/member"
"#;

impl Restore<'_> {
    /// Creates this host's member from the snapshot and starts it; after the last host, waits until the whole cluster serves.
    pub(super) async fn of_snapshot(&self, before: &[String]) -> Result<Outcome, Failure> {
        let (stopped, cluster, raised) = if before.is_empty() {
            let mut all = stopped::whole_cluster(self.call, self.backup).await?;
            let cluster = initial_cluster(&all);
            let raised = self.raise(&all).await?;
            let none = || refused(self.host(), "it is not a host of the play");
            (all.remove(self.host()).ok_or_else(none)?, cluster, raised)
        } else {
            let stopped = Stopped::gather(self.call.fleet, &self.call.probe, self.unit()).await?;
            // In a check run no host has been restored before.
            let restored = self.call.change.as_ref().map(|_| self.restored(before)).transpose()?;
            let (cluster, raised) = restored.map(|first| (first.initial_cluster, first.raised)).unwrap_or_default();
            (stopped, cluster, raised)
        };
        self.room(&stopped, true).await?;
        let Some(change) = self.call.change.clone() else { return Ok(self.would()) };
        let file = self.carry(&change).await?;
        let tool = self.tool(&change, &stopped, &file.parent()).await?;
        self.begins(format!("move {} aside, create {} from the snapshot", stopped.data_dir, stopped.flags.name()))?;
        let aside = self.aside(&change, &stopped).await?;
        let made = self.make(&change, &stopped, &tool, &file, &cluster, raised).await;
        made.map_err(|failure| self.fell(failure, &aside))?;
        let run = self.call.run.to_owned();
        let proof = &self.backup.manifest.proof;
        let mut restored = Restored {
            run,
            cluster_id: String::new(),
            keys: proof.keys,
            index: proof.index,
            initial_cluster: cluster,
            raised,
        };
        if self.last {
            let hosts = self.call.fleet.hosts();
            let view = self.all_serve(&hosts, raised).await.map_err(|failure| self.fell(failure, &aside))?;
            restored.cluster_id = format!("{:x}", view.cluster);
            self.v2_keys().await.map_err(|failure| self.fell(failure, &aside))?;
            self.tell_clients(raised)?;
        }
        Ok(self.done(&restored, &aside))
    }

    /// Returns the tool that restores the snapshot, from exactly the release that will run: each minor has its own format.
    async fn tool(&self, change: &Change, stopped: &Stopped, scratch: &RemotePath) -> Result<RemotePath, Failure> {
        let version = &stopped.version;
        let name = tool::of_snapshots(version);
        let machine = self.call.probe.run(&["uname", "-m"]).await?;
        let machine = String::from_utf8_lossy(&machine.stdout).trim().to_owned();
        tool::of(self.call, change, &stopped.program, &machine, name, version, scratch).await
    }

    async fn make(
        &self,
        change: &Change,
        stopped: &Stopped,
        tool: &RemotePath,
        file: &RemotePath,
        cluster: &str,
        raised: u64,
    ) -> Result<(), Failure> {
        let token = format!("quorate-{}", self.call.run);
        let dir = stopped.data_dir.as_str();
        let name = stopped.flags.name();
        let urls = stopped.peer_urls().join(",");
        let log = stopped.log.as_ref().map_or("", |(log, _)| log.as_str());
        let raised = raised.to_string();
        let args = [tool.as_str(), file.as_str(), dir, name, cluster, &token, &urls, log, &raised];
        let options = RunOptions { deadline: Some(self.deadline()), ..RunOptions::default() };
        let ran = change.script_with("make a member of the snapshot", MAKE, &args, options).await?;
        if !ran.success() {
            return Err(failed(self.host(), format!("create a member from the snapshot: {}", ran.words())));
        }
        change.remove(&file.parent(), true).await?;
        self.own_start(change, stopped).await
    }

    /// Waits until every member serves in one cluster of all hosts, and checks that each has the keys of the snapshot.
    async fn all_serve(&self, hosts: &[String], raised: u64) -> Result<MemberView, Failure> {
        let begun = Instant::now();
        let mut said = String::new();
        loop {
            let why = match self.served(hosts, raised).await {
                Ok(view) => return Ok(view),
                Err(failure) if failure.fault != Fault::Refused => return Err(failure),
                Err(failure) => failure.msg,
            };
            if begun.elapsed() >= self.deadline() {
                let waited = self.deadline().as_secs();
                return Err(failed(self.host(), format!("the cluster did not serve within {waited} s: {why}")));
            }
            if why != said {
                said.clone_from(&why);
                self.progress(why)?;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    async fn served(&self, hosts: &[String], raised: u64) -> Result<MemberView, Failure> {
        let mut first: Option<MemberView> = None;
        let mut all = Vec::new();
        for host in hosts {
            let facts = Facts::gather(self.call.fleet, &self.call.fleet.probe(host).await?, self.unit()).await?;
            let view = facts.view().await?;
            if let Err(reason) = &view.read {
                return Err(refused(host, format!("reads through raft fail: {reason}")));
            }
            if view.members.len() != hosts.len() || view.members.iter().any(|member| member.name.is_empty()) {
                let what = format!("it knows {} members of {}", view.members.len(), hosts.len());
                return Err(refused(host, what));
            }
            if first.as_ref().is_some_and(|first| first.cluster != view.cluster) {
                return Err(failed(host, "it belongs to a different cluster than the other members"));
            }
            first.get_or_insert(view);
            all.push((host, facts));
        }
        let proof = &self.backup.manifest.proof;
        let revision = begins_at(proof.index, self.backup.last_entry, raised);
        for (host, facts) in all {
            let counted = facts.client.keys_at(revision).await.map_err(|error| refused(host, error))?;
            if counted != Some(KeyCount(proof.keys)) {
                let found = counted.map_or_else(|| "none, it was compacted away".to_owned(), |keys| keys.0.to_string());
                let what = format!(
                    "the restored data does not match the verified backup\nexpected {} keys at revision {revision}\nfound    {found}",
                    proof.keys
                );
                return Err(failed(host, what));
            }
        }
        first.ok_or_else(|| refused(self.host(), "there is no host"))
    }
}

/// Returns all members with their peer URLs, in the form that each member needs.
fn initial_cluster(all: &BTreeMap<String, Stopped>) -> String {
    let pairs = all.values().flat_map(|stopped| {
        let name = stopped.flags.name().to_owned();
        stopped.peer_urls().into_iter().map(move |url| format!("{name}={url}"))
    });
    pairs.collect::<Vec<_>>().join(",")
}
