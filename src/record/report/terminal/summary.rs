//! The end of a run: Ansible's recap, the results of rolling plays, why the run stopped, and what to do next.

use std::collections::BTreeMap;
use std::time::Duration;

use comfy_table::{Table, presets};

use super::Look;
use super::lines::banner;
use crate::events::{Counters, Downgraded, Standing, State, Upgraded};
use crate::report::advice;
use crate::report::brief::failures;
use crate::report::hosts::{named, together};
use crate::report::style::{Style, Tone};
use crate::report::value::{line, lines, of_cluster, of_stop_to_come};

/// With more hosts than this, the lines of those that failed are far up, and their lines of the recap stand among many others.
const SEEN_AT_ONCE: usize = 16;

/// Returns the complete summary, for people. The recap starts from what earlier playbooks have `counted`.
pub(super) fn of(state: &State, mut counted: BTreeMap<String, Counters>, look: &Look) -> String {
    state.add_counters_to(&mut counted);
    let mut out = banner("PLAY RECAP", look.width) + &came_to(state, &counted, look);
    if state.recap.len() > SEEN_AT_ONCE {
        let failures = failures(state, "");
        if !failures.is_empty() {
            out.push_str("FAILED\n");
        }
        for (why, hosts) in together(failures.iter().map(|(host, why)| (host.as_str(), why.as_str()))) {
            let text = format!("  {}: {}\n", named(&hosts, true), line(why));
            out.push_str(&look.style.paint(Tone::Failed, &text));
        }
        out.push_str(if failures.is_empty() { "" } else { "\n" });
    }
    let untouched = state.untouched();
    if !untouched.is_empty() {
        out.push_str("NOT RUN\n");
        let told = |why: &Option<String>| why.clone().unwrap_or_else(|| "no task was run on it".to_owned());
        let reasons: Vec<(String, String)> = untouched.iter().map(|(host, why)| (host.clone(), told(why))).collect();
        for (reason, hosts) in together(reasons.iter().map(|(host, why)| (host.as_str(), why.as_str()))) {
            out.push_str(&format!("  {}: {}\n", named(&hosts, look.verbosity > 0), line(reason)));
        }
        out.push('\n');
    }
    let others = state.hosts.iter().filter(|host| !state.open_acts.contains_key(*host));
    let open = state.open_acts.keys().chain(others).filter_map(|host| Some((host, state.in_doubt(host)?)));
    let open: Vec<(&String, String)> = open.collect();
    for (act, hosts) in together(open.iter().map(|(host, act)| (host.as_str(), act.as_str()))) {
        let text = format!("UNFINISHED [{}]: {}; its outcome is not known yet\n", named(&hosts, true), line(act));
        out.push_str(&look.style.paint(Tone::Failed, &text));
    }
    out.push_str(&halted(state, look));
    out.push_str(&last_lines(state, look));
    out
}

/// Returns the recap, and the results of rolling plays so far.
fn came_to(state: &State, recap: &BTreeMap<String, Counters>, look: &Look) -> String {
    let mut out = String::new();
    for (host, counters) in recap {
        out.push_str(&recap_line(&line(host), counters, look.style));
    }
    out.push('\n');
    if !state.members.is_empty() {
        out.push_str(&members(state));
    }
    for one in state.now_upgraded() {
        out.push_str(&format!("UPGRADED\n  {}\n\n", upgraded(one)));
    }
    for one in &state.downgraded {
        out.push_str(&format!("DOWNGRADED\n  {}\n\n", downgraded(one)));
    }
    if !state.defragmented.is_empty() {
        out.push_str(&defragmented(state));
    }
    if !state.backups.is_empty() {
        out.push_str(&backups(state));
    }
    out + &clusters(state)
}

/// Describes each cluster at the end of the run.
fn clusters(state: &State) -> String {
    let all: String = state.clusters.iter().map(of_cluster).chain(state.to_come.iter().map(of_stop_to_come)).collect();
    if all.is_empty() { all } else { format!("CLUSTERS\n{all}\n") }
}

