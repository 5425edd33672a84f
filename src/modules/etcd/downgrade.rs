//! `etcd_downgrade`: downgrades a cluster's data by one minor version, so that lower binaries can open it (from etcd 3.6 on).

use std::time::{Duration, Instant};

use semver::Version;
use serde_json::{Map, json};

use crate::contract::row::{Argument, NeedsTurn, Row, Shape};
use crate::etcd_rules::{self, ClusterVersion, ClusterView, HopRefusal, MemberView, Rules, WayBack, minor_of};
use crate::events::{Fault, Kind};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, refused};

use super::cluster::survey::{PAUSE, Survey, survey};
use super::release::versions::{self, version_argument};
use super::{UNIT, VERSION};

/// The argument that allows a lower version, which modules otherwise refuse.
pub(super) const DOWNGRADE: Argument = Argument::new(
    "downgrade",
    Shape::Bool,
    "allow a lower version, with etcd's own downgrade; without this, it is refused",
);

/// How long the cluster may take: its leader checks every 5 s, and the data follows some 4 s later (etcd v3.6.14 server/etcdserver/server.go, read
/// 2026-11-24; 3 s for both seen in the lab).
const LOWERED: Duration = Duration::from_secs(60);

/// The row of `etcd_downgrade` in the table of modules.
pub(crate) const ROW: Row = Row {
    arguments: &[VERSION, UNIT],
    preflight_local: Some(|args, _| versions::on_paper(args, "version").and_then(Result::err).into_iter().collect()),
    returns: &[("enabled", "whether this task started the downgrade")],
    needs_turn: NeedsTurn::Always,
    module: Some(&EtcdDowngrade),
    ..crate::etcd::no_time_limit(
        "etcd_downgrade",
        "downgrades the cluster's data by one minor version, before the first member runs a lower binary",
    )
};

struct EtcdDowngrade;

/// Applies the rules for a step in the direction that the call asks for.
pub(super) fn judged(call: &Call<'_>, rules: &Rules, from: &Version, to: &Version) -> Result<WayBack, HopRefusal> {
    if call.flag("downgrade") { etcd_rules::judge_down(rules, from, to) } else { etcd_rules::judge(rules, from, to) }
}

impl Module for EtcdDowngrade {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let to = version_argument(&call)?;
            let survey = survey(call.fleet, super::unit_of(&call), None).await;
            let view = survey.may_stop(call.fleet, call.host, true).await?;
            let members: Vec<&MemberView> = view.hosts.values().flatten().collect();
            if lowered(&view, &to).is_ok() || members.iter().all(|m| minor_of(&m.version.server) <= minor_of(&to)) {
                return Ok(outcome(false));
            }
            if !is_under_way(call.host, &members, &to)? {
                let above = |m: &&MemberView| minor_of(&m.version.server) == (to.major, to.minor + 1);
                enable(&call, &survey, &to, members.iter().any(above)).await?;
            }
            if call.change.is_some() {
                wait(&call, &survey, &to).await?;
            }
            Ok(outcome(true))
        })
    }
}

fn outcome(enabled: bool) -> Outcome {
    let mut result = Map::new();
    result.insert("enabled".to_owned(), json!(enabled));
    Outcome { changed: enabled, result, ..Outcome::default() }
}

/// Whether a downgrade to that minor has already started, either by an interrupted run or manually.
fn is_under_way(host: &str, members: &[&MemberView], to: &Version) -> Result<bool, Failure> {
    let Some(under_way) = members.iter().find_map(|m| m.store.as_ref()?.downgrade.as_ref()) else { return Ok(false) };
    if Version::parse(under_way).is_ok_and(|version| minor_of(&version) == minor_of(to)) {
        return Ok(true);
    }
    let what = format!(
        "a downgrade to {under_way} is already running, not one to {}.{}: finish or cancel that one first",
        to.major, to.minor
    );
    Err(refused(host, what))
}

async fn enable(call: &Call<'_>, survey: &Survey, to: &Version, is_next: bool) -> Result<(), Failure> {
    let facts = match survey.facts.get(call.host) {
        Some(Ok(facts)) => facts,
        Some(Err(failure)) => return Err(failure.clone()),
        None => return Err(refused(call.host, "it is not a host of the play")),
    };
    // A check run stays on the first version, from which etcd goes down by only one minor.
    if call.change.is_some() || is_next {
        let valid = facts.client.downgrade("VALIDATE", to).await;
        let no =
            |error| refused(call.host, format!("etcd rejects the downgrade to {}.{}: {error}", to.major, to.minor));
        valid.map_err(no)?;
    }
    let (host, act) = (call.host.to_owned(), format!("downgrade the cluster's data to {}.{}", to.major, to.minor));
    if call.change.is_none() {
        return (call.say)(Kind::ActPlanned { host, act });
    }
    (call.say)(Kind::ActBegins { host, act })?;
    let enabled = facts.client.downgrade("ENABLE", to).await;
    enabled.map_err(|error| Failure::on(Fault::Failed, call.host, format!("downgrade: {error}")))
}

async fn wait(call: &Call<'_>, survey: &Survey, to: &Version) -> Result<(), Failure> {
    let begun = Instant::now();
    loop {
        let Err(reason) = lowered(&survey.look().await, to) else { return Ok(()) };
        if begun.elapsed() >= LOWERED {
            let text = format!(
                "the downgrade to {}.{} was started, but after {} s {reason}\n\
                 every member still runs its old version; run again to continue, or cancel it with `etcdctl downgrade \
                 cancel`",
                to.major,
                to.minor,
                LOWERED.as_secs()
            );
            return Err(Failure::on(Fault::Failed, call.host, text));
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Checks that the cluster version and the data of every member have that minor.
fn lowered(view: &ClusterView, to: &Version) -> Result<(), String> {
    for (host, told) in &view.hosts {
        let member = told.as_ref().map_err(|reason| format!("{host}: {reason}"))?;
        match &member.version.cluster {
            ClusterVersion::Is(version) if minor_of(version) == minor_of(to) => {}
            _ => return Err(format!("the cluster version on {host} is not {}.{}", to.major, to.minor)),
        }
        // Members of 3.5 report no storage version, but they could not have opened other data.
        let storage = member.store.as_ref().and_then(|store| store.storage.as_ref());
        if let Some(storage) = storage.filter(|storage| minor_of(storage) != minor_of(to)) {
            return Err(format!("the storage version on {host} is {storage}"));
        }
    }
    Ok(())
}
