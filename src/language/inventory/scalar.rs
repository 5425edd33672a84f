//! The meaning of plain YAML scalars, by the rules of YAML 1.1 as PyYAML 6.0.3 applies them, because Ansible uses PyYAML.

use jiff::civil::{Date, Time};
use jiff::tz::Offset;

use super::{NodeValue, ScalarStyle};

/// Returns the value of a plain scalar.
///
/// A date and a whole number beyond 63 bits are plain text here. Templates read them with [`from_timestamp`] and [`from_large_int`].
pub(crate) fn resolve(text: &str) -> NodeValue {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => return NodeValue::Null,
        _ => {}
    }
    if let Some(value) = from_bool(text) {
        return NodeValue::Bool(value);
    }
    // Numbers can only begin with these characters, so most words of a file skip this.
    if text.starts_with(|c: char| c.is_ascii_digit() || matches!(c, '-' | '+' | '.')) {
        if let Some(value) = from_int(text) {
            return NodeValue::Int(value, text.to_owned());
        }
        if let Some(value) = from_float(text) {
            return NodeValue::Float(value, text.to_owned());
        }
    }
    NodeValue::String(text.to_owned(), ScalarStyle::Plain)
}

/// Reads a bool; `y` and `n` are not bools.
pub(crate) fn from_bool(text: &str) -> Option<bool> {
    match text {
        "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => Some(true),
        "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => Some(false),
        _ => None,
    }
}

/// Reads a whole number: decimal, `0b1`, `0644`, `0x1f`, `12:30:45` (base 60), with `_` between digits.
pub(crate) fn from_int(text: &str) -> Option<i64> {
    i64::try_from(from_large_int(text)?).ok()
}

/// Reads a whole number like [`from_int`], of up to 127 bits.
pub(crate) fn from_large_int(text: &str) -> Option<i128> {
    let (sign, digits) = signed(text);
    let value = if let Some(binary) = digits.strip_prefix("0b") {
        i128::from_str_radix(&cleaned(binary, |c| matches!(c, '0' | '1'))?, 2).ok()?
    } else if let Some(hex) = digits.strip_prefix("0x") {
        i128::from_str_radix(&cleaned(hex, |c| c.is_ascii_hexdigit())?, 16).ok()?
    } else if digits == "0" {
        0
    } else if let Some(octal) = digits.strip_prefix('0') {
        let octal = cleaned(octal, |c| matches!(c, '0'..='7'))?;
        if octal.is_empty() { 0 } else { i128::from_str_radix(&octal, 8).ok()? }
    } else {
        sexagesimal_int(digits)?
    };
    Some(value * sign)
}

/// A date, as YAML writes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Timestamp {
    pub(crate) date: Date,
    pub(crate) time: Option<Time>,
    pub(crate) offset: Option<Offset>,
}

/// Reads a date (`2024-01-31`), or a date with a time and perhaps a zone (`2024-1-31 9:00:00.5 +1`).
pub(crate) fn from_timestamp(text: &str) -> Option<Timestamp> {
    let mut rest = text;
    let year = field(&mut rest, "", 4..=4)?;
    let (month, day) = (field(&mut rest, "-", 1..=2)?, field(&mut rest, "-", 1..=2)?);
    let date = Date::new(year, month, day).ok()?;
    if rest.is_empty() {
        return (text.len() == 10).then_some(Timestamp { date, time: None, offset: None });
    }
    rest = rest.strip_prefix(['T', 't']).or_else(|| Some(rest.strip_prefix([' ', '\t'])?.trim_start()))?;
    let hour = field(&mut rest, "", 1..=2)?;
    let (minute, second) = (field(&mut rest, ":", 2..=2)?, field(&mut rest, ":", 2..=2)?);
    let mut micros = 0;
    if let Some(fraction) = rest.strip_prefix('.') {
        rest = fraction.trim_start_matches(|c: char| c.is_ascii_digit());
        micros = format!("{:0<6.6}", fraction.strip_suffix(rest)?).parse().ok()?;
    }
    let time = Time::new(hour, minute, second, micros * 1_000).ok()?;
    let offset = if rest.is_empty() { None } else { Some(offset(rest.trim_start())?) };
    Some(Timestamp { date, time: Some(time), offset })
}

