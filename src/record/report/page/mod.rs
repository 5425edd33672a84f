//! A run as one HTML page that needs nothing else: the result, a timeline of hosts and members, then the tasks with their changes folded.

mod tasks;
mod timeline;

use jiff::tz::TimeZone;
use serde::Serialize;

use self::tasks::Part;
use self::timeline::Timeline;
use super::value::{line, of_cluster};
use super::{Short, duration, escaped_line, markup};
use crate::events::{Event, State};

/// Everything that the template shows.
#[derive(Serialize)]
struct Page {
    /// `ok`, `bad` or `open`.
    state: &'static str,
    what: String,
    result: String,
    /// The answers of the short report, each with its question.
    answers: Vec<(&'static str, String)>,
    timeline: Timeline,
    members: Vec<Member>,
    databases: Vec<[String; 5]>,
    /// Lines about clusters at the end of the run.
    clusters: Vec<String>,
    backups: Vec<[String; 4]>,
    untouched: Vec<(String, String)>,
    warnings: Vec<String>,
    parts: Vec<Part>,
    /// The command line, which has no passwords, and the folder in which it ran.
    invoked: Option<(String, String)>,
    run: String,
    head: Option<String>,
    version: String,
    made: String,
}

#[derive(Serialize)]
struct Member {
    host: String,
    name: String,
    from: String,
    to: String,
    down: String,
    outcome: String,
}

/// Returns the page of a run; `goes_on` says whether a run without a last event is still running, and `head` is the head of its journal.
///
/// # Errors
/// Why the template could not be filled, which is a bug.
pub fn page(events: &[Event], goes_on: bool, head: Option<&str>) -> Result<String, String> {
    markup::filled(include_str!("page.html"), Page::of(events, goes_on, head))
}

impl Page {
    fn of(events: &[Event], goes_on: bool, head: Option<&str>) -> Self {
        let state = State::of(events);
        let short = Short::of(events, goes_on);
        let bytes = |size: u64| indicatif::BinaryBytes(size).to_string();
        let version = events.iter().find_map(|event| match &event.kind {
            crate::events::Kind::RunStarted { version, .. } => Some(line(version)),
            _ => None,
        });
        let upgraded = state.now_upgraded().map(super::terminal::upgraded);
        let downgraded = state.downgraded.iter().map(super::terminal::downgraded);
        let seen = state.clusters.iter().map(|seen| of_cluster(seen).trim().to_owned());
        Self {
            state: match state.ended {
                Some(0) => "ok",
                None if goes_on => "open",
                _ => "bad",
            },
            what: short.what,
            result: short.result,
            answers: vec![
                ("Changed", short.changed),
                ("Down", short.down),
                ("Served", short.served),
                ("Next", short.next),
            ],
            timeline: Timeline::of(events, &state),
            members: state
                .members
                .iter()
                .map(|one| Member {
                    host: line(&one.host),
                    name: line(&one.member),
                    from: line(&one.from),
                    to: line(&one.to),
                    down: duration(one.down),
                    outcome: line(&one.outcome),
                })
                .collect(),
            databases: state
                .defragmented
                .iter()
                .map(|one| {
                    [line(&one.host), line(&one.member), bytes(one.before), bytes(one.after), duration(one.took)]
                })
                .collect(),
            clusters: upgraded.chain(downgraded).chain(seen).collect(),
            backups: state
                .backups
                .iter()
                .map(|one| [line(&one.host), escaped_line(&one.path), bytes(one.size), line(&one.proof)])
                .collect(),
            untouched: state
                .untouched()
                .into_iter()
                .map(|(host, why)| (line(&host), why.as_deref().map_or_else(String::new, line)))
                .collect(),
            warnings: state.warnings.iter().map(|text| line(text)).collect(),
            parts: tasks::of(events),
            invoked: state.invoked.as_ref().map(|(words, folder)| {
                let words = shlex::try_join(words.iter().map(String::as_str)).unwrap_or_else(|_| words.join(" "));
                (escaped_line(&words), escaped_line(folder))
            }),
            run: state.run.as_deref().map(line).unwrap_or_default(),
            head: head.map(|head| head.chars().take(16).collect()),
            version: version.unwrap_or_default(),
            made: jiff::Timestamp::now().to_zoned(TimeZone::system()).strftime("%Y-%m-%d %H:%M %:z").to_string(),
        }
    }
}

#[cfg(test)]
mod tests;
