//! `etcd_health`: waits until the whole cluster is healthy, and on request until the cluster version has risen.

use std::time::{Duration, Instant};

use serde_json::{Map, json};

use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::etcd_rules::{ClusterVersion, ClusterView, MemberView, may_stop, minor_of, since};
use crate::events::{Cause, Fault, Kind};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

use super::UNIT;
use super::cluster::same_data::same_data;
use super::cluster::survey::{Look, fault_by_quorum, serving, survey};
use super::downgrade::DOWNGRADE;
use super::host::facts::cluster_text;
use super::host::failures::followed_by;
use super::release::versions;

/// The leader checks every 5 s (2.1, 2.2) whether all members have the new minor (etcd v2.1.1 etcdserver/server.go, read 2026-11-24; seen within 5 s
/// in the lab). A minute covers twelve checks, which leaves time for an election and a slow connection.
const RISE: Duration = Duration::from_secs(60);
/// How long to wait if only the health of the cluster matters: two elections and a margin.
const SOUND: Duration = Duration::from_secs(20);
const PAUSE: Duration = Duration::from_millis(250);

/// The row of `etcd_health` in the table of modules.
pub(crate) const ROW: Row = Row {
    arguments: &[
        UNIT,
        Argument::new(
            "cluster_version",
            Shape::Text,
            "also wait until the cluster version is this minor on all members",
        ),
        Argument::new(
            "from",
            Shape::Text,
            "the version that the members ran before; if it is the current one, they were only restarted",
        ),
        DOWNGRADE,
        Argument::new("timeout", Shape::Int, "seconds to wait; default: 20, or 60 for the cluster version"),
    ],
    returns: &[("members", "for each host: name, version, cluster version, leader, raft index")],
    check: CheckMode::Runs,
    preflight_local: Some(|args, _| versions::number(args, "cluster_version").into_iter().collect()),
    module: Some(&EtcdHealth),
    ..crate::etcd::must_succeed("etcd_health", "waits until all members are healthy and in agreement")
};

struct EtcdHealth;

impl Module for EtcdHealth {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let goal = call.text("cluster_version").map(minor).transpose()?;
            let unit = super::unit_of(&call);
            let mut survey = survey(call.fleet, unit, None).await;
            // After a downgrade, a rollback is still possible.
            let finishes = goal.filter(|_| call.change.is_some() && !call.flag("downgrade"));
            if let Some(failure) = survey.unreachable() {
                return Err(unfinished(failure.clone(), finishes));
            }
            let seconds = call.args.get("timeout").and_then(serde_json::Value::as_u64);
            let limit = seconds.map_or(if goal.is_some() { RISE } else { SOUND }, Duration::from_secs);
            let begun = Instant::now();
            let mut said = String::new();
            loop {
                let look = survey.reached().await;
                let view = &look.view;
                let down = call.flag("downgrade");
                let reason = match verdict(view, call.host, goal).and_then(|()| ended(view, goal.filter(|_| down))) {
                    Ok(()) => {
                        if let (Some(goal), true) = (goal, call.change.is_some()) {
                            same_data(&survey).await.map_err(differ)?.say(&call)?;
                            upgraded(&call, view, goal)?;
                        }
                        return Ok(outcome(view));
                    }
                    Err(reason) => reason,
                };
                if call.change.is_none() && goal.is_some() && may_stop_any(view).is_ok() {
                    let skipped =
                        Some(format!("a real run waits here until the cluster version is {}", goal_text(goal)));
                    return Ok(Outcome { skipped, ..outcome(view) });
                }
                if begun.elapsed() >= limit {
                    let after_a_stop = fault_by_quorum(serving(view), view.hosts.len());
                    let fault = look.fault(call.fleet, after_a_stop);
                    let not_reached = look.lost.clone().map(|lost| unfinished(lost, finishes));
                    return Err(not_reached.unwrap_or_else(|| too_late(&look, goal, &reason, limit, fault)));
                }
                if reason != said {
                    said.clone_from(&reason);
                    let host = call.host.to_owned();
                    let act = "wait for the cluster".to_owned();
                    (call.say)(Kind::Progress { host, act, text: reason, done: None, total: None })?;
                }
                tokio::time::sleep(PAUSE).await;
                survey.gather_missing(call.fleet, unit).await;
            }
        })
    }
}

/// Parses `2.1`, `2.1.0` or `2.1.1` as a minor.
fn minor(text: &str) -> Result<(u64, u64), Failure> {
    let mut parts = text.split('.').map(str::parse::<u64>);
    match (parts.next(), parts.next()) {
        (Some(Ok(major)), Some(Ok(minor))) => Ok((major, minor)),
        _ => {
            Err(Failure::new(Fault::Input, format!("cluster_version: expected a version such as 2.1, found `{text}`")))
        }
    }
}

fn goal_text(goal: Option<(u64, u64)>) -> String {
    goal.map(|(major, minor)| format!("{major}.{minor}.0")).unwrap_or_default()
}

