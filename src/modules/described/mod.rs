//! Guards that are described in the inventory: for each host, `quorate_guards` says which unit is a member, how to ask whether it is healthy, and when
//! it may stop. For well-known systems the description comes with the program (`guards/`).

mod back;
mod description;
mod drain;
mod judge;
mod look;
mod member;
mod missing;
mod permission;
mod shipped;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use crate::events::Fault;
use crate::inventory::{Node, Problem};
use crate::playbook::TaskOrder;
use crate::remote::GateRule;
use crate::transport::BoxFuture;

use super::guard::shutdowns::Stops;
use super::guard::{After, AnyTask, Ask, Choice, Cluster, Condition, Guard, Member as Standing, Signs, Wish};
use super::{Failure, Fleet};
use description::Description;
use judge::No;
use look::Looked;
use member::Seen;
pub use shipped::SHIPPED;

/// The variable with the descriptions.
pub const VARIABLE: &str = "quorate_guards";

/// How long a member may take to close its connections once its stop has started.
const LEAVES: Duration = Duration::from_secs(120);

/// A guard that the inventory describes.
#[derive(Debug)]
struct Described {
    name: String,
    /// The hosts for which it is described.
    hosts: BTreeMap<String, Arc<Description>>,
}

/// A guard with its name.
type Named = (String, Arc<dyn Guard>);

/// Reads the value that `quorate_guards` has for each host, and returns the guards by name. `built_in` are names of guards that need no description.
pub(super) fn guards<'n>(
    values: impl Iterator<Item = (&'n str, &'n Node)>,
    built_in: &[&str],
) -> (Vec<Named>, Vec<Problem>) {
    // Hosts of a group share a value, which is then read once.
    let mut read: HashMap<(usize, usize), Vec<Arc<Description>>> = HashMap::new();
    let (mut guards, mut problems): (BTreeMap<String, Described>, _) = (BTreeMap::new(), Vec::new());
    for (host, node) in values {
        let place = (Arc::as_ptr(&node.place.source).addr(), node.place.start);
        let described = read.entry(place).or_insert_with(|| match description::read(node, built_in) {
            Ok(found) => found.into_iter().map(Arc::new).collect(),
            Err(wrong) => {
                problems.extend(wrong);
                Vec::new()
            }
        });
        for one in described.iter() {
            let new = || Described { name: one.name.clone(), hosts: BTreeMap::new() };
            let guard = guards.entry(one.name.clone()).or_insert_with(new);
            guard.hosts.insert(host.to_owned(), Arc::clone(one));
        }
    }
    let all = guards.into_iter().map(|(name, guard)| (name, Arc::new(guard) as Arc<dyn Guard>));
    (all.collect(), problems)
}

impl Guard for Described {
    fn lock(&self) -> Option<&'static str> {
        Some(super::guard::LOCK)
    }

    fn any_task(&self) -> Option<&dyn AnyTask> {
        Some(self)
    }

    fn waits_after_turn(&self) -> bool {
        true
    }

    fn next<'a>(&'a self, ask: Ask<'a>) -> BoxFuture<'a, Result<Choice, Failure>> {
        Box::pin(async move { self.permitted(ask.fleet, (ask.remaining, ask.order), &[], ask.say).await })
    }
}

impl AnyTask for Described {
    fn signs(&self, fleet: &dyn Fleet, host: &str) -> Signs {
        let units = self.member(fleet, host).and_then(|member| member.units()).unwrap_or_default();
        Signs { units, programs: Vec::new() }
    }

    fn cluster<'a>(&'a self, wish: Wish<'a>) -> BoxFuture<'a, Result<Vec<String>, Failure>> {
        Box::pin(async move {
            let Some(first) = wish.waiting.first() else { return Ok(Vec::new()) };
            let members = self.look(wish.fleet, &first.host, wish.known).await?.members;
            Ok(members.into_iter().map(|seen| seen.host).collect())
        })
    }

    fn next_to_stop<'a>(&'a self, wish: Wish<'a>) -> BoxFuture<'a, Result<Choice, Failure>> {
        Box::pin(async move {
            let Some(first) = wish.waiting.first() else {
                return Err(Failure::new(Fault::Bug, "the guard was called without a host"));
            };
            let of = self.hosts_of(wish.fleet, &first.host)?;
            let waiting = wish.waiting.iter().map(|on| on.host.clone()).filter(|host| of.contains(&host.as_str()));
            let waiting: Vec<String> = waiting.collect();
            self.permitted(wish.fleet, (&waiting, TaskOrder::LeaderLast), wish.known, wish.say).await
        })
    }

