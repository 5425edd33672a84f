//! Proves a backup: restores it to a scratch path, opens it with a temporary etcd, and compares its keys with the live member's.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use crate::etcd::client::Client;
use crate::etcd::host::facts::Facts;
use crate::etcd::release::scratch;
use crate::etcd_rules::{VersionAnswer, unsupported_arch};
use crate::events::Fault;
use crate::remote::{Change, Probe, RemotePath};
use crate::{Call, Failure};

/// How a backup was proven.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Proof {
    /// The etcd version that opened the backup.
    pub(crate) opened_by: String,
    /// The number of keys in the backup.
    pub(crate) keys: u64,
    /// The number of keys of the live member: just before the backup was taken, or at the very revision of a snapshot; `None` if the member had
    /// compacted that revision by the time it was queried.
    pub(crate) live_keys: Option<u64>,
    /// The index of the backup's store, which grows by one with each write.
    pub(crate) index: u64,
    /// The index of the live store just before the backup was taken.
    pub(crate) live_index: u64,
    /// The hash of all keys in it (etcd's HashKV), from 3.3 on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) hash_kv: Option<HashKv>,
}

/// etcd's HashKV of a store, as `etcdctl endpoint hashkv --rev` reports it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct HashKv {
    /// The revision at which it was taken.
    pub(crate) revision: u64,
    /// The hash.
    pub(crate) hash: u64,
    /// The revision up to which the store was compacted; -1 before the first compaction.
    pub(crate) compact_revision: i64,
    /// Whether the live member reported the same hash at that revision; `None` if it could not, or had compacted since.
    pub(crate) live_same: Option<bool>,
}

impl Proof {
    /// Describes the proof for the operator.
    pub(crate) fn words(&self) -> String {
        let Self { opened_by, keys, live_keys, hash_kv, .. } = self;
        let live = match live_keys {
            Some(live) if live == keys => ", as many as the cluster".to_owned(),
            Some(live) => format!(", and the cluster had {live} when the backup started"),
            None => "; the cluster has compacted that revision, so they cannot be compared".to_owned(),
        };
        let same = hash_kv.as_ref().is_some_and(|hash| hash.live_same == Some(true));
        let same = if same { ", with the same hash" } else { "" };
        format!("etcd {opened_by} opened the backup; it has {keys} keys{live}{same}")
    }
}

/// The keys and index of a store at one moment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Count {
    pub(crate) keys: u64,
    pub(crate) index: u64,
}

/// The writes of the temporary etcd itself, which move the index but no key: it removes the other members and publishes its own name and address.
/// Three for a cluster of three in the lab (2.0.5); a cluster of seven has at most two for each member and two more.
const OWN_WRITES: u64 = 16;

/// Counts the keys of a member.
pub(crate) async fn count(client: &Client, host: &str, deadline: Duration) -> Result<Count, Failure> {
    let (keys, index) = client
        .keys(deadline)
        .await
        .map_err(|error| Failure::on(Fault::Failed, host, format!("count keys: {error}")))?;
    Ok(Count { keys: keys.0, index })
}

/// `$1` is the archive, `$2` the folder to unpack into, `$3` the program, `$4` the user, `$5` the unit, `$6` the client port, `$7` the peer port,
/// `$8` seconds, `$9` the machine where releases need it named, or empty. The unit has its own time limit, so it also ends if no run comes back for
/// it; and if memory is short, the kernel ends it, and never the member beside it (proc_pid_oom_score_adj(5)). It is alone, so it elects itself as soon as its
/// election timeout is over: up to two seconds by default.
const OPEN: &str = r#"
umask 077
mkdir "$2" && tar -C "$2" --same-owner -xpf "$1" || exit 1
if [ -n "$4" ]; then chmod 711 "$2/.." "$2/../.." "$2/../../.." "$2" && set -- "$@" "--property=User=$4"; fi
[ -z "$9" ] || set -- "$@" "--setenv=ETCD_UNSUPPORTED_ARCH=$9"
data=$2/copy program=$3 unit=$5 client=http://127.0.0.1:$6 peer=http://127.0.0.1:$7 seconds=$8
shift 9
exec systemd-run --unit="$unit" --property=RuntimeMaxSec="$seconds" --property=Restart=no \
    --property=Nice=19 --property=OOMScoreAdjust=1000 "$@" \
    "$program" -name quorate-proof -data-dir "$data" -force-new-cluster \
    -listen-client-urls "$client" -advertise-client-urls "$client" \
    -listen-peer-urls "$peer" -initial-advertise-peer-urls "$peer" -initial-cluster "quorate-proof=$peer" \
    -heartbeat-interval 10 -election-timeout 100
