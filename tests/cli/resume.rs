//! `quorate resume` repeats an unfinished run with its original arguments.

use std::time::{Duration, Instant};

use serde_json::Value;

use super::*;

const PLAY: &str = "
- hosts: all
  connection: local
  tasks:
    - {name: Told, command: 'echo {{ word }}', tags: telling}
    - {name: Waits, command: 'test -e {{ flag }}'}
";

#[test]
fn resume_continues_until_everything_is_done() {
    let quorate = Quorate::new();
    let flag = quorate.folder.path().join("flag");
    quorate.file("p.yml", PLAY).file("vars.yml", &format!("flag: {}\n", flag.display())).file("q.yml", PLAY);
    let nothing = quorate.run(&["resume"]);
    assert_eq!(code(&nothing), 0);
    assert!(stderr(&nothing).contains("no run to resume"), "{}", stderr(&nothing));

    // The second playbook has not started when the first stops.
    let line = ["run", "p.yml", "q.yml", "-i", "h1,", "-e", "word=hello", "-e", "@vars.yml"];
    assert_eq!(code(&quorate.run(&line)), 2);
    let first = quorate.newest();

    // Resumed from another folder: relative paths still start where the original run was started.
    let again = quorate.command(&["resume", "--json"]).current_dir("/").output().unwrap();
    assert_eq!(code(&again), 2, "{}", stderr(&again));
    let told = stderr(&again);
    assert!(told.contains(&format!("resuming run {first} of p.yml, which ended with exit code 2")), "{told}");
    assert!(told.contains("failed: h1"), "{told}");
    let events: Vec<Value> = stdout(&again).lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let invoked = events.iter().find(|event| event["event"] == "invoked").unwrap();
    assert_eq!(
        (invoked["resumes"].as_str(), &invoked["arguments"]),
        (Some(first.as_str()), &Value::from(line.to_vec()))
    );
    assert!(stdout(&again).contains(r#""stdout":"hello""#), "{}", stdout(&again));
    let second = quorate.newest();

    std::fs::write(&flag, "").unwrap();
    // The first run's ID now selects the run that resumed it.
    let done = quorate.run(&["resume", &first]);
    assert_eq!(code(&done), 0, "{}{}", stdout(&done), stderr(&done));
    assert!(stderr(&done).contains(&format!("resuming run {second}")), "{}", stderr(&done));
    // Both playbooks finished.
    assert_eq!(stdout(&done).matches("PLAY RECAP").count(), 2, "{}", stdout(&done));

    let runs = quorate.runs();
    for line in [&["resume"][..], &["resume", &first], &["resume", &second]] {
        let once_more = quorate.run(line);
        assert_eq!((code(&once_more), stdout(&once_more).as_str()), (0, ""), "{line:?}");
        assert!(stderr(&once_more).contains("is done; nothing is left to do"), "{}", stderr(&once_more));
    }
    assert_eq!(quorate.runs(), runs);
}

#[test]
fn runs_that_cannot_be_resumed_are_refused() {
    let quorate = Quorate::new();
    quorate
        .file("p.yml", PLAY)
        .file("slow.yml", "- hosts: all\n  connection: local\n  gather_facts: false\n  tasks: [command: sleep 60]\n");
    quorate.run(&["run", "p.yml", "-i", "h1,", "-e", "word=a", "-e", "flag=/", "--check"]);
    let check = quorate.newest();
    let refused = quorate.run(&["resume", &check]);
    assert_eq!(code(&refused), 5);
    assert!(stderr(&refused).contains("a check run"), "{}", stderr(&refused));
    // `resume` without an ID never selects a check run.
    assert_eq!(code(&quorate.run(&["resume"])), 0);

    let mut slow = quorate.command(&["run", "slow.yml", "-i", "h1,"]).stdout(Stdio::null()).spawn().unwrap();
    let begun = Instant::now();
    while quorate.newest() == check && begun.elapsed() < Duration::from_secs(30) {
        std::thread::sleep(Duration::from_millis(50));
    }
    let at_work = quorate.run(&["resume"]);
    slow.kill().unwrap();
    slow.wait().unwrap();
    assert_eq!(code(&at_work), 8, "{}", stderr(&at_work));
    assert!(stderr(&at_work).contains("is still running"), "{}", stderr(&at_work));

    std::fs::remove_file(quorate.folder.path().join("slow.yml")).unwrap();
    let gone = quorate.run(&["resume"]);
    assert_eq!(code(&gone), 5, "{}", stderr(&gone));
    assert!(stderr(&gone).contains("slow.yml") && stderr(&gone).contains("in doubt: h1"), "{}", stderr(&gone));
}

#[test]
fn resume_needs_a_new_end_of_the_window_or_none() {
    let quorate = Quorate::new();
    let flag = quorate.folder.path().join("flag");
    quorate.file("p.yml", PLAY).file("vars.yml", &format!("word: a\nflag: {}\n", flag.display()));
    let line = ["run", "p.yml", "-i", "h1,", "-e", "@vars.yml", "--until", "2020-01-01 04:00"];
    assert_eq!(code(&quorate.run(&line)), 20, "behind its window nothing is begun");
    let first = quorate.newest();
    let report = stdout(&quorate.run(&["report", "last"]));
    assert!(
        report.contains(&format!("`quorate resume {first} --until TIME` continues in the next window")),
        "{report}"
    );

    for (window, runs) in [("+1h", 2), ("04:00", 3)] {
        let runs_before = quorate.runs();
        let refused = quorate.run(&["resume"]);
        let text = stderr(&refused);
        assert_eq!((code(&refused), stdout(&refused).as_str()), (5, ""), "{text}");
        assert!(text.contains("quorate resume --until TIME") && text.contains("--no-until"), "{text}");
        assert_eq!(quorate.runs(), runs_before, "nothing was begun");

        // The next resume refers to the `--until` of the last one.
        let again = quorate.run(&["resume", "--until", window]);
        assert_eq!(code(&again), 2, "{}{}", stdout(&again), stderr(&again));
        assert_eq!(quorate.runs().len(), runs);
        assert!(stderr(&quorate.run(&["resume", &first])).contains(&format!("`--until {window}`")), "{window}");
    }
    let over = quorate.run(&["resume", "--until", "2020-01-01 04:00"]);
    assert_eq!(code(&over), 20, "{}", stderr(&over));
    assert_eq!(code(&quorate.run(&["resume", "--until", "25:00"])), 5);

    let without = quorate.run(&["resume", "--no-until"]);
    assert_eq!(code(&without), 2, "{}", stderr(&without));
    // The last run had no `--until`, so this one needs no option for it.
    std::fs::write(&flag, "").unwrap();
    assert_eq!(code(&quorate.run(&["resume"])), 0);
}

/// Succeeds on any host.
const WELL: &str = "- hosts: all\n  connection: local\n  tasks: [{name: Told, command: 'true'}]\n";

#[test]
fn resume_starts_no_older_run_by_itself() {
    let quorate = Quorate::new();
    let flag = quorate.folder.path().join("flag");
    quorate.file("p.yml", PLAY).file("health.yml", WELL).file("hosts", "h1\nh2\n");
    quorate.file("vars.yml", &format!("word: a\nflag: {}\n", flag.display()));
    let roll = |limit: &'static str| ["run", "p.yml", "-i", "hosts", "-e", "@vars.yml", "--limit", limit];
    let health = ["run", "health.yml", "-i", "hosts"];
    assert_eq!(code(&quorate.run(&roll("all"))), 2);
    let broken = quorate.newest();
    assert_eq!(code(&quorate.run(&health)), 0);
    let sound = quorate.newest();

    let runs = quorate.runs();
    let nothing = quorate.run(&["resume"]);
    let text = stderr(&nothing);
    assert_eq!((code(&nothing), quorate.runs()), (0, runs), "{text}");
    assert!(text.starts_with(&format!("run {sound} is done; nothing is left to do\n")), "{text}");
    assert!(text.contains(&format!("continues one:\n  {broken}  p.yml in ")), "{text}");
    assert_eq!(code(&quorate.run(&["resume", &broken])), 2);
    let gone_on = quorate.newest();

    // A later run on only some of the hosts does not complete the failed one, and neither does a run that is limited to some of the tasks.
    std::fs::write(&flag, "").unwrap();
    assert_eq!(code(&quorate.run(&roll("h1"))), 0);
    for part in [["--tags", "telling"], ["--skip-tags", "telling"], ["--start-at-task", "Waits"]] {
        assert_eq!(code(&quorate.run(&[&roll("all")[..], &part].concat())), 0);
    }
    let text = stderr(&quorate.run(&["resume"]));
    assert!(text.contains(&format!("  {gone_on}  p.yml")) && !text.contains(&broken), "{text}");

    assert_eq!(code(&quorate.run(&roll("all"))), 0);
    assert_eq!(code(&quorate.run(&health)), 0);
    let done = quorate.run(&["resume"]);
    assert_eq!((code(&done), stdout(&done).as_str()), (0, ""));
    let newest = quorate.newest();
    assert_eq!(stderr(&done), format!("run {newest} is done; nothing is left to do\n"));
}

#[test]
fn resume_continues_with_playbooks_that_had_not_started() {
    let quorate = Quorate::new();
    let flag = quorate.folder.path().join("flag");
    quorate.file("a.yml", WELL).file("b.yml", WELL).file("c.yml", PLAY);
    quorate.file("vars.yml", &format!("word: a\nflag: {}\n", flag.display()));
    let line = ["run", "a.yml", "b.yml", "c.yml", "-i", "h1,", "-e", "@vars.yml"];
    assert_eq!(code(&quorate.run(&line)), 2);
    let runs = quorate.runs();
    let [_, b, a] = runs.as_slice() else { panic!("{runs:?}") };
    // As if killed between two playbooks: the second has no journal.
    for later in runs.iter().filter(|id| *id != a) {
        std::fs::remove_dir_all(quorate.folder.path().join("state/runs").join(later)).unwrap();
    }
    let again = quorate.run(&["resume"]);
    let text = stderr(&again);
    assert_eq!(code(&again), 2, "{text}");
    assert!(
        text.contains(&format!("run {a} of a.yml is done; continuing with the rest of its command: b.yml, c.yml")),
        "{text}"
    );
    assert_eq!(stdout(&again).matches("PLAY RECAP").count(), 2, "b.yml and c.yml: {}", stdout(&again));
    assert!(!quorate.runs().contains(b));

    // Only c.yml is left, whichever run of the command is named.
    std::fs::write(&flag, "").unwrap();
    let done = quorate.run(&["resume", a]);
    assert_eq!(code(&done), 0, "{}{}", stdout(&done), stderr(&done));
    assert!(stderr(&done).contains("of c.yml, which ended with exit code 2"), "{}", stderr(&done));
    assert_eq!(stdout(&done).matches("PLAY RECAP").count(), 1, "{}", stdout(&done));

    // A finished command has one journal per playbook, and nothing is left to do.
    assert_eq!(code(&quorate.run(&line)), 0);
    let runs = quorate.runs();
    let named = runs.iter().map(|id| vec!["resume", id.as_str()]);
    for line in named.chain([vec!["resume"]]) {
        let nothing = quorate.run(&line);
        assert_eq!((code(&nothing), stdout(&nothing).as_str()), (0, ""), "{line:?}");
        assert!(stderr(&nothing).contains("is done; nothing is left to do"), "{line:?}: {}", stderr(&nothing));
    }
    assert_eq!(quorate.runs(), runs);
}

/// A run that was killed before it had recorded its arguments had started nothing, so `resume` skips it.
///
/// Such a run was killed in its first milliseconds, between the first line of its journal and the line with its arguments.
#[test]
fn a_run_that_only_started_is_skipped() {
    let quorate = Quorate::new();
    quorate.file("p.yml", PLAY).file("q.yml", PLAY);
    let line = |playbook: &'static str| ["run", playbook, "-i", "h1,", "-e", "word=a", "-e", "flag=/gone"];
    let cut_after_its_first_line = |id: &str| {
        let journal = quorate.folder.path().join("state/runs").join(id).join("journal.jsonl");
        let text = std::fs::read_to_string(&journal).unwrap();
        std::fs::write(&journal, text.split_inclusive('\n').next().unwrap()).unwrap();
    };
    assert_eq!(code(&quorate.run(&line("p.yml"))), 2);
    let only = quorate.newest();
    cut_after_its_first_line(&only);
    let refused = quorate.run(&["resume"]);
    assert_eq!(code(&refused), 5, "{}", stderr(&refused));
    assert!(stderr(&refused).contains("does not contain its command; run its playbook"), "{}", stderr(&refused));

    assert_eq!(code(&quorate.run(&line("q.yml"))), 2);
    let whole = quorate.newest();
    assert_eq!(code(&quorate.run(&["resume"])), 2);
    cut_after_its_first_line(&quorate.newest());
    let again = quorate.run(&["resume"]);
    assert_eq!(code(&again), 2, "{}", stderr(&again));
    assert!(stderr(&again).contains(&format!("resuming run {whole} of q.yml")), "{}", stderr(&again));
}

impl Quorate {
    pub(super) fn runs(&self) -> Vec<String> {
        let listed = stdout(&self.run(&["runs", "--json"]));
        let run = |line: &str| {
            let listed: Value = serde_json::from_str(line).unwrap();
            listed.get("run").and_then(Value::as_str).unwrap().to_owned()
        };
        listed.lines().map(run).collect()
    }

    pub(super) fn newest(&self) -> String {
        self.runs().first().unwrap().clone()
    }
}

/// A task that finds nothing left to change does not notify, so a killed run must be remembered for that.
#[test]
fn a_killed_run_is_resumed_with_the_handlers_of_its_changes() {
    let quorate = Quorate::new();
    let path = |name: &str| quorate.folder.path().join(name);
    quorate.file(
        "p.yml",
        "- hosts: all\n  connection: local\n  gather_facts: false\n  tasks:\n  \
         - {command: test -e may, args: {chdir: '{{ playbook_dir }}'}}\n  \
         - {copy: {content: x, dest: '{{ playbook_dir }}/changed'}, notify: told}\n  \
         - {command: 'sh -c \"touch begun; until test -e flag; do sleep 0.1; done\"', args: {chdir: '{{ playbook_dir }}'}}\n  \
         handlers:\n  - {name: told, command: 'sh -c \"echo told >>handled\"', args: {chdir: '{{ playbook_dir }}'}}\n",
    );
    std::fs::write(path("may"), "").unwrap();
    let mut run = quorate.command(&["run", "p.yml", "-i", "h1,"]).stdout(Stdio::null()).spawn().unwrap();
    let since = Instant::now();
    while !path("begun").exists() && since.elapsed() < Duration::from_secs(30) {
        std::thread::sleep(Duration::from_millis(20));
    }
    run.kill().unwrap();
    run.wait().unwrap();
    // Another run of the playbook, which fails, does not hide it.
    std::fs::remove_file(path("may")).unwrap();
    assert_eq!(code(&quorate.run(&["run", "p.yml", "-i", "h1,"])), 2);
    std::fs::write(path("may"), "").unwrap();
    std::fs::write(path("flag"), "").unwrap();
    for _ in 0..2 {
        let resumed = quorate.run(&["resume"]);
        assert_eq!(code(&resumed), 0, "{}{}", stdout(&resumed), stderr(&resumed));
        assert_eq!(std::fs::read_to_string(path("handled")).unwrap(), "told\n", "{}", stdout(&resumed));
    }
}
