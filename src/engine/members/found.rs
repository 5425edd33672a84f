//! Finds the members on each host: once a run, and again before a task that shows a stop.

use std::sync::Arc;

use futures_util::StreamExt as _;

use crate::modules::guard::search::Found;
use crate::modules::{Failure, OnHost};
use crate::transport::BoxFuture;

use super::Members;
use super::asker::Asker;

/// In plays with more hosts than this, only hosts that a task works on are searched for members. The guard finds the others in the members' own list.
pub(super) const MOST_HOSTS: usize = 64;

impl Members {
    /// Whether the login on the host is root, if the host was searched.
    pub(in crate::engine) fn is_root(&self, host: &str) -> Option<bool> {
        Some(self.state().found.get(host)?.get()?.as_root)
    }

    /// Whether a member was found on the host.
    pub(in crate::engine) fn is_on(&self, host: &str) -> bool {
        let found = self.state().found.get(host).and_then(|found| found.get().cloned());
        found.is_some_and(|found| found.has_members())
    }

    /// Returns all members that were found.
    pub(super) fn known(&self) -> Vec<OnHost> {
        let state = self.state();
        let on = |(host, found): (&String, &Arc<tokio::sync::OnceCell<Found>>)| {
            let units: Vec<String> = found.get()?.asked();
            (!units.is_empty()).then(|| OnHost { host: host.clone(), units })
        };
        let mut known: Vec<OnHost> = state.found.iter().filter_map(on).collect();
        known.sort_by(|a, b| a.host.cmp(&b.host));
        known
    }

    /// Adds a unit that turned out to be a member after its host was queried: the run has installed it.
    pub(super) fn found_later(&self, host: &str, unit: &str) {
        let mut state = self.state();
        let known = state.found.get(host).and_then(|found| found.get().cloned()).unwrap_or_default();
        if !known.units.iter().any(|name| name == unit) {
            let mut found = known;
            found.units.push(unit.to_owned());
            state.found.insert(host.to_owned(), Arc::new(tokio::sync::OnceCell::new_with(Some(found))));
        }
    }
}

impl Asker<'_> {
    /// Searches a host again if a task may have started a member there. Members that were found before stay, since they may only be down.
    pub(super) async fn search_again(&self, host: &str) -> Result<(), Failure> {
        let members = &self.engine().members;
        if !members.state().outdated.remove(host) {
            return Ok(());
        }
        let mut found = self.found(host).await?;
        let now = Found::on(&self.fleet, host, &self.acting().reach(host).await?).await?;
        for unit in now.units {
            if !found.units.contains(&unit) {
                found.units.push(unit);
            }
        }
        found.apart.watched.clone_from(&now.apart.watched);
        if !now.apart.members.is_empty() {
            (found.carriers, found.unasked, found.apart) = (now.carriers, now.unasked, now.apart);
        }
        members.state().found.insert(host.to_owned(), Arc::new(tokio::sync::OnceCell::new_with(Some(found))));
        Ok(())
    }

    /// Searches the other hosts of the play, so that each member is queried through its own host.
    pub(super) async fn look_for_members(&self) {
        let hosts = &self.fleet.play.lists.all;
        if hosts.len() > MOST_HOSTS {
            return;
        }
        let mut each: Vec<BoxFuture<'_, ()>> = Vec::new();
        for host in hosts.iter() {
            // An unreachable host is missing among the members, and the guard reports that.
            each.push(Box::pin(async move { drop(self.found(host).await) }));
        }
        let width = self.fleet.engine.run.options.forks.max(1);
        futures_util::stream::iter(each).buffer_unordered(width).collect::<Vec<()>>().await;
    }
}
