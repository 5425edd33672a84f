//! What the text of a template says by itself, whatever its variables are.
//!
//! Several checks look at each text, and tasks render the same one on every host. So a text is read and compiled once, and kept for as long as there is
//! room.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Deref, Range};
use std::sync::{Arc, LazyLock, OnceLock};

use minijinja::value::Value;
use minijinja::{Environment, Error, ErrorKind, Expression, Template};
use quick_cache::sync::Cache;
use quick_cache::{Equivalent, Weighter};

use super::changing::changes;
use super::engine::ENGINE;
use super::facts::{FactUse, facts};
use super::output::Capped;
use super::plain::{self, Part};
use super::questions::{may_ask, names_files};
use super::rewriting::{Manner, Rewritten, rewritten};
use super::strange::Strange;
use super::tokens::{self, tokens};
use super::{methods, plugins, secrets, uses};

/// The names that are variables in every template.
static BUILT_IN: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
    ENGINE.globals().map(|(name, _)| name.to_owned()).chain(["omit", "vars"].map(str::to_owned)).collect()
});

/// The maximum size of all kept readings in bytes, roughly: that of a few thousand texts.
const ROOM: u64 = 16 << 20;

/// Roughly the size of the reading of a short text in bytes, and the factor by which it grows with the text.
const SIZE: (u64, u64) = (2048, 16);

static KEPT: LazyLock<Cache<Key, Arc<Reading>, Size>> =
    LazyLock::new(|| Cache::with_weighter((ROOM / SIZE.0) as usize, ROOM, Size));

#[derive(Clone, PartialEq, Eq, Hash)]
struct Key {
    bare: bool,
    text: String,
}

#[derive(Hash)]
struct Wanted<'t> {
    bare: bool,
    text: &'t str,
}

impl Equivalent<Key> for Wanted<'_> {
    fn equivalent(&self, key: &Key) -> bool {
        self.bare == key.bare && self.text == key.text
    }
}

#[derive(Clone)]
struct Size;

impl Weighter<Key, Arc<Reading>> for Size {
    fn weight(&self, key: &Key, _: &Arc<Reading>) -> u64 {
        SIZE.0 + SIZE.1 * key.text.len() as u64
    }
}

/// Reads a text with templates, or with `bare` an expression without braces.
pub(super) fn read(text: &str, bare: bool) -> Arc<Reading> {
    if let Some(known) = KEPT.get(&Wanted { bare, text }) {
        return known;
    }
    let reading = Arc::new(Reading::new(text, bare));
    KEPT.insert(Key { bare, text: text.to_owned() }, Arc::clone(&reading));
    reading
}

/// One text, as it was read.
pub(super) struct Reading {
    text: String,
    bare: bool,
    /// The names that may be variables.
    pub(super) names: BTreeSet<String>,
    /// Whether the template changes a list or a mapping in place.
    pub(super) changes: bool,
    /// Whether it may have questions.
    pub(super) may_ask: bool,
    /// Whether it uses something that only Ansible has.
    pub(super) is_foreign: bool,
    /// Whether it includes, imports or extends another file.
    pub(super) names_files: bool,
    /// Whether it outputs a text whatever its variables are.
    pub(super) is_always_text: bool,
    /// What it consists of, if it only puts variables between words.
    pub(super) plain: Option<Vec<Part>>,
    /// The variables of which only the truth counts.
    pub(super) by_truth: Vec<(String, Range<usize>)>,
    /// The variables that need not be decrypted.
    pub(super) left_encrypted: BTreeSet<String>,
    /// What the engine gets, for each [`Manner`].
    forms: [OnceLock<Form>; 4],
    names_used: OnceLock<Names>,
    /// Whether nothing is wrong with it, as part of a playbook and of a template file.
    pub(super) is_sound: [OnceLock<()>; 2],
    /// Whether it depends on more than its variables.
    pub(super) looks_outside: OnceLock<bool>,
}

