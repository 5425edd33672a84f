//! Reads from a host's rendered variables how to reach the host, and as which user to act there.
//!
//! Several variables mean the same thing, such as `ansible_user` and `ansible_ssh_user`. As in Ansible, the one that comes later in
//! a fixed order of names counts, regardless of the precedence level on which it is set (ansible-core 2.21,
//! `config/manager.py:_loop_entries`): a group's `ansible_ssh_user` beats a host's own `ansible_user`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use indexmap::IndexMap;
use secrecy::SecretString;
use serde_json::Value;

use super::{address, names, written_path};

mod jump;

pub use jump::Jump;
#[doc(hidden)]
pub use jump::{SshArguments, from_args as ssh_arguments};

/// The variable with fallback routes to a host, which are tried if the jump hosts of the first route are unreachable.
///
/// OpenSSH has nothing like it: a comma in its `ProxyJump` means one route through two hosts.
pub const FALLBACK_JUMPS: &str = "quorate_fallback_jumps";
/// The prefix that misspellings of [`FALLBACK_JUMPS`] most likely have.
const FALLBACK: &str = "quorate_fallback";

/// The maximum number of fallback routes to one host.
///
/// Each route that does not answer costs a connect timeout, and four are more than anyone has.
const MOST_ROUTES: usize = 4;

/// The variables with options of ssh(1), in the order in which Ansible passes them. Each replaces the setting of ansible.cfg that has its name without
/// `ansible_`.
pub const SSH_ARGUMENTS: [&str; 3] = ["ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args"];

/// The variables that say how a host is reached, without `ansible_` or `ansible_ssh_`.
const OF_LOGINS: [&str; 14] = [
    "args",
    "become",
    "common_args",
    "connection",
    "extra_args",
    "host",
    "host_key_checking",
    "pass",
    "password",
    "port",
    "private_key_file",
    "sshpass_prompt",
    "timeout",
    "user",
];

/// The longest connect timeout that is accepted as intended: one hour.
const LONGEST_TIMEOUT_S: u64 = 3600;

/// Where a host is and how to log in there.
#[derive(Debug)]
pub struct ConnectionVars {
    /// Host name or IP address; always ASCII, and never anything that a program could take for an option.
    pub address: String,
    /// TCP port, if one is set.
    pub port: Option<u16>,
    /// Login name, if one is set.
    pub user: Option<String>,
    /// Private key file, with a leading `~/` replaced by the home folder.
    pub identity: Option<PathBuf>,
    /// Whether `identity` is only the first `-i` of `ssh_arguments`.
    pub is_identity_an_argument: bool,
    /// The values of the variables in [`SSH_ARGUMENTS`].
    pub ssh_arguments: [Option<String>; 3],
    /// `ansible_sshpass_prompt`
    pub password_prompt: Option<String>,
    /// Login password, if one is set.
    pub password: Option<SecretString>,
    /// Whether the host is this machine, so that no connection is made.
    pub local: bool,
    /// The jump hosts in order; `None` leaves them to `~/.ssh/config`, and an empty list means none.
    pub jumps: Option<Vec<Jump>>,
    /// The fallback routes, each with its jump hosts in order.
    pub fallbacks: Vec<Vec<Jump>>,
    /// The connect timeout, if one is set.
    pub timeout: Option<Duration>,
    /// The user to become, and how.
    pub escalation: Escalation,
    /// `ansible_host_key_checking`
    pub checks_host_keys: Option<bool>,
}

/// The `become` variables; the play and the command line decide about those that are not set.
#[derive(Debug, Default)]
pub struct Escalation {
    /// `ansible_become`
    pub enabled: Option<bool>,
    /// `ansible_sudo_user`, or `ansible_become_user`
    pub user: Option<String>,
    /// `ansible_sudo_pass`, or `ansible_become_password`
    pub password: Option<SecretString>,
    /// `ansible_become_method`, as it is written.
    pub method: Option<String>,
    /// `ansible_sudo_exe`, or `ansible_become_exe`
    pub exe: Option<String>,
    /// `ansible_sudo_flags`, or `ansible_become_flags`
    pub flags: Option<String>,
    /// `ansible_sudo_chdir`
    pub folder: Option<String>,
    /// The values that count instead if the method is su.
    pub su: SuVars,
}

