//! A snapshot of the v3 store: saved from the running member, verified by its checksum, restored to a scratch path, and its keys compared with those
//! of the live store at exactly the snapshot's revision.

use std::path::Path;
use std::time::Duration;

use semver::Version;
use serde::Deserialize;

use crate::etcd::client::Client;
use crate::etcd::cluster::key_hash::{self, Endpoint, Told};
use crate::etcd::host::facts::Facts;
use crate::etcd::host::tool;
use crate::etcd::release::scratch::{self, Copy};
use crate::etcd_rules::{KeyCount, KeyHash, MemberView, since, unsupported_arch};
use crate::events::Fault;
use crate::remote::{Change, RemotePath, RunOptions};
use crate::{Call, Failure};

use super::database::Database;
use super::proof::{self, HashKv, Proof};

/// The file's name, on the host and on the control machine.
pub(crate) const FILE: &str = "snapshot.db";

/// `$1` is etcdctl, `$2` the file, `$3` the endpoint, `$4` to `$6` the authority, certificate and key, or empty. Prints the SHA-256 of the file.
///
/// The member sends the SHA-256 of everything before as the last 32 bytes; the database itself consists of whole pages (etcd
/// etcdserver/api/v3rpc/maintenance.go and clientv3/snapshot, read 2026-11-24).
const SAVE: &str = concat!(
    include_str!("../../../hosts/remote/sum.sh"),
    r#"
umask 077
tool=$1 file=$2 endpoint=$3 ca=$4 cert=$5 key=$6
set -- --endpoints="$endpoint"
case $ca in -) set -- "$@" --insecure-transport=false --insecure-skip-tls-verify ;; ?*) set -- "$@" --cacert="$ca" ;; esac
[ -z "$cert" ] || set -- "$@" --cert="$cert" --key="$key"
ETCDCTL_API=3 "$tool" "$@" snapshot save "$file" >&2 || exit 1
size=$(stat -c %s "$file") || exit 1
[ $((size % 512)) = 32 ] || { echo "the snapshot has $size bytes: there is no checksum at its end" >&2; exit 1; }
end=$(tail -c 32 "$file" | od -An -v -tx1 | tr -d ' \n')
sum=$(head -c $((size - 32)) "$file" | sha256 "$size" | cut -d' ' -f1)
[ "$sum" = "$end" ] || { echo "the snapshot is not whole: its checksum is $end, its content has $sum" >&2; exit 1; }
sync "$file"
sha256 "$size" <"$file" | cut -d' ' -f1
"#
);

/// `$1` is the tool, `$2` the file. Prints JSON with the file's revision.
const STATUS: &str = r#"ETCDCTL_API=3 exec "$1" snapshot status "$2" -w json"#;

/// `$1` is the file, `$2` the folder to restore into, `$3` the tool, `$4` the program, `$5` the user, `$6` the unit, `$7` the client port, `$8` the
/// peer port, `$9` seconds, `${10}` the machine where releases need it named, or empty. The unit has its own time limit, so it also ends if no run
/// comes back for it; and if memory is short, the kernel ends it, and never the member beside it (proc_pid_oom_score_adj(5)). It elects itself after its election
/// timeout, as in `proof.rs`.
const OPEN: &str = r#"
umask 077
file=$1 folder=$2 tool=$3 program=$4 user=$5 unit=$6 client=http://127.0.0.1:$7 peer=http://127.0.0.1:$8 seconds=$9 arch=${10}
mkdir "$folder" || exit 1
ETCDCTL_API=3 "$tool" snapshot restore "$file" --data-dir "$folder/data" --name quorate-proof \
    --initial-cluster "quorate-proof=$peer" --initial-advertise-peer-urls "$peer" >&2 || exit 1
set --
if [ -n "$user" ]; then
    chown -R "$user" "$folder" && chmod 711 "$folder/.." "$folder/../.." "$folder/../../.." "$folder" || exit 1
    set -- "--property=User=$user"
fi
[ -z "$arch" ] || set -- "$@" "--setenv=ETCD_UNSUPPORTED_ARCH=$arch"
exec systemd-run --unit="$unit" --property=RuntimeMaxSec="$seconds" --property=Restart=no \
    --property=Nice=19 --property=OOMScoreAdjust=1000 "$@" \
    "$program" --name quorate-proof --data-dir "$folder/data" --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "quorate-proof=$peer" \
    --heartbeat-interval 10 --election-timeout 100
"#;

/// A snapshot on the host.
pub(crate) struct Snapshot {
    pub(crate) copy: Copy,
    version: Version,
    /// The store's revision in the snapshot.
    revision: u64,
    /// The revision of the live member just before.
    live: u64,
    /// The tool that restores the snapshot.
    tool: RemotePath,
    /// The tool that queries members.
    etcdctl: RemotePath,
}

#[derive(Deserialize)]
struct Status {
    revision: u64,
}

