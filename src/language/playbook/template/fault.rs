//! Turns a fault of the engine into a [`Problem`] at the operator's own bytes, without the value of any variable.

use std::error::Error as _;
use std::ops::Range;

use minijinja::value::Value;
use minijinja::{Error, ErrorKind};

use super::failure::{Failure, Sort};
use super::includes::Shelf;
use super::methods::OF_MACROS;
use super::missing;
use super::parts::{self, Variables};
use super::rewriting::Rewritten;
use super::scope::Scope;
use super::strange::Strange;
use crate::inventory::{Place, Problem, nearest};

/// The text of a scalar, its place, and the part of it that is evaluated.
#[derive(Clone, Copy, Debug)]
pub(super) struct Spot<'p> {
    /// The scalar's place.
    pub(super) place: &'p Place,
    /// The whole text of the scalar.
    pub(super) whole: &'p str,
    /// The position in that text where the evaluated part begins.
    pub(super) offset: usize,
    /// Whether a backslash in a text literal stands for itself.
    pub(super) literal: bool,
}

impl Spot<'_> {
    /// Returns the place in the source of bytes in the evaluated part.
    ///
    /// If they can't be found there, it returns the place of the whole scalar. They can be found in a bare scalar, in quotes without
    /// escapes, and in a block.
    pub(super) fn place(&self, range: Range<usize>) -> Place {
        let Place { source, start, end } = self.place;
        let written = source.text.get(*start..*end).unwrap_or_default();
        let range = self.offset + range.start..self.offset + range.end.max(range.start);
        let begin = self.begin_in(written, range.start);
        begin.map_or_else(|| self.place.clone(), |at| Place::new(source, start + at, start + at + range.len()))
    }

    fn begin_in(&self, written: &str, at: usize) -> Option<usize> {
        if let Some(found) = written.find(self.whole) {
            return Some(found + at);
        }
        // A block scalar is indented in the file, so search for its lines one by one.
        let mut from = 0;
        let mut passed = 0;
        for line in self.whole.split_inclusive('\n') {
            let bare = line.trim_end_matches('\n');
            let found = from + written.get(from..)?.find(bare)?;
            if at < passed + line.len() {
                return Some(found + (at - passed));
            }
            from = found + bare.len();
            passed += line.len();
        }
        None
    }
}

/// The context of a fault: the names that were defined, and those that could not be rendered.
pub(super) struct Circumstances<'c> {
    pub(super) scope: &'c dyn Scope,
    pub(super) defined: &'c [(String, Value)],
    pub(super) unrendered: &'c [(String, Failure)],
    /// Whether the template changes lists in place.
    pub(super) changing: bool,
    /// The files that the template includes.
    pub(super) shelf: Option<&'c Shelf>,
}

impl<'c> Circumstances<'c> {
    /// Returns the circumstances of a template that has no variables yet.
    pub(super) fn none(scope: &'c dyn Scope) -> Self {
        Self { scope, defined: &[], unrendered: &[], changing: false, shelf: None }
    }

    /// Returns the value of the variable that a chain begins with.
    fn root(&self, chain: &str) -> Option<&'c Value> {
        self.defined.iter().find(|(name, _)| name == root_of(chain)).map(|(_, value)| value)
    }

    /// Whether a chain begins with a variable from outside of the template.
    fn knows(&self, chain: &str) -> bool {
        self.root(chain).is_some() || self.unrendered.iter().any(|(name, _)| name == root_of(chain))
    }

    /// Whether a chain begins with a variable that lacks one of its parts.
    fn lacks_part_of(&self, chain: &str) -> bool {
        self.root(chain).is_some_and(|root| missing::part(chain, root).is_some())
    }
}

/// Returns the name that a chain begins with.
fn root_of(chain: &str) -> &str {
    chain.split(['.', '[', '(', '|', ' ']).next().unwrap_or(chain)
}

fn not_defined(what: &str, place: &Place) -> Failure {
    Failure::new(Sort::Undefined, Problem::new(place, format!("`{what}` is not defined")))
}

