//! Filters on text.

use minijinja::value::{Kwargs, Rest, Value, ValueKind};
use minijinja::{Environment, Error, State};

use super::super::marker::is_marker;
use super::super::methods::{self, padded};
use super::super::python::{self, arithmetic};
use super::wrong;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("quote", |value: &Value| {
        Ok::<_, Error>(quoted(&if value.is_none() { String::new() } else { text(value)? }))
    });
    env.add_filter("type_debug", type_debug);
    env.add_filter("split", split);
    env.add_filter("indent", indent);
    env.add_filter("comment", comment);
    env.add_filter("wordcount", |value: &Value| {
        Ok::<_, Error>(
            text(value)?.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty()).count(),
        )
    });
    env.add_filter(
        "string",
        |value: &Value| if value.as_str().is_some() { Ok(value.clone()) } else { text(value).map(Value::from) },
    );
    env.add_filter("safe", |value: &Value| text(value).map(Value::from_safe_string));
    env.add_filter("lower", |value: &Value| text(value).map(|text| text.to_lowercase()));
    env.add_filter("upper", |value: &Value| text(value).map(|text| text.to_uppercase()));
    env.add_filter("capitalize", |value: &Value| text(value).map(|text| capitalized(&text)));
    env.add_filter("title", |value: &Value| {
        text(value).map(|text| {
            text.split_inclusive(|c: char| c.is_whitespace() || "-({[<".contains(c))
                .map(capitalized)
                .collect::<String>()
        })
    });
    env.add_filter("trim", |value: &Value, signs: Option<&str>| {
        text(value).map(|text| {
            text.trim_matches(|c: char| signs.map_or(c.is_whitespace(), |signs| signs.contains(c))).to_owned()
        })
    });
    env.add_filter("replace", replace);
    env.add_filter("format", format);
    env.add_filter("center", |value: &Value, width: Option<usize>, options: Kwargs| {
        let width = width.or(options.get::<Option<usize>>("width")?).unwrap_or(80);
        options.assert_all_used()?;
        if width > 10_000 {
            return Err(wrong("center: the width is above 10,000"));
        }
        padded(&text(value)?, "center", &[Value::from(width)])
    });
}

/// Returns the text of a value, as Python's `str` gives it.
pub(super) fn text(value: &Value) -> Result<String, Error> {
    python::text::text(value).map(String::from)
}

fn capitalized(text: &str) -> String {
    let mut signs = text.chars();
    signs.next().into_iter().flat_map(char::to_uppercase).collect::<String>() + &signs.as_str().to_lowercase()
}

/// `replace(old, new, count=none)`.
fn replace(
    state: &State<'_, '_>,
    value: &Value,
    old: &Value,
    new: &Value,
    count: Option<i64>,
) -> Result<String, Error> {
    let (text, old, new) = (text(value)?, text(old)?, text(new)?);
    let count = count.and_then(|count| usize::try_from(count).ok()).unwrap_or(usize::MAX);
    charge(state, text.matches(&old).take(count).count().saturating_mul(new.len()))?;
    Ok(text.replacen(&old, &new, count))
}

/// `type_debug`: Python's name for the type of a value, as Ansible prints it.
fn type_debug(value: &Value) -> Result<&'static str, Error> {
    Ok(match value.kind() {
        _ if is_marker(value) => "UndefinedMarker",
        _ if value.is_tuple() => "tuple",
        ValueKind::None => "NoneType",
        ValueKind::Bool => "bool",
        ValueKind::Number if value.is_integer() => "int",
        ValueKind::Number => "float",
        ValueKind::String => "str",
        ValueKind::Bytes => "bytes",
        ValueKind::Map => "dict",
        ValueKind::Seq | ValueKind::Iterable => "list",
        _ => "object",
    })
}

/// Quotes a text as one word for a POSIX shell, like Python's `shlex.quote`.
fn quoted(text: &str) -> String {
    let safe = |c: char| c.is_ascii_alphanumeric() || "@%+=:,./-_".contains(c);
    if !text.is_empty() && text.chars().all(safe) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', "'\"'\"'"))
}

/// Splits a text like Python's `str.split`: without a separator, it splits at runs of white space and gives no empty pieces.
fn split(value: &Value, separator: Option<&str>, most: Option<i64>) -> Result<Vec<String>, Error> {
    methods::split(&text(value)?, separator, most.and_then(|most| usize::try_from(most).ok()), false)
}

