use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;
use crate::inventory::from_yaml;

fn keys(passwords: &[(&str, &str)]) -> VaultKeys {
    let keys = passwords.iter().map(|(id, password)| VaultKey::new(*id, password.as_bytes().to_vec()).unwrap());
    VaultKeys { keys: keys.collect(), ..VaultKeys::default() }
}

fn vault(passwords: &[(&str, &str)]) -> Vault {
    let keys = keys(passwords);
    Vault::new(move || keys)
}

/// Returns a file that `ansible-vault` has made; `tests/cases/vault/README.md` says how.
fn of_ansible(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/../../tests/cases/vault/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

#[test]
fn opens_what_ansible_vault_has_encrypted() {
    let keys = keys(&[("default", "hunter2"), ("prod", "größer als 7")]);
    for (name, id, text) in [
        ("default.yml", "default", b"db_password: s3cret\nport: 5432\n".to_vec()),
        ("prod.yml", "prod", b"token: abcdefgh\n".to_vec()),
        ("empty", "default", Vec::new()),
        ("binary", "default", (0..=255).collect()),
    ] {
        let (opened, key) = keys.decrypt(&of_ansible(name)).unwrap();
        assert_eq!((opened.as_slice(), key.id()), (text.as_slice(), id), "{name}");
        assert_eq!(VaultKeys::id_of(&of_ansible(name)), id);
    }
}

#[test]
fn a_value_of_encrypt_string_is_read_with_its_tag() {
    let source = Source::new("value.yml", String::from_utf8(of_ansible("value.yml")).unwrap());
    let root = from_yaml(&source).unwrap();
    let opened = vault(&[("prod", "größer als 7")]).opened(&root).into_owned();
    assert_eq!(opened.get("greeting").unwrap().as_str(), Some("hello there"));
}

#[test]
fn a_password_is_tried_for_other_ids_unless_only_its_own_counts() {
    let mut keys = keys(&[("dev", "wrong"), ("test", "hunter2")]);
    assert_eq!(keys.decrypt(&of_ansible("default.yml")).unwrap().1.id(), "test");
    keys.matching_ids = true;
    assert!(keys.decrypt(&of_ansible("default.yml")).is_err());
}

#[test]
fn white_space_around_a_password_may_be_too_much() {
    assert!(keys(&[("default", " hunter2 ")]).decrypt(&of_ansible("default.yml")).is_ok());
}

#[test]
fn an_error_names_the_id_and_what_to_give() {
    let told = |keys: VaultKeys, name| {
        let error = keys.decrypt(&of_ansible(name)).unwrap_err();
        format!("{} ({})", error.message, error.help.unwrap_or_default())
    };
    let none = told(VaultKeys::default(), "prod.yml");
    assert!(none.contains("(vault ID `prod`), and no password was given"), "{none}");
    assert!(none.contains("--vault-id prod@FILE"), "{none}");
    let wrong = told(keys(&[("default", "hunter3")]), "default.yml");
    assert!(wrong.contains("no given password opens it") && wrong.contains("--vault-password-file"), "{wrong}");
    let faults = vec!["~/.vault: No such file".to_owned()];
    let missing = told(VaultKeys { faults, ..VaultKeys::default() }, "default.yml");
    assert!(missing.contains("(~/.vault: No such file; give its password"), "{missing}");
}

#[test]
fn a_decrypted_value_is_text_and_never_a_template() {
    let vault = vault(&[("default", "hunter2")]);
    let sealed = keys(&[("default", "hunter2")]).keys[0].encrypt(b"{{ 7 * 7 }}", "default").unwrap();
    let text = format!("a: [{{b: !vault {sealed:?}}}]\nc: '{{{{ a }}}}'\n");
    let root = from_yaml(&Source::new("vars.yml", text)).unwrap();
    let opened = vault.opened(&root);
    let value = opened.get("a").unwrap().as_sequence().unwrap()[0].get("b").unwrap();
    assert_eq!((value.as_str(), value.tag.as_deref()), (Some("{{ 7 * 7 }}"), Some("!unsafe")));
    assert!(vault.locked(&root).is_none());
    assert!(matches!(vault.opened(root.get("c").unwrap()), Cow::Borrowed(_)));
    assert_eq!(vault.masked("it is {{ 7 * 7 }}").as_deref(), Some("it is $REDACTED$"));

    let locked = Vault::default();
    assert!(locked.opened(&root).tagged("!vault").is_some());
    let problem = locked.locked(&root).unwrap().to_string();
    assert!(problem.starts_with("vars.yml:1:") && problem.contains("and no password was given"), "{problem}");
}

#[test]
fn the_values_of_an_encrypted_file_are_secrets_and_so_are_its_lines() {
    let vault = vault(&[("default", "hunter2")]);
    let text = String::from_utf8(of_ansible("default.yml")).unwrap();
    let source = vault.source(Source::new("vault.yml", text)).unwrap();
    assert!(source.is_secret());
    vault.hide(&from_yaml(&source).unwrap());
    let shown = vault.masked("postgres://app:s3cret@db:5432/app, hunter2, db_password").unwrap();
    assert_eq!(shown, "postgres://app:$REDACTED$@db:$REDACTED$/app, $REDACTED$, db_password");
    let plain = Source::new("plain.yml", "a: visible\n");
    vault.hide(&from_yaml(&vault.source(Arc::clone(&plain)).unwrap()).unwrap());
    assert_eq!(vault.masked("visible"), None);
}

#[test]
fn passwords_are_read_when_something_is_encrypted_and_only_once() {
    let count = Arc::new(Mutex::new(0));
    let counted = Arc::clone(&count);
    let vault = Vault::new(move || {
        *counted.lock() += 1;
        keys(&[("default", "hunter2")])
    });
    vault.source(Source::new("plain", "a: 1\n")).unwrap();
    assert_eq!(*count.lock(), 0);
    for _ in 0..2 {
        vault.clone().decrypt(&of_ansible("default.yml")).unwrap();
    }
    assert_eq!(*count.lock(), 1);
}

#[test]
fn an_empty_password_is_no_password() {
    assert!(VaultKey::new("default", Vec::new()).is_none());
}

proptest! {
    // Each case makes keys several times, which takes 0.1 s in a debug build.
    #![proptest_config(ProptestConfig { cases: 12, rng_seed: RngSeed::Fixed(20), ..ProptestConfig::default() })]

    #[test]
    fn what_is_encrypted_opens_as_it_was_and_not_once_damaged(
        bytes in proptest::collection::vec(any::<u8>(), 0..100),
        password in "[ -~]{1,20}[a-z]",
        id in "[a-z]{1,8}",
        at in any::<prop::sample::Index>(),
    ) {
        let keys = keys(&[(&id, &password)]);
        let sealed = keys.keys[0].encrypt(&bytes, &id).unwrap();
        prop_assert!(is_encrypted(sealed.as_bytes()));
        prop_assert!(sealed.lines().skip(1).all(|line| line.len() <= 80));
        let (opened, _) = keys.decrypt(sealed.as_bytes()).unwrap();
        prop_assert_eq!(opened.as_slice(), bytes.as_slice());

        let header = sealed.find('\n').unwrap() + 1;
        let mut damaged = sealed.clone().into_bytes();
        // Without its last line feed, the text is still whole.
        let place = header + at.index(sealed.len() - 1 - header);
        damaged[place] = if damaged[place] == b'3' { b'7' } else { b'3' };
        prop_assert!(keys.decrypt(&damaged).is_err());
        prop_assert!(keys.decrypt(&sealed.as_bytes()[..place]).is_err());
    }
}
