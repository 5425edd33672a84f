//! The time of a call without its waits for the guard, which do not count against `timeout` and `async`.

use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// A stopwatch.
#[derive(Default)]
pub(crate) struct Clock(Mutex<Pauses>);

#[derive(Default)]
struct Pauses {
    /// The length of those that have ended.
    ended: Duration,
    current: usize,
}

/// Stops the clock until it is dropped.
pub(crate) struct Pause<'c>(&'c Clock, Instant);

impl Drop for Pause<'_> {
    fn drop(&mut self) {
        let mut pauses = self.0.0.lock();
        pauses.ended += self.1.elapsed();
        pauses.current -= 1;
    }
}

impl Clock {
    pub(crate) fn pause(&self) -> Pause<'_> {
        self.0.lock().current += 1;
        Pause(self, Instant::now())
    }

    /// Waits until the clock has run for this long.
    pub(super) async fn run_for(&self, limit: Duration) {
        let started = Instant::now();
        loop {
            let (left, is_paused) = {
                let pauses = self.0.lock();
                (limit.saturating_add(pauses.ended).saturating_sub(started.elapsed()), pauses.current > 0)
            };
            if left.is_zero() && !is_paused {
                return;
            }
            tokio::time::sleep(left.max(Duration::from_millis(20))).await;
        }
    }
}
