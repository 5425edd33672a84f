//! Which version changes the rules allow.

use semver::Version;

use super::rules::{Down, Rules, WayBack, minor_of};
use super::since;

/// Why a version cannot be changed to another.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HopRefusal {
    /// The change skips a minor.
    #[error("{from} to {to} skips a minor: etcd can change by only one minor at a time; go to {via} first")]
    SkipsMinor {
        /// From.
        from: Version,
        /// To.
        to: Version,
        /// The next minor.
        via: String,
    },
    /// The target is lower than the running version, and no downgrade leads there.
    #[error(
        "{to} is lower than the running {from}, and etcd cannot be downgraded once the cluster version is {}.{}; \
         2.0 and 2.1 would start anyway\n\
         while `quorate etcd status` shows a lower one, because not all members run {}.{} yet, \
         you can put the old program back by hand{}",
        from.major, from.minor, from.major, from.minor, but_from_3_0(from)
    )]
    Downgrade {
        /// From.
        from: Version,
        /// To.
        to: Version,
    },
    /// The target is lower than the running version, and a downgrade leads there.
    #[error("{to} is lower than the running {from}, and an upgrade cannot lower the version\n{way}")]
    OtherWay {
        /// From.
        from: Version,
        /// To.
        to: Version,
        /// How to get there.
        way: String,
    },
    /// The target of a downgrade is not lower than the running version.
    #[error("{to} is not lower than the running {from}: this is not a downgrade")]
    NotDown {
        /// From.
        from: Version,
        /// To.
        to: Version,
    },
    /// The running version is too old to start from.
    #[error("{from} is too old to start from: at least {floor} is needed ({why}); {remedy}")]
    SourceTooOld {
        /// From.
        from: Version,
        /// The least.
        floor: Version,
        /// Why.
        why: String,
        /// What to do.
        remedy: &'static str,
    },
    /// The target is known to be bad.
    #[error("{to} must not be used: {why}")]
    BadTarget {
        /// To.
        to: Version,
        /// Why.
        why: String,
    },
    /// The rules do not contain this hop.
    #[error("{from} to {to}: this version of quorate has no rules for this hop (it knows {known})")]
    NoRules {
        /// From.
        from: Version,
        /// To.
        to: Version,
        /// The hops in the rules.
        known: String,
    },
    /// One of the versions is a pre-release.
    #[error("{version} is a pre-release or a private build; quorate supports only releases")]
    PreRelease {
        /// The pre-release.
        version: Version,
    },
}

/// The exception for putting the old program back (etcd v2.3.8 etcdserver/server.go, read 2026-11-24; seen in the lab).
fn but_from_3_0(from: &Version) -> &'static str {
    if (from.major, from.minor) == (3, 0) {
        ", except on a member that has run 3.0: 2.3 cannot read its data"
    } else {
        ""
    }
}

/// Returns why an upgrade, or a downgrade if `down`, does not lead to a lower version.
fn lower(rules: &Rules, from: &Version, to: &Version, down: bool) -> HopRefusal {
    let (from, to) = (from.clone(), to.clone());
    let (old, new) = (minor_of(&from), minor_of(&to));
    let by_etcd = std::iter::successors(Some(old), |minor| Some(rules.down_from(*minor)?.to));
    if !down && by_etcd.into_iter().any(|minor| minor == new) {
        let way = format!("to downgrade, use `quorate run etcd-downgrade` with `-e etcd_version={to}`");
        return HopRefusal::OtherWay { from, to, way };
    }
    match rules.down_by_hand(old, new) {
        Some(row) => {
            let way =
                format!("quorate does not downgrade {}.{}, but you can: {} ({})", old.0, old.1, row.how, row.source);
            HopRefusal::OtherWay { from, to, way }
        }
        None => HopRefusal::Downgrade { from, to },
    }
}

