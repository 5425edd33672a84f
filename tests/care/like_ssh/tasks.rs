//! Passwords, new machines, daemons and sudo, in whole playbooks.

use std::time::Duration;

use quorate_lab::runs::Quorate;
use quorate_lab::wait_until;

use super::Scene;

/// A PAM module that asks for a code, and writes down the answer.
const ONE_TIME_CODE: &str = r#"
cat >code.c <<'C'
#include <stdio.h>
int pam_prompt(void *, int, char **, const char *, ...);
int pam_sm_setcred(void *pam, int flags, int count, const char **words) { return 0; }
int pam_sm_authenticate(void *pam, int flags, int count, const char **words) {
    char *answer = 0;
    if (pam_prompt(pam, 1, &answer, "Verification code: ") == 0 && answer) {
        FILE *file = fopen("/root/answers", "a");
        fprintf(file, "%s\n", answer);
        fclose(file);
    }
    return 7;
}
C
cc -shared -fPIC -o $ROOT/root/code.so code.c
"#;

const LATIN_BANNER: &str = r"printf 'Zutritt f\374r Befugte\n' >/etc/banner";

const LIMIT: Duration = Duration::from_secs(120);

fn holds(condition: bool) -> Result<(), String> {
    condition.then_some(()).ok_or_else(|| "not yet".to_owned())
}

fn with_password(scene: &Scene) -> Quorate {
    scene.play("- {hosts: etcd1, gather_facts: false, vars: {ansible_password: sesame}, tasks: [{ping: }]}")
}

#[test]
#[ignore = "scripts/test --all"]
fn the_password_goes_only_to_a_question_for_it() {
    let scene = Scene::new("password");
    scene.on_host(&format!("echo ops:sesame | chpasswd; {LATIN_BANNER}; : >/root/answers"));
    // With the banner, this machine's ssh makes the connection.
    for banner in ["", "Banner /etc/banner"] {
        scene.on_host("cp /root/sshd /etc/pam.d/");
        for method in ["PasswordAuthentication yes", "PasswordAuthentication no\nKbdInteractiveAuthentication yes"] {
            scene.sshd(&format!("{banner}\n{method}"));
            scene.configure("", "");
            with_password(&scene).run().ended(0);
            scene.configure("", "-o PreferredAuthentications=publickey");
            with_password(&scene).run().ended(4);
        }
        scene.configure("IdentityFile @/key", "");
        scene.sshd(&format!("{banner}\nPasswordAuthentication yes\nAuthenticationMethods password,publickey"));
        with_password(&scene).run().ended(0);
        scene.here(ONE_TIME_CODE);
        scene.on_host("sed -i '1i auth requisite /root/code.so' /etc/pam.d/sshd");
        scene.sshd(&format!(
            "{banner}\nKbdInteractiveAuthentication yes\nAuthenticationMethods publickey,keyboard-interactive"
        ));
        with_password(&scene).run().ended(4).mentions(&["Verification code:"]);
        assert_eq!(scene.on_host("cat /root/answers"), "");
    }
}

#[test]
#[ignore = "scripts/test --all"]
fn a_refused_login_is_tried_again_where_the_playbook_expects_it() {
    let scene = Scene::new("new-machine");
    scene.on_host(": >/home/ops/.ssh/authorized_keys");
    let waiting = scene
        .play("- {hosts: etcd1, gather_facts: false, tasks: [{wait_for_connection: {timeout: 100}}, {ping: }]}")
        .start();
    let refusals =
        || scene.on_host("journalctl -u ssh | grep -c 'authenticating user ops' || :").trim().parse::<u32>().unwrap();
    wait_until("three refused logins", LIMIT, || holds(refusals() >= 3)).unwrap();
    scene.on_host("cp /root/authorized_keys /home/ops/.ssh/");
    waiting.end().ended(0);
    // Another key, and an account that a task of another login sets up.
    scene.here("ssh-keygen -q -N '' -t ed25519 -f other");
    scene.on_host("useradd -m -p '*' late");
    scene.configure("", "");
    let plays = "- hosts: etcd1
  gather_facts: false
  vars: {ansible_private_key_file: '@/key'}
  tasks:
    - {ping: , vars: {ansible_private_key_file: '@/other'}, ignore_unreachable: true, register: wrong_key}
    - {ping: , remote_user: late, ignore_unreachable: true, register: too_early}
    - {shell: cp -r ~ops/.ssh ~late/ && chown -R late ~late, become: true}
    - {ping: , remote_user: late}
    - assert: {that: [wrong_key.unreachable, too_early.unreachable]}
";
    scene.play(plays).run().ended(0);
    // A wrong password is sent once, however many tasks of another login come between.
    scene.on_host("useradd guess && echo guess:right | chpasswd");
    let plays = "- hosts: etcd1
  gather_facts: false
  vars: {ansible_private_key_file: '@/key'}
  tasks:
    - &wrong {ping: , remote_user: guess, vars: {ansible_password: mistyped}, ignore_unreachable: true}
    - ping:
    - *wrong
";
    scene.play(plays).run().ended(0);
    assert_eq!(scene.on_host("journalctl -u ssh | grep -c 'Failed password for guess'").trim(), "1");
}

