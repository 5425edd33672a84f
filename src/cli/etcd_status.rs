//! `quorate etcd status`: shows the members' answers in one table.

use std::collections::BTreeSet;

use comfy_table::{CellAlignment, Table, presets};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::answers::{self, Answer, Asked};
use super::arguments::{Cluster, Status as Arguments};
use super::console;
use super::exit::Exit;
use super::notes::{Finding, Notes};
use super::passwords::Passwords;
use crate::events::Fault;
use crate::inventory::Source;
use crate::report::escaped_line;

/// How many days before a certificate expires there is a warning.
const WARN_DAYS: u32 = 30;

/// Why a host counts as having no member.
const STRANGER: &str = "all members of the cluster answer on other hosts";

/// The known state of one member; an unknown value is `None` and shown as `unknown`.
///
/// The field names are those that `etcd_facts` returns in `ansible_facts.etcd`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct MemberRow {
    /// The host.
    pub(super) host: String,
    /// The member's name in the cluster.
    pub(super) member: Option<String>,
    /// The member's ID in hexadecimal.
    pub(super) id: Option<String>,
    /// The version of the running binary, as the member reports it.
    pub(super) version: Option<String>,
    /// The cluster version that the member reports.
    pub(super) cluster_version: Option<String>,
    /// `leader`, `follower` or `learner`.
    pub(super) role: Option<String>,
    /// The member's raft index.
    pub(super) raft_index: Option<u64>,
    /// The size of its database or data directory in bytes.
    pub(super) db_size: Option<u64>,
    /// Whether the member is healthy, according to itself and to a read through it.
    pub(super) healthy: Option<bool>,
    /// The certificates that the member uses.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) certificates: Vec<Certificate>,
    /// Why a value is unknown: "connection refused".
    pub(super) note: Option<String>,
    /// Whether the member could not be asked, so that nothing is known about it.
    #[serde(skip)]
    pub(super) not_asked: bool,
    /// Whether the member's own host has shown that it has no process.
    #[serde(skip)]
    is_down: bool,
    /// The members of its cluster, as it reports them.
    #[serde(skip_serializing)]
    members: Vec<Entry>,
    /// Whether the host has no member: all members of the cluster answer on other hosts.
    #[serde(skip)]
    is_stranger: bool,
    /// Why such a host could not be asked itself, if so.
    #[serde(skip)]
    why_not_asked: Option<String>,
}

/// A line of the member list.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
struct Entry {
    id: String,
}

/// The certificates in one file, as `etcd_facts` returns them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Certificate {
    /// The file on the host.
    file: String,
    /// The member's options that name it.
    options: Vec<String>,
    /// When it can no longer be used.
    #[serde(skip_serializing_if = "Option::is_none")]
    ends: Option<jiff::Timestamp>,
    /// Why that is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<String>,
}

impl Certificate {
    /// Whether it ends within this many days, or cannot be used at all.
    fn ends_within(&self, days: u32) -> bool {
        let limit = jiff::Timestamp::now().as_second() + i64::from(days) * 24 * 60 * 60;
        self.ends.is_none_or(|ends| ends.as_second() < limit)
    }

    fn in_words(&self) -> String {
        let option = self.options.first().map(String::as_str).unwrap_or_default();
        let end = match (&self.ends, &self.problem) {
            (Some(ends), _) if *ends < jiff::Timestamp::now() => format!("expired on {}", ends.strftime("%F")),
            (Some(ends), _) => format!("expires on {}", ends.strftime("%F")),
            (None, problem) => problem.clone().unwrap_or_else(|| "its expiry date is unknown".to_owned()),
        };
        format!("{option}: {}: {end}", self.file)
    }
}

impl MemberRow {
    /// Reads a host's answer; a field of an unexpected type counts as unknown, like a missing one.
    fn of(answer: &Answer) -> Self {
        let host = answer.host.as_str();
        let not_asked = answer.not_asked();
        let unknown = |note: String| Self { host: host.to_owned(), note: Some(note), not_asked, ..Self::default() };
        let Some(result) = answer.good() else {
            let is_down = !not_asked && answer.told.as_ref().is_some_and(|(_, result)| result.contains_key("down"));
            return Self { is_down, ..unknown(answer.why_not().to_owned()) };
        };
        match result.get("ansible_facts").and_then(|facts| facts.get("etcd")).map(Self::deserialize) {
            Some(Ok(row)) => Self { host: host.to_owned(), ..row },
            Some(Err(error)) => unknown(format!("invalid answer: {error}")),
            None => unknown("no answer".to_owned()),
        }
    }