fn verdict(view: &ClusterView, host: &str, goal: Option<(u64, u64)>) -> Result<(), String> {
    // This accepts downtime, because no member is stopped here; all of them must be healthy.
    may_stop(view, host, true).map_err(|reason| view.cause_of(reason).to_string())?;
    let Some(goal) = goal else { return Ok(()) };
    for (host, told) in &view.hosts {
        let Ok(member) = told else { continue };
        match &member.version.cluster {
            ClusterVersion::Is(version) if minor_of(version) == goal => storage(host, member, goal)?,
            // Members of 2.0 agree on no version: the only condition is that all of them run it.
            ClusterVersion::Unknown
                if !since::CLUSTER_VERSION.holds_for_all_of(goal) && minor_of(&member.version.server) == goal => {}
            ClusterVersion::Unknown => {
                return Err(format!("{host} runs {}, which has no cluster version", member.version.server));
            }
            other => {
                let now = cluster_text(other).unwrap_or_default();
                return Err(format!("cluster version on {host} is {now}, waiting for {}.{}", goal.0, goal.1));
            }
        }
    }
    Ok(())
}

/// From 3.6 on, the data follows the cluster version some 4 s later (etcd v3.6.14 server/etcdserver/server.go, `monitorStorageVersion`; read
/// 2026-11-24), and only then is the hop complete.
fn storage(host: &str, member: &MemberView, goal: (u64, u64)) -> Result<(), String> {
    if !since::STORAGE_VERSION.holds_for_all_of(goal) {
        return Ok(());
    }
    match member.store.as_ref().and_then(|store| store.storage.as_ref()) {
        Some(version) if minor_of(version) == goal => Ok(()),
        other => {
            let now = other.map_or_else(|| "not reported".to_owned(), ToString::to_string);
            Err(format!("storage version on {host} is {now}, waiting for {}.{}", goal.0, goal.1))
        }
    }
}

fn differ(cause: Cause) -> Failure {
    let text = "every member runs the new version and answers; compare their data (`etcdctl endpoint hashkv`) \
         before you change anything else";
    followed_by(Failure::of(Fault::ForwardOnly, cause), text)
}

/// Checks that a downgrade to that minor is complete: every member runs it, and etcd has left its downgrade mode, some 5 s later (etcd v3.6.14
/// server/etcdserver/server.go, `monitorDowngrade`, read 2026-11-24).
fn ended(view: &ClusterView, down_to: Option<(u64, u64)>) -> Result<(), String> {
    let Some(goal) = down_to else { return Ok(()) };
    for (host, told) in &view.hosts {
        let Ok(member) = told else { continue };
        if minor_of(&member.version.server) != goal {
            return Err(format!("{host} runs {}, waiting for {}.{}", member.version.server, goal.0, goal.1));
        }
        if member.store.as_ref().is_some_and(|store| store.downgrade.is_some()) {
            return Err(format!("{host} still reports a running downgrade to {}.{}", goal.0, goal.1));
        }
    }
    Ok(())
}

/// Reports that the cluster was upgraded or downgraded, if all of its members run one version.
fn upgraded(call: &Call<'_>, view: &ClusterView, goal: (u64, u64)) -> Result<(), Failure> {
    let members: Vec<_> = view.hosts.values().flatten().collect();
    let Some(first) = members.first() else { return Ok(()) };
    if members.iter().any(|m| m.version.server != first.version.server) {
        return Ok(());
    }
    // A round that only restarted the members has upgraded nothing.
    if call.text("from").is_some_and(|from| from == first.version.server.to_string()) {
        return Ok(());
    }
    let members = u64::try_from(members.len()).unwrap_or(u64::MAX);
    if call.flag("downgrade") {
        let cluster = format!("{:x}", first.cluster);
        let version = first.version.server.to_string();
        return (call.say)(Kind::ClusterDowngraded { cluster, members, version });
    }
    // Once the members have agreed on this version, an older minor panics at its start, or serves data that it does not understand: etcd sets this
    // limit.
    let forward_only = since::CLUSTER_VERSION
        .holds_for_all_of(goal)
        .then(|| format!("forward only: do not go back to a binary older than {}.{}", goal.0, goal.1));
    (call.say)(Kind::ClusterUpgraded {
        cluster: format!("{:x}", first.cluster),
        members,
        version: first.version.server.to_string(),
        cluster_version: cluster_text(&first.version.cluster),
        forward_only,
    })
}

fn outcome(view: &ClusterView) -> Outcome {
    let members = view.hosts.iter().filter_map(|(host, told)| Some((host, told.as_ref().ok()?)));
    let members: Map<String, serde_json::Value> = members
        .map(|(host, m)| {
            let row = json!({
                "name": m.name,
                "version": m.version.server.to_string(),
                "cluster_version": cluster_text(&m.version.cluster),
                "leader": m.leader == Some(m.id),
                "raft_index": m.index,
            });
            (host.clone(), row)
        })
        .collect();
    let mut result = Map::new();
    result.insert("members".to_owned(), members.into());
    Outcome { result, ..Outcome::default() }
}

