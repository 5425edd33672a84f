//! The one rule for markers in calls of filters, tests, methods and functions.
//!
//! A call gives the first marker among its arguments without being made, and the first one that it meets inside a list or a mapping. A call that
//! fails gives a marker too. The few names in this file deal with markers themselves, as in Ansible.

use minijinja::value::Value;
use minijinja::{Error, ErrorKind, State};

use super::arguments::Arguments;
use super::marker::{Cause, Marker, quietly, watching};
use super::python::items::charge;
use super::{rendering, signatures};
use crate::ansible::Kind;

/// Filters and tests that take a marker as their value or as an argument.
const TAKE_MARKERS: [&str; 7] = ["d", "default", "defined", "mandatory", "ternary", "type_debug", "undefined"];

/// Whether a filter or test gives the marker that it gets.
pub(super) fn passes_markers_on(name: &str) -> bool {
    !TAKE_MARKERS.contains(&name)
}

/// Applies a filter or a test to the first of the arguments. One that quorate lacks runs with ansible-core.
pub(super) fn apply(state: &mut State<'_, '_>, kind: Kind, name: &str, arguments: Arguments) -> Value {
    if !passes_markers_on(name) {
        let result = quietly(|| own(state, kind, name, &arguments.into_values()));
        return result.unwrap_or_else(|error| Marker::from(error).into_value());
    }
    call(state, arguments, |state, arguments| {
        let values = signatures::arranged(kind, name, arguments)?.into_values();
        match own(state, kind, name, &values) {
            Err(error) if is_unknown(&error) => {
                rendering::ask(|renderer| renderer.apply(kind, name, &Arguments::of(&values))).ok_or(error)
            }
            result => result,
        }
    })
}

fn own(state: &mut State<'_, '_>, kind: Kind, name: &str, values: &[Value]) -> Result<Value, Error> {
    match (kind, name, values) {
        // These may give a marker, so they can't be tests of the engine.
        (Kind::Test, "defined" | "undefined", [value]) => Ok(match Marker::of(value) {
            Some(marker) if !marker.is_undefined() => value.clone(),
            marker => Value::from((marker.is_some() || value.is_undefined()) == (name == "undefined")),
        }),
        (Kind::Test, ..) => state.perform_test(name, values).map(Value::from),
        _ => state.apply_filter(name, values),
    }
}

/// Whether the engine has a filter or a test. It can't be asked directly, so this is a call without arguments.
pub(super) fn exists(state: &mut State<'_, '_>, kind: Kind, name: &str) -> bool {
    !own(state, kind, name, &[]).is_err_and(|error| is_unknown(&error))
}

fn is_unknown(error: &Error) -> bool {
    matches!(error.kind(), ErrorKind::UnknownFilter | ErrorKind::UnknownTest) && error.detail().is_none()
}

/// Makes a call by the rule.
pub(super) fn call(
    state: &mut State<'_, '_>,
    mut arguments: Arguments,
    act: impl FnOnce(&mut State<'_, '_>, Arguments) -> Result<Value, Error>,
) -> Value {
    if let Some(marker) = arguments.values().find_map(Marker::of) {
        return marker.into_value();
    }
    // An `if` without `else` gives an empty text.
    arguments.plain.iter_mut().filter(|value| value.is_undefined()).for_each(|value| *value = Value::from(""));
    let result = watching(|| {
        let made = act(state, arguments)?;
        charge(state, &made, 1).map(|()| made)
    });
    match result {
        Ok(Ok(made)) if made.is_undefined() => Marker::new(Cause::Nothing(None)).into_value(),
        Ok(Ok(made)) => made,
        Ok(Err(error)) => Marker::from(error).into_value(),
        Err(marker) => marker.into_value(),
    }
}
