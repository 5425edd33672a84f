//! Tasks whose failure must stop the run before the next member is touched. A playbook may not ignore such a failure, and may not interrupt such a
//! task while it works on a member.

use crate::engine::run::nodes::innermost;
use crate::inventory::{NodeValue, Problem};
use crate::modules;
use crate::playbook::{Directives, Play, Task};

use super::problems::not_allowed;
use super::walk::each_with_directives;

const NO_TIME_LIMIT: &str = "its work on the host would continue unobserved; its own arguments limit its waits, and `timeout: 0` here \
    overrides a play's `timeout`";
const MUST_SUCCEED: &str = "its failure must stop the run before the next member is touched";

/// Static check of such tasks and handlers.
pub(super) fn on_paper(play: &Play) -> Vec<Problem> {
    let mut problems = Vec::new();
    each_with_directives(play, &mut |task, chain| problems.extend(one(task, chain)));
    problems
}

pub(crate) fn one(task: &Task, chain: &[&Directives]) -> Vec<Problem> {
    let Some(row) = modules::find(&task.module).filter(|row| row.must_succeed) else { return Vec::new() };
    let mut problems = Vec::new();
    let ignoring = [
        ("ignore_errors", innermost(chain, |d| d.ignore_errors.as_ref())),
        ("ignore_unreachable", innermost(chain, |d| d.ignore_unreachable.as_ref())),
    ];
    for (keyword, node) in ignoring {
        // A template might evaluate to true, and quorate would only find out during the run.
        if let Some(node) = node.filter(|node| !matches!(node.value, NodeValue::Bool(false))) {
            problems.push(not_allowed(task, &node.place, keyword, MUST_SUCCEED));
        }
    }
    for expression in task.failed_when.iter().flatten() {
        if matches!(expression.text.as_str(), "false" | "False") {
            problems.push(not_allowed(task, &expression.place, "failed_when: false", MUST_SUCCEED));
        }
    }
    let limit = innermost(chain, |d| d.timeout.as_ref()).filter(|node| !matches!(node.value, NodeValue::Int(0, _)));
    if let Some(node) = limit.filter(|_| row.no_time_limit) {
        problems.push(not_allowed(task, &node.place, "timeout", NO_TIME_LIMIT));
    }
    if let Some(node) = task.r#async.as_ref().filter(|node| !matches!(node.value, NodeValue::Int(0, _))) {
        problems.push(not_allowed(task, &node.place, "async", MUST_SUCCEED));
    }
    problems
}
