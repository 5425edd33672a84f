//! Rewrites templates into what the engine reads: chains before `default`, backslashes, `'%s' % x`, loops over `a, b`, and lists that are
//! changed in place.

use std::ops::Range;

use super::comparing;
use super::plugins;
use super::questions::{embedded, names_files};
use super::tokens::{Kind, Link, Token, chain, closing, guards, is_keyword, opening, set_names};

/// How a template is rewritten.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Manner {
    /// Whether a backslash in a text literal stands for itself everywhere, as Ansible has it in values of playbooks (where `'\1'` is a
    /// group of a pattern); otherwise it does so only where Jinja has no such escape.
    pub(super) literal: bool,
    /// Whether the lists and mappings that the template makes can be changed in place.
    pub(super) changing: bool,
}

/// A template with some bytes rewritten, and the mapping back to the operator's own bytes.
#[derive(Clone, Debug)]
pub(super) struct Rewritten {
    pub(super) text: String,
    edits: Vec<(Range<usize>, Range<usize>)>,
}

impl Rewritten {
    /// Returns the byte in the operator's text that corresponds to one in the new text.
    pub(super) fn original(&self, at: usize) -> usize {
        let mut shift = (0, 0);
        for (new, old) in &self.edits {
            if at < new.start {
                break;
            }
            if at < new.end {
                return old.start;
            }
            shift = (new.end, old.end);
        }
        at - shift.0 + shift.1
    }
}

/// What an edit does; at the same byte, the edits are made in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Sort {
    Close,
    Open,
    Replace,
}

/// The edits of one template.
#[derive(Debug, Default)]
struct Edits(Vec<(usize, Sort, Range<usize>, String)>);

impl Edits {
    fn replace(&mut self, range: Range<usize>, new: impl Into<String>) {
        self.0.push((range.start, Sort::Replace, range, new.into()));
    }

    fn insert(&mut self, new: impl IntoIterator<Item = (usize, String)>) {
        self.0.extend(new.into_iter().map(|(at, new)| (at, Sort::Close, at..at, new)));
    }

