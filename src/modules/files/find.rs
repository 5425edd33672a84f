//! `find`: lists files on a host that meet all conditions.
//!
//! Differs from Ansible: `contains` is a Perl expression that the host's grep searches for, in UTF-8.

mod conditions;
mod walk;

use std::collections::{HashMap, HashSet};

use conditions::Conditions;
use serde_json::{Map, Value};
use walk::Found;

use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::events::{Fault, Kind};
use crate::inventory::{Node, Problem};
use crate::remote::{RemotePath, RunOptions};
use crate::transport::BoxFuture;
use crate::writing::attributes::check_written;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `find`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("paths", Shape::List, "the folders to search").aliases(&["name", "path"]).required(),
        Argument::new("patterns", Shape::List, "patterns of the names, one of which must match").aliases(&["pattern"]),
        Argument::new("excludes", Shape::List, "patterns of the names, none of which may match").aliases(&["exclude"]),
        Argument::new("use_regex", Shape::Bool, "the patterns are regular expressions for the start of the names")
            .default("no"),
        Argument::new("file_type", Shape::Text, "what to list")
            .choices(&["any", "directory", "file", "link"])
            .default("file"),
        Argument::new("recurse", Shape::Bool, "search subfolders too").default("no"),
        Argument::new("depth", Shape::Int, "how many folders deep to search; needs `recurse`"),
        Argument::new("hidden", Shape::Bool, "list names that begin with a dot too").default("no"),
        Argument::new("follow", Shape::Bool, "follow links to folders").default("no"),
        Argument::new("age", Shape::Text, "the minimum age, as in `2d`; the maximum if negative"),
        Argument::new("age_stamp", Shape::Text, "the timestamp that `age` is compared with")
            .choices(&["atime", "ctime", "mtime"])
            .default("mtime"),
        Argument::new("size", Shape::Text, "the minimum size of files, as in `10m`; the maximum if negative"),
        Argument::new("mode", Shape::Any, "the permission bits, as text: '0644' or u=rw,g=r"),
        Argument::new("exact_mode", Shape::Bool, "all bits must be as in `mode`, not only one of them").default("yes"),
        Argument::new("contains", Shape::Text, "an expression that must match the start of a line of the file"),
        Argument::new("read_whole_file", Shape::Bool, "`contains` may match anywhere, and across lines").default("no"),
        Argument::new("encoding", Shape::Text, "the encoding of the files for `contains`")
            .choices(&["UTF-8", "ascii", "utf-8", "utf8"]),
        Argument::new("get_checksum", Shape::Bool, "return the checksums of files").default("no"),
        Argument::new("checksum_algorithm", Shape::Text, "the checksums' algorithm")
            .aliases(&["checksum", "checksum_algo"])
            .choices(&["md5", "sha1", "sha224", "sha256", "sha384", "sha512"])
            .default("sha1"),
        Argument::new("limit", Shape::Int, "stop after this many matches"),
    ],
    returns: &[
        ("files", "a list of mappings with `path` and what `stat` returns"),
        ("matched", "how many match"),
        ("examined", "how many names were looked at"),
        ("skipped_paths", "the paths that could not be searched, with the reasons"),
        ("msg", "whether all paths were searched"),
    ],
    check: CheckMode::Runs,
    preflight_local: Some(preflight),
    module: Some(&Find),
    ..Row::new("find", "lists files on the host that meet all conditions")
};

/// Prints the names among those on standard input whose files match.
const GREP: &str = r#"
export LC_ALL=C.UTF-8
xargs -0 -r grep -lZaP $2 -e "$1" --
case $? in 0 | 1 | 123) ;; *) exit 2 ;; esac
"#;
const SUMS: &str = r#"xargs -0 -r "$1" -z --"#;

struct Find;

