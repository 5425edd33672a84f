//! `set_stats`: returns values that belong to the run as a whole, for programs that read its results.

use serde_json::{Map, Value, json};

use crate::contract::arguments::boolean;
use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::control::set_fact::check_names;
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `set_stats`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("data", Shape::Any, "a mapping of names to values"),
        Argument::new("per_host", Shape::Any, "the values are those of the host, not of the run").default("no"),
        Argument::new("aggregate", Shape::Any, "add to values of the same name instead of replacing them")
            .default("yes"),
    ],
    returns: &[("ansible_stats", "a mapping with `data`, `per_host` and `aggregate`")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&SetStats),
    ..Row::new("set_stats", "records values for the whole run, in its results and its journal")
};

struct SetStats;

impl Module for SetStats {
    fn run<'a>(&'a self, mut call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let Value::Object(data) = call.args.remove("data").unwrap_or_else(|| json!({})) else {
                let failure = Failure::new(Fault::Failed, "set_stats: `data` must be a mapping");
                return Err(failure.registered_as("The 'data' option needs to be a dictionary/hash"));
            };
            check_names("set_stats", data.keys())?;
            // As in Ansible, any other word means no.
            let is_on = |name: &str| call.args.get(name).and_then(boolean).unwrap_or(false);
            let stats = json!({"aggregate": is_on("aggregate"), "data": data, "per_host": is_on("per_host")});
            let result = Map::from_iter([("ansible_stats".to_owned(), stats)]);
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}
