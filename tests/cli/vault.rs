//! `quorate vault`, and playbooks that use what it has encrypted.

use std::fs::{self, File};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::process::{Output, Stdio};

use super::{Quorate, code, stderr, stdout};

const WITH: [&str; 2] = ["--vault-password-file", "pass"];

impl Quorate {
    /// Returns a folder with a password file and a file to encrypt.
    fn with_secret() -> Self {
        let quorate = Self::new();
        quorate.file("pass", "hunter22\n").file("secret.yml", "token: sesame-open\n");
        quorate
    }

    fn vault(&self, line: &[&str]) -> Output {
        self.run(&[&["vault"][..], line, &WITH].concat())
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.folder.path().join(name)).unwrap()
    }

    /// Runs a command that must succeed, and returns its standard output.
    fn done(&self, line: &[&str]) -> String {
        let output = self.run(line);
        assert_eq!(code(&output), 0, "{line:?}: {}{}", stdout(&output), stderr(&output));
        stdout(&output)
    }
}

#[test]
fn every_vault_command_shows_an_example() {
    let quorate = Quorate::new();
    for command in ["view", "edit", "create", "encrypt", "decrypt", "rekey", "encrypt_string"] {
        let help = quorate.done(&["vault", command, "--help"]);
        assert!(help.contains("Example") && help.contains("-J, --ask-vault-pass"), "{command}: {help}");
    }
    assert!(quorate.done(&["completions", "fish", "--typed=quorate vault encrypt_"]).contains("encrypt_string"));
}

#[test]
fn a_file_is_encrypted_viewed_rekeyed_and_decrypted_in_place() {
    let quorate = Quorate::with_secret();
    let path = quorate.folder.path().join("secret.yml");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).unwrap();
    assert_eq!(code(&quorate.vault(&["encrypt", "secret.yml"])), 0);
    let sealed = quorate.read("secret.yml");
    assert!(sealed.starts_with("$ANSIBLE_VAULT;1.1;AES256\n") && !sealed.contains("sesame"), "{sealed}");
    assert_eq!(fs::metadata(&path).unwrap().mode() & 0o7777, 0o640);
    assert_eq!(stdout(&quorate.vault(&["view", "secret.yml"])), "token: sesame-open\n");

    quorate.file("new", "other\n");
    assert_eq!(code(&quorate.vault(&["rekey", "secret.yml", "--new-vault-id", "prod@new"])), 0);
    assert!(quorate.read("secret.yml").starts_with("$ANSIBLE_VAULT;1.2;AES256;prod\n"));
    let old = quorate.vault(&["decrypt", "secret.yml"]);
    assert_eq!(code(&old), 5);
    let text = stderr(&old);
    assert!(text.contains("secret.yml: encrypted with Ansible Vault (vault ID `prod`)"), "{text}");
    assert!(text.contains("--vault-id prod@FILE"), "{text}");
    quorate.done(&["vault", "decrypt", "secret.yml", "--vault-id", "prod@new"]);
    assert_eq!(quorate.read("secret.yml"), "token: sesame-open\n");
    assert_eq!(fs::metadata(&path).unwrap().mode() & 0o7777, 0o600, "no longer readable by others");
}

#[test]
fn files_are_changed_all_or_none_and_the_reason_is_given() {
    let quorate = Quorate::with_secret();
    quorate.file("plain", "text\n");
    assert_eq!(code(&quorate.vault(&["encrypt", "secret.yml"])), 0);
    for (line, part) in [
        (&["encrypt", "plain", "secret.yml"][..], "secret.yml: already encrypted"),
        (&["decrypt", "secret.yml", "plain"], "plain: not encrypted with Ansible Vault"),
        (&["rekey", "secret.yml", "none", "--new-vault-password-file", "pass"], "none: No such file"),
        (&["encrypt", "plain", "secret.yml", "--output", "x"], "--output takes one file at most"),
        (&["encrypt", "plain", "--vault-id", "a@pass"], "choose one with --encrypt-vault-id: a, default"),
        (&["encrypt", "plain", "--encrypt-vault-id", "b"], "no password was given for the vault ID `b`"),
        (&["create", "plain"], "plain: already exists"),
        (&["encrypt", "plain", "--vault-id", "a;b@pass"], "may not contain `;`"),
    ] {
        let output = quorate.vault(line);
        assert_eq!(code(&output), 5, "{line:?}");
        assert!(stderr(&output).contains(part), "{line:?}: {}", stderr(&output));
        assert_eq!(quorate.read("plain"), "text\n", "{line:?}");
        assert!(quorate.read("secret.yml").starts_with("$ANSIBLE_VAULT;"), "{line:?}");
    }
    quorate.file("empty", "\n");
    let output = quorate.run(&["vault", "view", "secret.yml", "--vault-password-file", "empty"]);
    assert!(
        code(&output) == 5 && stderr(&output).contains("empty: the vault password is empty"),
        "{}",
        stderr(&output)
    );
}

