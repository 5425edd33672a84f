//! Logins that cannot become root, and so cannot set up a gate.

use quorate_lab::{Lab, Sudo, User};

use crate::Cluster;

#[test]
#[ignore = "scripts/test --all"]
fn a_login_without_root_runs_only_what_cannot_stop_a_member() {
    let cluster = Cluster::of(Lab::builder().etcd("3.5.35").user(User::Ops).sudo(Sudo::NoPassword));
    cluster.takes_turns(&[
        "{command: date, become: true}",
        "{shell: date; sudo systemctl restart etcd, vars: {ansible_become: false}}",
    ]);
    let with = |rule: &str, task: &str| {
        cluster.all(&format!("echo 'ops ALL=(root) NOPASSWD: {rule}' >/etc/sudoers.d/ops"));
        cluster.restarts(0, || cluster.play(&[task]).var("ansible_become", "false").run())
    };
    with("/usr/bin/systemctl restart etcd", "command: date")
        .ended(3)
        .says(&["sudo lets it run `/usr/bin/systemctl restart etcd`"]);
    let other =
        with("/usr/bin/systemctl restart systemd-logind", "shell: pkill none; sudo systemctl restart systemd-logind");
    assert!(other.ended(0).lines("[WARNING]").is_empty(), "{other}");
    with("/opt/deploy", "command: date").ended(0).says(&["[WARNING]", "/opt/deploy, which quorate does not know"]);
    with("/opt/deploy", "shell: date; sudo $TOOL").ended(3).says(&["no gate can hold"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn gates_work_with_su_and_a_time_limit_cuts_no_restart_short() {
    let cluster = Cluster::of(Lab::builder().etcd("3.5.35").user(User::Ops).sudo(Sudo::NoPassword));
    cluster.all("echo root:sesame | chpasswd; rm /etc/sudoers.d/ops");
    let su = "become: true, vars: {ansible_become_method: su, ansible_su_pass: sesame}";
    let restart = "shell: date; systemctl $(echo stop) etcd; sleep 4; systemctl start etcd";
    cluster.takes_turns(&[&format!("{{{restart}, async: 2, poll: 1, ignore_errors: true, {su}}}")]);
}
