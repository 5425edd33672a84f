//! What a template asks for while it is rendered: lookups, and the variables of files that it includes.
//!
//! The engine's functions outlive every scope, so they can't reach variables. Such a function notes its question and fails. The frame
//! answers, and renders the template again; what was answered before is not asked or done twice.

use std::collections::{BTreeSet, HashMap};
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use minijinja::value::{Kwargs, Object, ObjectRepr, Rest, Value};
use minijinja::{Environment, Error, ErrorKind, State};
use parking_lot::Mutex;
use serde_json::{Map, Value as Json};

use super::data::{from_json, to_json};
use super::failure::Sort;
use super::lookups::{self, Around, Call, Trouble};
use super::tokens::{Kind, Token};

/// The name under which a template finds its questions.
pub(super) const NAME: &str = "_questions";

/// The result of a lookup.
pub(super) type Answer = Result<Vec<Json>, Trouble>;

/// A question that only the frame can answer.
#[derive(Debug)]
pub(super) enum Question {
    /// A lookup that needs variables.
    Lookup { key: String, name: String, terms: Vec<Json>, options: Map<String, Json> },
    /// An included file uses these variables.
    Names(BTreeSet<String>),
    /// An included file changes lists in place.
    Changing,
}

/// The questions of one template and their answers.
#[derive(Default)]
pub(super) struct Questions {
    folders: Vec<PathBuf>,
    notes: Mutex<Notes>,
}

#[derive(Default)]
struct Notes {
    open: Option<Question>,
    /// The answers to each lookup, in the order of its calls: each call of `password` or `pipe` may have its own.
    answers: HashMap<String, Vec<Answer>>,
    /// How often each lookup was called in the current attempt.
    calls: HashMap<String, usize>,
}

impl fmt::Debug for Questions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("questions")
    }
}

impl Object for Questions {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }
}

