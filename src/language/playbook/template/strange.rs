//! Characters that no expression has, such as `&`. The engine overlooks some of them, together with all that follows.

use std::fmt;
use std::ops::Range;

use minijinja::{Error, ErrorKind};

use super::tokens::{Kind, Token};

/// All signs of expressions.
const SIGNS: [&str; 25] = [
    "+", "-", "*", "**", "/", "//", "%", "~", "<", ">", "<=", ">=", "==", "!=", "=", ".", ",", ":", "|", "(", ")", "[",
    "]", "{", "}",
];

/// A character that does not belong there.
#[derive(Clone, Debug)]
pub(super) struct Strange {
    /// Where it is in the operator's text.
    pub(super) range: Range<usize>,
    message: String,
}

impl fmt::Display for Strange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Strange {}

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

    /// Returns the error that the engine should have had.
    pub(super) fn error(&self) -> Error {
        Error::new(ErrorKind::SyntaxError, self.message.clone()).with_source(self.clone())
    }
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
