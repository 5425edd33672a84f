//! How the gate of an etcd member decides while no run does.

use std::time::Duration;

use crate::Fleet;
use crate::etcd::host::facts::Facts;
use crate::remote::GateRule;

/// A member closes its connections within seconds of its stop, also if it hands the leadership over first.
const APART: Duration = Duration::from_secs(30);
/// A member accepts the streams of its peers once it has read its data; until then, they give up each connection after 5 s. This is for catching up.
const STEADY: Duration = Duration::from_secs(45);

/// Returns the rule, if the member says who belongs to its cluster. Places follow the members' IDs, so all runs give the same.
pub(super) async fn of(fleet: &dyn Fleet, host: &str, unit: &str) -> Option<GateRule> {
    let facts = Facts::of_unit(fleet, &fleet.probe(host).await.ok()?, unit).await.ok()?;
    let mut members = facts.client.members().await.ok()?;
    members.sort_by_key(|entry| entry.id);
    let place = members.iter().position(|entry| entry.id == facts.data.identity.member)?;
    let port = |url: &String| url.trim_end_matches('/').rsplit(':').next()?.parse().ok();
    let mut ports: Vec<u16> = members.iter().flat_map(|entry| &entry.peer_urls).filter_map(port).collect();
    ports.sort_unstable();
    ports.dedup();
    // The followers of 2.0 are connected only to their leader.
    let version = facts.client.version().await.ok()?.server;
    if (version.major, version.minor) == (2, 0) {
        return Some(GateRule::by_the_clock(place, members.len(), Duration::from_secs(180)));
    }
    Some(GateRule::by_the_clock(place, members.len(), STEADY).dialling(ports, APART))
}
