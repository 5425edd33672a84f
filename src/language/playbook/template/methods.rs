//! Methods of Python's text, lists and mappings that the engine's own set lacks.

use minijinja::value::{Kwargs, Value, ValueKind, from_args};
use minijinja::{Error, ErrorKind, State};

use super::marker::quietly;
use super::python::arithmetic::{Number, for_format};
use super::python::items::{entries, items, tuple};
use super::python::text::text;
use super::syntax::tree::CHANGES;
use super::{arguments::Arguments, lazy};

/// Methods of Python that only Ansible's templates have; no other value here has one with such a name.
pub(super) const LACKING: &[&str] = &[
    "as_integer_ratio",
    "astimezone",
    "bit_count",
    "format_map",
    "fromkeys",
    "isocalendar",
    "isprintable",
    "maketrans",
    "timetuple",
    "toordinal",
    "translate",
    "tzname",
    "utcoffset",
];

/// The other methods of texts, of lists, of mappings and of numbers.
const OF_TEXTS: &str = "capitalize casefold center count decode encode endswith expandtabs find format hex index isalnum isalpha isascii isdecimal isdigit \
    isidentifier islower isnumeric isspace istitle isupper join ljust lower lstrip partition removeprefix removesuffix replace rfind rindex rjust rpartition \
    rsplit rstrip split splitlines startswith strip swapcase title upper zfill";
const OF_LISTS: &str = "copy count index";
const OF_MAPPINGS: &str = "copy get items keys values";
const OF_NUMBERS: &str =
    "bit_length conjugate from_bytes hex is_integer to_bytes __and__ __lshift__ __or__ __rshift__ __xor__";

/// Whether Python has a method with this name for a value. Any other name is undefined.
pub(super) fn is_of(value: &Value, name: &str) -> bool {
    let names = match value.kind() {
        ValueKind::String | ValueKind::Bytes => OF_TEXTS,
        ValueKind::Seq | ValueKind::Iterable | ValueKind::Map if CHANGES.contains(&name) => return true,
        ValueKind::Seq | ValueKind::Iterable => OF_LISTS,
        ValueKind::Map => OF_MAPPINGS,
        ValueKind::Number | ValueKind::Bool => OF_NUMBERS,
        _ => return false,
    };
    names.split(' ').any(|own| own == name) || LACKING.contains(&name)
}

/// The longest text that padding may make.
const PADDED: usize = 1 << 20;

/// Calls a method that is not one of the object's own.
pub(super) fn method(state: &mut State<'_, '_>, value: &Value, name: &str, args: &[Value]) -> Result<Value, Error> {
    let own = match value.kind() {
        ValueKind::String => of_text(value.as_str().unwrap_or_default(), name, args),
        ValueKind::Seq | ValueKind::Iterable => of_list(value, name, args),
        ValueKind::Map => of_mapping(value, name, args),
        _ => of_number(value, name),
    };
    match own {
        Err(error) if error.kind() == ErrorKind::UnknownMethod => {
            minijinja_contrib::pycompat::unknown_method_callback(state, value, name, args)
        }
        own => own,
    }
}

fn wrong(what: &'static str) -> Error {
    Error::new(ErrorKind::InvalidOperation, what)
}

