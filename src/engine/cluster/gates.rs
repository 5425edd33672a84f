//! The gates that a run has on hosts with members: looking at them, giving them orders, and leaving them.

use std::time::{Duration, Instant};

use futures_util::future::join_all;

use crate::engine::live::context::Engine;
use crate::engine::live::members::GUARD;
use crate::events::{Fault, Kind};
use crate::modules::{Failure, OnHost};
use crate::remote::{AtGate, GateAnswer, GateOrder, Probe};
use crate::transport::BoxFuture;

/// Returns the refusal of a task for which no gate would hold.
pub(super) fn no_gate(host: &str, units: &[String], why: &str, next: &str) -> Failure {
    let what = format!("no gate can hold the stops of {}: {why}", units.join(", "));
    let next = format!("{next}; or set `{GUARD}: none` to continue without a guard");
    Failure::on(Fault::Refused, host, what).with_next(next)
}

/// Whether a unit runs. None does on a host that has only the files of systemd.
pub(crate) async fn is_up(probe: &Probe, unit: &str) -> Result<bool, Failure> {
    match probe.unit(unit).await {
        Ok(state) => Ok(state.is_up()),
        Err(_) if matches!(probe.run(&["test", "-d", "/run/systemd/system"]).await, Ok(ran) if !ran.success()) => {
            Ok(false)
        }
        Err(error) => Err(error.into()),
    }
}

/// Looks at the gates of a host, which also renews their leases.
pub(crate) async fn look(engine: &Engine<'_>, host: &str, closely: bool) -> Result<(), Failure> {
    for (unit, gate) in engine.members.gates_on(host) {
        // Otherwise an answer could overtake the one that reports the end of the member.
        let _one_at_a_time = gate.talk.lock().await;
        note_answer(engine, host, &unit, &gate.remote.look(closely).await?);
    }
    Ok(())
}

/// Gives the gates of these members an order, and returns their answers.
pub(crate) async fn order(engine: &Engine<'_>, on: &OnHost, order: GateOrder) -> Result<Vec<GateAnswer>, Failure> {
    let mut answers = Vec::new();
    for (unit, gate) in engine.members.gates_on(&on.host).iter().filter(|(unit, _)| on.units.contains(unit)) {
        let _one_at_a_time = gate.talk.lock().await;
        let answer = match gate.remote.order(order).await.map_err(Failure::from) {
            // The connection may have been lost long before, and each order may be given twice.
            Err(failure) if failure.lost => gate.remote.order(order).await?,
            answer => answer?,
        };
        note_answer(engine, &on.host, unit, &answer);
        answers.push(answer);
    }
    Ok(answers)
}

/// Keeps a gate's answer, and reports stops that the guard was not asked about.
pub(super) fn note_answer(engine: &Engine<'_>, host: &str, unit: &str, answer: &GateAnswer) {
    let mut state = engine.members.state();
    let may_boot = state.may_stop(host, None);
    let may_end = state.may_stop(host, Some(unit));
    let Some(gates) = state.gates.get_mut(host).filter(|_| answer.at.is_some()) else { return };
    let Some(gate) = gates.get_mut(unit) else { return };
    let booted = gate.last.boot != answer.boot;
    let differs = gate.last.at != answer.at;
    gate.is_inherited &= answer.held;
    (gate.last, gate.seen) = (answer.clone(), Instant::now());
    if answer.at == Some(AtGate::NoGate) {
        // The next task that may stop something puts a new one there.
        gates.remove(unit);
    }
    drop(state);
    if booted && !may_boot {
        report_unasked(engine, host, "the host has rebooted");
    } else if answer.ended && !may_end {
        report_unasked(engine, host, &format!("{unit} has ended"));
    } else if answer.passed_alone {
        let what = format!("while this run was silent, {unit} has stopped in its turn, but");
        // A broken journal is reported at the end of the task.
        let _ = engine.emit(Kind::StopUnasked { host: host.to_owned(), what });
    }
    if differs {
        engine.members.changed.notify_waiters();
    }
}

/// Reports that a member has stopped past its gate, or may have.
pub(crate) fn report_unasked(engine: &Engine<'_>, host: &str, what: &str) {
    let mut state = engine.members.state();
    state.unasked.push((host.to_owned(), what.to_owned()));
    state.asked = true;
    drop(state);
    // A broken journal is reported at the end of the task.
    let _ = engine.emit(Kind::StopUnasked { host: host.to_owned(), what: what.to_owned() });
}

/// Leaves the gates of these hosts, or all gates if no hosts are named.
pub(crate) async fn leave(engine: &Engine<'_>, hosts: Option<&[String]>) {
    let gone: Vec<_> =
        engine.members.state().gates.extract_if(.., |host, _| hosts.is_none_or(|hosts| hosts.contains(host))).collect();
    let mut leave: Vec<BoxFuture<'_, ()>> = Vec::new();
    for gate in gone.iter().flat_map(|(_, gates)| gates.values()) {
        leave.push(Box::pin(async move {
            // An unreachable host removes its gate by itself.
            let order = gate.remote.leave(engine.run.options.resumes.as_deref());
            let _ = tokio::time::timeout(Duration::from_secs(15), order).await;
        }));
    }
    join_all(leave).await;
}
