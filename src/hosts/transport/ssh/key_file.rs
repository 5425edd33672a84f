//! Private keys in files: each is read once, and decrypted only once for all hosts that use it.

use std::collections::HashMap;
use std::io::Read as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use russh::keys::ssh_key::{Certificate, PrivateKey, PublicKey};
use russh::keys::{Error, decode_secret_key};
use secrecy::{ExposeSecret as _, SecretString};
use tokio::sync::Mutex;
use zeroize::Zeroizing;

/// Asks the operator for a passphrase; returns nothing if there is no one to ask.
pub type Ask = Arc<dyn Fn(&str) -> Option<SecretString> + Send + Sync>;

/// The maximum size of a key file in bytes: RSA with 16384 bits needs 13 KiB.
const FILE_CAP: u64 = 64 * 1024;

/// A key file and its contents.
#[derive(Clone)]
pub(super) struct KeyFile {
    pub(super) path: PathBuf,
    /// Unknown only for an encrypted key in an old format without its `.pub` file.
    pub(super) public: Option<PublicKey>,
    /// Absent while the key is encrypted.
    pub(super) private: Option<Arc<PrivateKey>>,
    /// Whether the file contains only the public key, which then selects one of the agent's keys (ssh_config(5), `IdentityFile`).
    pub(super) names_one: bool,
    text: Arc<Zeroizing<String>>,
}

/// Why a key file provides no key.
#[derive(Debug)]
pub(super) enum NoKey {
    /// The file does not exist.
    Missing,
    /// The file exists, but quorate can't use it.
    Unusable(String),
}

/// Reads a key file.
///
/// # Errors
/// [`NoKey`] if the file provides no key.
pub(super) fn read(path: &Path) -> Result<KeyFile, NoKey> {
    let fault = |e: &dyn std::fmt::Display| NoKey::Unusable(format!("{}: {e}", path.display()));
    let (text, mode) = match text(path) {
        Ok(read) => read,
        // The private key may be only in an agent.
        Err(NoKey::Missing) => {
            let public = PublicKey::read_openssh_file(beside(path, ".pub")).map_err(|_| NoKey::Missing)?;
            return Ok(KeyFile::naming(&beside(path, ".pub"), public));
        }
        Err(other) => return Err(other),
    };
    let key = |private: Option<PrivateKey>, public| KeyFile {
        path: path.to_owned(),
        public,
        private: private.map(Arc::new),
        names_one: false,
        text: Arc::new(text.clone()),
    };
    if let Ok(public) = PublicKey::from_openssh(&text) {
        return Ok(KeyFile::naming(path, public));
    }
    if let Some(mode) = mode {
        return Err(fault(&format!("mode {mode:04o} lets others read the private key (chmod 600)")));
    }
    if let Ok(private) = PrivateKey::from_openssh(text.as_bytes()) {
        let public = Some(private.public_key().clone());
        return Ok(if private.is_encrypted() { key(None, public) } else { key(Some(private), public) });
    }
    match decode_secret_key(&text, None) {
        Ok(private) => {
            let public = Some(private.public_key().clone());
            Ok(key(Some(private), public))
        }
        Err(Error::KeyIsEncrypted) => {
            let public = PublicKey::read_openssh_file(beside(path, ".pub")).ok();
            Ok(key(None, public))
        }
        Err(error) => Err(fault(&format!("not a private key ({error})"))),
    }
}

/// Returns the contents of the file, and its mode if the file is ours and others can read it.
fn text(path: &Path) -> Result<(Zeroizing<String>, Option<u32>), NoKey> {
    let fault = |e: &dyn std::fmt::Display| NoKey::Unusable(format!("{}: {e}", path.display()));
    // `open` would block on a FIFO, so the file type is checked first.
    let meta = match std::fs::metadata(path) {
        Ok(meta) => meta,
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Err(NoKey::Missing),
        Err(e) => return Err(fault(&e)),
    };
    if !meta.is_file() {
        return Err(fault(&"not a regular file"));
    }
    if meta.len() > FILE_CAP {
        return Err(fault(&format!("{} bytes is too large for a key", meta.len())));
    }
    // As in OpenSSH's sshkey_perm_ok, the mode matters only for a key file of our own.
    let open = meta.uid() == rustix::process::geteuid().as_raw() && meta.mode() & 0o077 != 0;
    let mut text = Zeroizing::new(String::new());
    let file = std::fs::File::open(path).map_err(|e| fault(&e))?;
    file.take(FILE_CAP).read_to_string(&mut text).map_err(|e| fault(&e))?;
    Ok((text, open.then_some(meta.mode() & 0o7777)))
}

