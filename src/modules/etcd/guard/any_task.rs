//! The guard for tasks of any kind. Members are found by their program or unit. The guard queries members through their own hosts, as in a rolling
//! play, if the run has connected to these hosts; it queries all other members of the cluster through the host of a member that answers.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::etcd::cluster::at_work;
use crate::etcd::cluster::broken::{Broken, Mending};
use crate::etcd::cluster::survey::{Look, PAUSE, Patience, Survey, fault_of, is_lost, may_stop_from_now};
use crate::etcd::host::unit::{PROGRAMS, named};
use crate::etcd::member::{Times, at_end};
use crate::etcd_rules::{self, CatchUp, ClusterView, Health, Lag, NotNow};
use crate::events::{Fault, Kind};
use crate::guards::guard::jobs::is_changing;
use crate::guards::guard::shutdowns::warn;
use crate::guards::guard::waits::unless_stopped;
use crate::guards::guard::{After, AnyTask, Choice, Cluster, Condition, OnHost, PermissionRequest, Signs, last_words};
use crate::remote::{GateRule, Probe, UnitState};
use crate::transport::BoxFuture;
use crate::{Failure, Fleet};

use super::around::{Around, OfHosts, is_on};
use super::{EtcdGuard, accepted_alarm, gate_rule, mending, shared_lock, verdict};

/// After this many restarts by systemd, a program counts as one that does not stay up.
const STARTS: u32 = 2;

/// Pause between two attempts to reach a host again; sshd counts refused connections against us (PerSourcePenalties, OpenSSH 9.8).
const RECONNECT: Duration = Duration::from_secs(3);

impl AnyTask for EtcdGuard {
    fn signs(&self, fleet: &dyn Fleet, host: &str) -> Signs {
        Signs { units: vec![named(fleet, host)], programs: PROGRAMS.map(str::to_owned).to_vec() }
    }

    fn cluster<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<Vec<String>, Failure>> {
        Box::pin(async move {
            let Some(first) = request.waiting.first() else { return Ok(Vec::new()) };
            let around = Around::of(&request, &first.host).await?;
            let mut hosts: BTreeSet<String> = around.survey.facts.keys().cloned().collect();
            let inventory = request.fleet.inventory();
            for entry in around.entries.iter().filter(|entry| !around.seen.contains(&entry.id)) {
                hosts.extend(inventory.iter().filter(|host| is_on(request.fleet, host, entry)).cloned());
            }
            Ok(hosts.into_iter().collect())
        })
    }

    fn next_to_stop<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<Choice, Failure>> {
        Box::pin(async move { Box::pin(next(&request)).await })
    }

    /// The guard does nothing to a member before it stops.
    fn call_off<'a>(&'a self, _: PermissionRequest<'a>) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(std::future::ready(Ok(())))
    }

    fn back<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Result<After, Failure>> {
        Box::pin(async move {
            let Some(on) = request.waiting.first() else { return Ok(After::Back) };
            for unit in &on.units {
                if back(&request, &on.host, unit, None).await? == After::Stopped {
                    return Ok(After::Stopped);
                }
            }
            Ok(After::Back)
        })
    }

    fn gate_rule<'a>(&'a self, fleet: &'a dyn Fleet, host: &'a str, unit: &'a str) -> BoxFuture<'a, Option<GateRule>> {
        Box::pin(gate_rule::of(fleet, host, unit))
    }

    fn renew_locks<'a>(&'a self, fleet: &'a dyn Fleet) -> BoxFuture<'a, ()> {
        Box::pin(shared_lock::renew(fleet))
    }

    fn release_locks<'a>(&'a self, fleet: &'a dyn Fleet) -> BoxFuture<'a, ()> {
        Box::pin(shared_lock::release(fleet))
    }

    fn conditions<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Vec<Condition>> {
        Box::pin(async move { conditions(&request).await })
    }

    fn clusters<'a>(&'a self, request: PermissionRequest<'a>) -> BoxFuture<'a, Vec<Cluster>> {
        Box::pin(async move { super::clusters::clusters(&request).await })
    }
}

