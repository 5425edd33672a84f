//! What changed with which release of etcd, as far as quorate depends on it and the rules of hops (`rules.toml`) do not say it.
//!
//! For a new minor release, go through this list: an entry holds for all later releases unless it has an end. Three things are elsewhere: which API
//! a release serves (`gateway.rs`), the patches that make defragmentation safe (`defrag.rs`), and all options (`rules.toml`).

use semver::Version;

use super::rules::Minor;

/// The releases for which something is true.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Since {
    /// The first minor for which it is true from its first release on.
    minor: Minor,
    /// The first releases of earlier minors that got it in a patch.
    patches: &'static [(u64, u64, u64)],
    /// The first minor for which it is no longer true.
    end: Option<Minor>,
}

impl Since {
    const fn minor(major: u64, minor: u64) -> Self {
        Self { minor: (major, minor), patches: &[], end: None }
    }

    const fn patches(self, patches: &'static [(u64, u64, u64)]) -> Self {
        Self { patches, ..self }
    }

    const fn until(self, major: u64, minor: u64) -> Self {
        Self { end: Some((major, minor)), ..self }
    }

    /// Whether it is true for this release.
    #[must_use]
    pub fn holds(&self, version: &Version) -> bool {
        let minor = (version.major, version.minor);
        match self.patches.iter().find(|(major, of, _)| (*major, *of) == minor) {
            Some((.., patch)) => version.patch >= *patch,
            None => self.holds_for_all_of(minor),
        }
    }

    /// Whether it is true for all releases of this minor.
    #[must_use]
    pub fn holds_for_all_of(&self, minor: Minor) -> bool {
        minor >= self.minor && self.end.is_none_or(|end| minor < end)
    }
}

// Start-up

/// An election timeout of more than 50 s is refused (etcd v2.1.3 etcdmain/config.go, read 2026-11-24).
pub const ELECTION_TIMEOUT_LIMITED: Since = Since::minor(2, 1);
/// etcd tells systemd when it is ready, as `Type=notify` needs (etcd v2.1.1 and v2.2.5 etcdmain, read 2026-11-24).
pub const TELLS_SYSTEMD: Since = Since::minor(2, 2);
/// A member refuses to start in a cluster that was upgraded past it (etcd v2.2.5 etcdserver/cluster_util.go, read 2026-11-28); 2.0.5 and 2.1.1 start
/// and serve (seen in the lab 2026-11-24).
pub const REFUSES_A_NEWER_CLUSTER: Since = Since::minor(2, 3).patches(&[(2, 2, 5)]);
/// Members listen only on IP addresses and `localhost` (etcd v3.2.32 embed/config.go, read 2026-11-24).
pub const LISTENS_ON_ADDRESSES_ONLY: Since = Since::minor(3, 2);
/// `auto-compaction-retention` must be a text in a configuration file: 3.3.27, 3.4.13 and 3.5.35 exit at a number (seen in the lab 2026-11-27).
pub const RETENTION_IS_TEXT: Since = Since::minor(3, 3);
/// etcd exits if both a flag and a variable set an option (etcd v3.4.13 pkg/flags/flag.go, read 2026-11-24).
pub const ONE_SOURCE_AN_OPTION: Since = Since::minor(3, 4);
/// etcd exits if an advertised address has no host (etcd v3.4.13 embed/config.go, read 2026-11-28).
pub const ADVERTISES_A_HOST: Since = Since::minor(3, 4);
/// The outputs of the log are a list in a configuration file: 3.4.13 exits at `log-output: stderr`, which 3.3 requires (seen in the lab 2026-11-27).
pub const LOG_OUTPUTS_ARE_A_LIST: Since = Since::minor(3, 4);
/// An IPv4 address in brackets is refused, as by Go 1.24.10 and 1.25.4 (go.dev/issue/75678; etcd CHANGELOG-3.4, -3.5 and -3.6; cilium issue 42818).
pub const REFUSES_BRACKETED_IPV4: Since = Since::minor(3, 7).patches(&[(3, 4, 39), (3, 5, 25), (3, 6, 6)]);

