//! The reasons below a table of hosts. They keep the table narrow, and hosts with the same reason share one line.

use indexmap::{IndexMap, IndexSet};

use crate::report::escaped_line;

/// What a note says about its hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Finding {
    NotAsked,
    NoMember,
    Down,
    NotHealthy,
    HealthUnknown,
    /// The member is healthy, but a value in its row is missing.
    Incomplete,
    MayStop,
    MayNotStop,
}

impl Finding {
    fn words(self, hosts: usize) -> &'static str {
        match (self, hosts) {
            (Self::NotAsked, _) => "could not be asked",
            (Self::NoMember, 1) => "is not a member",
            (Self::NoMember, _) => "are not members",
            (Self::Down, 1) => "is down",
            (Self::Down, _) => "are down",
            (Self::NotHealthy, 1) => "is not healthy",
            (Self::NotHealthy, _) => "are not healthy",
            (Self::HealthUnknown, 1) => "is not known to be healthy",
            (Self::HealthUnknown, _) => "are not known to be healthy",
            (Self::Incomplete, _) => "answered only in part",
            (Self::MayStop, _) => "may stop",
            (Self::MayNotStop, _) => "may not stop",
        }
    }
}

#[derive(Debug, PartialEq, Eq, Hash)]
struct Note {
    finding: Finding,
    reason: String,
}

/// Notes with their hosts, in the order in which they were added.
#[derive(Debug, Default)]
pub(super) struct Notes(IndexMap<Note, IndexSet<String>>);

impl Notes {
    /// Adds a note about a host. The reason may begin with the host's name, and may have several lines.
    pub(super) fn add(&mut self, host: &str, finding: Finding, reason: &str) {
        let reason = reason.strip_prefix(&format!("{host}: ")).unwrap_or(reason).to_owned();
        self.0.entry(Note { finding, reason }).or_default().insert(host.to_owned());
    }

    /// Returns the lines.
    pub(super) fn text(&self) -> String {
        self.0.iter().map(|(note, hosts)| note.text(hosts)).collect()
    }

    /// Returns the table, followed by an empty line and the notes if there are any.
    pub(super) fn below(&self, table: &str) -> String {
        let gap = if table.is_empty() || self.0.is_empty() { "" } else { "\n" };
        format!("{table}{gap}{}", self.text())
    }
}

impl Note {
    fn text(&self, hosts: &IndexSet<String>) -> String {
        let names = hosts.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
        // "n3 is down: …" needs no introduction.
        let is_sentence = self.finding != Finding::MayStop
            && self.finding != Finding::MayNotStop
            && self.reason.starts_with(&format!("{names} "));
        let start = if is_sentence { String::new() } else { format!("{names} {}: ", self.finding.words(hosts.len())) };
        // Further lines are indented, so that a host cannot imitate the note about another one.
        let lines: Vec<String> = self.reason.lines().map(escaped_line).collect();
        format!("{}{}\n", escaped_line(&start), lines.join("\n  "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_reason_is_given_once_after_what_is_wrong() {
        let mut notes = Notes::default();
        assert_eq!(notes.below("table\n"), "table\n");
        notes.add("n1", Finding::NotAsked, "n1: connection refused");
        notes.add("n2", Finding::NotHealthy, "\u{1b}[2Jx\nn1 is fine");
        notes.add("n3", Finding::NotAsked, "n3: connection refused");
        notes.add("n4", Finding::NotHealthy, "n4 is down: connection refused");
        let wanted = "table\n\nn1, n3 could not be asked: connection refused\n\
            n2 is not healthy: \\x1b[2Jx\n  n1 is fine\nn4 is down: connection refused\n";
        assert_eq!(notes.below("table\n"), wanted);
    }
}
