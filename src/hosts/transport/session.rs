//! The functions of a session, whether it runs over SSH, on this machine, or from a script in a test.

use std::future::Future;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use secrecy::SecretString;
use tokio::io::{AsyncRead, AsyncWrite};

use super::login_options::LoginOptions;
use super::resident::Residents;

/// A boxed future, so that a session can be a trait object.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// A byte stream in both directions, such as a tunnel.
pub trait ByteStream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> ByteStream for T {}

/// The host to connect to, and the user: a host's connection variables, resolved.
#[derive(Clone, Debug)]
pub struct Target {
    /// The inventory's name of the host; used in every message.
    pub name: String,
    /// `true` for `ansible_connection: local`: no SSH is used.
    pub local: bool,
    /// `ansible_host`, else the name. It is looked up in ssh_config, as `ssh` does.
    pub address: String,
    /// `ansible_port`, if given; else ssh_config's, else 22.
    pub port: Option<u16>,
    /// `ansible_user`, if given; else ssh_config's, else the user that runs quorate.
    pub user: Option<String>,
    /// `ansible_ssh_private_key_file`, tried before ssh_config's.
    pub identity: Option<PathBuf>,
    /// `ansible_password`, or what the operator typed for `--ask-pass`.
    pub password: Option<SecretString>,
    /// Jump hosts of the inventory (`-J` in `ansible_ssh_common_args`), in the order in which they are connected; if empty, ssh_config's `ProxyJump`
    /// applies.
    pub jump: Vec<String>,
    /// Other routes, from `quorate_fallback_jumps`: the jump hosts of each. A route is tried if the jump hosts of the previous one are unreachable.
    pub fallbacks: Vec<Vec<String>>,
    /// The time limit for the connection and the key exchange.
    pub connect_timeout: Option<Duration>,
}

impl Target {
    /// The place of local targets.
    pub const HERE: &str = "this machine";

    /// The entry of [`Target::jump`] that means "no jump host", whatever ssh_config says. Its case does not matter.
    pub const DIRECT: &str = "none";

    /// Returns the address, user and route of the target: two targets with the same place may share a session.
    #[must_use]
    pub fn place(&self) -> String {
        if self.local {
            return Self::HERE.to_owned();
        }
        let port = self.port.map(|port| format!(":{port}")).unwrap_or_default();
        let user = self.user.as_deref().unwrap_or_default();
        format!("{user}@{}{port} by {}", self.address, self.jump.join(","))
    }
}

/// The standard input of a command.
pub enum Stdin {
    /// No input: closed immediately.
    Empty,
    /// These bytes, then closed.
    Bytes(Vec<u8>),
    /// The data from this reader, then closed.
    Stream(Box<dyn AsyncRead + Send + Unpin>),
}

/// The destination of one output of a command.
pub enum Drain {
    /// Into [`Output`], at most `cap` bytes; the rest is read and dropped, and the number of dropped bytes is reported.
    Capture {
        /// The maximum number of bytes.
        cap: usize,
    },
    /// Into this writer, without a limit.
    Stream(Box<dyn AsyncWrite + Send + Unpin>),
}

/// A question on standard error that quorate answers on standard input before it writes anything else there.
///
/// With sudo, both marks are random for every command: a host that prints a fake prompt gets no password.
pub struct Prompt {
    /// The prompt that sudo prints when it wants the password; empty if there is no password, and input is then sent at once. Several prompts
    /// are on a line each.
    pub ask: String,
    /// The password. If it is empty, the prompt ends the command with [`ExecError::BecomeRefused`].
    pub reply: SecretString,
    /// The mark that the command prints once it runs; input is sent only after it. Both marks are removed from
    /// [`Output::stderr`]. If this one does not come in time, the result is [`ExecError::Deadline`] with the time waited.
    pub ready: String,
}

/// A command to run.
pub struct Exec {
    /// The command line for the host's login shell; built only in `remote/shell.rs`.
    pub command: String,
    /// The standard input.
    pub stdin: Stdin,
    /// The destination of standard output.
    pub stdout: Drain,
    /// The destination of standard error, without the question and its mark.
    pub stderr: Drain,
    /// The time from the request to the exit status, on the monotonic clock.
    pub deadline: Duration,
    /// The question to answer, if `become` needs a password.
    pub prompt: Option<Prompt>,
}

/// The result of a command: an exit code or a signal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExitStatus {
    /// The command exited with this code.
    Code(u32),
    /// A signal ended the command: the name without `SIG`.
    Signal(String),
}

impl ExitStatus {
    /// Whether the exit code is 0.
    #[must_use]
    pub fn success(&self) -> bool {
        *self == Self::Code(0)
    }
}

/// The result and the output of a finished command.
#[derive(Clone, Debug)]
pub struct Output {
    /// The exit code or the signal.
    pub status: ExitStatus,
    /// Standard output, unless it was streamed.
    pub stdout: Vec<u8>,
    /// Standard error, unless it was streamed.
    pub stderr: Vec<u8>,
    /// The number of dropped bytes of standard output.
    pub stdout_dropped: u64,
    /// The number of dropped bytes of standard error.
    pub stderr_dropped: u64,
}

