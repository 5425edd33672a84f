//! Scheduled jobs on a bastion with systemd: real timers, credentials and windows.

use std::fs::{self, File};
use std::process::Stdio;
use std::time::Duration;

use quorate_lab::wait_until;
use serde_json::Value;

use super::*;

/// How long a job may take from its start to the summary.
const LONGEST: Duration = Duration::from_secs(240);

/// Writes a file on the bastion.
fn put(lab: &Lab, path: &str, from: File) {
    let mut command = lab.host_command("bastion", "sh").unwrap();
    let script = "mkdir -p \"${0%/*}\" && cat >\"$0\" && chmod 700 \"$0\"";
    assert!(command.args(["-c", script, path]).stdin(Stdio::from(from)).status().unwrap().success(), "{path}");
}

fn write(lab: &Lab, path: &str, text: &str) {
    let local = tempfile::NamedTempFile::new().unwrap();
    fs::write(local.path(), text).unwrap();
    put(lab, path, File::open(local.path()).unwrap());
}

/// Returns what the list says about a job.
fn listed(lab: &Lab, job: &str) -> Value {
    let lines = said(lab, "bastion", "quorate job list --json");
    let rows = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    rows.into_iter().find(|row| row["job"] == job).unwrap()
}

/// Schedules a job for some seconds from now, and waits for its result.
fn done_by_timer(lab: &Lab, job: &str, more: &str) -> String {
    let at = said(lab, "bastion", "date -d '+5 seconds' '+%Y-%m-%d %H:%M:%S'");
    let text = format!("inventory = \"../inventory.yml\"\nschedule = \"{}\"\n{more}\n", at.trim());
    write(lab, &format!("/etc/quorate/jobs/{job}.toml"), &text);
    let enabled = said(lab, "bastion", &format!("quorate job enable {job}"));
    assert!(enabled.contains("with its private_key"), "{enabled}");
    let result = || match listed(lab, job)["result"].as_str() {
        Some(result) if result.starts_with("done") => Ok(()),
        other => Err(format!("{other:?}")),
    };
    wait_until("the job's end", LONGEST, result).unwrap();
    let unit = format!("quorate@{job}.service");
    let state = || match said(lab, "bastion", &format!("systemctl show -p ActiveState --value {unit}")).trim() {
        "inactive" => Ok(()),
        other => Err(other.to_owned()),
    };
    wait_until("the end of its service", LONGEST, state).unwrap();
    said(lab, "bastion", &format!("journalctl -o cat -u {unit}"))
}

#[test]
#[ignore = "scripts/test --all"]
fn timers_back_up_and_restart_a_cluster_and_wrong_jobs_are_refused_with_their_line() {
    let (lab, _turn) = new();
    put(lab, "/usr/bin/quorate", File::open(env!("CARGO_BIN_EXE_quorate")).unwrap());
    put(lab, "/etc/ssh/ssh_known_hosts", File::open(lab.known_hosts()).unwrap());
    for job in ["backup", "restart"] {
        put(lab, &format!("/etc/credstore/quorate.{job}.private_key"), File::open(lab.identity()).unwrap());
    }
    let hosts: String =
        lab.members().iter().map(|host| format!("    {}: {{ansible_host: {}}}\n", host.name, host.address)).collect();
    write(lab, "/etc/quorate/inventory.yml", &format!("etcd:\n  hosts:\n{hosts}  vars: {{ansible_user: root}}\n"));

    let more = "playbook = \"etcd-backup\"\nnotify = [\"sh\", \"-c\", \"cat >/run/told\"]";
    let summary = done_by_timer(lab, "backup", more);
    assert!(summary.contains("changed: 3 backups taken"), "{summary}");
    assert!(said(lab, "bastion", "cat /run/told").contains("changed: 3 backups taken"));

    // Systemd does not even start a job without its key, and the good result of the run before must not be told again.
    let key = "/etc/credstore/quorate.backup.private_key";
    said(lab, "bastion", &format!("mv {key} /root/key; systemctl start quorate@backup || true; mv /root/key {key}"));
    let told = said(lab, "bastion", "cat /run/told");
    assert!(told.starts_with("job backup: failed before any host was contacted\nsystemd did not start it"), "{told}");
    assert!(listed(lab, "backup")["result"].as_str().unwrap().starts_with("failed"));
    let metrics = said(lab, "bastion", "quorate runs --metrics - | grep exit_code");
    assert!(metrics.contains("job=\"backup\",playbook=\"etcd-backup\"} 5\n"), "{metrics}");

    // A window around this time of day.
    let window = said(lab, "bastion", "echo $(date -d '-1 hour' +%H:%M)-$(date -d '+3 hours' +%H:%M)");
    let summary =
        done_by_timer(lab, "restart", &format!("playbook = \"etcd-restart\"\nwindow = \"{}\"", window.trim()));
    assert!(summary.contains("changed: 3 members restarted with 3.5.35"), "{summary}");
    assert!(summary.contains("served: yes, the cluster kept its quorum"), "{summary}");

    // The variables of a credential reach the run, and nobody else sees them.
    write(lab, "/etc/credstore/quorate.variables.environment", "COLOUR=\"dark red\"\n");
    put(lab, "/etc/credstore/quorate.variables.private_key", File::open(lab.identity()).unwrap());
    let play = "- hosts: etcd\n  gather_facts: no\n  tasks:\n    - assert: {that: \"lookup('env', 'COLOUR') == 'dark red'\"}\n";
    write(lab, "/etc/quorate/jobs/variables.yml", play);
    let summary = done_by_timer(lab, "variables", "playbook = \"variables.yml\"");
    assert!(summary.contains("done on 3 hosts"), "{summary}");
    // Another user does not take root's jobs for his own.
    let seen = said(
        lab,
        "bastion",
        "chmod 755 /usr/bin/quorate /etc/quorate/jobs/*; runuser -u nobody -- env HOME=/tmp quorate job list --json",
    );
    assert!(seen.contains("you may not read the runs of its user") && !seen.contains("never ran"), "{seen}");

    said(lab, "bastion", "sed -i 's/etcd-backup/etcd-bakcup/' /etc/quorate/jobs/backup.toml");
    let refused = said(
        lab,
        "bastion",
        "quorate job enable backup 2>&1; echo $?; systemctl start quorate@backup; sleep 1; journalctl -o cat -u quorate@backup -n 20",
    );
    assert_eq!(refused.matches("/etc/quorate/jobs/backup.toml:3:12").count(), 2, "{refused}");
    assert!(refused.contains("did you mean `etcd-backup`") && refused.contains("\n5\n"), "{refused}");
    // A job that is not enabled can be disabled too.
    said(lab, "bastion", "for job in backup restart variables backup; do quorate job disable $job || exit; done");
    assert_eq!(said(lab, "bastion", "find /etc/systemd/system -name 'quorate@*'").trim(), "");
}