/// The `become` variables for su.
#[derive(Debug, Default)]
pub struct SuVars {
    /// `ansible_su_user`, or `ansible_become_user`
    pub user: Option<String>,
    /// `ansible_su_pass`, or `ansible_become_password`
    pub password: Option<SecretString>,
    /// `ansible_su_exe`, or `ansible_become_exe`
    pub exe: Option<String>,
    /// `ansible_su_flags`, or `ansible_become_flags`
    pub flags: Option<String>,
    /// `ansible_su_prompt_l10n`
    pub prompts: Vec<String>,
}

/// A connection variable that can't be used.
#[derive(Debug, thiserror::Error)]
#[error("host `{host}`: `{key}`: {message}")]
pub struct ConnectionFault {
    /// The inventory name of the host.
    pub host: String,
    /// The variable, with a place in [`Inventory::host_var`](super::Inventory::host_var), or `inventory_hostname` for the host's name.
    pub key: String,
    /// The index of the faulty item, if the variable is a list and one item is wrong.
    pub item: Option<usize>,
    /// What is wrong.
    pub message: String,
    /// What to do.
    pub help: Option<String>,
}

/// Returns whether a variable determines how a host is reached.
#[must_use]
pub fn is_meant_by(name: &str) -> bool {
    name.starts_with("ansible_") || name.starts_with(FALLBACK)
}

/// Returns whether [`from_vars`] reads a variable for the login.
#[must_use]
#[doc(hidden)]
pub fn is_of_login(name: &str) -> bool {
    let rest = name.strip_prefix("ansible_ssh_").or_else(|| name.strip_prefix("ansible_"));
    rest.is_some_and(|rest| OF_LOGINS.contains(&rest)) || name.starts_with(FALLBACK)
}

/// Returns whether a variable matters only to tasks with `become`.
#[must_use]
#[doc(hidden)]
pub fn is_of_become(name: &str) -> bool {
    matches!(
        name.strip_prefix("ansible_").and_then(|rest| rest.split_once('_')),
        Some((
            "become" | "sudo" | "su",
            "method" | "user" | "pass" | "password" | "exe" | "flags" | "chdir" | "prompt_l10n"
        ))
    )
}

/// Reads the connection variables of a host; `vars` are its merged variables with their templates rendered.
///
/// # Errors
/// The first variable that is invalid, or that asks for something that quorate does not support: another connection, or
/// an SSH option that `ssh` refuses too.
pub fn from_vars(host: &str, vars: &IndexMap<String, Value>) -> Result<ConnectionVars, ConnectionFault> {
    let reader = VariablesReader { host, vars };
    let local = reader.local()?;
    let arguments = reader.arguments()?;
    Ok(ConnectionVars {
        address: reader.address(local)?,
        port: reader.port()?.or_else(|| arguments.port.as_deref().and_then(address::port_from)),
        user: reader.user(&["ansible_user", "ansible_ssh_user"])?.or(arguments.user),
        identity: reader.identity()?.or(arguments.identity.as_deref().map(at_home)),
        is_identity_an_argument: reader.identity()?.is_none(),
        ssh_arguments: SSH_ARGUMENTS.map(|key| reader.text_of(key)),
        password_prompt: reader.text_of("ansible_sshpass_prompt").filter(|prompt| !prompt.is_empty()),
        password: reader.secret(&["ansible_password", "ansible_ssh_pass", "ansible_ssh_password"])?,
        local,
        jumps: arguments.jumps,
        fallbacks: reader.fallbacks()?,
        timeout: reader.timeout()?.or_else(|| arguments.timeout.as_deref().and_then(seconds)),
        escalation: reader.escalation()?,
        checks_host_keys: reader.host_key_checks()?.map(|(_, checks)| checks),
    })
}

