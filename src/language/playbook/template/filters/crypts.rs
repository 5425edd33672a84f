//! `password_hash`: the hashes that Linux keeps in `/etc/shadow`.

use base64::Engine as _;
use base64::alphabet::BCRYPT;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD};
use md5::{Digest, Md5};
use minijinja::value::{Kwargs, Value};
use minijinja::{Environment, Error};

use super::super::chance::Chance;
use super::text::text;
use super::wrong;

/// The characters of these hashes, each for six bits.
const SIX_BITS: &[u8; 64] = b"./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/// The rounds of SHA-crypt that a hash does not mention.
const UNTOLD: u32 = 5_000;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("password_hash", password_hash);
}

/// A way to hash passwords.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::playbook::template) enum Scheme {
    Md5,
    Bcrypt,
    Sha256,
    Sha512,
}

impl Scheme {
    /// Returns the scheme with that name, which may be passlib's.
    pub(in crate::playbook::template) fn named(name: &str) -> Result<Self, String> {
        Ok(match name {
            "md5" | "md5_crypt" => Self::Md5,
            "blowfish" | "bcrypt" => Self::Bcrypt,
            "sha256" | "sha256_crypt" => Self::Sha256,
            "sha512" | "sha512_crypt" => Self::Sha512,
            _ => return Err(format!("`{name}` is not one of sha512, sha256, bcrypt and md5")),
        })
    }

    /// Returns a new random salt.
    pub(in crate::playbook::template) fn salt(self, size: Option<usize>) -> Result<String, String> {
        let size = match self {
            Self::Md5 => size.unwrap_or(8).min(8),
            Self::Bcrypt => 22,
            Self::Sha256 | Self::Sha512 => size.unwrap_or(16).min(16),
        };
        let mut chance = Chance::of_the_machine().map_err(|error| format!("no random numbers: {error}"))?;
        let sign = |_| char::from(SIX_BITS.get(chance.below(SIX_BITS.len())).copied().unwrap_or(b'.'));
        let salt: String = (0..size).map(sign).collect();
        // The last character of bcrypt's salt stands for two bits only.
        Ok(if self == Self::Bcrypt { format!("{}.", salt.get(..21).unwrap_or_default()) } else { salt })
    }

    /// Hashes a password.
    pub(in crate::playbook::template) fn hash(
        self,
        password: &str,
        salt: &str,
        rounds: Option<u32>,
        ident: Option<&str>,
    ) -> Result<String, String> {
        if !salt.bytes().all(|byte| SIX_BITS.contains(&byte)) {
            return Err("a salt may only have letters, digits, dots and slashes".to_owned());
        }
        if self == Self::Md5 && salt.len() > 8 {
            return Err("the salt of md5 may have at most 8 characters".to_owned());
        }
        let cut = |most: usize| salt.get(..most).unwrap_or(salt);
        match self {
            Self::Md5 => Ok(md5_crypt(password.as_bytes(), salt)),
            Self::Bcrypt => bcrypt(password, salt, rounds.unwrap_or(12), ident.unwrap_or("2b")),
            Self::Sha256 | Self::Sha512 => {
                let rounds = rounds.unwrap_or(if self == Self::Sha512 { 656_000 } else { 535_000 });
                if !(1_000..=999_999_999).contains(&rounds) {
                    return Err("rounds must be from 1,000 to 999,999,999".to_owned());
                }
                let told = if rounds == UNTOLD { String::new() } else { format!("rounds={rounds}$") };
                let (id, hash) = self.sha_crypt(password.as_bytes(), cut(16).as_bytes(), rounds)?;
                Ok(format!("${id}${told}{}${hash}", cut(16)))
            }
        }
    }

    fn sha_crypt(self, password: &[u8], salt: &[u8], rounds: u32) -> Result<(char, String), String> {
        let params = sha_crypt::Params::new(rounds).map_err(|error| error.to_string())?;
        if self == Self::Sha256 {
            let bytes = sha_crypt::sha256_crypt(password, salt, params);
            // The order of the bytes: each group of three follows from the one before.
            let groups = std::iter::successors(Some([0, 10, 20]), |[a, b, c]| Some([c + 1, a + 1, b + 1])).take(10);
            return Ok((
                '5',
                groups.map(|group| signs(&bytes, group, 4)).collect::<String>() + &signs(&bytes, [99, 31, 30], 3),
            ));
        }
        let bytes = sha_crypt::sha512_crypt(password, salt, params);
        let groups = std::iter::successors(Some([0, 21, 42]), |[a, b, c]| Some([b + 1, c + 1, a + 1])).take(21);
        Ok(('6', groups.map(|group| signs(&bytes, group, 4)).collect::<String>() + &signs(&bytes, [99, 99, 63], 2)))
    }
}

