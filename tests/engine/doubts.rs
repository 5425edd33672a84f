//! Faults in tasks of included files and roles that the run may skip.

use std::path::PathBuf;

use super::*;

/// Tasks that can only fail, each with what is said about it. Most of their faults would show only after the command.
const BROKEN: [(&str, &str); 7] = [
    (
        "{name: t, command: echo done-it, register: r, changed_when: r.rc | no_such_filter}",
        "there is no filter `no_such_filter`",
    ),
    ("{name: t, command: echo done-it, register: r, failed_when: (r.rc == 0}", "expected"),
    ("{name: t, command: echo done-it, register: r, until: r.rc == nowhere}", "`nowhere` is not defined anywhere"),
    ("{name: t, command: echo done-it, notify: '{{ nowhere }}'}", "`nowhere` is not defined anywhere"),
    ("{name: t, command: 'echo {{ nowhere }}'}", "`nowhere` is not defined anywhere"),
    ("{name: t, no_such_module: {a: 1}}", "unknown module `no_such_module`"),
    ("{name: t, action: no_such.collection.module a=1}", "unknown module `no_such.collection.module`"),
];

/// Writes a file of tasks, and returns the play that imports or includes it.
fn with_file(folder: &tempfile::TempDir, how: &str, tasks: &str) -> String {
    let path: PathBuf = folder.path().join("tasks.yml");
    std::fs::write(&path, tasks).unwrap();
    format!("- hosts: h1:h2\n  tasks:\n  - {how}: {}\n  - {{name: later, command: echo later}}\n", path.display())
}

fn with_keyword(task: &str, keyword: &str) -> String {
    format!("- {}, {keyword}}}\n", task.strip_suffix('}').unwrap())
}

#[tokio::test]
async fn a_broken_task_that_may_be_skipped_is_named_and_fails_before_it_does_anything() {
    let folder = tempfile::tempdir().unwrap();
    for (task, part) in BROKEN {
        for keyword in ["when: inventory_hostname == 'h1'", "loop: \"{{ [1] if inventory_hostname == 'h1' else [] }}\""]
        {
            let play = with_file(&folder, "import_tasks", &with_keyword(task, keyword));
            let doubts = prepare(&play, |_| {}).unwrap().doubts().to_vec();
            assert!(doubts.len() == 1 && doubts[0].message.contains(part), "{task}: {doubts:?}");
            assert!(doubts[0].place.to_string().contains("tasks.yml:1:"), "{task}: {doubts:?}");
            let done = run(&play).await;
            assert_eq!(
                (done.code, done.ends("t")),
                (2, vec!["h1 failed".to_owned(), "h2 skipped".to_owned()]),
                "{task}"
            );
            assert_eq!((done.ran("done-it"), done.ran("later")), (0, 1), "{task}");
        }
    }
}

#[test]
fn a_broken_task_that_always_runs_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    for (task, part) in BROKEN {
        let of_playbook =
            format!("- hosts: h1\n  tasks:\n  {}", with_keyword(task, "when: inventory_hostname == 'h1'"));
        for play in [of_playbook, with_file(&folder, "import_tasks", &format!("- {task}\n"))] {
            let problems = prepare(&play, |_| {}).expect_err(task);
            assert!(problems.len() == 1 && problems[0].message.contains(part), "{task}: {problems:?}");
        }
    }
    // The list of a loop is needed whatever is in it.
    let play = with_file(&folder, "import_tasks", "- {command: echo done-it, loop: '{{ nowhere }}'}\n");
    assert_eq!(prepare(&play, |_| {}).unwrap_err().len(), 1);
    // A variable that one task needs and another may need.
    let tasks = "- {debug: {msg: '{{ a }}'}, when: false}\n- {debug: {msg: '{{ a }}'}}\n";
    let play = with_file(&folder, "import_tasks", tasks).replace("  tasks:", "  vars_files: [VARS]\n  tasks:");
    let vars = folder.path().join("vars.yml");
    std::fs::write(&vars, "a: '{{ nowhere }}'\n").unwrap();
    let play = play.replace("VARS", &vars.display().to_string());
    assert_eq!(prepare(&play, |_| {}).unwrap_err().len(), 1);
}

/// A file whose path is known only during the run is not checked before it.
#[tokio::test]
async fn a_file_that_is_found_during_the_run_does_nothing_for_a_broken_task() {
    let folder = tempfile::tempdir().unwrap();
    for (task, keyword) in
        BROKEN.iter().filter(|(task, _)| !task.contains("nowhere")).map(|(task, _)| (task, "when: true"))
    {
        let play = with_file(&folder, "include_tasks", &with_keyword(task, keyword));
        let play = play.replace("/tasks.yml", "/{{ 'tasks' }}.yml");
        let done = run(&play).await;
        assert_eq!((done.code, done.ran("done-it"), done.ran("later")), (2, 0, 0), "{task}");
        assert_eq!(done.ends("t"), ["h1 failed", "h2 failed"], "{task}");
    }
}
