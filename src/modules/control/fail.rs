//! `fail`: fails with the operator's message.

use serde_json::{Map, Value};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `fail`.
pub const ROW: Row = Row {
    arguments: &[Argument::new("msg", Shape::Any, "the message")
        .aliases(&["message"])
        .default("Failed as requested from task")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&Fail),
    ..Row::new("fail", "fails with a message")
};

struct Fail;

impl Module for Fail {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { Err(failure(call.args.get("msg"), "")) })
    }
}

/// Returns the failure with the operator's message, or else the usual one. A message that is not text is registered as it is.
pub(super) fn failure(message: Option<&Value>, usual: &str) -> Failure {
    match message {
        None | Some(Value::Null) => Failure::new(Fault::Failed, usual),
        Some(Value::String(text)) => Failure::new(Fault::Failed, text),
        Some(other) => {
            Failure::new(Fault::Failed, other.to_string()).with(Map::from_iter([("msg".to_owned(), other.clone())]))
        }
    }
}
