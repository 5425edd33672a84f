//! What a user learns from a plan, and from a failed run.

use super::{Quorate, code, stderr, stdout};

/// Returns the command with an inventory that has only this machine.
fn here() -> Quorate {
    let quorate = Quorate::new();
    quorate.file("inv", "localhost ansible_connection=local\n");
    quorate
}

#[test]
fn a_plan_names_the_tasks_that_would_run_although_nobody_knows_what_they_change() {
    let quorate = here();
    quorate.file("s.sh", "touch made\n").file(
        "p.yml",
        "- hosts: localhost\n  gather_facts: false\n  tasks:\n  - command: rm -rf old\n  - {name: Say hi, shell: echo hi > made}\n  \
         - {name: Own script, script: s.sh}\n  - {name: Ask, uri: {url: 'http://127.0.0.1:1/'}}\n  - {name: Never, command: touch made, when: false}\n  \
         - {name: Only checks, command: touch made, check_mode: true}\n  - {name: Is there, command: touch made, args: {creates: /}}\n",
    );
    let output = quorate.run(&["plan", "p.yml", "-i", "inv"]);
    let text = stdout(&output);
    assert_eq!(code(&output), 0, "{text}{}", stderr(&output));
    let runs: Vec<&str> = text.lines().filter(|line| line.contains(": run ")).collect();
    let expected = ["`command` (p.yml:4:5)", "`Say hi` (p.yml:5:5)", "`Own script` (p.yml:6:5)", "`Ask` (p.yml:7:5)"]
        .map(|task| format!("    localhost: run {task}; quorate cannot predict what it changes"));
    assert_eq!(runs, expected, "{text}");
    assert!(text.contains("quorate cannot predict what 4 tasks would change\n"), "{text}");
    assert!(!text.contains("no change is planned") && !quorate.folder.path().join("made").exists(), "{text}");
    let json = stdout(&quorate.run(&["plan", "p.yml", "-i", "inv", "--json"]));
    assert_eq!(json.matches(r#""event":"would_run","host":"localhost""#).count(), 4, "{json}");
}

#[test]
fn a_task_that_fails_only_in_a_plan_is_not_called_refused() {
    let quorate = here();
    let playbook = "- hosts: localhost\n  gather_facts: false\n  tasks:\n  - {name: Look, command: echo 1, register: r}\n  \
                    - {name: Judge, assert: {that: r.stdout == '1'}}\n";
    quorate.file("p.yml", playbook);
    let output = quorate.run(&["plan", "p.yml", "-i", "inv"]);
    let text = stdout(&output);
    assert!(code(&output) == 2 && text.contains("the check could not go on at `Judge` (p.yml:5:5)\n"), "{text}");
    assert!(text.contains("if this task needs what an earlier task does, a run can succeed here"), "{text}");
    assert!(
        text.contains("the plan is incomplete") && !text.contains("REFUSED") && !text.contains("would be refused"),
        "{text}"
    );
    assert_eq!(code(&quorate.run(&["run", "p.yml", "-i", "inv"])), 0, "the run itself succeeds");
}

/// Standard error is all that a mail of cron shows.
#[test]
fn a_failure_is_reported_with_its_task_and_its_place() {
    let quorate = here();
    quorate.file(
        "p.yml",
        "- hosts: localhost\n  gather_facts: false\n  tasks:\n  - {name: Restart it, command: 'false'}\n",
    );
    let output = quorate.run(&["run", "p.yml", "-i", "inv"]);
    let (told, text) = (stderr(&output), stdout(&output));
    let reason = "localhost: task `Restart it` (p.yml:4:5): exit code 1";
    assert!(code(&output) == 2 && told.contains(reason), "{told}");
    assert!(text.contains("return code.\n    task path: p.yml:4:5\n"), "{text}");
    quorate.file(
        "p.yml",
        "- hosts: localhost\n  gather_facts: false\n  tasks:\n  - {name: Log in, command: ls /hunter2, no_log: true}\n",
    );
    let output = quorate.run(&["run", "p.yml", "-i", "inv"]);
    let (told, text) = (stderr(&output), stdout(&output));
    assert!(told.contains("localhost: task `Log in` (p.yml:4:5): hidden because of no_log"), "{told}");
    assert!(text.contains("task path: p.yml:4:5") && !format!("{told}{text}").contains("hunter2"), "{text}");
}

#[test]
fn a_handler_that_does_not_exist_is_reported_once() {
    let quorate = here();
    quorate.file(
        "p.yml",
        "- hosts: localhost\n  tasks:\n  - {command: echo, notify: restrat}\n  handlers:\n  - {name: restart, debug: {}}\n",
    );
    let output = quorate.run(&["run", "p.yml", "-i", "inv"]);
    let told = stderr(&output);
    assert!(code(&output) == 5 && told.matches("no handler `restrat`").count() == 1, "{told}");
}
