//! The upgrade path from one version to another: one minor at a time, with the patches that the rules require and what must be done in between.

use std::collections::BTreeSet;

use jiff::civil::Date;
use semver::Version;

use super::hop::{HopRefusal, judge, judge_down};
use super::rules::{First, Minor, Rules, WayBack, minor_of};
use super::since;

/// One step of an upgrade path: a round over all members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The version before the step.
    pub from: Version,
    /// The version after the step; the same if members only restart to take a snapshot.
    pub to: Version,
    /// What must be done before the next step, once all members run `to`.
    pub then: Vec<First>,
    /// The reason for the step, for people: the rule behind it.
    pub why: String,
    /// The source of the rule, and the day it was read or seen.
    pub source: Option<String>,
    /// Whether the old binary can come back.
    pub back: WayBack,
    /// Whether the members must serve the v2 API, which they do from 3.4 on only with an option.
    pub keep_v2: bool,
}

impl Step {
    /// Creates a step that has no source.
    #[must_use]
    pub fn new(from: Version, to: Version, back: WayBack, why: impl Into<String>) -> Self {
        Self { from, to, then: Vec::new(), why: why.into(), source: None, back, keep_v2: false }
    }

    fn by(self, source: &str, date: Date) -> Self {
        Self { source: Some(format!("{source} ({date})")), ..self }
    }

    /// Describes until when the step can be undone, for people.
    #[must_use]
    pub fn back_in_words(&self) -> String {
        let Self { from, to, .. } = self;
        let (major, minor) = (to.major, to.minor);
        if to < from {
            return format!("a member can go back to {from} until the last one runs {to}; after that by an upgrade");
        }
        let after = match (major, minor) {
            (3, 5) => "after that only a manual downgrade can go below 3.5, and not with auth on".to_owned(),
            _ if since::DOWNGRADE.holds(to) => {
                format!("after that only etcd's own downgrade can go below {major}.{minor}")
            }
            _ => format!("after that no member can go back below {major}.{minor}"),
        };
        match self.back {
            WayBack::Always => format!("any member can go back to {from} at any time"),
            WayBack::WhileMixed => format!("a member can go back to {from} until the last one runs {to}; {after}"),
            WayBack::UntilFirstStart => {
                format!("a member can go back to {from} only if {to} has never opened its data; {after}")
            }
            WayBack::Never => format!("no member can go back to {from} after it has started with {to}"),
        }
    }
}

/// The option that makes a member serve the v2 API, and its value.
pub const ENABLE_V2: (&str, &str) = ("enable-v2", "true");

/// Whether a version serves the v2 API only with [`ENABLE_V2`].
#[must_use]
pub fn serves_v2_if_told(version: &Version) -> bool {
    since::V2_API_ON_REQUEST.holds(version)
}

/// Returns the index of the first step that ends the v2 API; `told` says whether the members have [`ENABLE_V2`] as long as it works.
#[must_use]
pub fn end_of_v2(steps: &[Step], told: bool) -> Option<usize> {
    let ends = |to: &Version| since::NO_V2_API.holds(to) || (!told && serves_v2_if_told(to));
    steps.iter().position(|step| step.from != step.to && ends(&step.to))
}

/// Removes the steps from the one on that ends the v2 API, and marks those that need [`ENABLE_V2`]; returns whether it removed any.
pub fn stop_with_v2(steps: &mut Vec<Step>) -> bool {
    let end = end_of_v2(steps, true);
    if let Some(end) = end {
        let from = steps.get(end).map(|step| step.from.clone());
        steps.truncate(end);
        match (steps.last_mut(), from) {
            // The removed step needs no preparation.
            (Some(last), _) => last.then.clear(),
            (None, Some(at)) => {
                steps.push(Step::new(at.clone(), at, WayBack::Always, "the v2 API ends with the next minor"));
            }
            (None, None) => {}
        }
    }
    for step in steps {
        step.keep_v2 = serves_v2_if_told(&step.to);
    }
    end.is_some()
}

/// The reason for a downgrade step.
const BY_ETCD: &str = "etcd itself converts its data to the lower minor before an older binary opens it";

