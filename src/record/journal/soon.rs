//! Brings written lines to the disk a moment later, many at a time. On many hosts the ends of a task come by the hundred, and one sync for each would take
//! a twentieth of the run's processor time.

use std::fs::File;
use std::path::Path;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use parking_lot::{Condvar, Mutex};

/// How long a line may wait. The host's answer took as long to arrive.
const MOMENT: Duration = Duration::from_millis(10);

/// A thread that syncs the journal's file when lines wait for it.
#[derive(Default)]
pub(super) struct Soon {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    waits: bool,
    closed: bool,
    /// Why the last sync failed. The lines before it may be lost, so it is never repeated.
    failed: Option<String>,
}

impl Soon {
    /// Brings what was written to the file to the disk soon. The thread opens the file itself: the kernel reports a failed write once to each opener
    /// (fsync(2)), and the journal's own sync before an act must see it too.
    ///
    /// # Errors
    /// When the file cannot be opened, or no thread be started.
    pub(super) fn sync(&mut self, path: &Path) -> std::io::Result<()> {
        if self.thread.is_none() {
            let (file, shared) = (File::open(path)?, Arc::clone(&self.shared));
            self.thread =
                Some(std::thread::Builder::new().name("journal".to_owned()).spawn(move || shared.serve(&file))?);
        }
        self.shared.state.lock().waits = true;
        self.shared.changed.notify_one();
        Ok(())
    }

    /// Returns why lines could not be brought to the disk.
    pub(super) fn failed(&self) -> Option<String> {
        self.shared.state.lock().failed.clone()
    }
}

impl Shared {
    fn serve(&self, file: &File) {
        let mut state = self.state.lock();
        while state.failed.is_none() {
            if state.waits {
                if !state.closed {
                    self.changed.wait_for(&mut state, MOMENT);
                }
                state.waits = false;
                drop(state);
                let synced = file.sync_data();
                state = self.state.lock();
                state.failed = synced.err().map(|error| error.to_string());
            } else if state.closed {
                return;
            } else {
                self.changed.wait(&mut state);
            }
        }
    }
}

impl Drop for Soon {
    /// Waits for the last sync.
    fn drop(&mut self) {
        self.shared.state.lock().closed = true;
        self.shared.changed.notify_one();
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_sync_is_reported_and_not_repeated() {
        // fsync(2): "EROFS, EINVAL: fd is bound to a special file which does not support synchronization."
        let file = Path::new("/proc/self/status");
        let mut soon = Soon::default();
        soon.sync(file).unwrap();
        while soon.failed().is_none() {
            std::thread::yield_now();
        }
        soon.sync(file).unwrap();
        assert!(soon.failed().is_some());
    }
}
