//! Finds the part of an expression that is undefined, when the engine only reports that something is.
//!
//! The parts are evaluated again, each by itself and the innermost first, with the variables that the whole expression had.

use std::ops::Range;

use minijinja::value::Value;
use minijinja::{Error, ErrorKind};

use super::data::map;
use super::engine::ENGINE;
use super::reading::read;
use super::rewriting::Manner;
use super::tokens::{Kind, Token, closing, is_keyword, names, tokens};

/// The maximum number of parts that are evaluated.
const MOST: usize = 100;

/// The variables of an expression.
#[derive(Clone, Copy)]
pub(super) struct Variables<'v> {
    pub(super) defined: &'v [(String, Value)],
    /// Whether the template may set variables itself. Their values are not known here.
    pub(super) has_locals: bool,
}

impl Variables<'_> {
    fn evaluate(self, expression: &str) -> Result<Value, Error> {
        let context = map(self.defined.iter().map(|(name, value)| (Value::from(name.as_str()), value.clone())));
        read(expression, true).form(Manner::default()).evaluated(&ENGINE, context)
    }

    fn knows_all(self, part: &[Token<'_>]) -> bool {
        !self.has_locals || names(part).iter().all(|used| self.defined.iter().any(|(name, _)| name == used))
    }
}

/// Returns the bytes of the first part that is undefined, and that no `default` or `is defined` accepts.
pub(super) fn first_undefined(expression: &str, variables: Variables<'_>) -> Option<Range<usize>> {
    let tokens = tokens(expression, true);
    let has_branches = tokens.iter().any(|token| matches!(token.text, "if" | "and" | "or"));
    unguarded(&tokens).into_iter().take(MOST).find_map(|part| {
        let part = tokens.get(part).filter(|part| variables.knows_all(part))?;
        let bytes = part.first()?.range.start..part.last()?.range.end;
        let is_undefined = variables.evaluate(expression.get(bytes.clone())?).is_ok_and(|value| value.is_undefined());
        (is_undefined && (!has_branches || is_reached(expression, &bytes, variables))).then_some(bytes)
    })
}

/// Whether the evaluation of an expression gets to a part: a call of a function that does not exist fails in its place.
fn is_reached(expression: &str, part: &Range<usize>, variables: Variables<'_>) -> bool {
    let mut marked = expression.to_owned();
    marked.replace_range(part.clone(), "_reached()");
    variables.evaluate(&marked).is_err_and(|error| error.kind() == ErrorKind::UnknownFunction)
}

/// Returns the tokens of each operand, alone and with each of the attributes, items, calls and filters that follow it, in the order of evaluation.
/// Parts before a guard are left out. Those in the arguments of `default` and `ternary` come last, since they may not be used.
fn unguarded(tokens: &[Token<'_>]) -> Vec<Range<usize>> {
    let mut parts = Vec::new();
    let mut guarded = Vec::new();
    for start in (0..tokens.len()).filter(|at| begins_operand(tokens, *at)) {
        let mut end = Some(if is_opening(word(tokens, start)) { closing(tokens, start) + 1 } else { start + 1 });
        while let Some(at) = end {
            if is_guard(tokens, at) {
                guarded.push(start..at);
            } else if word(tokens, at) != "(" {
                parts.push(start..at);
            }
            end = after_step(tokens, at);
        }
    }
    let takes_spares =
        |open: &usize| word(tokens, *open) == "(" && matches!(word(tokens, open - 1), "default" | "d" | "ternary");
    let spares: Vec<Range<usize>> =
        (1..tokens.len()).filter(takes_spares).map(|open| open..closing(tokens, open)).collect();
    parts.retain(|part| !is_within(part, &guarded));
    parts.sort_by_key(|part| (is_within(part, &spares), part.end, part.len()));
    parts
}

fn is_within(part: &Range<usize>, others: &[Range<usize>]) -> bool {
    others.iter().any(|other| other.start <= part.start && part.end <= other.end)
}

fn word<'t>(tokens: &[Token<'t>], at: usize) -> &'t str {
    tokens.get(at).map_or("", |token| token.text)
}

fn is_opening(word: &str) -> bool {
    matches!(word, "(" | "[" | "{")
}

/// Whether a variable, a text or a bracket begins a value here, and is not an attribute, a filter, a test, the name of an argument, a call or an item.
fn begins_operand(tokens: &[Token<'_>], at: usize) -> bool {
    let before = |steps: usize| at.checked_sub(steps).map_or("", |at| word(tokens, at));
    let follows_value =
        at.checked_sub(1).and_then(|last| Some((last, tokens.get(last)?))).is_some_and(|(last, token)| {
            match token.kind {
                Kind::Name => !is_keyword(tokens, last),
                kind => kind == Kind::Text || matches!(token.text, ")" | "]" | "}"),
            }
        });
    match tokens.get(at).map(|token| token.kind) {
        Some(Kind::Name) => {
            let is_named = matches!(before(1), "." | "|" | "is") || (before(1) == "not" && before(2) == "is");
            !is_named && !is_keyword(tokens, at) && word(tokens, at + 1) != "="
        }
        Some(Kind::Text) => true,
        _ => is_opening(word(tokens, at)) && !follows_value,
    }
}

/// Whether `| default` or `is defined` begins here.
fn is_guard(tokens: &[Token<'_>], at: usize) -> bool {
    let name = if word(tokens, at + 1) == "not" { word(tokens, at + 2) } else { word(tokens, at + 1) };
    matches!((word(tokens, at), name), ("|", "default" | "d") | ("is", "defined" | "undefined"))
}

/// Returns the index after the attribute, item, call or filter that begins here.
fn after_step(tokens: &[Token<'_>], at: usize) -> Option<usize> {
    match word(tokens, at) {
        "." | "|" if at + 1 < tokens.len() => Some(at + 2),
        "(" | "[" => Some(closing(tokens, at) + 1),
        _ => None,
    }
}
