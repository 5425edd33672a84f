//! `quorate receipts`: reconstructs a run from the hosts alone, for when the machine that ran it is lost with its journal.

use std::collections::BTreeSet;

use comfy_table::{Table, presets};
use serde_json::{Map, Value, json};

use super::answers::{self, Answer};
use super::arguments::{Cluster, Receipts};
use super::exit::Exit;
use super::notes::{Finding, Notes};
use crate::events::Fault;
use crate::report::escaped_line;

/// The state of a transaction that ended well, as `quorate_receipts` gives it.
const DONE: &str = "done";

/// A host's answer, or the reason why there is none.
type Row = (String, Result<Map<String, Value>, String>);

/// Asks the hosts and shows their receipts.
pub(super) fn run(arguments: &Receipts) -> Exit {
    show(arguments).unwrap_or_else(|exit| exit)
}

fn show(arguments: &Receipts) -> Result<Exit, Exit> {
    let Receipts { run: wanted, cluster: Cluster { group, connection, output } } = arguments;
    let known = "`quorate receipts` without --run shows the runs that the hosts know";
    let wanted = wanted.as_deref().map(|run| answers::whole_id(run, known)).transpose()?;
    let play = answers::as_root(group, &json!({ "quorate_receipts": {} }));
    let asked = answers::asked(&play, "receipts", connection, output, Ok)?;
    let text = if output.json {
        as_json(&asked.answers)
    } else {
        as_text(&asked.answers.iter().map(row).collect::<Vec<_>>(), wanted.as_deref())
    };
    Ok(asked.answer(&text, || if asked.some_silent() { Fault::Unreachable.into() } else { Exit::DONE }))
}

fn row(answer: &Answer) -> Row {
    (answer.host.clone(), answer.good().cloned().ok_or_else(|| answer.why_not().to_owned()))
}

/// Returns one line per host, with the receipts of all runs.
fn as_json(asked: &[Answer]) -> String {
    answers::json_lines(asked.iter().map(json_line))
}

fn json_line(answer: &Answer) -> Value {
    let mut line = Map::from_iter([("host".to_owned(), Value::from(answer.host.as_str()))]);
    let note = || Map::from_iter([("note".to_owned(), Value::from(answer.why_not()))]);
    line.extend(answer.good().cloned().unwrap_or_else(note));
    Value::Object(line)
}

fn receipts((_, told): &Row) -> &[Value] {
    told.as_ref().ok().and_then(|told| told.get("receipts")?.as_array()).map_or(&[], Vec::as_slice)
}

fn text<'v>(value: &'v Value, name: &str) -> &'v str {
    value.get(name).and_then(Value::as_str).unwrap_or_default()
}

/// Returns the runs that left a receipt or a lock on any host, oldest first: IDs sort by time.
fn runs(rows: &[Row]) -> BTreeSet<&str> {
    let kept = rows.iter().flat_map(receipts).map(|receipt| text(receipt, "run"));
    kept.chain(holders(rows)).collect()
}

fn holders(rows: &[Row]) -> impl Iterator<Item = &str> {
    rows.iter().filter_map(|(_, told)| told.as_ref().ok()?.get("lock_of")?.as_str())
}

/// Describes the state of the files: one word if they are all in the same state, otherwise one for each file.
fn standing(receipt: &Value) -> String {
    let Some(files) = receipt.get("files").and_then(Value::as_object).filter(|files| !files.is_empty()) else {
        return String::new();
    };
    let words: BTreeSet<&str> = files.values().filter_map(Value::as_str).collect();
    let each = files.iter().map(|(path, word)| format!("{path}: {}", word.as_str().unwrap_or_default()));
    match words.first() {
        Some(word) if words.len() == 1 => format!("the {word} files"),
        _ => each.collect::<Vec<_>>().join(", "),
    }
}

fn as_text(rows: &[Row], wanted: Option<&str>) -> String {
    let runs = runs(rows);
    let mut notes = Notes::default();
    for (host, told) in rows {
        if let Err(why) = told {
            notes.add(host, Finding::NotAsked, why);
        }
    }
    // Nothing is known about the other hosts.
    let hosts = match rows.iter().filter(|(_, told)| told.is_ok()).count() {
        0 => return notes.text(),
        answered if answered < rows.len() => "the hosts that answered",
        _ => "these hosts",
    };
    let Some(run) = wanted.or(runs.last().copied()) else {
        return format!("{}no run has left a receipt or a lock on {hosts}\n", notes.text());
    };
    let mut text = format!("run {}, according to its hosts:\n{}", escaped_line(run), notes.below(&as_table(rows, run)));
    // The runs' IDs come from the hosts too.
    let mut add = |line: &str| text.push_str(&(escaped_line(line) + "\n"));
    if !runs.contains(run) {
        add(&format!("run {run} has left no receipt and holds no lock on {hosts}"));
    }
    let others: Vec<&str> = runs.iter().copied().filter(|other| *other != run).collect();
    if !others.is_empty() {
        add(&format!("other runs: {}", others.join(", ")));
    }
    add(&format!("next: {}", next_step(rows, run)));
    text
}

fn of_run<'r>(row: &'r Row, run: &str) -> Vec<&'r Value> {
    receipts(row).iter().filter(|receipt| text(receipt, "run") == run).collect()
}

