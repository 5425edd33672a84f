//! Comparisons of values that have no order. As in Ansible, a text beside a number is a fault; the engine alone would give an answer.

use std::ops::Range;

use minijinja::value::{Value, ValueKind};
use minijinja::{Environment, Error, ErrorKind};

use super::questions::may_ask;
use super::tokens::{Kind, Token, closing, is_keyword, opening};

/// The signs that need an order.
const SIGNS: [&str; 4] = ["<", ">", "<=", ">="];

/// Adds what rewritten comparisons call, and the tests that compare.
pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("_beside", |value: Value, other: Value| ordered(&value, &other).map(|()| value));
    for name in ["lt", "lessthan", "<"] {
        env.add_test(name, |one: &Value, other: &Value| ordered(one, other).map(|()| one < other));
    }
    for name in ["le", "<="] {
        env.add_test(name, |one: &Value, other: &Value| ordered(one, other).map(|()| one <= other));
    }
    for name in ["gt", "greaterthan", ">"] {
        env.add_test(name, |one: &Value, other: &Value| ordered(one, other).map(|()| one > other));
    }
    for name in ["ge", ">="] {
        env.add_test(name, |one: &Value, other: &Value| ordered(one, other).map(|()| one >= other));
    }
}

/// Checks that two values have an order. What is undefined is reported by whoever uses it.
fn ordered(one: &Value, other: &Value) -> Result<(), Error> {
    let sort = |value: &Value| match value.kind() {
        ValueKind::Bool | ValueKind::Number => "a number",
        ValueKind::String | ValueKind::Bytes => "a text",
        ValueKind::Seq | ValueKind::Iterable => "a list",
        ValueKind::Map => "a mapping",
        ValueKind::None => "null",
        ValueKind::Undefined | ValueKind::Invalid => "",
        _ => "something else",
    };
    let (one, other) = (sort(one), sort(other));
    if one.is_empty() || other.is_empty() || one == other && !matches!(one, "a mapping" | "null") {
        return Ok(());
    }
    let help = if [one, other].contains(&"a text") && [one, other].contains(&"a number") {
        "; write `| int` after the text"
    } else {
        ""
    };
    Err(Error::new(ErrorKind::InvalidOperation, format!("{one} and {other} have no order{help}")))
}

/// Returns the two sides of the comparison at a token. Of several in a row (`1 < a < 5`) there are none.
pub(super) fn sides(tokens: &[Token<'_>], at: usize) -> Option<(Range<usize>, Range<usize>)> {
    tokens.get(at).filter(|token| token.kind == Kind::Sign && SIGNS.contains(&token.text))?;
    let mut start = at;
    while let Some(before) = start.checked_sub(1) {
        let token = tokens.get(before)?;
        match token.text {
            ")" | "]" | "}" if token.kind == Kind::Sign => start = opening(tokens, before)?.0,
            "(" | "[" | "{" if token.kind == Kind::Sign => break,
            _ if ends(tokens, before)? => break,
            _ => start = before,
        }
    }
    let mut end = at + 1;
    while let Some(token) = tokens.get(end) {
        match token.text {
            "(" | "[" | "{" if token.kind == Kind::Sign => end = closing(tokens, end) + 1,
            ")" | "]" | "}" if token.kind == Kind::Sign => break,
            _ if ends(tokens, end)? => break,
            _ => end += 1,
        }
    }
    (start < at && end > at + 1).then_some((start..at, at + 1..end.min(tokens.len())))
}

/// Whether a token ends the side of a comparison. `None` means that it is part of another one.
fn ends(tokens: &[Token<'_>], at: usize) -> Option<bool> {
    let token = tokens.get(at)?;
    match token.kind {
        Kind::Begin | Kind::End | Kind::Outside => Some(true),
        Kind::Sign if SIGNS.contains(&token.text) || matches!(token.text, "==" | "!=") => None,
        Kind::Sign => Some(matches!(token.text, "," | ":" | "=")),
        Kind::Name if matches!(token.text, "in" | "is") => None,
        Kind::Name if matches!(token.text, "loop" | "self") => Some(false),
        Kind::Name => Some(is_keyword(tokens, at) && !is_value(token.text)),
        Kind::Text | Kind::Number => Some(false),
    }
}

fn is_value(word: &str) -> bool {
    matches!(word, "true" | "false" | "none" | "True" | "False" | "None")
}

/// Whether a side may be evaluated twice: it asks nothing, and has no comparison of its own.
pub(super) fn may_repeat(side: &[Token<'_>]) -> bool {
    let compares = |token: &Token<'_>| token.kind == Kind::Sign && SIGNS.contains(&token.text);
    !may_ask(side) && !side.iter().any(compares)
}
