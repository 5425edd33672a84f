//! Where streamed output goes: noise before the start mark is dropped; the rest is hashed and passed on, up to a given number of bytes.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

pub(super) use base16ct::lower::encode_string as hex;
use memchr::memmem;
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use tokio::io::AsyncWrite;

use super::host::job::NOISE_CAP;

/// A writer for what a command prints.
pub(super) struct Sink {
    inner: Box<dyn AsyncWrite + Send + Unpin>,
    most: u64,
}

struct State {
    inner: Box<dyn AsyncWrite + Send + Unpin>,
    mark: Vec<u8>,
    /// Bytes before the mark, until it arrives.
    noise: Option<Vec<u8>>,
    /// What arrived together with the mark and is not yet passed on.
    rest: Vec<u8>,
    hash: Sha256,
    bytes: u64,
    /// The most bytes that are passed on.
    most: u64,
    /// How many bytes had arrived when they became too many.
    too_many: Option<u64>,
}

/// Writes into the state that [`SinkHandle`] reads when the command has ended.
pub(super) struct Framed(Arc<Mutex<State>>);

/// What is known once the command has ended.
pub(super) struct SinkHandle(Arc<Mutex<State>>);

impl Sink {
    /// Passes on at most `most` bytes and then refuses more: a host may send without end.
    pub(super) fn new(inner: Box<dyn AsyncWrite + Send + Unpin>, most: u64) -> Self {
        Self { inner, most }
    }

    /// The writer for the transport, and the handle to read afterwards.
    pub(super) fn framed(self, mark: &str) -> (Framed, SinkHandle) {
        let state = State {
            inner: self.inner,
            mark: mark.as_bytes().to_vec(),
            noise: Some(Vec::new()),
            rest: Vec::new(),
            hash: Sha256::new(),
            bytes: 0,
            most: self.most,
            too_many: None,
        };
        let shared = Arc::new(Mutex::new(state));
        (Framed(Arc::clone(&shared)), SinkHandle(shared))
    }
}

impl State {
    /// Writes once to the inner writer, and counts the bytes it accepted.
    fn pass(&mut self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let came = self.bytes.saturating_add(bytes.len() as u64);
        if came > self.most {
            self.too_many = Some(came);
            return Poll::Ready(Err(io::Error::other("more bytes than expected")));
        }
        let taken = ready!(Pin::new(&mut self.inner).poll_write(cx, bytes))?;
        self.hash.update(bytes.get(..taken).unwrap_or(bytes));
        self.bytes += taken as u64;
        Poll::Ready(Ok(taken))
    }

    fn drain(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.rest.is_empty() {
            let rest = std::mem::take(&mut self.rest);
            match self.pass(cx, &rest) {
                Poll::Ready(Ok(0)) => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                Poll::Ready(Ok(taken)) => self.rest = rest.get(taken..).unwrap_or_default().to_vec(),
                Poll::Ready(Err(error)) => return Poll::Ready(Err(error)),
                Poll::Pending => {
                    self.rest = rest;
                    return Poll::Pending;
                }
            }
        }
        Poll::Ready(Ok(()))
    }

    fn write(&mut self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.drain(cx))?;
        let Some(mut noise) = self.noise.take() else { return self.pass(cx, bytes) };
        noise.extend_from_slice(bytes);
        match memmem::find(&noise, &self.mark) {
            Some(at) => self.rest = noise.get(at + self.mark.len()..).unwrap_or_default().to_vec(),
            None if noise.len() > NOISE_CAP => {
                return Poll::Ready(Err(io::Error::other("too much other output before the command's own")));
            }
            None => self.noise = Some(noise),
        }
        // The command may wait for an answer to these bytes before it prints more.
        if let Poll::Ready(Err(error)) = self.drain(cx) {
            return Poll::Ready(Err(error));
        }
        Poll::Ready(Ok(bytes.len()))
    }
}

impl Framed {
    fn with<T>(&self, act: impl FnOnce(&mut State) -> T) -> T {
        act(&mut self.0.lock())
    }
}

impl AsyncWrite for Framed {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.with(|state| state.write(cx, bytes))
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.with(|state| {
            ready!(state.drain(cx))?;
            Pin::new(&mut state.inner).poll_flush(cx)
        })
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(cx)
    }
}

impl SinkHandle {
    /// The expected maximum and the number of bytes that arrived, if those were too many.
    pub(super) fn too_many(&self) -> Option<(u64, u64)> {
        let state = self.0.lock();
        state.too_many.map(|came| (state.most, came))
    }

    /// Passes on what is left, closes the inner writer, and returns the number of bytes and their SHA-256 in hex.
    pub(super) async fn finish(&self) -> io::Result<(u64, String)> {
        std::future::poll_fn(|cx| {
            let mut state = self.0.lock();
            ready!(state.drain(cx))?;
            Pin::new(&mut state.inner).poll_shutdown(cx)
        })
        .await?;
        let state = self.0.lock();
        if state.noise.is_some() {
            return Err(io::Error::other("the start of the output is missing"));
        }
        Ok((state.bytes, hex(&state.hash.clone().finalize())))
    }
}