    /// Puts text before the first token of a range, and text behind its last one.
    fn enclose(&mut self, tokens: &[Token<'_>], range: Range<usize>, before: &str, behind: &str) {
        let ends = (tokens.get(range.start), range.end.checked_sub(1).and_then(|last| tokens.get(last)));
        if let (Some(first), Some(last)) = ends {
            let (start, end) = (first.range.start, last.range.end);
            self.0.push((start, Sort::Open, start..start, before.to_owned()));
            self.0.push((end, Sort::Close, end..end, behind.to_owned()));
        }
    }

    fn apply(mut self, text: &str) -> Rewritten {
        self.0.sort_by_key(|(at, sort, ..)| (*at, *sort));
        // Two guards may rewrite the same link.
        self.0.dedup_by(|next, one| next.1 == Sort::Replace && one.1 == Sort::Replace && next.0 == one.0);
        let mut rewritten = Rewritten { text: String::with_capacity(text.len()), edits: Vec::new() };
        let mut from = 0;
        for (_, _, range, new) in self.0 {
            rewritten.text.push_str(text.get(from..range.start).unwrap_or_default());
            let start = rewritten.text.len();
            rewritten.text.push_str(&new);
            from = range.end;
            rewritten.edits.push((start..rewritten.text.len(), range));
        }
        rewritten.text.push_str(text.get(from..).unwrap_or_default());
        rewritten
    }
}

/// Rewrites a template, or an expression without braces.
///
/// `x.a['b']` before a guard becomes `x|_link("a")|_link('b')`, which is undefined when any part is: Ansible's undefined values return
/// themselves for every attribute, while a strict engine fails at the second dot.
pub(super) fn rewritten(text: &str, tokens: &[Token<'_>], manner: Manner) -> Rewritten {
    let mut edits = Edits::default();
    for token in tokens.iter().filter(|token| token.kind == Kind::Text && token.text.contains('\\')) {
        edits.replace(token.range.clone(), unescaped(token.text, manner.literal));
    }
    collection_prefixes(tokens).for_each(|range| edits.replace(range, ""));
    for window in tokens.windows(2) {
        let [one, next] = window else { continue };
        let gap = one.range.end..next.range.start;
        // Python takes a no-break space for white space, the engine does not. Outside the braces, a gap is a comment.
        let inside = !matches!(one.kind, Kind::End | Kind::Outside);
        if inside && text.get(gap.clone()).is_some_and(|gap| !gap.is_ascii()) {
            edits.replace(gap, " ");
        }
    }
    for last in guards(tokens) {
        for link in chain(tokens, last).0 {
            match link {
                Link::Attribute { dot } => {
                    if let (Some(dot), Some(name)) = (tokens.get(dot), tokens.get(dot + 1)) {
                        edits.replace(dot.range.start..name.range.end, format!("|_link(\"{}\")", name.text));
                    }
                }
                Link::Item { open, close } => {
                    if let (Some(open), Some(close)) = (tokens.get(open), tokens.get(close)) {
                        edits.replace(open.range.clone(), "|_link(");
                        edits.replace(close.range.clone(), ")");
                    }
                }
            }
        }
    }
    // First, since what encloses a side encloses all that is in it.
    (0..tokens.len()).for_each(|at| comparison(text, tokens, at, manner, &mut edits));
    for at in 0..tokens.len() {
        formatting(tokens, at, &mut edits);
        difference_of_times(tokens, at, &mut edits);
        loop_over_several(tokens, at, &mut edits);
        if manner.changing {
            changing(tokens, at, &mut edits);
        }
        with_types(tokens, at, &mut edits);
    }
    for at in embedded(tokens) {
        edits.enclose(tokens, at..at + 1, "_embedded(", ")");
    }
    for (sort, name, range) in plugins::foreign(tokens) {
        foreign(tokens, sort, &name, range, &mut edits);
    }
    edits.apply(text)
}

/// Rewrites a filter or test that only Ansible has: `x | f(1)` becomes `x | _ansible_filter("f", 1)`, and `map('f')` becomes
/// `map("_ansible_filter", "f")`.
fn foreign(tokens: &[Token<'_>], sort: plugins::Sort, name: &str, range: Range<usize>, edits: &mut Edits) {
    let function = match sort {
        plugins::Sort::Filter => "_ansible_filter",
        plugins::Sort::Test => "_ansible_test",
        plugins::Sort::Lookup => return,
    };
    // A literal is one token, quotes included.
    if let Some(literal) = tokens.iter().find(|token| token.kind == Kind::Text && token.range.contains(&range.start)) {
        return edits.replace(literal.range.clone(), format!("\"{function}\", \"{name}\""));
    }
    let mut behind = tokens.iter().skip_while(|token| token.range.start < range.end);
    match (behind.next(), behind.next()) {
        (Some(open), Some(close)) if open.text == "(" => {
            let comma = if close.text == ")" { "" } else { ", " };
            edits.replace(range.start..open.range.end, format!("{function}(\"{name}\"{comma}"));
        }
        _ => edits.replace(range, format!("{function}(\"{name}\")")),
    }
}

/// Rewrites `a > b` to `(a)|_beside(b) > b`, which fails if the two have no order.
fn comparison(text: &str, tokens: &[Token<'_>], at: usize, manner: Manner, edits: &mut Edits) {
    let Some((left, right)) = comparing::sides(tokens, at) else { return };
    let of = |side: &Range<usize>| tokens.get(side.clone()).unwrap_or_default();
    let (enclosed, repeated) = match (of(&left), of(&right)) {
        (_, one) if comparing::may_repeat(one) => (left, one),
        (one, _) if comparing::may_repeat(one) => (right, one),
        _ => return,
    };
    let (Some(first), Some(last)) = (repeated.first(), repeated.last()) else { return };
    let again = text.get(first.range.start..last.range.end).unwrap_or_default();
    let again = rewritten(again, &super::tokens::tokens(again, true), manner).text;
    edits.enclose(tokens, enclosed, "(", &format!(")|_beside({again})"));
}

fn word<'t>(tokens: &[Token<'t>], at: usize) -> &'t str {
    tokens.get(at).map_or("", |token| token.text)
}

/// Rewrites `'%s' % x` to `'%s' |_percent(x)`: the engine's own `%` only takes numbers.
///
/// The left side is a format if it is a text, or if several values are on the right.
fn formatting(tokens: &[Token<'_>], at: usize, edits: &mut Edits) {
    let Some(sign) = tokens.get(at).filter(|token| token.kind == Kind::Sign && token.text == "%") else { return };
    let text = at.checked_sub(1).and_then(|before| tokens.get(before)).is_some_and(|token| token.kind == Kind::Text);
    let several = word(tokens, at + 1) == "(" && {
        let close = closing(tokens, at + 1);
        has_comma(tokens, at + 2..close)
    };
    if text || several {
        edits.replace(sign.range.clone(), "|_percent");
        edits.enclose(tokens, at + 1..behind_operand(tokens, at + 1), "(", ")");
    }
}

/// Rewrites `(a | to_datetime) - b` to `(a | to_datetime) |_minus(b)`: the engine's own `-` only takes numbers.
fn difference_of_times(tokens: &[Token<'_>], at: usize, edits: &mut Edits) {
    let Some(sign) = tokens.get(at).filter(|token| token.kind == Kind::Sign && token.text == "-") else { return };
    let Some(before) = at.checked_sub(1) else { return };
    let right = at + 1..behind_operand(tokens, at + 1);
    let is_time = |token: &Token<'_>| token.kind == Kind::Name && matches!(token.text, "to_datetime" | "now");
    let follows_time = word(tokens, before) == ")" && {
        let left = opening(tokens, before).map_or(before, |(open, _)| open.saturating_sub(1));
        tokens.get(left..before).unwrap_or_default().iter().any(is_time)
    };
    // `(end - start).days`
    let is_distance = matches!(word(tokens, right.end + 2), "days" | "seconds" | "total_seconds")
        && (word(tokens, right.end), word(tokens, right.end + 1)) == (")", ".")
        && opening(tokens, right.end).is_some_and(|(open, _)| behind_operand(tokens, open + 1) == at);
    if follows_time || is_distance {
        edits.replace(sign.range.clone(), "|_minus");
        edits.enclose(tokens, right, "(", ")");
    }
}

/// Returns whether a range of tokens has a comma outside all brackets.
fn has_comma(tokens: &[Token<'_>], range: Range<usize>) -> bool {
    let mut at = range.start;
    while at < range.end {
        match word(tokens, at) {
            "," => return true,
            "(" | "[" | "{" => at = closing(tokens, at) + 1,
            _ => at += 1,
        }
    }
    false
}

/// Returns the index behind the operand that begins at a token: its signs, a value, what is looked up or called in it, and its filters.
fn behind_operand(tokens: &[Token<'_>], mut at: usize) -> usize {
    while matches!(word(tokens, at), "-" | "+") {
        at += 1;
    }
    let is_text = |at: usize| tokens.get(at).is_some_and(|token| token.kind == Kind::Text);
    match word(tokens, at) {
        "(" | "[" | "{" => at = closing(tokens, at) + 1,
        _ if is_text(at) => {
            while is_text(at) {
                at += 1;
            }
        }
        _ => at += 1,
    }
    loop {
        match word(tokens, at) {
            "." | "|" => at += 2,
            "(" | "[" => at = closing(tokens, at) + 1,
            "**" => at = behind_operand(tokens, at + 1),
            _ => return at.min(tokens.len()),
        }
    }
}

/// Puts brackets around the values in `{% for x in a, b %}`, which the engine only reads with them.
fn loop_over_several(tokens: &[Token<'_>], at: usize, edits: &mut Edits) {
    if !word(tokens, at).starts_with("{%") || word(tokens, at + 1) != "for" {
        return;
    }
    let ends = |at: &usize| tokens.get(*at).is_none_or(|token| token.kind == Kind::End);
    let Some(inside) = (at + 2..=tokens.len()).find(|at| ends(at) || word(tokens, *at) == "in") else { return };
    let (start, mut end) = (inside + 1, inside + 1);
    while !ends(&end) && !matches!(word(tokens, end), "if" | "recursive") {
        end = if matches!(word(tokens, end), "(" | "[" | "{") { closing(tokens, end) + 1 } else { end + 1 };
    }
    if has_comma(tokens, start..end) {
        edits.enclose(tokens, start..end, "(", ")");
    }
}

/// Makes what a template writes in brackets, and what it sets, a list or mapping that can be changed.
fn changing(tokens: &[Token<'_>], at: usize, edits: &mut Edits) {
    let is_sign = tokens.get(at).is_some_and(|token| token.kind == Kind::Sign);
    if is_sign && matches!(word(tokens, at), "[" | "{") && !is_subscript(tokens, at) {
        edits.enclose(tokens, at..closing(tokens, at) + 1, "_changing(", ")");
    }
    if !word(tokens, at).starts_with("{%") || word(tokens, at + 1) != "set" {
        return;
    }
    let rest = at + 2..tokens.len();
    let end = rest.clone().find(|at| tokens.get(*at).is_some_and(|token| token.kind == Kind::End));
    let (Some(equals), Some(end)) = (rest.clone().find(|at| word(tokens, *at) == "="), end) else { return };
    if equals < end {
        edits.enclose(tokens, equals + 1..end, "_changing((", "))");
    }
}

/// Makes macros and blocks give what they output in its own type, as `native.rs` has it: `{% macro m() %}…{% endmacro %}` gets a
/// `{% set m = _macro(m) %}` behind it, and `{% set x %}` becomes `{% set x|_native %}{% do _block() %}`.
fn with_types(tokens: &[Token<'_>], at: usize, edits: &mut Edits) {
    if !word(tokens, at).starts_with("{%") {
        return;
    }
    let end_of = |at: usize| (at..tokens.len()).find_map(|at| tokens.get(at).filter(|token| token.kind == Kind::End));
    let behind = |end: &Token<'_>, what: &str| (end.range.end, format!("{{% {what} {}", end.text));
    let Some(end) = end_of(at) else { return };
    match word(tokens, at + 1) {
        "macro" => {
            let ends = |at: &usize| word(tokens, *at).starts_with("{%") && word(tokens, *at + 1) == "endmacro";
            let name = word(tokens, at + 2);
            let last = (at..tokens.len()).find(ends);
            if last.and_then(|last| tokens.get(at..last)).is_some_and(names_files) {
                // A macro of the engine only keeps the variables that it names, and the files that it includes may use others.
                let names = set_before(tokens.get(..at).unwrap_or_default()).join(", ");
                edits.insert([behind(end, &format!("do _keep({names})"))]);
            }
            let end = last.and_then(end_of);
            edits.insert(end.map(|end| behind(end, &format!("set {name} = _macro({name})"))));
        }
        "filter" => {
            edits.insert(tokens.get(at + 1).map(|word| (word.range.end, " _native|".to_owned())));
            edits.insert([behind(end, "do _block()")]);
        }
        "set" => {
            let inside = tokens.iter().skip(at + 2).take_while(|token| token.range.start < end.range.start);
            if !inside.clone().any(|token| token.text == "=") {
                let target = inside.take_while(|token| token.text != "|").last();
                edits.insert(target.map(|target| (target.range.end, "|_native".to_owned())));
                edits.insert([behind(end, "do _block()")]);
            }
        }
        _ => {}
    }
}

/// Returns the names that these tokens set, import or define as macros.
fn set_before<'t>(tokens: &[Token<'t>]) -> Vec<&'t str> {
    let mut names = set_names(tokens);
    for tag in tokens.split(|token| token.kind == Kind::Begin) {
        let words = tag.iter().take_while(|token| token.kind != Kind::End).filter(|token| token.kind == Kind::Name);
        let words: Vec<&str> = words.map(|token| token.text).collect();
        match words.as_slice() {
            ["macro", name, ..] => names.extend([*name]),
            ["import", rest @ ..] => names.extend(rest.iter().skip_while(|word| **word != "as").nth(1)),
            ["from", rest @ ..] => {
                let list = rest.split(|word| *word == "import").nth(1).unwrap_or_default();
                let is_kept = |at: &usize| list.get(at + 1) != Some(&"as");
                let kept = (0..list.len()).filter(is_kept).filter_map(|at| list.get(at));
                names.extend(kept.filter(|word| !matches!(**word, "as" | "with" | "without" | "context")));
            }
            _ => {}
        }
    }
    names.into_iter().collect()
}

/// Returns whether an opening bracket looks something up in the value before it.
fn is_subscript(tokens: &[Token<'_>], open: usize) -> bool {
    let Some(before) = open.checked_sub(1) else { return false };
    tokens.get(before).is_some_and(|token| match token.kind {
        Kind::Name => !is_keyword(tokens, before),
        Kind::Text => true,
        _ => matches!(token.text, ")" | "]" | "}"),
    })
}

/// Doubles the backslashes in a text literal that are not escapes.
fn unescaped(token: &str, literal: bool) -> String {
    let quote = token.chars().next();
    let mut made = String::with_capacity(token.len() + 8);
    let mut chars = token.chars();
    while let Some(c) = chars.next() {
        made.push(c);
        if c != '\\' {
            continue;
        }
        let Some(next) = chars.next() else { break };
        let escape = Some(next) == quote || (!literal && "\\nrtbfux/'\"".contains(next));
        if !escape {
            made.push('\\');
        }
        made.push(next);
        if next == '\\' && !escape {
            made.push('\\');
        }
    }
    made
}

/// Returns the ranges of `ansible.builtin.` before filters and tests, which the engine only knows by their short names.
fn collection_prefixes<'a>(tokens: &'a [Token<'_>]) -> impl Iterator<Item = Range<usize>> + 'a {
    tokens.windows(6).filter_map(|window| match window {
        [before, first, dot, second, dot2, name] => {
            let place = matches!(before.text, "|" | "is" | "not");
            let prefix = first.text == "ansible" && matches!(second.text, "builtin" | "legacy");
            let dotted = dot.text == "." && dot2.text == "." && name.kind == Kind::Name;
            (place && prefix && dotted).then_some(first.range.start..name.range.start)
        }
        _ => None,
    })
}
