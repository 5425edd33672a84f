//! The types that a description of arguments can name, and which values count as these types.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Map, Value};

use crate::inventory::{Source, from_yaml, truth};
use crate::playbook::key_values;

/// A number with a unit of size, such as `10 MB`.
static SIZE: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"(?i)^\s*[0-9]*\.?[0-9]+\s*([bkmgtpezy][a-z]*)?\s*$").ok());

/// Returns the value as that type, or why it cannot be converted. Playbooks compare the reasons, so they are Ansible's.
pub(super) fn converted(wanted: &str, value: &Value) -> Result<Value, String> {
    let cannot = |what: &str| format!("<class '{}'> cannot be converted to {what}", type_name(value));
    let is_size = || SIZE.as_ref().is_some_and(|size| size.is_match(&text(value)));
    match (wanted, value) {
        ("str" | "path", Value::Null) => Ok(Value::from("")),
        ("str" | "path", _) => Ok(Value::from(text(value))),
        ("int", Value::Bool(_)) => Ok(value.clone()),
        ("int", _) => whole(value).ok_or_else(|| format!("\"{}\" cannot be converted to an int", quoted(value))),
        ("float", _) => number(value).map(Value::from).ok_or_else(|| cannot("a float")),
        ("bool", Value::Bool(_)) => Ok(value.clone()),
        ("bool", Value::String(_) | Value::Number(_)) => truth(text(value).trim().trim_end_matches(".0"))
            .map(Value::from)
            .ok_or_else(|| format!("The value '{}' is not a valid boolean.", text(value))),
        ("bool", _) => Err(cannot("a bool")),
        ("list", Value::Array(_)) | ("dict", Value::Object(_)) => Ok(value.clone()),
        ("list", Value::Null | Value::Object(_)) => Err(cannot("a list")),
        ("list", _) => Ok(text(value).split(',').map(Value::from).collect()),
        ("dict", Value::String(text)) => mapping(text).map(Value::Object).map_err(str::to_owned),
        ("dict", _) => Err(cannot("a dict")),
        ("json" | "jsonarg", Value::Null | Value::Bool(_) | Value::Number(_)) => Err(cannot("a json string")),
        ("bytes", _) if !is_size() => Err(cannot("a Byte value")),
        ("bits", _) if !is_size() => Err(cannot("a Bit value")),
        _ => Ok(value.clone()),
    }
}

/// Returns the name that Python has for the type of a value.
pub(super) fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "NoneType",
        Value::Bool(_) => "bool",
        Value::Number(number) if number.is_f64() => "float",
        Value::Number(_) => "int",
        Value::String(_) => "str",
        Value::Array(_) => "list",
        Value::Object(_) => "dict",
    }
}

/// Returns a value as Python prints it.
pub(super) fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| quoted(value), str::to_owned)
}

/// Returns a value as Python writes it within a list.
fn quoted(value: &Value) -> String {
    match value {
        Value::Null => "None".to_owned(),
        Value::Bool(flag) => if *flag { "True" } else { "False" }.to_owned(),
        Value::Number(number) => number.to_string(),
        Value::String(text) => format!("'{text}'"),
        Value::Array(items) => format!("[{}]", items.iter().map(quoted).collect::<Vec<_>>().join(", ")),
        Value::Object(entries) => {
            let entries: Vec<String> =
                entries.iter().map(|(key, value)| format!("'{key}': {}", quoted(value))).collect();
            format!("{{{}}}", entries.join(", "))
        }
    }
}

/// Returns the number that a value is, or spells.
pub(super) fn number(value: &Value) -> Option<f64> {
    let of_bool = || value.as_bool().map(f64::from);
    value.as_f64().or_else(of_bool).or_else(|| value.as_str()?.trim().replace('_', "").parse().ok())
}

fn whole(value: &Value) -> Option<Value> {
    if value.is_i64() || value.is_u64() {
        return Some(value.clone());
    }
    let number = number(value).filter(|number| number.fract() == 0.0)?;
    serde_json::from_str(&format!("{number:.0}")).ok()
}

/// Reads a mapping that is written in braces, or as `key=value` words.
fn mapping(text: &str) -> Result<Map<String, Value>, &'static str> {
    if text.starts_with('{') {
        let read = from_yaml(&Source::new("", text)).ok().and_then(|node| node.to_json().as_object().cloned());
        return read.ok_or("unable to evaluate string as dictionary");
    }
    if !text.contains('=') {
        return Err("dictionary requested, could not parse JSON or key=value");
    }
    match key_values(&text.replace(',', " ")) {
        Ok((pairs, rest)) if rest.is_empty() => Ok(pairs.into_iter().map(|(key, value)| (key, value.into())).collect()),
        _ => Err("unable to evaluate string in the \"key=value\" format as dictionary"),
    }
}
