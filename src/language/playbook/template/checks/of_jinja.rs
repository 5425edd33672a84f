//! Jinja's own tests, where the engine's differ from Python.

use minijinja::value::{Value, ValueKind};
use minijinja::{Environment, Error, State};

use super::super::filters::sequences::is_iterable;
use super::super::python::arithmetic::{Number, apply};
use super::super::python::order::holds;
use super::super::python::text::text;
use super::super::syntax::tree::{Comparison, Operator};

const COMPARISONS: [(&[&str], Comparison); 7] = [
    (&["eq", "equalto", "=="], Comparison::Equal),
    (&["ne", "!="], Comparison::Unequal),
    (&["lt", "lessthan", "<"], Comparison::Less),
    (&["le", "<="], Comparison::AtMost),
    (&["gt", "greaterthan", ">"], Comparison::Greater),
    (&["ge", ">="], Comparison::AtLeast),
    (&["in"], Comparison::In),
];

pub(super) fn add(env: &mut Environment<'static>) {
    for (names, comparison) in COMPARISONS {
        for name in names {
            env.add_test(*name, move |one: &Value, other: &Value| holds(comparison, one, other));
        }
    }
    env.add_test("iterable", is_iterable);
    env.add_test("sequence", is_iterable);
    env.add_test("number", |value: &Value| Number::of(value).is_some());
    env.add_test("string", |value: &Value| value.kind() == ValueKind::String);
    env.add_test("odd", |state: &mut State<'_, '_>, value: &Value| leaves(state, value, &Value::from(2), 1));
    env.add_test("even", |state: &mut State<'_, '_>, value: &Value| leaves(state, value, &Value::from(2), 0));
    env.add_test("divisibleby", |state: &mut State<'_, '_>, value: &Value, by: &Value| leaves(state, value, by, 0));
    env.add_test("lower", |value: &Value| {
        text(value).map(|text| text.contains(char::is_lowercase) && !text.contains(char::is_uppercase))
    });
    env.add_test("upper", |value: &Value| {
        text(value).map(|text| text.contains(char::is_uppercase) && !text.contains(char::is_lowercase))
    });
}

/// Whether a division leaves this remainder.
fn leaves(state: &mut State<'_, '_>, value: &Value, by: &Value, remainder: i32) -> Result<bool, Error> {
    apply(state, Operator::Remainder, value, by).map(|left| left == Value::from(remainder))
}
