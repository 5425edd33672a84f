//! The tests that Ansible adds to Jinja: `is failed`, `is version(…)`, `is match(…)`.

mod files;
mod of_jinja;

use std::cmp::Ordering;

use minijinja::value::{Kwargs, Value, ValueKind};
use minijinja::{Environment, Error, ErrorKind};

use super::filters::regexes::flags;
use super::python::items::items;
use super::python::order::contains;
use super::python::text::text;
use crate::playbook::patterns::Pattern;

/// Adds all tests to the engine.
pub(super) fn add(env: &mut Environment<'static>) {
    for name in ["failed", "failure"] {
        env.add_test(name, |r: &Value| flag(r, "failed"));
    }
    for name in ["succeeded", "success", "successful"] {
        env.add_test(name, |r: &Value| flag(r, "failed").map(|failed| !failed));
    }
    for name in ["changed", "change"] {
        env.add_test(name, changed);
    }
    for name in ["skipped", "skip"] {
        env.add_test(name, |r: &Value| flag(r, "skipped"));
    }
    env.add_test("unreachable", |r: &Value| flag(r, "unreachable"));
    env.add_test("reachable", |r: &Value| flag(r, "unreachable").map(|lost| !lost));
    env.add_test("finished", |r: &Value| number_flag(r, "finished"));
    env.add_test("started", |r: &Value| number_flag(r, "started"));
    env.add_test("timedout", |r: &Value| flag(r, "timedout"));
    env.add_test("truthy", truthy);
    env.add_test("falsy", |v: &Value, o: Kwargs| truthy(v, o).map(|truthy| !truthy));
    for name in ["nan", "isnan"] {
        env.add_test(name, |v: &Value| Ok::<_, Error>(f64::try_from(v.clone()).is_ok_and(f64::is_nan)));
    }
    env.add_test("uri", |v: &Value, schemes: Option<Vec<String>>| uri(v, &schemes.unwrap_or_default(), false));
    env.add_test("url", |v: &Value, schemes: Option<Vec<String>>| uri(v, &schemes.unwrap_or_default(), true));
    env.add_test("urn", |v: &Value| uri(v, &["urn".to_owned()], false));
    env.add_test("callable", |v: &Value| Ok::<_, Error>(v.kind() == ValueKind::Plain));
    for name in ["version", "version_compare"] {
        env.add_test(name, version);
    }
    env.add_test("match", |v: &Value, p: &str, o: Kwargs| found(v, p, &o, "match"));
    env.add_test("search", |v: &Value, p: &str, o: Kwargs| found(v, p, &o, "search"));
    env.add_test("regex", |v: &Value, p: &str, o: Kwargs| {
        let how = o.get::<Option<&str>>("match_type")?.unwrap_or("search").to_owned();
        found(v, p, &o, &how)
    });
    for name in ["subset", "issubset"] {
        env.add_test(name, |a: &Value, b: &Value| within(a, b));
    }
    for name in ["superset", "issuperset"] {
        env.add_test(name, |a: &Value, b: &Value| within(b, a));
    }
    env.add_test("contains", |list: &Value, item: &Value| contains(list, item));
    env.add_test("any", |list: &Value| Ok::<_, Error>(items(list)?.into_iter().any(|item| item.is_true())));
    env.add_test("all", |list: &Value| Ok::<_, Error>(items(list)?.into_iter().all(|item| item.is_true())));
    files::add(env);
    of_jinja::add(env);
}

/// Returns a flag of a task's result; a missing flag is false (`plugins/test/core.py` of ansible-core).
fn flag(result: &Value, name: &str) -> Result<bool, Error> {
    if result.kind() != ValueKind::Map {
        let what = format!("`is {name}` and similar tests need a registered result, not {}", result.kind());
        return Err(Error::new(ErrorKind::InvalidOperation, what));
    }
    result.get_attr(name).map(|value| value.is_true())
}