/// Reads `Z`, `+1` or `-05:30`.
fn offset(text: &str) -> Option<Offset> {
    if text == "Z" {
        return Some(Offset::UTC);
    }
    let mut rest = text.strip_prefix(['+', '-'])?;
    let hours: i32 = field(&mut rest, "", 1..=2)?;
    let minutes: i32 = if rest.is_empty() { 0 } else { field(&mut rest, ":", 2..=2)? };
    let seconds = (hours * 60 + minutes) * if text.starts_with('-') { -60 } else { 60 };
    Offset::from_seconds(seconds).ok().filter(|_| rest.is_empty())
}

/// Takes a separator and a number with so many digits from the start of a text.
fn field<T: std::str::FromStr>(rest: &mut &str, separator: &str, digits: std::ops::RangeInclusive<usize>) -> Option<T> {
    let text = rest.strip_prefix(separator)?;
    let size = text.bytes().take_while(u8::is_ascii_digit).count();
    let (number, behind) = text.split_at_checked(size).filter(|_| digits.contains(&size))?;
    *rest = behind;
    number.parse().ok()
}

/// Whether a text is read as the same text if it is written without quotes.
pub(crate) fn stays_text(text: &str) -> bool {
    let is_number = text.bytes().all(|byte| byte.is_ascii_digit()) && !text.starts_with('0');
    matches!(resolve(text), NodeValue::String(..))
        && !is_number
        && !matches!(text, "=" | "<<")
        && from_large_int(text).is_none()
        && from_timestamp(text).is_none()
}

/// Reads a number with a fraction, which needs a point, and a sign in its exponent (`1e3` is text, `1.0e+3` is not).
pub(crate) fn from_float(text: &str) -> Option<f64> {
    let (sign, digits) = signed(text);
    let sign = if sign < 0 { -1.0 } else { 1.0 };
    match digits {
        ".inf" | ".Inf" | ".INF" => return Some(sign * f64::INFINITY),
        ".nan" | ".NaN" | ".NAN" if digits == text => return Some(f64::NAN),
        _ => {}
    }
    if digits.contains(':') {
        return sexagesimal_float(digits).map(|value| sign * value);
    }
    let (number, exponent) = match digits.split_once(['e', 'E']) {
        Some((number, exponent)) => (number, Some(exponent)),
        None => (digits, None),
    };
    if let Some(exponent) = exponent {
        let power = exponent.strip_prefix(['+', '-'])?;
        if power.is_empty() || !power.bytes().all(|b| b.is_ascii_digit()) {
            return None;
        }
    }
    let (whole, fraction) = number.split_once('.')?;
    if whole.is_empty() {
        // PyYAML's second form has no sign and needs a digit after the point.
        if digits != text || !fraction.starts_with(|c: char| c.is_ascii_digit()) {
            return None;
        }
    } else if !whole.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let whole = cleaned(whole, |c| c.is_ascii_digit())?;
    let fraction = cleaned(fraction, |c| c.is_ascii_digit())?;
    let value: f64 = format!("{whole}.{fraction}e{}", exponent.unwrap_or("0")).parse().ok()?;
    Some(sign * value)
}

/// Returns the sign, 1 or -1, and the text after it.
fn signed(text: &str) -> (i128, &str) {
    if let Some(rest) = text.strip_prefix('-') { (-1, rest) } else { (1, text.strip_prefix('+').unwrap_or(text)) }
}

/// Removes each `_` from a text, if the text only consists of `_` and digits of the given kind.
fn cleaned(text: &str, digit: impl Fn(char) -> bool) -> Option<String> {
    text.chars().all(|c| c == '_' || digit(c)).then(|| text.chars().filter(|c| *c != '_').collect())
}

/// Reads a decimal number that does not begin with zero, or parts in base 60.
fn sexagesimal_int(digits: &str) -> Option<i128> {
    let mut parts = digits.split(':');
    let first = parts.next()?;
    if !first.starts_with(|c: char| c.is_ascii_digit() && c != '0') {
        return None;
    }
    let mut value: i128 = cleaned(first, |c| c.is_ascii_digit())?.parse().ok()?;
    for part in parts {
        value = value.checked_mul(60)?.checked_add(i128::from(base60_digit(part)?))?;
    }
    Some(value)
}

