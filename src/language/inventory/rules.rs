//! Ansible's settings that decide how an inventory is read.

use std::path::{Path, PathBuf};

use regex::Regex;

/// Endings of files that are skipped in a folder (ansible-core 2.22: `INVENTORY_IGNORE_EXTS`).
const IGNORED_ENDINGS: [&str; 12] =
    [".pyc", ".pyo", ".swp", ".bak", "~", ".rpm", ".md", ".txt", ".rst", ".orig", ".cfg", ".retry"];

/// Endings of YAML files.
const YAML_ENDINGS: [&str; 6] = [".yml", ".yaml", ".json", ".YML", ".YAML", ".JSON"];

/// The inventory plugins that are enabled unless a setting names others.
const PLUGINS: [&str; 6] = ["host_list", "script", "auto", "yaml", "ini", "toml"];

/// The plugin that reads host lists with ranges.
pub(super) const RANGES: &str = "advanced_host_list";

/// How to read an inventory. The default is Ansible's, except that likely mistakes are errors.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Rules {
    /// `inventory_ignore_extensions`: files and folders with these endings are skipped in a folder.
    pub ignored_endings: Vec<String>,
    /// `inventory_ignore_patterns`: so are those whose name contains a match.
    pub ignored_patterns: Vec<Regex>,
    /// `enable_plugins`.
    pub plugins: Vec<String>,
    /// The endings of inventory files in YAML, each with its dot.
    pub yaml_endings: Vec<String>,
    /// `yaml_valid_extensions`: the endings of files in `group_vars` and `host_vars`.
    pub vars_endings: Vec<String>,
    /// Whether `group_vars` and `host_vars` are read.
    pub reads_vars_files: bool,
    /// `vars_plugins`: the folders with vars plugins, besides those of playbooks and roles.
    pub vars_plugin_folders: Vec<PathBuf>,
    /// `vars_plugins_enabled`, without `host_group_vars`.
    pub vars_plugins: Vec<String>,
    /// `force_valid_group_names`.
    pub group_names: GroupNames,
    /// `host_pattern_mismatch`.
    pub mismatch: Mismatch,
    /// `precedence`: the levels of group variables, lowest first.
    pub precedence: Vec<Level>,
    /// `hash_behaviour = merge`.
    pub merges_hashes: bool,
    /// `unparsed_is_failed`: whether one source at least must be read.
    pub needs_one_source: bool,
    /// `any_unparsed_is_failed`: whether an empty folder is an error, and no source may be skipped.
    pub needs_all_sources: bool,
    /// Whether a source that is missing or has a fault is skipped, from that fault on. [`Inventory::unread`](super::Inventory::unread) lists them.
    pub skips_missing: bool,
    /// Whether likely mistakes that Ansible accepts are only warnings: a misspelt connection variable, an invalid port, a file that every user can change, an
    /// unknown name in a limit.
    pub is_lenient: bool,
    /// `always_show_stderr`: whether the standard error of a script that succeeds is shown.
    pub shows_script_errors: bool,
    /// Options of `ansible-inventory`, which runs inventory plugins.
    pub plugin_options: Vec<String>,
}

impl Default for Rules {
    fn default() -> Self {
        Self {
            ignored_endings: IGNORED_ENDINGS.map(str::to_owned).into(),
            ignored_patterns: Vec::new(),
            plugins: PLUGINS.map(str::to_owned).into(),
            yaml_endings: YAML_ENDINGS.map(str::to_owned).into(),
            vars_endings: YAML_ENDINGS.map(str::to_owned).into(),
            reads_vars_files: true,
            vars_plugin_folders: Vec::new(),
            vars_plugins: Vec::new(),
            group_names: GroupNames::Warn,
            mismatch: Mismatch::Warn,
            precedence: Level::NAMED.map(|(_, level)| level).into(),
            merges_hashes: false,
            needs_one_source: false,
            needs_all_sources: false,
            skips_missing: false,
            is_lenient: false,
            shows_script_errors: true,
            plugin_options: Vec::new(),
        }
    }
}

impl Rules {
    /// Whether a file or folder of that name is skipped in a folder of inventories.
    pub(super) fn ignores(&self, name: &str) -> bool {
        name.starts_with('.')
            || matches!(name, "group_vars" | "host_vars" | "vars_plugins")
            || self.ignored_endings.iter().any(|ending| name.ends_with(ending))
            || self.ignored_patterns.iter().any(|pattern| pattern.is_match(name))
    }

    /// Whether one of Ansible's own plugins is enabled.
    pub(super) fn enables(&self, plugin: &str) -> bool {
        self.short_plugins().any(|name| name == plugin)
    }

    /// Returns the plugin that reads host lists, if one is enabled.
    pub(super) fn host_list_plugin(&self) -> Option<&str> {
        self.short_plugins().find(|name| matches!(*name, "host_list" | RANGES))
    }

    /// Whether a plugin is enabled that only Ansible has.
    pub(super) fn has_foreign_plugin(&self) -> bool {
        self.short_plugins().any(|name| name != RANGES && !PLUGINS.contains(&name))
    }

    fn short_plugins(&self) -> impl Iterator<Item = &str> {
        self.plugins
            .iter()
            .map(|name| name.trim_start_matches("ansible.builtin.").trim_start_matches("ansible.legacy."))
    }
}

/// Whether the name of a file has one of these endings.
pub(super) fn has_ending(path: &Path, endings: &[String]) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    endings.iter().any(|ending| name.ends_with(ending))
}

/// What happens to the name of a group that is not a variable name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupNames {
    /// It stays, with a warning.
    Warn,
    /// It stays.
    Keep,
    /// Underscores replace the invalid characters, with a warning.
    Replace,
    /// Underscores replace the invalid characters.
    ReplaceSilently,
}

/// What happens if a part of a host pattern matches nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mismatch {
    /// A warning is shown.
    Warn,
    /// The play is not started, and the run ends.
    Fail,
    /// Nothing.
    Ignore,
}

/// A level in the precedence of group variables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// The variables of `all` in the inventory.
    AllInInventory,
    /// The variables of other groups in the inventory.
    GroupsInInventory,
    /// `group_vars/all` beside the inventory.
    AllBesideInventory,
    /// `group_vars/all` beside the playbook.
    AllBesidePlaybook,
    /// The other `group_vars` beside the inventory.
    GroupsBesideInventory,
    /// The other `group_vars` beside the playbook.
    GroupsBesidePlaybook,
}

impl Level {
    /// Each level with its name in the setting `precedence`, in the default order.
    pub const NAMED: [(&str, Self); 6] = [
        ("all_inventory", Self::AllInInventory),
        ("groups_inventory", Self::GroupsInInventory),
        ("all_plugins_inventory", Self::AllBesideInventory),
        ("all_plugins_play", Self::AllBesidePlaybook),
        ("groups_plugins_inventory", Self::GroupsBesideInventory),
        ("groups_plugins_play", Self::GroupsBesidePlaybook),
    ];
}