"#;
/// `$1` is the unit, `$2` the folder. Stops the temporary etcd and removes what it opened. The folders above the run's own stay open for passage, since
/// another run may have a backup open there.
const CLOSE: &str = r#"systemctl stop "$1" 2>/dev/null; systemctl reset-failed "$1" 2>/dev/null; rm -rf -- "$2"; chmod 700 "$(dirname "$2")""#;
/// Prints two loopback ports on which nothing listens, from a range below the ephemeral ones.
const PORTS: &str = r#"
used=$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null); found=0 port=$((20000 + $(od -An -N2 -tu2 /dev/urandom) % 12000))
while [ "$found" -lt 2 ]; do
    case $used in *":$(printf '%04X' "$port") "*) ;; *) echo "$port"; found=$((found + 1)) ;; esac
    port=$((port + 1))
done
"#;

/// Opens the archive with the program that runs, on the host itself, and compares its content with the live store.
pub(crate) async fn open(
    call: &Call<'_>,
    change: &Change,
    facts: &Facts,
    archive: &RemotePath,
    scratch: &RemotePath,
    live: Count,
    deadline: Duration,
) -> Result<Proof, Failure> {
    let unit = scratch::unit(&scratch::name(call));
    let folder = scratch.join("proof");
    let opened = begin(change, facts, archive, &folder, &unit, deadline).await;
    let counted = match opened {
        Ok(client) => wait_and_count(&client, change.probe(), &format!("{unit}.service"), deadline).await,
        Err(failure) => Err(failure),
    };
    let closed = close(change, &unit, &folder).await;
    let (version, found) = counted?;
    closed?;
    let after = count(&facts.client, call.host, deadline).await?;
    compare(call.host, live, found, after)?;
    Ok(Proof {
        opened_by: version,
        keys: found.keys,
        live_keys: Some(live.keys),
        index: found.index,
        live_index: live.index,
        // The v2 store has no such hash.
        hash_kv: None,
    })
}

/// Stops the temporary etcd and removes what it opened.
pub(crate) async fn close(change: &Change, unit: &str, folder: &RemotePath) -> Result<(), Failure> {
    change.script("close the proof", CLOSE, &[unit, folder.as_str()], None).await?;
    Ok(())
}

/// Returns two free ports of the host's loopback.
pub(crate) async fn free_ports(change: &Change) -> Result<[String; 2], Failure> {
    let said = change.script("find free ports", PORTS, &[], None).await?;
    let said = String::from_utf8_lossy(&said.stdout).into_owned();
    let mut ports = said.lines().map(|line| line.trim().to_owned());
    match (ports.next(), ports.next()) {
        (Some(one), Some(other)) => Ok([one, other]),
        _ => Err(Failure::on(Fault::Failed, change.name(), "no free ports on the loopback")),
    }
}

