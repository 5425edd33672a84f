//! The state of each cluster when the run ends, checked at that moment.

use std::time::Duration;

use crate::events::Kind;
use crate::modules;

use super::super::batch::Batch;
use super::super::execute::Engine;
use super::super::fleet::PlayFleet;
use super::super::halt::Halt;
use super::super::interrupt::StopRequest;
use super::asker::Asker;

/// The time limit for the last check: the end of a run must not wait for members that do not answer.
const LONGEST: Duration = Duration::from_secs(30);
/// The time limit for the last check of a run that was asked to stop.
const LONGEST_IF_STOPPED: Duration = Duration::from_secs(5);

impl Engine<'_> {
    /// Reports the state of the clusters that the run had to do with, if any member was to be stopped, and the stops that are still to come. Fails if no
    /// gate holds one of these.
    pub(in crate::engine) async fn tell_clusters(&self) -> Result<(), Halt> {
        let (asked, unguarded) = {
            let state = self.members.state();
            (state.asked, state.unguarded.iter().cloned().collect::<Vec<_>>())
        };
        let last = self.run.playbook.plays.iter().zip(&self.run.plays).rfind(|(_, planned)| !planned.hosts.is_empty());
        let Some((play, planned)) = last else { return Ok(()) };
        let batch = Batch::new(self, play, planned, None, planned.hosts.clone());
        let (lists, chain) = (batch.lists(), [&play.directives]);
        let Some(asker) = Asker::of(PlayFleet::of(&batch, &lists, &chain)) else { return Ok(()) };
        let longest = if self.interrupt.request() == StopRequest::None { LONGEST } else { LONGEST_IF_STOPPED };
        if asked || !unguarded.is_empty() {
            let _ = tokio::time::timeout(longest, self.look_at_clusters(&asker, unguarded)).await;
        }
        Box::pin(asker.report_later(longest)).await
    }

    async fn look_at_clusters(&self, asker: &Asker<'_>, unguarded: Vec<String>) {
        let (known, say) = (self.members.known(), |_: Kind| Ok(()));
        let request = modules::PermissionRequest { fleet: &asker.fleet, waiting: &known, known: &known, say: &say };
        let conditions = asker.guard.conditions(request).await;
        for one in conditions {
            let members = u64::try_from(one.members).unwrap_or(u64::MAX);
            // If the journal has failed, the other outputs still get this event.
            let _ = self.emit(Kind::ClusterSeen {
                cluster: one.cluster,
                members,
                out: one.out,
                unguarded: unguarded.clone(),
            });
        }
    }
}