fn of_text(text: &str, name: &str, args: &[Value]) -> Result<Value, Error> {
    let tuple = |parts: [&str; 3]| tuple(parts.map(Value::from).into());
    Ok(match name {
        "format" => formatted(text, Arguments::of(args))?,
        "join" => {
            let (all,): (&Value,) = from_args(args)?;
            let all = items(all)?;
            let texts: Option<Vec<&str>> = all.iter().map(Value::as_str).collect();
            Value::from(
                texts
                    .filter(|all| all.len().saturating_mul(text.len()) <= PADDED << 4)
                    .ok_or_else(|| wrong("join takes only texts"))?
                    .join(text),
            )
        }
        "title" => Value::from(titled(text)),
        "istitle" => Value::from(text.contains(char::is_uppercase) && titled(text) == text),
        "expandtabs" => {
            let (size,): (Option<u8>,) = from_args(args)?;
            Value::from(without_tabs(text, size.unwrap_or(8).into()))
        }
        "split" | "rsplit" => {
            let (separator, most) = splitting(args)?;
            split(text, separator.as_deref(), most, name == "rsplit")?.into_iter().map(Value::from).collect()
        }
        "partition" => {
            let (separator,): (&str,) = from_args(args)?;
            tuple(text.split_once(separator).map_or([text, "", ""], |(before, behind)| [before, separator, behind]))
        }
        "rpartition" => {
            let (separator,): (&str,) = from_args(args)?;
            tuple(text.rsplit_once(separator).map_or(["", "", text], |(before, behind)| [before, separator, behind]))
        }
        "removeprefix" => {
            let (prefix,): (&str,) = from_args(args)?;
            Value::from(text.strip_prefix(prefix).unwrap_or(text))
        }
        "removesuffix" => {
            let (suffix,): (&str,) = from_args(args)?;
            Value::from(text.strip_suffix(suffix).unwrap_or(text))
        }
        "index" | "rindex" => {
            let (part,): (&str,) = from_args(args)?;
            let found = if name == "index" { text.find(part) } else { text.rfind(part) };
            let at = found.ok_or_else(|| wrong("index: the text does not contain that part"))?;
            Value::from(text.get(..at).unwrap_or_default().chars().count())
        }
        "ljust" | "rjust" | "center" | "zfill" => padded(text, name, args)?,
        "swapcase" => {
            let () = from_args(args)?;
            let swap =
                |c: char| if c.is_uppercase() { c.to_lowercase().to_string() } else { c.to_uppercase().to_string() };
            Value::from(text.chars().map(swap).collect::<String>())
        }
        "casefold" => {
            let () = from_args(args)?;
            // By way of the capitals, `ß` becomes `ss`.
            Value::from(text.to_uppercase().chars().flat_map(char::to_lowercase).collect::<String>())
        }
        "isdecimal" => {
            let () = from_args(args)?;
            Value::from(!text.is_empty() && text.chars().all(|c| c.is_ascii_digit()))
        }
        "isidentifier" => {
            let () = from_args(args)?;
            let first = text.starts_with(|c: char| c.is_alphabetic() || c == '_');
            Value::from(first && text.chars().all(|c| c.is_alphanumeric() || c == '_'))
        }
        // Text is text here; Python's bytes print the same after `decode`.
        "encode" | "decode" => Value::from(text),
        _ => return Err(Error::from(ErrorKind::UnknownMethod)),
    })
}

fn formatted(format: &str, mut arguments: Arguments) -> Result<Value, Error> {
    // A place without a format of its own has the value's text.
    let is_plain = !format.contains(':');
    for value in arguments.plain.iter_mut().chain(arguments.named.iter_mut().map(|(_, value)| value)) {
        *value = if is_plain && value.is_number() { Value::from(text(value)?) } else { for_format(value)? };
    }
    minijinja::formatting::format(minijinja::formatting::FormatStyle::StrFormat, format, &arguments.into_values())
        .map(Value::from)
}

fn titled(text: &str) -> String {
    let mut made = String::with_capacity(text.len());
    for sign in text.chars() {
        if made.ends_with(char::is_alphabetic) {
            made.extend(sign.to_lowercase())
        } else {
            made.extend(sign.to_uppercase())
        }
    }
    made
}

fn without_tabs(text: &str, size: usize) -> String {
    let (mut made, mut column) = (String::new(), 0_usize);
    for sign in text.chars() {
        let (sign, times) = if sign == '\t' { (' ', size - column.checked_rem(size).unwrap_or(0)) } else { (sign, 1) };
        made.extend(std::iter::repeat_n(sign, times));
        column = if matches!(sign, '\n' | '\r') { 0 } else { column + times };
    }
    made
}

fn of_number(value: &Value, name: &str) -> Result<Value, Error> {
    match (name, Number::of(value)) {
        ("bit_length", Some(Number::Whole(number))) => {
            Ok(Value::from(u128::BITS - number.unsigned_abs().leading_zeros()))
        }
        ("is_integer", Some(number)) => Ok(Value::from(number.float().fract() == 0.0)),
        _ => Err(Error::from(ErrorKind::UnknownMethod)),
    }
}

