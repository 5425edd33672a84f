//! The tokens of a template: the names that it uses, those that it guards, and whether it is a single expression.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The kind of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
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
pub(super) struct Token<'t> {
    pub(super) kind: Kind,
    pub(super) text: &'t str,
    pub(super) range: Range<usize>,
}

/// Words that Jinja reserves in every expression, so they are never variables.
const KEYWORDS: &[&str] =
    &["and", "or", "not", "in", "is", "if", "else", "true", "false", "none", "True", "False", "None", "loop", "self"];

/// Words that are only reserved in certain statements, by the first word of the statement.
const IN_STATEMENTS: &[(&str, &[&str])] = &[
    ("for", &["recursive"]),
    ("include", &["ignore", "missing", "with", "without", "context"]),
    ("import", &["as", "with", "without", "context"]),
    ("from", &["import", "as", "with", "without", "context"]),
];

/// Returns whether a name is a keyword and not a variable: the first word of a statement, or a word reserved in it.
pub(super) fn is_keyword(tokens: &[Token<'_>], at: usize) -> bool {
    let text = |at: usize| tokens.get(at).map_or("", |token| token.text);
    if KEYWORDS.contains(&text(at)) {
        return true;
    }
    let Some(begin) = (0..at).rev().find(|at| tokens.get(*at).is_some_and(|token| token.kind == Kind::Begin)) else {
        return false;
    };
    let first = text(begin + 1);
    let known = |(statement, words): &(&str, &[&str])| *statement == first && words.contains(&text(at));
    text(begin).starts_with("{%") && (begin + 1 == at || IN_STATEMENTS.iter().any(known))
}

/// Returns the names that the template sets itself with `set`.
pub(super) fn set_names<'t>(tokens: &[Token<'t>]) -> BTreeSet<&'t str> {
    let text = |at: usize| tokens.get(at).map_or("", |token: &Token<'t>| token.text);
    let begins = (0..tokens.len()).filter(|at| text(*at).starts_with("{%") && text(at + 1) == "set");
    let mut names = BTreeSet::new();
    for begin in begins {
        // One name, or several separated by commas.
        let mut at = begin + 2;
        while tokens.get(at).is_some_and(|token| token.kind == Kind::Name) {
            names.insert(text(at));
            if text(at + 1) != "," {
                break;
            }
            at += 2;
        }
    }
    names
}

/// Splits a template, or with `bare` an expression without braces, into tokens.
///
/// Text that Jinja would refuse is split as far as possible; the engine reports the fault.
pub(super) fn tokens(text: &str, bare: bool) -> Vec<Token<'_>> {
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

/// Returns the range inside the braces if the text is exactly one `{{ }}`.
///
/// A line feed after it, as from a block scalar, is ignored (ansible-core 2.19.14 also gives the native type there, tried
/// 2026-11-24).
pub(super) fn single_expression(text: &str) -> Option<Range<usize>> {
    let trimmed = text.strip_suffix('\n').unwrap_or(text);
    if !trimmed.starts_with("{{") || !trimmed.ends_with("}}") {
        return None;
    }
    let tokens = tokens(trimmed, false);
    let begin = tokens.first().filter(|t| t.kind == Kind::Begin)?;
    let end = tokens.last().filter(|t| t.kind == Kind::End)?;
    let inner = tokens.iter().filter(|t| matches!(t.kind, Kind::Begin | Kind::End | Kind::Outside)).count();
    (inner == 2).then_some(begin.range.end..end.range.start)
}

/// Returns the bytes inside each `{{ }}` of a text, or with `bare` all of them.
pub(super) fn expressions(text: &str, bare: bool) -> Vec<Range<usize>> {
    if bare {
        return std::iter::once(0..text.len()).collect();
    }
    let tokens = tokens(text, false);
    let begins = tokens.iter().filter(|token| token.kind == Kind::Begin);
    let ends = tokens.iter().filter(|token| token.kind == Kind::End);
    begins
        .zip(ends)
        .filter(|(begin, _)| begin.text.starts_with("{{"))
        .map(|(begin, end)| begin.range.end..end.range.start)
        .collect()
}

