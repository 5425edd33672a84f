//! The values of text literals, and the line ends of a template.

use std::str::Chars;

use super::tokens::{Kind, tokens};

/// Returns a text with line feeds as its only line ends.
pub(super) fn with_line_feeds(text: &str) -> String {
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text.to_owned() }
}

/// Returns the value of one literal, or of several in a row; `None` if an escape is incomplete. With `is_literal`, there are no escapes.
pub(super) fn value(written: &str, is_literal: bool) -> Option<String> {
    let mut made = String::with_capacity(written.len());
    for token in tokens(written, true).iter().filter(|token| token.kind == Kind::Text) {
        let inner = with_line_feeds(token.text.get(1..token.text.len() - 1)?);
        let mut rest = inner.chars();
        while let Some(next) = rest.next() {
            if next == '\\' && !is_literal {
                escape(&mut rest, &mut made)?;
            } else {
                made.push(next);
            }
        }
    }
    Some(made)
}

/// Reads what follows a backslash, as Python does.
fn escape(rest: &mut Chars<'_>, made: &mut String) -> Option<()> {
    let octal = rest.as_str().bytes().take(3).take_while(|digit| matches!(digit, b'0'..=b'7')).count();
    if octal > 0 {
        made.push(by_code(rest, octal, 8)?);
        return Some(());
    }
    let sign = match rest.next()? {
        '\n' => return Some(()),
        'a' => '\u{7}',
        'b' => '\u{8}',
        'f' => '\u{c}',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'v' => '\u{b}',
        'x' => by_code(rest, 2, 16)?,
        'u' => by_code(rest, 4, 16)?,
        'U' => by_code(rest, 8, 16)?,
        same @ ('\\' | '\'' | '"') => same,
        other => {
            made.push('\\');
            other
        }
    };
    made.push(sign);
    Some(())
}

fn by_code(rest: &mut Chars<'_>, digits: usize, base: u32) -> Option<char> {
    let code = (0..digits).try_fold(0, |code, _| Some(code * base + rest.next()?.to_digit(base)?))?;
    Some(char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER))
}
