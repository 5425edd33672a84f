//! Stops that a task leaves for later.

use crate::{Cluster, LEFT};

#[test]
#[ignore = "scripts/test --all"]
fn reboots_of_the_next_minutes_are_part_of_their_task() {
    let cluster = Cluster::new();
    cluster.takes_turns(&["shell: '[ -d /run ] && shutdown -r +1 patched'"]);
    cluster.takes_turns(&["shell: (sleep 3; systemctl reboot) >/dev/null 2>&1 &", "wait_for_connection:"]);
    // No text shows this one, so all hosts start to shut down, and wait at their gates.
    cluster.unit("reboot.target.d/limit.conf", "[Unit]\nJobTimeoutSec=12");
    cluster.takes_turns(&["shell: verb=reboot; systemctl $verb"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn restarts_by_timers_jobs_and_processes_are_part_of_their_task() {
    let cluster = Cluster::new();
    cluster.takes_turns(&["command: systemd-run --on-active=3 --timer-property=AccuracySec=1 systemctl restart etcd"]);
    cluster.unit("renewed.path", "[Path]\nPathChanged=/etc/etcd.crt");
    cluster.unit("renewed.service", "[Service]\nExecStart=/bin/sh -c 'sleep 2; systemctl restart etcd'");
    cluster.all("touch /etc/etcd.crt; systemctl start renewed.path");
    cluster.takes_turns(&["copy: {content: new, dest: /etc/etcd.crt}"]);
    cluster.takes_turns(&["shell: date; systemctl restart --no-block etcd"]);
    cluster.takes_turns(&["service: {name: etcd, state: restarted, no_block: true}"]);
    cluster.takes_turns(&[
        "shell: nohup sh -c 'sleep 2; systemctl stop etcd; sleep 2; systemctl start etcd' >/dev/null 2>&1 &",
    ]);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_later_shutdown_keeps_its_time_and_takes_turns_without_a_run() {
    let cluster = Cluster::new();
    cluster.play(&["command: shutdown -r +300"]).run().ended(0);
    cluster.last_report().says(&["down: no member was stopped", "a stop may still come"]);
    cluster.command(&["status"]).run().ended(0).says(&["etcd1: the gate of etcd.service stays for 3"]);
    cluster.all("shutdown -c");
    cluster.wait_for(0, LEFT);
    let ran = cluster.restarts(0, || cluster.play(&["shell: date; shutdown -r +300"]).run());
    ran.ended(0)
        .says(&["still to come on etcd1: a scheduled reboot, at ", "a gate keeps members from stopping together"]);
    assert_eq!(cluster.all("grep -c MODE=reboot /run/systemd/shutdown/scheduled"), ["1"; 3]);
    cluster.restarts(3, || {
        // Its time has come.
        cluster.all("touch /run/this-boot; shutdown -r now");
        cluster.wait_for(3, "[ ! -e /run/this-boot ] && pgrep -x etcd");
        ran
    });
}

#[test]
#[ignore = "scripts/test --all"]
fn a_daemon_keeps_the_gate_and_a_later_kill_has_its_own_exit_code() {
    let cluster = Cluster::new();
    let ran = cluster.play(&["command: systemd-run --on-active=2h pkill etcd"]).run();
    ran.ended(15).says(&["no gate can hold it"]);
    assert_eq!(cluster.all(LEFT), [""; 3]);
    cluster.play(&["shell: nohup sleep 1000 >/dev/null 2>&1 &"]).run().ended(0).says(&["(sleep) does; a gate keeps"]);
    for left in cluster.all("echo $(($(cat /run/quorate/gates/*/stays/*) - $(cut -d. -f1 /proc/uptime)))") {
        assert!((1..=600).contains(&left.parse::<u32>().unwrap()), "{left}");
    }
    // Other runs pass that gate in their own ways.
    cluster.restarts(3, || cluster.command(&["run", "etcd-restart"]).run()).ended(0);
    let unguarded = "{command: timeout 30 systemctl restart etcd, vars: {quorate_guard: none}, run_once: true}";
    cluster.restarts(1, || cluster.play(&[unguarded]).run()).ended(0);
    assert_eq!(cluster.all("systemctl is-active 'quorate-hold-*'"), ["active"; 3]);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_job_of_cron_is_reported_and_a_shutdown_without_the_guard_is_left_alone() {
    let cluster = Cluster::new();
    let job = |command: &str| {
        format!("cron: {{name: night, cron_file: night, user: root, hour: '4', minute: '0', job: {command}}}")
    };
    cluster.play(&[&job("sync")]).run().ended(0);
    cluster.play(&[&job("/sbin/reboot")]).run().ended(15).says(&["a job in /etc/cron.d/night"]);
    cluster.play(&[&job("sync").replace("name: night", "name: other")]).run().ended(0);
    cluster.play(&["copy: {dest: /etc/cron.daily/r, content: systemctl restart etcd}"]).run().ended(15);
    let net = [
        "command: date",
        "{command: shutdown -r +9, vars: {quorate_guard: none}}",
        "command: date",
        "command: shutdown -c",
    ];
    cluster.restarts(0, || cluster.play(&net).run()).ended(0);
}
