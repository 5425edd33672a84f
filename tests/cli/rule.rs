//! Which findings refuse a run, and which are warnings.

use super::{Quorate, code, stderr, stdout};

const INVENTORY: &str = "[web]\nh1\nh2\n[db]\nd1 of_db=1\n";
/// A task that cannot be rendered, without its closing brace.
const BROKEN: &str = "{debug: {msg: '{{ nowhere }}'}";

/// Tasks that surely run and fail on all hosts, each with what is said.
const REFUSED: [(&str, &str); 25] = [
    ("- BROKEN}", "`nowhere` is not defined anywhere"),
    ("- BROKEN, when: \"'web' in group_names\"}", "`nowhere`"),
    ("- BROKEN, failed_when: false}", "`nowhere`"),
    ("- BROKEN, ignore_errors: false}", "`nowhere`"),
    ("- BROKEN, loop: [1, 2], when: item == 2}", "`nowhere`"),
    ("- {block: [fail: ], always: [BROKEN}], rescue: [debug: ]}", "`nowhere`"),
    ("- {debug: , when: nowhere}", "`nowhere`"),
    ("- {block: [debug: ], when: nowhere}", "`nowhere`"),
    ("- {debug: , loop: '{{ nowhere }}'}", "`nowhere`"),
    ("- debug: {msg: '{{ 1 if false else nowhere }}'}", "`nowhere`"),
    ("- {command: id, register: r}\n- debug: {msg: '{{ r.rc }} {{ nowhere }}'}", "`nowhere`"),
    ("- {command: id, register: r, changed_when: r.rc == nowhere}", "`nowhere`"),
    ("- debug: {msg: '{{ r }}'}\n- {command: id, register: r}", "only a later task sets it"),
    ("- debug: {msg: '{{ of_db }}'}", "not defined for the hosts of this play"),
    ("- debug: {msg: '{{ ansible_hostname }}'}", "no play has gathered facts"),
    ("- debug: {msg: '{{ 1 | no_filter }}'}", "no filter `no_filter`"),
    ("- debug: {msg: '{{ 1 + }}'}", "template"),
    ("- copy: {src: missing, dest: /x}", "could not find `missing`"),
    ("- command: touch missing\n- copy: {src: missing, dest: /x}", "could not find `missing`"),
    ("- template: {src: broken.j2, dest: /x}", "`nowhere`"),
    ("- ping: {nope: 1}", "no argument `nope`"),
    ("- {command: id, notify: nobody, ignore_errors: true}", "no handler `nobody`"),
    (
        "- service: {name: etcd, state: stopped}\n- BROKEN, when: false}\n- service: {name: etcd, state: started}",
        "`nowhere`",
    ),
    ("- command: systemctl stop etcd\n- {block: [BROKEN}], rescue: [debug: ]}", "`nowhere`"),
    ("- {etcd_health: {nope: 1}, when: false}", "no argument `nope`"),
];

/// Tasks with a fault at which Ansible may not stop.
const WARNED: [&str; 27] = [
    "- BROKEN, when: false}",
    "- BROKEN, when: inventory_hostname == 'h1'}",
    "- BROKEN, when: \"lookup('pipe', 'touch looked-up') == ''\"}",
    "- BROKEN, ignore_errors: true}",
    "- BROKEN, loop: []}",
    "- BROKEN, tags: never}",
    "- {block: [BROKEN}], rescue: [debug: ]}",
    "- {block: [debug: ], rescue: [BROKEN}]}",
    "- meta: end_host\n- BROKEN}",
    "- fail:\n- BROKEN}",
    "- {command: id, register: r}\n- BROKEN, when: r.rc == 0}",
    "- set_fact: {flag: false}\n- BROKEN, when: flag}",
    "- debug: var=nowhere",
    "- {debug: , vars: {unused: '{{ nowhere }}'}}",
    "- {debug: , when: [false, nowhere]}",
    "- debug: {msg: '{{ 1 if flag else nowhere }}'}",
    "- debug: {msg: '{{ 1 if flag else 1 | no_filter }}'}",
    "- {command: id, changed_when: [false, nowhere]}",
    "- {command: touch missing, delegate_to: localhost}\n- copy: {src: missing, dest: /x}",
    "- fetch: {src: /x, dest: missing, flat: true}\n- copy: {src: missing, dest: /x}",
    "- {ping: {nope: 1}, failed_when: false}",
    "- {ping: , notify: nobody}",
    "- {command: id, check_mode: true, notify: nobody}",
    "- fetch: {src: /x, dest: x, mode: '0600'}",
    "- {command: id creates=/x, notify: nobody}",
    "- service: {name: nginx, state: stopped}\n- BROKEN, when: false}",
    "- service: {name: etcd, state: stopped}\n- service: {name: etcd, state: started}\n- BROKEN, when: false}",
];

/// Returns a folder with a play of these keywords and tasks.
fn with(keywords: &str, tasks: &str) -> Quorate {
    let tasks = tasks.replace("BROKEN", BROKEN).replace('\n', "\n  ");
    let play = format!("- hosts: web\n  gather_facts: false\n  vars: {{flag: true}}\n{keywords}  tasks:\n  {tasks}\n");
    let quorate = Quorate::new();
    quorate.file("inv", INVENTORY).file("p.yml", &play).file("broken.j2", "{{ inventory_hostname }} {{ nowhere }}\n");
    quorate
}

const CHECK: [&str; 5] = ["run", "p.yml", "-i", "inv", "--syntax-check"];

#[test]
fn a_fault_at_which_the_run_would_surely_stop_refuses_it() {
    for (tasks, said) in REFUSED {
        let output = with("", tasks).run(&CHECK);
        let text = stderr(&output);
        assert!(code(&output) == 5 && text.starts_with("error: ") && text.contains(said), "{tasks}\n{text}");
    }
}

