//! Methods of Python's text, lists and mappings that the engine's own set lacks.

use minijinja::value::{Kwargs, Value, ValueKind, from_args};
use minijinja::{Error, ErrorKind, State};

use super::tokens::{Kind, Token};

/// Methods of Python that only Ansible's templates have; no other value here has one with such a name.
const LACKING: &[&str] = &[
    "as_integer_ratio",
    "astimezone",
    "bit_count",
    "bit_length",
    "expandtabs",
    "format_map",
    "fromkeys",
    "is_integer",
    "isocalendar",
    "isprintable",
    "istitle",
    "maketrans",
    "timetuple",
    "toordinal",
    "translate",
    "tzname",
    "utcoffset",
];

/// What a macro was called with besides its own arguments; only Ansible's templates have it.
pub(super) const OF_MACROS: [&str; 2] = ["varargs", "kwargs"];

/// Returns whether a template has a macro.
pub(super) fn has_macro(tokens: &[Token<'_>]) -> bool {
    tokens.windows(2).any(|window| matches!(window, [tag, word] if tag.text.starts_with("{%") && word.text == "macro"))
}

/// Returns the first use of a method or a name that only Ansible's templates have.
pub(super) fn lacking<'a, 't>(tokens: &'a [Token<'t>]) -> Option<&'a Token<'t>> {
    let calls = tokens.windows(3).filter_map(|window| match window {
        [dot, name, open] if dot.text == "." && open.text == "(" => Some(name),
        _ => None,
    });
    let of_macros = |token: &&Token<'_>| token.kind == Kind::Name && OF_MACROS.contains(&token.text);
    let method = calls.into_iter().find(|name| LACKING.contains(&name.text));
    method.or_else(|| tokens.iter().find(of_macros).filter(|_| has_macro(tokens)))
}

/// The longest text that padding may make.
const PADDED: usize = 1 << 20;

/// Calls a method that is not one of the object's own.
pub(super) fn method(state: &mut State<'_, '_>, value: &Value, name: &str, args: &[Value]) -> Result<Value, Error> {
    let own = match value.kind() {
        ValueKind::String => of_text(value.as_str().unwrap_or_default(), name, args),
        ValueKind::Seq | ValueKind::Iterable => of_list(value, name, args),
        ValueKind::Map => of_mapping(value, name, args),
        _ => Err(Error::from(ErrorKind::UnknownMethod)),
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
    let tuple = |parts: [&str; 3]| parts.into_iter().map(Value::from).collect::<Value>();
    Ok(match name {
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
            Value::from(text.to_lowercase())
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
            Ok(value.try_iter()?.collect())
        }
        _ => Err(Error::from(ErrorKind::UnknownMethod)),
    }
}

fn of_mapping(value: &Value, name: &str, args: &[Value]) -> Result<Value, Error> {
    if name != "copy" {
        return Err(Error::from(ErrorKind::UnknownMethod));
    }
    let () = from_args(args)?;
    let entries = value.try_iter()?.map(|key| value.get_item(&key).map(|item| (key, item)));
    Ok(super::data::map(entries.collect::<Result<Vec<_>, _>>()?))
}
