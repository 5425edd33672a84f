//! An SSH connection that is logged in.

use std::sync::Arc;
use std::time::Duration;

use russh::client::{Handle, Msg};
use russh::{Channel, ChannelOpenFailure, ChannelReadHalf, ChannelStream, ChannelWriteHalf, Disconnect, Sig};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::connection::{Closed, Connection};
use super::hop::Hop;
use super::leash::{Carried, Leash};
use super::watcher::{NO_ANSWER, Seen, Watcher};
use crate::transport::resident::Residents;
use crate::transport::session::{BoxFuture, ByteStream, Exec, ExecError, Output, Route, Session};
use crate::transport::wait::{SUDO_LIMIT, Wait};

/// The maximum number of parallel commands on one connection. `MaxSessions` is 10 by default (sshd_config(5)); two are left for other users of the
/// same login.
pub(super) const COMMANDS: usize = 8;

/// The time limit for closing a connection.
const GOODBYE: Duration = Duration::from_secs(5);

/// The time limit for a host to show that it is alive: one round trip, on a busy machine.
const ANSWER: Duration = Duration::from_secs(5);

/// A connection; it ends when its last owner drops it.
pub(super) struct Link {
    pub(super) label: String,
    /// The user who is logged in.
    pub(super) user: String,
    pub(super) handle: Handle<Watcher>,
    pub(super) seen: Arc<Seen>,
    pub(super) commands: Semaphore,
    /// The resident commands of the connection.
    pub(super) residents: Arc<Residents>,
    /// The time limit for opening a tunnel.
    pub(super) timeout: Duration,
    /// The connection to the jump host that carries this one.
    pub(super) via: Option<Arc<dyn Connection>>,
    /// The wait for sudo.
    pub(super) sudo: Wait,
    /// Whether commands may use the agent.
    forwards_agent: bool,
    /// The variables that each command gets, as far as sshd accepts them.
    environment: Vec<(String, String)>,
    /// Ends the connection when the link is dropped.
    _leash: Leash,
}

impl Connection for Link {
    fn label(&self) -> &str {
        &self.label
    }

    fn alive(&self) -> bool {
        !self.handle.is_closed() && self.via.as_ref().is_none_or(|v| v.alive())
    }

    /// Without this request, a connection that died silently is only detected after its keepalives have run out, three quarters of a minute later.
    fn answers(&self) -> BoxFuture<'_, bool> {
        Box::pin(async {
            // The same request as ssh(1) sends (clientloop.c). sshd replies "no such request", which is an answer.
            let asked = self.handle.send_global_request("keepalive@openssh.com", &[], true);
            let said = timeout(self.timeout.min(ANSWER), asked).await;
            self.alive() && matches!(said, Ok(Ok(_) | Err(russh::Error::RequestDenied)))
        })
    }

    fn fell_silent(&self) -> BoxFuture<'_, bool> {
        Box::pin(async {
            if self.alive() {
                return !self.answers().await && self.seen.lost.get().is_none_or(|why| why == NO_ANSWER);
            }
            self.seen.lost.get().is_some_and(|why| why == NO_ANSWER)
        })
    }

    fn why(&self, error: &dyn std::fmt::Display) -> String {
        match (self.seen.lost.get(), &self.via) {
            (Some(text), _) => text.clone(),
            (None, Some(via)) if !via.alive() => format!("the jump host {} is lost: {}", via.label(), via.why(error)),
            (None, _) => error.to_string(),
        }
    }

    fn carry(self: Arc<Self>, next: &Hop) -> BoxFuture<'_, Result<Box<dyn ByteStream>, Closed>> {
        Box::pin(async move {
            let stream = match &next.relay {
                None => self.forward(&next.host, next.port).await?,
                Some(command) => self.relay(command).await.map_err(|error| Closed::Lost(self.why(&error)))?,
            };
            Ok(Box::new(stream) as Box<dyn ByteStream>)
        })
    }

    fn session(self: Arc<Self>, route: Option<Route>) -> Arc<dyn Session> {
        Arc::new(SshSession { link: self, route })
    }
}

impl Link {
    pub(super) fn new(
        hop: &Hop,
        handle: Handle<Watcher>,
        leash: Leash,
        seen: Arc<Seen>,
        via: Option<Arc<dyn Connection>>,
        sudo: Wait,
    ) -> Self {
        Self {
            label: hop.label.clone(),
            user: hop.user.clone(),
            handle,
            seen,
            commands: Semaphore::new(COMMANDS),
            residents: Arc::default(),
            timeout: hop.timeout,
            via,
            sudo,
            forwards_agent: hop.forwarded_agent.is_some(),
            environment: hop.environment.clone(),
            _leash: leash,
        }
    }

    /// Ends when sudo has had its time, and returns how long that was. A connection that is silent as a whole is left to the keepalives.
    pub(super) async fn sudo_is_late(&self) -> Duration {
        let mut was_answering = true;
        loop {
            let waited = self.sudo.over(SUDO_LIMIT.max(self.timeout)).await;
            let is_answering = self.answers().await;
            if was_answering && is_answering {
                return waited;
            }
            was_answering = is_answering;
        }
    }

    /// Runs a command whose input and output carry another connection.
    async fn relay(&self, command: &str) -> Result<ChannelStream<Msg>, russh::Error> {
        let channel = self.handle.channel_open_session().await?;
        channel.exec(false, command).await?;
        Ok(channel.into_stream())
    }

