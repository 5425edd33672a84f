//! Decides whether a prepared run can do without the hosts that it lacks.

use super::arguments::Connection;
use super::console::refuse;
use super::exit::Exit;
use super::{diagnostic, inventories};
use crate::engine::Run;
use crate::events::Fault;
use crate::inventory::{Limit, Problem, UnknownNames, is_of_clusters};
use crate::playbook::Play;

/// Refuses a run that cannot do without a source of its inventory that was skipped.
pub(super) fn require_sources(connection: &Connection, run: &Run) -> Result<(), Exit> {
    let inventory = &run.inventory;
    let Some(first) = inventory.unread().first() else { return Ok(()) };
    // A path in ansible.cfg that does not exist is like no inventory at all.
    let is_expected = connection.inventories.are_named || inventory.unread().iter().any(|unread| !unread.is_missing);
    let is_for_guards = !inventory.is_empty() && run.options.extra.iter().any(|entry| is_of_clusters(&entry.key));
    let why = if needs_all(connection, run) {
        "this command needs all hosts".to_owned()
    } else if let Some(play) = play_without_hosts(run).filter(|_| is_expected) {
        format!("the play at {} has no hosts without it", play.place)
    } else if is_for_guards || inventory.may_lack_cluster() {
        "it may describe a cluster, or list its members; they would stop without a guard".to_owned()
    } else {
        return Ok(());
    };
    let help = "correct this source, or name only the others with `-i`";
    Err(refuse(Fault::Input, &format!("{} was not read completely, and {why}\n  help: {help}", first.source.display())))
}

/// Returns a play that has no hosts, even without `--limit`.
fn play_without_hosts(run: &Run) -> Option<&Play> {
    let inventory = &run.inventory;
    // Ansible adds groups to `all` only after it has read one source to its end.
    let lacks_all = !inventory.has_whole_source() && inventory.members_of("ungrouped").next().is_none();
    let mut plays = run.each_play().filter(|(play, planned)| {
        (planned.hosts.is_empty() && !is_emptied_by_limit(run, play))
            || (lacks_all && play.hosts.as_str() == Some("all"))
    });
    plays.next().map(|(play, _)| play)
}

/// Deals with a run in which no play has a host. That is only a warning, as in Ansible, unless `--limit` is the cause or the command must not end
/// with 0 after it has done nothing.
pub(super) fn require_hosts(connection: &Connection, run: &Run) -> Result<(), Exit> {
    if run.plays().is_empty() || run.plays().iter().any(|play| !play.hosts.is_empty()) {
        return Ok(());
    }
    let problems = run.plays().iter().filter_map(|play| play.without_hosts.clone());
    let problems = problems.map(|why| Problem { message: format!("no hosts to run on: {}", why.message), ..why });
    let problems: Vec<Problem> = problems.collect();
    if !needs_all(connection, run) && !run.playbook.plays.iter().any(|play| is_emptied_by_limit(run, play)) {
        let is_unnamed = run.options.inventory_sources.is_empty();
        diagnostic::warn_of(
            &problems,
            if is_unnamed { "; nothing is done without `-i INVENTORY`" } else { "; nothing is done" },
        );
        return Ok(());
    }
    if run.options.inventory_sources.is_empty() {
        return Err(inventories::none_given());
    }
    Err(diagnostic::refuse(&problems))
}

/// Whether the command needs all of its sources, and a host. Those that Ansible does not have, such as `status`, always do.
fn needs_all(connection: &Connection, run: &Run) -> bool {
    inventories::needs_all(connection, &run.playbook)
        || !matches!(run.options.command.as_str(), "run" | "plan" | "exec")
}

/// Whether a play without hosts may have some without `--limit`.
fn is_emptied_by_limit(run: &Run, play: &Play) -> bool {
    let text = run.options.limit.as_deref().unwrap_or_default();
    if matches!(Limit::from_text(text, &run.inventory, &mut Vec::new()), Ok(None)) {
        return false;
    }
    play.hosts.as_str().filter(|pattern| !pattern.contains("{{")).is_none_or(|pattern| {
        run.inventory.select(pattern, None, UnknownNames::Warn, &mut Vec::new()).is_ok_and(|hosts| !hosts.is_empty())
    })
}
