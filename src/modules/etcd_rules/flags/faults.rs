//! Problems with a member's options that prevent a version from starting.

use std::time::Duration;

use core::net::{IpAddr, Ipv4Addr};
use semver::Version;

use crate::etcd_rules::since;

use super::super::binary::{UNSUPPORTED_ARCH, wants_arch};
use super::super::command_line::{names_option, variable_of_option};
use super::super::config_file;
use super::super::rewrite::GATES;
use super::super::rules::{Gone, Rules};
use super::super::v2_check::{SKIP_CHECK, knows_skip_check};
use super::{Flags, UNSUPPORTED};

// Address types only; the types that open sockets are in `std`.

/// An option that prevents an upgrade.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FlagFault {
    /// The member would leave its cluster at each start.
    #[error(
        "`force-new-cluster` is set: at the next start this member would leave its cluster and form one of its own"
    )]
    ForceNewCluster,
    /// A value that the target rejects.
    #[error("`{name}` is {value}, which {target} rejects: {why}")]
    Rejected {
        /// The option.
        name: String,
        /// Its value.
        value: String,
        /// The version.
        target: Version,
        /// Why.
        why: String,
    },
    /// An option that the target does not know, so that it exits at start-up.
    #[error("`--{name}` is on the command line, and {target} does not know it and exits at start-up{advice}")]
    Gone {
        /// The option.
        name: String,
        /// The version.
        target: Version,
        /// What to use instead.
        advice: String,
    },
    /// An option that is set twice.
    #[error(
        "`--{name}` is on the command line and {variable} in the environment, and 3.4 and later exit at start-up; set only one"
    )]
    Twice {
        /// The option.
        name: String,
        /// The variable.
        variable: String,
    },
    /// An architecture for which the target is not tested.
    #[error(
        "{target} exits at start-up on {arch} unless `{UNSUPPORTED_ARCH}={arch}` is in its environment; add it (`Environment=`)"
    )]
    Architecture {
        /// Go's name for the architecture.
        arch: &'static str,
        /// The version.
        target: Version,
    },
    /// An option that is set under its old and its new name.
    #[error("`{name}` and `{new}` are both set, and {target} exits at start-up; set only `{new}`")]
    BothNames {
        /// The old name.
        name: String,
        /// The new name.
        new: String,
        /// The version.
        target: Version,
    },
    /// An option that etcd takes for the value of the option before it.
    #[error("`--{name}` has no value, so etcd takes the next word, `{value}`, as its value; give it one")]
    Swallows {
        /// The option.
        name: String,
        /// The word that etcd takes for its value.
        value: String,
    },
    /// An option that the configuration file must set in another way for the target.
    #[error("the configuration file must change for {target}: `{name}` {why}")]
    InFile {
        /// The option.
        name: String,
        /// The version.
        target: Version,
        /// Why.
        why: &'static str,
    },
    /// The gateway is off, without which quorate cannot query members from 3.0 on.
    #[error("`enable-grpc-gateway` is off, and quorate starts {target} only with the gateway; set it to `true`")]
    NoGateway {
        /// The version.
        target: Version,
    },
    /// An option that is stricter than before, so that clients are locked out.
    #[error("`{name}` is set without `{set}`, and {why}; remove it, or set `{set}=true` if that is what you want")]
    DemandsMore {
        /// The option.
        name: String,
        /// The option that has the same effect in every release.
        set: String,
        /// What the option now requires.
        why: String,
    },
    /// The process is a proxy, which has no data and no vote.
    #[error("this etcd runs as a proxy, not as a member")]
    Proxy,
}

impl FlagFault {
    /// The option that the problem is about.
    #[must_use]
    pub fn subject(&self) -> &str {
        match self {
            Self::ForceNewCluster => "force-new-cluster",
            Self::Proxy => "proxy",
            Self::NoGateway { .. } => config_file::GATEWAY,
            Self::Architecture { .. } => UNSUPPORTED,
            Self::InFile { name, .. } => name,
            Self::Rejected { name, .. }
            | Self::Gone { name, .. }
            | Self::Twice { name, .. }
            | Self::Swallows { name, .. }
            | Self::DemandsMore { name, .. }
            | Self::BothNames { name, .. } => name,
        }
    }
}

