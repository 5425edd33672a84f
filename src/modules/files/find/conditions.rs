//! The conditions of a task that need nothing but a file's name and attributes.

use serde_json::Value;

use crate::events::Fault;
use crate::inventory::matches;
use crate::playbook::patterns::{Flags, Pattern};
use crate::writing::attributes::{Mode, Sort};
use crate::{Call, Failure};

use super::walk::Found;

/// What names are compared with.
enum Names {
    Glob(String),
    /// An expression for the start of the name.
    Start(Pattern),
}

impl Names {
    fn fit(&self, name: &str) -> Result<bool, Failure> {
        Ok(match self {
            Self::Glob(glob) => matches(glob, name),
            Self::Start(pattern) => pattern.is_match(name)?,
        })
    }
}

/// Whether one of the patterns fits the name.
fn any(patterns: &[Names], name: &str) -> Result<bool, Failure> {
    for pattern in patterns {
        if pattern.fit(name)? {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(super) struct Conditions {
    patterns: Vec<Names>,
    excludes: Vec<Names>,
    kind: Option<char>,
    hidden: bool,
    /// Seconds; negative for a maximum.
    age: Option<i64>,
    stamp: usize,
    /// Bytes; negative for a maximum.
    size: Option<i64>,
    mode: Option<u32>,
    exact: bool,
}

impl Conditions {
    pub(super) fn of(call: &Call<'_>) -> Result<Self, Failure> {
        if call.args.get("limit").and_then(Value::as_i64).is_some_and(|limit| limit <= 0) {
            return Err(wrong(call, "limit must be greater than 0"));
        }
        let mode = match call.args.get("mode") {
            Some(value) if !value.is_string() => {
                return Err(wrong(call, "argument 'mode' is not a string; write it in quotes"));
            }
            Some(value) if value != "" => {
                Mode::from_value(value).map_err(|why| wrong(call, &why))?.bits(Some(0), Sort::File, None)
            }
            _ => None,
        };
        Ok(Self {
            patterns: patterns(call, "patterns")?,
            excludes: patterns(call, "excludes")?,
            kind: match call.text("file_type") {
                Some("any") => None,
                Some("directory") => Some('d'),
                Some("link") => Some('l'),
                _ => Some('f'),
            },
            hidden: call.flag("hidden"),
            age: amount(call, "age", &[("s", 1), ("m", 60), ("h", 3600), ("d", 86_400), ("w", 604_800)])?,
            stamp: match call.text("age_stamp") {
                Some("atime") => 0,
                Some("ctime") => 2,
                _ => 1,
            },
            size: amount(call, "size", &[("b", 1), ("k", 1 << 10), ("m", 1 << 20), ("g", 1 << 30), ("t", 1 << 40)])?,
            mode,
            exact: call.flag("exact_mode"),
        })
    }

    pub(super) fn meets(&self, found: &Found) -> Result<bool, Failure> {
        let name = found.path.rsplit('/').next().unwrap_or_default();
        let size = i64::try_from(found.size).unwrap_or(i64::MAX);
        let fits = (self.hidden || !name.starts_with('.'))
            && self.kind.is_none_or(|kind| kind == found.kind)
            && self.age.is_none_or(|age| {
                let seconds = found.ages.get(self.stamp).copied().unwrap_or_default();
                if age >= 0 { seconds >= age as f64 } else { seconds <= age.unsigned_abs() as f64 }
            })
            // Only files have a size that counts.
            && (found.kind != 'f'
                || self.size.is_none_or(|wanted| if wanted >= 0 { size >= wanted } else { size <= wanted.saturating_abs() }))
            && self.mode.is_none_or(|mode| if self.exact { found.mode == mode } else { found.mode & mode != 0 });
        Ok(fits && (self.patterns.is_empty() || any(&self.patterns, name)?) && !any(&self.excludes, name)?)
    }
}

/// Returns the patterns of an argument, without empty ones.
fn patterns(call: &Call<'_>, name: &str) -> Result<Vec<Names>, Failure> {
    let given = call.args.get(name).and_then(Value::as_array).into_iter().flatten();
    let texts = given.map(|value| value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned));
    texts.filter(|text| !text.is_empty()).map(|text| pattern(call, text)).collect()
}

fn pattern(call: &Call<'_>, text: String) -> Result<Names, Failure> {
    if !call.flag("use_regex") {
        return Ok(Names::Glob(text));
    }
    Pattern::new(&format!("^(?:{text})"), Flags::default())
        .map(Names::Start)
        .map_err(|error| wrong(call, &error.to_string()))
}

/// Returns the number in an argument, multiplied by the factor of its unit.
fn amount(call: &Call<'_>, name: &str, units: &[(&str, i64)]) -> Result<Option<i64>, Failure> {
    let Some(text) = call.text(name).map(str::to_lowercase) else { return Ok(None) };
    let unit = units.iter().find_map(|(unit, factor)| Some((text.strip_suffix(unit)?, *factor)));
    let (number, factor) = unit.unwrap_or((text.as_str(), 1));
    let number = number.parse::<i64>().map_err(|_| wrong(call, &format!("failed to process {name}: `{text}`")))?;
    Ok(Some(number.saturating_mul(factor)))
}

fn wrong(call: &Call<'_>, what: &str) -> Failure {
    Failure::on(Fault::Failed, call.host, format!("find: {what}"))
}
