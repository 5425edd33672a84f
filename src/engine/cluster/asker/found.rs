//! Finds the members on each host: once a run, and again before a task that shows a stop.

use std::sync::Arc;

use futures_util::StreamExt as _;

use crate::modules::Failure;
use crate::transport::BoxFuture;

use super::Asker;

/// In plays with more hosts than this, only hosts that a task works on are searched for members. The guard finds the others in the members' own list.
pub(super) const MOST_HOSTS: usize = 64;

impl Asker<'_> {
    /// Searches a host again if a task may have started a member there. Members that were found before stay, since they may only be down.
    pub(crate) async fn search_again(&self, host: &str) -> Result<(), Failure> {
        let members = &self.engine().members;
        if !members.state().outdated.remove(host) {
            return Ok(());
        }
        let mut found = self.found(host).await?;
        let now = self.search(host).await?;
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
