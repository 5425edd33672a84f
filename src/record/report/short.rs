//! What a run came to, in five lines: for a chat, for a superior, and as the head of a page.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::tz::TimeZone;

use super::downtime::{self, Downtime, Known};
use super::value::line;
use super::{duration, escaped_line};
use crate::events::{
    Event, Fault, Kind, Margin, Rolled, Standing, State, Status, advises_resume, margin_by_clusters, with_fields,
};

/// The number of hosts that are named; more are counted.
const NAMED: usize = 3;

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
            next: next(&state, goes_on),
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
        let would = if state.check { "nothing yet; a run would change " } else { "" };
        return match tasks.len() {
            0 => "nothing".to_owned(),
            tasks => format!("{would}something in {} on {}", counted(tasks, "task"), counted(hosts.len(), "host")),
        };
    }
    parts.join(", ")
}

fn counted(number: usize, what: &str) -> String {
    if number == 1 { format!("1 {what}") } else { format!("{number} {what}s") }
}

/// Names a few hosts, and counts the others.
fn named(hosts: &BTreeSet<&str>) -> String {
    let shown: Vec<String> = hosts.iter().take(NAMED).map(|host| line(host)).collect();
    match hosts.len().saturating_sub(NAMED) {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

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
        parts.push(format!("{} for {} at most", named(&hosts(down, Known::AtMost)), duration(most)));
    }
    let lost = hosts(down, Known::NotBack);
    if !lost.is_empty() {
        parts.push(format!("{} not seen to come back", named(&lost)));
    }
    if !unasked.is_empty() {
        parts.push(format!("{} for an unknown time", named(unasked)));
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
        _ if !unguarded.is_empty() => format!("not known: the guard was off on {}", named(&unguarded)),
        _ if !state.unasked.is_empty() => {
            format!("not known: the guard was not asked about a stop on {}", named(&unasked(state)))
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

fn next(state: &State, goes_on: bool) -> String {
    let run = state.run.as_deref().map(line).unwrap_or_default();
    // A job's run had keys that only its service has, so its service repeats it.
    let again = match state.job() {
        Some(job) => format!("`quorate job start {}`", line(job)),
        None => format!("`quorate resume {run}`"),
    };
    // A single command is not kept as a playbook is.
    let again = if state.command == "exec" { "run the command again".to_owned() } else { again };
    let halted = state.halt.as_ref().map(|halt| halt.next.as_str()).filter(|next| !next.is_empty());
    if let Some(next) = halted.filter(|next| state.job().is_none() || !advises_resume(next)) {
        return line(next);
    }
    match state.ended {
        Some(20) if halted.is_some() => format!("the job's timer starts it again; or {again}"),
        Some(0) if state.check => "run it without --check to apply the changes".to_owned(),
        Some(0) if !state.to_come.is_empty() => {
            let hosts = named(&state.to_come.iter().map(|stop| stop.host.as_str()).collect());
            let first = state.to_come.iter().filter_map(|stop| stop.due).min();
            let from = first.map(|due| format!(" from {}", due.strftime("%F %R UTC"))).unwrap_or_default();
            format!("a stop may still come on {hosts}{from}; `quorate report {run}` says which")
        }
        Some(0) if state.left_handlers.is_empty() => "nothing is left to do".to_owned(),
        Some(_) => format!("see why with `quorate report {run}`, then {again}"),
        None if goes_on => "wait for its end".to_owned(),
        None if state.command == "exec" => again,
        None => format!("{again}, which checks every host again"),
    }
}

#[cfg(test)]
mod tests;
