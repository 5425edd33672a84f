//! Reads the inventory of a command, and decides whether the command can do without the parts that are missing.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use super::arguments::Connection;
use super::console::{self, refuse};
use super::exit::Exit;
use super::{diagnostic, playbooks};
use crate::ansible::Ansible;
use crate::events::Fault;
use crate::inventory::{Inventory, InventoryError, Rules, Sources, Warning, is_encrypted, is_host_list, written_path};
use crate::playbook::Playbook;
use crate::report::escaped_line;

const HOW_TO_NAME: &str = "use `-i INVENTORY`, or set `inventory = …` under `[defaults]` in ansible.cfg";

/// An inventory, and what may not be intended in it.
type Loaded = (Inventory, Vec<Warning>);

/// The inventory of playbooks that are only checked: those in the same folder share it.
#[derive(Default)]
pub(super) struct Inventories(Mutex<Option<(PathBuf, Arc<Loaded>)>>);

impl Inventories {
    /// Returns the inventory for a playbook in that folder, and prints its warnings.
    pub(super) fn of(&self, connection: &Connection, playbook: &Playbook, folder: &Path) -> Result<Inventory, Exit> {
        if is_for_clusters(playbook) {
            return read(connection, playbook, Some(folder));
        }
        let known = self.0.lock().as_ref().filter(|(known, _)| known == folder).map(|(_, known)| Arc::clone(known));
        let loaded = match known {
            Some(known) => known,
            None => {
                let loaded = Arc::new(load(connection, Some(folder), false)?);
                *self.0.lock() = Some((folder.to_path_buf(), Arc::clone(&loaded)));
                loaded
            }
        };
        checked((*loaded).clone(), connection, playbook)
    }
}

/// Reads the inventory for a playbook, and prints its warnings.
pub(super) fn read(connection: &Connection, playbook: &Playbook, folder: Option<&Path>) -> Result<Inventory, Exit> {
    checked(load(connection, folder, is_for_clusters(playbook))?, connection, playbook)
}

/// Whether the playbook has a rolling play, or one that comes with quorate. There a misspelt `--limit '!etcd2'` could stop the wrong member, so
/// such a playbook is always strict about its inventory.
fn is_for_clusters(playbook: &Playbook) -> bool {
    playbook.plays.iter().any(playbooks::is_quorates_own)
}

fn load(connection: &Connection, playbook_dir: Option<&Path>, is_strict: bool) -> Result<Loaded, Exit> {
    let paths: Vec<PathBuf> = connection.inventory.iter().map(|source| path_of(source)).collect();
    let ansible = Ansible::of(connection.ansible_python.clone(), playbook_dir.unwrap_or(Path::new("")));
    let sources = Sources { paths: &paths, playbook_dir, vault: connection.vault.vault.clone(), ansible };
    let mut rules = for_plugins(&connection.inventories.rules, &connection.extra_vars, false);
    rules.skips_missing = true;
    rules.is_lenient &= !is_strict;
    Inventory::from_sources_by(&sources, &rules).map_err(|error| fault(&error))
}

/// The shell does not expand `~` in `--inventory=~/hosts`.
fn path_of(source: &str) -> PathBuf {
    written_path(Path::new(""), source)
}

/// Returns the rules with the options that inventory plugins get. Encrypted files are left out, since Ansible has no password for them.
pub(super) fn for_plugins(rules: &Rules, extra_vars: &[String], flushes_cache: bool) -> Rules {
    let is_sealed = |path: &str| {
        let path = path_of(path);
        !path.is_file() || std::fs::read(path).is_ok_and(|bytes| is_encrypted(&bytes))
    };
    let open = extra_vars.iter().filter(|text| !text.strip_prefix('@').is_some_and(is_sealed));
    let mut rules = rules.clone();
    rules.plugin_options = open.map(|text| format!("--extra-vars={text}")).collect();
    rules.plugin_options.extend(flushes_cache.then(|| "--flush-cache".to_owned()));
    rules
}

/// Prints the warnings about an inventory, and refuses one that lacks what the playbook needs.
fn checked(loaded: Loaded, connection: &Connection, playbook: &Playbook) -> Result<Inventory, Exit> {
    let (inventory, warnings) = loaded;
    warn(warnings);
    let is_here = |pattern: &str| inventory.is_implicit(pattern.trim());
    let needs_hosts = playbook.plays.iter().any(|play| !play.hosts.as_str().is_some_and(is_here));
    let (set, defaults) = (&connection.inventories, &connection.defaults);
    let needs_all = defaults.is_strict || defaults.is_job || is_for_clusters(playbook);
    let paths = connection.inventory.iter().map(|source| path_of(source));
    for missing in paths.filter(|path| !path.exists() && !is_host_list(path)) {
        // With a part of the hosts, or without those that were asked for, the run would do half of its work and end with 0.
        let matters = !inventory.is_empty() || (set.are_named && needs_hosts);
        let error = InventoryError::missing(&missing);
        if needs_all || (matters && !set.accepts_missing) {
            return Err(fault(&error));
        }
        warn(vec![Warning { message: error.to_string(), place: None }]);
    }
    if inventory.is_empty() && needs_hosts {
        let what = if connection.inventory.is_empty() { "no inventory given" } else { "the inventory has no hosts" };
        if needs_all {
            return Err(refuse(Fault::Input, &format!("{what}\n  help: {HOW_TO_NAME}")));
        }
        if !set.hides_emptiness {
            console::say(&format!("[WARNING]: {what}; only localhost is available, and `all` does not include it"));
        }
    }
    Ok(inventory)
}

/// Prints warnings about inventories or variables.
pub(super) fn warn(warnings: Vec<Warning>) {
    for warning in warnings {
        let place = warning.place.map(|place| format!("{place}: ")).unwrap_or_default();
        console::say(&format!("[WARNING]: {}", escaped_line(&format!("{place}{}", warning.message))));
    }
}

/// Reports that neither the command line nor ansible.cfg names an inventory.
pub(super) fn none_given() -> Exit {
    refuse(Fault::Input, &format!("no inventory given\n  help: {HOW_TO_NAME}"))
}

/// Prints what is wrong with an inventory.
pub(super) fn fault(error: &InventoryError) -> Exit {
    match error {
        InventoryError::Text(problems) => diagnostic::refuse(problems),
        InventoryError::File { help: Some(help), .. } => refuse(Fault::Input, &format!("{error}\n  help: {help}")),
        error => refuse(Fault::Input, &error.to_string()),
    }
}