/// Why the result of a command is unknown.
#[derive(Debug, thiserror::Error)]
pub enum ExecError {
    /// The connection ended, or could not carry the request. If `started`, the command may have done its work.
    Lost {
        /// The host.
        host: String,
        /// The cause.
        detail: String,
        /// Whether the host had accepted the command.
        started: bool,
    },
    /// No exit status arrived within the deadline; the command may still be running.
    Deadline {
        /// The host.
        host: String,
        /// The deadline.
        deadline: Duration,
    },
    /// sudo asked a second time, so the password is wrong; it was sent once and is not sent again.
    BecomeRefused {
        /// The host.
        host: String,
    },
    /// The host is reachable but did not open the tunnel: nothing listens there, or forwarding is forbidden. The host
    /// is not lost.
    TunnelRefused {
        /// The host.
        host: String,
        /// `address:port`.
        to: String,
        /// The host's reason.
        detail: String,
    },
    /// On this machine, reading the input or writing the output failed.
    Local {
        /// The host.
        host: String,
        /// What failed.
        detail: String,
    },
}

/// Why connecting to a host failed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum ConnectError {
    /// The name, the network or a timeout: exit 4.
    Unreachable {
        /// The host (or the jump host) that did not answer.
        host: String,
        /// The jump host that the connection went through.
        via: Option<String>,
        /// The cause.
        detail: String,
    },
    /// As far as this machine can find out, the name has no address, most often because it is misspelt: exit 4.
    NameUnknown {
        /// The host (or the first jump host).
        host: String,
        /// The name, and the resolver's answer.
        detail: String,
    },
    /// The host refuses the login: exit 4. Never retried.
    LoginRefused {
        /// The host.
        host: String,
        /// The user.
        user: String,
        /// The methods that were tried, and those that the host accepts.
        detail: String,
    },
    /// The host key is changed, revoked or of another type, or it is unknown and is not accepted: exit 6. Nothing was written.
    HostKey {
        /// The host.
        host: String,
        /// The type and SHA256 fingerprint that the host shows, and what the known_hosts files contain, with the line.
        detail: String,
    },
    /// ssh_config, a key file or known_hosts contains something that quorate refuses: exit 5.
    Config {
        /// The host.
        host: String,
        /// What is wrong, with `path:line`.
        detail: String,
    },
}

/// The route of a session whose target has several.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Route {
    /// The names of its jump hosts in the order of connection, separated by commas.
    pub through: String,
    /// Whether it is the route that is tried first.
    pub first: bool,
    /// Why the jump hosts of the skipped routes were not usable.
    pub why: String,
}

/// One connection to one host, kept for the whole run; commands and tunnels share it.
pub trait Session: Send + Sync {
    /// The inventory's name of the host.
    fn host(&self) -> &str;

    /// Runs a command and waits until it ends.
    ///
    /// # Errors
    /// If the command's result is unknown; a command that failed is not an error.
    fn exec(&self, exec: Exec) -> BoxFuture<'_, Result<Output, ExecError>>;

    /// Opens a byte stream to `address:port`, as the host itself would reach it. An address that starts with `/` is the path of a Unix socket, which the
    /// user who is logged in must be allowed to use; it needs no port.
    ///
    /// # Errors
    /// If the host refuses or cannot connect, or if the connection is lost. A refused tunnel does not mean that the
    /// host is lost.
    fn tunnel<'a>(&'a self, address: &'a str, port: u16) -> BoxFuture<'a, Result<Box<dyn ByteStream>, ExecError>>;

    /// Whether the connection is still up, as far as this side knows; a broken one carries nothing more.
    fn alive(&self) -> bool {
        true
    }

    /// Returns the route of the session; `None` if there is only one.
    fn route(&self) -> Option<&Route> {
        #[expect(deprecated, reason = "a session that was written for an earlier release only implements `way`")]
        self.way()
    }

    /// The former name of [`Session::route`].
    #[deprecated(note = "renamed to `route`")]
    fn way(&self) -> Option<&Route> {
        None
    }

    /// Waits until a request that was lost with its connection may be retried, after this number of `attempts` since `first`; returns `false` if it may not.
    /// Only a session that holds more than one connection can tell.
    fn again<'a>(&'a self, _lost: &'a ExecError, _attempts: u32, _first: Instant) -> BoxFuture<'a, bool> {
        Box::pin(async { false })
    }

    /// Returns the resident commands of the connection, if it keeps any.
    fn residents(&self) -> Option<Arc<Residents>> {
        None
    }

    /// Returns the user who is logged in, if that is known for certain.
    fn login(&self) -> Option<String> {
        None
    }

    /// Shows the operator a warning about the host, if the session has a way to.
    fn warn(&self, _text: &str) {}

    /// Closes the connection; commands that are still running lose their channel.
    fn close(&self) -> BoxFuture<'_, ()>;
}

/// Creates sessions.
pub trait Connector: Send + Sync {
    /// Connects to the target, through its jump hosts, and logs in.
    ///
    /// # Errors
    /// See [`ConnectError`].
    fn connect<'a>(&'a self, target: &'a Target) -> BoxFuture<'a, Result<Arc<dyn Session>, ConnectError>>;

    /// Connects to a target that has options of its own; a connector that does not use SSH ignores them.
    ///
    /// # Errors
    /// See [`ConnectError`].
    fn connect_with<'a>(
        &'a self,
        target: &'a Target,
        _login: &'a LoginOptions,
    ) -> BoxFuture<'a, Result<Arc<dyn Session>, ConnectError>> {
        self.connect(target)
    }

    /// Returns what the operator must be told about the attempts to connect since the last call, such as a host key that was accepted.
    fn take_notices(&self) -> Vec<String> {
        Vec::new()
    }
}
