//! The options and settings that quorate shares with `ansible-playbook`, `ansible` and `ansible-vault`.

use std::fs;
use std::io::Write as _;
use std::process::{Command, Stdio};

use super::{Quorate, stderr, stdout};

fn play(tasks: &str) -> String {
    format!("- hosts: all\n  gather_facts: false\n  tasks: {tasks}\n")
}

fn read(quorate: &Quorate, name: &str) -> String {
    fs::read_to_string(quorate.folder.path().join(name)).unwrap()
}

#[test]
fn options_for_connections_are_taken_and_the_last_of_two_counts() {
    let quorate = Quorate::new();
    quorate.file("p.yml", &play("[command: 'touch {{ playbook_dir }}/{{ inventory_hostname }}']"));
    let unused =
        "--become-method=sudo --ssh-common-args -C --ssh-extra-args=-4 --scp-extra-args -O --sftp-extra-args -q";
    quorate
        .ending(0, &format!("run p.yml --inventory-file h1.invalid,h2.invalid -c ssh -c local -l h2* -l h1* {unused}"));
    assert!(quorate.folder.path().join("h1.invalid").exists() && !quorate.folder.path().join("h2.invalid").exists());
    assert!(stderr(&quorate.ending(5, "run p.yml -i h1.invalid, -c docker")).contains("`docker` is not supported"));
}

#[test]
fn options_of_ssh_that_cannot_be_used_refuse_only_runs_that_need_them() {
    let quorate = Quorate::new();
    quorate.file("p.yml", &play("[ping: ]")).file("ansible.cfg", "[ssh_connection]\nssh_args = -N\n");
    quorate.file("here", "h1 ansible_connection=local\n").file("there", "h1 ansible_host=127.0.0.1 ansible_port=1\n");
    quorate.ending(0, "run p.yml -i here");
    assert!(stderr(&quorate.ending(5, "run p.yml -i there")).contains("`-N`"));
}

#[test]
fn settings_for_tasks_are_obeyed() {
    let quorate = Quorate::new();
    let run = "ANSIBLE_TRANSPORT=local run p.yml -i h1.invalid,";
    quorate.file("p.yml", &play("[command: sleep 60]"));
    quorate.ending(2, &format!("ANSIBLE_TASK_TIMEOUT=1 {run}"));
    quorate.file("p.yml", &play("[shell: 'test -n \"$BASH_VERSION\"']"));
    quorate.ending(0, &format!("ANSIBLE_EXECUTABLE=/bin/bash {run}"));
    let facts =
        "[setup: {gather_subset: min}, assert: {that: [ansible_system is undefined, ansible_facts.system is defined]}]";
    quorate.file("p.yml", &play(facts));
    quorate.ending(0, &format!("ANSIBLE_INJECT_FACT_VARS=no {run}"));
    quorate.file("p.yml", &play("[assert: {that: [ansible_verbosity == 3, \"ansible_run_tags == ['a', 'b']\"]}]"));
    quorate.file("p.yml", &format!("{}  tags: a\n", read(&quorate, "p.yml")));
    quorate.ending(0, &format!("ANSIBLE_VERBOSITY=2 ANSIBLE_RUN_TAGS=a {run} -v -t b"));
}

#[test]
fn exec_limits_its_hosts_and_shows_lines_diffs_and_files() {
    let quorate = Quorate::new();
    let exec = "exec all -i h1.invalid,h2.invalid -c local";
    let output = quorate.ending(0, &format!("{exec} -l h2* -o -t results printf a\\nb"));
    assert_eq!(stdout(&output), "h2.invalid | rc=0 | a\\nb\n");
    let result: serde_json::Value = serde_json::from_str(&read(&quorate, "results/h2.invalid")).unwrap();
    assert_eq!(result["stdout"], "a\nb");
    quorate.file("book/files/new", "line\n").file("book/group_vars/all.yml", "name_of_file: new\n");
    let copy = r#"-m copy -a {"src":"{{name_of_file}}","dest":"{{playbook_dir}}/copy"}"#;
    assert!(stdout(&quorate.ending(0, &format!("{exec} --playbook-dir book -CD {copy}"))).contains("+line"));
    quorate.ending(2, &format!("{exec} --task-timeout 1 sleep 60"));
    assert!(stdout(&quorate.ending(0, &format!("{exec} -B 30 -P 1 echo done"))).contains("done"));
}

#[test]
fn questions_use_the_variables_of_their_play() {
    let quorate = Quorate::new();
    let prompts =
        "  vars: {base: 4}\n  vars_prompt:\n    - {name: a, default: '{{ base }}x', private: false}\n    - {name: b}\n";
    quorate.file("p.yml", &(play("[assert: {that: [a == '4x', b == 'None']}]") + prompts));
    assert!(stderr(&quorate.ending(0, "run p.yml -i h1.invalid, -c local")).contains("asks for `b`"));
    quorate.ending(5, "run p.yml -i h1.invalid, -c local --strict");
}

