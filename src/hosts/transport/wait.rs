//! The time limit for a login or for sudo. Nothing has started during such a wait, so a request to stop may end it.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// The time limit for sudo to ask for the password and to start the command, unless the connect timeout is longer. A host that
/// cannot resolve its own name takes up to 40 s.
pub(crate) const SUDO_LIMIT: Duration = Duration::from_secs(60);

/// The time that a wait still gets after the request to stop.
const GRACE: Duration = Duration::from_secs(5);

/// Waits for one kind of answer of one host.
#[derive(Clone)]
pub(crate) struct Wait {
    /// The longest time that the answer has taken, if it ever came.
    slowest: Arc<Mutex<Option<Duration>>>,
    stopping: watch::Receiver<bool>,
    grace: Duration,
}

impl Default for Wait {
    fn default() -> Self {
        Self::new(watch::channel(false).1)
    }
}

impl Wait {
    pub(crate) fn new(stopping: watch::Receiver<bool>) -> Self {
        Self { slowest: Arc::default(), stopping, grace: GRACE }
    }

    /// Records that the answer came after this time.
    pub(crate) fn note_answer(&self, after: Duration) {
        let mut slowest = self.slowest.lock();
        *slowest = (*slowest).max(Some(after));
    }

    /// Returns the longest time that the answer has taken, if it ever came.
    pub(crate) fn slowest(&self) -> Option<Duration> {
        *self.slowest.lock()
    }

    /// Ends when the wait is over, and returns how long it took in whole seconds.
    ///
    /// A request to stop shortens only the wait for an answer that never came in this run: a member that is down is started through a host that has answered.
    pub(crate) async fn over(&self, limit: Duration) -> Duration {
        let began = Instant::now();
        let stopped = async {
            let is_asked = self.stopping.clone().wait_for(|stopping| *stopping).await.is_ok();
            sleep(self.grace).await;
            if !is_asked || self.slowest().is_some() {
                std::future::pending::<()>().await;
            }
        };
        tokio::select! {
            () = sleep(limit) => limit,
            () = stopped => Duration::from_secs(began.elapsed().as_secs()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_request_to_stop_ends_only_the_wait_for_a_host_that_never_answered() {
        let (stop, stopping) = watch::channel(false);
        let (wait, short) = (Wait { grace: Duration::ZERO, ..Wait::new(stopping) }, Duration::from_millis(30));
        assert_eq!(wait.over(short).await, short);
        stop.send_replace(true);
        assert!(wait.over(SUDO_LIMIT).await < SUDO_LIMIT);
        wait.note_answer(Duration::ZERO);
        assert_eq!(wait.over(short).await, short);
        assert_eq!(Wait { grace: Duration::ZERO, ..Wait::default() }.over(short).await, short);
    }
}
