//! The rows of the rules table: one type for each kind of rule, with its source and date.

use jiff::civil::Date;
use semver::{Version, VersionReq};
use serde::{Deserialize, Deserializer, de};

/// A minor release: the major and the minor number.
pub type Minor = (u64, u64);

/// Returns the minor of a version.
#[must_use]
pub fn minor_of(version: &Version) -> Minor {
    (version.major, version.minor)
}

/// Whether the old binary can come back on one member after an upgrade.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WayBack {
    /// At any time: the minor does not change.
    Always,
    /// Until the cluster version rises, which happens once every member runs the new minor.
    WhileMixed,
    /// Only if the new binary has never opened the data: it converts the data to a form that the old one cannot read.
    UntilFirstStart,
    /// Never: the old binary cannot read the new one's data.
    Never,
}

/// What must be done on the old minor, with all members on it, before the first member is upgraded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum First {
    /// One write through the v3 API.
    V3Write,
    /// A raft snapshot on every member, taken after the member started on that minor.
    Snapshot,
    /// All keys of the v2 store are deleted.
    V2Delete,
    /// All keys of the v2 store are copied into the v3 store and deleted.
    V2Migrate,
}

impl First {
    /// All variants.
    pub const ALL: [Self; 4] = [Self::V3Write, Self::Snapshot, Self::V2Delete, Self::V2Migrate];

    /// The name in rules and playbooks.
    #[must_use]
    pub fn word(self) -> &'static str {
        match self {
            Self::V3Write => "v3-write",
            Self::Snapshot => "snapshot",
            Self::V2Delete => "v2-delete",
            Self::V2Migrate => "v2-migrate",
        }
    }

    /// A description for people.
    #[must_use]
    pub fn in_words(self) -> &'static str {
        match self {
            Self::V3Write => "one write through the v3 API",
            Self::Snapshot => "a raft snapshot on every member, taken after its start",
            Self::V2Delete => "every key of the v2 store is deleted",
            Self::V2Migrate => "every key of the v2 store is copied into the v3 store, compared, and deleted",
        }
    }
}

