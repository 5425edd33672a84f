//! SHA-256 sums of files on a host. A file is read once; after that the kernel's data about it shows whether it has changed.

use std::collections::VecDeque;

use parking_lot::Mutex;

/// How many files of a host are remembered: the programs of an upgrade path over all minors, twice over. Each takes a line of 130 bytes in a
/// question.
const MOST: usize = 64;

/// Sums of one host's files that were read in this run, by their marks; the newest last.
#[derive(Debug, Default)]
pub struct Sums(Mutex<VecDeque<(String, String)>>);

impl Sums {
    pub(super) fn known(&self) -> parking_lot::MutexGuard<'_, VecDeque<(String, String)>> {
        self.0.lock()
    }

    /// Notes the sum of the file with this mark.
    pub(super) fn keep(&self, mark: &str, sum: &str) {
        let mut known = self.known();
        known.retain(|(other, _)| other != mark);
        known.push_back((mark.to_owned(), sum.to_owned()));
        let over = known.len().saturating_sub(MOST);
        known.drain(..over);
    }

    /// The mark of a file that had this sum when it was read.
    pub(super) fn mark_of(&self, sum: &str) -> Option<String> {
        self.known().iter().rev().find(|(_, known)| known == sum).map(|(mark, _)| mark.clone())
    }

    /// All sums, one mark and sum per line, in the format in which a transaction keeps its own.
    pub(super) fn lines(&self) -> String {
        self.known().iter().map(|(mark, sum)| format!("{mark} {sum}\n")).collect()
    }
}
