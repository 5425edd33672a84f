//! The passwords of a run: for the login, for sudo and for etcd.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, Read as _, stdin};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::process::{Command, Stdio};

use secrecy::SecretString;
use zeroize::Zeroizing;

use super::arguments::{Connection, EtcdLogin};
use super::console::refuse;
use super::exit::Exit;
use super::secret;
use crate::events::Fault;
use crate::inventory::Vault;

/// Passwords that the operator typed or keeps in a file.
#[derive(Default)]
pub(super) struct Passwords {
    pub(super) login: Option<SecretString>,
    pub(super) r#become: Option<SecretString>,
    pub(super) secrets: BTreeMap<&'static str, SecretString>,
    pub(super) vault: Vault,
}

impl Passwords {
    /// Adds etcd's password, if a file is named.
    pub(super) fn with_etcd(mut self, login: &EtcdLogin) -> Result<Self, Exit> {
        if let Some(path) = &login.etcd_password_file {
            let password = secret::from_file(path).map_err(|why| refuse(Fault::Input, &why))?;
            self.secrets.insert("etcd_password", password);
        }
        Ok(self)
    }
}

/// Asks for the requested passwords, and reads the password file if one is named.
pub(super) fn read(connection: &Connection) -> Result<Passwords, Exit> {
    let login = given(connection.connection_password_file.as_deref(), connection.ask_pass, "SSH password: ")?;
    let r#become = given(connection.become_password_file.as_deref(), connection.ask_become_pass, "BECOME password: ")?;
    Ok(Passwords { login, r#become, secrets: BTreeMap::new(), vault: connection.vault.vault.clone() })
}

/// Reads a password from its file if one is named; otherwise asks for it, if that is requested.
fn given(file: Option<&Path>, ask: bool, prompt: &str) -> Result<Option<SecretString>, Exit> {
    let password = match file {
        Some(path) if path == Path::new("-") => first_line("standard input", stdin().lock()),
        Some(path) if is_script(path) => printed(path),
        Some(path) => secret::from_file(path),
        None if ask => {
            let typed = secret::typed_or_piped(prompt).map_err(|error| secret::not_asked(prompt, &error));
            typed.map(|text| text.as_str().into())
        }
        None => return Ok(None),
    };
    password.map(Some).map_err(|why| refuse(Fault::Input, &why))
}

fn is_script(path: &Path) -> bool {
    let mut start = [0; 2];
    let may_run = path.metadata().is_ok_and(|about| about.is_file() && about.mode() & 0o111 != 0);
    may_run && File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok() && start == *b"#!"
}

/// Runs a script that prints a password.
fn printed(script: &Path) -> Result<SecretString, String> {
    let shown = script.display().to_string();
    // Without a folder in its name, the script would be looked for in $PATH.
    let ran = std::path::absolute(script).and_then(|path| Command::new(path).stderr(Stdio::inherit()).output());
    let ran = ran.map_err(|error| format!("{shown}: {error}"))?;
    if !ran.status.success() {
        return Err(format!("{shown}: the script failed: {}", ran.status));
    }
    first_line(&shown, Zeroizing::new(ran.stdout).as_slice())
}

fn first_line(origin: &str, mut input: impl BufRead) -> Result<SecretString, String> {
    let mut line = Zeroizing::new(String::new());
    input.read_line(&mut line).map_err(|error| format!("{origin}: {error}"))?;
    match line.trim_end_matches(['\r', '\n']) {
        "" => Err(format!("{origin}: no password in the first line")),
        password => Ok(password.into()),
    }
}
