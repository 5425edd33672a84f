//! `shell`: runs a command line through a shell.

use serde_json::{Map, Value};

use crate::commands::by_name::text_variable;
use crate::commands::command::{RETURNS, SHARED, WORDS, What, argv, line, perform};
use crate::contract::arguments::FREE_FORM;
use crate::contract::row::{Argument, Row, Shape, joined};
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome, PathKind};

/// The table row of `shell`.
pub const ROW: Row = Row {
    arguments: &joined::<10>(
        &[
            Argument::new("cmd", Shape::Text, "the command line"),
            Argument::new("argv", Shape::List, "the words of the command line, which are quoted for the shell"),
            Argument::new("executable", Shape::Path, "the shell; by default `ansible_shell_executable`, else /bin/sh"),
        ],
        &SHARED,
    ),
    one_of: &[(&[FREE_FORM, "cmd", "argv"], true)],
    free_form: Some(WORDS),
    returns: RETURNS,
    module: Some(&Shell),
    ..Row::new("shell", "runs a command line through a shell on the host")
};

struct Shell;

impl Module for Shell {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let (shown, line) = if call.args.contains_key("argv") {
                let words = argv(&call)?;
                let line = shlex::try_join(words.iter().map(String::as_str));
                (
                    Value::from(words.as_slice()),
                    line.map_err(|error| Failure::new(Fault::Failed, format!("shell: {error}")))?,
                )
            } else {
                let line = line(&call)?;
                (Value::from(line.as_str()), line.trim().to_owned())
            };
            let executable = match call.text("executable").filter(|shell| !shell.is_empty()) {
                Some(shell) => Some(shell.to_owned()),
                None => text_variable(&call, "ansible_shell_executable")?,
            };
            perform(call, shown, What::Shell(line, executable)).await
        })
    }

    /// The command enters its folder before it looks for a file, and the shell may be in the `PATH`.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        match argument {
            "creates" | "removes" => Some(PathKind::InChdir),
            "executable" => Some(PathKind::MayStayRelative),
            _ => None,
        }
    }
}