fn as_table(rows: &[Row], run: &str) -> String {
    let mut table = Table::new();
    table.load_preset(presets::NOTHING).set_header(["host", "began", "ended", "transaction", "now", "detail"]);
    for row in rows {
        let (host, told) = row;
        let line = |cells: [&str; 5]| std::iter::once(host.as_str()).chain(cells).map(escaped_line).collect::<Vec<_>>();
        let receipts = of_run(row, run);
        if receipts.is_empty() {
            table.add_row(line(["", "", if told.is_ok() { "untouched" } else { "unknown" }, "", ""]));
        }
        for receipt in receipts {
            let (began, ended) = (text(receipt, "began"), text(receipt, "ended"));
            table.add_row(line([began, ended, text(receipt, "state"), &standing(receipt), text(receipt, "detail")]));
        }
    }
    table.lines().map(|line| line.trim_end().to_owned() + "\n").collect()
}

fn next_step(rows: &[Row], run: &str) -> String {
    let states = || rows.iter().flat_map(|row| of_run(row, run)).map(|receipt| text(receipt, "state"));
    if states().any(|state| state == "at work") {
        return "wait until the transaction has ended, then check again".to_owned();
    }
    let holders: Vec<&str> = holders(rows).collect::<BTreeSet<_>>().into_iter().collect();
    let again = "run the playbook again: finished steps are not repeated";
    if let Some(newest) = holders.last() {
        return format!(
            "`quorate resume {newest}` on the machine of that run; if that machine is lost for good, \
             `quorate lock break -i INVENTORY --run {} --reason WHY`, then {again}",
            holders.join(", then ")
        );
    }
    if rows.iter().any(|(_, told)| told.is_err()) {
        return "check again when all hosts can be asked: the others may have a lock or an unfinished transaction"
            .to_owned();
    }
    if rows.iter().all(|row| !of_run(row, run).is_empty()) && states().all(|state| state == DONE) {
        return "nothing is unfinished; `quorate etcd status` shows the members and their versions".to_owned();
    }
    format!(
        "these hosts are not locked; `quorate resume {run}` on the machine of that run; if that machine is lost, {again}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(host: &str, lock: Value, receipts: Value) -> Row {
        (host.to_owned(), json!({ "lock_of": lock, "receipts": receipts }).as_object().cloned().ok_or_else(String::new))
    }

    #[test]
    fn the_newest_run_is_shown_host_by_host() {
        let done = json!({ "run": "01B", "began": "2026-11-24T02:00:00Z", "state": "done", "files": { "/a": "new" }, "detail": "process 7 serves" });
        let doubt =
            json!({ "run": "01B", "state": "in doubt", "files": { "/a": "old", "/b": "new" }, "detail": "x\u{1b}[2J" });
        let older = json!({ "run": "01A", "state": "done", "files": {} });
        let mut rows = vec![
            row("n1", json!("01B"), json!([older, done])),
            row("n2", json!("01B"), json!([doubt])),
            row("n3", Value::Null, json!([])),
            ("n4".to_owned(), Err("not reached".to_owned())),
        ];
        let told = as_text(&rows, None);
        for words in [
            "run 01B, according to its hosts",
            "the new files",
            "/a: old, /b: new",
            "untouched",
            "unknown",
            "\nn4 could not be asked: not reached\n",
            "next: `quorate resume 01B` on the machine of that run",
            "other runs: 01A",
            "quorate lock break -i INVENTORY --run 01B --reason WHY",
        ] {
            assert!(told.contains(words), "{words}\n{told}");
        }
        assert!(!told.contains('\u{1b}'));
        assert!(as_text(&rows, Some("01A")).contains("run 01A"));
        assert!(!as_text(&rows, Some("01A")).contains("has left no receipt"));
        let unknown = as_text(&rows, Some("01C"));
        assert!(
            unknown.contains("run 01C has left no receipt and holds no lock on the hosts that answered"),
            "{unknown}"
        );
        assert!(unknown.contains("other runs: 01A, 01B"), "{unknown}");
        rows[0] = row("n1", json!("01B"), json!([{ "run": "01B", "state": "at work", "files": {} }]));
        assert!(as_text(&rows, None).contains("next: wait"), "{rows:?}");
        rows.truncate(1);
        rows[0] = row("n1", Value::Null, json!([done]));
        assert!(as_text(&rows, None).contains("next: nothing is unfinished"), "{rows:?}");
        assert!(as_text(&[row("n1", Value::Null, json!([]))], None).contains("no run has left"));
    }

    #[test]
    fn nothing_is_concluded_about_hosts_that_did_not_answer() {
        let silent = |host: &str| (host.to_owned(), Err(format!("{host}: not reached")));
        for run in [None, Some("01A")] {
            assert_eq!(as_text(&[silent("n1"), silent("n2")], run), "n1, n2 could not be asked: not reached\n");
        }
        let empty = as_text(&[row("n1", Value::Null, json!([])), silent("n2")], None);
        assert!(empty.starts_with("n2 could not be asked") && empty.ends_with("the hosts that answered\n"), "{empty}");
        let done = row("n1", Value::Null, json!([{ "run": "01A", "state": "done" }]));
        let told = as_text(&[done, silent("n2")], None);
        assert!(told.contains("next: check again") && !told.contains("not locked"), "{told}");
    }
}
