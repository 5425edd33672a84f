//! Renders the tree of a template.

mod expressions;
mod files;
mod invoking;
mod objects;
mod statements;

use std::cell::Cell;
use std::collections::HashMap;
use std::sync::Arc;

use minijinja::value::Value;
use minijinja::{Error, State};

use super::changing;
use super::engine::ENGINE;
use super::failure::wrong;
use super::marker::{Cause, Marker, Origin};
use super::native::Output;
use super::syntax::tree::{Block, Name, Span, Statement, Tree};

/// The maximum depth of expressions, tags, macros and variables in each other. A level takes up to 3 KiB of stack in a debug build.
const DEPTH: usize = 400;

thread_local! {
    static LEVEL: Cell<usize> = const { Cell::new(0) };
}

/// A template with its place.
#[derive(Clone)]
pub(crate) struct Template {
    pub(crate) tree: Arc<Tree>,
    pub(crate) origin: Arc<Origin>,
}

/// What a template gets from outside.
pub(crate) trait Surroundings {
    /// Returns a variable, which is a marker if it has failed.
    fn variable(&self, name: &str) -> Option<Value>;
    /// Returns the text of a variable that is still encrypted.
    fn encrypted(&self, name: &str) -> Option<Value>;
    /// Renders the templates in a term of a lookup.
    fn embedded(&self, text: &str) -> Value;
    /// Returns the file with this name, if there is one.
    fn file(&self, name: &str) -> Result<Option<Template>, Marker>;
    /// Returns a sentence about where files are looked for.
    fn searched(&self) -> String;
    /// Returns what ends the lines of the template's own text.
    fn line_end(&self) -> &str;
}

/// The names that a loop, a macro or a file has set.
struct Locals {
    outer: Option<usize>,
    values: Vec<(Name, Value)>,
}

/// A block in the file that has it.
type Placed = (Arc<Block>, Arc<Origin>);

/// The blocks of the files that extend each other.
#[derive(Default)]
struct Blocks {
    /// For each name, the block that counts, and then those that it replaces.
    all: HashMap<Name, Vec<Placed>>,
    /// The block that is being rendered, and its index among those of its name.
    current: Option<(Name, usize)>,
    /// The file that the current one extends.
    parent: Option<Template>,
}

/// One rendering of a template.
struct Evaluator<'e> {
    around: &'e dyn Surroundings,
    /// The filters, and the budget.
    state: State<'static, 'static>,
    /// The file of the current statement.
    origin: Arc<Origin>,
    locals: Vec<Locals>,
    /// The index of the innermost of the `locals`.
    scope: usize,
    /// How many of the `locals` must stay, because macros refer to them.
    kept: usize,
    /// Tells the macros of this rendering from those that a variable has brought along.
    identity: Arc<Origin>,
    /// Whether lists and mappings are copied, so that the template can change them.
    is_changing: bool,
    copies: HashMap<Name, Value>,
    is_escaping: bool,
    /// What the body of `{% filter %}` has given.
    captured: Value,
    blocks: Blocks,
}

/// Renders a template. The result has the type of the only value that it outputs, and is a marker if it has failed.
pub(crate) fn render(template: &Template, around: &dyn Surroundings) -> Value {
    let mut evaluator = Evaluator {
        around,
        state: ENGINE.empty_state(),
        origin: Arc::clone(&template.origin),
        locals: vec![Locals { outer: None, values: Vec::new() }],
        scope: 0,
        kept: 0,
        identity: Arc::clone(&template.origin),
        is_changing: changes(&template.tree, around, 0),
        copies: HashMap::new(),
        is_escaping: false,
        captured: Value::UNDEFINED,
        blocks: Blocks::default(),
    };
    let mut output = Output::default();
    let mut end = evaluator.whole(template, &mut output);
    // `a if b` without `else` is empty within a text, but no value.
    if let [Statement::Output(only)] = template.tree.body.as_slice()
        && output.has_undefined
    {
        end = Err(evaluator.marker(Cause::Nothing(Some("the `if` has no `else`".to_owned())), &only.span));
    }
    output.finish(end)
}

/// How deep the files of a template are searched for changes before it is rendered.
const SEARCHED: usize = 4;

/// Whether a template changes a list or a mapping in place, or a file that it names does.
fn changes(tree: &Tree, around: &dyn Surroundings, depth: usize) -> bool {
    let of_file = |name: &String| matches!(around.file(name), Ok(Some(file)) if changes(&file.tree, around, depth + 1));
    tree.changes || (depth < SEARCHED && tree.files.iter().any(|name| name.as_ref().is_none_or(of_file)))
}

impl Evaluator<'_> {
    fn marker(&self, cause: Cause, span: &Span) -> Marker {
        Marker::new(cause).at(&self.origin, span, span.start)
    }

    fn fault(&self, error: Error, span: &Span) -> Marker {
        self.marker(Cause::Error(error), span)
    }

    /// Takes one step of the budget, and one level of the stack.
    fn deeper<T>(&mut self, span: &Span, act: impl FnOnce(&mut Self) -> Result<T, Marker>) -> Result<T, Marker> {
        let level = LEVEL.get();
        if level == DEPTH {
            return Err(self.fault(wrong("the template is nested too deeply; is there an endless recursion?"), span));
        }
        self.state.consume_fuel(1).map_err(|error| self.fault(error, span))?;
        LEVEL.set(level + 1);
        let result = act(self);
        LEVEL.set(level);
        result
    }

    /// Calls `act` with new locals inside those with the index `outer`.
    fn within<T>(&mut self, outer: usize, act: impl FnOnce(&mut Self) -> T) -> T {
        let own = self.locals.len();
        self.locals.push(Locals { outer: Some(outer), values: Vec::new() });
        let around = std::mem::replace(&mut self.scope, own);
        let result = act(self);
        self.scope = around;
        self.locals.truncate(own.max(self.kept));
        result
    }

    /// Calls `act` for statements of another file.
    fn in_file<T>(&mut self, origin: &Arc<Origin>, act: impl FnOnce(&mut Self) -> T) -> T {
        let around = std::mem::replace(&mut self.origin, Arc::clone(origin));
        let result = act(self);
        self.origin = around;
        result
    }

    fn set(&mut self, name: &Name, value: Value) {
        let Some(Locals { values, .. }) = self.locals.get_mut(self.scope) else { return };
        match values.iter_mut().find(|(own, _)| own == name) {
            Some((_, old)) => *old = value,
            None => values.push((Arc::clone(name), value)),
        }
    }

    fn local(&self, name: &str) -> Option<&Value> {
        let all = std::iter::successors(self.locals.get(self.scope), |locals| self.locals.get(locals.outer?));
        all.flat_map(|locals| &locals.values).find(|(own, _)| &**own == name).map(|(_, value)| value)
    }

    fn variable(&mut self, name: &Name, span: &Span) -> Value {
        if let Some(value) = self.local(name).or_else(|| self.copies.get(name)) {
            return value.clone();
        }
        match self.around.variable(name).or_else(|| self.state.lookup(name)) {
            Some(value) if self.is_changing => {
                let copy = changing::changing_variable(&value);
                self.copies.insert(Arc::clone(name), copy.clone());
                copy
            }
            Some(value) => value,
            None => self.marker(Cause::Variable, span).into_value(),
        }
    }

    /// Returns a list or mapping that the template has made, in a form that it can change if it ever does that.
    fn own(&self, value: Value, span: &Span) -> Result<Value, Marker> {
        if !self.is_changing {
            return Ok(value);
        }
        changing::changing(&self.state, &value).map_err(|error| self.fault(error, span))
    }
}
