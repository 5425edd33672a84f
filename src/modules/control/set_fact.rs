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

/// Words that a template never reads as a variable.
const RESERVED: [&str; 7] = ["true", "false", "none", "True", "False", "None", "not"];

struct SetFact;

impl Module for SetFact {
    fn run<'a>(&'a self, mut call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            call.args.remove("cacheable");
            if call.args.is_empty() {
                return Err(Failure::new(Fault::Failed, "set_fact: no variable was given").unjudged());
            }
            check_names("set_fact", call.args.keys())?;
            let mut result = Map::new();
            result.insert("ansible_facts".to_owned(), Value::Object(call.args));
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// Fails unless all names are valid variable names. `module` is the module or keyword that has them.
#[doc(hidden)]
pub fn check_names<'n>(module: &str, names: impl IntoIterator<Item = &'n String>) -> Result<(), Failure> {
    let Some(name) = names.into_iter().find(|name| !is_name(name) || RESERVED.contains(&name.as_str())) else {
        return Ok(());
    };
    let what = format!("{module}: `{name}` is not a variable name (letters, digits and `_`, no digit first)");
    let of_type = if name.parse::<i64>().is_ok() { " of type 'int'" } else { "" };
    Err(Failure::new(Fault::Failed, what).registered_as(format!("Invalid variable name '{name}'{of_type}.")).unjudged())
}

fn is_name(text: &str) -> bool {
    let mut chars = text.chars();
    chars.next().is_some_and(|c| c.is_ascii_alphabetic() || c == '_')
        && chars.all(|c| c.is_ascii_alphanumeric() || c == '_')
}
