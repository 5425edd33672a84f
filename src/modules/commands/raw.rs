//! `raw`: runs a command line on a host, without anything around it.

use serde_json::{Map, Value};

use crate::commands::command::LONGEST;
use crate::commands::stops;
use crate::contract::arguments::FREE_FORM;
use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::events::{Fault, Kind};
use crate::remote::{Ran, RunOptions};
use crate::transport::BoxFuture;
use crate::writing::results::warn_once;
use crate::{Call, Failure, Module, Outcome, PathKind, Script};

/// Arguments of `command` that Ansible accepts here, and ignores.
const IGNORED: [&str; 3] = ["chdir", "creates", "removes"];

/// The table row of `raw`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("executable", Shape::Path, "the shell to use instead of /bin/sh"),
        Argument::new("creates", Shape::Text, "has no effect but a warning"),
        Argument::new("removes", Shape::Text, "has no effect but a warning"),
        Argument::new("chdir", Shape::Text, "has no effect but a warning"),
    ],
    one_of: &[(&[FREE_FORM], true)],
    free_form: Some(&["executable", "creates", "removes", "chdir"]),
    returns: &[
        ("rc", "the exit code"),
        ("stdout", "the standard output"),
        ("stderr", "the standard error"),
        ("truncated", "true if the output exceeded 1 MiB and its middle was dropped"),
    ],
    check: CheckMode::Skipped("Task `raw` did not execute due to check_mode"),
    module: Some(&Raw),
    ..Row::new("raw", "runs a command line on the host, which needs nothing but a shell")
};

struct Raw;

impl Module for Raw {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let line = match call.args.get(FREE_FORM) {
                Some(Value::String(text)) => text.clone(),
                Some(other) => other.to_string(),
                None => return Err(Failure::new(Fault::Failed, "raw: no command was given")),
            };
            for name in IGNORED.into_iter().filter(|name| call.args.contains_key(*name)) {
                warn_once(&call, name, &format!("`raw` ignores `{name}`, as in Ansible; use `command` or `shell`"))?;
            }
            // `executable=` with nothing behind it asks for the usual shell.
            let executable = call.text("executable").filter(|shell| !shell.is_empty());
            let own_shell = executable.is_some_and(|shell| !stops::is_of_system(shell));
            let plainly = stops::by_line(&line).with_variables(own_shell || call.probe.host().has_variables());
            plainly.announce(call.fleet, Script { text: &line, folder: None }).await?;
            let Some(change) = &call.change else { return Ok(Outcome::default()) };
            let options = RunOptions { deadline: Some(LONGEST), alone: true, ..RunOptions::default() };
            let ran = change.shell(&line, executable, options).await?;
            ended(&call, &ran)
        })
    }

    /// The shell may be in the `PATH`.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        (argument == "executable").then_some(PathKind::MayStayRelative)
    }
}

/// Returns how an operator's command ended, with its whole output.
pub(crate) fn ended(call: &Call<'_>, ran: &Ran) -> Result<Outcome, Failure> {
    let text = |bytes: &[u8]| Value::from(String::from_utf8_lossy(bytes).into_owned());
    let mut result = Map::from_iter([
        ("rc".to_owned(), Value::from(ran.rc)),
        ("stdout".to_owned(), text(&ran.stdout)),
        ("stderr".to_owned(), text(&ran.stderr)),
        ("changed".to_owned(), Value::from(true)),
    ]);
    if ran.cut {
        result.insert("truncated".to_owned(), Value::from(true));
        let text = format!("{}: the command printed more than 1 MiB; the middle of its output was dropped", call.host);
        (call.say)(Kind::Warning { text })?;
    }
    if ran.success() {
        return Ok(Outcome { changed: true, result, ..Outcome::default() });
    }
    Err(Failure::new(Fault::Failed, "non-zero return code").with(result))
}