/// Writes three bytes as characters, the lowest six bits first. A byte beyond the end counts as 0.
fn signs(bytes: &[u8], group: [usize; 3], count: usize) -> String {
    let byte = |at: usize| u32::from(bytes.get(at).copied().unwrap_or_default());
    let [a, b, c] = group;
    let bits = (byte(a) << 16) | (byte(b) << 8) | byte(c);
    let sign = |at: usize| usize::try_from((bits >> (6 * at)) & 63).ok().and_then(|at| SIX_BITS.get(at)).copied();
    (0..count).filter_map(sign).map(char::from).collect()
}

fn bcrypt(password: &str, salt: &str, cost: u32, ident: &str) -> Result<String, String> {
    let version = match ident {
        "2a" => bcrypt::Version::TwoA,
        "2b" => bcrypt::Version::TwoB,
        "2y" => bcrypt::Version::TwoY,
        _ => return Err("ident must be 2a, 2b or 2y".to_owned()),
    };
    let reader = GeneralPurpose::new(&BCRYPT, NO_PAD.with_decode_allow_trailing_bits(true));
    let bytes: Option<[u8; 16]> = reader.decode(salt).ok().and_then(|bytes| bytes.try_into().ok());
    let bytes = bytes.ok_or("the salt of bcrypt must have 22 characters")?;
    let parts = bcrypt::hash_with_salt(password, cost, bytes).map_err(|error| error.to_string())?;
    Ok(parts.format_for_version(version))
}

/// Hashes like the first `$1$` of FreeBSD.
fn md5_crypt(password: &[u8], salt: &str) -> String {
    let inner = Md5::new().chain_update(password).chain_update(salt).chain_update(password).finalize();
    let mut outer = Md5::new().chain_update(password).chain_update("$1$").chain_update(salt);
    for chunk in password.chunks(16) {
        outer.update(inner.get(..chunk.len()).unwrap_or_default());
    }
    let mut left = password.len();
    while left > 0 {
        let byte: &[u8] = if left & 1 == 1 { &[0] } else { password.get(..1).unwrap_or_default() };
        outer.update(byte);
        left >>= 1;
    }
    let mut last = outer.finalize();
    for round in 0..1_000 {
        let odd = round & 1 == 1;
        let mut next = Md5::new();
        next.update(if odd { password } else { last.as_slice() });
        if round % 3 != 0 {
            next.update(salt);
        }
        if round % 7 != 0 {
            next.update(password);
        }
        next.update(if odd { last.as_slice() } else { password });
        last = next.finalize();
    }
    let groups = [[0, 6, 12], [1, 7, 13], [2, 8, 14], [3, 9, 15], [4, 10, 5]];
    let hash: String = groups.into_iter().map(|group| signs(last.as_slice(), group, 4)).collect();
    format!("$1${salt}${hash}{}", signs(last.as_slice(), [99, 99, 11], 2))
}

/// `password_hash(hashtype='sha512', salt=, salt_size=, rounds=, ident=)`.
fn password_hash(value: &Value, scheme: Option<&str>, salt: Option<String>, options: Kwargs) -> Result<String, Error> {
    let scheme = scheme.map_or_else(|| options.get::<Option<&str>>("hashtype"), |scheme| Ok(Some(scheme)))?;
    let scheme = Scheme::named(scheme.unwrap_or("sha512")).map_err(wrong)?;
    let salt = salt.map_or_else(|| options.get::<Option<String>>("salt"), |salt| Ok(Some(salt)))?;
    let size = options.get::<Option<usize>>("salt_size")?;
    let rounds = options.get::<Option<u32>>("rounds")?;
    let ident = options.get::<Option<&str>>("ident")?;
    options.assert_all_used()?;
    let salt = salt.filter(|salt| !salt.is_empty()).map_or_else(|| scheme.salt(size), Ok).map_err(wrong)?;
    scheme.hash(&text(value)?, &salt, rounds, ident).map_err(wrong)
}