impl Flags {
    /// Returns everything that prevents `target` from starting with these options.
    #[must_use]
    pub fn faults(&self, rules: &Rules, target: &Version) -> Vec<FlagFault> {
        let mut faults = Vec::new();
        // With a configuration file etcd reads neither flags nor variables (etcd v3.0.17 etcdmain/config.go, read 2026-11-24).
        let spoken = self.spoken.iter().filter(|_| self.get("config-file").is_none());
        for name in spoken {
            if let Some(gone) = rules.gone(name, target) {
                faults.push(FlagFault::Gone { name: name.clone(), target: target.clone(), advice: advice(gone) });
            }
            if let Some(((major, minor), before)) = rules.too_new(name, target) {
                let advice = before.map(|before| format!("; its older name is `--{before}`")).unwrap_or_default();
                let since = rules.known_from(name).unwrap_or_else(|| format!("{major}.{minor}"));
                let advice = format!("{advice} (available from {since} on)");
                faults.push(FlagFault::Gone { name: name.clone(), target: target.clone(), advice });
            }
            if let Some(value) = self.get(name).filter(|value| names_option(value)) {
                faults.push(FlagFault::Swallows { name: name.clone(), value: value.to_owned() });
            }
            if since::ONE_SOURCE_AN_OPTION.holds(target) && self.environment.contains(name) {
                faults.push(FlagFault::Twice { name: name.clone(), variable: variable_of_option(name) });
            }
        }
        let both = self.by_both_names(rules, target).into_iter();
        faults.extend(both.map(|(name, new)| FlagFault::BothNames { name, new, target: target.clone() }));
        faults.extend(self.values(rules, target));
        let reshapes = self.reshapes(target);
        faults.extend(reshapes.iter().map(|reshape| FlagFault::InFile {
            name: reshape.subject().to_owned(),
            target: target.clone(),
            why: reshape.why(),
        }));
        if self.get(config_file::GATEWAY).is_some() && self.lacks_gateway(target) {
            faults.push(FlagFault::NoGateway { target: target.clone() });
        }
        faults.extend(self.leaves_cluster());
        faults
    }

    /// Returns a fault if the environment lacks the variable that `target` needs on this machine, given by its name in `uname -m`.
    #[must_use]
    pub fn lacks_arch(&self, machine: &str, target: &Version) -> Option<FlagFault> {
        let arch = wants_arch(machine, target).filter(|arch| self.get(UNSUPPORTED) != Some(arch))?;
        Some(FlagFault::Architecture { arch, target: target.clone() })
    }

    /// Returns both names of each option that is set under its old name and also under its new one or as a gate; a version that knows both
    /// exits at start-up (etcd v3.6.16 embed/config.go, `experimentalFlagMigrationMap` and `SetFeatureGatesFromExperimentalFlags`, read
    /// 2026-11-28).
    #[must_use]
    pub fn by_both_names(&self, rules: &Rules, target: &Version) -> Vec<(String, String)> {
        let said = |name: &str| self.is_spoken(name) || self.get(name).is_some_and(|value| !value.is_empty());
        let gates = self.get(GATES).unwrap_or_default();
        let both = |name: &str| match rules.renamed(name, target) {
            Some(Gone { becomes: Some(new), .. }) if said(name) && said(new) => Some(new.clone()),
            // etcd itself also searches for the gate anywhere in the value.
            Some(Gone { gate: Some(gate), .. }) if said(name) && gates.contains(gate.as_str()) => {
                Some(GATES.to_owned())
            }
            _ => None,
        };
        self.names().filter_map(|name| Some((name.to_owned(), both(name)?))).collect()
    }

    /// Returns the options with which the process is not a member of its cluster, whatever the version.
    #[must_use]
    pub fn leaves_cluster(&self) -> Vec<FlagFault> {
        let forced = self.get("force-new-cluster").is_some_and(|v| !matches!(v, "false" | "0" | "f" | "F" | ""));
        let proxy = self.get("proxy").is_some_and(|value| !matches!(value, "off" | ""));
        [(forced, FlagFault::ForceNewCluster), (proxy, FlagFault::Proxy)]
            .into_iter()
            .filter_map(|(is, fault)| is.then_some(fault))
            .collect()
    }

