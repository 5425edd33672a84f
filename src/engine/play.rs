//! Runs one play: its hosts, in batches, each through the whole play.

use serde_json::Value;

use crate::events::{Fault, Kind};
use crate::playbook::Play;

use super::batch::Batch;
use super::broken_first::connects_first;
use super::execute::Engine;
use super::fleet::PlayFleet;
use super::halt::{Break, Halt, input};
use super::members::Asker;
use super::outcome::worst;
use super::round::Turn;
use super::run::Planned;

impl Engine<'_> {
    /// Runs the play, and returns whether the next play is to run.
    async fn play(&self, play: &Play, planned: &Planned) -> Result<bool, Halt> {
        let name = planned.name.clone();
        if let Some(reason) = planned.skipped.clone() {
            self.emit(Kind::PlaySkipped { name, reason })?;
            return Ok(true);
        }
        let well: Vec<String> = self.progress(|progress| {
            let lost = |host: &String| progress.failed.contains_key(host) || progress.unreachable.contains_key(host);
            planned.hosts.iter().filter(|host| !lost(host)).cloned().collect()
        });
        if well.is_empty() {
            let reason = "all of its hosts failed or became unreachable earlier".to_owned();
            self.emit(Kind::PlaySkipped { name, reason })?;
            return Ok(true);
        }
        if let Some(rolling) = &play.rolling {
            return self.roll(play, planned, rolling, well).await;
        }
        self.emit(Kind::PlayStarted { name, hosts: well })?;
        let batches = self.batches(play, planned)?;
        let count = batches.len();
        let (mut left, may_search) = (planned.hosts.clone(), count > 1 && connects_first(play));
        self.members.forget_broken();
        for (index, size) in batches.iter().map(Vec::len).enumerate() {
            if may_search {
                Batch::new(self, play, planned, None, planned.hosts.clone()).put_broken_first(&mut left, size).await;
            }
            let hosts: Vec<String> = left.drain(..size).collect();
            if count > 1 {
                self.emit(Kind::BatchStarted { hosts: hosts.clone() })?;
            }
            if !self.batch(play, planned, None, hosts.clone()).await? {
                return if index + 1 < count { Err(self.all_failed(&hosts)) } else { Ok(false) };
            }
            if self.progress(|progress| progress.play_ended) {
                self.progress(|progress| progress.play_ended = false);
                break;
            }
        }
        Ok(true)
    }

    /// Runs a play while the gates on its hosts are attended to. Returns whether the next play is to run.
    pub(super) async fn watched_play(&self, play: &Play, planned: &Planned) -> Result<bool, Halt> {
        let batch = Batch::new(self, play, planned, None, planned.hosts.clone());
        let (lists, chain) = (batch.lists(), [&play.directives]);
        let run = Box::pin(self.play(play, planned));
        match Asker::of(PlayFleet::of(&batch, &lists, &chain)) {
            Some(asker) => Box::pin(asker.watch(play.rolling.is_some(), run)).await,
            None => run.await,
        }
    }

    /// Takes one batch through the play. Returns `false` if all its hosts failed, so that nothing more may run.
    pub(super) async fn batch(
        &self,
        play: &Play,
        planned: &Planned,
        turn: Option<&Turn<'_>>,
        slots: Vec<String>,
    ) -> Result<bool, Halt> {
        let size = slots.len();
        let mut batch = Batch::new(self, play, planned, turn, slots);
        match batch.perform().await {
            Ok(()) | Err(Break::Batch) => {}
            Err(Break::Play) => self.progress(|progress| progress.play_ended = true),
            Err(Break::Run(halt)) => return Err(halt),
        }
        Ok(batch.fell.len() < size)
    }

    /// Splits the play's hosts into the batches that `serial` asks for.
    fn batches(&self, play: &Play, planned: &Planned) -> Result<Vec<Vec<String>>, Halt> {
        let Some(node) = &play.serial else { return Ok(vec![planned.hosts.clone()]) };
        let batch = Batch::new(self, play, planned, None, Vec::new());
        let lists = batch.lists();
        let value = self.run.templates.value(node, &batch.keyword_scope(&lists));
        let value = value.map_err(|problem| input(problem.to_string()))?;
        let sizes = sizes(&value, planned.hosts.len())
            .ok_or_else(|| input(format!("{}: `serial` must be a number or a percentage, not {value}", node.place)))?;
        Ok(cut(&planned.hosts, &sizes))
    }

    /// Returns the reason to end the run after a whole batch, or a host, has failed.
    pub(super) fn all_failed(&self, hosts: &[String]) -> Halt {
        let fault = self.progress(|progress| {
            let of = |host: &String| progress.failed.get(host).or(progress.unreachable.get(host)).copied();
            worst(&hosts.iter().filter_map(of).collect::<Vec<_>>()).unwrap_or(Fault::Failed)
        });
        // With `any_errors_fatal`, some hosts of a batch can end the whole batch.
        let own = self.progress(|progress| {
            let fell = |host: &&String| progress.failed.contains_key(*host) || progress.unreachable.contains_key(*host);
            let own = |host: &&String| fell(host) && !progress.with_others.contains(*host);
            hosts.iter().filter(own).map(String::as_str).collect::<Vec<_>>().join(", ")
        });
        let who = if own.is_empty() { hosts.join(", ") } else { own };
        let (what, next) = match fault {
            Fault::Unreachable => ("unreachable", "fix the connection or login, then run again"),
            Fault::HostKey => ("presented an unknown host key", "find out why before anything else, then run again"),
            _ => ("failed", "fix the cause, then run again; every step is re-checked"),
        };
        let others = self.progress(|progress| {
            let fell = |host: &String| progress.failed.contains_key(host) || progress.unreachable.contains_key(host);
            let all = self.run.plays.iter().flat_map(|play| &play.hosts);
            all.into_iter().any(|host| !fell(host) || progress.with_others.contains(host))
        });
        let reason =
            format!("{who} {what}, so {}", if others { "no other host is touched" } else { "the run ends here" });
        let advice = self.progress(|progress| progress.advice.clone());
        // Different hosts may need different steps; each was shown where its task failed.
        let next = if advice.len() == 1 { advice.into_iter().collect() } else { next.to_owned() };
        Halt { fault, reason, next }
    }
}

/// Returns the sizes of the batches; 0 stands for all remaining hosts. `None` if a size is not a number.
fn sizes(serial: &Value, hosts: usize) -> Option<Vec<usize>> {
    match serial {
        Value::Array(list) => list.iter().map(|one| size(one, hosts)).collect(),
        one => Some(vec![size(one, hosts)?]),
    }
}

/// Reads a number, or a percentage of all hosts of the play, rounded down but at least one (`playbook_executor.py`).
fn size(value: &Value, hosts: usize) -> Option<usize> {
    let text = value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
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
