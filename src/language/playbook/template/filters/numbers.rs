//! Filters for numbers: `bool`, `int`, `float`, human-readable sizes, and `random`.

use minijinja::value::{Kwargs, Rest, Value, ValueKind};
use minijinja::{Environment, Error};

use super::super::chance::Chance;
use super::super::python::arithmetic::{Number, negative, whole};
use super::{given, wrong};
use crate::inventory::truth;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("bool", boolean);
    env.add_filter("int", int);
    env.add_filter("float", float);
    env.add_filter("human_readable", human_readable);
    env.add_filter("human_to_bytes", human_to_bytes);
    env.add_filter("random", random);
    env.add_filter("abs", |value: &Value| match Number::of(value) {
        Some(Number::Float(number)) => Ok(Value::from(number.abs())),
        Some(Number::Whole(number)) if number >= 0 => Ok(whole(number)),
        _ => negative(value),
    });
    env.add_filter("round", round);
    env.add_filter("log", log);
    env.add_filter("root", root);
    env.add_filter("pow", |value: &Value, power: f64| Ok::<_, Error>(as_float(value, "pow")?.powf(power)));
}

/// `bool`: null is false, and so is text that is not a known word, as in ansible-core 2.19, which warns about it.
fn boolean(value: &Value) -> Result<bool, Error> {
    Ok(match value.kind() {
        ValueKind::Bool => value.is_true(),
        ValueKind::String => value.as_str().and_then(truth).unwrap_or(false),
        ValueKind::Number => *value == Value::from(1),
        _ => false,
    })
}

/// `int(default=0, base=10)`: never fails, as in Jinja; `'3.7'` is 3, and text that is not a number gives the default.
fn int(value: &Value, args: Rest<Value>, options: Kwargs) -> Result<Value, Error> {
    let [default, base] = given(&args, &options, ["default", "base"])?;
    let default = default.unwrap_or_else(|| Value::from(0));
    let base = base.map_or(Ok(10), u32::try_from)?;
    if !(2..=36).contains(&base) {
        return Err(wrong("int: the base must be from 2 to 36"));
    }
    let whole = match value.kind() {
        ValueKind::Bool => Some(i128::from(value.is_true())),
        ValueKind::Number if value.is_integer() => i128::try_from(value.clone()).ok(),
        ValueKind::Number => f64::try_from(value.clone()).ok().and_then(truncated),
        ValueKind::String => {
            let text = value.as_str().unwrap_or_default().trim();
            from_digits(text, base).or_else(|| text.parse().ok().and_then(truncated))
        }
        _ => None,
    };
    Ok(whole.map_or(default, Value::from))
}

fn from_digits(text: &str, base: u32) -> Option<i128> {
    let (negative, digits) = match text.strip_prefix('-') {
        Some(digits) => (true, digits),
        None => (false, text.strip_prefix('+').unwrap_or(text)),
    };
    let lower = digits.to_ascii_lowercase();
    let prefix = match base {
        16 => "0x",
        8 => "0o",
        2 => "0b",
        _ => "",
    };
    let bare = lower.strip_prefix(prefix).unwrap_or(&lower);
    if bare.starts_with(['+', '-']) {
        return None;
    }
    let number = i128::from_str_radix(bare, base).ok()?;
    Some(if negative { -number } else { number })
}

#[expect(clippy::cast_possible_truncation, reason = "the range is checked just before")]
fn truncated(float: f64) -> Option<i128> {
    // Beyond 2^63, a JSON reader would not get the same number back.
    (float.is_finite() && float.abs() < 9.3e18).then_some(float as i128)
}

/// `float(default=0.0)`: never fails.
fn float(value: &Value, args: Rest<Value>, options: Kwargs) -> Result<Value, Error> {
    let [default] = given(&args, &options, ["default"])?;
    let default = default.unwrap_or_else(|| Value::from(0.0));
    let number = match value.kind() {
        ValueKind::Bool => Some(if value.is_true() { 1.0 } else { 0.0 }),
        ValueKind::Number => f64::try_from(value.clone()).ok(),
        ValueKind::String => value.as_str().unwrap_or_default().trim().parse().ok(),
        _ => None,
    };
    Ok(number.map_or(default, Value::from))
}

