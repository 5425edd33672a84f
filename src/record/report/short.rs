//! What a run came to, in five lines: for a chat, for a superior, and as the head of a page.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::tz::TimeZone;

use super::downtime::{self, Downtime, Known};
use super::hosts::first_few;
use super::value::line;
use super::{advice, duration, escaped_line};
use crate::events::{Event, Fault, Kind, Margin, Rolled, Standing, State, Status, margin_by_clusters, with_fields};

/// The answers to what people ask about a run. All texts are harmless for a terminal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Short {
    /// What ran.
    pub what: String,
    /// How it ended, on how many hosts, and when.
    pub result: String,
    /// What changed, from which version to which.
    pub changed: String,
    /// How long members were down.
    pub down: String,
    /// Whether a cluster ever did not serve.
    pub served: String,
    /// What to do next.
    pub next: String,
}

impl Short {
    /// Answers from the events of a run; `goes_on` says whether a run without a last event is still running.
    #[must_use]
    pub fn of(events: &[Event], goes_on: bool) -> Self {
        let state = State::of(events);
        let down = downtime::of(events);
        Self {
            what: what(&state, events),
            result: result(&state, goes_on),
            changed: changed(&state, events),
            down: how_long(&down, &unasked(&state)),
            served: served(&state, events, &down),
            next: advice::next(&state, goes_on),
        }
    }
}

impl std::fmt::Display for Short {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { what, result, changed, down, served, next } = self;
        write!(out, "{what}: {result}\nchanged: {changed}\ndown: {down}\nserved: {served}\nnext: {next}\n")
    }
}

fn what(state: &State, events: &[Event]) -> String {
    let first = events.iter().find_map(|event| match &event.kind {
        Kind::TaskStarted { name, .. } => Some(name.as_str()),
        _ => None,
    });
    match (state.command.as_str(), state.playbook.as_str()) {
        ("exec", _) => format!("exec {}", escaped_line(first.unwrap_or_default())),
        (command, "") => escaped_line(command),
        ("plan", playbook) => format!("plan of {}", escaped_line(playbook)),
        (_, playbook) if state.check => format!("check of {}", escaped_line(playbook)),
        (_, playbook) => escaped_line(playbook),
    }
}

fn result(state: &State, goes_on: bool) -> String {
    let standings = state.standings();
    let done = standings.iter().filter(|(_, standing)| *standing == Standing::Done).count();
    let all = match standings.len() {
        1 => "1 host".to_owned(),
        all => format!("{all} hosts"),
    };
    let hosts = if done == standings.len() || state.check { all } else { format!("{done} of {all}") };
    let ended = match (state.ended, state.worst()) {
        (Some(0), _) => format!("done on {hosts}"),
        (Some(code), Some(fault)) if fault.exit_code() == code => {
            format!("exit {code}, {}; done on {hosts}", fault.meaning())
        }
        (Some(code), _) => format!("exit {code}; done on {hosts}"),
        (None, _) if goes_on => format!("still running, so far done on {hosts}"),
        (None, _) => format!("ended without a result, done on {hosts}"),
    };
    let began = state.began.map(|began| {
        let zoned = began.to_zoned(TimeZone::system());
        format!(", began {}", zoned.strftime("%Y-%m-%d %H:%M %:z"))
    });
    format!("{ended}, {}{}", duration(state.elapsed), began.unwrap_or_default())
}

fn changed(state: &State, events: &[Event]) -> String {
    let mut parts = Vec::new();
    let mut versions: Vec<(&str, &str)> =
        state.members.iter().map(|one| (one.from.as_str(), one.to.as_str())).collect();
    versions.sort_unstable();
    versions.dedup();
    for (from, to) in versions {
        let same = |one: &&Rolled| (one.from.as_str(), one.to.as_str()) == (from, to);
        let members = counted(state.members.iter().filter(same).count(), "member");
        parts.push(match from == to {
            true => format!("{members} restarted with {}", line(from)),
            false => format!("{members} from {} to {}", line(from), line(to)),
        });
    }
    if !state.defragmented.is_empty() {
        parts.push(format!("{} defragmented", counted(state.defragmented.len(), "member")));
    }
    if !state.backups.is_empty() {
        parts.push(format!("{} taken", counted(state.backups.len(), "backup")));
    }
    if parts.is_empty() {
        let of_event = |event: &Event| match &event.kind {
            Kind::TaskEnded { host, task, place, status: Status::Ok | Status::Ignored, changed: true, .. } => {
                Some((host.clone(), (place.clone(), task.clone())))
            }
            _ => None,
        };
        let (hosts, tasks): (BTreeSet<_>, BTreeSet<_>) = events.iter().filter_map(of_event).unzip();
        let hosts = counted(hosts.len(), "host");
        return match tasks.len() {
            0 => "nothing".to_owned(),
            tasks if state.has_exempt_tasks => {
                format!(
                    "only what has `check_mode: false`; {} changed something or would, on {hosts}",
                    counted(tasks, "task")
                )
            }
            tasks if state.check => {
                format!("nothing yet; {} would change something, on {hosts}", counted(tasks, "task"))
            }
            tasks => format!("{} changed something, on {hosts}", counted(tasks, "task")),
        };
    }
    parts.join(", ")
}

