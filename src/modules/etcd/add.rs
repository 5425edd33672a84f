//! `etcd_add`: adds a member to the cluster's list before its first start, and gives it a vote once it has caught up.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, Row, Shape};
use crate::etcd_rules::{self, Api, ClusterView, MemberEntry, MemberView, Side, initial_cluster, since};
use crate::events::{Fault, Kind};
use crate::remote::{Probe, RemotePath, Tls};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::checks::peer_names::ALLOW;
use super::cluster::at_work;
use super::cluster::survey::{PAUSE, Survey, survey};
use super::host::certificates::path_of;
use super::host::facts::{Facts, PEM_CAP};
use super::host::unit::unit_on;
use super::install::{AUTHORITY, CERTIFICATE};
use super::{ACCEPT_DOWNTIME, LOCK, UNIT};

/// The row of `etcd_add` in the table of modules.
pub(crate) const ROW: Row = Row {
    lock: Some(LOCK),
    arguments: &[
        Argument::new("name", Shape::Text, "the new member's name").required(),
        Argument::new("peer_urls", Shape::List, "the URLs at which its peers will reach it").required(),
        UNIT,
        ACCEPT_DOWNTIME,
        Argument::new("instead_of", Shape::Text, "the member to remove first, by its name or ID; it must be down"),
        Argument::new(
            "phase",
            Shape::Text,
            "`check` changes nothing; `ready` checks the host again once etcd is set up there; `add` adds it to the list; `vote` waits until it has caught up and gives it a vote",
        )
        .choices(&["check", "ready", "add", "vote"])
        .default("add"),
    ],
    returns: &[(
        "ansible_facts.etcd_added",
        "`initial_cluster`, which the new member needs for its first start; `version` of the others; `endpoints` for clients; \
         `options` that it takes over from the others; the hosts that are `serving`, and the other members that are `down`",
    )],
    facts: &["etcd_added"],
    module: Some(&EtcdAdd),
    ..crate::etcd::no_time_limit("etcd_add", "adds a member to a cluster: as a learner where the release has them")
};

/// How long a new member may take to catch up: a database of 8 GiB at 10 MB/s, and a margin.
const CATCHES_UP: Duration = Duration::from_secs(900);

/// How long a unit may fail to start before that counts: the first starts may come before the others know the new member.
const STARTS: Duration = Duration::from_secs(30);

struct EtcdAdd;

impl Module for EtcdAdd {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            match call.text("phase") {
                Some("vote") => vote(&call).await,
                phase => add(&call, phase.unwrap_or("add")).await,
            }
        })
    }
}

/// A member that serves, the leader if possible, and what it says of the cluster.
struct Told<'s> {
    facts: &'s Facts,
    members: Vec<MemberEntry>,
    /// The IDs of the members that serve.
    serving: BTreeSet<u64>,
    /// Their hosts.
    hosts: Vec<String>,
    version: etcd_rules::VersionAnswer,
}

/// Whether another look is unnecessary. The first check waits for all voters, except one that is replaced; later ones only for as many as etcd needs.
fn is_settled(call: &Call<'_>, view: &ClusterView) -> bool {
    let serving: Vec<&MemberView> = view.hosts.values().flatten().filter(|member| member.read.is_ok()).collect();
    let Some(one) = serving.first() else { return false };
    let voters = one.members.iter().filter(|entry| !entry.learner).count();
    let voters = voters.saturating_sub(usize::from(call.text("instead_of").is_some()));
    match call.text("phase") {
        Some("check") => serving.len() >= voters,
        _ => etcd_rules::may_add(&one.version.server, serving.len(), voters, true).is_ok(),
    }
}

/// Returns the answer of the members that serve; all of them must agree.
async fn told<'s>(call: &Call<'_>, survey: &'s Survey) -> Result<Told<'s>, Failure> {
    let view = survey.look_until(|view| is_settled(call, view)).await;
    let answers = view.hosts.iter().filter_map(|(host, told)| Some((host, told.as_ref().ok()?)));
    let serving: Vec<_> = answers.filter(|(_, member)| member.read.is_ok()).collect();
    // Before 3.5.28 and 3.6.6, a follower passes a promotion on to the leader without the login, and the leader refuses it.
    let leader = serving.iter().find(|(_, member)| member.leader == Some(member.id));
    let Some((host, first)) = leader.or(serving.first()) else {
        let others = view.hosts.iter().filter(|(host, _)| *host != call.host);
        let why: String =
            others.filter_map(|(host, told)| Some(format!("\n{host}: {}", told.as_ref().err()?))).collect();
        let what = format!("none of the play's other hosts has a member that answers reads through raft{why}");
        return Err(refused(call.host, what));
    };
    if let Some((other, _)) =
        serving.iter().find(|(_, other)| (other.cluster, &other.members) != (first.cluster, &first.members))
    {
        return Err(refused(
            call.host,
            format!("{host} and {other} report different clusters or member lists; run again when they agree"),
        ));
    }
    let Some(Ok(facts)) = survey.facts.get(*host) else {
        return Err(refused(call.host, format!("{host} is not a host of the play")));
    };
    Ok(Told {
        facts,
        members: first.members.clone(),
        serving: serving.iter().map(|(_, member)| member.id).collect(),
        hosts: serving.iter().map(|(host, _)| (*host).clone()).collect(),
        version: first.version.clone(),
    })
}

