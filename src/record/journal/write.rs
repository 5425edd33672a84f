//! Writing: one `write` call per event, which is on disk before the act that the event announces.

use std::fs::{File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use rustix::fs::{FallocateFlags, fallocate};
use rustix::io::Errno;

use super::soon::Soon;
use super::{Backlog, JournalError, StateDir, line};
use crate::events::{Event, Fault, Kind, Sink, SinkError, Status};

/// Disk space that is reserved before anything is started, so that a disk that fills up later does not end a run. A rolling play on three
/// members over one minor writes 57 KiB (seen in the lab 2026-11-27), so this is enough for a cluster of dozens, over all minors.
const ROOM: u64 = 4 << 20;

/// The journal of the current run.
///
/// Its file is locked (flock(2)) as long as this value lives. This distinguishes a running run from a killed one, since the kernel releases the
/// lock when the process ends, however it ends.
pub struct Journal {
    folder: PathBuf,
    file: File,
    /// Whether nothing has been written yet.
    empty: bool,
    /// The sum of the last line.
    prev: line::Sum,
    head: Head,
    broken: Option<SinkError>,
    soon: Soon,
    /// The backlog that the run enters before it can leave a handler due, and the run's ID.
    backlog: Option<(Backlog, String)>,
}

/// The head of a journal's chain: the sum of its last line, available once the run's end is written.
#[derive(Clone, Debug, Default)]
pub struct Head(Arc<Mutex<Option<String>>>);

impl Head {
    /// Returns the head as SHA-256 in hex; `None` while the run is running, and if its end could not be written.
    #[must_use]
    pub fn sum(&self) -> Option<String> {
        self.0.lock().clone()
    }

    fn set(&self, sum: &str) {
        *self.0.lock() = Some(sum.to_owned());
    }
}

impl Journal {
    /// Creates the folder of a new run (mode 0700) and its empty journal (mode 0600), with enough reserved space for a typical run.
    ///
    /// # Errors
    /// When `id` is not a run ID, the disk reports an error, or the disk is full.
    pub fn create(state: &StateDir, id: &str) -> Result<Self, JournalError> {
        let (folder, file) = state.create_run(id, |folder| {
            let path = folder.join("journal.jsonl");
            let file = OpenOptions::new()
                .append(true)
                .create_new(true)
                .mode(0o600)
                .open(&path)
                .map_err(JournalError::io("create", &path))?;
            // No other process has the file yet: those that check the lock find the file only by its run's name.
            file.lock().map_err(JournalError::io("lock", &path))?;
            take_room(&file).map_err(JournalError::io("reserve space for", &path))?;
            Ok(file)
        })?;
        let (prev, head) = (line::first_sum(id), Head::default());
        Ok(Self { folder, file, empty: true, prev, head, broken: None, soon: Soon::default(), backlog: None })
    }

    /// Makes the handlers that run `id` leaves due known to later runs.
    #[must_use]
    pub fn with_backlog(mut self, backlog: Backlog, id: &str) -> Self {
        self.backlog = Some((backlog, id.to_owned()));
        self
    }

    /// Returns the run's own folder.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Returns the head of the chain, whose sum is available once it is known.
    #[must_use]
    pub fn head(&self) -> Head {
        self.head.clone()
    }

    fn append(&mut self, event: &Event) -> Result<(), SinkError> {
        let failed = |act: &str, why: &dyn std::fmt::Display, folder: &Path| SinkError {
            sink: "journal",
            detail: format!("{act} {}: {why}", folder.join("journal.jsonl").display()),
            fault: Fault::Disk,
        };
        if let Some(why) = self.soon.failed() {
            return Err(failed("sync", &why, &self.folder));
        }
        if let Some((backlog, id)) = self.backlog.take_if(|_| may_leave_handlers(&event.kind)) {
            backlog.enter(&id).map_err(|error| failed("list", &error, &self.folder))?;
        }
        let line = line::of_event(event, &self.prev, self.empty)
            .map_err(|error| failed("encode for", &error, &self.folder))?;
        self.file.write_all(&line).map_err(|error| failed("write", &error, &self.folder))?;
        self.empty = false;
        self.prev = line::sum(&line);
        let synced = match wanted(&event.kind) {
            Wanted::Now => self.file.sync_data(),
            Wanted::Soon => self.soon.sync(&self.folder.join("journal.jsonl")).or_else(|_| self.file.sync_data()),
            Wanted::Whenever => Ok(()),
        };
        synced.map_err(|error| failed("sync", &error, &self.folder))?;
        if matches!(event.kind, Kind::RunEnded { .. }) {
            self.head.set(&self.prev);
        }
        Ok(())
    }
}

impl Sink for Journal {
    /// Writes one event. After a failure nothing more is written: the last line may be incomplete, and the next one would be appended to it.
    fn write(&mut self, event: &Event) -> Result<(), SinkError> {
        if self.broken.is_none() {
            self.broken = self.append(event).err();
        }
        self.broken.clone().map_or(Ok(()), Err)
    }
}

impl Drop for Journal {
    /// Frees the space that was not needed: truncating a file to its own size frees the space reserved beyond its end (ext4, xfs, tmpfs).
    fn drop(&mut self) {
        let _ = self.file.metadata().and_then(|meta| self.file.set_len(meta.len()));
    }
}

/// Reserves space beyond the file's end without moving the end. If the file system cannot do that, the run continues without it.
fn take_room(file: &File) -> std::io::Result<()> {
    match fallocate(file, FallocateFlags::KEEP_SIZE, 0, ROOM) {
        Err(Errno::OPNOTSUPP | Errno::NOSYS) | Ok(()) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

fn may_leave_handlers(kind: &Kind) -> bool {
    match kind {
        Kind::TaskTracked(task) => !task.notices.is_empty(),
        Kind::HandlersDue { .. } | Kind::HandlersTakenOver(_) => true,
        _ => false,
    }
}

/// When an event must be on the disk.
enum Wanted {
    /// Before the run continues.
    Now,
    /// In a moment, and before the next act.
    Soon,
    Whenever,
}

/// Returns when the event must be on the disk: a later reader relies on announced acts and their outcomes.
fn wanted(kind: &Kind) -> Wanted {
    match kind {
        // The start of a play, a round or a batch reaches the disk together with the start of its first task, which follows it.
        // The start of a task announces all changes of a module that announces no acts of its own.
        Kind::RunStarted { .. }
        | Kind::Invoked { .. }
        | Kind::TaskStarted { .. }
        | Kind::ActBegins { .. }
        | Kind::MemberRolled { .. }
        | Kind::ClusterUpgraded { .. }
        | Kind::ClusterDowngraded { .. }
        | Kind::MemberDefragmented { .. }
        | Kind::BackupTaken { .. }
        | Kind::HandlersLeft { .. }
        | Kind::Detached { .. }
        | Kind::Halted { .. }
        | Kind::RunEnded { .. } => Wanted::Now,
        Kind::TaskEnded { changed, status, .. }
            if *changed || matches!(status, Status::Failed | Status::Unreachable) =>
        {
            Wanted::Soon
        }
        Kind::HandlersDue { .. } => Wanted::Soon,
        _ => Wanted::Whenever,
    }
}

#[cfg(test)]
impl Journal {
    /// Moves the journal to a full disk.
    pub(super) fn onto_full_disk(mut self) -> Self {
        self.file = OpenOptions::new().write(true).open("/dev/full").expect("every Linux has /dev/full");
        self
    }
}