async fn next(request: &PermissionRequest<'_>) -> Result<Choice, Failure> {
    let Some(first) = request.waiting.first() else {
        return Err(Failure::new(Fault::Bug, "the guard was called without a host"));
    };
    let past = accepted_alarm(request.fleet.var(&first.host, "etcd_accept_alarm").as_ref())?;
    let mut patience = Patience::new();
    let mut said = String::new();
    loop {
        let around = match unless_stopped(request.fleet, &said, Around::of(request, &first.host)).await? {
            Ok(around) => around,
            Err(failure) => match to_mend(request, vec![first.clone()], &said).await? {
                Some(choice) => return Ok(choice),
                // The member may have started meanwhile.
                None if !is_lost(&failure) => Around::of(request, &first.host).await?,
                None => return Err(failure),
            },
        };
        let asked = Instant::now();
        let unlocked = Box::pin(around.lock(request)).await?;
        if unlocked.is_none() {
            patience.pause(asked.elapsed());
        }
        let own = request.known.iter().filter(|on| around.survey.facts.contains_key(&on.host));
        at_work::wait_on(request.fleet, own, request.say).await?;
        let small = around.voters() < 3;
        let voters = around.voters();
        let survey = if past { around.survey.past_no_space() } else { around.survey };
        let seen = unless_stopped(request.fleet, &said, survey.reached()).await?;
        if let Some(failure) = seen.lost.clone() {
            return Err(failure);
        }
        let fault = seen.fault(request.fleet, fault_of(&seen.view));
        let view = seen.view;
        let waiting = request.waiting.iter().map(|on| on.host.clone()).filter(|host| view.hosts.contains_key(host));
        let waiting: Vec<String> = waiting.collect();
        let Some((host, rank)) = etcd_rules::next(&view, &waiting) else {
            return Err(Failure::on(Fault::Failed, &first.host, "the member on this host does not answer"));
        };
        let choice = |may: bool, reason: String| {
            if may {
                may_stop_from_now(request.fleet);
            }
            Ok(Choice { host: host.to_owned(), verdict: verdict::of(&view, host, may, reason), fault })
        };
        let reason = match survey.verdict(&view, host, small, waiting.len(), Some(request.fleet)).await {
            Ok(later) => {
                if let Some(why) = unlocked {
                    return choice(false, why);
                }
                warn(request.fleet, later, request.say)?;
                if small {
                    let text = format!(
                        "a cluster of {voters} has no quorum without one member: it is down while {host} restarts"
                    );
                    (request.say)(Kind::Warning { text })?;
                }
                return choice(true, verdict::permission_reason(&view, host, rank));
            }
            Err(reason) => reason,
        };
        let may_pass = reason.may_pass();
        let reason = view.cause_of(reason);
        let text = reason.to_string();
        if said != text {
            said.clone_from(&text);
            let host = host.to_owned();
            let act = "guard".to_owned();
            (request.say)(Kind::Progress { host, act, text, done: None, total: None })?;
        }
        let is_over = patience.note_look(&view, may_pass);
        let out = request.waiting.iter().filter(|on| is_out(&view, &on.host)).cloned().collect();
        if let Some(choice) = to_mend(request, out, &said).await? {
            return Ok(choice);
        }
        if is_over {
            return choice(false, reason.with_remedy());
        }
        unless_stopped(request.fleet, &said, tokio::time::sleep(PAUSE)).await?;
    }
}

/// Whether the host's member is in the view, and does not answer reads through raft.
fn is_out(view: &ClusterView, host: &str) -> bool {
    view.hosts.get(host).is_some_and(|answer| !answer.as_ref().is_ok_and(|member| member.read.is_ok()))
}

/// Decides about the first of these hosts whose members are broken, if there is one.
async fn to_mend(request: &PermissionRequest<'_>, hosts: Vec<OnHost>, said: &str) -> Result<Option<Choice>, Failure> {
    let Some(broken) = unless_stopped(request.fleet, said, Box::pin(Broken::first(request.fleet, hosts))).await? else {
        return Ok(None);
    };
    let all = OfHosts::gather(request).await;
    let survey = Box::pin(all.survey_to_mend(&broken.host)).await;
    let look = survey.reached().await;
    Ok(Some(mending::choice(request.fleet, broken, &survey, &look).await))
}

