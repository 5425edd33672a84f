//! The operators for numbers, and those among them that texts, lists and dates have too.

use std::fmt;
use std::sync::Arc;

use minijinja::value::{Object, ObjectRepr, Rest, Value, ValueKind, ValueOrKwargs};
use minijinja::{Error, ErrorKind, State};

use super::super::failure::wrong;
use super::super::marker::{note, quietly};
use super::super::syntax::tree::Operator;
use super::items::{charge, items, like};
use super::order::sort_of;
use super::text::text;

#[derive(Clone, Copy)]
pub(crate) enum Number {
    Whole(i128),
    Float(f64),
}

impl Number {
    /// Returns the number of a value. A bool is 0 or 1.
    pub(crate) fn of(value: &Value) -> Option<Self> {
        match value.kind() {
            ValueKind::Bool => Some(Self::Whole(value.is_true().into())),
            ValueKind::Number if value.is_integer() => i128::try_from(value.clone()).ok().map(Self::Whole),
            ValueKind::Number => f64::try_from(value.clone()).ok().map(Self::Float),
            _ => None,
        }
    }

    pub(crate) fn float(self) -> f64 {
        match self {
            Self::Whole(whole) => whole as f64,
            Self::Float(float) => float,
        }
    }
}

/// Returns a whole number in the smallest form that holds it.
pub(crate) fn whole(number: i128) -> Value {
    i64::try_from(number).map_or_else(|_| Value::from(number), Value::from)
}

/// Returns `-value`.
pub(crate) fn negative(value: &Value) -> Result<Value, Error> {
    match Number::of(value) {
        Some(Number::Whole(number)) => number.checked_neg().map(whole).ok_or_else(too_large),
        Some(Number::Float(number)) => Ok(Value::from(-number)),
        None => Err(wrong(format!("{} has no sign", sort_of(value)))),
    }
}

/// Applies an operator.
pub(crate) fn apply(state: &mut State<'_, '_>, operator: Operator, one: &Value, other: &Value) -> Result<Value, Error> {
    match (operator, Number::of(one), Number::of(other)) {
        (_, Some(Number::Whole(one)), Some(Number::Whole(other))) => of_whole(operator, one, other),
        (_, Some(one), Some(other)) => of_floats(operator, one.float(), other.float()),
        (Operator::Multiply, None, Some(Number::Whole(times))) if is_sequence(one) => repeated(state, one, times),
        (Operator::Multiply, Some(Number::Whole(times)), None) if is_sequence(other) => repeated(state, other, times),
        (Operator::Add, ..) if is_sequence(one) && sort_of(one) == sort_of(other) => joined(state, one, other),
        (Operator::Remainder, ..) if one.as_str().is_some() => {
            formatted(state, one, if other.is_tuple() { items(other)? } else { vec![other.clone()] })
        }
        (Operator::Add | Operator::Subtract, ..) if one.kind() == ValueKind::Plain => {
            let method = if operator == Operator::Add { "__add__" } else { "__sub__" };
            one.call_method(state, method, std::slice::from_ref(other)).map_err(|_| unfit(operator, one, other))
        }
        _ => Err(unfit(operator, one, other)),
    }
}

fn unfit(operator: Operator, one: &Value, other: &Value) -> Error {
    let sign = match operator {
        Operator::Add => "+",
        Operator::Subtract => "-",
        Operator::Multiply => "*",
        Operator::Divide => "/",
        Operator::FloorDivide => "//",
        Operator::Remainder => "%",
        Operator::Power => "**",
    };
    wrong(format!("`{sign}` does not take {} and {}", sort_of(one), sort_of(other)))
}

fn is_sequence(value: &Value) -> bool {
    matches!(value.kind(), ValueKind::String | ValueKind::Seq | ValueKind::Iterable)
}

fn too_large() -> Error {
    wrong("the number is too large")
}

fn of_whole(operator: Operator, one: i128, other: i128) -> Result<Value, Error> {
    let rounds_down = || one.checked_rem(other).is_some_and(|rest| rest != 0 && (rest < 0) != (other < 0));
    let result = match operator {
        Operator::Add => one.checked_add(other),
        Operator::Subtract => one.checked_sub(other),
        Operator::Multiply => one.checked_mul(other),
        Operator::FloorDivide if other != 0 => one.checked_div(other).map(|part| part - i128::from(rounds_down())),
        Operator::Remainder if other != 0 => {
            one.checked_rem(other).map(|rest| if rounds_down() { rest + other } else { rest })
        }
        Operator::Power if other >= 0 => u32::try_from(other).ok().and_then(|power| one.checked_pow(power)),
        _ => return of_floats(operator, one as f64, other as f64),
    };
    result.map(whole).ok_or_else(too_large)
}

