//! `raw`: runs a command line on a host, without anything around it.

use serde_json::{Map, Value};

use crate::commands::command::LONGEST;
use crate::commands::stops;
use crate::contract::arguments::FREE_FORM;
use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::events::{Fault, Kind};
use crate::remote::{Ran, RunOptions};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, Script};

const ALWAYS: &str = "`raw` always runs the command, as it is; use `command` or `shell`";

/// The table row of `raw`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("executable", Shape::Path, "the shell to use instead of /bin/sh"),
        Argument::new("creates", Shape::Path, "a path; if it exists, nothing is run").refused(ALWAYS),
        Argument::new("removes", Shape::Path, "a path; if it does not exist, nothing is run").refused(ALWAYS),
        Argument::new("chdir", Shape::Path, "the working directory").refused(ALWAYS),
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
            let own_shell = call.text("executable").is_some_and(|shell| !stops::is_of_system(shell));
            let plainly = stops::by_line(&line).with_variables(own_shell || call.probe.host().has_variables());
            for stops in plainly.stops() {
                call.fleet.may_run(&stops, Script { text: &line, folder: None }).await?;
            }
            let Some(change) = &call.change else { return Ok(Outcome::default()) };
            let options = RunOptions { deadline: Some(LONGEST), alone: true, ..RunOptions::default() };
            let ran = change.shell(&line, call.text("executable"), options).await?;
            ended(&call, &ran)
        })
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
