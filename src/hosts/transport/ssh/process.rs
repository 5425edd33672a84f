//! A program on this machine whose input and output carry a connection, such as a `ProxyCommand`.

use std::io;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, BufReader};
use tokio::process::Command;
use tokio::sync::watch;

use super::leash::Carried;
use crate::transport::session::ByteStream;

/// The number of lines of standard error that are kept, and the most bytes in one.
const LINES: usize = 40;
const LINE_CAP: u64 = 1000;

/// The wait for the last words of a program that has failed.
const LAST_WORDS: Duration = Duration::from_millis(500);

/// The last lines that a program has printed on standard error.
#[derive(Clone)]
pub(super) struct Said(watch::Receiver<Vec<String>>);

impl Said {
    /// Starts to read the output.
    pub(super) fn read(output: impl AsyncRead + Send + Unpin + 'static) -> Self {
        let (lines, said) = watch::channel(Vec::new());
        tokio::spawn(async move {
            let (mut output, mut line) = (BufReader::new(output), Vec::new());
            while (&mut output).take(LINE_CAP).read_until(b'\n', &mut line).await.is_ok_and(|count| count > 0) {
                lines.send_modify(|lines| {
                    lines.drain(..lines.len().saturating_sub(LINES - 1));
                    lines.push(String::from_utf8_lossy(&std::mem::take(&mut line)).trim().to_owned());
                });
            }
        });
        Self(said)
    }

    /// Waits for a line with this text; returns `false` if the output ends before.
    pub(super) async fn says(&self, text: &str) -> bool {
        self.0.clone().wait_for(|lines| lines.iter().any(|line| line.contains(text))).await.is_ok()
    }

    /// Returns the lines so far, without those for debugging.
    pub(super) fn lines(&self) -> Vec<String> {
        self.0.borrow().iter().filter(|line| !line.is_empty() && !line.starts_with("debug")).cloned().collect()
    }

    /// Waits a moment for the end of the output, and returns its last three lines as one.
    pub(super) async fn last_words(&self) -> String {
        drop(tokio::time::timeout(LAST_WORDS, self.0.clone().wait_for(|_| false)).await);
        let lines = self.lines();
        lines.get(lines.len().saturating_sub(3)..).unwrap_or_default().join("; ")
    }
}

/// Starts the program, which ends with the stream. It has its own process group, so that Ctrl-C does not cut the connection.
///
/// # Errors
/// If it cannot start.
pub(super) fn stream_of(command: &mut Command) -> io::Result<(Box<dyn ByteStream>, Said)> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.process_group(0).kill_on_drop(true).spawn()?;
    let (Some(input), Some(output), Some(errors)) = (child.stdin.take(), child.stdout.take(), child.stderr.take())
    else {
        return Err(io::Error::other("no pipes"));
    };
    Ok((Box::new(Carried::new(tokio::io::join(output, input), Arc::new(child))), Said::read(errors)))
}
