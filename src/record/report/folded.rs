//! The output of one command on many hosts: hosts with the same answer are shown together.

use std::io::Write;
use std::time::Duration;

use indexmap::{IndexMap, IndexSet};
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::{Map, Value};

use super::escape::escaped_line;
use super::hosts::{named, together};
use super::style::{Style, Tone};
use super::value::{block, line, lines, of_cluster, of_result, of_stop_to_come, of_unasked, of_way};
use super::{diff, lost};
use crate::events::{Cause, Event, Kind, Seen, Sink, SinkError, Status, with_fields, without_unreachable};

/// How often the counter of answers turns.
const TURN: Duration = Duration::from_millis(200);

/// Collects every host's answer and writes them when the run ends.
pub struct Folded<W> {
    out: W,
    style: Style,
    names_all: bool,
    is_in_lines: bool,
    groups: IndexMap<Answer, Vec<String>>,
    detached: Vec<String>,
    clusters: String,
    /// Counts the hosts that have answered.
    answered: ProgressBar,
}

/// The answer of a host.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Answer {
    tone: Tone,
    /// The result in short: "rc=0", "UNREACHABLE: no route to host".
    verdict: String,
    /// What modules other than `command` and `shell` return.
    fields: String,
    stdout: String,
    stderr: String,
    /// What changes in files.
    diff: String,
}

impl Answer {
    fn of(host: &str, status: Status, changed: bool, result: &Map<String, Value>, cause: Option<&Cause>) -> Self {
        let rc = result.get("rc").and_then(Value::as_i64).map(|rc| format!("rc={rc}"));
        let (tone, verdict) = match status {
            Status::Ok if changed => (Tone::Changed, rc.unwrap_or_else(|| "changed".to_owned())),
            Status::Ok => (Tone::Ok, rc.unwrap_or_else(|| "ok".to_owned())),
            Status::Skipped => (Tone::Skipped, format!("skipped {}", text_of(result, "skip_reason"))),
            Status::Failed | Status::Ignored => {
                (Tone::Failed, rc.unwrap_or_else(|| format!("FAILED: {}", why(host, cause))))
            }
            Status::Unreachable => (Tone::Failed, format!("UNREACHABLE: {}", why(host, cause))),
        };
        let says_all = result.contains_key("rc") || matches!(status, Status::Skipped | Status::Unreachable);
        let (fields, stdout, stderr, diff) = Default::default();
        let mut answer = Self { tone, verdict, fields, stdout, stderr, diff };
        if says_all {
            answer.stdout = text_of(result, "stdout");
            answer.stderr = text_of(result, "stderr");
        } else {
            answer.fields = of_result(result, status != Status::Ok);
        }
        answer
    }

    /// Returns the lines of the verdict but the first.
    fn more(&self) -> impl Iterator<Item = &str> {
        self.verdict.trim_end().lines().skip(1)
    }

    /// Shows the answer of one host on one line.
    fn in_line(&self, host: &str, style: Style) -> String {
        let fields: Vec<&str> = self.fields.lines().map(str::trim).collect();
        let stderr = if self.stderr.is_empty() { String::new() } else { format!("stderr: {}", self.stderr) };
        let parts = [host, self.verdict.trim_end(), &fields.join(", "), &self.stdout, &stderr];
        let parts: Vec<String> = parts.into_iter().filter(|part| !part.is_empty()).map(escaped_line).collect();
        style.paint(self.tone, &parts.join(" | ")) + "\n"
    }

    /// Shows the answer, without the lines that are `common` to several answers.
    fn shown(&self, hosts: &str, style: Style, common: &IndexMap<String, usize>) -> String {
        let first = self.verdict.lines().next().unwrap_or_default();
        let mut text = style.paint(self.tone, &format!("{hosts} | {}", line(first))) + "\n";
        let rest: Vec<&str> = self.more().filter(|line| !common.contains_key(*line)).collect();
        text.push_str(&block(&rest.join("\n"), 1));
        text.push_str(&self.diff);
        text.push_str(&self.fields);
        text.push_str(&block(&self.stdout, 1));
        if !self.stderr.is_empty() {
            text.push_str(&format!("  stderr:\n{}", block(&self.stderr, 1)));
        }
        text
    }
}

