//! `assert`: fails unless all conditions hold.

use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::control::conditions::{Evaluator, expression, text_node, untrusted};
use crate::control::fail::failure;
use crate::events::{Fault, Kind, VERBOSE_ALWAYS};
use crate::inventory::{Node, NodeValue, Problem};
use crate::playbook::is_all_template;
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

/// What playbooks find under `deprecations` if a condition is written as a template.
const IN_BRACES: &str = "A condition should not be surrounded by templating delimiters.";

struct Assert;

impl Module for Assert {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let evaluator = Evaluator::of(&call);
            let conditions = call.written.get("that").map(|that| conditions(&evaluator, that)).unwrap_or_default();
            for condition in &conditions {
                if !holds(&call, &evaluator, condition)? {
                    return Err(refused(&call, condition));
                }
            }
            let mut result = Map::new();
            if conditions.iter().filter_map(Node::as_str).any(is_all_template) {
                result.insert("deprecations".to_owned(), json!([{"msg": IN_BRACES, "version": "2.23"}]));
            }
            let said = call.args.get("success_msg").filter(|said| !said.is_null()).cloned();
            result.insert("msg".to_owned(), said.unwrap_or_else(|| Value::from("All assertions passed")));
            if call.flag("quiet") {
                result.insert(VERBOSE_ALWAYS.to_owned(), Value::from(false));
            }
            Ok(Outcome { result, ..Outcome::default() })
        })
    }
}

/// Returns the conditions in `that`: one, a list, or a template that gives a list. They are not rendered, since one may guard the next.
fn conditions(evaluator: &Evaluator<'_>, that: &Node) -> Vec<Node> {
    let followed = evaluator.followed(that);
    if let Some(items) = followed.as_sequence() {
        return items
            .iter()
            .map(|item| Node { tag: item.tag.clone().or(followed.tag.clone()), ..item.clone() })
            .collect();
    }
    let template = that.as_str().filter(|text| that.tag.is_none() && is_all_template(text));
    let value = template.and_then(|_| evaluator.templates.value(that, evaluator.scope).ok());
    let Some(Value::Array(items)) = value else { return vec![that.clone()] };
    let mut conditions = Vec::new();
    for item in items {
        let mut node = match item {
            Value::Bool(holds) => Node::new(&that.place, NodeValue::Bool(holds)),
            Value::String(text) => text_node(&that.place, &text),
            other => text_node(&that.place, &other.to_string()),
        };
        evaluator.mark_data(&mut node, template.unwrap_or_default());
        conditions.push(node);
    }
    conditions
}

fn holds(call: &Call<'_>, evaluator: &Evaluator<'_>, condition: &Node) -> Result<bool, Failure> {
    let wrong = |problem: Problem| Failure::new(Fault::Failed, problem.to_string()).unjudged();
    let place = &condition.place;
    let text = match &condition.value {
        NodeValue::Bool(holds) => return Ok(*holds),
        _ if condition.tag.is_some() => return Err(wrong(untrusted(place))),
        NodeValue::String(text, _) if !text.trim().is_empty() => text.clone(),
        NodeValue::String(..) | NodeValue::Null => {
            let empty = wrong(Problem::new(place, "the condition is empty"));
            return Err(empty.registered_as("Empty conditional expressions are not allowed."));
        }
        NodeValue::Mapping(_) => {
            return Err(wrong(Problem::new(place, "a condition must be text, not a mapping: put it in quotes")));
        }
        _ => condition.to_json().to_string(),
    };
    let judged = evaluator.judge(&[expression(place, &text)]).map_err(wrong)?;
    judged.warnings.into_iter().try_for_each(|text| (call.say)(Kind::Warning { text }))?;
    Ok(judged.unmet.is_none())
}

fn refused(call: &Call<'_>, condition: &Node) -> Failure {
    let mut refusal = failure(call.args.get("fail_msg"), "Assertion failed");
    refusal.result.insert("evaluated_to".to_owned(), Value::from(false));
    refusal.result.insert("assertion".to_owned(), condition.to_json());
    refusal
}
