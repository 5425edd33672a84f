//! Whether settings with which a host cannot be reached stop the whole run.

use crate::engine::run::reach::resolve;
use crate::modules::row::RunsOn;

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
    let failing = before.scopes().filter(|scope| resolve(scope, &[&before.play.directives]).is_err()).count();
    let mut sites = rule.sites.all.iter().filter(|site| site.play == index);
    if failing == 0 || failing < before.planned.hosts.len() {
        return failing > 0 && sites.any(|site| site.is_strict);
    }
    let connects = |site: &Site<'_>| site.row().is_some_and(|row| row.place == RunsOn::Host) && !site.has_own_route();
    before.play.gathering.task.is_some()
        || sites.any(|site| site.is_strict || (connects(site) && rule.stops_the_run(site, Fault::OF_TASK)))
}
