//! Finds hidden keys of the v2 store, such as those of fleet and locksmith below `/_coreos.com`. No listing contains them, so their names are
//! searched for in the member's snapshots and log, where every key of the store was written once, and the member is then queried for each.

use std::time::Duration;

use futures_util::stream::{self, StreamExt as _, TryStreamExt as _};

use crate::etcd::host::facts::Facts;
use crate::etcd_rules;
use crate::remote::RunOptions;

/// The number of names queried at a time.
const AT_ONCE: usize = 8;
/// Enough for five segments of the log and as many snapshots, on an old disk.
const DEADLINE: Duration = Duration::from_secs(180);
/// The most bytes of names that are read: some hundred thousand names.
const MOST: usize = 16 << 20;

/// `$1` is the data directory, `$2` the directory of the log. Prints the paths of keys with a hidden name, each up to the last such name. `/1` is the
/// part of the store that clients see (etcd v3.3.27 etcdserver/server.go, `StoreKeysPrefix`); in the log and in a snapshot a quotation mark follows
/// each path.
const SEARCH: &str = r#"
for file in "$1"/member/snap/*.snap "$2"/*.wal; do
    [ ! -e "$file" ] || [ -r "$file" ] || { echo "cannot read $file" >&2; exit 1; }
done
for file in "$1"/member/snap/*.snap "$2"/*.wal; do
    [ ! -e "$file" ] || tr -s '\000-\037' '\n' <"$file"
done | LC_ALL=C grep -a -o '/1\(/[^/"]*\)*/_[^/"]*' | LC_ALL=C sort -u
"#;

/// Returns the hidden names in the member's v2 store, the deepest first.
///
/// # Errors
/// The reason, as text: its files cannot be read, or the member does not answer.
pub(crate) async fn names(facts: &Facts) -> Result<Vec<String>, String> {
    let options = RunOptions { deadline: Some(DEADLINE), cap: Some(MOST), ..RunOptions::default() };
    let args = [facts.data.dir.as_str(), facts.data.wal_dir.as_str()];
    let ran = facts.client.probe().script_with("look for hidden keys of the v2 store", SEARCH, &args, options).await;
    let ran = ran.map_err(|error| error.to_string())?;
    if !ran.success() || ran.cut {
        let why = if ran.cut { "there are too many".to_owned() } else { ran.words() };
        return Err(format!("cannot list the hidden keys of the v2 store: {why}"));
    }
    let found = etcd_rules::hidden_names(&String::from_utf8_lossy(&ran.stdout));
    let asked = stream::iter(found).map(|name| async move { facts.client.v2_has(&name).await.map(|is| (name, is)) });
    let asked: Result<Vec<(String, bool)>, _> = asked.buffered(AT_ONCE).try_collect().await;
    let asked = asked.map_err(|error| format!("hidden keys of the v2 store: {error}"))?;
    Ok(asked.into_iter().filter_map(|(name, is_there)| is_there.then_some(name)).collect())
}

/// Adds the hidden names to the names directly below the root, except those below one of them.
///
/// # Errors
/// As [`names`].
pub(crate) async fn with_hidden(facts: &Facts, mut top: Vec<String>) -> Result<Vec<String>, String> {
    let hidden = etcd_rules::outermost(&names(facts).await?, &top);
    top.extend(hidden);
    Ok(top)
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn hidden_names_are_found_in_a_log_and_in_a_snapshot() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name).to_str().unwrap().to_owned();
        std::fs::create_dir_all(path("member/snap")).unwrap();
        std::fs::create_dir_all(path("member/wal")).unwrap();
        // A request as etcd writes it (etcdserverpb.Request): a tag and a length before the path, the tag of the value after it.
        let log = b"\x08\x01\x12\x03PUT\x1a\x2f/1/_coreos.com/updateengine/rebootlock/semaphore\"\x011(\0\0\0\0\x1a\x05/1/ab\"\x00";
        std::fs::write(path("member/wal/0-0.wal"), [&log[..], &[0; 70_000]].concat()).unwrap();
        let snapshot = r#"{"Root":{"Path":"/","Children":{"1":{"Path":"/1","Children":{"app":{"Path":"/1/app/_locks","Value":""}}}}}}"#;
        std::fs::write(path("member/snap/1-1.snap"), snapshot).unwrap();
        let ran =
            Command::new("/bin/sh").args(["-c", SEARCH, "quorate", &path(""), &path("member/wal")]).output().unwrap();
        assert!(ran.status.success());
        assert_eq!(String::from_utf8_lossy(&ran.stdout), "/1/_coreos.com\n/1/app/_locks\n");
    }
}
