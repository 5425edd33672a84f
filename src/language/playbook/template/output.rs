//! The limit on the output of a template.

use std::io;

/// The maximum output of one template in bytes: 256 times the largest configuration file that we know of.
pub(super) const OUTPUT: usize = 16 << 20;

/// An output buffer that refuses more than [`OUTPUT`] bytes.
pub(super) struct Capped {
    pub(super) bytes: Vec<u8>,
}

impl io::Write for Capped {
    fn write(&mut self, buf: &[u8]) -> io::Result<usize> {
        if self.bytes.len() + buf.len() > OUTPUT {
            return Err(io::Error::other("the output is too large"));
        }
        self.bytes.extend_from_slice(buf);
        Ok(buf.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
