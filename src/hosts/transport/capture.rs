//! Keeps the start and the end of a stream up to a limit, and counts the bytes dropped in between.

use std::collections::VecDeque;

/// The part of a possibly endless stream that is kept.
#[derive(Clone, Debug)]
pub(crate) struct Capture {
    head: Vec<u8>,
    /// The last bytes, which follow the head.
    tail: VecDeque<u8>,
    cap: usize,
    dropped: u64,
}

impl Capture {
    /// Returns an empty capture that keeps at most `cap` bytes.
    pub(crate) const fn new(cap: usize) -> Self {
        Self { head: Vec::new(), tail: VecDeque::new(), cap, dropped: 0 }
    }

    /// Adds `bytes`, and drops bytes from the middle that no longer fit.
    pub(crate) fn push(&mut self, bytes: &[u8]) {
        let first = self.cap.div_ceil(2);
        let room = first.saturating_sub(self.head.len()).min(bytes.len());
        let (head, rest) = bytes.split_at(room);
        self.head.extend_from_slice(head);
        let most = self.cap - first;
        // Only the end of a long chunk can fit.
        let (over, last) = rest.split_at(rest.len().saturating_sub(most));
        self.dropped = self.dropped.saturating_add(over.len() as u64);
        let old = (self.tail.len() + last.len()).saturating_sub(most);
        self.dropped = self.dropped.saturating_add(old as u64);
        self.tail.drain(..old);
        self.tail.extend(last);
    }

    /// Returns what [`Capture::into_parts`] does, and starts over.
    pub(crate) fn take(&mut self) -> (Vec<u8>, u64) {
        std::mem::replace(self, Self::new(self.cap)).into_parts()
    }

    /// Returns the kept bytes and the number of bytes dropped in the middle.
    pub(crate) fn into_parts(self) -> (Vec<u8>, u64) {
        let Self { mut head, tail, dropped, .. } = self;
        head.extend(tail);
        (head, dropped)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_the_beginning_and_the_end_and_counts_the_rest() {
        let mut capture = Capture::new(4);
        capture.push(b"abc");
        capture.push(b"d");
        assert_eq!(capture.into_parts(), (b"abcd".to_vec(), 0));
        for pieces in [&["abc", "def", "g"][..], &["abcdefg"], &["a", "b", "c", "d", "e", "f", "g"]] {
            let mut capture = Capture::new(4);
            pieces.iter().for_each(|piece| capture.push(piece.as_bytes()));
            assert_eq!(capture.into_parts(), (b"abfg".to_vec(), 3), "{pieces:?}");
        }
    }
}
