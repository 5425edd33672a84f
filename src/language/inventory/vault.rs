//! Ansible Vault: decrypts what the operator keeps encrypted, and encrypts it, in the format of `ansible-vault`.

mod cipher;
mod envelope;
mod masking;

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use secrecy::{ExposeSecret as _, SecretSlice, SecretString};
use zeroize::Zeroizing;

use self::envelope::Envelope;
pub use self::envelope::{DEFAULT_ID, is_encrypted};
pub use self::masking::MASK;
use self::masking::Secrets;
use super::{Node, NodeValue, Place, Problem, ScalarStyle, Source, text_of};

/// The tag of an encrypted value.
const TAG: &str = "!vault";
/// The length of the random salt of each encrypted text, in bytes.
const SALT: usize = 32;

/// A vault password with its ID.
#[derive(Debug)]
pub struct VaultKey {
    id: String,
    password: SecretSlice<u8>,
    /// The salt for encrypting; without one, each text gets a random salt.
    salt: Option<Vec<u8>>,
}

impl VaultKey {
    /// Creates a key; `None` if the password is empty.
    #[must_use]
    pub fn new(id: impl Into<String>, password: Vec<u8>) -> Option<Self> {
        (!password.is_empty()).then(|| Self { id: id.into(), password: password.into(), salt: None })
    }

    /// Encrypts with this salt from now on, so that equal texts give equal files. Different texts then share a key stream, which weakens them.
    pub fn use_salt(&mut self, salt: &[u8]) {
        self.salt = Some(salt.to_vec());
    }

    /// Returns the ID; [`DEFAULT_ID`] if the password was given without one.
    #[must_use]
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Encrypts bytes; `id` is written into the header, unless it is [`DEFAULT_ID`].
    ///
    /// # Errors
    /// The system has no random bytes for the salt.
    pub fn encrypt(&self, bytes: &[u8], id: &str) -> std::io::Result<String> {
        let mut salt = vec![0; SALT];
        getrandom::fill(&mut salt).map_err(|error| std::io::Error::other(error.to_string()))?;
        let salt = self.salt.clone().unwrap_or(salt);
        let (ciphertext, mac) = cipher::encrypt(bytes, self.password.expose_secret(), &salt);
        Ok(Envelope { id: Some(id.to_owned()), salt, mac, ciphertext }.to_text())
    }

    fn decrypt(&self, sealed: &Envelope) -> Option<Zeroizing<Vec<u8>>> {
        let whole = self.password.expose_secret();
        let with = |password| cipher::decrypt(&sealed.ciphertext, &sealed.mac, password, &sealed.salt);
        // Ansible removes white space around a password that was typed or in a file, but not around one that a program has printed.
        let trimmed = Some(whole.trim_ascii()).filter(|trimmed| *trimmed != whole);
        with(whole).or_else(|| with(trimmed?))
    }
}

/// The passwords of a vault, best first.
#[derive(Debug, Default)]
pub struct VaultKeys {
    /// The passwords.
    pub keys: Vec<VaultKey>,
    /// Why other passwords could not be read, for messages.
    pub faults: Vec<String>,
    /// Whether a password only opens what has its ID. Otherwise the ID is a hint at the password to try first.
    pub matching_ids: bool,
}

impl VaultKeys {
    /// Decrypts a text, and returns the password that opened it.
    ///
    /// # Errors
    /// The text is damaged, or no password opens it.
    pub fn decrypt(&self, text: &[u8]) -> Result<(Zeroizing<Vec<u8>>, &VaultKey), VaultError> {
        let sealed = Envelope::parse(text).map_err(VaultError::damaged)?;
        let id = sealed.id.as_deref().unwrap_or(DEFAULT_ID);
        let (named, others): (Vec<&VaultKey>, Vec<&VaultKey>) = self.keys.iter().partition(|key| key.id == id);
        let others = others.into_iter().filter(|_| !self.matching_ids);
        let opened = named.into_iter().chain(others).find_map(|key| Some((key.decrypt(&sealed)?, key)));
        opened.ok_or_else(|| self.locked(sealed.id.as_deref()))
    }

    /// Returns the vault ID in the header of an encrypted text; [`DEFAULT_ID`] if it has none.
    #[must_use]
    pub fn id_of(text: &[u8]) -> String {
        Envelope::parse(text).ok().and_then(|sealed| sealed.id).unwrap_or_else(|| DEFAULT_ID.to_owned())
    }

