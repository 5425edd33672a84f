//! The transaction that stops a unit, swaps its files and starts it again. It runs on the host and survives the session.
//!
//! The script `transaction.sh` does the work as a transient systemd unit; this module starts it, follows it and reads its result.

mod judged;
pub(super) mod kept;
mod log;
mod receipt;

use std::time::Duration;

pub use judged::{Judged, ReadAs};
pub use kept::{KeptState, KeptTransaction, Stands};
pub use log::LogLine;
pub use receipt::{Receipt, TransactionEnd};

use super::shell;
use super::{Fence, RemotePath, UnitState};

pub(super) const SCRIPT: &str = concat!(include_str!("companions.sh"), "\n", include_str!("transaction.sh"));

/// One file to swap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Swap {
    /// The file to replace, or a link to point elsewhere.
    pub target: RemotePath,
    /// The new file: on the same file system, with its final owner and mode.
    pub staged: RemotePath,
    /// The name under which the old file is kept.
    pub kept: RemotePath,
    /// SHA-256 of the staged file, in hex; `none` to remove the target.
    pub want: String,
    /// What is at the target now: SHA-256 in hex, `link:` and its text, or `none`.
    pub before: String,
    /// The new text of a link at the target; `None` means the staged file's path.
    pub link: Option<String>,
    /// Whether the file is only a tool beside the program, which starts just as well with the old one.
    pub beside: bool,
}

/// How the host itself checks that the program serves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Serve {
    /// The address on which the program listens.
    pub address: String,
    /// Its port.
    pub port: u16,
    /// The host name for requests: a program may only answer requests for a name that it knows.
    pub name: String,
    /// A path that returns 200 without depending on other hosts; `None` if the program uses TLS: then it only has to listen.
    pub path: Option<String>,
}

/// Whether the host may put the old files back by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TakeBack {
    /// The host may.
    Open,
    /// The host may only if each of these answers, and no answer contains its text.
    Ask(Vec<(Serve, String)>),
    /// The host may not.
    Closed,
}

/// Everything that a transaction needs to know.
#[derive(Clone, Debug)]
pub struct Transaction {
    /// The transaction's name, which is also its folder's: letters, digits and dashes.
    pub name: String,
    /// The unit.
    pub unit: String,
    /// The invocation of the unit that was examined; another one means that the unit was restarted by someone else.
    pub invocation: String,
    /// The files to swap.
    pub swaps: Vec<Swap>,
    /// The files that systemd has read now, and must still use when the unit is stopped, or started with the old files.
    pub read: ReadAs,
    /// If systemd must read its files again: the files that it must have read then.
    pub reload: Option<ReadAs>,
    /// The files on which the assessment of the start was based. A file that is swapped counts for as long as the old one is in place.
    pub judged: Vec<Judged>,
    /// The prefix of variables that would change how the unit's program starts, and which must not be set in systemd itself (systemctl(1),
    /// `set-environment`).
    pub foreign: &'static str,
    /// The folder of the write-ahead log, and the bytes, in hex, that its newest file must contain near its start.
    pub identity: Option<(RemotePath, String)>,
    /// How to check that the program serves.
    pub serve: Serve,
    /// Whether the old files may be put back.
    pub take_back: TakeBack,
    /// A file that the new program creates when it first opens the data; after that the old program cannot open it.
    pub no_return: Option<RemotePath>,
    /// The time limit for a stop: the unit's own `TimeoutStopSec` and a margin.
    pub stop: Duration,
    /// The time limit for the new program to serve.
    pub start: Duration,
    /// The time limit for the old program to serve, if it is put back.
    pub back: Duration,
    /// How long one process must have served, unless it is confirmed earlier.
    pub soak: Duration,
    /// How long to wait for permission to stop once everything is prepared; `None` if none is needed.
    pub leave: Option<Duration>,
}

