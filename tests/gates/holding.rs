//! A gate holds on untidy hosts, and does nothing to its member; what no gate holds takes its turn first.

use crate::{Cluster, LEFT, RESTART};

#[test]
#[ignore = "scripts/test --all"]
fn a_gate_holds_with_a_later_drop_in_during_a_reload_after_isolate_and_with_little_room() {
    let cluster = Cluster::new();
    cluster.unit("etcd.service.d/zzz-local.conf", "[Service]\nExecStop=\nExecReload=/bin/sleep 5");
    cluster.takes_turns(&["shell: verb=reload; systemctl $verb --no-block etcd; sleep 1; systemctl restart etcd"]);
    cluster.takes_turns(&["command: systemctl isolate multi-user.target", RESTART]);
    cluster.all("mount -o remount,size=$(($(df --output=used /run | tail -n 1) + 4000))k /run");
    cluster.takes_turns(&[RESTART]);
    cluster.all("cat /dev/zero >/run/full; true");
    cluster.restarts(0, || cluster.play(&[RESTART]).run()).ended(3).says(&["no gate can hold", "No space left"]);
    cluster.all("rm /run/full; mount -o remount,size=200m /run");
    cluster.unit("service.d/limit.conf", "[Service]\nTimeoutStopSec=20");
    cluster.takes_turns(&[RESTART]);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_member_with_an_escape_in_its_name_stays_active_at_its_gate_and_keeps_its_own_limits() {
    let cluster = Cluster::new();
    let note = |what: &str| format!("/bin/sh -c 'echo $(date +%%s.%%N) {what} >>/var/tmp/times'");
    let (down, up) = (note("down"), note("up"));
    let times = format!("ExecStop={down}\nExecStartPost=/bin/sleep 1\nExecStartPost={up}");
    cluster.unit(
        "web@.service",
        &format!("[Service]\nExecStart=/bin/sleep infinity\n{times}\nTimeoutStopSec=3\nSendSIGKILL=no"),
    );
    cluster.all(r"systemctl start 'web@a\x2db'; rm /var/tmp/times");
    let guards = r#"{"quorate_guards": {"web": {"unit": "web@*.service", "ask": "systemctl is-active -q 'web@*'"}}}"#;
    let limits = "shell: systemctl show -p TimeoutStopUSec 'web@*' | grep -x TimeoutStopUSec=3s";
    let ran = cluster.play(&[r"shell: date; systemctl restart 'web@a\x2db'", limits]).with("-e", guards).run();
    ran.ended(0).says(&["cluster web: 3 of 3"]);
    let all = cluster.all("cat /var/tmp/times").join("\n");
    let mut times: Vec<(&str, &str)> = all.lines().map(|line| line.split_once(' ').unwrap()).collect();
    times.sort_unstable();
    assert_eq!(times.iter().map(|(_, what)| *what).collect::<Vec<_>>(), ["down", "up"].repeat(3), "{ran}");
    assert_eq!(cluster.all(LEFT), [""; 3]);
}

#[test]
#[ignore = "scripts/test --all"]
fn kills_conflicts_and_forced_reboots_take_turns() {
    let cluster = Cluster::new();
    cluster.unit("etcd.service.d/once.conf", "[Service]\nRestart=no");
    cluster.all("printf '#!/bin/sh\\npkill -x etcd; sleep 2; systemctl restart etcd\\n' >/usr/local/bin/mend; chmod +x /usr/local/bin/mend");
    cluster.takes_turns(&["shell: cd /usr/local && bin/mend"]);
    let start = "service: {name: etcd, state: started}";
    cluster.takes_turns(&["command: pkill -9 -x etcd", start]);
    let later = "shell: (sleep 4; kill {{ etcd.stdout }}) >/dev/null 2>&1 &";
    cluster.takes_turns(&["{command: pidof etcd, register: etcd}", later, start]);
    cluster.unit("upkeep.service", "[Unit]\nConflicts=etcd.service\n[Service]\nExecStart=/bin/sleep infinity");
    cluster.takes_turns(&["systemd: {name: upkeep, state: started}", start]);
    cluster.takes_turns(&["{shell: sync; sleep 2; reboot -f, async: 1, poll: 0}"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_stop_that_no_text_shows_halts_the_run_and_is_not_reported_as_safe() {
    let cluster = Cluster::new();
    cluster.unit("etcd.service.d/always.conf", "[Service]\nRestart=always");
    cluster.all("cp /bin/kill /usr/local/bin/tool");
    let task = "{shell: tool $(pidof etcd), throttle: 1, ignore_errors: true}";
    let ran = cluster.restarts(1, || cluster.play(&[task, RESTART]).run());
    ran.ended(2).says(&["etcd.service has ended", "without the guard's permission"]);
    cluster.last_report().says(&["served: not known"]);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_refused_stop_stays_on_hold_unless_it_has_the_lock_of_dpkg() {
    let cluster = Cluster::new();
    cluster.on("etcd3", "systemctl stop etcd");
    let package = "mkdir -p /root/p/DEBIAN && cd /root/p/DEBIAN && \
        printf 'Package: p\\nVersion: 1\\nArchitecture: all\\nMaintainer: root\\nDescription: p\\n' >control && \
        printf '#!/bin/sh\\nsystemctl stop etcd || true\\nsystemctl start etcd || true\\n' >postinst && chmod 755 postinst && dpkg-deb -b .. /root/p.deb";
    cluster.on("etcd1", package);
    let on = |host: &str, task: &str| cluster.restarts(0, || cluster.play(&[task]).with("--limit", host).run());
    on("etcd1", "command: dpkg -i /root/p.deb").ended(11).says(&["that was cancelled"]);
    assert_eq!(
        cluster.on("etcd1", &format!("dpkg --configure -a; dpkg-query -Wf '${{db:Status-Status}}' p; {LEFT}")),
        "installed"
    );
    on("etcd2", RESTART).ended(11).says(&["still to come on etcd2: a stop that is on hold"]);
    cluster.command(&["status"]).run().says(&["etcd2: a stop of etcd.service is on hold"]);
    assert_eq!(cluster.on("etcd2", "systemctl is-active etcd"), "active");
    // The stop on hold is not in the way of the repair.
    cluster.play(&["command: sleep 3", "service: {name: etcd, state: started}"]).run().ended(0);
    cluster.restarts(1, || cluster.command(&["run", "restart", "--limit", "etcd2"]).run()).ended(0);
    assert_eq!(cluster.all(LEFT), [""; 3]);
}

#[test]
#[ignore = "scripts/test --all"]
fn members_that_the_run_has_installed_are_guarded() {
    let cluster = Cluster::new();
    cluster.all("systemctl stop etcd; mv /etc/systemd/system/etcd.service /root; systemctl daemon-reload");
    let install = "shell: mv /root/etcd.service /etc/systemd/system; systemctl daemon-reload; systemctl start etcd";
    let ran = cluster.play(&[install, RESTART]).run();
    assert_eq!(ran.ended(0).lines("guard: ").iter().filter(|line| line.contains("may stop")).count(), 3, "{ran}");
}

#[test]
#[ignore = "scripts/test --all"]
fn stops_by_detours_take_turns() {
    let cluster = Cluster::new();
    cluster.unit("etcd.service.d/always.conf", "[Service]\nRestart=always");
    cluster.unit("mend.service", "[Service]\nType=oneshot\nExecStart=/bin/sh -c '~/mend'\nUser=root");
    cluster.all("echo 'pkill -x etcd' >/root/mend; chmod +x /root/mend");
    cluster.takes_turns(&["command: systemctl start mend"]);
    let ssh = format!("ssh -F {} root@{{{{ inventory_hostname }}}}", cluster.lab.ssh_config().display());
    cluster.takes_turns(&[&format!("{{command: '{ssh} systemctl restart etcd', delegate_to: localhost}}")]);
    cluster.takes_turns(&["{service: {name: etcd, state: restarted}, delegate_to: '{{ ansible_host }}'}"]);
    let selected = "$(systemctl list-units --plain --type=service | grep etcd | cut -d' ' -f1)";
    let again = "for time in 1 2 3 4 5; do systemctl daemon-reexec; sleep 0.5; done";
    cluster.takes_turns(&[&format!(
        "shell: test \"{selected}\" = etcd.service && systemctl restart --no-block etcd; {again}"
    )]);
}
