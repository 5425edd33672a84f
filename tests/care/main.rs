//! Tests of cluster care other than upgrades, on real etcd clusters on real hosts: health, restart, defragmentation, reboots, and users' own
//! playbooks, which restart members in many forms.
//! The tests need root and what `scripts/setup` installs; without them every test here fails.
#![expect(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    reason = "a test stops at the first surprise"
)]

mod backups;
mod certificates;
mod defrag;
mod health;
mod installations;
mod interrupted;
mod jobs;
mod joining;
mod like_ssh;
mod logins;
mod members;
mod mending;
mod own_tasks;
mod pauses;
mod restart;

use std::process;
use std::sync::{Arc, LazyLock, Mutex};

use quorate_lab::runs::{Quorate, Ran, said};
use quorate_lab::{HEALTHY, Lab, Turn, Turns};

/// Limits how many labs run at the same time, across all test files.
static TURNS: Turns = Turns::new();

/// Returns a lab with three healthy members of 2.0.5, for one test at a time.
fn old() -> (&'static Lab, Turn) {
    static IN_USE: Mutex<()> = Mutex::new(());
    static LAB: LazyLock<Lab> =
        LazyLock::new(|| Lab::builder().name(&format!("care-20-{}", process::id())).start().expect("a lab"));
    let turn = TURNS.shared(&IN_USE);
    LAB.wait_healthy(HEALTHY).expect("the lab is well before each test");
    (&LAB, turn)
}

/// Returns a lab with three healthy members of 3.5.35, for one test at a time.
fn new() -> (&'static Arc<Lab>, Turn) {
    static IN_USE: Mutex<()> = Mutex::new(());
    static LAB: LazyLock<Arc<Lab>> = LazyLock::new(|| {
        let name = format!("care-35-{}", process::id());
        Arc::new(Lab::builder().name(&name).etcd("3.5.35").start().expect("a lab"))
    });
    let turn = TURNS.shared(&IN_USE);
    LAB.wait_healthy(HEALTHY).expect("the lab is well before each test");
    (&LAB, turn)
}

/// Runs a shipped playbook on a lab, with additional arguments.
fn run(lab: &Lab, playbook: &str, arguments: &[&str]) -> Ran {
    let state = tempfile::tempdir().unwrap();
    Quorate::playbook(lab, playbook, state.path()).args(arguments).run()
}

/// Returns the output of a script on each member's host.
#[track_caller]
fn all_said(lab: &Lab, script: &str) -> Vec<String> {
    lab.members().iter().map(|host| said(lab, &host.name, script).trim().to_owned()).collect()
}

/// Returns what identifies the current start of each member's etcd, and everything that quorate has left on its host.
fn untouched(lab: &Lab) -> Vec<String> {
    let script = "systemctl show etcd.service --property=InvocationID,NRestarts,MainPID; ls -R /var/lib/quorate 2>/dev/null; true";
    all_said(lab, script)
}
