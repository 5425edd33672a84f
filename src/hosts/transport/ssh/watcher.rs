//! Checks a host during the connection: whether its key is known, and whether the algorithms are safe.

use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use russh::client::{DisconnectReason, Handler, Session};
use russh::keys::PublicKeyOrCertificate;
use russh::{Names, cipher};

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
    /// The host's last message during the login: a greeting, or why it does not accept logins.
    banner: Mutex<String>,
}

/// The maximum number of characters shown of the host's message at the login; longer messages are greetings.
const SHOWN: usize = 300;

impl Seen {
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
    pub(super) seen: Arc<Seen>,
}

impl Handler for Watcher {
    type Error = Fault;

    async fn check_server_key(&mut self, shown: &PublicKeyOrCertificate) -> Result<bool, Fault> {
        let verdict = match shown {
            PublicKeyOrCertificate::PublicKey { key, .. } => self.known.check_key(key.key_data()),
            PublicKeyOrCertificate::Certificate(certificate) => self.known.check_certificate(certificate),
        };
        verdict.map_err(Fault::HostKey)?;
        self.seen.host_key.get_or_init(|| describe(shown.public_key().key_data()));
        Ok(true)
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
