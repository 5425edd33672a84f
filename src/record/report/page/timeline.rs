//! The timeline: a row for each host, with its tasks and the times in which its member was down.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;

use crate::events::{Event, Kind, Standing, State, Status};
use crate::report::downtime::{self, Downtime, Known};
use crate::report::duration;
use crate::report::value::line;

/// Maximum number of hosts with a row: more do not fit on a page that people read. Hosts with a member or a failure come first.
const ROWS: usize = 200;

/// Distances between two marks of the scale, in seconds.
const STEPS: [u64; 16] = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 14400, 28800];

/// Maximum number of marks on the scale.
const MARKS: u64 = 8;

/// Times of work are drawn as one if less than this part of the run lies between them.
const GAP: f64 = 0.002;

/// All positions are in per cent of the run's duration.
#[derive(Serialize)]
pub(super) struct Timeline {
    marks: Vec<Mark>,
    rows: Vec<Row>,
    /// The number of hosts without a row.
    more: usize,
    /// Whether a member was down for a time that is known, and for one that is not.
    has_downtime: bool,
    has_restarts: bool,
}

#[derive(Serialize)]
struct Mark {
    at: f64,
    text: String,
}

#[derive(Serialize)]
struct Row {
    host: String,
    /// How long the member was down, or how the host ended.
    note: String,
    is_bad: bool,
    bars: Vec<Bar>,
}

#[derive(Serialize)]
struct Bar {
    /// `work`, `down`, `most` (the longest time that it may have been down), `lost` or `fail`.
    kind: &'static str,
    at: f64,
    width: f64,
    text: String,
}

impl Timeline {
    pub(super) fn of(events: &[Event], state: &State) -> Self {
        let whole = state.elapsed.max(Duration::from_millis(1));
        let scale = Scale(whole);
        let down = downtime::of(events);
        let work = work(events);
        let mut hosts: Vec<&String> = state.hosts.iter().filter(|host| work.contains_key(*host)).collect();
        let all = hosts.len();
        let is_plain = |host: &String| {
            let failed = matches!(state.standing(host), Standing::Failed | Standing::InDoubt);
            !failed && !down.iter().any(|one| one.host == *host)
        };
        if all > ROWS {
            hosts.sort_by_cached_key(|host| is_plain(host));
            hosts.truncate(ROWS);
        }
        let rows = hosts.into_iter().map(|host| {
            let of_host: Vec<&Downtime> = down.iter().filter(|one| one.host == *host).collect();
            let standing = state.standing(host);
            let is_bad = matches!(standing, Standing::Failed | Standing::InDoubt);
            let note = match note(&of_host) {
                Some(down) if is_bad => format!("{}; {down}", standing.words()),
                Some(down) => down,
                None if is_bad => standing.words().to_owned(),
                None => String::new(),
            };
            let mut bars = scale.bars_of_work(work.get(host).map(Vec::as_slice).unwrap_or_default());
            bars.extend(of_host.iter().map(|one| scale.bar_of_downtime(one)));
            bars.extend(failures(events, host).map(|(at, text)| scale.bar("fail", at, at, text)));
            Row { host: line(host), note, is_bad, bars }
        });
        let rows: Vec<Row> = rows.collect();
        let has = |known: Known| down.iter().any(|one| one.known == known);
        let (has_downtime, has_restarts) = (has(Known::Measured) || has(Known::NotBack), has(Known::AtMost));
        Self { marks: scale.marks(), more: all - rows.len(), rows, has_downtime, has_restarts }
    }
}

/// Returns how long a member was down, if it was.
fn note(down: &[&Downtime]) -> Option<String> {
    let of = |known: Known| down.iter().filter(move |one| one.known == known);
    let sum = |known: Known| of(known).map(|one| one.to.saturating_sub(one.from)).sum::<Duration>();
    if of(Known::NotBack).next().is_some() {
        return Some("not seen to come back".to_owned());
    }
    match (sum(Known::Measured), sum(Known::AtMost)) {
        (Duration::ZERO, Duration::ZERO) => None,
        (down, Duration::ZERO) => Some(format!("down {}", duration(down))),
        (down, most) => Some(format!("down {} at most", duration(down + most))),
    }
}

/// Returns when the hosts had tasks to run, by host, in order.
fn work(events: &[Event]) -> BTreeMap<String, Vec<(Duration, Duration)>> {
    let mut found: BTreeMap<String, Vec<(Duration, Duration)>> = BTreeMap::new();
    let mut began = Duration::ZERO;
    for event in events {
        match &event.kind {
            Kind::TaskStarted { .. } | Kind::TaskGoesOn { .. } => began = event.elapsed,
            Kind::TaskEnded { host, status, .. } => {
                let times = found.entry(host.clone()).or_default();
                if *status != Status::Skipped {
                    times.push((began, event.elapsed));
                }
            }
            _ => {}
        }
    }
    found
}

fn failures<'e>(events: &'e [Event], host: &'e str) -> impl Iterator<Item = (Duration, String)> + 'e {
    events.iter().filter_map(move |event| match &event.kind {
        Kind::TaskEnded { host: of, task, status: Status::Failed | Status::Unreachable, .. } if of == host => {
            Some((event.elapsed, format!("failed: {}", line(task))))
        }
        _ => None,
    })
}

/// Converts times to positions.
struct Scale(Duration);

impl Scale {
    fn at(&self, time: Duration) -> f64 {
        let exact = 100.0 * time.as_secs_f64() / self.0.as_secs_f64();
        (exact.clamp(0.0, 100.0) * 100.0).round() / 100.0
    }

    fn bar(&self, kind: &'static str, from: Duration, to: Duration, text: String) -> Bar {
        let at = self.at(from);
        Bar { kind, at, width: ((self.at(to) - at) * 100.0).round() / 100.0, text }
    }

    fn bars_of_work(&self, times: &[(Duration, Duration)]) -> Vec<Bar> {
        let gap = self.0.mul_f64(GAP);
        let mut joined: Vec<(Duration, Duration)> = Vec::new();
        for (from, to) in times {
            match joined.last_mut() {
                Some(last) if *from <= last.1 + gap => last.1 = last.1.max(*to),
                _ => joined.push((*from, *to)),
            }
        }
        joined.into_iter().map(|(from, to)| self.bar("work", from, to, String::new())).collect()
    }

    fn bar_of_downtime(&self, down: &Downtime) -> Bar {
        let took = duration(down.to.saturating_sub(down.from));
        let (kind, text) = match down.known {
            Known::Measured => ("down", format!("down for {took}")),
            Known::AtMost => ("most", format!("restarted by a task: down for {took} at most")),
            Known::NotBack => ("lost", "not seen to come back".to_owned()),
        };
        self.bar(kind, down.from, down.to, text)
    }

    fn marks(&self) -> Vec<Mark> {
        let seconds = self.0.as_secs();
        let step = STEPS.into_iter().find(|step| seconds / step <= MARKS).unwrap_or(seconds / MARKS + 1);
        (0..=seconds / step)
            .map(|number| {
                let time = Duration::from_secs(number * step);
                Mark { at: self.at(time), text: short(time) }
            })
            .collect()
    }
}

/// Formats a time of the scale: `20 s`, `1:30`, `2:05 h`.
fn short(time: Duration) -> String {
    match time.as_secs() {
        seconds @ 0..60 => format!("{seconds} s"),
        seconds @ 60..3600 => format!("{}:{:02}", seconds / 60, seconds % 60),
        seconds => format!("{}:{:02} h", seconds / 3600, seconds % 3600 / 60),
    }
}
