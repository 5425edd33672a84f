//! Markers: the values of expressions that are undefined or have failed.
//!
//! As in Ansible, a marker travels through an expression like any value, and fails the template only where it is used. `calls.rs` has the rule
//! for filters, tests, methods and functions. Their code need not know of markers: a list or mapping that hands one out [`note`]s it.

use std::cell::Cell;
use std::fmt;
use std::sync::{Arc, OnceLock};

use minijinja::value::{Object, ObjectRepr, Value};
use minijinja::{Error, ErrorKind};

use super::failure::{Failure, Sort};
use super::syntax::tree::Span;
use crate::inventory::Place;

thread_local! {
    /// The first marker that the current call has met.
    static MET: Cell<Option<Marker>> = const { Cell::new(None) };
}

/// A template that is being rendered.
#[derive(Debug)]
pub(crate) struct Origin {
    pub(crate) place: Place,
    pub(crate) text: Arc<str>,
}

/// The expression that gave a marker.
pub(crate) struct Site {
    pub(crate) origin: Arc<Origin>,
    pub(crate) span: Span,
    /// Where its last filter, test or method begins.
    pub(crate) focus: usize,
}

/// What is wrong. Most markers end at a `default`, so the message is only made when it is needed.
pub(crate) enum Cause {
    /// The variable at the site is not defined.
    Variable,
    /// A value lacks the part at the site.
    Part {
        whole: Value,
        key: Value,
    },
    /// An item of a filter's input lacks an attribute.
    OfItem {
        whole: Value,
        key: Value,
    },
    /// The expression at the site gives nothing, perhaps for this reason.
    Nothing(Option<String>),
    Error(Error),
    /// A variable, a file or a lookup has failed in its own place.
    Failure(Failure),
}

/// A value that is undefined or has failed.
#[derive(Clone, Debug)]
pub(crate) struct Marker(Arc<Marked>);

struct Marked {
    cause: Cause,
    site: OnceLock<Site>,
}

impl Marker {
    pub(crate) fn new(cause: Cause) -> Self {
        Self(Arc::new(Marked { cause, site: OnceLock::new() }))
    }

    /// Returns the marker that a value is, if it is one.
    pub(crate) fn of(value: &Value) -> Option<Self> {
        value.downcast_object().map(Self)
    }

    /// Gives the marker its site, unless it has one.
    pub(crate) fn at(self, origin: &Arc<Origin>, span: &Span, focus: usize) -> Self {
        self.0.site.get_or_init(|| Site { origin: Arc::clone(origin), span: span.clone(), focus });
        self
    }

    pub(crate) fn cause(&self) -> &Cause {
        &self.0.cause
    }

    pub(crate) fn site(&self) -> Option<&Site> {
        self.0.site.get()
    }

    /// Whether `default` and `is defined` forgive it.
    pub(crate) fn is_undefined(&self) -> bool {
        match self.cause() {
            Cause::Error(error) => error.kind() == ErrorKind::UndefinedError,
            Cause::Failure(failure) => failure.sort == Sort::Undefined,
            _ => true,
        }
    }

    pub(crate) fn into_value(self) -> Value {
        Value::from_dyn_object(self.0)
    }
}

impl From<Error> for Marker {
    fn from(error: Error) -> Self {
        Self::new(Cause::Error(error))
    }
}

impl From<Failure> for Marker {
    fn from(failure: Failure) -> Self {
        Self::new(Cause::Failure(failure))
    }
}

impl Object for Marked {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }
}

impl fmt::Debug for Marked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("undefined")
    }
}

pub(crate) fn is_marker(value: &Value) -> bool {
    value.downcast_object_ref::<Marked>().is_some()
}

/// Whether a value is undefined: a marker that `default` forgives, or the result of an `if` without `else`.
pub(crate) fn is_undefined(value: &Value) -> bool {
    value.is_undefined() || Marker::of(value).is_some_and(|marker| marker.is_undefined())
}

/// Returns a value that is about to be used, or its marker.
pub(crate) fn used(value: Value) -> Result<Value, Marker> {
    Marker::of(&value).map_or(Ok(value), Err)
}

/// Notes that the current call has met this value, if it is a marker. The call then gives the marker, whatever it makes of it.
pub(crate) fn note(value: Value) -> Value {
    if let Some(marker) = Marker::of(&value) {
        MET.set(MET.take().or(Some(marker)));
    }
    value
}

/// Returns the result of `act`, or the first marker that it has met.
pub(crate) fn watching<T>(act: impl FnOnce() -> T) -> Result<T, Marker> {
    let around = MET.take();
    let result = act();
    MET.replace(around).map_or(Ok(result), Err)
}

/// Returns the result of `act`, which deals with markers itself.
pub(crate) fn quietly<T>(act: impl FnOnce() -> T) -> T {
    let around = MET.take();
    let result = act();
    MET.set(around);
    result
}
