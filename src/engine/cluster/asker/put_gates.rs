//! Puts gates before the members on hosts.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::engine::cluster::gates::{self, is_up, no_gate};
use crate::engine::live::gate::{FRESH, Gate};
use crate::engine::live::members::GUARD;
use crate::events::Fault;
use crate::modules::{Failure, Fleet as _, OnHost};
use crate::remote::{self, Change, GateRule, Permit, Probe};
use crate::transport::BoxFuture;

use super::Asker;

/// How long a member may take to be healthy again if its guard does not say.
const BACK: Duration = Duration::from_secs(600);

impl Asker<'_> {
    /// Puts a gate before the stops of each of these members that runs, unless there is one.
    pub(crate) async fn put_gates(&self, on: &OnHost, root: &Probe) -> Result<(), Failure> {
        match &self.fleet.engine.permit {
            Some(permit) => self.put_gates_with(on, root, permit).await,
            None => Ok(()),
        }
    }

    /// Puts gates like [`Asker::put_gates`], also in a check run.
    pub(crate) async fn put_gates_with(&self, on: &OnHost, root: &Probe, permit: &Permit) -> Result<(), Failure> {
        let engine = self.fleet.engine;
        let host = &on.host;
        let known = engine.members.gates_on(host);
        for unit in &on.units {
            let known = known.iter().find(|(name, _)| name == unit).map(|(_, gate)| gate);
            if known.is_some_and(|gate| gate.seen.elapsed() < FRESH && !gate.boots) || !is_up(root, unit).await? {
                continue;
            }
            // A gate under a unit's other name, such as Debian's etcd2.service, would hold the stops that have permission.
            if self.is_alias(host, unit, root).await? {
                continue;
            }
            let remote = Change::new(root.host().clone(), permit).gate(unit, engine.run_id());
            let last = remote.put(&self.rule(host, unit).await).await.map_err(|error| match error {
                remote::RemoteError::Failed { detail, .. } => {
                    let why = detail.lines().next().unwrap_or_default();
                    no_gate(host, std::slice::from_ref(unit), why, "remove the cause; a gate needs 100 KiB in /run")
                }
                error => error.into(),
            })?;
            gates::note_answer(engine, host, unit, &last);
            let is_inherited = last.held && known.is_none_or(|gate| gate.is_inherited);
            let gate =
                Gate { remote, is_inherited, boots: last.boots, last, seen: Instant::now(), talk: Arc::default() };
            engine.members.state().gates.entry(host.clone()).or_default().insert(unit.clone(), gate);
        }
        Ok(())
    }

    /// Whether this is another name of one of the host's members.
    async fn is_alias(&self, host: &str, unit: &str, root: &Probe) -> Result<bool, Failure> {
        let mut others = self.found(host).await?.units;
        others.retain(|other| other != unit);
        Ok(!others.is_empty() && others.contains(&root.unit(unit).await?.get("Id").to_owned()))
    }

    async fn rule(&self, host: &str, unit: &str) -> GateRule {
        self.guard.gate_rule(&self.fleet, host, unit).await.unwrap_or_else(|| {
            // The cluster is not known, so any host of the play may belong to it, and so may others.
            let hosts = &self.fleet.play.lists.all;
            let place = hosts.iter().position(|other| other == host).unwrap_or(hosts.len());
            GateRule::by_the_clock(place, hosts.len().max(3), BACK)
        })
    }

    /// Puts gates before all members on these hosts, so that no other program stops one while the run has another one down. The guard deals with hosts
    /// that do not answer.
    pub(crate) async fn put_gates_on(&self, hosts: &[String]) -> Result<(), Failure> {
        let mut each: Vec<BoxFuture<'_, Result<(), Failure>>> = Vec::new();
        for host in hosts.iter().filter(|host| self.fleet.var(host, GUARD).is_none_or(|value| value != "none")) {
            each.push(Box::pin(async move {
                self.fleet.reach_once(host).await?;
                let on = OnHost { host: host.clone(), units: self.found(host).await?.units };
                self.put_gates(&on, &self.fleet.reach_once(host).await?.once()).await
            }));
        }
        let mut failures = self.fleet.engine.on_each(each).await.into_iter().filter_map(Result::err);
        failures.find(|failure| failure.fault == Fault::Refused).map_or(Ok(()), Err)
    }
}
