//! Reasons to leave a run, a play or a batch before its end.

use std::collections::BTreeSet;

use crate::events::{Cause, Fault, SinkError, cause_in};
use crate::modules::Failure;

/// The reason why the run cannot continue.
#[derive(Clone, Debug)]
pub(crate) struct Halt {
    pub(crate) fault: Fault,
    /// The host that caused it, if it was one.
    pub(crate) host: Option<String>,
    /// What happened.
    pub(crate) what: String,
    /// What the operator should do next.
    pub(crate) next: String,
}

impl Halt {
    pub(crate) fn new(fault: Fault, what: impl Into<String>, next: impl Into<String>) -> Self {
        Self { fault, host: None, what: what.into(), next: next.into() }
    }

    /// Creates the halt for a fault of quorate itself.
    pub(crate) fn bug(what: String) -> Self {
        Self::new(Fault::Bug, what, "please report this")
    }

    /// Creates the halt that shows a failure in full.
    pub(crate) fn quoting(failure: Failure, next: &str) -> Self {
        if !is_worded_from(&failure.msg, &failure.cause) {
            return Self::new(failure.fault, failure.msg, next);
        }
        let mut cause = *failure.cause;
        let host = cause.host.take();
        Self { host, ..Self::new(failure.fault, cause.to_string(), next) }
    }

    /// Creates the halt with the first line of a cause, and with the next step that it names.
    pub(crate) fn summarizing(fault: Fault, cause: &Cause) -> Self {
        let next = match fault {
            Fault::Stopped => "run again when you are ready",
            _ => cause.next.as_deref().unwrap_or("check the cluster, then run again"),
        };
        let summary = cause.summary();
        Self { host: summary.host, ..Self::new(fault, summary.what, next) }
    }

    /// Creates the halt for a failure on a host. Its whole message is shown where the task fails.
    pub(crate) fn of_host(host: &str, failure: &Failure) -> Self {
        let cause = cause_of(&failure.msg, Some(&failure.cause), host);
        Self::summarizing(failure.fault, &cause).on(host)
    }

    /// Names the host that caused the halt. Another host that it names already becomes part of what happened.
    pub(crate) fn on(self, host: &str) -> Self {
        if self.host.as_deref() == Some(host) {
            return self;
        }
        Self { what: self.reason(), host: Some(host.to_owned()), ..self }
    }

    /// Combines two reasons to stop. The graver one decides, with its next step, and both are shown. If both have the same fault, one is enough.
    pub(crate) fn joined(self, other: Self) -> Self {
        if self.fault.gravest(other.fault) != self.fault {
            return other.followed_by(&self);
        }
        self.followed_by(&other)
    }

    fn followed_by(self, other: &Self) -> Self {
        let addition = other.reason();
        let is_repeated = self.reason().contains(&addition);
        if self.fault == other.fault || is_repeated {
            return self;
        }
        Self { what: format!("{}; and {addition}", self.what), ..self }
    }

    /// Returns the host and what happened, in words.
    pub(crate) fn reason(&self) -> String {
        self.cause().to_string()
    }

    /// Returns why one of the run's hosts was left out.
    pub(crate) fn why_left_out(&self, host: &str, hosts: &BTreeSet<&String>) -> String {
        let summary = self.cause().summary();
        match &self.host {
            Some(blamed) if blamed == host => summary.what,
            Some(blamed) if hosts.contains(blamed) => format!("because of {summary}"),
            _ => summary.to_string(),
        }
    }

    fn cause(&self) -> Cause {
        Cause { host: self.host.clone(), ..Cause::new(&self.what) }
    }
}

/// Returns the cause behind the message of a task on this host. A message that a playbook, Ansible or a module of another crate has worded comes
/// without fields, like those of older journals.
pub(crate) fn cause_of(message: &str, known: Option<&Cause>, host: &str) -> Cause {
    match known {
        Some(cause) if has_fields(cause) && is_worded_from(message, cause) => cause.clone(),
        _ => cause_in(message, host),
    }
}

