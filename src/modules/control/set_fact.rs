//! `set_fact`: sets variables of the host for the rest of the run.

use serde_json::{Map, Value};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `set_fact`.
pub const ROW: Row = Row {
    arguments: &[Argument::new("cacheable", Shape::Bool, "also add the variables to the host's facts").default("no")],
    open: true,
    returns: &[("ansible_facts", "the variables")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&SetFact),
    ..Row::new("set_fact", "sets variables of the host for the rest of the run")
};

struct SetFact;

impl Module for SetFact {
    fn run<'a>(&'a self, mut call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            call.args.remove("cacheable");
            if call.args.is_empty() {
                return Err(Failure::new(Fault::Failed, "set_fact: no variable was given"));
            }
            if let Some(name) = call.args.keys().find(|name| !is_name(name)) {
                let msg =
                    format!("set_fact: `{name}` is not a variable name (letters, digits and `_`, no digit first)");
                return Err(Failure::new(Fault::Failed, msg));
            }
            let mut result = Map::new();
            result.insert("ansible_facts".to_owned(), Value::Object(call.args));
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

pub(crate) fn is_name(text: &str) -> bool {
    let mut chars = text.chars();
    chars.next().is_some_and(|c| c.is_ascii_alphabetic() || c == '_')
        && chars.all(|c| c.is_ascii_alphanumeric() || c == '_')
}
