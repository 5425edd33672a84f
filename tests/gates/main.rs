//! Ordinary ways to take all members down together, on real hosts: each takes turns, or is refused.
//! The tests need root and what `scripts/setup` installs; without them every test here fails.
#![expect(clippy::unwrap_used, reason = "a test stops at the first surprise")]

mod containers;
mod holding;
mod later;
mod logins;
mod other_runs;
mod silence;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use quorate_lab::runs::{Quorate, Ran, RollCall, said, two_at_once};
use quorate_lab::{HEALTHY, Lab, LabBuilder, Turn, Turns, wait_until};

/// Limits how many labs run at the same time, across all test files.
static TURNS: Turns = Turns::new();
/// Time for a keeper to let the stops of three members pass.
const LONG: Duration = Duration::from_secs(420);
/// A script whose stop waits at the gate.
const RESTART: &str = "shell: date; systemctl restart etcd";
/// Lists what gates leave on a host.
const LEFT: &str =
    "ls -d /run/quorate/gate* /run/systemd/system/quorate* 2>/dev/null; systemctl list-units --no-legend 'quorate-*'";

/// Three members of etcd.
struct Cluster {
    lab: Arc<Lab>,
    folder: tempfile::TempDir,
    _turn: Turn,
}

impl Cluster {
    fn new() -> Self {
        Self::of(Lab::builder().etcd("3.5.35"))
    }

    fn of(lab: LabBuilder) -> Self {
        let turn = TURNS.own();
        Self { lab: Arc::new(lab.start().unwrap()), folder: tempfile::tempdir().unwrap(), _turn: turn }
    }

    #[track_caller]
    fn on(&self, host: &str, script: &str) -> String {
        said(&self.lab, host, script).trim().to_owned()
    }

    /// Returns the output of a script on each host.
    #[track_caller]
    fn all(&self, script: &str) -> Vec<String> {
        self.lab.members().iter().map(|host| self.on(&host.name, script)).collect()
    }

    /// Waits until a script prints something on this many hosts.
    #[track_caller]
    fn wait_for(&self, hosts: usize, script: &str) {
        let prints = |host: &&quorate_lab::Host| {
            self.lab.exec(&host.name, &["sh", "-c", script]).is_ok_and(|ran| !ran.stdout.is_empty())
        };
        let count = || self.lab.members().iter().filter(prints).count();
        wait_until(script, LONG, || {
            Some(count()).filter(|now| *now != hosts).map_or(Ok(()), |now| Err(format!("{now} hosts")))
        })
        .unwrap();
    }

    /// Writes a file of systemd on all hosts.
    fn unit(&self, name: &str, text: &str) {
        self.all(&format!("file='/etc/systemd/system/{name}'; mkdir -p \"${{file%/*}}\"; cat >\"$file\" <<'END'\n{text}\nEND\nsystemctl daemon-reload"));
    }

    /// Returns what identifies the process of each member.
    fn lives(&self) -> Vec<String> {
        self.all("cut -d' ' -f1,22 /proc/$(pgrep -ox etcd || echo 0)/stat 2>/dev/null; true")
    }

    fn file(&self, text: &str) -> PathBuf {
        let file = tempfile::Builder::new().suffix(".yml").tempfile_in(self.folder.path()).unwrap();
        std::fs::write(file.path(), text).unwrap();
        file.keep().unwrap().1
    }

    fn state(&self) -> PathBuf {
        self.folder.path().join("state")
    }

    fn command(&self, words: &[&str]) -> Quorate {
        Quorate::new(&self.lab, words).hosts(&self.lab.inventory(), &self.lab.ssh_config()).state(&self.state())
    }

    fn play(&self, tasks: &[&str]) -> Quorate {
        let tasks: String = tasks.iter().map(|task| format!("  - {task}\n")).collect();
        self.command(&["run"]).arg(self.file(&format!("- hosts: all\n  gather_facts: false\n  tasks:\n{tasks}")))
    }

    fn last_report(&self) -> Ran {
        Quorate::new(&self.lab, &["report", "last", "--short"]).state(&self.state()).run()
    }

    /// Does something by which this many members restart, and no two are down at once as clients see it.
    #[track_caller]
    fn restarts(&self, members: usize, act: impl FnOnce() -> Ran) -> Ran {
        let (before, call) = (self.lives(), RollCall::begin(&self.lab));
        let ran = act();
        let (after, downs) = (self.lives(), call.end());
        assert!(two_at_once(&downs).is_none(), "{downs:?}\n{ran}");
        assert_eq!(before.iter().zip(&after).filter(|(old, new)| old != new).count(), members, "{ran}");
        ran
    }

    /// Runs tasks that restart all members one at a time, and leave nothing.
    #[track_caller]
    fn takes_turns(&self, tasks: &[&str]) {
        let ran = self.restarts(3, || self.play(tasks).run());
        ran.ended(0).says(&["3 of 3 members serving"]);
        assert_eq!(self.all(LEFT), [""; 3], "{ran}");
        self.lab.wait_healthy(HEALTHY).unwrap();
    }
}
