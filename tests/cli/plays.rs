//! Plays, roles and includes, where settings or the installed Python decide.

use super::{Quorate, code, stderr, stdout};

const RUN: [&str; 6] = ["run", "-i", "h1,h2,h3", "-c", "local", "site.yml"];

fn play(keywords: &str, tasks: &str) -> Quorate {
    let quorate = Quorate::new();
    quorate.file("site.yml", &format!("- {{hosts: all, gather_facts: false, {keywords} tasks: [{tasks}]}}\n"));
    quorate
}

#[test]
fn a_strategy_that_quorate_lacks_is_replaced_with_a_warning() {
    let by_keyword = play("strategy: mitogen_linear,", "debug: ").run(&RUN);
    let by_setting = play("", "debug: ").command(&RUN).env("ANSIBLE_STRATEGY", "mitogen_linear").output().unwrap();
    for output in [by_keyword, by_setting] {
        let said = stdout(&output) + &stderr(&output);
        assert_eq!(code(&output), 0, "{said}");
        assert!(said.contains("does not have the strategy `mitogen_linear`, and uses `linear`"), "{said}");
    }
}

#[test]
fn pinned_hosts_finish_the_play_before_others_start() {
    let tasks = "debug: {msg: 'step {{ inventory_hostname }}'}, debug: {msg: 'step {{ inventory_hostname }}'}";
    let output = play("strategy: host_pinned,", tasks).command(&RUN).args(["--forks", "1"]).output().unwrap();
    let said = stdout(&output);
    let hosts: Vec<&str> = said.lines().filter_map(|line| line.trim().strip_prefix("msg: step ")).collect();
    assert_eq!(hosts, ["h1", "h1", "h2", "h2", "h3", "h3"], "{said}");
}

#[test]
fn a_missing_handler_is_a_warning_if_the_setting_says_so() {
    let quorate = play("", "{command: id, notify: nobody}");
    let output = quorate.command(&RUN).env("ANSIBLE_ERROR_ON_MISSING_HANDLER", "false").output().unwrap();
    assert_eq!(code(&output), 0, "{}", stderr(&output));
    assert!((stdout(&output) + &stderr(&output)).contains("no handler `nobody`"));
}

#[test]
fn private_role_vars_decides_what_the_play_sees_of_a_role() {
    let quorate = play("roles: [r],", "debug: {msg: \"seen {{ own | default('nothing') }}\"}");
    quorate.file("roles/r/vars/main.yml", "own: value\n");
    for (setting, seen) in [("1", "seen nothing"), ("0", "seen value")] {
        let output = quorate.command(&RUN).env("ANSIBLE_PRIVATE_ROLE_VARS", setting).output().unwrap();
        assert!(stdout(&output).contains(seen), "{}", stdout(&output));
    }
}

#[test]
fn nothing_rescues_an_included_file_with_a_task_that_cannot_be_read() {
    for include in ["include_tasks: wrong.yml", "include_role: {name: nowhere, rescuable: false}"] {
        let quorate = play("", &format!("{{block: [{include}], rescue: [debug: {{msg: went on}}]}}"));
        let output = quorate.file("wrong.yml", "- {ping: , wehn: true}\n").run(&RUN);
        assert_eq!(code(&output), 5, "{}", stdout(&output));
        assert!(!stdout(&output).contains("went on"), "{}", stdout(&output));
    }
}

#[test]
fn a_file_with_another_extension_is_not_quoted_unless_it_is_a_list() {
    let output = play("", "import_tasks: shadow").file("shadow", "root:secret: [\n").run(&RUN);
    assert_eq!(code(&output), 5);
    assert!(!stderr(&output).contains("secret"), "{}", stderr(&output));
}

#[test]
fn an_argument_with_no_log_is_hidden_from_then_on() {
    let quorate = play("roles: [{role: r, token: very-secret}],", "");
    quorate.file("roles/r/meta/main.yml", "argument_specs: {main: {options: {token: {no_log: true}}}}\n");
    quorate.file("roles/r/tasks/main.yml", "- debug: {msg: 'token is {{ token }}'}\n");
    let said = stdout(&quorate.run(&RUN));
    assert!(said.contains("token is") && !said.contains("very-secret"), "{said}");
}

#[test]
fn a_role_is_found_in_a_collection_that_python_has_as_a_package() {
    let quorate = play("roles: [some.collection.r],", "");
    quorate.file("packages/ansible_collections/some/collection/roles/r/tasks/main.yml", "- debug: {msg: found it}\n");
    let output = quorate.command(&RUN).env("PYTHONPATH", quorate.folder.path().join("packages")).output().unwrap();
    assert!(stdout(&output).contains("found it"), "{}", stderr(&output));
}

#[test]
fn reserved_names_of_tags_and_variables_give_warnings() {
    let tasks =
        "{debug: , vars: {query: 1}, tags: untagged, register: until}, set_fact: {lookup: 1}, include_vars: more.yml";
    let output = play("vars: {port: 1, harbour: 2},", tasks).file("more.yml", "range: 1\n").run(&RUN);
    let said = stdout(&output) + &stderr(&output);
    assert_eq!(code(&output), 0, "{said}");
    assert!(said.contains("the tag `untagged` is reserved"), "{said}");
    for (name, times) in [("port", 1), ("query", 1), ("until", 1), ("lookup", 1), ("range", 1), ("harbour", 0)] {
        assert_eq!(said.matches(&format!("the variable `{name}` has a name that")).count(), times, "{name}: {said}");
    }
}

#[test]
fn a_task_with_run_once_whose_host_is_unreachable_fails_the_batch() {
    let lost = "{ansible_connection: ssh, ansible_host: 127.0.0.1, ansible_port: 1}";
    let output = play("", &format!("{{ping: , run_once: true, vars: {lost}}}, debug: {{msg: went on}}")).run(&RUN);
    assert_eq!(code(&output), 4, "{}", stdout(&output));
    assert!(!stdout(&output).contains("went on"), "{}", stdout(&output));
}

#[test]
fn the_failed_task_of_a_rescue_has_no_secret_arguments() {
    let hidden = "{command: 'false {{ word }}', vars: {word: very-secret}, no_log: true}";
    let login = "uri: {url: 'http://127.0.0.1:1/', user: me, password: very-secret}";
    for task in [hidden, login] {
        let output = play("", &format!("{{block: [{task}], rescue: [debug: {{var: ansible_failed_task}}]}}")).run(&RUN);
        let said = stdout(&output);
        assert!(said.contains("action: ") && !said.contains("very-secret"), "{said}");
    }
}