#[test]
fn a_vault_password_comes_from_standard_input_without_a_terminal_and_a_salt_can_be_set() {
    let quorate = Quorate::new();
    quorate.file("password", "hunter2\n").file("one", "text\n").file("two", "text\n");
    quorate.ending(0, "ANSIBLE_VAULT_ENCRYPT_SALT=s vault encrypt -v one two --vault-password-file password");
    assert_eq!(read(&quorate, "one"), read(&quorate, "two"));
    let mut view = Command::new("setsid");
    view.args(["-w", env!("CARGO_BIN_EXE_quorate"), "vault", "view", "--ask-vault-pass", "one"]);
    let mut child =
        view.current_dir(quorate.folder.path()).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(b"hunter2\n").unwrap();
    assert_eq!(stdout(&child.wait_with_output().unwrap()), "text\n");
}

#[test]
fn a_password_file_that_is_a_script_is_run() {
    let quorate = Quorate::new();
    quorate.file_with_mode("good", "#!/bin/sh\ntouch asked\necho hunter2\n", 0o700);
    quorate.file_with_mode("bad", "#!/bin/sh\nexit 1\n", 0o700);
    quorate.ending(0, "exec localhost --become-password-file good true");
    assert_eq!(read(&quorate, "asked"), "");
    assert!(stderr(&quorate.ending(5, "exec localhost --become-password-file bad true")).contains("the script failed"));
}

#[test]
fn the_recap_adds_up_the_playbooks_of_a_command() {
    let quorate = Quorate::new();
    let play = "- {hosts: h1, connection: local, gather_facts: false, tasks: [command: 'true']}\n";
    quorate.file("a.yml", play).file("b.yml", &play.replace("h1", "h2"));
    let text = stdout(&quorate.ending(0, "run a.yml a.yml b.yml -i h1,h2"));
    let recaps = text.lines().filter(|line| line.contains(" : ok="));
    let recaps: Vec<String> = recaps.map(|line| line.split_whitespace().take(4).collect()).collect();
    assert_eq!(recaps, ["h1:ok=1changed=1", "h1:ok=2changed=2", "h1:ok=2changed=2", "h2:ok=1changed=1"]);
}

/// A sudo that notes its arguments, asks for a password and notes it, and runs the command as the same user.
const SUDO: &str = r#"#!/bin/sh
echo "$*" >>"$HOME/calls"
while [ $# -gt 0 ]; do
    case $1 in
        -p) printf %s "$2" >&2; read -r word; echo "password $word" >>"$HOME/calls"; shift 2 ;;
        -u) shift 2 ;;
        --) shift; break ;;
        -*) shift ;;
        *) break ;;
    esac
done
exec "$@"
"#;

#[test]
fn settings_give_the_user_and_the_password_of_the_method_that_a_task_uses() {
    let quorate = Quorate::new();
    let (sudo, calls) = (quorate.folder.path().join("sudo"), quorate.folder.path().join("calls"));
    quorate.file_with_mode("sudo", SUDO, 0o755);
    quorate.file_with_mode("word", "of-the-option\n", 0o600);
    let of_sudo = format!("executable = {}\nuser = app\npassword = of-the-file\n", sudo.display());
    quorate
        .file("ansible.cfg", &format!("[privilege_escalation]\nbecome_method = su\n[sudo_become_plugin]\n{of_sudo}"));
    let tasks = "tasks: [command: 'true', debug: {msg: \"{{ lookup('env', 'ANSIBLE_BECOME_PASS') }}\"}]";
    quorate.file(
        "p.yml",
        &format!("- {{hosts: localhost, gather_facts: false, become: true, become_method: sudo, {tasks}}}\n"),
    );
    let called = |line: &str| {
        fs::write(&calls, "").unwrap();
        assert!(!stdout(&quorate.ending(0, line)).contains("of-the-"));
        fs::read_to_string(&calls).unwrap()
    };
    for (line, password) in [
        ("run p.yml", "of-the-file"),
        ("ANSIBLE_BECOME_PASS=of-the-shell run p.yml", "of-the-shell"),
        ("ANSIBLE_SUDO_PASS=of-sudo ANSIBLE_SU_PASS=of-su run p.yml", "of-sudo"),
        ("ANSIBLE_SUDO_PASS=of-sudo run p.yml --become-password-file word", "of-the-option"),
    ] {
        let calls = called(line);
        assert!(calls.contains("-u app") && calls.contains(&format!("password {password}\n")), "{line}: {calls}");
    }
    let me = String::from_utf8(Command::new("id").arg("-un").output().unwrap().stdout).unwrap();
    let same = format!("run p.yml --become-user {}", me.trim());
    assert_eq!(called(&same), "");
    assert_ne!(called(&format!("ANSIBLE_BECOME_ALLOW_SAME_USER=yes {same}")), "");
}

#[test]
fn the_setting_pipelining_is_also_a_variable() {
    let quorate = Quorate::new();
    quorate.file(
        "p.yml",
        "- {hosts: localhost, gather_facts: false, tasks: [assert: {that: ansible_pipelining is true}]}\n",
    );
    quorate.ending(0, "ANSIBLE_SSH_PIPELINING=1 run p.yml");
    quorate.file("ansible.cfg", "[connection]\npipelining = True\n").ending(0, "run p.yml");
}
