//! Login with keys: offers one after the other.

use std::collections::VecDeque;

use russh::MethodKind;
use russh::keys::ssh_key::{Algorithm, HashAlg, PublicKey};

use super::offers::{Holder, Offer, Offers};
use super::signer::{NotSigned, Signer};
use super::{ATTEMPTS, Login, Said};
use crate::transport::session::ConnectError;
use crate::transport::ssh::agent::Agent;
use crate::transport::ssh::known_hosts::describe;

/// The keys that are still to be offered.
pub(super) struct Keys {
    agent: Option<Agent>,
    offers: VecDeque<Offer>,
}

impl Login<'_, '_> {
    /// Offers the keys until the host accepts one.
    pub(super) async fn publickey(&mut self) -> Result<Said, ConnectError> {
        let mut keys = match self.keys.take() {
            Some(keys) => keys,
            None => self.find_keys().await,
        };
        let mut said = Said::No;
        while said == Said::No && self.wants(MethodKind::PublicKey) {
            if self.left == 0 && !keys.offers.is_empty() {
                let count = std::mem::take(&mut keys.offers).len();
                self.skip(format!(
                    "{count} more keys not tried: hosts disconnect after {ATTEMPTS} failures (set IdentitiesOnly)"
                ));
            }
            let Some(offer) = keys.offers.pop_front() else { break };
            said = self.offer(offer, keys.agent.as_mut()).await?;
        }
        self.keys = Some(keys);
        Ok(said)
    }

    async fn find_keys(&mut self) -> Keys {
        let mut agent = None;
        if let Some(socket) = &self.hop.agent {
            agent = Agent::open(socket, self.seen.binding.get()).await.map_err(|why| self.attempts.push(why)).ok();
        }
        let offers = Offers::of(self.hop, agent.as_ref().map(|agent| agent.keys.clone()).unwrap_or_default());
        self.attempts.extend(offers.skipped);
        self.notes.unusable = offers.unusable;
        Keys { agent, offers: offers.list.into() }
    }

    async fn offer(&mut self, offer: Offer, agent: Option<&mut Agent>) -> Result<Said, ConnectError> {
        let (public, mut what) = match self.public(&offer.holder).await {
            Ok(found) => found,
            Err(why) => return Ok(self.skip(why)),
        };
        if let Some(certificate) = &offer.certificate {
            let end =
                i64::try_from(certificate.valid_before()).ok().and_then(|end| jiff::Timestamp::from_second(end).ok());
            let expired =
                end.filter(|end| *end <= jiff::Timestamp::now()).map(|end| format!(", which expired at {end}"));
            what.push_str(&format!(" with its certificate{}", expired.unwrap_or_default()));
        }
        let hash = match self.hash(&public, offer.certificate.is_some()).await? {
            Ok(hash) => hash,
            Err(why) => return Ok(self.skip(format!("{what}: not offered: {why}"))),
        };
        let mut signer = Signer { holder: &offer.holder, agent, ring: self.ring, ask: self.ask };
        let user = self.hop.user.clone();
        let result = match offer.certificate {
            Some(certificate) => self.handle.authenticate_certificate_with(user, certificate, hash, &mut signer).await,
            None => self.handle.authenticate_publickey_with(user, public, hash, &mut signer).await,
        };
        match result {
            Ok(result) => {
                let said = self.tell(&result, &what);
                self.left -= usize::from(said == Said::No);
                Ok(said)
            }
            Err(NotSigned::Lost) => Ok(Said::No),
            Err(NotSigned::Refused(why)) => Ok(self.skip(format!("{what}: {why}"))),
            Err(NotSigned::OnDevice) => {
                self.notes.device_key = Some(what.clone());
                Ok(self.skip(format!("{what}: the host would accept it, but it is on a FIDO device")))
            }
        }
    }

    /// Returns the public key, and its name in messages. An encrypted file of an old format has to be unlocked for it.
    async fn public(&self, holder: &Holder) -> Result<(PublicKey, String), String> {
        let (public, place) = match holder {
            Holder::Agent(key) => (key.public_key().into_owned(), "agent key".to_owned()),
            Holder::File(file) => match &file.public {
                Some(public) => (public.clone(), file.path.display().to_string()),
                None => (self.ring.unlock(file, self.ask).await?.public_key().clone(), file.path.display().to_string()),
            },
        };
        let what = format!("{place} ({})", describe(public.key_data()));
        Ok((public, what))
    }

    /// Returns the hash for a signature by this key, which only RSA keys have, or why the key may not be used.
    async fn hash(
        &self,
        public: &PublicKey,
        is_certified: bool,
    ) -> Result<Result<Option<HashAlg>, String>, ConnectError> {
        let allows = |algorithm: &Algorithm| self.hop.algorithms.allows_login(algorithm, is_certified);
        let not_allowed = || "PubkeyAcceptedAlgorithms does not have its algorithm".to_owned();
        if !public.algorithm().is_rsa() {
            return Ok(if allows(&public.algorithm()) { Ok(None) } else { Err(not_allowed()) });
        }
        if let Err(why) = self.hop.algorithms.check_size(public.key_data()) {
            return Ok(Err(why));
        }
        let (hashes, why) = match self.handle.best_supported_rsa_hash().await.map_err(|e| self.unreachable(&e))? {
            Some(None) => (vec![None], "the host accepts RSA only with SHA-1, which is broken".to_owned()),
            Some(best) => (vec![best, Some(HashAlg::Sha256), None], not_allowed()),
            // A host that does not name its algorithms is older than SHA-2 for RSA.
            None => (vec![None, Some(HashAlg::Sha512), Some(HashAlg::Sha256)], not_allowed()),
        };
        Ok(hashes.into_iter().find(|hash| allows(&Algorithm::Rsa { hash: *hash })).ok_or(why))
    }
}