/// Returns why a task failed. Without the host's name, the same reason is the same text for all hosts.
fn why(host: &str, cause: Option<&Cause>) -> String {
    let text = cause.cloned().unwrap_or_default().without_host(host).to_string();
    without_unreachable(&text).to_owned()
}

fn text_of(result: &Map<String, Value>, key: &str) -> String {
    result.get(key).and_then(Value::as_str).unwrap_or_default().to_owned()
}

impl<W: Write + Send> Folded<W> {
    /// Returns a sink that writes the answers to `out`.
    #[must_use]
    pub fn new(out: W, style: Style) -> Self {
        let (groups, detached, clusters) = (IndexMap::new(), Vec::new(), String::new());
        Self {
            out,
            style,
            names_all: false,
            is_in_lines: false,
            groups,
            detached,
            clusters,
            answered: ProgressBar::hidden(),
        }
    }

    /// Counts the hosts that have answered, on standard error if that is a terminal: the answers come only at the end.
    #[must_use]
    pub fn counting(self) -> Self {
        let answered = super::bars::ALL.add(ProgressBar::new(0));
        // The template is a constant; if it were invalid, the bar would keep its default look.
        if let Ok(style) = ProgressStyle::with_template("{spinner} {pos} of {len} hosts have answered {elapsed}") {
            answered.set_style(style);
        }
        answered.enable_steady_tick(TURN);
        Self { answered, ..self }
    }

    /// Names all hosts, also of the largest group.
    #[must_use]
    pub fn naming_all(self, names_all: bool) -> Self {
        Self { names_all, ..self }
    }

    /// Shows each host's answer on a line of its own, as soon as it arrives.
    #[must_use]
    pub fn in_lines(self, is_in_lines: bool) -> Self {
        Self { is_in_lines, ..self }
    }

    fn take(&mut self, host: &str, answer: Answer) -> std::io::Result<()> {
        if self.is_in_lines {
            let text = answer.diff.clone() + &answer.in_line(host, self.style);
            return self.answered.suspend(|| self.out.write_all(text.as_bytes()));
        }
        self.groups.entry(answer).or_default().push(host.to_owned());
        Ok(())
    }

    fn finish(&mut self, untouched: &[(String, String)]) -> std::io::Result<()> {
        let groups = std::mem::take(&mut self.groups);
        let common = common(&groups);
        // People look for the hosts that differ.
        let largest = groups.values().map(Vec::len).max().unwrap_or_default();
        for (answer, mut hosts) in groups {
            hosts.sort();
            let names = named(&hosts, self.names_all || hosts.len() < largest);
            self.out.write_all(answer.shown(&names, self.style, &common).as_bytes())?;
        }
        for (text, hosts) in common {
            self.out.write_all(format!("for {hosts} hosts: {}\n", line(text.trim())).as_bytes())?;
        }
        self.out.write_all(std::mem::take(&mut self.clusters).as_bytes())?;
        if !self.detached.is_empty() {
            let hosts = named(&std::mem::take(&mut self.detached), true);
            let text = format!("{hosts} | STILL RUNNING: it ends by itself, and its result is not known");
            self.out.write_all((self.style.paint(Tone::Failed, &text) + "\n").as_bytes())?;
        }
        for (reason, hosts) in together(untouched.iter().map(|(host, reason)| (host.as_str(), reason.as_str()))) {
            let text = format!("{} | NOT RUN: {}", named(&hosts, self.names_all), line(reason));
            self.out.write_all((self.style.paint(Tone::Skipped, &text) + "\n").as_bytes())?;
        }
        self.out.flush()
    }
}

