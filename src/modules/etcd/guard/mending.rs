//! Gives a broken member its turn before all others.

use super::verdict;
use crate::etcd::{self, ClusterView};
use crate::events::Fault;
use crate::modules::etcd::cluster::at_work;
use crate::modules::etcd::cluster::broken::{Broken, Mending, Trouble};
use crate::modules::etcd::cluster::survey::{may_stop_from_now, survey};
use crate::modules::etcd::host::unit::unit_on;
use crate::modules::guard::waits::unless_stopped;
use crate::modules::guard::{Ask, Choice, OnHost};
use crate::modules::{Failure, Fleet};

/// The modules of etcd that a play may have if it is to mend a member. The others need a healthy cluster.
const CAN_MEND: [&str; 3] = ["etcd_restart", "etcd_facts", "etcd_health"];

/// Decides about a broken member, with a new view of its cluster.
pub(super) fn choice(fleet: &dyn Fleet, broken: Broken, view: &ClusterView) -> Choice {
    let Broken { host, trouble, why } = broken;
    let verdict = match etcd::may_mend(view, &host) {
        Err(reason) if trouble != Trouble::Stopped => verdict::of(view, &host, false, reason),
        _ => {
            may_stop_from_now(fleet);
            fleet.kept().of::<Mending>().0.lock().insert(host.clone());
            verdict::of(view, &host, true, format!("it goes first, since it is not serving: {why}"))
        }
    };
    Choice { host, verdict, fault: Fault::MemberDown }
}

/// Returns the broken member with which a rolling play that has these modules goes on.
pub(super) async fn in_rolling_play(ask: &Ask<'_>, unit: &str, modules: &[&str]) -> Result<Option<Choice>, Failure> {
    if !modules.iter().all(|module| CAN_MEND.contains(module)) {
        return Ok(None);
    }
    at_work::wait_everywhere(ask.fleet, unit, ask.say).await?;
    let mut hosts = Vec::new();
    for host in ask.remaining {
        let unit = unit_on(ask.fleet, &ask.fleet.probe(host).await?, unit).await?;
        hosts.push(OnHost { host: host.clone(), units: vec![unit] });
    }
    let Some(broken) = unless_stopped(ask.fleet, "", Broken::first(ask.fleet, hosts)).await? else { return Ok(None) };
    let look = survey(ask.fleet, unit, None).await.reached().await;
    let is_member = !look.view.not_members().contains(&broken.host.as_str());
    look.lost.map_or_else(|| Ok(is_member.then(|| choice(ask.fleet, broken, &look.view))), Err)
}
