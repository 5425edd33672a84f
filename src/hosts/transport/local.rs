//! `ansible_connection: local`: runs commands on this machine, without SSH.

use std::os::unix::process::ExitStatusExt as _;
use std::process::{ExitStatus as ProcessStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::net::{TcpStream, UnixStream};
use tokio::process::{Child, ChildStderr, ChildStdout, Command};
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;

use super::dialogue::{Cue, Dialogue};
use super::feed::{Sink, feed};
use super::session::{BoxFuture, ByteStream, Exec, ExecError, ExitStatus, Output, Session};
use super::wait::{SUDO_LIMIT, Wait};

/// The bytes read from a pipe at once: the size of a Linux pipe.
const CHUNK: usize = 64 * 1024;

/// The time limit for a local connection; the same as for one SSH hop.
const TUNNEL_DEADLINE: Duration = Duration::from_secs(20);

/// This machine, under the inventory's name for it.
pub struct LocalSession {
    host: String,
    closed: watch::Sender<bool>,
    sudo: Wait,
    sudo_limit: Duration,
}

impl LocalSession {
    /// Returns a session that runs commands as quorate's own user.
    #[must_use]
    pub fn new(host: &str) -> Self {
        Self { host: host.to_owned(), closed: watch::Sender::new(false), sudo: Wait::default(), sudo_limit: SUDO_LIMIT }
    }

    /// Returns the session with this wait for sudo, which lasts at least as long as the host's connect timeout.
    pub(super) fn waiting(self, sudo: Wait, timeout: Option<Duration>) -> Self {
        Self { sudo, sudo_limit: SUDO_LIMIT.max(timeout.unwrap_or_default()), ..self }
    }

    fn lost(&self, detail: impl ToString, started: bool) -> ExecError {
        ExecError::Lost { host: self.host.clone(), detail: detail.to_string(), started }
    }

    fn local(&self, error: &std::io::Error) -> ExecError {
        ExecError::Local { host: self.host.clone(), detail: error.to_string() }
    }

    async fn run(&self, exec: Exec) -> Result<Output, ExecError> {
        let mut closed = self.closed.subscribe();
        if *closed.borrow() {
            return Err(self.lost("the session was closed", false));
        }
        let mut child = Command::new("/bin/sh")
            .arg("-c")
            .arg(&exec.command)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
            .map_err(|e| self.lost(format!("/bin/sh: {e}"), false))?;
        let group = Group::of(&child);
        let deadline = exec.deadline;
        let ended = tokio::select! {
            ended = timeout(deadline, self.talk(&mut child, exec, &group)) => ended,
            _ = closed.wait_for(|c| *c) => return Err(self.lost("the session was closed", true)),
        };
        ended.unwrap_or_else(|_| {
            group.kill();
            Err(ExecError::Deadline { host: self.host.clone(), deadline })
        })
    }

    async fn keep(&self, mut pipe: ChildStdout, mut sink: Sink) -> Result<(Vec<u8>, u64), ExecError> {
        let mut chunk = vec![0; CHUNK];
        while let Some(bytes) = next(&mut pipe, &mut chunk).await.map_err(|e| self.local(&e))? {
            sink.push(bytes).await.map_err(|e| self.local(&e))?;
        }
        sink.finish().await.map_err(|e| self.local(&e))
    }

    async fn listen(
        &self,
        mut pipe: ChildStderr,
        mut sink: Sink,
        mut dialogue: Dialogue,
        cues: mpsc::UnboundedSender<Cue>,
    ) -> Result<(Vec<u8>, u64), ExecError> {
        let (mut chunk, began) = (vec![0; CHUNK], Instant::now());
        let mut sudo_is_late = std::pin::pin!(self.sudo.over(self.sudo_limit));
        loop {
            let read = tokio::select! {
                read = next(&mut pipe, &mut chunk) => read,
                waited = &mut sudo_is_late, if dialogue.is_open() => {
                    return Err(ExecError::Deadline { host: self.host.clone(), deadline: waited });
                }
            };
            let Some(bytes) = read.map_err(|e| self.local(&e))? else { break };
            let mut own = Vec::new();
            let heard = dialogue.push(bytes, &mut own);
            sink.push(&own).await.map_err(|e| self.local(&e))?;
            for cue in heard.map_err(|_| ExecError::BecomeRefused { host: self.host.clone() })? {
                if matches!(cue, Cue::Ready) {
                    self.sudo.note_answer(began.elapsed());
                }
                // A feeder that has finished does not need the cue.
                drop(cues.send(cue));
            }
        }
        sink.push(&dialogue.finish()).await.map_err(|e| self.local(&e))?;
        sink.finish().await.map_err(|e| self.local(&e))
    }

    /// Feeds and drains a command until it has exited and closed its output.
    async fn talk(&self, child: &mut Child, exec: Exec, group: &Group) -> Result<Output, ExecError> {
        let pipes = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let (Some(stdin), Some(stdout), Some(stderr)) = pipes else {
            return Err(self.lost("no pipes", true));
        };
        let dialogue = Dialogue::new(exec.prompt);
        let (cues, heard) = mpsc::unbounded_channel();
        let feeding = feed(stdin, exec.stdin, dialogue.waits(), heard);
        let out = self.keep(stdout, Sink::new(exec.stdout));
        let err = self.listen(stderr, Sink::new(exec.stderr), dialogue, cues);
        let exit = async {
            let status = child.wait().await.map_err(|e| self.lost(e, true))?;
            group.has_exited.store(true, Ordering::Relaxed);
            Ok(status)
        };
        let ending = async {
            let ((stdout, stdout_dropped), (stderr, stderr_dropped), status) = tokio::try_join!(out, err, exit)?;
            Ok(Output { status: status_of(status), stdout, stderr, stdout_dropped, stderr_dropped })
        };
        tokio::pin!(feeding, ending);
        tokio::select! {
            biased;
            ended = &mut ending => ended,
            fed = &mut feeding => {
                fed.map_err(|e| self.local(&e))?;
                ending.await
            }
        }
    }
}

/// Reads the next chunk; returns nothing at the end of the stream.
async fn next<'a>(pipe: &mut (impl AsyncRead + Unpin), chunk: &'a mut [u8]) -> std::io::Result<Option<&'a [u8]>> {
    let count = pipe.read(chunk).await?;
    Ok(chunk.get(..count).filter(|bytes| !bytes.is_empty()))
}

