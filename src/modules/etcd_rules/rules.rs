//! The rules about etcd's releases as a dated table: hops, minimum patches, releases to avoid.
//!
//! They change with each etcd release, so they are data in `rules/rules.toml`; a file of the user's can add or replace rows.

#[cfg(test)]
mod options;
mod page;
mod rows;

use std::sync::LazyLock;

use jiff::civil::Date;
use semver::Version;
use serde::Deserialize;

pub use rows::{
    Avoid, ByHand, Down, Ended, First, Floor, Gone, Hop, Mended, Minor, New, Patch, Rejected, Stricter, WayBack,
    minor_of,
};

/// All rules about etcd's releases.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rules {
    /// Upgrades from minor to minor.
    #[serde(default, rename = "hop")]
    pub hops: Vec<Hop>,
    /// Minimum patches.
    #[serde(default, rename = "floor")]
    pub floors: Vec<Floor>,
    /// Patches before which something must be done.
    #[serde(default, rename = "patch")]
    pub patches: Vec<Patch>,
    /// Releases that are known to be bad.
    #[serde(default, rename = "avoid")]
    pub avoid: Vec<Avoid>,
    /// Options that releases no longer have.
    #[serde(default, rename = "option")]
    pub options: Vec<Gone>,
    /// Downgrades from minor to minor.
    #[serde(default, rename = "down")]
    pub downs: Vec<Down>,
    /// Options that are new.
    #[serde(default)]
    pub new: Vec<New>,
    /// Values that releases no longer accept.
    #[serde(default, rename = "value")]
    pub values: Vec<Rejected>,
    /// Downgrades that quorate does not do.
    #[serde(default)]
    pub by_hand: Vec<ByHand>,
    /// Faults that patches fix.
    #[serde(default)]
    pub mended: Vec<Mended>,
    /// Minors without further patches.
    #[serde(default)]
    pub ended: Vec<Ended>,
    /// Options that are stricter than before.
    #[serde(default)]
    pub stricter: Vec<Stricter>,
}

/// Why rules could not be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct RulesFault {
    /// The byte offset in the text.
    pub at: usize,
    /// The problem.
    pub message: String,
}

const OURS: &str = include_str!("rules/rules.toml");

/// The built-in rules; a test parses them, so they are never empty.
static BUILT_IN: LazyLock<Rules> = LazyLock::new(|| Rules::from_text(OURS).unwrap_or_default());

