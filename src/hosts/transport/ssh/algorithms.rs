//! The algorithms that quorate offers and accepts: its own lists, as the lists in ssh_config limit or extend them.

use std::borrow::Cow;
use std::collections::BTreeMap;

use russh::keys::ssh_key::public::KeyData;
use russh::keys::ssh_key::{Algorithm, EcdsaCurve, HashAlg};
use russh::{Preferred, cipher, kex};

use super::config::words::is_listed;

/// AES-GCM comes first: it is 35 to 50 % faster than ChaCha20, uses 40 % less processor time (both measured on AES-NI), and is not vulnerable to
/// Terrapin.
const CIPHERS: &[cipher::Name] = &[
    cipher::AES_256_GCM,
    cipher::AES_128_GCM,
    cipher::CHACHA20_POLY1305,
    cipher::AES_256_CTR,
    cipher::AES_192_CTR,
    cipher::AES_128_CTR,
];

/// The key exchanges that `ssh` offers by default and russh does not. Hosts in FIPS mode may have no others.
const NIST_CURVES: [kex::Name; 3] = [kex::ECDH_SHA2_NISTP256, kex::ECDH_SHA2_NISTP384, kex::ECDH_SHA2_NISTP521];

/// The host-key algorithms in the order of OpenSSH 9.9.
const HOST_KEYS: [Algorithm; 7] = [
    Algorithm::Ed25519,
    Algorithm::Ecdsa { curve: EcdsaCurve::NistP256 },
    Algorithm::Ecdsa { curve: EcdsaCurve::NistP384 },
    Algorithm::Ecdsa { curve: EcdsaCurve::NistP521 },
    Algorithm::Rsa { hash: Some(HashAlg::Sha512) },
    Algorithm::Rsa { hash: Some(HashAlg::Sha256) },
    Algorithm::Rsa { hash: None },
];

/// The default of `RequiredRSASize`, which ssh_config cannot lower.
const RSA_BITS: usize = 1024;

/// The lists of ssh_config for one host.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Algorithms {
    /// The lists as written, by their keywords.
    pub(super) lists: BTreeMap<String, String>,
    /// `RequiredRSASize`.
    pub(super) rsa_bits: Option<usize>,
}

impl Algorithms {
    /// Whether a list allows the algorithm. Signatures with SHA-1 are allowed only where a list names them.
    fn allows(&self, keyword: &str, name: &str) -> bool {
        let is_default = !name.starts_with("ssh-rsa") && !name.starts_with("ssh-dss");
        let Some(list) = self.lists.get(keyword) else { return is_default };
        let named_in = |list: &str| is_listed(name, list.split(','));
        match list.split_at_checked(1) {
            Some(("+" | "^", added)) => is_default || named_in(added),
            Some(("-", removed)) => is_default && !named_in(removed),
            _ => named_in(list),
        }
    }

    fn allows_signature(&self, keyword: &str, algorithm: &Algorithm, is_certificate: bool) -> bool {
        let name = if is_certificate { algorithm.to_certificate_type() } else { algorithm.to_string() };
        self.allows(keyword, &name)
    }

    /// Whether a login may be signed with this algorithm.
    pub(super) fn allows_login(&self, algorithm: &Algorithm, is_certificate: bool) -> bool {
        self.allows_signature("pubkeyacceptedalgorithms", algorithm, is_certificate)
    }

    /// Whether an authority may have signed a host certificate with this algorithm.
    pub(super) fn allows_authority(&self, algorithm: &Algorithm) -> bool {
        self.allows_signature("casignaturealgorithms", algorithm, false)
    }

    /// Checks the size of an RSA key.
    ///
    /// # Errors
    /// Its size, and the one that is required.
    pub(super) fn check_size(&self, key: &KeyData) -> Result<(), String> {
        let required = self.rsa_bits.unwrap_or_default().max(RSA_BITS);
        match key.rsa().map(|key| key.key_size() as usize).filter(|bits| *bits < required) {
            Some(bits) => Err(format!("it has {bits} bits, and RequiredRSASize is {required}")),
            None => Ok(()),
        }
    }

