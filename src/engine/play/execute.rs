//! Executes a run: its plays one after the other, and then its exit code.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::engine::cluster::asker::Asker;
use crate::engine::cluster::at_end::report_clusters;
use crate::engine::cluster::fleet::PlayHosts;
use crate::engine::cluster::guards::guards_fit;
use crate::engine::cluster::hosts_python::hosts_have_python;
use crate::engine::cluster::{gates, locking};
use crate::engine::live::context::Engine;
use crate::engine::live::hosts::HostState;
use crate::engine::run::halt::Halt;
use crate::engine::run::prepared::Planned;
use crate::events::{Fault, Kind};
use crate::playbook::Play;

use super::closing::window_of_run;
use super::rolling::roll;
use super::serial::run_batches;
use super::worlds;

/// The time limit for closing connections: a goodbye is one packet.
const CLOSES: Duration = Duration::from_secs(3);

/// Executes the run, emits its events, and returns the exit code.
pub(crate) async fn execute(engine: &Engine<'_>) -> u8 {
    let (code, is_over) = tokio::select! {
        code = perform(engine) => (code, nothing_at_work(engine, code)),
        code = detach(engine) => (code, false),
        code = locking::keep_alive(engine) => (code, false),
    };
    if is_over {
        gates::leave(engine, None).await;
        locking::release(engine).await;
    }
    // A run that waits for its tasks leaves none.
    let running = engine.progress(|progress| std::mem::take(&mut progress.running));
    if !running.is_empty() {
        // If the journal has failed, the other outputs still get this event.
        let _ = engine.emit(Kind::Detached { hosts: running.into_iter().collect() });
    }
    // The exit code stays the same even if the journal can no longer record it.
    let recorded = engine.emit(Kind::RunEnded { code, untouched: untouched(engine) });
    // A run that detaches does not wait for a login in progress, which may take as long as its timeout.
    let _ = tokio::time::timeout(CLOSES, engine.connections.close()).await;
    match recorded {
        Err(halt) if code == 0 => halt.fault.exit_code(),
        _ => code,
    }
}

/// Runs all plays, reports how they ended, and returns the exit code.
async fn perform(engine: &Engine<'_>) -> u8 {
    let end = match (all_plays(engine).await, report_clusters(engine).await) {
        (Err(halt), Err(later)) => Err(halt.joined(later)),
        (end, later) => end.and(later),
    };
    let lost_by_key = engine.connections.lost_by_key().await;
    if let Err(halt) = end {
        let halt = Halt { fault: by_key(halt.fault, lost_by_key), ..halt };
        engine.progress(|progress| progress.halted = Some(halt.clone()));
        // If the journal has failed, the other outputs still get this event, and the failure is the reason itself.
        let _ = engine.emitter.emit(Kind::Halted { fault: halt.fault, reason: halt.reason(), next: halt.next });
    }
    let halted = engine.progress(|progress| progress.halted.as_ref().map(|halt| halt.fault));
    let faults = engine.hosts.gravest_fault().into_iter().chain(halted);
    let Some(fault) = faults.reduce(Fault::gravest) else { return 0 };
    match by_key(fault, lost_by_key) {
        // "Refused before any change" is only reported if it is true.
        Fault::Refused if engine.progress(|progress| progress.changed) => Fault::Failed.exit_code(),
        fault => fault.exit_code(),
    }
}

async fn all_plays(engine: &Engine<'_>) -> Result<(), Halt> {
    announce(engine)?;
    // The operator may have asked to stop between two playbooks of one command.
    engine.stop_if_asked()?;
    window_of_run(engine)?;
    locking::lock_reachable(engine).await?;
    hosts_have_python(engine).await?;
    guards_fit(engine).await?;
    for (number, (play, planned)) in engine.run.each_play().enumerate() {
        let planned = worlds::start(engine, number, play, planned)?;
        let goes_on = watch_play(engine, play, planned).await?;
        if !goes_on && number + 1 < engine.run.plays.len() {
            return Err(engine.all_failed(&planned.hosts));
        }
    }
    name_untaken(engine);
    engine.progress(|progress| progress.refused.take()).map_or(Ok(()), Err)
}

/// Names the handlers that stay due because this run has not worked on their hosts.
fn name_untaken(engine: &Engine<'_>) {
    let taken = engine.progress(|progress| progress.taken_over.clone());
    let mut runs: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for (_, due) in engine.run.options.due.iter().enumerate().filter(|(number, _)| !taken.contains(number)) {
        if due.handlers.iter().any(|handler| !handler.after_failure) {
            runs.entry(&due.run).or_default().insert(&due.host);
        }
    }
    for (run, hosts) in runs {
        let hosts = Vec::from_iter(hosts).join(", ");
        engine.warn_once(format!(
            "handlers of run {run} are still due on {hosts}: this run left these hosts out, or has other addresses for them; \
             `quorate resume {run}` runs the handlers, and `--forget` with it drops them"
        ));
    }
}