    pub(super) fn lost(&self, error: &dyn std::fmt::Display, started: bool) -> ExecError {
        ExecError::Lost { host: self.label.clone(), detail: self.why(error), started }
    }

    /// Opens a tunnel; one that opens after the time limit is closed again, because the task that waits for it
    /// continues.
    pub(super) async fn forward(self: &Arc<Self>, address: &str, port: u16) -> Result<ChannelStream<Msg>, Closed> {
        let (link, to) = (Arc::clone(self), address.to_owned());
        let opening = tokio::spawn(async move {
            let opened = if to.starts_with('/') {
                link.handle.channel_open_direct_streamlocal(to).await
            } else {
                link.handle.channel_open_direct_tcpip(to, u32::from(port), "127.0.0.1", 0).await
            };
            opened.map(Channel::into_stream)
        });
        match timeout(self.timeout, opening).await {
            Err(_) => Err(Closed::Refused(format!("no answer within {} s", self.timeout.as_secs_f32()))),
            Ok(Ok(Ok(stream))) => Ok(stream),
            Ok(Ok(Err(russh::Error::ChannelOpenFailure(reason)))) => Err(Closed::Refused(refusal(&reason))),
            Ok(Ok(Err(error))) => Err(Closed::Lost(self.why(&error))),
            Ok(Err(error)) => Err(Closed::Lost(self.why(&error))),
        }
    }

    /// Opens a channel for one command.
    pub(super) async fn command(self: &Arc<Self>) -> Result<Running, russh::Error> {
        let link = Arc::clone(self);
        let opening = tokio::spawn(async move {
            let (read, write) = link.handle.channel_open_session().await?.split();
            let running = Running { read, write: Arc::new(write), ended: false };
            if link.forwards_agent {
                running.write.agent_forward(false).await?;
            }
            for (name, value) in &link.environment {
                running.write.set_env(false, name, value).await?;
            }
            Ok::<_, russh::Error>(running)
        });
        opening.await.map_err(|_| russh::Error::Disconnect)?
    }
}

/// Returns the reason for a refused channel (RFC 4254, 5.1), in words that a sysadmin knows.
fn refusal(reason: &ChannelOpenFailure) -> String {
    match reason {
        ChannelOpenFailure::ConnectFailed => "connection refused, or no such host".to_owned(),
        ChannelOpenFailure::AdministrativelyProhibited => {
            "forwarding is forbidden on that host (AllowTcpForwarding, AllowStreamLocalForwarding, PermitOpen)"
                .to_owned()
        }
        other => other.description().to_owned(),
    }
}

/// The channel of a command; dropping it closes the channel, since an open one would count towards `MaxSessions`
/// forever.
pub(super) struct Running {
    pub(super) read: ChannelReadHalf,
    pub(super) write: Arc<ChannelWriteHalf<Msg>>,
    /// Whether the host has already closed the channel.
    pub(super) ended: bool,
}

impl Drop for Running {
    fn drop(&mut self) {
        if self.ended {
            return;
        }
        let write = Arc::clone(&self.write);
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            runtime.spawn(async move {
                // sshd may refuse the signal (before 9.8 it does so for root); the host itself limits commands that must not outlive their deadline.
                drop(write.signal(Sig::KILL).await);
                drop(write.close().await);
            });
        }
    }
}

/// A session with the host at the end of a route.
struct SshSession {
    link: Arc<Link>,
    route: Option<Route>,
}

impl Session for SshSession {
    fn host(&self) -> &str {
        &self.link.label
    }

    fn login(&self) -> Option<String> {
        Some(self.link.user.clone())
    }

    fn exec(&self, exec: Exec) -> BoxFuture<'_, Result<Output, ExecError>> {
        Box::pin(super::exec::exec(&self.link, exec))
    }

    fn tunnel<'a>(&'a self, address: &'a str, port: u16) -> BoxFuture<'a, Result<Box<dyn ByteStream>, ExecError>> {
        Box::pin(async move {
            let to = if address.starts_with('/') { address.to_owned() } else { format!("{address}:{port}") };
            match self.link.forward(address, port).await {
                Ok(stream) => {
                    let stream: Box<dyn ByteStream> = Box::new(Carried::new(stream, Arc::clone(&self.link)));
                    Ok(stream)
                }
                Err(Closed::Refused(detail)) if self.link.alive() => {
                    Err(ExecError::TunnelRefused { host: self.link.label.clone(), to, detail })
                }
                Err(Closed::Refused(detail) | Closed::Lost(detail)) => Err(self.link.lost(&detail, false)),
            }
        })
    }

    fn alive(&self) -> bool {
        self.link.alive()
    }

    fn way(&self) -> Option<&Route> {
        self.route()
    }

    fn route(&self) -> Option<&Route> {
        self.route.as_ref()
    }

    fn residents(&self) -> Option<Arc<Residents>> {
        Some(Arc::clone(&self.link.residents))
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            self.link.residents.close();
            let goodbye = self.link.handle.disconnect(Disconnect::ByApplication, "done", "en");
            // If the host is already gone, there is nothing to wait for.
            drop(timeout(GOODBYE, goodbye).await);
        })
    }
}