fn peer_urls(call: &Call<'_>) -> Vec<String> {
    let urls = call.args.get("peer_urls").and_then(Value::as_array).cloned().unwrap_or_default();
    urls.iter().filter_map(Value::as_str).map(str::to_owned).collect()
}

async fn add(call: &Call<'_>, phase: &str) -> Result<Outcome, Failure> {
    let name = call.text("name").unwrap_or_default();
    let urls = peer_urls(call);
    at_work::wait_everywhere(call.fleet, super::unit_of(call), call.say).await?;
    let survey = survey(call.fleet, super::unit_of(call), None).await;
    let told = told(call, &survey).await?;
    let gone = replaced(call, &told, name)?;
    let staying: Vec<&MemberEntry> = told.members.iter().filter(|entry| Some(entry.id) != gone).collect();
    let others: Vec<MemberEntry> = staying.iter().copied().filter(|entry| entry.peer_urls != urls).cloned().collect();
    let there = staying.iter().find(|entry| entry.peer_urls == urls);
    if let Some(known) = others.iter().find(|entry| entry.name == name) {
        let what = format!("{name} is already a member, at {}", known.peer_urls.join(", "));
        return Err(refused(call.host, what));
    }
    if let Some(unborn) = others.iter().find(|entry| entry.name.is_empty()) {
        let what = format!("member {:x} was added before and has never started: start or remove it first", unborn.id);
        return Err(refused(call.host, what));
    }
    for name in down(&told, &others).iter().filter(|_| phase == "check") {
        (call.say)(Kind::Warning {
            text: format!("{name} does not serve, or the run leaves out its host; it is not backed up or updated"),
        })?;
    }
    let mut result = fact(&told, &others, name, &urls);
    if let Some(fact) = result.get_mut("ansible_facts").and_then(|facts| facts.get_mut("etcd_added")) {
        fact["replaces"] = json!(gone.is_some());
    }
    let unchanged = Outcome { result, ..Outcome::default() };
    if there.is_some() {
        // Added before, perhaps by a run that was killed.
        return Ok(unchanged);
    }
    same_scheme(call, &others, &urls)?;
    let voters = others.iter().filter(|entry| !entry.learner).count();
    etcd_rules::may_add(&told.version.server, told.serving.len(), voters, call.flag("accept_downtime"))
        .map_err(|why| refused(call.host, why))?;
    // Before the host is set up, it may still have other certificates; a check run does not set it up.
    if phase != "check" && call.change.is_some() && urls.iter().any(|url| url.starts_with("https:")) {
        accept_each_other(call, &survey).await?;
    }
    if phase != "add" {
        return Ok(unchanged);
    }
    let host = call.host.to_owned();
    let act = format!("add {name} to the cluster");
    if call.change.is_none() {
        (call.say)(Kind::ActPlanned { host, act })?;
        return Ok(Outcome { changed: true, ..unchanged });
    }
    (call.say)(Kind::ActBegins { host, act })?;
    send_addition(&told, &urls)
        .await
        .map_err(|what| Failure::on(Fault::Failed, &told.facts.host(), format!("add {name}: {what}")))?;
    Ok(Outcome { changed: true, ..unchanged })
}

/// Asks the cluster to add a member with these peer URLs, as a learner if its version has learners.
async fn send_addition(told: &Told<'_>, urls: &[String]) -> Result<(), String> {
    let learner = since::LEARNERS.holds(&told.version.server);
    let sent = match etcd_rules::api(&told.version) {
        Api::V2 => told.facts.client.send("POST", "/v2/members", &json!({ "peerURLs": urls })).await,
        Api::V3 { prefix } => {
            let mut body = json!({ "peerURLs": urls });
            if learner && let Some(body) = body.as_object_mut() {
                body.insert("isLearner".to_owned(), json!(true));
            }
            told.facts.client.send("POST", &format!("{prefix}/cluster/member/add"), &body).await
        }
    };
    let answer = sent.map_err(|error| format!("{error}; run again: it continues where it stopped"))?;
    if !matches!(answer.status, 200 | 201) {
        let said: String = String::from_utf8_lossy(&answer.body).trim().chars().take(200).collect();
        return Err(format!("status {} `{said}`", answer.status));
    }
    Ok(())
}