    fn locked(&self, id: Option<&str>) -> VaultError {
        let whose = id.map(|id| format!(" (vault ID `{id}`)")).unwrap_or_default();
        let why = if self.keys.is_empty() { "no password was given" } else { "no given password opens it" };
        let give = match id {
            Some(id) => format!("give its password with `--vault-id {id}@FILE` or `--vault-id {id}@prompt`"),
            None => "give its password with `--vault-password-file FILE` or `--ask-vault-pass`".to_owned(),
        };
        let help = self.faults.iter().cloned().chain([give]).collect::<Vec<_>>().join("; ");
        VaultError { message: format!("encrypted with Ansible Vault{whose}, and {why}"), help: Some(help) }
    }
}

/// Why an encrypted text can't be read.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
pub struct VaultError {
    /// What is wrong.
    pub message: String,
    /// What to do about it.
    pub help: Option<String>,
}

impl VaultError {
    fn damaged(why: String) -> Self {
        Self { message: format!("this text of Ansible Vault can't be read: {why}"), help: None }
    }

    fn not_text() -> Self {
        Self { message: "the decrypted contents are not UTF-8 text".to_owned(), help: None }
    }

    fn at(self, place: &Place) -> Problem {
        Problem { help: self.help, ..Problem::new(place, self.message) }
    }
}

/// Opens everything that a command reads, and knows what it has opened, so that output can hide it.
///
/// Clones share passwords and texts.
#[derive(Clone, Default)]
pub struct Vault(Arc<Inner>);

type Load = dyn FnOnce() -> VaultKeys + Send;

#[derive(Default)]
struct Inner {
    /// What reads the passwords.
    load: Mutex<Option<Box<Load>>>,
    keys: OnceLock<VaultKeys>,
    /// What is known about encrypted values: the keys take milliseconds to make, and each use of a variable decrypts it.
    values: Mutex<HashMap<String, Result<SecretString, VaultError>>>,
    secrets: Mutex<Secrets>,
    /// How to give a password, if not with an option.
    advice: OnceLock<String>,
}

impl fmt::Debug for Vault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Vault").finish_non_exhaustive()
    }
}

impl Vault {
    /// Creates a vault whose passwords are read when something encrypted is read for the first time.
    pub fn new(load: impl FnOnce() -> VaultKeys + Send + 'static) -> Self {
        Self(Arc::new(Inner { load: Mutex::new(Some(Box::new(load))), ..Inner::default() }))
    }

    /// Sets the help for a text that no password opens, for a command that has no options for passwords.
    #[doc(hidden)]
    pub fn advise(&self, advice: String) {
        self.0.advice.get_or_init(|| advice);
    }

    fn keys(&self) -> &VaultKeys {
        self.0.keys.get_or_init(|| {
            let load = self.0.load.lock().take();
            let keys = load.map(|load| load()).unwrap_or_default();
            let mut secrets = self.0.secrets.lock();
            for key in &keys.keys {
                secrets.add(&String::from_utf8_lossy(key.password.expose_secret()));
            }
            keys
        })
    }

    /// Decrypts the bytes of a file.
    ///
    /// # Errors
    /// The bytes are damaged, or no password opens them.
    pub fn decrypt(&self, bytes: &[u8]) -> Result<Zeroizing<Vec<u8>>, VaultError> {
        let keys = self.keys();
        keys.decrypt(bytes).map(|(text, _)| text).map_err(|mut error| {
            if let (Some(help), Some(advice)) = (&mut error.help, self.0.advice.get()) {
                *help = keys.faults.iter().chain([advice]).cloned().collect::<Vec<_>>().join("; ");
            }
            error
        })
    }

    /// Returns the source with its text decrypted if the whole text is encrypted.
    ///
    /// # Errors
    /// The text is damaged, or no password opens it. The place is that of its first line.
    pub fn source(&self, source: Arc<Source>) -> Result<Arc<Source>, Problem> {
        if !is_encrypted(source.text.as_bytes()) {
            return Ok(source);
        }
        let text = self.decrypt(source.text.as_bytes()).and_then(|bytes| {
            // The error would hold the text.
            text_of(bytes.to_vec()).map_err(|_| VaultError::not_text())
        });
        let first_line = source.text.lines().next().unwrap_or_default().len();
        match text {
            Ok(text) => Ok(Source::decrypted(&source.name, text)),
            Err(error) => Err(error.at(&Place::new(&source, 0, first_line))),
        }
    }

    /// Remembers the values of a variables file as secrets, if the whole file was encrypted.
    pub fn hide(&self, variables: &Node) {
        if variables.place.source.is_secret() {
            hide_values(variables, &mut self.0.secrets.lock());
        }
    }

    /// Remembers a text as a secret.
    pub fn hide_text(&self, text: &str) {
        self.0.secrets.lock().add(text);
    }

