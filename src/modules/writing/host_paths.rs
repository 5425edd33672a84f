//! Paths on hosts as playbooks write them: with `~`, variables of the host, and `..`.

use std::collections::HashMap;
use std::sync::LazyLock;

use regex::{Captures, Regex};
use serde_json::{Map, Value};

use crate::Failure;
use crate::contract::row::{Argument, Row, RunsOn, Shape};
use crate::events::Fault;
use crate::remote::Probe;

/// `$NAME`, `${NAME}`, and `~` or `~user` at the start of a word.
static VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\$(?:([A-Za-z_][A-Za-z0-9_]*)|\{([A-Za-z_][A-Za-z0-9_]*)\})|^(~[A-Za-z0-9_.-]*)")
        .unwrap_or_else(|_| unreachable!())
});

/// For each argument (a variable's name or `~user`), prints `=` and its value, or `!` if there is none.
const VALUES: &str = r#"
for name; do
    case $name in
    "~") value=$HOME ;;
    "~"*) value=$(getent passwd "${name#?}" | cut -d: -f6); [ -n "$value" ] || { printf '!\0'; continue; } ;;
    *) eval "[ \"\${$name+set}\" ]" || { printf '!\0'; continue; }; eval "value=\$$name" ;;
    esac
    printf '=%s\0' "$value"
done
"#;

/// Expands the host's variables in the words, as Ansible's `command` does; variables that the host does not have stay
/// as written.
pub(crate) async fn expanded(probe: &Probe, words: Vec<String>) -> Result<Vec<String>, Failure> {
    let mut names: Vec<String> =
        words.iter().flat_map(|word| VARIABLE.captures_iter(word)).filter_map(|found| variable_name(&found)).collect();
    names.sort_unstable();
    names.dedup();
    if names.is_empty() {
        return Ok(words);
    }
    let args: Vec<&str> = names.iter().map(String::as_str).collect();
    let ran = probe.script("read variables", VALUES, &args, None).await?;
    let text = String::from_utf8_lossy(&ran.stdout).into_owned();
    let values: HashMap<&String, &str> =
        names.iter().zip(text.split('\0')).filter_map(|(name, value)| Some((name, value.strip_prefix('=')?))).collect();
    Ok(words.iter().map(|word| with_values(word, &values)).collect())
}

fn variable_name(found: &Captures<'_>) -> Option<String> {
    (1..=3).find_map(|group| found.get(group)).map(|name| name.as_str().to_owned())
}

/// Replaces the variables in a word that have a value.
fn with_values(word: &str, values: &HashMap<&String, &str>) -> String {
    let replaced = VARIABLE.replace_all(word, |found: &Captures<'_>| {
        let value = variable_name(found).and_then(|name| values.get(&name).copied());
        value.unwrap_or_else(|| found.get(0).map_or("", |whole| whole.as_str())).to_owned()
    });
    replaced.into_owned()
}

/// Arguments that name a file of this machine, whatever the others say.
const HERE: [&str; 3] = ["ca_path", "client_cert", "client_key"];

/// Replaces the paths on the host that a task names by absolute ones, as its modules need them. The host is asked only if a path is written otherwise.
///
/// # Errors
/// When the host does not answer.
#[doc(hidden)]
pub async fn settle(row: &Row, args: &mut Map<String, Value>, probe: &Probe) -> Result<(), Failure> {
    if row.place != RunsOn::Host || row.works_on_a_quorum_system() {
        return Ok(());
    }
    let is_remote = args.get("remote_src") == Some(&Value::Bool(true)) || args.get("copy") == Some(&Value::Bool(false));
    let on_host = args
        .iter_mut()
        .filter(|(name, _)| row.argument(name).is_some_and(|argument| is_on_host(row, argument, is_remote)));
    let texts = on_host.flat_map(|(_, value)| match value {
        Value::Array(items) => items.iter_mut().collect(),
        one => vec![one],
    });
    let mut odd: Vec<&mut Value> = texts.filter(|value| value.as_str().is_some_and(|text| !is_plain(text))).collect();
    if odd.is_empty() {
        return Ok(());
    }
    let words = odd.iter().filter_map(|value| value.as_str()).map(ToOwned::to_owned).collect();
    let words = without_dots(probe, expanded(probe, words).await?).await?;
    odd.iter_mut().zip(words).for_each(|(value, word)| **value = Value::from(word));
    Ok(())
}

