//! Comparisons. As in Python, a text and a number have no order.

use std::cmp::Ordering;

use minijinja::Error;
use minijinja::value::{Value, ValueKind};

use super::super::failure::wrong;
use super::super::marker::note;
use super::super::syntax::tree::Comparison;

/// Returns whether a comparison holds.
pub(crate) fn holds(comparison: Comparison, one: &Value, other: &Value) -> Result<bool, Error> {
    let is = |wanted: fn(Ordering) -> bool| order(one, other).map(|order| order.is_some_and(wanted));
    match comparison {
        Comparison::Equal => Ok(one == other),
        Comparison::Unequal => Ok(one != other),
        Comparison::Less => is(Ordering::is_lt),
        Comparison::AtMost => is(Ordering::is_le),
        Comparison::Greater => is(Ordering::is_gt),
        Comparison::AtLeast => is(Ordering::is_ge),
        Comparison::In => contains(other, one),
        Comparison::NotIn => contains(other, one).map(|is_in| !is_in),
    }
}

/// Returns the order of two values; `None` if one is not a number (NaN).
pub(crate) fn order(one: &Value, other: &Value) -> Result<Option<Ordering>, Error> {
    let is_nan = |value: &Value| !value.is_integer() && f64::try_from(value.clone()).is_ok_and(f64::is_nan);
    match (sort_of(one), sort_of(other)) {
        ("a number", "a number") => Ok((!is_nan(one) && !is_nan(other)).then(|| one.cmp(other))),
        ("a text", "a text") => Ok(Some(one.as_bytes().cmp(&other.as_bytes()))),
        ("a list", "a list") => match one.try_iter()?.zip(other.try_iter()?).find(|(one, other)| one != other) {
            Some((one, other)) => order(&note(one), &note(other)),
            None => Ok(Some(one.len().cmp(&other.len()))),
        },
        (sort, of_other) => {
            let objects = one.as_object().zip(other.as_object());
            if let Some(order) = objects.and_then(|(one, other)| one.custom_cmp(other)) {
                return Ok(Some(order));
            }
            let is_mixed = matches!((sort, of_other), ("a text", "a number") | ("a number", "a text"));
            let help = if is_mixed { "; write `| int` after the text" } else { "" };
            Err(wrong(format!("{sort} and {of_other} have no order{help}")))
        }
    }
}

/// Names the type of a value for messages.
pub(crate) fn sort_of(value: &Value) -> &'static str {
    match value.kind() {
        ValueKind::Bool | ValueKind::Number => "a number",
        ValueKind::String | ValueKind::Bytes => "a text",
        ValueKind::Seq | ValueKind::Iterable => "a list",
        ValueKind::Map => "a mapping",
        ValueKind::None => "null",
        _ => "something else",
    }
}

/// Returns `item in whole`.
pub(crate) fn contains(whole: &Value, item: &Value) -> Result<bool, Error> {
    match (whole.kind(), whole.as_str().zip(item.as_str())) {
        (_, Some((text, part))) => Ok(text.contains(part)),
        (ValueKind::Seq | ValueKind::Iterable, _) => Ok(whole.try_iter()?.any(|one| one == *item)),
        (ValueKind::Map, _) if is_key(item) => {
            Ok(super::super::marker::quietly(|| whole.as_object().and_then(|entries| entries.get_value(item)))
                .is_some())
        }
        (ValueKind::Undefined, _) => Ok(false),
        _ => Err(wrong(format!("{} can't be searched for {}", sort_of(whole), sort_of(item)))),
    }
}

/// Whether Python can hash a value.
pub(crate) fn is_key(value: &Value) -> bool {
    match value.kind() {
        _ if value.is_tuple() => value.try_iter().is_ok_and(|mut items| items.all(|item| is_key(&item))),
        ValueKind::Seq | ValueKind::Iterable | ValueKind::Map => false,
        _ => true,
    }
}

/// Sorts items by their keys, and keeps equal ones in their order. The standard library's sorts need an order that never fails.
pub(crate) fn sorted(mut all: Vec<(Value, Value)>, is_reversed: bool) -> Result<Vec<(Value, Value)>, Error> {
    if all.len() < 2 {
        return Ok(all);
    }
    let later = all.split_off(all.len() / 2);
    let mut merged = Vec::with_capacity(all.len() + later.len());
    let mut later = sorted(later, is_reversed)?.into_iter().peekable();
    let before = if is_reversed { Comparison::Greater } else { Comparison::Less };
    for early in sorted(all, is_reversed)? {
        while later.peek().map(|(key, _)| holds(before, key, &early.0)).transpose()? == Some(true) {
            merged.extend(later.next());
        }
        merged.push(early);
    }
    merged.extend(later);
    Ok(merged)
}
