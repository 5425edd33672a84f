//! Filters and tests for secrets: `vault`, `unvault`, `register_secret`, `mask_secrets` and `is vault_encrypted`.

use minijinja::value::{Kwargs, Value};
use minijinja::{Environment, Error, ErrorKind};

use super::rendering;
use crate::inventory::{MASK, VaultKey, VaultKeys, is_encrypted};

/// The vault ID of what the filter `vault` encrypts, unless it is given one.
const ID: &str = "filter_default";

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("vault", vault);
    env.add_filter("unvault", unvault);
    env.add_filter("register_secret", register_secret);
    env.add_filter("mask_secrets", mask_secrets);
    env.add_test("vault_encrypted", |value: &Value| match value.as_str() {
        _ if value.is_undefined() => Err(Error::from(ErrorKind::UndefinedError)),
        text => Ok(text.is_some_and(|text| is_encrypted(text.as_bytes()) || ciphertext_of(text).is_some())),
    });
}

/// Returns the encrypted value that a text was decrypted from, if there is one.
pub(super) fn ciphertext_of(text: &str) -> Option<String> {
    rendering::ask(|renderer| renderer.vault()?.ciphertext_of(text)).flatten()
}

/// Hides a text in all later output.
fn hide(text: &str) {
    rendering::ask(|renderer| renderer.vault().map(|vault| vault.hide_text(text)));
}

fn wrong(what: impl Into<String>) -> Error {
    Error::new(ErrorKind::InvalidOperation, what.into())
}

/// Returns a value that must be text. The message never shows it.
fn text<'v>(value: &'v Value, what: &str) -> Result<&'v str, Error> {
    if value.is_undefined() {
        return Err(Error::from(ErrorKind::UndefinedError));
    }
    value.as_str().ok_or_else(|| wrong(format!("{what} must be text, not {}", value.kind())))
}

/// Returns the key of a password that is given by position or as `secret=`, and hides the password.
fn key(password: Option<Value>, id: &str, options: &Kwargs) -> Result<VaultKey, Error> {
    let password = password.map_or_else(|| options.get::<Value>("secret"), Ok)?;
    let password = text(&password, "the vault password")?;
    hide(password);
    VaultKey::new(id, password.as_bytes().to_vec()).ok_or_else(|| wrong("the vault password is empty"))
}

/// `vault(secret, salt=none, vault_id='filter_default')`: encrypts a text. With a salt, the result is the same each time.
fn vault(
    value: &Value,
    password: Option<Value>,
    salt: Option<String>,
    id: Option<String>,
    options: Kwargs,
) -> Result<String, Error> {
    let salt = salt.or(options.get("salt")?);
    let id = id.or(options.get("vault_id")?).unwrap_or_else(|| ID.to_owned());
    let mut key = key(password, &id, &options)?;
    options.get::<Option<Value>>("wrap_object")?;
    options.assert_all_used()?;
    let plain = text(value, "the value to encrypt")?;
    hide(plain);
    match salt.as_deref() {
        Some("") => return Err(wrong("vault: the salt is empty")),
        Some(salt) => key.use_salt(salt.as_bytes()),
        None => {}
    }
    key.encrypt(plain.as_bytes(), &id).map_err(|error| wrong(format!("vault: {error}")))
}

/// `unvault(secret, vault_id='filter_default')`: decrypts a text; one that is not encrypted stays as it is.
fn unvault(value: &Value, password: Option<Value>, id: Option<String>, options: Kwargs) -> Result<String, Error> {
    let id = id.or(options.get("vault_id")?).unwrap_or_else(|| ID.to_owned());
    let keys = VaultKeys { keys: vec![key(password, &id, &options)?], ..VaultKeys::default() };
    options.assert_all_used()?;
    let given = text(value, "the value to decrypt")?;
    let plain = if is_encrypted(given.as_bytes()) {
        let (bytes, _) = keys.decrypt(given.as_bytes()).map_err(|error| wrong(format!("unvault: {error}")))?;
        String::from_utf8(bytes.to_vec()).map_err(|_| wrong("unvault: the decrypted contents are not UTF-8 text"))?
    } else {
        given.to_owned()
    };
    hide(&plain);
    Ok(plain)
}

/// `register_secret(validation_action='error')`: hides a text in all later output, and returns it.
fn register_secret(value: &Value, options: Kwargs) -> Result<Value, Error> {
    let action = options.get::<Option<&str>>("validation_action")?.unwrap_or("error");
    options.assert_all_used()?;
    let secret = text(value, "a secret").and_then(|secret| match secret.trim().is_empty() {
        true => Err(wrong("a secret must not be empty")),
        false => Ok(secret),
    });
    match secret {
        Ok(secret) => hide(secret),
        Err(error) if action == "error" || value.is_undefined() => return Err(error),
        Err(error) if action == "warn" => {
            rendering::warn(format!("register_secret: {}", error.detail().unwrap_or_default()));
        }
        Err(_) => {}
    }
    Ok(value.clone())
}

/// `mask_secrets(mask_placeholder='$REDACTED$')`: a text as output would show it.
fn mask_secrets(value: &Value, mask: Option<String>, options: Kwargs) -> Result<String, Error> {
    let mask = mask.or(options.get("mask_placeholder")?);
    options.assert_all_used()?;
    let given = text(value, "the value to mask")?;
    let masked = rendering::ask(|renderer| renderer.vault()?.masked(given)).flatten();
    Ok(masked.map_or_else(|| given.to_owned(), |masked| masked.replace(MASK, mask.as_deref().unwrap_or(MASK))))
}
