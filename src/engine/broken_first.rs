//! Decides when a play looks for broken members, whose hosts go first: where `serial`, `throttle` or `--forks` makes some hosts wait for others.

use crate::modules;
use crate::modules::row::RunsOn;
use crate::playbook::{Directives, Play, Task};

use super::batch::Batch;
use super::fleet::PlayFleet;
use super::members::Asker;
use super::walk::each_with_directives;

/// The modules with which tasks restart members.
const RESTART: [&str; 6] = ["systemd", "reboot", "command", "shell", "script", "raw"];

/// Whether a task runs on its own host, over the play's connection.
fn is_on_host(task: &Task, chain: &[&Directives]) -> bool {
    let is_plain = |of: &&Directives| of.connection.is_none() && of.remote_user.is_none() && of.port.is_none();
    modules::find(&task.module).is_some_and(|row| row.place == RunsOn::Host)
        && chain.iter().all(|of| of.delegate_to.is_none())
        && chain.iter().skip(1).all(is_plain)
        && chain.first().is_none_or(|play| play.connection.is_none())
}

/// Whether the play connects to its hosts before it does anything that may prepare the connection, such as adding a key. Only then may hosts be searched
/// before their batch: a refused login or host key is not tried again.
pub(super) fn connects_first(play: &Play) -> bool {
    let mut answer = play.gathering.task.as_ref().map(|task| is_on_host(task, &[&play.directives]));
    each_with_directives(play, &mut |task, chain| {
        if modules::find(&task.module).is_none_or(|row| row.place == RunsOn::Host) {
            answer.get_or_insert_with(|| is_on_host(task, chain));
        }
    });
    answer.unwrap_or(false)
}

/// Whether the order of the hosts may matter for a task.
pub(super) fn may_restart(task: &Task, chain: &[&Directives]) -> bool {
    modules::find(&task.module).is_some_and(|row| RESTART.contains(&row.name)) && is_on_host(task, chain)
}

impl Batch<'_> {
    /// Moves the hosts of broken members to the front, if only `width` of these hosts work at a time.
    pub(super) async fn put_broken_first(&self, hosts: &mut [String], width: usize) {
        let (lists, chain) = (self.lists(), [&self.play.directives]);
        if let Some(asker) = Asker::of(PlayFleet::of(self, &lists, &chain)) {
            Box::pin(asker.put_broken_first(hosts, width)).await;
        }
    }
}
