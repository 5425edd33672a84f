//! Tests of the rules against the options that each release accepts, as listed by `scripts/options`.

use std::collections::BTreeMap;

use semver::Version;

use super::{Minor, Rules, minor_of};

/// Names that are valid only in configuration files.
const KEYS_ONLY: [&str; 1] = ["experimental-snapshot-catch-up-entries"];
/// Options that no release in the table has: a patch that the lab does not build introduced them, and the next minor removed them.
const NOT_ASKED: [&str; 1] = ["next-cluster-version-compatible"];

/// The options that each release accepts.
struct Taken {
    releases: Vec<Version>,
    options: BTreeMap<&'static str, Vec<bool>>,
}

impl Taken {
    fn read() -> Self {
        let lines = include_str!("options.txt").lines().filter(|line| !line.starts_with('#'));
        let mut lines = lines.map(|line| line.split_once(' ').unwrap());
        let releases = lines.next().unwrap().1.split(' ').map(|version| version.parse().unwrap()).collect();
        let options = lines.map(|(name, taken)| (name, taken.chars().map(|mark| mark == '+').collect())).collect();
        Self { releases, options }
    }

    /// Returns each release, and whether it accepts an option.
    fn of(&self, option: &str) -> impl Iterator<Item = (&Version, bool)> {
        let taken = self.options.get(option);
        self.releases.iter().enumerate().map(move |(n, release)| (release, taken.is_some_and(|taken| taken[n])))
    }

    #[track_caller]
    fn expect(&self, option: &str, from: Minor, to: Option<Minor>, expected: bool) {
        for (release, taken) in self.of(option) {
            if minor_of(release) >= from && to.is_none_or(|to| minor_of(release) < to) {
                assert_eq!(taken, expected, "{option} in {release}");
            }
        }
    }
}

#[test]
fn removed_options_existed_before_and_their_replacements_exist() {
    let (taken, rules) = (Taken::read(), Rules::built_in());
    for row in &rules.options {
        taken.expect(&row.name, row.gone, None, false);
        if !KEYS_ONLY.contains(&row.name.as_str()) && !NOT_ASKED.contains(&row.name.as_str()) {
            let last = taken.of(&row.name).filter(|(release, _)| minor_of(release) < row.gone).last();
            assert!(last.is_some_and(|(_, taken)| taken), "{} is gone before {:?}", row.name, row.gone);
        }
        let since = row.since.unwrap_or(row.gone);
        let new = row.becomes.as_deref().or(row.gate.as_ref().map(|_| "feature-gates"));
        let others = row.where_true.iter().chain(&row.also).filter_map(|said| said.split('=').next());
        for name in new.into_iter().chain(others) {
            taken.expect(name, since, None, true);
        }
        if let (Some(new), Some(since)) = (&row.becomes, row.since) {
            taken.expect(new, (0, 0), Some(since), false);
        }
    }
}

#[test]
fn new_options_appear_in_the_release_that_the_rule_names() {
    let (taken, rules) = (Taken::read(), Rules::built_in());
    for row in &rules.new {
        for (release, taken) in taken.of(&row.name) {
            let gone = rules.gone(&row.name, release).is_some();
            assert_eq!(taken, row.is_known(release) && !gone, "{} in {release}", row.name);
        }
    }
}

#[test]
fn rules_for_stricter_options_and_removed_values_name_real_options() {
    let (taken, rules) = (Taken::read(), Rules::built_in());
    for row in &rules.stricter {
        taken.expect(&row.name, row.since, None, true);
        taken.expect(&row.urls, row.since, None, true);
        taken.expect(row.unless.first().unwrap(), row.since, None, true);
    }
    for row in &rules.values {
        let last = taken.of(&row.name).filter(|(release, _)| minor_of(release) < row.gone).last();
        assert!(last.is_some_and(|(_, taken)| taken), "{}", row.name);
    }
}

/// Covers every change that a member can make: to a later release, to another patch, or to the next lower minor by etcd's own downgrade.
#[test]
fn every_removed_option_has_a_rule_on_the_path() {
    let (taken, rules) = (Taken::read(), Rules::built_in());
    for option in taken.options.keys() {
        let of: Vec<(&Version, bool)> = taken.of(option).collect();
        for (from, _) in of.iter().filter(|(_, taken)| *taken) {
            for (to, _) in of.iter().filter(|(_, taken)| !taken) {
                let (old, new) = (minor_of(from), minor_of(to));
                let leads = to > from || old == new || rules.down_from(old).is_some_and(|down| down.to == new);
                let said = rules.gone(option, to).is_some() || rules.too_new(option, to).is_some();
                assert!(!leads || said, "{option} is in {from} and not in {to}");
            }
        }
    }
}
