//! The access to the guard and to all hosts, for a task or a play.

use crate::modules::guard::search::Found;
use crate::modules::{AnyTask, Failure};

use super::super::execute::Engine;
use super::super::fleet::PlayFleet;

/// A task that wants to stop members, and the host that it runs for.
#[derive(Clone, Copy)]
pub(in crate::engine) struct Asker<'a> {
    pub(super) guard: &'a dyn AnyTask,
    /// The name of the lock on the cluster's hosts.
    pub(super) lock: Option<&'static str>,
    /// Access to all hosts, as root.
    pub(super) fleet: PlayFleet<'a>,
    pub(super) by: &'a str,
    pub(super) task: &'a str,
}

impl<'a> Asker<'a> {
    /// Returns the asker for a whole play, if there is a guard for tasks of any kind.
    pub(in crate::engine) fn of(fleet: PlayFleet<'a>) -> Option<Self> {
        let (guard, lock) = fleet.engine.run.guards().for_any_task()?;
        Some(Self { guard, lock, fleet: fleet.as_a_guard(), by: "", task: "" })
    }

    pub(super) fn engine(&self) -> &Engine<'_> {
        self.fleet.engine
    }

    /// Returns access to all hosts as the user that the task acts as.
    pub(super) fn acting(&self) -> PlayFleet<'a> {
        PlayFleet { as_root: false, ..self.fleet }
    }

    /// Returns the members on the host, and queries the host if that was not done yet.
    pub(super) async fn found(&self, host: &str) -> Result<Found, Failure> {
        let cell = std::sync::Arc::clone(self.engine().members.state().found.entry(host.to_owned()).or_default());
        let ask = || async { Found::on(&self.fleet, host, &self.acting().reach(host).await?).await };
        cell.get_or_try_init(ask).await.cloned()
    }
}
