//! The revisions of a restored cluster. A snapshot takes them back, and clients that watch from a later revision hear nothing until the store has
//! reached it again. So the revisions are raised, if the release can do that, and everything before counts as compacted: then clients are notified,
//! and read again (etcd Documentation/op-guide/recovery.md, "Restoring with revision bump").

use std::collections::BTreeMap;

use futures_util::future::try_join_all;

use crate::Failure;
use crate::etcd::host::tool;
use crate::etcd_rules::since;
use crate::events::Kind;

use super::Restore;
use super::stopped::Stopped;

/// How far revisions are raised: more than any cluster writes between a backup and its restore.
const RAISE: u64 = 1_000_000_000;

impl Restore<'_> {
    /// Returns how far the revisions are raised on every member; 0 if the tool of any host cannot do it, since all members must be created alike.
    pub(super) async fn raise(&self, all: &BTreeMap<String, Stopped>) -> Result<u64, Failure> {
        let tools = all.iter().map(|(host, stopped)| async move {
            let probe = self.call.fleet.probe(host).await?;
            let version = &stopped.version;
            let name = tool::of_snapshots(version);
            let installed = tool::installed(&probe, &stopped.program, name, version).await?;
            // Otherwise the tool comes from the archive of exactly that version.
            Ok::<_, Failure>(installed.map_or_else(|| version.clone(), |(_, version)| version))
        });
        let tools = try_join_all(tools).await?;
        Ok(if tools.iter().all(|version| since::RAISES_REVISIONS.holds(version)) { RAISE } else { 0 })
    }

    /// Reports what the restore means for clients, after the last host.
    pub(super) fn tell_clients(&self, raised: u64) -> Result<(), Failure> {
        let host = self.host();
        let text = words(self.backup.is_snapshot(), raised);
        match raised {
            0 => (self.call.say)(Kind::Warning { text: format!("{host}: {text}") }),
            _ => self.progress(text),
        }
    }
}

fn words(is_snapshot: bool, raised: u64) -> String {
    let what = if is_snapshot { "revisions" } else { "indices" };
    match raised {
        0 => format!(
            "the cluster's {what} have gone back to those of the backup, so clients that watch or cache keys may silently keep old values: \
             restart them all (for Kubernetes: the API servers, then controllers, schedulers and kubelets)"
        ),
        _ => format!(
            "the cluster's {what} were raised by {raised}, and older ones count as compacted: clients that watch keys are told to read them again"
        ),
    }
}

/// Returns the revision at which every member of a restored cluster must have the keys of the backup.
pub(super) fn begins_at(index: u64, last_entry: u64, raised: u64) -> u64 {
    // The tools raise the revision of the last entry (etcd v3.5.10 etcdutl/snapshot/v3_snapshot.go, `modifyLatestRevision`).
    if raised == 0 { index } else { last_entry.saturating_add(raised) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn revisions_are_raised_if_the_release_can_do_it() {
        let can = |text: &str| since::RAISES_REVISIONS.holds(&text.parse().unwrap());
        assert!(["3.4.27", "3.4.45", "3.5.10", "3.6.0", "3.7.3"].into_iter().all(can));
        assert!(!["3.0.17", "3.3.27", "3.4.26", "3.5.9"].into_iter().any(can));
    }

    #[test]
    fn a_restored_store_starts_at_the_revision_of_the_backup_or_later() {
        // The newest write was a delete at 7, which is compacted away; the last entry is at 5.
        assert_eq!([begins_at(7, 5, 0), begins_at(7, 5, RAISE)], [7, 1_000_000_005]);
    }

    #[test]
    fn clients_are_told_what_to_do_where_revisions_go_back() {
        assert!(words(true, 0).contains("restart them all") && words(false, 0).contains("indices"));
        assert!(!words(true, RAISE).contains("restart"));
    }
}