/// Reads parts in base 60, of which the last has a fraction: `1:30.5`.
fn sexagesimal_float(digits: &str) -> Option<f64> {
    let (whole, fraction) = digits.split_once('.')?;
    let mut parts = whole.split(':');
    let first = parts.next()?;
    if !first.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let mut value: f64 = cleaned(first, |c| c.is_ascii_digit())?.parse().ok()?;
    for part in parts {
        value = value * 60.0 + f64::from(base60_digit(part)?);
    }
    let fraction: f64 = format!("0.{}", cleaned(fraction, |c| c.is_ascii_digit())?).parse().ok()?;
    Some(value + fraction)
}

/// Reads a part after a colon: one or two digits, up to 59.
fn base60_digit(part: &str) -> Option<u8> {
    let plain = (1..=2).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_digit());
    part.parse().ok().filter(|value| plain && *value < 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(text: &str) -> String {
        match resolve(text) {
            NodeValue::Null => "null".to_owned(),
            NodeValue::Bool(b) => format!("bool {b}"),
            NodeValue::Int(i, _) => format!("int {i}"),
            NodeValue::Float(f, _) => format!("float {f}"),
            NodeValue::String(s, _) => format!("str {s}"),
            NodeValue::Sequence(_) | NodeValue::Mapping(_) => unreachable!("a scalar"),
        }
    }

    /// Each expected value is the result of `safe_load` in PyYAML 6.0.3.
    #[test]
    fn reads_bare_words_as_pyyaml_does() {
        let table = [
            ("", "null"),
            ("~", "null"),
            ("Null", "null"),
            ("nULL", "str nULL"),
            ("yes", "bool true"),
            ("No", "bool false"),
            ("ON", "bool true"),
            ("off", "bool false"),
            ("y", "str y"),
            ("n", "str n"),
            ("tRue", "str tRue"),
            ("0644", "int 420"),
            ("0o644", "str 0o644"),
            ("0o14", "str 0o14"),
            ("08", "str 08"),
            ("0", "int 0"),
            ("-0", "int 0"),
            ("00", "int 0"),
            ("12:30:45", "int 45045"),
            ("1:60", "str 1:60"),
            ("0:30", "str 0:30"),
            ("22:22", "int 1342"),
            ("-1:30", "int -90"),
            ("1_000", "int 1000"),
            ("_1", "str _1"),
            ("+12", "int 12"),
            ("-12", "int -12"),
            ("--1", "str --1"),
            ("0x1F", "int 31"),
            ("0xg", "str 0xg"),
            ("0b101", "int 5"),
            ("-0x10", "int -16"),
            ("1e3", "str 1e3"),
            ("1.0e3", "str 1.0e3"),
            ("1.0e+3", "float 1000"),
            ("1.5", "float 1.5"),
            ("3.10", "float 3.1"),
            (".5", "float 0.5"),
            ("-.5", "str -.5"),
            ("1.", "float 1"),
            (".", "str ."),
            ("._5", "str ._5"),
            ("6_8.1_5", "float 68.15"),
            ("1:30.5", "float 90.5"),
            (".inf", "float inf"),
            ("-.INF", "float -inf"),
            (".NaN", "float NaN"),
            ("-.nan", "str -.nan"),
            ("2026-11-23", "str 2026-11-23"),
            ("2.1.1", "str 2.1.1"),
            ("10.0.0.1", "str 10.0.0.1"),
            ("1.2.3.4:80", "str 1.2.3.4:80"),
            ("18446744073709551616", "str 18446744073709551616"),
            ("9223372036854775807", "int 9223372036854775807"),
            ("=", "str ="),
            ("-", "str -"),
            ("+", "str +"),
            ("0x", "str 0x"),
            ("infinity", "str infinity"),
            ("nan", "str nan"),
        ];
        for (text, want) in table {
            assert_eq!(shown(text), want, "of {text:?}");
        }
    }

    #[test]
    fn keeps_the_text_of_a_number_as_written() {
        assert!(matches!(resolve("0644"), NodeValue::Int(420, text) if text == "0644"));
        assert!(matches!(resolve("3.10"), NodeValue::Float(_, text) if text == "3.10"));
    }
}
