//! Checks and runs a job outside a service: as its user, and with its credentials.

use std::io;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use tokio::signal::unix::{SignalKind, signal};

use super::credentials::Credentials;
use super::file::Job;
use super::last::Last;
use super::user;
use crate::cli::console::{self, refuse};
use crate::cli::exit::Exit;
use crate::events::Fault;
use crate::report::escaped_line;

/// Does the static checks of a job's run, which print what is wrong.
pub(super) fn check(job: &Job) -> Result<(), Exit> {
    let credentials = credentials_of(job)?;
    let environment = credentials.environment().map_err(|why| refuse(Fault::Input, &why))?;
    if let Some(option) = job.question() {
        let why = format!(
            "`{option}` asks on a terminal, and job {} has none\n  help: `quorate job --help` says where a job's passwords go",
            job.name
        );
        return Err(refuse(Fault::Input, &why));
    }
    warn_of_own_settings(&environment);
    let mut check = command(job, &credentials)?;
    check.args(job.check(credentials.options())).envs(environment).stdout(Stdio::null());
    match exit_of(finished(check)?) {
        Exit::DONE => Ok(()),
        exit => Err(exit),
    }
}

/// Names the settings that the check has from its caller's environment, and the job's service lacks.
fn warn_of_own_settings(of_job: &[(String, String)]) {
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    let settings = names.filter(|name| name.starts_with("ANSIBLE_") || name == "QUORATE_ANSIBLE_PYTHON");
    let own: Vec<String> = settings.filter(|name| of_job.iter().all(|(known, _)| known != name)).collect();
    if !own.is_empty() {
        console::say(&escaped_line(&format!(
            "[WARNING]: this check uses {} from your shell, which the job's timer does not have; check again without that",
            own.join(", ")
        )));
    }
}

/// Runs a job and reports its result, as its service does. Returns the exit code of the run.
pub(super) fn run(job: &Job, jobs: &Path) -> Result<Exit, Exit> {
    let name = &job.name;
    if !user::may_become(&job.user) {
        return Err(refuse(
            Fault::Input,
            &format!("job {name} runs as {}: use `sudo quorate job start {name}`", job.user),
        ));
    }
    if let Ok(Last::Run { id, goes_on: true, .. }) = Last::of(job) {
        return Ok(console::answer(&format!("{name} is still running, as run {id}\n")));
    }
    let credentials = credentials_of(job)?;
    console::say(&format!("systemd is not running, so job {name} runs in the foreground"));
    if job.on_failure.is_some() {
        console::say("[WARNING]: `on_failure` has no effect without systemd");
    }
    let invocation = ulid::Ulid::generate().to_string();
    let step = |step: &str| {
        let mut command = command(job, &credentials)?;
        command.args(["job", step, name]).env("QUORATE_JOBS", jobs).env("INVOCATION_ID", &invocation);
        Ok::<_, Exit>(command)
    };
    let exit = exit_of(finished(step("exec")?)?);
    let mut tell = step("tell")?;
    tell.env("SERVICE_RESULT", "exit-code").env("EXIT_STATUS", exit.0.to_string());
    let told = exit_of(finished(tell)?);
    Ok(if exit == Exit::DONE { told } else { exit })
}

fn credentials_of(job: &Job) -> Result<Credentials, Exit> {
    Credentials::copied(&job.name, &job.user).map_err(|why| refuse(Fault::Input, &why))
}

/// Returns a command that runs this program for the job.
fn command(job: &Job, credentials: &Credentials) -> Result<Command, Exit> {
    let program = std::env::current_exe().map_err(|error| refuse(Fault::Bug, &error.to_string()))?;
    let mut command = user::command(&job.user, &program, &job.folder);
    credentials.pass_to(&mut command);
    Ok(command)
}

fn finished(command: Command) -> Result<ExitStatus, Exit> {
    let program = command.get_program().display().to_string();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let status = runtime.and_then(|runtime| runtime.block_on(wait_for(command)));
    status.map_err(|error| refuse(Fault::Failed, &format!("cannot run {program}: {error}")))
}

/// Runs a command to its end. Signals do not end this process, which has to remove the copies of the credentials.
async fn wait_for(command: Command) -> io::Result<ExitStatus> {
    // The terminal sends these to the command too.
    let _of_terminal = [signal(SignalKind::interrupt())?, signal(SignalKind::quit())?, signal(SignalKind::hangup())?];
    let mut terminate = signal(SignalKind::terminate())?;
    let mut child = tokio::process::Command::from(command).spawn()?;
    let pid = child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?));
    loop {
        tokio::select! {
            status = child.wait() => return status,
            _ = terminate.recv() => {
                if let Some(pid) = pid {
                    kill_process(pid, Signal::TERM)?;
                }
            }
        }
    }
}

/// Returns the exit code of a process; as in a shell, 128 and the number of the signal that killed it.
fn exit_of(status: ExitStatus) -> Exit {
    let code = status.code().or_else(|| Some(128 + status.signal()?));
    code.and_then(|code| u8::try_from(code).ok()).map_or(Fault::Bug.into(), Exit)
}
