//! The channel of a command that has ended, while a child of it keeps the output open.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::task::AbortHandle;

use super::hearing::Ear;

/// A channel and its reader. Dropping it closes the channel; a child whose parent has ended keeps running.
pub(crate) struct Lingering {
    pub(super) ear: Arc<Ear>,
    pub(super) task: AbortHandle,
}

impl Lingering {
    pub(super) const fn new(ear: Arc<Ear>, task: AbortHandle) -> Self {
        Self { ear, task }
    }
}

impl Drop for Lingering {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Collects what the child of a command prints after the command has ended, for as long as it is kept.
#[derive(Clone, Default)]
#[doc(hidden)]
pub struct LateOutput(Arc<Mutex<Option<Lingering>>>);

impl LateOutput {
    pub(crate) fn keep(&self, channel: Lingering) {
        *self.0.lock() = Some(channel).filter(|channel| !channel.task.is_finished());
    }

    /// Whether a child has kept the output open.
    #[must_use]
    pub fn has_child(&self) -> bool {
        self.0.lock().is_some()
    }

    /// Returns the child's standard output and standard error so far.
    #[must_use]
    pub fn so_far(&self) -> [Vec<u8>; 2] {
        self.0.lock().as_ref().map(|channel| channel.ear.later()).unwrap_or_default()
    }
}
