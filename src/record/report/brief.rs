//! The reason for a failure in a few lines, for standard error when standard output goes to a file or nowhere.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use super::hosts::{named, together};
use super::value::lines;
use super::{advice, escaped_line};
use crate::events::{Counters, Event, Sink, SinkError, State, TaskFailure};

/// The number of reasons that are shown, each with its hosts.
const REASONS: usize = 3;

/// Follows a run and summarizes its end.
#[derive(Clone, Default)]
pub struct Brief(Arc<Mutex<State>>);

impl Brief {
    /// Returns the hosts that failed or were unreachable, sorted.
    #[must_use]
    pub fn failed(&self) -> Vec<String> {
        failed(&self.0.lock()).cloned().collect()
    }

    /// Adds the counters of each host to those of earlier runs.
    pub fn add_counters_to(&self, earlier: &mut BTreeMap<String, Counters>) {
        self.0.lock().add_counters_to(earlier);
    }

    /// Returns what went wrong; `None` if nothing did.
    #[must_use]
    pub fn text(&self) -> Option<String> {
        let state = self.0.lock();
        let code = state.exit_code();
        if code == 0 {
            return None;
        }
        let meaning =
            state.worst().filter(|fault| fault.exit_code() == code).map(|fault| format!(": {}", fault.meaning()));
        let mut text = format!("{}: exit {code}{}", escaped_line(&state.playbook), meaning.unwrap_or_default());
        let failed: Vec<&str> = failed(&state).map(String::as_str).collect();
        if !failed.is_empty() {
            text.push_str(&format!("\n  failed: {}", escaped_line(&failed.join(", "))));
        }
        let halted = state.halt.as_ref().map(|halt| halt.reason.as_str()).unwrap_or_default();
        let reasons = failures(&state, halted);
        let reasons = together(reasons.iter().map(|(host, why)| (host.as_str(), why.as_str())));
        for (why, hosts) in reasons.iter().take(REASONS) {
            text.push_str(&format!("\n  {}: {why}", named(hosts, false)));
        }
        if let Some(halt) = &state.halt {
            text.push_str(&format!("\n  {}\n  next: {}", lines(&halt.reason), advice::after_halt(&state, halt)));
        } else if advice::is_resumable(&state) {
            text.push_str(&format!("\n  next: {}", advice::unfinished(&state)));
        }
        if let Some(run) = &state.run {
            text.push_str(&format!("\n  full output: quorate report {}", escaped_line(run)));
        }
        Some(text)
    }
}

/// Returns the hosts that failed or were unreachable, sorted.
fn failed(state: &State) -> impl Iterator<Item = &String> {
    state.recap.iter().filter(|(_, line)| line.failed > 0 || line.unreachable > 0).map(|(host, _)| host)
}

/// Returns why each host failed that did, without reasons that `halted` contains.
pub(super) fn failures(state: &State, halted: &str) -> Vec<(String, String)> {
    failed(state).filter_map(|host| Some((host.clone(), of_failure(host, state.last_failure(host)?, halted)))).collect()
}

/// Describes a task that failed on a host: its name, its place, and the reason unless `halted` contains it.
fn of_failure(host: &str, failure: &TaskFailure, halted: &str) -> String {
    let mut text = format!("task `{}`", escaped_line(&failure.task));
    if !failure.place.is_empty() {
        text.push_str(&format!(" ({})", escaped_line(&failure.place)));
    }
    if let Some(cause) = failure.cause.clone().filter(|cause| !halted.contains(&cause.to_string())) {
        text.push_str(&format!(": {}", escaped_line(&cause.without_host(host).to_string())));
    }
    text
}

impl Sink for Brief {
    fn name(&self) -> &'static str {
        "summary"
    }

    fn write(&mut self, event: &Event) -> Result<(), SinkError> {
        self.0.lock().fold(event);
        Ok(())
    }
}
