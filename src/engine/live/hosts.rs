//! Each host's part in the current play.

use std::collections::HashMap;

use parking_lot::Mutex;

use crate::events::Fault;

/// A host's part in the current play.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum HostState {
    /// It runs the tasks.
    #[default]
    Active,
    /// Its part in this batch is over: by `meta: end_host`, or it was unreachable and that error was cleared.
    Ended,
    /// It has failed in this batch, and was not rescued. Until it is gone, it still runs `always` and forced handlers.
    Failed { loss: Loss, is_gone: bool },
    /// It has become unreachable in this batch.
    Unreachable(Loss),
    /// It has failed in this batch, and `meta: clear_host_errors` lets it take part in later plays.
    Cleared { is_gone: bool },
    /// It was lost before this batch. It keeps its place in later batches, as in Ansible, and runs nothing.
    LostEarlier(Loss),
}

/// Why a host takes no part in later plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Loss {
    /// The fault by which it was lost.
    pub(crate) fault: Fault,
    /// That fault, or a graver one if the host has also become unreachable since.
    gravest: Fault,
    pub(crate) blame: Blame,
}

/// Whose failure it was.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Blame {
    Own,
    /// Another host's, which `any_errors_fatal` or `run_once` has extended to this one.
    Another,
}

impl Loss {
    fn new(fault: Fault, blame: Blame) -> Self {
        Self { fault, gravest: fault, blame }
    }
}

impl HostState {
    /// Returns why the host takes no part in later plays, if so.
    fn loss(self) -> Option<Loss> {
        match self {
            Self::Failed { loss, .. } | Self::Unreachable(loss) | Self::LostEarlier(loss) => Some(loss),
            Self::Active | Self::Ended | Self::Cleared { .. } => None,
        }
    }

    pub(crate) fn is_active(self) -> bool {
        self == Self::Active
    }

    pub(crate) fn is_lost(self) -> bool {
        self.loss().is_some()
    }

    pub(crate) fn is_lost_in_batch(self) -> bool {
        matches!(self, Self::Failed { .. } | Self::Unreachable(_))
    }

    /// Whether the host was lost by a failure of its own.
    pub(super) fn is_to_blame(self) -> bool {
        self.loss().is_some_and(|loss| loss.blame == Blame::Own)
    }

    /// Whether the host has failed in this batch.
    pub(crate) fn has_failed(self) -> bool {
        matches!(self, Self::Failed { .. } | Self::Cleared { .. })
    }

    /// Whether the host has left this batch, so that it does not even run `always`.
    pub(crate) fn is_gone(self) -> bool {
        match self {
            Self::Ended | Self::Unreachable(_) => true,
            Self::Failed { is_gone, .. } | Self::Cleared { is_gone } => is_gone,
            Self::Active | Self::LostEarlier(_) => false,
        }
    }

    /// Returns the state after a failure that is not rescued. The first loss counts.
    pub(crate) fn after_failure(self, fault: Fault, blame: Blame) -> Self {
        let loss = self.loss().unwrap_or(Loss::new(fault, blame));
        Self::Failed { loss, is_gone: self.is_gone() }
    }

    pub(crate) fn after_lost_connection(self, fault: Fault) -> Self {
        let mut loss = self.loss().unwrap_or(Loss::new(fault, Blame::Own));
        loss.gravest = loss.gravest.gravest(fault);
        if self.has_failed() { Self::Failed { loss, is_gone: true } } else { Self::Unreachable(loss) }
    }

    pub(crate) fn after_end_host(self) -> Self {
        match self {
            Self::Active => Self::Ended,
            Self::Failed { loss, .. } => Self::Failed { loss, is_gone: true },
            Self::Cleared { .. } => Self::Cleared { is_gone: true },
            Self::Ended | Self::Unreachable(_) | Self::LostEarlier(_) => self,
        }
    }

    pub(crate) fn after_batch(self) -> Self {
        self.loss().map_or(Self::Active, Self::LostEarlier)
    }

    fn after_clearing(self) -> Self {
        match self {
            Self::Active | Self::LostEarlier(_) => Self::Active,
            Self::Ended | Self::Unreachable(_) => Self::Ended,
            Self::Failed { is_gone, .. } | Self::Cleared { is_gone } => Self::Cleared { is_gone },
        }
    }
}

/// The states of the run's hosts. Those that are not listed are active.
#[derive(Debug, Default)]
pub(crate) struct HostStates(Mutex<HashMap<String, HostState>>);

impl HostStates {
    pub(crate) fn of(&self, host: &str) -> HostState {
        self.0.lock().get(host).copied().unwrap_or_default()
    }

    /// Returns those of the hosts whose state passes the test, in their order.
    pub(crate) fn that(&self, hosts: &[String], test: fn(HostState) -> bool) -> Vec<String> {
        hosts.iter().filter(|host| test(self.of(host))).cloned().collect()
    }

    pub(crate) fn update(&self, host: &str, next: impl FnOnce(HostState) -> HostState) {
        let mut states = self.0.lock();
        let state = next(states.remove(host).unwrap_or_default());
        if !state.is_active() {
            states.insert(host.to_owned(), state);
        }
    }

    /// Performs `meta: clear_host_errors` for these hosts.
    pub(crate) fn clear_errors(&self, hosts: &[String]) {
        hosts.iter().for_each(|host| self.update(host, HostState::after_clearing));
    }

    /// Returns the gravest of the faults by which these hosts were lost.
    pub(crate) fn fault_of(&self, hosts: &[String]) -> Option<Fault> {
        let losses = hosts.iter().filter_map(|host| self.of(host).loss());
        losses.map(|loss| loss.fault).reduce(Fault::gravest)
    }

    /// Returns the gravest fault of all lost hosts.
    pub(crate) fn gravest_fault(&self) -> Option<Fault> {
        let states = self.0.lock();
        let losses = states.values().filter_map(|state| state.loss());
        losses.map(|loss| loss.gravest).reduce(Fault::gravest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_that_fails_and_then_becomes_unreachable_counts_for_both() {
        let hosts = HostStates::default();
        hosts.update("h1", |state| state.after_failure(Fault::Failed, Blame::Own));
        assert!(!hosts.of("h1").is_gone());
        hosts.update("h1", |state| state.after_lost_connection(Fault::Unreachable));
        assert!(hosts.of("h1").has_failed() && hosts.of("h1").is_gone());
        assert_eq!(hosts.fault_of(&["h1".to_owned()]), Some(Fault::Failed));
        assert_eq!(hosts.gravest_fault(), Some(Fault::Unreachable));
    }

    #[test]
    fn a_cleared_host_takes_part_again_after_its_batch() {
        let failed = HostState::Active.after_failure(Fault::Failed, Blame::Another);
        let unreachable = HostState::Active.after_lost_connection(Fault::Unreachable);
        for lost in [failed, failed.after_end_host(), unreachable] {
            assert!(lost.after_batch().is_lost() && !lost.after_batch().is_lost_in_batch());
            let cleared = lost.after_clearing();
            assert!(!cleared.is_lost() && !cleared.is_active());
            assert_eq!(cleared.is_gone(), lost.is_gone());
            assert!(cleared.after_batch().is_active());
        }
    }
}