async fn begin(
    change: &Change,
    facts: &Facts,
    archive: &RemotePath,
    folder: &RemotePath,
    unit: &str,
    deadline: Duration,
) -> Result<Client, Failure> {
    let [client, peer] = free_ports(change).await?;
    let seconds = (deadline.as_secs() * 2).to_string();
    let user = facts.state.user().unwrap_or_default();
    let program = facts.program.as_str();
    let arch = unsupported_arch(&facts.machine).unwrap_or_default();
    let args = [archive.as_str(), folder.as_str(), program, user, unit, &client, &peer, &seconds, arch];
    let ran = change.script("open the backup", OPEN, &args, None).await?;
    if !ran.success() {
        return Err(Failure::on(Fault::Failed, &facts.host(), format!("open the backup: {}", ran.words())));
    }
    let url = format!("http://127.0.0.1:{client}");
    Client::new(change.probe(), &url, None, facts.client.login().clone())
        .ok_or_else(|| Failure::new(Fault::Bug, format!("`{url}` is not a URL")))
}

/// `$1` is a unit that has ended; prints why it panicked, otherwise its last line.
const LAST_WORD: &str = r#"
said=$(journalctl -u "$1" -n 100 --no-pager -o cat 2>/dev/null)
printf '%s\n' "$said" | grep -m 1 '^panic: ' || printf '%s\n' "$said" | grep -v '^systemd' | tail -n 1
"#;

/// Waits until the temporary etcd that `unit` runs serves, and counts what is in its v2 store.
pub(crate) async fn wait_and_count(
    client: &Client,
    probe: &Probe,
    unit: &str,
    deadline: Duration,
) -> Result<(String, Count), Failure> {
    let version = wait(client, probe, unit, deadline).await?;
    Ok((version.server.to_string(), count(client, probe.name(), deadline).await?))
}

