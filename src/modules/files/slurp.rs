//! `slurp`: reads a file from a host, in base64 or as text.
//!
//! Differs from Ansible: at most 16 MiB, since the whole file is kept in memory as a variable; use `fetch` for larger
//! files.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value};

use crate::events::Fault;
use crate::remote::{RemotePath, RunOptions};
use crate::transport::BoxFuture;

use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::writing::attributes::{check_written, needed_path};
use crate::{Call, Failure, Module, Outcome};

/// The maximum file size in bytes; base64 and the copies that templates make of it take some five times that.
const CAP: usize = 16 * 1024 * 1024;

/// Prints the file, unless it has more than `$2` bytes. Otherwise it ends with a code that says why not.
const READ: &str = r#"
if [ ! -e "$1" ]; then
    why=$(ls -dL -- "$1" 2>&1)
    case $why in *"No such file or directory") exit 11 ;; *"Permission denied") exit 12 ;; esac
    echo "$why" >&2; exit 1
fi
[ -r "$1" ] || exit 12
[ ! -d "$1" ] || exit 13
[ -f "$1" ] || [ "$1" -ef /dev/null ] || { echo "not a regular file" >&2; exit 1; }
size=$(stat -L -c %s -- "$1")
[ "$size" -le "$2" ] || { echo "it has $size bytes; slurp reads at most $2 (16 MiB); use fetch" >&2; exit 1; }
exec cat -- "$1"
"#;

/// The table row of `slurp`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("src", Shape::Path, "the file on the host").aliases(&["path"]).required(),
        Argument::new("armor", Shape::Bool, "return the contents in base64, not as text").default("yes"),
    ],
    returns: &[
        ("content", "the contents"),
        ("encoding", "`base64`, or `utf-8` without `armor`"),
        ("source", "the file"),
    ],
    check: CheckMode::Runs,
    preflight_local: Some(|args, _| check_written(args, &["src", "path"])),
    module: Some(&Slurp),
    ..Row::new("slurp", "reads a file from the host into a variable")
};

struct Slurp;

impl Module for Slurp {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let path = needed_path(&call, "src")?;
            let bytes = read(&call, &path).await?;
            let (content, encoding) = if call.flag("armor") {
                (STANDARD.encode(&bytes), "base64")
            } else {
                (String::from_utf8_lossy(&bytes).into_owned(), "utf-8")
            };
            let mut result = Map::new();
            result.insert("content".to_owned(), Value::from(content));
            result.insert("encoding".to_owned(), Value::from(encoding));
            result.insert("source".to_owned(), Value::from(path.as_str()));
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

async fn read(call: &Call<'_>, path: &RemotePath) -> Result<Vec<u8>, Failure> {
    let options = RunOptions { cap: Some(CAP), ..RunOptions::default() };
    let ran =
        call.probe.script_with(&format!("read {path}"), READ, &[path.as_str(), &CAP.to_string()], options).await?;
    let msg = match ran.rc {
        0 if ran.cut => format!("Unable to slurp file: {path}: it has more than {CAP} bytes; use fetch"),
        0 => return Ok(ran.stdout),
        11 => format!("File not found: {path}"),
        12 => format!("File is not readable: {path}"),
        13 => format!("Source is a directory and must be a file: {path}"),
        _ => format!("Unable to slurp file: {path}: {}", ran.words()),
    };
    Err(Failure::new(Fault::Failed, msg))
}

#[cfg(test)]
mod tests;
