//! `guard_status`: asks all guarded clusters for their state.

use futures_util::StreamExt as _;
use parking_lot::Mutex;
use serde_json::{Map, Value, json};

use crate::contract::row::{CheckMode, Row, RunsOn};
use crate::events::Kind;
use crate::guards::guard::search::Found;
use crate::guards::guard::{Cluster, Member, OnHost, PermissionRequest};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Fleet, Module, Outcome};

/// How many hosts are searched for members at the same time.
const WIDTH: usize = 50;

/// The table row of `guard_status`.
pub const ROW: Row = Row {
    returns: &[
        (
            "clusters",
            "each with `name`, `problem`, and `members`: `host`, `unit`, `healthy`, `leader`, `may_stop` and `why`, `stop_on_hold`, and the seconds that its `gate_stays`",
        ),
        ("unasked_hosts", "the hosts that could not be searched for members, each with `host`, `fault` and `why`"),
        ("doubts", "what the guards could not check"),
    ],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&GuardStatus),
    ..Row::new(
        "guard_status",
        "asks all members of guarded clusters whether they are healthy and may stop; use it with `run_once`",
    )
};

struct GuardStatus;

impl Module for GuardStatus {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let Some((guard, _)) = call.fleet.guards().and_then(crate::AllGuards::for_any_task) else {
                return Ok(Outcome::default());
            };
            let hosts = call.fleet.hosts();
            let each: Vec<BoxFuture<'_, _>> =
                hosts.iter().map(|host| Box::pin(search(call.fleet, host)) as BoxFuture<'_, _>).collect();
            let searched: Vec<_> = futures_util::stream::iter(each).buffered(WIDTH).collect().await;
            let (mut all, mut unasked_hosts) = (Vec::<Searched>::new(), Vec::new());
            for (host, result) in hosts.iter().zip(searched) {
                match result {
                    Ok(found) => all.extend(found),
                    Err(Failure { fault, msg, .. }) => {
                        unasked_hosts.push(json!({ "host": host, "fault": fault, "why": msg }));
                    }
                }
            }
            let known = all.iter().map(|one| OnHost { host: one.host.clone(), units: one.found.asked() });
            let known: Vec<OnHost> = known.filter(|on| !on.units.is_empty()).collect();
            let doubts = Mutex::new(Vec::new());
            let say = |kind: Kind| {
                if let Kind::Warning { text } = &kind {
                    doubts.lock().push(text.clone());
                }
                (call.say)(kind)
            };
            let request = PermissionRequest { fleet: call.fleet, waiting: &[], known: &known, say: &say };
            let clusters = guard.clusters(request).await.into_iter().chain(unasked(&all));
            let clusters: Vec<Value> = clusters.map(|one| cluster(&one, &all)).collect();
            let result = Map::from_iter([
                ("clusters".to_owned(), Value::from(clusters)),
                ("unasked_hosts".to_owned(), Value::from(unasked_hosts)),
                ("doubts".to_owned(), json!(*doubts.lock())),
            ]);
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// A host with members.
struct Searched {
    host: String,
    found: Found,
    /// The units whose stops wait at a gate.
    on_hold: Vec<String>,
    /// For how many seconds its gates stay without a run.
    stays: u64,
}

/// Searches a host; `None` if it has no members.
async fn search(fleet: &dyn Fleet, host: &str) -> Result<Option<Searched>, Failure> {
    let probe = fleet.probe(host).await?;
    let found = Found::on(fleet, host, &probe).await?;
    if !found.has_members() {
        return Ok(None);
    }
    Ok(Some(Searched {
        host: host.to_owned(),
        found,
        on_hold: probe.stops_on_hold().await.unwrap_or_default(),
        stays: probe.gates_stay().await.unwrap_or_default(),
    }))
}

/// Returns the members that no guard can ask, if there are any.
fn unasked(all: &[Searched]) -> Option<Cluster> {
    let member = |one: &Searched| {
        let unasked = one.found.unasked.as_ref()?;
        Some(Member {
            host: one.host.clone(),
            unit: unasked.units.join(", "),
            health: Err(format!("cannot be asked: {}", unasked.place())),
            leads: None,
            may_stop: Err(unasked.advice()),
            not_asked: true,
            down: false,
        })
    };
    let members: Vec<Member> = all.iter().filter_map(member).collect();
    (!members.is_empty()).then(|| Cluster { name: "etcd, unknown cluster".to_owned(), members, problem: None })
}

fn cluster(of: &Cluster, all: &[Searched]) -> Value {
    let members: Vec<Value> = of.members.iter().map(|one| member(one, all)).collect();
    json!({ "name": of.name, "members": members, "problem": of.problem })
}

fn member(of: &Member, all: &[Searched]) -> Value {
    let mut on_hold = all.iter().filter(|one| one.host == of.host).flat_map(|one| &one.on_hold);
    let why = match &of.may_stop {
        Ok(why) | Err(why) => why,
    };
    json!({
        "host": of.host,
        "unit": of.unit,
        "healthy": if of.not_asked { Value::Null } else { of.health.is_ok().into() },
        "note": of.health.as_ref().err(),
        "down": of.down,
        "leader": of.leads,
        "may_stop": of.may_stop.is_ok(),
        "why": why,
        "gate_stays": all.iter().find(|one| one.host == of.host).map_or(0, |one| one.stays),
        "stop_on_hold": on_hold.any(|held| of.unit.split(", ").any(|unit| unit == held)),
    })
}
