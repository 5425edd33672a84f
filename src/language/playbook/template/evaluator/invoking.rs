//! Calls of filters, tests, methods, functions and macros.

use std::sync::Arc;

use minijinja::value::{Value, ValueKind};
use minijinja::{Error, ErrorKind};

use super::super::arguments::Arguments;
use super::super::engine::Lookup;
use super::super::failure::wrong;
use super::super::marker::{Cause, Marker, is_marker, quietly};
use super::super::native::Output;
use super::super::python::items;
use super::super::syntax::tree::{self, Applied, Argument, CHANGES, Expression, Passed, Span};
use super::super::{calls, changing, lazy, methods, rendering};
use super::Evaluator;
use super::objects::{Home, Macro, Turn};
use crate::ansible::Kind as Plugin;

impl Evaluator<'_> {
    fn arguments(
        &mut self,
        first: Option<Value>,
        written: &[Argument],
        caller: Option<Value>,
    ) -> Result<Arguments, Marker> {
        let mut all = Arguments { plain: Vec::with_capacity(written.len() + 2), named: Vec::new() };
        all.plain.extend(first);
        for Argument { passed, value } in written {
            match passed {
                Passed::ByPosition => all.plain.push(self.value(value)?),
                Passed::ByName(name) => all.named.push((Arc::clone(name), self.value(value)?)),
                Passed::Items => {
                    all.plain.extend(items::items(&self.used(value)?).map_err(|error| self.fault(error, &value.span))?)
                }
                Passed::Entries => {
                    let entries = items::entries(&self.used(value)?).map_err(|error| self.fault(error, &value.span))?;
                    all.named.extend(entries.into_iter().map(|(name, value)| (name.to_string().into(), value)));
                }
            }
        }
        all.named.extend(caller.map(|caller| ("caller".into(), caller)));
        Ok(all)
    }

    /// Gives the markers that a call has made their site.
    fn placed(&self, made: Value, span: &Span, focus: usize) -> Value {
        for marker in Marker::of(&made).into_iter().chain(lazy::markers_in(&made)) {
            marker.at(&self.origin, span, focus);
        }
        made
    }

    pub(super) fn applied(&mut self, plugin: Plugin, applied: &Applied, span: &Span) -> Result<Value, Marker> {
        let Applied { subject, name, name_span, arguments } = applied;
        // These need no password of the run.
        let variable = subject
            .as_name()
            .filter(|own| matches!(&**name, "unvault" | "vault_encrypted") && self.local(own).is_none());
        let subject = match variable.and_then(|name| self.around.encrypted(name)) {
            Some(encrypted) => encrypted,
            None => self.value(subject)?,
        };
        let arguments = self.arguments(Some(subject), arguments, None)?;
        let made = calls::apply(&mut self.state, plugin, name, arguments);
        Ok(self.placed(made, span, name_span.start))
    }

    pub(super) fn method(&mut self, applied: &Applied, caller: Option<Value>, span: &Span) -> Result<Value, Marker> {
        let Applied { subject, name, name_span, arguments } = applied;
        if subject.as_name() == Some("self") && self.blocks.all.contains_key(name) {
            return Ok(self.captured(|this, output| this.block(name, 0, output)));
        }
        let whole = self.value(subject)?;
        let arguments = self.arguments(None, arguments, caller)?;
        if is_marker(&whole) {
            return Ok(whole);
        }
        let key = Value::from(&**name);
        let is_method = methods::is_of(&whole, name);
        let stored = (!is_method).then(|| items::part(&whole, &key)).flatten();
        match stored {
            Some(called) => return Ok(self.invoke(&called, arguments, span)),
            None if !is_method && whole.kind() != ValueKind::Plain => {
                return Ok(self.marker(Cause::Part { whole, key }, &(span.start..name_span.end)).into_value());
            }
            None => {}
        }
        let made = calls::call(&mut self.state, arguments, |state, arguments| {
            let whole = if CHANGES.contains(&&**name) { quietly(|| changing::changing(state, &whole))? } else { whole };
            whole.call_method(state, name, &arguments.into_values())
        });
        Ok(self.placed(made, span, name_span.start))
    }

    pub(super) fn call(
        &mut self,
        called: &Expression,
        written: &[Argument],
        caller: Option<Value>,
        span: &Span,
    ) -> Result<Value, Marker> {
        if let Some((name, at)) = self.blocks.current.clone().filter(|_| called.as_name() == Some("super")) {
            return Ok(self.captured(|this, output| this.block(&name, at + 1, output)));
        }
        let called = self.value(called)?;
        let arguments = self.arguments(None, written, caller)?;
        let made = self.invoke(&called, arguments, span);
        self.own(made, span)
    }

    fn invoke(&mut self, called: &Value, arguments: Arguments, span: &Span) -> Value {
        if let Some(Macro(written, home)) = called.downcast_object_ref() {
            return self.at_home(home, span, |this, output| {
                this.bind(written, arguments, span)?;
                this.statements(&written.body, output).map(drop)
            });
        }
        if let (Some(Turn(round, _)), [items]) = (called.downcast_object_ref(), arguments.plain.as_slice())
            && round.written.is_recursive
        {
            return self.at_home(&round.home, span, |this, output| {
                this.repeat(&round.written, items.clone(), round.depth + 1, output).map(drop)
            });
        }
        let made = match called.downcast_object_ref() {
            _ if is_marker(called) => called.clone(),
            // Some lookups take markers.
            Some(Lookup { gives_list }) => {
                rendering::ask(|renderer| renderer.look_up(arguments, *gives_list, &self.origin.place))
                    .unwrap_or_default()
            }
            None => {
                calls::call(&mut self.state, arguments, |state, arguments| called.call(state, &arguments.into_values()))
            }
        };
        self.placed(made, span, span.start)
    }

    /// Returns what the body of a macro or a loop outputs, with the names that it sees where it is written.
    fn at_home(
        &mut self,
        home: &Home,
        span: &Span,
        act: impl FnOnce(&mut Self, &mut Output) -> Result<(), Marker>,
    ) -> Value {
        if !Arc::ptr_eq(&home.identity, &self.identity) || home.scope >= self.locals.len() {
            return self
                .fault(wrong("a macro can only be called by the template that defines or imports it"), span)
                .into_value();
        }
        self.in_file(&home.origin, |this| {
            this.within(home.scope, |this| this.captured(|this, output| this.deeper(span, |this| act(this, output))))
        })
    }

    /// Sets the parameters of a macro.
    fn bind(&mut self, written: &tree::Macro, mut arguments: Arguments, span: &Span) -> Result<(), Marker> {
        let mut plain = std::mem::take(&mut arguments.plain).into_iter();
        for (name, default) in &written.parameters {
            let value = match (plain.next().or_else(|| arguments.take(name)), default) {
                (Some(value), _) => value,
                (None, Some(default)) => self.value(default)?,
                (None, None) => {
                    let lacking = format!("the macro `{}` got no `{name}`", written.name);
                    self.fault(Error::new(ErrorKind::UndefinedError, lacking), span).into_value()
                }
            };
            self.set(name, value);
        }
        if let Some(caller) = arguments.take("caller") {
            self.set(&"caller".into(), caller);
        }
        if let Some((name, _)) = arguments.named.first().filter(|_| !written.has_kwargs) {
            return Err(self.fault(wrong(format!("the macro `{}` takes no argument `{name}`", written.name)), span));
        }
        if plain.len() > 0 && !written.has_varargs {
            return Err(self.fault(wrong(format!("the macro `{}` takes fewer arguments", written.name)), span));
        }
        if written.has_varargs {
            self.set(&"varargs".into(), items::tuple(plain.collect()));
        }
        if written.has_kwargs {
            let named = arguments.named.into_iter().map(|(name, value)| (Value::from(name), value));
            self.set(&"kwargs".into(), self.own(lazy::entries(named.collect()), span)?);
        }
        Ok(())
    }
}
