//! Where a template uses variables, as far as the engine does not say.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::tokens::{self, Kind, Token};

/// Returns the names that a text uses, each with the position of its first use.
pub(super) fn first_uses(cut: &[Token<'_>]) -> BTreeMap<String, Range<usize>> {
    let mut found = BTreeMap::new();
    for (name, range) in tokens::named_variables(cut) {
        found.entry(name.to_owned()).or_insert(range);
    }
    found
}

/// Returns the names that are sliced (`x` in `x[1:]`), except those that the template may set itself.
///
/// minijinja 3.1 leaves them out when it lists the names that a template uses.
pub(super) fn sliced<'t>(cut: &[Token<'t>]) -> BTreeSet<&'t str> {
    let mut found = BTreeSet::new();
    for close in (0..cut.len()).filter(|at| cut.get(*at).is_some_and(|token| token.text == "]")) {
        let Some((open, false)) = tokens::opening(cut, close) else { continue };
        let slice = cut.get(open..close).is_some_and(|inside| inside.iter().any(|token| token.text == ":"));
        let before = open.checked_sub(1).and_then(|at| cut.get(at)).map(|token| (token.kind, token.text));
        if !slice || !matches!(before, Some((Kind::Name, _) | (_, ")" | "]"))) {
            continue;
        }
        operand(cut, open - 1, &mut found);
    }
    let set: BTreeSet<&str> = assigned(cut).collect();
    found.into_iter().filter(|name| !set.contains(name)).collect()
}

/// Collects the variables in the operand that ends at a token: `x.y`, `(x ~ y)`, `x.f(y)`.
fn operand<'t>(cut: &[Token<'t>], last: usize, found: &mut BTreeSet<&'t str>) {
    let word = |at: usize| cut.get(at).map_or("", |token| token.text);
    let root = tokens::chain(cut, last).1;
    let open = match word(root) {
        ")" | "]" | "}" => tokens::opening(cut, root).map_or(root, |(open, _)| open),
        _ => root,
    };
    let inside = cut.get(open..root).unwrap_or_default();
    found.extend(tokens::names(inside));
    let before = open.checked_sub(1);
    match before.and_then(|at| cut.get(at)) {
        // In a call, the object that it is called on counts too.
        Some(callee) if word(open) == "(" && callee.kind == Kind::Name => operand(cut, open - 1, found),
        // The token before it distinguishes a variable from an attribute, a filter or a test.
        _ if open == root => found.extend(tokens::names(cut.get(before.unwrap_or(0)..=root).unwrap_or_default())),
        _ => {}
    }
}

/// Returns all names in tags that can set names.
fn assigned<'a, 't>(cut: &'a [Token<'t>]) -> impl Iterator<Item = &'t str> + 'a {
    let sets = |at: &usize| {
        let word = |at: usize| cut.get(at).map_or("", |token| token.text);
        word(*at).starts_with("{%") && matches!(word(at + 1), "for" | "set" | "macro" | "with" | "call")
    };
    (0..cut.len()).filter(sets).flat_map(|at| {
        let tag = cut.get(at + 2..).unwrap_or_default().iter().take_while(|token| token.kind != Kind::End);
        tag.filter(|token| token.kind == Kind::Name).map(|token| token.text)
    })
}
