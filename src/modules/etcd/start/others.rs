//! Checks that what is swapped belongs to this unit alone. If another process runs the same program, or other instances use the same template file,
//! their next start would use the new one, and nothing has checked that.

use crate::etcd::host::facts::Facts;
use crate::etcd::release::scratch;
use crate::events::Fault;
use crate::remote::{Probe, RemotePath};
use crate::{Failure, refused};

/// `$1` is a program, `$2` a control group, `$3` a process. Prints the processes that run this very file, or one that it replaced, and that are
/// neither that process nor in that group: for each, its number and the last part of its own group, which systemd names after the unit.
const RUNNING: &str = r#"
program=$(readlink -e -- "$1") || { echo "$1 leads nowhere" >&2; exit 1; }
for process in /proc/[0-9]*; do
    exe=$(readlink "$process/exe") || continue
    [ "$process/exe" -ef "$program" ] || [ "$exe" = "$program (deleted)" ] || continue
    own= unit=
    [ "${process#/proc/}" != "$3" ] || own=yes
    while read -r line; do
        group=${line#*:*:}
        case $line in 0::* | *:name=systemd:*) ;; *) continue ;; esac
        [ "$group" = / ] || unit=${group##*/}
        [ -z "$2" ] || case $group/ in "$2"/*) own=yes ;; esac
    done <"$process/cgroup"
    [ -n "$own" ] || printf '%s %s\n' "${process#/proc/}" "$unit"
done 2>/dev/null
exit 0
"#;

/// `$1` is a pattern of unit names; prints the units that systemd has loaded.
const LOADED: &str = r#"exec systemctl --no-pager --no-legend --plain --all list-units -- "$1""#;

/// Checks that only the unit's own process runs the program that is to be swapped.
///
/// # Errors
/// A refusal that names the other processes; or the host does not report them.
pub(crate) async fn program_is_its_own(probe: &Probe, facts: &Facts) -> Result<(), Failure> {
    let program = &facts.program;
    let unit = &facts.unit;
    let pid = facts.pid;
    let others = running(probe, program, facts.state.get("ControlGroup"), pid).await?;
    if others.is_empty() {
        return Ok(());
    }
    let others = others.join(", ");
    let what = format!(
        "{program} is the program of {unit} (process {pid}) and of {others}, which would also get the new program at the next start\n\
         give each its own program file, or stop the processes that are not needed; nothing was changed"
    );
    Err(refused(probe.name(), what))
}

async fn running(probe: &Probe, program: &RemotePath, group: &str, pid: u32) -> Result<Vec<String>, Failure> {
    const ACT: &str = "look who runs the program";
    let ran = probe.script(ACT, RUNNING, &[program.as_str(), group, &pid.to_string()], None).await?;
    if !ran.success() {
        return Err(Failure::on(Fault::Failed, probe.name(), format!("{ACT}: {}", ran.words())));
    }
    Ok(told(&String::from_utf8_lossy(&ran.stdout)))
}

/// Describes each process, except etcds that prove a backup: a killed run leaves one running until its time limit, and it is not started again.
fn told(printed: &str) -> Vec<String> {
    let named = |line: &str| match line.split_once(' ') {
        Some((_, unit)) if scratch::is_proof(unit) => None,
        Some((pid, unit)) if !unit.is_empty() => Some(format!("process {pid} ({unit})")),
        _ => Some(format!("process {}", line.trim())),
    };
    printed.lines().filter_map(named).collect()
}

/// Checks that no other instance of a template uses the unit's file.
///
/// # Errors
/// A refusal that names the other instances; or the host does not report them.
pub(crate) async fn file_is_its_own(probe: &Probe, facts: &Facts, fragment: &RemotePath) -> Result<(), Failure> {
    let Some((stem, kind)) = fragment.name().split_once("@.") else { return Ok(()) };
    let ran = probe.script("look for instances", LOADED, &[&format!("{stem}@*.{kind}")], None).await?;
    if !ran.success() {
        return Err(refused(probe.name(), format!("cannot list the instances of {fragment}: {}", ran.words())));
    }
    let id = Some(facts.state.get("Id")).filter(|id| !id.is_empty()).unwrap_or(&facts.unit);
    let mut others = loaded(&String::from_utf8_lossy(&ran.stdout));
    others.retain(|unit| unit != id);
    if others.is_empty() {
        return Ok(());
    }
    let unit = &facts.unit;
    let others = others.join(", ");
    let what = format!(
        "{fragment} is the unit file of {unit} and of {others}, which would also start with the new file; give {unit} its own drop-in"
    );
    Err(refused(probe.name(), what))
}

/// Returns the units of a list that are loaded.
fn loaded(list: &str) -> Vec<String> {
    let unit = |line: &str| {
        // A mark before the name means that the unit has failed.
        let mut words = line.split_whitespace().skip_while(|word| !word.contains('.'));
        let name = words.next()?;
        let load = words.next()?;
        (load == "loaded").then(|| name.to_owned())
    };
    list.lines().filter_map(unit).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::remote::RemoteHost;
    use crate::transport::LocalSession;

    #[test]
    fn a_leftover_etcd_of_a_backup_is_not_another_user_of_the_program() {
        let left = format!("{}.service", scratch::unit("01M8HS6WQ08EXVMQRVG7FNWYX6"));
        let printed = format!("12 {left}\n13 etcd-events.service\n14 \n");
        assert_eq!(told(&printed), ["process 13 (etcd-events.service)", "process 14"]);
    }

    #[tokio::test]
    async fn other_users_of_the_program_are_found_by_its_file() {
        let folder = tempfile::TempDir::new().unwrap();
        let at = |name: &str| folder.path().join(name);
        let path = |name: &str| RemotePath::from_absolute(at(name).to_str().unwrap()).unwrap();
        for name in ["etcd-2.0.5", "other"] {
            std::fs::copy("/bin/sleep", at(name)).unwrap();
        }
        std::os::unix::fs::symlink("etcd-2.0.5", at("etcd")).unwrap();
        let start = |name: &str| loop {
            // A thread that starts another program holds the copy open for an instant (execve(2), ETXTBSY).
            if let Ok(child) = std::process::Command::new(at(name)).arg("60").spawn() {
                return child;
            }
        };
        let mut children = [start("etcd"), start("etcd-2.0.5"), start("other")];
        let probe = Probe::new(RemoteHost::new(Arc::new(LocalSession::new("h1"))));
        let pids = children.each_ref().map(std::process::Child::id);
        let group = std::fs::read_to_string(format!("/proc/{}/cgroup", pids[0])).unwrap();
        let found = running(&probe, &path("etcd"), "/nowhere", pids[0]).await;
        // A program that was replaced since counts too: the next start runs the new file.
        std::fs::copy("/bin/sleep", at("new")).unwrap();
        std::fs::rename(at("new"), at("etcd-2.0.5")).unwrap();
        let replaced = running(&probe, &path("etcd"), "/nowhere", pids[0]).await;
        let groups = group.lines().filter(|line| line.starts_with("0::") || line.contains(":name=systemd:"));
        let groups: Vec<&str> = groups.filter_map(|line| line.splitn(3, ':').nth(2)).collect();
        let mut of_group = Vec::new();
        for group in groups.iter().filter(|group| **group != "/") {
            of_group.extend(running(&probe, &path("etcd"), group, 0).await.unwrap());
        }
        for child in &mut children {
            child.kill().unwrap();
            child.wait().unwrap();
        }
        for found in [found.unwrap(), replaced.unwrap()] {
            assert_eq!(found.len(), 1, "{found:?}");
            assert!(found[0].starts_with(&format!("process {}", pids[1])), "{found:?}");
        }
        assert_eq!(of_group, Vec::<String>::new());
        assert!(running(&probe, &path("none"), "", 0).await.is_err());
    }

    #[test]
    fn only_loaded_instances_of_a_template_unit_count() {
        let list = "etcd@a.service loaded active running etcd a\n\u{25cf} etcd@b.service loaded failed failed etcd b\n\
                    etcd@c.service not-found inactive dead etcd@c.service\n\n";
        assert_eq!(loaded(list), ["etcd@a.service", "etcd@b.service"]);
    }
}
