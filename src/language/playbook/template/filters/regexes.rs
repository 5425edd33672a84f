//! Filters with patterns written for Python's `re`.

use minijinja::value::{Kwargs, Rest, Value};
use minijinja::{Environment, Error, State};

use super::text::{charge, text};
use super::wrong;
use crate::playbook::patterns::{Captures, Flags, Pattern, PatternError, Replacement, group};

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("regex_replace", regex_replace);
    env.add_filter("regex_search", regex_search);
    env.add_filter("regex_findall", regex_findall);
    env.add_filter("regex_escape", regex_escape);
}

/// Reads `ignorecase=` and `multiline=`; any keyword that is still unused is an error.
pub(in crate::playbook::template) fn flags(options: &Kwargs) -> Result<Flags, Error> {
    let ignore_case = options.get::<Option<bool>>("ignorecase")?.unwrap_or(false);
    let multi_line = options.get::<Option<bool>>("multiline")?.unwrap_or(false);
    options.assert_all_used()?;
    Ok(Flags { ignore_case, multi_line, dot_all: false })
}

impl From<PatternError> for Error {
    fn from(error: PatternError) -> Self {
        wrong(error.to_string())
    }
}

/// `regex_replace(pattern, replacement='', ignorecase=, multiline=, count=0, mandatory_count=0)`.
fn regex_replace(
    state: &State<'_, '_>,
    value: &Value,
    pattern: &str,
    replacement: Option<&str>,
    options: Kwargs,
) -> Result<String, Error> {
    let replacement = replacement.map_or_else(|| options.get::<Option<&str>>("replacement"), |r| Ok(Some(r)))?;
    let count = options.get::<Option<usize>>("count")?.unwrap_or(0);
    let mandatory = options.get::<Option<usize>>("mandatory_count")?.unwrap_or(0);
    let pattern_of = Pattern::new(pattern, flags(&options)?)?;
    let replacement = Replacement::new(replacement.unwrap_or_default())?;
    let text = text(value)?;
    let mut made = String::new();
    let mut from = 0;
    let (mut charged, mut replaced) = (0, 0);
    for captures in pattern_of.all(&text).take(if count == 0 { usize::MAX } else { count }) {
        let captures = captures?;
        let Some(whole) = captures.get(0) else { continue };
        made.push_str(text.get(from..whole.start()).unwrap_or_default());
        made.push_str(&replacement.expanded(&captures)?);
        from = whole.end();
        replaced += 1;
        if made.len() - charged > 1 << 16 {
            charge(state, made.len() - charged)?;
            charged = made.len();
        }
    }
    if mandatory > 0 && replaced != mandatory {
        return Err(wrong(format!("regex_replace: `{pattern}` matches {replaced} times, not {mandatory}")));
    }
    made.push_str(text.get(from..).unwrap_or_default());
    Ok(made)
}

/// `regex_search(pattern, '\\1', '\\g<name>', …)`: the match, or a list of the requested groups; null if nothing matches.
fn regex_search(value: &Value, pattern: &str, groups: Rest<Value>, options: Kwargs) -> Result<Value, Error> {
    let pattern = Pattern::new(pattern, flags(&options)?)?;
    let text = text(value)?;
    let Some(captures) = pattern.captures(&text)? else { return Ok(Value::from(())) };
    if groups.is_empty() {
        return Ok(Value::from(captures.get(0).map_or("", |m| m.as_str())));
    }
    let mut found = Vec::new();
    for wanted in groups.iter() {
        let wanted = wanted.as_str().unwrap_or_default();
        let name = wanted.strip_prefix("\\g<").and_then(|n| n.strip_suffix('>')).or_else(|| wanted.strip_prefix('\\'));
        let name = name.ok_or_else(|| wrong("regex_search: write a group as '\\\\1' or '\\\\g<name>'"))?;
        found.push(Value::from(group(&captures, name)?));
    }
    Ok(Value::from(found))
}

/// `regex_findall(pattern)`: all matches; with one group, that group of each match; with several, a list of the groups of each match.
fn regex_findall(value: &Value, pattern: &str, options: Kwargs) -> Result<Vec<Value>, Error> {
    let pattern = Pattern::new(pattern, flags(&options)?)?;
    let text = text(value)?;
    let part = |captures: &Captures<'_>, index| Value::from(captures.get(index).map_or("", |m| m.as_str()));
    let found = pattern.all(&text).map(|captures| {
        let captures = captures?;
        Ok(match captures.len() {
            1 => part(&captures, 0),
            2 => part(&captures, 1),
            size => super::super::python::items::tuple((1..size).map(|index| part(&captures, index)).collect()),
        })
    });
    found.collect()
}

/// `regex_escape(re_type='python')`, or `posix_basic` or `posix_extended`.
fn regex_escape(value: &Value, kind: Option<&str>, options: Kwargs) -> Result<String, Error> {
    let kind = kind.map_or_else(|| options.get::<Option<&str>>("re_type"), |kind| Ok(Some(kind)))?;
    options.assert_all_used()?;
    let signs = match kind.unwrap_or("python") {
        "python" => return Ok(escaped(&text(value)?)),
        "posix_basic" => "].[^$*\\",
        "posix_extended" => "^$.*+?[]|(){}\\",
        _ => return Err(wrong("regex_escape: re_type must be python, posix_basic or posix_extended")),
    };
    let with = |c: char| if signs.contains(c) { format!("\\{c}") } else { c.to_string() };
    Ok(text(value)?.chars().map(with).collect())
}

/// Escapes a text like Python's `re.escape`.
fn escaped(text: &str) -> String {
    let mut made = String::with_capacity(text.len());
    for c in text.chars() {
        if "()[]{}?*+-|^$\\.&~# \t\n\r\u{b}\u{c}".contains(c) {
            made.push('\\');
        }
        made.push(c);
    }
    made
}
