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
use crate::inventory::{Inventory, InventoryError, Rules, Sources, Warning, is_encrypted, written_path};
use crate::playbook::Playbook;

const HOW_TO_NAME: &str = "use `-i INVENTORY`, or set `inventory = …` under `[defaults]` in ansible.cfg";

/// An inventory, and what may not be intended in it.
type Loaded = (Inventory, Vec<Warning>);

/// A playbook that needs an inventory.
#[derive(Clone, Copy)]
pub(super) struct Reader<'r> {
    pub(super) playbook: &'r Playbook,
    /// The folder with its `group_vars` and `host_vars`.
    pub(super) folder: Option<&'r Path>,
    /// The ansible-core that knows the plugins of its roles.
    pub(super) ansible: &'r Ansible,
}

/// The inventory of playbooks that are only checked: those in the same folder share it.
#[derive(Default)]
pub(super) struct Inventories(Mutex<Option<(PathBuf, Arc<Loaded>)>>);

impl Inventories {
    /// Returns the inventory for a playbook, and prints its warnings.
    pub(super) fn of(&self, connection: &Connection, reader: Reader<'_>) -> Result<Inventory, Exit> {
        let is_usual = !is_for_clusters(reader.playbook) && reader.ansible.folders_with_vars_plugins().is_empty();
        let Some(folder) = reader.folder.filter(|_| is_usual) else { return read(connection, reader) };
        let known = self.0.lock().as_ref().filter(|(known, _)| known == folder).map(|(_, known)| Arc::clone(known));
        let loaded = match known {
            Some(known) => known,
            None => {
                let ansible = &Ansible::of(connection.ansible_python.clone(), folder);
                let loaded = Arc::new(load(connection, Reader { ansible, ..reader })?);
                *self.0.lock() = Some((folder.to_path_buf(), Arc::clone(&loaded)));
                loaded
            }
        };
        checked((*loaded).clone(), connection, reader.playbook)
    }
}

/// Reads the inventory for a playbook, and prints its warnings.
pub(super) fn read(connection: &Connection, reader: Reader<'_>) -> Result<Inventory, Exit> {
    checked(load(connection, reader)?, connection, reader.playbook)
}

/// Whether the playbook has a rolling play, or one that comes with quorate. There a misspelt `--limit '!etcd2'` could stop the wrong member, so
/// such a playbook is always strict about its inventory.
fn is_for_clusters(playbook: &Playbook) -> bool {
    playbook.plays.iter().any(playbooks::is_quorates_own)
}

/// Whether the command needs all of its sources, and a host to run on.
pub(super) fn needs_all(connection: &Connection, playbook: &Playbook) -> bool {
    connection.defaults.is_strict || connection.defaults.is_job || is_for_clusters(playbook)
}

fn load(connection: &Connection, reader: Reader<'_>) -> Result<Loaded, Exit> {
    let paths: Vec<PathBuf> = connection.inventory.iter().map(|source| path_of(source)).collect();
    let (vault, ansible) = (connection.vault.vault.clone(), reader.ansible.clone());
    let sources = Sources { paths: &paths, playbook_dir: reader.folder, vault, ansible };
    let mut rules = for_plugins(&connection.inventories.rules, &connection.extra_vars, false);
    rules.skips_missing = !needs_all(connection, reader.playbook);
    rules.is_lenient &= !is_for_clusters(reader.playbook);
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
    let is_here = |pattern: &str| inventory.is_implicit(pattern.trim());
    let needs_hosts = playbook.plays.iter().any(|play| !play.hosts.as_str().is_some_and(is_here));
    if connection.inventories.are_named && needs_hosts {
        wrong_path(&inventory).map_or(Ok(()), |error| Err(fault(&error)))?;
    }
    warn_of_unread(&inventory);
    warn(warnings);
    if inventory.is_empty() && needs_hosts {
        let what = if connection.inventory.is_empty() { "no inventory given" } else { "the inventory has no hosts" };
        if needs_all(connection, playbook) {
            return Err(refuse(Fault::Input, &format!("{what}\n  help: {HOW_TO_NAME}")));
        }
        if !connection.inventories.hides_emptiness {
            console::warn(&format!("{what}; only localhost is available, and `all` does not include it"));
        }
    }
    Ok(inventory)
}

/// Returns the error of a source that does not exist, if the inventory has no hosts without it.
pub(super) fn wrong_path(inventory: &Inventory) -> Option<InventoryError> {
    let missing = inventory.unread().iter().find(|unread| unread.is_missing && inventory.is_empty())?;
    Some(InventoryError::missing(&missing.source))
}

/// Prints a warning for each source that was skipped, as a whole or in part.
pub(super) fn warn_of_unread(inventory: &Inventory) {
    for unread in inventory.unread() {
        match &*unread.error {
            InventoryError::Text(problems) => {
                diagnostic::warn_of(problems, "; the rest of this inventory may be missing from the run")
            }
            error @ InventoryError::File { help: Some(help), .. } => console::warn(&format!("skipped {error}; {help}")),
            error => console::warn(&format!("skipped {error}")),
        }
    }
}

/// Prints warnings about inventories or variables.
pub(super) fn warn(warnings: Vec<Warning>) {
    for warning in warnings {
        let place = warning.place.map(|place| format!("{place}: ")).unwrap_or_default();
        console::warn(&format!("{place}{}", warning.message));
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
