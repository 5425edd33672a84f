//! `ping`: checks that a host is reachable, accepts the login, and runs a command.

use serde_json::Value;

use crate::commands::foreign::check_python;
use crate::contract::row::{Argument, CheckMode, Row, Shape};
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `ping`.
pub const ROW: Row = Row {
    arguments: &[Argument::new("data", Shape::Text, "the text to return; `crash` fails the task").default("pong")],
    returns: &[("ping", "the value of `data`")],
    check: CheckMode::Runs,
    module: Some(&Ping),
    ..Row::new("ping", "connects, logs in, becomes the requested user, and returns pong")
};

struct Ping;

impl Module for Ping {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            // Only running a command shows that `become` works.
            let ran = call.probe.run(&["true"]).await?;
            if !ran.success() {
                return Err(Failure::on(Fault::Failed, call.host, ran.words()));
            }
            if call.text("data") == Some("crash") {
                let failure = Failure::new(Fault::Failed, "ping fails as `data: crash` asks it to");
                return Err(failure.registered_as("Task failed: Module failed: boom"));
            }
            let mut result = check_python(&call).await?;
            result.insert("ping".to_owned(), Value::from(call.text("data").unwrap_or_default()));
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}
