//! Handlers that a run has left due are finished by the next one, once.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use super::*;

/// The start of each playbook. Its tasks work in the test's folder.
const HEAD: &str = "- hosts: all\n  connection: local\n  gather_facts: false\n";
/// A task that changes its host once.
const CHANGE: &str = "copy: {content: x, dest: '{{ playbook_dir }}/conf-{{ inventory_hostname }}'}";
/// A task that waits until the file `go` exists, and fails if `fail` does.
const WAIT: &str = "shell: 'touch waits; until test -e go; do sleep 0.05; test -e p.yml || exit; done; test ! -e fail'";
const RUN: [&str; 4] = ["run", "p.yml", "-i", "h1,"];

/// Returns a task that appends a line to the file `log`.
fn logs(line: &str) -> String {
    format!("shell: 'echo {line} >>log'")
}

fn with(play: &str) -> Quorate {
    let quorate = Quorate::new();
    quorate.file("p.yml", &format!("{HEAD}{play}"));
    quorate
}

/// Returns a test whose playbook changes a file, notifies `restart`, and then waits.
fn plain() -> Quorate {
    let restart = logs("{{ inventory_hostname }}");
    with(&format!(
        "  tasks:\n  - {{{CHANGE}, notify: restart}}\n  - {WAIT}\n  handlers:\n  - {{name: restart, {restart}}}\n"
    ))
}

