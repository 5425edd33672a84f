//! Conversion between JSON values and the engine's own.

use std::collections::BTreeMap;

use minijinja::value::{Value, ValueKind};
use minijinja::{Error, ErrorKind};
use serde_json::{Map, Number, Value as Json};

use super::filters::dates::{self, is_time};
use super::lazy::{self, Slot, key_text};
use super::marker::{is_marker, note};
use super::omit::is_omit;
use super::owned::Owned;
use super::rendering::Owner;
use crate::inventory::{Entry, Node, NodeValue, Place, ScalarStyle, scalar};

/// Converts a JSON value to the engine's form; text in it stays text.
pub(super) fn from_json(json: &Json) -> Value {
    match json {
        Json::Null => Value::from(()),
        Json::Bool(b) => Value::from(*b),
        Json::Number(n) => from_number(n),
        Json::String(s) => Value::from(s.as_str()),
        Json::Array(items) => items.iter().map(from_json).collect(),
        Json::Object(entries) => map(entries.iter().map(|(k, v)| (Value::from(k.as_str()), from_json(v)))),
    }
}

/// Converts what a task has kept, like [`from_json`]. Keys that were numbers or bools are texts there, and are found in both forms.
pub(super) fn from_kept(json: &Json) -> Value {
    match json {
        Json::Array(items) => items.iter().map(from_kept).collect(),
        Json::Object(entries) => {
            lazy::mapping(entries.iter().map(|(k, v)| (Value::from(k.as_str()), Slot::Filled(from_kept(v)))).collect())
        }
        scalar => from_json(scalar),
    }
}

/// Converts YAML that is data: nothing in it is a template.
pub(super) fn from_node(node: &Node) -> Value {
    match &node.value {
        NodeValue::Sequence(items) => items.iter().map(from_node).collect(),
        NodeValue::Mapping(entries) => {
            lazy::mapping(entries.iter().map(|entry| (key_of(entry), Slot::Filled(from_node(&entry.value)))).collect())
        }
        _ => from_plain(node),
    }
}

/// Converts a scalar without templates. Without quotes, it may be a date or a large number.
pub(super) fn from_plain(node: &Node) -> Value {
    match &node.value {
        NodeValue::String(text, ScalarStyle::Plain) if text.starts_with(|c: char| c.is_ascii_digit() || c == '-') => {
            let number = scalar::from_large_int(text).filter(|number| i64::try_from(*number).is_err());
            let date = || scalar::from_timestamp(text).and_then(dates::from_timestamp);
            number.map(Value::from).or_else(date).unwrap_or_else(|| Value::from(text.as_str()))
        }
        NodeValue::String(text, _) => Value::from(text.as_str()),
        NodeValue::Float(number, _) => Value::from(*number),
        _ => from_json(&node.to_json()),
    }
}

/// Returns the key of an entry in its own type: `80:` is a number, and `"80":` is a text.
pub(super) fn key_of(entry: &Entry) -> Value {
    let Place { source, start, end } = &entry.key_place;
    match (source.text.get(*start..*end) == Some(&entry.key)).then(|| scalar::resolve(&entry.key)) {
        Some(NodeValue::Int(number, _)) => Value::from(number),
        Some(NodeValue::Float(number, _)) => Value::from(number),
        Some(NodeValue::Bool(truth)) => Value::from(truth),
        _ => Value::from(entry.key.as_str()),
    }
}

fn from_number(n: &Number) -> Value {
    match (n.as_i64(), n.as_u64()) {
        (Some(i), _) => Value::from(i),
        (None, Some(u)) => Value::from(u),
        (None, None) => n.as_f64().map_or_else(|| Value::from(n.to_string()), Value::from),
    }
}

/// Creates a mapping that keeps the order of its entries.
pub(super) fn map(entries: impl IntoIterator<Item = (Value, Value)>) -> Value {
    Value::from_pairs(entries)
}

/// Converts the result of a template to JSON; `omit` in a mapping or a list is left out.
///
/// # Errors
/// An undefined value anywhere in the result, or something that is not data, such as a macro.
pub(super) fn to_json(value: &Value) -> Result<Json, Error> {
    to_json_with(value, Times::Printed)
}

/// How dates with a time are written in JSON, which has no type for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Times {
    /// As a template prints them: `2024-01-31 10:00:00`.
    Printed,
    /// As Ansible sends them to modules: `2024-01-31T10:00:00`.
    Iso,
}

