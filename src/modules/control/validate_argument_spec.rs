//! `validate_argument_spec`: checks variables against a description, as roles have it in `meta/argument_specs.yml`.

mod conversions;
mod specs;

use serde_json::{Map, Value};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::events::Fault;
use crate::inventory::{Entry, Node, NodeValue};
use crate::playbook::{Scope, Variable};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

use specs::Validation;

/// The table row of `validate_argument_spec`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new(
            "argument_spec",
            Shape::Mapping,
            "the description: for each argument its `type`, `required`, `choices` and so on",
        )
        .required(),
        Argument::new(
            "provided_arguments",
            Shape::Mapping,
            "values that are checked in place of the variables of that name",
        ),
        Argument::new("validate_args_context", Shape::Mapping, "where the description comes from, for messages"),
    ],
    returns: &[
        ("argument_errors", "one message for each error"),
        ("argument_spec_data", "the description, if there are errors"),
        ("validate_args_context", "the argument of that name"),
    ],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&Validate),
    ..Row::new("validate_argument_spec", "checks variables against a description of a role's arguments")
};

struct Validate;

impl Module for Validate {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let none = Map::new();
            let spec = call.args.get("argument_spec").and_then(Value::as_object).unwrap_or(&none);
            let mut values =
                call.args.get("provided_arguments").and_then(Value::as_object).cloned().unwrap_or_default();
            for name in spec.keys() {
                if !values.contains_key(name) {
                    values.extend(variable(&call, name)?.map(|value| (name.clone(), value)));
                }
            }
            let Validation { errors, secrets, .. } = Validation::of(spec, values);
            secrets.iter().for_each(|secret| call.templates.vault().hide_text(secret));
            let context = call.args.get("validate_args_context").cloned().unwrap_or_else(|| Map::new().into());
            let mut result = Map::from_iter([("validate_args_context".to_owned(), context)]);
            if errors.is_empty() {
                result.insert("msg".to_owned(), Value::from("The arg spec validation passed"));
                return Ok(Outcome { result, ..Outcome::default() });
            }
            let msg = format!("Validation of arguments failed:\n{}", errors.join("\n"));
            result.insert("argument_spec_data".to_owned(), Value::Object(spec.clone()));
            result.insert("argument_errors".to_owned(), Value::from(errors));
            Err(Failure::new(Fault::Failed, msg).with(result))
        })
    }
}

/// Returns the value of a variable; `None` if it is not defined, or is `omit`.
fn variable(call: &Call<'_>, name: &str) -> Result<Option<Value>, Failure> {
    let node = match Scope::get(call.scope, name) {
        None => return Ok(None),
        Some(Variable::Data(value)) => return Ok(Some(value)),
        Some(Variable::Ready(ready)) => return Ok(Some(ready.to_data())),
        Some(Variable::Source(node)) => node,
    };
    // Only a mapping tells `omit` from null: it loses the entry.
    let place = node.place.clone();
    let entry = Entry { key: name.to_owned(), key_place: place.clone(), value: node };
    let value = call.templates.value(&Node::new(&place, NodeValue::Mapping(vec![entry])), call.scope);
    let value = value.map_err(|problem| Failure::new(Fault::Failed, format!("{name}: {problem}")))?;
    Ok(value.get(name).cloned())
}
