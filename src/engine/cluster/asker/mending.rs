//! Lets a run bring a broken member back: its host goes first, and healthy members wait for it instead of being refused.

use std::time::{Duration, Instant};

use futures_util::future::join_all;

use crate::engine::live::gate::PAUSE;
use crate::engine::live::members::GUARD;
use crate::modules::{After, Condition, Fleet as _, OnHost};
use crate::transport::BoxFuture;

use super::Asker;
use super::found::MOST_HOSTS;

/// How long a refusal waits for a task on the host of a broken member. That task may itself be waiting for one of the other hosts.
const LONGEST: Duration = Duration::from_secs(600);

impl Asker<'_> {
    /// Moves the hosts of broken members to the front, where only `width` hosts work at a time. The hosts that would start with healthy members could not
    /// stop them, and would keep the others from starting.
    pub(crate) async fn put_broken_first(&self, hosts: &mut [String], width: usize) {
        let members = &self.engine().members;
        let Some((first, later)) = hosts.split_at_checked(width).filter(|(_, later)| !later.is_empty()) else { return };
        if members.state().broken.is_none() && hosts.len() <= MOST_HOSTS && self.any_member(first).await {
            let broken = if self.any_member(later).await { self.broken().await } else { Vec::new() };
            for host in broken.iter().filter(|host| later.contains(host)) {
                self.engine().warn_once(format!("{host} goes before the other hosts, since its member does not serve"));
            }
            members.state().broken = Some(broken);
        }
        let broken = members.state().broken.clone().unwrap_or_default();
        hosts.sort_by_key(|host| broken.iter().position(|one| one == host).unwrap_or(usize::MAX));
    }

    /// Searches these hosts, and returns whether one has a guarded member. Their own tasks report hosts that do not answer.
    async fn any_member(&self, hosts: &[String]) -> bool {
        let guarded = hosts.iter().filter(|host| self.fleet.var(host, GUARD).is_none_or(|value| value != "none"));
        let mut each: Vec<BoxFuture<'_, bool>> = Vec::new();
        for host in guarded {
            each.push(Box::pin(async move {
                self.acting().reach_once(host).await.is_ok()
                    && self.found(host).await.is_ok_and(|found| !found.asked().is_empty())
            }));
        }
        self.engine().on_each(each).await.contains(&true)
    }

    /// Returns the hosts whose members do not serve. Those whose units are not active come first: the others may only lack a quorum.
    async fn broken(&self) -> Vec<String> {
        let known = self.engine().members.known();
        let conditions = tokio::select! {
            conditions = self.conditions(&known) => conditions,
            () = self.engine().interrupt.stopping() => Vec::new(),
        };
        if conditions.iter().all(|one| one.out.is_empty()) {
            return Vec::new();
        }
        let active = join_all(known.iter().map(|on| self.is_active(on))).await;
        // A cluster that does not run at all starts in the playbook's order.
        if !active.contains(&true) {
            return Vec::new();
        }
        let mut broken: Vec<(bool, &OnHost)> =
            active.into_iter().zip(&known).filter(|(active, on)| !active || is_out(on, &conditions)).collect();
        broken.sort_by_key(|(active, _)| *active);
        broken.into_iter().map(|(_, on)| on.host.clone()).collect()
    }

    /// Whether systemd calls one of these members active, or cannot be asked.
    async fn is_active(&self, on: &OnHost) -> bool {
        let Ok(probe) = self.fleet.reach_once(&on.host).await else { return true };
        let states = join_all(on.units.iter().map(|unit| probe.unit(unit))).await;
        states.iter().any(|state| !state.as_ref().is_ok_and(|state| state.active_state() != "active"))
    }

    /// Waits for what the run is doing to broken members, after the guard has said no. Returns whether the answer may be different now.
    pub(super) async fn wait_for_mending(&self) -> bool {
        let members = &self.engine().members;
        let started = Instant::now();
        let may_change = members.known().iter().any(|on| self.is_at_work(&on.host)) || !self.joined().is_empty();
        let mut broken = if may_change { self.broken().await } else { Vec::new() };
        broken.extend(members.state().may_start.iter().map(|on| on.host.clone()));
        let has_waited = broken.iter().any(|host| self.is_at_work(host));
        while broken.iter().any(|host| self.is_at_work(host)) {
            if started.elapsed() > LONGEST || members.goes_on().is_err() {
                return false;
            }
            tokio::time::sleep(PAUSE).await;
        }
        if has_waited || self.joined().iter().any(|host| broken.contains(host)) || !members.state().freed.is_empty() {
            return true;
        }
        let stopped = std::mem::take(&mut members.state().may_start);
        let mut is_back = false;
        for on in &stopped {
            is_back |= matches!(self.back(on).await, Ok(After::Back));
        }
        is_back
    }

    /// Returns the hosts that have joined the queue since the guard was asked.
    fn joined(&self) -> Vec<String> {
        let state = self.engine().members.state();
        state.may_ask().into_iter().filter(|on| !state.asked_about.contains(on)).map(|on| on.host).collect()
    }

    /// Whether a task runs on the host that does not wait for other hosts.
    fn is_at_work(&self, host: &String) -> bool {
        let engine = self.engine();
        let members = &engine.members;
        let waits = members.state().waiting.iter().any(|(on, by)| on.host == *host || by == host);
        !waits && members.single.try_lock().is_ok() && engine.progress(|progress| progress.running.contains(host))
    }
}

/// Whether a member does not serve while others of its cluster do.
fn is_out(on: &OnHost, conditions: &[Condition]) -> bool {
    conditions
        .iter()
        .filter(|one| one.out.len() < one.members)
        .flat_map(|one| &one.out)
        .any(|(host, _)| *host == on.host)
}
