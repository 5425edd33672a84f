//! The summary of a job's last run: ten lines at most, for systemd's journal and for the job's own command.

use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use super::credentials::Credentials;
use super::file::{self, Job};
use super::last::{self, Last};
use crate::cli::exit::Exit;
use crate::cli::{console, diagnostic};
use crate::events::{Fault, State};
use crate::journal::StateDir;
use crate::report::{Short, Style, escaped_line};

/// Number of failed hosts that are shown with their reason.
const REASONS: usize = 3;

/// Maximum time for the job's command: the job's next run does not start before its end.
const PATIENCE: Duration = Duration::from_secs(60);

/// What systemd says about the end of the job's process.
fn ended() -> (String, u8) {
    let said = |name: &str| std::env::var(name).unwrap_or_default();
    let (result, status) = (said("SERVICE_RESULT"), said("EXIT_STATUS"));
    let code = status.parse().ok().filter(|code| *code != 0).unwrap_or(Fault::Failed.exit_code());
    (format!("{result}, {status}"), code)
}

/// Prints the summary, and passes it to the job's command.
pub(super) fn run(jobs: &Path, name: &str) -> Exit {
    let (job, command) = match Job::read(jobs, name) {
        Ok(job) => (Ok(job.clone()), job.notify),
        Err(problems) => (Err(problems), file::notify(jobs, name)),
    };
    let own = StateDir::from_environment(None).ok();
    let has_begun = own.as_ref().is_some_and(|state| last::has_begun(state, name));
    let last = match (&job, own) {
        // The next look must not find the run before this start.
        (_, Some(state)) if !has_begun => {
            let _ = last::begin(&state, name);
            Last::Never
        }
        (Ok(job), _) => Last::of(job).unwrap_or(Last::Never),
        (Err(_), _) => Last::Never,
    };
    let (text, code, id) = match (&job, &last, last.read()) {
        (Ok(job), Last::Run { id, goes_on, .. }, Some((reading, state))) => {
            (summary(&Short::of(&reading.events, *goes_on), &state, job, id), state.exit_code(), id.as_str())
        }
        _ => {
            let (said, code) = ended();
            let why = match &job {
                Err(problems) => diagnostic::shown(problems, Style::default()),
                Ok(_) if !has_begun => {
                    format!("systemd did not start it: {said}; see `systemctl status quorate@{name}`\n")
                }
                Ok(job) => refused(job),
            };
            (format!("job {name}: failed before any host was contacted\n{why}"), code, "")
        }
    };
    // If the job's process ran, it has already said why it ended.
    let shown = if id.is_empty() && has_begun { text.split_inclusive('\n').next().unwrap_or_default() } else { &text };
    let told = console::answer(shown);
    let Some(command) = command else { return told };
    match notify(
        &command,
        &text,
        &[("QUORATE_JOB", name), ("QUORATE_RUN", id), ("QUORATE_EXIT_CODE", &code.to_string())],
    ) {
        Ok(()) => told,
        Err(why) => {
            console::say(&format!("error: the `notify` command of job {name} failed: {}", escaped_line(&why)));
            Fault::Failed.into()
        }
    }
}

fn summary(short: &Short, state: &State, job: &Job, id: &str) -> String {
    let mut text = short.to_string();
    let failed = state.recap.iter().filter(|(_, line)| line.failed > 0 || line.unreachable > 0);
    for (host, failure) in failed.filter_map(|(host, _)| Some((host, state.last_failure(host)?))).take(REASONS) {
        let why = failure.why.as_deref().unwrap_or("failed");
        text.push_str(&escaped_line(&format!("failed: {host}: {}: {why}", failure.task)));
        text.push('\n');
    }
    // Only its user finds the run.
    let by = if job.user == "root" { String::new() } else { format!("sudo -u {} ", escaped_line(&job.user)) };
    text + &format!("report: {by}quorate report {id}\n")
}

/// Repeats the static checks that refused the job, and returns what they say: no journal has it.
fn refused(job: &Job) -> String {
    let program = std::env::current_exe().unwrap_or_else(|_| "quorate".into());
    let credentials = Credentials::given();
    let (words, environment) = (job.check(credentials.options()), credentials.environment().unwrap_or_default());
    let checked = Command::new(program).args(words).envs(environment).current_dir(&job.folder).output();
    let why = checked.map(|said| String::from_utf8_lossy(&said.stderr).into_owned()).unwrap_or_default();
    why.lines().take(8).map(|line| escaped_line(line) + "\n").collect()
}

/// Runs a command with the summary on its standard input.
fn notify(words: &[String], text: &str, environment: &[(&str, &str)]) -> Result<(), String> {
    let Some((program, arguments)) = words.split_first() else { return Ok(()) };
    let mut command = Command::new(program);
    command.args(arguments).envs(environment.iter().copied()).stdin(Stdio::piped());
    let mut child = command.spawn().map_err(|error| format!("{program}: {error}"))?;
    // A command that does not read the summary has what it wants.
    let _ = child.stdin.take().map(|mut stdin| stdin.write_all(text.as_bytes()));
    let began = Instant::now();
    loop {
        match child.try_wait().map_err(|error| error.to_string())? {
            Some(status) if status.success() => return Ok(()),
            Some(status) => return Err(format!("{program}: {status}")),
            None if began.elapsed() > PATIENCE => {
                let _ = child.kill().and_then(|()| child.wait());
                return Err(format!("{program} did not finish within {} s, and was killed", PATIENCE.as_secs()));
            }
            None => std::thread::sleep(Duration::from_millis(50)),
        }
    }
}
