//! The lookup `config`: settings of Ansible that playbooks ask for.

use serde_json::{Value as Json, json};

use super::{Call, Trouble};
use crate::ansible::Kind;
use crate::inventory::nearest;

/// `config`: the values of settings. `on_missing` is `error`, `warn` or `skip`.
///
/// An installed ansible-core answers for settings that mean nothing here, for those of plugins, and if the origin is asked for.
pub(super) fn config(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let on_missing = call.text("on_missing").unwrap_or_else(|| "error".to_owned());
    if !matches!(on_missing.as_str(), "error" | "warn" | "skip") {
        return Err("on_missing must be error, warn or skip".into());
    }
    if call.options.keys().any(|option| option != "on_missing") {
        return of_ansible(call, call.terms);
    }
    let mut found = Vec::new();
    for name in call.texts()? {
        match setting(call, name)?.map_or_else(|| of_ansible(call, &[name.into()]), |value| Ok(vec![value])) {
            Ok(values) => found.extend(values),
            Err(_) if on_missing != "error" => {}
            Err(_) => {
                let near = nearest(name, KNOWN.iter().copied());
                let near = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
                return Err(format!("there is no setting `{name}` here{near}").into());
            }
        }
    }
    Ok(found)
}

fn of_ansible(call: &Call<'_>, names: &[Json]) -> Result<Vec<Json>, Trouble> {
    match call.around.by_ansible(Kind::Lookup, "ansible.builtin.config", &Json::Null, names, call.options)? {
        Json::Array(values) => Ok(values),
        one => Ok(vec![one]),
    }
}

const KNOWN: [&str; 11] = [
    "ALLOW_BROKEN_CONDITIONALS",
    "ANSIBLE_HOME",
    "DEFAULT_BECOME",
    "DEFAULT_BECOME_METHOD",
    "DEFAULT_BECOME_USER",
    "DEFAULT_FORKS",
    "DEFAULT_HOST_LIST",
    "DEFAULT_LOCAL_TMP",
    "DEFAULT_REMOTE_USER",
    "DEFAULT_ROLES_PATH",
    "RETRY_FILES_SAVE_PATH",
];

fn setting(call: &Call<'_>, name: &str) -> Result<Option<Json>, Trouble> {
    let home = || std::env::home_dir().unwrap_or_default().join(".ansible");
    Ok(Some(match name {
        // A condition that gives no bool is only a warning.
        "ALLOW_BROKEN_CONDITIONALS" => json!(true),
        "ANSIBLE_HOME" => json!(home().to_string_lossy()),
        "DEFAULT_BECOME" => json!(false),
        "DEFAULT_BECOME_METHOD" => json!("sudo"),
        "DEFAULT_BECOME_USER" => json!("root"),
        "DEFAULT_FORKS" => call.around.variable("ansible_forks")?.unwrap_or_else(|| json!(5)),
        "DEFAULT_HOST_LIST" => call.around.variable("inventory_file")?.map(|file| json!([file])).unwrap_or_default(),
        "DEFAULT_LOCAL_TMP" => json!(std::env::temp_dir().to_string_lossy()),
        "DEFAULT_REMOTE_USER" => call.around.variable("ansible_user")?.unwrap_or_default(),
        "DEFAULT_ROLES_PATH" => {
            let own = home().join("roles");
            json!([own.to_string_lossy(), "/usr/share/ansible/roles", "/etc/ansible/roles"])
        }
        "RETRY_FILES_SAVE_PATH" => Json::Null,
        _ => return Ok(None),
    }))
}
