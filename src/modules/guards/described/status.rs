//! The state of a guard's clusters, for `quorate status`.

use crate::guards::guard::shutdowns::Stops;
use crate::guards::guard::whole_host::WholeHost;
use crate::guards::guard::{Cluster, Member, PermissionRequest};
use crate::{Failure, Fleet};

use super::description::Description;
use super::judge::{self, No};
use super::look::Described;
use super::seen::{Life, Seen};
use super::turn::PATIENCE;

impl Described {
    pub(super) async fn status(&self, request: PermissionRequest<'_>) -> Vec<Cluster> {
        // A "yes" must hold for a reboot too.
        let _marks: Vec<WholeHost> = self.hosts.keys().map(|host| WholeHost::mark(request.fleet, host)).collect();
        let mut found = Vec::new();
        for (name, members) in self.look_at_all(request.fleet, request.known, |_| true).await {
            let members = match members.and_then(|members| self.unless_misfit(request.fleet, members)) {
                Ok(members) => members,
                Err(failure) => {
                    found.push(Cluster { name, members: Vec::new(), problem: Some(failure.msg) });
                    continue;
                }
            };
            let missing = self.misses(request.fleet, &members, request.say).await.ok().flatten();
            let problem = members.is_empty().then(|| self.without_members(request.fleet)).flatten();
            let rows = members.iter().filter_map(|seen| self.row(&members, seen, missing.as_deref())).collect();
            found.push(Cluster { name, members: rows, problem });
        }
        found
    }

    /// Fails if no member is healthy and the description does not fit a host: then the answers say nothing about the cluster.
    fn unless_misfit(&self, fleet: &dyn Fleet, members: Vec<Seen>) -> Result<Vec<Seen>, Failure> {
        if members.iter().any(Seen::is_healthy) {
            return Ok(members);
        }
        for seen in &members {
            self.member(fleet, &seen.seat.host)?.has_variables()?;
            if let Some(misfit) = &seen.misfit {
                return Err(misfit.clone());
            }
        }
        Ok(members)
    }

    /// Returns the row of one member. `missing` is the reason to refuse stops if the inventory lacks members.
    fn row(&self, members: &[Seen], seen: &Seen, missing: Option<&str>) -> Option<Member> {
        let of = self.hosts.get(&seen.seat.host)?;
        Some(Member {
            host: seen.seat.host.clone(),
            unit: seen.unit.clone(),
            health: seen.health.clone(),
            leads: (!of.leader.is_empty() && seen.is_healthy() && seen.votes != Some(false)).then_some(seen.leads),
            may_stop: may_stop(members, seen, of, missing),
            not_asked: seen.lost.is_some(),
            down: false,
        })
    }
}

/// Returns the guard's answer without the reasons that are in the members' own rows.
fn may_stop(members: &[Seen], seen: &Seen, of: &Description, missing: Option<&str>) -> Result<String, String> {
    if seen.lost.is_some() {
        return Err("its host must answer first".to_owned());
    }
    if seen.life == Life::Down {
        return Ok("it is not running, so a restart costs nothing".to_owned());
    }
    if let Some(why) = missing {
        return Err(why.to_owned());
    }
    let on = seen.alone();
    let stops = Stops { left: 1, back: of.catch_up_timeout };
    match judge::none_leaves(members, &on, of.stay, stops).and_then(|_| judge::may_stop(members, &on, of.stay)) {
        Ok(_) if seen.life == Life::Broken => Ok("it takes no part in the cluster, so it goes first".to_owned()),
        Ok(why) => Ok(why),
        Err(No::Others(_)) => {
            let sick: Vec<String> =
                members.iter().filter(|other| other.seat != seen.seat && !other.is_healthy()).map(Seen::name).collect();
            let who = if sick.len() > 2 { format!("{} other members", sick.len()) } else { sick.join(", ") };
            Err(format!("{who} must be healthy first"))
        }
        Err(No::Itself(_)) => {
            Err(format!("it may recover; a run waits {} s, then restarts it first", PATIENCE.as_secs()))
        }
        Err(No::TooFew(why) | No::Leaves(why)) => Err(why),
        Err(No::Needed(unmet)) => Err(seen.needed.clone().unwrap_or(unmet).why),
    }
}