#[test]
fn standard_input_and_output_take_the_place_of_files() {
    let quorate = Quorate::with_secret();
    let piped = |line: &[&str], from: &str| {
        let input = File::open(quorate.folder.path().join(from)).unwrap();
        let output = quorate.command(&[line, &WITH].concat()).stdin(Stdio::from(input)).output().unwrap();
        assert_eq!(code(&output), 0, "{line:?}: {}", stderr(&output));
        stdout(&output)
    };
    let sealed = piped(&["vault", "encrypt"], "secret.yml");
    assert!(sealed.starts_with("$ANSIBLE_VAULT;"), "{sealed}");
    quorate.file("sealed", &sealed);
    assert_eq!(piped(&["vault", "decrypt", "-"], "sealed"), "token: sesame-open\n");
    piped(&["vault", "decrypt", "sealed", "--output", "out"], "pass");
    assert_eq!(quorate.read("out"), "token: sesame-open\n");
    let value = piped(&["vault", "encrypt_string", "--stdin-name", "token"], "secret.yml");
    assert!(value.starts_with("token: !vault |\n          $ANSIBLE_VAULT;1.1;AES256\n          "), "{value}");
}

#[test]
fn the_editor_gets_a_private_copy_and_only_changes_are_written() {
    let quorate = Quorate::with_secret();
    let edited = |line: &[&str], editor: &str| {
        let mut command = quorate.command(&[&["vault"][..], line, &WITH].concat());
        command.env("EDITOR", editor).env("XDG_RUNTIME_DIR", quorate.folder.path()).output().unwrap()
    };
    assert_eq!(code(&quorate.vault(&["encrypt", "secret.yml"])), 0);
    let before = quorate.read("secret.yml");
    let same = edited(&["edit", "secret.yml"], "grep -q sesame-open");
    assert!(code(&same) == 0 && stderr(&same).contains("secret.yml: not changed"), "{}", stderr(&same));
    assert_eq!(quorate.read("secret.yml"), before);

    let note = quorate.folder.path().join("note");
    let look = format!(
        "sh -c 'stat -c %a \"$1\" \"${{1%/*}}\" > {0}; echo \"$1\" >> {0}; sed -i s/open/shut/ \"$1\"' edit",
        note.display()
    );
    let changed = edited(&["edit", "secret.yml"], &look);
    assert_eq!(code(&changed), 0, "{}", stderr(&changed));
    assert_eq!(stdout(&quorate.vault(&["view", "secret.yml"])), "token: sesame-shut\n");
    let note = quorate.read("note");
    let lines: Vec<&str> = note.lines().collect();
    assert_eq!(lines[..2], ["600", "700"]);
    assert!(lines[2].ends_with("/secret.yml") && !fs::exists(lines[2]).unwrap(), "{note}");

    let failed = edited(&["edit", "secret.yml"], "false");
    assert!(code(&failed) == 5 && stderr(&failed).contains("the editor `false` failed"), "{}", stderr(&failed));
    let no_terminal = edited(&["create", "sub/new.yml"], "true");
    assert!(code(&no_terminal) == 5 && stderr(&no_terminal).contains("--skip-tty-check"), "{}", stderr(&no_terminal));
    assert_eq!(code(&edited(&["create", "sub/new.yml", "--skip-tty-check"], "cp pass")), 0);
    assert_eq!(stdout(&quorate.vault(&["view", "sub/new.yml"])), "hunter22\n");
}