/// Returns whether a template may have questions: whether it names a lookup or another file.
pub(super) fn may_ask(tokens: &[Token<'_>]) -> bool {
    let is_lookup =
        |token: &Token<'_>| token.kind == Kind::Name && matches!(token.text, "lookup" | "query" | "q" | "vars");
    tokens.iter().any(is_lookup) || names_files(tokens)
}

/// Returns whether a template includes, imports or extends another file.
pub(super) fn names_files(tokens: &[Token<'_>]) -> bool {
    tokens.windows(2).any(|window| match window {
        [begin, word] => begin.text.starts_with("{%") && matches!(word.text, "include" | "import" | "from" | "extends"),
        _ => false,
    })
}

impl Questions {
    pub(super) fn new(folders: Vec<PathBuf>) -> Arc<Self> {
        Arc::new(Self { folders, notes: Mutex::default() })
    }

    /// Begins another attempt to render the template.
    pub(super) fn begin(&self) {
        self.notes.lock().calls.clear();
    }

    /// Notes a question, and returns the error that ends the attempt.
    pub(super) fn ask(&self, question: Question) -> Error {
        self.notes.lock().open.get_or_insert(question);
        Error::new(ErrorKind::InvalidOperation, "the template has a question")
    }

    /// Returns the question that ended the attempt.
    pub(super) fn take(&self) -> Option<Question> {
        self.notes.lock().open.take()
    }

    pub(super) fn answer(&self, key: String, answer: Answer) {
        self.notes.lock().answers.entry(key).or_default().push(answer);
    }

    /// Returns the answer to this call of a lookup, if it was given in an earlier attempt.
    fn answered(&self, key: &str) -> Option<Answer> {
        let mut notes = self.notes.lock();
        let call = notes.calls.entry(key.to_owned()).or_default();
        let at = *call;
        *call += 1;
        notes.answers.get(key).and_then(|answers| answers.get(at)).cloned()
    }
}

/// The surroundings of a lookup that is called inside the engine: its folders, and no variables.
impl Around for Questions {
    fn folders(&self) -> Vec<PathBuf> {
        self.folders.clone()
    }
}

/// Adds `lookup`, `query`, `q`, the function that `vars[…]` is rewritten to, and what stands for filters and tests that only Ansible has.
pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter(
        "_ansible_filter",
        |state: &mut State<'_, '_>, value: &Value, name: &str, more: Rest<Value>, named: Kwargs| {
            by_ansible(state, lookups::FILTER, name, value, &more, &named)
        },
    );
    env.add_test(
        "_ansible_test",
        |state: &mut State<'_, '_>, value: &Value, name: &str, more: Rest<Value>, named: Kwargs| {
            by_ansible(state, lookups::TEST, name, value, &more, &named).map(|answer| answer.is_true())
        },
    );
    env.add_function("_variable", |state: &mut State<'_, '_>, name: &Value| variable(state, name));
    env.add_function("lookup", |state: &mut State<'_, '_>, name: &str, terms: Rest<Value>, options: Kwargs| {
        looked_up(state, name, &terms, &options, false)
    });
    for name in ["query", "q"] {
        env.add_function(name, |state: &mut State<'_, '_>, name: &str, terms: Rest<Value>, options: Kwargs| {
            looked_up(state, name, &terms, &options, true)
        });
    }
}

/// `vars[name]`: a variable, undefined if there is none.
fn variable(state: &State<'_, '_>, name: &Value) -> Result<Value, Error> {
    let questions = questions_of(state)?;
    match answer(&questions, "vars", vec![to_json(name)?], Map::new()) {
        Err(question) => Err(questions.ask(*question)),
        Ok(Ok(values)) => Ok(joined(&values)),
        Ok(Err(Trouble::Failed(failure))) if failure.sort != Sort::Undefined => Err(failure.into_error()),
        Ok(Err(_)) => Ok(Value::UNDEFINED),
    }
}

/// Applies a filter or test of Ansible: for the frame it is a lookup with the value as its second term.
fn by_ansible(
    state: &State<'_, '_>,
    sort: &str,
    name: &str,
    value: &Value,
    more: &[Value],
    named: &Kwargs,
) -> Result<Value, Error> {
    if value.is_undefined() {
        return Ok(Value::UNDEFINED);
    }
    let mut options = Map::new();
    for option in named.args() {
        options.insert(option.to_owned(), to_json(&named.get::<Value>(option)?)?);
    }
    let terms = std::iter::once(Ok(Json::from(name))).chain(std::iter::once(value).chain(more).map(to_json));
    let questions = questions_of(state)?;
    match answer(&questions, sort, terms.collect::<Result<_, _>>()?, options) {
        Err(question) => Err(questions.ask(*question)),
        Ok(Ok(values)) => Ok(values.first().map_or(Value::UNDEFINED, from_json)),
        Ok(Err(Trouble::Failed(failure))) => Err(failure.into_error()),
        Ok(Err(trouble)) => Err(Error::new(ErrorKind::InvalidOperation, format!("`{name}`: {trouble}"))),
    }
}

fn questions_of(state: &State<'_, '_>) -> Result<Arc<Questions>, Error> {
    let found = state.lookup(NAME).and_then(|found| found.downcast_object::<Questions>());
    found.ok_or_else(|| Error::new(ErrorKind::InvalidOperation, "lookups are not available here"))
}

fn looked_up(
    state: &State<'_, '_>,
    name: &str,
    terms: &[Value],
    named: &Kwargs,
    as_list: bool,
) -> Result<Value, Error> {
    // As in Ansible, the result is undefined if a term is, so that `default` can follow.
    if let Some(missing) = terms.iter().find(|term| term.is_undefined()) {
        return Ok(missing.clone());
    }
    let mut options = Map::new();
    for option in named.args() {
        options.insert(option.to_owned(), to_json(&named.get::<Value>(option)?)?);
    }
    let terms: Vec<Json> = terms.iter().map(to_json).collect::<Result<_, _>>()?;
    let as_list = options.remove("wantlist").map_or(as_list, |wanted| as_list || lookups::is_true(&wanted));
    let forgiven = match options.remove("errors") {
        Some(Json::String(how)) if how == "ignore" || how == "warn" => true,
        Some(Json::String(how)) if how != "strict" => {
            return Err(Error::new(ErrorKind::InvalidOperation, "errors must be strict, warn or ignore"));
        }
        _ => false,
    };
    let questions = questions_of(state)?;
    match answer(&questions, name, terms, options) {
        Err(question) => Err(questions.ask(*question)),
        Ok(Ok(values)) if as_list => Ok(values.iter().map(from_json).collect()),
        Ok(Ok(values)) => Ok(joined(&values)),
        Ok(Err(Trouble::Undefined(_))) => Ok(Value::UNDEFINED),
        Ok(Err(Trouble::Failed(failure))) if failure.sort == Sort::Undefined => Ok(Value::UNDEFINED),
        Ok(Err(_)) if forgiven && as_list => Ok(Value::from(Vec::<Value>::new())),
        Ok(Err(_)) if forgiven => Ok(Value::from(())),
        Ok(Err(Trouble::Failed(failure))) => Err(failure.into_error()),
        Ok(Err(trouble)) => Err(Error::new(ErrorKind::InvalidOperation, format!("lookup `{name}`: {trouble}"))),
    }
}

/// Returns the answer of an earlier attempt, or looks it up. If that needs variables, it returns the question for the frame.
fn answer(
    questions: &Questions,
    name: &str,
    terms: Vec<Json>,
    options: Map<String, Json>,
) -> Result<Answer, Box<Question>> {
    let key = format!("{name} {} {}", Json::from(terms.clone()), Json::from(options.clone()));
    if let Some(known) = questions.answered(&key) {
        return Ok(known);
    }
    match lookups::run(name, &Call { terms: &terms, options: &options, around: questions }) {
        Err(Trouble::Beyond) => Err(Box::new(Question::Lookup { key, name: name.to_owned(), terms, options })),
        found => {
            questions.answer(key, found.clone());
            Ok(found)
        }
    }
}

/// Returns what `lookup` makes of a list: its only item, or texts joined by commas, or the list itself.
fn joined(values: &[Json]) -> Value {
    if let [only] = values {
        return from_json(only);
    }
    let texts: Option<Vec<&str>> = values.iter().map(Json::as_str).collect();
    match texts {
        Some(texts) if !texts.is_empty() => Value::from(texts.join(",")),
        _ => values.iter().map(from_json).collect(),
    }
}
