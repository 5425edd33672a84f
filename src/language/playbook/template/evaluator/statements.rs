//! Text, output and the tags of one file.

use std::sync::Arc;

use minijinja::value::Value;

use super::super::failure::wrong;
use super::super::marker::{Marker, used};
use super::super::namespace::Namespace;
use super::super::native::Output;
use super::super::python::{items, text};
use super::super::syntax::tree::{self, Expression, Kind, Loop, Name, Span, Statement, Target};
use super::Evaluator;
use super::objects::{Home, Macro, Round, Turn};

/// How a list of statements ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Flow {
    Next,
    Break,
    Continue,
}

impl Evaluator<'_> {
    pub(super) fn statements(&mut self, all: &[Statement], output: &mut Output) -> Result<Flow, Marker> {
        self.deeper(&(0..0), |this| {
            for statement in all {
                match this.statement(statement, output)? {
                    Flow::Next => {}
                    flow => return Ok(flow),
                }
            }
            Ok(Flow::Next)
        })
    }

    fn statement(&mut self, statement: &Statement, output: &mut Output) -> Result<Flow, Marker> {
        let done = match statement {
            Statement::Break => return Ok(Flow::Break),
            Statement::Continue => return Ok(Flow::Continue),
            Statement::If { branches, otherwise } => return self.branch(branches, otherwise, output),
            Statement::For(written) => {
                return self.value(&written.items).and_then(|items| self.repeat(written, items, 0, output));
            }
            Statement::With(assigned, body) => return self.with(assigned, body, output),
            Statement::Escape(condition, body) => return self.escape(condition, body, output),
            Statement::Capture { target, filters, body } => {
                return self.capture(target.as_ref(), filters.as_ref(), body, output);
            }
            // Of a file that extends another one, only the blocks are output.
            Statement::Text(_) | Statement::Output(_) | Statement::Block(_)
                if self.blocks.parent.is_some() && output.is_of_file =>
            {
                Ok(())
            }
            Statement::Text(text) => self.text(text, output),
            Statement::Output(expression) => {
                self.value(expression).and_then(|value| self.put(value, &expression.span, output))
            }
            Statement::Set(target, value) => self
                .value(value)
                .and_then(|made| self.own(made, &value.span))
                .and_then(|made| self.assign(target, made)),
            Statement::Do(call) => self.value(call).map(|made| output.fail_with(&made)),
            Statement::Macro(written) => {
                let made = self.define(written);
                self.set(&written.name, made);
                Ok(())
            }
            Statement::Call(call, body) => self.call_with(call, body, output),
            Statement::Block(block) => self.block(&block.name, 0, output),
            Statement::Extends(file) => self.extend(file),
            Statement::Include { file, may_lack } => self.include(file, *may_lack, output),
            Statement::Import(file, name) => self.import(file).map(|module| self.set(name, module)),
            Statement::FromImport(file, names) => self.import_names(file, names),
        };
        done.map(|()| Flow::Next)
    }

    fn text(&self, text: &str, output: &mut Output) -> Result<(), Marker> {
        let written = match self.around.line_end() {
            "\n" => output.text(text),
            end => output.text(&text.replace('\n', end)),
        };
        written.map_err(|error| self.fault(error, &(0..0)))
    }

    fn put(&self, mut value: Value, span: &Span, output: &mut Output) -> Result<(), Marker> {
        if self.is_escaping && !value.is_safe() {
            value = used(value)?;
            value = Value::from(text::escaped(&text::output(&value).map_err(|error| self.fault(error, span))?));
        }
        if self.is_changing {
            // A later change must not reach what has been output.
            value = super::changing::changing_variable(&value);
        }
        items::charge(&self.state, &value, 1)
            .and_then(|()| output.value(value))
            .map_err(|error| self.fault(error, span))
    }

    /// Returns what `act` outputs, or the marker that it fails with.
    pub(super) fn captured(&mut self, act: impl FnOnce(&mut Self, &mut Output) -> Result<(), Marker>) -> Value {
        let mut output = Output::default();
        let end = act(self, &mut output);
        let made = output.finish(end);
        made.as_str()
            .filter(|_| self.is_escaping)
            .map_or_else(|| made.clone(), |text| Value::from_safe_string(text.to_owned()))
    }

    fn branch(
        &mut self,
        branches: &[(Expression, Vec<Statement>)],
        otherwise: &[Statement],
        output: &mut Output,
    ) -> Result<Flow, Marker> {
        for (condition, body) in branches {
            if self.holds(condition)? {
                return self.statements(body, output);
            }
        }
        self.statements(otherwise, output)
    }

    fn home(&self) -> Home {
        Home { origin: Arc::clone(&self.origin), scope: self.scope, identity: Arc::clone(&self.identity) }
    }

    pub(super) fn repeat(
        &mut self,
        written: &Arc<Loop>,
        whole: Value,
        depth: usize,
        output: &mut Output,
    ) -> Result<Flow, Marker> {
        let items = self.chosen(written, &used(whole)?)?;
        if items.is_empty() {
            return self.within(self.scope, |this| this.statements(&written.otherwise, output));
        }
        let round =
            Arc::new(Round { written: Arc::clone(written), home: self.home(), items, depth, last: None.into() });
        let name: Name = "loop".into();
        for (at, item) in round.items.iter().enumerate() {
            let flow = self.within(self.scope, |this| {
                this.assign(&written.target, item.clone())?;
                this.set(&name, Value::from_object(Turn(Arc::clone(&round), at)));
                this.statements(&written.body, output)
            });
            if flow? == Flow::Break {
                break;
            }
        }
        Ok(Flow::Next)
    }

    /// Returns the items for which the condition of a loop holds.
    fn chosen(&mut self, written: &Loop, whole: &Value) -> Result<Vec<Value>, Marker> {
        let all = items::charge(&self.state, whole, 1).and_then(|()| items::items(whole));
        let all = all.map_err(|error| self.fault(error, &written.items.span))?;
        let Some(condition) = &written.condition else { return Ok(all) };
        let mut chosen = Vec::new();
        for item in all {
            if self.within(self.scope, |this| {
                this.assign(&written.target, item.clone()).and_then(|()| this.holds(condition))
            })? {
                chosen.push(item);
            }
        }
        Ok(chosen)
    }

    fn assign(&mut self, target: &Target, value: Value) -> Result<(), Marker> {
        match target {
            Target::Name(name) => self.set(name, value),
            Target::Several(targets, span) => {
                let all = items::items(&used(value)?).map_err(|error| self.fault(error, span))?;
                if all.len() != targets.len() {
                    return Err(self.fault(wrong(format!("expected {} items, not {}", targets.len(), all.len())), span));
                }
                targets.iter().zip(all).try_for_each(|(target, item)| self.assign(target, item))?;
            }
            Target::Attribute(whole, name) => {
                Namespace::set(&self.used(whole)?, name, value).map_err(|error| self.fault(error, &whole.span))?;
            }
        }
        Ok(())
    }

    fn with(
        &mut self,
        assigned: &[(Target, Expression)],
        body: &[Statement],
        output: &mut Output,
    ) -> Result<Flow, Marker> {
        let values: Vec<Value> = assigned.iter().map(|(_, value)| self.value(value)).collect::<Result<_, _>>()?;
        self.within(self.scope, |this| {
            assigned.iter().zip(values).try_for_each(|((target, _), value)| this.assign(target, value))?;
            this.statements(body, output)
        })
    }

    fn escape(&mut self, condition: &Expression, body: &[Statement], output: &mut Output) -> Result<Flow, Marker> {
        let is_escaping = self.holds(condition)?;
        let around = std::mem::replace(&mut self.is_escaping, is_escaping);
        let flow = self.statements(body, output);
        self.is_escaping = around;
        flow
    }

    fn capture(
        &mut self,
        target: Option<&Target>,
        filters: Option<&Expression>,
        body: &[Statement],
        output: &mut Output,
    ) -> Result<Flow, Marker> {
        let mut flow = Ok(Flow::Next);
        let mut made = self.within(self.scope, |this| {
            this.captured(|this, output| {
                flow = this.statements(body, output);
                Ok(())
            })
        });
        if flow.clone()? != Flow::Next {
            return flow;
        }
        if let Some(filters) = filters {
            self.captured = made;
            made = self.value(filters)?;
        }
        let span = filters.map_or(0..0, |filters| filters.span.clone());
        match target {
            Some(target) => self.assign(target, self.own(made, &span)?)?,
            None => self.put(made, &span, output)?,
        }
        Ok(Flow::Next)
    }

    fn define(&mut self, written: &Arc<tree::Macro>) -> Value {
        self.kept = self.kept.max(self.scope + 1);
        Value::from_object(Macro(Arc::clone(written), self.home()))
    }

    fn call_with(&mut self, call: &Expression, body: &Arc<tree::Macro>, output: &mut Output) -> Result<(), Marker> {
        let caller = Some(self.define(body));
        let made = match &call.kind {
            Kind::Method(applied) => self.method(applied, caller, &call.span),
            Kind::Call(called, arguments) => self.call(called, arguments, caller, &call.span),
            _ => self.value(call),
        };
        self.put(made?, &call.span, output)
    }
}
