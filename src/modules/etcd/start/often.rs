//! Makes members take snapshots more often than by default while another hop is to follow: with two files beside the unit, or a line in the
//! configuration file. They are added with one swap of the program and removed with the next.

use crate::etcd::host::config_file::{with_snapshots, without_snapshots};
use crate::etcd::host::facts::Facts;
use crate::etcd::host::wanted::Wanted;
use crate::etcd_rules::First;
use crate::remote::{Change, RemoteError, RemotePath};
use crate::{Call, Failure, refused};

use super::files::{Files, besides};

/// The number of entries between two snapshots. etcd's own default is 10 000 to 100 000, and a cluster that is upgraded through several releases
/// would have to be filled with that many writes. Each snapshot costs two fsyncs, so a cluster that takes 500 writes a second makes five snapshots a
/// second.
pub(crate) const EVERY: u64 = 100;

/// The name sorts last, since drop-ins are read in order of their names.
const NAME: &str = "zz-quorate-snapshots";

/// The option for the number of entries between two snapshots, in every release: on the command line, and in the environment.
const OPTION: &str = "snapshot-count";
const VARIABLE: &str = "ETCD_SNAPSHOT_COUNT";

/// The drop-in's first line. Like the other texts of these files, it is compared with the file on the host.
const HEAD: &str = "# quorate removes this file with the next step of the upgrade, which needs a recent raft snapshot of every member.\n";
/// The comment in a drop-in that repeats the command.
const OVERRIDES: &str =
    "# Until then, it overrides ExecStart= in the unit's other files with the same command and one more option.\n";
/// The comment in the environment file.
const SEE_DROP_IN: &str = "# Written by quorate; see zz-quorate-snapshots.conf.\n";

/// These comments, each with its wording in earlier releases.
const FORMER: [(&str, &str); 3] = [
    (
        HEAD,
        "# Put here by quorate until the next hop of an upgrade, which needs a young raft snapshot of every member.\n",
    ),
    (
        OVERRIDES,
        "# The command is that of the unit's other files, with one more option; until this file is gone it counts, and theirs does not.\n",
    ),
    (SEE_DROP_IN, "# As zz-quorate-snapshots.conf says.\n"),
];

/// Returns one of the two files as earlier releases wrote it. A member that has it in that form is not restarted for a comment.
pub(crate) fn former_text(file: &Wanted) -> Option<String> {
    let text = file.text.clone().filter(|_| file.own && is_own(&file.dest))?;
    Some(FORMER.iter().fold(text, |text, (now, former)| text.replace(now, former)))
}

/// Returns the paths of the drop-in and of the environment file that it names: that file is read after all others, so it overrides them.
fn places(facts: &Facts) -> (RemotePath, RemotePath) {
    let id = Some(facts.state.get("Id")).filter(|id| !id.is_empty()).unwrap_or(&facts.unit);
    let folder = RemotePath::root().join("etc/systemd/system").join(&format!("{id}.d"));
    (folder.join(&format!("{NAME}.conf")), folder.join(&format!("{NAME}.env")))
}

/// Whether the path is the drop-in. Its content is quorate's own, not the operator's settings.
pub(crate) fn is_drop_in(path: &RemotePath) -> bool {
    path.name().strip_prefix(NAME) == Some(".conf")
}

/// Returns the unit's environment files once this file is written or removed, if it is the drop-in and changes nothing else.
pub(crate) fn environment_files(facts: &Facts, file: &Wanted) -> Option<Vec<(RemotePath, bool)>> {
    let (drop_in, variables) = places(facts);
    let is_last = facts.state.drop_ins().iter().all(|other| other.name() <= drop_in.name());
    if file.dest != drop_in || !is_last || facts.flags.is_spoken(OPTION) {
        return None;
    }
    let others = facts.state.environment_files().into_iter().filter(|(path, _)| *path != variables);
    Some(others.chain(file.text.as_ref().map(|_| (variables.clone(), true))).collect())
}

/// Whether the drop-in has to repeat the command: a flag overrides the variable, and from 3.4 on etcd exits where both are set.
pub(crate) fn lacks_command(facts: &Facts, file: &Wanted) -> bool {
    is_drop_in(&file.dest) && file.text.is_some() && facts.flags.is_spoken(OPTION)
}

/// Returns the drop-in's text with the command as the unit's other files write it. If a flag is given twice, the last one counts (Go's package flag).
pub(crate) fn with_command(command: &str) -> String {
    format!("{HEAD}{OVERRIDES}[Service]\nExecStart=\nExecStart={command} --{OPTION}={EVERY}\n")
}

/// Whether a file is one of the two.
pub(crate) fn is_own(path: &RemotePath) -> bool {
    path.name().starts_with(NAME)
}

/// Removes the staged and kept copies of the two files, where the files themselves are gone and the member is healthy without them.
///
/// # Errors
/// When the host fails to remove them.
pub(crate) async fn clear(change: &Change, files: &Files) -> Result<(), RemoteError> {
    for file in files.changing.iter().filter(|file| is_own(&file.wanted.dest) && file.wanted.text.is_none()) {
        for left in [file.staged(), file.kept()] {
            change.remove(&left, false).await?;
        }
    }
    Ok(())
}