/// The names in a text, for the checks before a run.
#[doc(hidden)]
pub struct Names {
    /// The names that the text uses, but does not set or guard.
    pub undeclared: BTreeSet<String>,
    /// The names that the text guards by `default` or `is defined`.
    pub(crate) guarded: BTreeSet<String>,
    /// The names that the text only uses as the value of a `default`, each with the variable that may lack a value: for `b`, the `a` of `a | default(b)`.
    pub(crate) spares: BTreeMap<String, String>,
    /// The facts of `setup` that it uses, and the other entries of `ansible_facts` in it.
    pub facts: Vec<FactUse>,
    /// Where each name is used first.
    pub(super) first_uses: BTreeMap<String, Range<usize>>,
}

/// The names in a text that is kept.
#[doc(hidden)]
pub struct NamesIn(pub(super) Arc<Reading>);

impl Deref for NamesIn {
    type Target = Names;

    fn deref(&self) -> &Names {
        self.0.names_used()
    }
}

impl Reading {
    fn new(text: &str, bare: bool) -> Self {
        let cut = tokens(text, bare);
        let is_foreign = !plugins::foreign(&cut).is_empty();
        let by_truth = if bare { tokens::by_truth(&cut) } else { Vec::new() };
        Self {
            names: owned(tokens::names(&cut)),
            changes: changes(&cut),
            may_ask: is_foreign || may_ask(&cut),
            is_foreign,
            names_files: names_files(&cut),
            is_always_text: !bare && tokens::is_always_text(&cut),
            plain: plain::parts(text, &cut, bare),
            by_truth: by_truth.into_iter().map(|(name, range)| (name.to_owned(), range)).collect(),
            left_encrypted: secrets::left_encrypted(&cut),
            text: text.to_owned(),
            bare,
            forms: Default::default(),
            names_used: OnceLock::new(),
            is_sound: Default::default(),
            looks_outside: OnceLock::new(),
        }
    }

    /// Whether it is an expression without braces.
    pub(super) fn is_bare(&self) -> bool {
        self.bare
    }

    /// Returns the text as the engine gets it.
    pub(super) fn form(&self, manner: Manner) -> &Form {
        // Without a backslash, the text is the same either way.
        let literal = manner.literal && self.text.contains('\\');
        let [plain, changing, literally, both] = &self.forms;
        let form = match (literal, manner.changing) {
            (false, false) => plain,
            (false, true) => changing,
            (true, false) => literally,
            (true, true) => both,
        };
        form.get_or_init(|| {
            let cut = tokens(&self.text, self.bare);
            let rewritten = rewritten(&self.text, &cut, manner);
            // Within braces, the engine notices itself that the end is missing.
            let strange = if self.bare { Strange::find(&cut) } else { None };
            Form { rewritten, bare: self.bare, strange, operator: Strange::operator(&cut), compiled: OnceLock::new() }
        })
    }

    /// Returns the names that the text uses and guards.
    pub(super) fn names_used(&self) -> &Names {
        self.names_used.get_or_init(|| {
            let cut = tokens(&self.text, self.bare);
            let guarded = owned(tokens::guarded(&cut));
            let undeclared = self.form(Manner::default()).undeclared().map(|mut used| {
                used.extend(uses::sliced(&cut).into_iter().map(str::to_owned));
                // A name may be set in one branch and used after it; only a run can tell whether that works.
                let mut set = tokens::set_names(&cut);
                set.extend(methods::OF_MACROS.into_iter().filter(|_| methods::has_macro(&cut)));
                let open =
                    |name: &String| !guarded.contains(name) && !set.contains(name.as_str()) && !BUILT_IN.contains(name);
                used.into_iter().filter(open).collect()
            });
            Names {
                undeclared: undeclared.unwrap_or_default(),
                guarded,
                spares: tokens::spares(&cut).into_iter().map(|(one, of)| (one.to_owned(), of.to_owned())).collect(),
                facts: facts(&cut),
                first_uses: uses::first_uses(&cut),
            }
        })
    }
}

