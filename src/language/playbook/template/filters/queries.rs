//! `json_query` of `community.general`: JMESPath.

use minijinja::value::Value;
use minijinja::{Environment, Error};

use super::super::data::{from_json, to_json};
use super::wrong;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("json_query", json_query);
    env.add_filter("community.general.json_query", json_query);
}

/// `json_query(expression)`: what a JMESPath expression finds in a value.
fn json_query(value: &Value, expression: &str) -> Result<Value, Error> {
    let fault = |error: jmespath::JmespathError| {
        let reason = error.to_string();
        wrong(format!("json_query: `{expression}`: {}", reason.lines().next().unwrap_or_default()))
    };
    let data = to_json(value)?;
    let found = jmespath::compile(expression).and_then(|query| query.search(&data)).map_err(fault)?;
    let json = serde_json::to_value(&*found).map_err(|error| wrong(format!("json_query: {error}")))?;
    Ok(from_json(&json))
}
