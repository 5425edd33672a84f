//! Retries of connections to unreachable hosts.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::engine::run::interrupt::Interrupt;
use crate::events::{Emitter, Kind};
use crate::transport::ConnectError;

/// The longest time for all retries of a host. By then a restarted sshd is back, and a host that reboots is not.
const LONGEST: Duration = Duration::from_secs(60);

/// How many times an unreachable host is tried, and where the retries are reported.
pub(crate) struct Patience {
    pub(crate) attempts: u32,
    pub(crate) emitter: Arc<Emitter>,
    pub(crate) interrupt: Interrupt,
    /// The warnings that were already given.
    pub(crate) said: Mutex<BTreeSet<String>>,
}

impl Patience {
    /// Waits 1, 2, 4 or 8 s before the next attempt, and returns whether there is one: not after a refused login or host key, and not once the run is to
    /// stop.
    pub(super) async fn wait_to_connect(&self, attempt: u32, began: Instant, error: &ConnectError) -> bool {
        // An unknown host name is usually misspelt, and `ssh` does not retry it either.
        let passing = matches!(error, ConnectError::Unreachable { .. });
        passing && self.wait_for_attempt(attempt, began, &error.to_string()).await
    }

    /// Gives a warning, unless it was given before.
    pub(super) fn warn_once(&self, text: String) {
        if self.said.lock().insert(text.clone()) {
            // A broken journal is reported before the next act.
            let _ = self.emitter.emit(Kind::Warning { text });
        }
    }

    /// Waits before the next attempt after the failure that `why` describes, and returns whether there is one.
    pub(crate) async fn wait_for_attempt(&self, attempt: u32, began: Instant, why: &str) -> bool {
        let pause = Duration::from_secs(1 << attempt.saturating_sub(1).min(3));
        if attempt >= self.attempts || began.elapsed() + pause > LONGEST {
            return false;
        }
        let seconds = pause.as_secs();
        let text = format!("{why}; trying again in {seconds} s ({attempt} of {} tries)", self.attempts);
        // Hosts behind one bastion all fail with the same message.
        self.warn_once(text);
        tokio::select! {
            () = tokio::time::sleep(pause) => true,
            () = self.interrupt.stopping() => false,
        }
    }
}
