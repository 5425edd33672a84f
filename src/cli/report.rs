//! `quorate report`: shows a past run from its journal, or writes it to files.

use std::io::{IsTerminal as _, stdout};
use std::path::Path;

use super::arguments::{Format, Report as Arguments};
use super::exit::Exit;
use super::{console, plan, resume, written};
use crate::events::{Fault, Sink, SinkError, State};
use crate::journal::{Journal, JournalError, Reading, StateDir};
use crate::report::{Folded, Head, JsonLines, Look, Plan, Short, Style, Terminal, escaped_line, junit, page};

/// Maximum number of journal faults to name; the file itself has all of them.
const NAMED: usize = 10;

/// Shows the run.
pub(super) fn run(arguments: &Arguments) -> Exit {
    let exit = if arguments.short || arguments.html.is_some() || arguments.junit.is_some() {
        summarized(arguments).unwrap_or_else(|error| console::refuse(error.fault(), &error.to_string()))
    } else {
        in_full(arguments)
    };
    // The report has named a journal that cannot be read.
    let state = StateDir::from_environment(arguments.state_dir.as_deref());
    let _ = state.and_then(|state| resume::note_successor(&state, &state.find(&arguments.run)?));
    exit
}

fn in_full(arguments: &Arguments) -> Exit {
    match shown(arguments) {
        Ok((text, reading)) => {
            let told = console::answer(&String::from_utf8_lossy(&text));
            complain(&reading);
            if told == Exit::DONE && !reading.is_sound() { Fault::Disk.into() } else { told }
        }
        Err(error) => console::refuse(error.fault(), &error.to_string()),
    }
}

fn shown(arguments: &Arguments) -> Result<(Vec<u8>, Reading), JournalError> {
    let state = StateDir::from_environment(arguments.state_dir.as_deref())?;
    let id = state.find(&arguments.run)?;
    let mut out = Vec::new();
    let reading = match arguments.format {
        Format::Json => as_json(&state, &id, &mut out)?,
        Format::Terminal => {
            // Checked before the journal is read, so that a run that ends in the meantime has its last line.
            let goes_on = Journal::is_being_written(&state, &id).unwrap_or(false);
            let reading = Journal::read(&state, &id)?;
            // Writing to memory cannot fail.
            let _ = as_people_read(&state, &id, &reading, goes_on, arguments.verbose, &mut out);
            reading
        }
    };
    Ok((out, reading))
}

/// Writes the requested files, and prints the short report if it was requested.
fn summarized(arguments: &Arguments) -> Result<Exit, JournalError> {
    let state = StateDir::from_environment(arguments.state_dir.as_deref())?;
    let id = state.find(&arguments.run)?;
    let goes_on = Journal::is_being_written(&state, &id).unwrap_or(false);
    let reading = Journal::read(&state, &id)?;
    let mut exit = Exit::DONE;
    if let Some(path) = &arguments.html {
        exit = file(path, page(&reading.events, goes_on, reading.head.as_deref()));
    }
    if let Some(path) = arguments.junit.as_ref().filter(|_| exit == Exit::DONE) {
        exit = file(path, junit(&reading.events));
    }
    if arguments.short && exit == Exit::DONE {
        exit = console::answer(&Short::of(&reading.events, goes_on).to_string());
    }
    complain(&reading);
    Ok(if exit == Exit::DONE && !reading.is_sound() { Fault::Disk.into() } else { exit })
}

fn file(path: &Path, text: Result<String, String>) -> Exit {
    match text {
        Ok(text) => written::file(path, &text),
        Err(error) => console::refuse(Fault::Bug, &error),
    }
}

/// Returns the lines that `--json` printed: each event's own text, so that every byte is identical.
fn as_json(state: &StateDir, id: &str, out: &mut Vec<u8>) -> Result<Reading, JournalError> {
    Journal::follow(state, id, |written| {
        let sum = written.sum.map(str::to_owned);
        let _ = JsonLines::new(&mut *out, Head::of(move || sum.clone())).write_as_read(written.event, written.json);
    })
}

/// Writes the output for people of the run's command. `exec` and `plan` print their result at their end, so unfinished ones are shown like `run`.
fn as_people_read(
    state: &StateDir,
    id: &str,
    reading: &Reading,
    goes_on: bool,
    verbosity: u8,
    out: &mut Vec<u8>,
) -> Result<(), SinkError> {
    if reading.events.is_empty() {
        return Ok(());
    }
    let folded = State::of(&reading.events);
    let style = Style::for_terminal(stdout().is_terminal());
    match folded.command.as_str() {
        "exec" if folded.is_over() => all(&mut Folded::new(out, style).naming_all(verbosity > 0), reading),
        "plan" if folded.is_over() => all(&mut Plan::new(out, style, plan::history(state, id)), reading),
        _ => {
            let journal = state.run(id).ok().map(|folder| folder.join("journal.jsonl").display().to_string());
            let head = reading.head.clone();
            let look = Look::of_stdout(verbosity, journal, Head::of(move || head.clone()));
            let mut terminal = Terminal::plain(out, look);
            all(&mut terminal, reading)?;
            if folded.is_over() {
                return Ok(());
            }
            terminal.leave_open(goes_on)
        }
    }
}

fn all(sink: &mut dyn Sink, reading: &Reading) -> Result<(), SinkError> {
    reading.events.iter().try_for_each(|event| sink.write(event))
}

/// Prints the journal's faults, after its readable part.
fn complain(reading: &Reading) {
    for problem in reading.problems.iter().take(NAMED) {
        console::say(&format!("[WARNING]: journal: {}", escaped_line(&problem.to_string())));
    }
    if reading.problems.len() > NAMED {
        console::say(&format!("[WARNING]: journal: {} more faults", reading.problems.len() - NAMED));
    }
}
