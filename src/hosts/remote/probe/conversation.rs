//! Commands that talk with another program through their standard input and output.

use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};

use super::Probe;
use crate::remote::host::job::{Job, OUTPUT_CAP};
use crate::remote::sink::Sink;
use crate::remote::{Ran, RemoteError};
use crate::transport::Stdin;

impl Probe {
    /// Runs a program that reads `input` and writes `output` as it goes. Up to 64 MiB of its standard error are kept. Both streams are dropped when
    /// it ends.
    ///
    /// # Errors
    /// As for [`Probe::run`], and when a stream fails.
    #[doc(hidden)]
    pub async fn converse(
        &self,
        act: &str,
        argv: &[&str],
        input: impl AsyncRead + Send + Unpin + 'static,
        output: impl AsyncWrite + Send + Unpin + 'static,
        deadline: Duration,
    ) -> Result<Ran, RemoteError> {
        let mut job = Job::new(act, argv.to_vec());
        job.stdin = Stdin::Stream(Box::new(input));
        job.deadline = Some(deadline);
        job.error_cap = 64 * OUTPUT_CAP;
        Ok(self.host.perform_into(job, Sink::new(Box::new(output), u64::MAX)).await?.0)
    }
}
