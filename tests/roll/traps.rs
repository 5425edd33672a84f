//! Traps for operators who upgrade by hand: new members that do not serve, although each hop was done as its guide says. Each trap is first shown
//! without the cure, in the member's own words. Then the member gets its old program back, and quorate takes the same cluster past the trap. The
//! long walk (`walk.rs`) shows that the cures lose nothing and cost no further restart.

use std::process;

use quorate_lab::runs::{Quorate, Ran, assert_nothing_to_do, said, starts};
use quorate_lab::{Lab, LabBuilder, wait_until};

use crate::by_hand::{dies_of, hop, hop_unasked, journal, start, status, swap, v3};
use crate::options::UNIT;
use crate::walk::assert_no_trace;
use crate::{long_turn, own_turn};

/// The member that is upgraded first.
const FIRST: &str = "etcd1";

fn lab(name: &str) -> LabBuilder {
    Lab::builder().name(&format!("{name}-{}", process::id())).bastion(false)
}

/// Upgrades the whole cluster to a version with quorate.
#[track_caller]
fn quorate_passes(lab: &Lab, to: &str) -> Ran {
    let state = tempfile::tempdir().unwrap();
    let ran = Quorate::upgrade(lab, state.path()).to(to, lab).run();
    ran.ended(0).says(&[&format!("all 3 members run {to}")]);
    for member in lab.status() {
        assert!(member.healthy && member.version.as_deref() == Some(to), "{member:?}\n{ran}");
    }
    ran
}

/// Data of 2.3 with a raft snapshot, and no v3 write: 3.0 accepts it, but 3.1 looks for a snapshot of a database that never existed.
#[test]
#[ignore = "scripts/test --all"]
fn trap_a_3_1_panics_on_a_snapshot_of_2_3_without_a_v3_write() {
    let _turn = own_turn();
    let lab = lab("trap-a").etcd("2.3.8").release("3.1.20").start().unwrap();
    for host in lab.members() {
        said(&lab, &host.name, "echo ETCD_SNAPSHOT_COUNT=5 >>/etc/default/etcd");
    }
    hop(&lab, "2.3.8");
    said(&lab, FIRST, "for n in $(seq 20); do etcdctl set /trap/$n $n >/dev/null || exit 1; done");
    for host in lab.members() {
        wait_until("a raft snapshot", quorate_lab::HEALTHY, || {
            let found = said(&lab, &host.name, "find /var/lib/etcd/member/snap -name '*.snap'");
            if found.is_empty() { Err(host.name.clone()) } else { Ok(()) }
        })
        .unwrap();
        // A snapshot taken by 3.0 would also be a cure.
        said(&lab, &host.name, "sed -i /SNAPSHOT_COUNT/d /etc/default/etcd");
    }
    hop_unasked(&lab, "3.0.17");
    dies_of(&lab, FIRST, "3.1.20", "failed to find database snapshot file");
    swap(&lab, FIRST, "3.0.17");
    quorate_passes(&lab, "3.1.20").says(&["make the first write to the v3 store"]);
}

/// Entries of the v2 store are still in the log, though its last key is long gone: 3.6 does not start on them.
#[test]
#[ignore = "scripts/test --all"]
fn trap_b_3_6_panics_on_v2_entries_in_the_log() {
    let _turn = own_turn();
    let lab = lab("trap-b").etcd("3.5.35").enable_v2(true).release("3.6.16").release("3.7.3").start().unwrap();
    said(
        &lab,
        FIRST,
        "export ETCDCTL_API=2; for n in 1 2 3; do etcdctl set /trap $n && etcdctl rm /trap || exit 1; done",
    );
    dies_of(&lab, FIRST, "3.6.16", "detected disallowed v2 WAL for stage --v2-deprecation=write-only");
    swap(&lab, FIRST, "3.5.35");
    // The same run also gets past trap C: what 3.5 has written is in the log when 3.6 starts.
    quorate_passes(&lab, "3.7.3");
}

