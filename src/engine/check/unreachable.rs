//! Whether settings with which a host cannot be reached stop the whole run.

use crate::engine::run::nodes::innermost;
use crate::engine::run::reach::{Resolved, become_method, resolve};
use crate::inventory::NodeValue;
use crate::modules::row::RunsOn;
use crate::playbook::Directives;

use super::before_play::BeforePlay;
use super::problems::Weight;
use super::rule::{Fault, Rule};
use super::sites::Site;

/// Returns the weight of faults in the routes to hosts. They refuse the run if some task surely needs all hosts of its play, and reaches none.
pub(super) fn weight(rule: &Rule<'_>) -> Weight {
    let counts =
        rule.run.options.strict || rule.plays.iter().enumerate().any(|(index, before)| stops(rule, index, before));
    if counts { Weight::Refusal } else { Weight::Caution }
}

fn stops(rule: &Rule<'_>, index: usize, before: &BeforePlay<'_>) -> bool {
    let sites = || rule.sites.all.iter().filter(|site| site.play == index);
    let routes: Vec<_> = before.scopes().map(|scope| resolve(&scope, &[&before.play.directives])).collect();
    // The guard becomes root, whatever the task says.
    let is_wrong = |route: &Result<Resolved, _>, chain: &[&Directives]| {
        route.as_ref().map_or(true, |route| route.become_fault.is_some() || lacks_method(route, chain))
    };
    if !routes.iter().any(|route| is_wrong(route, &[&before.play.directives])) {
        return false;
    }
    let fails_everywhere = |chain: &[&Directives]| {
        let keyword = innermost(chain, |directives| directives.r#become.as_ref());
        let becomes = keyword.map_or(rule.run.options.r#become, |node| matches!(node.value, NodeValue::Bool(true)));
        let is_used = |route: &Resolved| route.vars.escalation.enabled.unwrap_or(becomes);
        routes.iter().all(|route| is_wrong(route, chain) && route.as_ref().map_or(true, is_used))
    };
    let connects = |site: &Site<'_>| site.row().is_some_and(|row| row.place == RunsOn::Host) && !site.has_own_route();
    let stops = |site| connects(site) && fails_everywhere(&site.chain) && rule.stops_the_run(site, Fault::OF_TASK);
    (before.play.gathering.task.is_some() && fails_everywhere(&[&before.play.directives]))
        || sites().any(|site| site.is_strict || stops(site))
}

/// Whether a host would become another user by a method that quorate does not have.
fn lacks_method(route: &Resolved, chain: &[&Directives]) -> bool {
    let keyword = innermost(chain, |directives| directives.become_method.as_ref()).and_then(|node| node.as_str());
    let name = route.vars.escalation.method.as_deref().or(keyword);
    name.is_some_and(|name| !name.contains("{{") && become_method(name).is_err())
}