const STOPPED: &str = "stop all members (`quorate exec etcd -i INVENTORY -b -e quorate_guard=none -- systemctl stop etcd`), install the newest patch of its minor on them, start them, then run the playbook again";
const PATCH_FIRST: &str = "upgrade to the newest patch of its minor first";

/// Checks that a version is new enough to start from, whatever the target.
///
/// # Errors
/// If it is below the minimum for its minor.
pub fn may_be_left(rules: &Rules, from: &Version) -> Result<(), HopRefusal> {
    floor(rules, from, true)
}

fn floor(rules: &Rules, from: &Version, within: bool) -> Result<(), HopRefusal> {
    match rules.floor_of((from.major, from.minor)) {
        Some(floor) if *from < floor.least && (floor.within || !within) => Err(HopRefusal::SourceTooOld {
            from: from.clone(),
            floor: floor.least.clone(),
            why: floor.why.clone(),
            remedy: if floor.within { STOPPED } else { PATCH_FIRST },
        }),
        _ => Ok(()),
    }
}

/// Checks an upgrade from `from` to `to`, which must differ, and returns whether the old binary can come back.
///
/// # Errors
/// If the rules forbid it; the refusal names the rule.
pub fn judge(rules: &Rules, from: &Version, to: &Version) -> Result<WayBack, HopRefusal> {
    for version in [from, to] {
        if !version.pre.is_empty() || !version.build.is_empty() {
            return Err(HopRefusal::PreRelease { version: version.clone() });
        }
    }
    let (old, new) = ((from.major, from.minor), (to.major, to.minor));
    if to < from {
        return Err(lower(rules, from, to, false));
    }
    may_be_left(rules, from)?;
    let leaving = rules.hop_from(old);
    let known = leaving.is_some() || rules.hop_to(old).is_some();
    if let Some(avoid) = rules.avoided(to) {
        return Err(HopRefusal::BadTarget { to: to.clone(), why: format!("{} ({})", avoid.why, avoid.source) });
    }
    if old == new {
        // Another patch of a minor that the rules know; it changes neither the data format nor the protocol.
        return if known { Ok(WayBack::Always) } else { Err(no_rules(rules, from, to)) };
    }
    let Some(hop) = leaving else { return Err(no_rules(rules, from, to)) };
    if hop.to != new {
        let via = format!("{}.{}", hop.to.0, hop.to.1);
        return Err(HopRefusal::SkipsMinor { from: from.clone(), to: to.clone(), via });
    }
    floor(rules, from, false)?;
    if hop.back_from.as_ref().is_some_and(|least| from < least) {
        return Ok(WayBack::Never);
    }
    Ok(hop.way_back)
}

/// Checks a downgrade from `from` to `to`, by etcd's own downgrade or within a minor.
///
/// # Errors
/// If there is no such downgrade; the refusal names the rule.
pub fn judge_down(rules: &Rules, from: &Version, to: &Version) -> Result<WayBack, HopRefusal> {
    for version in [from, to] {
        if !version.pre.is_empty() || !version.build.is_empty() {
            return Err(HopRefusal::PreRelease { version: version.clone() });
        }
    }
    let (old, new) = ((from.major, from.minor), (to.major, to.minor));
    if to >= from {
        return Err(HopRefusal::NotDown { from: from.clone(), to: to.clone() });
    }
    if let Some(avoid) = rules.avoided(to) {
        return Err(HopRefusal::BadTarget { to: to.clone(), why: format!("{} ({})", avoid.why, avoid.source) });
    }
    if old == new && (rules.hop_from(old).is_some() || rules.hop_to(old).is_some()) {
        return Ok(WayBack::Always);
    }
    match rules.down_from(old) {
        Some(Down { to: next, least: Some(least), why, .. }) if *next == new && from < least => {
            Err(HopRefusal::SourceTooOld {
                from: from.clone(),
                floor: least.clone(),
                why: why.clone().unwrap_or_default(),
                remedy: PATCH_FIRST,
            })
        }
        // Until the last member is downgraded, the higher binary can serve in the cluster, as it did when the downgrade started.
        Some(down) if down.to == new => Ok(WayBack::Always),
        Some(down) if new < down.to => {
            let via = format!("{}.{}", down.to.0, down.to.1);
            Err(HopRefusal::SkipsMinor { from: from.clone(), to: to.clone(), via })
        }
        _ => Err(lower(rules, from, to, true)),
    }
}

