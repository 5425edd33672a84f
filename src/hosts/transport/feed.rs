//! Both ends of a command's data on this machine: it feeds the input and drains the output.

use std::io;

use secrecy::ExposeSecret as _;
use tokio::io::{AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::sync::mpsc::UnboundedReceiver;
use zeroize::Zeroizing;

use super::capture::Capture;
use super::dialogue::Cue;
use super::session::{Drain, Stdin};

/// The bytes read from a [`Stdin::Stream`] at once: two SSH packets of 32 KiB, so that reading and sending overlap.
const CHUNK: usize = 64 * 1024;

/// The bytes read at first: the input of a resident command is short, and there may be one for each of thousands of hosts.
const FIRST_CHUNK: usize = 4 * 1024;

/// Answers the question, if there is one, then writes the input and closes it.
///
/// If a command closes its input early, that is not an error: its exit status shows the result.
///
/// # Errors
/// If the source of the input cannot be read.
pub(crate) async fn feed(
    mut writer: impl AsyncWrite + Unpin,
    input: Stdin,
    waits: bool,
    mut cues: UnboundedReceiver<Cue>,
) -> io::Result<()> {
    let mut waiting = waits;
    while waiting {
        match cues.recv().await {
            Some(Cue::Reply(reply)) => {
                let mut line = Zeroizing::new(reply.expose_secret().as_bytes().to_vec());
                line.push(b'\n');
                if writer.write_all(&line).await.is_err() || writer.flush().await.is_err() {
                    return Ok(());
                }
            }
            Some(Cue::Ready) => waiting = false,
            None => return Ok(()),
        }
    }
    match input {
        Stdin::Empty => {}
        Stdin::Bytes(bytes) => {
            if writer.write_all(&bytes).await.is_err() {
                return Ok(());
            }
        }
        Stdin::Stream(mut source) => {
            let mut chunk = vec![0; FIRST_CHUNK];
            loop {
                let count = source.read(&mut chunk).await?;
                let bytes = chunk.get(..count).unwrap_or_default();
                if bytes.is_empty() {
                    break;
                }
                if writer.write_all(bytes).await.is_err() {
                    return Ok(());
                }
                if count == chunk.len() {
                    chunk.resize(CHUNK, 0);
                }
            }
        }
    }
    // A command that has exited does not need the end of its input.
    drop(writer.shutdown().await);
    Ok(())
}

/// The destination of an output.
pub(crate) enum Sink {
    /// The output is kept.
    Capture(Capture),
    /// The output is passed on.
    Stream(Box<dyn AsyncWrite + Send + Unpin>),
}

impl Sink {
    /// Returns the sink for one output of a command.
    pub(crate) fn new(drain: Drain) -> Self {
        match drain {
            Drain::Capture { cap } => Self::Capture(Capture::new(cap)),
            Drain::Stream(writer) => Self::Stream(writer),
        }
    }

    /// Takes the next bytes.
    ///
    /// # Errors
    /// If the writer fails.
    pub(crate) async fn push(&mut self, bytes: &[u8]) -> io::Result<()> {
        match self {
            Self::Capture(capture) => capture.push(bytes),
            Self::Stream(writer) => writer.write_all(bytes).await?,
        }
        Ok(())
    }

    /// Flushes; returns the kept bytes and the number of dropped bytes.
    ///
    /// # Errors
    /// If the writer fails.
    pub(crate) async fn finish(self) -> io::Result<(Vec<u8>, u64)> {
        match self {
            Self::Capture(capture) => Ok(capture.into_parts()),
            Self::Stream(mut writer) => {
                writer.flush().await?;
                Ok((Vec::new(), 0))
            }
        }
    }
}
