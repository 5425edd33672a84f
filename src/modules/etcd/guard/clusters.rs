//! The state of all etcd clusters that have members on known hosts.

use crate::etcd::Health;
use crate::modules::Failure;
use crate::modules::etcd::cluster::survey::{Look, is_lost};
use crate::modules::etcd::host::facts::is_not_asked;
use crate::modules::guard::{Cluster, Member, OnHost, Wish};

use super::any_task::{Around, OfHosts};
use super::leave;
use crate::etcd::Rank;

/// Returns the clusters with the state of each member.
pub(super) async fn clusters(wish: &Wish<'_>) -> Vec<Cluster> {
    let (mut found, mut left): (Vec<Cluster>, Vec<&OnHost>) = (Vec::new(), wish.known.iter().collect());
    let all = OfHosts::gather(wish).await;
    while let Some(on) = left.first().copied() {
        left.remove(0);
        let around = match Around::among(&all, &on.host).await {
            Ok(around) => around,
            Err(failure) => {
                found.push(alone(on, &failure));
                continue;
            }
        };
        let Look { view, not_asked, .. } = around.survey.reached().await;
        let name = format!("etcd {:x}", around.id);
        let mut members = Vec::new();
        for (host, told) in &view.hosts {
            let health = match told {
                Ok(member) if member.health != Health::Healthy => Err("it reports that it is unhealthy".to_owned()),
                Ok(member) => member.read.clone().map(drop),
                Err(why) => Err(why.clone()),
            };
            let small = around.voters() < 3;
            let may_stop = match around.survey.verdict(&view, host, small, 1, None).await {
                Ok(_) => Ok(leave(&view, host, Rank::Follower)),
                Err(why) => Err(why.to_string()),
            };
            let unit = wish.known.iter().find(|on| on.host == *host).map(|on| on.units.join(", ")).unwrap_or_default();
            let leads = told.as_ref().ok().map(|member| member.leader == Some(member.id));
            members.push(Member {
                host: host.clone(),
                unit,
                health,
                leads,
                may_stop,
                not_asked: not_asked.contains(host),
            });
        }
        left.retain(|on| !view.hosts.contains_key(&on.host));
        match found.iter_mut().find(|known| known.name == name) {
            Some(known) => known.members.extend(members),
            None => found.push(Cluster { name, members, problem: None }),
        }
    }
    found
}

/// A member that cannot say which cluster it belongs to.
fn alone(on: &OnHost, failure: &Failure) -> Cluster {
    let not_asked = is_not_asked(failure) || is_lost(failure);
    let health = Err(failure.msg.lines().next().unwrap_or_default().to_owned());
    let may_stop = Err(if not_asked { "it cannot be asked" } else { "it is not serving" }.to_owned());
    let (host, unit) = (on.host.clone(), on.units.join(", "));
    let member = Member { host, unit, health, leads: None, may_stop, not_asked };
    Cluster { name: "etcd, unknown cluster".to_owned(), members: vec![member], problem: None }
}
