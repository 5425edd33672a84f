//! The cluster as all its members report it at one moment, and whether one of them can be stopped now.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::alarm::Alarm;
use super::answer::{Health, MemberEntry};
use super::gateway::StoreState;
use super::not_now::{Absence, NotNow};
use super::raft_status::RaftStatus;
use super::version::VersionAnswer;

/// What one member reported within one check; it exists only if the member answered every request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberView {
    /// The member's ID.
    pub id: u64,
    /// The member's name.
    pub name: String,
    /// The cluster's ID.
    pub cluster: u64,
    /// The versions of the member and the cluster.
    pub version: VersionAnswer,
    /// The member's health.
    pub health: Health,
    /// The member list, sorted by ID.
    pub members: Vec<MemberEntry>,
    /// The leader that the member knows.
    pub leader: Option<u64>,
    /// The applied raft index.
    pub index: u64,
    /// The raft term.
    pub term: u64,
    /// The raft status, if the version reports it.
    pub raft: Option<RaftStatus>,
    /// Whether the member answered a read through raft; if not, the reason.
    pub read: Result<(), String>,
    /// The alarms of the whole cluster that the member reports; none before 3.0.
    pub alarms: Vec<Alarm>,
    /// The state of the member's v3 store, if it reported one.
    pub store: Option<StoreState>,
}

#[cfg(test)]
impl MemberView {
    /// A healthy member of 3.5.35 for tests.
    pub(crate) fn sample(id: u64) -> Self {
        Self {
            id,
            name: format!("m{id}"),
            cluster: 1,
            version: VersionAnswer { server: semver::Version::new(3, 5, 35), cluster: super::ClusterVersion::Unknown },
            health: Health::Healthy,
            members: Vec::new(),
            leader: None,
            index: 1,
            term: 1,
            raft: None,
            read: Ok(()),
            alarms: Vec::new(),
            store: None,
        }
    }
}

/// What all members reported, by host; for a member that did not answer every request, the reason.
#[derive(Clone, Debug, Default)]
pub struct ClusterView {
    /// The view of each member, by inventory host.
    pub hosts: BTreeMap<String, Result<MemberView, String>>,
    /// The hosts without a view because another member answers at their address; their own members may be healthy.
    pub misled: BTreeSet<String>,
    /// What is known about the members without a view. A member that is not listed was asked, and its answer was late or not valid.
    pub absent: BTreeMap<String, Absence>,
    /// How long the whole check took, and so the maximum age of an answer.
    pub took: Duration,
}

impl ClusterView {
    /// The hosts whose member does not answer and is not, or is no longer, in the cluster: all members in the member list answer on other hosts.
    #[must_use]
    pub fn not_members(&self) -> Vec<&str> {
        let told: Vec<&MemberView> = self.hosts.values().flatten().collect();
        let ids: BTreeSet<u64> = told.iter().map(|member| member.id).collect();
        let all_answer = |member: &&MemberView| member.members.iter().map(|entry| entry.id).eq(ids.iter().copied());
        if told.is_empty() || !told.iter().all(all_answer) {
            return Vec::new();
        }
        self.hosts.iter().filter(|(_, told)| told.is_err()).map(|(host, _)| host.as_str()).collect()
    }

    /// Returns the reason to report. A member that hangs makes the whole check slow: then the member is what is wrong, not the check.
    pub(crate) fn cause_of(&self, reason: NotNow) -> NotNow {
        let silent = self.hosts.iter().find_map(|(host, answer)| Some((host, answer.as_ref().err()?)));
        match (reason, silent) {
            (NotNow::Stale { .. }, Some((host, why))) => NotNow::silent(host, self.absent.get(host).copied(), why),
            (reason, _) => reason,
        }
    }

    /// Returns the member list, preferably that of a member that serves; `None` if no member has answered.
    pub(crate) fn member_list(&self) -> Option<&[MemberEntry]> {
        let member = self.hosts.values().flatten().min_by_key(|member| member.read.is_err())?;
        Some(&member.members)
    }

