//! Executes a prepared run: its threads, the limits of the process, and its final warnings.

use std::io::{IsTerminal as _, stdout};
use std::sync::Arc;
use std::time::Duration;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::signal::unix::SignalKind;

use super::console::{self, refuse};
use super::exit::Exit;
use super::passwords::Passwords;
use super::sinks::{Reasons, Sinks};
use crate::engine::{Interrupt, Means, Operator, Run};
use crate::events::{Emitter, Fault, Sink};
use crate::journal::{Journal, StateDir};
use crate::report::Brief;
use crate::transport::ssh::SshConnector;

/// SIGXFSZ's number on Linux, except on MIPS and similar (signal(7)).
const SIGXFSZ: i32 = 25;

/// The stack of the threads that run plays: as large as that of a program's first thread, since blocks and templates may be nested deeply.
const STACK: usize = 8 << 20;

/// Executes a prepared run until it ends or is interrupted.
pub(super) fn perform(
    run: &Arc<Run>,
    state: &StateDir,
    connector: &Arc<SshConnector>,
    passwords: Passwords,
    interrupt: Interrupt,
    sinks: Sinks,
) -> Exit {
    let Sinks { vital, mut readers, reasons } = sinks;
    // If standard output is a terminal, its reader has seen the reason. If it goes elsewhere, standard error also gives the reason (cron mails that).
    // A question without readers is not a recorded run, and its command reports the outcome itself.
    let is_wanted = reasons == Reasons::OnStandardError && !stdout().is_terminal() && !readers.is_empty();
    let brief = is_wanted.then(Brief::default);
    let recorded = !readers.is_empty();
    readers.extend(brief.clone().map(|brief| Box::new(brief) as Box<dyn Sink>));
    let Passwords { login: login_password, r#become: become_password, secrets, vault } = passwords;
    let emitter = Emitter::new(vital, readers);
    // A question is judged by its answers, which no mask may change.
    let emitter = Arc::new(if recorded { emitter.masking(move |text| vault.masked(text)) } else { emitter });
    allow_many_files();
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().thread_stack_size(STACK).build() {
        Ok(runtime) => runtime,
        Err(error) => return refuse(Fault::Disk, &format!("cannot start worker threads: {error}")),
    };
    let run = Arc::clone(run);
    let means = Means {
        connector: Arc::<SshConnector>::clone(connector),
        emitter: Arc::clone(&emitter),
        interrupt,
        login_password,
        become_password,
        operator: operator(state),
        secrets,
    };
    let (stopped, waiting) = (means.interrupt.clone(), Arc::clone(connector));
    runtime.spawn(async move {
        stopped.stopping().await;
        waiting.stop_waiting();
    });
    // On a worker thread, where the sessions are: each answer of a host would have to wake the thread that waits here.
    let work = runtime.spawn(async move {
        // A file size limit is then an error like a full disk, and does not kill quorate (setrlimit(2), SIGXFSZ).
        let _size = tokio::signal::unix::signal(SignalKind::from_raw(SIGXFSZ));
        run.execute(means).await
    });
    let code = runtime.block_on(work).unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()));
    // The remains of a detached run must not delay the end of this process: hosts finish their transactions by themselves.
    runtime.shutdown_timeout(Duration::from_secs(1));
    // The output must be complete before this process ends, otherwise it shows a different run.
    emitter.drain();
    let warnings = connector.warnings().into_iter();
    for text in warnings.chain(emitter.lost().iter().map(|lost| format!("{lost}; the run continued without it"))) {
        console::warn(&text);
    }
    if let Some(text) = brief.and_then(|brief| brief.text()) {
        console::say(&text);
    }
    Exit(code)
}

/// Raises the soft limit of open files to the hard one: each host needs a connection, and Debian's soft limit of 1,024 is meant for programs that use
/// select(2).
fn allow_many_files() {
    let limit = getrlimit(Resource::Nofile);
    // If this fails, the old limit stays.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, maximum: limit.maximum });
}

/// Returns who runs quorate, and what this machine knows about other runs.
fn operator(state: &StateDir) -> Operator {
    let user = variable("SUDO_USER").or_else(|| variable("USER")).or_else(|| variable("LOGNAME"));
    let machine = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let state = state.clone();
    Operator {
        user: user.unwrap_or_else(|| "unknown".to_owned()),
        machine: machine.trim().to_owned(),
        since: jiff::Timestamp::now().strftime("%Y-%m-%dT%H:%M:%SZ").to_string(),
        // The journal of a run is locked as long as its process lives.
        is_over: Arc::new(move |run| Journal::is_being_written(&state, run).is_ok_and(|written| !written)),
    }
}

/// Returns a variable of the environment, unless it is empty.
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