#[test]
fn a_playbook_uses_encrypted_values_and_files_and_shows_no_secret() {
    let quorate = Quorate::with_secret();
    let folder = quorate.folder.path();
    for name in ["group_vars/all", "files"] {
        fs::create_dir_all(folder.join(name)).unwrap();
    }
    let value = stdout(&quorate.vault(&["encrypt_string", "inline-secret", "--name", "inline"]));
    quorate.file("group_vars/all/plain.yml", &value).file("group_vars/all/vault.yml", "whole: whole-secret\n");
    quorate
        .file("files/key", "key-secret\n")
        .file("t.j2", "{{ token }} {{ inline }}\n")
        .file("extra.yml", "extra: extra-secret\n");
    let files = ["group_vars/all/vault.yml", "secret.yml", "files/key", "t.j2", "extra.yml"];
    assert_eq!(code(&quorate.vault(&[&["encrypt"][..], &files].concat())), 0);
    quorate.file("hosts", "h1 ansible_connection=local\n").file(
        "p.yml",
        "- hosts: all\n  vars_files: [secret.yml]\n  tasks:\n\
         \x20 - debug: {msg: 'it is {{ inline }} {{ whole }} {{ extra }}'}\n\
         \x20 - copy: {src: key, dest: '{{ playbook_dir }}/key'}\n\
         \x20 - copy: {src: key, dest: '{{ playbook_dir }}/sealed', decrypt: no}\n\
         \x20 - template: {src: t.j2, dest: '{{ playbook_dir }}/out'}\n\
         \x20 - command: cat {{ playbook_dir }}/out\n",
    );
    let line = ["run", "p.yml", "-i", "hosts", "-e", "@extra.yml", "--diff", "-vv"];
    let shown = quorate.done(&[&line[..], &WITH].concat());
    assert!(shown.contains("it is $REDACTED$ $REDACTED$ $REDACTED$"), "{shown}");
    assert_eq!(
        (quorate.read("key"), quorate.read("out")),
        ("key-secret\n".into(), "sesame-open inline-secret\n".into())
    );
    assert!(quorate.read("sealed").starts_with("$ANSIBLE_VAULT;"));
    let runs = fs::read_dir(folder.join("state/runs")).unwrap().map(|run| run.unwrap().path());
    let journals: String = runs.map(|run| fs::read_to_string(run.join("journal.jsonl")).unwrap()).collect();
    for text in [&shown, &journals] {
        for secret in ["inline-secret", "whole-secret", "extra-secret", "sesame-open", "key-secret", "hunter22"] {
            assert!(!text.contains(secret), "{secret} in {text}");
        }
    }

    let refused = quorate.run(&line);
    assert_eq!(code(&refused), 5, "{}", stdout(&refused));
    let text = stderr(&refused);
    assert!(text.contains("--> extra.yml:1:1") && text.contains("no password was given"), "{text}");
    assert!(text.contains("--vault-password-file FILE"), "{text}");
}

#[test]
fn a_file_that_no_password_opens_does_not_lock_out_what_needs_none() {
    let quorate = Quorate::with_secret();
    fs::create_dir(quorate.folder.path().join("group_vars")).unwrap();
    quorate.file("group_vars/db.yml", "password: sesame-open\n").file("p.yml", "- hosts: web\n  tasks: [ping: ]\n");
    quorate.file("hosts", "[web]\nw1 ansible_connection=local\n[db]\nd1 ansible_connection=local\n");
    assert_eq!(code(&quorate.vault(&["encrypt", "group_vars/db.yml"])), 0);

    let graph = quorate.run(&["inventory", "-i", "hosts", "--graph"]);
    assert!(code(&graph) == 0 && stdout(&graph).contains("|--d1"), "{}", stderr(&graph));
    assert!(stderr(&graph).contains("group_vars/db.yml:1:1: encrypted with Ansible Vault"), "{}", stderr(&graph));
    assert_eq!(code(&quorate.run(&["inventory", "-i", "hosts", "--host", "w1"])), 0);
    assert_eq!(code(&quorate.run(&["inventory", "-i", "hosts", "--host", "d1"])), 5);
    assert_eq!(code(&quorate.run(&["inventory", "-i", "hosts", "--list"])), 5);
    assert!(quorate.done(&[&["inventory", "-i", "hosts", "--list"][..], &WITH].concat()).contains("$REDACTED$"));

    assert!(quorate.done(&["run", "p.yml", "-i", "hosts"]).contains("its variables are missing"));
    let refused = quorate.run(&["exec", "db", "-i", "hosts", "--", "true"]);
    assert_eq!(code(&refused), 5, "{}", stdout(&refused));
    assert!(stderr(&refused).contains("--> ./group_vars/db.yml:1:1"), "{}", stderr(&refused));
}

#[test]
fn the_password_may_come_from_ansible_cfg_or_the_environment() {
    let quorate = Quorate::with_secret();
    quorate.file("p.yml", "- hosts: all\n  connection: local\n  vars_files: [secret.yml]\n  tasks: [debug: {msg: '{{ token | length }}'}]\n");
    assert_eq!(code(&quorate.vault(&["encrypt", "secret.yml"])), 0);
    let line = ["run", "p.yml", "-i", "h1,"];
    let output = quorate.command(&line).env("ANSIBLE_VAULT_PASSWORD_FILE", "pass").output().unwrap();
    assert!(code(&output) == 0 && stdout(&output).contains("msg: 11"), "{}", stderr(&output));
    quorate.file("ansible.cfg", "[defaults]\nvault_identity_list = prod@none, dev@pass\n");
    assert!(quorate.done(&line).contains("msg: 11"));
    assert_eq!(quorate.done(&["vault", "view", "secret.yml"]), "token: sesame-open\n");
    // A password file that is missing matters only if something needs it.
    quorate.file("ansible.cfg", "[defaults]\nvault_password_file = none\n");
    let missing = quorate.run(&line);
    assert!(code(&missing) == 5 && stderr(&missing).contains("none: No such file"), "{}", stderr(&missing));
    quorate.done(&["inventory", "-i", "h1,", "--list"]);
}
