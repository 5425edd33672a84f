//! A gate that the run has put on a host, as it last answered.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::remote::{self, AtGate, GateAnswer};

/// The interval between two checks of a gate while a task runs behind it.
pub(crate) const PAUSE: Duration = Duration::from_millis(250);

/// How long a gate certainly exists after a check: well below the lease of `state.sh`.
pub(crate) const FRESH: Duration = Duration::from_secs(8);

/// A gate that the run has put on a host.
#[derive(Clone)]
pub(crate) struct Gate {
    pub(crate) remote: remote::Gate,
    /// Its last answer.
    pub(crate) last: GateAnswer,
    /// Whether the stop that waits was refused by an earlier run. It stays on hold until a command asks for it again.
    pub(crate) is_inherited: bool,
    /// Whether the host had not finished its boot.
    pub(crate) boots: bool,
    pub(crate) seen: Instant,
    /// Held while the gate is asked.
    pub(crate) talk: Arc<tokio::sync::Mutex<()>>,
}

impl Gate {
    pub(super) fn has_stop(&self) -> bool {
        matches!(self.last.at, Some(AtGate::Stop | AtGate::HostDown))
    }

    /// Whether a stop waits for this run's permission.
    pub(crate) fn waits(&self) -> bool {
        self.has_stop() && !self.is_inherited
    }

    /// Whether a stop would certainly wait here now.
    pub(crate) fn holds(&self) -> bool {
        !self.last.passing && self.seen.elapsed() < FRESH
    }
}
