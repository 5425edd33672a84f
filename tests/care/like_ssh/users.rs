//! Becoming another user by su, and by a sudo with options of its own.

use super::Scene;

/// Returns a play whose task must run as `user`, with these keywords and variables.
fn becomes(user: &str, keywords: &str, vars: &str) -> String {
    format!(
        "- hosts: etcd1
  gather_facts: false
  become: true
  become_user: {user}
  vars: {{{vars}}}
  tasks:
    - {{command: id -un, register: who, failed_when: who.stdout != '{user}', {keywords}}}
    - {{copy: {{content: text, dest: /tmp/of-{user}}}, register: made, failed_when: made.owner != '{user}', {keywords}}}
    - {{shell: cat, args: {{stdin: fed}}, register: read, failed_when: read.stdout != 'fed', {keywords}}}
"
    )
}

#[test]
#[ignore = "scripts/test --all"]
fn su_and_sudo_work_with_passwords_options_and_other_languages() {
    let scene = Scene::new("su");
    scene.on_host("echo root:sesame | chpasswd; useradd -m -s /bin/bash ada; useradd -s /usr/sbin/nologin robot");
    let su = "become_method: su";
    scene.play(&becomes("root", su, "ansible_su_pass: sesame")).run().ended(0);
    scene.play(&becomes("ada", "become_method: su, become_exe: sudo su -", "")).run().ended(0);
    scene.play(&becomes("ada", "become_flags: -i", "")).run().ended(0);
    scene.play(&becomes("root", su, "")).run().ended(4).mentions(&["su: a password is required"]);
    // The guard asks for root as well, but a wrong password is not tried for each command.
    let failures =
        || scene.on_host("journalctl -t su | grep -c 'FAILED SU (to ada)' || :").trim().parse::<u32>().unwrap();
    let wrong = scene.play(&becomes("ada", su, "ansible_become_password: mistyped")).run();
    assert!(!wrong.ended(4).mentions(&["Authentication failure"]).text.contains("mistyped"), "{wrong}");
    assert_eq!(failures(), 1);
    let caught = "- hosts: etcd1
  gather_facts: false
  tasks:
    - {ping: , become: true, become_method: su, become_user: ada, ignore_errors: true, register: tried}
    - assert: {that: [tried is failed, tried is not unreachable]}
";
    scene.play(caught).run().ended(0);
    let through_sudo = "ansible_become_method: su, ansible_su_exe: sudo su";
    scene.play(&becomes("robot", "", through_sudo)).run().ended(4).mentions(&["not available", "-s /bin/sh"]);
    scene.play(&becomes("robot", "become_flags: -s /bin/sh", through_sudo)).run().ended(0);
    // A locale needs only its name for the messages of PAM.
    scene.on_host("cp -r /usr/lib/locale/C.utf8 /usr/lib/locale/de_DE.utf8");
    scene.sshd("SetEnv LC_ALL=de_DE.UTF-8");
    scene.here("ssh -F config etcd1 'su -c true 2>&1 </dev/null' | grep -q Passwort");
    for prompts in ["", ", ansible_su_prompt_l10n: [Passwort]"] {
        scene.play(&becomes("root", su, &format!("ansible_su_pass: sesame{prompts}"))).run().ended(0);
    }
}

#[test]
#[ignore = "scripts/test --all"]
fn the_limit_of_async_ends_the_command_and_leaves_what_others_started() {
    let scene = Scene::new("async");
    scene.on_host("echo root:sesame | chpasswd");
    let plays = "- hosts: etcd1
  gather_facts: false
  tasks:
    - {shell: 'setsid sleep 9010 >/dev/null 2>&1 &', async: 60, poll: 1}
    - {shell: 'sleep 9011 & sleep 9012', async: 2, poll: 1, ignore_errors: true, register: late}
    - {shell: 'sleep 9013; true', async: 2, poll: 1, ignore_errors: true, become: true}
    - {command: sleep 9014, async: 2, poll: 1, ignore_errors: true, become: true, become_method: su, vars: {ansible_su_pass: sesame}}
    - assert: {that: late is failed}
";
    scene.play(plays).run().ended(0);
    assert_eq!(scene.on_host("ps -eo args | grep -E '(sleep 901[0-9]|^su )' | grep -v grep").trim(), "sleep 9010");
}
