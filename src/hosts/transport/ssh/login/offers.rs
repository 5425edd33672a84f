//! The keys and certificates to offer to a host, in their order.

use russh::keys::agent::AgentIdentity;
use russh::keys::ssh_key::{Certificate, PublicKey};

use crate::transport::ssh::hop::{Hop, Identity, Source};
use crate::transport::ssh::key_file::{KeyFile, NoKey, certificate_beside, read};

/// Where the private key is.
#[derive(Clone)]
pub(super) enum Holder {
    Agent(Box<AgentIdentity>),
    File(Box<KeyFile>),
}

/// A key to offer, with or without a certificate.
pub(super) struct Offer {
    pub(super) holder: Holder,
    pub(super) certificate: Option<Certificate>,
}

/// The keys of a hop, and what is wrong with its files.
#[derive(Default)]
pub(super) struct Offers {
    pub(super) list: Vec<Offer>,
    /// The files that give no key, though they were named for one.
    pub(super) unusable: Vec<String>,
    /// The files that `ssh` skips silently too.
    pub(super) skipped: Vec<String>,
}

impl Holder {
    fn public(&self) -> Option<PublicKey> {
        match self {
            Self::Agent(identity) => Some(identity.public_key().into_owned()),
            Self::File(file) => file.public.clone(),
        }
    }
}

impl Offers {
    /// Returns the keys in the order of `ssh`, which has the agent's before the files, but with the first named key first. A key's certificates come
    /// before the key.
    pub(super) fn of(hop: &Hop, mut held: Vec<AgentIdentity>) -> Self {
        let mut offers = Self::default();
        let mut certificates: Vec<Certificate> =
            hop.certificates.iter().filter_map(|path| certificate_beside(path, "")).collect();
        let (mut holders, mut last) = (Vec::new(), Vec::new());
        for identity in &hop.identities {
            // A certificate may be named as a key, beside the key itself.
            if let Some(certificate) = certificate_beside(&identity.path, "") {
                certificates.push(certificate);
                continue;
            }
            certificates.extend(certificate_beside(&identity.path, "-cert.pub"));
            let in_agent = held.len();
            let found = offers.holders(identity, &mut held);
            let is_early = held.len() < in_agent || (identity.named.is_some() && holders.is_empty());
            if is_early { &mut holders } else { &mut last }.extend(found);
        }
        let is_certified =
            |key: &AgentIdentity| certificates.iter().any(|c| c.public_key() == key.public_key().key_data());
        let others = held.into_iter().filter(|key| !hop.identities_only || is_certified(key));
        holders.extend(others.map(|key| Holder::Agent(Box::new(key))));
        for holder in holders.into_iter().chain(last) {
            offers.add(holder, &mut certificates);
        }
        offers
    }

    /// Returns who has the key of a file: the agent if it does, which needs no passphrase, else the file itself.
    fn holders(&mut self, identity: &Identity, held: &mut Vec<AgentIdentity>) -> Vec<Holder> {
        let file = match read(&identity.path) {
            Ok(file) => file,
            Err(fault) => {
                self.note(identity, fault);
                return Vec::new();
            }
        };
        let is_same = |key: &mut AgentIdentity| {
            file.public.as_ref().is_some_and(|own| own.key_data() == key.public_key().key_data())
        };
        let (mut same, plain): (Vec<_>, Vec<_>) =
            held.extract_if(.., is_same).partition(|key| matches!(key, AgentIdentity::Certificate { .. }));
        let signs_itself = file.private.is_some() && !file.needs_device();
        let uses_file = signs_itself || (plain.is_empty() && !file.names_one);
        if !uses_file {
            same.extend(plain);
        }
        if same.is_empty() && !uses_file {
            let text = format!("{}: this is a public key, and no agent has the private key", file.path.display());
            match identity.named {
                Some(Source::Target) => self.unusable.push(text),
                Some(Source::Config(_)) => self.skipped.push(text),
                None => {}
            }
        }
        let in_agent = same.into_iter().map(|key| Holder::Agent(Box::new(key)));
        in_agent.chain(uses_file.then(|| Holder::File(Box::new(file)))).collect()
    }

    fn note(&mut self, identity: &Identity, fault: NoKey) {
        let path = identity.path.display();
        match (fault, &identity.named) {
            (NoKey::Missing, None) => {}
            (NoKey::Missing, Some(Source::Target)) => self.unusable.push(format!("{path}: no such key file")),
            (NoKey::Missing, Some(Source::Config(origin))) => {
                self.skipped.push(format!("{path} ({origin}) does not exist"))
            }
            (NoKey::Unusable(text), None) => self.skipped.push(text),
            (NoKey::Unusable(text), Some(Source::Target)) => self.unusable.push(text),
            (NoKey::Unusable(text), Some(Source::Config(origin))) => self.unusable.push(format!("{origin}: {text}")),
        }
    }

    /// Adds a key, after those of the certificates that are for it.
    fn add(&mut self, holder: Holder, certificates: &mut Vec<Certificate>) {
        let own = match &holder {
            Holder::Agent(identity) => match identity.as_ref() {
                AgentIdentity::Certificate { certificate, .. } => Some(certificate.clone()),
                AgentIdentity::PublicKey { .. } => None,
            },
            Holder::File(_) => None,
        };
        let public = holder.public();
        let is_for_it = |c: &mut Certificate| public.as_ref().is_some_and(|key| key.key_data() == c.public_key());
        let mut all: Vec<Option<Certificate>> = Vec::new();
        for certificate in certificates.extract_if(.., is_for_it).map(Some).chain([own]) {
            if !all.contains(&certificate) {
                all.push(certificate);
            }
        }
        self.list.extend(all.into_iter().map(|certificate| Offer { holder: holder.clone(), certificate }));
    }
}
