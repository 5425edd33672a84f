//! Where passwords of Ansible Vault come from: the terminal, files, and programs that print them.

use std::fs::{self, File};
use std::io::Read as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use zeroize::Zeroizing;

use crate::cli::arguments::VaultPasswords;
use crate::cli::defaults::VaultSettings;
use crate::cli::exit::Exit;
use crate::cli::{console, secret};
use crate::events::Fault;
use crate::inventory::{DEFAULT_ID, Vault, VaultKey, VaultKeys, is_encrypted, written_path};

/// Maximum size of a password file: it has one line, so a file above 1 MiB is something else.
const LONGEST: u64 = 1 << 20;

/// The exit code of a client program that has no password for the ID.
const UNKNOWN_ID: i32 = 2;

/// The source of one password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Origin {
    id: Option<String>,
    kind: OriginKind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum OriginKind {
    /// The terminal; the prompt names the ID or not.
    Prompt {
        with_id: bool,
    },
    File(PathBuf),
}

impl Origin {
    /// Parses `ID@SOURCE` or a source without an ID.
    pub(super) fn parse(text: &str) -> Self {
        let (id, source) = text.split_once('@').unwrap_or(("", text));
        let kind = match source {
            "prompt" => OriginKind::Prompt { with_id: true },
            "prompt_ask_vault_pass" => OriginKind::Prompt { with_id: false },
            path => OriginKind::File(written_path(Path::new(""), path)),
        };
        Self { id: Some(id.to_owned()).filter(|id| !id.is_empty()), kind }
    }

    /// Returns the source of a password without an ID: a file or a program.
    pub(super) fn file(path: &Path) -> Self {
        let path = path.to_str().map_or_else(|| path.to_path_buf(), |text| written_path(Path::new(""), text));
        Self { id: Some(DEFAULT_ID.to_owned()), kind: OriginKind::File(path) }
    }

    /// Returns the terminal as the source of a password without an ID.
    pub(super) fn terminal() -> Self {
        Self { id: None, kind: OriginKind::Prompt { with_id: false } }
    }

    /// Reads the password. A new one is typed twice. `known` are the passwords so far, which may open the password's own file.
    fn key(&self, new: bool, known: &VaultKeys) -> Result<VaultKey, String> {
        let id = self.id.as_deref().unwrap_or(DEFAULT_ID);
        let (password, source) = match &self.kind {
            OriginKind::Prompt { with_id } => (typed(Some(id).filter(|_| *with_id), new)?, "the terminal".to_owned()),
            OriginKind::File(path) => (from_file(path, self.id.as_deref(), known)?, path.display().to_string()),
        };
        VaultKey::new(id, password.to_vec()).ok_or_else(|| format!("{source}: the vault password is empty"))
    }
}

/// Returns the sources of all passwords, in the order in which Ansible tries them.
pub(super) fn origins(passwords: &VaultPasswords, settings: &VaultSettings) -> Vec<Origin> {
    let identities = settings.identities.iter().chain(&passwords.vault_id);
    let files = passwords.vault_password_file.iter().chain(&settings.password_file);
    let mut all: Vec<Origin> = identities.map(|text| Origin::parse(text)).collect();
    all.extend(files.map(|path| Origin::file(path)));
    all.extend((passwords.ask_vault_pass || settings.ask).then(Origin::terminal));
    if let Some(id) = &settings.default_identity {
        let unnamed = all.iter_mut().filter(|origin| origin.id.as_deref().is_none_or(|id| id == DEFAULT_ID));
        unnamed.for_each(|origin| origin.id = Some(id.clone()));
    }
    all
}

/// Returns the sources of the passwords that the settings name by ID.
pub(super) fn named(settings: &VaultSettings) -> Vec<Origin> {
    settings.identities.iter().map(|text| Origin::parse(text)).collect()
}

/// Reads all passwords. One that can't be read is a fault, which matters only if no other password fits.
fn read(origins: &[Origin], new: bool, matching_ids: bool) -> VaultKeys {
    let mut keys = VaultKeys { matching_ids, ..VaultKeys::default() };
    for origin in origins {
        match origin.key(new, &keys) {
            Ok(key) => keys.keys.push(key),
            Err(why) => keys.faults.push(why),
        }
    }
    keys
}

/// Reads passwords that the operator has asked for: one at least must be there, and a warning names those that are not.
pub(super) fn needed(origins: &[Origin], new: bool, settings: &VaultSettings) -> Result<VaultKeys, Exit> {
    let mut keys = read(origins, new, settings.matching_ids);
    if let Some(salt) = &settings.salt {
        keys.keys.iter_mut().for_each(|key| key.use_salt(salt.as_bytes()));
    }
    if keys.keys.is_empty() {
        return Err(console::refuse(Fault::Input, &keys.faults.join("\n")));
    }
    keys.faults.iter().for_each(|why| console::warn(why));
    Ok(keys)
}

