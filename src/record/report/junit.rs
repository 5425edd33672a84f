//! A run as a JUnit report, for CI systems: a suite for each play, and a case for each task on each host.

use std::time::Duration;

use serde::Serialize;

use super::escape::{escaped, escaped_line};
use super::markup;
use super::value::of_result;
use crate::events::{Event, Kind, Status, reason};

#[derive(Serialize)]
struct Report {
    tests: usize,
    failures: usize,
    errors: usize,
    /// When the run started, in UTC.
    began: String,
    suites: Vec<Suite>,
}

#[derive(Default, Serialize)]
struct Suite {
    name: String,
    tests: usize,
    failures: usize,
    errors: usize,
    skipped: usize,
    seconds: String,
    cases: Vec<Case>,
    #[serde(skip)]
    took: Duration,
}

#[derive(Serialize)]
struct Case {
    name: String,
    host: String,
    seconds: String,
    /// `skipped`, `failure`, `error`, or nothing for success.
    kind: &'static str,
    message: String,
    text: String,
}

/// Returns the report as XML.
///
/// # Errors
/// Why the template could not be filled, which is a bug.
pub fn junit(events: &[Event]) -> Result<String, String> {
    let mut suites: Vec<Suite> = Vec::new();
    let mut started = Duration::ZERO;
    for event in events {
        match &event.kind {
            Kind::PlayStarted { name, .. } => suites.push(Suite::new(name)),
            Kind::TaskStarted { .. } | Kind::TaskGoesOn { .. } => started = event.elapsed,
            Kind::TaskEnded { host, task, status, result, place, .. } => {
                let Some(suite) = suites.last_mut() else { continue };
                let took = event.elapsed.saturating_sub(started);
                let why = reason(result).unwrap_or_default();
                let details = format!("{place}\n{}", of_result(result, false));
                suite.add(&format!("[{host}] {task}"), host, took, *status, &why, &details);
            }
            // A run that stops between two tasks has failed too.
            Kind::Halted { reason, .. } => {
                if suites.is_empty() {
                    suites.push(Suite::new("run"));
                }
                if let Some(suite) = suites.last_mut() {
                    suite.add(
                        "the run stopped here",
                        "run",
                        Duration::ZERO,
                        Status::Unreachable,
                        reason,
                        &format!("\n{reason}"),
                    );
                }
            }
            _ => {}
        }
    }
    suites.iter_mut().for_each(|suite| suite.seconds = seconds(suite.took));
    let sum = |of: fn(&Suite) -> usize| suites.iter().map(of).sum::<usize>();
    let (tests, failures, errors) = (sum(|one| one.tests), sum(|one| one.failures), sum(|one| one.errors));
    let began = events.first().map(|event| event.at.strftime("%Y-%m-%dT%H:%M:%S").to_string());
    let report = Report { tests, failures, errors, began: began.unwrap_or_default(), suites };
    markup::filled(include_str!("junit.xml"), report)
}

fn seconds(time: Duration) -> String {
    format!("{:.3}", time.as_secs_f64())
}

impl Suite {
    fn new(name: &str) -> Self {
        Self { name: escaped_line(name), ..Self::default() }
    }

    /// Adds a case: its name and host, and why it failed, with the details. What XML 1.0 cannot contain, such as most control
    /// characters, is shown as escapes.
    fn add(&mut self, name: &str, host: &str, took: Duration, status: Status, why: &str, details: &str) {
        let (kind, count) = match status {
            Status::Ok | Status::Ignored => ("", None),
            Status::Skipped => ("skipped", Some(&mut self.skipped)),
            Status::Failed => ("failure", Some(&mut self.failures)),
            Status::Unreachable => ("error", Some(&mut self.errors)),
        };
        count.into_iter().for_each(|count| *count += 1);
        self.tests += 1;
        self.took += took;
        let message = escaped_line(why.lines().next().unwrap_or_default());
        self.cases.push(Case {
            name: escaped_line(name),
            host: escaped_line(host),
            seconds: seconds(took),
            kind,
            message,
            text: escaped(details),
        });
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_task_on_a_host_is_a_case() {
        let ended = |host: &str, status: Status, msg: &str| Kind::TaskEnded {
            host: host.into(),
            task: "a < b".into(),
            status,
            changed: false,
            fault: None,
            result: json!({ "msg": msg }).as_object().unwrap().clone(),
            diff: Vec::new(),
            cause: None,
            delegated_to: None,
            place: "p.yml:3:5".into(),
        };
        let kinds = vec![
            Kind::PlayStarted { name: "Play".into(), hosts: Vec::new() },
            ended("n1", Status::Ok, "fine"),
            ended("n2", Status::Skipped, ""),
            ended("n3", Status::Failed, "\u{1b}[31m]]> & \"no\""),
        ];
        let event = |(seq, kind): (u64, Kind)| Event {
            seq,
            at: jiff::Timestamp::UNIX_EPOCH,
            elapsed: Duration::from_millis(500 * seq),
            kind,
        };
        let events: Vec<Event> = (0..).zip(kinds).map(event).collect();
        let text = junit(&events).unwrap();
        assert!(text.contains("tests=\"3\" failures=\"1\" errors=\"0\" skipped=\"1\" time=\"3.000\""), "{text}");
        assert!(text.contains("name=\"[n1] a &lt; b\"") && text.contains("time=\"0.500\"></testcase>"), "{text}");
        assert!(text.contains("<failure message=\"\\x1b[31m]]&gt; &amp; &quot;no&quot;\""), "{text}");
    }
}