/// etcd exits on some machines without `ETCD_UNSUPPORTED_ARCH` (`checkSupportArch` in etcdmain/etcd.go of etcd v2.2.5, v2.3.8, v3.1.20, v3.2.32,
/// v3.4.13 and v3.5.35, read 2026-11-28).
pub const CHECKS_THE_MACHINE: Since = Since::minor(2, 3);
/// ppc64le needs no such variable (as above).
pub const SUPPORTS_PPC64LE: Since = Since::minor(3, 2);
/// arm64 and s390x need no such variable (as above).
pub const SUPPORTS_ARM64_AND_S390X: Since = Since::minor(3, 5);

// APIs

/// Members agree on a cluster version (etcd v2.1.1 etcdserver/server.go, read 2026-11-24).
pub const CLUSTER_VERSION: Since = Since::minor(2, 1);
/// `maintenance/status` gives the applied index as `raftAppliedIndex`, before as `raftIndex`.
pub const APPLIED_INDEX: Since = Since::minor(3, 4);
/// A gateway that is not set is off if etcd reads a configuration file: 3.4.13 and 3.4.23 answer 404, 3.5.35 has it on (seen in the lab 2026-11-27).
pub const GATEWAY_OFF_IN_FILES: Since = Since::minor(3, 4).until(3, 5);
/// The gateway can be switched off.
pub const GATEWAY_IS_AN_OPTION: Since = Since::minor(3, 4);
/// A leader hands over to another member on request (etcd v3.3.27 etcdserver/etcdserverpb/gw/rpc.pb.gw.go, read 2026-12-21; 3.2.32 cannot).
pub const MOVES_LEADERSHIP: Since = Since::minor(3, 3);
/// A new member can be a learner, which has no vote until it has caught up (etcd CHANGELOG-3.4).
pub const LEARNERS: Since = Since::minor(3, 4);
/// A member can be added while others are down, if those that serve are a quorum of the larger cluster (`mayAddMember` in etcd
/// server/etcdserver/server.go; etcd-io/etcd pull request 21669).
pub const ADDS_WITH_A_QUORUM: Since = Since::minor(3, 7).patches(&[(3, 5, 30), (3, 6, 11)]);
/// The v2 API is served only with `enable-v2` (etcd CHANGELOG-3.4).
pub const V2_API_ON_REQUEST: Since = Since::minor(3, 4).until(3, 6);
/// There is no v2 API (etcd CHANGELOG-3.6).
pub const NO_V2_API: Since = Since::minor(3, 6);
/// `/readyz` tells whether a member considers itself ready (etcd CHANGELOG-3.4 and -3.5).
pub const READYZ: Since = Since::minor(3, 6).patches(&[(3, 4, 29), (3, 5, 11)]);
/// `v2-deprecation` has the value `write-only-skip-check` (etcd CHANGELOG-3.5 and -3.6; v3.5.21 and v3.6.8 do not have it, v3.5.35 and v3.6.16 do:
/// server/config/v2_deprecation.go, read 2026-11-28).
pub const SKIPS_V2_CHECK: Since = Since::minor(3, 7).patches(&[(3, 5, 32), (3, 6, 13)]);

/// The gateway has a path of its own for the hash of all keys; before, `maintenance/hash` answered two different calls (etcd CHANGELOG-3.5, read
/// 2026-11-24).
pub const HASH_BY_GATEWAY: Since = Since::minor(3, 6).patches(&[(3, 5, 10)]);

// Data

/// The data has a version of its own, which follows the cluster version (etcd CHANGELOG-3.6).
pub const STORAGE_VERSION: Since = Since::minor(3, 6);
/// etcd has its own downgrade (etcd website, v3.6 downgrades; etcd CHANGELOG-3.6).
pub const DOWNGRADE: Since = Since::minor(3, 6);

// Tools

/// The release has etcdutl (etcd CHANGELOG-3.5).
pub const ETCDUTL: Since = Since::minor(3, 5);
/// Only etcdutl restores snapshots and reads their status (etcd CHANGELOG-3.5 and -3.6).
pub const ETCDUTL_ONLY: Since = Since::minor(3, 6);
/// A restore can raise the revisions, with `--bump-revision` and `--mark-compacted` (etcd CHANGELOG-3.4 and -3.5; 3.4.23 cannot, 3.5.35 and 3.6.16
/// can: seen in the lab).
pub const RAISES_REVISIONS: Since = Since::minor(3, 6).patches(&[(3, 4, 27), (3, 5, 10)]);