/// Converts the result of a template like [`to_json`].
pub(super) fn to_json_with(value: &Value, times: Times) -> Result<Json, Error> {
    match value.kind() {
        ValueKind::Undefined => Err(Error::from(ErrorKind::UndefinedError)),
        _ if is_marker(&note(value.clone())) => Err(Error::from(ErrorKind::UndefinedError)),
        ValueKind::None => Ok(Json::Null),
        ValueKind::Bool => Ok(Json::Bool(value.is_true())),
        ValueKind::Number => number(value),
        ValueKind::String => Ok(Json::String(value.as_str().unwrap_or_default().to_owned())),
        ValueKind::Bytes => {
            Ok(Json::String(String::from_utf8_lossy(value.as_bytes().unwrap_or_default()).into_owned()))
        }
        ValueKind::Seq | ValueKind::Iterable => {
            let items = value.try_iter()?.filter(|item| !is_omit(item));
            Ok(Json::Array(items.map(|item| to_json_with(&item, times)).collect::<Result<_, _>>()?))
        }
        ValueKind::Map => {
            let mut object = Map::new();
            for (key, item) in entries(value)? {
                object.insert(key_text(&key), to_json_with(&item, times)?);
            }
            Ok(Json::Object(object))
        }
        ValueKind::Invalid => Err(Error::new(ErrorKind::InvalidOperation, "a value could not be computed")),
        _ if is_omit(value) => Ok(Json::Null),
        _ if times == Times::Iso && dates::is_moment(value) => {
            Ok(Json::String(value.to_string().replacen(' ', "T", 1)))
        }
        _ if is_time(value) => Ok(Json::String(value.to_string())),
        _ => Err(Error::new(ErrorKind::InvalidOperation, "a function or a macro is not a value")),
    }
}

/// Returns the entries of a mapping, without those that are `omit`.
pub(super) fn entries(mapping: &Value) -> Result<Vec<(Value, Value)>, Error> {
    if let Some(entries) = Owned::entries_of(mapping) {
        return Ok(entries.into_iter().filter(|(_, item)| !is_omit(item)).collect());
    }
    let mut entries = Vec::new();
    for key in mapping.try_iter()? {
        let item = mapping.get_item(&key)?;
        entries.extend((!is_omit(&item)).then_some((key, item)));
    }
    Ok(entries)
}

fn number(value: &Value) -> Result<Json, Error> {
    if value.is_integer() {
        if let Some(i) = value.as_i64() {
            return Ok(Json::from(i));
        }
        // A larger number becomes text, which keeps all its digits.
        return Ok(u64::try_from(value.clone()).map_or_else(|_| Json::String(value.to_string()), Json::from));
    }
    let float = f64::try_from(value.clone())?;
    // JSON has no infinity, so it becomes the text that Python prints.
    Ok(Number::from_f64(float).map_or_else(|| Json::String(super::python::text::float(float)), Json::Number))
}

/// Sorts the keys of all mappings in a value, like Python's `sort_keys`.
pub(super) fn sorted(json: Json) -> Json {
    match json {
        Json::Array(items) => Json::Array(items.into_iter().map(sorted).collect()),
        Json::Object(entries) => {
            let ordered: BTreeMap<String, Json> = entries.into_iter().map(|(k, v)| (k, sorted(v))).collect();
            Json::Object(ordered.into_iter().collect())
        }
        other => other,
    }
}

/// The former name of [`EngineValue`].
#[deprecated(note = "renamed to `EngineValue`")]
pub type Ready = EngineValue;

/// A variable in the engine's own form, converted once and then reused.
#[derive(Clone, Debug)]
pub struct EngineValue(pub(super) Value);

impl EngineValue {
    /// Converts data to the engine's form.
    #[must_use]
    pub fn of(json: &Json) -> Self {
        Self(from_json(json))
    }

    /// Creates a mapping of ready values without copying them.
    #[must_use]
    pub fn of_entries(entries: impl IntoIterator<Item = (String, Self)>) -> Self {
        Self(map(entries.into_iter().map(|(name, ready)| (Value::from(name), ready.0))))
    }

    /// Returns `hostvars`, which a template fills from `Scope::host_scope` as it uses it.
    #[doc(hidden)]
    #[must_use]
    pub fn hostvars() -> Self {
        Self(Owned::by(Owner::Hosts))
    }

    /// Returns `ansible_delegated_vars`, which a template fills from `Scope::delegate_scope` as it uses it.
    #[doc(hidden)]
    #[must_use]
    pub fn delegated_vars() -> Self {
        Self(Owned::by(Owner::Delegates))
    }

    /// Converts the value back to data.
    #[must_use]
    pub fn to_data(&self) -> Json {
        to_json(&self.0).unwrap_or_default()
    }
}