/// Why there is no upgrade path.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PathFault {
    /// A rule forbids a step.
    #[error(transparent)]
    Refused(#[from] HopRefusal),
    /// A release for a part of the path is missing.
    #[error(transparent)]
    Missing(#[from] Box<Missing>),
}

/// A release that is needed on the path and not available.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{from} to {to} needs a release of {}.{}{}: {why}; found {found}", minor.0, minor.1, at_least(least.as_ref()))]
pub struct Missing {
    /// The start of the path.
    pub from: Version,
    /// The end of the path.
    pub to: Version,
    /// The minor of the missing release.
    pub minor: Minor,
    /// The minimum patch.
    pub least: Option<Version>,
    /// The reason why it is needed.
    pub why: String,
    /// The available releases of that minor.
    pub found: String,
}

fn at_least(least: Option<&Version>) -> String {
    least.map(|least| format!(", at least {least}")).unwrap_or_default()
}

/// Returns the newest available release of a minor that is at least `least` and not to be avoided.
fn best(rules: &Rules, available: &BTreeSet<Version>, of: Minor, least: Option<&Version>) -> Option<Version> {
    let good = |version: &&Version| {
        minor_of(version) == of
            && version.pre.is_empty()
            && rules.avoided(version).is_none()
            && least.is_none_or(|least| *version >= least)
    };
    available.iter().rev().find(good).cloned()
}

/// Returns the steps from `from` to `to` with the available releases. There is always at least one: if both versions are the same, it checks
/// whether anything is left to do.
///
/// For each minor in between, the path uses the newest available release that is not to be avoided. Another patch of the first minor comes
/// first only if a rule requires it.
///
/// # Errors
/// If a rule forbids a step, or a release is missing.
pub fn path(
    rules: &Rules,
    from: &Version,
    to: &Version,
    available: &BTreeSet<Version>,
) -> Result<Vec<Step>, PathFault> {
    let mut available = available.clone();
    available.insert(to.clone());
    if to < from {
        judge(rules, from, to)?;
    }
    let mut steps: Vec<Step> = Vec::new();
    let mut at = from.clone();
    while minor_of(&at) != minor_of(to) {
        let here = minor_of(&at);
        let Some(hop) = rules.hop_from(here) else {
            // Its error lists the hops in the rules.
            judge(rules, &at, to)?;
            break;
        };
        if let Some(floor) = rules.floor_of(here).filter(|floor| at < floor.least && !floor.within) {
            let missing = || Missing {
                from: from.clone(),
                to: to.clone(),
                minor: here,
                least: Some(floor.least.clone()),
                why: floor.why.clone(),
                found: found(&available, here),
            };
            let patch = best(rules, &available, here, Some(&floor.least)).ok_or_else(|| Box::new(missing()))?;
            let step = Step::new(at.clone(), patch.clone(), WayBack::Always, floor.why.clone());
            steps.push(step.by(&floor.source, floor.date));
            at = patch;
        }
        let next = if hop.to == minor_of(to) {
            to.clone()
        } else {
            let least = rules.floor_of(hop.to).map(|floor| &floor.least);
            let missing = || Missing {
                from: from.clone(),
                to: to.clone(),
                minor: hop.to,
                least: least.cloned(),
                why: "etcd can change by only one minor at a time".to_owned(),
                found: found(&available, hop.to),
            };
            // The release must be new enough for the next hop to start from it.
            best(rules, &available, hop.to, least).ok_or_else(|| Box::new(missing()))?
        };
        let back = judge(rules, &at, &next)?;
        match steps.last_mut() {
            Some(last) => last.then.clone_from(&hop.first),
            // What must be done on the first version of all needs its own round, in which members only restart.
            None if !hop.first.is_empty() => {
                let why = hop.why.clone().unwrap_or_default();
                let step = Step::new(at.clone(), at.clone(), WayBack::Always, why).by(&hop.source, hop.date);
                steps.push(Step { then: hop.first.clone(), ..step });
            }
            None => {}
        }
        let why = hop.why.clone().unwrap_or_else(|| "the next minor".to_owned());
        steps.push(Step::new(at.clone(), next.clone(), back, why).by(&hop.source, hop.date));
        at = next;
    }
    if at != *to {
        let back = judge(rules, &at, to)?;
        if let Some(patch) = rules.patch_between(&at, to) {
            let step = Step::new(at.clone(), at.clone(), WayBack::Always, patch.why.clone());
            steps.push(Step { then: patch.first.clone(), ..step.by(&patch.source, patch.date) });
        }
        steps.push(Step::new(at, to.clone(), back, "another patch of the same minor"));
    }
    if steps.is_empty() {
        steps.push(Step::new(to.clone(), to.clone(), WayBack::Always, "it already runs"));
    }
    Ok(steps)
}

/// Returns the downgrade steps from `from` to `to`, one minor at a time with the newest available releases.
///
/// # Errors
/// If there is no downgrade, or a release is missing.
pub fn path_down(
    rules: &Rules,
    from: &Version,
    to: &Version,
    available: &BTreeSet<Version>,
) -> Result<Vec<Step>, PathFault> {
    let mut steps: Vec<Step> = Vec::new();
    let mut at = from.clone();
    while at > *to {
        // `None` within a minor, and if there is no downgrade: then `judge_down` returns the reason.
        let down = rules.down_from(minor_of(&at)).filter(|down| minor_of(to) <= down.to);
        let next = match down {
            Some(down) if down.to != minor_of(to) => {
                let missing = || Missing {
                    from: from.clone(),
                    to: to.clone(),
                    minor: down.to,
                    least: None,
                    why: "etcd can change by only one minor at a time".to_owned(),
                    found: found(available, down.to),
                };
                best(rules, available, down.to, None).ok_or_else(|| Box::new(missing()))?
            }
            _ => to.clone(),
        };
        let back = judge_down(rules, &at, &next)?;
        steps.push(match down {
            Some(down) => Step::new(at, next.clone(), back, BY_ETCD).by(&down.source, down.date),
            None => Step::new(at, next.clone(), back, "another patch of the same minor"),
        });
        at = next;
    }
    if steps.is_empty() {
        if at != *to {
            judge_down(rules, &at, to)?;
        }
        steps.push(Step::new(to.clone(), to.clone(), WayBack::Always, "it already runs"));
    }
    Ok(steps)
}

fn found(available: &BTreeSet<Version>, of: Minor) -> String {
    let of: Vec<String> = available.iter().filter(|version| minor_of(version) == of).map(ToString::to_string).collect();
    if of.is_empty() { "none".to_owned() } else { of.join(", ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [&str; 12] = [
        "2.0.5", "2.1.1", "2.2.5", "2.3.8", "3.0.17", "3.1.20", "3.2.32", "3.3.27", "3.4.13", "3.5.35", "3.6.16",
        "3.7.3",
    ];

    fn walked(from: &str, to: &str, available: &[&str]) -> Result<Vec<String>, PathFault> {
        let available = available.iter().map(|version| version.parse().unwrap()).collect();
        let steps = path(Rules::built_in(), &from.parse().unwrap(), &to.parse().unwrap(), &available)?;
        let then = |step: &Step| step.then.iter().map(|first| format!(" {first:?}")).collect::<String>();
        Ok(steps.iter().map(|step| format!("{}>{}{}", step.from, step.to, then(step))).collect())
    }

    #[test]
    fn eleven_hops_with_their_preparations() {
        let steps = walked("2.0.5", "3.7.3", &ALL).unwrap();
        assert_eq!(
            steps,
            [
                "2.0.5>2.1.1",
                "2.1.1>2.2.5",
                "2.2.5>2.3.8",
                "2.3.8>3.0.17 V3Write",
                "3.0.17>3.1.20 V3Write",
                "3.1.20>3.2.32",
                "3.2.32>3.3.27",
                "3.3.27>3.4.13 Snapshot",
                "3.4.13>3.5.35 Snapshot",
                "3.5.35>3.6.16 Snapshot",
                "3.6.16>3.7.3",
            ]
        );
    }

    #[test]
    fn a_patch_is_installed_first_only_if_a_rule_requires_it() {
        assert_eq!(walked("3.5.21", "3.6.16", &ALL).unwrap(), ["3.5.21>3.5.35 Snapshot", "3.5.35>3.6.16"]);
        assert_eq!(walked("2.0.5", "2.1.1", &["2.0.8"]).unwrap(), ["2.0.5>2.1.1"]);
        assert_eq!(walked("2.0.5", "2.0.8", &[]).unwrap(), ["2.0.5>2.0.8"]);
    }

    #[test]
    fn preparations_for_the_first_hop_get_their_own_round() {
        assert_eq!(walked("3.6.16", "3.7.3", &ALL).unwrap(), ["3.6.16>3.6.16 Snapshot", "3.6.16>3.7.3"]);
        assert_eq!(walked("3.7.3", "3.7.3", &ALL).unwrap(), ["3.7.3>3.7.3"]);
    }

    #[test]
    fn a_patch_that_needs_a_write_first_gets_its_own_round() {
        assert_eq!(walked("3.1.5", "3.1.20", &ALL).unwrap(), ["3.1.5>3.1.5 V3Write", "3.1.5>3.1.20"]);
        assert_eq!(walked("3.1.5", "3.1.17", &ALL).unwrap(), ["3.1.5>3.1.5 V3Write", "3.1.5>3.1.17"]);
        assert_eq!(walked("3.1.5", "3.1.16", &ALL).unwrap(), ["3.1.5>3.1.16"]);
        assert_eq!(walked("3.1.17", "3.1.20", &ALL).unwrap(), ["3.1.17>3.1.20"]);
    }

    #[test]
    fn downgrades_go_one_minor_at_a_time() {
        let down = |from: &str, to: &str, available: &[&str]| {
            let available = available.iter().map(|version| version.parse().unwrap()).collect();
            let steps = path_down(Rules::built_in(), &from.parse().unwrap(), &to.parse().unwrap(), &available)?;
            let names = steps.iter().map(|step| format!("{}>{} {}", step.from, step.to, step.source.is_some()));
            Ok::<_, PathFault>(names.collect::<Vec<_>>())
        };
        assert_eq!(down("3.7.3", "3.5.35", &ALL).unwrap(), ["3.7.3>3.6.16 true", "3.6.16>3.5.35 true"]);
        assert_eq!(down("3.7.3", "3.6.16", &[]).unwrap(), ["3.7.3>3.6.16 true"]);
        assert_eq!(down("3.6.16", "3.6.8", &[]).unwrap(), ["3.6.16>3.6.8 false"]);
        assert_eq!(down("3.6.16", "3.6.16", &[]).unwrap(), ["3.6.16>3.6.16 false"]);
        assert!(matches!(down("3.7.3", "3.5.35", &[]), Err(PathFault::Missing(missing)) if missing.minor == (3, 6)));
        for (from, to) in [("3.7.3", "3.4.13"), ("3.5.35", "3.4.13"), ("2.1.1", "2.0.5"), ("3.5.35", "3.6.16")] {
            assert!(matches!(down(from, to, &ALL), Err(PathFault::Refused(_))), "{from} to {to}");
        }
    }

    #[test]
    fn the_v2_api_serves_to_3_5_where_members_are_told_to() {
        let steps = |from: &str, to: &str| {
            let all = ALL.iter().map(|version| version.parse().unwrap()).collect();
            path(Rules::built_in(), &from.parse().unwrap(), &to.parse().unwrap(), &all).unwrap()
        };
        let way = steps("3.2.32", "3.7.3");
        assert_eq!((end_of_v2(&way, false), end_of_v2(&way, true)), (Some(1), Some(3)));
        let stopped = |from: &str, to: &str| {
            let mut steps = steps(from, to);
            let cut = stop_with_v2(&mut steps);
            let told = |step: &Step| format!("{}>{} {} {}", step.from, step.to, step.then.len(), step.keep_v2);
            (steps.iter().map(told).collect::<Vec<_>>(), cut)
        };
        let kept = ["3.2.32>3.3.27 0 false", "3.3.27>3.4.13 1 true", "3.4.13>3.5.35 0 true"];
        assert_eq!(stopped("3.2.32", "3.7.3"), (kept.map(str::to_owned).to_vec(), true));
        assert!(!stopped("3.2.32", "3.5.35").1);
        // If the very first step would end it, the members stay as they are.
        assert_eq!(stopped("3.5.35", "3.6.16"), (vec!["3.5.35>3.5.35 0 true".to_owned()], true));
    }

    #[test]
    fn the_newest_good_release_of_each_minor_is_used() {
        let steps = walked("3.3.27", "3.5.35", &["3.4.9", "3.4.12", "3.4.13", "3.4.21"]).unwrap();
        assert_eq!(steps, ["3.3.27>3.4.13 Snapshot", "3.4.13>3.5.35"]);
    }

    #[test]
    fn reports_which_release_is_missing_and_why() {
        let fault = walked("2.0.5", "2.2.5", &[]).unwrap_err();
        assert!(matches!(&fault, PathFault::Missing(missing) if missing.minor == (2, 1)), "{fault}");
        let fault = walked("3.5.21", "3.6.16", &["3.5.31"]).unwrap_err().to_string();
        assert!(fault.contains("at least 3.5.32") && fault.contains("3.5.31"), "{fault}");
        let fault = walked("3.4.13", "3.6.16", &["3.5.31"]).unwrap_err().to_string();
        assert!(fault.contains("at least 3.5.32"), "{fault}");
    }

    #[test]
    fn the_rules_hold_at_every_step() {
        assert!(matches!(walked("2.0.0", "2.1.1", &ALL), Err(PathFault::Refused(HopRefusal::SourceTooOld { .. }))));
        assert!(matches!(walked("3.7.3", "3.6.16", &ALL), Err(PathFault::Refused(HopRefusal::OtherWay { .. }))));
        assert!(matches!(walked("3.4.13", "3.5.5", &ALL), Err(PathFault::Refused(HopRefusal::BadTarget { .. }))));
        assert!(matches!(walked("3.7.3", "3.9.0", &ALL), Err(PathFault::Refused(HopRefusal::NoRules { .. }))));
    }
}
