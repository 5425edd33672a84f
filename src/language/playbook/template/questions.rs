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
use super::failure::{Failure, Sort};
use super::lookups::{self, Around, Call, Trouble};
use super::rendering;
use super::tokens::{Kind, Token, is_template};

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

/// Returns the indices of the text literals with templates that are terms of a lookup, or parts of such terms. Ansible renders these too.
pub(super) fn embedded(tokens: &[Token<'_>]) -> Vec<usize> {
    let word = |at: Option<usize>| at.and_then(|at| tokens.get(at)).map_or("", |token| token.text);
    // For each open bracket, whether what is in it reaches a lookup unchanged.
    let mut reaches: Vec<bool> = Vec::new();
    let mut found = Vec::new();
    for (at, token) in tokens.iter().enumerate() {
        let (before, behind) = (word(at.checked_sub(1)), word(Some(at + 1)));
        let is_inside = reaches.last() == Some(&true);
        let begins_item = matches!(before, "(" | "[" | "{" | "," | ":");
        match (token.kind, token.text) {
            (Kind::Sign, "(") if matches!(before, "lookup" | "query" | "q") => reaches.push(true),
            (Kind::Sign, "(" | "[" | "{") => {
                reaches.push(is_inside && (begins_item || matches!(before, "default" | "d")))
            }
            (Kind::Sign, ")" | "]" | "}") => drop(reaches.pop()),
            (Kind::Text, text) if is_inside && begins_item && matches!(behind, "," | ")" | "]" | "}") => {
                found.extend(is_template(text).then_some(at));
            }
            _ => {}
        }
    }
    found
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

    /// Returns why a lookup gave an undefined value, if a template or a variable that it needs was undefined.
    pub(super) fn why_undefined(&self) -> Option<Failure> {
        self.notes.lock().answers.values().flatten().find_map(|answer| match answer {
            Err(Trouble::Failed(failure)) if failure.sort == Sort::Undefined => Some(failure.clone()),
            _ => None,
        })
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

/// Adds `lookup`, `query`, `q`, the function for templates in their terms, and what stands for filters and tests that only Ansible has.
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
    env.add_function("_embedded", rendered);
    env.add_function("lookup", |state: &mut State<'_, '_>, name: &str, terms: Rest<Value>, options: Kwargs| {
        looked_up(state, name, &terms, &options, false)
    });
    for name in ["query", "q"] {
        env.add_function(name, |state: &mut State<'_, '_>, name: &str, terms: Rest<Value>, options: Kwargs| {
            looked_up(state, name, &terms, &options, true)
        });
    }
}

/// Renders the templates in a term of a lookup.
fn rendered(text: &str) -> Result<Value, Error> {
    match rendering::ask(|renderer| renderer.embedded(text)) {
        Some(Ok(value)) => Ok(value),
        Some(Err(failure)) if failure.sort != Sort::Undefined => Err(failure.into_error()),
        _ => Ok(Value::UNDEFINED),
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
        match named.get::<Value>(option)? {
            value if !value.is_undefined() => options.insert(option.to_owned(), to_json(&value)?),
            // The default of `env` only counts if the variable is not set.
            _ if option == "default" && lookups::short(name) == "env" => {
                options.insert(lookups::NO_DEFAULT.to_owned(), Json::Bool(true))
            }
            missing => return Ok(missing),
        };
    }
    let terms: Vec<Json> = terms.iter().map(to_json).collect::<Result<_, _>>()?;
    let as_list = options.remove("wantlist").map_or(as_list, |wanted| as_list || lookups::is_true(&wanted));
    let errors = options.remove("errors");
    let errors = errors.as_ref().and_then(Json::as_str).unwrap_or("strict");
    if !matches!(errors, "strict" | "warn" | "ignore") {
        return Err(Error::new(ErrorKind::InvalidOperation, "errors must be strict, warn or ignore"));
    }
    let questions = questions_of(state)?;
    match answer(&questions, name, terms, options) {
        Err(question) => Err(questions.ask(*question)),
        Ok(Ok(values)) if as_list => Ok(values.iter().map(from_json).collect()),
        Ok(Ok(values)) => Ok(joined(&values)),
        Ok(Err(Trouble::Undefined(_))) => Ok(Value::UNDEFINED),
        Ok(Err(Trouble::Failed(failure))) if failure.sort == Sort::Undefined => Ok(Value::UNDEFINED),
        Ok(Err(trouble)) if errors != "strict" => {
            if errors == "warn" {
                rendering::warn(format!("lookup `{name}`: {trouble}"));
            }
            Ok(if as_list { Value::from(Vec::<Value>::new()) } else { Value::from(()) })
        }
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
