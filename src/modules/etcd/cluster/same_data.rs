//! Checks that all members hold the same keys: before the first is stopped, and when the last has come up.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use semver::Version;

use crate::etcd_rules::{self, ClusterView, HashBy, Sameness};
use crate::events::{Cause, Kind};
use crate::{Call, Failure};

use super::key_hash::{self, Told};
use super::survey::{PAUSE, Survey};

/// The number of looks. A compaction reaches all members within one heartbeat; ten looks with pauses in between take five seconds.
const ATTEMPTS: u32 = 10;

/// In a request, the newest revision that the member has.
const NEWEST: u64 = 0;

/// The result of the comparison, if no difference is known.
pub(crate) enum SameData {
    /// All members hold the same keys.
    Same,
    /// A member's release has no such hash.
    TooOld,
    /// Some members could not be queried; contains the reason.
    Unknown(String),
}

impl SameData {
    /// Warns if the comparison should have been possible but failed.
    pub(crate) fn say(self, call: &Call<'_>) -> Result<(), Failure> {
        match self {
            Self::Same | Self::TooOld => Ok(()),
            Self::Unknown(why) => {
                let text = format!("cannot check that all members hold the same keys: {why}");
                (call.say)(Kind::Warning { text })
            }
        }
    }
}

/// Compares the keys of all members.
///
/// # Errors
/// The cause: the keys differ, or a member did not report its hash.
pub(crate) async fn same_data(survey: &Survey) -> Result<SameData, Cause> {
    let mut why = String::new();
    for _ in 0..ATTEMPTS {
        match once(survey).await? {
            Once::Known(known) => return Ok(known),
            Once::Compared(_, Sameness::Same) => return Ok(SameData::Same),
            Once::Compared(revision, Sameness::Differ(each)) => {
                return Err(Cause::new(format!(
                    "the members do not hold the same keys: their hashes at revision {revision} are {each}\n\
                     replace the member that differs from the others (`quorate run etcd-replace`), or restore the cluster from a backup"
                )));
            }
            Once::Compared(revision, Sameness::NotNow) => {
                why = format!(
                    "the members' keys at revision {revision} could not be compared: the members keep compacting; run again when the compaction has finished"
                );
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
    Err(Cause::new(why))
}

/// The result of one look.
enum Once {
    Known(SameData),
    Compared(u64, Sameness),
}

async fn once(survey: &Survey) -> Result<Once, Cause> {
    let view = survey.look_at_all().await;
    let mut revision = u64::MAX;
    let mut versions = BTreeMap::new();
    for (host, told) in &view.hosts {
        let member = told.as_ref().map_err(|reason| Cause::on(host, reason))?;
        let version = member.version.server.clone();
        let store = member.store.as_ref().filter(|_| etcd_rules::hash_by(&version).is_some());
        let Some(store) = store else { return Ok(Once::Known(SameData::TooOld)) };
        revision = revision.min(store.revision);
        versions.insert(host.clone(), version);
    }
    // It is untested whether different minors compute the same hash before 3.5.10.
    let minors: BTreeSet<_> = versions.values().map(etcd_rules::minor_of).collect();
    if minors.len() > 1 && versions.values().any(|version| etcd_rules::hash_by(version) == Some(HashBy::Tool)) {
        let why = "the members run several minor versions, and before 3.5.10 hashes are comparable only within one"
            .to_owned();
        return Ok(Once::Known(SameData::Unknown(why)));
    }
    let compared = compare(survey, &versions, revision, revision).await?;
    if !matches!(compared, Once::Compared(_, Sameness::NotNow)) || !is_at(&view, revision) {
        return Ok(compared);
    }
    // An idle cluster is compacted up to its newest revision, and then gives the hash only for "the newest". That is the same revision on all members
    // if nothing was written meanwhile.
    let newest = compare(survey, &versions, revision, NEWEST).await?;
    Ok(if is_at(&survey.look_at_all().await, revision) { newest } else { compared })
}

/// Whether this is the newest revision of every member.
fn is_at(view: &ClusterView, revision: u64) -> bool {
    view.hosts.values().all(|told| {
        told.as_ref().is_ok_and(|member| member.store.as_ref().is_some_and(|store| store.revision == revision))
    })
}

/// Compares the hashes at a revision, which the request calls `requested`.
async fn compare(
    survey: &Survey,
    versions: &BTreeMap<String, Version>,
    revision: u64,
    requested: u64,
) -> Result<Once, Cause> {
    let asked = survey.facts.iter().map(|(host, facts)| ask(host, facts, versions.get(host), requested));
    let told: BTreeMap<String, Told> = join_all(asked).await.into_iter().collect::<Result<_, _>>()?;
    let mut hashes = BTreeMap::new();
    let mut unknown = None;
    for (host, told) in told {
        match told {
            Told::Hash(hash) => drop(hashes.insert(host, Some(hash))),
            Told::NotNow => drop(hashes.insert(host, None)),
            Told::Unknown(why) => unknown = Some(why),
        }
    }
    // If two members differ, that is certain, whatever a third would have reported.
    Ok(match (etcd_rules::sameness(&hashes), unknown) {
        (Sameness::Same | Sameness::NotNow, Some(why)) => Once::Known(SameData::Unknown(why)),
        (sameness, _) => Once::Compared(revision, sameness),
    })
}

async fn ask(
    host: &str,
    facts: &Result<crate::etcd::host::facts::Facts, Failure>,
    version: Option<&Version>,
    revision: u64,
) -> Result<(String, Told), Cause> {
    let facts = facts.as_ref().map_err(|failure| *failure.cause.clone())?;
    let Some(version) = version else { return Err(Cause::new(format!("{host} was not queried"))) };
    let told =
        key_hash::of_member(facts, version, revision).await.map_err(|error| Cause::on(host, error.to_string()))?;
    Ok((host.to_owned(), told))
}
