//! Commands and tunnels over a connection of this machine's `ssh`.

use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use tokio::net::UnixStream;
use tokio::process::Command;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::master::Master;
use crate::transport::local::LocalSession;
use crate::transport::resident::Residents;
use crate::transport::session::{BoxFuture, ByteStream, Exec, ExecError, ExitStatus, Output, Route, Session};
use crate::transport::ssh::config::words;
use crate::transport::ssh::connection::{Closed, Connection};
use crate::transport::ssh::hop::Hop;
use crate::transport::ssh::leash::Carried;
use crate::transport::ssh::link::COMMANDS;
use crate::transport::ssh::process::stream_of;
use crate::transport::wait::Wait;

/// What `ssh -v` prints once the host has opened a tunnel (mux.c, since OpenSSH 6.7).
const OPENED: &str = "master session id";

/// A connection that `ssh` holds.
pub(in crate::transport::ssh) struct SystemSsh {
    master: Master,
    user: String,
    timeout: Duration,
    /// The options of each command: its variables, and the agent.
    options: Vec<String>,
    via: Option<Arc<dyn Connection>>,
    /// Runs each `ssh`.
    local: LocalSession,
    commands: Semaphore,
    residents: Arc<Residents>,
    /// The number of files that were named in the master's folder.
    files: AtomicU64,
    is_lost: AtomicBool,
}

struct SystemSession {
    ssh: Arc<SystemSsh>,
    route: Option<Route>,
}

impl SystemSsh {
    pub(in crate::transport::ssh) fn new(
        hop: &Hop,
        master: Master,
        via: Option<Arc<dyn Connection>>,
        sudo: Wait,
    ) -> Self {
        let quoted = |(name, value): &(String, String)| words::quoted(&format!("{name}={value}"));
        let variables: Vec<String> = hop.environment.iter().map(quoted).collect();
        let variables = (!variables.is_empty()).then(|| format!("-oSetEnv {}", variables.join(" ")));
        Self {
            master,
            user: hop.user.clone(),
            timeout: hop.timeout,
            options: variables.into_iter().chain(hop.forwarded_agent.as_ref().map(|_| "-A".to_owned())).collect(),
            via,
            local: LocalSession::new(&hop.label).waiting(sudo, Some(hop.timeout)),
            commands: Semaphore::new(COMMANDS),
            residents: Arc::default(),
            files: AtomicU64::new(0),
            is_lost: AtomicBool::new(false),
        }
    }

    fn ssh(&self) -> Command {
        let mut command = Command::new("ssh");
        command.args(self.master.sharing());
        command
    }

    fn new_file(&self) -> String {
        let name = self.files.fetch_add(1, Ordering::Relaxed).to_string();
        self.master.folder.path().join(name).to_string_lossy().into_owned()
    }

    fn lost(&self, why: &dyn Display, started: bool) -> ExecError {
        ExecError::Lost { host: self.label().to_owned(), detail: self.why(why), started }
    }

    async fn run(&self, exec: Exec) -> Result<Output, ExecError> {
        let _permit = self.commands.acquire().await.map_err(|error| self.lost(&error, false))?;
        if !self.alive() {
            return Err(self.lost(&"the connection is closed", false));
        }
        // The messages of `ssh` go to a file, so that they are not taken for the command's.
        let log = self.new_file();
        let last = ["-E", &log, "-T", "--", "host", &exec.command].map(str::to_owned);
        let words = [self.master.sharing(), self.options.clone(), last.into()].concat();
        let line = shlex::try_join(words.iter().map(String::as_str)).map_err(|error| self.lost(&error, false))?;
        let ran = self.local.exec(Exec { command: format!("exec ssh {line}"), ..exec }).await;
        let said = std::fs::read_to_string(&log).unwrap_or_default();
        drop(std::fs::remove_file(&log));
        let output = ran?;
        // `ssh` ends with 255 for its own failures, and for a command that ends with 255.
        let has_failed = match output.status {
            ExitStatus::Code(code) => code == 255 && (!said.is_empty() || !self.answers().await),
            ExitStatus::Signal(_) => true,
        };
        if !has_failed {
            return Ok(output);
        }
        let is_refused = said.contains("Session open refused");
        Err(self.lost(&said.lines().next().unwrap_or("ssh has ended"), !is_refused))
    }

    async fn forward(&self, address: &str, port: u16) -> Result<Box<dyn ByteStream>, Closed> {
        let late = |_| Closed::Refused(format!("no answer within {} s", self.timeout.as_secs_f32()));
        let opened = if address.starts_with('/') {
            timeout(self.timeout, self.to_socket(address)).await
        } else {
            timeout(self.timeout, self.to_port(address, port)).await
        };
        match opened.map_err(late)? {
            Ok(stream) => Ok(stream),
            Err(why) if self.answers().await => Err(Closed::Refused(why)),
            Err(why) => Err(Closed::Lost(self.why(&why))),
        }
    }

