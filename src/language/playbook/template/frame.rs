//! One use of templates: renders each variable once, when it is needed, and detects cycles.

mod answers;
pub(super) mod handover;
mod holes;
mod lazily;

use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeSet, HashMap};
use std::path::PathBuf;
use std::sync::Arc;

use minijinja::Environment;
use minijinja::value::Value;

use super::changing::changing_variable;
use super::data::{Omit, from_kept, from_node, from_plain, is_omit, map};
use super::failure::{Failure, Sort};
use super::fault::{Circumstances, Spot, tell, undefined, undefined_part, with_use};
use super::includes::Shelf;
use super::layout::{HEADER, Layout};
use super::lookups::{self, Call};
use super::missing;
use super::native::{self, Filled};
use super::of_run::Shared;
use super::output::{Capped, OUTPUT};
use super::owned::Owned;
use super::plain::Part;
use super::questions::{self, Question, Questions};
use super::reading::{self, Reading, is_usual};
use super::rendering::{self, Owner, Renderer as _};
use super::rewriting::Manner;
use super::scope::{Scope, Variable};
use super::tokens::{is_template, single_expression};
use crate::inventory::{Entry, Node, NodeValue, Place, Problem};
use handover::refusal;

/// The maximum depth of variables that use variables.
///
/// Real projects nest less than ten deep. Each level takes some 20 KiB of stack in a debug build, and a worker thread has 2 MiB.
const DEPTH: usize = 40;

/// Variables by their names.
type Named<T> = Vec<(String, T)>;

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
    env: &'a Environment<'static>,
    scope: &'a dyn Scope,
    beside: Option<Beside>,
    /// See [`Layout::blocks`].
    blocks: (bool, bool),
    known: RefCell<HashMap<String, Outcome>>,
    open: RefCell<Vec<String>>,
    renderings: Cell<usize>,
    shared: Option<&'a Shared>,
    /// Whether a value has been made whose parts are rendered when they are used.
    is_lazy: Cell<bool>,
    /// The first failure of such a part that the current template has used.
    met: RefCell<Option<Failure>>,
    /// The place of the template whose lookup has started last.
    looking_up: RefCell<Option<Place>>,
}

impl<'a> Frame<'a> {
    pub(super) fn new(env: &'a Environment<'static>, scope: &'a dyn Scope) -> Self {
        Self {
            env,
            scope,
            beside: None,
            blocks: (true, false),
            known: RefCell::default(),
            open: RefCell::default(),
            renderings: Cell::new(0),
            shared: None,
            is_lazy: Cell::new(false),
            met: RefCell::default(),
            looking_up: RefCell::default(),
        }
    }

    /// Returns a frame that knows the secrets of a run, and can warn.
    pub(super) fn sharing(self, shared: &'a Shared) -> Self {
        Self { shared: Some(shared), ..self }
    }

    /// Sets the white space around blocks, as the engine has it.
    pub(super) fn laid_out(self, layout: &Layout) -> Self {
        Self { blocks: layout.blocks(), ..self }
    }

    /// Returns the frame of a template file.
    pub(super) fn beside(self, beside: Option<Beside>) -> Self {
        Self { beside, ..self }
    }

    /// Creates a frame for a template file that a variable of this frame needs; both share one budget.
    fn within<'b>(&'b self, env: &'b Environment<'static>, scope: &'b dyn Scope) -> Frame<'b> {
        let open = RefCell::new(self.open.borrow().clone());
        Frame { open, renderings: Cell::new(self.renderings.get()), shared: self.shared, ..Frame::new(env, scope) }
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
        if key.as_str().is_some() { Ok(key) } else { self.using(|| Value::from(key.to_string())) }
    }

    /// Renders a text that sets its own layout in its first line.
    fn with_header(&self, text: &str, place: &Place) -> Result<Value, Failure> {
        let wrong = |what| Failure::new(Sort::Other, Problem::new(place, what));
        let (layout, body) = Layout::from_header(text).map_err(wrong)?;
        let mut env = self.env.clone();
        layout.apply(&mut env);
        let frame = self.within(&env, self.scope).laid_out(&layout);
        let value =
            frame.filled(&layout.usual(body), place, true).and_then(|filled| frame.settled(filled.into_value()));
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
        match single_expression(text) {
            Some(inner) => {
                let spot = Spot { place, whole: text, offset: inner.start, literal: true };
                let value = self.expression(text.get(inner).unwrap_or_default(), spot)?;
                Ok(match value.as_str().filter(|_| text.ends_with('\n')) {
                    Some(filled) => Value::from(with_last_line_feeds(filled.to_owned(), text)),
                    None => value,
                })
            }
            None => {
                let value = self.filled(text, place, true)?.into_value();
                if value.is_undefined() {
                    return Err(Failure::new(
                        Sort::Undefined,
                        Problem::new(place, "the template gives an undefined value"),
                    ));
                }
                Ok(value)
            }
        }
    }