    /// Returns the options with a value that the target rejects.
    fn values(&self, rules: &Rules, target: &Version) -> Vec<FlagFault> {
        let minor = (target.major, target.minor);
        let mut faults = Vec::new();
        let mut rejected = |name: &str, value: &str, why: &str| {
            let (name, value, why) = (name.to_owned(), value.to_owned(), why.to_owned());
            faults.push(FlagFault::Rejected { name, value, target: target.clone(), why });
        };
        if since::ELECTION_TIMEOUT_LIMITED.holds(target) && self.election_timeout() > Duration::from_millis(50_000) {
            // See etcd v2.1.3 etcdmain/config.go, read 2026-11-24.
            let why = "2.1 and later accept at most 50000 ms";
            rejected("election-timeout", self.get("election-timeout").unwrap_or_default(), why);
        }
        if since::LISTENS_ON_ADDRESSES_ONLY.holds(target) {
            // See etcd v3.2.32 embed/config.go, read 2026-11-24.
            let why = "3.2 and later listen only on IP addresses and `localhost`";
            for name in ["listen-client-urls", "listen-peer-urls"] {
                for url in self.list(name, "").iter().filter(|url| !listens(url)) {
                    rejected(name, url, why);
                }
            }
        }
        for name in URLS {
            for url in self.list(name, "") {
                // In `initial-cluster` the URL follows the member's name.
                let url =
                    url.split_once('=').filter(|_| name == "initial-cluster").map_or(url.as_str(), |(_, url)| url);
                if since::ADVERTISES_A_HOST.holds(target)
                    && name.contains("advertise")
                    && host_as_written(url).is_some_and(str::is_empty)
                {
                    rejected(
                        name,
                        url,
                        // See etcd v3.4.13 embed/config.go, read 2026-11-28.
                        "3.4 and later exit if an advertised address has no host",
                    );
                }
                if since::REFUSES_BRACKETED_IPV4.holds(target) && host_as_written(url).is_some_and(is_bracketed_ipv4) {
                    rejected(
                        name,
                        url,
                        "an IPv4 address must have no brackets: the Go version of this release rejects them (cilium issue 42818)",
                    );
                }
            }
        }
        let (skip, check) = SKIP_CHECK;
        let skips = self.get(skip) == Some(check) && self.file.is_none();
        if skips && matches!(minor, (3, 5) | (3, 6)) && !knows_skip_check(target) {
            // See server/etcdmain/config.go of v3.6.8 and v3.6.16, read 2026-11-28.
            let why = "only 3.5.32 and 3.6.13 and later know it";
            rejected(skip, check, why);
        }
        for (name, value) in &self.options {
            if let Some(row) = rules.rejected(name, value, target) {
                rejected(name, value, &format!("{} ({}, read {})", row.why, row.source, row.date));
            }
        }
        faults
    }
}

/// Whether 3.2 and later can listen at a URL.
fn listens(url: &str) -> bool {
    let Some((_, rest)) = url.split_once("://") else { return true };
    // A unix socket has no host.
    if url.starts_with("unix") {
        return true;
    }
    let authority = rest.split('/').next().unwrap_or_default();
    let host = authority.rsplit_once(':').map_or(authority, |(host, _)| host).trim_matches(['[', ']']);
    host.is_empty() || host == "localhost" || host.parse::<IpAddr>().is_ok()
}

/// Options that contain URLs; in the last one a member's name precedes each URL.
const URLS: [&str; 7] = [
    "listen-client-urls",
    "listen-peer-urls",
    "listen-client-http-urls",
    "listen-metrics-urls",
    "advertise-client-urls",
    "initial-advertise-peer-urls",
    "initial-cluster",
];

/// Returns the host of a URL as written, including brackets; `None` if it has none.
fn host_as_written(url: &str) -> Option<&str> {
    let (_, rest) = url.split_once("://").filter(|(scheme, _)| !scheme.starts_with("unix"))?;
    let authority = rest.split('/').next().unwrap_or_default();
    Some(authority.rsplit_once(':').map_or(authority, |(host, _)| host))
}

fn is_bracketed_ipv4(host: &str) -> bool {
    host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).is_some_and(|host| host.parse::<Ipv4Addr>().is_ok())
}

fn advice(gone: &Gone) -> String {
    let new = match (&gone.becomes, &gone.gate, &gone.where_true) {
        (Some(new), _, _) => format!("; it is now `--{new}`"),
        (None, Some(gate), _) => format!("; it is now `--feature-gates={gate}=true`"),
        (None, None, Some(new)) => format!("; use `--{new}` instead"),
        (None, None, None) if gone.drop => "; remove it".to_owned(),
        (None, None, None) => String::new(),
    };
    format!("{new}{}", gone.why.as_ref().map(|why| format!(" ({why})")).unwrap_or_default())
}
