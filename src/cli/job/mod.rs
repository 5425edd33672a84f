//! `quorate job`: playbooks that run by themselves, started by systemd's timers.

mod file;
mod last;
mod tell;
mod units;
mod user;

use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, Stdio};

use comfy_table::{Table, presets};
use jiff::tz::TimeZone;
use serde::Serialize;

use self::file::Job;
use self::last::Last;
use super::arguments::{Job as Arguments, JobCommand};
use super::exit::{self, Exit};
use super::{console, diagnostic};
use crate::events::Fault;
use crate::journal::StateDir;
use crate::report::{duration, escaped_line, harmless};

/// Runs the command.
pub(super) fn run(arguments: &Arguments) -> Exit {
    let jobs = &arguments.jobs;
    let done = match &arguments.command {
        JobCommand::List { json } => Ok(list(jobs, *json)),
        JobCommand::Check { name } => checked(jobs, name).map(|job| {
            let next = match units::next(name) {
                Some(next) if units::are_current(&job, jobs) => format!("next start {next}"),
                Some(_) => format!("its schedule, user or credentials have changed: `quorate job enable {name}`"),
                None => format!("its timer does not run: `quorate job enable {name}`"),
            };
            console::answer(&format!("{name} would run as {}; {next}\n", escaped_line(&job.user)))
        }),
        JobCommand::Enable { name } => enable(jobs, name),
        JobCommand::Disable { name } => with_systemd(units::disable(name)),
        JobCommand::Start { name } => read(jobs, name).and_then(|_| {
            with_systemd(units::start(name))?;
            Ok(console::answer(&format!(
                "started, unless it was running: `journalctl -fu quorate@{name}` shows what comes of it\n"
            )))
        }),
        JobCommand::Exec { name } => exec(jobs, name),
        JobCommand::Tell { name } => Ok(tell::run(jobs, name)),
    };
    done.unwrap_or_else(|exit| exit)
}

fn read(jobs: &Path, name: &str) -> Result<Job, Exit> {
    Job::read(jobs, name).map_err(|problems| diagnostic::refuse(&problems))
}

fn with_systemd(done: Result<(), String>) -> Result<Exit, Exit> {
    done.map(|()| Exit::DONE).map_err(|why| console::refuse(Fault::Failed, &why))
}

/// Reads a job, and does the static checks of its run as its user.
fn checked(jobs: &Path, name: &str) -> Result<Job, Exit> {
    let job = read(jobs, name)?;
    let program = std::env::current_exe().map_err(|error| console::refuse(Fault::Bug, &error.to_string()))?;
    let environment = units::environment_of(name).map_err(|why| console::refuse(Fault::Input, &why))?;
    let mut check = user::command(&job.user, &program, &job.folder);
    let ended = check.args(job.check()).envs(environment).stdout(Stdio::null()).status();
    match ended.map(|status| status.code()) {
        Ok(Some(0)) => Ok(job),
        Ok(Some(code)) => Err(u8::try_from(code).map_or(Fault::Bug.into(), Exit)),
        Ok(None) => Err(Fault::Bug.into()),
        Err(error) => Err(console::refuse(Fault::Failed, &format!("{}: {error}", program.display()))),
    }
}

fn enable(jobs: &Path, name: &str) -> Result<Exit, Exit> {
    let job = checked(jobs, name)?;
    let jobs = std::path::absolute(jobs).unwrap_or_else(|_| jobs.to_path_buf());
    with_systemd(units::enable(&job, &jobs))?;
    let credentials: Vec<&str> = units::credentials(name).iter().map(|(_, name, _)| *name).collect();
    let with = if credentials.is_empty() { String::new() } else { format!(", with its {}", credentials.join(", ")) };
    let next = units::next(name).unwrap_or_else(|| "never".to_owned());
    Ok(console::answer(&format!("{name} runs as {}{with}; next start {next}\n", escaped_line(&job.user))))
}

