//! Paths on hosts as playbooks write them: relative, or with `~`, variables of the host, and `..`.

use std::collections::HashMap;
use std::sync::LazyLock;

use regex::{Captures, Regex};
use serde_json::{Map, Value};

use crate::contract::row::{Argument, Row, RunsOn, Shape};
use crate::events::Fault;
use crate::remote::{Probe, RemotePath};
use crate::{Failure, Outcome, PathKind};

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
    PATH) value=$QUORATE_PATH ;;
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

/// Return values that begin with a path of the task.
const RETURNED: [&str; 7] = ["backup", "backup_file", "dest", "file", "path", "source", "src"];

/// A path of a task that was made absolute.
#[derive(Debug)]
struct Respelled {
    /// As the task gave it, with its variables expanded.
    given: String,
    absolute: String,
}

/// The paths of a task that were made absolute. Results name them as the task did, since playbooks compare them.
#[derive(Debug, Default)]
#[doc(hidden)]
pub struct GivenPaths(Vec<Respelled>);

/// Replaces the paths on the host that a task names by absolute ones, as its modules need them. The host is asked only if a path is written otherwise.
///
/// # Errors
/// When the host does not answer.
#[doc(hidden)]
pub async fn settle(row: &Row, args: &mut Map<String, Value>, probe: &Probe) -> Result<GivenPaths, Failure> {
    if row.place != RunsOn::Host || row.works_on_a_quorum_system() {
        return Ok(GivenPaths::default());
    }
    let mut odd = odd_paths(row, args);
    if odd.is_empty() {
        return Ok(GivenPaths::default());
    }
    let given = expanded(probe, odd.iter().map(|path| path.text.clone()).collect()).await?;
    odd.iter_mut().zip(&given).for_each(|(path, text)| path.text.clone_from(text));
    if odd.iter().any(OddPath::is_relative) {
        let working = working_folder(probe).await?;
        let chdir = odd.iter().find(|path| path.argument == "chdir").map(|path| path.text.as_str());
        let chdir = chdir.or_else(|| args.get("chdir")?.as_str()).map(|chdir| joined(&working, chdir));
        for path in odd.iter_mut().filter(|path| path.is_relative()) {
            let in_chdir = path.kind == PathKind::InChdir;
            path.text = joined(chdir.as_ref().filter(|_| in_chdir).unwrap_or(&working), &path.text);
        }
    }
    let absolute = without_dots(probe, odd.iter().map(|path| path.text.clone()).collect()).await?;
    for (path, text) in odd.iter().zip(&absolute) {
        let value = args.get_mut(path.argument);
        let value = value.and_then(|value| if value.is_array() { value.get_mut(path.at) } else { Some(value) });
        value.into_iter().for_each(|value| *value = Value::from(text.as_str()));
    }
    let respelled = given.into_iter().zip(absolute).map(|(given, absolute)| Respelled { given, absolute });
    let mut respelled: Vec<Respelled> = respelled.filter(|path| path.given != path.absolute).collect();
    // A path may begin with another, so messages get the longest one first.
    respelled.sort_by_key(|path| std::cmp::Reverse(path.absolute.len()));
    Ok(GivenPaths(respelled))
}

/// A path that the host must resolve.
struct OddPath {
    argument: &'static str,
    /// The position in the argument, if that is a list.
    at: usize,
    text: String,
    kind: PathKind,
}

impl OddPath {
    fn is_relative(&self) -> bool {
        matches!(self.kind, PathKind::InWorkingFolder | PathKind::InChdir)
            && !self.text.is_empty()
            && !self.text.starts_with('/')
            && !self.text.contains("://")
    }
}

fn odd_paths(row: &Row, args: &Map<String, Value>) -> Vec<OddPath> {
    let mut odd = Vec::new();
    for argument in row.arguments {
        let Some(value) = args.get(argument.name) else { continue };
        let kind = kind_of(row, argument, args);
        if kind == PathKind::Elsewhere {
            continue;
        }
        let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        for (at, value) in values.iter().enumerate() {
            let Some(text) = value.as_str() else { continue };
            let path = OddPath { argument: argument.name, at, text: text.to_owned(), kind };
            if path.is_relative() || !is_plain(text) {
                odd.push(path);
            }
        }
    }
    odd
}

/// Returns how the paths in an argument are resolved: as its module says, or else by its shape.
fn kind_of(row: &Row, argument: &Argument, args: &Map<String, Value>) -> PathKind {
    if let Some(kind) = row.module.and_then(|module| module.path_kind(argument.name, args)) {
        return kind;
    }
    let is_local = row.role_files.iter().any(|file| file.argument == argument.name)
        && args.get("remote_src") != Some(&Value::Bool(true));
    if argument.shape == Shape::Path && !is_local { PathKind::InWorkingFolder } else { PathKind::Elsewhere }
}

/// Returns the absolute path for a text that may be relative.
pub(crate) async fn absolute(probe: &Probe, text: &str) -> Result<RemotePath, Failure> {
    let whole = if text.starts_with('/') { text.to_owned() } else { joined(&working_folder(probe).await?, text) };
    let path = RemotePath::from_absolute(&without_dots(probe, vec![whole]).await?.concat());
    path.ok_or_else(|| Failure::new(Fault::Failed, format!("{text:?} is not a path")))
}

