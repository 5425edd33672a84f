//! Tasks whose module or arguments come from templates, and conditions that Ansible accepts although they mislead.

use super::*;

/// Returns the exit code of a play with this task, and all its events as text.
async fn outcome_of(task: &str, is_strict: bool) -> (u8, String) {
    let playbook = format!("- hosts: h1\n  tasks:\n  - {task}\n");
    let done = perform(&playbook, Lab::default(), |options| options.strict = is_strict, None).await;
    (done.code, format!("{:?}", done.kinds))
}

#[tokio::test]
async fn no_template_names_a_module_that_works_on_a_cluster() {
    for module in ["etcd_member", "etcd_restart", "etcd_restore", "etcd_health", "meta", "include_tasks"] {
        let (code, events) =
            outcome_of(&format!("{{action: '{{{{ name }}}}', vars: {{name: {module}}}}}"), false).await;
        assert!(code == 2 && events.contains("can't come from a template"), "{module}: {events}");
    }
}

#[test]
fn arguments_from_a_template_do_not_spare_a_module_its_turn() {
    let playbook = "- hosts: h1\n  vars: {given: {phase: check}}\n  tasks:\n  - etcd_restart: '{{ given }}'\n";
    let problems = prepare(playbook, |_| {}).err().unwrap();
    assert!(format!("{problems:?}").contains("is not allowed in a play without `rolling:`"), "{problems:?}");
}

#[tokio::test]
async fn a_text_that_says_no_is_a_warning_unless_the_run_is_strict() {
    let task = "{debug: , when: not word, vars: {word: 'false'}}";
    for (is_strict, wanted) in [(false, 0), (true, 2)] {
        let (code, events) = outcome_of(task, is_strict).await;
        assert!(code == wanted && events.contains("write `word | bool`"), "{events}");
    }
}
