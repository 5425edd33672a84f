//! Results formatted for people: indented lines, command output as separate lines, and long texts cut in the middle.

use crate::events::{Seen, ToCome, Verdict};
use serde_json::{Map, Value};

use crate::report::escape::{escaped, escaped_line};
use crate::report::hosts::{named, together};

/// Number of lines to show from the start of a text: the start says what it is, the end why it failed. 200 is what people read of one failure.
const HEAD: usize = 60;
const TAIL: usize = 140;

/// Maximum number of characters to show of one line: a few screen lines, so that a line of a gigabyte does not scroll everything away.
const LONGEST: usize = 1000;

/// Maximum depth to which lists and mappings are laid out; deeper ones are shown on one line.
const DEEPEST: usize = 6;

/// The keys of a failure that are shown first, in this order.
const FIRST: [&str; 5] = ["msg", "cmd", "rc", "stderr", "stdout"];

/// Returns the result as indented lines, without repetitions and data for programs.
pub(super) fn of_result(result: &Map<String, Value>, without_msg: bool) -> String {
    let mut out = String::new();
    let first = FIRST.iter().filter_map(|key| result.get_key_value(*key));
    let others = result.iter().filter(|(key, _)| !FIRST.contains(&key.as_str()));
    for (key, value) in first.chain(others) {
        let says_nothing = matches!(value, Value::Null) || value.as_str() == Some("");
        if says_nothing || is_for_programs(key, result) || (without_msg && key == "msg") {
            continue;
        }
        entry(&mut out, 1, &escaped_line(key), value);
    }
    out
}

fn is_for_programs(key: &str, result: &Map<String, Value>) -> bool {
    let repeats = key.strip_suffix("_lines").is_some_and(|text| result.contains_key(text));
    repeats
        || key.starts_with("_ansible")
        || matches!(key, "changed" | "failed" | "skipped" | "unreachable" | "invocation" | "start" | "end" | "delta")
}

fn entry(out: &mut String, depth: usize, key: &str, value: &Value) {
    let indent = "    ".repeat(depth);
    match value {
        Value::String(text) if text.trim_end_matches('\n').contains('\n') => {
            out.push_str(&format!("{indent}{key}:\n{}", block(text, depth + 1)));
        }
        Value::String(text) => {
            out.push_str(&format!("{indent}{key}: {}\n", line(text.trim_end_matches('\n'))));
        }
        Value::Array(items) if depth < DEEPEST && items.iter().any(is_wide) => {
            out.push_str(&format!("{indent}{key}:\n"));
            for item in items.iter().take(HEAD) {
                entry(out, depth + 1, "-", item);
            }
            if items.len() > HEAD {
                out.push_str(&format!("{indent}    [... {} more]\n", items.len() - HEAD));
            }
        }
        Value::Object(map) if depth < DEEPEST && !map.is_empty() => {
            out.push_str(&format!("{indent}{key}:\n"));
            for (key, value) in map.iter().take(TAIL) {
                entry(out, depth + 1, &escaped_line(key), value);
            }
            if map.len() > TAIL {
                out.push_str(&format!("{indent}    [... {} more]\n", map.len() - TAIL));
            }
        }
        value => out.push_str(&format!("{indent}{key}: {}\n", line(&value.to_string()))),
    }
}