/// Becomes the run of the job.
fn exec(jobs: &Path, name: &str) -> Result<Exit, Exit> {
    let failed = |error: std::io::Error| console::refuse(Fault::Disk, &format!("job {name}: {error}"));
    if let Ok(state) = StateDir::from_environment(None) {
        let folder = state.path().display().to_string();
        last::begin(&state, name).map_err(|error| console::refuse(Fault::Disk, &format!("{folder}: {error}")))?;
    }
    let job = read(jobs, name)?;
    let program = std::env::current_exe().map_err(failed)?;
    let words = job.arguments(units::options_for_credentials());
    let environment = units::environment().map_err(|why| console::refuse(Fault::Input, &why))?;
    // The summary follows when the run is over; `quorate report` has the whole output.
    let error = Command::new(program)
        .args(words)
        .envs(environment)
        .current_dir(&job.folder)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .exec();
    Err(failed(error))
}

/// Returns the jobs whose last start failed before there was a run, with its time.
pub(super) fn failed_starts(state: &StateDir) -> Vec<(String, jiff::Timestamp)> {
    let failed = |name: String| match Last::in_state(state.clone(), &name) {
        Ok(Last::Refused(at)) => Some((name, at)),
        _ => None,
    };
    last::started(state).into_iter().filter_map(failed).collect()
}

/// A row of the list.
#[derive(Serialize)]
struct Row {
    job: String,
    /// The user, or what is wrong with the job's file.
    user: Option<String>,
    wrong: Option<String>,
    /// When the job starts next, as systemd writes it.
    next: Option<String>,
    /// When it last started, and what came of it.
    last: Option<jiff::Timestamp>,
    result: String,
    run: Option<String>,
}

fn list(jobs: &Path, json: bool) -> Exit {
    let names = match file::names(jobs) {
        Ok(names) => names,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
        Err(error) => return console::refuse(Fault::Disk, &format!("{}: {error}", jobs.display())),
    };
    if names.is_empty() {
        console::say(&format!("no jobs in {}", escaped_line(&jobs.display().to_string())));
    }
    let rows: Vec<Row> = names.iter().map(|name| Row::of(jobs, name)).collect();
    if json {
        let lines = rows.iter().filter_map(|row| serde_json::to_string(row).ok());
        return console::answer(&lines.map(|line| harmless(&line) + "\n").collect::<String>());
    }
    let mut table = Table::new();
    table.load_preset(presets::NOTHING).set_header(["job", "user", "next", "last", "result"]);
    for row in &rows {
        let last = row.last.map(|last| last.to_zoned(TimeZone::system()).strftime("%Y-%m-%d %H:%M %:z").to_string());
        let or = |text: Option<String>, otherwise: &str| escaped_line(&text.unwrap_or_else(|| otherwise.to_owned()));
        table.add_row([
            escaped_line(&row.job),
            or(row.user.clone(), "-"),
            or(row.next.clone(), "off"),
            or(last, "-"),
            escaped_line(row.wrong.as_deref().unwrap_or(&row.result)),
        ]);
    }
    let text =
        if rows.is_empty() { String::new() } else { table.lines().map(|line| line.trim().to_owned() + "\n").collect() };
    console::answer(&text)
}

impl Row {
    fn of(jobs: &Path, name: &str) -> Self {
        let next = units::next(name);
        let mut row =
            Self { job: name.to_owned(), user: None, wrong: None, next, last: None, result: String::new(), run: None };
        let job = match Job::read(jobs, name) {
            Ok(job) => job,
            Err(problems) => {
                row.wrong = problems.first().map(ToString::to_string);
                return row;
            }
        };
        let last = Last::of(&job);
        row.user = Some(job.user);
        let Ok(last) = last else {
            row.result = "its user's runs are not readable for you".to_owned();
            return row;
        };
        (row.last, row.result) = match (&last, last.read()) {
            (Last::Refused(at), _) => (Some(*at), "failed before any host was contacted".to_owned()),
            (Last::Run { goes_on, .. }, Some((_, state))) => {
                let result = match state.ended {
                    Some(0) => format!("done, {}", duration(state.elapsed)),
                    Some(code) => format!("exit {code}: {}", exit::meaning(code)),
                    None if *goes_on => "running".to_owned(),
                    None => "killed: ended without a result".to_owned(),
                };
                (state.began, result)
            }
            _ => (None, "never ran".to_owned()),
        };
        if let Last::Run { id, .. } = last {
            row.run = Some(id);
        }
        row
    }
}
