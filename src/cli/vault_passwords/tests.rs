use std::os::unix::fs::PermissionsExt as _;

use clap::Parser as _;

use super::*;
use crate::cli::arguments::Cli;

fn given(words: &[&str]) -> VaultPasswords {
    let words = ["quorate", "exec", "all"].iter().chain(words).chain(&["--", "id"]);
    let mut cli = Cli::try_parse_from(words).expect("arguments");
    cli.command.connection().expect("a command with hosts").vault.clone()
}

#[test]
fn passwords_are_tried_in_the_order_of_ansible() {
    let settings = VaultSettings {
        identities: vec!["a@one".to_owned(), "prompt".to_owned()],
        password_file: Some("/plays/last".into()),
        ask: true,
        ..VaultSettings::default()
    };
    let given = given(&["--vault-id", "b@prompt_ask_vault_pass", "--vault-pass-file", "two", "--vault-id", "@three"]);
    let file = |id: Option<&str>, path: &str| Origin { id: id.map(str::to_owned), kind: OriginKind::File(path.into()) };
    let prompt = |id: Option<&str>, with_id| Origin { id: id.map(str::to_owned), kind: OriginKind::Prompt { with_id } };
    assert_eq!(
        origins(&given, &settings),
        [
            file(Some("a"), "one"),
            prompt(None, true),
            prompt(Some("b"), false),
            file(None, "three"),
            file(Some("default"), "two"),
            file(Some("default"), "/plays/last"),
            prompt(None, false),
        ]
    );
}

/// Returns the password in a file with this text and these permissions.
fn read_from(name: &str, text: &str, mode: u32, id: &str) -> Result<String, String> {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(name);
    crate::program::install("/dev/stdin", &path, text);
    fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
    let keys = read(&[Origin::parse(&format!("{id}@{}", path.display()))], false, false);
    match keys.keys.first() {
        // The password of a key can't be read back, so this opens a text with it.
        Some(key) => {
            let sealed = key.encrypt(b"x", "default").unwrap();
            let opens = |password: &str| {
                let keys = vec![VaultKey::new("default", password.into()).unwrap()];
                VaultKeys { keys, ..VaultKeys::default() }.decrypt(sealed.as_bytes()).is_ok()
            };
            Ok(["hunter2", "hunter2 ", "prod"].into_iter().find(|password| opens(password)).unwrap().to_owned())
        }
        None => Err(keys.faults.join("\n")),
    }
}

#[test]
fn a_password_comes_from_a_file_or_a_program() {
    assert_eq!(read_from("pass", "\nhunter2\r\n\n", 0o644, "").as_deref(), Ok("hunter2"));
    assert_eq!(read_from("pass", " hunter2 \n", 0o600, "").as_deref(), Ok("hunter2"));
    // Ansible removes spaces from the password of a file, but not from that of a program.
    assert_eq!(read_from("pass", "#!/bin/sh\necho 'hunter2 '\n", 0o700, "").as_deref(), Ok("hunter2 "));
    assert_eq!(read_from("pass.sh", "#!/bin/sh\necho hunter2\n", 0o700, "dev").as_deref(), Ok("hunter2"));
    assert_eq!(read_from("x-client.sh", "#!/bin/sh\necho \"$2\"\n", 0o700, "prod").as_deref(), Ok("prod"));
}

#[test]
fn a_password_that_is_missing_is_a_fault_with_its_reason() {
    for (name, text, mode, part) in [
        ("pass", "\n", 0o600, "the vault password is empty"),
        ("pass", "#!/bin/sh\nexit 3\n", 0o700, "failed: exit status: 3"),
        ("x-client", "#!/bin/sh\nexit 2\n", 0o700, "has no password for the ID `dev`"),
        ("pass", "hunter2\n", 0o700, "chmod -x"),
        ("pass", "$ANSIBLE_VAULT;1.1;AES256\n3030\n", 0o600, "can't be read"),
    ] {
        let why = read_from(name, text, mode, "dev").unwrap_err();
        assert!(why.contains(part), "{text:?}: {why}");
    }
    let keys = read(&[Origin::parse("/nowhere/pass"), Origin::parse("dev@/tmp")], false, false);
    assert!(keys.faults[0].contains("No such file") && keys.faults[1].contains("is a folder"), "{:?}", keys.faults);
}