/// Whether a binary refuses to start in a cluster that has already been upgraded past it.
#[must_use]
pub fn refuses_risen(old: &Version) -> bool {
    since::REFUSES_A_NEWER_CLUSTER.holds(old)
}

fn no_rules(rules: &Rules, from: &Version, to: &Version) -> HopRefusal {
    let minors: Vec<String> =
        rules.hops.iter().map(|hop| format!("{}.{} to {}.{}", hop.from.0, hop.from.1, hop.to.0, hop.to.1)).collect();
    HopRefusal::NoRules { from: from.clone(), to: to.clone(), known: minors.join(", ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judged(from: &str, to: &str) -> Result<WayBack, HopRefusal> {
        judge(Rules::built_in(), &from.parse().unwrap(), &to.parse().unwrap())
    }

    #[test]
    fn one_minor_up_is_allowed_and_reversible_while_mixed() {
        assert_eq!(judged("2.0.5", "2.1.1"), Ok(WayBack::WhileMixed));
        assert_eq!(judged("2.0.13", "2.1.3"), Ok(WayBack::WhileMixed));
        assert_eq!(judged("3.5.35", "3.6.16"), Ok(WayBack::WhileMixed));
    }

    #[test]
    fn an_old_binary_refuses_a_cluster_that_has_risen_from_2_2_5_on() {
        let refuses = |old: &str| refuses_risen(&old.parse().unwrap());
        assert!(["2.2.5", "2.3.8", "3.5.35"].into_iter().all(refuses));
        assert!(!["2.0.5", "2.1.1", "2.2.4"].into_iter().any(refuses));
    }

    /// A cluster is downgraded only on request, from releases that etcd itself can downgrade, and only once the data of all members is of the lower
    /// minor.
    #[test]
    fn downgrades_are_possible_from_3_6_on_and_within_a_minor() {
        let down = |from: &str, to: &str| judge_down(Rules::built_in(), &from.parse().unwrap(), &to.parse().unwrap());
        for (from, to) in [("3.7.3", "3.6.16"), ("3.6.16", "3.5.35"), ("3.6.16", "3.6.15"), ("3.4.23", "3.4.13")] {
            assert_eq!(down(from, to), Ok(WayBack::Always), "{from} to {to}");
        }
        assert!(matches!(down("3.0.17", "2.3.8"), Err(HopRefusal::Downgrade { .. })));
        let by_hand = down("3.5.35", "3.4.23").unwrap_err().to_string();
        assert!(
            by_hand.contains("3.4.32 or later") && by_hand.contains("--next-cluster-version-compatible"),
            "{by_hand}"
        );
        assert!(matches!(down("3.7.1", "3.6.16"), Err(HopRefusal::SourceTooOld { floor, .. }) if floor.patch == 2));
        assert!(matches!(down("3.7.3", "3.5.35"), Err(HopRefusal::SkipsMinor { .. })));
        assert!(matches!(down("3.6.16", "3.5.5"), Err(HopRefusal::BadTarget { .. })));
        assert!(matches!(down("3.6.16", "3.6.16"), Err(HopRefusal::NotDown { .. })));
        assert!(matches!(down("3.6.16", "3.7.3"), Err(HopRefusal::NotDown { .. })));
    }

    #[test]
    fn data_opened_by_a_new_release_may_be_unreadable_for_the_old_one() {
        assert_eq!(judged("2.3.8", "3.0.17"), Ok(WayBack::UntilFirstStart));
        assert_eq!(judged("3.2.32", "3.3.27"), Ok(WayBack::WhileMixed));
        assert!(matches!(judged("3.2.9", "3.3.27"), Err(HopRefusal::SourceTooOld { .. })));
    }

    #[test]
    fn a_minimum_patch_is_installed_first() {
        assert!(
            matches!(judged("3.5.21", "3.6.16"), Err(HopRefusal::SourceTooOld { ref floor, .. }) if floor.patch == 32)
        );
        assert_eq!(judged("3.5.21", "3.5.35"), Ok(WayBack::Always));
        assert!(matches!(judged("3.6.8", "3.7.3"), Err(HopRefusal::SourceTooOld { .. })));
    }

    #[test]
    fn refuses_releases_that_are_known_to_be_bad() {
        assert!(matches!(judged("3.4.13", "3.5.5"), Err(HopRefusal::BadTarget { .. })));
        assert!(matches!(judged("3.5.35", "3.6.4"), Err(HopRefusal::BadTarget { .. })));
        assert!(matches!(judged("3.4.9", "3.4.12"), Err(HopRefusal::BadTarget { .. })));
    }

    #[test]
    fn a_patch_may_always_be_undone() {
        assert_eq!(judged("2.0.5", "2.0.13"), Ok(WayBack::Always));
        assert_eq!(judged("2.1.1", "2.1.3"), Ok(WayBack::Always));
    }

    #[test]
    fn refuses_to_skip_a_minor_and_names_the_missing_one() {
        let refusal = judged("2.0.5", "2.2.5").unwrap_err();
        assert!(matches!(refusal, HopRefusal::SkipsMinor { ref via, .. } if via == "2.1"), "{refusal}");
        assert!(matches!(judged("2.1.1", "2.3.8"), Err(HopRefusal::SkipsMinor { ref via, .. }) if via == "2.2"));
    }

    #[test]
    fn refuses_sources_that_may_panic() {
        for from in ["2.0.0", "2.0.2"] {
            assert!(matches!(judged(from, "2.1.1"), Err(HopRefusal::SourceTooOld { .. })), "{from}");
            // An upgrade within the minor also passes through a mixed cluster.
            assert!(matches!(judged(from, "2.0.8"), Err(HopRefusal::SourceTooOld { .. })), "{from}");
        }
        assert!(judged("2.0.3", "2.1.1").is_ok());
    }

    #[test]
    fn refuses_downgrades_and_hops_without_a_rule() {
        assert!(matches!(judged("2.1.1", "2.0.5"), Err(HopRefusal::Downgrade { .. })));
        let words = |from: &str, to: &str| judged(from, to).unwrap_err().to_string();
        for (from, to) in [("3.5.35", "3.5.21"), ("3.6.16", "3.5.35"), ("3.7.3", "3.5.35")] {
            let refused = words(from, to);
            assert!(
                refused.contains(&format!("use `quorate run etcd-downgrade` with `-e etcd_version={to}`")),
                "{refused}"
            );
        }
        assert!(words("3.5.35", "3.4.13").contains("quorate does not downgrade 3.5, but you can"));
        let refused = words("3.4.23", "3.3.27");
        assert!(
            !refused.contains("has risen")
                && refused.contains("etcd cannot be downgraded once the cluster version is 3.4")
        );
        assert!(
            refused.contains("you can put the old program back by hand") && !refused.contains("cannot read its data")
        );
        assert!(words("3.0.17", "2.3.8").contains("2.3 cannot read its data"));
        assert!(matches!(judged("3.7.3", "3.8.0"), Err(HopRefusal::NoRules { .. })));
        assert!(matches!(judged("3.7.3", "4.0.0"), Err(HopRefusal::NoRules { .. })));
        assert!(matches!(judged("2.0.5-rc.1", "2.1.1"), Err(HopRefusal::PreRelease { .. })));
    }
}
