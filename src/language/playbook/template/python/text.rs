//! The text of a value, as Python's `str` and `repr` write it.

use std::borrow::Cow;
use std::fmt::Write as _;

use minijinja::Error;
use minijinja::value::{Value, ValueKind};

use super::super::failure::{spent, wrong};
use super::super::marker::{is_marker, note};
use super::super::omit::is_omit;
use super::super::output::OUTPUT;
use super::super::owned::Owned;

/// The maximum depth of a value: writing recurses.
const DEPTH: usize = 200;

/// Returns `str(value)`.
pub(crate) fn text(value: &Value) -> Result<Cow<'_, str>, Error> {
    Writer { made: String::new(), is_output: false }.text(value)
}

/// Returns the text that a template outputs for a value. Ansible first makes lists of tuples, and drops `omit`.
pub(crate) fn output(value: &Value) -> Result<Cow<'_, str>, Error> {
    Writer { made: String::new(), is_output: true }.text(value)
}

/// Returns `repr(value)`.
pub(crate) fn quoted(value: &Value) -> Result<String, Error> {
    let mut writer = Writer { made: String::new(), is_output: false };
    writer.value(value, 0)?;
    Ok(writer.made)
}

/// Returns a number with a fraction. It has an exponent from 10^16 on, and below 10^-4.
pub(crate) fn float(number: f64) -> String {
    let text = format!("{number:?}");
    match text.split_once('e') {
        Some((digits, exponent)) => format!("{digits}e{:+03}", exponent.parse::<i32>().unwrap_or_default()),
        None => text.to_lowercase(),
    }
}

/// Escapes a text for HTML and XML.
pub(crate) fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&#34;").replace('\'', "&#39;")
}

struct Writer {
    made: String,
    is_output: bool,
}

impl Writer {
    fn text(mut self, value: &Value) -> Result<Cow<'_, str>, Error> {
        match value.as_str() {
            Some(text) => Ok(Cow::Borrowed(text)),
            None if value.is_undefined() => Ok(Cow::Borrowed("")),
            None => self.value(value, 0).map(|()| Cow::Owned(self.made)),
        }
    }

    fn value(&mut self, value: &Value, depth: usize) -> Result<(), Error> {
        if self.made.len() > OUTPUT {
            return Err(spent());
        }
        // Writing to a String can't fail.
        match value.kind() {
            _ if depth > DEPTH => return Err(wrong(format!("lists and mappings are nested more than {DEPTH} deep"))),
            _ if is_marker(value) => drop(note(value.clone())),
            ValueKind::Undefined => return Err(minijinja::ErrorKind::UndefinedError.into()),
            ValueKind::Number if !value.is_integer() => self.made.push_str(&float(f64::try_from(value.clone())?)),
            ValueKind::Seq | ValueKind::Iterable => self.list(value, depth)?,
            ValueKind::Map => self.mapping(value, depth)?,
            ValueKind::Plain => drop(write!(self.made, "{value}")),
            _ => drop(write!(self.made, "{value:?}")),
        }
        Ok(())
    }

    fn list(&mut self, list: &Value, depth: usize) -> Result<(), Error> {
        let (is_tuple, is_output) = (list.is_tuple() && !self.is_output, self.is_output);
        self.made.push(if is_tuple { '(' } else { '[' });
        for (at, item) in list.try_iter()?.filter(|item| !(is_output && is_omit(item))).enumerate() {
            self.made.push_str(if at > 0 { ", " } else { "" });
            self.value(&item, depth + 1)?;
        }
        self.made.push_str(match list.len() {
            Some(1) if is_tuple => ",)",
            _ if is_tuple => ")",
            _ => "]",
        });
        Ok(())
    }

    fn mapping(&mut self, mapping: &Value, depth: usize) -> Result<(), Error> {
        let own = || mapping.as_object().and_then(|object| object.try_iter_pairs()).into_iter().flatten().collect();
        let mut entries: Vec<(Value, Value)> = Owned::entries_of(mapping).unwrap_or_else(own);
        entries.retain(|(_, item)| !(self.is_output && is_omit(item)));
        self.made.push('{');
        for (at, (key, item)) in entries.iter().enumerate() {
            self.made.push_str(if at > 0 { ", " } else { "" });
            self.value(key, depth + 1)?;
            self.made.push_str(": ");
            self.value(item, depth + 1)?;
        }
        self.made.push('}');
        Ok(())
    }
}
