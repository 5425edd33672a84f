//! Users' own playbooks and commands, which restart members with tasks of any kind: one member is down at a time.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use quorate_lab::load::LoadOptions;
use quorate_lab::runs::{Quorate, Ran, repository, said};
use quorate_lab::{HEALTHY, Lab, wait_until};

use crate::pauses::{overlap, starts, stops};
use crate::{all_said, new, run};

/// A light load that still makes dozens of writes for each second that a member is down.
const LOAD: LoadOptions = LoadOptions { clients: Some(6), rate: Some(60.0), ..LoadOptions::USUAL };
/// Number of acknowledged writes to wait for before and after a run.
const WRITES: u64 = 100;
const SOME: Duration = Duration::from_secs(120);

/// Installs a script that restarts a member.
const RENEW: &str =
    "printf '#!/bin/sh\\nsystemctl restart etcd\\n' >/usr/local/sbin/renew; chmod 755 /usr/local/sbin/renew";

/// Lists everything that a run could leave on a host.
const LEFT: &str = "ls /run/quorate/gates /run/quorate/locks /run/systemd/system/etcd.service.d 2>/dev/null | grep -v : | grep .; \
    systemctl list-units --plain --no-legend 'quorate-*'; true";

/// Installs version 1 of a package whose script restarts etcd, and makes version 2 available in each host's only package source.
const OWN_PACKAGES: &str = r"
    set -e
    mkdir -p /srv/packages && cd /srv/packages
    for version in 1 2; do
        mkdir -p new/DEBIAN
        printf 'Package: etcd-restarts\nVersion: %s\nArchitecture: all\nMaintainer: nobody\nDescription: restarts etcd\n' $version >new/DEBIAN/control
        printf '#!/bin/sh\nsystemctl restart etcd\n' >new/DEBIAN/postinst
        chmod 755 new/DEBIAN/postinst
        dpkg-deb --build new $version.deb >/dev/null
    done
    dpkg --install 1.deb >/dev/null 2>&1
    { dpkg-deb -f 2.deb; printf 'Filename: ./2.deb\nSize: %s\nSHA256: %s\n' $(stat -c %s 2.deb) $(sha256sum 2.deb | cut -d' ' -f1); } >Packages
    rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/*
    echo 'deb [trusted=yes] file:/srv/packages ./' >/etc/apt/sources.list";

fn book(tasks: &str) -> String {
    format!("- hosts: etcd\n  gather_facts: false\n  become: true\n  tasks:\n{tasks}")
}

/// Runs a user's own playbook.
pub(crate) fn own(lab: &Lab, playbook: &str, arguments: &[&str]) -> Ran {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("own.yml");
    std::fs::write(&file, playbook).unwrap();
    run(lab, file.to_str().unwrap(), arguments)
}

pub(crate) fn exec(lab: &Lab, state: &Path, command: &[&str]) -> Quorate {
    let exec = Quorate::new(lab, &["exec", "etcd"]).hosts(&lab.inventory(), &lab.ssh_config()).state(state);
    exec.arg("--").args(command)
}

/// Fails the test unless each member was restarted since `before`, no two were down at once, and nothing is left on any host.
#[track_caller]
fn one_by_one(lab: &Lab, before: &[(String, u32)], ran: &Ran) {
    let (after, stops) = (starts(lab), stops(lab));
    assert!(before.iter().zip(&after).all(|(old, new)| old.0 != new.0), "{before:?} {after:?}\n{ran}");
    assert_eq!(overlap(&stops), None, "{stops:?}\n{ran}");
    assert_eq!(all_said(lab, LEFT), [""; 3], "{ran}");
}

#[test]
fn a_handler_restarts_one_member_at_a_time_without_losing_a_write() {
    let (lab, _turn) = new();
    let load = lab.load(LOAD).unwrap();
    let mut acknowledged = load.acknowledged();
    acknowledged.wait_for(WRITES, SOME).unwrap();
    let before = starts(lab);
    let playbook = book(
        "  - copy: {content: '{{ quorate_run }}', dest: /etc/etcd-changed}\n    notify: restart\n  \
         handlers:\n  - {name: restart, service: {name: etcd, state: restarted}}\n",
    );
    let ran = own(lab, &playbook, &[]);
    acknowledged.wait_for_more(WRITES, SOME).unwrap();
    load.stop().unwrap();
    let report = lab.check_load().unwrap();
    ran.ended(0).says(&["may stop", "the leader", "3 of 3 members serving"]);
    assert!(report.ok && report.lost == 0, "{report:?}\n{ran}");
    one_by_one(lab, &before, &ran);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_member_that_does_not_return_halts_the_run_and_shows_its_log() {
    let (lab, _turn) = new();
    let folder = "/etc/systemd/system/etcd.service.d";
    all_said(lab, &format!("mkdir -p {folder}"));
    let restarts = "    notify: restart\n  handlers:\n  - {name: restart, service: {name: etcd, state: restarted, daemon_reload: true}}\n";
    let typo = format!(
        "  - copy: {{content: \"[Service]\\nEnvironment=ETCD_SNAPSHOT_COUNT=many\\n\", dest: {folder}/typo.conf}}\n{restarts}"
    );
    let before = starts(lab);
    own(lab, &book(&typo), &[]).ended(11).says(&[
        "did not come back",
        "ETCD_SNAPSHOT_COUNT",
        "2 of 3 members serving",
        "before this host's turn",
    ]);
    let same = before.iter().zip(&starts(lab)).filter(|(old, new)| old.0 == new.0).count();
    assert_eq!(same, 2, "no other member was touched");
    // The repair starts with the member that is down.
    let mended = format!("  - file: {{path: {folder}/typo.conf, state: absent}}\n{restarts}");
    let ran = own(lab, &book(&mended), &[]);
    ran.ended(0);
    one_by_one(lab, &before, &ran);
}

#[test]
#[ignore = "scripts/test --all"]
fn stop_change_and_start_as_separate_tasks_run_host_by_host() {
    let (lab, _turn) = new();
    for (stop, start) in [
        ("service: {name: etcd, state: stopped}", "service: {name: etcd, state: started}"),
        ("shell: 'true; systemctl stop etcd'", "shell: 'true; systemctl start etcd'"),
    ] {
        let before = starts(lab);
        let tasks = format!(
            "  - {stop}\n  - copy: {{content: '{{{{ quorate_run }}}}', dest: /etc/etcd-changed}}\n  - {start}\n"
        );
        let ran = own(lab, &book(&tasks), &[]);
        ran.ended(0).changed(3);
        one_by_one(lab, &before, &ran);
    }
    let before = starts(lab);
    own(lab, &book("  - service: {name: etcd, state: stopped}\n"), &[])
        .ended(11)
        .says(&["ended with a member stopped", "2 of 3 members serving"]);
    let down = all_said(lab, "systemctl is-active etcd || true").iter().filter(|state| *state == "inactive").count();
    assert_eq!(down, 1);
    let started = own(lab, &book("  - service: {name: etcd, state: started}\n"), &[]);
    started.ended(0);
    assert_eq!(before.iter().zip(&starts(lab)).filter(|(old, new)| old.0 == new.0).count(), 2);
}

#[test]
#[ignore = "scripts/test --all"]
fn scripts_packages_and_delegated_loops_restart_one_member_at_a_time() {
    let (lab, _turn) = new();
    // Like Debian's packages: the package's script restarts the service.
    let package = "mkdir -p /root/p/DEBIAN && printf 'Package: etcd-restarts\\nVersion: 1\\nArchitecture: all\\nMaintainer: nobody\\n\
        Description: restarts etcd\\n' >/root/p/DEBIAN/control && printf '#!/bin/sh\\nsystemctl restart etcd\\n' >/root/p/DEBIAN/postinst && \
        chmod 755 /root/p/DEBIAN/postinst && dpkg-deb --build /root/p /root/p.deb";
    all_said(lab, package);
    all_said(lab, RENEW);
    let state = tempfile::tempdir().unwrap();
    for command in [["renew", ""], ["dpkg", "--install /root/p.deb"]] {
        let before = starts(lab);
        let words: Vec<&str> = command[0].split(' ').chain(command[1].split_whitespace()).collect();
        let ran = exec(lab, state.path(), &words).run();
        ran.ended(0).says(&["3 of 3 members serving"]);
        one_by_one(lab, &before, &ran);
    }
    let before = starts(lab);
    let looped = "  - {service: {name: etcd, state: restarted}, run_once: true, delegate_to: '{{ item }}', loop: '{{ groups.etcd }}'}\n";
    let ran = own(lab, &book(looped), &[]);
    ran.ended(0);
    one_by_one(lab, &before, &ran);
    // Without the guard, all members restart at once.
    let unguarded = book(looped).replace("  become: true\n", "  become: true\n  vars: {quorate_guard: none}\n");
    own(lab, &unguarded, &[]).ended(0).says(&["guard disabled"]);
    lab.wait_healthy(HEALTHY).unwrap();
}

#[test]
#[ignore = "scripts/test --all"]
fn with_a_member_down_no_other_is_stopped_and_harmless_commands_run() {
    let (lab, _turn) = new();
    said(lab, "etcd3", "systemctl stop etcd");
    let state = tempfile::tempdir().unwrap();
    exec(lab, state.path(), &["true"]).run().ended(0);
    let restart = book("  - service: {name: etcd, state: restarted}\n");
    let before = starts(lab);
    own(lab, &restart, &["--limit", "etcd1"]).ended(3).says(&["no member may be stopped now", "etcd3"]);
    assert_eq!(starts(lab), before);
    // The member that is down goes first.
    let ran = own(lab, &restart, &[]);
    ran.ended(0);
    one_by_one(lab, &before, &ran);
}

#[test]
#[ignore = "scripts/test --all"]
fn a_check_run_runs_tasks_with_check_mode_false_and_stops_no_member() {
    let (lab, _turn) = new();
    all_said(lab, RENEW);
    let before = starts(lab);
    let tasks = "  - block:\n    - copy: {content: x, dest: /etc/for-real}\n    - {command: etcd --version, register: r}\n    \
        - assert: {that: r.rc == 0}\n    - service: {name: etcd, state: restarted}\n    - command: renew\n    - reboot:\n    check_mode: false\n";
    let ran = own(lab, &book(tasks), &["--check"]);
    ran.ended(0).says(&["so it runs for real", "may stop a member, so it is only checked"]);
    assert_eq!((starts(lab), all_said(lab, "cat /etc/for-real")), (before.clone(), vec!["x".to_owned(); 3]), "{ran}");
    assert_eq!(all_said(lab, LEFT), [""; 3], "{ran}");
    // No text shows this stop.
    let hidden = "  - {shell: 'echo dcte tratser ltcmetsys | rev | sh', check_mode: false}\n";
    let ran = own(lab, &book(hidden), &["--check", "--limit", "etcd1"]);
    ran.ended(2).says(&["a check run stops no member", "the member keeps serving"]);
    own(lab, &book("  - etcd_health:\n"), &["--check"]).ended(0);
    assert_eq!(starts(lab), before, "{ran}");
    // The stop on hold gets its turn.
    run(lab, "restart.yml", &["--limit", "etcd1"]).ended(0);
}

#[test]
#[ignore = "scripts/test --all"]
fn of_two_concurrent_runs_one_is_refused() {
    let (lab, _turn) = new();
    let (one, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("restart.yml");
    std::fs::write(&file, book("  - service: {name: etcd, state: restarted}\n")).unwrap();
    let start = |state: &Path, host: &str| {
        Quorate::playbook(lab, file.to_str().unwrap(), state).args(&["--limit", host]).start()
    };
    let (first, second) = (start(one.path(), "etcd1"), start(other.path(), "etcd2"));
    let mut codes: Vec<i32> = [first, second].map(|run| run.end().code.unwrap()).to_vec();
    codes.sort_unstable();
    assert_eq!(codes, [0, 8]);
    assert_eq!(overlap(&stops(lab)), None);
}

#[test]
#[ignore = "scripts/test --all"]
fn scripts_and_other_runs_do_not_interfere() {
    let (lab, _turn) = new();
    all_said(lab, RENEW);
    let (one, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    // Both commands restart all members: one openly, the other through a script that quorate cannot analyse.
    let before = starts(lab);
    let plain = exec(lab, one.path(), &["systemctl", "restart", "etcd"]).start();
    let script = exec(lab, other.path(), &["renew"]).run();
    plain.end().ended(0);
    script.ended(0);
    one_by_one(lab, &before, &script);
    // Commands on the hosts of a rolling play: each adds and removes a gate there while the play checks the unit's files.
    let before = starts(lab);
    let rolls = Quorate::playbook(lab, "etcd-restart.yml", one.path()).start();
    let commands = (0..12).map(|_| exec(lab, other.path(), &["sleep", "0.3"]).run());
    for ran in commands {
        ran.ended(0);
    }
    let rolled = rolls.end();
    rolled.ended(0);
    one_by_one(lab, &before, &rolled);
}

/// When its run is gone, a gate removes itself, and then lets the waiting stops through one at a time.
#[test]
#[ignore = "scripts/test --all"]
fn after_a_killed_run_stops_still_happen_one_at_a_time_and_nothing_is_left() {
    let (lab, _turn) = new();
    all_said(lab, RENEW);
    let (state, before) = (tempfile::tempdir().unwrap(), starts(lab));
    let killed = exec(lab, state.path(), &["renew"]).start();
    wait_until("a stop waits", SOME, || {
        let waiting = all_said(lab, "ls /run/quorate/gates/*/request 2>/dev/null; true");
        if waiting.iter().all(String::is_empty) { Err("none".to_owned()) } else { Ok(()) }
    })
    .unwrap();
    killed.signal("KILL");
    wait_until("nothing is left", Duration::from_secs(300), || {
        let left = all_said(lab, "ls -d /run/quorate/gates/* 2>/dev/null; true");
        if left.iter().all(String::is_empty) { Ok(()) } else { Err(left.join(", ")) }
    })
    .unwrap();
    assert_eq!(overlap(&stops(lab)), None);
    assert_ne!(starts(lab), before);
    lab.wait_healthy(HEALTHY).unwrap();
    // A member can still be stopped by hand.
    said(lab, "etcd1", "timeout 20 systemctl stop etcd && systemctl start etcd");
}