/// Emits the first events of a run.
fn announce(engine: &Engine<'_>) -> Result<(), Halt> {
    let options = &engine.run.options;
    let hosts = engine.run.hosts();
    engine.emit(Kind::RunStarted {
        run: options.run.clone(),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        playbook: options.playbook.to_string_lossy().into_owned(),
        hosts: hosts.into_iter().cloned().collect(),
        check: options.check,
        command: options.command.clone(),
    })?;
    engine.emit(Kind::Invoked {
        arguments: options.arguments.clone(),
        folder: options.folder.to_string_lossy().into_owned(),
        resumes: options.resumes.clone(),
        follows: options.follows.clone(),
        number: options.number,
    })?;
    for warning in &engine.run.warnings {
        engine.emit(Kind::Warning { text: warning.clone() })?;
    }
    Ok(())
}

/// Runs a play while the gates on its hosts are attended to. Returns whether the next play is to run.
async fn watch_play(engine: &Engine<'_>, play: &Play, planned: &Planned) -> Result<bool, Halt> {
    let play_hosts = PlayHosts::of(engine, play, planned);
    let work = Box::pin(run_play(engine, play, planned));
    match Asker::of(play_hosts.fleet()) {
        Some(asker) => Box::pin(asker.watch(play.rolling.is_some(), work)).await,
        None => work.await,
    }
}

async fn run_play(engine: &Engine<'_>, play: &Play, planned: &Planned) -> Result<bool, Halt> {
    let name = planned.name.clone();
    let active = engine.hosts.that(&planned.hosts, HostState::is_active);
    if active.is_empty() {
        let reason = planned.skipped.as_deref().unwrap_or("all of its hosts failed or became unreachable earlier");
        engine.emit(Kind::PlaySkipped { name, reason: reason.to_owned() })?;
        return Ok(true);
    }
    if let Some(rolling) = &play.rolling {
        roll(engine, play, planned, rolling, active).await?;
        return Ok(true);
    }
    engine.emit(Kind::PlayStarted { name, hosts: active })?;
    run_batches(engine, play, planned).await
}

/// Acknowledges the first signal, waits for the second, and returns the exit code.
async fn detach(engine: &Engine<'_>) -> u8 {
    engine.interrupt.stopping().await;
    engine.warn_once("stopping once running work has finished; interrupt again to detach".to_owned());
    let code = engine.interrupt.detached().await;
    for (host, act) in engine.progress(|progress| std::mem::take(&mut progress.at_work)) {
        engine.warn_once(format!(
            "detached from {host}, where quorate had started to {act}: a transaction that runs there finishes \
             by itself; `quorate resume {}` checks it and continues",
            engine.run_id()
        ));
    }
    code
}

/// Whether a run that ends with this code leaves nothing running on any host, as far as quorate can know: the graver fault of another host may
/// hide an unknown outcome.
fn nothing_at_work(engine: &Engine<'_>, code: u8) -> bool {
    code != Fault::OutcomeUnknown.exit_code() && engine.progress(|progress| progress.in_doubt.is_empty())
}

/// Returns the hosts on which no task ran, each with the reason.
fn untouched(engine: &Engine<'_>) -> Vec<(String, String)> {
    let hosts = engine.run.hosts();
    let progress = engine.progress.lock();
    let mut untouched = Vec::new();
    for &host in hosts.iter().filter(|host| !progress.touched.contains(**host)) {
        let why = match &progress.halted {
            Some(halt) => halt.why_left_out(host, &hosts),
            None => "no task ran on this host".to_owned(),
        };
        untouched.push((host.clone(), why));
    }
    untouched
}

/// Returns the fault that a run ends with. If a host became unreachable because it shows another key, that is the fault.
fn by_key(fault: Fault, lost_by_key: bool) -> Fault {
    if fault == Fault::Unreachable && lost_by_key { Fault::HostKey } else { fault }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_lost_because_of_its_key_is_not_reported_as_unreachable() {
        assert_eq!(by_key(Fault::Unreachable, true), Fault::HostKey);
        assert_eq!(by_key(Fault::Unreachable, false), Fault::Unreachable);
        // A graver fault stays.
        assert_eq!(by_key(Fault::OutcomeUnknown, true), Fault::OutcomeUnknown);
    }
}