/// A member of 3.5 is not stopped for 3.6 while its log has entries of the v2 store after the last snapshot, or while the v2 store has content, as
/// reported by `etcdutl` for a copy.
///
/// Here such entries follow snapshots that are recent enough: no snapshot is taken for them, and 3.6 would exit on them.
#[test]
#[ignore = "scripts/test --all"]
fn v2_entries_after_the_last_snapshot_are_found_before_any_stop() {
    let _turn = own_turn();
    let lab = lab("trap-b2").etcd("3.5.35").enable_v2(true).release("3.6.16").start().unwrap();
    restarted(&lab, "echo ETCD_SNAPSHOT_COUNT=100 >>/etc/default/etcd");
    with_snapshots(&lab);
    said(&lab, FIRST, "export ETCDCTL_API=2; etcdctl set /trap 1 && etcdctl rm /trap");
    let (state, before) = (tempfile::tempdir().unwrap(), starts(&lab));
    let ran = Quorate::upgrade(&lab, state.path()).to("3.6.16", &lab).run();
    assert_eq!(starts(&lab), before, "{ran}");
    assert!(!ran.said.contains("to take a snapshot"), "{ran}");
    // The programs are already staged by then.
    ran.ended(2).says(&[
        "its log has entries of the v2 store after its last snapshot, on which 3.6.16 panics",
        "detected custom v2 content in WAL records",
        "nothing was stopped",
    ]);
    for host in lab.members() {
        assert_eq!(said(&lab, &host.name, "ls /var/lib/quorate/backups"), "", "{}: {ran}", host.name);
    }
    // The advice in the message helps.
    restarted(&lab, "sed -i /ENABLE_V2/d /etc/default/etcd");
    quorate_passes(&lab, "3.6.16");
}

/// The v2 store has content in the snapshots of members that no longer serve it: every further snapshot has that content too.
#[test]
#[ignore = "scripts/test --all"]
fn v2_content_in_a_snapshot_is_found_before_any_restart() {
    let _turn = own_turn();
    let lab = lab("trap-b3").etcd("3.5.35").enable_v2(true).release("3.6.16").start().unwrap();
    restarted(&lab, "echo ETCD_SNAPSHOT_COUNT=100 >>/etc/default/etcd");
    said(&lab, FIRST, "ETCDCTL_API=2 etcdctl set /trap 1");
    with_snapshots(&lab);
    restarted(&lab, "sed -i /ENABLE_V2/d /etc/default/etcd");
    let (state, before) = (tempfile::tempdir().unwrap(), starts(&lab));
    let ran = Quorate::upgrade(&lab, state.path()).to("3.6.16", &lab).run();
    assert_eq!(starts(&lab), before, "{ran}");
    // The programs are already staged by then.
    ran.ended(2).says(&["its v2 store has content, with which 3.6.16 does not start", "set `enable-v2=true` in"]);
    // The advice in the message helps.
    restarted(&lab, "echo ETCD_ENABLE_V2=true >>/etc/default/etcd");
    said(&lab, FIRST, "ETCDCTL_API=2 etcdctl rm /trap");
    quorate_passes(&lab, "3.6.16");
}

/// Changes each member's host and restarts the member, one after the other.
fn restarted(lab: &Lab, edit: &str) {
    for host in lab.members() {
        said(lab, &host.name, &format!("{edit} && systemctl restart etcd"));
        lab.wait_healthy(quorate_lab::HEALTHY).unwrap();
    }
}

/// Makes every member that takes a snapshot every 100 entries take one: the 150 writes cause one snapshot, and what follows causes none. Ages are
/// in whole seconds, so each process must first be old enough for the snapshot to be distinguished from its start.
fn with_snapshots(lab: &Lab) {
    older_than(lab, 5);
    said(lab, FIRST, "for n in $(seq 150); do ETCDCTL_API=3 etcdctl put /v3/$n $n >/dev/null || exit 1; done");
    for host in lab.members() {
        let taken = || match said(lab, &host.name, "ls /var/lib/etcd/member/snap").contains(".snap") {
            true => Ok(()),
            false => Err("none".to_owned()),
        };
        wait_until("a snapshot", quorate_lab::HEALTHY, taken).unwrap();
    }
}

