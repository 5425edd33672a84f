//! The types of what templates output: a template, macro or block that outputs one value gives the value itself, and not its text.
//!
//! That is Ansible's rule since ansible-core 2.19. Text between braces is a value too, null is none, and several values become one text.

use minijinja::Error;
use minijinja::value::Value;

use super::failure::spent;
use super::marker::{Marker, watching};
use super::omit::is_omit;
use super::output::OUTPUT;
use super::python::text;

/// What something has output so far.
#[derive(Default)]
pub(super) struct Output {
    text: String,
    count: usize,
    /// The value, for as long as it is the only one.
    only: Option<Value>,
    /// The first marker. The rendering goes on after it, as in Ansible.
    marker: Option<Marker>,
    /// Whether this is the output of a whole file.
    pub(super) is_of_file: bool,
    /// Whether an `if` without `else` has given nothing.
    pub(super) has_undefined: bool,
}

impl Output {
    pub(super) fn text(&mut self, text: &str) -> Result<(), Error> {
        self.next()?;
        self.write(text)
    }

    pub(super) fn value(&mut self, value: Value) -> Result<(), Error> {
        self.fail_with(&value);
        if value.is_none() {
            return Ok(());
        }
        self.next()?;
        self.has_undefined |= value.is_undefined();
        if self.count == 1 && !value.is_undefined() {
            self.only = Some(value);
            return Ok(());
        }
        self.write_value(&value)
    }

    /// Makes the result a marker, if this value is one.
    pub(super) fn fail_with(&mut self, value: &Value) {
        self.marker = self.marker.take().or_else(|| Marker::of(value));
    }

    /// Returns the result of a rendering that has ended in this way.
    pub(super) fn finish(self, end: Result<(), Marker>) -> Value {
        match (self.marker.or(end.err()), self.only) {
            (Some(marker), _) => marker.into_value(),
            (None, Some(only)) => only,
            (None, None) if self.count == 0 => Value::from(()),
            (None, None) => Value::from(self.text),
        }
    }

    fn next(&mut self) -> Result<(), Error> {
        self.count += 1;
        self.only.take().map_or(Ok(()), |first| self.write_value(&first))
    }

    fn write_value(&mut self, value: &Value) -> Result<(), Error> {
        match watching(|| text::output(value)) {
            Ok(_) if is_omit(value) => Ok(()),
            Ok(text) => self.write(&text?),
            Err(marker) => {
                self.marker.get_or_insert(marker);
                Ok(())
            }
        }
    }

    fn write(&mut self, text: &str) -> Result<(), Error> {
        if self.text.len() + text.len() > OUTPUT {
            return Err(spent());
        }
        self.text.push_str(text);
        Ok(())
    }
}
