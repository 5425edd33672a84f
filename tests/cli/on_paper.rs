//! Input that is refused before any host is contacted, as a user sees it.

use super::{Quorate, code, stderr, stdout};

#[test]
fn a_restart_of_all_members_at_once_is_refused_with_a_caret_before_any_host_is_contacted() {
    let quorate = Quorate::new();
    quorate.file("p.yml", "- hosts: all\n  tasks:\n    - name: Restart\n      etcd_restart: {}\n");
    for check in [&[][..], &["--check"]] {
        let output = quorate.run(&[&["run", "p.yml", "-i", "h1,h2,h3,"], check].concat());
        let text = stderr(&output);
        assert_eq!(code(&output), 5, "{}{text}", stdout(&output));
        assert!(text.contains("error: `etcd_restart` is not allowed in a play without `rolling:`"), "{text}");
        assert!(text.contains("--> p.yml:4:7") && text.contains("4 |       etcd_restart: {}\n"), "{text}");
        assert!(text.contains("|       ^^^^^^^^^^^^"), "{text}");
        assert!(text.contains("add `rolling: {guard: etcd}` to the play"), "{text}");
    }
    assert!(!quorate.folder.path().join("state").exists(), "no run began");
}

#[test]
fn a_handler_that_restarts_a_member_is_refused_in_a_play_without_turns() {
    let quorate = Quorate::new();
    quorate.file("t", "x").file(
        "p.yml",
        "- hosts: all\n  tasks:\n    - template: { src: t, dest: /t }\n      notify: again\n  handlers:\n    - name: again\n      etcd_restart:\n",
    );
    let output = quorate.run(&["run", "p.yml", "-i", "h1,h2,h3,"]);
    let text = stderr(&output);
    assert!(code(&output) == 5 && text.contains("--> p.yml:7:7"), "{text}");
    assert!(text.contains("`etcd_restart` is not allowed in a play without `rolling:`"), "{text}");
}

#[test]
fn the_description_of_a_module_mentions_turns() {
    let text = stdout(&Quorate::new().run(&["doc", "etcd_restart"]));
    assert!(text.contains("needs: a rolling play, with `rolling: {guard: etcd}`"), "{text}");
}

/// Returns the command with the shipped upgrade playbook, and a folder of releases that contains 3.10.1.
fn upgrade() -> Quorate {
    let quorate = Quorate::new();
    let playbook = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("playbooks/etcd-upgrade.yml");
    let folder = quorate.folder.path().join("releases");
    std::fs::create_dir(&folder).unwrap();
    let archive = "etcd-v3.10.1-linux-amd64.tar.gz";
    std::fs::write(folder.join(archive), "").unwrap();
    std::fs::write(folder.join("SHA256SUMS"), format!("{}  {archive}\n", "00".repeat(32))).unwrap();
    quorate.file("up.yml", &std::fs::read_to_string(playbook).unwrap()).file("inv", "[etcd]\nh1\nh2\nh3\n");
    quorate
}

#[test]
fn a_version_that_yaml_reads_as_a_number_is_refused_at_its_line() {
    let quorate = upgrade();
    let refused = |vars: &[&str]| {
        let line = [&["run", "up.yml", "-i", "inv", "-e", "etcd_releases=./releases"], vars].concat();
        let output = quorate.run(&line);
        assert_eq!(code(&output), 5, "{}{}", stdout(&output), stderr(&output));
        assert!(!quorate.folder.path().join("state").exists(), "no run began");
        stderr(&output)
    };
    let told = "expected a version such as 2.1.1, found `3.10`, which YAML takes for the number 3.1";
    quorate.file("v.yml", "x: 1\netcd_version: 3.10\n");
    let text = refused(&["-e", "@v.yml"]);
    assert!(text.contains(told) && text.contains("--> v.yml:2:15") && text.contains("used here"), "{text}");
    assert!(text.contains("|               ^^^^") && text.contains("put the version in quotes"), "{text}");
    assert_eq!(text.matches("error:").count(), 1, "the same fault once: {text}");
    assert!(refused(&["-e", "{etcd_version: 3.10}"]).contains(told));
    quorate.file("inv", "[etcd]\nh1\nh2\nh3\n[etcd:vars]\nwanted=3.10\netcd_version='{{ wanted }}'\n");
    let text = refused(&[]);
    assert!(text.contains(told) && text.contains("inv:6:"), "{text}");
    // Text stays as it was written, and `3.10` is not a full version.
    let text = refused(&["-e", "etcd_version=3.10"]);
    assert!(text.contains("expected a full version such as 2.1.1, found `3.10`"), "{text}");
    assert!(refused(&["-e", "etcd_version=3.10.2"]).contains("SHA256SUMS does not list etcd-v3.10.2-linux-*.tar.gz"));
    let text = refused(&["-e", "etcd_version=3.10.1", "-e", "etcd_releases=./relases"]);
    assert!(
        text.contains("could not find `./relases`") && text.matches("/relases").count() >= 3,
        "both folders: {text}"
    );
}

