//! The passwords of a run: for the login, for sudo and for etcd.

use std::collections::BTreeMap;
use std::path::Path;

use secrecy::SecretString;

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
        Some(path) => secret::from_file(path),
        None if ask => secret::asked(prompt),
        None => return Ok(None),
    };
    password.map(Some).map_err(|why| refuse(Fault::Input, &why))
}
