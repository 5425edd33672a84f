//! What it means for the run if a guard does not give permission.

use crate::engine::live::context::Engine;
use crate::engine::run::halt::Halt;
use crate::events::{Fault, Verdict};
use crate::modules::{Choice, Failure};

/// Returns a guard's choice. If the guard could not be asked, that is a no for `host`.
pub(crate) fn choice_of(engine: &Engine<'_>, answer: Result<Choice, Failure>, host: &str) -> Result<Choice, Halt> {
    match answer {
        Ok(choice) => Ok(choice),
        Err(failure) if failure.fault == Fault::Stopped => Err(gave_up(engine, failure)),
        Err(failure) => {
            let reason = format!("the guard could not be asked: {}", failure.msg);
            let verdict = Verdict { may: false, reason, ..Verdict::default() };
            Ok(Choice { host: host.to_owned(), verdict, fault: failure.fault })
        }
    }
}

/// Returns the run's fault for a guard's no. Before the first change, that is a refusal, whatever is wrong with the cluster. An unreachable host or a
/// changed host key is reported as such.
pub(crate) fn fault_of_a_no(fault: Fault, has_changed: bool) -> Fault {
    if has_changed || matches!(fault, Fault::Unreachable | Fault::HostKey) { fault } else { Fault::Refused }
}

/// Returns the next step after a guard has said no. `fault` is the guard's: a cluster whose members all serve is healthy.
pub(crate) fn after_a_no(fault: Fault) -> &'static str {
    match fault {
        Fault::Failed => "remove the reason, then run again",
        Fault::MemberDown | Fault::QuorumLost => {
            "restore the cluster to health, then run again; `quorate status` shows which member may restart now (`quorate run restart --limit HOST`)"
        }
        _ => "restore the cluster to health, then run again",
    }
}

/// Returns the halt for a guard that has ended its wait because the run was asked to stop.
fn gave_up(engine: &Engine<'_>, failure: Failure) -> Halt {
    match engine.stop_if_asked() {
        Err(halt) if halt.fault == Fault::Stopped => Halt::quoting(failure, &halt.next),
        Err(halt) => halt,
        Ok(()) => failure.into(),
    }
}

/// Returns the halt for a stop that waited for the lock of another run. If the run was asked to stop, it no longer waits for the lock.
pub(super) fn or_stopped(engine: &Engine<'_>, halt: Halt) -> Halt {
    match engine.stop_if_asked() {
        Err(stop) if halt.fault == Fault::Locked && stop.fault == Fault::Stopped => {
            Halt { what: format!("asked to stop while waiting: {}", halt.reason()), ..stop }
        }
        _ => halt,
    }
}
