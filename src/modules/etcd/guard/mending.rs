//! Gives a broken member its turn before all others.

use crate::etcd::cluster::at_work;
use crate::etcd::cluster::broken::{Broken, Mending, Trouble};
use crate::etcd::cluster::survey::{Look, Survey, may_stop_from_now, survey};
use crate::etcd::host::unit::unit_on;
use crate::events::{Fault, Verdict};
use crate::guards::guard::waits::unless_stopped;
use crate::guards::guard::{Ask, Choice, OnHost};
use crate::{Failure, Fleet};

use super::verdict;

/// The modules of etcd that a play may have if it is to mend a member. The others need a healthy cluster.
const CAN_MEND: [&str; 3] = ["etcd_restart", "etcd_facts", "etcd_health"];

/// Decides about a broken member, with a new look at its cluster.
pub(super) async fn choice(fleet: &dyn Fleet, broken: Broken, survey: &Survey, look: &Look) -> Choice {
    let Broken { host, trouble, why } = broken;
    let allowed = if trouble == Trouble::Stopped { Ok(()) } else { survey.may_mend(fleet, look, &host).await };
    let verdict = match allowed {
        Err(reason) => verdict::of(&look.view, &host, false, reason),
        Ok(()) => {
            may_stop_from_now(fleet);
            fleet.kept().of::<Mending>().0.lock().insert(host.clone());
            let verdict =
                verdict::of(&look.view, &host, true, format!("it goes first, since it is not serving: {why}"));
            // Members that could not be asked may make up the quorum.
            let is_uncertain = verdict.left < verdict.quorum && look.unknown.iter().any(|other| *other != host);
            if is_uncertain { Verdict::permission(verdict.reason, None) } else { verdict }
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
    let survey = survey(ask.fleet, unit, None).await;
    let look = survey.reached().await;
    if let Some(lost) = look.lost {
        return Err(lost);
    }
    if look.view.not_members().contains(&broken.host.as_str()) {
        return Ok(None);
    }
    Ok(Some(choice(ask.fleet, broken, &survey, &look).await))
}