/// Checks that the new member speaks TLS with its peers if they do, and only then.
fn same_scheme(call: &Call<'_>, others: &[MemberEntry], urls: &[String]) -> Result<(), Failure> {
    let secure = |url: &String| url.starts_with("https:");
    let theirs = others.iter().flat_map(|entry| &entry.peer_urls).any(secure);
    if urls.iter().any(secure) == theirs {
        return Ok(());
    }
    let advice = if theirs {
        "the other members use TLS: `etcd_certificates` is missing; if they make their own certificates, set `peer-auto-tls: true` in `etcd_options`"
    } else {
        "the other members do not use TLS: leave out `etcd_certificates`"
    };
    Err(refused(call.host, advice))
}

/// Returns the ID of the member that the new one replaces, if it is still in the list.
fn replaced(call: &Call<'_>, told: &Told<'_>, name: &str) -> Result<Option<u64>, Failure> {
    let Some(gone) = call.text("instead_of") else { return Ok(None) };
    let Some(entry) = told.members.iter().find(|entry| entry.name == gone || format!("{:x}", entry.id) == gone) else {
        // An earlier run may have removed it.
        let known = call.fleet.inventory().iter().any(|host| host == gone) || u64::from_str_radix(gone, 16).is_ok();
        return if known { Ok(None) } else { Err(refused(call.host, format!("there is no member `{gone}`"))) };
    };
    match told.serving.contains(&entry.id) {
        false => Ok(Some(entry.id)),
        // An earlier run has replaced it on its own host.
        true if gone == name => Ok(None),
        true => {
            let what = format!("{gone} still serves: to replace it, add the new member first, then remove {gone}");
            Err(refused(call.host, what))
        }
    }
}

/// Checks that the new member and the others will accept each other's certificates.
async fn accept_each_other(call: &Call<'_>, survey: &Survey) -> Result<(), Failure> {
    let [authority, certificate] = [AUTHORITY, CERTIFICATE].map(RemotePath::from_absolute);
    // With `peer-auto-tls`, members verify no certificates.
    if survey.facts.values().flatten().all(|facts| facts.flags.peer_tls().0.is_none()) {
        let has_own = match &certificate {
            Some(path) => call.probe.stat(path, true).await?.is_some(),
            None => false,
        };
        let what = format!(
            "the other members make their own certificates: remove {CERTIFICATE}, and use `peer-auto-tls: true` in `etcd_options` in place of `etcd_certificates`"
        );
        return if has_own { Err(refused(call.host, what)) } else { Ok(()) };
    }
    let authority = read_pem(&call.probe, authority).await?;
    let certificate = read_pem(&call.probe, certificate).await?;
    for (host, facts) in survey.facts.iter().filter(|(host, _)| *host != call.host) {
        let Ok(facts) = facts else { continue };
        let named = |option: &str| facts.flags.get(option).and_then(|path| path_of(facts, path));
        let probe = facts.client.probe();
        let theirs = read_pem(probe, named("peer-trusted-ca-file").or_else(|| named("peer-ca-file"))).await?;
        let shown = read_pem(probe, named("peer-cert-file")).await?;
        if let Some(why) = certificate.as_ref().and_then(|pem| facts.flags.rejects(Side::Peers, pem)) {
            return Err(
                refused(call.host, format!("{host} would reject the new member's certificate: {why}")).with_next(ALLOW)
            );
        }
        if !accepts(theirs.as_deref(), certificate.as_deref()) || !accepts(authority.as_deref(), shown.as_deref()) {
            let what = format!(
                "{host} and the new member would reject each other's certificates: `etcd_certificates` must come from the cluster's own authority"
            );
            return Err(refused(call.host, what));
        }
    }
    Ok(())
}

/// Returns the names of those of these members that are not known to serve.
fn down<'m>(told: &Told<'_>, members: &'m [MemberEntry]) -> Vec<&'m str> {
    members.iter().filter(|entry| !told.serving.contains(&entry.id)).map(|entry| entry.name.as_str()).collect()
}

fn fact(told: &Told<'_>, others: &[MemberEntry], name: &str, urls: &[String]) -> Map<String, Value> {
    let clients = told.members.iter().filter(|entry| !entry.learner).flat_map(|entry| &entry.client_urls);
    let fact = json!({
        "initial_cluster": initial_cluster(others, name, urls),
        "version": told.version.server.to_string(),
        "endpoints": clients.collect::<Vec<_>>(),
        "options": told.facts.flags.allowed_names(Side::Peers).into_iter().collect::<BTreeMap<_, _>>(),
        "serving": told.hosts,
        "down": down(told, others),
    });
    Map::from_iter([("ansible_facts".to_owned(), json!({ "etcd_added": fact }))])
}

