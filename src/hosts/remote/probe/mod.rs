//! Questions to a host; none of them changes anything.

mod coming;
mod companions;
mod consequences;
mod conversation;
mod drop_ins;
mod environment;
mod expansion;
mod files;
mod former;
mod gate;
pub(super) mod http;
mod lock;
mod outlook;
mod process;
pub(super) mod python;
mod rights;
mod sections;
mod services;
mod sums;
mod texts;
mod transaction;
mod unit;
mod unit_text;

use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWrite};

#[doc(hidden)]
pub use coming::{Coming, Pending, PendingKind};
pub use environment::{Assignment, Reading, assignments_of, environment_of};
pub use expansion::{Expanded, Piece, expanded, pieces, split_variable, variables_in, whole_variable, with_variables};
pub(super) use files::carry_deadline;
pub use files::{Listing, Space, Stat};
pub use outlook::{Leaves, Outlook};
pub use process::Process;
#[doc(hidden)]
pub use rights::Rights;
pub use sections::Section;
pub use services::Services;
#[doc(hidden)]
pub use services::{Apart, Runtime};
pub use texts::Content;
pub(super) use unit::check_unit_name;
pub use unit::{ExecStart, UnitState};
pub use unit_text::{
    Patch, SURROUNDINGS, ServiceText, Specifiers, WordEdit, WordPlace, longer, other_commands, patched, renamed,
    with_words,
};

use super::host::job::{Job, Ran, RunOptions};
use super::sink::Sink;
use super::{Attributes, RemoteError, RemoteHost};
use crate::transport::{ExecError, Stdin};

/// The questions that can be asked of a host.
#[derive(Clone)]
pub struct Probe {
    pub(super) host: RemoteHost,
}

/// The result of a command whose output was streamed.
#[derive(Clone, Debug)]
pub struct Streamed {
    /// How the command ended; `stdout` is empty, since the output went to the sink.
    pub ran: Ran,
    /// The number of bytes that arrived.
    pub bytes: u64,
    /// Their SHA-256 in hex.
    pub sha256: String,
}

impl Probe {
    /// Prepares `host` for questions. A question that is lost with its connection is asked again for as long as the session allows it.
    #[must_use]
    pub fn new(host: RemoteHost) -> Self {
        Self { host: RemoteHost { repeats: true, ..host } }
    }

    /// Returns a probe that reports a lost connection at once instead of asking again.
    #[must_use]
    pub fn once(self) -> Self {
        Self { host: RemoteHost { repeats: false, ..self.host } }
    }

    /// The host, with the user to act as.
    #[must_use]
    pub fn host(&self) -> &RemoteHost {
        &self.host
    }

    /// The inventory's name of the host.
    #[must_use]
    pub fn name(&self) -> &str {
        self.host.name()
    }

    /// Runs a program without a shell. Only for programs that read; nothing but the caller's care enforces this.
    ///
    /// # Errors
    /// When the program was not started or its end was not seen; a program that fails is not an error.
    pub async fn run<S: AsRef<str> + Sync>(&self, argv: &[S]) -> Result<Ran, RemoteError> {
        self.run_with(argv, RunOptions::default()).await
    }

    /// Like [`Probe::run`], with its own input, folder, deadline or cap.
    ///
    /// # Errors
    /// As for [`Probe::run`].
    pub async fn run_with<S: AsRef<str> + Sync>(&self, argv: &[S], options: RunOptions) -> Result<Ran, RemoteError> {
        let argv: Vec<&str> = argv.iter().map(AsRef::as_ref).collect();
        let act = format!("run {}", argv.first().copied().unwrap_or_default());
        self.host.perform(Job::new(&act, argv).with(&options)).await
    }

    /// Runs a POSIX sh text from quorate's own source, with `args` as `$1`, `$2`, …; messages call it `name`. Its `PATH` has the
    /// system's folders; `$QUORATE_PATH` is that of an operator's commands.
    ///
    /// # Errors
    /// As for [`Probe::run`].
    pub async fn script(
        &self,
        name: &str,
        text: &'static str,
        args: &[&str],
        stdin: Option<Vec<u8>>,
    ) -> Result<Ran, RemoteError> {
        self.script_with(name, text, args, RunOptions { stdin, ..RunOptions::default() }).await
    }

    /// Like [`Probe::script`], with its own folder, deadline or cap.
    ///
    /// # Errors
    /// As for [`Probe::run`].
    pub async fn script_with(
        &self,
        name: &str,
        text: &'static str,
        args: &[&str],
        options: RunOptions,
    ) -> Result<Ran, RemoteError> {
        self.host.perform(Job::script(name, text, args).with(&options)).await
    }