/// Whether an argument is a path on the host. `is_remote` says that the task's source is there too.
fn is_on_host(row: &Row, argument: &Argument, is_remote: bool) -> bool {
    let is_path = argument.shape == Shape::Path || matches!(argument.name, "src" | "paths");
    let is_here = HERE.contains(&argument.name) || row.name == "fetch" && argument.name == "dest";
    is_path && !is_here && (is_remote || !row.role_files.iter().any(|file| file.argument == argument.name))
}

/// Whether a path has nothing that the host must resolve.
fn is_plain(text: &str) -> bool {
    !text.starts_with('~') && !text.contains('$') && parted(text).is_none()
}

/// Splits an absolute path behind its last `..`.
fn parted(path: &str) -> Option<(&str, &str)> {
    let is_whole = |at: &usize| matches!(path.as_bytes().get(at + 3), None | Some(b'/'));
    let last = path.match_indices("/..").map(|(at, _)| at).filter(is_whole).last()?;
    path.starts_with('/').then(|| path.split_at(last + 3))
}

/// Lets the host follow the paths up to their last `..`, since a folder on the way may be a link.
async fn without_dots(probe: &Probe, paths: Vec<String>) -> Result<Vec<String>, Failure> {
    let starts: Vec<&str> = paths.iter().filter_map(|path| parted(path)).map(|(start, _)| start).collect();
    if starts.is_empty() {
        return Ok(paths);
    }
    let ran = probe.script("follow a path", r#"exec realpath -mz -- "$@""#, &starts, None).await?;
    if !ran.success() {
        return Err(Failure::on(Fault::Failed, probe.name(), ran.words()));
    }
    let text = String::from_utf8_lossy(&ran.stdout).into_owned();
    let mut found = text.split('\0');
    let follow = |path: &String| match parted(path) {
        Some((_, rest)) => format!("{}{rest}", found.next().unwrap_or_default().trim_end_matches('/')),
        None => path.clone(),
    };
    Ok(paths.iter().map(follow).map(|path| if path.is_empty() { "/".to_owned() } else { path }).collect())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;
    use std::sync::Arc;

    use serde_json::json;

    use super::*;
    use crate::files::{copy, fetch, file, unarchive};
    use crate::remote::RemoteHost;
    use crate::tests::Bench;
    use crate::transport::LocalSession;

    #[tokio::test]
    async fn paths_are_absolute_when_a_module_gets_them() {
        let bench = Bench::new();
        let probe = Probe::new(RemoteHost::new(Arc::new(LocalSession::new("h1"))));
        let folder = bench.path("").canonicalize().unwrap();
        std::fs::create_dir_all(folder.join("deep/er")).unwrap();
        symlink(folder.join("deep/er"), folder.join("link")).unwrap();
        let (at, home) = (folder.to_str().unwrap(), std::env::var("HOME").unwrap());
        for (row, given, expected) in [
            (&file::ROW, json!({ "path": "~/a" }), json!({ "path": format!("{home}/a") })),
            (
                &file::ROW,
                json!({ "path": "$HOME/a", "mode": "$x" }),
                json!({ "path": format!("{home}/a"), "mode": "$x" }),
            ),
            // Not the folder in which the link is, but that above its target.
            (&file::ROW, json!({ "path": format!("{at}/link/../b") }), json!({ "path": format!("{at}/deep/b") })),
            (&file::ROW, json!({ "path": "/a/..", "src": "../b" }), json!({ "path": "/", "src": "../b" })),
            (&file::ROW, json!({ "path": "/a..b/..c" }), json!({ "path": "/a..b/..c" })),
            (&copy::ROW, json!({ "dest": "~/a", "src": "~/b" }), json!({ "dest": format!("{home}/a"), "src": "~/b" })),
            (
                &copy::ROW,
                json!({ "dest": "/a", "src": "~/b", "remote_src": true }),
                json!({ "dest": "/a", "src": format!("{home}/b"), "remote_src": true }),
            ),
            (
                &unarchive::ROW,
                json!({ "dest": "/a", "src": "~/b", "copy": false }),
                json!({ "dest": "/a", "src": format!("{home}/b"), "copy": false }),
            ),
            (&fetch::ROW, json!({ "dest": "~/a", "src": "~/b" }), json!({ "dest": "~/a", "src": format!("{home}/b") })),
        ] {
            let Value::Object(mut args) = given.clone() else { unreachable!() };
            settle(row, &mut args, &probe).await.unwrap();
            assert_eq!(Value::Object(args), expected, "{given}");
        }
    }
}
