//! Turns a marker into a [`Problem`] at the operator's own bytes, without the value of any variable.

use minijinja::value::{Value, ValueKind};
use minijinja::{Error, ErrorKind};

use super::failure::{Failure, Sort};
use super::marker::{Cause, Marker, Site};
use super::scope::Scope;
use super::syntax::tokens::{Kind, tokens};
use super::syntax::tree::{Refusal, Span};
use crate::inventory::{Place, Problem, Source, nearest};

/// The maximum number of characters to show of an expression.
const LONGEST: usize = 80;

/// Returns the place of some bytes of the text at `place`.
///
/// If they can't be found there, it returns the place of the whole scalar. They can be found in a bare scalar, in quotes without escapes, and in a
/// block.
pub(super) fn place_in(text: &str, place: &Place, span: &Span) -> Place {
    let Place { source, start, end } = place;
    let begin = begin_in(source.text.get(*start..*end).unwrap_or_default(), text, span.start).filter(|_| span.end > 0);
    begin.map_or_else(|| place.clone(), |at| Place::new(source, start + at, start + at + span.len()))
}

fn begin_in(written: &str, text: &str, at: usize) -> Option<usize> {
    if let Some(found) = written.find(text) {
        return Some(found + at);
    }
    // A block scalar is indented in the file, so search for its lines one by one.
    let mut from = 0;
    let mut passed = 0;
    for line in text.split_inclusive('\n') {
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

/// Returns the place of a text that is not a value of any file.
pub(super) fn unplaced(text: &str) -> Place {
    Place::new(&Source::new("<template>", text), 0, text.len())
}

/// Reports a text that the parser refuses. Ansible's Jinja may read it.
pub(super) fn refused(refusal: &Refusal, text: &str, place: &Place) -> Failure {
    Failure::new(
        Sort::Beyond,
        Problem::new(&place_in(text, place, &refusal.span), format!("template: {}", refusal.message)),
    )
}

/// Adds the place that led to a failure, unless it already has one, or is there itself.
pub(super) fn with_use(mut failure: Failure, place: &Place) -> Failure {
    let own = &failure.problem.place;
    let is_inside = own.source.name == place.source.name && (place.start..=place.end).contains(&own.start);
    if failure.problem.related.is_none() && !is_inside {
        failure.problem.related = Some((place.clone(), "used here".to_owned()));
    }
    failure
}

/// Says what is wrong with a marker that has been used. One without a site is reported at `used_at`.
pub(super) fn failure(marker: &Marker, scope: &dyn Scope, used_at: Option<&Place>) -> Failure {
    let nowhere = || used_at.cloned().unwrap_or_else(|| unplaced(""));
    let (what, place) = marker.site().map_or_else(|| ("a value".to_owned(), nowhere()), shown);
    let undefined = |message: String, help: Option<String>| {
        Failure::new(Sort::Undefined, Problem { help, ..Problem::new(&place, message) })
    };
    match marker.cause() {
        Cause::Failure(failure) => failure.clone(),
        Cause::Variable => {
            let known = scope.alike();
            let near = nearest(what.trim_matches('`'), known.iter().map(String::as_str));
            undefined(format!("{what} is not defined"), near.map(|near| format!("did you mean `{near}`?")))
        }
        Cause::Part { whole, key } => undefined(format!("{what} is not defined"), instead(whole, key)),
        Cause::OfItem { whole, key } => {
            undefined(format!("`{key}` is not defined in an item of {what}"), instead(whole, key))
        }
        Cause::Nothing(why) => undefined(
            format!("{what} is not defined{}", why.as_ref().map(|why| format!(": {why}")).unwrap_or_default()),
            None,
        ),
        Cause::Error(error) if error.kind() == ErrorKind::UndefinedError => {
            undefined(error.detail().map_or_else(|| format!("undefined value in {what}"), str::to_owned), None)
        }
        Cause::Error(error) => {
            let focus = |site: &Site| place_in(&site.origin.text, &site.origin.place, &(site.focus..site.span.end));
            of_error(error, &marker.site().map_or_else(nowhere, focus))
        }
    }
}

/// Returns the expression at a site, on one line and in backquotes, and its place.
fn shown(Site { origin, span, .. }: &Site) -> (String, Place) {
    let mut span = span.clone();
    // The tree has no round brackets, so an expression may begin inside some.
    let mut open = 0_usize;
    for token in
        tokens(origin.text.get(span.clone()).unwrap_or_default(), true).iter().filter(|token| token.kind == Kind::Sign)
    {
        match token.text {
            "(" => open += 1,
            ")" if open > 0 => open -= 1,
            ")" => {
                span.start = origin.text.get(..span.start).and_then(|before| before.rfind('(')).unwrap_or(span.start)
            }
            _ => {}
        }
    }
    let text = origin.text.get(span.clone()).unwrap_or_default().split_whitespace().collect::<Vec<_>>().join(" ");
    let end = if text.chars().count() > LONGEST { "…" } else { "" };
    (format!("`{}{end}`", text.chars().take(LONGEST).collect::<String>()), place_in(&origin.text, &origin.place, &span))
}

/// Returns the key of a mapping that may be meant, or all its keys if they are few.
fn instead(whole: &Value, key: &Value) -> Option<String> {
    let keys = whole.try_iter().ok().filter(|_| whole.kind() == ValueKind::Map)?;
    let keys: Vec<String> = keys.filter_map(|key| key.as_str().map(str::to_owned)).collect();
    match nearest(key.as_str().unwrap_or_default(), keys.iter().map(String::as_str)) {
        Some(near) => Some(format!("did you mean `{near}`?")),
        None => (1..=12).contains(&keys.len()).then(|| format!("it has: {}", keys.join(", "))),
    }
}

fn of_error(error: &Error, place: &Place) -> Failure {
    let detail = error.detail().unwrap_or_default();
    let problem = match error.kind() {
        ErrorKind::OutOfFuel => {
            Problem::new(place, "the template does more work, or produces more text, than is allowed")
                .help("a template may take 500,000 steps and produce 16 MiB; is there an endless loop?")
        }
        ErrorKind::TemplateNotFound => {
            let (what, searched) = detail.split_once('\n').unwrap_or((detail, ""));
            Problem::new(place, format!("template: {what}")).help(searched)
        }
        ErrorKind::UnknownMethod => Problem::new(place, format!("not available in templates: {detail}")),
        ErrorKind::InvalidOperation if !detail.is_empty() => Problem::new(place, detail),
        kind if detail.is_empty() => Problem::new(place, format!("template: {kind}")),
        kind => Problem::new(place, format!("{kind}: {detail}")),
    };
    // Ansible's Jinja may have these.
    let is_beyond = matches!(error.kind(), ErrorKind::TooManyArguments | ErrorKind::UnknownMethod)
        || detail.contains("is not one of sha512");
    Failure::new(if is_beyond { Sort::Beyond } else { Sort::Other }, problem)
}