/// Turns a fault of the engine into a failure.
pub(super) fn tell(error: &Error, rewritten: &Rewritten, spot: Spot<'_>, seen: &Circumstances<'_>) -> Failure {
    if let Some(carried) = carried(error) {
        return with_use(carried.clone(), spot.place);
    }
    let inner = innermost(error);
    if let Some((place, rewritten)) = inner.name().and_then(|name| seen.shelf?.file(name)) {
        let whole = place.source.text.clone();
        let included = Spot { place: &place, whole: &whole, offset: 0, literal: false };
        return with_use(told(inner, &rewritten, included, seen), spot.place);
    }
    told(error, rewritten, spot, seen)
}

/// Returns the error in the innermost of the files that a template includes.
fn innermost(error: &Error) -> &Error {
    let mut found = error;
    while matches!(found.kind(), ErrorKind::BadInclude | ErrorKind::EvalBlock) {
        match found.source().and_then(|source| source.downcast_ref::<Error>()) {
            Some(inner) => found = inner,
            None => break,
        }
    }
    found
}

/// Turns a fault of the engine into a failure at its place in one file.
fn told(error: &Error, rewritten: &Rewritten, spot: Spot<'_>, seen: &Circumstances<'_>) -> Failure {
    let strange = error.source().and_then(|source| source.downcast_ref::<Strange>());
    let range = error.range().map(|range| rewritten.original(range.start)..rewritten.original(range.end));
    let range = strange.map(|strange| strange.range.clone()).or(range);
    let place = range.map_or_else(|| spot.place.clone(), |range| spot.place(range));
    match error.kind() {
        ErrorKind::UndefinedError => {
            let detail = error.detail().unwrap_or_default();
            let name = detail.split(" is undefined").next().and_then(|head| head.split('`').nth(1));
            let at = error.range().unwrap_or_default();
            let at = spot.offset + rewritten.original(at.start)..spot.offset + rewritten.original(at.end);
            let expression = missing::expression(spot.whole, at.clone());
            let input = missing::input_of_filter(spot.whole, at.start).filter(|input| seen.lacks_part_of(input));
            let is_named = name.or(input).is_some_and(missing::is_chain);
            let part = if is_named { None } else { undefined_part(expression.clone(), spot, seen) };
            let failure = part.unwrap_or_else(|| match name {
                // The engine names the first missing part, so the variable itself exists: the template has set it.
                Some(name) if name.contains(['.', '[']) && !seen.knows(name) => not_defined(name, &place),
                _ => undefined(name.or(input).or(spot.whole.get(expression)).unwrap_or(spot.whole), &place, seen),
            });
            match name {
                Some(name) if OF_MACROS.contains(&name) => Failure { sort: Sort::Beyond, ..failure },
                _ => failure,
            }
        }
        ErrorKind::OutOfFuel | ErrorKind::WriteFailure => Failure::new(Sort::Other, spent(&place)),
        ErrorKind::TemplateNotFound => {
            let detail = error.detail().unwrap_or("a file that it includes was not found").replace(" non-existing", "");
            let problem = Problem::new(&place, format!("template: {detail}"));
            let searched = seen.shelf.map(Shelf::searched);
            Failure::new(Sort::Other, searched.into_iter().fold(problem, Problem::help))
        }
        _ => Failure::new(if is_beyond(error) { Sort::Beyond } else { Sort::Other }, other(error, &place)),
    }
}

/// Returns whether the engine has failed at something that Ansible's Jinja may have.
fn is_beyond(error: &Error) -> bool {
    let detail = error.detail().unwrap_or_default();
    match error.kind() {
        ErrorKind::SyntaxError | ErrorKind::TooManyArguments => true,
        ErrorKind::UnknownMethod => !detail.starts_with("undefined "),
        ErrorKind::InvalidOperation => {
            ["% operator", "conversion type", "is not one of sha512"].iter().any(|what| detail.contains(what))
        }
        _ => false,
    }
}

/// Returns the failure of a variable that an engine's error carries.
fn carried(error: &Error) -> Option<&Failure> {
    let mut source = error.source();
    while let Some(inner) = source {
        if let Some(failure) = inner.downcast_ref::<Failure>() {
            return Some(failure);
        }
        source = inner.source();
    }
    None
}

/// Adds the place that led to a failure, unless it already has one.
pub(super) fn with_use(mut failure: Failure, place: &Place) -> Failure {
    if failure.problem.related.is_none() {
        failure.problem.related = Some((place.clone(), "used here".to_owned()));
    }
    failure
}

