//! `quorate completions`: the scripts for shells, and the answers to what these scripts ask on Tab.
//!
//! The scripts only pass the line on, so a saved one keeps working with a newer quorate. Those of clap_complete depend on its release, and in bash
//! they do not quote, and lose `--limit=n1` and `etcd:!n1`.

mod line;
mod values;

use std::ffi::OsString;
use std::sync::Arc;

use clap::CommandFactory;
use clap_complete::engine::{CompletionCandidate, complete};
use clap_complete::{Shell, generate};

use self::line::{Given, Typed};
use super::arguments::{Cli, Completions as Arguments};
use super::console;
use super::exit::Exit;
use crate::report::escaped_line;

/// Prints the shell's script, or what the last typed word may become.
pub(super) fn run(arguments: &Arguments) -> Exit {
    let Some(typed) = &arguments.typed else { return console::answer(&script(arguments.shell)) };
    let typed = Typed::of(typed);
    let candidates = candidates(&typed, &Typed::of(&arguments.line));
    let lines = candidates.iter().filter_map(|candidate| shown(candidate, &typed, arguments.shell));
    console::answer(&lines.map(|line| line + "\n").collect::<String>())
}

fn script(shell: Shell) -> String {
    match shell {
        Shell::Bash => include_str!("completions/quorate.bash").to_owned(),
        Shell::Zsh => include_str!("completions/quorate.zsh").to_owned(),
        Shell::Fish => include_str!("completions/quorate.fish").to_owned(),
        _ => {
            let mut script = Vec::new();
            generate(shell, &mut Cli::command(), "quorate", &mut script);
            String::from_utf8_lossy(&script).into_owned()
        }
    }
}

/// Returns what the last typed word may become. The options of the whole line say where hosts, runs and jobs are.
fn candidates(typed: &Typed, line: &Typed) -> Vec<CompletionCandidate> {
    let mut command = values::attached(Cli::command(), &Arc::new(Given::on(line)));
    let words: Vec<OsString> = typed.words.iter().map(OsString::from).collect();
    let (last, folder) = (words.len().saturating_sub(1), std::env::current_dir().ok());
    let mut all = complete(&mut command, words, last, folder.as_deref()).unwrap_or_default();
    // Dozens of options would hide the names.
    if !all.iter().all(is_option) {
        all.retain(|candidate| !is_option(candidate));
    }
    all
}

fn is_option(candidate: &CompletionCandidate) -> bool {
    candidate.get_value().as_encoded_bytes().starts_with(b"-")
}

/// Returns a candidate as the shell's script reads it; `None` if it would act on a terminal.
fn shown(candidate: &CompletionCandidate, typed: &Typed, shell: Shell) -> Option<String> {
    let value = candidate.get_value().to_str().filter(|value| escaped_line(value) == *value)?;
    let help = candidate.get_help().map(ToString::to_string).unwrap_or_default();
    let help = escaped_line(help.lines().next().unwrap_or_default());
    match shell {
        // bash inserts its answer as it is, so it gets the rest of the word, ready to be typed.
        Shell::Bash => typed.quoted(value.strip_prefix(typed.words.last()?)?),
        Shell::Zsh => {
            let value = value.replace('\\', "\\\\").replace(':', "\\:");
            Some(if help.is_empty() { value } else { format!("{value}:{help}") })
        }
        _ => Some(format!("{value}\t{help}")),
    }
}
