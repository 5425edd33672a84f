//! One use of templates: renders each variable once, when it is needed, and detects cycles.

mod answers;
pub(super) mod handover;
mod lazily;
mod looking_up;
mod surroundings;

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::LazyLock;

use minijinja::value::Value;

use super::data::{from_kept, from_node, from_plain, map};
use super::evaluator::{self, Template};
use super::failure::{Failure, Sort};
use super::fault::{self, with_use};
use super::layout::{HEADER, Layout};
use super::marker::{Marker, quietly, used};
use super::of_run::Shared;
use super::omit::{Omit, is_omit};
use super::owned::Owned;
use super::python::text;
use super::reading;
use super::rendering::{self, Owner, Renderer as _};
use super::scope::{Scope, Variable};
use super::syntax::Manner;
use super::syntax::tokens::is_template;
use crate::inventory::{Entry, Node, NodeValue, Place, Problem};

static USUAL: LazyLock<Layout> = LazyLock::new(Layout::default);

/// The maximum depth of variables that use variables.
///
/// Real projects nest less than ten deep. Each level takes some 20 KiB of stack in a debug build, and a worker thread has 2 MiB.
const DEPTH: usize = 40;

/// The maximum number of variables that one use may render. A play has some hundreds; this stops exponential growth.
const RENDERINGS: usize = 10_000;

/// The folder of a template file, and when it is searched for the files that the template includes.
#[derive(Clone, Debug)]
pub(super) enum Beside {
    /// Before all others, as in the lookup `template`.
    First(PathBuf),
    /// After all others, as in the module `template`.
    Last(PathBuf),
}

/// The result of looking up a name.
#[derive(Clone)]
enum Outcome {
    Missing,
    Value(Value),
    Failed(Failure),
}

/// The variables of one scope while one thing is rendered.
pub(super) struct Frame<'a> {
    scope: &'a dyn Scope,
    beside: Option<Beside>,
    /// The layout of the template and of its files, if it sets one.
    layout: Option<&'a Layout>,
    /// The files that templates have included.
    files: RefCell<HashMap<String, Template>>,
    known: RefCell<HashMap<String, Outcome>>,
    open: RefCell<Vec<String>>,
    renderings: Cell<usize>,
    shared: Option<&'a Shared>,
    /// Whether a value has been made whose parts are rendered when they are used.
    is_lazy: Cell<bool>,
    /// The place of the template whose lookup has started last.
    looking_up: RefCell<Option<Place>>,
}

impl<'a> Frame<'a> {
    pub(super) fn new(scope: &'a dyn Scope) -> Self {
        Self {
            scope,
            beside: None,
            layout: None,
            files: RefCell::default(),
            known: RefCell::default(),
            open: RefCell::default(),
            renderings: Cell::new(0),
            shared: None,
            is_lazy: Cell::new(false),
            looking_up: RefCell::default(),
        }
    }

    /// Returns a frame that knows the secrets of a run, and can warn.
    pub(super) fn sharing(self, shared: &'a Shared) -> Self {
        Self { shared: Some(shared), ..self }
    }

    /// Returns the frame of a template that sets its own layout.
    pub(super) fn laid_out(self, layout: &'a Layout) -> Self {
        Self { layout: Some(layout), ..self }
    }

    fn layout(&self) -> &Layout {
        self.layout.unwrap_or(&USUAL)
    }

    /// Returns the frame of a template file.
    pub(super) fn beside(self, beside: Option<Beside>) -> Self {
        Self { beside, ..self }
    }

    /// Creates a frame for a template file that a variable of this frame needs; both share one budget.
    fn within<'b>(&'b self, scope: &'b dyn Scope) -> Frame<'b> {
        let open = RefCell::new(self.open.borrow().clone());
        Frame { open, renderings: Cell::new(self.renderings.get()), shared: self.shared, ..Frame::new(scope) }
    }

