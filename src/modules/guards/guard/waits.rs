//! Waits of a guard in which nothing runs on any host: they end when the run is asked to stop.

use crate::events::Fault;
use crate::{Failure, Fleet};

/// Asks something or pauses, unless the run is asked to stop before that has ended. `waited_for` is why the member could not be stopped so far.
///
/// Only for work that may be left unfinished: a question, but never a command that changes a host.
///
/// # Errors
/// If the run is asked to stop.
pub(crate) async fn unless_stopped<T>(
    fleet: &dyn Fleet,
    waited_for: &str,
    work: impl Future<Output = T>,
) -> Result<T, Failure> {
    tokio::select! {
        biased;
        () = fleet.stopping() => Err(gave_up(waited_for)),
        done = work => Ok(done),
    }
}

/// Returns the answer of a guard that has ended its wait.
pub(crate) fn gave_up(waited_for: &str) -> Failure {
    let text = match waited_for {
        "" => "asked to stop before the next member was stopped".to_owned(),
        why => format!("asked to stop while waiting: {why}"),
    };
    Failure::new(Fault::Stopped, text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_answer_says_what_the_guard_waited_for() {
        assert_eq!(gave_up("a: no leader").msg, "asked to stop while waiting: a: no leader");
        assert_eq!((gave_up("").fault, gave_up("").msg.is_empty()), (Fault::Stopped, false));
    }
}
