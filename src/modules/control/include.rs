//! `include_tasks`, `include_role` and `include_vars`: files that are read when the playbook comes to the task. The engine reads them, and runs what is in
//! them after the task.

use serde_json::{Map, Value};

use crate::contract::arguments::FREE_FORM;
use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

const APPLY: Argument = Argument::new("apply", Shape::Mapping, "keywords for the included tasks, such as `tags`");

/// The table row of `include_tasks`.
pub const TASKS: Row = Row {
    arguments: &[Argument::new("file", Shape::Path, "the file with tasks"), APPLY],
    one_of: &[(&[FREE_FORM, "file"], true)],
    free_form: Some(&["file"]),
    returns: &[("include", "the file")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&Include),
    ..Row::new("include_tasks", "runs the tasks of a file, whose path may depend on facts and loops")
};

/// The table row of `include_role`.
pub const ROLE: Row = Row {
    arguments: &[
        Argument::new("name", Shape::Text, "the role").aliases(&["role"]).required(),
        Argument::new("tasks_from", Shape::Text, "the file of tasks, in place of `main`"),
        Argument::new("vars_from", Shape::Text, "the file of variables, in place of `main`"),
        Argument::new("defaults_from", Shape::Text, "the file of defaults, in place of `main`"),
        Argument::new("handlers_from", Shape::Text, "the file of handlers, in place of `main`"),
        Argument::new("allow_duplicates", Shape::Bool, "run the role even if it has run before").default("yes"),
        Argument::new("public", Shape::Bool, "whether later tasks of the play see its variables").default("no"),
        Argument::new("rolespec_validate", Shape::Bool, "check the role's arguments").default("yes"),
        Argument::new("rescuable", Shape::Bool, "whether `rescue` handles a missing role; otherwise the run stops")
            .default("yes"),
        APPLY,
    ],
    returns: &[("include", "the role")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&Include),
    ..Row::new("include_role", "runs a role whose name may depend on facts and loops")
};

/// The table row of `include_vars`.
pub const VARS: Row = Row {
    arguments: &[
        Argument::new("file", Shape::Path, "the file with variables"),
        Argument::new("dir", Shape::Path, "a folder, all of whose files are read, sorted by name"),
        Argument::new("name", Shape::Text, "put all variables into one mapping with this name"),
        Argument::new("depth", Shape::Int, "how many levels of folders are read; 0 means all").default("0"),
        Argument::new("files_matching", Shape::Text, "a regular expression for the names of files in `dir`"),
        Argument::new(
            "ignore_files",
            Shape::List,
            "regular expressions for the ends of names in `dir` that are left out",
        ),
        Argument::new("extensions", Shape::List, "the extensions of files in `dir`"),
        Argument::new("ignore_unknown_extensions", Shape::Bool, "leave out other files in `dir`").default("no"),
        Argument::new("hash_behaviour", Shape::Text, "`merge` merges a mapping with an existing one of the same name")
            .choices(&["replace", "merge"]),
    ],
    one_of: &[(&[FREE_FORM, "file", "dir"], true)],
    free_form: Some(&["file", "dir", "name"]),
    returns: &[("ansible_included_var_files", "the files"), ("ansible_facts", "the variables as they are written")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&Include),
    ..Row::new("include_vars", "sets variables of the host from a local file")
};

struct Include;

impl Module for Include {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let named = ["file", FREE_FORM, "name", "dir"].iter().find_map(|key| call.text(key));
            let name = named.unwrap_or_default().trim().to_owned();
            Ok(Outcome { result: Map::from_iter([("include".to_owned(), Value::from(name))]), ..Outcome::default() })
        })
    }
}