#[test]
#[ignore = "scripts/test --all"]
fn a_task_that_starts_a_daemon_ends_and_the_daemon_stays() {
    let scene = Scene::new("daemon");
    scene.on_host(LATIN_BANNER);
    let plays = "- hosts: etcd1
  gather_facts: false
  tasks:
    - {shell: 'sleep 9001 & echo started', register: first}
    - {shell: 'nohup sleep 9002 & cat', args: {stdin: fed}, become: true, register: second}
    - {shell: '(sleep 3; echo later; exec sleep 9003) & echo soon', async: 9000, poll: 0, register: job}
    - async_status: {jid: '{{ job.ansible_job_id }}'}
      register: third
      until: third.stdout_lines | default([]) == ['soon', 'later']
      retries: 60
      delay: 1
    - {command: 'sh -c \"exit 255\"', register: fourth, failed_when: fourth.rc != 255}
    - assert: {that: [first.stdout == 'started', second.stdout == 'fed']}
";
    for sshd in ["", "Banner /etc/banner"] {
        scene.sshd(sshd);
        scene.play(plays).run().ended(0);
        assert_eq!(scene.on_host("pgrep -cxf 'sleep 900.'; pkill -xf 'sleep 900.'").trim(), "3");
        // The member is asked through a tunnel of the same connection.
        let health = Quorate::playbook(&scene.lab, "etcd-health.yml", &scene.path("state"));
        health.run().ended(0);
    }
}

#[test]
#[ignore = "scripts/test --all"]
fn a_sudo_that_logs_its_input_is_named_and_one_that_hangs_is_given_up() {
    let scene = Scene::new("sudo");
    let copy = "- {hosts: etcd1, gather_facts: false, become: true, tasks: [{copy: {content: x, dest: /tmp/x}, become_user: '{{ to }}'}]}";
    for (defaults, is_logged) in [("use_pty", false), ("log_output", false), ("log_input", true)] {
        scene.on_host(&format!("umask 227; echo 'Defaults {defaults}' >/etc/sudoers.d/z-test"));
        for user in ["root", "nobody"] {
            scene.on_host("rm -f /tmp/x");
            let ran = scene.play(copy).var("to", user).run();
            assert_eq!(ran.ended(0).text.contains("etcd1: sudo logs its input"), is_logged, "{defaults}: {ran}");
        }
    }
    scene.on_host("sed -i '1a account required pam_exec.so /usr/bin/sleep 9004' /etc/pam.d/sudo");
    let command = || scene.play("- {hosts: etcd1, gather_facts: false, become: true, tasks: [{command: id}]}");
    let stopped = command().start();
    wait_until("sudo hangs", LIMIT, || holds(scene.on_host("pgrep -cxf '/usr/bin/sleep 9004' || :").trim() != "0"))
        .unwrap();
    stopped.signal("TERM");
    let ran = stopped.end();
    assert!(ran.code != Some(0) && !ran.text.contains("within 60 s"), "{ran}");
    let ran = command().run();
    assert!(ran.code != Some(0) && ran.text.contains("sudo did not answer within 60 s"), "{ran}");
}
