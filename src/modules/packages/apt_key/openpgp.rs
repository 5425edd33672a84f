//! Reads OpenPGP public keys (RFC 4880 and RFC 9580): their IDs, and when they expire.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha1::{Digest, Sha1};

/// A primary key with its subkeys, names and signatures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Certificate {
    /// The primary key, then the subkeys.
    pub(super) keys: Vec<Key>,
    /// The packets, as they are in a keyring.
    pub(super) bytes: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Key {
    /// The fingerprint in upper-case hex; its end is the key's ID.
    pub(super) fingerprint: String,
    /// When it was made, in seconds since 1970.
    created: u64,
    /// When it expires, by the latest signature that says so.
    expires: Option<u64>,
    /// The time of that signature.
    said: u64,
}

impl Key {
    /// The 16 digits by which apt-key lists a key.
    pub(super) fn id(&self) -> &str {
        self.fingerprint.get(self.fingerprint.len().saturating_sub(16)..).unwrap_or(&self.fingerprint)
    }

    pub(super) fn is_expired(&self, now: u64) -> bool {
        self.expires.is_some_and(|end| end <= now)
    }
}

/// Bytes that are read from the front.
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count)?;
        self.0 = rest;
        Some(taken)
    }

    /// Reads a number of `count` bytes, the highest first.
    fn number(&mut self, count: usize) -> Option<usize> {
        Some(self.take(count)?.iter().fold(0, |number, byte| (number << 8) | usize::from(*byte)))
    }

    /// Reads a length in the new format; subpackets use two bytes for more lengths than packets.
    fn length(&mut self, two_bytes_up_to: usize) -> Option<usize> {
        match self.number(1)? {
            255 => self.number(4),
            first if first < 192 => Some(first),
            first if first <= two_bytes_up_to => Some(((first - 192) << 8) + self.number(1)? + 192),
            _ => None,
        }
    }

    /// Reads a packet: its type and its body.
    fn packet(&mut self) -> Option<(usize, &'a [u8])> {
        let first = self.number(1)?;
        let (tag, length) = match first {
            192.. => (first & 0x3f, self.length(223)?),
            128.. => {
                let length = match first & 3 {
                    3 => self.0.len(),
                    size => self.number(1 << size)?,
                };
                ((first >> 2) & 0xf, length)
            }
            _ => return None,
        };
        Some((tag, self.take(length)?))
    }
}

/// Reads the keys in a file, which may be text.
pub(crate) fn certificates(bytes: &[u8]) -> Result<Vec<Certificate>, String> {
    let text = String::from_utf8_lossy(bytes);
    let bytes = if text.contains(BEGIN) { dearmored(&text)? } else { bytes.to_vec() };
    if bytes.get(8..12) == Some(b"KBXf") {
        return Err("is in the keybox format of GnuPG, which apt can't read".to_owned());
    }
    let mut found: Vec<Certificate> = Vec::new();
    let mut rest = Reader(&bytes);
    while !rest.0.is_empty() {
        let before = rest.0;
        let (tag, body) = rest.packet().ok_or("is not an OpenPGP public key")?;
        let packet = before.get(..before.len() - rest.0.len()).unwrap_or_default();
        if tag == 6 {
            found.push(Certificate { keys: Vec::new(), bytes: Vec::new() });
        }
        let Some(current) = found.last_mut() else { return Err("is not an OpenPGP public key".to_owned()) };
        current.bytes.extend_from_slice(packet);
        match tag {
            6 | 14 => current.keys.push(key(body).ok_or("has a key in an unknown format")?),
            2 => expiry(body, &mut current.keys),
            _ => {}
        }
    }
    Ok(found)
}

const BEGIN: &str = "-----BEGIN PGP PUBLIC KEY BLOCK-----";

/// Decodes all blocks of a text.
fn dearmored(text: &str) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    for block in text.split(BEGIN).skip(1) {
        let lines = block.lines().map(str::trim).skip(1).skip_while(|line| line.contains(": "));
        let body: String = lines.take_while(|line| !line.starts_with(['=', '-'])).collect();
        let decoded = STANDARD.decode(body).map_err(|error| format!("is not valid text of a key: {error}"))?;
        bytes.extend_from_slice(&decoded);
    }
    Ok(bytes)
}

