//! The next step after a run. All reports take it from here, so that they give the same advice.

use super::hosts::first_few;
use super::value::line;
use crate::events::{Fault, Halt, State, advises_resume};

/// From this exit code on (128 plus the number of a signal), the run did not wait for running work.
const DETACHED: u8 = 128;

/// Returns the next step for a report that does not show why the run failed. `goes_on` says whether a run without a last event is still running.
pub(super) fn next(state: &State, goes_on: bool) -> String {
    let run = state.run.as_deref().map(line).unwrap_or_default();
    if let Some(halt) = state.halt.as_ref().filter(|halt| !halt.next.is_empty()) {
        return after_halt(state, halt);
    }
    match state.ended {
        Some(0) if state.check => "run it without --check to apply the changes".to_owned(),
        Some(0) if !state.to_come.is_empty() => {
            let hosts = first_few(&state.to_come.iter().map(|stop| stop.host.as_str()).collect());
            let first = state.to_come.iter().filter_map(|stop| stop.due).min();
            let from = first.map(|due| format!(" from {}", due.strftime("%F %R UTC"))).unwrap_or_default();
            format!("a stop may still come on {hosts}{from}; `quorate report {run}` says which")
        }
        Some(0) if state.left_handlers.is_empty() => "nothing is left to do".to_owned(),
        Some(1..DETACHED) => format!("see why with `quorate report {run}`, then {}", again(state)),
        None if goes_on => "wait until the run ends".to_owned(),
        Some(_) | None => unfinished(state),
    }
}

/// Returns the next step after a run that has left work to do, and has not halted with a step of its own.
pub(super) fn unfinished(state: &State) -> String {
    let again = again(state);
    match state.ended {
        _ if !is_resumable(state) => again,
        Some(0) => format!("{again} runs the handlers that are still due"),
        Some(1..DETACHED) => format!("fix the cause; then {again} continues the run"),
        Some(_) => format!("{again} continues the run; until then, the hosts finish their current work by themselves"),
        None => format!("{again} continues the run; it checks every host again"),
    }
}

/// Returns the next step of a halt, with the command that continues the run.
pub(super) fn after_halt(state: &State, halt: &Halt) -> String {
    let next = line(&halt.next);
    let has_nothing_to_continue =
        matches!(halt.fault, Fault::Refused | Fault::Input | Fault::Locked | Fault::StopToCome);
    match (advises_resume(&next), state.job()) {
        (true, Some(_)) => format!("the job's timer starts it again; or {}", again(state)),
        (false, _) if is_resumable(state) && !has_nothing_to_continue => {
            format!("{next}; to continue: {}", again(state))
        }
        _ => next,
    }
}

/// Whether `quorate resume` takes the run. A single command is not kept as a playbook is.
pub(super) fn is_resumable(state: &State) -> bool {
    state.run.is_some() && state.command == "run" && !state.check
}

/// Returns the command that continues the run.
pub(super) fn again(state: &State) -> String {
    match (state.job(), &state.run) {
        // A job's run had keys that only its service has, so its service repeats it.
        (Some(job), _) => format!("`quorate job start {}`", line(job)),
        (None, Some(run)) if is_resumable(state) => format!("`quorate resume {}`", line(run)),
        (None, _) => "run the command again".to_owned(),
    }
}