/// Saves a snapshot of the member into the scratch folder.
///
/// # Errors
/// When there is no tool for it, the member does not send a snapshot, or the snapshot is incomplete.
pub(crate) async fn save(
    call: &Call<'_>,
    change: &Change,
    facts: &Facts,
    view: &MemberView,
    scratch: &RemotePath,
    deadline: Duration,
) -> Result<Snapshot, Failure> {
    let version = view.version.server.clone();
    let etcdctl = tool::of(call, change, &facts.program, &facts.machine, "etcdctl", &version, scratch).await?;
    let tool = match tool::of_snapshots(&version) {
        "etcdctl" => etcdctl.clone(),
        other => tool::of(call, change, &facts.program, &facts.machine, other, &version, scratch).await?,
    };
    let file = scratch.join(FILE);
    let endpoint = facts.tool_url();
    let (ca, cert, key) = facts.tool_tls();
    let text = |path: Option<&str>| path.filter(|_| endpoint.starts_with("https:")).unwrap_or_default().to_owned();
    let ca = text(ca);
    let cert = text(cert);
    let key = text(key);
    let args = [etcdctl.as_str(), file.as_str(), &endpoint, &ca, &cert, &key];
    let options = RunOptions { deadline: Some(deadline), ..RunOptions::default() };
    let login = facts.client.login().for_etcdctl().filter(|_| facts.client.has_auth());
    let saving = login.as_ref().map_or_else(|| change.clone(), |login| change.with_variable("ETCDCTL_USER", login));
    let ran = saving.script_with("save a snapshot", SAVE, &args, options).await?;
    if !ran.success() {
        let mut text = format!("save a snapshot: {}{}", ran.words(), facts.tool_words());
        if text.contains("user not found") && since::COMMON_NAME_WINS.holds(&version) {
            text.push_str(
                "\n3.2 uses the common name of the member's certificate as the user, whatever password is given\n\
                 add a user of that name with the role root, and remove it again on 3.3",
            );
        }
        return Err(Failure::on(Fault::Failed, call.host, text));
    }
    let sha256 = String::from_utf8_lossy(&ran.stdout).trim().to_owned();
    let status = change.script("read the snapshot", STATUS, &[tool.as_str(), file.as_str()], None).await?;
    let read: Option<Status> = serde_json::from_slice(&status.stdout).ok().filter(|_| status.success());
    let Some(Status { revision }) = read else {
        return Err(Failure::on(Fault::Failed, call.host, format!("read the snapshot: {}", status.words())));
    };
    // A store that was never written to is at revision 1, but the tools report 0 (3.5.35 seen in the lab).
    let revision = revision.max(1);
    let live = view.store.as_ref().map_or(0, |store| store.revision);
    let copy = Copy { path: file, file: FILE, sha256, made_by: "etcdctl snapshot save" };
    Ok(Snapshot { copy, version, revision, live, tool, etcdctl })
}

impl Snapshot {
    /// Returns the snapshot with the revision at which a store created from it starts, read from the file that has arrived in the local folder. The
    /// tools report the revision of the last key, which is older if the newest write was a delete that is compacted away.
    pub(crate) fn arrived(self, folder: &Path) -> Self {
        let revision = Database::open(&folder.join(FILE)).and_then(|database| database.revision());
        Self { revision: revision.unwrap_or(self.revision), ..self }
    }

    /// Restores the snapshot into its own folder, opens that with the program that runs, and counts the keys.
    ///
    /// # Errors
    /// When it does not open, or does not contain what the live store had at its revision.
    pub(crate) async fn prove(
        &self,
        call: &Call<'_>,
        change: &Change,
        facts: &Facts,
        scratch: &RemotePath,
        deadline: Duration,
    ) -> Result<Proof, Failure> {
        let unit = scratch::unit(&scratch::name(call));
        let folder = scratch.join("proof");
        let counted = match self.open(change, facts, &folder, &unit, deadline).await {
            Ok((client, url)) => self.counted(&client, &url, change, &format!("{unit}.service"), deadline).await,
            Err(failure) => Err(failure),
        };
        let closed = proof::close(change, &unit, &folder).await;
        let (found, hash) = counted?;
        closed?;
        let live = self.live_count(call, facts).await?;
        let hash_kv = match hash {
            Some(hash) => Some(self.compared(call, facts, hash).await?),
            None => None,
        };
        let KeyCount(keys) = found;
        let host = call.host;
        let revision = self.revision;
        if revision < self.live {
            let text = format!("the snapshot is at revision {revision}, but the member was already at {}", self.live);
            return Err(Failure::on(Fault::Failed, host, text));
        }
        if let Some(KeyCount(live)) = live
            && live != keys
        {
            let text = format!(
                "the snapshot does not match the member's data\nlive: {live} keys at revision {revision}; in the snapshot: {keys}"
            );
            return Err(Failure::on(Fault::Failed, host, text));
        }
        let live_keys = live.map(|KeyCount(live)| live);
        let opened_by = self.version.to_string();
        Ok(Proof { opened_by, keys, live_keys, index: revision, live_index: self.live, hash_kv })
    }

