//! `validate_argument_spec`: checks variables against a description, as roles have it in `meta/argument_specs.yml`.
//!
//! Differs from Ansible: a default is not set as a variable (Ansible does not do that either), and messages name each fault on a line of its own.

use serde_json::{Map, Value};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::events::Fault;
use crate::inventory::truth;
use crate::playbook::{Scope, Variable};
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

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
    returns: &[("argument_errors", "one message for each error")],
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
            let given = call.args.get("provided_arguments").and_then(Value::as_object).unwrap_or(&none);
            let mut values = Map::new();
            let mut faults = Vec::new();
            for name in spec.keys() {
                match value(&call, given, name) {
                    Ok(Some(value)) => {
                        values.insert(name.clone(), value);
                    }
                    Ok(None) => {}
                    Err(why) => faults.push(format!("{name}: {why}")),
                }
            }
            faults.extend(check(spec, &values, ""));
            if faults.is_empty() {
                let msg = Value::from("The arg spec validation passed");
                return Ok(Outcome { result: Map::from_iter([("msg".to_owned(), msg)]), ..Outcome::default() });
            }
            let result = Map::from_iter([("argument_errors".to_owned(), Value::from(faults.clone()))]);
            let msg = format!("Validation of arguments failed:\n{}", faults.join("\n"));
            Err(Failure::new(Fault::Failed, msg).with(result))
        })
    }
}

/// Returns the value of an argument: the one that was given, or that of the variable.
fn value(call: &Call<'_>, given: &Map<String, Value>, name: &str) -> Result<Option<Value>, String> {
    if let Some(value) = given.get(name) {
        return Ok(Some(value.clone()));
    }
    Ok(match Scope::get(call.scope, name) {
        None => None,
        Some(Variable::Data(value)) => Some(value),
        Some(Variable::Ready(ready)) => Some(ready.to_data()),
        Some(Variable::Source(node)) => {
            Some(call.templates.value(&node, call.scope).map_err(|problem| problem.to_string())?)
        }
    })
}

/// Returns what is wrong with the values of the arguments; `within` names the argument that contains them.
fn check(spec: &Map<String, Value>, values: &Map<String, Value>, within: &str) -> Vec<String> {
    let mut faults = Vec::new();
    let missing: Vec<&str> = spec
        .iter()
        .filter(|(name, about)| is(about, "required") && values.get(*name).is_none_or(Value::is_null))
        .map(|(name, _)| name.as_str())
        .collect();
    if !missing.is_empty() {
        let found = if within.is_empty() { String::new() } else { format!(" found in {within}") };
        faults.push(format!("missing required arguments: {}{found}", missing.join(", ")));
    }
    for (name, about) in spec {
        let Some(value) = values.get(name).filter(|value| !value.is_null()) else { continue };
        let place = if within.is_empty() { name.clone() } else { format!("{within} -> {name}") };
        faults.extend(one(about, value, &place));
    }
    faults
}

fn is(about: &Value, key: &str) -> bool {
    match about.get(key) {
        Some(Value::Bool(flag)) => *flag,
        Some(Value::String(text)) => truth(text).unwrap_or(false),
        _ => false,
    }
}

/// Checks one value against the description of its argument.
fn one(about: &Value, value: &Value, place: &str) -> Vec<String> {
    let wanted = about.get("type").and_then(Value::as_str).unwrap_or("str");
    let Some(value) = converted(wanted, value) else {
        return vec![format!(
            "argument '{place}' is of type {} and we were unable to convert to {wanted}",
            kind(value)
        )];
    };
    let mut faults = Vec::new();
    if let Some(choices) = about.get("choices").and_then(Value::as_array) {
        let plain = |value: &Value| value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
        let allowed: Vec<String> = choices.iter().map(plain).collect();
        let given =
            if let Value::Array(items) = &value { items.iter().map(plain).collect() } else { vec![plain(&value)] };
        for wrong in given.iter().filter(|given| !allowed.contains(given)) {
            faults.push(format!("value of {place} must be one of: {}, got: {wrong}", allowed.join(", ")));
        }
    }
    let options = about.get("options").and_then(Value::as_object);
    match &value {
        Value::Array(items) => {
            let elements = about.get("elements").and_then(Value::as_str).unwrap_or("raw");
            for item in items {
                if converted(elements, item).is_none() {
                    let what = format!(
                        "Elements value for option '{place}' is of type {} and we were unable to convert to {elements}",
                        kind(item)
                    );
                    faults.push(what);
                } else if let (Some(options), Some(item)) = (options, item.as_object()) {
                    faults.extend(nested(options, item, place));
                }
            }
        }
        Value::Object(map) => faults.extend(options.map(|options| nested(options, map, place)).unwrap_or_default()),
        _ => {}
    }
    faults
}

