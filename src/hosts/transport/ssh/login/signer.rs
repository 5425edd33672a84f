//! Signs a login once the host has said that it would accept the key. Only then is a passphrase asked for.

use russh::keys::agent::AgentIdentity;
use russh::keys::signature::Signer as _;
use russh::keys::ssh_encoding::Encode as _;
use russh::keys::ssh_key::{HashAlg, PrivateKey};

use super::offers::Holder;
use crate::transport::ssh::agent::Agent;
use crate::transport::ssh::key_file::{Ask, KeyRing};

/// Signs with one key.
pub(super) struct Signer<'a> {
    pub(super) holder: &'a Holder,
    pub(super) agent: Option<&'a mut Agent>,
    pub(super) ring: &'a KeyRing,
    pub(super) ask: Option<&'a Ask>,
}

/// Why a login was not signed.
pub(super) enum NotSigned {
    /// The key is on a FIDO device, and no agent has it.
    OnDevice,
    /// The key is locked, or the agent refuses.
    Refused(String),
    /// The connection has ended.
    Lost,
}

impl From<russh::SendError> for NotSigned {
    fn from(_: russh::SendError) -> Self {
        Self::Lost
    }
}

impl russh::Signer for Signer<'_> {
    type Error = NotSigned;

    /// Returns the request with its signature. The agent is asked for the key that it holds, which may lack the certificate that was offered.
    async fn auth_sign(
        &mut self,
        _: &AgentIdentity,
        hash: Option<HashAlg>,
        request: Vec<u8>,
    ) -> Result<Vec<u8>, NotSigned> {
        match (self.holder, &mut self.agent) {
            (Holder::Agent(key), Some(agent)) => {
                let signed = agent.client.sign_request(key, hash, request).await;
                signed.map_err(|error| NotSigned::Refused(format!("the agent did not sign ({error})")))
            }
            (Holder::Agent(_), None) => Err(NotSigned::Refused("there is no agent".to_owned())),
            (Holder::File(file), _) if file.needs_device() => Err(NotSigned::OnDevice),
            (Holder::File(file), _) => {
                let key = self.ring.unlock(file, self.ask).await.map_err(NotSigned::Refused)?;
                signed(&key, hash, request)
                    .ok_or_else(|| NotSigned::Refused("quorate cannot sign with this key".to_owned()))
            }
        }
    }
}

fn signed(key: &PrivateKey, hash: Option<HashAlg>, mut request: Vec<u8>) -> Option<Vec<u8>> {
    let signature = match key.key_data().rsa() {
        Some(pair) => (pair, hash).try_sign(&request),
        None => key.try_sign(&request),
    };
    signature.ok()?.encode_prefixed(&mut request).ok()?;
    Some(request)
}
