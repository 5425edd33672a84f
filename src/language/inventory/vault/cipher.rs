//! The encryption of Ansible Vault: AES-256 in counter mode, sealed with HMAC-SHA256, with keys that PBKDF2 makes from the password.

use aes::Aes256;
use ctr::Ctr128BE;
use ctr::cipher::{KeyIvInit, StreamCipher as _};
use hmac::{Hmac, KeyInit, Mac as _};
use sha2::Sha256;
use zeroize::Zeroizing;

/// The rounds of PBKDF2. They belong to the format and can't be changed.
const ROUNDS: u32 = 10_000;

/// The length of AES's blocks, to which texts are filled up (PKCS #7).
const BLOCK: u8 = 16;

/// The keys that a password gives together with a salt.
struct Keys {
    cipher: Zeroizing<[u8; 32]>,
    /// 32 bytes, followed by the zeros with which HMAC fills up a key to its block length.
    mac: Zeroizing<[u8; 64]>,
    /// The counter's first value.
    counter: [u8; 16],
}

impl Keys {
    fn new(password: &[u8], salt: &[u8]) -> Self {
        let mut derived = Zeroizing::new([0_u8; 80]);
        pbkdf2::pbkdf2_hmac::<Sha256>(password, salt, ROUNDS, derived.as_mut_slice());
        let (mut cipher, mut mac, mut counter) = (Zeroizing::new([0_u8; 32]), Zeroizing::new([0_u8; 64]), [0_u8; 16]);
        let parts = cipher.iter_mut().chain(mac.iter_mut().take(32)).chain(&mut counter);
        for (part, byte) in parts.zip(derived.iter()) {
            *part = *byte;
        }
        Self { cipher, mac, counter }
    }

    fn seal(&self, ciphertext: &[u8]) -> Hmac<Sha256> {
        let mut mac = <Hmac<Sha256> as KeyInit>::new((&*self.mac).into());
        mac.update(ciphertext);
        mac
    }

    /// Encrypts or decrypts, which is the same in counter mode.
    fn apply(&self, bytes: &mut [u8]) {
        let mut cipher = <Ctr128BE<Aes256> as KeyIvInit>::new((&*self.cipher).into(), (&self.counter).into());
        cipher.apply_keystream(bytes);
    }
}

/// Returns the ciphertext and its seal.
pub(super) fn encrypt(text: &[u8], password: &[u8], salt: &[u8]) -> (Vec<u8>, Vec<u8>) {
    let keys = Keys::new(password, salt);
    let rest = u8::try_from(text.len() % usize::from(BLOCK)).unwrap_or_default();
    let padding = BLOCK - rest;
    let mut bytes = Vec::with_capacity(text.len() + usize::from(padding));
    bytes.extend_from_slice(text);
    bytes.resize(text.len() + usize::from(padding), padding);
    keys.apply(&mut bytes);
    let seal = keys.seal(&bytes).finalize().into_bytes().to_vec();
    (bytes, seal)
}

/// Returns the text; `None` if the password is wrong or the ciphertext was changed, which can't be told apart.
pub(super) fn decrypt(ciphertext: &[u8], seal: &[u8], password: &[u8], salt: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let keys = Keys::new(password, salt);
    keys.seal(ciphertext).verify_slice(seal).ok()?;
    let mut text = Zeroizing::new(ciphertext.to_vec());
    keys.apply(&mut text);
    let padding = text.last().copied().filter(|padding| (1..=BLOCK).contains(padding))?;
    let end = text.len().checked_sub(usize::from(padding))?;
    if text.get(end..)?.iter().any(|byte| *byte != padding) {
        return None;
    }
    text.truncate(end);
    Some(text)
}