/// Returns whether a result is changed; the result of a loop is changed if any of its items is.
fn changed(result: &Value) -> Result<bool, Error> {
    if flag(result, "changed")? {
        return Ok(true);
    }
    let items = result.get_attr("results")?;
    if items.kind() != ValueKind::Seq {
        return Ok(false);
    }
    Ok(items.try_iter()?.any(|item| item.get_attr("changed").is_ok_and(|value| value.is_true())))
}

/// Returns `finished` or `started`, which `async` sets to 0 or 1; without them, the task ran synchronously.
fn number_flag(result: &Value, name: &str) -> Result<bool, Error> {
    flag(result, name)?;
    result.get_attr(name).map(|value| value.is_undefined() || value.is_true())
}

/// `truthy(convert_bool=false)`: with `convert_bool`, words such as `no` are not true.
fn truthy(value: &Value, options: Kwargs) -> Result<bool, Error> {
    let convert = options.get::<Option<bool>>("convert_bool")?.unwrap_or(false);
    options.assert_all_used()?;
    let word = value.as_str().filter(|_| convert).and_then(crate::inventory::truth);
    Ok(word.unwrap_or_else(|| value.is_true()))
}

/// Returns whether a text is a URI with one of the schemes, if any are given, and for a URL with a host too.
fn uri(value: &Value, schemes: &[String], has_host: bool) -> Result<bool, Error> {
    let text = text(value)?.into_owned();
    let (scheme, rest) = match text.split_once(':') {
        Some((scheme, rest)) if scheme.starts_with(|c: char| c.is_ascii_alphabetic()) => (scheme.to_lowercase(), rest),
        _ => (String::new(), text.as_str()),
    };
    let host = rest.strip_prefix("//").is_some_and(|rest| !rest.is_empty() && !rest.starts_with(['/', '?', '#']));
    let is_known = schemes.is_empty() || schemes.contains(&scheme);
    Ok(is_known && (!has_host || host || scheme == "file"))
}

fn found(value: &Value, pattern: &str, options: &Kwargs, how: &str) -> Result<bool, Error> {
    let flags = flags(options)?;
    let text = text(value)?.into_owned();
    let pattern = match how {
        "search" => pattern.to_owned(),
        "match" => format!("\\A(?:{pattern})"),
        "fullmatch" => format!("\\A(?:{pattern})\\z"),
        _ => return Err(Error::new(ErrorKind::InvalidOperation, "match_type must be search, match or fullmatch")),
    };
    Ok(Pattern::new(&pattern, flags)?.is_match(&text)?)
}

fn within(part: &Value, whole: &Value) -> Result<bool, Error> {
    let whole = items(whole)?;
    Ok(items(part)?.iter().all(|item| whole.contains(item)))
}

/// `version(other, operator='==', strict=false, version_type='loose')`.
fn version(
    value: &Value,
    other: &Value,
    operator: Option<&str>,
    strict: Option<bool>,
    options: Kwargs,
) -> Result<bool, Error> {
    let operator = operator.map_or_else(|| options.get::<Option<&str>>("operator"), |o| Ok(Some(o)))?.unwrap_or("==");
    let strict = strict.map_or_else(|| options.get::<Option<bool>>("strict"), |s| Ok(Some(s)))?;
    let kind = match (strict, options.get::<Option<&str>>("version_type")?) {
        (Some(_), Some(_)) => {
            return Err(Error::new(ErrorKind::InvalidOperation, "version takes strict or version_type, not both"));
        }
        (Some(true), None) => "strict",
        (_, kind) => kind.unwrap_or("loose"),
    };
    let (a, b) = (text(value)?.into_owned(), text(other)?.into_owned());
    if a.is_empty() || b.is_empty() {
        return Err(Error::new(ErrorKind::InvalidOperation, "one of the versions to compare is empty"));
    }
    let order = match kind {
        "loose" => loose_order(&a, &b)?,
        "strict" => strict_version(&a)?.cmp(&strict_version(&b)?),
        "semver" | "semantic" => semantic(&a)?.cmp_precedence(&semantic(&b)?),
        "pep440" => of_python(&a)?.cmp(&of_python(&b)?),
        _ => {
            return Err(Error::new(
                ErrorKind::InvalidOperation,
                "version_type must be loose, strict, semver or pep440",
            ));
        }
    };
    options.assert_all_used()?;
    match operator {
        "==" | "=" | "eq" => Ok(order.is_eq()),
        "<" | "lt" => Ok(order.is_lt()),
        "<=" | "le" => Ok(order.is_le()),
        ">" | "gt" => Ok(order.is_gt()),
        ">=" | "ge" => Ok(order.is_ge()),
        "!=" | "<>" | "ne" => Ok(order.is_ne()),
        _ => Err(Error::new(ErrorKind::InvalidOperation, format!("there is no version operator `{operator}`"))),
    }
}

