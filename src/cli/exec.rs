//! `quorate exec`: runs one command on many hosts, as a play with one task.

pub(super) mod dashes;

use std::io::{IsTerminal, stdout};
use std::sync::Arc;

use super::arguments::Exec as Arguments;
use super::exit::Exit;
use super::prepare::OneTask;
use super::signals::Signals;
use super::sinks::{self, Reasons, Sinks};
use super::{passwords, runtime};
use crate::inventory::Source;
use crate::report::{Folded, Style};

/// Runs the command.
pub(super) fn run(arguments: &Arguments) -> Exit {
    prepared(arguments).unwrap_or_else(|exit| exit)
}

fn prepared(arguments: &Arguments) -> Result<Exit, Exit> {
    let Arguments { connection, output, .. } = arguments;
    let OneTask { run, state, id, connector } =
        OneTask::new(&play(arguments), "exec", connection, output, |options| options.check = arguments.check)?;
    let passwords = passwords::read(connection)?.with_etcd(&arguments.login)?;
    let (journal, _) = sinks::journal(&state, &id, output)?;
    let style = Style::for_terminal(stdout().is_terminal());
    let folded = |_| {
        let folded = Folded::new(stdout(), style).naming_all(output.verbose > 0);
        Box::new(if stdout().is_terminal() { folded.counting() } else { folded }) as _
    };
    let readers = sinks::reader(output, sinks::head(&journal), folded);
    let interrupt = Signals::default().caught()?;
    let sinks = Sinks { vital: Box::new(journal), readers, reasons: Reasons::OnStandardError };
    Ok(runtime::perform(&run, &state, &connector, passwords, interrupt, sinks))
}

/// Returns the play as text. JSON is YAML; `!unsafe` keeps every word as it was typed, including braces.
fn play(arguments: &Arguments) -> Arc<Source> {
    let task = if arguments.shell {
        format!("shell: {{ cmd: !unsafe {} }}", quoted(&arguments.command.join(" ")))
    } else {
        let words: Vec<String> = arguments.command.iter().map(|word| format!("!unsafe {}", quoted(word))).collect();
        format!("command: {{ argv: [ {} ], expand_argument_vars: false }}", words.join(", "))
    };
    let name = quoted(&arguments.command.join(" "));
    if arguments.command.is_empty() {
        return module_play(arguments);
    }
    let mut play = format!("- hosts: {}\n  gather_facts: false\n", quoted(&arguments.pattern));
    play.push_str(&format!("  tasks:\n    - name: !unsafe {name}\n      {task}\n"));
    Source::new("<command line>", play)
}

/// Returns the play that calls a module. Its arguments are read like those on the line of a task, with their templates.
fn module_play(arguments: &Arguments) -> Arc<Source> {
    let module = arguments.module.as_deref().unwrap_or("command");
    let given = arguments.arguments.as_deref().unwrap_or_default().trim();
    let is_mapping = serde_json::from_str::<serde_json::Value>(given).is_ok_and(|value| value.is_object());
    let given = if is_mapping { given.to_owned() } else { quoted(given) };
    let given = if given == "\"\"" { String::new() } else { given };
    let play = format!(
        "- hosts: {}\n  gather_facts: false\n  tasks:\n    - {}: {given}\n",
        quoted(&arguments.pattern),
        quoted(module)
    );
    Source::new("<command line>", play)
}

/// Returns a text as a string of JSON.
fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::cli::arguments::{Cli, Command};
    use crate::playbook::{self, Item};

    fn task_of(line: &[&str]) -> (String, serde_json::Value) {
        let Command::Exec(arguments) = Cli::try_parse_from(line).unwrap().command else { panic!("not exec") };
        let playbook = playbook::from_source(&play(&arguments), &crate::modules::vocabulary()).unwrap();
        let Item::Task(task) = &playbook.plays[0].tasks[0] else { panic!("not a task") };
        (task.module.clone(), task.args.to_json())
    }

    #[test]
    fn every_word_reaches_the_command_unchanged() {
        let line = ["quorate", "exec", "all", "-i", "h,", "--", "echo", "{{ x }}", "a: b # c", "\"'\\ é\n", "-n"];
        let (module, args) = task_of(&line);
        assert_eq!(module, "command");
        assert_eq!(args["argv"], serde_json::json!(["echo", "{{ x }}", "a: b # c", "\"'\\ é\n", "-n"]));
    }

    #[test]
    fn a_module_is_called_as_with_ansible() {
        let (module, args) = task_of(&["quorate", "exec", "all", "-i", "h,", "-m", "ping"]);
        assert_eq!((module.as_str(), args), ("ping", serde_json::json!({})));
        let line = ["quorate", "exec", "all", "-i", "h,", "-m", "file", "-a", "path=/tmp/x state=touch"];
        assert_eq!(task_of(&line).1, serde_json::json!({"path": "/tmp/x", "state": "touch"}));
        let (module, args) = task_of(&["quorate", "exec", "all", "-i", "h,", "-a", "uptime -p"]);
        assert_eq!((module.as_str(), &args["_raw_params"]), ("command", &serde_json::json!("uptime -p")));
    }

    #[test]
    fn a_shell_line_is_passed_unchanged() {
        let (module, args) = task_of(&["quorate", "exec", "all", "-i", "h,", "--shell", "--", "df | tail", "-1"]);
        assert_eq!((module.as_str(), &args["cmd"]), ("shell", &serde_json::json!("df | tail -1")));
    }
}