/// Checks a mapping, which may have no other keys than those described.
fn nested(options: &Map<String, Value>, map: &Map<String, Value>, place: &str) -> Vec<String> {
    let aliases = options.values().filter_map(|about| about.get("aliases")?.as_array()).flatten();
    let known: Vec<&str> = options.keys().map(String::as_str).chain(aliases.filter_map(Value::as_str)).collect();
    let unknown: Vec<&str> = map.keys().map(String::as_str).filter(|key| !known.contains(key)).collect();
    let mut faults = check(options, map, place);
    if !unknown.is_empty() {
        faults.push(format!(
            "{place}: unsupported parameters: {}; supported are {}",
            unknown.join(", "),
            known.join(", ")
        ));
    }
    faults
}

fn kind(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "bool",
        Value::Number(number) if number.is_f64() => "float",
        Value::Number(_) => "int",
        Value::String(_) => "str",
        Value::Array(_) => "list",
        Value::Object(_) => "dict",
    }
}

/// Returns the value as that type, if Ansible would convert it.
fn converted(wanted: &str, value: &Value) -> Option<Value> {
    let text = value.as_str();
    match wanted {
        "str" | "path" => match value {
            Value::Array(_) | Value::Object(_) => None,
            _ => Some(text.map_or_else(|| Value::from(value.to_string()), Value::from)),
        },
        "int" => value.as_i64().or_else(|| text?.trim().parse().ok()).map(Value::from),
        "float" => value.as_f64().or_else(|| text?.trim().parse().ok()).map(Value::from),
        "bool" => match value {
            Value::Bool(flag) => Some(Value::from(*flag)),
            Value::Number(number) => {
                number.as_i64().filter(|number| (0..=1).contains(number)).map(|number| Value::from(number == 1))
            }
            _ => truth(text?).map(Value::from),
        },
        "list" => match value {
            Value::Array(_) => Some(value.clone()),
            Value::Object(_) => None,
            _ => Some(text.map_or_else(
                || vec![value.clone()].into(),
                |text| text.split(',').map(|item| Value::from(item.trim())).collect(),
            )),
        },
        "dict" => match value {
            Value::Object(_) => Some(value.clone()),
            _ => serde_json::from_str::<Value>(text?).ok().filter(Value::is_object).or_else(|| {
                let pairs = text?.split([',', ' ']).filter(|pair| !pair.is_empty()).map(|pair| pair.split_once('='));
                let pairs: Option<Vec<(&str, &str)>> = pairs.collect();
                pairs.map(|pairs| pairs.into_iter().map(|(key, value)| (key.to_owned(), Value::from(value))).collect())
            }),
        },
        // `raw`, `json`, `jsonarg`, `bytes`, `bits`: anything that is a value.
        _ => Some(value.clone()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn faults(spec: &Value, values: &Value) -> Vec<String> {
        check(spec.as_object().unwrap(), values.as_object().unwrap(), "")
    }

    #[test]
    fn values_are_converted_as_far_as_ansible_does() {
        let spec = json!({"port": {"type": "int", "required": true}, "on": {"type": "bool"}, "hosts": {"type": "list", "elements": "str"}});
        assert_eq!(faults(&spec, &json!({"port": "80", "on": "yes", "hosts": "a,b"})), Vec::<String>::new());
        assert_eq!(faults(&spec, &json!({"on": "maybe"})).len(), 2);
        assert!(faults(&spec, &json!({"port": "x"}))[0].contains("argument 'port' is of type str"));
    }

    #[test]
    fn choices_and_nested_options_are_checked() {
        let spec = json!({
            "state": {"choices": ["on", "off"]},
            "disks": {"type": "list", "elements": "dict", "options": {"name": {"required": true}, "size": {"type": "int"}}},
        });
        assert_eq!(faults(&spec, &json!({"state": "on", "disks": [{"name": "a", "size": "1"}]})), Vec::<String>::new());
        let found = faults(&spec, &json!({"state": "up", "disks": [{"size": 1, "kind": "x"}]}));
        assert_eq!(found.len(), 3, "{found:?}");
        assert!(found[0].contains("must be one of: on, off, got: up"));
    }
}
