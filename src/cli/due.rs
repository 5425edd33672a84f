//! The handlers that earlier runs have left due: finds them for a run, and forgets them on request.

use std::collections::BTreeMap;

use super::console;
use super::exit::Exit;
use crate::events::Due;
use crate::journal::{Backlog, JournalError, Left, StateDir};
use crate::report::escaped_line;

/// Returns what the runs of a playbook have left due, and warns of journals that may hide more.
pub(super) fn of_playbook(backlog: &Backlog) -> Result<Vec<Due>, Exit> {
    let left = Left::of(backlog).map_err(|error| {
        let why =
            format!("{error}\n  quorate cannot tell whether an earlier run has left handlers due; nothing was changed");
        console::refuse(error.fault(), &why)
    })?;
    for run in &left.damaged {
        console::say(&format!(
            "[WARNING]: the journal of run {run} is damaged, so handlers that it left due may be missed; check its hosts, then \
             `quorate resume {run} --forget` ends this warning"
        ));
    }
    Ok(left.due)
}

/// Returns what the runs of all playbooks have left due.
pub(super) fn of_all(state: &StateDir) -> Result<Vec<Due>, JournalError> {
    let mut all = Vec::new();
    for backlog in Backlog::all(state)? {
        all.extend(Left::of(&backlog)?.due);
    }
    Ok(all)
}

/// Forgets the handlers that a run has left due, and names them.
pub(super) fn forget(state: &StateDir, id: &str) -> Result<(), JournalError> {
    let mut hosts: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for backlog in Backlog::all(state)? {
        for due in Left::forget(&backlog, id)? {
            due.handlers
                .iter()
                .for_each(|handler| hosts.entry(handler.shown_name()).or_default().push(due.host.clone()));
        }
    }
    if hosts.is_empty() {
        console::say(&format!("run {id} has no handlers due"));
    }
    for (handler, hosts) in hosts {
        console::say(&escaped_line(&format!("the handler `{handler}` is no longer due on {}", hosts.join(", "))));
    }
    Ok(())
}
