//! The settings that decide which hosts and variables an inventory has.

use std::path::Path;

use regex::Regex;

use super::found::Setting;
use super::values;
use crate::cli::defaults::InventorySettings;
use crate::inventory::{GroupNames, Level, Mismatch};

/// The inventory that Ansible reads if nothing names another.
const USUAL: &str = "/etc/ansible/hosts";

/// The folders in which Ansible looks for vars plugins if no setting names others.
const USUAL_VARS_PLUGINS: &str = "~/.ansible/plugins/vars:/usr/share/ansible/plugins/vars";

const GROUP_NAMES: [(&str, GroupNames); 4] = [
    ("never", GroupNames::Warn),
    ("ignore", GroupNames::Keep),
    ("always", GroupNames::Replace),
    ("silently", GroupNames::ReplaceSilently),
];

const MISMATCHES: [(&str, Mismatch); 3] =
    [("warning", Mismatch::Warn), ("error", Mismatch::Fail), ("ignore", Mismatch::Ignore)];

/// Takes a setting; returns whether it is one for inventories, and is obeyed.
pub(super) fn take(setting: &Setting, found: &mut InventorySettings) -> Result<bool, String> {
    let rules = &mut found.rules;
    match setting.name.as_str() {
        "inventory" => found.sources = sources(setting),
        "playbook_dir" => found.playbook_dir = Some(setting.path()),
        "inventory_export" => found.export = setting.is_on(),
        "inventory_unparsed_warning" | "localhost_warning" => found.hides_emptiness |= !setting.is_on(),
        "inventory_unparsed_failed" => rules.needs_one_source = setting.is_on(),
        "inventory_any_unparsed_is_failed" => rules.needs_all_sources = setting.is_on(),
        "inventory_ignore_extensions" => rules.ignored_endings = setting.list(),
        "inventory_ignore_patterns" => rules.ignored_patterns = patterns(setting)?,
        "inventory_enabled" => rules.plugins = setting.list(),
        "inventory_plugin_exts" => rules.yaml_endings = setting.list(),
        "inventory_plugin_script_stderr" => rules.shows_script_errors = setting.is_on(),
        "yaml_valid_extensions" => rules.vars_endings = endings(setting),
        "force_valid_group_names" => rules.group_names = setting.choice(&GROUP_NAMES)?,
        "host_pattern_mismatch" => rules.mismatch = setting.choice(&MISMATCHES)?,
        "hash_behaviour" => rules.merges_hashes = setting.choice(&[("replace", false), ("merge", true)])?,
        "precedence" => {
            let names = setting.list();
            rules.precedence = names.iter().filter_map(|name| level(name)).collect();
            return Ok(rules.precedence.len() == names.len());
        }
        "vars_plugins" => rules.vars_plugin_folders = values::folders(setting.folder(), &setting.value),
        "vars_plugins_enabled" => {
            let (usual, others): (Vec<String>, _) = setting.list().into_iter().partition(|name| is_usual_plugin(name));
            rules.reads_vars_files = !usual.is_empty();
            rules.vars_plugins = others;
        }
        _ => return Ok(false),
    }
    Ok(true)
}

/// Completes the settings after all were taken.
pub(super) fn complete(found: &mut InventorySettings, is_strict: bool) {
    if found.sources.is_empty() && Path::new(USUAL).exists() {
        found.sources.push(USUAL.to_owned());
    }
    if found.rules.vars_plugin_folders.is_empty() {
        found.rules.vars_plugin_folders = values::folders(Path::new(""), USUAL_VARS_PLUGINS);
    }
    found.rules.is_lenient = !is_strict;
}

/// Whether a vars plugin is the one that reads `group_vars` and `host_vars`.
fn is_usual_plugin(name: &str) -> bool {
    name.trim_start_matches("ansible.builtin.").trim_start_matches("ansible.legacy.") == "host_group_vars"
}

fn sources(setting: &Setting) -> Vec<String> {
    let paths = setting.list().into_iter().map(|name| values::path(setting.folder(), &name));
    let paths: Vec<_> = paths.collect();
    // `h1,h2,` is a list of hosts.
    if setting.value.ends_with(',') && !paths.iter().any(|path| path.exists()) {
        return vec![setting.value.clone()];
    }
    paths.iter().map(|path| path.to_string_lossy().into_owned()).collect()
}

/// A pattern that cannot be used is an error: the files that it keeps out would become hosts.
fn patterns(setting: &Setting) -> Result<Vec<Regex>, String> {
    let wrong = |pattern: &str| setting.fault(&format!("`{pattern}` is not a regular expression that quorate can use"));
    setting.list().iter().map(|pattern| Regex::new(pattern).map_err(|_| wrong(pattern))).collect()
}

/// Returns the endings of files, each with its dot.
fn endings(setting: &Setting) -> Vec<String> {
    setting.list().into_iter().map(|ending| if ending.contains('.') { ending } else { format!(".{ending}") }).collect()
}

fn level(name: &str) -> Option<Level> {
    Level::NAMED.iter().find(|(known, _)| *known == name).map(|(_, level)| *level)
}