/// Returns the folder in which commands start: the playbook's on this machine, and the login's on other hosts.
async fn working_folder(probe: &Probe) -> Result<String, Failure> {
    let ran = probe.script("find the working folder", "pwd -P", &[], None).await?;
    let folder = String::from_utf8_lossy(&ran.stdout).trim_end_matches('\n').to_owned();
    if !ran.success() || !folder.starts_with('/') {
        let what = format!("cannot find the folder in which relative paths start: {}", ran.words());
        return Err(Failure::on(Fault::Failed, probe.name(), what));
    }
    Ok(folder)
}

/// Returns a path that starts in a folder, unless it is absolute. A slash at its end stays.
fn joined(folder: &str, path: &str) -> String {
    if path.starts_with('/') {
        return path.to_owned();
    }
    let parts = path.split('/').filter(|part| !matches!(*part, "" | "."));
    let mut whole = std::iter::once(folder.trim_end_matches('/')).chain(parts).collect::<Vec<_>>().join("/");
    if path.ends_with('/') || whole.is_empty() {
        whole.push('/');
    }
    whole
}

impl GivenPaths {
    /// Names the paths in a module's answer as the task gave them.
    ///
    /// # Errors
    /// If the answer is a failure.
    pub fn restore(&self, mut answer: Result<Outcome, Failure>) -> Result<Outcome, Failure> {
        if self.0.is_empty() {
            return answer;
        }
        let result = match &mut answer {
            Ok(outcome) => &mut outcome.result,
            Err(failure) => {
                self.restore_text(&mut failure.msg);
                &mut failure.result
            }
        };
        for (key, value) in result {
            match (key.as_str(), value) {
                (key, Value::String(path)) if RETURNED.contains(&key) => self.restore_path(path),
                (key, Value::String(text))
                    if key == "msg" || (key == "stdout" && text.starts_with("skipped, since ")) =>
                {
                    self.restore_text(text);
                }
                ("stat", stat) => self.restore_in(stat),
                ("files", Value::Array(files)) => files.iter_mut().for_each(|file| self.restore_found(file)),
                _ => {}
            }
        }
        answer
    }

    fn restore_text(&self, text: &mut String) {
        self.0.iter().for_each(|path| *text = text.replace(&path.absolute, &path.given));
    }

    fn restore_in(&self, described: &mut Value) {
        if let Some(Value::String(path)) = described.get_mut("path") {
            self.restore_path(path);
        }
    }

    /// `find` returns its paths without `./`.
    fn restore_found(&self, file: &mut Value) {
        self.restore_in(file);
        if let Some(Value::String(path)) = file.get_mut("path") {
            *path = path.trim_start_matches("./").to_owned();
        }
    }

    fn restore_path(&self, path: &mut String) {
        let starts =
            self.0.iter().filter_map(|known| Some((known, path.strip_prefix(known.absolute.trim_end_matches('/'))?)));
        // The name of a backup begins with that of its file.
        let whole = starts.filter(|(_, rest)| rest.is_empty() || rest.starts_with('/') || rest.ends_with('~'));
        if let Some((known, rest)) = whole.min_by_key(|(_, rest)| rest.len()) {
            *path = format!("{}{rest}", known.given.trim_end_matches('/'));
        }
    }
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
    use crate::commands::shell;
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

    #[tokio::test]
    async fn relative_paths_start_in_the_working_folder() {
        let host = RemoteHost::new(Arc::new(LocalSession::new("h1"))).starting_in(RemotePath::from_absolute("/usr"));
        let probe = Probe::new(host);
        for (row, given, expected) in [
            (&copy::ROW, json!({ "dest": "./a/", "src": "b" }), json!({ "dest": "/usr/a/", "src": "b" })),
            (&file::ROW, json!({ "path": "../a", "src": "b" }), json!({ "path": "/a", "src": "b" })),
            (&crate::mount::ROW, json!({ "path": "none", "fstab": "a" }), json!({ "path": "none", "fstab": "/usr/a" })),
            (&crate::user::ROW, json!({ "ssh_key_file": ".ssh/a" }), json!({ "ssh_key_file": ".ssh/a" })),
            (&crate::find::ROW, json!({ "paths": ["/a", "b"] }), json!({ "paths": ["/a", "/usr/b"] })),
            (&crate::uri::ROW, json!({ "ca_path": "a", "dest": "b" }), json!({ "ca_path": "a", "dest": "/usr/b" })),
            (&file::ROW, json!({ "path": "" }), json!({ "path": "" })),
            (
                &file::ROW,
                json!({ "path": "a", "src": "b", "state": "hard" }),
                json!({ "path": "/usr/a", "src": "/usr/b", "state": "hard" }),
            ),
            (
                &shell::ROW,
                json!({ "chdir": "lib", "creates": "a", "executable": "bash" }),
                json!({ "chdir": "/usr/lib", "creates": "/usr/lib/a", "executable": "bash" }),
            ),
            (
                &unarchive::ROW,
                json!({ "dest": ".", "src": "https://a/b", "remote_src": true }),
                json!({ "dest": "/usr", "src": "https://a/b", "remote_src": true }),
            ),
        ] {
            let Value::Object(mut args) = given.clone() else { unreachable!() };
            settle(row, &mut args, &probe).await.unwrap();
            assert_eq!(Value::Object(args), expected, "{given}");
        }
    }
}
