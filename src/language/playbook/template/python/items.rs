//! The items, parts and slices of values.

use minijinja::value::{Tuple, Value, ValueKind};
use minijinja::{Error, State};

use super::super::failure::wrong;
use super::super::lazy;
use super::super::marker::{is_marker, quietly};
use super::order::sort_of;

/// Returns the items of a list, the keys of a mapping, or the characters of a text.
pub(crate) fn items(value: &Value) -> Result<Vec<Value>, Error> {
    let none = || wrong(format!("{} has no items: expected a list", sort_of(value)));
    if value.is_none() {
        return Err(none());
    }
    Ok(value.try_iter().map_err(|_| none())?.collect())
}

/// Returns the entries of a mapping.
pub(crate) fn entries(value: &Value) -> Result<Vec<(Value, Value)>, Error> {
    let entries =
        value.as_object().filter(|_| value.kind() == ValueKind::Map).and_then(|object| object.try_iter_pairs());
    Ok(entries.ok_or_else(|| wrong(format!("expected a mapping, not {}", value.kind())))?.collect())
}

/// Returns `whole[key]`, which may be a marker; `None` if there is no such part.
pub(crate) fn part(whole: &Value, key: &Value) -> Option<Value> {
    match whole.kind() {
        ValueKind::Map | ValueKind::Plain => quietly(|| whole.as_object()?.get_value(key)),
        _ => quietly(|| whole.get_item(key)).ok().filter(|part| !part.is_undefined()),
    }
}

/// Returns a tuple. One with a marker is a list, which can note that it hands the marker out.
pub(crate) fn tuple(items: Vec<Value>) -> Value {
    if items.iter().any(is_marker) { lazy::values(items) } else { Value::from(Tuple::from(items)) }
}

/// Returns a list, or a tuple if `like` is one.
pub(crate) fn like(like: &Value, items: Vec<Value>) -> Value {
    if like.is_tuple() { tuple(items) } else { lazy::values(items) }
}

/// Returns `whole[start:end:step]`.
pub(crate) fn slice(whole: &Value, bounds: [Value; 3]) -> Result<Value, Error> {
    let [start, end, step] = bounds.map(|bound| match bound.kind() {
        ValueKind::None => Ok(None),
        _ => bound.as_i64().map(Some).ok_or_else(|| wrong("the bounds of a slice must be whole numbers")),
    });
    let (start, end, step) = (start?, end?, step?.unwrap_or(1));
    if step == 0 || !matches!(whole.kind(), ValueKind::String | ValueKind::Seq | ValueKind::Iterable) {
        return Err(wrong(if step == 0 {
            "the step of a slice is 0".to_owned()
        } else {
            format!("{} can't be sliced", sort_of(whole))
        }));
    }
    let all = quietly(|| items(whole))?;
    let length = i64::try_from(all.len()).unwrap_or(i64::MAX);
    let (lowest, highest) = if step > 0 { (0, length) } else { (-1, length - 1) };
    let within = |at: i64| if at < 0 { at + length } else { at }.clamp(lowest, highest);
    let (first, last) = if step > 0 { (lowest, highest) } else { (highest, lowest) };
    let (start, end) = (start.map_or(first, within), end.map_or(last, within));
    let indices = std::iter::successors(Some(start), |at| at.checked_add(step));
    let indices = indices.take_while(|at| if step > 0 { *at < end } else { *at > end });
    let chosen = indices.filter_map(|at| all.get(usize::try_from(at).ok()?));
    Ok(match whole.kind() {
        ValueKind::String => Value::from(chosen.filter_map(Value::as_str).collect::<String>()),
        _ => like(whole, chosen.cloned().collect()),
    })
}

/// Charges the budget for a text or a list: one step for 64 bytes, or for 32 items.
pub(crate) fn charge(state: &State<'_, '_>, value: &Value, times: usize) -> Result<(), Error> {
    let steps = match (value.as_bytes(), value.kind()) {
        (Some(bytes), _) => bytes.len().saturating_mul(times) / 64,
        (_, ValueKind::Seq | ValueKind::Iterable) => value.len().unwrap_or_default().saturating_mul(times) / 32,
        _ => 0,
    };
    if steps == 0 { Ok(()) } else { state.consume_fuel(u64::try_from(steps).unwrap_or(u64::MAX)) }
}
