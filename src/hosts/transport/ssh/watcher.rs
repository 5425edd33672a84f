//! Checks a host during the connection: whether its key is known, and whether the algorithms are safe.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use russh::client::{ChannelOpenHandle, DisconnectReason, Handler, Msg, Session};
use russh::keys::PublicKeyOrCertificate;
use russh::keys::agent::AgentSessionBinding;
use russh::keys::ssh_encoding::Error::CharacterEncoding;
use russh::keys::ssh_key::public::KeyData;
use russh::{Channel, Names, cipher};

use super::agent;
use super::algorithms::Algorithms;
use super::known_hosts::{Known, describe};

/// The reason given for a connection that ended because it no longer carried any data.
pub(super) const NO_ANSWER: &str = "no answer to keepalives";

/// Why a connection ended before or after its login.
#[derive(Debug)]
pub(super) enum Fault {
    /// The host key is not the known one.
    HostKey(String),
    /// The algorithms are not safe.
    Unsafe(String),
    /// Network or protocol.
    Ssh(russh::Error),
}

impl From<russh::Error> for Fault {
    fn from(error: russh::Error) -> Self {
        Self::Ssh(error)
    }
}

/// Information about the connection for its [`super::link::Link`].
#[derive(Debug, Default)]
pub(super) struct Seen {
    /// The reason why the connection ended.
    pub(super) lost: OnceLock<String>,
    /// The type and fingerprint of the host key.
    pub(super) host_key: OnceLock<String>,
    /// The host key, if it is unknown and was accepted. It must be remembered before the login.
    pub(super) new_key: OnceLock<KeyData>,
    /// The host's last message during the login: a greeting, or why it does not accept logins.
    banner: Mutex<String>,
    /// What tells an agent which host this is.
    pub(super) binding: OnceLock<AgentSessionBinding>,
    /// Whether the connection ended at a text that russh cannot read.
    is_unreadable: AtomicBool,
}

/// The maximum number of characters shown of the host's message at the login; longer messages are greetings.
const SHOWN: usize = 300;

impl Seen {
    /// Whether the connection ended at a text that is not UTF-8, such as an old banner.
    pub(super) fn is_unreadable(&self) -> bool {
        self.is_unreadable.load(Ordering::SeqCst)
    }

    /// Returns the host's last message during the login, on one line.
    pub(super) fn said(&self) -> String {
        let banner = self.banner.lock();
        banner.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(SHOWN).collect()
    }

    /// Whether the host currently accepts no ordinary users, such as during boot or shutdown (pam_nologin(8), and systemd's own text for it).
    pub(super) fn says_later(&self) -> bool {
        let said = self.said();
        said.contains("pam_nologin") || said.contains("System is booting up") || said.contains("System is going down")
    }
}

/// russh's handler for one connection.
pub(super) struct Watcher {
    pub(super) known: Known,
    /// The lines for the host's address, with `CheckHostIP`.
    pub(super) known_address: Option<Known>,
    /// Whether the key of a host that has none yet is accepted.
    pub(super) accepts_new_keys: bool,
    pub(super) algorithms: Algorithms,
    /// The socket of the agent that the host may use.
    pub(super) forwarded_agent: Option<PathBuf>,
    pub(super) seen: Arc<Seen>,
}

impl Watcher {
    fn check(&self, shown: &PublicKeyOrCertificate) -> Result<(), String> {
        let key = shown.public_key();
        let key = key.key_data();
        self.algorithms.check_size(key).map_err(|why| format!("the host key {} is too short: {why}", describe(key)))?;
        let (checked, is_revoked) = match shown {
            PublicKeyOrCertificate::Certificate(certificate) => {
                match self.known.check_certificate(certificate, &self.algorithms) {
                    Ok(()) => return Ok(()),
                    refused => (refused, self.known.revokes(certificate.signature_key())),
                }
            }
            PublicKeyOrCertificate::PublicKey { .. } => (self.known.check_key(key), false),
        };
        let is_new = self.accepts_new_keys && !is_revoked && self.known.is_new(key);
        // A later key exchange must show the key of the first.
        if !is_new || self.seen.new_key.get_or_init(|| key.clone()) != key {
            checked?;
        }
        self.known_address.as_ref().map_or(Ok(()), |known| known.check_address(key))
    }
}

impl Handler for Watcher {
    type Error = Fault;

    async fn check_server_key(&mut self, shown: &PublicKeyOrCertificate) -> Result<bool, Fault> {
        self.check(shown).map_err(Fault::HostKey)?;
        self.seen.host_key.get_or_init(|| describe(shown.public_key().key_data()));
        Ok(true)
    }

    /// Lets the host use the agent if `ForwardAgent` says so. A reply that is dropped is a refusal.
    async fn server_channel_open_agent_forward(
        &mut self,
        channel: Channel<Msg>,
        reply: ChannelOpenHandle,
        _: &mut Session,
    ) -> Result<(), Fault> {
        if let Some(socket) = self.forwarded_agent.clone() {
            reply.accept().await;
            let seen = Arc::clone(&self.seen);
            tokio::spawn(async move { agent::serve(&socket, seen.binding.get(), channel.into_stream()).await });
        }
        Ok(())
    }

    async fn auth_banner(&mut self, banner: &str, _: &mut Session) -> Result<(), Fault> {
        banner.clone_into(&mut self.seen.banner.lock());
        Ok(())
    }

    /// Checks for Terrapin (CVE-2023-48795): ChaCha20-Poly1305, and CBC with encrypt-then-MAC, are safe only if both ends count messages strictly.
    async fn kex_done(&mut self, _: Option<&[u8]>, names: &Names, _: &mut Session) -> Result<(), Fault> {
        let etm = |mac: &str| mac.contains("etm");
        let cipher: &str = names.cipher.as_ref();
        let weak = names.cipher == cipher::CHACHA20_POLY1305
            || (cipher.ends_with("-cbc") && (etm(names.client_mac.as_ref()) || etm(names.server_mac.as_ref())));
        if weak && !names.strict_kex() {
            return Err(Fault::Unsafe(format!(
                "the host offers only {cipher} without strict key exchange, which the Terrapin attack (CVE-2023-48795) breaks; \
                 update its sshd, or let it offer aes256-gcm@openssh.com"
            )));
        }
        Ok(())
    }

    async fn disconnected(&mut self, reason: DisconnectReason<Fault>) -> Result<(), Fault> {
        let (text, result) = match reason {
            DisconnectReason::ReceivedDisconnect(info) => {
                (format!("the host closed the connection: {:?}", info.message), Ok(()))
            }
            DisconnectReason::Error(fault) => (fault.to_string(), Err(fault)),
        };
        let is_unreadable = matches!(result, Err(Fault::Ssh(russh::Error::SshEncoding(CharacterEncoding))));
        self.seen.is_unreadable.store(is_unreadable, Ordering::SeqCst);
        self.seen.lost.get_or_init(|| text);
        result
    }
}

impl std::fmt::Display for Fault {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::HostKey(text) | Self::Unsafe(text) => f.write_str(text),
            Self::Ssh(russh::Error::KeepaliveTimeout) => f.write_str(NO_ANSWER),
            Self::Ssh(russh::Error::Disconnect | russh::Error::HUP) => f.write_str("the host closed the connection"),
            Self::Ssh(error) => write!(f, "{error}"),
        }
    }
}
