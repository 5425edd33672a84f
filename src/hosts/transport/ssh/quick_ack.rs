//! A TCP connection that acknowledges every packet immediately.
//!
//! A jump host's sshd leaves Nagle's algorithm on towards us: sshd switches it off when a session starts (OpenSSH 9.2 `packet.c`,
//! `ssh_packet_set_interactive`), but a connection that only carries others never has a session. sshd's second short packet then waits for the
//! acknowledgement of the first, which our own system delays by 40 ms while we have nothing to send. On Linux `TCP_QUICKACK` ends that wait, but the
//! kernel may switch it off again at any time (tcp(7)), so it is set at each read. Measured in the lab, through a bastion, with 40 runs of `true` in
//! sequence: 2.3 s without it, 0.6 s with it.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

/// A TCP connection with immediate acknowledgements.
pub(super) struct QuickAck(pub(super) TcpStream);

impl QuickAck {
    #[cfg(target_os = "linux")]
    fn acknowledge(&self) {
        // This only affects speed: if it can't be set, everything still works.
        drop(self.0.set_quickack(true));
    }

    #[cfg(not(target_os = "linux"))]
    fn acknowledge(&self) {}
}

impl AsyncRead for QuickAck {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut self.0).poll_read(cx, buf);
        if read.is_ready() {
            self.acknowledge();
        }
        read
    }
}

impl AsyncWrite for QuickAck {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(cx, buf)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(cx)
    }
}