/// Returns whether a template has text outside all blocks, so that it outputs a text whatever its variables are.
pub(super) fn is_always_text(tokens: &[Token<'_>]) -> bool {
    let mut depth = 0_usize;
    for (at, token) in tokens.iter().enumerate() {
        let tag = || tokens.iter().skip(at + 1).take_while(|token| token.kind != Kind::End);
        match token.kind {
            Kind::Outside if depth == 0 && !token.text.trim().is_empty() => return true,
            Kind::Begin if token.text.starts_with("{%") => match tag().next().map_or("", |word| word.text) {
                // Its own text is not output.
                "extends" => return false,
                "if" | "for" | "macro" | "call" | "filter" | "with" | "block" | "autoescape" => depth += 1,
                "set" if !tag().any(|token| token.text == "=") => depth += 1,
                "endraw" => {}
                word if word.starts_with("end") => depth = depth.saturating_sub(1),
                _ => {}
            },
            _ => {}
        }
    }
    false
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

/// Returns the names that may be variables: no attributes, filters, tests or keywords.
///
/// This includes names that the template sets itself, which shadow those of the scope.
pub(super) fn names<'t>(tokens: &[Token<'t>]) -> BTreeSet<&'t str> {
    named_variables(tokens).map(|(name, _)| name).collect()
}

/// Returns the names that may be variables in the order of the text, each with its byte range.
pub(super) fn named_variables<'a, 't>(tokens: &'a [Token<'t>]) -> impl Iterator<Item = (&'t str, Range<usize>)> + 'a {
    (0..tokens.len()).filter_map(|at| Some((variable(tokens, at)?, tokens.get(at)?.range.clone())))
}

fn variable<'t>(tokens: &[Token<'t>], at: usize) -> Option<&'t str> {
    let token = tokens.get(at)?;
    if token.kind != Kind::Name || is_keyword(tokens, at) {
        return None;
    }
    let before = |n: usize| at.checked_sub(n).and_then(|i| tokens.get(i)).map_or("", |t| t.text);
    let attribute = before(1) == ".";
    let filter = before(1) == "|";
    let test = before(1) == "is" || (before(1) == "not" && before(2) == "is");
    (!attribute && !filter && !test).then_some(token.text)
}

/// Returns the variables of which only the truth counts in an expression, as in `not a`, `a and b` and `a or b`, each with its byte range.
pub(super) fn by_truth<'t>(tokens: &[Token<'t>]) -> Vec<(&'t str, Range<usize>)> {
    let word = |at: Option<usize>| at.and_then(|at| tokens.get(at)).map_or("", |token| token.text);
    let of = |at: usize| {
        let (before, behind) = (word(at.checked_sub(1)), word(at.checked_add(1)));
        let joined = matches!(before, "not" | "and" | "or") || matches!(behind, "and" | "or");
        let whole = matches!(before, "" | "not" | "and" | "or" | "(" | "if" | "{{")
            && matches!(behind, "" | "and" | "or" | ")" | "if" | "else" | "}}");
        Some((variable(tokens, at).filter(|_| joined && whole)?, tokens.get(at)?.range.clone()))
    };
    (0..tokens.len()).filter_map(of).collect()
}

/// One step of a chain, such as `.name` or `['name']`, with the indices of its tokens.
#[derive(Clone, Copy, Debug)]
pub(super) enum Link {
    Attribute { dot: usize },
    Item { open: usize, close: usize },
}

/// Returns the index of the token before each `default` or `is defined`.
pub(super) fn guards<'a>(tokens: &'a [Token<'_>]) -> impl Iterator<Item = usize> + 'a {
    let word = |at: usize| tokens.get(at).map_or("", |t| t.text);
    (1..tokens.len()).filter_map(move |at| {
        let guards = match word(at) {
            "|" => matches!(word(at + 1), "default" | "d"),
            "is" => {
                let test = if word(at + 1) == "not" { word(at + 2) } else { word(at + 1) };
                matches!(test, "defined" | "undefined")
            }
            _ => false,
        };
        guards.then_some(at - 1)
    })
}

/// Returns the names that are only used as the value of a `default`, each with the variable that may lack a value: `b` with `a` in `a | default(b)`.
pub(super) fn spares<'t>(tokens: &[Token<'t>]) -> BTreeMap<&'t str, &'t str> {
    let word = |at: usize| tokens.get(at).map_or("", |t| t.text);
    let spare = |last: usize| {
        let is_whole = word(last + 1) == "|" && word(last + 3) == "(" && matches!(word(last + 5), ")" | ",");
        let has_no_links = chain(tokens, last).0.is_empty();
        Some((variable(tokens, last + 4)?, variable(tokens, last)?)).filter(|_| is_whole && has_no_links)
    };
    let is_used_once = |name: &str| named_variables(tokens).filter(|(used, _)| *used == name).count() == 1;
    guards(tokens).filter_map(spare).filter(|(name, _)| is_used_once(name)).collect()
}