/// Removes the same copies where a killed run did not get to it: the run that resumes finds nothing to swap, and the two files gone.
///
/// # Errors
/// When the host fails to remove them.
pub(crate) async fn clear_left(call: &Call<'_>, change: &Change, facts: &Facts) -> Result<(), RemoteError> {
    let (drop_in, variables) = places(facts);
    for dest in [drop_in, variables] {
        if call.probe.stat(&dest, false).await?.is_none() {
            for left in besides(&dest) {
                change.remove(&left, false).await?;
            }
        }
    }
    Ok(())
}

/// Returns why the files would not change the member's snapshot count, if so. A path that includes a round for snapshots is then refused before its
/// first hop.
pub(crate) fn unreached(facts: &Facts) -> Option<String> {
    let spoken = facts.launch.as_ref().filter(|_| facts.flags.is_spoken(OPTION));
    let why = if let Some(launch) = spoken {
        let by = &launch.by;
        format!(
            "{by} starts it with `--{OPTION}`; remove the option there, or set it as {VARIABLE} in an environment file"
        )
    } else if facts.config.as_ref().is_some_and(|(path, text)| with_snapshots(path, text, EVERY).is_none()) {
        "its configuration file is not a plain mapping with one key per line, so quorate cannot add the option"
            .to_owned()
    } else {
        return None;
    };
    Some(format!(
        "every member must take a raft snapshot during the upgrade, so quorate temporarily lowers its snapshot count\n{why}"
    ))
}

/// Returns the two files as they should be for a member that is started now.
///
/// # Errors
/// When the host does not report which files exist, or the files would not affect the member.
pub(crate) async fn files(call: &Call<'_>, facts: &Facts, then: &[First]) -> Result<Vec<Wanted>, Failure> {
    let (drop_in, variables) = places(facts);
    if facts.config.is_none() && !then.contains(&First::Snapshot) {
        let mut gone = Vec::new();
        for dest in [drop_in, variables] {
            if call.probe.stat(&dest, false).await?.is_some() {
                gone.push(Wanted::own(dest, None));
            }
        }
        return Ok(gone);
    }
    put_there(facts, then)
}

/// Returns the files that make a member take snapshots more often.
///
/// # Errors
/// When the files would not affect the member.
pub(crate) fn more_often(facts: &Facts) -> Result<Vec<Wanted>, Failure> {
    put_there(facts, &[First::Snapshot])
}

fn put_there(facts: &Facts, then: &[First]) -> Result<Vec<Wanted>, Failure> {
    let host = facts.host();
    if let Some((path, text)) = &facts.config {
        return in_config_file(&host, facts, path, text, then);
    }
    if let Some(why) = unreached(facts) {
        return Err(refused(&host, why));
    }
    let (drop_in, variables) = places(facts);
    if facts.flags.is_spoken(OPTION) {
        return Ok(vec![Wanted::own(drop_in, Some(HEAD.to_owned()))]);
    }
    let unit = drop_in_text(&variables);
    let text = format!("{SEE_DROP_IN}{VARIABLE}={EVERY}\n");
    Ok(vec![Wanted::own(drop_in, Some(unit)), Wanted::own(variables, Some(text))])
}

/// Returns the drop-in's text. The `-` before the file's name lets the unit start without it (systemd.exec(5), `EnvironmentFile=`): one of the two
/// files is swapped before the other, and a host that loses power in between must come up. Without the `-`, systemd refuses the start, also by hand:
/// "unavailable resources" (seen in the lab 2026-11-27).
fn drop_in_text(variables: &RemotePath) -> String {
    format!("{HEAD}[Service]\nEnvironmentFile=-{variables}\n")
}

/// Sets the option in a line of the configuration file, where that file replaces variables.
fn in_config_file(
    host: &str,
    facts: &Facts,
    path: &RemotePath,
    text: &str,
    then: &[First],
) -> Result<Vec<Wanted>, Failure> {
    let new = match then.contains(&First::Snapshot) {
        true => with_snapshots(path, text, EVERY),
        false => Some(without_snapshots(text)),
    };
    match (new, unreached(facts)) {
        (Some(new), _) if new == text => Ok(Vec::new()),
        (Some(new), _) => Ok(vec![Wanted::own(path.clone(), Some(new))]),
        (None, why) => Err(refused(host, why.unwrap_or_default())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_starts_with_only_the_drop_in() {
        let variables =
            RemotePath::from_absolute("/etc/systemd/system/etcd.service.d/zz-quorate-snapshots.env").unwrap();
        let line = format!("EnvironmentFile=-{variables}");
        assert!(drop_in_text(&variables).lines().any(|found| found == line));
    }

    #[test]
    fn the_drop_in_of_an_earlier_release_is_recognized() {
        let path = RemotePath::from_absolute("/etc/systemd/system/etcd.service.d/zz-quorate-snapshots.conf").unwrap();
        let former = "# Put here by quorate until the next hop of an upgrade, which needs a young raft snapshot of every member.\n\
            # The command is that of the unit's other files, with one more option; until this file is gone it counts, and theirs does not.\n\
            [Service]\nExecStart=\nExecStart=/bin/etcd --snapshot-count=100\n";
        assert_eq!(former_text(&Wanted::own(path.clone(), Some(with_command("/bin/etcd")))).unwrap(), former);
        assert_eq!(former_text(&Wanted::own(path, None)), None);
    }
}