    /// Evaluates an expression; an undefined value is a failure.
    pub(super) fn expression(&self, text: &str, spot: Spot<'_>) -> Result<Value, Failure> {
        let reading = reading::read(text, true);
        if let Some([Part::Variable(name)]) = reading.plain.as_deref()
            && let Outcome::Value(value) = self.variable(name)
            && !value.is_undefined()
        {
            return Ok(value);
        }
        let value = self.with_context(&reading, spot.place, |env, context, seen| {
            let form = reading.form(Manner { literal: spot.literal, changing: seen.changing });
            let value = form.evaluated(env, context).map_err(|e| tell(&e, &form.rewritten, spot, seen))?;
            if value.is_undefined() {
                // The engine returns an undefined value without an error, even when it is strict.
                let place = spot.place(0..text.trim_end().len());
                let bytes = spot.offset..spot.offset + text.len();
                let part = if missing::is_chain(text.trim()) { None } else { undefined_part(bytes, spot, seen) };
                return Err(part.unwrap_or_else(|| undefined(text.trim(), &place, seen)));
            }
            Ok(value)
        });
        value.or_else(|failure| self.handed_over(text, &reading, spot, failure))
    }

    /// Renders the templates in a text; with `literal`, a backslash in a text literal stands for itself.
    pub(super) fn filled(&self, text: &str, place: &Place, literal: bool) -> Result<Filled, Failure> {
        let reading = reading::read(text, false);
        if let Some(joined) = self.joined(&reading) {
            return Ok(Filled::Text(joined));
        }
        let spot = Spot { place, whole: text, offset: 0, literal };
        let filled = self.with_context(&reading, spot.place, |env, context, seen| {
            let form = reading.form(Manner { literal, changing: seen.changing });
            let filled = native::filled(reading.is_always_text, || {
                let mut output = Capped { bytes: Vec::new() };
                form.filled(env, context, &mut output).map_err(|e| tell(&e, &form.rewritten, spot, seen))?;
                let not_text =
                    |_| Failure::new(Sort::Other, Problem::new(place, "the template produced bytes that are not text"));
                String::from_utf8(output.bytes).map_err(not_text)
            })?;
            Ok(match filled {
                Filled::Text(filled) => Filled::Text(with_last_line_feeds(filled, text)),
                value => value,
            })
        });
        filled.or_else(|failure| self.handed_over(text, &reading, spot, failure).map(Filled::Value))
    }

    /// Returns the text of a template that only puts variables between words, if all of them are texts.
    fn joined(&self, reading: &Reading) -> Option<String> {
        let mut joined = String::new();
        for part in reading.plain.as_ref().filter(|_| is_usual(self.env))? {
            match part {
                Part::Text(text) => joined.push_str(text),
                Part::Variable(name) => match self.variable(name) {
                    Outcome::Value(value) => joined.push_str(value.as_str()?),
                    Outcome::Missing | Outcome::Failed(_) => return None,
                },
            }
        }
        (joined.len() <= OUTPUT).then_some(joined)
    }

    /// Checks that the templates in a text are well formed, without rendering them.
    pub(super) fn well_formed(&self, text: &str, place: &Place) -> Result<(), Failure> {
        let reading = reading::read(text, false);
        let form = reading.form(Manner::default());
        let spot = Spot { place, whole: text, offset: 0, literal: false };
        let seen = Circumstances::none(self.scope);
        let failure = form.refused(self.env).map(|error| tell(&error, &form.rewritten, spot, &seen));
        failure.and_then(|failure| refusal(text, failure, self.scope.ansible())).map_or(Ok(()), Err)
    }