/// Whether a list with this value in it is easier to read on several lines.
fn is_wide(value: &Value) -> bool {
    match value {
        Value::String(text) => text.len() > 40 || text.contains('\n'),
        Value::Array(_) | Value::Object(_) => true,
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}

/// Escapes a text of several lines, and indents all but the first.
pub(super) fn lines(text: &str) -> String {
    escaped(text).replace('\n', "\n  ")
}

/// Formats a text of several lines, indented, with its middle left out if it is long.
pub(super) fn block(text: &str, depth: usize) -> String {
    let indent = "    ".repeat(depth);
    let text = escaped(text.trim_end_matches('\n'));
    let count = text.lines().count();
    let mut out = String::new();
    for (number, line) in text.lines().enumerate() {
        if count > HEAD + TAIL && number == HEAD {
            out.push_str(&format!("{indent}[... {} lines omitted]\n", count - HEAD - TAIL));
        }
        if count <= HEAD + TAIL || number < HEAD || number >= count - TAIL {
            out.push_str(format!("{indent}{}", cut(line)).trim_end());
            out.push('\n');
        }
    }
    out
}

/// Shortens a long line.
fn cut(line: &str) -> String {
    match line.char_indices().nth(LONGEST) {
        None => line.to_owned(),
        Some((at, _)) => {
            let (shown, rest) = line.split_at(at);
            format!("{shown} [... {} characters omitted]", rest.chars().count())
        }
    }
}

/// Formats text from a host on one line.
pub(super) fn line(text: &str) -> String {
    cut(&escaped_line(text))
}

/// Formats a loop's item on one line.
pub(super) fn of_item(item: &Value) -> String {
    line(&item.as_str().map_or_else(|| item.to_string(), str::to_owned))
}

/// Describes a handler that did not run. `again` is the command that continues the run.
pub(super) fn of_left_handler(handler: &str, hosts: &[String], again: &str) -> String {
    let (handler, hosts) = (line(handler), line(&hosts.join(", ")));
    format!(
        "[WARNING]: the handler `{handler}` is still due on {hosts}: it was notified, but has not succeeded there; {again} runs it"
    )
}

/// Describes a handler that an earlier run has left due. `runs` says whether this run notifies it again.
pub(super) fn of_inherited_handler(handler: &str, hosts: &[String], run: &str, runs: bool) -> String {
    let (handler, hosts, run) = (line(handler), line(&hosts.join(", ")), line(run));
    if runs {
        return format!(
            "due: the handler `{handler}` on {hosts}: run {run} did not finish it, so this run notifies it again"
        );
    }
    format!(
        "[WARNING]: the handler `{handler}` has not run on {hosts}, since run {run} failed; `quorate resume {run}` runs it, and `--forget` with it \
         drops it"
    )
}

/// Describes the current route to a host, and why the previous one is no longer used.
pub(super) fn of_way(host: &str, through: &str, why: &str) -> String {
    let why = if why.is_empty() { String::new() } else { format!("; {}", line(why)) };
    format!("route: [{}] is now reached through {}{why}", line(host), line(through))
}

/// Formats a round's item on one line, as its `name` if it has one.
pub(super) fn of_round(item: &Value) -> String {
    of_item(item.get("name").unwrap_or(item))
}
/// Describes the state of a cluster at the end of the run: how many members served, and why the others did not.
pub(super) fn of_cluster(seen: &Seen) -> String {
    let Seen { cluster, members, out, unguarded } = seen;
    let serve = members.saturating_sub(u64::try_from(out.len()).unwrap_or(u64::MAX));
    let mut text = format!("  cluster {}: {serve} of {members} members serving\n", line(cluster));
    for (why, hosts) in together(out.iter().map(|(host, why)| (host.as_str(), why.as_str()))) {
        text.push_str(&format!("    {}: {}\n", named(&hosts, false), line(why)));
    }
    if !unguarded.is_empty() {
        text.push_str(&format!("    guard disabled (quorate_guard: none) on {}\n", named(unguarded, false)));
    }
    text
}

/// Describes a guard's answer. A refusal halts the run, and the halt gives the reason, so it is only repeated here if `verbose`.
pub(super) fn of_verdict(host: &str, verdict: &Verdict, verbose: bool) -> String {
    let word = if verdict.may { "may stop" } else { "must not stop" };
    let reason = if verdict.may || verbose { format!(": {}", line(&verdict.reason)) } else { String::new() };
    format!("guard: [{}] {word}{reason}", line(host))
}

/// Describes a stop that the guard was not asked about.
pub(super) fn of_unasked(host: &str, what: &str) -> String {
    format!("[WARNING]: {}: {} without the guard's permission", line(host), line(what))
}

/// Describes what may still stop a member, as a line of the recap.
pub(super) fn of_stop_to_come(stop: &ToCome) -> String {
    let time = |time: jiff::Timestamp| time.strftime("%F %T UTC");
    let due = stop.due.map(|due| format!(", at {}", time(due))).unwrap_or_default();
    let gate = match (stop.gated, stop.gate_until) {
        (true, Some(until)) => format!("; a gate keeps members from stopping together until {}", time(until)),
        (true, None) => String::new(),
        (false, _) => "; no gate can hold it".to_owned(),
    };
    format!("  still to come on {}: {}{due}{gate}\n", line(&stop.host), line(&stop.what))
}