/// etcdctl tells the hash of all keys (etcd CHANGELOG-3.3; 3.3.27 and 3.4.23 seen in the lab 2026-11-27).
pub const HASH_BY_TOOL: Since = Since::minor(3, 3);
/// `etcdutl check v2store` checks the log too, as 3.6 does at its start (etcd CHANGELOG-3.5; that of v3.5.21 does not).
pub const ETCDUTL_CHECKS_THE_LOG: Since = Since::minor(3, 6).patches(&[(3, 5, 32)]);

// Certificates and logins

/// The common name of a client's certificate is the user, whatever password is given (3.2.32 seen in the lab 2026-11-27; 3.1, and 3.3 and later, use
/// name and password).
pub const COMMON_NAME_WINS: Since = Since::minor(3, 2).until(3, 3);
/// The gateway does not answer clients whose certificate has a common name.
pub const GATEWAY_WITHOUT_COMMON_NAMES: Since = Since::minor(3, 4);
/// Certificates and keys are read again for each connection. 3.2.0 to 3.2.18 and 3.3.0 to 3.3.3 do so only for clients that name a host (etcd
/// CHANGELOG-3.2 and -3.3; etcd-io/etcd issue 9541). Authorities are read only at the start (issue 11555).
pub const RELOADS_CERTIFICATES: Since = Since::minor(3, 4).patches(&[(3, 2, 19), (3, 3, 4)]);
/// The options are called `trusted-ca-file` and `client-cert-auth`; 2.0 has `ca-file` alone, which requires certificates from clients (etcd v2.0.5
/// Documentation/security.md).
pub const TRUSTED_CA_FILE: Since = Since::minor(2, 1);
/// A peer's certificate must contain the address that it connects from (etcd v3.1.20 and v3.2.32 pkg/transport/listener_tls.go, read 2026-12-21).
pub const CHECKS_PEERS_ADDRESSES: Since = Since::minor(3, 2);
/// `peer-trusted-ca-file` alone requires certificates from peers (etcd v3.3.27 pkg/transport/listener.go and v3.5.35
/// client/pkg/transport/listener.go, read 2026-12-21).
pub const AUTHORITY_REQUIRES_CERTIFICATES: Since = Since::minor(3, 4);
/// Host names in the common name of a certificate are ignored: built with Go 1.15 or later (etcd CHANGELOG-3.4 and -3.5).
pub const IGNORES_COMMON_NAMES: Since = Since::minor(3, 5).patches(&[(3, 4, 19)]);
/// SHA-1 signatures are refused: built with Go 1.18 or later (etcd CHANGELOG-3.4 and -3.5; go.dev/doc/go1.18).
pub const REFUSES_SHA1: Since = Since::minor(3, 6).patches(&[(3, 4, 25), (3, 5, 8)]);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_patch_counts_for_its_own_minor_and_an_end_excludes_what_follows() {
        let holds = |since: Since, text: &str| since.holds(&text.parse().unwrap());
        let readyz =
            ["3.3.27", "3.4.28", "3.4.29", "3.5.10", "3.5.11", "3.6.0", "4.0.0"].map(|text| holds(READYZ, text));
        assert_eq!(readyz, [false, false, true, false, true, true, true]);
        let asked = ["3.3.27", "3.4.0", "3.5.35", "3.6.0"].map(|text| holds(V2_API_ON_REQUEST, text));
        assert_eq!(asked, [false, true, true, false]);
        let refuses = ["2.1.3", "2.2.4", "2.2.5", "2.3.0"].map(|text| holds(REFUSES_A_NEWER_CLUSTER, text));
        assert_eq!(refuses, [false, false, true, true]);
        assert!(CLUSTER_VERSION.holds_for_all_of((2, 1)) && !CLUSTER_VERSION.holds_for_all_of((2, 0)));
    }
}