const UNITS: [(&str, u32); 8] =
    [("Y", 80), ("Z", 70), ("E", 60), ("P", 50), ("T", 40), ("G", 30), ("M", 20), ("K", 10)];

/// `human_readable(isbits=false, unit=none)`: `1.46 MB`, in units of 1024.
fn human_readable(value: &Value, bits: Option<bool>, unit: Option<String>, options: Kwargs) -> Result<String, Error> {
    let bits = bits.map_or_else(|| options.get::<Option<bool>>("isbits"), |bits| Ok(Some(bits)))?.unwrap_or(false);
    let unit = unit.map_or_else(|| options.get::<Option<String>>("unit"), |unit| Ok(Some(unit)))?;
    let unit = unit.map(|unit| unit.to_ascii_uppercase());
    options.assert_all_used()?;
    let size = as_float(value, "human_readable")?;
    let letter = if bits { "b" } else { "B" };
    for (name, power) in UNITS {
        let factor = 2_f64.powi(i32::try_from(power).unwrap_or_default());
        let fits = unit.as_ref().map_or(size >= factor, |unit| unit == name);
        if fits {
            return Ok(format!("{:.2} {name}{letter}", size / factor));
        }
    }
    Ok(format!("{size:.2} {}", if bits { "bits" } else { "Bytes" }))
}

/// `human_to_bytes(default_unit=none, isbits=false)`: `10M` becomes 10485760.
fn human_to_bytes(
    value: &Value,
    default_unit: Option<String>,
    bits: Option<bool>,
    options: Kwargs,
) -> Result<i64, Error> {
    let default_unit = default_unit.map_or_else(|| options.get::<Option<String>>("default_unit"), |u| Ok(Some(u)))?;
    let bits = bits.map_or_else(|| options.get::<Option<bool>>("isbits"), |bits| Ok(Some(bits)))?.unwrap_or(false);
    options.assert_all_used()?;
    let text = value.to_string();
    let text = text.trim();
    let at = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (digits, unit) = text.split_at(at);
    let number: f64 = digits.parse().map_err(|_| wrong("human_to_bytes takes a size such as 10M"))?;
    let unit = Some(unit.trim()).filter(|unit| !unit.is_empty()).or(default_unit.as_deref()).unwrap_or("B");
    if unit.len() > 1 && unit.ends_with(if bits { 'B' } else { 'b' }) {
        return Err(wrong(format!("human_to_bytes: `{unit}` is a unit of {}", if bits { "bytes" } else { "bits" })));
    }
    let unit = unit.to_ascii_uppercase();
    let name = unit.strip_suffix('B').unwrap_or(&unit);
    let power = match UNITS.iter().find(|(known, _)| *known == name) {
        Some((_, power)) => *power,
        None if name.is_empty() => 0,
        None => return Err(wrong("human_to_bytes takes the units K, M, G, T, P, E, Z and Y")),
    };
    let bytes = (number * 2_f64.powi(i32::try_from(power).unwrap_or_default())).round();
    truncated(bytes).and_then(|b| i64::try_from(b).ok()).ok_or_else(|| wrong("human_to_bytes: too many bytes"))
}

/// Returns random numbers; those of Python if there is a seed.
pub(super) fn chance(seed: Option<&Value>) -> Result<Chance, Error> {
    match seed {
        None => Chance::of_the_machine().map_err(|error| wrong(format!("no random numbers: {error}"))),
        Some(seed) if seed.is_integer() => {
            let number = i128::try_from(seed.clone()).map_err(|_| wrong("the seed is too large"))?;
            Ok(Chance::with_number(&number.unsigned_abs().to_be_bytes()))
        }
        Some(seed) => Ok(Chance::with_text(&seed.to_string())),
    }
}

/// Returns the option `seed`. A variable that is not defined must not become a random choice.
pub(super) fn seed(options: &Kwargs) -> Result<Option<Value>, Error> {
    if options.has("seed") { options.get::<Value>("seed").map(Some) } else { Ok(None) }
}

