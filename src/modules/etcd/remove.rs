//! `etcd_remove`: takes a member out of its cluster for good, if the others keep the quorum.

use std::time::{Duration, Instant};

use serde_json::{Map, json};

use crate::contract::row::{Argument, Row, Shape};
use crate::etcd_rules::{self, Api, ClusterView, Removal, RemovalRefusal, may_remove, since};
use crate::events::{Fault, Kind};
use crate::remote::{GateOrder, UnitAction};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::cluster::at_work;
use super::cluster::survey::{PAUSE, Survey, survey};
use super::host::command::next_command;
use super::host::facts::Facts;
use super::host::seen::Seen;
use super::host::unit::unit_on;
use super::{LOCK, UNIT};

/// The row of `etcd_remove` in the table of modules.
pub(crate) const ROW: Row = Row {
    lock: Some(LOCK),
    arguments: &[
        Argument::new("member", Shape::Text, "the name of the member to remove, or its ID in hex").required(),
        UNIT,
        Argument::new(
            "phase",
            Shape::Text,
            "`check` only checks whether the member may be removed; `stop` stops and disables the removed member's unit on this host",
        )
        .choices(&["check", "remove", "stop"])
            .default("remove"),
    ],
    returns: &[(
        "ansible_facts.etcd_removed",
        "`member` and its `id`; `host`, if it is known; `serving`, the hosts of the others that serve; `endpoints` for clients",
    )],
    facts: &["etcd_removed"],
    module: Some(&EtcdRemove),
    ..crate::etcd::must_succeed(
        "etcd_remove",
        "removes a member from its cluster for good, if the others keep the quorum",
    )
};

/// How long the other members may take to know of the change: an entry in the log, and an election if the leader was removed.
const SETTLES: Duration = Duration::from_secs(30);

struct EtcdRemove;

impl Module for EtcdRemove {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(
            async move { if call.text("phase") == Some("stop") { stop(&call).await } else { remove(&call).await } },
        )
    }
}

async fn remove(call: &Call<'_>) -> Result<Outcome, Failure> {
    let unit = super::unit_of(call);
    let name = call.text("member").unwrap_or_default();
    at_work::wait_everywhere(call.fleet, unit, call.say).await?;
    let survey = survey(call.fleet, unit, None).await;
    let view = survey.look_until(|view| !may_remove(view, name).is_err_and(|refusal| refusal.may_pass())).await;
    let removal = match may_remove(&view, name) {
        Ok(removal) => removal,
        // A run that was killed after the removal left the host's own etcd to be stopped.
        Err(refusal @ RemovalRefusal::Unknown { .. }) => {
            let host = host_called(call, unit, name).await;
            let serves = survey.facts.iter().any(|(one, _)| Some(one) == host.as_ref() && serving_now(&view, one));
            // A host that was left out is known by its name only.
            if serves || (host.is_none() && !call.fleet.inventory().iter().any(|host| host == name)) {
                return Err(refused(call.host, refusal));
            }
            return Ok(removed_before(&survey, &view, name, host));
        }
        Err(refusal) => return Err(refused(call.host, refusal)),
    };
    let host = match &removal.host {
        Some(host) => Some(host.clone()),
        None => host_called(call, unit, &removal.member.name).await,
    };
    let done =
        |changed: bool| Outcome { changed, result: facts(&removal, host.as_deref(), &survey), ..Outcome::default() };
    if call.text("phase") == Some("check") {
        return Ok(done(false));
    }
    let act = format!("remove {} ({:x}) from the cluster", removal.member.name, removal.member.id);
    if call.change.is_none() {
        (call.say)(Kind::ActPlanned { host: call.host.to_owned(), act })?;
        return Ok(done(true));
    }
    (call.say)(Kind::ActBegins { host: call.host.to_owned(), act })?;
    hand_over(call, &survey, &removal).await?;
    drop_member(call, asked(call, &survey, &removal.through)?, removal.member.id).await?;
    settled(call, &survey, &removal).await?;
    Ok(done(true))
}

/// Whether the host's member answers reads through raft, which a removed one does not.
fn serving_now(view: &ClusterView, host: &str) -> bool {
    view.hosts.get(host).is_some_and(|told| told.as_ref().is_ok_and(|member| member.read.is_ok()))
}

