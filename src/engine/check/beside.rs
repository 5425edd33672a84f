//! Checks the `group_vars` and `host_vars` beside imported playbooks.

use std::path::Path;

use indexmap::IndexSet;

use crate::engine::run::beside::InFolder;
use crate::engine::run::options::VarsRoot;
use crate::engine::run::prepared::Run;
use crate::inventory::{InventoryError, Problem};
use crate::modules::described;

use super::problems::{Findings, Weight};

/// Reads the folders of all plays that have hosts, and finds the files that cannot be used.
pub(super) fn problems(run: &Run) -> Findings {
    let mut findings = Findings::default();
    let at_top = run.inventory.locked_files(None);
    for (play, planned) in run.each_play().filter(|(_, planned)| !planned.hosts.is_empty()) {
        let roles = play.roles.iter().filter(|_| run.options.vars_root == VarsRoot::Role);
        for folder in roles.map(|role| role.path.as_path()).chain([planned.folder.as_path()]) {
            match run.in_folder(folder) {
                None => {}
                Some(Err(InventoryError::Text(problems))) => findings.problems.extend(problems.iter().cloned()),
                Some(Err(error)) => findings.problems.push(Problem::new(&play.place, error.to_string())),
                Some(Ok(found)) => {
                    let locked = planned.hosts.iter().filter_map(|host| found.locked.get(host)).flatten();
                    let is_new =
                        |one: &&Problem| at_top.iter().all(|known| known.place.source.name != one.place.source.name);
                    findings.problems.extend(locked.filter(is_new).cloned());
                    findings.add(Weight::Caution, unread_guards(run, found, &planned.hosts));
                }
            }
        }
    }
    findings
}

/// Finds a description of guards that only the plays in one folder see. Guards belong to the whole run.
fn unread_guards(run: &Run, found: &InFolder, hosts: &[String]) -> Option<Problem> {
    let node = hosts.iter().find_map(|host| {
        let there = found.vars.get(host)?.get(described::VARIABLE)?;
        let known = run.inventory.host_var_everywhere(host, described::VARIABLE);
        known.iter().all(|known| known.to_json() != there.to_json()).then_some(there)
    })?;
    let message = format!("`{}` has no effect beside an imported playbook", described::VARIABLE);
    Some(Problem::new(&node.place, message).help("put it beside the inventory"))
}

/// Whether hosts have variables in the folders of some plays or roles that they lack beside the run's playbook.
pub(super) fn has_more_variables(run: &Run) -> bool {
    let roles =
        run.playbook.plays.iter().flat_map(|play| &play.roles).filter(|_| run.options.vars_root == VarsRoot::Role);
    let of_plays = run.plays.iter().map(|planned| planned.folder.as_path());
    let folders: IndexSet<&Path> = of_plays.chain(roles.map(|role| role.path.as_path())).collect();
    let read = folders.into_iter().filter_map(|folder| run.in_folder(folder).as_ref()?.as_ref().ok());
    let mut all = read.flat_map(|found| &found.vars);
    all.any(|(host, vars)| run.vars.get(host).is_none_or(|top| vars.keys().any(|name| !top.contains_key(name))))
}