#[test]
#[ignore = "scripts/test --all"]
fn hosts_reboot_one_member_at_a_time_and_only_if_pending() {
    let (lab, _turn) = new();
    said(lab, "etcd2", "touch /run/reboot-required");
    let boots = || all_said(lab, "cat /proc/sys/kernel/random/boot_id");
    let before = boots();
    run(lab, "reboot.yml", &["-e", "reboot_if_pending=true"]).ended(0).says(&["3 of 3 members serving"]);
    let changed: Vec<bool> = before.iter().zip(boots()).map(|(old, new)| *old != new).collect();
    assert_eq!(changed, [false, true, false]);
    let ran = run(lab, "reboot.yml", &[]);
    ran.ended(0).says(&["3 of 3 members serving"]);
    assert!(before.iter().zip(boots()).all(|(old, new)| *old != new), "{ran}");
}

#[test]
#[ignore = "scripts/test --all"]
fn package_upgrades_restart_one_member_at_a_time() {
    let (lab, _turn) = new();
    all_said(lab, OWN_PACKAGES);
    let before = starts(lab);
    let ran = run(lab, "os-upgrade.yml", &[]);
    ran.ended(0).says(&["3 of 3 members serving"]);
    one_by_one(lab, &before, &ran);
    assert_eq!(all_said(lab, "dpkg-query -W -f '${Version}' etcd-restarts"), ["2"; 3]);
    let again = run(lab, "os-upgrade.yml", &[]);
    again.ended(0);
    assert_eq!(all_said(lab, "dpkg-query -W -f '${Version}' etcd-restarts"), ["2"; 3]);
}

