//! The tasks of a run, play by play. Hosts with the same result are shown together.

use serde::Serialize;

use crate::events::{Diff, Event, Kind, Status};
use crate::report::style::Style;
use crate::report::value::{line, of_item, of_result};
use crate::report::{diff, escaped_line};

/// Number of hosts that are named; more are counted.
const NAMED: usize = 12;

/// A play.
#[derive(Serialize)]
pub(super) struct Part {
    name: String,
    /// Why it was skipped, if it was.
    skipped: Option<String>,
    tasks: Vec<Task>,
    /// Whether its hosts take turns. Each task is then shown once, with the results of all turns.
    #[serde(skip)]
    has_turns: bool,
}

#[derive(Serialize)]
struct Task {
    name: String,
    is_handler: bool,
    place: String,
    /// The worst result: `failed`, `changed`, `ok` or `skipped`.
    state: &'static str,
    /// The number of hosts with each result: `2 changed, 1 ok`.
    summary: String,
    /// Results with something to show.
    results: Vec<Result>,
    #[serde(skip)]
    counts: [usize; 5],
}

impl Part {
    fn new(name: &str, skipped: Option<&str>) -> Self {
        Self { name: line(name), skipped: skipped.map(line), tasks: Vec::new(), has_turns: false }
    }

    /// Returns the position of a task that starts now.
    fn begin(&mut self, new: Task) -> usize {
        let same = |known: &Task| known.place == new.place && known.name == new.name;
        let known = self.tasks.iter().position(same).filter(|_| self.has_turns);
        known.unwrap_or_else(|| {
            self.tasks.push(new);
            self.tasks.len() - 1
        })
    }
}

#[derive(Serialize, PartialEq)]
struct Result {
    hosts: String,
    is_failure: bool,
    text: String,
    diffs: Vec<Vec<Line>>,
    #[serde(skip)]
    names: Vec<String>,
}

/// A line of a diff.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Line {
    /// `new`, `old`, `place`, `file` or nothing.
    kind: &'static str,
    text: String,
}

/// What is counted, in the order of the summary.
const WORDS: [&str; 5] = ["failed", "unreachable", "changed", "ok", "skipped"];

/// Returns the plays with their tasks.
pub(super) fn of(events: &[Event]) -> Vec<Part> {
    let mut parts: Vec<Part> = Vec::new();
    // Failed items of the loop that a task runs, which come before the task's end.
    let mut items: Vec<(String, String)> = Vec::new();
    // The position of the running task in its play.
    let mut now = 0;
    for event in events {
        match &event.kind {
            Kind::PlayStarted { name, .. } => {
                parts.push(Part::new(name, None));
            }
            Kind::BatchStarted { .. } => {
                parts.iter_mut().next_back().into_iter().for_each(|part| part.has_turns = true)
            }
            Kind::PlaySkipped { name, reason } => {
                parts.push(Part::new(name, Some(reason)));
            }
            Kind::TaskStarted { name, place, handler, .. } | Kind::TaskGoesOn { name, place, handler, .. } => {
                now = parts.last_mut().map_or(0, |part| part.begin(Task::new(name, place, *handler)));
            }
            Kind::ItemEnded { host, item, status: Status::Failed, result, .. } => {
                items.push((host.clone(), format!("item {}\n{}", of_item(item), of_result(result, false))));
            }
            Kind::TaskEnded { host, status, changed, result, diff, .. } => {
                let of_items: String = items.extract_if(.., |(of, _)| of == host).map(|(_, text)| text).collect();
                let Some(task) = parts.last_mut().and_then(|part| part.tasks.get_mut(now)) else { continue };
                let is_failure = matches!(status, Status::Failed | Status::Unreachable | Status::Ignored);
                let text = if is_failure { of_items + &of_result(result, false) } else { String::new() };
                task.ended(host, *status, *changed, is_failure, text, diff);
            }
            _ => {}
        }
    }
    for task in parts.iter_mut().flat_map(|part| &mut part.tasks) {
        task.sum_up();
    }
    // A turn of a rolling play may start tasks that end on no host.
    parts.iter_mut().for_each(|part| part.tasks.retain(|task| task.counts.iter().sum::<usize>() > 0));
    parts
}

impl Task {
    fn new(name: &str, place: &str, is_handler: bool) -> Self {
        let (name, place) = (line(name), escaped_line(place));
        Self { name, is_handler, place, state: "ok", summary: String::new(), results: Vec::new(), counts: [0; 5] }
    }

    fn ended(&mut self, host: &str, status: Status, changed: bool, is_failure: bool, text: String, diffs: &[Diff]) {
        let word = match status {
            Status::Failed => 0,
            Status::Unreachable => 1,
            Status::Ok | Status::Ignored if changed => 2,
            Status::Ok | Status::Ignored => 3,
            Status::Skipped => 4,
        };
        if let Some(count) = self.counts.get_mut(word) {
            *count += 1;
        }
        let diffs: Vec<Vec<Line>> = diffs.iter().map(lines).collect();
        if text.is_empty() && diffs.is_empty() {
            return;
        }
        let same = |one: &&mut Result| one.is_failure == is_failure && one.text == text && one.diffs == diffs;
        match self.results.iter_mut().find(same) {
            Some(known) => known.names.push(line(host)),
            None => {
                self.results.push(Result { hosts: String::new(), is_failure, text, diffs, names: vec![line(host)] });
            }
        }
    }

    fn sum_up(&mut self) {
        let [failed, unreachable, changed, ok, _] = self.counts;
        self.state = match (failed + unreachable, changed, ok) {
            (1.., ..) => "failed",
            (_, 1.., _) => "changed",
            (_, _, 1..) => "ok",
            _ => "skipped",
        };
        let counted = self.counts.iter().zip(WORDS).filter(|(count, _)| **count > 0);
        self.summary = counted.map(|(count, word)| format!("{count} {word}")).collect::<Vec<_>>().join(", ");
        for result in &mut self.results {
            result.names.sort_unstable();
            let more = result.names.len().saturating_sub(NAMED);
            result.hosts = result.names.iter().take(NAMED).cloned().collect::<Vec<_>>().join(", ");
            if more > 0 {
                result.hosts.push_str(&format!(" and {more} more"));
            }
        }
    }
}

fn lines(one: &Diff) -> Vec<Line> {
    let text = diff::shown(one, Style::default());
    let line = |(number, text): (usize, &str)| {
        let kind = match text.chars().next() {
            _ if number < 2 => "file",
            Some('+') => "new",
            Some('-') => "old",
            Some('@') => "place",
            _ => "",
        };
        Line { kind, text: text.to_owned() }
    };
    text.lines().enumerate().map(line).collect()
}