/// The state of a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransactionState {
    /// There is no such transaction, or its unit never ran.
    NotBegun,
    /// The transaction is running; the last line of its log.
    Running(String),
    /// The transaction has ended.
    Ended(Receipt),
    /// The transaction started and is gone without a result: the host was powered off or accepts no writes, or the transaction was killed.
    Vanished {
        /// Whether it had reached the stop.
        stopped: bool,
    },
}

/// `$1` is the transaction's folder, `$2` its unit.
pub(super) const STATE: &str = r#"
if [ -f "$1/result" ]; then echo ended; cat "$1/result"; exit 0; fi
said=$(systemctl show -p ActiveState -p Description "$2") || exit 1
# No word of systemd is none about the transaction: it may be at work.
case $said in *ActiveState=?*) ;; *) echo "systemctl show $2: no ActiveState" >&2; exit 1 ;; esac
# The unit has one name for all transactions; which of them it runs its description says.
case $said in *"($1)"*)
    case $said in *=active* | *=activating* | *=deactivating*) echo running; tail -n 1 "$1/log" 2>/dev/null; exit 0 ;; esac
esac
if [ -f "$1/result" ]; then echo ended; cat "$1/result"; exit 0; fi
[ -f "$1/intent" ] || { echo none; exit 0; }
# That it stops the unit stands here before it does.
if grep -q ' stopping ' "$1/log" 2>/dev/null; then echo vanished; else echo idle; fi
"#;

/// `$1` is the transaction's unit. Prints how many seconds the transaction that is running in it may take by itself, there and back, according to its
/// plan; prints nothing if there is no plan. A plan from an older quorate has one time for both programs.
pub(super) const LONGEST: &str = r#"
said=$(systemctl show -p Description "$1") || exit 1
case $said in *"("/*")") dir=${said##*"("} dir=${dir%")"} ;; *) exit 0 ;; esac
[ -f "$dir/plan" ] || exit 0
. "$dir/plan" && echo $((stop_seconds * 2 + start_seconds + ${back_seconds:-$start_seconds} + soak_seconds + ${permission_seconds:-${leave_seconds:-0}}))
"#;

/// `$1` is the folder; then come a name and a text for each file in it. All files are written at once, since each further question during a member's
/// turn makes a rolling play longer. The folder must not exist: it might belong to another transaction.
pub(super) const LAY_OUT: &str = r#"
umask 077; set -u
dir=$1 home=${1%/*}; shift
mkdir -p -- "$home" && mkdir -- "$dir" || exit 1
while [ $# -gt 1 ]; do printf %s "$2" >"$dir/$1" || exit 1; shift 2; done
sync -- "$dir"/* "$dir" "$home"
"#;

/// `$1` is the transaction's unit, `$2` its folder. An old systemd has no `--collect`; there, a failed unit stays until `reset-failed`. A transient
/// service accepts nearly all properties of a service only from version 237 on (systemd v237 NEWS): before that, nothing runs after a shell that was
/// killed. Tried with 252.
pub(super) const BEGIN: &str = r#"
systemctl reset-failed "$1" 2>/dev/null
unit=$1 dir=$2; shift 2
if systemd-run --help | grep -q -- --collect; then set -- --collect; fi
version=$(systemctl --version | sed -n '1s/^systemd \([0-9]*\).*/\1/p')
[ "${version:-0}" -lt 237 ] || set -- "$@" --property=TimeoutStopSec=infinity --property="ExecStopPost=/bin/sh $dir/transaction.sh $dir left"
# The one before has written its result, and systemd is not through with its unit.
n=0
while [ "$(systemctl show -p ActiveState "$unit")" = ActiveState=deactivating ] && [ "$n" -lt 50 ]; do n=$((n + 1)); sleep 0.1; done
exec systemd-run --unit="$unit" "$@" --description="quorate: stop, swap, start ($dir)" /bin/sh "$dir/transaction.sh" "$dir"
"#;

impl Transaction {
    /// The parent folder of all transactions: on disk, since a receipt must survive a reboot, and accessible to root only.
    pub const HOME: &str = "/var/lib/quorate/windows";