/// Waits until a member is back. Without a `limit`, the size of its data decides how long that may take.
pub(crate) async fn back(
    request: &PermissionRequest<'_>,
    host: &str,
    unit: &str,
    mut limit: Option<Duration>,
) -> Result<After, Failure> {
    let begun = Instant::now();
    let mut starts = None;
    let mending = request.fleet.kept().of::<Mending>();
    let (mut wait, mut why): (Option<(u32, CatchUp, Survey)>, String) = (None, "it does not answer".to_owned());
    loop {
        let asked = async {
            let probe = request.fleet.probe(host).await?.once();
            let state = probe.unit(unit).await?;
            Ok::<_, Failure>((probe, state))
        };
        let (probe, state) = match asked.await {
            Ok(found) => found,
            // The host may still be booting.
            Err(failure) if is_lost(&failure) && failure.lost && begun.elapsed() < Times::LEAST => {
                tokio::time::sleep(RECONNECT).await;
                continue;
            }
            Err(failure) => return Err(failure),
        };
        let first = *starts.get_or_insert(state.n_restarts().unwrap_or_default());
        let loops = state.n_restarts().unwrap_or_default() >= first + STARTS;
        match (state.active_state(), state.main_pid()) {
            _ if is_changing(&probe, &state).await => {}
            ("inactive", None) => return Ok(After::Stopped),
            ("failed", None) => return Err(gone(&probe, request, host, unit, &now(&state)).await),
            _ if loops => return Err(gone(&probe, request, host, unit, "it keeps exiting").await),
            (_, Some(pid)) => {
                if wait.as_ref().is_none_or(|(known, ..)| *known != pid) {
                    wait = awaited(request, host).await.map(|(wait, survey)| (pid, wait, survey));
                }
                if let Some((_, wait, survey)) = &mut wait {
                    let view = survey.look().await;
                    match at_end(wait, survey, &view, begun.elapsed()).await {
                        Ok(()) => {
                            mending.0.lock().remove(host);
                            return Ok(After::Back);
                        }
                        // A mended member has caught up, and another broken one has yet to get its turn.
                        Err(Lag::Cluster(
                            NotNow::Silent { host: other, .. }
                            | NotNow::Unhealthy { host: other, .. }
                            | NotNow::NoRead { host: other, .. },
                        )) if other != host && mending.0.lock().remove(host) => return Ok(After::Back),
                        Err(lag) => why = lag.to_string(),
                    }
                    if let (None, Some(Ok(facts))) = (limit, survey.facts.get(host)) {
                        limit = Times::of_data(&probe, facts).await.ok();
                    }
                }
            }
            _ => {}
        }
        if begun.elapsed() > limit.unwrap_or(Times::LEAST) {
            let why = format!("not caught up after {} s: {why}", begun.elapsed().as_secs());
            return Err(gone(&probe, request, host, unit, &why).await);
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

fn now(state: &UnitState) -> String {
    format!("systemd reports {} ({})", state.active_state(), state.sub_state())
}

/// Returns the catch-up check for a member, once the member answers.
async fn awaited(request: &PermissionRequest<'_>, host: &str) -> Option<(CatchUp, Survey)> {
    let survey = Around::of(request, host).await.ok()?.survey;
    let facts = survey.facts.get(host)?.as_ref().ok()?;
    let version = facts.client.version().await.ok()?.server;
    Some((CatchUp::new(host, &version, facts.flags.election_timeout()), survey))
}

/// The failure for a member that does not come back, with the last lines of its journal.
async fn gone(probe: &Probe, request: &PermissionRequest<'_>, host: &str, unit: &str, why: &str) -> Failure {
    let last = last_words(probe, unit).await;
    // The number of other members that still serve shows whether the cluster has quorum.
    let mut sound = None;
    let all = OfHosts::gather(request).await;
    for on in request.known.iter().filter(|on| on.host != host) {
        if let Ok(around) = Around::among(&all, &on.host).await {
            let view = around.survey.look().await;
            sound = Some((crate::etcd::cluster::survey::serving(&view), around.voters().max(1)));
            break;
        }
    }
    let (fault, others) = match sound {
        Some((sound, of)) => (
            crate::etcd::cluster::survey::fault_by_quorum(sound, of),
            format!("\n{sound} of {of} members answer reads through raft"),
        ),
        None => (Fault::MemberDown, String::new()),
    };
    let text = format!("{unit} did not come back: {why}{others}\nno other member will be stopped{last}");
    Failure::on(fault, host, text)
}

async fn conditions(request: &PermissionRequest<'_>) -> Vec<Condition> {
    let mut found: Vec<Condition> = Vec::new();
    let mut left: Vec<&OnHost> = request.known.iter().collect();
    let all = OfHosts::gather(request).await;
    while let Some(on) = left.first().copied() {
        left.remove(0);
        let Ok(around) = Around::among(&all, &on.host).await else { continue };
        let members = around.entries.len().max(around.survey.facts.len());
        let cluster = format!("{:x}", around.id);
        let Look { view, lost, .. } = around.survey.reached().await;
        let out = view.hosts.iter().filter_map(|(host, told)| Some((host.clone(), outage(told)?))).collect();
        left.retain(|on| !view.hosts.contains_key(&on.host));
        if lost.as_ref().is_none_or(|lost| !is_lost(lost)) && !found.iter().any(|known| known.cluster == cluster) {
            found.push(Condition { cluster, members, out });
        }
    }
    if found.is_empty() && !request.known.is_empty() {
        // No member is left that could identify the cluster.
        let out = request.known.iter().map(|on| (on.host.clone(), format!("{} is not running", on.units.join(", "))));
        found.push(Condition { cluster: "unknown".to_owned(), members: request.known.len(), out: out.collect() });
    }
    found
}

/// Returns why a member is not healthy, if it is not.
fn outage(answer: &Result<etcd_rules::MemberView, String>) -> Option<String> {
    match answer {
        Ok(member) if member.read.is_ok() && member.health == Health::Healthy => None,
        Ok(member) => Some(member.read.clone().err().unwrap_or_else(|| "it reports that it is unhealthy".to_owned())),
        Err(why) => Some(why.clone()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_are_known_by_their_file() {
        let signs = Signs { units: vec!["etcd.service".into()], programs: PROGRAMS.map(str::to_owned).to_vec() };
        assert!(signs.fit("etcd.service", None) && signs.fit("kv.service", Some("etcd")));
        assert!(!signs.fit("nginx.service", Some("nginx")) && !signs.fit("x.service", Some("etcdctl")));
        assert!(!signs.fit("nginx.service", None));
    }
}