/// The failure for a host that becomes unreachable once every member runs the new version. Its exit code must first say that there is no rollback. A
/// changed host key remains its own failure.
fn unfinished(lost: Failure, goal: Option<(u64, u64)>) -> Failure {
    let Some((major, minor)) = goal.filter(|_| lost.fault == Fault::Unreachable) else { return lost };
    let text = format!(
        "so it is unknown whether the cluster version has risen to {major}.{minor}\n\
         forward only: run the playbook again when that host is reachable; do not put an old binary back"
    );
    followed_by(Failure::of(Fault::ForwardOnly, *lost.cause), &text)
}

fn too_late(look: &Look, goal: Option<(u64, u64)>, reason: &str, limit: Duration, fault: Fault) -> Failure {
    let waited = limit.as_secs();
    let view = &look.view;
    let sound = serving(view);
    let of = view.hosts.len();
    // This also applies under an alarm, because no member is down because of it.
    if let Some((major, minor)) = goal.filter(|_| sound == of) {
        let text = format!(
            "every member answers reads through raft, but the cluster has not settled on {major}.{minor} within {waited} s: {reason}\n\
             forward only: run the playbook again; do not put an old binary back"
        );
        return Failure::new(Fault::ForwardOnly, text);
    }
    let gone = view.not_members().len();
    if gone > 0 && sound + gone == of && matches!(fault, Fault::MemberDown | Fault::Unreachable) {
        return Failure::new(Fault::Refused, format!("{reason}\nall {sound} members answer reads through raft"));
    }
    if fault == Fault::Unreachable {
        let why = |host: &String| Some(format!("\n{host}: {}", view.hosts.get(host)?.as_ref().err()?));
        let hosts: Vec<&str> = look.not_asked.iter().map(String::as_str).collect();
        let (hosts, why): (_, String) = (hosts.join(", "), look.not_asked.iter().filter_map(why).collect());
        let text = format!(
            "the state of the cluster is unknown: the members on {hosts} could not be asked, which does not mean that \
             they are down{why}\n\
             {sound} of {of} members answer reads through raft"
        );
        return Failure::new(fault, text);
    }
    Failure::new(
        fault,
        format!(
            "the cluster is not healthy after {waited} s: {reason}\n{sound} of {of} members answer reads through raft"
        ),
    )
}

fn may_stop_any(view: &ClusterView) -> Result<(), crate::etcd_rules::NotNow> {
    view.hosts.keys().next().map_or(Ok(()), |host| may_stop(view, host, true))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::etcd_rules::MemberEntry;

    /// Two members that serve, and a third host in this state.
    fn look(members: u64, not_asked: bool) -> Look {
        let entry =
            |id| MemberEntry { id, name: String::new(), peer_urls: vec![], client_urls: vec![], learner: false };
        let member =
            |id| MemberView { members: (1..=members).map(entry).collect(), leader: Some(1), ..MemberView::sample(id) };
        let hosts = [("h1", Ok(member(1))), ("h2", Ok(member(2))), ("h3", Err("forwarding is forbidden".to_owned()))];
        let hosts = hosts.into_iter().map(|(host, told)| (host.to_owned(), told)).collect();
        let not_asked = not_asked.then(|| "h3".to_owned()).into_iter().collect();
        Look { view: ClusterView { hosts, ..ClusterView::default() }, not_asked, ..Look::default() }
    }

    #[test]
    fn a_member_that_cannot_be_asked_and_a_host_without_one_are_not_called_down() {
        let late = |look: &Look, fault| too_late(look, None, "reason", SOUND, fault);
        let not_known = late(&look(3, true), Fault::Unreachable);
        assert_eq!(not_known.fault, Fault::Unreachable);
        let said = "the members on h3 could not be asked, which does not mean that they are down\nh3: forwarding is forbidden\n";
        assert!(not_known.msg.contains(said), "{}", not_known.msg);
        let down = late(&look(3, false), Fault::MemberDown);
        assert!(down.fault == Fault::MemberDown && down.msg.contains("2 of 3 members answer"), "{}", down.msg);
        // A host without a unit of etcd cannot be asked either.
        for (not_asked, fault) in [(false, Fault::MemberDown), (true, Fault::Unreachable)] {
            let removed = late(&look(2, not_asked), fault);
            assert!(removed.fault == Fault::Refused && removed.msg.contains("all 2 members answer"), "{}", removed.msg);
        }
    }

    #[test]
    fn a_host_lost_after_the_last_upgrade_gives_forward_only() {
        let lost = |fault: Fault| Failure::new(fault, "h1: no route");
        let failure = unfinished(lost(Fault::Unreachable), Some((2, 1)));
        assert!(failure.fault == Fault::ForwardOnly && failure.msg.starts_with("h1: no route\n"), "{}", failure.msg);
        assert_eq!(unfinished(lost(Fault::Unreachable), None).fault, Fault::Unreachable);
        assert_eq!(unfinished(lost(Fault::HostKey), Some((2, 1))).fault, Fault::HostKey);
    }
}