impl Module for Find {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let conditions = Conditions::of(&call)?;
            let mut skipped = Map::new();
            let mut searched = Vec::new();
            let mut warned = false;
            for path in call.args.get("paths").and_then(Value::as_array).into_iter().flatten() {
                let text = path.as_str().unwrap_or_default();
                let Some(folder) = RemotePath::from_absolute(text) else {
                    let what = format!("find: `{text}` is not an absolute path without `..`");
                    return Err(Failure::on(Fault::Failed, call.host, what));
                };
                match walk::list(&call, &folder, &mut skipped).await? {
                    Some(listed) => searched.push(listed),
                    None => {
                        let why = format!("'{text}' is not a directory");
                        let text = format!("Skipped '{text}' path due to this access issue: {why}");
                        (call.say)(Kind::Warning { text })?;
                        skipped.insert(path.as_str().unwrap_or_default().to_owned(), Value::from(why));
                        warned = true;
                    }
                }
            }
            let mut candidates: Vec<&Found> = Vec::new();
            for found in searched.iter().flat_map(|listed| &listed.found) {
                if conditions.meets(found)? {
                    candidates.push(found);
                }
            }
            let holding = match call.text("contains") {
                Some(pattern) => Some(containing(&call, pattern, &candidates).await?),
                None => None,
            };
            let chosen: HashSet<&str> = candidates.iter().map(|found| found.path.as_str()).collect();
            let fits = |found: &Found| {
                chosen.contains(found.path.as_str()) && holding.as_ref().is_none_or(|names| names.contains(&found.path))
            };
            let limit = call.args.get("limit").and_then(Value::as_u64).and_then(|limit| usize::try_from(limit).ok());
            let (mut files, mut examined, mut msg) = (Vec::new(), 0, "All paths examined");
            for listed in &searched {
                if listed.walk(&call, limit, &fits, &mut files, &mut examined) {
                    msg = "Limit of matches reached";
                    break;
                }
            }
            let sums = if call.flag("get_checksum") { checksums(&call, &files).await? } else { HashMap::new() };
            let files: Vec<Value> = files.iter().map(|found| found.described(sums.get(&found.path))).collect();
            if warned {
                msg = "Not all paths examined, check warnings for details";
            }
            let mut result = Map::new();
            result.insert("matched".to_owned(), Value::from(files.len()));
            result.insert("files".to_owned(), Value::from(files));
            result.insert("examined".to_owned(), Value::from(examined));
            result.insert("skipped_paths".to_owned(), Value::Object(skipped));
            result.insert("msg".to_owned(), Value::from(msg));
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

fn preflight(args: &Node, _: &std::path::Path) -> Vec<Problem> {
    check_written(args, &["paths", "path", "name"])
        .into_iter()
        .filter(|problem| !problem.message.contains(','))
        .collect()
}

/// Passes the names to the script on standard input, each ended by a NUL, and returns the fields of its answer.
async fn ask<'f>(
    call: &Call<'_>,
    name: &str,
    text: &'static str,
    args: &[&str],
    files: impl Iterator<Item = &'f Found>,
) -> Result<Vec<String>, Failure> {
    let names: String = files.filter(|found| found.kind == 'f').map(|found| format!("{}\0", found.path)).collect();
    let options = RunOptions {
        stdin: Some(names.into_bytes()),
        cap: Some(walk::CAP),
        deadline: Some(walk::LONGEST),
        ..RunOptions::default()
    };
    let ran = call.probe.script_with(name, text, args, options).await?;
    if !ran.success() {
        return Err(Failure::on(Fault::Failed, call.host, format!("find: {name}: {}", ran.words())));
    }
    Ok(String::from_utf8_lossy(&ran.stdout).split('\0').map(ToOwned::to_owned).collect())
}

async fn containing(call: &Call<'_>, pattern: &str, files: &[&Found]) -> Result<HashSet<String>, Failure> {
    let whole = call.flag("read_whole_file");
    let pattern = if whole { pattern.to_owned() } else { format!("^(?:{pattern})") };
    let args = [pattern.as_str(), if whole { "-z" } else { "" }];
    Ok(ask(call, "search files", GREP, &args, files.iter().copied()).await?.into_iter().collect())
}

async fn checksums(call: &Call<'_>, files: &[&Found]) -> Result<HashMap<String, String>, Failure> {
    let program = format!("{}sum", call.text("checksum_algorithm").unwrap_or("sha1"));
    let lines = ask(call, &program, SUMS, &[&program], files.iter().copied()).await?;
    let pair = |line: String| line.split_once("  ").map(|(sum, name)| (name.to_owned(), sum.to_owned()));
    Ok(lines.into_iter().filter_map(pair).collect())
}
