//! `wait_for_connection`: waits until a host can be reached, accepts the login, and runs a command.

use std::time::{Duration, Instant};

use serde_json::{Map, Value};

use crate::commands::wait_for::doze;
use crate::contract::row::{Argument, CheckMode, Retry, Row, RunsOn, Shape};
use crate::events::{Cause, Fault};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `wait_for_connection`. It works on the control machine, since the engine would give up if it could not connect.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("timeout", Shape::Int, "the maximum wait in seconds").default("600"),
        Argument::new("delay", Shape::Int, "seconds before the first attempt").default("0"),
        Argument::new("sleep", Shape::Int, "seconds between attempts").default("1"),
        Argument::new("connect_timeout", Shape::Int, "seconds per attempt").default("5"),
    ],
    returns: &[("elapsed", "the duration in seconds")],
    check: CheckMode::Skipped("check mode does not wait for connections"),
    place: RunsOn::Control,
    begins_anew: Retry::Always,
    module: Some(&WaitForConnection),
    ..Row::new("wait_for_connection", "waits until the host can be reached and used")
};

/// How often a wait checks whether the run was asked to stop.
const GLANCE: Duration = Duration::from_millis(200);

struct WaitForConnection;

impl Module for WaitForConnection {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let began = Instant::now();
            let seconds = |name: &str| {
                let given = call.args.get(name).and_then(Value::as_i64).unwrap_or_default();
                Duration::from_secs(u64::try_from(given).unwrap_or_default())
            };
            let elapsed = || Map::from_iter([("elapsed".to_owned(), Value::from(began.elapsed().as_secs()))]);
            doze(&call, seconds("delay")).await?;
            // The delay does not count, as in Ansible.
            let until = Instant::now() + seconds("timeout");
            let mut why = Cause::new("no attempt was made");
            while Instant::now() < until {
                // Logging in takes longer than a connection.
                let patience = seconds("connect_timeout").max(GLANCE) + Duration::from_secs(5);
                match tokio::time::timeout(patience, attempt(&call)).await {
                    Ok(Ok(())) => return Ok(Outcome { result: elapsed(), ..Outcome::default() }),
                    Ok(Err(failure)) => why = *failure.cause,
                    Err(_) => why = Cause::new(format!("no answer within {} s", patience.as_secs())),
                }
                doze(&call, seconds("sleep").max(GLANCE)).await?;
            }
            let cause = why.quoted_on(call.host, "timed out waiting for the connection: ");
            Err(Failure::of(Fault::Failed, cause).with(elapsed()))
        })
    }
}

async fn attempt(call: &Call<'_>) -> Result<(), Failure> {
    call.fleet.allow_login(call.host);
    let ran = call.fleet.probe(call.host).await?.once().run(&["true"]).await?;
    if ran.success() { Ok(()) } else { Err(Failure::new(Fault::Failed, ran.words())) }
}

#[cfg(test)]
mod tests {
    use super::ROW;
    use crate::tests::Bench;

    #[tokio::test]
    async fn a_host_that_answers_is_not_waited_for() {
        let mut bench = Bench::new();
        assert_eq!(bench.ok(&ROW, "{}").await.result["elapsed"], serde_json::json!(0));
        bench.stopping = true;
        bench.fails(&ROW, "{delay: 100}").await;
    }
}
