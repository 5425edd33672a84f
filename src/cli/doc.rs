//! `quorate doc`: describes modules from their table.

use comfy_table::{ContentArrangement, Table, presets};
use indexmap::IndexSet;

use super::console;
use super::exit::Exit;
use crate::inventory::nearest;
use crate::modules::row::{Argument, CheckMode, NeedsTurn, Row, RunsOn};
use crate::modules::table::ROWS;
use crate::modules::{Shape, find, foreign, vocabulary};
use crate::report::escaped_line;

/// Width of the text in columns: readable, and fits a terminal.
const WIDTH: u16 = 100;

/// Describes one module, or lists all modules.
pub(super) fn run(module: Option<&str>) -> Exit {
    let Some(name) = module else {
        return console::answer(&list());
    };
    let name =
        ["ansible.builtin.", "ansible.legacy."].iter().find_map(|prefix| name.strip_prefix(prefix)).unwrap_or(name);
    match find(name) {
        Some(row) if foreign::is_row(row) => console::answer(&format!(
            "{name} is not built into quorate; it runs through ansible-core, if that is installed\n\
             `ansible-doc {name}` describes it\n"
        )),
        Some(row) => console::answer(&described(row)),
        None => {
            let meant = nearest(name, vocabulary().modules.iter().copied());
            let help =
                meant.map_or("`quorate doc` lists all modules".to_owned(), |meant| format!("did you mean `{meant}`?"));
            console::say(&format!("error: there is no module `{}`: {help}", escaped_line(name)));
            Exit::INPUT
        }
    }
}

fn list() -> String {
    let mut table = new_table();
    let mut rows: Vec<&Row> = ROWS.iter().collect();
    rows.sort_by_key(|row| row.name);
    for row in rows {
        table.add_row([row.name, row.doc].map(visible));
    }
    drawn(&table)
}

fn described(row: &Row) -> String {
    let mut first = new_table();
    first.add_row([visible(&format!("{}: {}", row.name, row.doc))]);
    let mut text = drawn(&first);
    if !row.aliases.is_empty() {
        text.push_str(&format!("also called: {}\n", row.aliases.join(", ")));
    }
    let place = match row.place {
        RunsOn::Host => "on the host",
        RunsOn::Control => "on the control machine; the host is not contacted",
    };
    let check = match row.check {
        CheckMode::Predicts => "shows what it would do",
        CheckMode::Runs => "runs as usual; it changes nothing on hosts",
        CheckMode::Skipped(reason) => reason,
    };
    text.push_str(&format!("runs: {place}\nin a check run: {check}\n"));
    text.push_str(&turn(row));
    if row.free_form.is_some() {
        text.push_str("takes free-form text\n");
    }
    if row.open {
        text.push_str("takes any other argument\n");
    }
    for (names, must) in row.one_of {
        let how = if *must { "exactly one of" } else { "at most one of" };
        let mut line = new_table();
        line.add_row([format!("{how}: {}", names.join(", "))]);
        text.extend(line.lines().map(|line| format!("{}\n", line.trim())));
    }
    if !row.arguments.is_empty() {
        let mut table = new_table();
        for argument in row.arguments {
            table.add_row([argument.name.to_owned(), kind(argument), visible(&sentence(argument))]);
        }
        text.push_str(&format!("\narguments:\n{}", drawn(&table)));
    }
    if !row.returns.is_empty() {
        let mut table = new_table();
        for (name, doc) in row.returns {
            table.add_row([*name, *doc].map(visible));
        }
        text.push_str(&format!("\nreturns:\n{}", drawn(&table)));
    }
    text
}

/// Describes the host's turn that the module needs; empty if it needs none.
fn turn(row: &Row) -> String {
    let unless = match row.needs_turn {
        NeedsTurn::Never => return String::new(),
        NeedsTurn::Always => String::new(),
        NeedsTurn::Unless(argument, value) => format!(", unless `{argument}: {value}`"),
    };
    format!(
        "needs: a rolling play, with `rolling: {{guard: etcd}}`{unless}\n\
         not allowed with it: delegate_to, run_once, loop, with_items, until, retries, timeout\n"
    )
}

fn kind(argument: &Argument) -> String {
    let shape = match argument.shape {
        Shape::Text => "text",
        Shape::Bool => "bool",
        Shape::Int => "int",
        Shape::List => "list",
        Shape::Mapping => "mapping",
        Shape::Path => "path",
        Shape::Any => "any",
    };
    if argument.required { format!("{shape}, required") } else { shape.to_owned() }
}

fn sentence(argument: &Argument) -> String {
    let mut text = argument.doc.to_owned();
    if !argument.choices.is_empty() {
        // A module may take a line break both as it is and as `\n`.
        let choices: IndexSet<String> = argument.choices.iter().copied().map(visible).collect();
        text.push_str(&format!("; one of {}", Vec::from_iter(choices).join(", ")));
    }
    if let Some(default) = argument.default {
        text.push_str(&format!("; default {default}"));
    }
    if !argument.aliases.is_empty() {
        text.push_str(&format!("; also {}", argument.aliases.join(", ")));
    }
    if argument.secret {
        text.push_str("; never shown");
    }
    if let Some(why) = argument.refused {
        text.push_str(&format!("; not supported: {why}"));
    }
    text
}

/// Escapes control characters as a playbook would write them.
fn visible(text: &str) -> String {
    escaped_line(&text.replace('\r', "\\r"))
}

fn new_table() -> Table {
    let mut table = Table::new();
    table.load_preset(presets::NOTHING).set_content_arrangement(ContentArrangement::Dynamic).set_width(WIDTH);
    table
}

fn drawn(table: &Table) -> String {
    table.lines().map(|line| format!(" {}\n", line.trim_end())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn modules_that_need_a_turn_say_so_in_their_description() {
        let of = |name| described(find(name).unwrap());
        assert!(of("etcd_member").contains("a rolling play, with `rolling: {guard: etcd}`\n"), "{}", of("etcd_member"));
        assert!(of("etcd_restart").contains("`rolling: {guard: etcd}`, unless `phase: check`\n"));
        assert!(!of("etcd_facts").contains("rolling"));
    }

    #[test]
    fn control_characters_in_a_row_are_shown_escaped() {
        let words = described(find("template").unwrap()).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(words.contains(r"one of \n, \r, \r\n; default \n"), "{words}");
    }

    #[test]
    fn every_module_is_listed_and_described() {
        let listed = list();
        for row in ROWS {
            assert!(listed.contains(row.name), "{}", row.name);
            let text = described(row);
            for argument in row.arguments {
                assert!(text.contains(argument.name), "{}: {}", row.name, argument.name);
            }
            assert!(!text.contains(|c: char| c.is_control() && c != '\n'), "{text:?}");
            assert!(text.lines().all(|line| line.chars().count() <= usize::from(WIDTH) + 1), "{text}");
        }
    }
}