    /// Calls `act` with an engine and the variables that a text names, and again after each question that it had.
    fn with_context<T>(
        &self,
        reading: &Reading,
        place: &Place,
        act: impl Fn(&Environment<'static>, Value, &Circumstances<'_>) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let questions = reading.may_ask.then(|| Questions::new(self.scope.folders()));
        let act = |env: &Environment<'static>, context: Value, seen: &Circumstances<'_>| {
            match rendering::with(self, || act(env, context, seen)) {
                (result, None) => result,
                // To explain an undefined value, parts are evaluated that the template may not use.
                (Err(failure), Some(_)) if failure.sort == Sort::Undefined => Err(failure),
                (_, Some(met)) => {
                    // A lookup must not run with what the engine has made of a failed value.
                    questions.as_ref().and_then(|questions| questions.take());
                    Err(with_use(met, place))
                }
            }
        };
        let mut wanted = Cow::Borrowed(&reading.names);
        let mut changing = reading.changes;
        let shelf = reading.names_files.then(|| Shelf::new(self.shelves()));
        loop {
            let (mut defined, unrendered) = self.variables(&wanted, changing);
            self.leave_encrypted(&reading.left_encrypted, &mut defined);
            let seen = Circumstances {
                scope: self.scope,
                defined: &defined,
                unrendered: &unrendered,
                changing,
                shelf: shelf.as_deref(),
            };
            let variables = defined.iter().map(|(name, value)| (Value::from(name.as_str()), value.clone()));
            let Some(questions) = &questions else { return act(self.env, map(variables), &seen) };
            questions.begin();
            let asking = (Value::from(questions::NAME), Value::from_dyn_object(Arc::clone(questions)));
            let context = map(variables.chain([asking]));
            let result = match &shelf {
                Some(shelf) => act(&shelf.engine(self.env, questions, &wanted, changing), context, &seen),
                None => act(self.env, context, &seen),
            };
            self.renderings.set(self.renderings.get() + 1);
            match questions.take() {
                Some(_) if self.renderings.get() > RENDERINGS => return result,
                Some(Question::Names(names)) => wanted.to_mut().extend(names),
                Some(Question::Changing) => changing = true,
                Some(Question::Lookup { key, name, terms, options }) => {
                    let call = Call { terms: &terms, options: &options, around: self };
                    self.looking_up.replace(Some(place.clone()));
                    questions.answer(key, self.using(|| lookups::run(&name, &call))?);
                }
                None => {
                    let cause = |failure: &Failure| questions.why_undefined().filter(|_| failure.is_of_lookup());
                    return result.map_err(|failure| cause(&failure).map_or(failure, |cause| with_use(cause, place)));
                }
            }
        }
    }

    /// Returns the variables with these names that could be rendered, and why others could not.
    ///
    /// With `changing`, they are copies that the template can change.
    fn variables(&self, wanted: &BTreeSet<String>, changing: bool) -> (Named<Value>, Named<Failure>) {
        let mut defined = Vec::new();
        let mut unrendered = Vec::new();
        for name in wanted {
            let outcome = match self.variable(name) {
                // No template changes the variables of all hosts, and they are many.
                Outcome::Value(value) if changing && Owned::owner_of(&value).is_none() => {
                    self.settled(value).map_or_else(Outcome::Failed, |value| Outcome::Value(changing_variable(&value)))
                }
                outcome => outcome,
            };
            match outcome {
                Outcome::Missing => {}
                Outcome::Value(value) => defined.push((name.clone(), value)),
                // Leave it out, so that `default` and `is defined` see an undefined name, as in Ansible.
                Outcome::Failed(failure) if failure.sort == Sort::Undefined => unrendered.push((name.clone(), failure)),
                Outcome::Failed(failure) => defined.push((name.clone(), failure.into_value())),
            }
        }
        (defined, unrendered)
    }

    /// Gives the variables with these names their encrypted text, if no password of the run opens it.
    fn leave_encrypted(&self, names: &BTreeSet<String>, defined: &mut Named<Value>) {
        for (name, value) in defined.iter_mut().filter(|(name, _)| names.contains(name)) {
            if let Some(Variable::Source(node)) = self.scope.get(name)
                && node.tag.as_deref() == Some("!vault")
            {
                *value = Value::from(node.as_str());
            }
        }
    }

    /// Returns the folders in which included files are searched for.
    fn shelves(&self) -> Vec<PathBuf> {
        let folders = self.scope.folders();
        let mut shelves: Vec<PathBuf> =
            folders.iter().flat_map(|folder| [folder.join("templates"), folder.clone()]).collect();
        match &self.beside {
            Some(Beside::First(folder)) => shelves.insert(0, folder.clone()),
            Some(Beside::Last(folder)) => shelves.extend([folder.join("templates"), folder.clone()]),
            None => {}
        }
        shelves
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

/// Restores the line feeds at the end of a template, of which Jinja drops one, and one more after a block, as Ansible does.
fn with_last_line_feeds(mut filled: String, template: &str) -> String {
    let ends = |text: &str| {
        text.bytes().rev().take_while(|byte| matches!(byte, b'\n' | b'\r')).filter(|b| *b == b'\n').count()
    };
    let missing = ends(template).saturating_sub(ends(&filled));
    filled.extend(std::iter::repeat_n('\n', missing));
    filled
}
