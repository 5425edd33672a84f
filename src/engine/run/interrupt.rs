//! Ctrl-C and SIGTERM: once to stop at the next safe point, twice to detach.

use std::sync::Arc;

use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;

/// What the run was asked to do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum StopRequest {
    /// Continue.
    #[default]
    None,
    /// Finish the current act, then stop.
    Stop,
    /// Detach at once; the exit code is 128 plus the signal's number.
    Detach(u8),
}

/// Carries the request to stop to the run.
#[derive(Clone, Debug)]
pub struct Interrupt {
    request: Arc<watch::Sender<StopRequest>>,
}

impl Default for Interrupt {
    fn default() -> Self {
        Self::new()
    }
}

impl Interrupt {
    /// Creates an interrupt that is not triggered yet, and that no signal triggers.
    #[must_use]
    pub fn new() -> Self {
        Self { request: Arc::new(watch::Sender::new(StopRequest::None)) }
    }

    /// Creates an interrupt that SIGINT and SIGTERM trigger, from now until this process ends. SIGHUP triggers nothing and ends nothing.
    ///
    /// A separate thread waits for the signals, so that they also count between two runs, and while a run is busy.
    ///
    /// # Errors
    /// The signals cannot be caught.
    pub fn of_signals() -> std::io::Result<Self> {
        let interrupt = Self::new();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
        let (mut closed, interrupted, terminated) = {
            let _inside = runtime.enter();
            (signal(SignalKind::hangup())?, signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?)
        };
        let pulled = interrupt.clone();
        let wait = async move {
            // Closing the terminal takes away the reader of the output, not the run.
            let closed = async { while closed.recv().await.is_some() {} };
            tokio::join!(closed, pulled.follow(interrupted, 2), pulled.follow(terminated, 15));
        };
        std::thread::Builder::new().name("signals".to_owned()).spawn(move || runtime.block_on(wait))?;
        Ok(interrupt)
    }

    async fn follow(&self, mut caught: Signal, number: u8) {
        while caught.recv().await.is_some() {
            self.pull(number);
        }
    }

    /// Triggers the interrupt: first to stop, then to detach. `signal` is the signal's number.
    pub fn pull(&self, signal: u8) {
        self.request.send_modify(|request| {
            *request = match *request {
                StopRequest::None => StopRequest::Stop,
                StopRequest::Stop | StopRequest::Detach(_) => StopRequest::Detach(128 + signal),
            };
        });
    }

    /// Returns the current request.
    #[must_use]
    pub fn request(&self) -> StopRequest {
        *self.request.borrow()
    }

    /// The former name of [`Interrupt::request`].
    #[must_use]
    #[deprecated(note = "renamed to `request`")]
    pub fn wish(&self) -> StopRequest {
        self.request()
    }

    /// Waits until the run is asked to stop.
    pub async fn stopping(&self) {
        let mut seen = self.request.subscribe();
        // The sender lives as long as `self`, so waiting can't fail.
        let _ = seen.wait_for(|request| *request >= StopRequest::Stop).await;
    }

    /// Waits until the run is asked to detach, and returns the exit code.
    pub async fn detached(&self) -> u8 {
        let mut seen = self.request.subscribe();
        loop {
            if let StopRequest::Detach(code) = *seen.borrow_and_update() {
                return code;
            }
            if seen.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_first_signal_stops_and_the_second_detaches() {
        let interrupt = Interrupt::new();
        assert_eq!(interrupt.request(), StopRequest::None);
        interrupt.pull(2);
        assert_eq!(interrupt.request(), StopRequest::Stop);
        interrupt.stopping().await;
        interrupt.pull(15);
        assert_eq!(interrupt.detached().await, 143);
    }
}