/// Waits until each member's process has run for more than so many seconds.
fn older_than(lab: &Lab, seconds: u64) {
    for host in lab.members() {
        wait_until("a process that is old enough", quorate_lab::HEALTHY, || {
            let age = said(lab, &host.name, "ps -o etimes= -p $(systemctl show -p MainPID --value etcd)");
            let age: u64 = age.trim().parse().map_err(|_| age.clone())?;
            if age > seconds { Ok(()) } else { Err(format!("{age} s")) }
        })
        .unwrap();
    }
}

/// 3.5 writes its members and the cluster version as entries that 3.6 reads and 3.7
/// does not. In a cluster that is upgraded further at once, no snapshot lies between.
#[test]
#[ignore = "scripts/test --all"]
fn trap_c_3_7_panics_on_what_3_5_has_written() {
    let _turn = own_turn();
    let lab = lab("trap-c").etcd("3.5.35").release("3.6.16").release("3.7.3").start().unwrap();
    // A flag overrides the variable with which quorate asks for snapshots, so quorate rewrites the command for a while.
    let flag = "s/--election-timeout=1000/& --snapshot-count=50000/";
    restarted(&lab, &format!("sed -i '{flag}' {UNIT} && grep -q snapshot-count {UNIT} && systemctl daemon-reload"));
    hop(&lab, "3.6.16");
    dies_of(&lab, FIRST, "3.7.3", "unmarshal should never fail");
    swap(&lab, FIRST, "3.6.16");
    let ran = quorate_passes(&lab, "3.7.3");
    ran.says(&["zz-quorate-snapshots.conf"]);
    assert_no_trace(&lab, &ran);
    for host in lab.members() {
        let command =
            said(&lab, &host.name, "systemctl show -p ExecStart etcd; tr '\\0' ' ' </proc/$(pidof etcd)/cmdline");
        assert_eq!(command.matches("--snapshot-count=50000").count(), 2, "{command}");
        assert!(!command.contains("--snapshot-count=100"), "{command}");
    }
    for host in lab.members() {
        let says = said(&lab, &host.name, "etcdctl version");
        assert!(says.contains("etcdctl version: 3.7.3"), "{}: {says}\n{ran}", host.name);
    }
    let state = tempfile::tempdir().unwrap();
    let again = Quorate::upgrade(&lab, state.path()).to("3.7.3", &lab);
    assert_nothing_to_do(&lab, again);
}

/// The log reaches back to 2.x: 3.5 starts, reports that it is healthy, and refuses every v3 call forever.
#[test]
#[ignore = "scripts/test --all"]
fn trap_l_3_5_rejects_calls_if_the_log_reaches_back_to_2_x() {
    let _turn = long_turn();
    let lab = lab("trap-l").etcd("2.3.8").release("3.4.13").release("3.5.35").start().unwrap();
    for version in ["3.0.17", "3.1.20", "3.2.32", "3.3.27", "3.4.13"] {
        hop(&lab, version);
    }
    start(&lab, FIRST, "3.5.35");
    wait_until("3.5.35", quorate_lab::HEALTHY, || {
        let member = status(&lab, FIRST);
        if member.version.as_deref() == Some("3.5.35") { Ok(()) } else { Err(format!("{member:?}")) }
    })
    .unwrap();
    // The member is already in the cluster, so more time would not help it.
    wait_until("a healthy member by its own word", quorate_lab::HEALTHY, || health(&lab)).unwrap();
    crate::by_hand::never_well(&lab, FIRST);
    health(&lab).unwrap();
    let answer = v3(&lab, FIRST, "maintenance/status", "{}");
    assert!(
        answer.contains(" 503 ") && answer.contains("etcdserver: not capable"),
        "{answer}\n{}",
        journal(&lab, FIRST)
    );
    swap(&lab, FIRST, "3.4.13");
    quorate_passes(&lab, "3.5.35");
}

/// Returns an error unless the first member reports that it is healthy.
fn health(lab: &Lab) -> Result<(), String> {
    let address = std::net::SocketAddr::from((std::net::Ipv4Addr::LOCALHOST, 2379));
    let told = lab.on_host(FIRST, || quorate_lab::runs::get(address, "/health")).unwrap()?;
    if told.contains(r#""health":"true""#) { Ok(()) } else { Err(told) }
}
