//! Runs a play without `rolling:`: its hosts in the batches of `serial`, each through the whole play.

use serde_json::Value;

use crate::engine::cluster::broken_first::{connects_first, put_broken_first};
use crate::engine::cluster::fleet::PlayHosts;
use crate::engine::live::context::Engine;
use crate::engine::run::halt::{Halt, input};
use crate::engine::run::nodes::as_text;
use crate::engine::run::prepared::Planned;
use crate::events::Kind;
use crate::playbook::Play;

use super::batch::{Batch, BatchEnd};

/// Runs the play, and returns whether the next play is to run.
pub(super) async fn run_batches(engine: &Engine<'_>, play: &Play, planned: &Planned) -> Result<bool, Halt> {
    let batches = batches(engine, play, planned)?;
    let count = batches.len();
    let may_search = count > 1 && connects_first(play);
    let mut left = planned.hosts.clone();
    engine.members.forget_broken();
    for (index, size) in batches.iter().map(Vec::len).enumerate() {
        if may_search {
            put_broken_first(&PlayHosts::of(engine, play, planned), &mut left, size).await;
        }
        let hosts: Vec<String> = left.drain(..size).collect();
        if count > 1 {
            engine.emit(Kind::BatchStarted { hosts: hosts.clone() })?;
        }
        match Batch::new(engine, play, planned, None, hosts.clone()).run().await? {
            BatchEnd::Done => {}
            BatchEnd::PlayEnded => break,
            BatchEnd::AllLost if index + 1 < count => return Err(engine.all_failed(&hosts)),
            BatchEnd::AllLost => return Ok(false),
        }
    }
    Ok(true)
}

/// Splits the play's hosts into the batches that `serial` asks for.
fn batches(engine: &Engine<'_>, play: &Play, planned: &Planned) -> Result<Vec<Vec<String>>, Halt> {
    let Some(node) = &play.serial else { return Ok(vec![planned.hosts.clone()]) };
    let value = PlayHosts::with_batch(engine, play, planned, &[]).keyword(node);
    let value = value.map_err(|problem| input(problem.to_string()))?;
    let Some(sizes) = sizes(&value, planned.hosts.len()) else {
        return Err(input(format!("{}: `serial` must be a number or a percentage, not {value}", node.place)));
    };
    Ok(cut(&planned.hosts, &sizes))
}

/// Returns the sizes of the batches; 0 means all remaining hosts. `None` if a size is not a number.
fn sizes(serial: &Value, hosts: usize) -> Option<Vec<usize>> {
    match serial {
        // `omit`.
        Value::Null => Some(Vec::new()),
        Value::Array(list) => list.iter().map(|one| size(one, hosts)).collect(),
        one => Some(vec![size(one, hosts)?]),
    }
}

/// Reads a number, or a percentage of all hosts of the play, rounded down but at least one (`playbook_executor.py`).
fn size(value: &Value, hosts: usize) -> Option<usize> {
    let text = as_text(value);
    let text = text.trim();
    if let Some(percent) = text.strip_suffix('%') {
        let percent: f64 = percent.trim().parse().ok()?;
        let share = percent.max(0.0) / 100.0 * f64::from(u32::try_from(hosts).ok()?);
        return Some(format!("{:.0}", share.floor()).parse::<usize>().ok()?.max(1));
    }
    let number: f64 = text.parse().ok()?;
    Some(if number < 1.0 { 0 } else { format!("{:.0}", number.floor()).parse().ok()? })
}

/// Splits the hosts into batches; the last size is repeated.
fn cut(hosts: &[String], sizes: &[usize]) -> Vec<Vec<String>> {
    let mut batches = Vec::new();
    let mut left = hosts;
    let mut at = 0;
    while !left.is_empty() {
        let size = sizes.get(at).or(sizes.last()).copied().unwrap_or(0);
        at += 1;
        let size = if size == 0 { left.len() } else { size.min(left.len()) };
        let (batch, rest) = left.split_at(size);
        batches.push(batch.to_vec());
        left = rest;
    }
    batches
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn cut_six(serial: &Value) -> Vec<usize> {
        let hosts: Vec<String> = (1..=6).map(|n| format!("h{n}")).collect();
        cut(&hosts, &sizes(serial, 6).unwrap()).iter().map(Vec::len).collect()
    }

    #[test]
    fn serial_is_cut_as_ansible_cuts_it() {
        assert_eq!(cut_six(&json!(4)), [4, 2]);
        assert_eq!(cut_six(&json!("30%")), [1, 1, 1, 1, 1, 1]);
        assert_eq!(cut_six(&json!("1%")), [1, 1, 1, 1, 1, 1]);
        assert_eq!(cut_six(&json!(["100%"])), [6]);
        assert_eq!(cut_six(&json!("150%")), [6]);
        assert_eq!(cut_six(&json!(0)), [6]);
        assert_eq!(cut_six(&json!(-1)), [6]);
        assert_eq!(cut_six(&json!(2.5)), [2, 2, 2]);
        assert_eq!(cut_six(&json!([1, "50%", 2])), [1, 3, 2]);
        assert_eq!(sizes(&json!("abc"), 6), None);
    }
}
