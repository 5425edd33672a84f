//! Standard output and standard error of this process: printing there must not be able to end a run.

use std::cell::RefCell;
use std::io::{ErrorKind, IsTerminal, Write, stderr, stdout};
use std::sync::mpsc::channel;
use std::time::Duration;

use super::exit::Exit;
use crate::events::Fault;
use crate::report::{escaped, escaped_line};

/// Maximum time to wait for the reader of a line, which is also how long a run waits at its end for the readers of its output.
const PATIENCE: Duration = Duration::from_secs(5);

/// Something to print.
enum Piece {
    Answer(Vec<u8>),
    Line(String),
}

thread_local! {
    /// What this thread has printed while its output is held back.
    static HELD: RefCell<Option<Vec<Piece>>> = const { RefCell::new(None) };
}

/// What was printed while the output was held back.
pub(super) struct Held(Vec<Piece>);

impl Held {
    /// Holds back what this thread prints during `act`.
    pub(super) fn during<T>(act: impl FnOnce() -> T) -> (T, Self) {
        HELD.set(Some(Vec::new()));
        let result = act();
        (result, Self(HELD.take().unwrap_or_default()))
    }

    /// Prints it. Returns the first failure, as [`answer`] does.
    pub(super) fn print(self) -> Exit {
        let mut exit = Exit::DONE;
        for piece in self.0 {
            match piece {
                Piece::Line(text) => say(&text),
                Piece::Answer(bytes) if exit == Exit::DONE => exit = answer_bytes(&bytes),
                Piece::Answer(_) => {}
            }
        }
        exit
    }
}

/// Keeps a piece for later, if the output of this thread is held back; otherwise returns it.
fn held_back(piece: Piece) -> Option<Piece> {
    HELD.with_borrow_mut(|held| match held {
        Some(held) => {
            held.push(piece);
            None
        }
        None => Some(piece),
    })
}

/// Prints the whole answer of a command that only answers a question.
///
/// A reader that has gone away (`| head`) has what it wanted; any other failure is exit 7.
pub(super) fn answer(text: &str) -> Exit {
    answer_bytes(text.as_bytes())
}

/// Prints an answer like [`answer`], which may be something other than text.
pub(super) fn answer_bytes(bytes: &[u8]) -> Exit {
    if held_back(Piece::Answer(bytes.to_vec())).is_none() {
        return Exit::DONE;
    }
    let mut out = stdout().lock();
    match out.write_all(bytes).and_then(|()| out.flush()) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            say(&format!("quorate: standard output: {error}"));
            Fault::Disk.into()
        }
        _ => Exit::DONE,
    }
}

/// Prints a line on standard error, and ignores a failure, since it could not be reported anywhere. A reader that has stopped reading
/// (`2>&1 | less`) delays this process only briefly.
pub(super) fn say(text: &str) {
    let Some(Piece::Line(mut text)) = held_back(Piece::Line(text.to_owned())) else { return };
    if !text.ends_with('\n') {
        text.push('\n');
    }
    let (said, done) = channel();
    let write = move || {
        let _ = stderr().lock().write_all(text.as_bytes());
        let _ = said.send(());
    };
    // If no thread can be started, the line is not printed.
    if std::thread::Builder::new().spawn(write).is_ok() {
        let _ = done.recv_timeout(PATIENCE);
    }
}

/// Prints a warning of one line on standard error.
pub(super) fn warn(text: &str) {
    say(&format!("[WARNING]: {}", escaped_line(text)));
}

/// Whether standard error is a terminal.
pub(super) fn error_is_terminal() -> bool {
    stderr().is_terminal()
}

/// Prints an error of a few lines at most, and returns the exit code.
pub(super) fn refuse(fault: Fault, text: &str) -> Exit {
    say(&format!("error: {}", escaped(text)));
    fault.into()
}