    /// Renders everything in a node, and removes `omit` from mappings and lists.
    pub(super) fn node(&self, node: &Node) -> Result<Value, Failure> {
        if node.tag.as_deref() == Some("!binary") {
            self.warn(format!("{}: `!!binary` is read as text, so bytes that are not UTF-8 are replaced", node.place));
        }
        if matches!(node.tag.as_deref(), Some("!unsafe" | "!binary")) {
            return Ok(from_node(node));
        }
        if node.tag.as_deref() == Some("!vault") {
            // The encrypted bytes are not the value that the operator means, so they must never reach a file or a command.
            return Err(Failure::new(Sort::Other, encrypted(&node.place)));
        }
        match &node.value {
            NodeValue::String(text, _) if is_template(text) || text.starts_with(HEADER) => self.text(text, &node.place),
            NodeValue::Sequence(items) => {
                let mut rendered = Vec::with_capacity(items.len());
                for item in items {
                    rendered.push(self.node(item)?);
                }
                rendered.retain(|value| !is_omit(value));
                Ok(Value::from(rendered))
            }
            NodeValue::Mapping(entries) => self.mapping(entries),
            _ => Ok(from_plain(node)),
        }
    }

    fn mapping(&self, entries: &[Entry]) -> Result<Value, Failure> {
        let mut rendered = Vec::with_capacity(entries.len());
        for entry in entries {
            let key = self.key(entry)?;
            let value = self.node(&entry.value)?;
            if !is_omit(&value) {
                rendered.push((key, value));
            }
        }
        Ok(map(rendered))
    }

    /// Renders a key, which is always text.
    fn key(&self, entry: &Entry) -> Result<Value, Failure> {
        // A key that was written nowhere is data, such as a fact that was merged into a variable.
        if entry.key_place.source.text.is_empty() {
            return Ok(Value::from(entry.key.as_str()));
        }
        let key = self.text(&entry.key, &entry.key_place)?;
        if key.as_str().is_some() { Ok(key) } else { self.as_text(&key, &entry.key_place).map(Value::from) }
    }

    /// Renders a text that sets its own layout in its first line.
    fn with_header(&self, text: &str, place: &Place) -> Result<Value, Failure> {
        let wrong = |what| Failure::new(Sort::Other, Problem::new(place, what));
        let (layout, body) = Layout::from_header(text).map_err(wrong)?;
        let frame = self.within(self.scope).laid_out(&layout);
        let value = frame.filled(&layout.usual(body), place, true).and_then(|value| frame.settled(value));
        self.renderings.set(frame.renderings.get());
        value
    }

    /// Renders a scalar; what outputs a single value keeps its type, anything else becomes text.
    fn text(&self, text: &str, place: &Place) -> Result<Value, Failure> {
        if text.starts_with(HEADER) {
            return self.with_header(text, place);
        }
        if !is_template(text) {
            return Ok(Value::from(text));
        }
        // A variable has the usual layout, also in a file that sets another one.
        if self.layout.is_some_and(|layout| *layout != *USUAL) {
            let frame = self.within(self.scope);
            let value = frame.filled(text, place, true).and_then(|value| frame.settled(value));
            self.renderings.set(frame.renderings.get());
            return value;
        }
        self.filled(text, place, true)
    }

    /// Evaluates an expression; an undefined value is a failure.
    pub(super) fn expression(&self, text: &str, place: &Place) -> Result<Value, Failure> {
        self.evaluated(text, place, Manner { is_bare: true, ..Manner::FILE })
    }

    /// Renders the templates in a text; with `is_literal`, a backslash between `{{` and `}}` is no escape.
    pub(super) fn filled(&self, text: &str, place: &Place, is_literal: bool) -> Result<Value, Failure> {
        let value = self.evaluated(text, place, Manner { is_literal, ..self.layout().manner() })?;
        Ok(match value.as_str().filter(|_| text.ends_with('\n')) {
            Some(filled) => Value::from(with_last_line_ends(filled, text, self.layout().line_end())),
            None => value,
        })
    }

    fn evaluated(&self, text: &str, place: &Place, manner: Manner) -> Result<Value, Failure> {
        let reading = reading::read_as(text, manner);
        let value = self.template(&reading, place).and_then(|template| {
            let value = rendering::with(self, || quietly(|| evaluator::render(&template, self)));
            used(value).map_err(|marker| with_use(self.failure(&marker, Some(place)), place))
        });
        value.or_else(|failure| self.handed_over(&reading, place, manner.is_literal, failure))
    }