    /// Returns how many voters are known to serve, apart from the member on this host.
    pub(crate) fn voters_serving_without(&self, host: &str) -> usize {
        let others = self.hosts.iter().filter(|(name, _)| *name != host).flat_map(|(_, answer)| answer);
        let serving: BTreeSet<u64> = others.filter(|member| member.read.is_ok()).map(|member| member.id).collect();
        let voters = self.member_list().unwrap_or_default().iter().filter(|entry| !entry.learner);
        voters.filter(|entry| serving.contains(&entry.id)).count()
    }

    /// Returns the view without `NOSPACE` alarms, only for actions that free space. All other alarms stay.
    #[must_use]
    pub fn past_no_space(mut self) -> Self {
        for member in self.hosts.values_mut().flatten() {
            let before = member.alarms.len();
            member.alarms.retain(|alarm| !alarm.is_no_space());
            // Members that report alarms derive their health from the alarms and from having a leader; the read through raft is separate.
            if member.alarms.len() < before && member.alarms.is_empty() && member.leader.is_some() {
                member.health = Health::Healthy;
            }
        }
        self
    }
}

/// Returns how many of `voters` must agree: more than half.
#[must_use]
pub fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}

/// How long an answer is valid. The check takes 10 to 60 ms in the lab through a bastion; two seconds is the longest time allowed between a
/// check and a stop, and is enough for a link with a latency of some hundred milliseconds.
const FRESH: Duration = Duration::from_secs(2);

/// How many entries a member may be behind the one that is furthest ahead. In a cluster under load the indices are never equal, because they are not
/// read at the same instant: with 300 writes a second and a check of 60 ms they differ by 18. A thousand is still far below the 5000 entries from
/// which on etcd sends a full snapshot.
const MOST_BEHIND: u64 = 1000;

/// Checks that the member on `host` can be stopped now without interrupting the cluster.
///
/// Every member must have answered every request, and all must agree: stopping one is safe only if all others are known to be healthy.
///
/// # Errors
/// The first reason not to stop it. `accept_downtime` waives only the last check, the quorum, for clusters of one and two members.
pub fn may_stop(view: &ClusterView, host: &str, accept_downtime: bool) -> Result<(), NotNow> {
    if !view.hosts.contains_key(host) {
        return Err(NotNow::NotAsked { host: host.to_owned() });
    }
    if view.took > FRESH {
        return Err(NotNow::Stale { took: view.took, limit: FRESH });
    }
    if let Some(other) = view.not_members().first() {
        let detail = format!(
            "{other} is not a member of the cluster: every member answers on another host; remove {other} from the inventory group, or add it to the cluster again"
        );
        return Err(NotNow::NotTheMembers { detail });
    }
    let told = sound(view)?;
    agree(&told)?;
    one_to_one(&told)?;
    near(&told)?;
    let voters = told.len();
    let (left, quorum) = (voters.saturating_sub(1), quorum(voters));
    if left < quorum && !accept_downtime {
        return Err(NotNow::NoQuorumLeft { host: host.to_owned(), left, voters, quorum });
    }
    Ok(())
}

type Told<'v> = Vec<(&'v String, &'v MemberView)>;

fn words(alarms: &[Alarm]) -> String {
    alarms.iter().map(Alarm::to_string).collect::<Vec<_>>().join(", ")
}

/// Returns the first alarm that a member reports.
pub(super) fn alarm(view: &ClusterView) -> Option<NotNow> {
    let told = view.hosts.iter().filter_map(|(host, member)| Some((host, member.as_ref().ok()?)));
    told.into_iter().find_map(|(host, member)| alarm_of(host, member))
}

fn alarm_of(host: &str, member: &MemberView) -> Option<NotNow> {
    let known = || NotNow::Alarm { host: host.to_owned(), name: member.name.clone(), alarms: words(&member.alarms) };
    (!member.alarms.is_empty()).then(known)
}

