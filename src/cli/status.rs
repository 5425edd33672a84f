//! `quorate status`: shows all guarded clusters of an inventory in one table.

use comfy_table::{Table, presets};
use indexmap::IndexSet;
use serde::Deserialize;
use serde_json::{Value, json};

use super::answers::{self, Asked};
use super::arguments::AnyCluster;
use super::console;
use super::exit::Exit;
use crate::events::Fault;
use crate::inventory::Source;
use crate::report::{escaped, escaped_line};

/// Reasons with more characters are printed below the table.
const LONGEST: usize = 70;

/// A cluster, as `guard_status` returns it.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct Cluster {
    name: String,
    members: Vec<Member>,
    problem: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct Member {
    host: String,
    unit: String,
    /// `None` if its host could not be asked.
    healthy: Option<bool>,
    note: Option<String>,
    leader: Option<bool>,
    may_stop: bool,
    why: String,
    stop_on_hold: bool,
    /// In seconds.
    gate_stays: u64,
}

impl Cluster {
    /// The fault of the cluster, if it has one.
    fn fault(&self) -> Option<Fault> {
        let healthy = self.members.iter().filter(|member| member.healthy == Some(true)).count();
        let not_asked = self.members.iter().filter(|member| member.healthy.is_none()).count();
        let half = self.members.len() / 2;
        match () {
            () if self.problem.is_some() => Some(Fault::Input),
            () if healthy == self.members.len() => None,
            () if healthy > half => Some(Fault::MemberDown),
            () if healthy + not_asked > half => Some(Fault::Unreachable),
            () => Some(Fault::QuorumLost),
        }
    }
}

/// Asks the members and shows the table.
pub(super) fn run(arguments: &AnyCluster) -> Exit {
    let AnyCluster { group, connection, output } = arguments;
    let task = json!({ "guard_status": {}, "run_once": true });
    let play = json!([{ "hosts": group, "gather_facts": false, "become": true, "tasks": [task] }]);
    let play = Source::new("<command line>", play.to_string());
    let asked = answers::asked(&play, "status", connection, output, Ok);
    asked.map_or_else(
        |exit| exit,
        |mut asked| {
            // One host answers for all.
            if asked.answers.iter().any(|answer| answer.told.is_some()) {
                asked.answers.retain(|answer| answer.told.is_some());
            }
            show(&asked, output.json)
        },
    )
}

fn show(asked: &Asked, json: bool) -> Exit {
    let results = asked.answers.iter().filter_map(|answer| answer.good()?.get("clusters"));
    let clusters: Vec<Cluster> = results.filter_map(|found| Vec::deserialize(found).ok()).next().unwrap_or_default();
    let text = if json { as_json(&clusters) } else { as_table(&clusters) };
    asked.answer(&text, || {
        if clusters.is_empty() {
            console::say(
                "no guarded cluster was found\n  help: name the guards in the inventory, such as `quorate_guards: [galera]`; `quorate guards` lists them",
            );
            return Fault::Refused.into();
        }
        let doubts = asked.answers.iter().find_map(|answer| answer.good()?.get("doubts")?.as_array());
        for doubt in doubts.into_iter().flatten().filter_map(Value::as_str) {
            console::say(&format!("warning: {}", escaped(doubt)));
        }
        for cluster in &clusters {
            if let Some(problem) = &cluster.problem {
                console::say(&format!("error: {}: {}", escaped_line(&cluster.name), escaped(problem)));
            }
        }
        clusters.iter().filter_map(Cluster::fault).reduce(Fault::gravest).map_or(Exit::DONE, Exit::from)
    })
}

/// Returns one JSON object per member.
fn as_json(clusters: &[Cluster]) -> String {
    let rows = clusters.iter().flat_map(|cluster| {
        cluster.members.iter().map(|member| {
            json!({
                "cluster": cluster.name,
                "host": member.host,
                "unit": member.unit,
                "healthy": member.healthy,
                "note": member.note,
                "leader": member.leader,
                "may_stop": member.may_stop,
                "why": member.why,
                "gate_stays": member.gate_stays,
                "stop_on_hold": member.stop_on_hold,
            })
        })
    });
    answers::json_lines(rows.collect::<Vec<Value>>())
}