/// Stops and disables the unit of a member that has left its cluster. The guard is not asked, since the member has no vote any more.
async fn stop(call: &Call<'_>) -> Result<Outcome, Failure> {
    let unit = unit_on(call.fleet, &call.probe, super::unit_of(call)).await?;
    let begun = Instant::now();
    let state = call.probe.unit(&unit).await?;
    let runs = !matches!(state.active_state(), "inactive" | "failed");
    let enabled = state.unit_file_state() == "enabled";
    if !runs && !enabled {
        return Ok(Outcome::default());
    }
    let host = call.host.to_owned();
    let act = format!("stop and disable {unit}");
    let Some(change) = &call.change else {
        (call.say)(Kind::ActPlanned { host, act })?;
        return Ok(Outcome { changed: true, ..Outcome::default() });
    };
    // The member itself learns of its removal a moment later.
    while is_member(call, &unit).await {
        if begun.elapsed() >= SETTLES {
            return Err(refused(call.host, format!("{unit} still runs a member of a cluster: it is not stopped")));
        }
        tokio::time::sleep(PAUSE).await;
    }
    (call.say)(Kind::ActBegins { host, act })?;
    change.unit(&unit, UnitAction::Disable, false).await?;
    change.order_gate(&unit, call.run, GateOrder::Grant).await?;
    change.unit(&unit, UnitAction::Stop, false).await?;
    // It may have failed to start again since its removal.
    change.unit(&unit, UnitAction::ResetFailed, false).await.ok();
    Ok(Outcome { changed: true, ..Outcome::default() })
}

/// Whether the host's etcd serves as a member of a cluster.
async fn is_member(call: &Call<'_>, unit: &str) -> bool {
    let Ok(facts) = Facts::gather(call.fleet, &call.probe, unit).await else { return false };
    facts.view().await.is_ok_and(|view| view.read.is_ok() && view.members.iter().any(|entry| entry.id == view.id))
}

/// Returns the facts of a host whose member serves.
fn asked<'s>(call: &Call<'_>, survey: &'s Survey, host: &str) -> Result<&'s Facts, Failure> {
    match survey.facts.get(host) {
        Some(Ok(facts)) => Ok(facts),
        Some(Err(failure)) => Err(failure.clone()),
        None => Err(refused(call.host, format!("{host} is not a host of the play"))),
    }
}

/// Moves leadership to another member, so that clients do not wait for an election. Releases before 3.3 cannot; there an election follows.
async fn hand_over(call: &Call<'_>, survey: &Survey, removal: &Removal) -> Result<(), Failure> {
    let Some(host) = removal.host.as_deref().filter(|_| removal.leads) else { return Ok(()) };
    let client = &asked(call, survey, host)?.client;
    let version = client.version().await.map_err(|error| refused(host, error))?;
    let Api::V3 { prefix } = etcd_rules::api(&version) else { return Ok(()) };
    if !since::MOVES_LEADERSHIP.holds(&version.server) {
        return Ok(());
    }
    let body = json!({ "targetID": removal.heir.to_string() });
    let moved = client.send("POST", &format!("{prefix}/maintenance/transfer-leadership"), &body).await;
    let why = match moved {
        Ok(answer) if answer.status == 200 => return Ok(()),
        Ok(answer) => format!("status {}", answer.status),
        Err(error) => error.to_string(),
    };
    let text = format!("{host}: leadership could not be moved away first, so an election follows: {why}");
    (call.say)(Kind::Warning { text })
}