    /// Returns every algorithm for host keys, whether it is allowed or not.
    pub(super) const fn host_keys() -> &'static [Algorithm] {
        &HOST_KEYS
    }

    /// Returns what to offer to a host, with the host keys in this order; nothing if a list leaves none that quorate has.
    pub(super) fn offer(&self, host_keys: &[Algorithm], with_certificates: bool) -> Option<Preferred> {
        let keys = |of_certificates: bool| -> Vec<Algorithm> {
            let allowed =
                host_keys.iter().filter(|key| self.allows_signature("hostkeyalgorithms", key, of_certificates));
            allowed.cloned().collect()
        };
        let (key, certificates) = (keys(false), if with_certificates { keys(true) } else { Vec::new() });
        // The names of extensions are sent in the same list as the key exchanges.
        let (extensions, own): (Vec<kex::Name>, Vec<kex::Name>) = Preferred::DEFAULT
            .kex
            .iter()
            .partition(|name| ["ext-info", "kex-strict"].iter().any(|begin| name.as_ref().starts_with(begin)));
        let (curves, groups): (Vec<kex::Name>, Vec<kex::Name>) =
            own.into_iter().partition(|name| name.as_ref().contains("25519"));
        let kex = self.allowed("kexalgorithms", &[curves, NIST_CURVES.to_vec(), groups].concat())?;
        (!key.is_empty() || !certificates.is_empty()).then_some(())?;
        Some(Preferred {
            kex: Cow::Owned([kex, extensions].concat()),
            key: Cow::Owned(key),
            host_key_certificates: Cow::Owned(certificates),
            cipher: Cow::Owned(self.allowed("ciphers", CIPHERS)?),
            mac: Cow::Owned(self.allowed("macs", &Preferred::DEFAULT.mac)?),
            ..Preferred::DEFAULT
        })
    }

    /// Returns those of quorate's algorithms that a list allows, in quorate's order; nothing if none is left.
    fn allowed<N: AsRef<str> + Copy>(&self, keyword: &str, own: &[N]) -> Option<Vec<N>> {
        let allowed: Vec<N> = own.iter().copied().filter(|name| self.allows(keyword, name.as_ref())).collect();
        (!allowed.is_empty()).then_some(allowed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(keyword: &str, list: &str) -> Algorithms {
        Algorithms { lists: [(keyword.to_owned(), list.to_owned())].into(), rsa_bits: None }
    }

    #[test]
    fn a_list_replaces_extends_or_shortens_the_default() {
        let ciphers = |list: &str| with("ciphers", list).allowed("ciphers", CIPHERS).unwrap_or_default();
        assert_eq!(ciphers("aes128-ctr,3des-cbc,aes256-ctr"), [cipher::AES_256_CTR, cipher::AES_128_CTR]);
        assert_eq!(ciphers("-aes*"), [cipher::CHACHA20_POLY1305]);
        assert_eq!((ciphers("+3des-cbc"), ciphers("^aes128-ctr")), (CIPHERS.to_vec(), CIPHERS.to_vec()));
        assert!(with("ciphers", "3des-cbc").offer(&HOST_KEYS, false).is_none());
    }

    #[test]
    fn sha1_is_allowed_only_where_a_list_names_it() {
        let sha1 = Algorithm::Rsa { hash: None };
        assert!(!Algorithms::default().allows_authority(&sha1) && !Algorithms::default().allows_login(&sha1, true));
        assert!(with("casignaturealgorithms", "+ssh-rsa").allows_authority(&sha1));
        assert!(!with("casignaturealgorithms", "-ssh-ed25519").allows_authority(&sha1));
        let offered =
            |algorithms: Algorithms| algorithms.offer(&HOST_KEYS, false).expect("an offer").key.contains(&sha1);
        assert!(!offered(Algorithms::default()) && offered(with("hostkeyalgorithms", "+ssh-rsa")));
    }
}
