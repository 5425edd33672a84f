//! A run that brings a broken member back is not held up by it: that member goes first, and the others wait until it serves.

use quorate_lab::runs::{Quorate, Ran, said};
use quorate_lab::{HEALTHY, Lab, wait_until};

use crate::own_tasks::{exec, own};
use crate::pauses::starts;
use crate::{TURNS, all_said, run};

/// Settings with which a member fails for good, keeps exiting, or hangs in its start.
const FAILED: &str = "Restart=no\nEnvironment=ETCD_SNAPSHOT_COUNT=many";
const LOOPS: &str = "RestartSec=3\nEnvironment=ETCD_SNAPSHOT_COUNT=many";
const HANGS: &str = "ExecStart=\nExecStart=/bin/sleep 1000";
const FREEZE: &str = "kill -STOP $(systemctl show -p MainPID --value etcd)";
const SITE: &str = "/etc/systemd/system/etcd.service.d/site.conf";

fn break_by(lab: &Lab, settings: &str) {
    all_said(lab, &format!("mkdir -p $(dirname {SITE}) && printf '[Service]\n{settings}\n' >{SITE}"));
    said(lab, "etcd3", "systemctl daemon-reload; systemctl stop etcd; systemctl start --no-block etcd");
}

/// Checks that the run restarts all members, and that each one stops only after etcd3 and the one before it have started.
#[track_caller]
fn mends(lab: &Lab, act: impl FnOnce() -> Ran) {
    let before = starts(lab);
    let ran = act();
    ran.ended(0);
    assert!(before.iter().zip(starts(lab)).all(|(old, new)| old.0 != new.0), "{ran}");
    let times = |name: &str| -> Vec<u64> {
        all_said(lab, &format!("systemctl show -p Active{name}TimestampMonotonic --value etcd"))
            .iter()
            .map(|at| at.parse().unwrap())
            .collect()
    };
    let (stopped, started) = (times("Exit"), times("Enter"));
    assert!(started[2] < stopped[0].min(stopped[1]), "{stopped:?} {started:?}\n{ran}");
    assert!(started[0] < stopped[1] || started[1] < stopped[0], "{stopped:?} {started:?}\n{ran}");
    lab.wait_healthy(HEALTHY).unwrap();
}

#[test]
#[ignore = "scripts/test --all"]
fn a_corrected_playbook_starts_with_the_broken_member() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.5.35").start().unwrap();
    let rolling = "rolling: {guard: etcd}";
    for (settings, how) in [(HANGS, "serial: 0"), (FAILED, "serial: 1"), (LOOPS, rolling)] {
        break_by(&lab, settings);
        let playbook = format!(
            "- hosts: etcd\n  become: true\n  {how}\n  tasks:\n  - {{file: {{path: {SITE}, state: absent}}, notify: restart}}\n  \
             handlers:\n  - {{name: restart, service: {{name: etcd, state: restarted, daemon_reload: true}}}}\n"
        );
        if how == rolling {
            own(&lab, &playbook, &["--check"]).ended(0).says(&["only if the run brings back etcd3"]);
        }
        mends(&lab, || own(&lab, &playbook, &[]));
    }
    said(&lab, "etcd3", FREEZE);
    let state = tempfile::tempdir().unwrap();
    mends(&lab, || exec(&lab, state.path(), &["systemctl", "restart", "etcd"]).run());

    // Members that hang in their start have no vote that a restart could cost.
    break_by(&lab, HANGS);
    all_said(&lab, "systemctl daemon-reload; systemctl stop etcd; systemctl start --no-block etcd");
    let playbook = format!("- hosts: etcd\n  become: true\n  {rolling}\n  tasks: [ping: {{}}]\n");
    own(&lab, &playbook, &["--check"]).ended(0).says(&["it goes first"]);
    all_said(
        &lab,
        &format!("rm {SITE}; systemctl daemon-reload; systemctl stop etcd; systemctl start --no-block etcd"),
    );
    lab.wait_healthy(HEALTHY).unwrap();

    // A member that cannot be asked is not broken.
    all_said(&lab, "echo 'AllowTcpForwarding no' >/etc/ssh/sshd_config.d/hard.conf; systemctl reload ssh");
    let before = starts(&lab);
    run(&lab, "restart.yml", &["--limit", "etcd"]).ended(4).mentions(&["AllowTcpForwarding"]);
    assert_eq!(starts(&lab), before);
}

#[test]
#[ignore = "scripts/test --all"]
fn etcd_restart_starts_with_broken_members_but_never_on_other_data() {
    let _turn = TURNS.own();
    let lab = Lab::builder().etcd("3.5.35").start().unwrap();
    let restart = || run(&lab, "etcd-restart.yml", &[]);
    break_by(&lab, FAILED);
    let has_failed = || {
        Some(said(&lab, "etcd3", "systemctl is-active etcd; true"))
            .filter(|state| state.trim() != "failed")
            .map_or(Ok(()), Err)
    };
    wait_until("the unit has failed", HEALTHY, has_failed).unwrap();
    let status = Quorate::new(&lab, &["status"]).hosts(&lab.inventory(), &lab.ssh_config()).run();
    status.ended(11).says(&[
        "etcd3 is down: etcd is not running",
        "a restart costs nothing",
        "no: etcd3 must be healthy first",
    ]);

    // The cause is still there.
    let before = starts(&lab);
    restart().ended(11).says(&["did not come back", "ETCD_SNAPSHOT_COUNT"]);
    all_said(&lab, &format!("rm {SITE}; systemctl daemon-reload"));
    for (line, words) in
        [("ETCD_DATA_DIR=/var/tmp", "no write-ahead log"), ("ETCD_FORCE_NEW_CLUSTER=true", "must not start like this")]
    {
        said(&lab, "etcd3", &format!("echo {line} >>/etc/default/etcd"));
        restart().ended(3).says(&[words]);
        said(&lab, "etcd3", "sed -i '$d' /etc/default/etcd");
    }
    run(&lab, "etcd-restart.yml", &["--check"]).ended(0);
    assert_eq!(starts(&lab)[..2], before[..2]);
    mends(&lab, restart);

    said(&lab, "etcd3", FREEZE);
    mends(&lab, restart);

    all_said(&lab, "systemctl stop etcd");
    restart().ended(0);
    lab.wait_healthy(HEALTHY).unwrap();
}
