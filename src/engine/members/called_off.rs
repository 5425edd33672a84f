//! Stops that do not happen: the run is asked to stop while a guard waits, or between the guard's permission and the stop.

use crate::events::{Fault, Kind};
use crate::modules::{Failure, OnHost, PermissionRequest};

use super::super::execute::Engine;
use super::super::halt::Halt;
use super::Members;
use super::asker::Asker;

impl Members {
    /// Whether more members wait for permission than the guard is being asked about.
    pub(in crate::engine) fn more_wait(&self) -> bool {
        let state = self.state();
        state.asking && state.may_ask().iter().any(|on| !state.asked_about.contains(on))
    }

    /// Whether a task of this host has stopped a member that may still be down: the host's next tasks may start it.
    pub(in crate::engine) fn has_to_finish(&self, host: &str) -> bool {
        let state = self.state();
        state.in_turn.contains(host) || state.down.iter().any(|down| down.by == host)
    }

    /// Whether these members have the guard's permission to stop.
    fn may_stop(&self, on: &OnHost) -> bool {
        self.state().chosen.as_ref() == Some(on)
    }
}

impl Asker<'_> {
    /// Returns the failure of a task that does not start, because the run ends before its members are stopped. If they were prepared for the stop, that
    /// is taken back.
    pub(super) async fn not_begun(&self, on: &OnHost) -> Failure {
        let engine = self.fleet.engine;
        if engine.members.may_stop(on) {
            let (known, say) = (engine.members.known(), |kind: Kind| engine.told(kind));
            let request =
                PermissionRequest { fleet: &self.fleet, waiting: std::slice::from_ref(on), known: &known, say: &say };
            if let Err(failure) = self.guard.call_off(request).await {
                engine.warn_once(failure.msg);
            }
        }
        Members::not_begun(&on.host)
    }
}

impl Engine<'_> {
    /// Returns the halt for a guard that has ended its wait because the run was asked to stop.
    pub(in crate::engine) fn gave_up(&self, failure: Failure) -> Halt {
        match self.stop_if_asked() {
            Err(halt) if halt.fault == Fault::Stopped => Halt { reason: failure.msg, ..halt },
            Err(halt) => halt,
            Ok(()) => failure.into(),
        }
    }

    /// Returns the halt for a stop that waited for the lock of another run. If the run was asked to stop, it no longer waits for the lock.
    pub(super) fn or_stopped(&self, halt: Halt) -> Halt {
        match self.stop_if_asked() {
            Err(stop) if halt.fault == Fault::Locked && stop.fault == Fault::Stopped => {
                Halt { reason: format!("asked to stop while waiting: {}", halt.reason), ..stop }
            }
            _ => halt,
        }
    }
}
