//! Checks whether a member's log still has entries of the v2 store, on which 3.6 panics: once more before 3.5 is stopped for good. Also checks
//! whether the store itself has content, with which 3.6 does not start: additionally before the run restarts anything.
//!
//! The earlier snapshots cover the entries that existed then. But if `enable-v2` is on, each `/health` and each v2 write creates new ones
//! (etcd v3.5.35 etcdserver/api/etcdhttp/health.go), and a monitor may poll `/health`.

use std::time::Duration;

use semver::Version;

use crate::etcd::host::facts::Facts;
use crate::etcd::host::failures::without_host;
use crate::etcd::host::tool::{self, ETCDUTL, Tool};
use crate::etcd::release::scratch;
use crate::etcd_rules::{self, ENABLE_V2, Flags, V2Left, minor_of, since};
use crate::events::{Fault, Kind};
use crate::remote::{Attributes, Change, RemotePath, RunOptions};
use crate::{Call, Failure, refused};

/// Enough for a copy at 5 MiB/s of 64 MiB for each of five segments, and for reading it.
const DEADLINE: Duration = Duration::from_secs(120);

/// `$1` is etcdutl, `$2` the data directory, `$3` the directory of the log, `$4` a folder for a copy of both. The tool needs a directory that is not
/// in use; snapshots are copied first, so that the log's copy reaches at least as far. The tool treats a torn last record as the log's end. etcd fills the
/// last segment up to 64 MiB with zeros, which need not be written again.
const CHECK: &str = r#"
umask 077
tool=$1 data=$2 wal=$3 copy=$4
mkdir -p "$copy/member/snap" "$copy/member/wal" || exit 1
cp -p --sparse=always "$data"/member/snap/*.snap "$copy/member/snap/" 2>/dev/null
cp -p --sparse=always "$wal"/*.wal "$copy/member/wal/" || exit 1
exec "$tool" check v2store --data-dir "$copy" 2>&1
"#;

/// `$1` is a folder with a copy of the data directory. Prints the paths of hidden keys in its last snapshot, each up to the last hidden name: etcdutl
/// ignores them as listings do, and so does 3.6, which starts without them (3.6.16 seen in the lab).
const HIDDEN: &str = r#"
last=$(ls "$1/member/snap" | grep '\.snap$' | tail -n 1)
[ -n "$last" ] || exit 0
tr -s '\000-\037' '\n' <"$1/member/snap/$last" | LC_ALL=C grep -a -o '"Path":"/1\(/[^/"]*\)*/_[^/"]*' | cut -d'"' -f4 | LC_ALL=C sort -u | head -n 1000
"#;

/// Checks a member that is to leave 3.5 for 3.6; warns if the result is unknown. `next` are the options of its next start, and `tools` are those that
/// are swapped with it.
///
/// # Errors
/// A refusal if anything would keep the new version from starting.
pub(crate) async fn none(
    call: &Call<'_>,
    change: &Change,
    facts: &Facts,
    next: &Flags,
    tools: &[Tool],
    from: &Version,
    to: &Version,
) -> Result<(), Failure> {
    if !leaves_v2_behind(from, to) {
        return Ok(());
    }
    match looked(call, change, facts, tools, from).await? {
        Said::None => Ok(()),
        Said::Left(left, text) => judged(call, left, etcd_rules::skips_v2_check(next, to), to, &text),
        Said::Hidden(names) => judged_hidden(call, etcd_rules::skips_v2_check(next, to), to, &names),
        Said::Unknown(why) => {
            let text = format!("{}: cannot check whether its log has entries of the v2 store: {why}", call.host);
            (call.say)(Kind::Warning { text })
        }
    }
}

/// Checks the content of the store itself before anything is restarted, since no snapshot during the upgrade removes it: if a member runs 3.5 and 3.6
/// is staged for it. What is unknown now is checked again when the member's turn has come. That includes members that serve the v2 API, since the
/// data on the disk may have been deleted since, and only the next snapshot shows that (seen in the lab 2026-11-28).
///
/// Returns whether nothing of the v2 store is left, neither there nor in the log: then the member needs no further snapshot for the hop.
///
/// # Errors
/// As [`none`].
pub(crate) async fn no_content(
    call: &Call<'_>,
    change: &Change,
    facts: &Facts,
    next: &Flags,
    tools: &[Tool],
    to: &Version,
) -> Result<bool, Failure> {
    if minor_of(to) != (3, 6) {
        return Ok(false);
    }
    let runs = facts.awaited_view(call).await?.version.server;
    if !leaves_v2_behind(&runs, to)
        || !since::ETCDUTL_CHECKS_THE_LOG.holds(&runs)
        || facts.flags.tells_v2() == Some(true)
    {
        return Ok(false);
    }
    match looked(call, change, facts, tools, &runs).await? {
        Said::Left(left, text) if left != V2Left::Entries => {
            judged(call, V2Left::Content, etcd_rules::skips_v2_check(next, to), to, &text)?;
        }
        Said::Hidden(names) => judged_hidden(call, etcd_rules::skips_v2_check(next, to), to, &names)?,
        Said::None => return Ok(true),
        Said::Left(..) | Said::Unknown(_) => {}
    }
    Ok(false)
}

/// Judges hidden keys: they prevent the hop like others, though the new version starts with them.
fn judged_hidden(call: &Call<'_>, skipped: bool, to: &Version, names: &[String]) -> Result<(), Failure> {
    let text = hidden(to, names);
    match skipped {
        true => {
            let text = format!("{}: {}", call.host, text.lines().next().unwrap_or_default());
            (call.say)(Kind::Warning { text })
        }
        false => Err(refused(call.host, text)),
    }
}

fn hidden(to: &Version, names: &[String]) -> String {
    let ((name, value), names) = (ENABLE_V2, etcd_rules::first_names(names.iter().map(String::as_str)));
    format!(
        "its v2 store has hidden keys ({names}), which {to} silently drops\n\
         to move or delete them, set `{name}={value}` in the members' options and restart them one by one (`quorate run etcd-restart`); \
         `etcdctl` of the v2 API reads and removes them by name\n\
         then run the playbook again; it starts with a snapshot on each member"
    )
}

/// Whether a hop is the one from 3.5 to 3.6.
fn leaves_v2_behind(from: &Version, to: &Version) -> bool {
    minor_of(from) == (3, 5) && minor_of(to) == (3, 6)
}

/// Judges what is left: it prevents the hop, except for content that the new version was set to ignore.
fn judged(call: &Call<'_>, left: V2Left, skipped: bool, to: &Version, text: &str) -> Result<(), Failure> {
    let host = call.host;
    match left {
        V2Left::Content if skipped => {
            let ((name, value), text) = (etcd_rules::SKIP_CHECK, text.trim_start_matches("Error: "));
            let text = format!(
                "{host}: its v2 store has content ({text}), but {to} starts anyway, since `{name}` is `{value}`"
            );
            (call.say)(Kind::Warning { text })
        }
        V2Left::Content | V2Left::Both if !skipped => Err(refused(host, content(to, text))),
        V2Left::Content | V2Left::Entries | V2Left::Both => Err(refused(host, entries(to, text))),
    }
}

fn content(to: &Version, text: &str) -> String {
    let (name, value) = ENABLE_V2;
    format!(
        "its v2 store has content, with which {to} does not start ({text}); no snapshot helps, since each contains it too\n\
         nothing was stopped: set `{name}={value}` in the members' options and restart them one by one (`quorate run etcd-restart`); \
         delete the keys of the v2 store, including hidden ones, and its users and roles\n\
         then run the playbook again; it starts with a snapshot on each member"
    )
}

fn entries(to: &Version, text: &str) -> String {
    format!(
        "its log has entries of the v2 store after its last snapshot, on which {to} panics ({text})\n\
         nothing was stopped: remove `enable-v2` from the members' options, if it is on, and restart them one by one \
         (`quorate run etcd-restart`)\n\
         then run the playbook again; it starts with a snapshot on each member"
    )
}

/// Checks a copy of the data, and removes the copy again.
async fn looked(
    call: &Call<'_>,
    change: &Change,
    facts: &Facts,
    tools: &[Tool],
    version: &Version,
) -> Result<Said, Failure> {
    let folder = |name: String| scratch::folder(&format!("{name}-v2"));
    for lost in scratch::lost_names(call) {
        change.remove(&folder(lost), true).await?;
    }
    let scratch = folder(scratch::name(call));
    let there = tools.iter().find_map(|tool| tool.there(ETCDUTL, version));
    let said = look(call, change, facts, version, there, &scratch).await;
    let cleaned = change.remove(&scratch, true).await;
    let said = match said {
        Err(failure) if failure.fault == Fault::Unreachable => return Err(failure),
        Err(failure) => Said::Unknown(without_host(call.host, &failure)),
        Ok(said) => said,
    };
    cleaned?;
    let Said::Unknown(why) = said else { return Ok(said) };
    let why = why.lines().next().unwrap_or_default();
    Ok(Said::Unknown(why.to_owned()))
}

enum Said {
    /// Only hidden keys are left; contains their outermost names.
    Hidden(Vec<String>),
    /// Nothing is left.
    None,
    /// What is left, with the tool's own message.
    Left(V2Left, String),
    /// The check failed; contains the reason.
    Unknown(String),
}

async fn look(
    call: &Call<'_>,
    change: &Change,
    facts: &Facts,
    version: &Version,
    there: Option<&RemotePath>,
    scratch: &RemotePath,
) -> Result<Said, Failure> {
    let private = Attributes { mode: Some(0o700), ..Attributes::default() };
    change.mkdir(scratch, &private, true).await?;
    let etcdutl = match there {
        Some(path) => path.clone(),
        None => tool::of(call, change, &facts.program, &facts.machine, ETCDUTL, version, scratch).await?,
    };
    let copy = scratch.join("copy");
    let args = [etcdutl.as_str(), facts.data.dir.as_str(), facts.data.wal_dir.as_str(), copy.as_str()];
    let options = RunOptions { deadline: Some(DEADLINE), ..RunOptions::default() };
    let ran = change.script_with("look for entries of the v2 store", CHECK, &args, options).await?;
    if ran.success() {
        let found =
            change.probe().script("look for hidden keys of the v2 store", HIDDEN, &[copy.as_str()], None).await?;
        let names = etcd_rules::hidden_names(&String::from_utf8_lossy(&found.stdout));
        return Ok(if names.is_empty() { Said::None } else { Said::Hidden(etcd_rules::outermost(&names, &[])) });
    }
    let text = String::from_utf8_lossy(&ran.stdout).into_owned();
    // The tool's log comes before that, as lines of JSON.
    let last = text.lines().rev().find(|line| line.starts_with("Error")).or_else(|| text.lines().last());
    let text = last.map_or_else(|| ran.words(), |line| line.trim().to_owned());
    Ok(match etcd_rules::v2_left(&text) {
        Some(left) => Said::Left(left, text),
        None => Said::Unknown(text),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hop_to_3_6_is_distinguished_from_other_rounds() {
        let hop = |from: &str, to: &str| leaves_v2_behind(&from.parse().unwrap(), &to.parse().unwrap());
        assert!(hop("3.5.35", "3.6.16"));
        assert!(
            ![("3.5.35", "3.5.35"), ("3.6.16", "3.7.3"), ("3.4.13", "3.5.35")].iter().any(|(from, to)| hop(from, to))
        );
    }

    /// Hidden keys of the v2 store, which no listing shows, prevent its removal like any others.
    #[test]
    fn hidden_keys_are_found_in_a_snapshot_but_not_in_values() {
        let dir = tempfile::tempdir().unwrap();
        let snap = dir.path().join("member/snap");
        std::fs::create_dir_all(&snap).unwrap();
        let store = |path: &str| {
            let value = r#"\"Path\":\"/1/_of_a_value"#;
            format!(
                "\x01\x02{{\"Root\":{{\"Path\":\"/1\",\"Children\":{{\"a\":{{\"Path\":\"{path}\",\"Value\":\"{value}\"}}}}}}}}\x07"
            )
        };
        std::fs::write(snap.join("0000000000000002-0000000000000005.snap"), store("/1/_gone")).unwrap();
        std::fs::write(snap.join("0000000000000002-000000000000000a.snap"), store("/1/_coreos.com/fleet")).unwrap();
        std::fs::write(snap.join("db"), "").unwrap();
        let ran =
            std::process::Command::new("/bin/sh").args(["-c", HIDDEN, "quorate"]).arg(dir.path()).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&ran.stdout), "/1/_coreos.com\n");
        let text = hidden(&Version::new(3, 6, 16), &["/_coreos.com".to_owned()]);
        assert!(text.starts_with("its v2 store has hidden keys (/_coreos.com), which 3.6.16 silently drops"), "{text}");
    }

    #[test]
    fn each_kind_of_v2_remains_has_its_own_advice() {
        let to = Version::new(3, 6, 16);
        let of_store = content(&to, "Error: detected custom content in v2store");
        assert!(of_store.contains("`enable-v2=true`") && of_store.contains("users and roles"), "{of_store}");
        assert!(of_store.contains("no snapshot helps"), "{of_store}");
        let of_log = entries(&to, "Error: detected custom v2 content in WAL records");
        assert!(of_log.contains("remove `enable-v2`") && !of_log.contains("no snapshot helps"), "{of_log}");
    }
}
