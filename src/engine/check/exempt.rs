//! Tasks with `check_mode: false`, which are exempt from a check run.

use crate::engine::run::nodes::innermost;
use crate::engine::run::options::Options;
use crate::inventory::NodeValue;
use crate::modules::row::RunsOn;
use crate::modules::{CheckMode, Row};
use crate::playbook::Task;

use super::rule::Rule;

/// Returns a warning for each such task that works on hosts, if this is a check run.
pub(super) fn named(rule: &Rule<'_>) -> Vec<String> {
    let options = &rule.run.options;
    let sites = rule.sites.all.iter().filter(|_| options.check).filter(|site| {
        let tags: Vec<&String> = site.chain.iter().flat_map(|directives| &directives.tags).collect();
        let has_hosts = rule.plays.get(site.play).is_some_and(|before| !before.planned.hosts.is_empty());
        has_hosts && options.tags.select(&tags)
    });
    let warnings = sites.filter_map(|site| {
        let node = innermost(&site.chain, |directives| directives.check_mode.as_ref())?;
        let row = site.row().filter(|row| matters(row) && !matches!(node.value, NodeValue::Bool(true)))?;
        Some(match node.value {
            NodeValue::String(..) if is_run(row, options) => {
                format!(
                    "{}: this task runs for real, although this is a check run, if its `check_mode` is false",
                    site.task.place
                )
            }
            _ => warning(site.task, row, options),
        })
    });
    let mut all: Vec<String> = Vec::new();
    for warning in warnings {
        all.extend((!all.contains(&warning)).then_some(warning));
    }
    all
}

/// Whether a check run makes a difference to what the module does on a host.
pub(crate) fn matters(row: &Row) -> bool {
    row.place == RunsOn::Host && row.check != CheckMode::Runs
}

/// Whether a check run lets the module change hosts if its task asks for that.
pub(crate) fn is_run(row: &Row, options: &Options) -> bool {
    options.command != "plan" && !row.works_on_a_quorum_system()
}

/// Says what a check run does with such a task.
pub(crate) fn warning(task: &Task, row: &Row, options: &Options) -> String {
    let (place, name) = (&task.place, task.name.as_ref().and_then(|name| name.as_str()).unwrap_or(&task.module));
    if is_run(row, options) {
        return format!("{place}: `{name}` has `check_mode: false`, so it runs for real, although this is a check run");
    }
    let why = if row.works_on_a_quorum_system() {
        "a check run never changes a cluster"
    } else {
        "a plan changes nothing, so steps that use its result may differ from a run"
    };
    format!("{place}: `check_mode: false` has no effect on `{name}`: {why}")
}
