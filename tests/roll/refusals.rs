//! What is refused before anything is changed: exit code 3, the reason in words, and every host as it was. Most cases are in tests/refusals,
//! where each also runs in memory; those here need a real program, or a cluster that no recording has.
//!
//! Cases that no lab can show are tested on recorded answers in `src/modules/etcd_rules/`: two members that report themselves healthy but name different
//! leaders, and 2.0.2, of which there is no binary; 2.0.0 takes its place here.

use std::fs;
use std::path::{Path, PathBuf};

use quorate_lab::runs::{Quorate, Ran, Standing};
use quorate_lab::{Ends, Fault, HEALTHY, Lab, Loss, binaries, wait_until};
use sha2::{Digest as _, Sha256};

use crate::unrolled::{changes_nothing, lab};
use crate::{own_turn, to_2_1_1, turn};

/// A change on a host that is undone when this value is dropped, even if the test fails.
struct Undone<'a>(Box<dyn Fn() + 'a>);

impl Drop for Undone<'_> {
    fn drop(&mut self) {
        (self.0)();
    }
}

/// Applies a fault to a host until the returned value is dropped.
fn with_fault<'a>(lab: &'a Lab, fault: Fault, host: &'a str) -> Undone<'a> {
    lab.fault(&fault, host).unwrap();
    Undone(Box::new(move || lab.mend(&fault, host).unwrap()))
}

/// Fails the test unless the run was refused with all of these words.
#[track_caller]
fn refused(ran: &Ran, words: &[&str]) {
    ran.ended(3).says(words).says(&["refused before any change"]);
}

/// Runs the usual upgrade, which must be refused.
#[track_caller]
fn roll_is_refused(lab: &Lab, words: &[&str]) {
    refused(&changes_nothing(lab, |state| to_2_1_1(lab, state)), words);
}

/// Runs an upgrade to 2.1.1 with this program and its correct checksum, which must be refused.
#[track_caller]
fn program_is_refused(lab: &Lab, program: &Path, words: &[&str]) {
    let sum = sum(&fs::read(program).unwrap());
    refused(&changes_nothing(lab, |state| with_program(lab, state, program, &sum)), words);
}

fn with_program(lab: &Lab, state: &Path, program: &Path, sum: &str) -> Quorate {
    let roll = Quorate::upgrade(lab, state).var("etcd_version", "2.1.1");
    roll.var("etcd_binary", program).var("etcd_binary_sha256", sum)
}

fn sum(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

fn program(version: &str) -> PathBuf {
    binaries::folder(version).unwrap().join("etcd")
}

#[test]
fn refuses_while_a_member_is_down() {
    let _turn = turn();
    let lab = lab();
    let _fault = with_fault(lab, Fault::StopEtcd, "etcd2");
    roll_is_refused(lab, &["etcd2: etcd.service has no running process: it is inactive (dead)"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn refuses_while_an_isolated_member_still_acts_as_leader() {
    let _turn = turn();
    let lab = lab();
    let leader = |lab: &Lab| {
        let leaders = lab.status().into_iter().filter(|member| member.role.as_deref() == Some("leader"));
        leaders.map(|member| member.host).collect::<Vec<_>>()
    };
    let old = leader(lab).remove(0);
    let _fault = with_fault(lab, Fault::Link(Loss::Both, Ends::Peers), &old);
    wait_until("a second leader", quorate_lab::HEALTHY, || {
        let leaders = leader(lab);
        if leaders.len() == 2 { Ok(()) } else { Err(format!("{leaders:?}")) }
    })
    .unwrap();
    roll_is_refused(lab, &[&old]);
}

#[test]
#[ignore = "scripts/test --all"]
fn refuses_a_program_that_says_another_version() {
    let _turn = turn();
    let lab = lab();
    let folder = tempfile::tempdir().unwrap();
    let mut bytes = fs::read(program("2.0.5")).unwrap();
    // Nothing after the end of an ELF program is read: it runs as before, with another checksum.
    bytes.push(0);
    let path = folder.path().join("etcd");
    fs::write(&path, bytes).unwrap();
    // Only the host can find the version out, so the program was there for a moment, beside the one that runs.
    let sum = sum(&fs::read(&path).unwrap());
    let (state, standing) = (tempfile::tempdir().unwrap(), Standing::of(lab).without_folder_times());
    let ran = with_program(lab, state.path(), &path, &sum).run();
    standing.assert_same(&Standing::of(lab).without_folder_times());
    refused(&ran, &["reports another version", "expected 2.1.1", "found    2.0.5"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn refuses_the_running_program_under_another_version() {
    let _turn = turn();
    let lab = lab();
    program_is_refused(
        lab,
        &program("2.0.5"),
        &["is the program that already runs", "expected 2.1.1", "found    2.0.5"],
    );
}

#[test]
#[ignore = "scripts/test --all"]
fn refuses_a_source_that_may_panic_while_the_cluster_is_mixed() {
    let _turn = own_turn();
    let lab = Lab::builder().name(&format!("early-{}", std::process::id())).etcd("2.0.0").release("2.1.1");
    let lab = lab.start().unwrap();
    lab.wait_healthy(HEALTHY).unwrap();
    roll_is_refused(&lab, &["2.0.0", "may panic while the cluster is mixed"]);
}
