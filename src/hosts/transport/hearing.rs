//! Reads the two outputs of a shell on a host, and finds the answer to one piece of work between its marks.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use memchr::memmem;
use parking_lot::{Mutex, MutexGuard};
use tokio::io::AsyncWrite;
use tokio::sync::Notify;

use super::capture::Capture;

/// How long the output of a command that has ended must be quiet, if a child keeps it open. Ansible's `run_command` waits as long.
const QUIET: Duration = Duration::from_secs(1);

/// The number of bytes that are kept from the start of standard error.
const FIRST_WORDS: usize = 8 * 1024;

/// The marks around the answer to one piece of work, on both outputs. They are random for each piece, so that no earlier output can contain them.
#[derive(Clone, Debug)]
pub struct Marks {
    /// Printed before the answer, as a whole line with its line feed; kept in the output.
    pub begin: String,
    /// Printed after the answer, followed by the exit code and a line feed; removed from the output. A `+` after the exit code means that the resident command
    /// ends now, since something is left behind that may print more: that belongs to the answer, until the output is quiet.
    pub end: String,
}

/// What a piece of work has printed.
pub(super) struct Heard {
    /// The exit code, if both outputs report the same.
    pub(super) code: Option<u32>,
    /// The kept bytes of standard output, and the number of dropped ones.
    pub(super) stdout: (Vec<u8>, u64),
    pub(super) stderr: (Vec<u8>, u64),
}

/// One of the two outputs, read up to the end of a piece of work.
#[derive(Debug)]
struct Half {
    marks: Marks,
    has_started: bool,
    held: Vec<u8>,
    kept: Capture,
    code: Option<u32>,
    /// Whether more may follow the end mark.
    open: bool,
}

/// Both outputs. Bytes that arrive between two pieces of work are dropped: they come from the login shell, or from something that an earlier piece
/// left behind.
#[derive(Default)]
pub(super) struct Ear {
    halves: Mutex<[Option<Half>; 2]>,
    /// The start of standard error, which has the words of sudo and of the login shell.
    first_words: Mutex<Vec<u8>>,
    /// Notified for the end mark, and for all bytes after it.
    ended: Notify,
}

/// The writer that the channel uses for one output.
struct Hearing {
    ear: Arc<Ear>,
    which: usize,
}

impl Half {
    fn new(marks: Marks, cap: usize) -> Self {
        Self {
            has_started: marks.begin.is_empty(),
            marks,
            held: Vec::new(),
            kept: Capture::new(cap),
            code: None,
            open: false,
        }
    }

    /// Returns the bytes so far, with those that could have been the start of the end mark.
    fn take(&mut self) -> (Vec<u8>, u64) {
        if self.code.is_none() {
            self.kept.push(&self.held);
        }
        self.kept.take()
    }

    /// Takes the next bytes; ignores everything after the end mark, unless more may follow.
    fn push(&mut self, bytes: &[u8]) {
        if self.code.is_some() {
            if self.open {
                self.kept.push(bytes);
            }
            return;
        }
        self.held.extend_from_slice(bytes);
        if !self.has_started {
            let Some(at) = memmem::find(&self.held, self.marks.begin.as_bytes()) else {
                let keep = self.marks.begin.len().saturating_sub(1);
                self.held.drain(..self.held.len().saturating_sub(keep));
                return;
            };
            self.held.drain(..at + self.marks.begin.len());
            self.kept.push(self.marks.begin.as_bytes());
            self.has_started = true;
        }
        match memmem::find(&self.held, self.marks.end.as_bytes()) {
            None => {
                let keep = self.marks.end.len().saturating_sub(1);
                let own: Vec<u8> = self.held.drain(..self.held.len().saturating_sub(keep)).collect();
                self.kept.push(&own);
            }
            Some(at) => {
                let own: Vec<u8> = self.held.drain(..at).collect();
                self.kept.push(&own);
                let line = self.held.get(self.marks.end.len()..).unwrap_or_default();
                let Some(stop) = line.iter().position(|byte| *byte == b'\n') else { return };
                let said = line.get(..stop).and_then(|said| std::str::from_utf8(said).ok()).unwrap_or_default().trim();
                let code = said.strip_suffix('+');
                if code.is_some() {
                    self.open = true;
                    self.kept.push(line.get(stop + 1..).unwrap_or_default());
                }
                let code = code.unwrap_or(said).parse().ok();
                // A shell reports 0 to 255; anything else is not an exit code.
                self.code = Some(code.unwrap_or(u32::MAX));
            }
        }
    }
}

impl Ear {
    fn halves(&self) -> MutexGuard<'_, [Option<Half>; 2]> {
        self.halves.lock()
    }

    fn take(&self, which: usize, bytes: &[u8]) {
        if which == 1 {
            let mut first = self.first_words.lock();
            let room = FIRST_WORDS.saturating_sub(first.len());
            first.extend(bytes.iter().take(room));
        }
        let mut halves = self.halves();
        if let Some(half) = halves.get_mut(which).and_then(Option::as_mut) {
            half.push(bytes);
            if half.code.is_some() {
                self.ended.notify_one();
            }
        }
    }

    /// Returns the writer for standard output (0) or standard error (1).
    pub(super) fn writer(self: &Arc<Self>, which: usize) -> Box<dyn AsyncWrite + Send + Unpin> {
        Box::new(Hearing { ear: Arc::clone(self), which })
    }

    /// Starts to listen for an answer; without a mark for its beginning, everything belongs to it.
    pub(super) fn listen(&self, marks: &Marks, caps: [usize; 2]) {
        *self.halves() = caps.map(|cap| Some(Half::new(marks.clone(), cap)));
    }

    pub(super) fn first_words(&self) -> Vec<u8> {
        self.first_words.lock().clone()
    }

    /// Waits for the end marks and, if more may follow them, until both outputs are quiet.
    pub(super) async fn answered(&self) {
        while !self.halves().iter().flatten().all(|half| half.code.is_some()) {
            self.ended.notified().await;
        }
        while self.is_last() && tokio::time::timeout(QUIET, self.ended.notified()).await.is_ok() {}
    }

    /// Returns what has followed the answer so far.
    pub(super) fn later(&self) -> [Vec<u8>; 2] {
        self.halves()
            .each_ref()
            .map(|half| half.as_ref().map(|half| half.kept.clone().into_parts().0).unwrap_or_default())
    }

    /// Whether the resident command has said that it ends after this answer.
    pub(super) fn is_last(&self) -> bool {
        self.halves().iter().all(|half| half.as_ref().is_some_and(|half| half.open))
    }

    pub(super) fn has_started(&self) -> bool {
        self.halves().iter().flatten().any(|half| half.has_started)
    }

    /// Returns what was heard. Only what a child prints later is kept from now on.
    pub(super) fn heard(&self) -> Option<Heard> {
        let mut halves = self.halves();
        let [Some(out), Some(err)] = &mut *halves else { return None };
        let code = out.code.filter(|code| *code <= 255 && err.code == Some(*code));
        Some(Heard { code, stdout: out.take(), stderr: err.take() })
    }
}

impl AsyncWrite for Hearing {
    fn poll_write(self: Pin<&mut Self>, _: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.ear.take(self.which, bytes);
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}
