//! What all templates of a run share.

use indexmap::IndexSet;
use parking_lot::Mutex;

use crate::inventory::Vault;

/// The secrets of a run, and the warnings of its templates.
#[derive(Debug, Default)]
pub(super) struct Shared {
    pub(super) vault: Vault,
    warnings: Mutex<IndexSet<String>>,
}

impl Shared {
    /// Notes a warning, unless it is already waiting.
    pub(super) fn warn(&self, warning: String) {
        self.warnings.lock().insert(warning);
    }

    /// Removes and returns the warnings that are waiting.
    pub(super) fn take_warnings(&self) -> Vec<String> {
        self.warnings.lock().drain(..).collect()
    }
}
