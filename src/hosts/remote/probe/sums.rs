//! Asks for the SHA-256 of a file, which the host reads only if it has changed.

use super::Probe;
use crate::remote::{RemoteError, RemotePath};

/// `$1` is a path; `$2` is "standing" to report links and missing files too; then come known marks and their sums. Prints the sum and the mark, or
/// `-` for a file that cannot be recognised later.
///
/// A mark consists of device, inode, size, and the times of the last write and the last change. The kernel sets the last one (inode(7), `st_ctime`):
/// writing into a file or replacing it always changes that time. Where stat(1) does not print such times, there is no mark. The mark is taken before
/// and after the file is read: a file that is written to in between is not remembered.
const SUM: &str = concat!(
    include_str!("../sum.sh"),
    r#"
if [ "$2" = standing ]; then
    if [ -L "$1" ]; then printf 'link:%s -' "$(readlink -- "$1")"; exit; fi
    [ -f "$1" ] || { printf 'none -'; exit; }
fi
[ -e "$1" ] || { ls -dL -- "$1" >/dev/null; exit 1; }
[ -f "$1" ] || { echo "not a regular file" >&2; exit 1; }
exec <"$1" || exit 1
shift 2
mark() {
    found=$(stat -L -c '%d:%i:%s:%.9Y:%.9Z' /proc/self/fd/0 2>/dev/null)
    case $found in *:*:*:*[0-9].[0-9]*:*[0-9].[0-9]*) printf %s "$found" ;; *) printf - ;; esac
}
before=$(mark)
while [ $# -gt 1 ]; do
    [ "$1" != "$before" ] || { printf '%s %s' "$2" "$1"; exit; }
    shift 2
done
size=${before#*:*:}
sum=$(sha256 "${size%%:*}") || exit 1
after=$(mark)
[ "$after" = "$before" ] || after=-
printf '%s %s' "${sum%% *}" "$after"
"#
);

impl Probe {
    /// The SHA-256 of a regular file, in hex.
    ///
    /// # Errors
    /// When the file cannot be read or is not a regular file.
    pub async fn sha256(&self, path: &RemotePath) -> Result<String, RemoteError> {
        self.summed(&format!("sha256sum {path}"), path, "").await
    }

    /// What is at a path, in the words that a transaction uses: `link:` and the link's text, a file's SHA-256, or `none`.
    ///
    /// # Errors
    /// When the path cannot be read.
    pub async fn standing(&self, path: &RemotePath) -> Result<String, RemoteError> {
        self.summed(&format!("look at {path}"), path, "standing").await
    }

    async fn summed(&self, act: &str, path: &RemotePath, how: &str) -> Result<String, RemoteError> {
        let known: Vec<(String, String)> = self.host.sums.known().iter().cloned().collect();
        let known = known.iter().flat_map(|(mark, sum)| [mark.as_str(), sum.as_str()]);
        let args: Vec<&str> = [path.as_str(), how].into_iter().chain(known).collect();
        // A link's text is at most 4096 bytes (path_resolution(7)).
        let printed = self.ask(act, SUM, &args, 8192).await?;
        let text = String::from_utf8_lossy(&printed);
        let odd = || self.host.answer(act, format!("expected 64 hex digits, found {text:?}"));
        let (said, mark) = text.rsplit_once(' ').ok_or_else(odd)?;
        if how == "standing" && (said == "none" || said.starts_with("link:")) {
            return Ok(said.to_owned());
        }
        if said.len() != 64 || !said.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f')) {
            return Err(odd());
        }
        if mark != "-" {
            self.host.sums.keep(mark, said);
        }
        Ok(said.to_owned())
    }
}
