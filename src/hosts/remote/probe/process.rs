//! Questions about services and their processes, and about the running system.

use std::collections::BTreeMap;

use super::Probe;
use super::unit::{PROPERTIES, UnitState, check_unit_name};
use crate::remote::{RemoteError, shell};

/// Prints parts of /proc/PID from inside that folder, each followed by the mark `$m`. `stat` is printed again at the end, since the number may belong
/// to another process by then.
macro_rules! parts {
    () => {
        r#"
# The name in it may hold anything, the end of a line too.
stat() { while IFS= read -r line || [ -n "$line" ]; do printf '%s ' "$line"; done <stat && printf %s "$m" || exit 1; }
stat
while read -r name real uid rest; do [ "$name" != Uid: ] || { printf %s "$uid"; break; }; done <status && printf %s "$m" || exit 1
printf %s "$m" | cat cmdline - environ && printf %s "$m" || exit 1
for link in exe cwd; do readlink -n "$link" && printf %s "$m" || exit 1; done
stat
"#
    };
}

/// `$1` lists the properties, `$2` is a unit, `$3` a mark that cannot occur in the parts. Prints systemd's data and, if a main process is running,
/// its parts. It is one question with few programs, because every host is asked before each stop, and most of the cost to a host is starting them.
const SERVICE: &str = concat!(
    r#"
n='
'
m=$3
said=$(systemctl --no-pager "$1" show -- "$2") || exit 1
printf %s "$said$m"
said=$n$said
case $said in *"${n}MainPID="[1-9]*) ;; *) exit 0 ;; esac
pid=${said#*"${n}MainPID="}
cd "/proc/${pid%%"$n"*}" 2>/dev/null || { echo "no such process" >&2; exit 1; }"#,
    parts!()
);
/// `$1` is a process, `$2` the mark.
const PROCESS: &str = concat!(
    r#"
m=$2
cd "/proc/$1" 2>/dev/null || { echo "no such process" >&2; exit 1; }
printf %s "$m""#,
    parts!()
);
/// The kernel's limit for arguments and environment together is 2 MiB by default (execve(2): a quarter of an 8 MiB stack).
const SERVICE_CAP: usize = 4 * 1024 * 1024;
const ENDED: &str = "its process has ended, or is a kernel thread";

/// The kernel's data about a process, as the host reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Process {
    /// Its arguments, the program's name first.
    pub cmdline: Vec<String>,
    /// Its environment as it was when it started.
    pub environ: BTreeMap<String, String>,
    /// The file that it runs, followed by ` (deleted)` if the file has been replaced since.
    pub exe: String,
    /// Its working folder.
    pub cwd: String,
    /// When it started, in clock ticks since boot; together with the process number this identifies it.
    pub start_ticks: u64,
    /// Its effective user.
    pub uid: u32,
}

impl Probe {
    /// systemd's data about a unit, as [`Probe::unit`] returns it, and its main process, if one is running.
    ///
    /// # Errors
    /// When the name is not valid, systemd does not answer, or the process belongs to a user whose processes we may not read.
    pub async fn service(&self, name: &str) -> Result<(UnitState, Option<Process>), RemoteError> {
        let act = format!("look at {name}");
        check_unit_name(&self.host, &act, name)?;
        let Some(mark) = shell::nonce() else { return Err(self.host.refused(&act, "no random numbers available")) };
        let printed = self.ask(&act, SERVICE, &[PROPERTIES, name, &mark], SERVICE_CAP).await?;
        let parts = split(&printed, mark.as_bytes());
        let state = self.state(&act, parts.first().copied().unwrap_or_default())?;
        if state.main_pid().is_none() {
            return Ok((state, None));
        }
        let ended = || self.host.answer(&act, ENDED);
        Ok((state, Some(process(&parts).ok_or_else(ended)?)))
    }

    /// The kernel's data about a process.
    ///
    /// # Errors
    /// When there is no process with that number, or it belongs to a user whose processes we may not read.
    pub async fn process(&self, pid: u32) -> Result<Process, RemoteError> {
        let act = format!("look at process {pid}");
        let Some(mark) = shell::nonce() else { return Err(self.host.refused(&act, "no random numbers available")) };
        let printed = self.ask(&act, PROCESS, &[&pid.to_string(), &mark], SERVICE_CAP).await?;
        process(&split(&printed, mark.as_bytes())).ok_or_else(|| self.host.answer(&act, ENDED))
    }

    /// The random ID of this boot.
    ///
    /// # Errors
    /// When the kernel does not report it.
    pub async fn boot_id(&self) -> Result<String, RemoteError> {
        let act = "ask for the boot ID";
        let printed = self.ask(act, "exec cat /proc/sys/kernel/random/boot_id", &[], 4096).await?;
        let text = String::from_utf8_lossy(&printed).trim().to_owned();
        if text.len() == 36 && text.bytes().all(|b| b.is_ascii_hexdigit() || b == b'-') {
            return Ok(text);
        }
        Err(self.host.answer(act, format!("expected a UUID, found {text:?}")))
    }
}

fn process(parts: &[&[u8]]) -> Option<Process> {
    let [_, stat, uid, cmdline, environ, exe, cwd, again, _] = parts else { return None };
    let start_ticks = start_ticks(stat)?;
    if start_ticks != self::start_ticks(again)? {
        return None;
    }
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let words = |bytes: &[u8]| -> Vec<String> {
        let whole = bytes.strip_suffix(b"\0").unwrap_or(bytes);
        if bytes.is_empty() { Vec::new() } else { whole.split(|byte| *byte == 0).map(text).collect() }
    };
    let pairs = words(environ);
    Some(Process {
        cmdline: words(cmdline),
        environ: pairs.iter().filter_map(|pair| pair.split_once('=')).map(|(k, v)| (k.into(), v.into())).collect(),
        exe: text(exe),
        cwd: text(cwd),
        start_ticks,
        uid: text(uid).parse().ok()?,
    })
}

/// Field 22 of /proc/PID/stat (proc_pid_stat(5)), counted after the last `)`, since the name before it may contain anything.
fn start_ticks(stat: &[u8]) -> Option<u64> {
    let text = String::from_utf8_lossy(stat);
    let (_, rest) = text.rsplit_once(')')?;
    rest.split_whitespace().nth(19)?.parse().ok()
}

fn split<'a>(mut bytes: &'a [u8], mark: &[u8]) -> Vec<&'a [u8]> {
    let mut parts = Vec::new();
    while let Some(at) = memchr::memmem::find(bytes, mark) {
        parts.push(bytes.get(..at).unwrap_or_default());
        bytes = bytes.get(at + mark.len()..).unwrap_or_default();
    }
    parts.push(bytes);
    parts
}
