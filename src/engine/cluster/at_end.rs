//! The state of each cluster when the run ends, checked at that moment.

use std::time::Duration;

use crate::engine::live::context::Engine;
use crate::engine::run::halt::Halt;
use crate::engine::run::interrupt::StopRequest;
use crate::events::Kind;

use super::asker::Asker;
use super::fleet::PlayHosts;

/// The time limit for the last check: the end of a run must not wait for members that do not answer.
const LONGEST: Duration = Duration::from_secs(30);
/// The time limit for the last check of a run that was asked to stop.
const LONGEST_IF_STOPPED: Duration = Duration::from_secs(5);

/// Reports the state of the clusters that the run had to do with, if any member was to be stopped, and the stops that are still to come. Fails if no
/// gate holds one of these.
pub(crate) async fn report_clusters(engine: &Engine<'_>) -> Result<(), Halt> {
    let (asked, unguarded) = {
        let state = engine.members.state();
        (state.asked, state.unguarded.iter().cloned().collect::<Vec<_>>())
    };
    let last = engine.run.each_play().rfind(|(_, planned)| !planned.hosts.is_empty());
    let Some((play, planned)) = last else { return Ok(()) };
    let play_hosts = PlayHosts::of(engine, play, planned);
    let Some(asker) = Asker::of(play_hosts.fleet()) else { return Ok(()) };
    let longest = if engine.interrupt.request() == StopRequest::None { LONGEST } else { LONGEST_IF_STOPPED };
    let is_due = asked || !unguarded.is_empty();
    if is_due && tokio::time::timeout(longest, look_at_clusters(engine, &asker, unguarded)).await.is_err() {
        let seconds = longest.as_secs();
        engine.warn_once(format!(
            "the state of the clusters at the end is unknown: the members did not answer within {seconds} s"
        ));
    }
    Box::pin(asker.report_later(longest)).await
}

async fn look_at_clusters(engine: &Engine<'_>, asker: &Asker<'_>, unguarded: Vec<String>) {
    let conditions = asker.conditions(&engine.members.known()).await;
    for one in conditions {
        let members = u64::try_from(one.members).unwrap_or(u64::MAX);
        // If the journal has failed, the other outputs still get this event.
        let _ = engine.emit(Kind::ClusterSeen {
            cluster: one.cluster,
            members,
            out: one.out,
            unguarded: unguarded.clone(),
        });
    }
}
