//! `tempfile`: creates a temporary file or folder on a host, whose name nobody can guess.

use serde_json::{Map, Value};

use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::events::Fault;
use crate::inventory::{Node, Problem};
use crate::remote::RemotePath;
use crate::transport::BoxFuture;
use crate::writing::attributes::{check_written, describe, remote_path};
use crate::{Call, Failure, Module, Outcome};

/// The table row of `tempfile`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("state", Shape::Text, "what to create").choices(&["directory", "file"]).default("file"),
        Argument::new("path", Shape::Path, "the folder to create it in, instead of the host's usual one"),
        Argument::new("prefix", Shape::Text, "the start of the name").default("ansible."),
        Argument::new("suffix", Shape::Text, "the end of the name").default(""),
    ],
    returns: &[
        ("path", "the new file or folder"),
        ("mode", "the permission bits, in octal: only its owner may use it"),
        ("owner", "the owner"),
        ("group", "the group"),
        ("uid", "the owner's UID"),
        ("gid", "the group's GID"),
        ("size", "the size in bytes"),
        ("state", "`file` or `directory`"),
    ],
    check: CheckMode::Skipped("remote module (tempfile) does not support check mode"),
    preflight_local: Some(preflight),
    module: Some(&TempFile),
    ..Row::new("tempfile", "creates a temporary file or folder on the host")
};

/// Creates a file, or with `$1` a folder, and prints its path; `set -C` refuses a name that exists. mktemp would replace an X at the end of the prefix.
const CREATE: &str = r#"
folder=${2:-${TMPDIR:-${TEMP:-${TMP:-/tmp}}}}
umask 077
set -C
for attempt in 1 2 3; do
    path=$folder/$3$(LC_ALL=C tr -dc a-z0-9_ < /dev/urandom | head -c 8)$4
    if [ -n "$1" ]; then mkdir -- "$path"; else true > "$path"; fi && { printf '%s\n' "$path"; exit 0; }
done
exit 1
"#;

struct TempFile;

impl Module for TempFile {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let wrong = |what: &str| Failure::on(Fault::Failed, call.host, format!("tempfile: {what}"));
            let prefix = call.text("prefix").unwrap_or_default();
            let suffix = call.text("suffix").unwrap_or_default();
            for (name, text) in [("prefix", prefix), ("suffix", suffix)] {
                if text.contains(['/', '\n']) {
                    return Err(wrong(&format!("{name} must be a valid file name component, got '{text}'")));
                }
            }
            let folder = remote_path(&call, "path")?;
            let Some(change) = &call.change else { return Ok(Outcome::default()) };
            let kind = if call.text("state") == Some("directory") { "yes" } else { "" };
            let args = [kind, folder.as_ref().map_or("", RemotePath::as_str), prefix, suffix];
            let ran = change.script("create a temporary file", CREATE, &args, None).await?;
            if !ran.success() {
                return Err(wrong(&ran.words()));
            }
            let path = String::from_utf8(ran.stdout).ok();
            let path = path.and_then(|path| RemotePath::from_absolute(path.trim_end_matches('\n')));
            let path = path.ok_or_else(|| wrong("the host printed no absolute path"))?;
            let mut result = Map::from_iter([("path".to_owned(), Value::from(path.as_str()))]);
            if let Some(stat) = call.probe.stat(&path, false).await? {
                describe(&stat, &mut result);
            }
            Ok(Outcome { changed: true, result, ..Outcome::default() })
        })
    }
}

fn preflight(args: &Node, _: &std::path::Path) -> Vec<Problem> {
    check_written(args, &["path"])
}

#[cfg(test)]
mod tests {
    use super::ROW;
    use crate::tests::Bench;

    #[tokio::test]
    async fn a_name_has_its_prefix_and_suffix() {
        let bench = Bench::new();
        let done = bench.ok(&ROW, "{path: $D, prefix: aX, suffix: .txt}").await;
        let path = done.result["path"].as_str().unwrap().to_owned();
        assert!(path.contains("/aX") && path.ends_with(".txt") && std::path::Path::new(&path).is_file(), "{path}");
        assert_eq!((done.result["mode"].as_str(), done.changed), (Some("0600"), true));
        let done = bench.ok(&ROW, "{path: $D, state: directory}").await;
        assert_eq!(done.result["mode"].as_str(), Some("0700"));
        bench.fails(&ROW, "{path: $D, prefix: a/b}").await;
        bench.fails(&ROW, "{path: $D/none}").await;
    }
}