/// Waits until the new member has caught up, and gives a learner its vote. etcd itself refuses a learner that is behind (v3.5.35
/// server/etcdserver/server.go, `isLearnerReady`, read 2026-12-21).
async fn vote(call: &Call<'_>) -> Result<Outcome, Failure> {
    let name = call.text("name").unwrap_or_default();
    let urls = peer_urls(call);
    let begun = Instant::now();
    if call.change.is_none() {
        let host = call.host.to_owned();
        let act = format!("wait until {name} has caught up");
        (call.say)(Kind::ActPlanned { host, act })?;
        return Ok(Outcome { changed: true, ..Outcome::default() });
    }
    let mut survey = survey(call.fleet, super::unit_of(call), None).await;
    let mut changed = false;
    let mut said = String::new();
    loop {
        let reason = match told(call, &survey).await {
            Ok(told) => match told.members.iter().find(|entry| entry.peer_urls == urls) {
                None => return Err(refused(call.host, format!("{name} is not in the member list"))),
                Some(entry) if entry.name.is_empty() => {
                    if begun.elapsed() >= STARTS && keeps_failing(call).await? {
                        let unit = unit_on(call.fleet, &call.probe, super::unit_of(call)).await?;
                        let text = format!(
                            "{unit} does not start: see `journalctl -u {unit}` there\nthe cluster runs without {name}"
                        );
                        let next = format!(
                            "correct the cause and run again, or take it off the member list: \
                             `quorate run etcd-remove -e member={:x}`",
                            entry.id
                        );
                        return Err(Failure::on(Fault::Failed, call.host, text).with_next(next));
                    }
                    "it has not started yet".to_owned()
                }
                // While another member is down, no check of the whole cluster follows.
                Some(entry)
                    if !entry.learner && !told.serving.contains(&entry.id) && down(&told, &told.members).len() > 1 =>
                {
                    "it does not answer reads through raft yet".to_owned()
                }
                Some(entry) if !entry.learner => {
                    let others = told.members.clone();
                    let others: Vec<MemberEntry> = others.into_iter().filter(|other| other.id != entry.id).collect();
                    return Ok(Outcome { changed, result: fact(&told, &others, name, &urls), ..Outcome::default() });
                }
                Some(entry) => {
                    changed = true;
                    promoted(&told, entry.id).await
                }
            },
            Err(failure) => failure.msg,
        };
        if begun.elapsed() >= CATCHES_UP {
            let text = format!("{name} did not catch up within {} s: {reason}", CATCHES_UP.as_secs());
            return Err(Failure::on(Fault::MemberDown, call.host, text));
        }
        if reason != said {
            said.clone_from(&reason);
            let host = call.host.to_owned();
            let act = "wait for the new member".to_owned();
            (call.say)(Kind::Progress { host, act, text: reason, done: None, total: None })?;
        }
        tokio::time::sleep(PAUSE).await;
        survey.gather_missing(call.fleet, super::unit_of(call)).await;
    }
}

/// Whether systemd starts the unit again and again.
async fn keeps_failing(call: &Call<'_>) -> Result<bool, Failure> {
    let state = call.probe.unit(&unit_on(call.fleet, &call.probe, super::unit_of(call)).await?).await?;
    Ok(state.active_state() == "failed" || state.sub_state() == "auto-restart")
}

/// Asks for the vote, and returns why it is not there yet.
async fn promoted(told: &Told<'_>, id: u64) -> String {
    let Api::V3 { prefix } = etcd_rules::api(&told.version) else { return "the release has no learners".to_owned() };
    let path = format!("{prefix}/cluster/member/promote");
    let body = json!({ "ID": id.to_string() });
    match told.facts.client.send("POST", &path, &body).await {
        Ok(answer) if answer.status == 200 => "it has just got its vote".to_owned(),
        Ok(answer) => String::from_utf8_lossy(&answer.body).trim().chars().take(200).collect(),
        Err(error) => error.to_string(),
    }
}

/// Reads a PEM file, if one is named.
async fn read_pem(probe: &Probe, path: Option<RemotePath>) -> Result<Option<Vec<u8>>, Failure> {
    let Some(path) = path else { return Ok(None) };
    Ok(Some(probe.read(&path, PEM_CAP).await?))
}

/// Whether an authority accepts a certificate; true if either is missing.
fn accepts(authority: Option<&[u8]>, certificate: Option<&[u8]>) -> bool {
    authority.zip(certificate).is_none_or(|(authority, certificate)| Tls::takes_client(authority, certificate))
}