/// `indent(width=4, first=false, blank=false)`; the width may also be a text.
fn indent(
    value: &Value,
    width: Option<Value>,
    first: Option<bool>,
    blank: Option<bool>,
    options: Kwargs,
) -> Result<String, Error> {
    let width = width.map_or_else(|| options.get::<Option<Value>>("width"), |w| Ok(Some(w)))?;
    let first = first.map_or_else(|| options.get::<Option<bool>>("first"), |f| Ok(Some(f)))?.unwrap_or(false);
    let blank = blank.map_or_else(|| options.get::<Option<bool>>("blank"), |b| Ok(Some(b)))?.unwrap_or(false);
    options.assert_all_used()?;
    let prefix = match width {
        None => "    ".to_owned(),
        Some(width) => match usize::try_from(width.clone()) {
            Ok(columns) if columns <= 1_000 => " ".repeat(columns),
            Ok(_) => return Err(wrong("indent: the width is above 1,000")),
            Err(_) => text(&width)?,
        },
    };
    let text = text(value)?;
    if text.matches('\n').count().saturating_mul(prefix.len()) > 16 << 20 {
        return Err(wrong("indent: more than 16 MiB of indentation"));
    }
    let indented = text.split('\n').enumerate().map(|(index, line)| {
        let wanted = if index == 0 { first } else { blank || !line.is_empty() };
        if wanted { format!("{prefix}{line}") } else { line.to_owned() }
    });
    Ok(indented.collect::<Vec<_>>().join("\n"))
}

/// Charges the budget for text before a filter makes it: one step per 64 bytes.
pub(super) fn charge(state: &State<'_, '_>, bytes: usize) -> Result<(), Error> {
    state.consume_fuel(u64::try_from(bytes / 64).unwrap_or(u64::MAX))
}

/// `comment('plain', decoration='# ', …)`: makes a comment of a text, in one of Ansible's styles or with own parts.
fn comment(value: &Value, style: Option<&str>, options: Kwargs) -> Result<String, Error> {
    let style = style.map_or_else(|| options.get::<Option<&str>>("style"), |style| Ok(Some(style)))?.unwrap_or("plain");
    let (beginning, decoration, end) = match style {
        "plain" => ("", "# ", ""),
        "erlang" => ("", "% ", ""),
        "c" => ("", "// ", ""),
        "cblock" => ("/*", " * ", " */"),
        "xml" => ("<!--", " - ", "-->"),
        _ => return Err(wrong("comment has the styles plain, erlang, c, cblock and xml")),
    };
    let part = |name: &str, default: &str| {
        options.get::<Option<String>>(name).map(|own| own.unwrap_or_else(|| default.to_owned()))
    };
    let count = |name: &str| options.get::<Option<usize>>(name).map(|count| count.unwrap_or(1).min(1_000));
    let (beginning, end, newline) = (part("beginning", beginning)?, part("end", end)?, part("newline", "\n")?);
    let decoration = part("decoration", decoration)?;
    let (prefix, postfix) = (part("prefix", decoration.trim_end())?, part("postfix", decoration.trim_end())?);
    let (before, behind) = (count("prefix_count")?, count("postfix_count")?);
    // Ansible ignores other arguments.
    if newline.is_empty() {
        return Err(wrong("comment: newline is empty"));
    }
    let first = if beginning.is_empty() { String::new() } else { format!("{beginning}{newline}") };
    let above = match prefix.as_str() {
        "" => String::new(),
        line if line == newline => newline.repeat(before),
        line => format!("{line}{newline}").repeat(before),
    };
    let lines = text(value)?.replace(&newline, &format!("{newline}{decoration}"));
    // Lines without text have no white space at their end.
    let bare = format!("{}{newline}", decoration.trim_end());
    let lines = format!("{decoration}{lines}").replace(&format!("{decoration}{newline}"), &bare);
    let below = format!("{newline}{postfix}").repeat(behind);
    let last = if end.is_empty() { String::new() } else { format!("{newline}{end}") };
    Ok(format!("{first}{above}{lines}{below}{last}"))
}

/// `format(…)`: the same as `%`.
fn format(state: &mut State<'_, '_>, value: &Value, plain: Rest<Value>, named: Kwargs) -> Result<Value, Error> {
    let named = python::items::entries(&Value::from(named))?;
    let values = if named.is_empty() { plain.0 } else { vec![Value::from_pairs(named)] };
    arithmetic::formatted(state, &Value::from(text(value)?), values)
}
