//! The routes to a run's hosts, as far as they are known before the run, and what is wrong with them.

use std::collections::{BTreeSet, HashSet};

use crate::engine::run::prepared::Run;
use crate::engine::run::reach::{is_of_connection, rendered_variables, resolve};
use crate::engine::run::scope::HostScope;
use crate::inventory::{Place, Problem, Source, connection};
use crate::playbook::{Scope as _, Variable};
use crate::transport::{LoginOptions, Target};

use super::before_play::BeforePlay;

/// Returns where the run will connect to, by play and host.
pub(crate) fn targets(run: &Run) -> Vec<(Target, LoginOptions)> {
    let mut targets = Vec::new();
    for (play, planned) in run.each_play() {
        for scope in BeforePlay::of(run, play, planned).scopes() {
            targets.extend(resolve(&scope, &[&play.directives]).map(|resolved| (resolved.target, resolved.login)));
        }
    }
    targets
}

/// Finds problems with the connections to hosts; a problem that hosts share is reported once. Also returns a warning about settings that ask to trust
/// any host key.
pub(crate) fn problems(run: &Run) -> (Vec<Problem>, Option<String>) {
    let mut problems = Vec::new();
    let mut places = HashSet::new();
    let mut unchecked = BTreeSet::new();
    for (play, planned) in run.each_play() {
        for scope in BeforePlay::of(run, play, planned).scopes() {
            let problem = on_paper(&scope, &mut unchecked);
            problems.extend(problem.filter(|problem| places.insert(problem.place.to_string())));
        }
    }
    let names: Vec<String> = unchecked.iter().map(|name| format!("`{name}`")).collect();
    let warning = (!names.is_empty()).then(|| format!("ignored: {}: host keys are always checked", names.join(", ")));
    (problems, warning)
}

/// Static check of the route to a host. Variables that cannot be rendered yet are checked during the run. `unchecked` gets the names of settings
/// that ask to trust any host key.
pub(super) fn on_paper(scope: &HostScope<'_>, unchecked: &mut BTreeSet<String>) -> Option<Problem> {
    for name in scope.names_that(is_of_connection) {
        if let Some(Variable::Source(node)) = scope.get(&name)
            && let Some(problem) = scope.run.templates.unreadable(&node)
        {
            return Some(problem);
        }
    }
    let vars = rendered_variables(scope).filter_map(|(name, value)| Some((name, value.ok()?))).collect();
    unchecked.extend(connection::unchecked(scope.host, &vars));
    let fault = connection::from_vars(scope.host, &vars).err()?;
    let place = match scope.get(&fault.key) {
        Some(Variable::Source(node)) => {
            let item = fault.item.and_then(|item| node.as_sequence()?.get(item));
            item.map_or_else(|| node.place.clone(), |item| item.place.clone())
        }
        _ => Place::new(&Source::new("<inventory>", scope.host), 0, scope.host.len()),
    };
    let problem = Problem::new(&place, fault.to_string());
    Some(match fault.help {
        Some(help) => problem.help(help),
        None => problem,
    })
}
