//! `quorate report` and `quorate runs` for people who were not there, and for other programs.

use super::*;

/// One task changes a file, one has a secret, and one fails on the second host.
const PLAY: &str = r#"
- hosts: all
  connection: local
  tasks:
    - name: Write
      copy: { content: "a <b>\n", dest: "{{ playbook_dir }}/{{ inventory_hostname }}" }
    - name: Secret
      command: echo hunter2
      no_log: true
    - { name: Breaks, command: "false", when: inventory_hostname == 'h2' }
"#;

fn after_a_run() -> Quorate {
    let quorate = Quorate::new();
    quorate.file("p.yml", PLAY);
    assert_eq!(code(&quorate.run(&["run", "p.yml", "-i", "h1,h2,", "--diff"])), 2);
    quorate
}

#[test]
fn the_short_report_has_five_lines() {
    let quorate = after_a_run();
    let short = quorate.run(&["report", "last", "--short"]);
    let text = stdout(&short);
    let lines: Vec<&str> = text.lines().collect();
    assert_eq!((code(&short), lines.len()), (0, 5), "{text}");
    assert!(lines[0].starts_with("p.yml: exit 2, a task failed on a host; done on 1 of 2 hosts, "), "{text}");
    assert_eq!(
        lines[1..4],
        ["changed: 2 tasks changed something, on 2 hosts", "down: no member was stopped", "served: not affected"]
    );
}

#[test]
fn files_are_written_whole_and_without_secrets() {
    let quorate = after_a_run();
    let written = quorate.run(&["report", "last", "--html", "run.html", "--junit", "run.xml"]);
    assert_eq!((code(&written), stdout(&written).as_str(), stderr(&written).as_str()), (0, "", ""));
    let (page, junit) = (read(&quorate, "run.html"), read(&quorate, "run.xml"));
    assert!(page.contains("+a &lt;b&gt;") && page.ends_with("</html>\n"), "{page}");
    assert!(junit.contains("failures=\"1\"") && junit.ends_with("</testsuites>\n"), "{junit}");
    assert!(!page.contains("hunter2") && !junit.contains("hunter2"));
    assert_eq!(code(&quorate.run(&["report", "last", "--html", "new/folder/run.html"])), 0);
    assert_eq!(without_time_of_making(&read(&quorate, "new/folder/run.html")), without_time_of_making(&page));
    let refused = quorate.run(&["report", "last", "--html", "run.xml/run.html"]);
    assert_eq!(code(&refused), 7, "{}", stderr(&refused));
    assert!(stderr(&refused).contains("run.xml/run.html was not written"), "{}", stderr(&refused));
}

#[test]
fn metrics_name_the_last_run_of_each_playbook() {
    let quorate = after_a_run();
    let written = quorate.run(&["runs", "--metrics", "-"]);
    let text = stdout(&written);
    assert!(text.contains("quorate_run_exit_code{job=\"\",playbook=\"p.yml\"} 2\n"), "{text}");
    assert!(!text.contains("last_success"), "{text}");
}

#[test]
fn old_runs_go_when_a_new_one_starts() {
    let quorate = after_a_run();
    let count = |options: &[&str]| {
        assert_eq!(code(&quorate.run(&[&["run", "p.yml", "-i", "h1,"], options].concat())), 0);
        stdout(&quorate.run(&["runs", "--json"])).lines().count()
    };
    assert_eq!(count(&[]), 2);
    assert_eq!(count(&["--keep-runs", "1"]), 3);
    assert_eq!(count(&["--keep-runs", "1", "--keep-days", "0"]), 2);
}

/// Returns a page without the minute in which it was made, which is the only part that may differ between two pages of a run.
fn without_time_of_making(page: &str) -> String {
    let (before, rest) = page.split_once("page made ").unwrap();
    let (time, after) = rest.split_once('<').unwrap();
    jiff::Timestamp::strptime("%Y-%m-%d %H:%M %:z", time).unwrap();
    format!("{before}{after}")
}

fn read(quorate: &Quorate, name: &str) -> String {
    std::fs::read_to_string(quorate.folder.path().join(name)).unwrap()
}
