//! `quorate job`: playbooks that run by themselves, started by systemd's timers.

mod credentials;
mod examples;
mod file;
mod foreground;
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

use self::credentials::{Credentials, Stored};
use self::file::Job;
use self::last::Last;
use super::arguments::{Job as Arguments, JobCommand};
use super::exit::{self, Exit};
use super::{console, diagnostic};
use crate::events::Fault;
use crate::journal::StateDir;
use crate::report::{duration, escaped_line, harmless};

pub(super) use credentials::vault_advice;
pub(super) use examples::EXAMPLES;
pub(super) use file::names;

/// Runs the command.
pub(super) fn run(arguments: &Arguments) -> Exit {
    let jobs = &std::path::absolute(&arguments.jobs).unwrap_or_else(|_| arguments.jobs.clone());
    let done = match &arguments.command {
        JobCommand::List { json } => Ok(list(jobs, *json)),
        JobCommand::Example { name } => Ok(examples::run(name.as_deref())),
        JobCommand::Check { name } => check(jobs, name),
        JobCommand::Enable { name } => enable(jobs, name),
        JobCommand::Disable { name } => disable(name),
        JobCommand::Start { name } => start(jobs, name),
        JobCommand::Exec { name } => exec(jobs, name),
        JobCommand::Tell { name } => Ok(tell::run(jobs, name)),
    };
    done.unwrap_or_else(|exit| exit)
}

fn read(jobs: &Path, name: &str) -> Result<Job, Exit> {
    Job::read(jobs, name).map_err(|problems| diagnostic::refuse(&problems))
}

fn check(jobs: &Path, name: &str) -> Result<Exit, Exit> {
    let job = checked(jobs, name)?;
    let next = match units::next(name) {
        Some(next) if units::are_current(&job, jobs) => format!("next start {next}"),
        Some(_) => format!("to apply its changed schedule, user or credentials: `sudo quorate job enable {name}`"),
        None if units::systemd_runs() => format!("to start its timer: `sudo quorate job enable {name}`"),
        None => "it has no timer, since systemd is not running".to_owned(),
    };
    Ok(console::answer(&format!("{name} would run as {}; {next}\n", with_credentials(&job))))
}

/// Reads a job, and does the static checks of its run.
fn checked(jobs: &Path, name: &str) -> Result<Job, Exit> {
    let job = read(jobs, name)?;
    warn_of_closed_store();
    foreground::check(&job)?;
    Ok(job)
}

fn warn_of_closed_store() {
    if let Some(store) = credentials::closed_store() {
        console::say(&format!("[WARNING]: the credentials in {store} are not used: you may not read them; use sudo"));
    }
}

/// Names the job's user and its credentials.
fn with_credentials(job: &Job) -> String {
    let names: Vec<&str> = Stored::of(&job.name).iter().map(|stored| stored.name).collect();
    let with = if names.is_empty() { String::new() } else { format!(", with its {}", names.join(", ")) };
    escaped_line(&job.user) + &with
}

fn enable(jobs: &Path, name: &str) -> Result<Exit, Exit> {
    let job = checked(jobs, name)?;
    units::enable(&job, jobs).map_err(|why| {
        let why = if units::systemd_runs() {
            why
        } else {
            format!("systemd is not running\n  help: `quorate job start {name}` runs the job without systemd, also from cron")
        };
        console::refuse(Fault::Failed, &format!("job {name} was not enabled: {why}"))
    })?;
    let next = units::next(name).unwrap_or_else(|| "never".to_owned());
    Ok(console::answer(&format!("{name} runs as {}; next start {next}\n", with_credentials(&job))))
}

fn disable(name: &str) -> Result<Exit, Exit> {
    file::check_name(name).map_err(|problems| diagnostic::refuse(&problems))?;
    units::disable(name)
        .map_err(|why| console::refuse(Fault::Failed, &format!("job {name} was not disabled: {why}")))?;
    if units::is_running(name) {
        console::say(&format!(
            "{name} is disabled, but its run continues; disable it again afterwards to remove its last files"
        ));
    }
    Ok(Exit::DONE)
}

fn start(jobs: &Path, name: &str) -> Result<Exit, Exit> {
    let job = read(jobs, name)?;
    if !units::systemd_runs() {
        warn_of_closed_store();
        return foreground::run(&job, jobs);
    }
    units::start(&job, jobs)
        .map_err(|why| console::refuse(Fault::Failed, &format!("job {name} was not started: {why}")))?;
    Ok(console::answer(&format!("{name} is running; `journalctl -fu quorate@{name}` shows its result\n")))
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
    let credentials = Credentials::given();
    let words = job.arguments(credentials.options());
    let environment = credentials.environment().map_err(|why| console::refuse(Fault::Input, &why))?;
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
    /// When it last started, and its result.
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
        let (folder, help) = (escaped_line(&jobs.display().to_string()), escaped_line(&file::first_job(jobs)));
        console::say(&format!("no jobs in {folder}\n  help: {help}"));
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
            row.result = "unknown: you may not read the runs of its user".to_owned();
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
