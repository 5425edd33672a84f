//! Whether defragmenting a member is worthwhile, whether its release does it safely, and how long it may take.
//!
//! A database keeps the pages that compaction has freed and reuses them; only `defragment` returns them to the disk, and the member answers
//! no requests meanwhile (etcd Documentation/op-guide/maintenance.md).

use std::time::Duration;

use semver::Version;

use super::flags::Flags;
use super::gateway::StoreState;

/// The thresholds from which defragmenting is worthwhile.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Worth {
    /// The smallest unused share of the file, in percent.
    pub min_free_percent: u64,
    /// The smallest size of the file, in bytes.
    pub min_size: u64,
    /// Defragment in any case.
    pub force: bool,
}

const MIB: u64 = 1 << 20;

impl Worth {
    /// Checks that defragmenting this store is worthwhile; under a `NOSPACE` alarm every free page counts, since the quota limits the file's size.
    ///
    /// # Errors
    /// The reason why it is not.
    pub fn judge(&self, store: &StoreState, no_space: bool) -> Result<(), String> {
        // Before 3.4 a member does not report how much is in use, so nothing speaks against it.
        let Some(used) = store.db_in_use.filter(|_| !self.force) else { return Ok(()) };
        let free = store.db_size.saturating_sub(used);
        let percent = percent(free, store.db_size);
        let (least, size) = if no_space { (1, 0) } else { (self.min_free_percent, self.min_size) };
        if store.db_size < size {
            let (is, least) = (store.db_size / MIB, size / MIB);
            return Err(format!("its database has {is} MiB, less than the minimum of {least} MiB"));
        }
        if percent < least {
            return Err(format!("{percent} % of its database is free, less than the minimum of {least} %"));
        }
        Ok(())
    }
}

/// Returns what percentage `part` is of `whole`, rounded down.
fn percent(part: u64, whole: u64) -> u64 {
    part.saturating_mul(100).checked_div(whole).unwrap_or_default()
}

/// Checks that a member of this version can be defragmented safely.
///
/// # Errors
/// The reason why it cannot.
pub fn may_defragment(version: &Version) -> Result<(), String> {
    match (version.major, version.minor, version.patch) {
        (..=2, ..) => {
            Err(format!("etcd {version} keeps its data in the log and in snapshots: it has no database to defragment"))
        }
        // etcd CHANGELOG-3.5 (v3.5.6) and issue 14685.
        (3, 5, ..=5) => Err(format!(
            "a crash while etcd {version} defragments makes its data differ from the other members'; upgrade to 3.5.6 or later first"
        )),
        _ => Ok(()),
    }
}

/// Returns the first patch that does not reuse what an interrupted defragmentation left in `member/snap/db.tmp`; `None` if the version already
/// has it. Before that patch, keys that have been deleted since come back on this member (etcd pull request 11613, read 2026-12-21).
#[must_use]
pub fn merges_leftovers(version: &Version) -> Option<Version> {
    let sound = match (version.major, version.minor) {
        (3, ..=2) => Version::new(3, 2, 29),
        (3, 3) => Version::new(3, 3, 19),
        (3, 4) => Version::new(3, 4, 4),
        _ => return None,
    };
    (*version < sound).then_some(sound)
}

/// Returns the first patch in which a snapshot from the leader that arrives during a defragmentation does no harm; `None` if the version already
/// has it. Before that patch, data may be lost (etcd pull requests 20553, 20650 and 20653, CHANGELOG-3.5, read 2026-12-21).
#[must_use]
pub fn loses_by_snapshot(version: &Version) -> Option<Version> {
    let sound = match (version.major, version.minor) {
        (3, ..=4) => Version::new(3, 4, 38),
        (3, 5) => Version::new(3, 5, 23),
        (3, 6) => Version::new(3, 6, 5),
        _ => return None,
    };
    (*version < sound).then_some(sound)
}

/// How many log entries a leader keeps for a member that is behind; a member that lacks more gets a snapshot (`snapshot-catchup-entries` of
/// etcd 3.0 to 3.7).
const KEPT_ENTRIES: u64 = 5000;

/// Whether a member gets a snapshot because of what is written while it defragments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Behind {
    /// It gets none.
    No,
    /// It gets one if its disk is slow.
    OnSlowDisk,
    /// It gets one even if its disk is fast.
    Yes,
}

/// Whether a member falls behind at this write rate while it rewrites a database of this size, at 100 MB/s and at 5 MB/s.
#[must_use]
pub fn falls_behind(db_size: u64, entries_a_second: u64) -> Behind {
    let missed = |bytes_a_second: u64| entries_a_second.saturating_mul(1 + db_size / bytes_a_second);
    match (missed(100_000_000) > KEPT_ENTRIES, missed(5_000_000) > KEPT_ENTRIES) {
        (true, _) => Behind::Yes,
        (false, true) => Behind::OnSlowDisk,
        (false, false) => Behind::No,
    }
}

/// Returns the maximum size of a member's database in bytes; `None` if it is not known, and `u64::MAX` if there is no quota.
///
/// Not set or zero means 2 GiB, a negative value means no quota (etcd storage/quota.go, the same from 3.0 to 3.7).
#[must_use]
pub fn quota(store: &StoreState, flags: &Flags) -> Option<u64> {
    const DEFAULT: u64 = 2 << 30;
    if let Some(told) = store.quota {
        return Some(told);
    }
    match flags.get("quota-backend-bytes") {
        // The configuration file may set it, and has not been read.
        None if flags.config_file().is_some() && flags.keys().is_empty() => None,
        None | Some("") => Some(DEFAULT),
        Some(text) => match text.parse::<i64>().ok()? {
            0 => Some(DEFAULT),
            less if less < 0 => Some(u64::MAX),
            more => u64::try_from(more).ok(),
        },
    }
}

