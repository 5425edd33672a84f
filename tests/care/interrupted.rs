//! A playbook whose handler restarts the members is interrupted, and the next run finishes it: each member restarts once.

use std::path::Path;

use quorate_lab::Lab;
use quorate_lab::runs::Quorate;
use serde_json::Value;

use crate::pauses::{assert_restarted_once, starts};
use crate::{all_said, new};

const FOLDER: &str = "/etc/systemd/system/etcd.service.d";
const BY_MODULE: &str = "systemd: {name: etcd, state: restarted, daemon_reload: true}";
const BY_SHELL: &str = "shell: systemctl daemon-reload && systemctl restart etcd";

/// Writes a playbook that gives the members a new setting, and returns the command that runs it. The host that `failing` names fails before the handler.
fn site(lab: &Lab, folder: &Path, handler: &str, size: &str) -> Quorate {
    let playbook = format!(
        "- hosts: etcd\n  gather_facts: false\n  become: true\n  tasks:\n  \
         - copy: {{dest: {FOLDER}/size.conf, content: \"[Service]\\nEnvironment=SIZE={size}\\n\"}}\n    register: conf\n    notify: restart\n  \
         - {{fail: {{}}, when: inventory_hostname == failing | default('')}}\n  \
         handlers:\n  - name: restart\n    {handler}\n    when: conf is changed\n"
    );
    std::fs::write(folder.join("site.yml"), playbook).unwrap();
    all_said(lab, &format!("mkdir -p {FOLDER}"));
    Quorate::new(lab, &["run"]).arg(folder.join("site.yml")).hosts(&lab.inventory(), &lab.ssh_config()).state(folder)
}

#[track_caller]
fn assert_all_have(lab: &Lab, size: &str) {
    let script = "tr '\\0' '\\n' </proc/$(systemctl show -p MainPID --value etcd)/environ | grep ^SIZE= || true";
    assert_eq!(all_said(lab, script), [(); 3].map(|()| format!("SIZE={size}")));
}

/// Interrupts a run when its first member has started to restart, and finishes it with the same command or by `resume`.
fn interrupt_and_finish(handler: &str, signal: &str, resumes: bool) {
    let (lab, _turn) = new();
    let folder = tempfile::tempdir().unwrap();
    let size = folder.path().file_name().unwrap().to_string_lossy();
    let before = starts(lab);
    let mut run = site(lab, folder.path(), handler, &size).json().start();
    let permitted = |event: &&Value| event["event"] == "stop_asked";
    run.wait_for("a member has permission", |events| events.iter().find(permitted).map(drop));
    let states = "systemctl show -p InvocationID -p ActiveState --value etcd.service";
    let is_untouched =
        |(now, (id, _)): (&String, &(String, u32))| now.contains(id) && now.lines().any(|state| state == "active");
    run.wait_for("it restarts", |_| (!all_said(lab, states).iter().zip(&before).all(is_untouched)).then_some(()));
    run.signal(signal);
    drop(run.end());
    let next = if resumes {
        Quorate::new(lab, &["resume"]).state(folder.path())
    } else {
        site(lab, folder.path(), handler, &size)
    };
    next.run().ended(0).says(&["due: the handler `restart` on "]);
    site(lab, folder.path(), handler, &size).run().ended(0).changed(0);
    assert_all_have(lab, &size);
    assert_restarted_once(&before, lab);
}

#[test]
#[ignore = "scripts/test --all"]
fn the_same_command_finishes_a_run_that_was_killed_during_a_restart() {
    interrupt_and_finish(BY_MODULE, "KILL", false);
    interrupt_and_finish(BY_SHELL, "KILL", false);
}

#[test]
#[ignore = "scripts/test --all"]
fn resume_finishes_a_run_that_was_stopped_during_a_restart() {
    interrupt_and_finish(BY_MODULE, "INT", true);
}

#[test]
#[ignore = "scripts/test --all"]
fn the_same_command_restarts_the_member_of_a_host_that_had_failed() {
    let (lab, _turn) = new();
    let folder = tempfile::tempdir().unwrap();
    let before = starts(lab);
    let failed = site(lab, folder.path(), BY_MODULE, "failed").var("failing", "etcd2").run();
    failed.ended(2).says(&["the handler `restart` is still due on etcd2"]);
    site(lab, folder.path(), BY_MODULE, "failed").run().ended(0).says(&["due: the handler `restart` on etcd2:"]);
    assert_all_have(lab, "failed");
    assert_restarted_once(&before, lab);
}
