//! The values of Ansible's settings that are kept beside the arguments of a command.

use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::engine::{BecomeSettings, FactCache, Gathering};
use crate::inventory::{truth, written_path};
use crate::transport::SshArgumentText;

/// Defaults for all plays that set nothing else.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Defaults {
    /// `any_errors_fatal`
    pub(super) any_errors_fatal: bool,
    /// `force_handlers`
    pub(super) force_handlers: bool,
    /// `remote_port`
    pub(super) remote_port: Option<u16>,
    /// `ssh_args`, `ssh_common_args` and `ssh_extra_args`
    pub(super) ssh_arguments: [Option<SshArgumentText>; 3],
    /// `ansible_managed`
    pub(super) managed: Option<String>,
    /// `gathering`
    pub(super) gathering: Option<Gathering>,
    /// `no_log`
    pub(super) no_log: bool,
    /// `strategy`
    pub(super) strategy: Option<String>,
    /// `roles_path`
    pub(super) roles: Vec<PathBuf>,
    /// `collections_path`
    pub(super) collections: Vec<PathBuf>,
    /// `run` in the section `tags`
    pub(super) tags: Vec<String>,
    /// `skip` in the section `tags`
    pub(super) skip_tags: Vec<String>,
    /// `always` in the section `diff`
    pub(super) diff: bool,
    /// The opposite of `display_ok_hosts`
    pub(super) hides_ok: bool,
    /// The opposite of `display_skipped_hosts`
    pub(super) hides_skipped: bool,
    /// `retry_files_enabled`
    pub(super) retry_files: bool,
    /// `retry_files_save_path`
    pub(super) retry_folder: Option<PathBuf>,
    /// `hash_behaviour = merge`
    pub(super) merges_hashes: bool,
    /// `fact_caching` and the settings that go with it
    pub(super) cache: CacheSettings,
    /// `become_method`, `become_exe` and `become_flags`
    pub(super) r#become: BecomeSettings,
    /// The opposite of `host_key_checking`
    pub(super) accepts_new_keys: bool,
    /// The opposite of `error_on_missing_handler`
    pub(super) allows_missing_handlers: bool,
}

/// The settings for the cache of facts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct CacheSettings {
    /// Whether `fact_caching` is `jsonfile`.
    pub(super) in_files: bool,
    pub(super) folder: Option<PathBuf>,
    pub(super) prefix: String,
    pub(super) seconds: Option<u64>,
}

impl CacheSettings {
    /// Returns the cache, if facts are kept in files.
    pub(super) fn cache(&self) -> Option<FactCache> {
        const DAY: u64 = 86_400;
        let timeout = Some(Duration::from_secs(self.seconds.unwrap_or(DAY))).filter(|timeout| !timeout.is_zero());
        let folder = self.folder.clone().filter(|_| self.in_files)?;
        Some(FactCache { folder, prefix: self.prefix.clone(), timeout })
    }
}

/// The settings for vaults, from ansible.cfg and the environment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct VaultSettings {
    pub(super) password_file: Option<PathBuf>,
    pub(super) identities: Vec<String>,
    /// The ID of the password that encrypts.
    pub(super) encrypt_identity: Option<String>,
    pub(super) matching_ids: bool,
    pub(super) ask: bool,
}

impl VaultSettings {
    /// Takes a setting of ansible.cfg, whose paths start from `folder`; returns whether it is one for vaults.
    pub(super) fn take(&mut self, name: &str, value: &str, folder: &Path) -> Result<bool, String> {
        let flag = || truth(value).ok_or_else(|| format!("`{name} = {value}`: expected true or false"));
        match name {
            "vault_password_file" => self.password_file = Some(written_path(folder, value)),
            "vault_identity_list" => {
                let items = value.split(',').map(str::trim).filter(|item| !item.is_empty());
                self.identities = items.map(str::to_owned).collect();
            }
            "vault_encrypt_identity" => self.encrypt_identity = Some(value.to_owned()),
            "vault_id_match" => self.matching_ids = flag()?,
            "ask_vault_pass" => self.ask = flag()?,
            _ => return Ok(false),
        }
        Ok(true)
    }
}