/// Waits until the temporary etcd that `unit` runs serves reads.
pub(crate) async fn wait(
    client: &Client,
    probe: &Probe,
    unit: &str,
    deadline: Duration,
) -> Result<VersionAnswer, Failure> {
    let begun = Instant::now();
    let host = probe.name();
    loop {
        let error = match client.version().await {
            Ok(answer) => match client.read().await {
                Ok(()) => return Ok(answer),
                Err(error) => error,
            },
            Err(error) => error,
        };
        if error.lost() {
            return Err(Failure { lost: true, ..Failure::on(Fault::Unreachable, host, error.to_string()) });
        }
        if probe.unit(unit).await?.main_pid().is_none() {
            return Err(died(probe, unit).await?);
        }
        if begun.elapsed() >= deadline {
            let text = format!("the backup did not open within {} s: {error}", deadline.as_secs());
            return Err(Failure::on(Fault::Failed, host, text));
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Returns the failure with the last output of the etcd that was to open a backup.
async fn died(probe: &Probe, unit: &str) -> Result<Failure, Failure> {
    let ran = probe.script("read its last word", LAST_WORD, &[unit], None).await?;
    let said: String = String::from_utf8_lossy(&ran.stdout).trim().chars().take(300).collect();
    let mut text = format!("the backup did not open: etcd exited: {said}");
    // 2.0.5 and 2.1.1 etcdserver/raft.go, getIDs, read 2026-11-24, and seen in the lab.
    if said.contains("ConfChange Type should be either") {
        text.push_str(
            "\nits log contains a change of a member's address, so this etcd cannot form a new cluster from it\n\
             back up again once etcd has taken a raft snapshot after that change: by default every 10000 writes",
        );
    }
    Ok(Failure::on(Fault::Failed, probe.name(), text))
}

/// Checks that the backup lies between the live store before and after it. Each write moves the index by one and the number of keys by at most one,
/// so a backup that lacks keys differs from one that is merely some writes older or younger.
fn compare(host: &str, before: Count, found: Count, after: Count) -> Result<(), Failure> {
    let lacks = |what: String| {
        let text = format!(
            "the backup does not match the member's data: {what}\nlive before: {} keys at index {}; in the backup: {} keys at index {}; live after: {} keys at index {}",
            before.keys, before.index, found.keys, found.index, after.keys, after.index
        );
        Err(Failure::on(Fault::Failed, host, text))
    };
    if found.index < before.index || found.index > after.index + OWN_WRITES {
        return lacks("its index is outside the range of the live store".to_owned());
    }
    let writes = found.index.min(after.index) - before.index;
    if found.keys.abs_diff(before.keys) > writes {
        return lacks(format!("{writes} writes cannot explain the difference in keys"));
    }
    Ok(())
}

/// Checks that a backup that is opened again matches its proof, except for keys that have expired since: each of them moves the index by one.
pub(crate) fn same(proof: &Proof, found: Count) -> Result<(), String> {
    let gone = found.index.saturating_sub(proof.index);
    if found.keys <= proof.keys && proof.keys - found.keys <= gone {
        return Ok(());
    }
    let Proof { keys, index, .. } = proof;
    Err(format!(
        "the restored data does not match the verified backup\nexpected {keys} keys at index {index}\nfound    {} keys at index {}",
        found.keys, found.index
    ))
}

/// Checks a store that has had writes since `opened`: a write moves the index by one and the number of keys by at most one.
pub(crate) fn since(opened: Count, found: Count) -> Result<(), String> {
    if found.index >= opened.index && found.keys.abs_diff(opened.keys) <= found.index - opened.index {
        return Ok(());
    }
    Err(format!(
        "its store is not the restored store\nexpected {} keys at index {} or the result of later writes\nfound    {} keys at index {}",
        opened.keys, opened.index, found.keys, found.index
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(keys: u64, index: u64) -> Count {
        Count { keys, index }
    }

    #[test]
    fn a_backup_is_between_before_and_after() {
        assert!(compare("h", at(100, 500), at(100, 500), at(100, 500)).is_ok());
        assert!(compare("h", at(100, 500), at(110, 512), at(120, 530)).is_ok());
        assert!(compare("h", at(100, 500), at(90, 510), at(90, 510)).is_ok());
        assert!(compare("h", at(100, 500), at(100, 503), at(100, 500)).is_ok());
    }

    /// A backup counts only once it was opened and its keys were compared with the live store.
    #[test]
    fn a_backup_with_missing_keys_or_writes_is_refused() {
        assert!(compare("h", at(100, 500), at(99, 500), at(100, 500)).is_err());
        assert!(compare("h", at(100, 500), at(0, 0), at(100, 500)).is_err());
        assert!(compare("h", at(100, 500), at(100, 499), at(100, 500)).is_err());
        assert!(compare("h", at(100, 500), at(99, 503), at(100, 500)).is_err());
        assert!(compare("h", at(100, 500), at(100, 517), at(100, 500)).is_err());
    }

    #[test]
    fn restored_data_equals_the_backup_except_expired_keys() {
        let proof = Proof {
            opened_by: "2.0.5".into(),
            keys: 100,
            live_keys: Some(100),
            index: 500,
            live_index: 497,
            hash_kv: None,
        };
        assert!(same(&proof, at(100, 500)).is_ok() && same(&proof, at(98, 502)).is_ok());
        assert!(same(&proof, at(99, 500)).is_err() && same(&proof, at(101, 501)).is_err());
    }

    #[test]
    fn a_store_may_grow_after_opening_but_not_shrink() {
        assert!(since(at(100, 500), at(100, 500)).is_ok() && since(at(100, 500), at(120, 530)).is_ok());
        assert!(since(at(100, 500), at(0, 3)).is_err() && since(at(100, 500), at(99, 500)).is_err());
    }

    #[test]
    fn the_proof_compares_the_keys_in_words() {
        let words = |live_keys| {
            Proof { opened_by: "3.5.35".to_owned(), keys: 5, live_keys, index: 9, live_index: 9, hash_kv: None }.words()
        };
        assert_eq!(words(Some(5)), "etcd 3.5.35 opened the backup; it has 5 keys, as many as the cluster");
        assert!(words(Some(4)).ends_with("it has 5 keys, and the cluster had 4 when the backup started"));
        assert!(words(None).ends_with("so they cannot be compared"));
    }
}