/// Returns why the run stopped early, if it did, and the next step.
fn halted(state: &State, look: &Look) -> String {
    let Some(halt) = &state.halt else { return String::new() };
    let mut text = format!("HALTED: {}\n", lines(&halt.reason));
    if !halt.next.is_empty() {
        text.push_str(&format!("  next: {}\n", advice::after_halt(state, halt)));
    }
    look.style.paint(Tone::Failed, &text) + "\n"
}

/// Returns the summary of a run without a last event.
pub(super) fn left_open(state: &State, look: &Look, goes_on: bool) -> String {
    let title = if goes_on { "SO FAR" } else { "INTERRUPTED" };
    let mut out = banner(title, look.width) + &came_to(state, &state.recap, look) + "HOSTS\n";
    for (host, standing) in state.standings() {
        let (tone, more) = match standing {
            Standing::Done => (Tone::Ok, String::new()),
            Standing::InDoubt => {
                let begun =
                    state.in_doubt(&host).map(|act| format!(": {} was running", line(&act))).unwrap_or_default();
                (Tone::Failed, format!("{begun}; its outcome is unknown"))
            }
            Standing::Failed => (Tone::Failed, String::new()),
            Standing::Begun => (Tone::Changed, String::new()),
            Standing::Untouched => (Tone::Skipped, String::new()),
        };
        out.push_str(&look.style.paint(tone, &format!("  {}: {}{more}\n", line(&host), standing.words())));
    }
    out.push('\n');
    out.push_str(&halted(state, look));
    out.push_str(&kept(state, look));
    let after = duration(state.elapsed);
    let end = if goes_on {
        format!("the run is still running; this is its state after {after}\n")
    } else {
        let why = "it was killed, its machine went down, or its journal could not be written";
        let next = advice::unfinished(state);
        format!("next: {next}\nthe run ended without a result, after {after} or later: {why}\n")
    };
    out + &look.style.paint(if goes_on { Tone::Dim } else { Tone::Failed }, &end)
}

/// Formats a host's counters as Ansible does: the name in 26 columns, every number in 4.
fn recap_line(host: &str, counted: &Counters, style: Style) -> String {
    let Counters { ok, changed, unreachable, failed, skipped, rescued, ignored } = *counted;
    let tone = match counted {
        _ if failed > 0 || unreachable > 0 => Tone::Failed,
        _ if changed > 0 => Tone::Changed,
        _ => Tone::Ok,
    };
    let name = style.paint(tone, &format!("{host:<26}"));
    let line = format!(
        "{name} : ok={ok:<4} changed={changed:<4} unreachable={unreachable:<4} failed={failed:<4} skipped={skipped:<4} rescued={rescued:<4} ignored={ignored:<4}"
    );
    line + "\n"
}

fn members(state: &State) -> String {
    let mut table = Table::new();
    // The number of transactions is only shown if a member had more than one.
    let again = state.members.iter().any(|rolled| rolled.rolls > 1);
    let rolls = |text: String| again.then_some(text);
    let header = ["host", "member", "before", "now"].map(str::to_owned).into_iter().chain(rolls("rolls".to_owned()));
    table.load_preset(presets::NOTHING).set_header(header.chain(["down", "outcome"].map(str::to_owned)));
    for rolled in &state.members {
        let [host, member, from, to, outcome] =
            [&rolled.host, &rolled.member, &rolled.from, &rolled.to, &rolled.outcome].map(|text| line(text));
        let row = [host, member, from, to].into_iter().chain(rolls(rolled.rolls.to_string()));
        table.add_row(row.chain([duration(rolled.down), outcome]));
    }
    format!("MEMBERS\n{}\n\n", trimmed(&table))
}

fn defragmented(state: &State) -> String {
    let mut table = Table::new();
    table.load_preset(presets::NOTHING).set_header(["host", "member", "before", "now", "busy"]);
    for done in &state.defragmented {
        let (before, after) = (indicatif::BinaryBytes(done.before), indicatif::BinaryBytes(done.after));
        let row = [line(&done.host), line(&done.member), before.to_string(), after.to_string(), duration(done.took)];
        table.add_row(row);
    }
    format!("DATABASES\n{}\n\n", trimmed(&table))
}

