//! Reading a journal back: its sound events, and its faults.

use std::fs::{File, TryLockError};
use std::io::{BufRead, BufReader, Read};
use std::path::Path;

use super::{Journal, JournalError, StateDir, line};
use crate::events::{Event, Kind, State};

/// Maximum length of a line: 64 MiB. An event contains at most a few results of 1 MiB each (the limit on what a host prints); a longer line
/// means a damaged file, and must not fill the memory.
const LONGEST_LINE: u64 = 64 << 20;

/// A run's events, and the faults of its journal.
#[derive(Debug, Default)]
pub struct Reading {
    /// The sound events, in order.
    pub events: Vec<Event>,
    /// The faults, in order.
    pub problems: Vec<Unsound>,
    /// The head of the journal's chain: the sum of the last line. `None` for a journal of format 1 or without a line.
    pub head: Option<String>,
    /// Whether the journal has format 1, which had neither a chain nor a lock.
    pub is_old: bool,
}

/// A sound event as it is in the journal.
#[derive(Clone, Copy, Debug)]
pub struct Written<'l> {
    /// The event.
    pub event: &'l Event,
    /// The event's own JSON, byte for byte as it was written. For an event of a newer version of quorate, it contains more than `event`.
    pub json: &'l str,
    /// The sum of the event's line, which is the head of the chain if the line is the last one; `None` in a journal of format 1.
    pub sum: Option<&'l str>,
}

/// A fault of a journal.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unsound {
    /// The last line is incomplete, because the run died while writing it. The line is skipped.
    #[error("line {line}: the last line is incomplete and was skipped; the run ended while writing it")]
    Torn {
        /// The line's number, from 1.
        line: usize,
    },
    /// A line was changed after it was written. The line is skipped.
    #[error("line {line}: damaged and skipped: {detail}")]
    Damaged {
        /// The line's number, from 1.
        line: usize,
        /// What is wrong with the line.
        detail: String,
    },
    /// Events are missing or repeated.
    #[error("line {line}: found event {found}, expected event {expected}")]
    OutOfOrder {
        /// The line's number, from 1.
        line: usize,
        /// The expected event number.
        expected: u64,
        /// The event number found.
        found: u64,
    },
    /// A line is sound by itself, but was not written after the line before it.
    #[error("line {line}: does not follow the line before it: one of the two was changed after it was written")]
    Unchained {
        /// The line's number, from 1.
        line: usize,
    },
    /// The journal belongs to another run.
    #[error("the journal belongs to run {found}")]
    OtherRun {
        /// The run that the journal names.
        found: String,
    },
    /// The journal has a format that this version does not know; it is not read.
    #[error(
        "the journal has format {found}; this version of quorate reads formats up to {}: use a newer version",
        line::FORMAT
    )]
    Newer {
        /// The format that the journal names.
        found: u64,
    },
}

impl Reading {
    /// Whether everything that was written is there, except for an incomplete last line.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.problems.iter().all(|problem| matches!(problem, Unsound::Torn { .. }))
    }
}

/// Checks a journal line by line.
struct JournalReader<'r> {
    run: &'r str,
    found: Reading,
    /// The number of the next event.
    next: u64,
    /// The sum of the previous line; `None` if it is not known, or if a fault was already reported there.
    prev: Option<line::Sum>,
    /// Whether the lines contain sums, according to the first sound line.
    chained: Option<bool>,
}

impl JournalReader<'_> {
    /// Checks a line, including its newline, and returns its contents if it is sound.
    fn take(&mut self, number: usize, text: &[u8]) -> Option<line::Line> {
        let prev = self.prev.replace(line::sum(text));
        let line = match line::read(text.strip_suffix(b"\n").unwrap_or(text)) {
            Ok(line) => line,
            Err(detail) => {
                self.found.problems.push(Unsound::Damaged { line: number, detail });
                // The next line was written after a different text.
                self.prev = None;
                return None;
            }
        };
        let chained = *self.chained.get_or_insert(line.prev.is_some());
        self.found.is_old = !chained;
        if chained {
            self.found.head.clone_from(&self.prev);
        }
        let seq = line.event.seq;
        // Reported only once: a missing line breaks both the numbers and the chain.
        if seq != self.next {
            self.found.problems.push(Unsound::OutOfOrder { line: number, expected: self.next, found: seq });
        } else if line.prev.is_some() != chained || (chained && prev.is_some() && line.prev != prev) {
            self.found.problems.push(Unsound::Unchained { line: number });
        }
        self.next = seq.saturating_add(1);
        if let Kind::RunStarted { run: found, .. } = &line.event.kind
            && found != self.run
        {
            self.found.problems.push(Unsound::OtherRun { found: found.clone() });
        }
        Some(line)
    }
}

impl Journal {
    /// Reads the journal of a run.
    ///
    /// # Errors
    /// When `id` is not a run ID, the journal does not exist, or the disk reports an error. Damage is not an error: see
    /// [`Reading::problems`].
    pub fn read(state: &StateDir, id: &str) -> Result<Reading, JournalError> {
        let mut events = Vec::new();
        let reading = Self::follow(state, id, |written| events.push(written.event.clone()))?;
        Ok(Reading { events, ..reading })
    }

