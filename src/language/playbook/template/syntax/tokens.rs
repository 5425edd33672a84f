//! The tokens of a template, for what has to be done before it is parsed, or when it can't be.

use std::collections::BTreeMap;
use std::ops::Range;

/// The kind of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Text outside all braces.
    Outside,
    /// `{{` or `{%`, with its `-` or `+`.
    Begin,
    /// `}}` or `%}`, with its `-` or `+`.
    End,
    /// A name or a keyword.
    Name,
    /// A text literal with its quotes.
    Text,
    /// A number.
    Number,
    /// An operator or a bracket.
    Sign,
}

/// One token and its position in the template.
#[derive(Clone, Debug)]
pub(crate) struct Token<'t> {
    pub(crate) kind: Kind,
    pub(crate) text: &'t str,
    pub(crate) range: Range<usize>,
}

/// Splits a template, or with `bare` an expression without braces, into tokens.
///
/// Text that Jinja would refuse is split as far as possible; the engine reports the fault.
pub(crate) fn tokens(text: &str, bare: bool) -> Vec<Token<'_>> {
    let mut cutter = Cutter { text, at: 0, found: Vec::new() };
    if bare {
        cutter.inside(None);
    } else {
        cutter.outside();
    }
    cutter.found
}

/// Whether a text contains a template.
#[must_use]
pub fn is_template(text: &str) -> bool {
    let bytes = text.as_bytes();
    memchr::memchr_iter(b'{', bytes).any(|at| matches!(bytes.get(at + 1), Some(b'{' | b'%' | b'#')))
}

/// Whether a text is exactly one `{{ }}`, perhaps with a line feed after it.
pub(crate) fn is_one_expression(text: &str) -> bool {
    let text = text.strip_suffix('\n').unwrap_or(text);
    let is_outer = |token: &&Token<'_>| matches!(token.kind, Kind::Begin | Kind::End | Kind::Outside);
    text.starts_with("{{") && text.ends_with("}}") && tokens(text, false).iter().filter(is_outer).count() == 2
}

/// Returns the words that may be variables, each with its first use.
pub(crate) fn words(text: &str, bare: bool) -> BTreeMap<String, Range<usize>> {
    let mut found = BTreeMap::new();
    let mut before = "";
    for token in tokens(text, bare && !is_one_expression(text)) {
        if token.kind == Kind::Name && !matches!(before, "." | "|" | "is") {
            found.entry(token.text.to_owned()).or_insert(token.range);
        }
        before = token.text;
    }
    found
}

struct Cutter<'t> {
    text: &'t str,
    at: usize,
    found: Vec<Token<'t>>,
}

impl<'t> Cutter<'t> {
    fn rest(&self) -> &'t str {
        self.text.get(self.at..).unwrap_or_default()
    }

    fn push(&mut self, kind: Kind, size: usize) {
        let range = self.at..(self.at + size).min(self.text.len());
        if let Some(text) = self.text.get(range.clone()).filter(|text| !text.is_empty()) {
            self.found.push(Token { kind, text, range });
        }
        self.at += size;
    }

    fn outside(&mut self) {
        while !self.rest().is_empty() {
            let rest = self.rest();
            // Find the nearest sign in one pass: searching the rest of the text for each of the three takes quadratic time.
            let sign = |at: &usize| matches!(rest.as_bytes().get(at + 1), Some(b'{' | b'%' | b'#'));
            let next = rest.match_indices('{').map(|(at, _)| at).find(sign).unwrap_or(rest.len());
            self.push(Kind::Outside, next);
            let rest = self.rest();
            if rest.starts_with("{#") {
                self.at += rest.find("#}").map_or(rest.len(), |end| end + 2);
            } else if rest.starts_with("{{") {
                self.push(Kind::Begin, delimiter(rest));
                self.inside(Some("}}"));
            } else if rest.starts_with("{%") {
                let from = self.found.len();
                self.push(Kind::Begin, delimiter(rest));
                self.inside(Some("%}"));
                if self.found.get(from + 1).is_some_and(|t| t.text == "raw") {
                    self.raw();
                }
            }
        }
    }

    /// Skips to the `{%` of `endraw`, which is then read like any block.
    fn raw(&mut self) {
        let rest = self.rest();
        let mut from = 0;
        while let Some(found) = rest.get(from..).and_then(|tail| tail.find("{%")) {
            let begin = from + found;
            let inner = rest.get(begin + 2..).unwrap_or_default().trim_start_matches(['-', '+']).trim_start();
            if inner.starts_with("endraw") {
                return self.push(Kind::Outside, begin);
            }
            from = begin + 2;
        }
        self.push(Kind::Outside, rest.len());
    }

    fn inside(&mut self, end: Option<&str>) {
        let mut depth = 0_usize;
        while let Some(first) = self.rest().chars().next() {
            let rest = self.rest();
            if let (Some(end), 0) = (end, depth) {
                let bare = rest.strip_prefix(['-', '+']).unwrap_or(rest);
                if bare.starts_with(end) {
                    return self.push(Kind::End, rest.len() - bare.len() + end.len());
                }
            }
            match first {
                _ if first.is_whitespace() => self.at += first.len_utf8(),
                '\'' | '"' => self.push(Kind::Text, literal(rest, first)),
                _ if first.is_alphabetic() || first == '_' => {
                    let size = rest.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(rest.len());
                    self.push(Kind::Name, size);
                }
                _ if first.is_ascii_digit() => {
                    let size = rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(rest.len());
                    self.push(Kind::Number, size);
                }
                _ => {
                    match first {
                        '(' | '[' | '{' => depth += 1,
                        ')' | ']' | '}' => depth = depth.saturating_sub(1),
                        _ => {}
                    }
                    let two = ["==", "!=", "<=", ">=", "//", "**"].iter().any(|sign| rest.starts_with(sign));
                    self.push(Kind::Sign, if two { 2 } else { first.len_utf8() });
                }
            }
        }
    }
}

/// Returns the size of `{{` or `{%` including the sign after it.
fn delimiter(rest: &str) -> usize {
    2 + usize::from(matches!(rest.as_bytes().get(2), Some(b'-' | b'+')))
}

/// Returns the size of a text literal that begins with `quote`.
fn literal(rest: &str, quote: char) -> usize {
    let mut escaped = false;
    for (at, c) in rest.char_indices().skip(1) {
        match c {
            _ if escaped => escaped = false,
            '\\' => escaped = true,
            _ if c == quote => return at + 1,
            _ => {}
        }
    }
    rest.len()
}