fn owned(names: BTreeSet<&str>) -> BTreeSet<String> {
    names.into_iter().map(str::to_owned).collect()
}

/// A text as it was rewritten for the engine.
pub(super) struct Form {
    pub(super) rewritten: Rewritten,
    bare: bool,
    /// A character that the engine may overlook in an expression without braces.
    strange: Option<Strange>,
    /// An operator of another language, which is the reason if the engine refuses the text.
    operator: Option<Strange>,
    /// What [`ENGINE`] made of it; `None` if it refuses the text. It then says why when it is asked again.
    compiled: OnceLock<Option<Compiled>>,
}

type Borrowed<'t> = Template<'t, 't>;

self_cell::self_cell!(
    struct Filled {
        owner: String,
        #[covariant]
        dependent: Borrowed,
    }
);

enum Compiled {
    Expression(Expression<'static, 'static>),
    Template(Filled),
}

impl Form {
    fn compiled(&self) -> Option<&Compiled> {
        let text = &self.rewritten.text;
        let compiled = self.compiled.get_or_init(|| {
            if self.strange.is_some() {
                return None;
            }
            if self.bare {
                return ENGINE.compile_expression_owned(text.clone()).ok().map(Compiled::Expression);
            }
            Filled::try_new(text.clone(), |text| ENGINE.template_from_str(text)).ok().map(Compiled::Template)
        });
        compiled.as_ref()
    }

    /// Returns what an engine has against the text.
    pub(super) fn refused(&self, env: &Environment<'static>) -> Option<Error> {
        let text = &self.rewritten.text;
        if let Some(strange) = &self.strange {
            return Some(strange.error());
        }
        if is_usual(env) && self.compiled().is_some() {
            return None;
        }
        let error = if self.bare {
            env.compile_expression_owned(text.clone()).err()
        } else {
            env.template_from_str(text).err()
        };
        error.map(|error| self.explained(error))
    }

    /// Replaces a syntax error with the operator that has caused it, if there is one.
    fn explained(&self, error: Error) -> Error {
        self.operator.as_ref().filter(|_| error.kind() == ErrorKind::SyntaxError).map_or(error, Strange::error)
    }

    /// Evaluates the text as an expression.
    pub(super) fn evaluated(&self, env: &Environment<'static>, context: Value) -> Result<Value, Error> {
        if let Some(strange) = &self.strange {
            return Err(strange.error());
        }
        match self.compiled().filter(|_| is_usual(env)) {
            Some(Compiled::Expression(expression)) => expression.eval(context),
            _ => env
                .compile_expression_owned(self.rewritten.text.clone())
                .map_err(|error| self.explained(error))?
                .eval(context),
        }
    }

    /// Renders the templates in the text.
    pub(super) fn filled(&self, env: &Environment<'static>, context: Value, output: &mut Capped) -> Result<(), Error> {
        match self.compiled().filter(|_| is_usual(env)) {
            Some(Compiled::Template(template)) => {
                template.borrow_dependent().render_captured_to(context, output).map(drop)
            }
            _ => env
                .template_from_str(&self.rewritten.text)
                .map_err(|error| self.explained(error))?
                .render_captured_to(context, output)
                .map(drop),
        }
    }

    /// Returns the names that the engine takes for variables, or nothing if it refuses the text.
    fn undeclared(&self) -> Option<BTreeSet<String>> {
        let names = match self.compiled()? {
            Compiled::Expression(expression) => expression.undeclared_variables(false),
            Compiled::Template(template) => template.borrow_dependent().undeclared_variables(false),
        };
        Some(names.into_iter().collect())
    }
}

/// Whether an engine is the one that compiled the kept texts.
pub(super) fn is_usual(env: &Environment<'static>) -> bool {
    std::ptr::eq(env, &raw const *ENGINE)
}
