//! Finds the member's data and log, and the member that wrote them, with one query to the host before each look at the cluster.

use crate::etcd_rules::{Flags, WalIdentity, identity};
use crate::events::Fault;
use crate::remote::{Probe, RemotePath};
use crate::{Failure, refused};

/// A member's data on its host.
#[derive(Clone)]
pub(crate) struct Data {
    /// The data directory, absolute and without links.
    pub(crate) dir: RemotePath,
    /// The directory of the write-ahead log.
    pub(crate) wal_dir: RemotePath,
    /// The member and cluster that wrote the data.
    pub(crate) identity: WalIdentity,
}

/// `$1` the data directory, `$2` the log directory, or empty if none is named: then the log is below `member`, or directly in the data directory,
/// where the first 2.0 releases had it (2.0.0 seen in the lab). Prints both without links and the name of the newest segment, each followed by NUL,
/// and then the first 512 bytes of that segment; without a log it prints the data directory alone. Segment names sort by number.
const LOOK: &str = r#"
real() { readlink -e -- "$1" || { printf '%s leads nowhere\n' "$1" >&2; return 1; }; }
data=$(real "$1") || exit 1
if [ -n "$2" ]; then log=$(real "$2") || exit 1; set -- "$log"; else set -- "$data/member/wal" "$data/wal"; fi
printf '%s\0' "$data"
for log; do
    [ -d "$log" ] || continue
    newest=
    for file in "$log"/*.wal; do [ ! -e "$file" ] || newest=${file##*/}; done
    printf '%s\0' "$log" "$newest"
    [ -z "$newest" ] || head -c 512 -- "$log/$newest"
    exit
done
"#;
/// Prints the disk usage of folders in KiB; a folder within another one is counted once. Old data that a restore has moved aside does not count.
const SIZE: &str = r#"du -skc --exclude="$1/*.before-*" -- "$@" 2>/dev/null | tail -n 1 | cut -f1"#;
/// `$1` a process, `$2` a directory. Succeeds if the process has a file in the directory open.
const HOLDS: &str = r#"
dir=$(readlink -f -- "$2") || exit 1
for fd in /proc/"$1"/fd/*; do case $(readlink "$fd") in "$dir"/*) exit 0 ;; esac; done
exit 1
"#;

impl Data {
    /// Finds the data of a process with this working folder and these options.
    ///
    /// # Errors
    /// Refuses when there is no member's log.
    pub(crate) async fn find(probe: &Probe, cwd: &str, flags: &Flags) -> Result<Self, Failure> {
        let host = probe.name();
        let dir = directory(host, cwd, &flags.data_dir())?;
        let log = flags.wal_dir().map(|dir| directory(host, cwd, dir)).transpose()?;
        let args = [dir.as_str(), log.as_ref().map_or("", RemotePath::as_str)];
        let ran = probe.script("look at the data", LOOK, &args, None).await?;
        if !ran.success() {
            return Err(refused(host, format!("cannot look at the data: {}", ran.words())));
        }
        let mut parts = ran.stdout.splitn(4, |byte| *byte == 0);
        let found = text(parts.next()).and_then(RemotePath::from_absolute);
        let wal_dir = text(parts.next()).and_then(RemotePath::from_absolute);
        let segment = text(parts.next());
        let head = parts.next().unwrap_or_default();
        let dir = found.ok_or_else(|| refused(host, format!("{dir} does not lead to a valid directory path")))?;
        let file = wal_dir.as_ref().zip(segment).and_then(|(wal_dir, name)| wal_dir.child(name));
        let Some((wal_dir, file)) = wal_dir.zip(file) else {
            let dir = log.unwrap_or_else(|| dir.join("member/wal"));
            return Err(refused(host, format!("no write-ahead log in {dir}: no member has run from this directory")));
        };
        let identity = identity(head).map_err(|fault| refused(host, format!("{file}: {fault}")))?;
        Ok(Self { dir, wal_dir, identity })
    }

    /// Whether the process has a file of the log open. Options and files may have changed since the process started, but its open files show where it
    /// writes.
    ///
    /// # Errors
    /// As [`Probe::script`].
    pub(crate) async fn is_written_by(&self, probe: &Probe, pid: u32) -> Result<bool, Failure> {
        let args = [pid.to_string(), self.wal_dir.to_string()];
        let args = args.each_ref().map(String::as_str);
        Ok(probe.script("look at the process's log", HOLDS, &args, None).await?.success())
    }

    /// Returns the disk usage of the data in bytes, including the log wherever it is.
    ///
    /// # Errors
    /// When `du` reports no size.
    pub(crate) async fn size(&self, probe: &Probe) -> Result<u64, Failure> {
        let dir = &self.dir;
        let ran = probe.script("measure the data", SIZE, &[dir.as_str(), self.wal_dir.as_str()], None).await?;
        let kib: Result<u64, _> = String::from_utf8_lossy(&ran.stdout).trim().parse();
        let kib = kib.map_err(|_| Failure::on(Fault::Failed, probe.name(), format!("du {dir}: {}", ran.words())))?;
        Ok(kib.saturating_mul(1024))
    }
}

/// Returns the directory that an option names, for a process that runs in `cwd`.
fn directory(host: &str, cwd: &str, dir: &str) -> Result<RemotePath, Failure> {
    let text = if dir.starts_with('/') { dir.to_owned() } else { format!("{cwd}/{dir}") };
    RemotePath::from_absolute(&text).ok_or_else(|| refused(host, format!("`{dir}` is not a valid directory path")))
}

fn text(part: Option<&[u8]>) -> Option<&str> {
    std::str::from_utf8(part?).ok()
}

#[cfg(test)]
mod tests {
    use super::SIZE;

    #[test]
    fn data_that_a_restore_has_moved_aside_is_not_measured() {
        let data = tempfile::tempdir().unwrap();
        for (folder, size) in [("member", 64 << 10), ("member.before-01J", 4 << 20)] {
            std::fs::create_dir(data.path().join(folder)).unwrap();
            let bytes: Vec<u8> = (0..size).map(|at: u32| at.wrapping_mul(2_654_435_761).to_be_bytes()[0]).collect();
            std::fs::write(data.path().join(folder).join("db"), bytes).unwrap();
        }
        let said = std::process::Command::new("sh").args(["-c", SIZE, "sh"]).arg(data.path()).output().unwrap().stdout;
        let kib: u64 = String::from_utf8(said).unwrap().trim().parse().unwrap();
        assert!((1..1024).contains(&kib), "{kib}");
    }
}