fn key(body: &[u8]) -> Option<Key> {
    let mut reader = Reader(body);
    let version = reader.number(1)?;
    let created = u64::try_from(reader.number(4)?).ok()?;
    let hex = |bytes: &[u8]| base16ct::upper::encode_string(bytes);
    let fingerprint = match version {
        4 => {
            let length = u16::try_from(body.len()).ok()?;
            let hash = Sha1::new().chain_update([0x99]).chain_update(length.to_be_bytes()).chain_update(body);
            hex(&hash.finalize())
        }
        6 => {
            let length = u32::try_from(body.len()).ok()?;
            let hash = sha2::Sha256::new().chain_update([0x9b]).chain_update(length.to_be_bytes()).chain_update(body);
            // The ID of such a key is the start of its fingerprint.
            hex(hash.finalize().get(..8)?)
        }
        _ => return None,
    };
    Some(Key { fingerprint, created, expires: None, said: 0 })
}

/// Takes over what a signature says about the end of a key: one of the primary key's own, or the one that binds the last subkey.
fn expiry(body: &[u8], keys: &mut [Key]) {
    let Some((kind, said, lifetime, issuer)) = signature(body) else { return };
    let Some(own) = keys.first().map(|key| key.id().to_owned()) else { return };
    if issuer.is_some_and(|issuer| issuer != own) {
        return;
    }
    let key = match kind {
        0x10..=0x13 | 0x1f => keys.first_mut(),
        0x18 => keys.last_mut(),
        _ => None,
    };
    if let Some(key) = key.filter(|key| key.said <= said) {
        key.said = said;
        key.expires = lifetime.filter(|lifetime| *lifetime > 0).map(|lifetime| key.created.saturating_add(lifetime));
    }
}

/// Returns a signature's type and time, the lifetime that it gives a key, and the ID of the key that made it.
fn signature(body: &[u8]) -> Option<(usize, u64, Option<u64>, Option<String>)> {
    let mut reader = Reader(body);
    let wide = match reader.number(1)? {
        4 => 2,
        6 => 4,
        _ => return None,
    };
    let kind = reader.number(1)?;
    reader.take(2)?;
    let mut said = 0;
    let mut lifetime = None;
    let mut issuer = None;
    // The second part is not signed, but only the issuer matters there.
    for _ in 0..2 {
        let length = reader.number(wide)?;
        let mut part = Reader(reader.take(length)?);
        while !part.0.is_empty() {
            let length = part.length(254)?;
            let mut subpacket = Reader(part.take(length)?);
            match subpacket.number(1)? & 0x7f {
                2 => said = u64::try_from(subpacket.number(4)?).ok()?,
                9 => lifetime = u64::try_from(subpacket.number(4)?).ok(),
                16 => issuer = Some(base16ct::upper::encode_string(subpacket.0)),
                _ => {}
            }
        }
    }
    Some((kind, said, lifetime, issuer))
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// The key of Debian 12, which was made on 2023-01-23 for eight years.
    pub(crate) const DEBIAN: &str = "-----BEGIN PGP PUBLIC KEY BLOCK-----

mDMEY865UxYJKwYBBAHaRw8BAQdAd7Z0srwuhlB6JKFkcf4HU4SSS/xcRfwEQWzr
crf6AEq0SURlYmlhbiBTdGFibGUgUmVsZWFzZSBLZXkgKDEyL2Jvb2t3b3JtKSA8
ZGViaWFuLXJlbGVhc2VAbGlzdHMuZGViaWFuLm9yZz6IlgQTFggAPhYhBE1k/sEZ
wgKQZ9bnkfjSWFuHg9SBBQJjzrlTAhsDBQkPCZwABQsJCAcCBhUKCQgLAgQWAgMB
Ah4BAheAAAoJEPjSWFuHg9SBSgwBAP9qpeO5z1s5m4D4z3TcqDo1wez6DNya27QW
WoG/4oBsAQCEN8Z00DXagPHbwrvsY2t9BCsT+PgnSn9biobwX7bDDg==
=5NZE
-----END PGP PUBLIC KEY BLOCK-----
";

    #[test]
    fn the_fingerprint_and_the_end_of_a_key_are_read() {
        let found = certificates(DEBIAN.as_bytes()).unwrap();
        assert_eq!(found.len(), 1);
        let key = &found[0].keys[0];
        assert_eq!(key.fingerprint, "4D64FEC119C2029067D6E791F8D2585B8783D481");
        assert_eq!(key.id(), "F8D2585B8783D481");
        assert!(!key.is_expired(1_900_000_000) && key.is_expired(1_930_000_000));
        assert_eq!(certificates(&found[0].bytes).unwrap(), found, "the binary form");
    }

    #[test]
    fn what_is_not_a_key_is_refused() {
        for bytes in
            [&b"hello"[..], b"\x99\x01", b"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n!!\n", b"\0\0\0 \x01\x01\0\x02KBXf"]
        {
            assert!(certificates(bytes).is_err(), "{bytes:?}");
        }
        assert_eq!(certificates(b"").unwrap(), []);
    }
}
