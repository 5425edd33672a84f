//! The recap: what became of each host's tasks, counted as Ansible counts.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use super::State;
use crate::events::{Cause, Fault, Status, cause_in, reason};

/// The counters of one host in the recap, counted as Ansible counts.
///
/// Source: ansible-core's strategy base class, read 2026-11-24: one per task and never per item; an ignored failure also counts as `ok` (and
/// as `changed`, if it changed anything); a failed task never adds to `changed`; a rescued failure does not count as `failed`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counters {
    /// Tasks that succeeded, including those that changed something and ignored failures.
    pub ok: u32,
    /// Tasks that changed something.
    pub changed: u32,
    /// Tasks that could not reach the host.
    pub unreachable: u32,
    /// Tasks that failed and were neither ignored nor rescued.
    pub failed: u32,
    /// Tasks that were skipped.
    pub skipped: u32,
    /// Failures that a block rescued.
    pub rescued: u32,
    /// Failures that were ignored because of `ignore_errors` or `ignore_unreachable`.
    pub ignored: u32,
}

impl std::ops::AddAssign for Counters {
    fn add_assign(&mut self, more: Self) {
        self.ok += more.ok;
        self.changed += more.changed;
        self.unreachable += more.unreachable;
        self.failed += more.failed;
        self.skipped += more.skipped;
        self.rescued += more.rescued;
        self.ignored += more.ignored;
    }
}

/// A task that failed on a host, or could not reach it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TaskFailure {
    /// The task's name.
    pub task: String,
    /// The task's place: `path:line:col`; empty if the journal does not contain it.
    pub place: String,
    /// The first line of the message; with `no_log`, that the result is hidden.
    pub why: Option<String>,
    /// The facts of `why`: the host that it names, and what happened.
    pub cause: Option<Cause>,
}

impl TaskFailure {
    pub(super) fn of(host: &str, task: &str, place: &str, result: &Map<String, Value>, cause: Option<&Cause>) -> Self {
        let why = reason(result).or_else(|| result.get("censored")?.as_str().map(Into::into));
        // The reason of a loop or a command is not the task's own message, which the event's cause describes.
        let cause = cause.filter(|_| why.as_deref() == result.get("msg").and_then(Value::as_str));
        let why = why.and_then(|msg| Some(msg.lines().next()?.to_owned()));
        let cause = why.as_deref().map(|why| cause.map_or_else(|| cause_in(why, host), Cause::summary));
        Self { task: task.to_owned(), place: place.to_owned(), why, cause }
    }
}

impl State {
    /// Adds the counters of each host to those of earlier runs.
    pub fn add_counters_to(&self, earlier: &mut BTreeMap<String, Counters>) {
        for (host, counters) in &self.recap {
            *earlier.entry(host.clone()).or_default() += *counters;
        }
    }

    /// Returns why a host failed last.
    #[must_use]
    pub fn why_failed(&self, host: &str) -> Option<&str> {
        self.last_failure(host)?.why.as_deref()
    }

    /// Returns the task that failed last on a host.
    #[must_use]
    pub fn last_failure(&self, host: &str) -> Option<&TaskFailure> {
        self.failures.get(host)
    }

    pub(super) fn task_ended(
        &mut self,
        host: &str,
        status: Status,
        changed: bool,
        fault: Option<Fault>,
        result: &Map<String, Value>,
    ) {
        self.open_acts.remove(host);
        let line = self.recap.entry(host.to_owned()).or_default();
        match status {
            Status::Ok => {
                line.ok += included(result).max(1);
                line.changed += u32::from(changed);
            }
            Status::Ignored => {
                line.ok += 1;
                line.changed += u32::from(changed);
                line.ignored += 1;
            }
            Status::Skipped => line.skipped += 1,
            // The operator stopped the run: nothing is wrong with the host, and its changes so far remain.
            Status::Failed if fault == Some(Fault::Stopped) => line.changed += u32::from(changed),
            Status::Failed => line.failed += 1,
            Status::Unreachable => line.unreachable += 1,
        }
        let counts = match status {
            Status::Failed => fault.or(Some(Fault::Failed)),
            Status::Unreachable => fault.or(Some(Fault::Unreachable)),
            Status::Ok | Status::Skipped | Status::Ignored => None,
        };
        if let Some(fault) = counts {
            self.faults.entry(host.to_owned()).or_default().push(fault);
        }
    }

    pub(super) fn rescued(&mut self, host: &str) {
        let line = self.recap.entry(host.to_owned()).or_default();
        line.rescued += 1;
        line.failed = line.failed.saturating_sub(1);
        if let Some(faults) = self.faults.get_mut(host) {
            faults.pop();
        }
    }
}

/// Returns how many files or roles a looped include has included: each counts as a task.
fn included(result: &Map<String, Value>) -> u32 {
    let items = result.get("results").and_then(Value::as_array).into_iter().flatten();
    u32::try_from(items.filter(|item| item.get("include").is_some()).count()).unwrap_or(u32::MAX)
}