    /// Runs a POSIX sh text from quorate's own source and passes its standard output on to `sink`, hashed as it arrives, up to `most` bytes. The sink
    /// is shut down at the end, so a file is flushed.
    ///
    /// # Errors
    /// As for [`Probe::run`], and when more than `most` bytes arrive or the sink fails; a text that fails is not an error.
    pub async fn stream(
        &self,
        name: &str,
        text: &'static str,
        args: &[&str],
        sink: impl AsyncWrite + Send + Unpin + 'static,
        deadline: Duration,
        most: u64,
    ) -> Result<Streamed, RemoteError> {
        let mut job = Job::script(name, text, args);
        job.deadline = Some(deadline);
        let (ran, bytes, sha256) = self.host.perform_into(job, Sink::new(Box::new(sink), most)).await?;
        Ok(Streamed { ran, bytes, sha256 })
    }

    /// Whether a program accepts connections at `address:port`, reached from the host itself, within `deadline`.
    ///
    /// # Errors
    /// When the session is lost; a refused or silent port is `false`.
    pub async fn connect(&self, address: &str, port: u16, deadline: Duration) -> Result<bool, RemoteError> {
        match tokio::time::timeout(deadline, self.host.session().tunnel(address, port)).await {
            Ok(Ok(_)) => Ok(true),
            Err(_) | Ok(Err(ExecError::Deadline { .. } | ExecError::TunnelRefused { .. })) => Ok(false),
            Ok(Err(error)) => Err(error.into()),
        }
    }

    /// The first output of the program at `address:port`, reached from the host itself: up to `cap` bytes, until they are `enough`, the output ends,
    /// or `deadline` has passed. `None` if nothing listens there.
    ///
    /// # Errors
    /// When the session is lost; a connection that breaks only ends the output.
    pub async fn greeting(
        &self,
        address: &str,
        port: u16,
        deadline: Duration,
        cap: usize,
        enough: impl Fn(&[u8]) -> bool + Send,
    ) -> Result<Option<Vec<u8>>, RemoteError> {
        let until = tokio::time::Instant::now() + deadline;
        let mut stream = match tokio::time::timeout_at(until, self.host.session().tunnel(address, port)).await {
            Ok(Ok(stream)) => stream,
            Err(_) | Ok(Err(ExecError::Deadline { .. } | ExecError::TunnelRefused { .. })) => return Ok(None),
            Ok(Err(error)) => return Err(error.into()),
        };
        let (mut said, mut chunk) = (Vec::new(), vec![0; 4096]);
        while said.len() < cap && !enough(&said) {
            let Ok(Ok(read)) = tokio::time::timeout_at(until, stream.read(&mut chunk)).await else { break };
            let Some(bytes) = chunk.get(..read).filter(|bytes| !bytes.is_empty()) else { break };
            said.extend_from_slice(bytes);
        }
        said.truncate(cap);
        Ok(Some(said))
    }

    /// Asks a question, and asks again while it fails because systemd replaces itself, as it does when it or the C library is upgraded.
    async fn outwait_systemd<'j>(&self, job: impl Fn() -> Job<'j>) -> Result<Ran, RemoteError> {
        const AWAY: [&str; 4] =
            ["from message bus", "bus: Connection re", "properties: Connection", "properties: Transport endpoint"];
        let mut attempts = 0..10;
        loop {
            let ran = self.host.perform(job()).await?;
            if ran.success() || !AWAY.iter().any(|words| ran.words().contains(words)) || attempts.next().is_none() {
                return Ok(ran);
            }
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    }

    /// Runs a fixed text that must succeed, and returns all of its output.
    pub(super) async fn ask(
        &self,
        act: &str,
        text: &'static str,
        args: &[&str],
        cap: usize,
    ) -> Result<Vec<u8>, RemoteError> {
        let ran = self.outwait_systemd(|| Job::script(act, text, args).cap(cap)).await?;
        if !ran.success() {
            return Err(self.host.failed(act, ran.words()));
        }
        if ran.cut {
            return Err(self.host.answer(act, format!("more than {cap} bytes")));
        }
        Ok(ran.stdout)
    }

    /// Runs a fixed text that must succeed, with a stream as its input, and returns its output.
    pub(super) async fn feed(
        &self,
        act: &str,
        text: &'static str,
        args: &[&str],
        stdin: Stdin,
        deadline: Duration,
    ) -> Result<Vec<u8>, RemoteError> {
        let mut job = Job::script(act, text, args);
        job.stdin = stdin;
        job.deadline = Some(deadline);
        let ran = self.host.perform(job).await?;
        if ran.success() { Ok(ran.stdout) } else { Err(self.host.failed(act, ran.words())) }
    }
}

/// Owner and group in chown's notation; empty if neither is given.
pub(super) fn ownership(attributes: &Attributes) -> String {
    match (&attributes.owner, &attributes.group) {
        (None, None) => String::new(),
        (owner, group) => {
            let owner = owner.as_deref().unwrap_or_default();
            group.as_ref().map_or_else(|| owner.to_owned(), |group| format!("{owner}:{group}"))
        }
    }
}

/// The mode in chmod's notation; empty if none is given.
pub(super) fn octal(attributes: &Attributes) -> String {
    attributes.mode.map(|mode| format!("{mode:04o}")).unwrap_or_default()
}
