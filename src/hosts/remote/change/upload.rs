//! Writes files: whole or not at all, and on the disk before success is reported.

use sha2::{Digest, Sha256};
use tokio::io::AsyncRead;

use super::{Attributes, Change};
use crate::remote::probe::{carry_deadline, octal, ownership};
use crate::remote::sink::hex;
use crate::remote::{RemoteError, RemotePath, Stat, shell};
use crate::transport::Stdin;

/// Writes a temporary file beside the target, under a name that cannot be guessed, created with `O_EXCL` (the effect of `set -C`) and mode 0600. From
/// then on the script only uses the open file, through /proc/self/fd: in another user's folder, a name can be swapped for a link (CVE-2024-9902 is
/// Ansible's `chown` that followed one). The hash is taken of what the disk gives back. fsync of the file comes before the rename and fsync of the
/// folder after it: without the latter, a power cut undoes the rename.
/// A failed fsync may have dropped the pages, so it is never retried; the whole write must be.
/// Once the connection is gone, writing to standard error causes SIGPIPE, which would end the shell before it has cleaned up.
/// The file that remains if the host loses power or the shell is killed is called `.quorate-` and 32 hex digits.
/// Attributes that are not given are taken from the file that was there, or else are 0666 less the umask. The last line prints what is there now, as
/// [`Probe::stat`](crate::remote::Probe::stat) asks for it. With `$6`, the size of a large file, the script prints the file's mark instead (`sums.rs`), if nothing was
/// written to it since its sum was taken: such a file need not be read again.
const UPLOAD: &str = concat!(
    include_str!("../sum.sh"),
    r#"
set -u
dest=$1 sum=$2 mode=$3 owner=$4 name=$5 size=$6
[ -n "$mode" ] || old=$(umask)
umask 077
dir=${dest%/*}/; tmp=$dir$name
say() { echo "$*" >&2; exit 1; }
[ -d "$dir" ] || say "no such folder: $dir"
[ -L "$dest" ] || [ ! -d "$dest" ] || say "is a folder"
if [ -f "$dest" ] && [ ! -L "$dest" ]; then
    [ -n "$mode" ] || mode=$(stat -c %a -- "$dest") || exit 1
    case $owner in
        '') owner=$(stat -c %u:%g -- "$dest") || exit 1 ;;
        :*) owner=$(stat -c %u -- "$dest")$owner || exit 1 ;;
        *:*) ;;
        *) owner=$owner:$(stat -c %g -- "$dest") || exit 1 ;;
    esac
fi
[ -n "$mode" ] || mode=$(printf %04o $((0666 & ~0$old)))
trap 'rm -f -- "$tmp"' EXIT
trap 'exit 1' HUP INT TERM
trap '' PIPE
set -C; exec 3>"$tmp"; set +C
fd=/proc/self/fd/3
cat >&3 || say "the disk did not take it"
[ -z "$size" ] || written=$(stat -L -c %.9Y -- "$fd")
found=$(sha256 "$size" < "$fd") || exit 1
[ "${found%% *}" = "$sum" ] || say "expected SHA-256 $sum, found ${found%% *}: it did not arrive whole"
[ -z "$owner" ] || chown -- "$owner" "$fd" || exit 1
chmod -- "$mode" "$fd" || exit 1
sync "$fd" || say "fsync failed"
mv -fT -- "$tmp" "$dest" || exit 1
trap - EXIT
[ "$fd" -ef "$dest" ] || say "somebody else put another file there meanwhile"
sync -- "$dir" || say "written, but fsync of the folder failed"
if [ -n "$size" ]; then
    mark=$(stat -c '%d:%i:%s:%.9Y:%.9Z' -- "$dest")
    case $mark in *:*[0-9].[0-9]*:*[0-9].[0-9]*) [ "${mark%:*}" = "${mark%:*:*}:$written" ] || mark= ;; *) mark= ;; esac
    printf '%s' "$mark"
    exit
fi
exec find "$dest" -maxdepth 0 -printf '%y %m %U %G %s %T@ %i %D %n\0%u\0%g\0\0%l\0'
"#
);

/// What the host is told about the bytes that it receives.
struct Expected<'a> {
    /// The SHA-256, in hex.
    sum: &'a str,
    /// The size of an upload; empty for bytes that are written from memory.
    large: &'a str,
}

impl Change {
    /// Makes `path` a file with these bytes, atomically and durably; a link there is replaced, not followed.
    ///
    /// # Errors
    /// When the file could not be written. The old content is then still there, unless the message says something else: the last step, fsync of the
    /// folder, can fail too.
    pub async fn write(&self, path: &RemotePath, bytes: &[u8], attributes: &Attributes) -> Result<(), RemoteError> {
        self.written(path, bytes, attributes).await.map(drop)
    }

    /// Like [`Change::write`]; returns what is at the path then, if the host has said so.
    ///
    /// # Errors
    /// Those of [`Change::write`].
    pub async fn written(
        &self,
        path: &RemotePath,
        bytes: &[u8],
        attributes: &Attributes,
    ) -> Result<Option<Stat>, RemoteError> {
        let sum = hex(&Sha256::digest(bytes));
        let stdin = Stdin::Bytes(bytes.to_vec());
        let printed = self
            .put(
                &format!("write {path}"),
                path,
                stdin,
                bytes.len() as u64,
                Expected { sum: &sum, large: "" },
                attributes,
            )
            .await?;
        Ok(Stat::from_printed(&printed))
    }

    /// Like [`Change::write`], from a stream of `size` bytes whose SHA-256 in hex is known beforehand. The time limit allows for 64 KiB/s and is at
    /// least 60 s.
    ///
    /// # Errors
    /// When the file could not be written, or what arrived has another sum; see [`Change::write`].
    pub async fn upload(
        &self,
        path: &RemotePath,
        source: impl AsyncRead + Send + Unpin + 'static,
        size: u64,
        sha256: &str,
        attributes: &Attributes,
    ) -> Result<(), RemoteError> {
        let (stdin, sum) = (Stdin::Stream(Box::new(source)), sha256.to_ascii_lowercase());
        let printed = self
            .put(
                &format!("upload {path}"),
                path,
                stdin,
                size,
                Expected { sum: &sum, large: &size.to_string() },
                attributes,
            )
            .await?;
        if !printed.is_empty() {
            self.probe.host.sums.keep(&String::from_utf8_lossy(&printed), &sum);
        }
        Ok(())
    }

    async fn put(
        &self,
        act: &str,
        path: &RemotePath,
        stdin: Stdin,
        size: u64,
        expected: Expected<'_>,
        attributes: &Attributes,
    ) -> Result<Vec<u8>, RemoteError> {
        let Some(nonce) = shell::nonce() else {
            return Err(self.probe.host.refused(act, "no random numbers available"));
        };
        let name = format!(".quorate-{nonce}");
        let args = [path.as_str(), expected.sum, &octal(attributes), &ownership(attributes), &name, expected.large];
        self.probe.feed(act, UPLOAD, &args, stdin, carry_deadline(size)).await
    }
}