    /// Like [`Self::read`], but passes each event on as it is read, and does not keep it.
    ///
    /// # Errors
    /// As for [`Journal::read`].
    pub fn follow(state: &StateDir, id: &str, take: impl FnMut(Written<'_>)) -> Result<Reading, JournalError> {
        let path = state.run(id)?.join("journal.jsonl");
        let file = File::open(&path).map_err(JournalError::io("open", &path))?;
        Self::follow_in(BufReader::new(file), &path, id, take)
    }

    /// Returns what a run's first two events say: what it is and how it was started. The rest of the journal is not read.
    ///
    /// # Errors
    /// As for [`Journal::read`].
    pub fn opening(state: &StateDir, id: &str) -> Result<State, JournalError> {
        let path = state.run(id)?.join("journal.jsonl");
        let file = File::open(&path).map_err(JournalError::io("open", &path))?;
        let (mut file, mut text) = (BufReader::new(file).take(LONGEST_LINE), Vec::new());
        for _ in 0..2 {
            file.read_until(b'\n', &mut text).map_err(JournalError::io("read", &path))?;
        }
        let mut folded = State::default();
        Self::follow_in(text.as_slice(), &path, id, |written| folded.fold(written.event))?;
        Ok(folded)
    }

    /// Reads a journal that is already open.
    fn follow_in(
        mut file: impl BufRead,
        path: &Path,
        id: &str,
        mut take: impl FnMut(Written<'_>),
    ) -> Result<Reading, JournalError> {
        let first = Some(line::first_sum(id));
        let mut reader = JournalReader { run: id, found: Reading::default(), next: 0, prev: first, chained: None };
        for number in 1.. {
            let mut text = Vec::new();
            (&mut file).take(LONGEST_LINE).read_until(b'\n', &mut text).map_err(JournalError::io("read", path))?;
            let newer = if number == 1 { line::format(&text).filter(|format| *format > line::FORMAT) } else { None };
            if let Some(found) = newer {
                reader.found.problems.push(Unsound::Newer { found });
                break;
            }
            match text.last() {
                None => break,
                Some(b'\n') => {
                    if let Some(line::Line { event, json, prev }) = reader.take(number, &text) {
                        let sum = prev.and(reader.prev.as_deref());
                        take(Written { event: &event, json: &json, sum });
                    }
                }
                Some(_) if text.len() as u64 == LONGEST_LINE => {
                    let detail = format!("longer than {LONGEST_LINE} bytes; the rest was not read");
                    reader.found.problems.push(Unsound::Damaged { line: number, detail });
                    break;
                }
                Some(_) => {
                    reader.found.problems.push(Unsound::Torn { line: number });
                    // If the run is still running, the rest of the line may exist by now, and would look like damage if read by itself.
                    break;
                }
            }
        }
        Ok(reader.found)
    }

    /// Whether a process is writing the journal now.
    ///
    /// # Errors
    /// When `id` is not a run ID, the journal does not exist, or the file system does not support locks.
    pub fn is_being_written(state: &StateDir, id: &str) -> Result<bool, JournalError> {
        let path = state.run(id)?.join("journal.jsonl");
        let file = File::open(&path).map_err(JournalError::io("open", &path))?;
        match file.try_lock_shared() {
            Ok(()) => Ok(false),
            Err(TryLockError::WouldBlock) => Ok(true),
            Err(TryLockError::Error(error)) => Err(JournalError::io("check the lock of", &path)(error)),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use super::*;
    use crate::events::Sink;

    const RUN: &str = "01ARZ3NDEKTSV4RRFFQ69G5FAV";

    /// A file that grows while it is read: each piece appears only after the reader has reached the end of the previous one.
    struct Growing(VecDeque<Vec<u8>>);

    impl Read for Growing {
        fn read(&mut self, into: &mut [u8]) -> std::io::Result<usize> {
            let Some(piece) = self.0.front_mut() else { return Ok(0) };
            let read = piece.as_slice().read(into)?;
            piece.drain(..read);
            if read == 0 {
                self.0.pop_front();
            }
            Ok(read)
        }
    }

    #[test]
    fn a_journal_that_is_being_written_has_at_most_a_torn_line() {
        let folder = tempfile::tempdir().unwrap();
        let state = StateDir::from_environment(Some(folder.path())).unwrap();
        let mut journal = Journal::create(&state, RUN).unwrap();
        for seq in 0..3 {
            let kind = Kind::Warning { text: format!("warning {seq}") };
            let (at, elapsed) = (jiff::Timestamp::UNIX_EPOCH, std::time::Duration::ZERO);
            journal.write(&Event { seq, at, elapsed, kind }).unwrap();
        }
        let path = journal.folder().join("journal.jsonl");
        let whole = std::fs::read(&path).unwrap();
        for size in 1..whole.len() {
            let (head, tail) = whole.split_at(size);
            let file = BufReader::new(Growing([head.to_vec(), tail.to_vec()].into()));
            let mut events = 0;
            let reading = Journal::follow_in(file, &path, RUN, |_| events += 1).unwrap();
            let ends = head.iter().filter(|byte| **byte == b'\n').count();
            assert_eq!(events, ends, "at {size}");
            let torn = head.last() != Some(&b'\n');
            let expected = torn.then_some(Unsound::Torn { line: ends + 1 });
            assert_eq!(reading.problems, expected.into_iter().collect::<Vec<_>>(), "at {size}");
        }
    }
}
