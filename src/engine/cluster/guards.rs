//! Checks that the guards can do their work on the hosts of a run.

use std::collections::BTreeSet;

use crate::engine::live::context::Engine;
use crate::engine::run::halt::Halt;
use crate::events::Fault;
use crate::modules::Failure;
use crate::transport::BoxFuture;

use super::fleet::PlayHosts;

/// Checks that the guards can do their work on the hosts of the run, before anything is changed.
pub(crate) async fn guards_fit(engine: &Engine<'_>) -> Result<(), Halt> {
    let ask = match engine.run.options.command.as_str() {
        "run" | "plan" => true,
        // A single command asks when it is about to stop something.
        "exec" => false,
        _ => return Ok(()),
    };
    let Some((guard, _)) = engine.run.guards().for_any_task() else { return Ok(()) };
    let mut known = BTreeSet::new();
    for (play, planned) in engine.run.each_play() {
        let play_hosts = PlayHosts::of(engine, play, planned);
        let fleet = play_hosts.fleet().as_a_guard();
        let mut each: Vec<BoxFuture<'_, Option<Failure>>> = Vec::new();
        for host in planned.hosts.iter().filter(|host| known.insert((*host).clone())) {
            let fleet = &fleet;
            each.push(Box::pin(async move { guard.fits(fleet, host, ask).await.err() }));
        }
        // A member may take long to answer.
        let unfit = tokio::select! {
            all = engine.on_each(each) => all,
            () = engine.interrupt.stopping() => return engine.stop_if_asked(),
        };
        if let Some(failure) = unfit.into_iter().flatten().next() {
            let next =
                "correct the guard's description in the inventory, or give it what it lacks; nothing was changed";
            return Err(Halt { fault: Fault::Input, ..Halt::quoting(failure, next) });
        }
        guard.doubts(&fleet).into_iter().for_each(|text| engine.warn_once(text));
    }
    Ok(())
}