/// Returns the settings in a host's variables that ask to trust any host key. They make quorate accept a key that it does not know yet.
#[must_use]
pub fn unchecked(host: &str, vars: &IndexMap<String, Value>) -> Vec<String> {
    let reader = VariablesReader { host, vars };
    let off = reader.host_key_checks().ok().flatten().filter(|(_, checks)| !checks).map(|(key, _)| key.to_owned());
    let options = reader.arguments().map(|arguments| arguments.unchecked).unwrap_or_default();
    off.into_iter().chain(options).collect()
}

/// Returns whether a connection with this name leads to this machine; `None` if quorate does not have it.
#[must_use]
#[doc(hidden)]
pub fn is_local(connection: &str) -> Option<bool> {
    let short = connection.strip_prefix("ansible.builtin.").or_else(|| connection.strip_prefix("ansible.legacy."));
    match short.unwrap_or(connection) {
        "local" => Some(true),
        "ssh" | "smart" | "paramiko" | "paramiko_ssh" => Some(false),
        _ => None,
    }
}

/// Replaces a leading `~/` with the home folder; a relative path stays relative.
fn at_home(path: &str) -> PathBuf {
    written_path(Path::new(""), path)
}

fn seconds(text: &str) -> Option<Duration> {
    text.parse().ok().filter(|seconds| (1..=LONGEST_TIMEOUT_S).contains(seconds)).map(Duration::from_secs)
}

struct VariablesReader<'v> {
    host: &'v str,
    vars: &'v IndexMap<String, Value>,
}