#[test]
fn any_other_fault_is_a_warning_with_its_line_unless_the_check_is_strict() {
    for tasks in WARNED {
        let quorate = with("", tasks);
        let output = quorate.run(&CHECK);
        let text = stderr(&output);
        assert!(
            code(&output) == 0 && text.starts_with("[WARNING]: ") && text.contains("--> p.yml:"),
            "{tasks}\n{text}"
        );
        assert_eq!(code(&quorate.run(&[&CHECK[..], &["--strict"]].concat())), 5, "{tasks}");
        assert_eq!(code(&quorate.command(&CHECK).env("QUORATE_STRICT", "1").output().unwrap()), 5, "{tasks}");
        assert_eq!(code(&with("  rolling: {guard: etcd}\n", tasks).run(&CHECK)), 5, "{tasks}");
        assert!(!quorate.folder.path().join("looked-up").exists(), "{tasks}");
    }
}

#[test]
fn options_that_leave_a_task_out_leave_its_fault_out() {
    let quorate = with("", "- BROKEN, tags: a}\n- {name: second, debug: , tags: b}");
    for (options, expected) in [
        (&["--tags", "a"][..], 5),
        (&["--tags", "b"], 0),
        (&["--skip-tags", "a"], 0),
        (&["--start-at-task", "second"], 0),
        (&["-e", "nowhere=1"], 0),
    ] {
        assert_eq!(code(&quorate.run(&[&CHECK[..], options].concat())), expected, "{options:?}");
    }
    assert_eq!(code(&with("", "- ping:").run(&[&CHECK[..], &["--limit", "d1"]].concat())), 5, "no host is left");
    // On all hosts that are left.
    let quorate = with("", "- BROKEN, when: inventory_hostname == 'h1'}");
    assert_eq!(code(&quorate.run(&[&CHECK[..], &["--limit", "h1"]].concat())), 5);
}

#[test]
fn a_missing_file_of_variables_hides_no_undefined_name() {
    let quorate = with("  vars_files: [none.yml]\n", "- BROKEN}");
    let output = quorate.run(&CHECK);
    assert!(code(&output) == 0 && stderr(&output).contains("[WARNING]: `nowhere`"), "{}", stderr(&output));
    let output = quorate.run(&[&CHECK[..], &["--strict"]].concat());
    assert!(code(&output) == 5 && stderr(&output).contains("note: with `--strict`"), "{}", stderr(&output));
}

#[test]
fn other_modules_for_facts_may_return_any() {
    let quorate = with("", "- ping:");
    quorate.file("p.yml", "- hosts: web\n  tasks:\n  - debug: {msg: '{{ ansible_facts.own }}'}\n");
    assert_eq!(code(&quorate.run(&CHECK)), 5);
    let output = quorate.command(&CHECK).env("ANSIBLE_FACTS_MODULES", "setup,own_facts").output().unwrap();
    assert_eq!((code(&output), stderr(&output)), (0, String::new()));
}

#[test]
fn a_tag_that_no_task_has_is_a_warning() {
    let quorate = with("", "- {debug: , tags: deploy}");
    for option in ["--tags", "--skip-tags"] {
        let output = quorate.run(&[&CHECK[..], &[option, "depoly"]].concat());
        assert!(code(&output) == 0 && stderr(&output).contains("did you mean `deploy`?"), "{}", stderr(&output));
        assert_eq!(code(&quorate.run(&[&CHECK[..], &[option, "depoly", "--strict"]].concat())), 5);
    }
}

#[test]
fn a_host_that_cannot_be_reached_refuses_the_run_only_if_it_is_the_last() {
    let quorate = with("", "- ping:");
    quorate.file("inv", "[web]\nh1\nh2 ansible_connection=telepathy\n");
    let output = quorate.run(&CHECK);
    assert!(code(&output) == 0 && stderr(&output).contains("--> inv:3:"), "{}", stderr(&output));
    assert_eq!(code(&quorate.run(&[&CHECK[..], &["--limit", "h2"]].concat())), 5);
}

#[test]
fn a_plan_lists_the_warnings_and_runs_no_task_that_a_check_run_would() {
    let quorate =
        with("  connection: local\n", "- BROKEN, when: false}\n- {name: real, command: touch made, check_mode: false}");
    let made = quorate.folder.path().join("made");
    let plan = stdout(&quorate.run(&["plan", "p.yml", "-i", "inv"]));
    assert!(plan.contains("[WARNING]: p.yml:6:") && plan.contains("`nowhere` is not defined anywhere"), "{plan}");
    assert!(plan.contains("has no effect on `real`: a plan changes nothing") && !made.exists(), "{plan}");
    let check = stdout(&quorate.run(&["run", "p.yml", "-i", "inv", "--check"]));
    let named = check.find("`real` has `check_mode: false`, so it runs for real").unwrap();
    assert!(named < check.find("PLAY [").unwrap() && made.exists(), "{check}");
    assert!(check.contains("tasks with `check_mode: false` ran for real") && !check.contains("nothing"), "{check}");
}

#[test]
fn a_keyword_of_a_play_refuses_the_run_only_if_it_cannot_be_rendered() {
    for (serial, expected) in [("nowhere", 5), ("nowhere | default(other)", 5), ("1 if flag else nowhere", 0)] {
        let output = with(&format!("  serial: '{{{{ {serial} }}}}'\n"), "- ping:").run(&CHECK);
        assert_eq!(code(&output), expected, "{serial}\n{}", stderr(&output));
    }
    let chain = with("  serial: '{{ nowhere | default(other) | default(1) }}'\n", "- ping:").run(&CHECK);
    assert_eq!((code(&chain), stderr(&chain).as_str()), (0, ""));
}