/// Describes an upgraded cluster: its version now, and which versions can no longer return.
pub(in crate::report) fn upgraded(one: &Upgraded) -> String {
    let (cluster, version) = (line(&one.cluster), line(&one.version));
    let agreed = one.cluster_version.as_ref().map(|v| format!(", cluster version {}", line(v))).unwrap_or_default();
    let forward = one.forward_only.as_ref().map(|words| format!("; {}", line(words))).unwrap_or_default();
    format!("cluster {cluster}: all {} members run {version}{agreed}{forward}", one.members)
}

/// Describes a cluster after its downgrade.
pub(in crate::report) fn downgraded(one: &Downgraded) -> String {
    format!("cluster {}: all {} members run {}", line(&one.cluster), one.members, line(&one.version))
}

/// Returns the table without the spaces that fill its last column.
fn trimmed(table: &Table) -> String {
    table.lines().map(|line| format!(" {}", line.trim_end())).collect::<Vec<_>>().join("\n")
}

fn backups(state: &State) -> String {
    let mut out = "BACKUPS\n".to_owned();
    for backup in &state.backups {
        let (host, path, proof) = (line(&backup.host), line(&backup.path), line(&backup.proof));
        out.push_str(&format!("  [{host}] {path} ({})\n    verified: {proof}\n", indicatif::BinaryBytes(backup.size)));
    }
    out + "\n"
}

fn last_lines(state: &State, look: &Look) -> String {
    let code = state.exit_code();
    let tone = if code == 0 { Tone::Ok } else { Tone::Failed };
    let mut out = String::new();
    out.push_str(&kept(state, look));
    let is_unfinished = code != 0 || !state.left_handlers.is_empty();
    let next = match is_unfinished {
        true => (state.halt.is_none() && advice::is_resumable(state)).then(|| advice::unfinished(state)),
        false => next(state).map(str::to_owned),
    };
    out.extend(next.map(|next| format!("next: {next}\n")));
    let check = match state.check {
        true if state.has_exempt_tasks => "; this was a check run, but tasks with `check_mode: false` ran for real",
        true => "; this was a check run, nothing was changed",
        false => "",
    };
    let meaning = match state.worst() {
        Some(fault) if fault.exit_code() == code => format!(": {}", fault.meaning()),
        _ => String::new(),
    };
    let last = format!("exit {code}{meaning}, after {}{check}\n", duration(state.elapsed));
    out + &look.style.paint(tone, &last)
}

/// Returns the run's ID and the place of its journal.
fn kept(state: &State, look: &Look) -> String {
    let mut out = String::new();
    if let (Some(run), Some(head)) = (&state.run, look.head.short()) {
        out.push_str(&format!("run: {}, checksum of its journal: {}\n", line(run), line(&head)));
    }
    if let Some(journal) = &look.journal {
        out.push_str(&format!("journal: {}\n", line(journal)));
    }
    look.style.paint(Tone::Dim, &out)
}

/// Returns the next step after a successful run, if there is one.
fn next(state: &State) -> Option<&'static str> {
    let changed = state.recap.values().any(|counted| counted.changed > 0);
    match state {
        _ if state.check && changed => Some("run it without --check to apply the changes"),
        State { upgraded, members, .. } if !upgraded.is_empty() && !members.is_empty() => {
            Some("nothing is left to do; `quorate etcd status` shows the cluster, and the backups stay where they are")
        }
        _ if state.had_nothing_to_do() => {
            Some("nothing, because nothing had to be changed; `quorate etcd status` shows the cluster")
        }
        _ => None,
    }
}

/// Formats a duration for people.
#[must_use]
pub fn duration(time: Duration) -> String {
    match time.as_secs() {
        0..60 => format!("{:.1} s", time.as_secs_f64()),
        seconds @ 60..3600 => format!("{} min {:02} s", seconds / 60, seconds % 60),
        seconds => format!("{} h {:02} min", seconds / 3600, seconds % 3600 / 60),
    }
}