/// Prints a tar archive with this machine's Python, from Debian's packages: the lab's hosts have none.
const PYTHON: &str = r#"
    dpkg-query -W -f '${db:Status-Status} ${Package}\n' 'python3*-minimal' 'libpython3*-minimal' 'libpython3*-stdlib' libexpat1 zlib1g |
        sed -n 's/^installed //p' | xargs dpkg -L | sort -u | while read -r file; do [ -d "$file" ] || echo "$file"; done | tar -c -T - 2>/dev/null
"#;

/// A module of the playbook's own, written for Ansible: it restarts etcd.
const RESTARTS: &str = r#"#!/usr/bin/python
from ansible.module_utils.basic import AnsibleModule

module = AnsibleModule(argument_spec={"unit": {"required": True}, "password": {"no_log": True}})
code, _, words = module.run_command(["systemctl", "restart", module.params["unit"]])
module.exit_json(changed=True, rc=code, words=words, password=module.params["password"])
"#;

#[test]
#[ignore = "scripts/test --all"]
fn a_module_of_ansible_restarts_one_member_at_a_time() {
    let (lab, _turn) = new();
    let folder = tempfile::tempdir().unwrap();
    let (file, library) = (folder.path().join("own.yml"), folder.path().join("library"));
    std::fs::create_dir(&library).unwrap();
    std::fs::write(library.join("restarts.py"), RESTARTS).unwrap();
    std::fs::write(
        &file,
        book("  - {restarts: {unit: etcd, password: hush-hush}, register: r}\n  - debug: {var: r}\n"),
    )
    .unwrap();
    let installed = Command::new(repository("scripts/ansible-core")).arg("newest").output().unwrap();
    let python = String::from_utf8(installed.stdout).unwrap();
    let arguments = ["--ansible-python", python.trim()];
    // Without Python on the hosts, nothing is changed.
    let before = starts(lab);
    let ran = run(lab, file.to_str().unwrap(), &arguments);
    ran.ended(3).says(&["the host has no Python 3.8 or later, which `ansible.legacy.restarts` needs"]);
    assert_eq!(starts(lab), before, "{ran}");
    for host in lab.members() {
        let unpack = format!("set -e; ({PYTHON}) | tar -x -C {}", lab.site().root_of(&host.name).display());
        assert!(Command::new("sh").args(["-c", &unpack]).status().unwrap().success());
    }
    let ran = run(lab, file.to_str().unwrap(), &arguments);
    ran.ended(0).says(&["3 of 3 members serving", "********"]);
    assert!(!ran.to_string().contains("hush-hush"), "{ran}");
    one_by_one(lab, &before, &ran);
    // Python ends with the connection, which the host may notice a moment later.
    let left = "for again in 1 2 3 4 5 6 7 8 9; do pgrep python >/dev/null || break; sleep 0.5; done
        pgrep -a python; ls -d /tmp/*ansible* /root/.ansible 2>/dev/null; true";
    assert_eq!(all_said(lab, left), [""; 3]);
}

#[test]
#[ignore = "scripts/test --all"]
fn modules_that_run_scripts_restart_one_member_at_a_time() {
    let (lab, _turn) = new();
    all_said(lab, OWN_PACKAGES);
    let script = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(script.path(), "#!/bin/sh\nsystemctl restart etcd\n").unwrap();
    let script = format!("  - script: {}\n", script.path().display());
    let package = "  - apt: {name: etcd-restarts, state: latest, update_cache: true}\n";
    for task in [package, "  - raw: systemctl restart etcd\n", &script] {
        let before = starts(lab);
        let ran = own(lab, &book(task), &[]);
        ran.ended(0).says(&["3 of 3 members serving"]);
        one_by_one(lab, &before, &ran);
    }
    assert_eq!(all_said(lab, "dpkg-query -W -f '${Version}' etcd-restarts"), ["2"; 3]);
}
