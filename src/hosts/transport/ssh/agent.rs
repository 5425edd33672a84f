//! The SSH agent: the keys it holds, its signatures, and its use from a host with `ForwardAgent`.

use std::path::Path;
use std::time::Duration;

use russh::keys::agent::client::AgentClient;
use russh::keys::agent::{AgentIdentity, AgentSessionBinding};
use russh::keys::ssh_encoding::Decode as _;
use russh::keys::ssh_key::{Certificate, PublicKey};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::UnixStream;
use tokio::time::timeout;

use crate::transport::session::ByteStream;

/// The time limit for an agent to list its keys; it runs on this machine.
const LIST_TIMEOUT: Duration = Duration::from_secs(5);

/// `SSH_AGENTC_REQUEST_IDENTITIES` with its length, and the type of its answer (draft-miller-ssh-agent).
const REQUEST_KEYS: [u8; 5] = [0, 0, 0, 1, 11];
const KEYS: u8 = 12;

/// The longest answer in bytes, as in OpenSSH.
const ANSWER_CAP: u32 = 256 * 1024;

/// An agent that has responded.
pub(super) struct Agent {
    pub(super) client: AgentClient<UnixStream>,
    pub(super) keys: Vec<AgentIdentity>,
}

impl Agent {
    /// Connects to the agent, and lists the keys that it has for this connection.
    ///
    /// # Errors
    /// The reason why there is no agent.
    pub(super) async fn open(socket: &Path, binding: Option<&AgentSessionBinding>) -> Result<Self, String> {
        let fault = |e: &dyn std::fmt::Display| format!("agent {}: {e}", socket.display());
        let opening = async {
            let mut stream = bound(socket, binding, false).await?;
            stream.write_all(&REQUEST_KEYS).await?;
            let (length, mut answer) = (stream.read_u32().await?, Vec::new());
            (&mut stream).take(length.min(ANSWER_CAP).into()).read_to_end(&mut answer).await?;
            let keys = keys(&answer).ok_or_else(|| std::io::Error::other("it does not list its keys"))?;
            Ok::<_, std::io::Error>(Self { client: AgentClient::connect(stream), keys })
        };
        timeout(LIST_TIMEOUT, opening).await.map_err(|e| fault(&e))?.map_err(|e| fault(&e))
    }
}

/// Passes the requests of a host to the agent.
pub(super) async fn serve(socket: &Path, binding: Option<&AgentSessionBinding>, mut host: impl ByteStream) {
    if let Ok(mut agent) = bound(socket, binding, true).await {
        // The program on the host reports a broken connection.
        drop(tokio::io::copy_bidirectional(&mut agent, &mut host).await);
    }
}

/// Connects to the agent and names the host, so that a key of `ssh-add -h` works where it may, and nowhere else.
async fn bound(socket: &Path, binding: Option<&AgentSessionBinding>, forwards: bool) -> std::io::Result<UnixStream> {
    let mut stream = UnixStream::connect(socket).await?;
    let Some(binding) = binding else { return Ok(stream) };
    match AgentClient::connect(&mut stream).bind_session(binding, forwards).await {
        // Older agents refuse the request, and a few hang up.
        Err(russh::keys::Error::IO(_)) => UnixStream::connect(socket).await,
        _ => Ok(stream),
    }
}

/// Returns the keys in the agent's answer. russh's own parser fails on a comment that is not UTF-8, and on a key of an unknown type.
fn keys(answer: &[u8]) -> Option<Vec<AgentIdentity>> {
    let mut rest = answer.strip_prefix(&[KEYS])?;
    let mut keys = Vec::new();
    for _ in 0..u32::decode(&mut rest).ok()? {
        let (blob, _comment) = (Vec::<u8>::decode(&mut rest).ok()?, Vec::<u8>::decode(&mut rest).ok()?);
        let certificate = Certificate::from_bytes(&blob).map(AgentIdentity::from);
        keys.extend(certificate.or_else(|_| PublicKey::from_bytes(&blob).map(AgentIdentity::from)));
    }
    Some(keys)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use russh::keys::ssh_encoding::Encode as _;
    use russh::keys::ssh_key::public::Ed25519PublicKey;

    use super::*;

    proptest! {
        #[test]
        fn a_key_is_found_whatever_its_comment_and_the_key_before_it(other: Vec<u8>, comment: Vec<u8>) {
            let key = PublicKey::from(Ed25519PublicKey([7; 32]));
            let mut answer = vec![KEYS, 0, 0, 0, 2];
            for field in [&other, &comment, &key.to_bytes().unwrap(), &comment] {
                field.encode(&mut answer).unwrap();
            }
            let last = keys(&answer).and_then(|mut keys| keys.pop()).map(|last| last.public_key().into_owned());
            prop_assert_eq!(last, Some(key));
            answer.pop();
            prop_assert!(keys(&answer).is_none());
        }
    }
}
