//! Builds failures from other failures, so that the host and the next step stay fields.

use parking_lot::Mutex;

use crate::events::Cause;
use crate::{Failure, Fleet};

/// Adds lines at the end of a failure's message.
pub(crate) fn followed_by(failure: Failure, lines: &str) -> Failure {
    failure.amended(|cause| match cause.next.is_none() && cause.notes.is_empty() {
        true => cause.what = format!("{}\n{lines}", cause.what),
        false => cause.notes.extend(lines.split('\n').map(str::to_owned)),
    })
}

/// Returns the first failure with the messages of the others below its own. The first next step among them counts.
pub(crate) fn combined(failures: impl IntoIterator<Item = Failure>) -> Option<Failure> {
    failures.into_iter().reduce(|first, other| match first.cause.next {
        Some(_) => followed_by(first, &other.msg),
        None => first.amended(|cause| {
            let before = Cause { host: None, ..cause.clone() };
            *cause = Cause { host: cause.host.take(), ..quoted(&format!("{before}\n"), &other.cause) };
        }),
    })
}

/// Returns a cause that quotes another one after the words `before`, and has its next step.
pub(crate) fn quoted(before: &str, cause: &Cause) -> Cause {
    let happened = Cause { host: cause.host.clone(), ..Cause::new(&cause.what) };
    Cause { host: None, what: format!("{before}{happened}"), ..cause.clone() }
}

/// Returns a failure's message for a place that already names this host.
pub(crate) fn without_host(host: &str, failure: &Failure) -> String {
    let mut cause = Cause::clone(&failure.cause);
    cause.host.take_if(|named| named == host);
    cause.to_string()
}

/// The causes of a run's failures that are due to a member without a process. The mark is not among a failure's return values, which playbooks see.
#[derive(Default)]
struct NotRunning(Mutex<Vec<Cause>>);

/// Marks a failure as due to a member that has no process, and that no transaction is about to start.
pub(crate) fn mark_not_running(fleet: &dyn Fleet, failure: Failure) -> Failure {
    if !is_not_running(fleet, &failure) {
        fleet.kept().of::<NotRunning>().0.lock().push(Cause::clone(&failure.cause));
    }
    failure
}

/// Whether the failure is due to a member that the operator has to start.
pub(crate) fn is_not_running(fleet: &dyn Fleet, failure: &Failure) -> bool {
    fleet.kept().of::<NotRunning>().0.lock().contains(&failure.cause)
}

/// The causes of a run's failures that are due to a unit that hangs in its start without running etcd.
#[derive(Default)]
struct NotStarted(Mutex<Vec<Cause>>);

/// Marks a failure as due to a unit that is starting, and has not started etcd.
pub(crate) fn mark_not_started(fleet: &dyn Fleet, failure: Failure) -> Failure {
    if !is_not_started(fleet, &failure) {
        fleet.kept().of::<NotStarted>().0.lock().push(Cause::clone(&failure.cause));
    }
    failure
}

/// Whether the member could not be asked only because its unit has not started etcd.
pub(crate) fn is_not_started(fleet: &dyn Fleet, failure: &Failure) -> bool {
    fleet.kept().of::<NotStarted>().0.lock().contains(&failure.cause)
}
#[cfg(test)]
mod tests {
    use super::*;
    use crate::refused;

    #[test]
    fn combined_failures_keep_their_order_and_the_first_next_step() {
        let all = [refused("h1", "a"), refused("h2", "b").with_next("c"), refused("h3", "d").with_next("e")];
        let failure = followed_by(combined(all).unwrap(), "f");
        assert_eq!(failure.msg, "h1: a\nh2: b\nnext: c\nh3: d\nnext: e\nf");
        assert_eq!((failure.cause.host.as_deref(), failure.cause.next.as_deref()), (Some("h1"), Some("c")));
    }

    #[test]
    fn only_the_host_that_is_already_named_is_left_out() {
        let failure = refused("h1", "a").with_next("b");
        assert_eq!(without_host("h1", &failure), "a\nnext: b");
        assert_eq!(without_host("h2", &failure), failure.msg);
    }
}
