//! The command lines of dnf.

use serde_json::Value;

use crate::{Call, Failure};

use super::wrong;

/// Arguments that become an option if they are yes.
const FLAGS: &[(&str, &str)] = &[
    ("disable_gpg_check", "--nogpgcheck"),
    ("skip_broken", "--skip-broken"),
    ("update_cache", "--refresh"),
    ("cacheonly", "--cacheonly"),
    ("allowerasing", "--allowerasing"),
    ("download_only", "--downloadonly"),
    ("security", "--security"),
    ("bugfix", "--bugfix"),
];

/// Arguments whose text follows an option.
const TEXTS: &[(&str, &str)] = &[
    ("conf_file", "--config="),
    ("releasever", "--releasever="),
    ("download_dir", "--destdir="),
    ("disable_excludes", "--setopt=disable_excludes="),
    ("disablerepo", "--disablerepo="),
    ("enablerepo", "--enablerepo="),
    ("disable_plugin", "--disableplugin="),
    ("enable_plugin", "--enableplugin="),
    ("exclude", "--exclude="),
];

/// Returns the elements of a list, which may have commas in them.
pub(super) fn list(call: &Call<'_>, name: &str) -> Vec<String> {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
    let values = match call.args.get(name) {
        Some(Value::Array(values)) => values.iter().map(text).collect(),
        Some(Value::Null) | None => Vec::new(),
        Some(value) => vec![text(value)],
    };
    let parts = values.iter().flat_map(|value| value.split(',')).map(str::trim).filter(|part| !part.is_empty());
    parts.map(ToOwned::to_owned).collect()
}

/// Returns the program with the options that the task asks for.
pub(super) fn program(call: &Call<'_>, name: &str) -> Result<Vec<String>, Failure> {
    let mut words = vec![name.to_owned(), "-y".to_owned()];
    // What filters upgrades is an error for other commands, so `command` adds it.
    let plain = FLAGS.iter().filter(|(name, _)| !matches!(*name, "security" | "bugfix"));
    words.extend(plain.filter(|(name, _)| call.flag(name)).map(|(_, option)| (*option).to_owned()));
    for (name, option) in TEXTS {
        words.extend(list(call, name).iter().map(|value| format!("{option}{value}")));
    }
    let root = call.text("installroot").unwrap_or("/");
    if root != "/" {
        words.push(format!("--installroot={root}"));
    }
    let is = |name: &str| call.args.get(name).and_then(Value::as_bool);
    if is("best").is_some() && is("nobest").is_some() {
        return Err(wrong("parameters are mutually exclusive: best|nobest"));
    }
    let mut set = |name: &str, value: bool| words.push(format!("--setopt={name}={}", i32::from(value)));
    if let Some(best) = is("best").or_else(|| is("nobest").map(|no| !no)) {
        set("best", best);
    }
    let has_url = list(call, "name").iter().any(|name| name.starts_with("https://"));
    if !call.flag("sslverify") || (has_url && !call.flag("validate_certs")) {
        set("sslverify", false);
    }
    set("install_weak_deps", call.flag("install_weak_deps"));
    set("clean_requirements_on_remove", call.flag("autoremove"));
    Ok(words)
}

/// Returns a whole command; in a check run, dnf answers no to its own question.
pub(super) fn command(call: &Call<'_>, program: &[String], verb: &str, specs: &[String]) -> Vec<String> {
    let mut words = program.to_vec();
    if call.change.is_none() {
        words.retain(|word| word != "-y");
        words.push("--assumeno".to_owned());
    }
    words.push(verb.to_owned());
    if verb == "upgrade" {
        let filters = FLAGS.iter().filter(|(name, _)| matches!(*name, "security" | "bugfix") && call.flag(name));
        words.extend(filters.map(|(_, option)| (*option).to_owned()));
    }
    words.extend_from_slice(specs);
    words
}
