//! Whether a folder has already what is in an archive.

use std::collections::HashMap;
use std::time::Duration;

use crate::remote::{RemotePath, RunOptions};
use crate::writing::attributes::{Mode, Sort, Wanted};
use crate::writing::deliver::failed;
use crate::{Call, Failure};

use super::archive::{Archive, is_wanted};
use super::zip::{Entry, Time};

/// The longest that tar or unzip may take, even for a large archive on a slow disk.
pub(super) const LONGEST: Duration = Duration::from_secs(24 * 3600);

/// What tar prints at the end of a line about a difference that counts. A wrong owner or group counts only for root, who would set it.
const DIFFERENCES: &[&str] = &[
    ": Mod time differs",
    ": Warning: Cannot stat: No such file or directory",
    ": Invalid owner",
    ": Invalid group",
    ": Symlink differs",
    ": Contents differ",
    ": Size differs",
];

/// Prints who we are and the umask, then for each name on standard input what is there: type, mode, owner, group, size and times. With `$1`, the CRC-32
/// of each file follows, which gzip writes at the end of what it packs.
const STATES: &str = r#"
printf '%s %s %s\0' "$(id -u)" "$(id -g)" "$(umask)"
names=$(cat | tr '\0' '\001')
printf %s "$names" | tr '\001' '\0' | xargs -0 -r sh -c '
    exec find "$@" -maxdepth 0 -printf "%y %m %U %G %s %T@ %TY%Tm%Td%TH%TM%TS\0%u\0%g\0%p\0"' find 2>/dev/null
[ -n "$1" ] || exit 0
printf '\0'
printf %s "$names" | tr '\001' '\0' | xargs -0 -r sh -c '
    for f; do
        [ -f "$f" ] && [ ! -L "$f" ] || continue
        printf "%s\0%s\0" "$(gzip -1nc < "$f" | tail -c 8 | od -An -N4 -tx1 | tr -d " \n")" "$f"
    done' sh
"#;

/// Whether the folder differs from the archive, as tar sees it.
pub(super) async fn tar(
    call: &Call<'_>,
    archive: &Archive,
    path: &RemotePath,
    dest: &RemotePath,
) -> Result<bool, Failure> {
    let argv = archive.tar(call, "--diff", path, dest);
    let options = RunOptions { chdir: Some(dest.clone()), deadline: Some(LONGEST), ..RunOptions::default() };
    let ran = call.probe.run_with(&argv, options).await?;
    let text = format!("{}\n{}", String::from_utf8_lossy(&ran.stdout), String::from_utf8_lossy(&ran.stderr));
    let root = call.probe.run(&["id", "-u"]).await?.stdout.trim_ascii() == b"0";
    let given = |name: &str| call.args.contains_key(name);
    let counts = |line: &str| {
        // An option such as `--strip-components` can leave an empty name, which is no difference.
        let empty = line.ends_with(": : Warning: Cannot stat: No such file or directory");
        !empty
            && (DIFFERENCES.iter().any(|end| line.ends_with(end))
                || (root && !given("owner") && line.ends_with(": Uid differs"))
                || (root && !given("group") && line.ends_with(": Gid differs"))
                || (!given("mode") && line.ends_with(": Mode differs")))
    };
    // tar's own limit of output is that of a probe: what was cut consists of differences.
    Ok(ran.cut || text.lines().any(counts))
}

/// Returns the names in an archive of tar, which must be readable and not empty.
pub(super) async fn tar_names(
    call: &Call<'_>,
    archive: &Archive,
    path: &RemotePath,
    dest: &RemotePath,
) -> Result<Vec<String>, Failure> {
    let mut argv = archive.tar(call, "--list", path, dest);
    argv.insert(1, "--quoting-style=literal".to_owned());
    let cap = Some(16 * 1024 * 1024);
    let options = RunOptions { chdir: Some(dest.clone()), deadline: Some(LONGEST), cap, ..RunOptions::default() };
    let ran = call.probe.run_with(&argv, options).await?;
    if !ran.success() {
        return Err(failed(call, path, &format!("tar cannot read the archive: {}", ran.words())));
    }
    let text = String::from_utf8_lossy(&ran.stdout);
    let names = text.lines().map(|name| name.strip_prefix('/').unwrap_or(name));
    let names: Vec<String> = names.filter(|name| is_wanted(call, name)).map(ToOwned::to_owned).collect();
    if names.is_empty() {
        return Err(failed(call, path, "found no files in archive. Empty archive files are not supported."));
    }
    Ok(names)
}