#[test]
fn literal_versions_are_checked_in_every_task() {
    for task in ["etcd_downgrade: { version: 3.10 }", "etcd_health: { cluster_version: 3.10 }"] {
        let quorate = Quorate::new();
        quorate.file("p.yml", &format!("- hosts: all\n  rolling: {{ guard: etcd }}\n  tasks:\n    - {task}\n"));
        let output = quorate.run(&["run", "p.yml", "-i", "h1,"]);
        let text = stderr(&output);
        assert!(code(&output) == 5 && text.contains("found `3.10`, which YAML takes for the number 3.1"), "{text}");
    }
}

#[test]
fn a_fault_in_a_task_that_may_be_skipped_is_a_warning_with_a_caret() {
    let quorate = Quorate::new();
    quorate.file("p.yml", "- hosts: all\n  gather_facts: false\n  tasks:\n    - import_tasks: more.yml\n");
    quorate.file("more.yml", "- debug: {msg: x}\n- no_such_module: {}\n  when: false\n");
    let output = quorate.run(&["run", "p.yml", "-i", "h1,", "--syntax-check"]);
    let text = stderr(&output);
    assert_eq!((code(&output), stdout(&output).trim()), (0, "playbook: p.yml"), "{text}");
    assert!(text.contains("[WARNING]: unknown module `no_such_module`; the task will fail if it runs"), "{text}");
    assert!(text.contains("--> more.yml:2:3") && text.contains("|   ^^^^^^^^^^^^^^"), "{text}");
    assert_eq!(text.matches("no_such_module`").count(), 1, "{text}");
    quorate.file("more.yml", "- no_such_module: {}\n");
    let output = quorate.run(&["run", "p.yml", "-i", "h1,", "--syntax-check"]);
    assert!(code(&output) == 5 && stderr(&output).contains("error: unknown module"), "{}", stderr(&output));
}

#[test]
fn playbooks_that_are_checked_together_have_the_variables_beside_them() {
    let quorate = Quorate::new();
    let play = "- hosts: all\n  gather_facts: false\n  tasks:\n    - debug: {msg: \"{{ colour }}\"}\n";
    for folder in ["a", "b"] {
        std::fs::create_dir_all(quorate.folder.path().join(folder).join("group_vars")).unwrap();
        quorate.file(&format!("{folder}/p.yml"), play).file(&format!("{folder}/q.yml"), play);
    }
    quorate.file("a/group_vars/all.yml", "colour: red\n");
    let output = quorate.run(&["run", "a/p.yml", "a/q.yml", "b/p.yml", "b/q.yml", "-i", "h1,", "--syntax-check"]);
    assert_eq!(stdout(&output), "\nplaybook: a/p.yml\n\nplaybook: a/q.yml\n");
    let text = stderr(&output);
    assert!(code(&output) == 5 && text.contains("`colour` is not defined anywhere"), "{text}");
    assert!(text.contains("--> b/p.yml:4:") && !text.contains("b/q.yml"), "{text}");
}

#[test]
fn a_store_for_backups_that_cannot_be_used_is_refused_before_any_host_is_contacted() {
    let quorate = Quorate::new();
    quorate.file("inv", "[etcd]\nh1\n");
    let missing = if cfg!(feature = "s3") { "AWS_SECRET_ACCESS_KEY" } else { "--features s3" };
    for (url, why) in [("s3:/b/etcd", "expected s3://BUCKET/PREFIX"), ("s3://b/etcd", missing)] {
        let output = quorate.run(&["run", "etcd-backup", "-i", "inv", "-e", &format!("etcd_backup_dir={url}")]);
        let text = stderr(&output);
        assert!(code(&output) == 5 && text.contains(why), "{}{text}", stdout(&output));
        assert!(!quorate.folder.path().join("state").exists(), "no run began");
    }
}