/// An upgrade from one minor to the next.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Hop {
    /// The minor it starts from.
    #[serde(deserialize_with = "minor")]
    pub from: Minor,
    /// The minor it leads to.
    #[serde(deserialize_with = "minor")]
    pub to: Minor,
    /// Whether and how long the old binary can come back.
    pub way_back: WayBack,
    /// The minimum patch of the old minor that can come back.
    pub back_from: Option<Version>,
    /// What must be done before the upgrade.
    #[serde(default)]
    pub first: Vec<First>,
    /// The reason for `first` or `way_back`, if there is one.
    pub why: Option<String>,
    /// Why a cluster with authentication needs the operator's consent for this hop, or cannot make it.
    pub auth: Option<String>,
    /// The source of `auth`.
    pub auth_source: Option<String>,
    /// Whether the hop is impossible with authentication on, even with consent.
    #[serde(default)]
    pub without_auth: bool,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// The minimum patch from which a minor can be upgraded.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Floor {
    /// The minor.
    #[serde(deserialize_with = "minor")]
    pub minor: Minor,
    /// The minimum patch.
    pub least: Version,
    /// Whether it also applies to upgrades to another patch of the same minor.
    #[serde(default)]
    pub within: bool,
    /// Why.
    pub why: String,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// A patch that needs preparation when a member comes from an earlier patch of the same minor.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Patch {
    /// The first such patch.
    pub at: Version,
    /// What must be done before the upgrade.
    pub first: Vec<First>,
    /// The reason.
    pub why: String,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// Releases to avoid.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Avoid {
    /// The releases, in the form of Cargo's requirements: `>=3.5.0, <3.5.3`.
    pub versions: VersionReq,
    /// Whether they are bad only for clusters with authentication.
    #[serde(default)]
    pub with_auth: bool,
    /// Why.
    pub why: String,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// An option that a release no longer has.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Gone {
    /// The option's name, without dashes.
    pub name: String,
    /// The first minor that exits at start-up if the option is on the command line.
    #[serde(deserialize_with = "minor")]
    pub gone: Minor,
    /// The option's new name.
    pub becomes: Option<String>,
    /// The gate in `feature-gates` that replaces it.
    pub gate: Option<String>,
    /// The first minor that knows the new name or gate; `gone` by default.
    #[serde(default, deserialize_with = "some_minor")]
    pub since: Option<Minor>,
    /// The replacement if the option is true, as `name=value`; if it is false, there is none.
    pub where_true: Option<String>,
    /// An additional effect of the old option, which is therefore set along with the new name, as `name=value`.
    pub also: Option<String>,
    /// Whether the option can be removed without loss.
    #[serde(default)]
    pub drop: bool,
    /// Whether the cluster's clients depend on the option, so that only the operator can decide what replaces it.
    #[serde(default)]
    pub decide: bool,
    /// An explanation, if one is needed.
    pub why: Option<String>,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// A downgrade from one minor to the next lower one, by etcd's own downgrade.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Down {
    /// The minor it starts from.
    #[serde(deserialize_with = "minor")]
    pub from: Minor,
    /// The minor it leads to.
    #[serde(deserialize_with = "minor")]
    pub to: Minor,
    /// The minimum patch from which the downgrade can start.
    pub least: Option<Version>,
    /// The reason for the minimum patch.
    pub why: Option<String>,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// A downgrade that etcd supports and quorate does not do.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ByHand {
    /// The minor it starts from.
    #[serde(deserialize_with = "minor")]
    pub from: Minor,
    /// The minor it leads to.
    #[serde(deserialize_with = "minor")]
    pub to: Minor,
    /// How to do it, and under which conditions.
    pub how: String,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// A fault that later patches fix; quorate warns about upgrades to a release that has it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mended {
    /// The fault.
    pub fault: String,
    /// The first patch without it, of each minor that had it.
    pub by: Vec<Version>,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// A minor that gets no more patches.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Ended {
    /// The minor.
    #[serde(deserialize_with = "minor")]
    pub minor: Minor,
    /// The last patch of the minor.
    pub last: Version,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// An option that releases before a minor do not know, unless a [`Gone`] row already implies it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct New {
    /// The option's name, without dashes.
    pub name: String,
    /// The first minor in which every release knows the option.
    #[serde(deserialize_with = "minor")]
    pub since: Minor,
    /// The first patches of earlier minors that know the option.
    #[serde(default)]
    pub patches: Vec<Version>,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// A value that a release no longer accepts.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rejected {
    /// The option's name, without dashes.
    pub name: String,
    /// The value.
    pub value: String,
    /// The first minor that exits at start-up with this value.
    #[serde(deserialize_with = "minor")]
    pub gone: Minor,
    /// The value that replaces it.
    pub becomes: String,
    /// Why.
    pub why: String,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

/// An option that is stricter from a minor on, unless another option is also set.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Stricter {
    /// The option's name, without dashes.
    pub name: String,
    /// The first minor in which the option is stricter.
    #[serde(deserialize_with = "minor")]
    pub since: Minor,
    /// Options with which earlier releases were already as strict; the first one is the one to set now.
    pub unless: Vec<String>,
    /// The option with the URLs that the rule concerns; the rule applies only if one of them uses TLS.
    pub urls: String,
    /// What the option now requires.
    pub why: String,
    /// The source of the rule.
    pub source: String,
    /// When it was read or seen.
    pub date: Date,
}

impl New {
    /// Whether a version knows the option.
    #[must_use]
    pub fn is_known(&self, version: &Version) -> bool {
        let here = minor_of(version);
        here >= self.since || self.patches.iter().any(|patch| minor_of(patch) == here && patch <= version)
    }
}

fn minor<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Minor, D::Error> {
    let text = String::deserialize(deserializer)?;
    let parts = text.split_once('.').and_then(|(major, minor)| Some((major.parse().ok()?, minor.parse().ok()?)));
    parts.ok_or_else(|| de::Error::custom(format!("expected a minor such as \"3.5\", found \"{text}\"")))
}

fn some_minor<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Minor>, D::Error> {
    minor(deserializer).map(Some)
}
