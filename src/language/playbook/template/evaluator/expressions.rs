//! Expressions. A part, a slice or a call of a marker is that marker; an operator fails with it.

use minijinja::value::Value;
use minijinja::{Error, ErrorKind, State};

use super::super::failure::{spent, wrong};
use super::super::lazy;
use super::super::marker::{Cause, Marker, is_marker, used, watching};
use super::super::output::OUTPUT;
use super::super::python::{arithmetic, items, order, text};
use super::super::syntax::tree::{Comparison, Expression, Kind, Operator, Span};
use super::Evaluator;
use crate::ansible::Kind as Plugin;

impl Evaluator<'_> {
    /// Returns the value of an expression, which may be a marker. An `Err` ends the template, or the macro.
    pub(super) fn value(&mut self, expression: &Expression) -> Result<Value, Marker> {
        self.deeper(&expression.span, |this| this.of_kind(expression))
    }

    /// Returns the value of an expression that is about to be used.
    pub(super) fn used(&mut self, expression: &Expression) -> Result<Value, Marker> {
        self.value(expression).and_then(used)
    }

    pub(super) fn holds(&mut self, condition: &Expression) -> Result<bool, Marker> {
        self.used(condition).map(|value| value.is_true())
    }

    fn of_kind(&mut self, Expression { span, kind }: &Expression) -> Result<Value, Marker> {
        match kind {
            Kind::Constant(value) => Ok(value.clone()),
            Kind::Embedded(text) => Ok(self.around.embedded(text)),
            Kind::Variable(name) => Ok(self.variable(name, span)),
            Kind::Captured => Ok(self.captured.clone()),
            Kind::List(all) => self.list(all, span),
            Kind::Tuple(all) => self.all(all).map(items::tuple),
            Kind::Mapping(entries) => self.mapping(entries, span),
            Kind::Part(whole, key) => self.part(whole, key, span),
            Kind::Slice(whole, bounds) => self.slice(whole, bounds, span),
            Kind::Not(inner) => self.holds(inner).map(|holds| Value::from(!holds)),
            Kind::Negative(inner) => self.negative(inner, span),
            Kind::And(first, second) => self.either(first, second, false),
            Kind::Or(first, second) => self.either(first, second, true),
            Kind::Arithmetic(operator, one, other) => self.arithmetic(*operator, one, other, span),
            Kind::Joined(parts) => self.joined(parts, span),
            Kind::Compared(first, rest) => self.compared(first, rest, span),
            Kind::If { condition, then, otherwise } => self.choice(condition, then, otherwise.as_deref()),
            Kind::Filter(applied) => self.applied(Plugin::Filter, applied, span),
            Kind::Test(applied) => self.applied(Plugin::Test, applied, span),
            Kind::Method(applied) => self.method(applied, None, span),
            Kind::Call(called, arguments) => self.call(called, arguments, None, span),
        }
    }

    /// Returns the result of an operator, which fails with a marker inside its operands too.
    fn operated<T>(
        &mut self,
        span: &Span,
        act: impl FnOnce(&mut State<'_, '_>) -> Result<T, Error>,
    ) -> Result<T, Marker> {
        let result = watching(|| act(&mut self.state)).map_err(|marker| marker.at(&self.origin, span, span.start))?;
        result.map_err(|error| self.fault(error, span))
    }

    fn all(&mut self, all: &[Expression]) -> Result<Vec<Value>, Marker> {
        all.iter().map(|one| self.value(one)).collect()
    }

    fn list(&mut self, all: &[Expression], span: &Span) -> Result<Value, Marker> {
        let list = lazy::values(self.all(all)?);
        self.own(list, span)
    }

    fn mapping(&mut self, written: &[(Expression, Expression)], span: &Span) -> Result<Value, Marker> {
        let mut entries = Vec::with_capacity(written.len());
        for (key, value) in written {
            let own = self.used(key)?;
            if !order::is_key(&own) {
                return Err(self.fault(wrong("a list or a mapping can't be a key"), &key.span));
            }
            entries.push((own, self.value(value)?));
        }
        self.own(lazy::entries(entries), span)
    }

    fn part(&mut self, whole: &Expression, key: &Expression, span: &Span) -> Result<Value, Marker> {
        let (whole, key) = (self.value(whole)?, self.value(key)?);
        if let Some(marker) = [&whole, &key].into_iter().find(|value| is_marker(value)) {
            return Ok(marker.clone());
        }
        Ok(items::part(&whole, &key).unwrap_or_else(|| self.marker(Cause::Part { whole, key }, span).into_value()))
    }

    fn slice(&mut self, whole: &Expression, written: &[Option<Expression>; 3], span: &Span) -> Result<Value, Marker> {
        let whole = self.value(whole)?;
        if is_marker(&whole) {
            return Ok(whole);
        }
        let [start, end, step] =
            written.each_ref().map(|bound| bound.as_ref().map_or(Ok(Value::from(())), |bound| self.used(bound)));
        let bounds = [start?, end?, step?];
        self.operated(span, |state| items::charge(state, &whole, 1).and_then(|()| items::slice(&whole, bounds)))
    }

    fn negative(&mut self, inner: &Expression, span: &Span) -> Result<Value, Marker> {
        arithmetic::negative(&self.used(inner)?).map_err(|error| self.fault(error, span))
    }

    /// Returns the first value if its truth is `decisive`, and the second one otherwise.
    fn either(&mut self, first: &Expression, second: &Expression, decisive: bool) -> Result<Value, Marker> {
        let first = self.used(first)?;
        if first.is_true() == decisive { Ok(first) } else { self.value(second) }
    }

    fn choice(
        &mut self,
        condition: &Expression,
        then: &Expression,
        otherwise: Option<&Expression>,
    ) -> Result<Value, Marker> {
        let chosen = if self.holds(condition)? { Some(then) } else { otherwise };
        chosen.map_or(Ok(Value::UNDEFINED), |chosen| self.value(chosen))
    }

    fn arithmetic(
        &mut self,
        operator: Operator,
        one: &Expression,
        other: &Expression,
        span: &Span,
    ) -> Result<Value, Marker> {
        let (one, other) = (self.used(one)?, self.used(other)?);
        self.operated(span, |state| match one.is_undefined() || other.is_undefined() {
            true => Err(ErrorKind::UndefinedError.into()),
            false => arithmetic::apply(state, operator, &one, &other),
        })
    }

    fn joined(&mut self, parts: &[Expression], span: &Span) -> Result<Value, Marker> {
        let parts = self.all(parts)?;
        self.operated(span, |state| {
            let mut made = String::new();
            for part in &parts {
                made.push_str(&text::text(part)?);
                if made.len() > OUTPUT {
                    return Err(spent());
                }
            }
            let made = Value::from(made);
            items::charge(state, &made, 1).map(|()| made)
        })
    }

    fn compared(
        &mut self,
        first: &Expression,
        rest: &[(Comparison, Expression)],
        span: &Span,
    ) -> Result<Value, Marker> {
        let mut one = self.used(first)?;
        for (comparison, next) in rest {
            let other = self.used(next)?;
            let holds = self.operated(span, |state| {
                items::charge(state, &other, 1).and_then(|()| order::holds(*comparison, &one, &other))
            });
            if !holds? {
                return Ok(Value::from(false));
            }
            one = other;
        }
        Ok(Value::from(true))
    }
}
