//! The rounds of a rolling play: how many times it goes over its hosts, and with which items.

use serde_json::Value;

use crate::engine::check::rounds::no_list;
use crate::engine::cluster::fleet::PlayHosts;
use crate::engine::live::context::Engine;
use crate::engine::run::halt::{Halt, input};
use crate::engine::run::prepared::Planned;
use crate::engine::run::round::Round;
use crate::playbook::{Play, Rolling};

/// The value of `rounds:` when its play starts.
pub(crate) enum Rounds {
    /// The rounds, in order; at least one.
    Known(Vec<Round>),
    /// There are no rounds, for this reason.
    Skipped(String),
}

/// Returns the rounds of the play. They may depend on a fact that an earlier play found, so they are rendered with the variables of the play's
/// first host. All its hosts are healthy by now.
pub(super) fn rounds_of(
    engine: &Engine<'_>,
    play: &Play,
    planned: &Planned,
    rolling: &Rolling,
) -> Result<Rounds, Halt> {
    let Some(node) = &rolling.rounds else {
        return Ok(Rounds::Known(vec![Round { number: 1, of: 1, item: None }]));
    };
    let play_hosts = PlayHosts::of(engine, play, planned);
    let scope = play_hosts.first_scope();
    let list = match engine.run.templates.value(node, &scope) {
        Ok(Value::Array(items)) => Ok(items),
        Ok(other) => Err(format!("{}: {}", node.place, no_list(&other))),
        Err(problem) => Err(problem.to_string()),
    };
    let items = match list {
        Ok(items) => items,
        // In a check run, the result of a skipped task is missing or empty. Rounds that depend on no task were checked before the run.
        Err(why) if engine.run.options.check => {
            let reason = format!("its rounds are not known in a check run, which skips tasks: {why}");
            return Ok(Rounds::Skipped(reason));
        }
        Err(why) => return Err(input(why)),
    };
    if items.is_empty() {
        return Ok(Rounds::Skipped(format!("{}: `rounds` is an empty list", node.place)));
    }
    let of = items.len() as u64;

    Ok(Rounds::Known((1..).zip(items).map(|(number, item)| Round { number, of, item: Some(item) }).collect()))
}
