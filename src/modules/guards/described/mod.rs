//! Guards that are described in the inventory: for each host, `quorate_guards` says which unit is a member, how to ask whether it is healthy, and when
//! it may stop. For well-known systems the description comes with the program (`guards/`).

mod answer;
mod back;
mod description;
mod drain;
mod history;
mod judge;
mod keys;
mod look;
mod member;
mod missing;
mod permission;
mod question;
mod read;
mod seen;
mod shipped;
mod status;
#[cfg(test)]
mod tests;
mod turn;
mod units;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use crate::inventory::{Node, Problem};
use crate::playbook::TaskOrder;
use crate::remote::{GateRule, Probe};
use crate::transport::BoxFuture;

use crate::guards::guard::whole_host::WholeHost;
use crate::guards::guard::{
    After, AnyTask, Ask, Choice, Cluster, Condition, Guard, OnHost, PermissionRequest, Signs, fits_one,
};
use crate::{Failure, Fleet};
use description::Description;
pub(crate) use look::Described;
pub use shipped::SHIPPED;

/// The variable with the descriptions.
pub const VARIABLE: &str = "quorate_guards";

/// How long a member may take to close its connections once its stop has started.
const LEAVES: Duration = Duration::from_secs(120);

/// A guard with its name.
type Named = (String, Arc<Described>);

/// Reads the value that `quorate_guards` has for each host, and returns the guards by name. `built_in` are names of guards that need no description.
pub(crate) fn guards<'n>(
    values: impl Iterator<Item = (&'n str, &'n Node)>,
    built_in: &[&str],
) -> (Vec<Named>, Vec<Problem>) {
    // Hosts of a group share a value, which is then read once.
    let mut read: HashMap<(usize, usize), Vec<Arc<Description>>> = HashMap::new();
    let (mut guards, mut problems): (BTreeMap<String, Described>, _) = (BTreeMap::new(), Vec::new());
    let mut changed: HashMap<(usize, usize), Arc<Description>> = HashMap::new();
    for (host, node) in values {
        let place = (Arc::as_ptr(&node.place.source).addr(), node.place.start);
        let described = read.entry(place).or_insert_with(|| match read::read(node, built_in) {
            Ok(found) => found.into_iter().map(Arc::new).collect(),
            Err(wrong) => {
                problems.extend(wrong);
                Vec::new()
            }
        });
        for one in described.iter() {
            let new = || Described { name: one.name.clone(), hosts: BTreeMap::new() };
            let guard = guards.entry(one.name.clone()).or_insert_with(new);
            // Changed keys apply to what the host has so far, so that it stays in its cluster.
            let one = match guard.hosts.get(host).filter(|_| !one.changes.is_empty()) {
                Some(below) => {
                    changed.entry((Arc::as_ptr(below).addr(), Arc::as_ptr(one).addr())).or_insert_with(|| {
                        read::changed(below, &one.changes).map(Arc::new).unwrap_or_else(|wrong| {
                            problems.extend(wrong.into_iter().map(Problem::masked));
                            Arc::clone(below)
                        })
                    })
                }
                None => one,
            };
            guard.hosts.insert(host.to_owned(), Arc::clone(one));
        }
    }
    let all = guards.into_iter().map(|(name, guard)| (name, Arc::new(guard)));
    (all.collect(), problems)
}

impl Guard for Described {
    fn lock(&self) -> Option<&'static str> {
        Some(crate::guards::guard::LOCK)
    }

    fn any_task(&self) -> Option<&dyn AnyTask> {
        Some(self)
    }

    fn waits_after_turn(&self) -> bool {
        true
    }

    fn next<'a>(&'a self, ask: Ask<'a>) -> BoxFuture<'a, Result<Choice, Failure>> {
        Box::pin(async move {
            let _marks: Vec<WholeHost> = ask.remaining.iter().map(|host| WholeHost::mark(ask.fleet, host)).collect();
            let waiting: Vec<OnHost> =
                ask.remaining.iter().map(|host| OnHost { host: host.clone(), units: Vec::new() }).collect();
            self.permitted(
                PermissionRequest { fleet: ask.fleet, waiting: &waiting, known: &[], say: ask.say },
                ask.order,
            )
            .await
        })
    }
}

impl AnyTask for Described {
    fn signs(&self, fleet: &dyn Fleet, host: &str) -> Signs {
        let Ok(member) = self.member(fleet, host) else { return Signs::default() };
        let mut units = member.units().unwrap_or_default().concat();
        let others: Vec<String> = member.found().into_iter().flatten().filter(|unit| !fits_one(&units, unit)).collect();
        units.extend(others);
        Signs { units, programs: Vec::new() }
    }

