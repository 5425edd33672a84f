//! `quorate status`: shows all guarded clusters of an inventory in one table.

use comfy_table::{Table, presets};
use serde::Deserialize;
use serde_json::{Value, json};

use super::answers::{self, Asked};
use super::arguments::AnyCluster;
use super::console;
use super::exit::Exit;
use super::notes::{Finding, Notes};
use crate::events::Fault;
use crate::report::{escaped, escaped_line};

/// A reason for or against a stop with more characters is printed below the table.
const LONGEST: usize = 56;

/// What `guard_status` returns.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct Found {
    clusters: Vec<Cluster>,
    unasked_hosts: Vec<UnaskedHost>,
    doubts: Vec<String>,
}

/// A host that could not be searched for members.
#[derive(Clone, Debug, Deserialize)]
struct UnaskedHost {
    host: String,
    fault: Fault,
    why: String,
}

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
    down: bool,
    leader: Option<bool>,
    may_stop: bool,
    why: String,
    stop_on_hold: bool,
    /// In seconds.
    gate_stays: u64,
}

impl Found {
    /// Returns the answer of the host that asked for all. If there is none, no host counts as asked.
    fn of(asked: &Asked) -> Self {
        let found = asked.answers.iter().find_map(|answer| Self::deserialize(answer.good()?).ok());
        found.unwrap_or_else(|| {
            let unasked = asked.answers.iter().map(|answer| UnaskedHost {
                host: answer.host.clone(),
                fault: Fault::Unreachable,
                why: answer.why_not().to_owned(),
            });
            Self { unasked_hosts: unasked.collect(), ..Self::default() }
        })
    }

    /// Returns the fault that decides the exit code. A host key that is not trusted must be investigated first.
    fn fault(&self) -> Option<Fault> {
        if self.unasked_hosts.iter().any(|unasked| unasked.fault == Fault::HostKey) {
            return Some(Fault::HostKey);
        }
        let of_hosts = match self.unasked_hosts.as_slice() {
            [] => self.clusters.is_empty().then_some(Fault::Refused),
            _ => Some(Fault::Unreachable),
        };
        self.clusters.iter().filter_map(Cluster::fault).chain(of_hosts).reduce(Fault::gravest)
    }

    fn members(&self) -> impl Iterator<Item = &Member> {
        self.clusters.iter().flat_map(|cluster| &cluster.members)
    }

    /// Returns the notes about the hosts that could not be asked.
    fn unasked(&self) -> Notes {
        let mut notes = Notes::default();
        for UnaskedHost { host, why, .. } in &self.unasked_hosts {
            notes.add(host, Finding::NotAsked, why);
        }
        notes
    }
}

