//! `quorate resume`: repeats the command of an unfinished run. As in every run, the hosts show what is already done; the journal only says
//! what to look for.

mod past;

use std::path::PathBuf;

use super::arguments::Resume as Arguments;
use super::exit::Exit;
use super::run::{self, Resumed};
use super::window::{self, Window};
use super::{console, due, settings};
use crate::events::{Fault, Standing};
use crate::journal::{Journal, JournalError, StateDir};
use crate::report::escaped_line;
use past::Past;

/// Where systemd keeps the credentials of running services.
const CREDENTIALS: &str = "/run/credentials/";

/// Maximum number of unfinished runs to name.
const NAMED: usize = 5;

/// Resumes a run.
pub(super) fn run(arguments: &Arguments) -> Exit {
    resumed(arguments).unwrap_or_else(|exit| exit)
}

fn resumed(arguments: &Arguments) -> Result<Exit, Exit> {
    let fault = |error: JournalError| console::refuse(error.fault(), &error.to_string());
    let state = StateDir::from_environment(arguments.state_dir.as_deref()).map_err(fault)?;
    if let (Some(name), true) = (&arguments.run, arguments.forget) {
        due::forget(&state, &state.find(name).map_err(fault)?).map_err(fault)?;
        return Ok(Exit::DONE);
    }
    let due = due::of_all(&state).map_err(fault)?;
    let past = match &arguments.run {
        Some(name) => past::named(&state, name, &due).map(Some),
        None => past::newest(&state),
    };
    let Some(past) = past.map_err(fault)? else {
        console::say(&format!("no run to resume in {}", escaped_line(&state.path().display().to_string())));
        return Ok(Exit::DONE);
    };
    let Past { id, state: folded, .. } = &past;
    if folded.command != "run" || folded.check {
        let what = if folded.command == "run" { "a check run" } else { "not a run of a playbook" };
        return Err(console::refuse(Fault::Input, &format!("run {id} is {what}: nothing to resume")));
    }
    if Journal::is_being_written(&state, id).map_err(fault)? {
        return Err(console::refuse(Fault::Locked, &format!("run {id} is still running; wait until it ends")));
    }
    if past.is_done(&due) {
        let named = arguments.run.as_ref().and_then(|name| state.find(name).ok()).filter(|named| named != id);
        let continued = named.map(|named| format!("run {named} was continued by a later one: ")).unwrap_or_default();
        console::say(&format!("{continued}run {id} is done; nothing is left to do"));
        if arguments.run.is_none() {
            name_unfinished(&past::unfinished(&state, &due).map_err(fault)?);
        }
        return Ok(Exit::DONE);
    }
    if let Some(later) = past::successor(&state, &past).map_err(fault)? {
        if !past.has_due(&due) {
            return Err(console::refuse(Fault::Input, &overtaken(&past, &later)));
        }
        console::say(&format!(
            "[WARNING]: the later run {later} has succeeded; this repeats the arguments of run {id}"
        ));
    }
    repeat(past, &state, arguments)
}

/// Says that a run needs no resuming, whatever its own last lines advise, if a later one has done its work.
pub(super) fn note_successor(state: &StateDir, id: &str) -> Result<(), JournalError> {
    let past = Past::read(state, id)?;
    if let Some(later) = past::successor(state, &past)?
        && !past.has_due(&due::of_all(state)?)
    {
        console::say(&format!("note: do not resume this run: the later run {later} of its playbook has succeeded"));
    }
    Ok(())
}

/// Returns why a run is not resumed after a later one of its playbook has succeeded with other arguments.
fn overtaken(past: &Past, later: &str) -> String {
    let (words, folder) = past.state.invoked.clone().unwrap_or_default();
    let command = shlex::try_join(words.iter().map(String::as_str)).unwrap_or_else(|_| words.join(" "));
    format!(
        "run {} is out of date: the later run {later} of {} has succeeded with other arguments, and resuming could undo its work\n  \
         help: to apply the old arguments anyway, run `quorate {command}` in {folder}",
        past.id, past.state.playbook
    )
}