impl Quorate {
    fn at(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn log(&self) -> String {
        let text = std::fs::read_to_string(self.at("log")).unwrap_or_default();
        let lines: Vec<&str> = text.lines().collect();
        lines.join(" ")
    }

    /// Sends a signal to a run when it waits, and lets that task end. Returns the run's ID.
    fn interrupt(&self, line: &[&str], signal: &str) -> String {
        for name in ["go", "waits"] {
            let _ = std::fs::remove_file(self.at(name));
        }
        let output = File::create(self.at("output")).unwrap();
        let mut run = self.command(line).stdout(output.try_clone().unwrap()).stderr(output).spawn().unwrap();
        let shown = || std::fs::read_to_string(self.at("output")).unwrap();
        wait_until(|| self.at("waits").exists() || run.try_wait().unwrap().is_some(), shown);
        assert!(self.at("waits").exists(), "{}", shown());
        assert!(Command::new("kill").args([signal, &run.id().to_string()]).status().unwrap().success());
        wait_until(|| signal == "-KILL" || shown().contains("stopping once running work"), shown);
        if signal == "-KILL" {
            run.wait().unwrap();
        }
        self.file("go", "");
        run.wait().unwrap();
        self.newest()
    }

    /// Runs a command that must succeed, and returns all that it says.
    fn succeeds(&self, line: &[&str]) -> String {
        let output = self.run(line);
        let text = stdout(&output) + &stderr(&output);
        assert_eq!(code(&output), 0, "{text}");
        text
    }

    fn fails(&self, line: &[&str]) -> String {
        self.file("go", "").file("fail", "");
        let output = self.run(line);
        assert_eq!(code(&output), 2, "{}", stdout(&output));
        std::fs::remove_file(self.at("fail")).unwrap();
        stdout(&output)
    }
}

fn wait_until(mut holds: impl FnMut() -> bool, shown: impl Fn() -> String) {
    let started = Instant::now();
    while !holds() {
        assert!(started.elapsed() < Duration::from_secs(120), "{}", shown());
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn whatever_is_typed_after_an_interruption_runs_the_handler_once() {
    for signal in ["-KILL", "-INT"] {
        for next in [&RUN[..], &["resume"], &["run", "./p.yml", "-i", "h1,h2", "--limit", "h1"]] {
            let quorate = plain();
            let run = quorate.interrupt(&RUN, signal);
            assert_eq!(quorate.log(), "");
            for report in [&["report", "last"][..], &["report", "last", "--short"]] {
                let text = stdout(&quorate.run(report));
                assert!(text.contains(&format!("next: `quorate resume {run}` continues")), "{text}");
            }
            let text = quorate.succeeds(next);
            assert!(text.contains(&format!("due: the handler `restart` on h1: run {run} did not finish it")), "{text}");
            for again in [&RUN[..], &["resume"], &["resume", &run]] {
                assert!(!quorate.succeeds(again).contains("due"));
            }
            assert_eq!(quorate.log(), "h1", "{signal} {next:?}");
        }
    }
}

#[test]
fn a_check_run_shows_what_is_due_and_leaves_it() {
    let quorate = plain();
    quorate.interrupt(&RUN, "-KILL");
    for line in [&["run", "p.yml", "-i", "h1,", "--check"][..], &["plan", "p.yml", "-i", "h1,"]] {
        assert!(quorate.succeeds(line).contains("due: the handler `restart` on h1"));
    }
    assert_eq!(quorate.log(), "");
    quorate.succeeds(&RUN);
    assert_eq!(quorate.log(), "h1");
}

#[test]
fn after_a_failure_a_host_without_a_member_only_gets_the_command() {
    let quorate = plain();
    let text = quorate.fails(&RUN);
    let run = quorate.newest();
    let advice = format!("`quorate resume {run}` runs it");
    assert!(text.contains("the handler `restart` is still due on h1") && text.contains(&advice), "{text}");
    let text = quorate.succeeds(&RUN);
    assert!(text.contains("the handler `restart` has not run on h1") && text.contains(&advice), "{text}");
    let text = quorate.succeeds(&["resume"]);
    assert!(text.contains("nothing is left to do") && text.contains(&format!("  {run}  p.yml")), "{text}");
    assert_eq!(quorate.log(), "");
    for _ in 0..2 {
        quorate.succeeds(&["resume", &run]);
    }
    assert_eq!(quorate.log(), "h1");
}

#[test]
fn a_handler_that_has_run_since_is_no_longer_due() {
    let quorate = plain();
    quorate.fails(&RUN);
    let run = quorate.newest();
    quorate.file("conf-h1", "changed by hand");
    quorate.succeeds(&RUN);
    quorate.succeeds(&["resume", &run]);
    assert_eq!(quorate.log(), "h1");
}

#[test]
fn handlers_stay_due_on_hosts_and_machines_that_a_run_leaves_out() {
    let quorate = plain();
    quorate.file("test", "h1 ansible_host=192.0.2.1\nh2\n").file("live", "h1 ansible_host=192.0.2.2\n");
    let playbook = std::fs::read_to_string(quorate.at("p.yml")).unwrap();
    // Only the tasks are local, so that the hosts keep their addresses.
    let playbook = playbook.replace("  connection: local\n", "").replace("- {", "- {connection: local, ");
    quorate.file("p.yml", &playbook.replace(&format!("- {WAIT}"), &format!("- {{connection: local, {WAIT}}}")));
    let run = quorate.interrupt(&["run", "p.yml", "-i", "test"], "-KILL");
    let text = quorate.succeeds(&["run", "p.yml", "-i", "live"]);
    assert!(text.contains(&format!("handlers of run {run} are still due on h1, h2")), "{text}");
    assert_eq!(quorate.log(), "");
    let text = quorate.succeeds(&["run", "p.yml", "-i", "test", "--limit", "h2"]);
    assert!(text.contains(&format!("handlers of run {run} are still due on h1:")), "{text}");
    quorate.succeeds(&["run", "p.yml", "-i", "test"]);
    assert_eq!(quorate.log(), "h2 h1");
    let backlog = std::fs::read_dir(quorate.at("state/due")).unwrap().next().unwrap().unwrap().path();
    assert_eq!(std::fs::read_dir(backlog).unwrap().count(), 0);
}

#[test]
fn a_journal_with_handlers_due_outlives_its_retention_until_they_are_forgotten() {
    let quorate = plain();
    let run = quorate.interrupt(&RUN, "-KILL");
    let tidy = ["exec", "localhost", "-i", "h1,", "--keep-runs", "1", "--keep-days", "0", "--", "true"];
    (0..3).for_each(|_| drop(quorate.succeeds(&tidy)));
    assert!(quorate.runs().contains(&run));
    assert_eq!(quorate.succeeds(&["resume", &run, "--forget"]), "the handler `restart` is no longer due on h1\n");
    quorate.succeeds(&RUN);
    quorate.succeeds(&tidy);
    assert_eq!((quorate.log(), quorate.runs().contains(&run)), (String::new(), false));
}

#[test]
fn a_handler_is_notified_where_it_was_and_in_its_own_play() {
    let handlers = format!("  handlers:\n  - {{name: restart, {}}}\n", logs("restart-{{ play }}"));
    let quorate = with(&format!(
        "  vars: {{play: 1}}\n  tasks: [ping: {{}}]\n{handlers}{HEAD}  vars: {{play: 2}}\n  pre_tasks: [meta: flush_handlers]\n  tasks:\n  \
         - {}\n  - {{{CHANGE}, notify: restart}}\n  - {WAIT}\n  - meta: flush_handlers\n  - {}\n{handlers}",
        logs("before"),
        logs("after"),
    ));
    quorate.interrupt(&RUN, "-KILL");
    quorate.interrupt(&RUN, "-INT");
    // Corrections move the lines of the tasks.
    quorate.file("p.yml", &format!("---\n\n{}", std::fs::read_to_string(quorate.at("p.yml")).unwrap()));
    quorate.succeeds(&RUN);
    assert_eq!(quorate.log(), "before before before restart-2 after");
}

#[test]
fn a_task_that_was_cut_off_or_is_skipped_now_still_has_its_handlers() {
    let handlers = format!("  handlers:\n  - {{name: restart, {}}}\n", logs("restart"));
    for task in [
        format!("{{{WAIT}, args: {{creates: '{{{{ playbook_dir }}}}/waits'}}, notify: restart}}"),
        format!("{{{WAIT}, when: \"'waits' is not exists\", notify: restart}}"),
        format!(
            "{{{WAIT}, args: {{creates: '{{{{ playbook_dir }}}}/waits'}}, notify: '{{{{ item }}}}', loop: [restart]}}"
        ),
        format!("{{block: [{{{CHANGE}, notify: restart, tags: first}}, {{{WAIT}}}]}}"),
    ] {
        let quorate = with(&format!("  tasks:\n  - {{ping: {{}}, tags: first}}\n  - {task}\n{handlers}"));
        quorate.interrupt(&RUN, "-KILL");
        quorate.succeeds(&[&RUN[..], &["--skip-tags", "first"]].concat());
        assert_eq!(quorate.log(), "restart", "{task}");
    }
}

#[test]
fn conditions_see_what_changed_in_the_interrupted_run() {
    let quorate = with(&format!(
        "  tasks:\n  - {{copy: {{content: x, dest: '{{{{ playbook_dir }}}}/{{{{ item }}}}'}}, loop: [old, new], register: conf, notify: apply}}\n  \
         - set_fact: {{is_needed: '{{{{ conf.changed }}}}', port: '{{{{ wanted }}}}'}}\n  - {WAIT}\n  handlers:\n  \
         - {{listen: apply, {}, loop: '{{{{ conf.results }}}}', when: item is changed}}\n  \
         - {{listen: apply, {}, when: is_needed}}\n  - {{listen: apply, {}, when: conf is not changed}}\n  - {{listen: apply, {}}}\n",
        logs("{{ item.item }}"),
        logs("needed"),
        logs("never"),
        logs("{{ port }}"),
    ));
    quorate.file("old", "x");
    quorate.interrupt(&[&RUN[..], &["-e", "wanted=1"]].concat(), "-KILL");
    quorate.interrupt(&[&RUN[..], &["-e", "wanted=1"]].concat(), "-KILL");
    quorate.succeeds(&[&RUN[..], &["-e", "wanted=2"]].concat());
    assert_eq!(quorate.log(), "new needed 2");
}

#[test]
fn a_chain_of_handlers_continues_with_what_its_first_ones_have_set() {
    for (more, expected) in [("", "first got-value"), (", no_log: true", "first first got-value")] {
        let quorate = with(&format!(
            "  tasks:\n  - {{{CHANGE}, notify: apply}}\n  handlers:\n  \
             - {{listen: apply, shell: 'echo first >>log; echo value', register: first{more}}}\n  \
             - {{listen: apply, set_fact: {{word: got}}{more}}}\n  - {{listen: apply, {WAIT}}}\n  - {{listen: apply, {}}}\n",
            logs("{{ word }}-{{ first.stdout }}"),
        ));
        quorate.fails(&RUN);
        quorate.succeeds(&["resume"]);
        assert_eq!(quorate.log(), expected);
    }
}

#[test]
fn the_tasks_that_a_handler_includes_are_finished() {
    let quorate = with(&format!(
        "  tasks:\n  - {{{CHANGE}, notify: apply}}\n  handlers:\n  - {{name: apply, include_tasks: t.yml}}\n"
    ));
    quorate.file("t.yml", &format!("- {}\n- {WAIT}\n- {}\n", logs("first"), logs("last")));
    quorate.interrupt(&RUN, "-KILL");
    for _ in 0..2 {
        quorate.succeeds(&RUN);
    }
    assert_eq!(quorate.log(), "first last");
}

#[test]
fn a_masked_value_is_never_used_as_the_real_one() {
    let quorate = with(&format!(
        "  vars_files: [secret.yml]\n  tasks:\n  - {{{CHANGE}, register: conf, notify: apply, no_log: true}}\n  \
         - set_fact: {{key: 'key-{{{{ password }}}}'}}\n  - {{set_fact: {{once: '{{{{ password }}}}'}}, when: conf is changed}}\n  - {WAIT}\n  \
         handlers:\n  - {{listen: apply, {}, when: conf is changed}}\n  - {{name: doubtful, listen: apply, {}, when: once is defined}}\n",
        logs("{{ key }}"),
        logs("{{ once }}"),
    ));
    quorate.file("pass", "word").file("plain", "hunter22");
    let vault = ["--vault-password-file", "pass"];
    let encrypted = quorate.run(&[&["vault", "encrypt_string", "hunter22", "--name", "password"][..], &vault].concat());
    quorate.file("secret.yml", &stdout(&encrypted));
    let line = [&RUN[..], &vault].concat();
    quorate.interrupt(&line, "-KILL");
    let text = quorate.succeeds(&line);
    assert_eq!(quorate.log(), "key-hunter22");
    assert!(text.contains("the handler `doubtful` was skipped on h1, but may be needed"), "{text}");
    for run in quorate.runs() {
        let journal = std::fs::read_to_string(quorate.at(&format!("state/runs/{run}/journal.jsonl"))).unwrap();
        assert!(!journal.contains("hunter22"));
    }
}

#[test]
fn a_host_that_leaves_the_play_early_keeps_its_handlers_for_resume() {
    let quorate = with(&format!(
        "  tasks:\n  - {{meta: end_host, when: \"'conf-h1' is exists\"}}\n  - {{{CHANGE}, notify: restart}}\n  - {WAIT}\n  \
         handlers:\n  - {{name: restart, {}}}\n",
        logs("restart")
    ));
    quorate.interrupt(&RUN, "-KILL");
    let text = quorate.succeeds(&RUN);
    let advice = format!("next: `quorate resume {}` runs the handlers that are still due", quorate.newest());
    assert!(text.contains(&advice) && quorate.log().is_empty(), "{text}");
    for _ in 0..2 {
        quorate.succeeds(&["resume"]);
    }
    assert_eq!(quorate.log(), "restart");
}

#[test]
fn a_handler_that_the_playbook_has_lost_is_named_once() {
    let quorate = plain();
    quorate.interrupt(&RUN, "-KILL");
    quorate.file("p.yml", &std::fs::read_to_string(quorate.at("p.yml")).unwrap().replace("restart", "reload"));
    let text = quorate.succeeds(&RUN);
    assert!(text.contains("the handler `restart` did not run on h1") && text.contains("no longer has it"), "{text}");
    assert!(!quorate.succeeds(&RUN).contains("restart"));
}

#[test]
fn a_damaged_journal_is_named_and_a_deleted_one_stops_no_run() {
    let quorate = plain();
    let run = quorate.interrupt(&RUN, "-KILL");
    let journal = quorate.at(&format!("state/runs/{run}/journal.jsonl"));
    std::fs::write(&journal, std::fs::read_to_string(&journal).unwrap().replace("restart", "Restart")).unwrap();
    assert!(quorate.succeeds(&RUN).contains(&format!("the journal of run {run} is damaged")));
    std::fs::remove_file(&journal).unwrap();
    assert!(!quorate.succeeds(&RUN).contains(&run));
}

#[test]
fn resuming_does_not_undo_what_a_later_run_has_done() {
    let quorate = plain();
    let old = quorate.interrupt(&[&RUN[..], &["-e", "size=6"]].concat(), "-KILL");
    quorate.succeeds(&[&RUN[..], &["-e", "size=7"]].concat());
    let (new, runs) = (quorate.newest(), quorate.runs());
    let report = quorate.succeeds(&["report", &old, "--short"]);
    assert!(report.contains(&format!("do not resume this run: the later run {new} ")), "{report}");
    let refused = quorate.run(&["resume", &old]);
    let text = stderr(&refused);
    assert_eq!((code(&refused), quorate.runs()), (5, runs), "{text}");
    assert!(text.contains(&format!("run {old} is out of date")) && text.contains("size=6"), "{text}");
}