    /// Returns the number of keys in the opened copy, and their hash if its version reports one.
    async fn counted(
        &self,
        client: &Client,
        url: &str,
        change: &Change,
        unit: &str,
        deadline: Duration,
    ) -> Result<(KeyCount, Option<KeyHash>), Failure> {
        let keys = self.count(client, change, unit, deadline).await?;
        let endpoint = Endpoint {
            probe: change.probe(),
            tool: self.etcdctl.clone(),
            url: url.to_owned(),
            tls: (None, None, None),
        };
        let told = key_hash::of(client, endpoint, &self.version, self.revision).await;
        match told.map_err(|error| Failure::on(Fault::Failed, change.name(), format!("the copy's hash: {error}")))? {
            Told::Hash(hash) => Ok((keys, Some(hash))),
            Told::NotNow | Told::Unknown(_) => Ok((keys, None)),
        }
    }

    /// Compares the copy's hash with that of the live member at the same revision.
    async fn compared(&self, call: &Call<'_>, facts: &Facts, found: KeyHash) -> Result<HashKv, Failure> {
        let host = call.host;
        let revision = self.revision;
        let told = key_hash::of_member_by(facts, &self.etcdctl, &self.version, revision).await;
        let told = told.map_err(|error| Failure::on(Fault::Failed, host, format!("hash of its keys: {error}")))?;
        let live_same = match told {
            // Stores that were compacted differently have different hashes.
            Told::Hash(live) if live.compacted == found.compacted => Some(live.hash == found.hash),
            Told::Hash(_) | Told::NotNow | Told::Unknown(_) => None,
        };
        if let (Told::Hash(live), Some(false)) = (&told, live_same) {
            let text = format!(
                "the snapshot does not match the member's data: their hashes at revision {revision} differ\nlive: {:08x}; in the snapshot: {:08x}",
                live.hash, found.hash
            );
            return Err(Failure::on(Fault::Failed, host, text));
        }
        Ok(HashKv { revision, hash: found.hash, compact_revision: found.compacted, live_same })
    }

    async fn open(
        &self,
        change: &Change,
        facts: &Facts,
        folder: &RemotePath,
        unit: &str,
        deadline: Duration,
    ) -> Result<(Client, String), Failure> {
        let [client, peer] = proof::free_ports(change).await?;
        let seconds = (deadline.as_secs() * 2).to_string();
        let user = facts.state.user().unwrap_or_default();
        let program = facts.program.as_str();
        let file = self.copy.path.as_str();
        let tool = self.tool.as_str();
        let arch = unsupported_arch(&facts.machine).unwrap_or_default();
        let args = [file, folder.as_str(), tool, program, user, unit, &client, &peer, &seconds, arch];
        let options = RunOptions { deadline: Some(deadline), ..RunOptions::default() };
        let ran = change.script_with("open the snapshot", OPEN, &args, options).await?;
        if !ran.success() {
            return Err(Failure::on(Fault::Failed, &facts.host(), format!("open the snapshot: {}", ran.words())));
        }
        let url = format!("http://127.0.0.1:{client}");
        let client = Client::new(change.probe(), &url, None, facts.client.login().clone())
            .ok_or_else(|| Failure::new(Fault::Bug, format!("`{url}` is not a URL")))?;
        Ok((client, url))
    }

    /// Counts the keys of the opened copy at the snapshot's revision: leases may expire in it in the meantime.
    async fn count(
        &self,
        client: &Client,
        change: &Change,
        unit: &str,
        deadline: Duration,
    ) -> Result<KeyCount, Failure> {
        let version = proof::wait(client, change.probe(), unit, deadline).await?;
        let failed = |what: String| Failure::on(Fault::Failed, change.name(), format!("count keys: {what}"));
        if version.server != self.version {
            return Err(failed(format!("{} opened the snapshot instead of {}", version.server, self.version)));
        }
        match client.keys_at(self.revision).await.map_err(|error| failed(error.to_string()))? {
            Some(keys) => Ok(keys),
            None => Err(failed(format!("the copy does not know its own revision {}", self.revision))),
        }
    }

    /// Counts the keys of the live member at that revision; `None` if it has compacted that revision in the meantime.
    async fn live_count(&self, call: &Call<'_>, facts: &Facts) -> Result<Option<KeyCount>, Failure> {
        let counted = facts.client.keys_at(self.revision).await;
        counted.map_err(|error| Failure::on(Fault::Failed, call.host, format!("count keys: {error}")))
    }
}

#[cfg(test)]
mod tests {
    use super::super::database::tests::compacted_delete;
    use super::*;

    #[test]
    fn a_snapshot_is_compared_at_the_revision_of_its_restored_store() {
        let folder = tempfile::tempdir().unwrap();
        let path = || RemotePath::from_absolute("/x").unwrap();
        let snapshot = |revision| Snapshot {
            copy: Copy { path: path(), file: FILE, sha256: String::new(), made_by: "a test" },
            version: Version::new(3, 4, 23),
            revision,
            live: 7,
            tool: path(),
            etcdctl: path(),
        };
        std::fs::write(folder.path().join(FILE), compacted_delete()).unwrap();
        // `snapshot status` reports 5.
        assert_eq!(snapshot(5).arrived(folder.path()).revision, 7);
        std::fs::write(folder.path().join(FILE), "of a format to come").unwrap();
        assert_eq!(snapshot(5).arrived(folder.path()).revision, 5);
    }
}