/// Repeats the run's command from the first unfinished playbook on.
fn repeat(mut past: Past, state: &StateDir, arguments: &Arguments) -> Result<Exit, Exit> {
    let (first, said, owed) = (past.first_to_repeat(), summary(&past), past.owed(state));
    let owed = owed.map_err(|error| console::refuse(error.fault(), &error.to_string()))?;
    let Past { id, state: folded, asked, .. } = &mut past;
    let (words, folder) = folded.invoked.clone().filter(|(words, _)| !words.is_empty()).ok_or_else(|| {
        let why = format!(
            "the journal of run {id} does not contain its command; run its playbook, {}, again",
            folded.playbook
        );
        console::refuse(Fault::Input, &why)
    })?;
    let gone = |error: std::io::Error| {
        console::refuse(
            Fault::Input,
            &format!("run {id} was started in {folder}, which its relative paths need: {error}"),
        )
    };
    if let Some(job) = folded.job()
        && words.iter().any(|word| word.starts_with(CREDENTIALS) && !std::path::Path::new(word).exists())
    {
        let why = format!(
            "run {id} had keys or passwords that only the service of job {job} has\n  help: `quorate job start {job}` runs the whole job again; every host is checked first"
        );
        return Err(console::refuse(Fault::Input, &why));
    }
    // Paths given to this command are relative to the current folder.
    let here = std::path::absolute(state.path()).unwrap_or_else(|_| state.path().to_path_buf());
    std::env::set_current_dir(&folder).map_err(gone)?;
    let Some(mut asked) = asked.take() else {
        let why = format!(
            "run {id} was started with arguments that this version of quorate does not accept: {}",
            words.join(" ")
        );
        return Err(console::refuse(Fault::Input, &why));
    };
    asked.share_strictness();
    settings::apply(&mut asked.connection)?;
    // The original time limit has passed, or would now mean another day.
    if let (Some(Window { said, .. }), None, false) = (&asked.part.until, &arguments.until, arguments.no_until) {
        return Err(console::refuse(Fault::Input, &no_window(id, said)));
    }
    let words = window::with_window(&words, arguments.until.as_ref());
    asked.part.until.clone_from(&arguments.until);
    asked.output.json = arguments.json;
    asked.output.verbose = arguments.verbose;
    asked.output.state_dir = Some(here);
    console::say(&said);
    Ok(run::all(&asked, first, Some(&Resumed { run: id, arguments: &words, owed: &owed })))
}

/// Returns why a run with a time limit is not resumed without a new one.
fn no_window(id: &str, said: &str) -> String {
    format!(
        "run {id} had a time limit, `--until {said}`, which does not apply to a resumed run\n  \
         help: set a new limit with `quorate resume --until TIME {id}`, or none with \
         `quorate resume --no-until {id}`; no host was contacted"
    )
}

/// Lists older runs that did not finish. None of them starts unless the operator names it.
fn name_unfinished(runs: &[Past]) {
    if runs.is_empty() {
        return;
    }
    console::say("these older runs did not finish; `quorate resume ID` continues one:");
    for past in runs.iter().take(NAMED) {
        let Past { id, state, .. } = past;
        let folder = state.invoked.as_ref().map(|(_, folder)| format!(" in {folder}")).unwrap_or_default();
        console::say(&escaped_line(&format!("  {id}  {}{folder}, {}", state.playbook, ending(past))));
    }
    if runs.len() > NAMED {
        console::say(&format!("  and {} more; `quorate runs` lists all runs", runs.len() - NAMED));
    }
}

fn ending(past: &Past) -> String {
    match past.state.ended {
        Some(0) if past.left().is_empty() => "left handlers due".to_owned(),
        Some(0) => "ended before its next playbook".to_owned(),
        Some(code) => format!("ended with exit code {code}"),
        None => "ended without a result".to_owned(),
    }
}

/// Summarizes what the journal says about the run, before any host is contacted.
fn summary(past: &Past) -> String {
    let Past { id, state, .. } = past;
    let playbook = &state.playbook;
    if state.ended == Some(0) && !past.left().is_empty() {
        let left: Vec<String> = past.left().iter().map(|path: &PathBuf| path.display().to_string()).collect();
        let left = left.join(", ");
        return escaped_line(&format!(
            "run {id} of {playbook} is done; continuing with the rest of its command: {left}"
        ));
    }
    let all = state.standings();
    let named = |wanted: Standing| {
        let names: Vec<&str> =
            all.iter().filter(|(_, standing)| *standing == wanted).map(|(host, _)| host.as_str()).collect();
        (!names.is_empty()).then(|| format!("{}: {}", wanted.words(), names.join(", ")))
    };
    let hosts: Vec<String> = Standing::ALL.into_iter().filter_map(named).collect();
    let ended = ending(past);
    escaped_line(&format!("resuming run {id} of {playbook}, which {ended}; {}", hosts.join("; ")))
}