    fn call_off<'a>(&'a self, wish: Wish<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let Some(on) = wish.waiting.first() else { return Ok(()) };
            Described::call_off(self, wish.fleet, &on.host, wish.say).await
        })
    }

    fn back<'a>(&'a self, wish: Wish<'a>) -> BoxFuture<'a, Result<After, Failure>> {
        Box::pin(async move {
            let Some(on) = wish.waiting.first() else { return Ok(After::Back) };
            for unit in &on.units {
                if self.is_back(&wish, &on.host, unit).await? == After::Stopped {
                    return Ok(After::Stopped);
                }
            }
            Ok(After::Back)
        })
    }

    fn conditions<'a>(&'a self, wish: Wish<'a>) -> BoxFuture<'a, Vec<Condition>> {
        Box::pin(async move {
            let mut found = Vec::new();
            let is_known = |hosts: &[&str]| wish.known.iter().any(|on| hosts.contains(&on.host.as_str()));
            for (cluster, looked) in self.clusters(&wish, is_known).await {
                let Ok(Looked { members, .. }) = looked else { continue };
                let out = members.iter().filter_map(|seen| Some((seen.host.clone(), seen.health.clone().err()?)));
                found.push(Condition { cluster, members: members.len(), out: out.collect() });
            }
            found
        })
    }

    fn fits<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str, ask: bool) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let Ok(member) = self.member(fleet, host) else { return Ok(()) };
            member.has_variables()?;
            let seen = if ask { self.look_at(fleet, host, &[]).await? } else { Vec::new() };
            seen.into_iter().find_map(|seen| seen.misfit).map_or(Ok(()), Err)
        })
    }

    fn gate_rule<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str, _: &'a str) -> BoxFuture<'a, Option<GateRule>> {
        Box::pin(async move {
            let (member, mut hosts) = (self.member(fleet, host).ok()?, self.hosts_of(fleet, host).ok()?);
            let place = hosts.iter().position(|other| *other == host)?;
            let mut rule = GateRule::by_the_clock(place, hosts.len(), member.of.catch_up_timeout);
            hosts.retain(|other| self.may_have_member(fleet, other));
            rule.peers = member.of.stay.map_or(hosts.len().saturating_sub(1), |stay| stay.of(hosts.len()));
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

    fn clusters<'a>(&'a self, wish: Wish<'a>) -> BoxFuture<'a, Vec<Cluster>> {
        Box::pin(async move {
            let mut found = Vec::new();
            for (name, looked) in Described::clusters(self, &wish, |_| true).await {
                let Looked { members, of } = match looked {
                    Ok(looked) => looked,
                    Err(failure) => {
                        found.push(Cluster { name, members: Vec::new(), problem: Some(failure.msg) });
                        continue;
                    }
                };
                let healthy = members.iter().find(|seen| seen.is_healthy());
                let missing = match healthy.and_then(|seen| self.member(wish.fleet, &seen.host).ok()) {
                    Some(member) => member.misses(&members, wish.say).await.ok().flatten(),
                    None => None,
                };
                let may_stop = |seen: &Seen| {
                    if !seen.runs && seen.lost.is_none() {
                        return Ok("it is not running, so a restart costs nothing".to_owned());
                    }
                    if let Some(why) = &missing {
                        return Err(why.clone());
                    }
                    let stops = Stops { left: 1, back: of.catch_up_timeout };
                    let later = judge::none_leaves(&members, &seen.host, of.stay, stops);
                    later.and_then(|_| judge::may_stop(&members, &seen.host, of.stay)).map_err(|no| match no {
                        // The reason stands with each member.
                        No::Others(_) => "others are not healthy".to_owned(),
                        No::Itself(_) => "it is not healthy, and may recover".to_owned(),
                        No::TooFew(why) | No::Leaves(why) => why,
                        No::Needed(_) => seen.needed.clone().err().unwrap_or_default(),
                    })
                };
                let problem = members.is_empty().then(|| self.without_members(wish.fleet)).flatten();
                let standing = |seen: &Seen| Standing {
                    host: seen.host.clone(),
                    unit: seen.unit.clone(),
                    health: seen.health.clone(),
                    leads: (!of.leader.is_empty() && seen.is_healthy()).then_some(seen.leads),
                    may_stop: may_stop(seen),
                    not_asked: seen.lost.is_some(),
                };
                found.push(Cluster { name, members: members.iter().map(standing).collect(), problem });
            }
            found
        })
    }
}