    /// The name of the drop-in that gives the unit more time to start; it does not affect how the unit starts.
    pub(in crate::remote) const DROP_IN: &str = "zz-quorate-start.conf";

    /// The log's status word when the transaction is ready and waits for permission to stop.
    pub const READY: &str = "ready";

    /// The unit in which the transaction of `unit` runs: always the same name, so that systemd itself allows only one at a time.
    #[must_use]
    pub fn runs_as(unit: &str) -> String {
        format!("quorate-window-{}.service", unit.trim_end_matches(".service"))
    }

    /// The transaction's folder on the host.
    #[must_use]
    pub fn folder(name: &str) -> Option<RemotePath> {
        let sound = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
        sound.then(|| RemotePath::from_absolute(Self::HOME)).flatten().map(|folder| folder.join(name))
    }

    /// The longest time that the transaction may take by itself, there and back.
    #[must_use]
    pub fn longest(&self) -> Duration {
        self.stop * 2 + self.start + self.back + self.soak + self.leave.unwrap_or_default()
    }

    pub(super) fn plan(&self, fence: Option<&Fence>) -> String {
        let (take_back, _) = self.asked();
        let (dir, hex) = self.identity.as_ref().map_or(("", ""), |(dir, hex)| (dir.as_str(), hex.as_str()));
        let seconds = |duration: Duration| duration.as_secs().max(1).to_string();
        let port = self.serve.port.to_string();
        let beside: Vec<&str> = self.swaps.iter().filter(|swap| swap.beside).map(|swap| swap.target.as_str()).collect();
        shell::assignments(&[
            ("lock", fence.map_or("", |fence| fence.path.as_str())),
            ("run", fence.map_or("", |fence| fence.run.as_str())),
            ("unit", &self.unit),
            ("invocation", &self.invocation),
            ("reload", if self.reload.is_some() { "yes" } else { "no" }),
            ("read_old", &self.read.in_systemds_words()),
            ("read_new", &self.reload.as_ref().unwrap_or(&self.read).in_systemds_words()),
            ("foreign", self.foreign),
            ("beside", &beside.join("\n")),
            ("identity_dir", dir),
            ("identity_hex", hex),
            ("serve_address", &self.serve.address),
            ("serve_port", &port),
            ("serve_name", &self.serve.name),
            ("serve_http", if self.serve.path.is_some() { "yes" } else { "no" }),
            ("serve_path", self.serve.path.as_deref().unwrap_or("/")),
            ("way_back", take_back),
            ("no_return", self.no_return.as_ref().map_or("", RemotePath::as_str)),
            ("stop_seconds", &seconds(self.stop)),
            ("start_seconds", &seconds(self.start)),
            ("back_seconds", &seconds(self.back)),
            ("soak_seconds", &seconds(self.soak)),
            ("permission_seconds", &self.leave.map_or_else(|| "0".to_owned(), seconds)),
        ])
    }

    pub(super) fn asked(&self) -> (&'static str, String) {
        match &self.take_back {
            TakeBack::Open => ("open", String::new()),
            TakeBack::Closed => ("closed", String::new()),
            TakeBack::Ask(peers) => {
                let line = |(serve, closed): &(Serve, String)| {
                    let path = serve.path.as_deref().unwrap_or("/");
                    format!("{}\t{}\t{}\t{path}\t{closed}\n", serve.address, serve.port, serve.name)
                };
                ("ask", peers.iter().map(line).collect())
            }
        }
    }

    pub(super) fn files(&self) -> String {
        let line = |s: &Swap| {
            let link = s.link.as_ref().map_or_else(String::new, |text| format!("\t{text}"));
            format!("{}\t{}\t{}\t{}\t{}{link}\n", s.target, s.staged, s.kept, s.want, s.before)
        };
        self.swaps.iter().map(line).collect()
    }

    pub(super) fn judged(&self) -> String {
        self.judged.iter().map(Judged::line).collect()
    }
}

#[cfg(test)]
mod tests;
