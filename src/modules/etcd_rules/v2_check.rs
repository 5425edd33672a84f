//! The result of `etcdutl check v2store` for a member's data, and its consequences in 3.6.

use semver::Version;

use super::flags::Flags;
use super::since;

/// The remains of the v2 store in a member's data (etcd v3.5.35 etcdutl/etcdutl/check_command.go, read 2026-11-28).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum V2Left {
    /// Requests in the log after the last snapshot, on which 3.6 panics (etcd v3.6.16 etcdserver/apply_v2.go, read 2026-11-28).
    Entries,
    /// Keys, users or roles in the store itself, which every snapshot also contains: 3.6 does not start on them (etcd v3.6.16 storage/util.go,
    /// read 2026-11-28).
    Content,
    /// Both.
    Both,
}

/// The exact errors of `etcdutl check v2store`.
const WORDS: [(&str, V2Left); 3] = [
    ("detected custom v2 content in both v2store and WAL records", V2Left::Both),
    ("detected custom content in v2store", V2Left::Content),
    ("detected custom v2 content in WAL records", V2Left::Entries),
];

/// Returns the remains that an error of `etcdutl check v2store` reports; `None` for another error.
#[must_use]
pub fn v2_left(error: &str) -> Option<V2Left> {
    WORDS.iter().find(|(words, _)| error.contains(words)).map(|(_, left)| *left)
}

/// The option that lets 3.6 start despite content in the v2 store, and its value.
pub const SKIP_CHECK: (&str, &str) = ("v2-deprecation", "write-only-skip-check");

/// Whether a version knows [`SKIP_CHECK`].
#[must_use]
pub fn knows_skip_check(version: &Version) -> bool {
    since::SKIPS_V2_CHECK.holds(version)
}

/// Whether a version with these options starts despite content in the v2 store. The option does not help against entries in the log (etcd
/// v3.6.16 etcdserver/apply_v2.go, read 2026-11-28).
#[must_use]
pub fn skips_v2_check(flags: &Flags, version: &Version) -> bool {
    let (name, value) = SKIP_CHECK;
    flags.get(name) == Some(value) && knows_skip_check(version)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn the_errors_of_etcdutl_are_distinguished() {
        let of = |words: &str| v2_left(&format!("Error: {words}"));
        assert_eq!(of("detected custom content in v2store"), Some(V2Left::Content));
        assert_eq!(of("detected custom v2 content in WAL records"), Some(V2Left::Entries));
        assert_eq!(of("detected custom v2 content in both v2store and WAL records"), Some(V2Left::Both));
        assert_eq!(of("failed to recover v2store from snapshot: x"), None);
    }

    #[test]
    fn the_v2_check_is_skipped_only_on_request_and_if_supported() {
        let told = |value: &str| {
            let environment = BTreeMap::from([("ETCD_V2_DEPRECATION".to_owned(), value.to_owned())]);
            Flags::from_process(&["etcd".to_owned()], &environment)
        };
        let skips = |value: &str, version: &str| skips_v2_check(&told(value), &version.parse().unwrap());
        assert!(skips("write-only-skip-check", "3.6.16") && skips("write-only-skip-check", "3.6.13"));
        assert!(!skips("write-only-skip-check", "3.6.8") && !skips("write-only", "3.6.16"));
    }
}
