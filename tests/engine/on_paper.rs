//! Problems that are reported before any host is contacted.

use quorate::inventory::{Vault, VaultKey, VaultKeys};

use super::*;

fn refusals(playbook: &str, set: impl FnOnce(&mut Options)) -> String {
    let problems = prepare(playbook, set).expect_err("must be refused");
    let told = |p: &Problem| format!("{} ({})", p.message, p.help.as_deref().unwrap_or_default());
    problems.iter().map(told).collect::<Vec<_>>().join("\n")
}

#[test]
fn static_errors_are_reported_before_any_host_is_contacted() {
    let play = |task: &str| format!("- hosts: h1\n  tasks:\n  - {task}\n");
    let said = refusals(&play("debug: {mssg: x}"), |_| {});
    assert!(said.contains("no argument `mssg`") && said.contains("`msg`"), "{said}");
    let said = refusals(&play("{debug: {}, when: inventory_hostnam == 'x'}"), |_| {});
    assert!(said.contains("`inventory_hostnam`") && said.contains("`inventory_hostname`"), "{said}");
    let said = refusals(&play("{name: one, debug: {}}"), |options| options.start_at = Some("onw".to_owned()));
    assert!(said.contains("no task `onw`"), "{said}");
    let said = refusals(&play("{debug: {}, tags: config}"), |options| {
        (options.tags.only, options.strict) = (vec!["cnofig".to_owned()], true);
    });
    assert!(said.contains("`config`"), "{said}");
    let said = refusals("- hosts: g\n  serial: 2\n  rolling: {guard: etcd}\n  tasks: []\n", |_| {});
    assert!(said.contains("one host at a time"), "{said}");
    let said = refusals("- hosts: g\n  vars_files: [none.yml]\n  tasks: []\n", |options| options.strict = true);
    assert!(said.contains("no such file"), "{said}");
    let said = refusals(&play("debug: {msg: '{{ inventory_hostname | uper }}'}"), |_| {});
    assert!(said.contains("no filter `uper`") && said.contains("`upper`"), "{said}");
    let said = refusals(&play("{debug: {}, when: inventory_hostname ==}"), |_| {});
    assert!(said.contains("unexpected end"), "{said}");
    let said = refusals(&play("debug: {msg: '{{ ansible_distribution }}'}"), |_| {});
    assert!(said.contains("`ansible_distribution`") && said.contains("no play has gathered facts"), "{said}");
}

#[test]
fn connection_variables_are_checked_before_the_first_connection() {
    for (vars, part) in [
        ("ansible_user: 'root -oProxyCommand=x'", "may not contain a space"),
        ("ansible_port: 0", "ansible_port"),
        ("ansible_connection: winrm", "not supported"),
        ("ansible_host: '{{ \"a;b\" }}'", "may not contain `;`"),
    ] {
        let said = refusals(&format!("- hosts: g\n  vars: {{{vars}}}\n  tasks: [ping: ]\n"), |_| {});
        assert!(said.contains(part) && said.lines().count() == 1, "{said}");
    }
    // This is only known once a host has answered.
    let later = "- hosts: g\n  vars: {ansible_host: '{{ r.stdout }}'}\n  tasks:\n  - {command: id, register: r}\n";
    assert!(prepare(later, |_| {}).is_ok());
}

#[test]
fn encrypted_values_need_their_password_before_any_host_is_contacted() {
    let key = || VaultKey::new("prod", b"hunter2".to_vec()).unwrap();
    let vault = format!("!vault {:?}", key().encrypt(b"secret", "prod").unwrap());
    for (vars, task) in [
        (format!("a: {{b: [{vault}]}}"), "debug: {msg: '{{ a.b }}'}".to_owned()),
        ("x: 1".to_owned(), format!("debug: {{msg: {vault}}}")),
        (format!("ansible_become_password: {vault}"), "{ping: , become: true}".to_owned()),
    ] {
        let said = refusals(&format!("- hosts: h1\n  vars: {{{vars}}}\n  tasks:\n  - {task}\n"), |_| {});
        assert!(said.contains("encrypted with Ansible Vault (vault ID `prod`), and no password was given"), "{said}");
        assert!(said.contains("--vault-id prod@FILE"), "{said}");
    }
    let unused = format!("- hosts: h1\n  vars: {{a: {vault}}}\n  tasks: [ping: ]\n");
    assert!(prepare(&unused, |_| {}).is_ok());
    let used = format!("- hosts: h1\n  tasks:\n  - debug: {{msg: {vault}}}\n");
    let keys = VaultKeys { keys: vec![key()], ..VaultKeys::default() };
    assert!(prepare(&used, |options| options.vault = Vault::new(|| keys)).is_ok());
}

#[test]
fn variables_used_by_a_template_are_checked_too() {
    let play = |vars: &str, task: &str| format!("- hosts: h1\n  vars: {{{vars}}}\n  tasks:\n  - {task}\n");
    let uses_a = "debug: {msg: '{{ a }}'}";
    let said = refusals(&play("a: '{{ b }}', b: ['{{ a }}']", uses_a), |_| {});
    assert!(said.contains("variables that need each other: ") && said.contains("a → b"), "{said}");
    let said = refusals(&play("a: '{{ b | uper }}', b: x", uses_a), |_| {});
    assert!(said.contains("no filter `uper`"), "{said}");
    let extra = |options: &mut Options| options.extra = extra_vars(&["{a: '{{ nowhere }}'}".to_owned()]).unwrap();
    let said = refusals(&play("", uses_a), extra);
    assert!(said.contains("`nowhere`, which `a` needs, is not defined anywhere"), "{said}");
    // Names that are set later, shadowed by the task, or tested for are left to the run.
    for task in [
        "{set_fact: {b: 1}}\n  - debug: {msg: '{{ a }}'}",
        "{debug: {msg: '{{ a }}'}, vars: {a: 1}}",
        "{debug: {msg: '{{ a }}'}, when: b is defined}",
        "{debug: {msg: \"{{ a | default('x') }}\"}}",
        "{debug: {msg: x}}",
    ] {
        let extra = |options: &mut Options| options.extra = extra_vars(&["{a: '{{ b }}'}".to_owned()]).unwrap();
        assert!(prepare(&play("", task), extra).is_ok(), "{task}");
    }
}