/// `random(start=0, step=1, seed=none)`: an item of a list, or a number below the given one.
///
/// A seed always gives the same choice, which is the one that Ansible makes.
fn random(
    value: &Value,
    start: Option<u64>,
    step: Option<u64>,
    seed: Option<Value>,
    options: Kwargs,
) -> Result<Value, Error> {
    let start = start.map_or_else(|| options.get::<Option<u64>>("start"), |start| Ok(Some(start)))?;
    let step = step.map_or_else(|| options.get::<Option<u64>>("step"), |step| Ok(Some(step)))?;
    let seed = seed.map_or_else(|| self::seed(&options), |seed| Ok(Some(seed)))?;
    options.assert_all_used()?;
    let mut chance = chance(seed.filter(|seed| !seed.is_none()).as_ref())?;
    if value.kind() == ValueKind::Number {
        let end = u64::try_from(value.clone()).map_err(|_| wrong("random takes a whole number of 0 or more"))?;
        let (start, step) = (start.unwrap_or(0), step.unwrap_or(1).max(1));
        return match end.saturating_sub(start).div_ceil(step) {
            0 => Err(wrong("random: there is no number to choose")),
            choices => Ok(Value::from(start + chance.below_u64(choices) * step)),
        };
    }
    if start.is_some_and(|start| start > 0) || step.is_some_and(|step| step > 0) {
        return Err(wrong("random: start and step are for numbers"));
    }
    let mut items: Vec<Value> = match value.as_str() {
        Some(text) => text.chars().map(Value::from).collect(),
        None => value.try_iter()?.collect(),
    };
    if items.is_empty() {
        return Err(wrong("random: there is nothing to choose from"));
    }
    let at = chance.below(items.len());
    Ok(items.swap_remove(at))
}

fn as_float(value: &Value, name: &str) -> Result<f64, Error> {
    Number::of(value).map(Number::float).ok_or_else(|| wrong(format!("{name} takes a number")))
}

/// `round(precision=0, method='common')`. As in Python, a half goes to the even side, and a whole number stays one.
fn round(value: &Value, precision: Option<i8>, method: Option<&str>) -> Result<Value, Error> {
    let (number, precision) = (as_float(value, "round")?, precision.unwrap_or(0));
    let factor = 10_f64.powi(precision.into());
    let to_tens =
        || (number / 10_f64.powi(-i32::from(precision))).round_ties_even() * 10_f64.powi(-i32::from(precision));
    Ok(match (method.unwrap_or("common"), Number::of(value), usize::try_from(precision)) {
        ("ceil", ..) => Value::from((number * factor).ceil() / factor + 0.0),
        ("floor", ..) => Value::from((number * factor).floor() / factor),
        ("common", Some(Number::Whole(number)), Ok(_)) => whole(number),
        ("common", Some(Number::Whole(_)), Err(_)) => whole(to_tens() as i128),
        ("common", _, Ok(digits)) => Value::from(format!("{number:.digits$}").parse().unwrap_or(number)),
        ("common", ..) => Value::from(to_tens()),
        _ => return Err(wrong("round: the method must be common, ceil or floor")),
    })
}

/// `log(base=e)`.
fn log(value: &Value, base: Option<f64>, options: Kwargs) -> Result<f64, Error> {
    let base = base.map_or_else(|| options.get::<Option<f64>>("base"), |base| Ok(Some(base)))?;
    options.assert_all_used()?;
    let number = as_float(value, "log")?;
    if number <= 0.0 || base.is_some_and(|base| base <= 0.0 || base == 1.0) {
        return Err(wrong("log: there is no such logarithm"));
    }
    Ok(match base {
        None => number.ln(),
        Some(10.0) => number.log10(),
        Some(base) => number.ln() / base.ln(),
    })
}

/// `root(base=2)`.
fn root(value: &Value, base: Option<f64>, options: Kwargs) -> Result<f64, Error> {
    let base = base.map_or_else(|| options.get::<Option<f64>>("base"), |base| Ok(Some(base)))?.unwrap_or(2.0);
    options.assert_all_used()?;
    let number = as_float(value, "root")?;
    if number < 0.0 || base == 0.0 {
        return Err(wrong("root: there is no such root"));
    }
    Ok(if base == 2.0 { number.sqrt() } else { number.powf(1.0 / base) })
}
