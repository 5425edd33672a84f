//! Reasons to leave a run, a play or a batch before its end.

use crate::events::{Fault, SinkError};
use crate::modules::Failure;

/// The reason why the run cannot continue.
#[derive(Clone, Debug)]
pub(super) struct Halt {
    pub(super) fault: Fault,
    pub(super) reason: String,
    pub(super) next: String,
}

impl Halt {
    /// Creates the halt for a failure on a host. The reason is the first line of its message, with the host's name before it once; the whole message
    /// was shown where the task failed.
    pub(super) fn of_host(fault: Fault, host: &str, msg: &str) -> Self {
        let first = msg.lines().next().unwrap_or_default();
        let named = first.starts_with(&format!("{host}: "));
        let reason = if named { first.to_owned() } else { format!("{host}: {first}") };
        let next = match fault {
            Fault::Stopped => "run again when you are ready",
            _ => advice(msg).unwrap_or("check the cluster, then run again; every step is re-checked"),
        };
        Self { fault, reason, next: next.to_owned() }
    }

    /// Creates the halt for a failure that no task has shown, with the next step that it names.
    pub(super) fn of_failure(failure: &Failure) -> Self {
        let host = failure.msg.split(": ").next().unwrap_or_default();
        Self::of_host(failure.fault, host, &failure.msg)
    }

    /// Combines two reasons to stop. The graver one decides, with its next step, and both are shown. If both have the same fault, one is enough.
    pub(super) fn joined(self, other: Self) -> Self {
        let (first, second) = if self.fault.gravest(other.fault) == self.fault { (self, other) } else { (other, self) };
        if first.fault == second.fault || first.reason.contains(&second.reason) {
            return first;
        }
        Self { reason: format!("{}; and {}", first.reason, second.reason), ..first }
    }
}

/// Returns the next step, if a message has one in a line of its own.
pub(super) fn advice(msg: &str) -> Option<&str> {
    msg.lines().find_map(|line| line.strip_prefix("next: "))
}

/// Returns the next step after a guard has said no. `fault` is the guard's: a cluster whose members all serve is healthy.
pub(super) fn after_a_no(fault: Fault) -> &'static str {
    match fault {
        Fault::Failed => "remove the reason, then run again",
        Fault::MemberDown | Fault::QuorumLost => {
            "restore the cluster to health, then run again; `quorate status` shows which member may restart now (`quorate run restart --limit HOST`)"
        }
        _ => "restore the cluster to health, then run again",
    }
}

impl From<SinkError> for Halt {
    fn from(error: SinkError) -> Self {
        let next = "nothing more was changed; free some space, then run again".to_owned();
        Self { fault: error.fault, reason: error.to_string(), next }
    }
}

/// How a play, a batch or a list of tasks ended early.
#[derive(Clone, Debug)]
pub(super) enum Break {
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
pub(super) fn input(reason: String) -> Halt {
    Halt { fault: Fault::Input, reason, next: "correct the playbook or the inventory, then run again".to_owned() }
}

impl From<Failure> for Halt {
    fn from(failure: Failure) -> Self {
        Self { fault: failure.fault, reason: failure.msg, next: "fix the cause, then run again".to_owned() }
    }
}
