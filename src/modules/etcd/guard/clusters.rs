//! The state of all etcd clusters that have members on known hosts.

use crate::Failure;
use crate::etcd::cluster::survey::{Look, is_lost};
use crate::etcd::host::facts::is_not_asked;
use crate::etcd_rules::Absence;
use crate::etcd_rules::{Health, Rank};
use crate::guards::guard::{Cluster, Member, OnHost, PermissionRequest};

use super::around::{Around, OfHosts};
use super::verdict::permission_reason;

/// Returns the clusters with the state of each member.
pub(super) async fn clusters(request: &PermissionRequest<'_>) -> Vec<Cluster> {
    let (mut found, mut left): (Vec<Cluster>, Vec<&OnHost>) = (Vec::new(), request.known.iter().collect());
    let all = OfHosts::gather(request).await;
    let mut unknown = Vec::new();
    while let Some(on) = left.first().copied() {
        left.remove(0);
        let around = match Around::among(&all, &on.host).await {
            Ok(around) => around,
            Err(failure) => {
                unknown.push((on, failure));
                continue;
            }
        };
        let Look { view, not_asked, .. } = around.survey.reached().await;
        let name = format!("etcd {:x}", around.id);
        let mut members = Vec::new();
        for (host, told) in &view.hosts {
            let stopped = if told.is_err() { if_stopped(request, host).await } else { None };
            let health = match told {
                Err(_) if stopped.is_some() => Err("etcd is not running".to_owned()),
                Ok(member) if member.health != Health::Healthy => Err("it reports that it is unhealthy".to_owned()),
                Ok(member) => member.read.clone().map(drop),
                Err(why) => Err(why.clone()),
            };
            let down = stopped.is_some() || view.absent.get(host) == Some(&Absence::Down);
            let small = around.voters() < 3;
            let may_stop = match around.survey.verdict(&view, host, small, 1, None).await {
                Ok(_) => Ok(permission_reason(&view, host, Rank::Follower)),
                Err(why) => stopped.ok_or_else(|| view.cause_of(why).with_remedy()),
            };
            let unit =
                request.known.iter().find(|on| on.host == *host).map(|on| on.units.join(", ")).unwrap_or_default();
            let leads = told.as_ref().ok().map(|member| member.leader == Some(member.id));
            members.push(Member {
                host: host.clone(),
                unit,
                health,
                leads,
                may_stop,
                not_asked: not_asked.contains(host),
                down,
            });
        }
        left.retain(|on| !view.hosts.contains_key(&on.host));
        match found.iter_mut().find(|known| known.name == name) {
            Some(known) => known.members.extend(members),
            None => found.push(Cluster { name, members, problem: None }),
        }
    }
    for (on, failure) in unknown {
        if !found.iter().flat_map(|cluster| &cluster.members).any(|member| member.host == on.host) {
            found.push(alone(on, &failure, if_stopped(request, &on.host).await));
        }
    }
    found
}

/// Returns why the members on a host may be restarted whatever the others do, if none of them is running.
async fn if_stopped(request: &PermissionRequest<'_>, host: &str) -> Option<String> {
    let probe = request.fleet.probe(&request.known.iter().find(|on| on.host == host)?.host).await.ok()?;
    for unit in request.known.iter().filter(|on| on.host == host).flat_map(|on| &on.units) {
        probe.unit(unit).await.ok().filter(|state| !state.is_up() && state.active_state() != "active")?;
    }
    Some("it is not running, so a restart costs nothing".to_owned())
}

/// A member that cannot say which cluster it belongs to.
fn alone(on: &OnHost, failure: &Failure, may_stop: Option<String>) -> Cluster {
    let not_asked = is_not_asked(failure) || is_lost(failure);
    let health = Err(failure.cause.summary().without_host(&on.host).to_string());
    let down = may_stop.is_some();
    let may_stop =
        may_stop.ok_or_else(|| if not_asked { "it cannot be asked" } else { "it is not serving" }.to_owned());
    let host = on.host.clone();
    let unit = on.units.join(", ");
    let member = Member { host, unit, health, leads: None, may_stop, not_asked, down };
    Cluster { name: "etcd, unknown cluster".to_owned(), members: vec![member], problem: None }
}
