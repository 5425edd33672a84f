//! `assert`: fails unless all conditions hold.

use serde_json::{Map, Value};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::events::{Fault, VERBOSE_ALWAYS};
use crate::inventory::{Node, NodeValue};
use crate::playbook::Expression;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `assert`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("that", Shape::Any, "a condition or a list of conditions, all of which must hold").required(),
        Argument::new("fail_msg", Shape::Any, "the message if a condition does not hold").aliases(&["msg"]),
        Argument::new("success_msg", Shape::Any, "the message if all conditions hold"),
        Argument::new("quiet", Shape::Bool, "if all conditions hold, show the message only with `-v`").default("no"),
    ],
    returns: &[("assertion", "the condition that does not hold"), ("evaluated_to", "its value")],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&Assert),
    ..Row::new("assert", "fails unless all conditions hold")
};

struct Assert;

impl Module for Assert {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            for condition in conditions(call.written.get("that")) {
                let holds = call.templates.holds(std::slice::from_ref(&condition), call.scope);
                let holds = holds.map_err(|problem| Failure::new(Fault::Failed, problem.to_string()))?;
                if !holds {
                    return Err(refused(&call, &condition));
                }
            }
            let mut result = Map::new();
            let said = call.args.get("success_msg").cloned();
            result.insert("msg".to_owned(), said.unwrap_or_else(|| Value::from("All assertions passed")));
            if call.flag("quiet") {
                result.insert(VERBOSE_ALWAYS.to_owned(), Value::from(false));
            }
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

fn refused(call: &Call<'_>, condition: &Expression) -> Failure {
    let said = call.args.get("fail_msg");
    let words = match said {
        Some(Value::String(text)) => text.clone(),
        Some(other) => other.to_string(),
        None => "Assertion failed".to_owned(),
    };
    let mut result = Map::new();
    result.insert("evaluated_to".to_owned(), Value::from(false));
    result.insert("assertion".to_owned(), Value::from(condition.text.as_str()));
    Failure::new(Fault::Failed, words).with(result)
}

/// Returns the conditions as written: an expression is evaluated, but never the text that a template in it produced.
fn conditions(that: Option<&Node>) -> Vec<Expression> {
    let Some(that) = that else { return Vec::new() };
    let nodes = that.as_sequence().unwrap_or(std::slice::from_ref(that));
    nodes
        .iter()
        .map(|node| {
            let text = match &node.value {
                NodeValue::String(text, _) => text.clone(),
                NodeValue::Bool(b) => b.to_string(),
                _ => node.to_json().to_string(),
            };
            Expression { place: node.place.clone(), text }
        })
        .collect()
}
