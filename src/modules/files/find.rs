//! `find`: lists files on a host that meet all conditions.
//!
//! Differs from Ansible: `contains` is a Perl expression that the host's grep searches for; a file in another encoding is reported, but does not end the search.

mod conditions;
mod contents;
mod walk;

use std::collections::{HashMap, HashSet};

use conditions::Conditions;
use contents::{checksums, containing};
use serde_json::{Map, Value};
use walk::{Found, Listed};

use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::inventory::{Node, Problem};
use crate::remote::RemotePath;
use crate::transport::BoxFuture;
use crate::writing::attributes::check_written;
use crate::writing::results::Warnings;
use crate::{Call, Failure, Module, Outcome, PathKind};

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
        Argument::new("encoding", Shape::Text, "the encoding of the files for `contains`; UTF-8 by default"),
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

struct Find;

impl Module for Find {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let conditions = Conditions::of(&call)?;
            let mut search = Search { call: &call, skipped: Map::new(), warnings: Warnings::default(), is_whole: true };
            let mut searched = Vec::new();
            let mut chosen = HashSet::new();
            for path in call.args.get("paths").and_then(Value::as_array).into_iter().flatten() {
                let path = path.as_str().unwrap_or_default();
                let Some(listed) = search.list(path).await? else { continue };
                chosen.extend(search.choose(path, &listed, &conditions).await?);
                searched.push(listed);
            }
            let fits = |found: &Found| chosen.contains(&found.path);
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
            if !search.is_whole {
                msg = "Not all paths examined, check warnings for details";
            }
            let mut result = Map::new();
            result.insert("matched".to_owned(), Value::from(files.len()));
            result.insert("files".to_owned(), Value::from(files));
            result.insert("examined".to_owned(), Value::from(examined));
            result.insert("skipped_paths".to_owned(), Value::Object(search.skipped));
            result.insert("msg".to_owned(), Value::from(msg));
            search.warnings.attach(Ok(Outcome { result, ..Outcome::default() }))
        })
    }

    /// `paths` is a list of paths.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        (argument == "paths").then_some(PathKind::InWorkingFolder)
    }
}

/// A search of the task's paths, and what it had to leave out.
struct Search<'a> {
    call: &'a Call<'a>,
    /// The reason for each path that could not be searched.
    skipped: Map<String, Value>,
    warnings: Warnings,
    /// Whether all of the task's own paths were searched.
    is_whole: bool,
}

impl Search<'_> {
    /// Lists everything in a folder; returns nothing if the path is not one.
    async fn list(&mut self, path: &str) -> Result<Option<Listed>, Failure> {
        let listed = match RemotePath::from_absolute(path) {
            Some(folder) => walk::list(self.call, &folder, &mut self.skipped).await?,
            None => None,
        };
        if listed.is_none() {
            self.skip(path, format!("'{path}' is not a directory"))?;
        }
        Ok(listed)
    }

    /// Returns the paths in a folder that meet all conditions.
    async fn choose(&mut self, path: &str, listed: &Listed, conditions: &Conditions) -> Result<Vec<String>, Failure> {
        let mut candidates: Vec<&Found> = Vec::new();
        for found in &listed.found {
            if conditions.meets(found)? {
                candidates.push(found);
            }
        }
        // As in Ansible, other types of files are not searched.
        let searches = self.call.text("file_type") == Some("file") && !candidates.is_empty();
        let Some(pattern) = self.call.text("contains").filter(|_| searches) else {
            return Ok(candidates.iter().map(|found| found.path.clone()).collect());
        };
        let searched = containing(self.call, pattern, &candidates).await?;
        if let Some(why) = searched.trouble {
            self.skip(path, why)?;
        }
        Ok(searched.matches)
    }

    fn skip(&mut self, path: &str, why: String) -> Result<(), Failure> {
        self.warnings.add(self.call, format!("Skipped '{path}' path due to this access issue: {why}"))?;
        self.skipped.insert(path.to_owned(), Value::from(why));
        self.is_whole = false;
        Ok(())
    }
}

fn preflight(args: &Node, _: &std::path::Path) -> Vec<Problem> {
    check_written(args, &["paths", "path", "name"])
        .into_iter()
        .filter(|problem| !problem.message.contains(','))
        .collect()
}
