//! Modules on hosts that differ from this machine. Each run has mounts of its own for /etc and /run, and fakes for the programs that would change the kernel.

use std::process::Command;

use super::{Quorate, code, stderr, stdout};

/// Runs the tasks on this machine, after a line of shell has prepared it; returns what the run printed.
#[track_caller]
fn run(quorate: &Quorate, preparation: &str, tasks: &str) -> String {
    let play = "- hosts: localhost\n  gather_facts: no\n  environment: {PATH: '{{ playbook_dir }}/bin:/usr/bin:/bin'}\n  tasks:\n";
    quorate.file("pb.yml", &format!("{play}{tasks}"));
    let mounts = "mkdir -p etc bin && cp /etc/passwd etc && chmod -R +x bin etc && mount -n --bind etc /etc && mount -n -t tmpfs none /run";
    let line = format!("{mounts} && {preparation} || exit 99; exec \"$0\" run pb.yml");
    let mut command = Command::new("unshare");
    command.args(["--map-root-user", "--mount", "sh", "-c", &line, env!("CARGO_BIN_EXE_quorate")]);
    command
        .current_dir(quorate.folder.path())
        .env_clear()
        .env("PATH", "/usr/bin:/bin")
        .env("HOME", quorate.folder.path());
    let output = command.env("QUORATE_STATE_DIR", quorate.folder.path().join("state")).output().unwrap();
    let printed = stdout(&output) + &stderr(&output);
    assert_eq!(code(&output), 0, "{printed}");
    printed
}

fn read(quorate: &Quorate, name: &str) -> String {
    std::fs::read_to_string(quorate.folder.path().join(name)).unwrap_or_default()
}

#[test]
fn a_parameter_of_the_kernel_is_kept_in_a_file_that_is_read_at_boot() {
    const BOOT_FILE: &str = "etc/sysctl.d/99-sysctl-quorate.conf";
    let quorate = Quorate::new();
    quorate.file("bin/sysctl", "#!/bin/sh\necho 1\n").file("bin/systemd-sysctl", "");
    let systemd = "mount -n --bind bin /usr/lib/systemd";
    let printed = run(&quorate, systemd, "  - {sysctl: {name: vm.a, value: '1'}, loop: [1, 2]}\n");
    assert_eq!(printed.matches("does not read /etc/sysctl.conf at boot").count(), 1, "{printed}");
    assert_eq!([read(&quorate, "etc/sysctl.conf"), read(&quorate, BOOT_FILE)], ["vm.a=1\n"; 2]);
    run(&quorate, systemd, "  - sysctl: {name: vm.a, state: absent}\n");
    assert_eq!(read(&quorate, BOOT_FILE), "");
    let linked = format!("{systemd} && ln -s ../sysctl.conf /etc/sysctl.d/99-sysctl.conf");
    run(&quorate, &linked, "  - sysctl: {name: vm.b, value: '1'}\n");
    assert_eq!([read(&quorate, "etc/sysctl.conf"), read(&quorate, BOOT_FILE)], ["vm.b=1\n", ""]);
}

#[test]
fn service_uses_init_scripts_where_systemd_does_not_run() {
    let quorate = Quorate::new();
    let script = "#!/bin/sh\ncase $1 in status) [ -e /run/up ]; exit ;; start) touch /run/up ;; stop) rm /run/up ;; esac\necho \"$*\" >> /etc/log\n";
    quorate.file("etc/init.d/web", script).file("bin/systemctl", "#!/bin/sh\nexit 1\n");
    quorate.file(
        "bin/update-rc.d",
        "#!/bin/sh\necho \"$2\" >> /etc/log; mkdir -p /etc/rc2.d; ln -sf web /etc/rc2.d/S01web\n",
    );
    let tasks = "  - {service: {name: web, state: started, enabled: yes}, loop: [1, 2]}
  - service: {name: web, state: restarted, sleep: 0, arguments: fast}
  - {service: {name: web, state: stopped}, loop: [1, 2]}
  - {service: {name: none, state: stopped}, register: missing, failed_when: \"'Could not find' not in missing.msg\"}
";
    run(&quorate, "true", tasks);
    assert_eq!(read(&quorate, "etc/log"), "defaults\nenable\nstart\nstop fast\nstart fast\nstop\n");
}

#[test]
fn a_local_account_is_created_beside_one_of_a_directory() {
    let quorate = Quorate::new();
    let getent = "#!/bin/sh\ncase $* in\n'-s files passwd ann') cat /etc/local ;;\n'passwd ann') echo ann:x:900:900::/far:/bin/sh ;;\n\
                  'group staff') echo staff:x:900: ;;\n*) exit 2 ;;\nesac 2>/dev/null\n";
    let tool = "#!/bin/sh\necho \"${0##*/} $*\" >> /etc/log; echo ann:x:700:700::/home/ann:/bin/sh > /etc/local\n";
    quorate.file("bin/getent", getent).file("bin/luseradd", tool).file("bin/usermod", tool).file("bin/lgroupadd", tool);
    let tasks = "  - user: {name: ann, local: yes, uid: 700, comment: Ann, create_home: no}\n  - group: {name: staff, local: yes, gid: 700}\n";
    run(&quorate, "true", tasks);
    assert_eq!(read(&quorate, "etc/log"), "luseradd -u 700 -M ann\nusermod -c Ann ann\nlgroupadd -g 700 staff\n");
}
