//! `debug`: shows a text or the value of an expression.

use serde_json::{Map, Value, json};

use crate::contract::arguments::is_template;
use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::control::conditions::{Evaluator, as_registered, is_about_undefined, text_node, untrusted};
use crate::events::Fault;
use crate::inventory::{Node, NodeValue, Problem};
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
                result.insert("msg".to_owned(), Value::from(why));
                return Ok(Outcome { skipped: Some(why.to_owned()), result, ..Outcome::default() });
            }
            let var = call.args.get("var").filter(|var| !var.is_null() && *var != "");
            if let (Some(var), Some(written)) = (var, call.written.get("var")) {
                let shown = shown(&call, var, written);
                result = shown.map_err(|problem| Failure::new(Fault::Failed, problem.to_string()).unjudged())?;
            } else {
                let msg = call.args.get("msg").cloned().unwrap_or_else(|| Value::from("Hello world!"));
                result.extend((!msg.is_null()).then(|| ("msg".to_owned(), msg)));
            }
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// Returns the expression in `var` with its value. An undefined name is shown as such and is not a failure, as in Ansible.
fn shown(call: &Call<'_>, var: &Value, written: &Node) -> Result<Map<String, Value>, Problem> {
    let place = &written.place;
    let (Some(expression), Some(template)) = (var.as_str(), written.as_str()) else {
        let message =
            "`var` is not a string and conversion is not allowed: write the expression without braces, or use `msg`";
        return Err(Problem::new(place, message));
    };
    if written.tag.is_some() || (is_template(template) && !Evaluator::of(call).is_written(expression, template)) {
        return Err(untrusted(place));
    }
    // A list leaves `omit` out, and keeps null.
    let list = Node::new(place, NodeValue::Sequence(vec![text_node(place, &format!("{{{{ {expression} }}}}"))]));
    let (value, warning) = match call.templates.value(&list, call.scope) {
        Ok(mut list) => match list.get_mut(0) {
            Some(value) => (value.take(), None),
            None => (Value::from("<<Omit>>"), Some(format!("`{expression}` could not be omitted"))),
        },
        Err(problem) if is_about_undefined(&problem.message) => {
            let why = as_registered(&problem.message);
            (Value::from(format!("<< error 1 - {why} >>")), Some(why))
        }
        Err(problem) => return Err(problem),
    };
    let mut result = Map::from_iter(warning.map(|text| ("warnings".to_owned(), json!([text]))));
    result.insert(expression.to_owned(), value);
    Ok(result)
}