impl Cluster {
    /// Returns why a member may stop or not, without repeating why a member is not healthy.
    fn why(&self, member: &Member) -> String {
        let is_quoted = |other: &&Member| {
            (other.down && member.healthy == Some(true))
                || other.note.as_ref().is_some_and(|note| member.why.contains(note))
        };
        match self.members.iter().find(is_quoted) {
            Some(other) if !member.may_stop => format!("{} must be healthy first", other.host),
            _ => member.why.clone(),
        }
    }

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
    let asked = answers::asked(&answers::as_root(group, &task), "status", connection, output, Ok);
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
    let found = Found::of(asked);
    let text = if json { as_json(&found.clusters) } else { as_text(&found) };
    asked.answer(&text, || {
        if json && !found.unasked_hosts.is_empty() {
            console::say(&found.unasked().text());
        }
        for doubt in &found.doubts {
            console::say(&format!("[WARNING]: {}", escaped(doubt)));
        }
        for cluster in &found.clusters {
            if let Some(problem) = &cluster.problem {
                console::say(&format!("error: {}: {}", escaped_line(&cluster.name), escaped(problem)));
            }
        }
        if found.clusters.is_empty() && found.unasked_hosts.is_empty() {
            console::say(
                "no guarded cluster was found\n  help: name the guards in the inventory, such as `quorate_guards: [galera]`; `quorate guards` lists them",
            );
        }
        found.fault().map_or(Exit::DONE, Exit::from)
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

/// Returns the table, and below it what is wrong.
fn as_text(found: &Found) -> String {
    let mut notes = found.unasked();
    let is_asked = |member: &&Member| found.unasked_hosts.iter().all(|unasked| unasked.host != member.host);
    for member in found.members().filter(is_asked) {
        let Some(note) = &member.note else { continue };
        match member.healthy {
            Some(_) if member.down => {
                notes.add(&member.host, Finding::Down, note);
            }
            Some(_) => notes.add(&member.host, Finding::NotHealthy, note),
            None => notes.add(&member.host, Finding::HealthUnknown, note),
        }
    }
    let table = as_table(found, &mut notes);
    notes.below(&table) + &found.members().filter_map(of_gate).map(|line| line + "\n").collect::<String>()
}

/// Returns the table, and adds the reasons that are too long for it to the notes.
fn as_table(found: &Found, notes: &mut Notes) -> String {
    if found.members().next().is_none() {
        return String::new();
    }
    let mut table = Table::new();
    table.load_preset(presets::NOTHING);
    let has_leaders = found.members().any(|member| member.leader.is_some());
    let mut header = vec!["cluster", "host", "unit", "health", "may stop now"];
    if has_leaders {
        header.insert(3, "role");
    }
    table.set_header(header);
    for cluster in &found.clusters {
        for member in &cluster.members {
            let health = match member.healthy {
                Some(true) => "healthy",
                Some(false) => "unhealthy",
                None => "unknown",
            };
            let role = match member.leader {
                Some(true) => "leader",
                Some(false) => "follower",
                None => "",
            };
            let may_stop = may_stop(member, &cluster.why(member), notes);
            let mut cells = vec![&*cluster.name, &*member.host, &*member.unit];
            cells.extend(has_leaders.then_some(role));
            cells.extend([health, &may_stop]);
            table.add_row(cells.into_iter().map(escaped_line));
        }
    }
    table.lines().map(|line| line.trim_end().to_owned() + "\n").collect()
}

/// Returns the cell that says whether the member may stop. A long reason becomes a note.
fn may_stop(member: &Member, why: &str, notes: &mut Notes) -> String {
    let (answer, finding) = if member.may_stop { ("yes", Finding::MayStop) } else { ("no", Finding::MayNotStop) };
    if why.chars().count() <= LONGEST && !why.contains('\n') {
        return format!("{answer}: {why}");
    }
    notes.add(&member.host, finding, why);
    answer.to_owned()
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
            "the gate of {unit} stays for {minutes} min, because a run left a stop for later; until then, a stop by hand also waits for its turn"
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
    fn a_host_that_could_not_be_asked_may_have_a_member() {
        let fault = |clusters: &[&str], faults: &[Fault]| {
            let unasked = |fault: &Fault| UnaskedHost { host: String::new(), fault: *fault, why: String::new() };
            let clusters = clusters.iter().map(|states| cluster(states)).collect();
            Found { clusters, unasked_hosts: faults.iter().map(unasked).collect(), doubts: Vec::new() }.fault()
        };
        assert_eq!(fault(&[], &[]), Some(Fault::Refused));
        assert_eq!(fault(&["hhh"], &[]), None);
        assert_eq!(fault(&[], &[Fault::Unreachable]), Some(Fault::Unreachable));
        assert_eq!(fault(&["hhh"], &[Fault::Failed]), Some(Fault::Unreachable));
        assert_eq!(fault(&["hhu"], &[Fault::Unreachable]), Some(Fault::MemberDown));
        assert_eq!(fault(&["hhu"], &[Fault::Unreachable, Fault::HostKey]), Some(Fault::HostKey));
    }

    #[test]
    fn the_reason_why_a_member_is_down_is_given_once_below_a_narrow_table() {
        let reason = "n1 cannot connect to 192.0.2.13:2379: connection refused";
        let mut one = cluster("hhs");
        for (member, host) in one.members.iter_mut().zip(["n1", "n2", "n3"]) {
            member.host = host.to_owned();
            member.why = format!("n3 is down: {reason}; n3 must serve before another member stops");
        }
        one.members[2].note = Some(reason.to_owned());
        one.members[2].down = true;
        one.members[2].why = "a long reason ".repeat(10);
        let text = as_text(&Found { clusters: vec![one], ..Found::default() });
        let (table, notes) = text.split_once("\n\n").unwrap();
        assert!(table.lines().all(|line| line.len() < 80), "{text}");
        assert_eq!(table.matches("no: n3 must be healthy first").count(), 2, "{text}");
        assert!(notes.starts_with(&format!("n3 is down: {reason}\nn3 may not stop: a long")), "{text}");
        assert_eq!(text.matches("connection refused").count(), 1, "{text}");
    }

    #[test]
    fn answers_of_members_do_not_break_the_table() {
        let mut one = cluster("s");
        one.members[0].note = Some("\u{1b}[2Jx\nsecond line".to_owned());
        one.members[0].unit = "\u{1b}[2Jx\nsecond line".to_owned();
        let text = as_text(&Found { clusters: vec![one], ..Found::default() });
        assert!(text.split("\n\n").next().unwrap().lines().count() == 2 && !text.contains('\u{1b}'), "{text}");
    }
}
