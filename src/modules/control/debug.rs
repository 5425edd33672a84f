//! `debug`: shows a text or the value of an expression.

use serde_json::{Map, Value};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::events::Fault;
use crate::inventory::{Node, NodeValue, ScalarStyle};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `debug`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("msg", Shape::Any, "the text to show; `Hello world!` if neither `msg` nor `var` is given"),
        Argument::new("var", Shape::Any, "an expression whose value is shown"),
        Argument::new("verbosity", Shape::Int, "show only with at least this many `-v`").default("0"),
    ],
    one_of: &[(&["msg", "var"], false)],
    returns: &[("msg", "the text"), ("(the expression)", "its value")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&Debug),
    ..Row::new("debug", "shows a text or the value of an expression")
};

struct Debug;

impl Module for Debug {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let wanted = call.args.get("verbosity").and_then(Value::as_i64).unwrap_or(0);
            let mut result = Map::new();
            if i64::from(call.verbosity) < wanted {
                let why = "Verbosity threshold not met.";
                result.insert("skipped_reason".to_owned(), Value::from(why));
                return Ok(Outcome { skipped: Some(why.to_owned()), result, ..Outcome::default() });
            }
            match call.args.get("var") {
                Some(Value::String(expression)) => {
                    result.insert(expression.clone(), value_of(&call, expression)?);
                }
                // The template is already rendered: `var: "{{ x }}"` shows x itself.
                Some(value) => {
                    result.insert(value.to_string(), value.clone());
                }
                None => {
                    let msg = call.args.get("msg").cloned().unwrap_or_else(|| Value::from("Hello world!"));
                    result.insert("msg".to_owned(), msg);
                }
            }
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// Returns the expression's value; an undefined name is shown as such and is not a failure, as in Ansible.
fn value_of(call: &Call<'_>, expression: &str) -> Result<Value, Failure> {
    let place = call.written.get("var").map_or(&call.written.place, |node| &node.place);
    let written = call.written.get("var").and_then(Node::as_str);
    if written.is_none_or(crate::contract::arguments::is_template) {
        // The argument is already rendered; text from a host is data and is not evaluated again.
        return Ok(Value::from(expression));
    }
    let text = format!("{{{{ {expression} }}}}");
    let node = Node::new(place, NodeValue::String(text, ScalarStyle::Quoted));
    match call.templates.value(&node, call.scope) {
        Ok(value) => Ok(value),
        Err(problem) if problem.message.contains("undefined") => Ok(Value::from("VARIABLE IS NOT DEFINED!")),
        Err(problem) => Err(Failure::new(Fault::Failed, problem.to_string())),
    }
}