fn as_table(clusters: &[Cluster]) -> String {
    if clusters.iter().all(|cluster| cluster.members.is_empty()) {
        return String::new();
    }
    let mut table = Table::new();
    table.load_preset(presets::NOTHING);
    let has_leaders = clusters.iter().flat_map(|cluster| &cluster.members).any(|member| member.leader.is_some());
    let mut header = vec!["cluster", "host", "unit", "health", "may stop now"];
    if has_leaders {
        header.insert(3, "role");
    }
    table.set_header(header);
    let mut notes = IndexSet::new();
    let mut short = |text: &str| match text.chars().count() {
        ..=LONGEST => text.to_owned(),
        _ => format!("see [{}]", notes.insert_full(escaped_line(&text.replace('\n', "; "))).0 + 1),
    };
    for (cluster, member) in clusters.iter().flat_map(|cluster| cluster.members.iter().map(move |one| (cluster, one))) {
        let health = match member.healthy {
            Some(true) => "healthy",
            Some(false) => "unhealthy",
            None => "unknown",
        };
        let note = member.note.as_deref().map_or_else(String::new, |note| format!(": {}", short(note)));
        let role = match member.leader {
            Some(true) => "leader",
            Some(false) => "follower",
            None => "",
        };
        let may = format!("{}: {}", if member.may_stop { "yes" } else { "no" }, short(&member.why));
        let (health, mut cells) = (format!("{health}{note}"), vec![&*cluster.name, &*member.host, &*member.unit]);
        cells.extend(has_leaders.then_some(role));
        cells.extend([health.as_str(), may.as_str()]);
        table.add_row(cells.into_iter().map(|cell| escaped_line(&cell.replace('\n', "; "))));
    }
    let gates = clusters.iter().flat_map(|cluster| &cluster.members).filter_map(of_gate);
    let notes = notes.iter().zip(1..).map(|(note, number)| format!("[{number}] {note}"));
    table.lines().chain(notes).chain(gates).map(|line| line.trim_end().to_owned() + "\n").collect()
}

/// Returns a line about the member's gate, if something waits there or is still to come.
fn of_gate(member: &Member) -> Option<String> {
    let Member { host, unit, .. } = member;
    let text = match member.gate_stays.div_ceil(60) {
        _ if member.stop_on_hold => format!(
            "a stop of {unit} is on hold at its gate; once the cluster is healthy, `quorate run restart --limit {host}` ends the wait with a restart"
        ),
        0 => return None,
        minutes => format!(
            "the gate of {unit} stays for {minutes} min, for what a run has left; until then, a stop by hand waits for its turn"
        ),
    };
    Some(escaped_line(&format!("{host}: {text}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Members that are healthy (`h`), not healthy (`s`), or on a host that could not be asked (`u`).
    fn cluster(states: &str) -> Cluster {
        let member = |state| Member { healthy: (state != 'u').then_some(state == 'h'), ..Member::default() };
        Cluster { members: states.chars().map(member).collect(), ..Cluster::default() }
    }

    #[test]
    fn a_member_that_is_not_known_to_be_healthy_does_not_count() {
        let fault = |states: &str| cluster(states).fault();
        assert_eq!(fault("hhh"), None);
        assert_eq!((fault("hhs"), fault("hhu")), (Some(Fault::MemberDown), Some(Fault::MemberDown)));
        assert_eq!((fault("huu"), fault("uuu")), (Some(Fault::Unreachable), Some(Fault::Unreachable)));
        assert_eq!((fault("hss"), fault("ssu")), (Some(Fault::QuorumLost), Some(Fault::QuorumLost)));
    }

    #[test]
    fn answers_of_members_do_not_break_the_table() {
        let mut one = cluster("s");
        one.members[0].note = Some("\u{1b}[2Jx\nsecond line".to_owned());
        let table = as_table(&[one]);
        assert!(table.lines().count() == 2 && !table.contains('\u{1b}'), "{table}");
    }
}
