//! Connects two rsyncs through quorate: the output of each is the input of the other.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWrite, BufReader, DuplexStream, duplex};

use crate::Failure;
use crate::commands::command::LONGEST;
use crate::remote::{Probe, Ran};

/// Runs the client, whose remote shell takes over the script's input and output. The client's own output follows its messages, after a NUL.
const CLIENT: &str = r#"
exec 5<&0 6>&1 </dev/null
list=$("$@"); code=$?
printf '\0%s' "${list:+$list
}" >&2
exit $code
"#;

/// The client's remote shell. It prints the command for the server and a NUL, and then copies in both directions until the server has ended.
const SHELL: &str = concat!(
    r#"--rsh=/bin/sh -c 'shift; printf "%s\0" "$*" >&6; exec 7<&0 2>/dev/null; "#,
    r#"cat <&7 >&6 & exec 6>&- 7<&-; cat <&5; kill $!; exit 0' rsh"#
);

/// How many bytes of files may wait for the side that receives them.
const FOR_FILES: usize = 1024 * 1024;

/// How many bytes may wait for the side that sends files. It reads no checksums while it sends, and a full buffer would hold up both directions.
const FOR_CHECKSUMS: usize = 1024 * 1024 * 1024;

/// The longest command for the server, in bytes.
const LONGEST_COMMAND: u64 = 1024 * 1024;

/// Runs the client with these words, of which the last two are the paths, and the server that it asks for. The result is the client's, with the
/// messages of both.
pub(super) async fn run(argv: &[String], client: &Probe, server: &Probe, is_pull: bool) -> Result<Ran, Failure> {
    let (options, paths) = argv.split_at(argv.len().saturating_sub(2));
    let mut words = vec!["/bin/sh", "-c", CLIENT, "synchronize"];
    words.extend(options.iter().map(String::as_str));
    // Of several remote shells, rsync takes the last.
    words.extend(["--blocking-io", SHELL]);
    words.extend(paths.iter().map(String::as_str));
    let (to_server, from_client) = duplex(if is_pull { FOR_CHECKSUMS } else { FOR_FILES });
    let (to_client, from_server) = duplex(if is_pull { FOR_FILES } else { FOR_CHECKSUMS });
    let (to_server, to_client) = (Lenient(to_server), Lenient(to_client));
    let (asked, served) = tokio::join!(
        client.converse("run rsync", &words, from_server, to_server, LONGEST),
        serve(server, from_client, to_client)
    );
    let (served, mut ran) = (served?, asked?);
    let at = ran.stderr.iter().rposition(|byte| *byte == 0).unwrap_or(ran.stderr.len());
    ran.stdout = ran.stderr.split_off(at).into_iter().skip(1).collect();
    if let Some(served) = served.filter(|served| !served.success()) {
        ran.stderr.splice(0..0, served.stderr);
        ran.rc = if ran.success() { served.rc } else { ran.rc };
    }
    Ok(ran)
}

/// Runs the command that the client asks for; `None` if the client ends before it asks.
async fn serve(server: &Probe, input: DuplexStream, output: Lenient) -> Result<Option<Ran>, Failure> {
    let (mut input, mut command) = (BufReader::new(input), Vec::new());
    let read = (&mut input).take(LONGEST_COMMAND).read_until(0, &mut command).await;
    if read.is_err() || command.pop() != Some(0) {
        return Ok(None);
    }
    let command = String::from_utf8_lossy(&command);
    Ok(Some(server.converse("run rsync", &["/bin/sh", "-c", &command], input, output, LONGEST).await?))
}

/// A stream that drops what its reader no longer takes, so that the writer's own result and messages are still seen.
struct Lenient(DuplexStream);

impl AsyncWrite for Lenient {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(cx, bytes).map(|written| written.or(Ok(bytes.len())))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(cx)
    }
}