impl Rules {
    /// Returns the rules that are built into quorate.
    #[must_use]
    pub fn built_in() -> &'static Self {
        &BUILT_IN
    }

    /// Parses rules.
    ///
    /// # Errors
    /// If the text is not TOML, a key is unknown or missing, or a value is invalid.
    pub fn from_text(text: &str) -> Result<Self, RulesFault> {
        toml::from_str(text).map_err(|fault| RulesFault {
            at: fault.span().map_or(0, |span| span.start),
            message: fault.message().to_owned(),
        })
    }

    /// Merges other rules into these: if two rows have the same key, the newer one applies, and with equal dates the one in `other`.
    #[must_use]
    pub fn overlaid(mut self, other: Self) -> Self {
        lay(&mut self.hops, other.hops, |a, b| (a.from, a.to) == (b.from, b.to), |row| row.date);
        lay(&mut self.floors, other.floors, |a, b| a.minor == b.minor, |row| row.date);
        lay(&mut self.patches, other.patches, |a, b| a.at == b.at, |row| row.date);
        lay(&mut self.avoid, other.avoid, |a, b| a.versions == b.versions, |row| row.date);
        lay(&mut self.options, other.options, |a, b| (&a.name, a.gone) == (&b.name, b.gone), |row| row.date);
        lay(&mut self.downs, other.downs, |a, b| (a.from, a.to) == (b.from, b.to), |row| row.date);
        lay(&mut self.new, other.new, |a, b| a.name == b.name, |row| row.date);
        let key = |row: &Rejected| (row.name.clone(), row.value.clone(), row.gone);
        lay(&mut self.values, other.values, |a, b| key(a) == key(b), |row| row.date);
        lay(&mut self.by_hand, other.by_hand, |a, b| (a.from, a.to) == (b.from, b.to), |row| row.date);
        lay(&mut self.mended, other.mended, |a, b| a.fault == b.fault, |row| row.date);
        lay(&mut self.ended, other.ended, |a, b| a.minor == b.minor, |row| row.date);
        lay(&mut self.stricter, other.stricter, |a, b| (&a.name, a.since) == (&b.name, b.since), |row| row.date);
        self
    }

    /// Returns the downgrade from a minor.
    #[must_use]
    pub fn down_from(&self, minor: Minor) -> Option<&Down> {
        self.downs.iter().find(|down| down.from == minor)
    }

    /// Returns the downgrade from one minor to another that only an operator can do.
    #[must_use]
    pub fn down_by_hand(&self, from: Minor, to: Minor) -> Option<&ByHand> {
        self.by_hand.iter().find(|row| (row.from, row.to) == (from, to))
    }

    /// Returns the faults of a release that later patches of its minor fix, each with that patch.
    #[must_use]
    pub fn known_faults(&self, version: &Version) -> Vec<(&Mended, &Version)> {
        let mends = |patch: &&Version| minor_of(patch) == minor_of(version) && version < patch;
        self.mended.iter().filter_map(|row| Some((row, row.by.iter().find(mends)?))).collect()
    }

    /// Returns the row of a minor that gets no more patches.
    #[must_use]
    pub fn ended(&self, minor: Minor) -> Option<&Ended> {
        self.ended.iter().find(|row| row.minor == minor)
    }

    /// Lists the first releases with an option that was introduced in patches, for people.
    #[must_use]
    pub fn known_from(&self, option: &str) -> Option<String> {
        let row = self.new.iter().find(|new| new.name == option && !new.patches.is_empty())?;
        let patches: Vec<String> = row.patches.iter().map(ToString::to_string).collect();
        let patches = patches.join(", ");
        // The next minor may no longer have an option that a patch introduced.
        let gone = self.options.iter().any(|gone| gone.name == option && gone.gone <= row.since);
        Some(if gone { patches } else { format!("{patches} and {}.{}.0", row.since.0, row.since.1) })
    }

    /// Returns the first minor that knows an option, if the option is too new for a version, and the option's older name, if that version has one.
    #[must_use]
    pub fn too_new(&self, option: &str, version: &Version) -> Option<(Minor, Option<&str>)> {
        let here = (version.major, version.minor);
        if self.new.iter().any(|new| new.name == option && new.is_known(version)) {
            return None;
        }
        // Without a row that says since when it exists, nothing speaks against the option.
        let renamed = self.options.iter().filter(|gone| gone.becomes.as_deref() == Some(option));
        let renamed = renamed.filter_map(|gone| Some((gone.since?, gone.name.as_str()))).next();
        // The older name may also be newer than the version.
        let knows = |old: &&str| self.new.iter().all(|new| new.name != *old || new.is_known(version));
        let renamed = renamed.map(|(since, old)| (since, Some(old).filter(knows)));
        let new = self.new.iter().find(|new| new.name == option).map(|new| (new.since, None));
        new.or(renamed).filter(|(since, _)| here < *since)
    }

    /// Returns the upgrade from a minor.
    #[must_use]
    pub fn hop_from(&self, minor: Minor) -> Option<&Hop> {
        self.hops.iter().find(|hop| hop.from == minor)
    }

    /// Returns the upgrade to a minor.
    #[must_use]
    pub fn hop_to(&self, minor: Minor) -> Option<&Hop> {
        self.hops.iter().find(|hop| hop.to == minor)
    }

    /// Returns the minimum patch of a minor.
    #[must_use]
    pub fn floor_of(&self, minor: Minor) -> Option<&Floor> {
        self.floors.iter().find(|floor| floor.minor == minor)
    }

    /// Returns the patch between two versions of one minor that needs preparation, if there is one.
    #[must_use]
    pub fn patch_between(&self, from: &Version, to: &Version) -> Option<&Patch> {
        let between = |patch: &&Patch| minor_of(&patch.at) == minor_of(from) && *from < patch.at && patch.at <= *to;
        self.patches.iter().find(between)
    }

    /// Returns the row of an option that a version no longer has.
    #[must_use]
    pub fn gone(&self, option: &str, version: &Version) -> Option<&Gone> {
        self.options.iter().find(|gone| gone.name == option && (version.major, version.minor) >= gone.gone)
    }

    /// Returns the row of an option that has a new name or a gate in a version that still accepts the old name.
    #[must_use]
    pub fn renamed(&self, option: &str, version: &Version) -> Option<&Gone> {
        let here = minor_of(version);
        let is_it = |gone: &&Gone| gone.name == option && here < gone.gone;
        self.options.iter().filter(is_it).find(|gone| gone.since.is_some_and(|since| since <= here))
    }

    /// Returns the row of a value that a version no longer accepts.
    #[must_use]
    pub fn rejected(&self, option: &str, value: &str, version: &Version) -> Option<&Rejected> {
        let is_it = |row: &&Rejected| row.name == option && row.value == value;
        self.values.iter().filter(is_it).find(|row| (version.major, version.minor) >= row.gone)
    }

    /// Returns the row of an option that becomes stricter between two versions.
    #[must_use]
    pub fn stricter(&self, option: &str, from: &Version, to: &Version) -> Option<&Stricter> {
        let crossed = |row: &&Stricter| minor_of(from) < row.since && row.since <= minor_of(to);
        self.stricter.iter().filter(|row| row.name == option).find(crossed)
    }

    /// Returns the reason to avoid a release, if there is one.
    #[must_use]
    pub fn avoided(&self, version: &Version) -> Option<&Avoid> {
        self.avoid.iter().find(|avoid| !avoid.with_auth && avoid.versions.matches(version))
    }

    /// Returns the reason to avoid a release in a cluster with authentication, if there is one.
    #[must_use]
    pub fn avoided_with_auth(&self, version: &Version) -> Option<&Avoid> {
        self.avoid.iter().find(|avoid| avoid.versions.matches(version))
    }
}

