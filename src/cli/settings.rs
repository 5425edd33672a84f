//! Ansible's settings, from `ansible.cfg` and the variables `ANSIBLE_…`: they also apply here, below the command line. A setting that changes what is
//! done on hosts and that quorate does not support ends the run before any host is contacted.

mod found;
mod known;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};

use self::found::Setting;
use self::known::{BY_ANSIBLE, NOT_OBEYED, ONLY_AS, WITHOUT_EFFECT};
use super::arguments::{Connection, forks};
use super::defaults::VaultSettings;
use super::exit::Exit;
use super::{console, vault_passwords};
use crate::engine::Gathering;
use crate::inventory::connection::{SSH_ARGUMENTS, ssh_arguments};
use crate::inventory::{truth, written_path};
use crate::report::escaped_line;
use crate::transport::SshArgumentText;

/// Applies the settings to everything that the command line leaves open, and reads the vault passwords.
///
/// # Errors
/// When the file cannot be read, or has a setting that quorate would not follow; when no vault password can be read that the command line names.
pub(super) fn apply(connection: &mut Connection) -> Result<(), Exit> {
    let ignored = apply_all(&found::all()?, connection)?;
    for (place, names) in ignored {
        console::say(&format!("[WARNING]: {}", escaped_line(&format!("{place}: ignored: {}", names.join(", ")))));
    }
    vault_passwords::open(&mut connection.vault)
}

/// Names of settings that are not obeyed, by the place where they are set.
type Ignored = Vec<(String, Vec<String>)>;

fn apply_all(settings: &[Setting], connection: &mut Connection) -> Result<Ignored, Exit> {
    let mut ignored = Ignored::new();
    for setting in settings {
        let names = setting.apply(connection).map_err(|why| setting.wrong(&why))?;
        if names.is_empty() {
            continue;
        }
        let place = setting.file.as_ref().map_or_else(|| "environment".to_owned(), |path| path.display().to_string());
        match ignored.iter_mut().find(|(known, _)| *known == place) {
            Some((_, known)) => known.extend(names),
            None => ignored.push((place, names)),
        }
    }
    ignored.iter_mut().for_each(|(_, names)| names.sort());
    Ok(ignored)
}

/// The settings for a command that contacts no hosts.
#[derive(Default)]
pub(super) struct Offline {
    /// The inventories that are set.
    pub(super) inventories: Vec<String>,
    /// The settings for vault passwords.
    pub(super) vault: VaultSettings,
}

/// Returns the settings for a command that contacts no hosts.
///
/// # Errors
/// When the file cannot be read.
pub(super) fn offline() -> Result<Offline, Exit> {
    let mut found = Offline::default();
    for setting in found::all()? {
        if setting.name == "inventory" {
            found.inventories = setting.inventories();
        }
        let taken = found.vault.take(&setting.name, &setting.value, setting.folder());
        taken.map_err(|why| setting.wrong(&why))?;
    }
    Ok(found)
}

/// Returns the items of a list with commas.
fn list(value: &str) -> Vec<String> {
    value.split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
}

impl Setting {
    /// Applies the setting; returns the names of what is not obeyed.
    fn apply(&self, connection: &mut Connection) -> Result<Vec<String>, String> {
        let text = || self.value.clone();
        let path = || written_path(self.folder(), &self.value);
        let defaults = &mut connection.defaults;
        match self.name.as_str() {
            "inventory" if connection.inventory.is_empty() => connection.inventory = self.inventories(),
            "remote_user" => drop(connection.user.get_or_insert_with(text)),
            "private_key_file" => drop(connection.private_key.get_or_insert_with(path)),
            "remote_port" => drop(defaults.remote_port.get_or_insert(self.number()?)),
            "timeout" => drop(connection.ssh_timeout.get_or_insert(self.number()?)),
            "forks" => {
                let number = forks(&self.value).map_err(|why: String| self.expected(&why))?;
                connection.forks.get_or_insert(number);
            }
            "any_errors_fatal" => defaults.any_errors_fatal = self.truth()?,
            "force_handlers" => defaults.force_handlers = self.truth()?,
            "gathering" => defaults.gathering = Some(self.gathering()?),
            "no_log" => defaults.no_log = self.truth()?,
            // A template would be read as one of ours, and Ansible's own signs mean times and files.
            "ansible_managed" if !self.value.contains(['{', '%']) => {
                defaults.managed = Some(self.value.clone());
            }
            "strategy" => defaults.strategy = Some(text()),
            "roles_path" => defaults.roles = self.folders(),
            "collections_path" | "collections_paths" => defaults.collections = self.folders(),
            "tags_run" => defaults.tags = list(&self.value),
            "tags_skip" => defaults.skip_tags = list(&self.value),
            "diff_always" => defaults.diff = self.truth()?,
            "display_ok_hosts" => defaults.hides_ok = !self.truth()?,
            "display_skipped_hosts" => defaults.hides_skipped = !self.truth()?,
            "retry_files_enabled" => defaults.retry_files = self.truth()?,
            "retry_files_save_path" => defaults.retry_folder = Some(path()),
            "ask_pass" if connection.connection_password_file.is_none() => connection.ask_pass |= self.truth()?,
            "connection_password_file" if !connection.ask_pass => {
                connection.connection_password_file.get_or_insert_with(path);
            }
            "become" => connection.r#become |= self.truth()?,
            "become_user" => drop(connection.become_user.get_or_insert_with(text)),
            "become_ask_pass" if connection.become_password_file.is_none() => {
                connection.ask_become_pass |= self.truth()?
            }
            "become_password_file" if !connection.ask_become_pass => {
                connection.become_password_file.get_or_insert_with(path);
            }
            "hash_behaviour" if self.value == "merge" => defaults.merges_hashes = true,
            "fact_caching" if self.value.ends_with("jsonfile") => defaults.cache.in_files = true,
            "fact_caching_connection" => defaults.cache.folder = Some(path()),
            "fact_caching_prefix" => defaults.cache.prefix = text(),
            "fact_caching_timeout" => defaults.cache.seconds = Some(self.number()?),
            "host_key_checking" => defaults.accepts_new_keys = !self.truth()?,
            "error_on_missing_handler" => defaults.allows_missing_handlers = !self.truth()?,
            "become_method" => defaults.r#become.method = Some(text()),
            "become_exe" => {
                defaults.r#become.sudo.exe = Some(text());
                defaults.r#become.su.exe = Some(text());
            }
            "become_flags" => {
                defaults.r#become.sudo.flags = Some(text());
                defaults.r#become.su.flags = Some(text());
            }
            "inventory" | "become_ask_pass" | "become_password_file" | "ask_pass" | "connection_password_file" => {}
            name if name.starts_with("ssh_") && name.ends_with("args") => return self.ssh_arguments(connection),
            name => {
                let obeyed = connection.vault.settings.take(name, &self.value, self.folder())? || self.judged()?;
                // Variables with other names are the operator's own.
                let is_theirs = self.file.is_none() && !NOT_OBEYED.contains(&name);
                return Ok(if obeyed || is_theirs { Vec::new() } else { vec![self.written.clone()] });
            }
        }
        Ok(Vec::new())
    }