fn status_of(status: ProcessStatus) -> ExitStatus {
    match (status.code(), status.signal()) {
        (Some(code), _) => ExitStatus::Code(code.cast_unsigned()),
        (None, signal) => ExitStatus::Signal(signal.map_or_else(|| "unknown".to_owned(), signal_name)),
    }
}

/// The signal's name without `SIG`, as SSH sends it (RFC 4254, 6.10).
fn signal_name(number: i32) -> String {
    let name = match number {
        1 => "HUP",
        2 => "INT",
        3 => "QUIT",
        4 => "ILL",
        6 => "ABRT",
        8 => "FPE",
        9 => "KILL",
        11 => "SEGV",
        13 => "PIPE",
        14 => "ALRM",
        15 => "TERM",
        _ => return number.to_string(),
    };
    name.to_owned()
}

/// The process group of a command; killed as a whole unless the command has exited by itself.
struct Group {
    leader: Option<rustix::process::Pid>,
    has_exited: AtomicBool,
}

impl Group {
    fn of(child: &Child) -> Self {
        let leader = child.id().and_then(|id| rustix::process::Pid::from_raw(id.cast_signed()));
        Self { leader, has_exited: AtomicBool::new(false) }
    }

    fn kill(&self) {
        if let Some(leader) = self.leader {
            // If the group no longer exists, the goal is reached.
            let _gone = rustix::process::kill_process_group(leader, rustix::process::Signal::KILL);
        }
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        if !self.has_exited.load(Ordering::Relaxed) {
            self.kill();
        }
    }
}

impl Session for LocalSession {
    fn host(&self) -> &str {
        &self.host
    }

    fn login(&self) -> Option<String> {
        rustix::process::geteuid().is_root().then(|| "root".to_owned())
    }

    fn exec(&self, exec: Exec) -> BoxFuture<'_, Result<Output, ExecError>> {
        Box::pin(self.run(exec))
    }

    fn tunnel<'a>(&'a self, address: &'a str, port: u16) -> BoxFuture<'a, Result<Box<dyn ByteStream>, ExecError>> {
        Box::pin(async move {
            let to = if address.starts_with('/') { address.to_owned() } else { format!("{address}:{port}") };
            let refused = |detail| ExecError::TunnelRefused { host: self.host.clone(), to: to.clone(), detail };
            if address.starts_with('/') {
                let stream = UnixStream::connect(address).await.map_err(|e| refused(e.to_string()))?;
                return Ok(Box::new(stream) as Box<dyn ByteStream>);
            }
            let stream = timeout(TUNNEL_DEADLINE, TcpStream::connect((address, port)))
                .await
                .map_err(|_| refused(format!("no answer within {} s", TUNNEL_DEADLINE.as_secs())))?
                .map_err(|e| refused(e.to_string()))?;
            stream.set_nodelay(true).map_err(|e| refused(e.to_string()))?;
            let stream: Box<dyn ByteStream> = Box::new(stream);
            Ok(stream)
        })
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            self.closed.send_replace(true);
        })
    }
}