impl KeyFile {
    /// Returns a key file that contains only this public key; only an agent can have the private one.
    fn naming(path: &Path, public: PublicKey) -> Self {
        let text = Arc::new(Zeroizing::default());
        Self { path: path.to_owned(), public: Some(public), private: None, names_one: true, text }
    }

    /// Whether the private key is on a FIDO device.
    pub(super) fn needs_device(&self) -> bool {
        self.public.as_ref().is_some_and(|key| key.algorithm().as_str().starts_with("sk-"))
    }
}

/// Returns the certificate in the file with this suffix, if it has one.
pub(super) fn certificate_beside(path: &Path, suffix: &str) -> Option<Certificate> {
    Certificate::from_openssh(text(&beside(path, suffix)).ok()?.0.trim()).ok()
}

/// Returns the path with this suffix added to the file name.
fn beside(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(suffix);
    PathBuf::from(name)
}

/// What the operator has entered, so that each passphrase, and each password of a jump host, is asked for only once.
#[derive(Default)]
pub(super) struct KeyRing(Mutex<Entered>);

#[derive(Default)]
struct Entered {
    keys: HashMap<PathBuf, Result<Arc<PrivateKey>, String>>,
    /// The passwords by their logins.
    passwords: HashMap<String, Option<SecretString>>,
}

impl KeyRing {
    /// Decrypts a key; other callers that want the same key wait, and get the same result.
    ///
    /// # Errors
    /// If there is no terminal, no answer, or a wrong passphrase.
    pub(super) async fn unlock(&self, key: &KeyFile, ask: Option<&Ask>) -> Result<Arc<PrivateKey>, String> {
        if let Some(private) = &key.private {
            return Ok(Arc::clone(private));
        }
        let mut ring = self.0.lock().await;
        if let Some(known) = ring.keys.get(&key.path) {
            return known.clone();
        }
        let unlocked = unlock(key, ask).await;
        ring.keys.insert(key.path.clone(), unlocked.clone());
        unlocked
    }

    /// Asks the operator a question of a host, after any other question is answered; returns nothing without a terminal.
    pub(super) async fn ask(&self, ask: Option<&Ask>, question: String) -> Option<SecretString> {
        let _turn = self.0.lock().await;
        typed(ask?, question).await
    }

    /// Returns the password of a login, for which the operator is asked once.
    pub(super) async fn password(&self, ask: Option<&Ask>, login: String) -> Option<SecretString> {
        let mut ring = self.0.lock().await;
        if !ring.passwords.contains_key(&login) {
            let password = typed(ask?, format!("Password for {login}: ")).await;
            ring.passwords.insert(login.clone(), password);
        }
        ring.passwords.get(&login)?.clone()
    }
}

/// Asks the operator, who takes time, on a thread that may block.
async fn typed(ask: &Ask, question: String) -> Option<SecretString> {
    let ask = Arc::clone(ask);
    tokio::task::spawn_blocking(move || ask(&question)).await.ok()?
}

/// Asks for the passphrase once: a wrong one is reported, and there is no second question.
async fn unlock(key: &KeyFile, ask: Option<&Ask>) -> Result<Arc<PrivateKey>, String> {
    let path = key.path.display();
    let Some(ask) = ask else {
        return Err(format!(
            "{path} is encrypted, and there is no terminal to ask for its passphrase (load it into an agent)"
        ));
    };
    let Some(passphrase) = typed(ask, format!("Passphrase for {path}: ")).await else {
        return Err(format!("{path} is encrypted, and no passphrase was given (load it into an agent with ssh-add)"));
    };
    // The key derivation takes time, which must not block the runtime's own threads.
    let text = Arc::clone(&key.text);
    let decoded = tokio::task::spawn_blocking(move || decode_secret_key(&text, Some(passphrase.expose_secret()))).await;
    match decoded.map_err(|e| e.to_string())? {
        Ok(private) => Ok(Arc::new(private)),
        Err(_) => Err(format!("the passphrase for {path} is wrong")),
    }
}
