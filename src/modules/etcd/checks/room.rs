//! Checks the free space on a host's disks, whether anything can be written there, and the memory for a second etcd.

use crate::etcd::host::data::Data;
use crate::remote::{Change, Probe, RemotePath, Space};
use crate::{Failure, refused};

/// Returns the free space at a path where something will be written.
///
/// # Errors
/// When nothing can be written there, however much space is free; so that this is known before the first member is touched.
pub(crate) async fn at(probe: &Probe, path: &RemotePath) -> Result<Space, Failure> {
    let space = probe.space(path).await?;
    match space.refuses {
        None if lacks_inodes(&space) => {
            let what = format!("{path} has hardly any free inodes on {}", space.mount);
            let next = "free some, then run again";
            Err(refused(probe.name(), what).with_next(next))
        }
        None => Ok(space),
        Some(why) => Err(cannot(probe.name(), &format!("{path}: {why} ({} on {})", space.device, space.mount))),
    }
}

/// Whether there are too few inodes for new files: a program or a snapshot, the copy of the previous one, and the temporary file that each is first
/// written to.
fn lacks_inodes(space: &Space) -> bool {
    space.inodes.is_some_and(|inodes| inodes < 16)
}

/// The space that a member's own disk must have free: when a log file is full, the log continues in the next one, and that file's space is allocated
/// at once, 64 MB (segments of 3.x; those of 2.x grow as large). A log without space ends the process; 2.0.5 then leaves half a record in it and
/// never starts again (seen in the lab 2026-11-28).
const SEGMENT: u64 = 64 << 20;

/// Checks that the member itself has room to keep writing once it is started again.
///
/// # Errors
/// When its disk, or that of its log, is nearly full or cannot be written to: that must be fixed before the rolling play, and an older program would
/// not help.
pub(crate) async fn for_the_member(probe: &Probe, data: &Data) -> Result<(), Failure> {
    for dir in [&data.dir, &data.wal_dir] {
        let space = at(probe, dir).await?;
        enough(dir, &space).map_err(|what| refused(probe.name(), what).with_next("free some space, then run again"))?;
    }
    Ok(())
}

fn enough(dir: &RemotePath, space: &Space) -> Result<(), String> {
    let risk = "a member that cannot write its log exits, whichever version it runs";
    if space.free < SEGMENT {
        let free = space.free >> 20;
        let needed = SEGMENT >> 20;
        return Err(format!("{dir} has {free} MiB free on {}, but its member needs {needed} MiB\n{risk}", space.mount));
    }
    Ok(())
}

/// `$1` is a member's data directory. Prints the KiB of memory that the kernel reports as available, and those of the member's largest database or
/// snapshot, which the first 2.0 releases keep directly in the data directory.
const MEMORY: &str = r#"
sed -n 's/^MemAvailable: *\([0-9]*\) kB$/\1/p' /proc/meminfo
find "$1/member/snap" "$1/snap" -type f -printf '%k\n' 2>/dev/null | sort -n | tail -n 1
"#;

/// Returns a warning if the host has little memory for a second etcd, which proves the backup beside the member: 1.5 times its database. This is not
/// a refusal: more of a memory-mapped database is in use than is needed, and if memory does run out, the kernel ends the second etcd
/// (`OOMScoreAdjust=` of its unit).
pub(crate) async fn little_memory(probe: &Probe, data: &Data) -> Result<Option<String>, Failure> {
    let ran = probe.script("look at the memory", MEMORY, &[data.dir.as_str()], None).await?;
    let told = String::from_utf8_lossy(&ran.stdout);
    let mut kib = told.lines().map(|line| line.trim().parse::<u64>().ok());
    // A kernel older than 3.14 does not report the available memory.
    let (Some(Some(available)), Some(Some(largest))) = (kib.next(), kib.next()) else { return Ok(None) };
    let needed = largest.saturating_mul(3) / 2;
    let host = probe.name();
    Ok((available < needed).then(|| {
        format!(
            "{host}: {} MiB of memory are available, but the etcd that verifies its backup may need {} MiB; if memory runs out, \
             the kernel kills that etcd, and the run stops before any member is touched",
            available >> 10,
            needed >> 10
        )
    }))
}

fn cannot(host: &str, what: &str) -> Failure {
    let next = "look for the cause in the kernel's log, then run again";
    refused(host, format!("nothing can be written to {what}")).with_next(next)
}

/// Each parameter is a path that will be written to. Sets the nearest existing folder's time to the time that it has, which is a write but changes
/// nothing; prints the path for which that fails.
const WRITES: &str = r#"
for path; do
    folder=$path
    while [ ! -d "$folder" ]; do folder=${folder%/*}; [ -n "$folder" ] || folder=/; done
    touch -c -m -r "$folder" -- "$folder" && sync -- "$folder" || { printf '%s' "$path"; exit 1; }
done
"#;

/// Checks that each of the paths can be written to, by writing: below an overlay, or on a file system that fails only on a write, nothing else
/// reveals it (ext4 that had met an error under an overlay, seen in the lab 2026-11-28).
///
/// # Errors
/// When one cannot be written to.
pub(crate) async fn takes_writes<const N: usize>(change: &Change, paths: [&RemotePath; N]) -> Result<(), Failure> {
    let paths = paths.map(RemotePath::as_str);
    let ran = change.script("write beside what is to be changed", WRITES, &paths, None).await?;
    if ran.success() {
        return Ok(());
    }
    Err(cannot(change.name(), &format!("{}: {}", String::from_utf8_lossy(&ran.stdout), ran.words())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_without_room_for_the_log_is_refused() {
        let dir = RemotePath::from_absolute("/var/lib/etcd").unwrap();
        let space = |free: u64, inodes: Option<u64>| Space {
            mount: dir.clone(),
            device: "/dev/vdb".to_owned(),
            free,
            inodes,
            refuses: None,
        };
        assert_eq!(enough(&dir, &space(64 << 20, None)), Ok(()));
        let what = enough(&dir, &space(12 << 20, None)).unwrap_err();
        assert!(
            what.starts_with("/var/lib/etcd has 12 MiB free on /var/lib/etcd, but its member needs 64 MiB\n"),
            "{what}"
        );
        let lacks = |inodes| lacks_inodes(&space(1 << 40, inodes));
        assert_eq!([lacks(None), lacks(Some(16)), lacks(Some(3))], [false, false, true]);
    }
}
