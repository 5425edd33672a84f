//! Lookups that ask this machine: `env`, and the programs of `pipe` and `lines`.

use std::process::{Command, Stdio};

use serde_json::Value as Json;

use super::{Call, NO_DEFAULT, Trouble};

/// `env`: variables of the environment; `default` if one is not set, else empty text.
pub(super) fn env(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let default = call.options.get("default").cloned().unwrap_or_else(|| Json::from(""));
    let names = call.texts()?;
    if names.is_empty() {
        return Err("takes the name of a variable".into());
    }
    let value = |term: &str| {
        let name = term.split_whitespace().next().unwrap_or_default();
        match std::env::var_os(name) {
            Some(value) => Ok(Json::from(value.to_string_lossy())),
            None if call.flag(NO_DEFAULT, false) => Err(Trouble::Undefined(name.to_owned())),
            None => Ok(default.clone()),
        }
    };
    names.into_iter().map(value).collect()
}

/// `pipe`: the output of shell commands that run on this machine in the playbook's folder, also in a check run.
pub(super) fn pipe(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    call.texts()?.into_iter().map(|command| Ok(Json::from(output(call, command)?.trim_end()))).collect()
}

/// `lines`: the lines that shell commands print.
pub(super) fn lines(call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    let mut found = Vec::new();
    for command in call.texts()? {
        found.extend(output(call, command)?.lines().map(Json::from));
    }
    Ok(found)
}

fn output(call: &Call<'_>, command: &str) -> Result<String, Trouble> {
    let folder = call.around.variable("playbook_dir")?;
    let mut shell = Command::new("/bin/sh");
    shell.arg("-c").arg(command).stdin(Stdio::null());
    if let Some(folder) = folder.as_ref().and_then(Json::as_str) {
        shell.current_dir(folder);
    }
    let done = shell.output().map_err(|error| format!("/bin/sh: {error}"))?;
    if done.status.success() {
        return String::from_utf8(done.stdout).map_err(|_| "the command printed something that is not text".into());
    }
    let said = String::from_utf8_lossy(&done.stderr);
    let said = said.trim().lines().last().map(|line| format!(": {line}")).unwrap_or_default();
    Err(format!("the command ended with {}{said}", done.status).into())
}