    /// Adds the row's note to those below the table.
    fn explain(&self, notes: &mut Notes) {
        let finding = match self.healthy {
            _ if self.is_stranger => Finding::NoMember,
            _ if self.not_asked => Finding::NotAsked,
            Some(true) => Finding::Incomplete,
            Some(false) => Finding::NotHealthy,
            None if self.is_down => Finding::Down,
            None => Finding::HealthUnknown,
        };
        if let Some(note) = &self.note {
            notes.add(&self.host, finding, note);
        }
        if let Some(why) = &self.why_not_asked {
            notes.add(&self.host, Finding::NotAsked, why);
        }
    }
}

/// Asks the members and shows the table.
pub(super) fn run(arguments: &Arguments) -> Exit {
    asked(arguments).map_or_else(
        |exit| exit,
        |asked| {
            let exit = show(&asked, arguments.cluster.output.json, arguments.certificate_days);
            let denied = |answer: &Answer| answer.not_asked() && answer.why_not().contains("ermission denied");
            if !arguments.cluster.connection.r#become && asked.answers.iter().any(denied) {
                console::say("help: only root can see how a member was started; use `--become`");
            }
            exit
        },
    )
}

fn asked(arguments: &Arguments) -> Result<Asked, Exit> {
    let Cluster { group, connection, output } = &arguments.cluster;
    let pattern = Value::from(group.as_str());
    let text = format!("- hosts: {pattern}\n  gather_facts: false\n  tasks:\n    - etcd_facts:\n");
    let play = Source::new("<command line>", text);
    let login = |passwords: Passwords| passwords.with_etcd(&arguments.login);
    answers::asked(&play, "etcd status", connection, output, login)
}

/// Prints the rows; a member that is not known to be healthy is exit 11. If the quorum is not known to hold, the exit code is 4 if members
/// that could not be asked may hold it, and otherwise 12. If all members are healthy, a host without one is exit 3, as in `etcd-health`.
/// Certificates that end soon are named; with `certificate_days` they are exit 9.
fn show(asked: &Asked, json: bool, certificate_days: Option<u32>) -> Exit {
    let mut rows: Vec<MemberRow> = asked.answers.iter().map(MemberRow::of).collect();
    find_strangers(&mut rows);
    let text = if json { as_json(&rows) } else { as_table(&rows) };
    let soon = ending(&rows, certificate_days.unwrap_or(WARN_DAYS));
    asked.answer(&text, || {
        for what in &soon {
            console::warn(what);
        }
        match verdict(&rows) {
            Exit::DONE if certificate_days.is_some() && !soon.is_empty() => Fault::CertificateEnds.into(),
            exit => exit,
        }
    })
}

/// Returns the certificates that end within this many days, with their hosts.
fn ending(rows: &[MemberRow], days: u32) -> Vec<String> {
    let all = rows.iter().flat_map(|row| row.certificates.iter().map(move |certificate| (row, certificate)));
    let soon = all.filter(|(_, certificate)| certificate.ends_within(days));
    soon.map(|(row, certificate)| format!("{}: {}", row.host, certificate.in_words())).collect()
}

/// Marks the hosts without a member, and says so in their rows.
fn find_strangers(rows: &mut [MemberRow]) {
    let ids: BTreeSet<String> = rows.iter().filter_map(|row| row.id.clone()).collect();
    let all_answer = |row: &MemberRow| row.members.iter().map(|entry| entry.id.clone()).collect::<BTreeSet<_>>() == ids;
    if ids.is_empty() || !rows.iter().filter(|row| row.id.is_some()).all(all_answer) {
        return;
    }
    for row in rows.iter_mut().filter(|row| row.id.is_none()) {
        row.is_stranger = true;
        row.why_not_asked = row.note.replace(STRANGER.to_owned()).filter(|_| row.not_asked);
    }
}

