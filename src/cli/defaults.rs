//! The values of Ansible's settings that are kept beside the arguments of a command.

use std::path::PathBuf;
use std::time::Duration;

use crate::engine::{BecomeSettings, FactCache, Gathering, VarsRoot};
use crate::inventory::Rules;
use crate::transport::SshArgumentText;

/// Defaults for all plays that set nothing else.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Defaults {
    /// Whether the command has `--strict`, which also applies to settings and inventories.
    pub(super) is_strict: bool,
    /// Whether the command is a scheduled job.
    pub(super) is_job: bool,
    /// `any_errors_fatal`
    pub(super) any_errors_fatal: bool,
    /// `force_handlers`
    pub(super) force_handlers: bool,
    /// `remote_port`
    pub(super) remote_port: Option<u16>,
    /// `ssh_args`, `ssh_common_args` and `ssh_extra_args`
    pub(super) ssh_arguments: [Option<SshArgumentText>; 3],
    /// `jinja2_extensions`
    pub(super) extensions: Option<String>,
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
    /// `fact_caching` and the settings that go with it
    pub(super) cache: CacheSettings,
    /// `become_method`, and the settings of sudo and su
    pub(super) r#become: BecomeSettings,
    /// The opposite of `host_key_checking`
    pub(super) accepts_new_keys: bool,
    /// The opposite of `error_on_missing_handler`
    pub(super) allows_missing_handlers: bool,
    /// `transport`, unless it is SSH
    pub(super) connection: Option<String>,
    /// `task_timeout`; 0 means none
    pub(super) task_timeout: u32,
    /// `home`, below which roles and collections are installed
    pub(super) home: Option<PathBuf>,
    /// `private_role_vars`
    pub(super) private_role_vars: Option<bool>,
    /// The opposite of `invalid_task_attribute_failed`
    pub(super) ignores_unknown_keywords: bool,
    /// `playbook_vars_root`
    pub(super) vars_root: VarsRoot,
    /// The opposite of `inject_facts_as_vars`
    pub(super) hides_facts: bool,
    /// Settings that Ansible also takes as variables: the name of the variable, and its value
    pub(super) variables: Vec<(&'static str, String)>,
    /// `pipelining`, which only changes the variable of that name
    pub(super) pipelining: bool,
    /// `module_name`, for `exec`
    pub(super) module: Option<String>,
    /// `module_args`, for `exec`
    pub(super) module_arguments: Option<String>,
    /// `poll_interval`, for `exec`
    pub(super) poll: Option<u32>,
    /// `verbosity`, to which each `-v` adds
    pub(super) verbosity: u8,
    /// `force_color` or `nocolor`
    pub(super) colour: Option<bool>,
}

/// The settings for inventories.
#[derive(Clone, Debug, Default)]
pub(super) struct InventorySettings {
    /// `inventory`
    pub(super) sources: Vec<String>,
    /// Whether `-i` names the sources instead.
    pub(super) are_named: bool,
    /// Whether the warning about an empty inventory is switched off.
    pub(super) hides_emptiness: bool,
    /// `playbook_dir`, for commands without a playbook
    pub(super) playbook_dir: Option<PathBuf>,
    /// `export` in the section `inventory`
    pub(super) export: bool,
    pub(super) rules: Rules,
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
    /// The ID of passwords that are given without one.
    pub(super) default_identity: Option<String>,
    /// The salt for encrypting, in place of a random one.
    pub(super) salt: Option<String>,
    pub(super) editor: Option<String>,
    pub(super) pager: Option<String>,
}
