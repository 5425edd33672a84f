//! The question of sudo or su on standard error, answered on standard input. sudo's prompt is random, so that it can't be guessed.

use memchr::memmem;
use secrecy::{ExposeSecret as _, SecretString};

use super::session::Prompt;

/// A signal from the reader of standard error to the writer of standard input.
#[derive(Debug)]
pub(crate) enum Cue {
    /// The question arrived: send this reply and a line feed.
    Reply(SecretString),
    /// The command runs: start sending its own input.
    Ready,
}

/// The question arrived a second time, so the reply was wrong, or there is no reply.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct AskedAgain;

/// Finds the two marks in standard error, even across chunks, and removes them.
#[derive(Debug)]
pub(crate) struct Dialogue {
    /// Absent once the command runs, and for a command without a prompt: everything then passes through.
    marks: Option<Marks>,
    /// The end of the bytes read so far, if it could be the start of a mark.
    held: Vec<u8>,
}

#[derive(Debug)]
struct Marks {
    /// The forms that the question may have.
    ask: Vec<String>,
    ready: Vec<u8>,
    reply: Option<SecretString>,
}

impl Dialogue {
    /// Returns the dialogue for one command; without a prompt it searches for nothing.
    pub(crate) fn new(prompt: Option<Prompt>) -> Self {
        let marks = prompt.map(|prompt| Marks {
            ask: prompt.ask.lines().map(str::to_owned).collect(),
            ready: prompt.ready.into_bytes(),
            reply: Some(prompt.reply).filter(|reply| !reply.expose_secret().is_empty()),
        });
        Self { marks, held: Vec::new() }
    }

    /// Whether input may be fed only after [`Cue::Ready`].
    pub(crate) fn waits(&self) -> bool {
        self.marks.as_ref().is_some_and(|marks| !marks.ask.is_empty())
    }

    /// Whether sudo has yet to start the command.
    pub(crate) const fn is_open(&self) -> bool {
        self.marks.is_some()
    }

    /// Takes the next bytes of standard error; adds the command's own output to `out`, and returns the cues in order.
    ///
    /// # Errors
    /// [`AskedAgain`] at the second question.
    pub(crate) fn push(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Result<Vec<Cue>, AskedAgain> {
        let mut cues = Vec::new();
        self.held.extend_from_slice(bytes);
        while let Some(marks) = &mut self.marks {
            let ask = marks.ask.iter().filter_map(|ask| Some((find(&self.held, ask.as_bytes())?, ask.len()))).min();
            let ready = find(&self.held, &marks.ready);
            let (at, length, is_ready) = match (ask, ready) {
                (Some((a, _)), Some(r)) if r < a => (r, marks.ready.len(), true),
                (Some((a, length)), _) => (a, length, false),
                (None, Some(r)) => (r, marks.ready.len(), true),
                (None, None) => break,
            };
            out.extend(self.held.drain(..at));
            self.held.drain(..length);
            if is_ready {
                self.marks = None;
                cues.push(Cue::Ready);
            } else {
                cues.push(Cue::Reply(marks.reply.take().ok_or(AskedAgain)?));
            }
        }
        let all = self.marks.iter().flat_map(|m| m.ask.iter().map(String::as_bytes).chain([m.ready.as_slice()]));
        let keep = all.map(|mark| tail(&self.held, mark)).max().unwrap_or(0);
        out.extend(self.held.drain(..self.held.len().saturating_sub(keep)));
        Ok(cues)
    }

    /// Returns the bytes that were still held back at the end of the stream.
    pub(crate) fn finish(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.held)
    }
}

/// Returns the position of `mark` in `bytes`; an empty mark is never found.
fn find(bytes: &[u8], mark: &[u8]) -> Option<usize> {
    if mark.is_empty() { None } else { memmem::find(bytes, mark) }
}

/// Returns the length of the longest end of `bytes` that is a start of `mark`.
fn tail(bytes: &[u8], mark: &[u8]) -> usize {
    let longest = mark.len().saturating_sub(1).min(bytes.len());
    (1..=longest).rev().find(|&n| mark.get(..n).is_some_and(|m| bytes.ends_with(m))).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dialogue() -> Dialogue {
        Dialogue::new(Some(Prompt {
            ask: "ASK-1f".into(),
            reply: SecretString::from("pw"),
            ready: "READY-2e\n".into(),
        }))
    }

    #[test]
    fn finds_both_marks_across_every_chunk_border_and_cuts_them_out() {
        let text = b"lecture ASK-1fASREADY-2e\nASK-1f own text";
        for size in 1..text.len() {
            let (mut d, mut out, mut cues) = (dialogue(), Vec::new(), Vec::new());
            for chunk in text.chunks(size) {
                cues.extend(d.push(chunk, &mut out).expect("asked once"));
            }
            out.extend(d.finish());
            assert_eq!(String::from_utf8_lossy(&out), "lecture ASASK-1f own text", "chunks of {size}");
            assert!(matches!(cues.as_slice(), [Cue::Reply(_), Cue::Ready]), "chunks of {size}");
        }
    }

    #[test]
    fn a_second_prompt_counts_as_a_refusal() {
        let (mut d, mut out) = (dialogue(), Vec::new());
        assert_eq!(d.push(b"ASK-1f", &mut out).map(|c| c.len()), Ok(1));
        assert_eq!(d.push(b"Sorry, try again.\nASK-1f", &mut out).map(|c| c.len()), Err(AskedAgain));
    }

    #[test]
    fn a_foreign_prompt_gets_no_password() {
        let (mut d, mut out) = (dialogue(), Vec::new());
        let cues = d.push(b"[sudo] password for root: ", &mut out).expect("no question");
        assert!(cues.is_empty());
        assert_eq!(out, b"[sudo] password for root: ");
    }

    #[test]
    fn without_a_prompt_all_output_passes() {
        let (mut d, mut out) = (Dialogue::new(None), Vec::new());
        assert!(!d.waits());
        assert!(d.push(b"READY", &mut out).expect("nothing looked for").is_empty());
        assert_eq!(out, b"READY");
    }
}
