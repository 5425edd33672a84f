//! What Tab offers.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use super::{Quorate, code, stderr, stdout};

/// Returns the words that are offered at `^` in the line, or at its end.
fn offered(quorate: &Quorate, line: &str) -> Vec<String> {
    let typed = format!("--typed=quorate {}", line.split('^').next().unwrap());
    let output = quorate.run(&["completions", "fish", &typed, &format!("--line=quorate {}", line.replace('^', ""))]);
    assert_eq!(code(&output), 0, "{}", stderr(&output));
    stdout(&output).lines().map(|line| line.split('\t').next().unwrap().to_owned()).collect()
}

#[test]
fn playbooks_modules_guards_and_jobs_are_offered() {
    let quorate = Quorate::new();
    quorate.file("etcd-up.yml", "").file("etcd-up.txt", "").file("night.toml", "");
    assert_eq!(offered(&quorate, "run etcd-up"), ["etcd-up.yml", "etcd-upgrade"]);
    assert_eq!(offered(&quorate, "run ping --check etcd-upg"), ["etcd-upgrade"]);
    assert_eq!(offered(&quorate, "playbooks show etcd-up"), ["etcd-upgrade"]);
    assert_eq!(offered(&quorate, "doc templ"), ["template"]);
    assert_eq!(offered(&quorate, "exec all -m templ"), ["template"]);
    assert_eq!(offered(&quorate, "guards show ga"), ["galera"]);
    assert_eq!(offered(&quorate, "job --jobs . start "), ["night"]);
    assert_eq!(offered(&quorate, "job example b"), ["backup"]);
    assert_eq!(offered(&quorate, "run ping -e @etcd-up.y"), ["@etcd-up.yml"]);
    assert_eq!(offered(&quorate, "run --syn"), ["--syntax-check"]);
    assert_eq!(offered(&quorate, "etcd st"), ["status"]);
}

#[test]
fn hosts_come_from_the_inventory_on_the_line_or_from_the_default_one() {
    let quorate = Quorate::new();
    quorate.file("a.ini", "[web]\nweb[1:2]\n").file("b.ini", "[work]\nw9\n");
    quorate.file("ansible.cfg", "[defaults]\ninventory = b.ini\n");
    assert_eq!(offered(&quorate, "exec w"), ["work", "w9"]);
    assert_eq!(offered(&quorate, "exec -i a.ini w"), ["web", "web1", "web2"]);
    assert_eq!(offered(&quorate, "exec w^ -i ~/a.ini uptime"), ["web", "web1", "web2"]);
    assert_eq!(offered(&quorate, "run ping -i a.ini --limit 'web:!web2"), ["web:!web2"]);
    assert_eq!(offered(&quorate, "status --group=wo"), ["--group=work"]);
}

#[test]
fn tab_runs_no_program_and_reads_no_password() {
    let quorate = Quorate::new();
    let folder = quorate.folder.path();
    fs::create_dir(folder.join("hosts")).unwrap();
    for program in ["hosts/1.sh", "password.sh"] {
        quorate.file(program, "#!/bin/sh\ntouch ran\necho '{\"n_script\": []}'\n");
        fs::set_permissions(folder.join(program), Permissions::from_mode(0o755)).unwrap();
    }
    quorate.file("hosts/2.yml", "plugin: constructed\n").file("hosts/3.yml", "$ANSIBLE_VAULT;1.1;AES256\n00\n");
    quorate.file("hosts/4.ini", "n1\n");
    quorate.file("ansible.cfg", "[defaults]\ninventory = hosts\nvault_password_file = password.sh\n");
    assert_eq!(offered(&quorate, "exec --ansible-python ./password.sh --ask-vault-pass n"), ["n1"]);
    assert!(!folder.join("ran").exists());
}

#[test]
fn runs_are_offered_newest_first() {
    let quorate = Quorate::new();
    quorate.file("p.yml", "- hosts: all\n  gather_facts: false\n  tasks: [debug: ]\n");
    for _ in 0..2 {
        assert_eq!(code(&quorate.run(&["run", "p.yml", "-i", "h1,"])), 0);
    }
    let state = quorate::journal::StateDir::from_environment(Some(&quorate.folder.path().join("state"))).unwrap();
    assert_eq!(offered(&quorate, "resume "), state.runs());
    assert_eq!(offered(&quorate, "report "), [vec!["last".to_owned()], state.runs()].concat());
    assert_eq!(offered(&quorate, "report --state-dir elsewhere "), ["last"]);
}

#[test]
fn the_script_for_bash_replaces_only_what_bash_takes_for_the_word() {
    let quorate = Quorate::new();
    quorate.file("hosts.ini", "[web]\nweb1\n").file("my play.yml", "");
    let replies = |line: &str, word: &str| {
        let script = r#"source <(quorate completions bash); COMP_LINE=$0 COMP_POINT=${#0}; _quorate quorate "$1"; echo "${COMPREPLY[*]}""#;
        let programs = Path::new(env!("CARGO_BIN_EXE_quorate")).parent().unwrap();
        let mut bash = Command::new("bash");
        bash.args(["-c", script, line, word]).current_dir(quorate.folder.path());
        stdout(&bash.env_clear().env("PATH", format!("{}:/usr/bin:/bin", programs.display())).output().unwrap())
    };
    assert_eq!(replies("quorate run ping --inventory=hosts.ini --limit=all:we", "we"), "web web1\n");
    assert_eq!(replies("quorate run my", "my"), "my\\ play.yml\n");
}
