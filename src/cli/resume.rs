//! `quorate resume`: repeats the command of an unfinished run. As in every run, the hosts show what is already done; the journal only says
//! what to look for.

mod past;

use std::path::PathBuf;

use super::arguments::Resume as Arguments;
use super::exit::Exit;
use super::run::{self, Resumed};
use super::window::{self, Window};
use super::{console, settings};
use crate::events::{Fault, Standing};
use crate::journal::{Journal, JournalError, StateDir};
use crate::report::escaped_line;
use past::{Meant, Past};

/// Where systemd keeps the credentials of running services.
const CREDENTIALS: &str = "/run/credentials/";

/// Maximum number of skipped runs to name.
const NAMED: usize = 3;

/// Resumes a run.
pub(super) fn run(arguments: &Arguments) -> Exit {
    resumed(arguments).unwrap_or_else(|exit| exit)
}

fn resumed(arguments: &Arguments) -> Result<Exit, Exit> {
    let fault = |error: JournalError| console::refuse(error.fault(), &error.to_string());
    let state = StateDir::from_environment(arguments.state_dir.as_deref()).map_err(fault)?;
    let meant = match &arguments.run {
        Some(name) => past::named(&state, name).map(Some),
        None => past::newest(&state),
    };
    let Some(Meant { past, later }) = meant.map_err(fault)? else {
        console::say(&format!("no run to resume in {}", escaped_line(&state.path().display().to_string())));
        return Ok(Exit::DONE);
    };
    if !later.is_empty() {
        console::say(&passed_over(&past, &later));
    }
    let Past { id, state: folded, .. } = &past;
    if folded.command != "run" || folded.check {
        let what = if folded.command == "run" { "a check run" } else { "not a run of a playbook" };
        return Err(console::refuse(Fault::Input, &format!("run {id} is {what}: nothing to resume")));
    }
    if Journal::is_being_written(&state, id).map_err(fault)? {
        return Err(console::refuse(Fault::Locked, &format!("run {id} is still running; wait until it ends")));
    }
    if past.is_done() {
        console::say(&format!("run {id} is done; nothing is left to do"));
        return Ok(Exit::DONE);
    }
    gone_on_with(past, &state, arguments)
}

/// Repeats the run's command from the first unfinished playbook on.
fn gone_on_with(mut past: Past, state: &StateDir, arguments: &Arguments) -> Result<Exit, Exit> {
    let (first, said, owed) = (past.first_left(), told(&past), past.owed(state));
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

/// Names the selected run and the newer runs that were skipped.
fn passed_over(meant: &Past, later: &[Past]) -> String {
    let named = |past: &Past| format!("{} of {}", past.id, past.state.playbook);
    let names: Vec<String> = later.iter().take(NAMED).map(named).collect();
    let more = later.len().saturating_sub(NAMED);
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    let runs = if later.len() == 1 { "run" } else { "runs" };
    let names = names.join(", ");
    escaped_line(&format!("selected run {}; nothing is left to do in the later {runs} {names}{more}", named(meant)))
}

/// Summarizes what the journal says about the run, before any host is contacted.
fn told(past: &Past) -> String {
    let Past { id, state, .. } = past;
    let playbook = &state.playbook;
    if state.ended == Some(0) {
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
    let ended = match state.ended {
        Some(code) => format!("ended with exit code {code}"),
        None => "ended without a result".to_owned(),
    };
    escaped_line(&format!("resuming run {id} of {playbook}, which {ended}; {}", hosts.join("; ")))
}
