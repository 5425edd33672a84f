//! Characters that no expression has, such as `&`. The engine overlooks some of them, together with all that follows.

use std::ops::Range;

use super::tokens::{Kind, Token};
use super::tree::Refusal;

/// All signs of expressions.
const SIGNS: [&str; 25] = [
    "+", "-", "*", "**", "/", "//", "%", "~", "<", ">", "<=", ">=", "==", "!=", "=", ".", ",", ":", "|", "(", ")", "[",
    "]", "{", "}",
];

/// Operators of other languages, each with Jinja's form. One that begins with another comes before it.
const FOREIGN: [(&str, &str); 10] = [
    ("&&", "and"),
    ("||", "or"),
    ("===", "=="),
    ("!==", "!="),
    ("<>", "!="),
    ("=>", ">="),
    ("=<", "<="),
    ("=~", "is search(PATTERN)"),
    ("=", "=="),
    ("!", "not"),
];

/// A character that does not belong there.
#[derive(Clone, Debug)]
pub(super) struct Strange {
    /// Where it is in the operator's text.
    range: Range<usize>,
    message: String,
}

impl Strange {
    /// Finds the first one in a template.
    pub(super) fn find(tokens: &[Token<'_>]) -> Option<Self> {
        let found = |message: String, range: &Range<usize>| Some(Self { range: range.clone(), message });
        tokens.iter().enumerate().find_map(|(at, token)| match token.kind {
            Kind::Sign if !SIGNS.contains(&token.text) => {
                let instead = match token.text {
                    "&" => ": write `and`",
                    "!" => ": write `not`",
                    _ => "",
                };
                let is_twice = tokens.get(at + 1).is_some_and(|next| next.text == token.text && token.text == "&");
                let sign = if is_twice { "&&" } else { token.text };
                found(format!("`{sign}` has no meaning here{instead}"), &token.range)
            }
            Kind::Text if !is_closed(token.text) => found("this quote is never closed".to_owned(), &token.range),
            _ => None,
        })
    }

    /// Finds the first operator that other languages have and Jinja lacks. It explains a syntax error better than the engine does.
    pub(super) fn operator(tokens: &[Token<'_>]) -> Option<Self> {
        // Whether each open bracket begins the arguments of a call.
        let mut calls = Vec::new();
        let mut assigns = false;
        for (at, token) in tokens.iter().enumerate() {
            let next = tokens.get(at + 1);
            match (token.kind, token.text) {
                (Kind::Begin, text) => {
                    assigns = text.starts_with("{%") && !next.is_some_and(|word| matches!(word.text, "if" | "elif"));
                    calls.clear();
                }
                (Kind::Sign, "(" | "[" | "{") => calls.push(token.text == "(" && follows_name(tokens, at)),
                (Kind::Sign, ")" | "]" | "}") => drop(calls.pop()),
                (Kind::Sign, "=") if assigns || calls.last() == Some(&true) => {}
                (Kind::Sign, _) => {
                    if let Some(found) = Self::foreign(token, next) {
                        return Some(found);
                    }
                }
                _ => {}
            }
        }
        None
    }

    /// Returns the operator that begins with this sign, if Jinja writes it in another way.
    fn foreign(sign: &Token<'_>, next: Option<&Token<'_>>) -> Option<Self> {
        let next = next.filter(|next| next.range.start == sign.range.end);
        let written = format!("{}{}", sign.text, next.map_or("", |next| next.text));
        let is_written = |own: &str| own == written || own == sign.text;
        let (operator, instead) = FOREIGN.iter().find(|(own, _)| is_written(own))?;
        let range = sign.range.start..sign.range.start + operator.len();
        Some(Self { range, message: format!("`{operator}` has no meaning here: write `{instead}`") })
    }
}

impl From<Strange> for Refusal {
    fn from(Strange { range, message }: Strange) -> Self {
        Self { message, span: range }
    }
}

/// Whether a name that is not an operator comes before this token.
fn follows_name(tokens: &[Token<'_>], at: usize) -> bool {
    let before = at.checked_sub(1).and_then(|last| tokens.get(last));
    before.is_some_and(|token| {
        token.kind == Kind::Name && !matches!(token.text, "and" | "or" | "not" | "in" | "if" | "elif" | "else")
    })
}

/// Whether a literal ends with the quote that begins it.
fn is_closed(literal: &str) -> bool {
    let Some(quote) = literal.chars().next() else { return true };
    let mut is_escaped = false;
    for (at, c) in literal.char_indices().skip(1) {
        match c {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            _ if c == quote => return at + c.len_utf8() == literal.len(),
            _ => {}
        }
    }
    false
}
