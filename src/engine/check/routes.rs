//! The routes to a run's hosts, as far as they are known before the run, and what is wrong with them.

use std::collections::HashSet;

use crate::engine::run::prepared::Run;
use crate::engine::run::reach::{become_method, is_local, is_of_connection, rendered_variables, resolve};
use crate::engine::run::scope::HostScope;
use crate::inventory::{Node, Place, Problem, Source, connection};
use crate::modules::arguments::boolean;
use crate::playbook::{Directives, Scope as _, Variable};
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

/// Finds problems with the connections to hosts; a problem that hosts share is reported once.
pub(crate) fn problems(plays: &[BeforePlay<'_>]) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut places = HashSet::new();
    for before in plays {
        for scope in before.scopes() {
            let problem = on_paper(&scope).or_else(|| unsupported(&scope, &before.play.directives));
            problems.extend(problem.filter(|problem| places.insert(problem.place.to_string())));
        }
    }
    problems
}

/// Finds a connection, or a method of `become`, that quorate does not have and that a whole play uses on a host.
fn unsupported(scope: &HostScope<'_>, play: &Directives) -> Option<Problem> {
    let source = |name: &str, keyword: &Option<Node>| match scope.get(name) {
        Some(Variable::Source(node)) => Some(Node::clone(&node)),
        Some(_) => None,
        None => keyword.clone(),
    };
    let refusal = |node: Node, check: fn(&str) -> Option<String>| {
        let why = check(scope.render(&node).ok()?.as_str()?)?;
        Some(Problem::new(&node.place, why))
    };
    let connection = source("ansible_connection", &play.connection);
    if let Some(problem) = connection.and_then(|node| refusal(node, |name| is_local(name).err())) {
        return Some(problem);
    }
    let becomes = match source("ansible_become", &play.r#become) {
        Some(node) => boolean(&scope.render(&node).ok()?)?,
        None => scope.run.options.r#become,
    };
    let method = source("ansible_become_method", &play.become_method).filter(|_| becomes)?;
    refusal(method, |name| become_method(name).err())
}

/// Checks the variables for the route to a host. Those that cannot be rendered yet are checked during the run.
fn on_paper(scope: &HostScope<'_>) -> Option<Problem> {
    for name in scope.names_that(is_of_connection) {
        if let Some(Variable::Source(node)) = scope.get(&name)
            && let Some(problem) = scope.run.templates.unreadable(&node)
        {
            return Some(problem);
        }
    }
    let vars =
        rendered_variables(scope, &is_of_connection).filter_map(|(name, value)| Some((name, value.ok()?))).collect();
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
