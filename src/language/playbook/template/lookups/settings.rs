//! The lookup `config`: settings of Ansible that playbooks ask for.

use serde_json::{Value as Json, json};

use super::{Call, Trouble};
use crate::inventory::nearest;

/// `config`: the values of settings, as far as they mean something here. `on_missing` is `error`, `warn` or `skip`.
pub(super) fn config(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let mut found = Vec::new();
    for name in call.texts()? {
        match (setting(call, name)?, call.text("on_missing").as_deref()) {
            (Some(value), _) => found.push(value),
            (None, Some("skip" | "warn")) => {}
            (None, _) => {
                let near = nearest(name, KNOWN.iter().copied());
                let near = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
                return Err(format!("there is no setting `{name}` here{near}").into());
            }
        }
    }
    Ok(found)
}

const KNOWN: [&str; 10] = [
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
