//! Decides when a play looks for broken members, whose hosts go first: where `serial`, `throttle` or `--forks` makes some hosts wait for others.

use crate::engine::check::walk::each_with_directives;
use crate::engine::run::reach::sets_connection;
use crate::modules;
use crate::modules::row::RunsOn;
use crate::playbook::{Directives, Play, Task};

use super::asker::Asker;
use super::fleet::PlayHosts;

/// The modules with which tasks restart members.
const RESTART: [&str; 6] = ["systemd", "reboot", "command", "shell", "script", "raw"];

/// Whether a task runs on its own host, over the play's connection.
fn is_on_host(task: &Task, chain: &[&Directives]) -> bool {
    modules::find(&task.module).is_some_and(|row| row.place == RunsOn::Host)
        && chain.iter().all(|of| of.delegate_to.is_none())
        && !chain.iter().skip(1).any(|of| sets_connection(of))
        && chain.first().is_none_or(|play| play.connection.is_none())
}

/// Whether the play connects to its hosts before it does anything that may prepare the connection, such as adding a key. Only then may hosts be searched
/// before their batch: a refused login or host key is not tried again.
pub(crate) fn connects_first(play: &Play) -> bool {
    let mut answer = play.gathering.task.as_ref().map(|task| is_on_host(task, &[&play.directives]));
    each_with_directives(play, &mut |task, chain| {
        if modules::find(&task.module).is_none_or(|row| row.place == RunsOn::Host) {
            answer.get_or_insert_with(|| is_on_host(task, chain));
        }
    });
    answer.unwrap_or(false)
}

/// Whether the order of the hosts may matter for a task.
pub(crate) fn may_restart(task: &Task, chain: &[&Directives]) -> bool {
    modules::find(&task.module).is_some_and(|row| RESTART.contains(&row.name)) && is_on_host(task, chain)
}

/// Moves the hosts of broken members to the front, if only `width` of these hosts work at a time.
pub(crate) async fn put_broken_first(play_hosts: &PlayHosts<'_>, hosts: &mut [String], width: usize) {
    if let Some(asker) = Asker::of(play_hosts.fleet()) {
        Box::pin(asker.put_broken_first(hosts, width)).await;
    }
}
