//! Modules that need their host's turn: where a playbook may use them, and when they may be called.

use serde_json::{Map, Value};

use crate::engine::run::nodes::innermost;
use crate::engine::run::round::Turn;
use crate::events::Fault;
use crate::inventory::{Node, NodeValue, Place, Problem};
use crate::modules::arguments::as_written;
use crate::modules::{self, Failure, NeedsTurn, Row};
use crate::playbook::{Directives, Play, Task};

use super::problems::not_allowed;
use super::walk::each_with_directives;

/// Why such a task may not repeat.
const ONCE: &str = "it acts once in its host's turn, and each turn needs the guard's permission";
/// Why such a task may not act on another host.
const ITS_OWN: &str = "it may only act on the host whose turn it is";

/// Static check of tasks and handlers that need their host's turn: the play must give them turns, and keywords must not make them act on another
/// host, more than once, or only for a while.
pub(super) fn on_paper(play: &Play) -> Vec<Problem> {
    let mut problems = Vec::new();
    each_with_directives(play, &mut |task, chain| problems.extend(one(play, task, chain, None)));
    problems
}

/// Checks one task. `by` is the task that includes it, if that happens during the run: what repeats the include would repeat the task.
pub(crate) fn one(play: &Play, task: &Task, chain: &[&Directives], by: Option<&Task>) -> Vec<Problem> {
    let Some(row) = modules::find(&task.module).filter(|row| row.needs_turn != NeedsTurn::Never) else {
        return Vec::new();
    };
    let args = as_written(task, row);
    if !row.needs_turn.with(|name| args.get(name).and_then(Node::as_str)) {
        return Vec::new();
    }
    if play.rolling.is_none() {
        return vec![without_turns(play, task, row)];
    }
    let mut problems = Vec::new();
    for (place, keyword) in inherited(chain) {
        problems.push(not_allowed(task, place, keyword, ITS_OWN));
    }
    for (place, keyword) in own(task).into_iter().chain(by.into_iter().flat_map(own)) {
        problems.push(not_allowed(task, place, keyword, ONCE));
    }
    problems
}

fn without_turns(play: &Play, task: &Task, row: &Row) -> Problem {
    let looks = match row.needs_turn {
        NeedsTurn::Unless(argument, value) => {
            format!("; with `{argument}: {value}` it changes nothing and needs no rolling play")
        }
        NeedsTurn::Never | NeedsTurn::Always => String::new(),
    };
    let help = format!(
        "it may only run in a rolling play, one host at a time: add `rolling: {{guard: {}}}` to the play{looks}",
        row.system.unwrap_or("NAME")
    );
    Problem::new(&task.module_place, format!("`{}` is not allowed in a play without `rolling:`", task.module))
        .help(help)
        .related(&play.place, "this play runs its hosts in parallel")
}

/// Returns the forbidden keywords of play, blocks and task, each once: the innermost.
fn inherited<'p>(chain: &[&'p Directives]) -> Vec<(&'p Place, &'static str)> {
    let all = [
        (innermost(chain, |d| d.delegate_to.as_ref()), "delegate_to"),
        (innermost(chain, |d| d.run_once.as_ref()), "run_once"),
    ];
    all.into_iter()
        .filter_map(|(node, keyword)| Some((&node.filter(|node| !says_nothing(node))?.place, keyword)))
        .collect()
}

/// Returns the forbidden keywords that only a task can have.
fn own(task: &Task) -> Vec<(&Place, &'static str)> {
    let name = if task.with_items { "with_items" } else { "loop" };
    let all = [
        (task.r#loop.as_ref().map(|node| &node.place), name),
        (task.until.first().map(|expression| &expression.place), "until"),
        (task.retries.as_ref().filter(|node| !says_nothing(node)).map(|node| &node.place), "retries"),
    ];
    all.into_iter().filter_map(|(place, keyword)| Some((place?, keyword))).collect()
}

/// Whether a keyword is written so that it has no effect. A template could evaluate to anything, which would only be known during the run.
fn says_nothing(node: &Node) -> bool {
    matches!(node.value, NodeValue::Null | NodeValue::Bool(false) | NodeValue::Int(0, _))
}

/// The second check, after [`on_paper`]: a module that needs its host's turn is not called without it, nor by one host for another.
pub(crate) fn hold(
    row: &Row,
    args: &Map<String, Value>,
    turn: Option<&Turn<'_>>,
    host: &str,
    on: &str,
) -> Result<(), Failure> {
    let its_turn = turn.is_some_and(|turn| turn.host == host && turn.host == on);
    if its_turn || !row.needs_turn.with(|name| args.get(name).and_then(Value::as_str)) {
        return Ok(());
    }
    let what = format!("`{}` was not called: it is not {on}'s turn in a rolling play", row.name);
    Err(Failure::on(Fault::Bug, on, what))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::engine::run::round::Round;
    use crate::modules::table::ROWS;

    fn args(phase: &str) -> Map<String, Value> {
        Map::from_iter([("phase".to_owned(), json!(phase))])
    }

    /// A module that stops or blocks a member, or acts on the whole cluster, runs only in its host's turn of a rolling play, once and on that host.
    /// In any other place, static checks refuse it.
    #[test]
    fn modules_that_need_a_turn_run_only_for_their_own_host() {
        let round = Round { number: 1, of: 1, item: None };
        let turn = Turn { round: &round, host: "h1", first: true, last: false };
        for row in ROWS.iter().filter(|row| row.needs_turn != NeedsTurn::Never) {
            let called = |turn, (host, on)| hold(row, &args("restart"), turn, host, on);
            assert!(called(Some(&turn), ("h1", "h1")).is_ok(), "{}", row.name);
            for (turn, on) in [(None, ("h1", "h1")), (Some(&turn), ("h2", "h2")), (Some(&turn), ("h1", "h2"))] {
                let failure = called(turn, on).unwrap_err();
                assert!(failure.fault == Fault::Bug && failure.msg.contains(row.name), "{}", failure.msg);
            }
        }
    }

    #[test]
    fn read_only_commands_need_no_permission() {
        let row = |name| modules::find(name).unwrap();
        assert!(hold(row("etcd_restart"), &args("check"), None, "h1", "h1").is_ok());
        assert!(hold(row("etcd_member"), &args("check"), None, "h1", "h1").is_err());
        assert!(hold(row("etcd_health"), &Map::new(), None, "h1", "h2").is_ok());
    }
}
