//! The types of what templates output: a template, macro or block that outputs one value gives the value itself, and not its text.
//!
//! That is Ansible's rule since ansible-core 2.19. Text between braces is a value too, null is none, and several values become one text.
//! The engine only makes texts, so each value is noted while it is written.

use std::borrow::Cow;
use std::cell::RefCell;
use std::fmt;
use std::sync::Arc;

use minijinja::value::{Kwargs, Object, ObjectRepr, Rest, Value, from_args};
use minijinja::{AutoEscape, Environment, Error, Output, State, escape_formatter};

use super::data::is_omit;

thread_local! {
    /// One entry for each template, macro or block that is being rendered, the innermost last.
    static OPEN: RefCell<Vec<Noted>> = const { RefCell::new(Vec::new()) };
}

/// The values that something has output so far.
#[derive(Default)]
struct Noted {
    count: usize,
    /// The first value that is not a text, and the size of its text.
    first: Option<(Value, usize)>,
}

/// What a template gives.
pub(super) enum Filled {
    /// A text: the template output one, or several values.
    Text(String),
    /// The only value that it output, or null if there was none.
    Value(Value),
}

impl Filled {
    pub(super) fn into_value(self) -> Value {
        match self {
            Self::Text(text) => Value::from(text),
            Self::Value(value) => value,
        }
    }

    pub(super) fn into_text(self) -> String {
        match self {
            Self::Text(text) => text,
            Self::Value(value) if value.is_none() || is_omit(&value) => String::new(),
            Self::Value(value) => value.to_string(),
        }
    }
}

/// Adds what rewritten templates call.
pub(super) fn add(env: &mut Environment<'static>) {
    env.set_formatter(write);
    env.add_function("_macro", |value: Value| Value::from_object(Macro(value)));
    env.add_function("_block", begin);
    env.add_function("_keep", |_: Rest<Value>| ());
    env.add_filter("_native", |text: String| end(text).into_value());
}

/// Writes a value as Ansible does, and notes it.
fn write(out: &mut Output<'_>, state: &mut State<'_, '_>, value: &Value) -> Result<(), Error> {
    if value.is_none() {
        // Ansible leaves null out of a text, where plain Jinja writes "None".
        return Ok(());
    }
    let is_first = OPEN.with_borrow_mut(|open| {
        let Some(noted) = open.last_mut() else { return false };
        noted.count += 1;
        noted.count == 1
    });
    let is_omitted = is_omit(value);
    if !is_first || value.as_str().is_some() || !matches!(state.auto_escape(), AutoEscape::None) {
        return if is_omitted { Ok(()) } else { escape_formatter(out, state, value) };
    }
    let text = if is_omitted { String::new() } else { value.to_string() };
    OPEN.with_borrow_mut(|open| {
        if let Some(noted) = open.last_mut() {
            noted.first = Some((value.clone(), text.len()));
        }
    });
    out.write_str(&text).map_err(Error::from)
}

/// Begins to note what a template, a macro or a block outputs.
fn begin() {
    OPEN.with_borrow_mut(|open| open.push(Noted::default()));
}

/// Ends what [`begin`] has begun, and returns what `text` was made of.
fn end(text: String) -> Filled {
    match OPEN.with_borrow_mut(Vec::pop) {
        Some(Noted { count: 0, .. }) if text.is_empty() => Filled::Value(Value::from(())),
        // If the whole text is longer, there was text around the braces.
        Some(Noted { count: 1, first: Some((value, size)) }) if size == text.len() => Filled::Value(value),
        _ => Filled::Text(text),
    }
}

/// Returns what a template gives whose text `render` makes. What is always a text needs no notes.
pub(super) fn filled<E>(is_always_text: bool, render: impl FnOnce() -> Result<String, E>) -> Result<Filled, E> {
    let around = OPEN.with_borrow(Vec::len);
    // What a template outputs while another one is rendered is not output of that one.
    let filled = if is_always_text && around == 0 {
        render().map(Filled::Text)
    } else {
        begin();
        render().map(end)
    };
    // A failure leaves open what it ended.
    OPEN.with_borrow_mut(|open| open.truncate(around));
    filled
}

/// A macro that gives what it outputs in its own type.
#[derive(Debug)]
struct Macro(Value);

impl Object for Macro {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.0.get_item(key).ok().filter(|value| !value.is_undefined())
    }

    fn call(self: &Arc<Self>, state: &mut State<'_, '_>, args: &[Value]) -> Result<Value, Error> {
        let (plain, named): (&[Value], Kwargs) = from_args(args)?;
        let mut args = Cow::Borrowed(args);
        if named.has("caller") {
            // The block of a `{% call %}` is a macro as well.
            let own = |name| named.peek::<Value>(name).unwrap_or_default();
            let own = |name| if name == "caller" { Value::from_object(Self(own(name))) } else { own(name) };
            let named: Kwargs = named.args().map(|name| (name, own(name))).collect();
            args = Cow::Owned([plain, &[Value::from(named)]].concat());
        }
        let text = |value: Value| value.as_str().unwrap_or_default().to_owned();
        filled(false, || self.0.call(state, &args).map(text)).map(Filled::into_value)
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}
