//! The text that the parser gets: the operator's, changed where the parser and Jinja disagree.

use super::tokens::{Kind, Token};

/// Words after which a value begins.
const BEFORE_VALUES: [&str; 7] = ["and", "or", "not", "in", "if", "elif", "else"];

pub(super) struct Prepared {
    pub(super) text: String,
    /// Where characters of one byte were inserted, in the new text.
    inserted: Vec<usize>,
}

impl Prepared {
    pub(super) fn new(text: &str, tokens: &[Token<'_>]) -> Self {
        let mut made = Self { text: String::with_capacity(text.len()), inserted: Vec::new() };
        let (mut from, mut closes) = (0, None);
        for (at, token) in tokens.iter().enumerate() {
            let before = at.checked_sub(1).and_then(|before| tokens.get(before));
            let gap = text.get(from..token.range.start).unwrap_or_default();
            // Python takes a no-break space for white space. Outside the tags, a gap is a comment.
            let is_inside = before.is_some_and(|before| !matches!(before.kind, Kind::End | Kind::Outside));
            if is_inside && !gap.is_ascii() {
                made.blank(gap.len(), ' ');
            } else {
                made.text.push_str(gap);
            }
            if closes == Some(at) {
                made.insert(')');
            }
            from = token.range.end;
            match (token.kind, token.text) {
                // `literals.rs` reads the escapes.
                (Kind::Text, literal) if literal.contains('\\') && literal.len() > 1 => {
                    made.text.push('"');
                    made.blank(literal.len() - 2, '_');
                    made.text.push('"');
                    continue;
                }
                // Jinja keeps the line end after this tag.
                (Kind::End, "%}") if before.is_some_and(|word| word.text == "raw") && opens_tag(tokens, at - 1) => {
                    made.insert('+');
                }
                // The parser has no `+3`.
                (Kind::Sign, "+") if before.is_none_or(is_before_value) => {
                    made.insert('-');
                    made.text.push('-');
                    continue;
                }
                _ => {}
            }
            made.text.push_str(token.text);
            // It reads `{% for x in a, b %}` only with brackets.
            if let Some(end) = end_of_several(tokens, at) {
                made.insert('(');
                closes = Some(end);
            }
        }
        made.text.push_str(text.get(from..).unwrap_or_default());
        made
    }

    /// Returns the byte of the operator's text for one of the new text.
    pub(super) fn original(&self, at: usize) -> usize {
        at - self.inserted.partition_point(|inserted| *inserted < at)
    }

    fn blank(&mut self, size: usize, with: char) {
        self.text.extend(std::iter::repeat_n(with, size));
    }

    fn insert(&mut self, sign: char) {
        self.inserted.push(self.text.len());
        self.text.push(sign);
    }
}

/// Whether this token is the first word of a statement.
fn opens_tag(tokens: &[Token<'_>], at: usize) -> bool {
    at.checked_sub(1)
        .and_then(|before| tokens.get(before))
        .is_some_and(|begin| begin.kind == Kind::Begin && begin.text.starts_with("{%"))
}

fn is_before_value(token: &Token<'_>) -> bool {
    match token.kind {
        Kind::Begin => true,
        Kind::Sign => !matches!(token.text, ")" | "]" | "}"),
        Kind::Name => BEFORE_VALUES.contains(&token.text),
        _ => false,
    }
}

/// If this is the `in` of a loop over several values, returns the index of the token after them.
fn end_of_several(tokens: &[Token<'_>], at: usize) -> Option<usize> {
    tokens.get(at).filter(|token| token.kind == Kind::Name && token.text == "in")?;
    let word = tokens.get(..at)?.iter().rposition(|token| {
        token.kind == Kind::Name && matches!(token.text, "for" | "in") || token.kind == Kind::Begin
    })?;
    tokens.get(word).filter(|token| token.text == "for" && opens_tag(tokens, word))?;
    let (mut depth, mut has_comma) = (0_usize, false);
    for (end, token) in tokens.iter().enumerate().skip(at + 1) {
        match (token.kind, token.text) {
            (Kind::Sign, "(" | "[" | "{") => depth += 1,
            (Kind::Sign, ")" | "]" | "}") => depth = depth.saturating_sub(1),
            (Kind::Sign, ",") => has_comma |= depth == 0,
            (Kind::End, _) | (Kind::Name, "if" | "recursive") if depth == 0 => return has_comma.then_some(end),
            _ => {}
        }
    }
    None
}