fn lay<T>(rows: &mut Vec<T>, others: Vec<T>, same: impl Fn(&T, &T) -> bool, date: impl Fn(&T) -> Date) {
    for other in others {
        match rows.iter_mut().find(|row| same(row, &other)) {
            Some(row) if date(&other) >= date(row) => *row = other,
            Some(_) => {}
            None => rows.push(other),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_built_in_rules_lead_from_2_0_to_3_7() {
        let rules = Rules::from_text(OURS).unwrap();
        let mut minor = (2, 0);
        let mut way = vec![minor];
        while let Some(hop) = rules.hop_from(minor) {
            minor = hop.to;
            way.push(minor);
        }
        assert_eq!(way.len(), 12);
        assert_eq!(minor, (3, 7));
        assert_eq!(rules.hops.len(), 11);
        for floor in &rules.floors {
            assert_eq!((floor.least.major, floor.least.minor), floor.minor);
        }
    }

    #[test]
    fn each_removed_option_has_one_replacement() {
        for row in &Rules::from_text(OURS).unwrap().options {
            let ways = [row.becomes.is_some(), row.gate.is_some(), row.where_true.is_some(), row.drop, row.decide];
            assert_eq!(ways.iter().filter(|way| **way).count(), 1, "{row:?}");
            assert!(!row.decide || row.why.is_some(), "{row:?}");
            for said in row.where_true.iter().chain(&row.also) {
                assert!(
                    said.split_once('=').is_some_and(|(name, value)| !name.is_empty() && !value.is_empty()),
                    "{row:?}"
                );
            }
        }
    }

    #[test]
    fn a_newer_rule_replaces_the_built_in_one() {
        let row = |date: &str, least: &str| {
            let text = format!("[[floor]]\nminor='3.5'\nleast='{least}'\nwhy='x'\nsource='y'\ndate='{date}'\n");
            Rules::from_text(&text).unwrap()
        };
        let least = |rules: Rules| rules.floor_of((3, 5)).unwrap().least.to_string();
        assert_eq!(least(Rules::built_in().clone().overlaid(row("2027-01-01", "3.5.40"))), "3.5.40");
        assert_eq!(least(Rules::built_in().clone().overlaid(row("2020-01-01", "3.5.40"))), "3.5.32");
        assert_eq!(least(Rules::default().overlaid(row("2020-01-01", "3.5.1"))), "3.5.1");
    }

    #[test]
    fn an_option_is_too_new_only_for_releases_before_it() {
        let too_new = |option: &str, version: &str| Rules::built_in().too_new(option, &version.parse().unwrap());
        let experimental = Some(((3, 6), Some("experimental-corrupt-check-time")));
        assert_eq!(too_new("corrupt-check-time", "3.5.35"), experimental);
        assert_eq!(too_new("corrupt-check-time", "3.6.16"), None);
        assert_eq!(too_new("feature-gates", "3.5.35"), Some(((3, 6), None)));
        for (option, version) in [("trusted-ca-file", "2.1.1"), ("data-dir", "2.0.5"), ("log-outputs", "3.4.13")] {
            assert_eq!(too_new(option, version), None, "{option} {version}");
        }
    }

    #[test]
    fn an_option_that_came_with_patches_is_known_from_each_of_them_on() {
        let rules = Rules::built_in();
        let known = |option: &str, version: &str| rules.too_new(option, &version.parse().unwrap()).is_none();
        for (option, first, last) in [
            ("max-concurrent-streams", "3.4.20", "3.4.19"),
            ("max-concurrent-streams", "3.5.5", "3.5.4"),
            ("tls-min-version", "3.4.25", "3.4.24"),
            ("tls-max-version", "3.5.8", "3.5.7"),
            ("listen-client-http-urls", "3.6.0", "3.5.7"),
            ("auth-token-ttl", "3.3.23", "3.3.22"),
            ("auth-token-ttl", "3.4.10", "3.4.9"),
        ] {
            assert!(known(option, first) && !known(option, last), "{option} {first}");
        }
        assert_eq!(rules.known_from("max-concurrent-streams").unwrap(), "3.4.20, 3.5.5 and 3.6.0");
        assert_eq!(rules.known_from("next-cluster-version-compatible").unwrap(), "3.4.32");
        assert_eq!(rules.known_from("feature-gates"), None);
        // The older name is not suggested for a release that does not know it either.
        let old_name = |version: &str| rules.too_new("compaction-sleep-interval", &version.parse().unwrap()).unwrap().1;
        assert_eq!((old_name("3.5.15"), old_name("3.5.16")), (None, Some("experimental-compaction-sleep-interval")));
    }

    #[test]
    fn faults_of_a_release_are_listed_until_the_fixing_patch() {
        let holes = |version: &str| {
            let version = version.parse().unwrap();
            let faults = Rules::built_in().known_faults(&version).into_iter();
            faults.map(|(_, patch)| patch.to_string()).collect::<Vec<_>>()
        };
        assert_eq!(holes("3.5.29"), ["3.5.30", "3.5.32", "3.5.33"]);
        assert_eq!(holes("3.6.8").first().unwrap(), "3.6.9");
        for sound in ["3.4.45", "3.5.33", "3.5.35", "3.6.14", "3.6.16", "3.7.3"] {
            assert_eq!(holes(sound), [""; 0], "{sound}");
        }
        assert!(Rules::built_in().ended((3, 4)).is_some() && Rules::built_in().ended((3, 5)).is_none());
    }

    #[test]
    fn some_releases_are_avoided_only_with_authentication() {
        let version = "3.3.10".parse().unwrap();
        assert!(Rules::built_in().avoided(&version).is_none());
        assert!(Rules::built_in().avoided_with_auth(&version).is_some());
    }

    #[test]
    fn invalid_rules_are_refused_with_their_place() {
        let fault = Rules::from_text("[[hop]]\nfrom = '3'\n").unwrap_err();
        assert!(fault.message.contains("a minor such as") && fault.at > 0, "{fault:?}");
        for text in ["[[hope]]", "[[avoid]]\nversions='x'", "[[floor]]\nminor='3.5'\nleast='3.5'", "x"] {
            assert!(Rules::from_text(text).is_err(), "{text}");
        }
    }

    #[test]
    fn known_bad_releases_are_found_and_their_neighbours_are_not() {
        let rules = Rules::built_in();
        for bad in ["3.2.0", "3.3.21", "3.3.24", "3.4.0", "3.4.8", "3.4.12", "3.4.21", "3.5.0", "3.5.5", "3.6.4"] {
            assert!(rules.avoided(&bad.parse().unwrap()).is_some(), "{bad}");
        }
        for good in ["2.1.1", "3.2.32", "3.3.27", "3.4.9", "3.4.13", "3.4.23", "3.5.6", "3.5.35", "3.6.5", "3.7.3"] {
            assert!(rules.avoided(&good.parse().unwrap()).is_none(), "{good}");
        }
    }
}