/// Returns the lines that several answers have, each with the number of hosts that gave them.
fn common(groups: &IndexMap<Answer, Vec<String>>) -> IndexMap<String, usize> {
    let mut lines: IndexMap<&str, (usize, usize)> = IndexMap::new();
    for (answer, given) in groups {
        for line in answer.more().collect::<IndexSet<_>>() {
            let (answers, hosts) = lines.entry(line).or_default();
            *answers += 1;
            *hosts += given.len();
        }
    }
    let common = lines.into_iter().filter(|(_, (answers, _))| *answers > 1);
    common.map(|(line, (_, hosts))| (line.to_owned(), hosts)).collect()
}

impl<W: Write + Send> Sink for Folded<W> {
    fn name(&self) -> &'static str {
        "terminal"
    }

    fn write(&mut self, event: &Event) -> Result<(), SinkError> {
        match &event.kind {
            Kind::RunStarted { hosts, .. } => self.answered.set_length(hosts.len() as u64),
            Kind::TaskEnded { .. } => self.answered.inc(1),
            Kind::RunEnded { .. } => self.answered.finish_and_clear(),
            _ => {}
        }
        match &event.kind {
            Kind::TaskEnded { .. } | Kind::Progress { .. } => self.show(event),
            // A line must not meet the counter.
            _ => self.answered.clone().suspend(|| self.show(event)),
        }
    }
}