fn semantic(text: &str) -> Result<semver::Version, Error> {
    let bad = |_| Error::new(ErrorKind::InvalidOperation, "not a semantic version such as 2.1.0-rc.1");
    semver::Version::parse(text).map_err(bad)
}

fn of_python(text: &str) -> Result<pep440_rs::Version, Error> {
    text.parse().map_err(|_| Error::new(ErrorKind::InvalidOperation, "not a version of Python, such as 2.1.0rc1"))
}

/// A part of a loose version: `1.10rc2` has the parts 1, 10, rc and 2.
#[derive(Debug, PartialEq, Eq)]
enum Part<'t> {
    Number(u128),
    Word(&'t str),
}

/// Compares versions like distutils' `LooseVersion`: numbers as numbers, words as words, and the longer one is greater.
fn loose_order(a: &str, b: &str) -> Result<Ordering, Error> {
    let (a, b) = (parts(a), parts(b));
    for pair in a.iter().zip(&b) {
        let order = match pair {
            (Part::Number(x), Part::Number(y)) => x.cmp(y),
            (Part::Word(x), Part::Word(y)) => x.cmp(y),
            _ => {
                let what = "these versions can't be compared: one has a number where the other has letters";
                return Err(Error::new(ErrorKind::InvalidOperation, what));
            }
        };
        if order.is_ne() {
            return Ok(order);
        }
    }
    Ok(a.len().cmp(&b.len()))
}

fn parts(text: &str) -> Vec<Part<'_>> {
    let class = |c: char| {
        if c.is_ascii_digit() {
            0
        } else if c == '.' {
            2
        } else if c.is_ascii_lowercase() {
            1
        } else {
            3
        }
    };
    let mut found = Vec::new();
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let size = rest.find(|c| class(c) != class(first)).unwrap_or(rest.len());
        let (part, tail) = rest.split_at(size);
        match part.parse() {
            Ok(number) => found.push(Part::Number(number)),
            Err(_) if class(first) == 2 => {}
            Err(_) => found.push(Part::Word(part)),
        }
        rest = tail;
    }
    found
}

/// Reads `N.N` or `N.N.N`, either with a suffix `aN` or `bN`; a final release is above its alphas and betas.
fn strict_version(text: &str) -> Result<([u64; 3], (u8, u64)), Error> {
    let bad = || Error::new(ErrorKind::InvalidOperation, "not a strict version such as 2.1.0 or 2.1b1");
    let at = text.find(['a', 'b']).unwrap_or(text.len());
    let (numbers, pre) = text.split_at(at);
    let mut fields = [0; 3];
    let mut count = 0;
    for (index, part) in numbers.split('.').enumerate() {
        *fields.get_mut(index).ok_or_else(bad)? = part.parse().map_err(|_| bad())?;
        count += 1;
    }
    if count < 2 {
        return Err(bad());
    }
    let rank = match pre.chars().next() {
        None => (2, 0),
        Some(letter) => (u8::from(letter == 'b'), pre.get(1..).unwrap_or_default().parse().map_err(|_| bad())?),
    };
    Ok((fields, rank))
}