/// Returns how long defragmenting may take: a minute, plus a second for each 5 MB of the file. An SSD takes about 10 s for a GiB; the upgrade
/// guides assume disks that are slower than 5 MB/s (two minutes for 50 MB).
#[must_use]
pub fn patience(db_size: u64) -> Duration {
    Duration::from_secs(60 + db_size / 5_000_000)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    const USUAL: Worth = Worth { min_free_percent: 30, min_size: 64 * MIB, force: false };

    fn store(size: u64, used: Option<u64>) -> StoreState {
        StoreState { db_size: size * MIB, db_in_use: used.map(|used| used * MIB), ..StoreState::default() }
    }

    #[test]
    fn defragmentation_is_worth_it_for_large_files_with_free_space() {
        assert_eq!(USUAL.judge(&store(100, Some(70)), false), Ok(()));
        assert!(USUAL.judge(&store(100, Some(71)), false).unwrap_err().contains("29 %"));
        assert_eq!(USUAL.judge(&store(64, Some(1)), false), Ok(()));
        assert!(USUAL.judge(&store(63, Some(1)), false).unwrap_err().contains("63 MiB"));
        assert!(USUAL.judge(&store(0, Some(0)), false).is_err());
        // More in use than the size of the file: the member answered in the middle of a write.
        assert!(USUAL.judge(&store(100, Some(101)), false).is_err());
    }

    #[test]
    fn defragmentation_runs_if_the_free_space_is_unknown() {
        assert_eq!(USUAL.judge(&store(1, None), false), Ok(()));
        assert_eq!(Worth { force: true, ..USUAL }.judge(&store(1, Some(1)), false), Ok(()));
    }

    #[test]
    fn under_a_no_space_alarm_every_page_counts() {
        assert_eq!(USUAL.judge(&store(16, Some(15)), true), Ok(()));
        assert!(USUAL.judge(&store(16, Some(16)), true).is_err());
    }

    #[test]
    fn releases_without_a_database_or_with_a_known_loss_are_refused() {
        let may = |text: &str| may_defragment(&Version::parse(text).unwrap());
        for good in ["3.0.17", "3.4.13", "3.5.6", "3.5.35", "3.6.16", "3.7.3"] {
            assert_eq!(may(good), Ok(()), "{good}");
        }
        assert!(may("2.0.5").unwrap_err().contains("no database"));
        assert!(may("2.3.8").is_err());
        assert!(may("3.5.0").is_err() && may("3.5.5").unwrap_err().contains("3.5.6"));
    }

    #[test]
    fn releases_that_damage_data_are_avoided_until_the_fixing_patch() {
        let version = |text: &str| Version::parse(text).unwrap();
        for (has, mended) in [("3.0.17", "3.2.29"), ("3.2.28", "3.2.29"), ("3.3.18", "3.3.19"), ("3.4.3", "3.4.4")] {
            assert_eq!(merges_leftovers(&version(has)), Some(version(mended)));
            assert_eq!(merges_leftovers(&version(mended)), None);
        }
        for (has, mended) in [("3.3.27", "3.4.38"), ("3.4.37", "3.4.38"), ("3.5.22", "3.5.23"), ("3.6.4", "3.6.5")] {
            assert_eq!(loses_by_snapshot(&version(has)), Some(version(mended)));
            assert_eq!(loses_by_snapshot(&version(mended)), None);
        }
        assert_eq!((merges_leftovers(&version("3.7.0")), loses_by_snapshot(&version("3.7.0"))), (None, None));
    }

    #[test]
    fn writes_during_a_defragmentation_leave_a_member_behind() {
        assert_eq!(falls_behind(1 << 30, 0), Behind::No);
        assert_eq!(falls_behind(64 << 20, 300), Behind::No);
        assert_eq!(falls_behind(1 << 30, 100), Behind::OnSlowDisk);
        assert_eq!(falls_behind(1 << 30, 1000), Behind::Yes);
    }

    #[test]
    fn the_quota_is_the_reported_the_configured_or_2_gib() {
        let flags = |words: &[&str]| {
            let words: Vec<String> = std::iter::once("etcd").chain(words.iter().copied()).map(str::to_owned).collect();
            Flags::from_process(&words, &BTreeMap::new())
        };
        let none = StoreState::default();
        assert_eq!(quota(&none, &flags(&[])), Some(2 << 30));
        assert_eq!(quota(&none, &flags(&["--quota-backend-bytes=0"])), Some(2 << 30));
        assert_eq!(quota(&none, &flags(&["--quota-backend-bytes=-1"])), Some(u64::MAX));
        assert_eq!(quota(&none, &flags(&["--quota-backend-bytes", "16777216"])), Some(16 << 20));
        assert_eq!(quota(&none, &flags(&["--quota-backend-bytes=much"])), None);
        assert_eq!(quota(&none, &flags(&["--config-file=/etc/etcd.yml"])), None);
        let told = StoreState { quota: Some(8), ..StoreState::default() };
        assert_eq!(quota(&told, &flags(&["--config-file=/etc/etcd.yml"])), Some(8));
    }

    #[test]
    fn the_time_limit_grows_with_the_database() {
        assert_eq!(patience(0).as_secs(), 60);
        assert_eq!(patience(1 << 30).as_secs(), 274);
    }
}