    /// Returns the value with everything in it decrypted that is tagged `!vault` and that a password opens.
    ///
    /// As in Ansible, a decrypted value is text and never a template.
    #[must_use]
    pub fn opened<'n>(&self, node: &'n Node) -> Cow<'n, Node> {
        if node.tagged(TAG).is_none() {
            return Cow::Borrowed(node);
        }
        let mut node = node.clone();
        self.open(&mut node);
        Cow::Owned(node)
    }

    fn open(&self, node: &mut Node) {
        if node.tag.as_deref() == Some(TAG) {
            if let Ok(text) = self.value(node) {
                node.tag = Some("!unsafe".to_owned());
                node.value = NodeValue::String(text, ScalarStyle::Quoted);
            }
            return;
        }
        match &mut node.value {
            NodeValue::Sequence(items) => items.iter_mut().for_each(|item| self.open(item)),
            NodeValue::Mapping(entries) => entries.iter_mut().for_each(|entry| self.open(&mut entry.value)),
            _ => {}
        }
    }

    /// Returns why the first encrypted value that can't be decrypted can't be.
    #[must_use]
    pub fn locked(&self, node: &Node) -> Option<Problem> {
        if node.tag.as_deref() == Some(TAG) {
            return self.value(node).err().map(|error| error.at(&node.place));
        }
        match &node.value {
            NodeValue::Sequence(items) => items.iter().find_map(|item| self.locked(item)),
            NodeValue::Mapping(entries) => entries.iter().find_map(|entry| self.locked(&entry.value)),
            _ => None,
        }
    }

    /// Decrypts a value that is tagged `!vault`.
    fn value(&self, node: &Node) -> Result<String, VaultError> {
        let sealed = node.as_str().unwrap_or_default();
        if let Some(known) = self.0.values.lock().get(sealed) {
            return known.as_ref().map(|text| text.expose_secret().to_owned()).map_err(Clone::clone);
        }
        let text = self.decrypt(sealed.as_bytes()).and_then(|bytes| {
            let text = std::str::from_utf8(&bytes).map_err(|_| VaultError::not_text())?;
            self.0.secrets.lock().add(text);
            Ok(text.to_owned())
        });
        let known = text.as_deref().map(SecretString::from).map_err(Clone::clone);
        self.0.values.lock().insert(sealed.to_owned(), known);
        text
    }

    /// Returns a value tagged `!vault` that was decrypted to this text, if there is one.
    pub(crate) fn ciphertext_of(&self, text: &str) -> Option<String> {
        let values = self.0.values.lock();
        let same = values.iter().filter(|(_, plain)| plain.as_ref().is_ok_and(|plain| plain.expose_secret() == text));
        same.map(|(sealed, _)| sealed).min().cloned()
    }

    /// Hides all secrets in a value that is to be shown. What is still encrypted stays as it is.
    pub fn mask(&self, node: &mut Node) {
        match &mut node.value {
            _ if node.tag.as_deref() == Some(TAG) => {}
            NodeValue::String(text, _) | NodeValue::Int(_, text) | NodeValue::Float(_, text) => {
                if let Some(masked) = self.masked(text) {
                    node.value = NodeValue::String(masked, ScalarStyle::Quoted);
                }
            }
            NodeValue::Sequence(items) => items.iter_mut().for_each(|item| self.mask(item)),
            NodeValue::Mapping(entries) => entries.iter_mut().for_each(|entry| self.mask(&mut entry.value)),
            NodeValue::Null | NodeValue::Bool(_) => {}
        }
    }

    /// Returns the problem without secrets in its text.
    #[must_use]
    pub fn without_secrets(&self, problem: Problem) -> Problem {
        let hidden = |text: String| self.masked(&text).unwrap_or(text);
        Problem { message: hidden(problem.message), help: problem.help.map(hidden), ..problem }
    }

    /// Returns the text with all secrets hidden that this vault has opened; `None` if there are none in it.
    #[must_use]
    pub fn masked(&self, text: &str) -> Option<String> {
        self.0.secrets.lock().masked(text)
    }
}

fn hide_values(node: &Node, secrets: &mut Secrets) {
    match &node.value {
        // What is still encrypted becomes a secret when it is decrypted.
        _ if node.tag.as_deref() == Some(TAG) => {}
        NodeValue::String(text, _) | NodeValue::Int(_, text) | NodeValue::Float(_, text) => secrets.add(text),
        NodeValue::Sequence(items) => items.iter().for_each(|item| hide_values(item, secrets)),
        NodeValue::Mapping(entries) => entries.iter().for_each(|entry| hide_values(&entry.value, secrets)),
        NodeValue::Null | NodeValue::Bool(_) => {}
    }
}

#[cfg(test)]
mod tests;