    fn judged(&self) -> Result<bool, String> {
        let lower = self.value.to_ascii_lowercase();
        match ONLY_AS.iter().find(|(known, _)| *known == self.name) {
            Some((_, values)) if !values.contains(&self.value.as_str()) && !values.contains(&lower.as_str()) => {
                Err(format!(
                    "`{} = {}` changes what is done on hosts and is not supported; only `{}` is",
                    self.name,
                    self.value,
                    values.first().copied().unwrap_or_default()
                ))
            }
            Some(_) => Ok(true),
            None => Ok(BY_ANSIBLE.contains(&self.name.as_str())
                || WITHOUT_EFFECT.iter().any(|begin| self.name.starts_with(begin))),
        }
    }

    /// Applies options of ssh(1), parsed like those of the inventory; returns those that ask to trust any host key.
    fn ssh_arguments(&self, connection: &mut Connection) -> Result<Vec<String>, String> {
        let wrong = |why: String| format!("{}: {why}", self.name);
        let mut words = shlex::split(&self.value).ok_or_else(|| wrong("a quote is not closed".to_owned()))?;
        // The one option that names a file with settings instead of a setting.
        let mut rest = self.value.clone();
        if let Some(at) = words.iter().position(|word| word == "-F").filter(|at| at + 1 < words.len()) {
            let file: Vec<String> = words.drain(at..at + 2).collect();
            let file = file.last().map(|file| written_path(Path::new(""), file));
            connection.ssh_config = connection.ssh_config.take().or(file);
            rest = shlex::try_join(words.iter().map(String::as_str)).unwrap_or_default();
        }
        let said = ssh_arguments(&rest).map_err(wrong)?;
        connection.user = connection.user.take().or(said.user);
        let defaults = &mut connection.defaults;
        defaults.remote_port = defaults.remote_port.or_else(|| said.port?.parse().ok());
        connection.ssh_timeout =
            connection.ssh_timeout.or_else(|| said.timeout?.parse().ok().filter(|seconds| *seconds > 0));
        let mut settings = SSH_ARGUMENTS.iter().zip(&mut defaults.ssh_arguments);
        if let Some((_, setting)) = settings.find(|(variable, _)| variable.strip_prefix("ansible_") == Some(&self.name))
        {
            *setting = Some(SshArgumentText { origin: self.written.clone(), text: rest });
        }
        Ok(Vec::new())
    }

    fn inventories(&self) -> Vec<String> {
        // `h1,h2,` is a list of hosts.
        if self.value.ends_with(',') {
            return vec![self.value.clone()];
        }
        let path = |name: &str| written_path(self.folder(), name.trim()).to_string_lossy().into_owned();
        self.value.split(',').map(path).collect()
    }

    /// Returns the folders of a list with colons.
    fn folders(&self) -> Vec<PathBuf> {
        let paths = self.value.split(':').map(str::trim).filter(|path| !path.is_empty());
        paths.map(|path| written_path(self.folder(), path)).collect()
    }

    fn expected(&self, what: &str) -> String {
        format!("`{} = {}`: {what}", self.written, self.value)
    }

    fn number<T: std::str::FromStr>(&self) -> Result<T, String> {
        self.value.parse().map_err(|_| self.expected("expected a number"))
    }

    fn gathering(&self) -> Result<Gathering, String> {
        match self.value.to_ascii_lowercase().as_str() {
            "implicit" => Ok(Gathering::Implicit),
            "explicit" => Ok(Gathering::Explicit),
            "smart" => Ok(Gathering::Smart),
            _ => Err(self.expected("expected implicit, explicit or smart")),
        }
    }

    /// Parses a boolean as Ansible does.
    fn truth(&self) -> Result<bool, String> {
        truth(&self.value).ok_or_else(|| self.expected("expected true or false"))
    }
}