    /// Returns the text of a value that a template has given.
    pub(super) fn as_text(&self, value: &Value, place: &Place) -> Result<String, Failure> {
        if value.is_none() || is_omit(value) {
            return Ok(String::new());
        }
        let text = self.using(|| text::output(value)).map_err(|failure| with_use(failure, place))?;
        text.map(String::from).map_err(|error| self.failure(&error.into(), Some(place)))
    }

    fn failure(&self, marker: &Marker, used_at: Option<&Place>) -> Failure {
        rendering::with(self, || fault::failure(marker, self.scope, used_at))
    }

    fn variable(&self, name: &str) -> Outcome {
        if let Some(known) = self.known.borrow().get(name) {
            return known.clone();
        }
        let outcome = match self.scope.get(name) {
            None if name == "omit" => Outcome::Value(Value::from_object(Omit)),
            None if name == "vars" => {
                self.is_lazy.set(true);
                Outcome::Value(Owned::by(Owner::Task))
            }
            None => Outcome::Missing,
            Some(Variable::Data(json)) => Outcome::Value(from_kept(&json)),
            Some(Variable::Ready(ready)) => Outcome::Value(ready.0),
            Some(Variable::Source(node)) => match self.source(name, &node) {
                Ok(value) => Outcome::Value(value),
                Err(failure) => Outcome::Failed(failure),
            },
        };
        let lasting = !matches!(&outcome, Outcome::Failed(failure) if failure.sort == Sort::Cycle);
        if lasting {
            self.known.borrow_mut().insert(name.to_owned(), outcome.clone());
        }
        outcome
    }

    /// Renders a variable as the operator wrote it.
    fn source(&self, name: &str, node: &Node) -> Result<Value, Failure> {
        self.renderings.set(self.renderings.get() + 1);
        self.opened(name, &node.place, || self.lazily(name, node))
    }

    /// Renders a variable or a part of one, unless that is being rendered already, or is nested too deeply.
    fn opened(
        &self,
        name: &str,
        place: &Place,
        render: impl FnOnce() -> Result<Value, Failure>,
    ) -> Result<Value, Failure> {
        if let Some(way) = self.way_back_to(name) {
            let message = format!("variables that need each other: {way}");
            return Err(Failure::new(Sort::Cycle, Problem::new(place, message)));
        }
        if self.open.borrow().len() >= DEPTH || self.renderings.get() > RENDERINGS {
            let message = format!("`{name}` is nested too deeply in other variables");
            let help = format!("variables may be nested {DEPTH} deep, and a template may use {RENDERINGS} in all");
            return Err(Failure::new(Sort::Cycle, Problem::new(place, message).help(help)));
        }
        self.open.borrow_mut().push(name.to_owned());
        let value = render();
        self.open.borrow_mut().pop();
        value
    }

    /// Returns the cycle, such as `a → b → a`, if `name` is already being rendered.
    fn way_back_to(&self, name: &str) -> Option<String> {
        let open = self.open.borrow();
        let at = open.iter().position(|n| n == name)?;
        let mut way: Vec<&str> = open.iter().skip(at).map(String::as_str).collect();
        way.push(name);
        Some(way.join(" → "))
    }
}

/// Reports a value that is still encrypted.
fn encrypted(place: &Place) -> Problem {
    Problem::new(place, "encrypted with Ansible Vault, and no given password opens it")
        .help("give its password with `--vault-password-file FILE`, `--vault-id ID@FILE` or `--ask-vault-pass`")
}

/// Restores the line ends at the end of a template, of which Jinja drops one, and one more after a block, as Ansible does.
fn with_last_line_ends(filled: &str, template: &str, line_end: &str) -> String {
    let ends = |text: &str| {
        text.bytes().rev().take_while(|byte| matches!(byte, b'\n' | b'\r')).filter(|b| *b == b'\n').count()
    };
    filled.to_owned() + &line_end.repeat(ends(template).saturating_sub(ends(filled)))
}