/// Tells the cluster. A member that is no longer in the list has been removed.
async fn drop_member(call: &Call<'_>, facts: &Facts, id: u64) -> Result<(), Failure> {
    let client = &facts.client;
    let version = client.version().await.map_err(|error| refused(&facts.host(), error))?;
    let told = match etcd_rules::api(&version) {
        Api::V2 => client.send("DELETE", &format!("/v2/members/{id:x}"), &json!({})).await,
        Api::V3 { prefix } => {
            client.send("POST", &format!("{prefix}/cluster/member/remove"), &json!({ "ID": id.to_string() })).await
        }
    };
    match told {
        // 410: it was removed before (etcd v2.3.8 etcdserver/etcdhttp/client.go, read 2026-12-21).
        Ok(answer) if matches!(answer.status, 200 | 204 | 410) => Ok(()),
        Ok(answer) => {
            let said: String = String::from_utf8_lossy(&answer.body).trim().chars().take(200).collect();
            let text = format!("the cluster refused the change: status {} `{said}`", answer.status);
            Err(Failure::on(Fault::Failed, &facts.host(), text))
        }
        // The request may have arrived: whether the member is gone is looked at next.
        Err(error) => {
            (call.say)(Kind::Warning { text: format!("{}: no answer to the removal: {error}", facts.host()) })
        }
    }
}

/// Waits until the remaining members know of the change and have a leader.
async fn settled(call: &Call<'_>, survey: &Survey, removal: &Removal) -> Result<(), Failure> {
    let begun = Instant::now();
    loop {
        let view = survey.look().await;
        let others =
            view.hosts.values().flatten().filter(|member| removal.left.iter().any(|entry| entry.id == member.id));
        let others: Vec<_> = others.filter(|member| member.read.is_ok()).collect();
        let knows = |id: u64| others.iter().any(|member| member.members.iter().any(|entry| entry.id == id));
        let voters = removal.left.iter().filter(|entry| !entry.learner).count();
        let reason = if knows(removal.member.id) {
            "the member is still in the member list"
        } else if others.len() < etcd_rules::quorum(voters) {
            "too few of the remaining members serve"
        } else {
            return Ok(());
        };
        if begun.elapsed() >= SETTLES {
            let host = call.host;
            let seconds = SETTLES.as_secs();
            let text = format!(
                "{} was to be removed, but after {seconds} s {reason}\nrun again: it continues where it stopped",
                removal.member.name
            );
            return Err(Failure::on(Fault::MemberDown, host, text));
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Returns the host whose unit would start a member of that name, for members that do not answer.
async fn host_called(call: &Call<'_>, unit: &str, name: &str) -> Option<String> {
    for host in call.fleet.hosts() {
        let Ok(probe) = call.fleet.probe(&host).await else { continue };
        let Ok(unit) = unit_on(call.fleet, &probe, unit).await else { continue };
        let Ok(state) = probe.unit(&unit).await else { continue };
        let command = next_command(&probe, &Seen::default(), &unit, &state).await;
        if command.is_ok_and(|(argv, environment)| etcd_rules::Flags::from_process(&argv, &environment).name() == name)
        {
            return Some(host);
        }
    }
    None
}

/// The outcome if the member is no longer in the cluster.
fn removed_before(survey: &Survey, view: &ClusterView, name: &str, host: Option<String>) -> Outcome {
    let members = view.hosts.values().flatten().find(|member| member.read.is_ok());
    let members = members.map(|member| member.members.clone()).unwrap_or_default();
    let fact = json!({
        "member": name,
        "id": null,
        "host": host,
        "serving": serving(survey, |other| Some(other) != host.as_deref()),
        "endpoints": endpoints(&members),
    });
    Outcome { result: with_fact(fact), ..Outcome::default() }
}

fn facts(removal: &Removal, host: Option<&str>, survey: &Survey) -> Map<String, serde_json::Value> {
    with_fact(json!({
        "member": removal.member.name,
        "id": format!("{:x}", removal.member.id),
        "host": host,
        "serving": serving(survey, |other| Some(other) != host),
        "endpoints": endpoints(&removal.left),
    }))
}

fn with_fact(fact: serde_json::Value) -> Map<String, serde_json::Value> {
    Map::from_iter([("ansible_facts".to_owned(), json!({ "etcd_removed": fact }))])
}

/// The hosts whose member answered, as far as they are wanted.
fn serving(survey: &Survey, wanted: impl Fn(&str) -> bool) -> Vec<&String> {
    survey.facts.iter().filter(|(host, facts)| facts.is_ok() && wanted(host)).map(|(host, _)| host).collect()
}

/// The addresses that clients need from now on.
fn endpoints(members: &[etcd_rules::MemberEntry]) -> Vec<&String> {
    members.iter().filter(|member| !member.learner).flat_map(|member| &member.client_urls).collect()
}