/// Reads `split(sep=none, maxsplit=-1)`.
fn splitting(args: &[Value]) -> Result<(Option<String>, Option<usize>), Error> {
    let (separator, most, named): (Option<&str>, Option<i64>, Kwargs) = from_args(args)?;
    let separator = match separator {
        Some(separator) => Some(separator.to_owned()),
        None => named.get::<Option<String>>("sep")?,
    };
    let most = most.map_or_else(|| named.get::<Option<i64>>("maxsplit"), |most| Ok(Some(most)))?;
    named.assert_all_used()?;
    Ok((separator, most.and_then(|most| usize::try_from(most).ok())))
}

/// Splits a text like Python: without a separator at runs of white space, and with `last` from the end.
pub(super) fn split(
    text: &str,
    separator: Option<&str>,
    most: Option<usize>,
    last: bool,
) -> Result<Vec<String>, Error> {
    let pieces = most.map_or(usize::MAX, |most| most.saturating_add(1));
    let mut found: Vec<&str> = Vec::new();
    match separator {
        Some("") => return Err(wrong("split: the separator is empty")),
        Some(separator) if last => found.extend(text.rsplitn(pieces, separator)),
        Some(separator) => found.extend(text.splitn(pieces, separator)),
        None => {
            let mut rest = if last { text.trim_end() } else { text.trim_start() };
            while !rest.is_empty() && found.len().saturating_add(1) < pieces {
                let cut = if last { rest.rfind(char::is_whitespace) } else { rest.find(char::is_whitespace) };
                let Some(at) = cut else { break };
                let (before, behind) = rest.split_at(at);
                found.push(if last { behind.trim_start() } else { before });
                rest = if last { before.trim_end() } else { behind.trim_start() };
            }
            found.extend(Some(rest).filter(|rest| !rest.is_empty()));
        }
    }
    if last {
        found.reverse();
    }
    Ok(found.into_iter().map(str::to_owned).collect())
}

pub(super) fn padded(text: &str, name: &str, args: &[Value]) -> Result<Value, Error> {
    let (width, fill): (usize, Option<&str>) = from_args(args)?;
    let mut fill = fill.unwrap_or(" ").chars();
    let (Some(fill), None) = (fill.next(), fill.next()) else {
        return Err(wrong("the fill character must be a single character"));
    };
    if width > PADDED {
        return Err(wrong("the width is above 1,048,576"));
    }
    let missing = width.saturating_sub(text.chars().count());
    let pad = |count: usize| std::iter::repeat_n(fill, count).collect::<String>();
    Ok(Value::from(match name {
        "ljust" => format!("{text}{}", pad(missing)),
        "rjust" => format!("{}{text}", pad(missing)),
        "zfill" => {
            let digits = text.strip_prefix(['-', '+']).unwrap_or(text);
            let sign = text.strip_suffix(digits).unwrap_or_default();
            format!("{sign}{}{digits}", "0".repeat(missing))
        }
        _ => {
            // Python puts the odd character to the left if the width is odd.
            let left = missing / 2 + (missing & width & 1);
            format!("{}{text}{}", pad(left), pad(missing - left))
        }
    }))
}

fn of_list(value: &Value, name: &str, args: &[Value]) -> Result<Value, Error> {
    match name {
        "index" => {
            let (item,): (&Value,) = from_args(args)?;
            let at = value.try_iter()?.position(|one| one == *item);
            at.map(Value::from).ok_or_else(|| wrong("index: not in the list"))
        }
        "copy" => {
            let () = from_args(args)?;
            quietly(|| items(value)).map(lazy::values)
        }
        _ => Err(Error::from(ErrorKind::UnknownMethod)),
    }
}

fn of_mapping(value: &Value, name: &str, args: &[Value]) -> Result<Value, Error> {
    let all = || from_args::<()>(args).and_then(|()| quietly(|| entries(value)));
    Ok(match name {
        "copy" => lazy::entries(all()?),
        "keys" => Value::from(items(value)?),
        "values" => lazy::values(all()?.into_iter().map(|(_, item)| item).collect()),
        "items" => all()?.into_iter().map(|(key, item)| tuple(vec![key, item])).collect(),
        _ => return Err(Error::from(ErrorKind::UnknownMethod)),
    })
}
