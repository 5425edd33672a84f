//! Finds the process of a unit that is etcd, and the path by which its program is started. The process that systemd knows may be another program: one
//! that starts etcd and stays (docker, sudo, a shell that does not `exec`). And `ExecStart` may name a program that etcd has replaced.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use semver::Version;

use super::failures::mark_not_started;
use crate::etcd_rules;
use crate::events::Fault;
use crate::remote::{Probe, Process, RemotePath, UnitState};
use crate::{Failure, Fleet, refused};

use super::launch::Launch;

/// The running etcd of a unit.
#[derive(Clone)]
pub(crate) struct Running {
    /// Its process ID.
    pub(crate) pid: u32,
    /// What the kernel reports about the process.
    pub(crate) process: Process,
    /// The path that starts the program; may be a link.
    pub(crate) program: RemotePath,
    /// The other command through which the unit starts etcd, if it does not do so directly.
    pub(crate) launch: Option<Launch>,
}

/// `$1` is the unit's process, `$2` the unit's control group, `$3` the program that its command names. Prints one word and its values, each after a
/// NUL: `none` if no process of the unit is etcd; `apart PID` if its root directory is not the host's; `itself PID PATH` if the unit starts the
/// program at that path; `program PID PATH` or `script PID PATH` if it starts a program or a script that starts this one.
///
/// etcd is recognised by the name of the function with which its program begins. Every release from 2.0 to 3.7 contains it, stripped or not, while
/// etcd's tools and programs that embed the server do not. The file is read and not run: a program that is not etcd may do anything with `--version`.
const FIND: &str = r#"
is_etcd() { grep -q -F -- /etcdmain.Main "$1" 2>/dev/null; }
below() { for one in $(cat "/proc/$1"/task/*/children 2>/dev/null); do echo "$one"; below "$one"; done; }
beside() {
    case $1 in '' | /) return ;; esac
    for process in /proc/[0-9]*; do
        while read -r line; do
            case ${line#*:*:}/ in "$1"/*) echo "${process#/proc/}"; break ;; esac
        done <"$process/cgroup"
    done 2>/dev/null
}
pid=$1
if ! is_etcd "/proc/$1/exe"; then
    readlink "/proc/$1/exe" >/dev/null || { echo "process $1 has ended" >&2; exit 1; }
    pid=
    for one in $(below "$1"; beside "$2"); do
        if is_etcd "/proc/$one/exe"; then pid=$one; break; fi
    done
    [ -n "$pid" ] || { printf none; exit 0; }
fi
root=$(stat -L -c %d:%i "/proc/$pid/root/." 2>/dev/null)
[ -z "$root" ] || [ "$root" = "$(stat -L -c %d:%i /.)" ] || { printf 'apart\0%s' "$pid"; exit 0; }
# A file that was replaced since is still the one that the unit starts.
leads() { [ "$1" -ef "/proc/$pid/exe" ] || is_etcd "$1"; }
if [ "$pid" = "$1" ] && { leads "$3" || [ ! -e "$3" ]; }; then printf 'itself\0%s\0%s' "$pid" "$3"; exit 0; fi
exe=$(readlink "/proc/$pid/exe") || exit 1
exe=${exe%" (deleted)"}
name=$(tr '\0' '\n' <"/proc/$pid/cmdline" | head -n 1) path=
case $name in
/*) path=$name ;;
*/*) path=$(cd "/proc/$pid/cwd/${name%/*}" && pwd -P)/${name##*/} ;;
?*)
    search=$(tr '\0' '\n' <"/proc/$pid/environ" | sed -n 's/^PATH=//p' | head -n 1)
    IFS=:
    for folder in $search; do
        if [ -f "$folder/$name" ] && [ -x "$folder/$name" ]; then path=$folder/$name; break; fi
    done
    ;;
esac
[ -n "$path" ] && leads "$path" || path=$exe
kind=program
[ "$(head -c 2 -- "$3" 2>/dev/null)" != '#!' ] || kind=script
printf '%s\0%s\0%s' "$kind" "$pid" "$path"
"#;

/// Returns the version that a program of etcd prints. `arch` is the machine that the unit names for it: without it, some releases exit first.
pub(crate) async fn version_of(probe: &Probe, program: &str, arch: Option<&str>) -> Result<Version, Failure> {
    let arch = arch.map(|arch| format!("{}={arch}", etcd_rules::UNSUPPORTED_ARCH));
    let named = arch.as_deref().map(|arch| ["env", arch]);
    let argv: Vec<&str> = named.iter().flatten().copied().chain([program, "--version"]).collect();
    let said = probe.run(&argv).await?;
    etcd_rules::from_binary_output(&said.stdout).map_err(|e| refused(probe.name(), format!("{program}: {e}")))
}

/// The programs of processes that are etcd itself, by host and process.
#[derive(Default)]
struct Known(Mutex<BTreeMap<String, RemotePath>>);

/// An answer of [`FIND`].
#[derive(Debug, PartialEq, Eq)]
enum Found {
    None,
    Apart { pid: u32 },
    Itself { path: RemotePath },
    Launched { pid: u32, path: RemotePath, by_script: bool },
}

impl Running {
    /// Looks for etcd among the processes of a unit whose main process is given.
    ///
    /// # Errors
    /// A refusal that names what runs instead; or the host does not answer.
    pub(crate) async fn find(
        fleet: &dyn Fleet,
        probe: &Probe,
        unit: &str,
        state: &UnitState,
        main: u32,
        process: Process,
    ) -> Result<Self, Failure> {
        let host = probe.name();
        let by = state.exec_start().into_iter().next().map(|start| start.path).unwrap_or_default();
        // A shell that is replaced by etcd keeps its process ID and start time, but not its program.
        let key = format!("{host} {main} {} {} {by}", process.start_ticks, process.exe);
        let kept = fleet.kept().of::<Known>();
        let known = || kept.0.lock();
        if let Some(program) = known().get(&key).cloned() {
            return Ok(Self { pid: main, process, program, launch: None });
        }
        match look(probe, main, state.get("ControlGroup"), &by).await? {
            Found::Itself { path } => {
                known().insert(key, path.clone());
                Ok(Self { pid: main, process, program: path, launch: None })
            }
            Found::Launched { pid, path, by_script } => {
                let parent = (pid != main).then(|| (main, process.exe.clone()));
                let process = if pid == main { process } else { probe.process(pid).await? };
                let launch = Launch::new(by, by_script, parent, &process);
                Ok(Self { pid, process, program: path, launch: Some(launch) })
            }
            Found::Apart { pid } => Err(refused(host, apart(unit, pid))),
            Found::None => {
                let failure = refused(host, not_etcd(unit, main, &process.exe));
                Err(if state.active_state() == "activating" { mark_not_started(fleet, failure) } else { failure })
            }
        }
    }
}

async fn look(probe: &Probe, main: u32, group: &str, by: &str) -> Result<Found, Failure> {
    const ACT: &str = "look which process is etcd";
    let ran = probe.script(ACT, FIND, &[&main.to_string(), group, by], None).await?;
    let failed = || Failure::on(Fault::Failed, probe.name(), format!("{ACT}: {}", ran.words()));
    if ran.success() { found(&ran.stdout).ok_or_else(failed) } else { Err(failed()) }
}

fn found(printed: &[u8]) -> Option<Found> {
    let text = std::str::from_utf8(printed).ok()?;
    let mut parts = text.split('\0');
    let kind = parts.next()?;
    if kind == "none" {
        return Some(Found::None);
    }
    let pid = parts.next()?.parse().ok()?;
    if kind == "apart" {
        return Some(Found::Apart { pid });
    }
    let path = RemotePath::from_absolute(parts.next()?)?;
    match kind {
        "itself" => Some(Found::Itself { path }),
        "program" | "script" => Some(Found::Launched { pid, path, by_script: kind == "script" }),
        _ => None,
    }
}

/// What to do if etcd is not a program of the host.
const ON_THE_HOST: &str = "quorate works on members that systemd starts as programs of the host; update a container or a static pod with the tool that runs it";

fn not_etcd(unit: &str, pid: u32, exe: &str) -> String {
    format!(
        "{unit} runs {exe} (process {pid}), which is not etcd, and no other process of the unit is etcd\n{ON_THE_HOST}"
    )
}

fn apart(unit: &str, pid: u32) -> String {
    format!(
        "the etcd of {unit} (process {pid}) runs in a container or with its own root directory, so its paths are not those of the host\n{ON_THE_HOST}"
    )
}

#[cfg(test)]
mod tests;
