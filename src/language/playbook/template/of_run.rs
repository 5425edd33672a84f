//! What all templates of a run share.

use indexmap::IndexSet;
use parking_lot::Mutex;

use crate::inventory::Vault;

/// The secrets of a run, and the warnings of its templates.
#[derive(Debug, Default)]
pub(super) struct Shared {
    pub(super) vault: Vault,
    /// Ansible's setting `jinja2_extensions`.
    pub(super) extensions: String,
    warnings: Mutex<IndexSet<String>>,
    /// Warnings that name no value, and so are also shown for a task with `no_log`.
    cautions: Mutex<IndexSet<String>>,
}

impl Shared {
    /// Notes a warning, unless it is already waiting.
    pub(super) fn warn(&self, warning: String) {
        self.warnings.lock().insert(warning);
    }

    /// Notes a warning that names no value, unless it is already waiting.
    pub(super) fn caution(&self, warning: String) {
        self.cautions.lock().insert(warning);
    }

    /// Removes and returns the waiting warnings that name no value.
    pub(super) fn take_cautions(&self) -> Vec<String> {
        self.cautions.lock().drain(..).collect()
    }

    /// Removes and returns the warnings that are waiting.
    pub(super) fn take_warnings(&self) -> Vec<String> {
        self.warnings.lock().drain(..).collect()
    }
}
