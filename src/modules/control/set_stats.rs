//! `set_stats`: returns values that belong to the run as a whole, for programs that read its results.

use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::control::set_fact::is_name;
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `set_stats`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("data", Shape::Mapping, "the values, by their names").required(),
        Argument::new("per_host", Shape::Bool, "the values are those of the host, not of the run").default("no"),
        Argument::new("aggregate", Shape::Bool, "add to values of the same name instead of replacing them")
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
            let data = call.args.remove("data").unwrap_or_default();
            if let Some(name) = data.as_object().into_iter().flat_map(Map::keys).find(|name| !is_name(name)) {
                let what = "is not a variable name (letters, digits and `_`, no digit first)";
                return Err(Failure::new(Fault::Failed, format!("set_stats: `{name}` {what}")));
            }
            let stats: Value =
                json!({"aggregate": call.flag("aggregate"), "data": data, "per_host": call.flag("per_host")});
            let result = Map::from_iter([("ansible_stats".to_owned(), stats)]);
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}
