//! A source of an inventory that was skipped.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::file::{InventoryError, is_host_list};

/// A source that could not be read, or only in part.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Unread {
    /// The file, the folder or the host list.
    pub source: PathBuf,
    /// What is wrong with it.
    pub error: Arc<InventoryError>,
    /// Whether it does not exist.
    pub is_missing: bool,
}

impl Unread {
    pub(super) fn new(source: &Path, error: InventoryError) -> Self {
        let is_missing = !is_host_list(source) && source.try_exists().is_ok_and(|exists| !exists);
        Self { source: source.to_path_buf(), error: Arc::new(error), is_missing }
    }
}
