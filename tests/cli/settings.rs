//! `ansible.cfg`, the variables `ANSIBLE_…`, and the options that come with them.

use std::fs;
use std::io::{Read as _, Write as _};
use std::process::{Command, Stdio};

use super::{Quorate, code, stderr, stdout};

const TWO: &str = "- hosts: all\n  gather_facts: false\n  tasks:\n    - {name: First, command: 'touch {{ playbook_dir }}/first', tags: a}\n    \
    - {name: Second, command: 'touch {{ playbook_dir }}/second', tags: b}\n    - {name: Last, command: /bin/false, when: fails is defined}\n";

fn quorate() -> Quorate {
    let quorate = Quorate::new();
    quorate.file("hosts", "h1 ansible_connection=local\nh2 ansible_connection=local\n");
    quorate.file("p.yml", TWO);
    quorate
}

#[test]
fn failed_hosts_are_kept_for_a_retry() {
    let quorate = quorate();
    quorate.file(
        "ansible.cfg",
        "[defaults]\nretry_files_enabled = yes\nretry_files_save_path = kept\nbecome_plugins = own\n",
    );
    let output = quorate.run(&["run", "p.yml", "-i", "hosts", "-e", "fails=1", "-l", "h2"]);
    assert_eq!(code(&output), 2);
    assert!(stderr(&output).contains("to retry, use: --limit @"), "{}", stderr(&output));
    assert!(stderr(&output).contains("ansible.cfg: ignored: become_plugins"), "{}", stderr(&output));
    assert_eq!(fs::read_to_string(quorate.folder.path().join("kept/p.retry")).unwrap(), "h2\n");
    let again = quorate.run(&["run", "p.yml", "-i", "hosts", "-l", "@kept/p.retry"]);
    assert!(code(&again) == 0 && !stdout(&again).contains("h1 "), "{}", stdout(&again));
}

#[test]
fn hosts_that_did_nothing_can_be_left_out() {
    let quorate = quorate();
    quorate.file("ansible.cfg", "[defaults]\ndisplay_ok_hosts = no\ndisplay_skipped_hosts = no\n");
    quorate.file(
        "q.yml",
        "- hosts: all\n  gather_facts: false\n  tasks:\n    - {name: Look, debug: }\n    - {name: Change, command: 'true'}\n    \
        - {name: Leave, command: 'true', when: false}\n    - {name: Fail, command: 'false', when: inventory_hostname == 'h2'}\n",
    );
    let output = quorate.run(&["run", "q.yml", "-i", "hosts"]);
    let (text, told) = (stdout(&output), stderr(&output));
    assert!(!told.contains("ignored: display"), "{told}");
    let tasks: Vec<&str> =
        text.lines().filter(|line| line.starts_with("TASK")).filter_map(|line| line.split(['[', ']']).nth(1)).collect();
    assert_eq!(tasks, ["Change", "Fail"], "{text}");
    assert!(!text.contains("ok: [") && !text.contains("skipping: [") && text.contains("changed: [h1]"), "{text}");
    assert!(text.contains("\nPLAY RECAP ") && text.contains("h1  "), "{text}");
}

#[test]
fn variables_of_the_environment_are_settings() {
    let quorate = quorate();
    let output = quorate.command(&["run", "p.yml", "-i", "hosts"]).env("ANSIBLE_RUN_TAGS", "b").output().unwrap();
    assert!(code(&output) == 0 && !stdout(&output).contains("First"), "{}", stdout(&output));
    let output = quorate.command(&["run", "p.yml", "-i", "hosts"]).env("ANSIBLE_FORKS", "many").output().unwrap();
    assert_eq!(code(&output), 5);
    assert!(stderr(&output).contains("ANSIBLE_FORKS = many"), "{}", stderr(&output));
}

#[test]
fn step_asks_before_each_task() {
    let quorate = quorate();
    let refused = quorate.run(&["run", "p.yml", "-i", "hosts", "--step"]);
    assert!(code(&refused) == 5 && stderr(&refused).contains("not a terminal"), "{}", stderr(&refused));
    // `script` gives it a terminal.
    let program = quorate.command(&[]).get_program().to_string_lossy().into_owned();
    let line = format!("{program} run p.yml -i hosts --step");
    let mut child = Command::new("script")
        .args(["-qec", &line, "/dev/null"])
        .current_dir(quorate.folder.path())
        .env("QUORATE_STATE_DIR", quorate.folder.path().join("state"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let (mut input, mut output) = (child.stdin.take().unwrap(), child.stdout.take().unwrap());
    let mut said = String::new();
    for answer in ["n\n", "c\n"] {
        let asked = said.matches("(c)ontinue:").count();
        while said.matches("(c)ontinue:").count() == asked {
            let mut byte = [0; 1];
            output.read_exact(&mut byte).unwrap();
            said.push(char::from(byte[0]));
        }
        input.write_all(answer.as_bytes()).unwrap();
    }
    output.read_to_string(&mut said).unwrap();
    assert!(child.wait().unwrap().success(), "{said}");
    assert!(
        !fs::exists(quorate.folder.path().join("first")).unwrap()
            && fs::exists(quorate.folder.path().join("second")).unwrap()
    );
}