fn of_floats(operator: Operator, one: f64, other: f64) -> Result<Value, Error> {
    let divides = matches!(operator, Operator::Divide | Operator::FloorDivide | Operator::Remainder);
    if (divides && other == 0.0) || (operator == Operator::Power && one == 0.0 && other < 0.0) {
        return Err(wrong("division by zero"));
    }
    // The remainder has the sign of the divisor.
    let rest = || match one % other {
        0.0 => 0.0_f64.copysign(other),
        rest if (rest < 0.0) != (other < 0.0) => rest + other,
        rest => rest,
    };
    Ok(Value::from(match operator {
        Operator::Add => one + other,
        Operator::Subtract => one - other,
        Operator::Multiply => one * other,
        Operator::Divide => one / other,
        Operator::FloorDivide => ((one - rest()) / other).round(),
        Operator::Remainder => rest(),
        Operator::Power => {
            Some(one.powf(other)).filter(|power| power.is_finite()).ok_or_else(|| wrong("there is no such power"))?
        }
    }))
}

fn repeated(state: &State<'_, '_>, value: &Value, times: i128) -> Result<Value, Error> {
    let times = if value.is_true() { usize::try_from(times.max(0)).unwrap_or(usize::MAX) } else { 0 };
    charge(state, value, times)?;
    if let Some(text) = value.as_str() {
        return Ok(Value::from(text.repeat(times)));
    }
    Ok(like(value, std::iter::repeat_n(quietly(|| items(value))?, times).flatten().collect()))
}

fn joined(state: &State<'_, '_>, one: &Value, other: &Value) -> Result<Value, Error> {
    charge(state, one, 1)?;
    charge(state, other, 1)?;
    if let (Some(one), Some(other)) = (one.as_str(), other.as_str()) {
        return Ok(Value::from([one, other].concat()));
    }
    quietly(|| Ok(like(one, [items(one)?, items(other)?].concat())))
}

/// Returns `format % values`.
pub(crate) fn formatted(state: &mut State<'_, '_>, format: &Value, values: Vec<Value>) -> Result<Value, Error> {
    let written = format.as_str().unwrap_or_default().replace("%%", "");
    let is_by_name = matches!(values.as_slice(), [only] if only.kind() == ValueKind::Map) && written.contains("%(");
    let may_be_unused = matches!(values.as_slice(), [only] if matches!(only.kind(), ValueKind::Map | ValueKind::Seq));
    if values.len() > written.matches('%').count() && !may_be_unused {
        return Err(wrong("there are more values than the format has places"));
    }
    let mut places = written.split('%').skip(1).map(|place| place.chars().find(char::is_ascii_alphabetic));
    let mut arguments = Vec::new();
    for value in values {
        let value = match (places.next().flatten(), Number::of(&value)) {
            _ if is_by_name => value,
            (Some('d' | 'i'), Some(Number::Float(number))) if number.is_finite() => whole(number as i128),
            (Some('s'), _) => Value::from(text(&value)?),
            _ => for_format(&value)?,
        };
        arguments.push(ValueOrKwargs::from(value));
    }
    // Ansible may have a conversion that this code lacks.
    let lacks = |error: Error| match error.detail() {
        Some(detail) if detail.contains("conversion type") => {
            Error::new(ErrorKind::TooManyArguments, detail.to_owned())
        }
        _ => error,
    };
    minijinja::filters::format(state, format, Rest(arguments)).map_err(lacks)
}

/// Returns a value that minijinja's formats write as Python does.
pub(crate) fn for_format(value: &Value) -> Result<Value, Error> {
    Ok(match value.kind() {
        ValueKind::Seq | ValueKind::Iterable => Value::from_object(Shown(value.clone(), text(value)?.into_owned())),
        _ => note(value.clone()),
    })
}

/// A list with its text.
#[derive(Debug)]
struct Shown(Value, String);

impl Object for Shown {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.0.get_item(key).ok()
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.1)
    }
}