impl<'v> VariablesReader<'v> {
    /// Returns the last of these names that is set, with its value; null counts as not set.
    fn last_set(&self, keys: &[&'static str]) -> Option<(&'static str, &'v Value)> {
        keys.iter().rev().find_map(|key| Some((*key, self.vars.get(*key).filter(|value| !value.is_null())?)))
    }

    fn fault(&self, key: &str, message: impl Into<String>) -> ConnectionFault {
        ConnectionFault {
            host: self.host.to_owned(),
            key: key.to_owned(),
            item: None,
            message: message.into(),
            help: None,
        }
    }

    /// Returns the text of a value; a number becomes its digits.
    fn text(&self, key: &str, value: &Value) -> Result<String, ConnectionFault> {
        match value {
            Value::String(text) => Ok(text.clone()),
            Value::Number(number) => Ok(number.to_string()),
            _ => Err(self.fault(key, "must be text")),
        }
    }

    /// Returns the text of a variable, if it has one.
    fn text_of(&self, key: &'static str) -> Option<String> {
        self.last_set(&[key]).and_then(|(key, value)| self.text(key, value).ok())
    }

    fn local(&self) -> Result<bool, ConnectionFault> {
        let Some((key, value)) = self.last_set(&["ansible_connection"]) else { return Ok(false) };
        let name = self.text(key, value)?;
        is_local(&name).ok_or_else(|| {
            let message = format!("connection `{}` is not supported", names::visible(&name));
            ConnectionFault { help: Some("supported: `ssh`, `local`".into()), ..self.fault(key, message) }
        })
    }

    /// Returns the variable that turns the checks of host keys on or off, with its value.
    fn host_key_checks(&self) -> Result<Option<(&'static str, bool)>, ConnectionFault> {
        let keys = ["ansible_host_key_checking", "ansible_ssh_host_key_checking"];
        let Some((key, value)) = self.last_set(&keys) else { return Ok(None) };
        Ok(Some((key, self.truth(key, value)?)))
    }

    fn address(&self, local: bool) -> Result<String, ConnectionFault> {
        let (key, address) = match self.last_set(&["ansible_host", "ansible_ssh_host"]) {
            Some((key, Value::String(address))) => (key, address.as_str()),
            Some((key, _)) => return Err(self.fault(key, "must be text, in quotes if it looks like a number")),
            None => ("inventory_hostname", self.host),
        };
        match names::address_fault(address) {
            Some(fault) if !local => Err(self.fault(key, fault)),
            _ => Ok(address.to_owned()),
        }
    }

    fn port(&self) -> Result<Option<u16>, ConnectionFault> {
        let Some((key, value)) = self.last_set(&["ansible_port", "ansible_ssh_port"]) else { return Ok(None) };
        let text = self.text(key, value)?;
        let port = address::port_from(&text);
        port.map(Some).ok_or_else(|| {
            let message = format!("`{}` is not a port", names::visible(&text));
            ConnectionFault {
                help: Some("a port is a decimal number from 1 to 65535".into()),
                ..self.fault(key, message)
            }
        })
    }

    fn user(&self, keys: &[&'static str]) -> Result<Option<String>, ConnectionFault> {
        let Some((key, value)) = self.last_set(keys) else { return Ok(None) };
        let user = self.text(key, value)?;
        match names::user_fault(&user) {
            Some(fault) => Err(self.fault(key, fault)),
            None => Ok(Some(user)),
        }
    }

    fn identity(&self) -> Result<Option<PathBuf>, ConnectionFault> {
        let keys = ["ansible_private_key_file", "ansible_ssh_private_key_file"];
        let Some((key, value)) = self.last_set(&keys) else { return Ok(None) };
        let path = self.text(key, value)?;
        if path.is_empty() || path.contains('\0') {
            return Err(self.fault(key, "not a file path"));
        }
        Ok(Some(at_home(&path)))
    }

    fn secret(&self, keys: &[&'static str]) -> Result<Option<SecretString>, ConnectionFault> {
        let Some((key, value)) = self.last_set(keys) else { return Ok(None) };
        Ok(Some(self.text(key, value)?.into()))
    }

    /// Reads the variables with SSH options; the first one that sets an option counts, because its options come first for ssh(1).
    fn arguments(&self) -> Result<SshArguments, ConnectionFault> {
        let mut said = SshArguments::default();
        for key in SSH_ARGUMENTS {
            let Some((key, value)) = self.last_set(&[key]) else { continue };
            let found = jump::from_args(&self.text(key, value)?).map_err(|message| self.fault(key, message))?;
            if let Some(fault) = found.user.as_deref().and_then(names::user_fault) {
                return Err(self.fault(key, fault));
            }
            said = SshArguments {
                jumps: if said.has_route { said.jumps } else { found.jumps },
                has_route: said.has_route || found.has_route,
                user: said.user.or(found.user),
                port: said.port.or(found.port),
                identity: said.identity.or(found.identity),
                timeout: said.timeout.or(found.timeout),
                unchecked: said.unchecked.into_iter().chain(found.unchecked).collect(),
            };
        }
        Ok(said)
    }

    fn fallbacks(&self) -> Result<Vec<Vec<Jump>>, ConnectionFault> {
        if let Some(odd) = self.vars.keys().find(|key| key.starts_with(FALLBACK) && *key != FALLBACK_JUMPS) {
            let help = Some(format!("did you mean `{FALLBACK_JUMPS}`?"));
            return Err(ConnectionFault { help, ..self.fault(odd, "there is no such variable") });
        }
        let Some((key, value)) = self.last_set(&[FALLBACK_JUMPS]) else { return Ok(Vec::new()) };
        let Value::Array(items) = value else {
            let help =
                "`[bastion2, \"ops@bastion3:2222\"]`; an item with a comma is one route through two hosts".to_owned();
            let fault = self.fault(key, "must be a list of jump hosts, each written as for `ssh -J`");
            return Err(ConnectionFault { help: Some(help), ..fault });
        };
        let mut routes: Vec<Vec<Jump>> = Vec::new();
        for (number, item) in items.iter().enumerate() {
            let wrong = |message: String| ConnectionFault { item: Some(number), ..self.fault(key, message) };
            let text =
                item.as_str().ok_or_else(|| wrong("each item must be text, written as for `ssh -J`".to_owned()))?;
            let route = jump::from_route(text).map_err(wrong)?;
            if routes.contains(&route) {
                return Err(wrong(format!("`{}` is listed twice", names::visible(text))));
            }
            if number == MOST_ROUTES {
                return Err(wrong(format!("more than {MOST_ROUTES} fallback routes")));
            }
            routes.push(route);
        }
        Ok(routes)
    }

    fn timeout(&self) -> Result<Option<Duration>, ConnectionFault> {
        let Some((key, value)) = self.last_set(&["ansible_timeout", "ansible_ssh_timeout"]) else { return Ok(None) };
        let message = format!("a timeout must be a whole number of seconds from 1 to {LONGEST_TIMEOUT_S}");
        seconds(&self.text(key, value)?).map(Some).ok_or_else(|| self.fault(key, message))
    }

    fn escalation(&self) -> Result<Escalation, ConnectionFault> {
        let enabled = match self.last_set(&["ansible_become"]) {
            Some((key, value)) => Some(self.truth(key, value)?),
            None => None,
        };
        let su = SuVars {
            user: self.become_user(&["ansible_become_user", "ansible_su_user"])?,
            password: self.secret(&["ansible_become_password", "ansible_become_pass", "ansible_su_pass"])?,
            exe: self.last_text(&["ansible_become_exe", "ansible_su_exe"])?,
            flags: self.last_text(&["ansible_become_flags", "ansible_su_flags"])?,
            prompts: self.list("ansible_su_prompt_l10n")?,
        };
        Ok(Escalation {
            enabled,
            user: self.become_user(&["ansible_become_user", "ansible_sudo_user"])?,
            password: self.secret(&["ansible_become_password", "ansible_become_pass", "ansible_sudo_pass"])?,
            method: self.last_text(&["ansible_become_method"])?,
            exe: self.last_text(&["ansible_become_exe", "ansible_sudo_exe"])?,
            flags: self.last_text(&["ansible_become_flags", "ansible_sudo_flags"])?,
            folder: self.last_text(&["ansible_sudo_chdir"])?.filter(|folder| !folder.is_empty()),
            su,
        })
    }

    /// Reads the user to become; an empty name means root.
    fn become_user(&self, keys: &[&'static str]) -> Result<Option<String>, ConnectionFault> {
        match self.last_text(keys)?.as_deref() {
            Some("") => Ok(Some("root".to_owned())),
            _ => self.user(keys),
        }
    }

    fn last_text(&self, keys: &[&'static str]) -> Result<Option<String>, ConnectionFault> {
        self.last_set(keys).map(|(key, value)| self.text(key, value)).transpose()
    }

    /// Reads a list of texts, or a text with commas.
    fn list(&self, key: &'static str) -> Result<Vec<String>, ConnectionFault> {
        let mut items: Vec<String> = match self.last_set(&[key]) {
            None => Vec::new(),
            Some((_, Value::Array(items))) => {
                items.iter().map(|item| self.text(key, item)).collect::<Result<_, _>>()?
            }
            Some((_, value)) => self.text(key, value)?.split(',').map(|item| item.trim().to_owned()).collect(),
        };
        items.retain(|item| !item.is_empty());
        Ok(items)
    }

    /// Reads a bool, or one of the words that Ansible accepts for it (ansible-core 2.21, `convert_bool.py`).
    fn truth(&self, key: &str, value: &Value) -> Result<bool, ConnectionFault> {
        let word = match value {
            Value::Bool(truth) => return Ok(*truth),
            other => self.text(key, other)?,
        };
        let wrong = || self.fault(key, format!("`{}` is neither true nor false", names::visible(&word)));
        super::truth(&word).ok_or_else(wrong)
    }
}

#[cfg(test)]
mod tests;
