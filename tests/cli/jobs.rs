//! Jobs on a machine without a running systemd. Each command sees its own /etc, /run and /var/lib.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};

use super::{Quorate, code, stderr, stdout};

const JOB: &str = "playbook = \"p.yml\"\ninventory = \"h1,\"\nschedule = \"*-*-* 02:00\"\n";

/// A play that needs a vault password and a variable of the environment.
const PLAY: &str = "- hosts: all\n  gather_facts: false\n  vars_files: [secret.yml]\n  tasks:\n    \
    - assert: {that: \"word == lookup('env', 'WORD')\"}\n";

struct Machine(Quorate);

impl Machine {
    fn new() -> Self {
        let machine = Self(Quorate::new());
        for folder in ["etc/systemd/system", "etc/credstore", "etc/credstore.encrypted", "run", "lib/systemd"] {
            fs::create_dir_all(machine.path(folder)).unwrap();
        }
        machine.0.file("etc/passwd", "root:x:0:0::/root:/bin/sh\n");
        machine.0.file("etc/machine-id", "0123456789abcdef0123456789abcdef\n");
        machine
    }

    /// Returns a machine with the job `night`, and without its credentials.
    fn with_job() -> Self {
        let machine = Self::new();
        fs::create_dir_all(machine.path("etc/quorate/jobs")).unwrap();
        machine.0.file("etc/quorate/jobs/night.toml", JOB).file("etc/quorate/jobs/p.yml", PLAY);
        machine.0.file("etc/quorate/jobs/secret.yml", "word: swordfish\n").file("password", "hunter2\n");
        machine.ends(0, "quorate vault encrypt /etc/quorate/jobs/secret.yml --vault-password-file password");
        machine
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.folder.path().join(name)
    }

    /// Runs a line of shell as root, and checks its exit code.
    #[track_caller]
    fn ends(&self, wanted: i32, line: &str) -> Output {
        let mounts = "mount -n --bind etc /etc && mount -n --bind run /run && mount -n --bind lib /var/lib";
        let programs = PathBuf::from(env!("CARGO_BIN_EXE_quorate")).with_file_name("");
        let mut command = Command::new("unshare");
        command.args(["--map-root-user", "--mount", "sh", "-c", &format!("{mounts} || exit 99; {line}")]);
        command.current_dir(self.0.folder.path()).env_clear().env("HOME", self.0.folder.path());
        let output = command.env("PATH", format!("{}:/usr/bin:/bin", programs.display())).output().unwrap();
        assert_eq!(code(&output), wanted, "{line}: {}{}", stdout(&output), stderr(&output));
        output
    }

    fn files_in(&self, folder: &str) -> String {
        stdout(&self.ends(0, &format!("find {folder} -mindepth 1 | sort")))
    }
}

#[test]
fn a_first_job_needs_only_the_program() {
    let machine = Machine::new();
    for (line, exit) in [("quorate job list", 0), ("quorate job check backup", 5)] {
        let said = stderr(&machine.ends(exit, line));
        assert!(said.contains("`sudo mkdir -p /etc/quorate/jobs`, then `quorate job example backup | "), "{said}");
    }
    machine.ends(0, "mkdir -p /etc/quorate/jobs; for job in backup restart; do quorate job example $job >/etc/quorate/jobs/$job.toml; done");
    assert!(stderr(&machine.ends(5, "quorate job check backup")).contains("`quorate job example inventory`"));
    machine.ends(0, "quorate job example inventory >/etc/quorate/inventory.yml");
    machine.ends(0, "quorate job check backup && quorate job check restart");
    machine.ends(5, "quorate job example nightly");
}

#[test]
fn a_job_is_checked_and_started_with_its_credentials() {
    let machine = Machine::with_job();
    for line in ["quorate job check night", "quorate job enable night", "quorate job start night"] {
        let said = stderr(&machine.ends(5, line));
        assert!(said.contains("/etc/credstore/quorate.night.vault_password") && !said.contains("--vault"), "{said}");
    }
    // A credential is never a program, whatever its mode.
    machine.ends(0, "install -m 700 password /etc/credstore/quorate.night.vault_password");
    let checked = stdout(&machine.ends(0, "quorate job check night"));
    assert!(checked.starts_with("night would run as root, with its vault_password;"), "{checked}");
    machine.ends(2, "quorate job start night");
    machine.0.file("etc/credstore/quorate.night.environment", "WORD=swordfish\n");
    assert!(stdout(&machine.ends(0, "quorate job start night")).contains("report: quorate report "));
    assert!(stdout(&machine.ends(0, "quorate job list")).contains("done"));
    assert_eq!(machine.files_in("/run/credentials"), "");
}

#[test]
fn an_encrypted_credential_is_decrypted() {
    let machine = Machine::with_job();
    let file = "/etc/credstore.encrypted/quorate.night.vault_password";
    machine.ends(0, &format!("systemd-creds encrypt --with-key=host --name=vault_password password {file}"));
    machine.ends(0, "quorate job check night");
    let said = stderr(&machine.ends(5, &format!("echo damaged >{file}; quorate job check night")));
    assert!(said.starts_with(&format!("error: cannot read the credential {file}: ")), "{said}");
}

#[test]
fn a_job_without_hosts_would_not_run() {
    let machine = Machine::with_job();
    machine.0.file("etc/quorate/jobs/p.yml", "- hosts: h2\n");
    assert!(stderr(&machine.ends(5, "quorate job check night")).contains("no hosts to run on"));
}

#[test]
fn enable_leaves_no_files_when_it_fails_and_disable_removes_all() {
    let machine = Machine::with_job();
    machine.ends(0, "cp password /etc/credstore/quorate.night.vault_password");
    let said = stderr(&machine.ends(2, "quorate job enable night"));
    assert!(said.starts_with("error: job night was not enabled: systemd is not running\n"), "{said}");
    assert_eq!(machine.files_in("/etc/systemd/system"), "");

    // While an image is built, systemctl only makes links.
    machine.ends(0, "cd /etc/quorate/jobs; echo '- hosts: all' >q.yml; sed s/p.yml/q.yml/ night.toml >day.toml");
    machine.ends(0, "export SYSTEMD_OFFLINE=1; quorate job enable night && quorate job enable day");
    let contents = "grep -r . /etc/systemd/system | sort";
    let enabled = stdout(&machine.ends(0, contents));
    machine.ends(2, "sed -i s/02:00/03:00/ /etc/quorate/jobs/night.toml; quorate job enable night");
    assert_eq!(stdout(&machine.ends(0, contents)), enabled);

    machine.ends(0, "quorate job disable night");
    let left = machine.files_in("/etc/systemd/system");
    assert!(!left.contains("night") && left.contains("quorate@day.timer"), "{left}");
    machine.ends(0, "quorate job disable day && quorate job disable day");
    assert!(!machine.files_in("/etc/systemd/system").contains("quorate"));
}

#[test]
fn a_check_does_not_pass_silently_with_what_a_timer_lacks() {
    let machine = Machine::with_job();
    let said = stderr(&machine.ends(0, "ANSIBLE_VAULT_PASSWORD_FILE=$PWD/password quorate job check night"));
    assert!(said.contains("this check uses ANSIBLE_VAULT_PASSWORD_FILE from your shell"), "{said}");
    machine.0.file("etc/quorate/jobs/night.toml", &format!("{JOB}options = ['--ask-vault-pass']\n"));
    let said = stderr(&machine.ends(5, "quorate job check night"));
    assert!(said.contains("`--ask-vault-pass` asks on a terminal, and job night has none"), "{said}");
}