/// Returns the links of the chain that ends at token `last`, and the token before the first link.
pub(super) fn chain(tokens: &[Token<'_>], last: usize) -> (Vec<Link>, usize) {
    let mut links = Vec::new();
    let mut at = last;
    loop {
        let Some(token) = tokens.get(at) else { return (links, at) };
        let before = at.checked_sub(1).and_then(|i| tokens.get(i));
        match (token.kind, token.text, before) {
            (Kind::Name, _, Some(dot)) if dot.text == "." && at >= 2 => {
                links.push(Link::Attribute { dot: at - 1 });
                at -= 2;
            }
            (Kind::Sign, "]", _) => match opening(tokens, at) {
                Some((open, true)) => {
                    links.push(Link::Item { open, close: at });
                    at = open - 1;
                }
                _ => return (links, at),
            },
            _ => return (links, at),
        }
    }
}

/// Returns the index of the bracket that closes the one at `open`, or of the last token if there is none.
pub(super) fn closing(tokens: &[Token<'_>], open: usize) -> usize {
    let mut depth = 0_usize;
    for (at, token) in tokens.iter().enumerate().skip(open).filter(|(_, token)| token.kind == Kind::Sign) {
        match token.text {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" if depth <= 1 => return at,
            ")" | "]" | "}" => depth -= 1,
            _ => {}
        }
    }
    tokens.len().saturating_sub(1)
}

/// Returns the opening bracket for the one at `close`, and whether the pair looks up one item (not a list, not a slice).
pub(super) fn opening(tokens: &[Token<'_>], close: usize) -> Option<(usize, bool)> {
    let mut depth = 0_usize;
    let mut plain = true;
    for at in (0..=close).rev() {
        match tokens.get(at)?.text {
            ")" | "]" | "}" => depth += 1,
            "(" | "[" | "{" => {
                depth -= 1;
                if depth == 0 {
                    let operand = at.checked_sub(1).and_then(|i| tokens.get(i)).is_some_and(|t| match t.kind {
                        Kind::Name => !is_keyword(tokens, at - 1),
                        Kind::Text => true,
                        _ => matches!(t.text, ")" | "]"),
                    });
                    return Some((at, plain && operand && close > at + 1));
                }
            }
            ":" | "," if depth == 1 => plain = false,
            _ => {}
        }
    }
    None
}

/// Returns the names that the template guards anywhere with `default` or `is defined`, including through filters and parentheses.
pub(super) fn guarded<'t>(tokens: &[Token<'t>]) -> BTreeSet<&'t str> {
    let mut found = BTreeSet::new();
    for last in guards(tokens) {
        let mut at = last;
        loop {
            at = chain(tokens, at).1;
            let Some(token) = tokens.get(at) else { break };
            if matches!(token.text, ")" | "]" | "}") {
                let Some((open, _)) = opening(tokens, at) else { break };
                let inner = tokens.get(open..at).unwrap_or_default();
                let called = open > 0 && tokens.get(open - 1).is_some_and(|t| t.kind == Kind::Name);
                if !called {
                    found.extend(names(inner));
                    break;
                }
                at = open - 1;
                // `default` may pass on an undefined value, as it does with `b` in `a | default(b) | default(1)`.
                if tokens.get(at).is_some_and(|t| matches!(t.text, "default" | "d")) {
                    found.extend(names(inner));
                }
            }
            if at >= 2 && tokens.get(at - 1).is_some_and(|t| t.text == "|") {
                at -= 2;
                continue;
            }
            found.extend(variable(tokens, at));
            if at >= 1 && tokens.get(at - 1).is_some_and(|t| t.text == ".") {
                at -= 1;
                at = at.saturating_sub(1);
                continue;
            }
            break;
        }
    }
    found
}