/// What is on the host under a name of the archive.
struct There<'t> {
    kind: char,
    mode: u32,
    uid: &'t str,
    gid: &'t str,
    size: u64,
    epoch: i64,
    local: &'t str,
    owner: &'t str,
    group: &'t str,
}

/// Whether the folder differs from a ZIP archive. An archive whose directory cannot be read counts as different.
pub(super) async fn zip(
    call: &Call<'_>,
    archive: &Archive,
    dest: &RemotePath,
    wanted: &Wanted,
) -> Result<bool, Failure> {
    let Some(entries) = &archive.entries else { return Ok(true) };
    let entries: Vec<&Entry> = entries.iter().filter(|entry| is_wanted(call, &entry.name)).collect();
    let names: String = entries.iter().map(|entry| format!("./{}\0", entry.name.trim_end_matches('/'))).collect();
    for sums in ["", "yes"] {
        let options = RunOptions {
            stdin: Some(names.clone().into_bytes()),
            chdir: Some(dest.clone()),
            deadline: Some(LONGEST),
            cap: Some(32 * 1024 * 1024),
            ..RunOptions::default()
        };
        let ran = call.probe.script_with(&format!("compare {dest}"), STATES, &[sums], options).await?;
        let text = String::from_utf8_lossy(&ran.stdout).into_owned();
        let (about, files) = text.split_once('\0').unwrap_or_default();
        let us: Vec<&str> = about.split(' ').collect();
        let (files, crcs) = files.split_once("\0\0").unwrap_or((files, ""));
        let files: Vec<&str> = files.split('\0').collect();
        let there: HashMap<&str, There<'_>> = files.chunks(4).filter_map(of_find).collect();
        let crcs: Vec<&str> = crcs.split('\0').collect();
        let crcs =
            crcs.chunks(2).filter_map(|pair| Some((*pair.get(1)?, u32::from_str_radix(pair.first()?, 16).ok()?)));
        let crcs: HashMap<&str, u32> = crcs.map(|(name, crc)| (name, crc.swap_bytes())).collect();
        let differs = |entry: &&Entry| {
            let name = format!("./{}", entry.name.trim_end_matches('/'));
            let Some(there) = there.get(name.as_str()) else { return true };
            let newer = call.flag("keep_newer") && entry.kind == 'f' && there.age(entry).is_gt();
            let crc = entry.kind == 'f' && !sums.is_empty() && crcs.get(name.as_str()) != Some(&entry.crc);
            !newer && (crc || there.differs(entry, wanted, &us, call.flag("keep_newer")))
        };
        if entries.iter().any(differs) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn of_find<'t>(fields: &[&'t str]) -> Option<(&'t str, There<'t>)> {
    let &[numbers, owner, group, name] = fields else { return None };
    let numbers: Vec<&str> = numbers.split(' ').collect();
    let &[kind, mode, uid, gid, size, epoch, local] = numbers.as_slice() else { return None };
    let there = There {
        kind: kind.chars().next()?,
        mode: u32::from_str_radix(mode, 8).ok()?,
        uid,
        gid,
        size: size.parse().ok()?,
        epoch: epoch.split('.').next()?.parse().ok()?,
        local: local.split('.').next()?,
        owner,
        group,
    };
    Some((name, there))
}

impl There<'_> {
    /// Compares the times: greater if the file on the host is newer.
    fn age(&self, entry: &Entry) -> std::cmp::Ordering {
        match &entry.time {
            Time::Epoch(time) => self.epoch.cmp(time),
            Time::Local(time) => self.local.cmp(time.as_str()),
        }
    }

    fn differs(&self, entry: &Entry, wanted: &Wanted, us: &[&str], keep_newer: bool) -> bool {
        let [uid, gid, umask] = us else { return true };
        let age = self.age(entry);
        let old = if keep_newer { age.is_lt() } else { age.is_ne() };
        if self.kind != entry.kind || (entry.kind == 'f' && (old || self.size != entry.size)) {
            return true;
        }
        let umask = u32::from_str_radix(umask, 8).unwrap_or(0o022);
        let plain = if entry.kind == 'd' { 0o777 } else { 0o666 };
        let sort = if entry.kind == 'd' { Sort::Folder } else { Sort::File };
        let given = wanted.mode.as_ref().and_then(|mode: &Mode| mode.bits(Some(self.mode), sort, None));
        let mode = given.or(entry.mode).unwrap_or(plain & !umask);
        let owned = |want: &Option<String>, name: &str, id: &str, ours: &str| match want {
            Some(want) => want == name || want == id,
            None => id == ours,
        };
        (entry.kind != 'l' && mode != self.mode)
            || !owned(&wanted.owner, self.owner, self.uid, uid)
            || !owned(&wanted.group, self.group, self.gid, gid)
    }
}
