//! Asks the guard for a task or a play. Any task that stops a member waits for its turn, and the next member stops only when the last one is back.
//!
//! A task waits in the queue (`queue.rs`) until the guard gives permission, and ends when its members are back (`back.rs`). Stops that cannot be known in
//! advance wait at a gate on the host (`put_gates.rs`) until they get their turn (`serve.rs`). `later.rs` finds those that a task leaves for later.

pub(crate) mod back;
pub(crate) mod found;
pub(crate) mod in_turn;
pub(crate) mod later;
pub(crate) mod login;
pub(crate) mod mending;
pub(crate) mod put_gates;
pub(crate) mod queue;
pub(crate) mod serve;
pub(crate) mod watch;

use crate::engine::live::context::Engine;
use crate::modules::guard::search::Found;
use crate::modules::{After, AnyTask, Condition, Failure, OnHost, PermissionRequest};
use crate::transport::BoxFuture;

use super::fleet::PlayFleet;

/// A task that wants to stop members, and the host that it runs for.
#[derive(Clone, Copy)]
pub(crate) struct Asker<'a> {
    pub(crate) guard: &'a dyn AnyTask,
    /// The name of the lock on the cluster's hosts.
    pub(crate) lock: Option<&'static str>,
    /// Access to all hosts, as root.
    pub(crate) fleet: PlayFleet<'a>,
    pub(crate) by: &'a str,
    pub(crate) task: &'a str,
}

/// One of the questions that a guard answers.
type Question<T> = for<'q> fn(&'q dyn AnyTask, PermissionRequest<'q>) -> BoxFuture<'q, T>;

impl<'a> Asker<'a> {
    /// Returns the asker for a whole play, if there is a guard for tasks of any kind.
    pub(crate) fn of(fleet: PlayFleet<'a>) -> Option<Self> {
        let (guard, lock) = fleet.engine.run.guards().for_any_task()?;
        Some(Self { guard, lock, fleet: fleet.as_a_guard(), by: "", task: "" })
    }

    pub(crate) fn engine(&self) -> &Engine<'_> {
        self.fleet.engine
    }

    /// Returns access to all hosts as the user that the task acts as.
    pub(crate) fn acting(&self) -> PlayFleet<'a> {
        PlayFleet { as_root: false, ..self.fleet }
    }

    /// Returns the members on the host, and queries the host if that was not done yet.
    pub(crate) async fn found(&self, host: &str) -> Result<Found, Failure> {
        let cell = std::sync::Arc::clone(self.engine().members.state().found.entry(host.to_owned()).or_default());
        cell.get_or_try_init(|| self.search(host)).await.cloned()
    }

    async fn search(&self, host: &str) -> Result<Found, Failure> {
        Found::on(&self.fleet, host, &self.acting().reach(host).await?).await
    }

    /// Waits until these members are back, or are known to stay stopped.
    async fn back(&self, on: &OnHost) -> Result<After, Failure> {
        self.ask_guard(std::slice::from_ref(on), |guard, request| guard.back(request)).await
    }

    /// Returns the state of the clusters of these members, without any output.
    pub(super) async fn conditions(&self, members: &[OnHost]) -> Vec<Condition> {
        self.ask_guard(members, |guard, request| guard.conditions(PermissionRequest { say: &|_| Ok(()), ..request }))
            .await
    }

    /// Asks the guard a question about these members, and gives it all members that were found.
    async fn ask_guard<T>(&self, waiting: &[OnHost], question: Question<T>) -> T {
        let engine = self.engine();
        let request = PermissionRequest {
            fleet: &self.fleet,
            waiting,
            known: &engine.members.known(),
            say: &|kind| engine.say(kind),
        };
        question(self.guard, request).await
    }
}