impl<W: Write + Send> Folded<W> {
    fn show(&mut self, event: &Event) -> Result<(), SinkError> {
        let written = match with_fields(&event.kind).as_ref() {
            Kind::TaskEnded { host, status, changed, result, cause, diff, .. } => {
                let diff = diff.iter().map(|one| diff::shown(one, self.style)).collect();
                self.take(host, Answer { diff, ..Answer::of(host, *status, *changed, result, cause.as_deref()) })
            }
            Kind::Warning { text } => {
                let text = self.style.paint(Tone::Warning, &format!("[WARNING]: {}", line(text)));
                self.out.write_all((text + "\n").as_bytes())
            }
            Kind::WayChanged { host, through, why } => {
                let text = self.style.paint(Tone::Warning, &of_way(host, through, why));
                self.out.write_all((text + "\n").as_bytes())
            }
            Kind::StopAsked { host, verdict } => {
                let text = super::value::of_verdict(host, verdict, false);
                self.out
                    .write_all((self.style.paint(Tone::Dim, &text) + "\n").as_bytes())
                    .and_then(|()| self.out.flush())
            }
            Kind::Halted { reason, next, .. } => {
                let text = format!("HALTED: {}\n  next: {}", lines(reason), line(next));
                self.out.write_all((self.style.paint(Tone::Failed, &text) + "\n").as_bytes())
            }
            Kind::ClusterSeen { cluster, members, out, unguarded } => {
                let (cluster, out, unguarded) = (cluster.clone(), out.clone(), unguarded.clone());
                self.clusters.push_str(&of_cluster(&Seen { cluster, members: *members, out, unguarded }));
                Ok(())
            }
            Kind::StopUnasked { host, what } => {
                self.out.write_all((self.style.paint(Tone::Warning, &of_unasked(host, what)) + "\n").as_bytes())
            }
            Kind::StopToCome(stop) => {
                self.clusters.push_str(&of_stop_to_come(stop));
                Ok(())
            }
            Kind::Detached { hosts } => {
                self.detached.clone_from(hosts);
                Ok(())
            }
            Kind::RunEnded { untouched, .. } => self.finish(untouched),
            _ => Ok(()),
        };
        written.map_err(|error| lost("terminal", &error))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn printed(answers: &[(&str, Status, Value)]) -> String {
        let mut out = Vec::new();
        let mut folded = Folded::new(&mut out, Style { colour: false });
        let ended = |(host, status, result): &(&str, Status, Value)| Kind::TaskEnded {
            host: (*host).to_owned(),
            task: "t".to_owned(),
            status: *status,
            changed: true,
            fault: None,
            result: result.as_object().unwrap().clone(),
            diff: Vec::new(),
            cause: None,
            delegated_to: None,
            place: String::new(),
        };
        let over = Kind::RunEnded { code: 0, untouched: vec![("n9".to_owned(), "why".to_owned())] };
        for (seq, kind) in answers.iter().map(ended).chain([over]).enumerate() {
            let event =
                Event { seq: seq as u64, at: jiff::Timestamp::UNIX_EPOCH, elapsed: std::time::Duration::ZERO, kind };
            folded.write(&event).unwrap();
        }
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn hosts_with_the_same_output_are_shown_together() {
        let text = printed(&[
            ("n3", Status::Ok, json!({"rc": 0, "stdout": "active\nyes"})),
            ("n2", Status::Failed, json!({"rc": 3, "stdout": "inactive", "stderr": "no\u{1b}[2J", "msg": "non-zero"})),
            ("n1", Status::Ok, json!({"rc": 0, "stdout": "active\nyes"})),
            ("n4", Status::Unreachable, json!({"msg": "no route"})),
        ]);
        let expected = "n1,n3 (2 hosts) | rc=0
    active
    yes
n2 | rc=3
    inactive
  stderr:
    no\\x1b[2J
n4 | UNREACHABLE: no route
n9 | NOT RUN: why
";
        assert_eq!(text, expected);
    }

    #[test]
    fn only_the_own_host_of_a_cause_is_left_out() {
        let cause = Cause::on("bastion", "unreachable: no route");
        assert_eq!(why("bastion", Some(&cause)), "no route");
        assert_eq!(why("n1", Some(&cause)), "bastion: unreachable: no route");
    }

    #[test]
    fn what_a_module_returns_is_shown() {
        let text = printed(&[("n1", Status::Ok, json!({"changed": true, "stat": {"exists": true}}))]);
        assert!(text.starts_with("n1 | changed\n    stat:\n        exists: true\n"), "{text}");
        let text = printed(&[("n1", Status::Failed, json!({"failed": true, "msg": "no such file", "path": "/x"}))]);
        assert!(text.starts_with("n1 | FAILED: no such file\n    path: /x\n"), "{text}");
    }

    #[test]
    fn a_thousand_hosts_are_counted_and_not_all_named() {
        let names: Vec<String> = (0..1000).map(|n| format!("n{n:03}")).collect();
        let answers: Vec<_> = names.iter().map(|name| (name.as_str(), Status::Ok, json!({"rc": 0}))).collect();
        let text = printed(&answers);
        assert!(text.starts_with("n000,n001,"), "{text}");
        assert!(text.contains("n015,... (1000 hosts) | rc=0\n"), "{text}");
    }

    #[test]
    fn hosts_that_differ_from_most_are_all_named() {
        let names: Vec<String> = (0..60).map(|n| format!("n{n:02}")).collect();
        let code = |n: usize| json!({"rc": i32::from(n >= 40)});
        let answers: Vec<_> = names.iter().enumerate().map(|(n, name)| (name.as_str(), Status::Ok, code(n))).collect();
        let text = printed(&answers);
        assert!(text.contains("n15,... (40 hosts) | rc=0\n") && text.contains("n58,n59 (20 hosts) | rc=1\n"), "{text}");
    }

    #[test]
    fn what_is_said_of_several_hosts_is_said_once() {
        let msg =
            |host: &str, key: &str| json!({"msg": format!("{host}: unknown key {key}\n  add {key}\n  compare it")});
        let text = printed(&[
            ("a", Status::Unreachable, msg("a", "1")),
            ("b", Status::Unreachable, msg("b", "2")),
            ("c", Status::Unreachable, json!({"msg": "c: no files left"})),
            ("d", Status::Unreachable, json!({"msg": "d: no files left"})),
        ]);
        let expected = "a | UNREACHABLE: unknown key 1\n      add 1\nb | UNREACHABLE: unknown key 2\n      add 2\n\
                        c,d (2 hosts) | UNREACHABLE: no files left\nfor 2 hosts: compare it\n";
        assert!(text.starts_with(expected), "{text}");
    }
}
