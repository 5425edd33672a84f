//! The inventory of playbooks that are only checked: those in the same folder share it.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use super::arguments::Connection;
use super::exit::Exit;
use super::inputs::{self, Loaded};
use crate::inventory::Inventory;

/// The folder of the last playbook, and the inventory with the variables beside it.
#[derive(Default)]
pub(super) struct Inventories(Mutex<Option<(PathBuf, Arc<Loaded>)>>);

impl Inventories {
    /// Returns the inventory for a playbook in that folder, and prints its warnings.
    pub(super) fn of(&self, connection: &Connection, playbook_dir: &Path) -> Result<Inventory, Exit> {
        let known =
            self.0.lock().as_ref().filter(|(folder, _)| folder == playbook_dir).map(|(_, known)| Arc::clone(known));
        let loaded = match known {
            Some(known) => known,
            None => {
                let loaded = Arc::new(inputs::load(connection, Some(playbook_dir))?);
                *self.0.lock() = Some((playbook_dir.to_path_buf(), Arc::clone(&loaded)));
                loaded
            }
        };
        inputs::checked((*loaded).clone())
    }
}