/// Returns the exit code for the rows: a member that does not answer does not count as healthy.
fn verdict(rows: &[MemberRow]) -> Exit {
    let strangers = rows.iter().filter(|row| row.is_stranger).count();
    if strangers > 0 {
        let members: Vec<MemberRow> = rows.iter().filter(|row| !row.is_stranger).cloned().collect();
        return match verdict(&members) {
            Exit::DONE => Fault::Refused.into(),
            exit => exit,
        };
    }
    let healthy = rows.iter().filter(|row| row.healthy == Some(true)).count();
    let not_asked = rows.iter().filter(|row| row.not_asked).count();
    let has_leader = rows.iter().any(|row| row.role.as_deref() == Some("leader"));
    if healthy == rows.len() && has_leader {
        Exit::DONE
    } else if has_leader && healthy > rows.len() / 2 {
        Fault::MemberDown.into()
    } else if not_asked > 0 && healthy + not_asked > rows.len() / 2 {
        Fault::Unreachable.into()
    } else {
        Fault::QuorumLost.into()
    }
}

/// Returns one JSON object per line.
fn as_json(rows: &[MemberRow]) -> String {
    answers::json_lines(rows.iter().filter_map(|row| serde_json::to_value(row).ok()))
}

fn as_table(rows: &[MemberRow]) -> String {
    let text = |value: &Option<String>| value.as_deref().map_or("unknown".to_owned(), escaped_line);
    let mut table = Table::new();
    let mut header = vec!["host", "member", "id", "version", "cluster", "role", "raft index", "db size"];
    // A cluster without TLS has no certificates.
    let secure = rows.iter().any(|row| !row.certificates.is_empty());
    header.extend(secure.then_some("certificates until"));
    header.push("health");
    let mut notes = Notes::default();
    table.load_preset(presets::NOTHING).set_header(header);
    for row in rows {
        let index = row.raft_index.map_or("unknown".to_owned(), |index| index.to_string());
        let size = row.db_size.map_or("unknown".to_owned(), |size| indicatif::BinaryBytes(size).to_string());
        let health = match row.healthy {
            Some(true) => "healthy",
            Some(false) => "unhealthy",
            None if row.is_stranger => "not a member",
            None if row.is_down => "down",
            None => "unknown",
        };
        row.explain(&mut notes);
        let (host, id) = (escaped_line(&row.host), text(&row.id));
        let (member, version, cluster, role) =
            (text(&row.member), text(&row.version), text(&row.cluster_version), text(&row.role));
        let first_end = row.certificates.iter().filter_map(|certificate| certificate.ends).min();
        let until = first_end.map_or("unknown".to_owned(), |ends| ends.strftime("%F").to_string());
        let mut cells = vec![host, member, id, version, cluster, role, index, size];
        cells.extend(secure.then_some(until));
        cells.push(health.to_owned());
        table.add_row(cells);
    }
    for column in [6, 7] {
        if let Some(column) = table.column_mut(column) {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    notes.below(&table.lines().map(|line| line.trim_end().to_owned() + "\n").collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(host: &str, role: &str, healthy: Option<bool>) -> MemberRow {
        let role = Some(role.to_owned());
        MemberRow { host: host.to_owned(), role, healthy, raft_index: Some(12), ..MemberRow::default() }
    }

    /// A member that does not answer is shown as unknown and never counts as healthy.
    #[test]
    fn no_answer_does_not_count_as_healthy() {
        let rows = [row("n1", "leader", Some(true)), row("n2", "follower", Some(true)), row("n3", "follower", None)];
        assert_eq!(verdict(&rows), Exit(11));
        assert_eq!(verdict(&rows[1..]), Exit(12), "no leader seen");
        assert_eq!(verdict(&rows[..2]), Exit::DONE);
        assert_eq!(verdict(&[]), Exit(12));
        // Members that could not be asked may serve, as long as they could be a quorum.
        let not_asked = || MemberRow { not_asked: true, ..row("n3", "", None) };
        assert_eq!(verdict(&[not_asked(), not_asked(), not_asked()]), Exit(4));
        assert_eq!(verdict(&[rows[1].clone(), not_asked(), not_asked()]), Exit(4));
        assert_eq!(verdict(&[rows[0].clone(), rows[1].clone(), not_asked()]), Exit(11));
        assert_eq!(verdict(&[rows[2].clone(), rows[2].clone(), not_asked()]), Exit(12));
        let table = as_table(&rows);
        assert!(table.lines().nth(3).unwrap().ends_with("unknown"), "{table}");
    }

    #[test]
    fn a_host_without_a_member_is_not_reported_as_down() {
        let member = |host: &str, role: &str| MemberRow {
            id: Some(host.to_owned()),
            members: ["n1", "n2"].map(|id| Entry { id: id.to_owned() }).to_vec(),
            ..row(host, role, Some(true))
        };
        let mut rows = [member("n1", "leader"), member("n2", "follower"), row("n3", "", None)];
        find_strangers(&mut rows);
        assert_eq!(verdict(&rows), Exit(3));
        assert!(as_table(&rows).contains("\nn3 is not a member: all members of the cluster answer on other hosts"));
        let unasked = MemberRow { not_asked: true, note: Some("no such unit".to_owned()), ..row("n3", "", None) };
        let mut rows = [member("n1", "leader"), member("n2", "follower"), unasked];
        find_strangers(&mut rows);
        assert!(
            as_table(&rows).ends_with("on other hosts\nn3 could not be asked: no such unit\n"),
            "{}",
            as_table(&rows)
        );
        // One of the members does not answer, so it may be on that host.
        let mut rows = [member("n1", "leader"), row("n3", "", None)];
        find_strangers(&mut rows);
        assert_eq!(verdict(&rows), Exit(12));
    }

    #[test]
    fn a_member_is_only_called_down_if_its_host_was_asked() {
        let refused = |not_asked: bool| {
            let note = Some("n3: connection refused".to_owned());
            as_table(&[MemberRow { note, not_asked, is_down: !not_asked, ..row("n3", "", None) }])
        };
        assert!(refused(false).ends_with(" down\n\nn3 is down: connection refused\n"), "{}", refused(false));
        assert!(refused(true).ends_with(" unknown\n\nn3 could not be asked: connection refused\n"));
    }

    #[test]
    fn an_answer_of_another_shape_is_unknown() {
        use crate::events::Status;
        let row = |status: Status, facts: Value| {
            let result = serde_json::json!({"ansible_facts": {"etcd": facts}}).as_object().unwrap().clone();
            MemberRow::of(&Answer { host: "n1".to_owned(), told: Some((status, result)) })
        };
        let good = row(Status::Ok, serde_json::json!({"role": "leader", "healthy": true, "x": 1}));
        assert_eq!((good.host.as_str(), good.healthy), ("n1", Some(true)));
        let bad = row(Status::Ok, serde_json::json!({"healthy": "yes"}));
        assert_eq!(bad.healthy, None);
        assert!(bad.note.unwrap().contains("invalid answer"));
        assert_eq!(row(Status::Unreachable, serde_json::json!({"healthy": true})).healthy, None);
    }

    #[test]
    fn answers_of_members_do_not_break_the_table() {
        let mut liar = row("n1", "leader", Some(true));
        liar.member = Some("\u{1b}[2Jx\nn2 healthy".to_owned());
        let table = as_table(&[liar, row("n2", "follower", Some(true))]);
        assert_eq!(table.lines().count(), 3, "{table}");
        assert!(!table.contains('\u{1b}'));
        let mut note = row("n1", "leader", None);
        note.note = Some("it is so\ndo that".to_owned());
        assert!(as_table(&[note]).ends_with("unknown\n\nn1 is not known to be healthy: it is so\n  do that\n"));
    }

    #[test]
    fn the_first_end_of_a_certificate_is_in_the_table_and_named_in_time() {
        let certificate = |days: i64| Certificate {
            file: "/c.pem".to_owned(),
            options: vec!["cert-file".to_owned()],
            ends: jiff::Timestamp::from_second(jiff::Timestamp::now().as_second() + days * 24 * 60 * 60 + 60).ok(),
            problem: None,
        };
        let mut rows = [row("n1", "leader", Some(true)), row("n2", "follower", Some(true))];
        assert!(!as_table(&rows).contains("certificates"));
        rows[0].certificates = vec![certificate(400), certificate(20)];
        let day = rows[0].certificates[1].ends.unwrap().strftime("%F").to_string();
        assert!(as_table(&rows).lines().nth(1).unwrap().contains(&day));
        assert_eq!(ending(&rows, 30), [format!("n1: cert-file: /c.pem: expires on {day}")]);
        assert_eq!(ending(&rows, 10), Vec::<String>::new());
        rows[0].certificates = vec![Certificate { ends: None, ..certificate(1) }];
        assert_eq!(ending(&rows, 10).len(), 1);
    }
}
