//! `fail`: fails with the operator's message.

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `fail`.
pub const ROW: Row = Row {
    arguments: &[Argument::new("msg", Shape::Text, "the message")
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
        Box::pin(async move { Err(Failure::new(Fault::Failed, call.text("msg").unwrap_or_default())) })
    }
}