#[test]
fn a_value_overridden_by_tasks_or_blocks_is_checked_during_the_run() {
    let play = |vars: &str, tasks: &str| {
        format!("- hosts: h1\n  rolling: {{guard: etcd}}\n  vars: {{{vars}}}\n  tasks:\n{tasks}")
    };
    let uses = "  - etcd_downgrade: {version: '{{ v }}'}\n";
    for vars in ["v: 3.10", "v: '{{ w }}', w: 3.10"] {
        let said = refusals(&play(vars, uses), |_| {});
        assert!(said.contains("found `3.10`, which YAML takes for the number 3.1"), "{said}");
    }
    for (vars, tasks) in [
        ("v: 3.10", format!("  - set_fact: {{v: 3.10.1}}\n{uses}")),
        ("v: 3.10", format!("  - {{command: id, register: v}}\n{uses}")),
        ("v: '{{ w }}', w: 3.10", format!("  - set_fact: {{w: 3.10.1}}\n{uses}")),
        ("v: 3.10", format!("  - vars: {{v: 3.10.1}}\n    block:\n  {uses}")),
        ("v: 3.10", "  - {etcd_downgrade: {version: '{{ v }}'}, vars: {v: 3.10.1}}\n".to_owned()),
    ] {
        assert!(prepare(&play(vars, &tasks), |_| {}).is_ok(), "{tasks}");
    }
}

/// Compares the problems of `tests/cases/on_paper/*.yml` with the text beside each file; `BLESS=1` rewrites these texts.
#[test]
fn errors_about_modules_and_guards_have_a_place() {
    let folder = std::path::Path::new("tests/cases/on_paper");
    let mut seen = 0;
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_none_or(|ext| ext != "yml") {
            continue;
        }
        let text = std::fs::read_to_string(&path).unwrap();
        let problems = prepare(&text, |_| {}).expect_err("must be refused");
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        let at = |place: &dyn std::fmt::Display| {
            let place = place.to_string();
            place.split_once("pb.yml:").map_or(place.clone(), |(_, rest)| format!("{name}:{rest}"))
        };
        let one = |problem: &Problem| {
            let help = problem.help.as_deref().map(|help| format!(" ({help})")).unwrap_or_default();
            let related = problem.related.as_ref().map(|(place, label)| format!(" [{}: {label}]", at(place)));
            format!("{}{help}{}\n", at(problem), related.unwrap_or_default())
        };
        // Other problems, with arguments or turns, belong to other tests.
        let meant =
            |problem: &&Problem| problem.message.contains("is not allowed on") || problem.message.contains("no guard");
        let told: String = problems.iter().filter(meant).map(one).collect();
        let answer = path.with_extension("txt");
        if std::env::var_os("BLESS").is_some() {
            std::fs::write(&answer, &told).unwrap();
        }
        assert_eq!(told, std::fs::read_to_string(answer).unwrap(), "{name}");
        seen += 1;
    }
    assert!(seen >= 4);
}

#[tokio::test]
async fn files_that_are_found_during_the_run_follow_the_rules_of_the_playbook() {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [
        ("ignores", "- {etcd_restart: {phase: restart}, ignore_errors: true}\n"),
        ("acts", "- {etcd_restart: {phase: restart}}\n"),
        ("looks", "- {etcd_restart: {phase: check}}\n"),
    ] {
        std::fs::write(folder.path().join(format!("{name}.yml")), text).unwrap();
    }
    let rolling = "  rolling: {guard: etcd}\n";
    for (play, file, keyword, why) in [
        (rolling, "ignores", "", "`ignore_errors` is not allowed on `etcd_restart`"),
        (rolling, "acts", ", loop: [1, 2]", "`loop` is not allowed on `etcd_restart`"),
        ("", "acts", "", "in a play without `rolling:`"),
        ("", "looks", "", ""),
    ] {
        let include = format!("{{include_tasks: '{{{{ folder }}}}/{file}.yml'{keyword}}}");
        let text =
            format!("- hosts: h1\n{play}  vars: {{folder: {}}}\n  tasks: [{include}]\n", folder.path().display());
        let done = perform(&text, Lab::default(), |options| options.guards = GUARDS, None).await;
        let said = format!("{:?}", done.kinds);
        assert_eq!(said.contains("is not allowed") || said.contains("without `rolling:`"), !why.is_empty(), "{said}");
        assert!(said.contains(why), "{file}: {said}");
    }
}

/// Guards belong to hosts: in a playbook they would leave members unguarded without a word.
#[test]
fn guards_in_a_playbook_are_reported_with_their_places() {
    let play = "- hosts: g\n  vars:\n    quorate_guards: [galera]\n  tasks:\n  - {ping: , vars: {quorate_guards: [kafka]}}\n  - vars: {quorate_guards: [web]}\n    block: [ping: ]\n";
    let run = prepare(play, |_| {}).unwrap();
    let places: Vec<&str> = run
        .warnings()
        .iter()
        .filter_map(|text| text.split_once(": `quorate_guards`")?.0.split_once(':'))
        .map(|(_, at)| at)
        .collect();
    assert_eq!(places, ["3:5", "5:21", "6:12"], "{:?}", run.warnings());
}
