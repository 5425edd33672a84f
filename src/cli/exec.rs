//! `quorate exec`: runs one command on many hosts, as a play with one task.

pub(super) mod dashes;

use std::io::{IsTerminal, stdout};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::arguments::{AdHoc, Exec as Arguments};
use super::exit::Exit;
use super::inventories::Reader;
use super::prepare::OneTask;
use super::signals::Signals;
use super::sinks::{self, Reasons, Sinks};
use super::{console, inputs, inventories, passwords, runtime};
use crate::events::Fault;
use crate::inventory::{Limit, Source, UnknownNames};
use crate::report::{Folded, Style, Tree, escaped_line};

/// The seconds between two questions about a command in the background, as in Ansible.
const POLL: u32 = 15;

/// Runs the command.
pub(super) fn run(arguments: &Arguments) -> Exit {
    let done = if arguments.ad_hoc.list_hosts { list_hosts(arguments) } else { prepared(arguments) };
    done.unwrap_or_else(|exit| exit)
}

fn list_hosts(arguments: &Arguments) -> Result<Exit, Exit> {
    let connection = &arguments.connection;
    let play = Source::new("<command line>", format!("- hosts: {}\n", quoted(&arguments.pattern)));
    let search = inputs::search(connection, &play.name, &play, Vec::new());
    let playbook = &inputs::playbook(&play, connection, &search);
    let inventory = inventories::read(connection, Reader { playbook, folder: None, ansible: &search.ansible })?;
    let mut warnings = Vec::new();
    let limit = Limit::from_text(arguments.ad_hoc.limit.as_deref().unwrap_or_default(), &inventory, &mut warnings);
    let hosts =
        limit.and_then(|limit| inventory.select(&arguments.pattern, limit.as_ref(), UnknownNames::Warn, &mut warnings));
    inventories::warn(warnings);
    let hosts = hosts.map_err(|error| console::refuse(Fault::Input, &error.to_string()))?;
    let lines: Vec<String> = hosts.iter().map(|host| format!("    {}\n", escaped_line(host))).collect();
    Ok(console::answer(&format!("  hosts ({}):\n{}", hosts.len(), lines.concat())))
}

fn prepared(arguments: &Arguments) -> Result<Exit, Exit> {
    let Arguments { connection, output, ad_hoc, .. } = arguments;
    let OneTask { run, state, id, connector } =
        OneTask::new(&play(arguments), "exec", connection, output, |options| {
            options.check = arguments.check;
            options.diff = ad_hoc.diff || connection.defaults.diff;
            options.limit.clone_from(&ad_hoc.limit);
            options.flush_cache = ad_hoc.flush_cache;
        })?;
    let passwords = passwords::read(connection)?.with_etcd(&arguments.login)?;
    let tree = ad_hoc.tree.as_deref().map(tree).transpose()?;
    let (journal, _) = sinks::journal(&state, &id, output)?;
    let style = Style::for_terminal(stdout().is_terminal());
    let folded = |_| {
        let folded = Folded::new(stdout(), style).naming_all(output.verbose > 0).in_lines(ad_hoc.one_line);
        Box::new(if stdout().is_terminal() { folded.counting() } else { folded }) as _
    };
    let mut readers = sinks::reader(output, sinks::head(&journal), folded);
    readers.extend(tree.map(|tree| Box::new(tree) as _));
    let interrupt = Signals::default().caught()?;
    let sinks = Sinks { vital: Box::new(journal), readers, reasons: Reasons::OnStandardError };
    Ok(runtime::perform(&run, &state, &connector, passwords, interrupt, sinks))
}

fn tree(folder: &Path) -> Result<Tree, Exit> {
    Tree::create(folder).map_err(|error| console::refuse(Fault::Disk, &format!("{}: {error}", folder.display())))
}

/// Returns the play as text, named as if it were in `--playbook-dir`. JSON is YAML.
fn play(arguments: &Arguments) -> Arc<Source> {
    let mut lines = if arguments.command.is_empty() { module_call(arguments) } else { command(arguments) };
    let AdHoc { background, poll, task_timeout, playbook_dir, .. } = &arguments.ad_hoc;
    if let Some(seconds) = background.filter(|seconds| *seconds > 0) {
        let poll = poll.or(arguments.connection.defaults.poll).unwrap_or(POLL);
        lines.extend([format!("async: {seconds}"), format!("poll: {poll}")]);
    }
    lines.extend(task_timeout.map(|seconds| format!("timeout: {seconds}")));
    let (hosts, task) = (quoted(&arguments.pattern), lines.join("\n      "));
    let folder: Option<&PathBuf> = playbook_dir.as_ref().or(arguments.connection.inventories.playbook_dir.as_ref());
    Source::new(
        folder.map_or(Path::new(""), PathBuf::as_path).join("<command line>"),
        format!("- hosts: {hosts}\n  gather_facts: false\n  tasks:\n    - {task}\n"),
    )
}

/// Returns the lines of a task that runs the command. `!unsafe` keeps every word as it was typed, including braces.
fn command(arguments: &Arguments) -> Vec<String> {
    let line = quoted(&arguments.command.join(" "));
    let task = if arguments.shell {
        format!("shell: {{ cmd: !unsafe {line} }}")
    } else {
        let words: Vec<String> = arguments.command.iter().map(|word| format!("!unsafe {}", quoted(word))).collect();
        format!("command: {{ argv: [ {} ], expand_argument_vars: false }}", words.join(", "))
    };
    vec![format!("name: !unsafe {line}"), task]
}

/// Returns the lines of a task that calls a module. Its arguments are read like those on the line of a task, with their templates.
fn module_call(arguments: &Arguments) -> Vec<String> {
    let defaults = &arguments.connection.defaults;
    let module = arguments.module.as_deref().or(defaults.module.as_deref()).unwrap_or("command");
    let given = arguments.arguments.as_deref().or(defaults.module_arguments.as_deref()).unwrap_or_default().trim();
    let is_mapping = serde_json::from_str::<serde_json::Value>(given).is_ok_and(|value| value.is_object());
    match (module.contains("{{"), is_mapping) {
        (true, true) => vec![format!("action: {}", quoted(module)), format!("args: {given}")],
        (true, false) => vec![format!("action: {}", quoted(&format!("{module} {given}")))],
        (false, _) if is_mapping || given.is_empty() => vec![format!("{}: {given}", quoted(module))],
        (false, _) => vec![format!("{}: {}", quoted(module), quoted(given))],
    }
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