    fn cluster<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<Vec<String>, Failure>> {
        Box::pin(async move {
            let Some(first) = request.waiting.first() else { return Ok(Vec::new()) };
            // A host is locked once, whichever of its members stops first.
            let clusters =
                self.seats(request.fleet, &self.hosts_of(request.fleet, &first.host)?, request.known).await?;
            let hosts: BTreeSet<String> = clusters.into_iter().flatten().map(|(seat, _)| seat.host).collect();
            Ok(hosts.into_iter().collect())
        })
    }

    fn next_to_stop<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<Choice, Failure>> {
        Box::pin(async move { self.permitted(request, TaskOrder::LeaderLast).await })
    }

    fn call_off<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let Some(on) = request.waiting.first() else { return Ok(()) };
            Described::call_off(self, request.fleet, &on.host, request.say).await
        })
    }

    fn back<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<After, Failure>> {
        Box::pin(async move {
            let Some(on) = request.waiting.first() else { return Ok(After::Back) };
            self.wait_until_back(&request, on).await
        })
    }

    fn conditions<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Vec<Condition>> {
        Box::pin(async move {
            let mut found = Vec::new();
            let is_known = |hosts: &[&str]| request.known.iter().any(|on| hosts.contains(&on.host.as_str()));
            for (cluster, looked) in self.look_at_all(request.fleet, request.known, is_known).await {
                let Ok(members) = looked else { continue };
                let out = members.iter().filter_map(|seen| Some((seen.seat.host.clone(), seen.health.clone().err()?)));
                found.push(Condition { cluster, members: members.len(), out: out.collect() });
            }
            found
        })
    }

    fn fits<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str, ask: bool) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let Ok(member) = self.member(fleet, host) else { return Ok(()) };
            member.has_variables()?;
            let seen = if ask { self.look_at(fleet, host).await? } else { Vec::new() };
            seen.into_iter().find_map(|seen| seen.misfit).map_or(Ok(()), Err)
        })
    }

    fn gate_rule<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str, unit: &'a str) -> BoxFuture<'a, Option<GateRule>> {
        Box::pin(async move {
            let member = self.member(fleet, host).ok()?.in_unit(unit);
            let hosts = self.hosts_of(fleet, host).ok()?;
            let place = hosts.iter().position(|other| *other == host)?;
            let mut rule = GateRule::by_the_clock(place, hosts.len(), member.of.catch_up_timeout);
            let all = hosts
                .iter()
                .filter(|other| self.member(fleet, other).is_ok_and(|other| other.may_be_with(&member)))
                .count();
            rule.peers = member.of.stay.map_or(all.saturating_sub(1), |stay| stay.of(all));
            if let Some(port) = member.peer_port().ok()? {
                (rule.ports, rule.apart) = (vec![port], rule.apart.min(LEAVES));
            }
            Some(rule)
        })
    }

    fn files(&self, fleet: &dyn Fleet, host: &str) -> Vec<String> {
        self.member(fleet, host).and_then(|member| member.files()).unwrap_or_default()
    }

    fn doubts(&self, fleet: &dyn Fleet) -> Vec<String> {
        self.without_members(fleet).into_iter().collect()
    }

    fn clusters<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Vec<Cluster>> {
        Box::pin(self.status(request))
    }
}

/// A member on a host.
pub(crate) struct InUnit {
    /// The unit that it is in.
    pub(crate) unit: String,
    /// The unit that runs it after a restart.
    pub(crate) next: String,
    /// All its units.
    pub(crate) all: Vec<String>,
}

impl Described {
    /// Searches a host for units that the description knows by other names than these.
    pub(crate) async fn learn_names(&self, fleet: &dyn Fleet, probe: &Probe, on: &OnHost) -> Result<(), Failure> {
        let Ok(member) = self.member(fleet, &on.host) else { return Ok(()) };
        member.search(Some(probe), std::slice::from_ref(on)).await.map(drop)
    }

    /// Returns the members that are in these units; `by_health`, those that are not healthy come first, and those that are needed last.
    pub(crate) async fn members_in(
        &self,
        fleet: &dyn Fleet,
        on: &OnHost,
        by_health: bool,
    ) -> Result<Vec<InUnit>, Failure> {
        let mut found = Vec::new();
        let probe = fleet.probe(&on.host).await?;
        let mut seats = self.seats_on(fleet, &on.host, std::slice::from_ref(on)).await?;
        seats.retain(|seat| seat.is_among(on));
        if by_health && seats.len() > 1 {
            let members = self.look_at(fleet, &on.host).await?;
            seats.sort_by_key(|seat| {
                members
                    .iter()
                    .find(|seen| seen.seat.units == seat.units && seen.is_healthy())
                    .map(|seen| seen.needed.is_some())
            });
        }
        for seat in seats {
            let unit = units::in_use(&probe, &seat).await?.unwrap_or(seat.first_unit());
            found.push(InUnit {
                unit: unit.to_owned(),
                next: units::successor(&seat, unit).to_owned(),
                all: seat.units,
            });
        }
        Ok(found)
    }
}