/// Reports an undefined name, a chain such as `result.rc` with a missing end, or another expression with an undefined value.
pub(super) fn undefined(name: &str, place: &Place, seen: &Circumstances<'_>) -> Failure {
    if !missing::is_chain(name) {
        let text = format!("undefined value in `{}`", missing::shown(name));
        return Failure::new(Sort::Undefined, Problem::new(place, text));
    }
    let root = root_of(name);
    if let Some((_, failure)) = seen.unrendered.iter().find(|(n, _)| n == root) {
        return with_use(failure.clone(), place);
    }
    let value = seen.root(name);
    let (what, known) = match value {
        Some(value) => missing::part(name, value).unwrap_or_else(|| (name.to_owned(), Vec::new())),
        None => (root.to_owned(), seen.scope.alike()),
    };
    let mut problem = Problem::new(place, format!("`{what}` is not defined"));
    let word = what.rsplit(['.', '[']).next().unwrap_or(&what).trim_matches(['\'', '"', ']']);
    if let Some(near) = nearest(word, known.iter().map(String::as_str)) {
        problem = problem.help(format!("did you mean `{near}`?"));
    } else if value.is_some() && !known.is_empty() && known.len() <= 12 {
        problem = problem.help(format!("it has: {}", known.join(", ")));
    }
    Failure::new(Sort::Undefined, problem)
}

/// Reports the part that is undefined in the expression at these bytes of the whole text, if there is such a part.
pub(super) fn undefined_part(bytes: Range<usize>, spot: Spot<'_>, seen: &Circumstances<'_>) -> Option<Failure> {
    let expression = spot.whole.get(bytes.clone())?;
    let variables = Variables { defined: seen.defined, has_locals: spot.whole.contains("{%") };
    let found = parts::first_undefined(expression, variables)?;
    let place = Spot { offset: bytes.start, ..spot }.place(found.clone());
    let part = expression.get(found)?;
    if missing::is_chain(part) {
        return Some(undefined(part, &place, seen));
    }
    let picks_an_item =
        part.rsplit_once('|').is_some_and(|(_, name)| matches!(name.trim(), "first" | "last" | "min" | "max"));
    let why = if picks_an_item { ": the list is empty" } else { "" };
    let problem = Problem::new(&place, format!("`{}` is not defined{why}", missing::shown(part)));
    Some(Failure::new(Sort::Undefined, problem))
}

fn spent(place: &Place) -> Problem {
    Problem::new(place, "the template does more work, or produces more text, than is allowed")
        .help("a template may take 500,000 steps and produce 16 MiB; is there an endless loop?")
}

fn is_division_by_zero(detail: &str) -> bool {
    let operation = detail.strip_prefix("unable to calculate ").unwrap_or_default();
    matches!(operation.split(' ').collect::<Vec<_>>()[..], [_, "/" | "//" | "%", "0" | "0.0" | "False"])
}

fn other(error: &Error, place: &Place) -> Problem {
    let detail = error.detail().unwrap_or_default();
    let message = match error.kind() {
        ErrorKind::SyntaxError => format!("template: {detail}"),
        // For `map` and `select`, which take a name, the engine does not say which name is wrong.
        ErrorKind::UnknownFilter if detail.is_empty() => "there is no filter with that name".to_owned(),
        ErrorKind::UnknownTest if detail.is_empty() => "there is no test with that name".to_owned(),
        ErrorKind::UnknownFilter | ErrorKind::UnknownTest | ErrorKind::UnknownFunction | ErrorKind::UnknownMethod => {
            format!("not available in templates: {detail}")
        }
        ErrorKind::InvalidOperation if is_division_by_zero(detail) => "division by zero".to_owned(),
        ErrorKind::InvalidOperation if !detail.is_empty() => detail.to_owned(),
        kind if detail.is_empty() => format!("template: {kind}"),
        kind => format!("{kind}: {detail}"),
    };
    let problem = Problem::new(place, message);
    // A text literal on the left is a format; a variable may be a number.
    if detail.contains("% operator") || detail.contains("operator `%`") {
        return problem.help("write `a | format(b)` instead of `a % b`");
    }
    problem
}