fn counted(number: usize, what: &str) -> String {
    if number == 1 { format!("1 {what}") } else { format!("{number} {what}s") }
}

/// Names a few hosts, and counts the others.
fn unasked(state: &State) -> BTreeSet<&str> {
    state.unasked.iter().map(String::as_str).collect()
}

fn how_long(down: &[Downtime], unasked: &BTreeSet<&str>) -> String {
    let mut parts = Vec::new();
    let measured = hosts(down, Known::Measured);
    if let (Some(least), Some(most)) = (lengths(down, Known::Measured).min(), lengths(down, Known::Measured).max()) {
        let range = if duration(least) == duration(most) {
            duration(most)
        } else {
            format!("{} to {}", duration(least), duration(most))
        };
        let times = lengths(down, Known::Measured).count();
        let again = if times > measured.len() { " each time" } else { "" };
        parts.push(format!("{} for {range}{again}", counted(measured.len(), "member")));
    }
    if let Some(most) = lengths(down, Known::AtMost).max() {
        parts.push(format!("{} for {} at most", first_few(&hosts(down, Known::AtMost)), duration(most)));
    }
    let lost = hosts(down, Known::NotBack);
    if !lost.is_empty() {
        parts.push(format!("{} not seen to come back", first_few(&lost)));
    }
    if !unasked.is_empty() {
        parts.push(format!("{} for an unknown time", first_few(unasked)));
    }
    if parts.is_empty() { "no member was stopped".to_owned() } else { parts.join("; ") }
}

/// Returns the lengths of the down times of one kind.
fn lengths(down: &[Downtime], known: Known) -> impl Iterator<Item = Duration> {
    down.iter().filter(move |one| one.known == known).map(Downtime::length)
}

/// Returns the hosts with down times of one kind.
fn hosts(down: &[Downtime], known: Known) -> BTreeSet<&str> {
    down.iter().filter(|one| one.known == known).map(|one| one.host.as_str()).collect()
}

fn served(state: &State, events: &[Event], down: &[Downtime]) -> String {
    let keeps_quorum = narrowest_margin(state, events).map(Margin::keeps_quorum);
    let unguarded: BTreeSet<&str> =
        state.clusters.iter().flat_map(|seen| &seen.unguarded).map(String::as_str).collect();
    match state.worst() {
        Some(Fault::QuorumLost) => "the cluster lost its quorum, or it is not known to have one".to_owned(),
        _ if !unguarded.is_empty() => format!("not known: the guard was off on {}", first_few(&unguarded)),
        _ if !state.unasked.is_empty() => {
            format!("not known: the guard was not asked about a stop on {}", first_few(&unasked(state)))
        }
        _ if down.is_empty() => "not affected".to_owned(),
        _ if keeps_quorum == Some(false) && smallest_cluster(state) > 2 => {
            "no: too few members were serving".to_owned()
        }
        _ if keeps_quorum == Some(false) => {
            let whole: Duration = down.iter().map(Downtime::length).sum();
            format!("no, for {}: the cluster is too small to go on without a member", duration(whole))
        }
        _ if keeps_quorum.is_none() => "not known: the journal does not say how many members remained".to_owned(),
        _ => "yes, the cluster kept its quorum".to_owned(),
    }
}

/// Returns the numbers of the permission that left the fewest voters to spare, if they are known.
fn narrowest_margin(state: &State, events: &[Event]) -> Option<Margin> {
    let mut margins = Vec::new();
    let mut without_numbers = Vec::new();
    for event in events {
        if let Kind::GuardAsked { verdict, .. } | Kind::StopAsked { verdict, .. } = with_fields(&event.kind).as_ref()
            && verdict.may
        {
            match verdict.margin() {
                None => without_numbers.push(verdict.reason.clone()),
                known => margins.push(known),
            }
        }
    }
    if !without_numbers.is_empty() {
        let out_at_end = state.clusters.iter().map(|seen| seen.out.len()).sum();
        margins.push(margin_by_clusters(&without_numbers, smallest_cluster(state), out_at_end));
    }
    Margin::narrowest(margins)
}

/// Returns the size of the smallest cluster that the run saw at its end; 0 if it saw none.
fn smallest_cluster(state: &State) -> usize {
    state.clusters.iter().filter_map(|seen| usize::try_from(seen.members).ok()).min().unwrap_or_default()
}

#[cfg(test)]
mod tests;
