//! The values that Tab offers for arguments. They come from files only: no program is run, no password is read, and no host is contacted.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::{Arg, Command};
use clap_complete::engine::{ArgValueCompleter, CompletionCandidate, PathCompleter, ValueCompleter as _};

use super::line::Given;
use crate::cli::arguments::JOBS;
use crate::cli::{job, settings};
use crate::inventory::Inventory;
use crate::journal::{Journal, StateDir};
use crate::modules::described;
use crate::modules::table::ROWS;
use crate::playbook::SHIPPED;

/// Maximum number of runs to offer: the newest that fit.
const RUNS: usize = 20;

/// Returns the values that fit a word.
type Values = fn(&Given, &str) -> Vec<CompletionCandidate>;

/// Returns the command with the values of its arguments and of those of its subcommands.
pub(super) fn attached(command: Command, given: &Arc<Given>) -> Command {
    let name = command.get_name().to_owned();
    let command = command.mut_args(|argument| {
        let Some(values) = values_of(&name, &argument) else { return argument };
        let given = Arc::clone(given);
        argument.add(ArgValueCompleter::new(move |word: &OsStr| values(&given, &word.to_string_lossy())))
    });
    command.mut_subcommands(|subcommand| attached(subcommand, given))
}

/// Chooses the values by the name that the help gives to them.
fn values_of(command: &str, argument: &Arg) -> Option<Values> {
    Some(match argument.get_value_names()?.first()?.as_str() {
        "PLAYBOOK" if command == "show" => shipped_playbooks,
        "PLAYBOOK" => playbooks,
        "MODULE" => modules,
        "GUARD" => guards,
        "PATTERN" | "HOST" | "GROUP" => hosts,
        "RUN" if command == "report" => runs_and_last,
        "RUN" => runs,
        "JOB" => jobs,
        "EXAMPLE" => examples,
        "INVENTORY" => |_, word| PathCompleter::file().complete(word.as_ref()),
        "FOLDER" => |_, word| PathCompleter::dir().complete(word.as_ref()),
        "VARS" => |_, word| files_after_at(word),
        _ => return None,
    })
}

/// Returns a name with its description, if it begins with the word.
fn fitting(word: &str, name: &str, about: &str) -> Option<CompletionCandidate> {
    name.starts_with(word).then(|| CompletionCandidate::new(name).help(Some(about.to_owned().into())))
}

fn shipped_playbooks(_: &Given, word: &str) -> Vec<CompletionCandidate> {
    SHIPPED.iter().filter_map(|shipped| fitting(word, shipped.name, shipped.summary())).collect()
}

fn playbooks(given: &Given, word: &str) -> Vec<CompletionCandidate> {
    let is_yaml = |path: &Path| path.extension().is_some_and(|end| end == "yml" || end == "yaml");
    let mut all = PathCompleter::any().filter(is_yaml).complete(word.as_ref());
    all.extend(shipped_playbooks(given, word));
    all
}

fn modules(_: &Given, word: &str) -> Vec<CompletionCandidate> {
    let mut all: Vec<CompletionCandidate> = Vec::new();
    for row in ROWS {
        all.extend([&row.name].into_iter().chain(row.aliases).filter_map(|name| fitting(word, name, row.doc)));
    }
    all.sort();
    all
}

fn guards(_: &Given, word: &str) -> Vec<CompletionCandidate> {
    described::SHIPPED.iter().filter_map(|shipped| fitting(word, shipped.name, shipped.summary())).collect()
}

/// Completes the last term of a host pattern.
fn hosts(given: &Given, word: &str) -> Vec<CompletionCandidate> {
    if word.starts_with('@') {
        return files_after_at(word);
    }
    let found = settings::offline().unwrap_or_default().inventories;
    let sources = match given.inventories.as_slice() {
        [] => found.sources.iter().map(PathBuf::from).collect(),
        named => named.to_vec(),
    };
    let (before, term) = word.split_at(word.rfind([':', ',', '&', '!']).map_or(0, |at| at + 1));
    let names = Inventory::written_names(&sources, &found.rules);
    names.iter().filter_map(|name| Some(fitting(term, name, "")?.add_prefix(before))).collect()
}

fn files_after_at(word: &str) -> Vec<CompletionCandidate> {
    let files = word.strip_prefix('@').map(|path| PathCompleter::file().complete(path.as_ref()));
    files.into_iter().flatten().map(|file| file.add_prefix("@")).collect()
}

fn runs(given: &Given, word: &str) -> Vec<CompletionCandidate> {
    let Ok(state) = StateDir::from_environment(given.state_dir.as_deref()) else { return Vec::new() };
    let ids = state.runs().into_iter().filter(|id| id.starts_with(word)).take(RUNS);
    ids.filter_map(|id| fitting(word, &id, &Journal::opening(&state, &id).unwrap_or_default().playbook)).collect()
}

fn runs_and_last(given: &Given, word: &str) -> Vec<CompletionCandidate> {
    fitting(word, "last", "the newest run").into_iter().chain(runs(given, word)).collect()
}

fn jobs(given: &Given, word: &str) -> Vec<CompletionCandidate> {
    let folder = given.jobs.clone().or_else(|| std::env::var_os("QUORATE_JOBS").map(PathBuf::from));
    let names = job::names(folder.as_deref().unwrap_or(Path::new(JOBS))).unwrap_or_default();
    names.iter().filter_map(|name| fitting(word, name, "")).collect()
}

fn examples(_: &Given, word: &str) -> Vec<CompletionCandidate> {
    job::EXAMPLES.iter().filter_map(|example| fitting(word, example.name, example.summary)).collect()
}