/// Sets the vault of a command that reads an inventory or a playbook.
///
/// Passwords that the command line names are read at once, those of the settings when something encrypted is read: a missing password file
/// must not keep commands from working that need no password.
pub(super) fn open(passwords: &mut VaultPasswords) -> Result<(), Exit> {
    let settings = passwords.settings.clone();
    let origins = origins(passwords, &settings);
    let asked_for =
        passwords.ask_vault_pass || !passwords.vault_id.is_empty() || !passwords.vault_password_file.is_empty();
    passwords.vault = if asked_for {
        let keys = needed(&origins, false, &settings)?;
        Vault::new(move || keys)
    } else {
        Vault::new(move || read(&origins, false, settings.matching_ids))
    };
    Ok(())
}

/// Asks for a password on the terminal, with Ansible's words, which other programs wait for. White space around it is removed, as by Ansible.
fn typed(id: Option<&str>, new: bool) -> Result<Zeroizing<Vec<u8>>, String> {
    let ask = |prompt: &str| {
        let answer = secret::typed_or_piped(prompt);
        let answer = answer.map(|text| Zeroizing::new(text.trim_ascii().as_bytes().to_vec()));
        answer.map_err(|error| {
            format!("cannot ask for the vault password: {error}; without a terminal, use --vault-password-file")
        })
    };
    let (first, again) = match (new, id) {
        (false, Some(id)) => return ask(&format!("Vault password ({id}): ")),
        (false, None) => return ask("Vault password: "),
        (true, Some(id)) => (format!("New vault password ({id}): "), format!("Confirm new vault password ({id}): ")),
        (true, None) => ("New Vault password: ".to_owned(), "Confirm New Vault password: ".to_owned()),
    };
    let password = ask(&first)?;
    if ask(&again)? == password { Ok(password) } else { Err("the passwords do not match".to_owned()) }
}

/// Reads a password file without the white space around the password, as Ansible does, or runs it if it is a program.
///
/// Who may read the file is the operator's business, also as in Ansible.
fn from_file(path: &Path, id: Option<&str>, known: &VaultKeys) -> Result<Zeroizing<Vec<u8>>, String> {
    let failed = |error: std::io::Error| format!("vault password file {}: {error}", path.display());
    let about = fs::metadata(path).map_err(failed)?;
    if about.is_dir() {
        return Err(format!("vault password file {}: is a folder", path.display()));
    }
    if about.is_file() && about.permissions().mode() & 0o111 != 0 {
        return printed(path, id);
    }
    let mut bytes = Zeroizing::new(Vec::new());
    File::open(path).and_then(|file| file.take(LONGEST).read_to_end(&mut bytes)).map_err(failed)?;
    if is_encrypted(&bytes) {
        let opened = known.decrypt(&bytes).map(|(text, _)| text);
        bytes = opened.map_err(|error| format!("vault password file {}: {error}", path.display()))?;
    }
    Ok(Zeroizing::new(bytes.trim_ascii().to_vec()))
}

/// Runs a program and returns what it prints, without the line ends around it. A program whose name ends in `-client` is told the ID.
fn printed(path: &Path, id: Option<&str>) -> Result<Zeroizing<Vec<u8>>, String> {
    let failed = |why: String| format!("vault password program {}: {why}", path.display());
    // Without a folder in its name, the program would be looked for in $PATH.
    let program = std::path::absolute(path).map_err(|error| failed(error.to_string()))?;
    let client = path.file_stem().is_some_and(|name| name.to_string_lossy().ends_with("-client"));
    let mut command = Command::new(program);
    if let Some(id) = id.filter(|_| client) {
        command.args(["--vault-id", id]);
    }
    // The program may ask something itself.
    let ran = command.stdin(Stdio::inherit()).stderr(Stdio::inherit()).output();
    let ran = ran.map_err(|error| failed(format!("{error}; if it is not a program, run `chmod -x` on it")))?;
    match ran.status.code() {
        Some(0) => Ok(Zeroizing::new(within_lines(&Zeroizing::new(ran.stdout)).to_vec())),
        Some(UNKNOWN_ID) if client => Err(failed(format!("has no password for the ID `{}`", id.unwrap_or(DEFAULT_ID)))),
        _ => Err(failed(format!("failed: {}", ran.status))),
    }
}

/// Removes the line ends around a password; other white space may belong to it.
fn within_lines(mut password: &[u8]) -> &[u8] {
    while let [b'\r' | b'\n', rest @ ..] | [rest @ .., b'\r' | b'\n'] = password {
        password = rest;
    }
    password
}

#[cfg(test)]
mod tests;