    async fn to_port(&self, address: &str, port: u16) -> Result<Box<dyn ByteStream>, String> {
        let started = stream_of(self.ssh().args(["-v", "-W", &format!("[{address}]:{port}"), "host"]));
        let (stream, said) = started.map_err(|error| error.to_string())?;
        if said.says(OPENED).await {
            Ok(stream)
        } else {
            Err("connection refused, or forwarding is forbidden".to_owned())
        }
    }

    /// Connects to a Unix socket, which `-W` cannot name before OpenSSH 9.4. A refusal shows only as the end of the stream.
    async fn to_socket(&self, path: &str) -> Result<Box<dyn ByteStream>, String> {
        let near = self.new_file();
        let order = |what: &str| self.ssh().args(["-O", what, "-L", &format!("{near}:{path}"), "host"]).output();
        order("forward").await.map_err(|error| error.to_string())?;
        let stream = UnixStream::connect(&near).await;
        drop((order("cancel").await, std::fs::remove_file(&near)));
        Ok(Box::new(stream.map_err(|error| format!("ssh does not forward the socket: {error}"))?))
    }
}

impl Connection for SystemSsh {
    fn label(&self) -> &str {
        self.local.host()
    }

    fn alive(&self) -> bool {
        let has_ended = self.master.own.lock().as_mut().is_some_and(|(child, _)| !matches!(child.try_wait(), Ok(None)));
        let is_there = !has_ended && self.master.socket.exists() && !self.is_lost.load(Ordering::Relaxed);
        is_there && self.via.as_ref().is_none_or(|via| via.alive())
    }

    /// `ssh` cannot be told to ask the host, but it ends when its keepalives get no answer.
    fn answers(&self) -> BoxFuture<'_, bool> {
        Box::pin(async {
            let is_running = self.master.is_running().await;
            self.is_lost.fetch_or(!is_running, Ordering::Relaxed);
            is_running && self.alive()
        })
    }

    fn fell_silent(&self) -> BoxFuture<'_, bool> {
        Box::pin(async { false })
    }

    fn why(&self, error: &dyn Display) -> String {
        let said = self.master.own.lock().as_ref().and_then(|(_, said)| said.lines().pop());
        said.filter(|_| !self.alive()).unwrap_or_else(|| error.to_string())
    }

    fn carry(self: Arc<Self>, next: &Hop) -> BoxFuture<'_, Result<Box<dyn ByteStream>, Closed>> {
        Box::pin(async move {
            let Some(relay) = &next.relay else { return self.forward(&next.host, next.port).await };
            let started = stream_of(self.ssh().args(["-T", "--", "host", relay]));
            started.map(|(stream, _)| stream).map_err(|error| Closed::Lost(error.to_string()))
        })
    }

    fn session(self: Arc<Self>, route: Option<Route>) -> Arc<dyn Session> {
        Arc::new(SystemSession { ssh: self, route })
    }
}

impl Session for SystemSession {
    fn host(&self) -> &str {
        self.ssh.label()
    }

    fn login(&self) -> Option<String> {
        // The operator's own connection may be that of any user.
        self.ssh.master.own.lock().as_ref().map(|_| self.ssh.user.clone())
    }

    fn exec(&self, exec: Exec) -> BoxFuture<'_, Result<Output, ExecError>> {
        Box::pin(async move {
            let deadline = exec.deadline;
            let late = |_| Err(ExecError::Deadline { host: self.host().to_owned(), deadline });
            timeout(deadline, self.ssh.run(exec)).await.unwrap_or_else(late)
        })
    }

    fn tunnel<'a>(&'a self, address: &'a str, port: u16) -> BoxFuture<'a, Result<Box<dyn ByteStream>, ExecError>> {
        Box::pin(async move {
            let to = if address.starts_with('/') { address.to_owned() } else { format!("{address}:{port}") };
            match self.ssh.forward(address, port).await {
                Ok(stream) => Ok(Box::new(Carried::new(stream, Arc::clone(&self.ssh))) as Box<dyn ByteStream>),
                Err(Closed::Refused(detail)) => {
                    Err(ExecError::TunnelRefused { host: self.host().to_owned(), to, detail })
                }
                Err(Closed::Lost(detail)) => Err(self.ssh.lost(&detail, false)),
            }
        })
    }

    fn alive(&self) -> bool {
        self.ssh.alive()
    }

    fn route(&self) -> Option<&Route> {
        self.route.as_ref()
    }

    fn residents(&self) -> Option<Arc<Residents>> {
        Some(Arc::clone(&self.ssh.residents))
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            self.ssh.is_lost.store(true, Ordering::Relaxed);
            self.ssh.residents.close();
            self.ssh.local.close().await;
            drop(self.ssh.master.own.lock().take());
        })
    }
}
