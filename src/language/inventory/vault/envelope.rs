//! The text form of Ansible Vault: a header, then hexadecimal digits in lines of 80.

use base16ct::{lower, mixed};

/// The first word of every header.
const MARK: &str = "$ANSIBLE_VAULT";

/// The ID of a password that was given without one. It is not written into headers.
pub const DEFAULT_ID: &str = "default";

/// Returns whether a text or a file is encrypted with Ansible Vault.
#[must_use]
pub fn is_encrypted(bytes: &[u8]) -> bool {
    bytes.strip_prefix(MARK.as_bytes()).is_some_and(|rest| rest.starts_with(b";"))
}

/// The parts of an encrypted text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Envelope {
    /// The ID of the password; format 1.1 has none.
    pub(super) id: Option<String>,
    pub(super) salt: Vec<u8>,
    /// The HMAC-SHA256 of the ciphertext.
    pub(super) mac: Vec<u8>,
    pub(super) ciphertext: Vec<u8>,
}

impl Envelope {
    /// Parses an encrypted text.
    ///
    /// # Errors
    /// What is wrong with the text.
    pub(super) fn parse(text: &[u8]) -> Result<Self, String> {
        let mut lines = text.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii);
        let id = id_of(&String::from_utf8_lossy(lines.next().unwrap_or_default()))?;
        let digits: Vec<u8> = lines.flatten().copied().collect();
        let inner = decoded(&digits)?;
        let mut parts = inner.splitn(3, |byte| *byte == b'\n');
        let mut part = || decoded(parts.next().unwrap_or_default());
        let (salt, mac, ciphertext) = (part()?, part()?, part()?);
        Ok(Self { id, salt, mac, ciphertext })
    }

    /// Returns the text, with a line feed at its end.
    pub(super) fn to_text(&self) -> String {
        let mut text = match self.id.as_deref() {
            None | Some(DEFAULT_ID) => format!("{MARK};1.1;AES256"),
            Some(id) => format!("{MARK};1.2;AES256;{id}"),
        };
        let parts = [&self.salt, &self.mac, &self.ciphertext].map(|part| lower::encode_string(part));
        for (at, digit) in lower::encode_string(parts.join("\n").as_bytes()).chars().enumerate() {
            if at.is_multiple_of(80) {
                text.push('\n');
            }
            text.push(digit);
        }
        text.push('\n');
        text
    }
}

/// Reads the ID from a header.
fn id_of(header: &str) -> Result<Option<String>, String> {
    let parts: Vec<&str> = header.split(';').map(str::trim).collect();
    match parts.as_slice() {
        [MARK, "1.1" | "1.2", "AES256"] => Ok(None),
        [MARK, "1.1" | "1.2", "AES256", id, ..] => Ok(Some((*id).to_owned()).filter(|id| !id.is_empty())),
        [MARK, "1.1" | "1.2", cipher, ..] => Err(format!("its cipher is `{cipher}`; only AES256 is supported")),
        [MARK, format, ..] => Err(format!("its format is `{format}`; only 1.1 and 1.2 are supported")),
        _ => Err(format!("it does not begin with `{MARK};`")),
    }
}

fn decoded(digits: &[u8]) -> Result<Vec<u8>, String> {
    let bytes = mixed::decode_vec(digits).ok().filter(|bytes| !bytes.is_empty());
    bytes.ok_or_else(|| "it is damaged or incomplete".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_tells_its_format_cipher_and_id() {
        assert_eq!(id_of("$ANSIBLE_VAULT;1.1;AES256"), Ok(None));
        assert_eq!(id_of("$ANSIBLE_VAULT;1.2;AES256;prod\r"), Ok(Some("prod".to_owned())));
        for (header, part) in [
            ("$ANSIBLE_VAULT;1.0;AES", "format is `1.0`"),
            ("$ANSIBLE_VAULT;9.9;AES256", "format is `9.9`"),
            ("$ANSIBLE_VAULT;1.1;DES", "cipher is `DES`"),
            ("$ANSIBLE_VAULT", "does not begin"),
            ("all:", "does not begin"),
            ("", "does not begin"),
        ] {
            let error = id_of(header).unwrap_err();
            assert!(error.contains(part), "{header}: {error}");
        }
    }

    #[test]
    fn only_a_whole_mark_counts_as_encrypted() {
        assert!(is_encrypted(b"$ANSIBLE_VAULT;1.1;AES256\n61"));
        for text in ["", "$ANSIBLE_VAULT", "$ANSIBLE_VAULTS;1.1", " $ANSIBLE_VAULT;1.1"] {
            assert!(!is_encrypted(text.as_bytes()), "{text}");
        }
    }
}