/// Returns the views of all members if each is complete and healthy.
fn sound(view: &ClusterView) -> Result<Told<'_>, NotNow> {
    let mut told = Vec::with_capacity(view.hosts.len());
    for (host, member) in &view.hosts {
        let member = member.as_ref().map_err(|reason| NotNow::silent(host, view.absent.get(host).copied(), reason))?;
        let name = || member.name.clone();
        if let Some(alarm) = alarm_of(host, member) {
            return Err(alarm);
        }
        if let Some(learner) = member.members.iter().find(|entry| entry.learner) {
            let name = if learner.name.is_empty() { format!("{:x}", learner.id) } else { learner.name.clone() };
            return Err(NotNow::Learner { name });
        }
        if member.health != Health::Healthy {
            return Err(NotNow::Unhealthy { host: host.clone(), name: name() });
        }
        if let Err(reason) = &member.read {
            return Err(NotNow::NoRead { host: host.clone(), name: name(), reason: reason.clone() });
        }
        if member.leader.is_none() {
            return Err(NotNow::NoLeader { host: host.clone(), name: name() });
        }
        told.push((host, member));
    }
    Ok(told)
}

/// Checks that all members report the same cluster, leader, term and member list.
fn agree(told: &Told<'_>) -> Result<(), NotNow> {
    let Some(((first, a), others)) = told.split_first() else { return Ok(()) };
    for (host, b) in others {
        let hosts = ((*first).clone(), (*host).clone());
        if a.cluster != b.cluster {
            return Err(NotNow::TwoClusters { hosts, clusters: (a.cluster, b.cluster) });
        }
        if a.members != b.members {
            return Err(NotNow::TwoMemberLists { hosts });
        }
        if let (Some(x), Some(y)) = (a.leader, b.leader)
            && x != y
        {
            return Err(NotNow::TwoLeaders { hosts, leaders: (x, y) });
        }
        if a.term != b.term {
            return Err(NotNow::TwoTerms { hosts, terms: (a.term, b.term) });
        }
    }
    Ok(())
}

/// Checks that each host has one member, and each member has one host.
fn one_to_one(told: &Told<'_>) -> Result<(), NotNow> {
    let Some((_, any)) = told.first() else { return Ok(()) };
    let mut seen: BTreeMap<u64, &String> = BTreeMap::new();
    for (host, member) in told {
        if let Some(other) = seen.insert(member.id, host) {
            let detail = format!("{other} and {host} both answer as member {:x}", member.id);
            return Err(NotNow::NotTheMembers { detail });
        }
        if !any.members.iter().any(|entry| entry.id == member.id) {
            let detail = format!("{host} answers as {:x}, which is not a member", member.id);
            return Err(NotNow::NotTheMembers { detail });
        }
    }
    let absent: BTreeSet<String> = (any.members.iter())
        .filter(|entry| !seen.contains_key(&entry.id))
        .map(|entry| if entry.name.is_empty() { format!("{:x} (never started)", entry.id) } else { entry.name.clone() })
        .collect();
    if absent.is_empty() {
        return Ok(());
    }
    let detail = format!(
        "this run has no host for {}: it is missing from the inventory group, or `--limit` excludes it",
        absent.into_iter().collect::<Vec<_>>().join(", ")
    );
    Err(NotNow::NotTheMembers { detail })
}

/// Checks that no member lags too far behind the one that is furthest ahead.
fn near(told: &Told<'_>) -> Result<(), NotNow> {
    let Some((_, ahead)) = told.iter().max_by_key(|(_, member)| member.index) else { return Ok(()) };
    for (host, member) in told {
        let behind = ahead.index.saturating_sub(member.index);
        if behind > MOST_BEHIND {
            return Err(NotNow::Lags {
                host: (*host).clone(),
                name: member.name.clone(),
                behind,
                leader: ahead.name.clone(),
                limit: MOST_BEHIND,
            });
        }
    }
    borne_out(told)
}

/// Checks that the leader confirms the index of each member, if it reports progress (2.1 and later): the progress of a member that is cut off, or
/// in whose place something else answers, does not change there.
fn borne_out(told: &Told<'_>) -> Result<(), NotNow> {
    let Some((_, leader)) = told.iter().find(|(_, member)| member.leader == Some(member.id)) else { return Ok(()) };
    let Some(raft) = &leader.raft else { return Ok(()) };
    for (host, member) in told {
        let Some(known) = raft.progress.get(&member.id).map(|progress| progress.matched) else { continue };
        if member.index.saturating_sub(known) > MOST_BEHIND {
            let (host, name, leader) = ((*host).clone(), member.name.clone(), leader.name.clone());
            return Err(NotNow::NotBorneOut { host, name, index: member.index, leader, known });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
