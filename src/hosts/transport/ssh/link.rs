//! An SSH connection that is logged in.

use std::sync::Arc;
use std::time::Duration;

use russh::client::{Handle, Msg};
use russh::{Channel, ChannelOpenFailure, ChannelReadHalf, ChannelStream, ChannelWriteHalf, Disconnect, Sig};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::leash::{Carried, Leash};
use super::route::Hop;
use super::watcher::{NO_ANSWER, Seen, Watcher};
use crate::transport::resident::Residents;
use crate::transport::session::{BoxFuture, ByteStream, Exec, ExecError, Output, Route, Session};

/// The maximum number of parallel commands on one connection. `MaxSessions` is 10 by default (sshd_config(5)); two are left for other users of the
/// same login.
const COMMANDS: usize = 8;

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
    pub(super) via: Option<Arc<Link>>,
    /// Ends the connection when the link is dropped.
    _leash: Leash,
}

/// Why a tunnel was not opened.
pub(super) enum Closed {
    /// The host is reachable, but the other end is not.
    Refused(String),
    /// The host is not reachable.
    Lost(String),
}

impl Link {
    pub(super) fn new(
        hop: &Hop,
        handle: Handle<Watcher>,
        leash: Leash,
        seen: Arc<Seen>,
        via: Option<Arc<Self>>,
    ) -> Self {
        let (label, timeout) = (hop.label.clone(), hop.timeout);
        Self {
            label,
            user: hop.user.clone(),
            handle,
            seen,
            commands: Semaphore::new(COMMANDS),
            residents: Arc::default(),
            timeout,
            via,
            _leash: leash,
        }
    }

    /// Whether the connection can still carry data.
    pub(super) fn alive(&self) -> bool {
        !self.handle.is_closed() && self.via.as_ref().is_none_or(|v| v.alive())
    }

    /// Whether the host answers a request. Without it, a connection that died silently is only detected after its keepalives have run out, three
    /// quarters of a minute later.
    pub(super) async fn answers(&self) -> bool {
        // The same request as ssh(1) sends (clientloop.c). sshd replies "no such request", which is an answer.
        let asked = self.handle.send_global_request("keepalive@openssh.com", &[], true);
        let said = timeout(self.timeout.min(ANSWER), asked).await;
        self.alive() && matches!(said, Ok(Ok(_) | Err(russh::Error::RequestDenied)))
    }

    /// Whether the connection died silently: connecting to that host now would most likely wait for a whole timeout.
    pub(super) async fn fell_silent(&self) -> bool {
        if self.alive() {
            return !self.answers().await && self.seen.lost.get().is_none_or(|why| why == NO_ANSWER);
        }
        self.seen.lost.get().is_some_and(|why| why == NO_ANSWER)
    }

    /// Returns the reason why the connection ended, if it is known.
    pub(super) fn why(&self, error: &dyn std::fmt::Display) -> String {
        match (self.seen.lost.get(), &self.via) {
            (Some(text), _) => text.clone(),
            (None, Some(via)) if !via.alive() => format!("the jump host {} is lost: {}", via.label, via.why(error)),
            (None, _) => error.to_string(),
        }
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
            Ok::<_, russh::Error>(Running { read, write: Arc::new(write), ended: false })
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
pub(super) struct SshSession {
    link: Arc<Link>,
    route: Option<Route>,
}

impl SshSession {
    pub(super) const fn new(link: Arc<Link>, route: Option<Route>) -> Self {
        Self { link, route }
    }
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