/// Whether a cause says more than its message does.
pub(crate) fn has_fields(cause: &Cause) -> bool {
    cause.host.is_some() || cause.next.is_some()
}

fn is_worded_from(message: &str, cause: &Cause) -> bool {
    cause.to_string() == message
}

impl From<SinkError> for Halt {
    fn from(error: SinkError) -> Self {
        let next = "nothing more was changed; free some space, then run again";
        Self::new(error.fault, error.to_string(), next)
    }
}

/// How a play, a batch or a list of tasks ended early.
#[derive(Clone, Debug)]
pub(crate) enum Break {
    /// `meta: end_batch`.
    Batch,
    /// `meta: end_play`.
    Play,
    /// The run stops here.
    Run(Halt),
}

impl From<Halt> for Break {
    fn from(halt: Halt) -> Self {
        Self::Run(halt)
    }
}

/// Creates the halt for invalid input that was only found during the run.
pub(crate) fn input(reason: String) -> Halt {
    Halt::new(Fault::Input, reason, "correct the playbook or the inventory, then run again")
}

impl From<Failure> for Halt {
    fn from(failure: Failure) -> Self {
        Self::quoting(failure, "fix the cause, then run again")
    }
}

impl From<Halt> for Failure {
    fn from(halt: Halt) -> Self {
        Self::of(halt.fault, halt.cause())
    }
}

/// Returns the gravest of these faults, if there is any.
pub(crate) fn worst(faults: &[Fault]) -> Option<Fault> {
    faults.iter().copied().reduce(Fault::gravest)
}

/// Whether a fault ends the whole run, whatever `ignore_errors` and `rescue` say: a member is, or may be, unhealthy.
pub(crate) fn halts(fault: Fault) -> bool {
    matches!(
        fault,
        Fault::QuorumLost
            | Fault::MemberDown
            | Fault::OutcomeUnknown
            | Fault::RolledBack
            | Fault::ForwardOnly
            | Fault::Bug
            | Fault::Disk
            | Fault::Locked
            | Fault::Stopped
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_that_was_left_out_is_not_blamed_for_another_ones_fault() {
        let names = ["h1", "h2"].map(str::to_owned);
        let hosts = names.iter().collect();
        let halt = Halt::from(Failure::on(Fault::Refused, "h1", "no Python"));
        assert_eq!(halt.why_left_out("h1", &hosts), "no Python");
        assert_eq!(halt.why_left_out("h2", &hosts), "because of h1: no Python");
        let halt = Halt::new(Fault::Stopped, "asked to stop: now", "");
        assert_eq!(halt.why_left_out("h2", &hosts), "asked to stop: now");
    }

    #[test]
    fn a_line_from_a_host_is_not_taken_for_the_next_step() {
        let failure = Failure::on(Fault::MemberDown, "h1", "down\nnext: a line of its log").with_next("start it");
        let halt = Halt::of_host("h1", &failure);
        assert_eq!(halt.reason(), "h1: down");
        assert_eq!(halt.next, "start it");
        assert_eq!(Halt::of_host("h2", &failure).reason(), "h2: h1: down");
    }

    #[test]
    fn a_message_without_fields_still_gives_its_next_step() {
        let halt = Halt::of_host("h1", &Failure::new(Fault::MemberDown, "h1: down\nnext: start it"));
        assert_eq!(halt.reason(), "h1: down");
        assert_eq!(halt.next, "start it");
    }

    #[test]
    fn a_lost_quorum_wins_over_everything_and_unreachable_over_failed() {
        assert_eq!(worst(&[Fault::Failed, Fault::Unreachable]), Some(Fault::Unreachable));
        assert_eq!(worst(&[Fault::Stopped, Fault::MemberDown, Fault::QuorumLost]), Some(Fault::QuorumLost));
        assert_eq!(worst(&[]), None);
    }
}
