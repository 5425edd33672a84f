//! Finds what is missing in an expression that is undefined, such as `result.json['items'][0]`.

use std::ops::Range;

use minijinja::value::{Value, ValueKind};

/// Maximum number of characters to show of an expression.
const LONGEST: usize = 80;

/// Whether the text is a name, with or without attributes and items behind it.
pub(super) fn is_chain(text: &str) -> bool {
    let (root, mut rest) = name(text);
    while let Some((_, after)) = link(rest) {
        rest = after;
    }
    !root.is_empty() && rest.is_empty()
}

/// Returns a chain up to its first missing part, and the keys that exist there instead; nothing if no part is missing.
pub(super) fn part(chain: &str, root: &Value) -> Option<(String, Vec<String>)> {
    let (_, mut rest) = name(chain);
    let mut value = root.clone();
    while let Some((key, after)) = link(rest) {
        let next = key.as_ref().and_then(|key| value.get_item(key).ok()).filter(|next| !next.is_undefined());
        let Some(next) = next else {
            // The key may be a variable: then it is not known which item is missing.
            let is_mapping = value.kind() == ValueKind::Map && key.is_some();
            let keys = value.try_iter().ok().into_iter().flatten().filter_map(|key| key.as_str().map(str::to_owned));
            let seen = chain.get(..chain.len() - after.len()).unwrap_or(chain);
            return Some((seen.to_owned(), if is_mapping { keys.collect() } else { Vec::new() }));
        };
        (value, rest) = (next, after);
    }
    None
}

/// Returns the bytes of the expression in braces around these bytes, or of the whole text. An `if` or `elif` before it is left out.
pub(super) fn expression(text: &str, around: Range<usize>) -> Range<usize> {
    let before = text.get(..around.start).unwrap_or_default();
    let start = ["{{", "{%"].iter().filter_map(|open| before.rfind(open)).max().map_or(0, |at| at + 2);
    let rest = text.get(around.end..).unwrap_or_default();
    let end = ["}}", "%}"].iter().filter_map(|close| rest.find(close)).min().map_or(text.len(), |at| around.end + at);
    let blanks = [' ', '-', '+', '\n'];
    let inner = text.get(start..end).unwrap_or_default().trim_end_matches(blanks);
    let end = start + inner.len();
    let inner = inner.trim_start_matches(blanks);
    let inner = ["if ", "elif "].iter().find_map(|word| inner.strip_prefix(word)).unwrap_or(inner);
    end - inner.len()..end
}

/// Returns the chain that is the input of the filter whose name begins at this byte.
pub(super) fn input_of_filter(text: &str, at: usize) -> Option<&str> {
    let input = text.get(..at)?.trim_end().strip_suffix('|')?.trim_end();
    let begins = |at: &usize| {
        input.get(..*at).is_some_and(|before| !before.ends_with(|c: char| !" ([{,~+-*/%=<>\n".contains(c)))
    };
    input.char_indices().map(|(at, _)| at).filter(begins).filter_map(|at| input.get(at..)).find(|text| is_chain(text))
}

/// Returns the expression on one line, and its start if it is long.
pub(super) fn shown(expression: &str) -> String {
    let text = expression.split_whitespace().collect::<Vec<_>>().join(" ");
    match text.char_indices().nth(LONGEST) {
        None => text,
        Some((at, _)) => text.get(..at).unwrap_or_default().to_owned() + "…",
    }
}

/// Splits a text after the name that it begins with.
fn name(text: &str) -> (&str, &str) {
    text.split_at(text.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(text.len()))
}

/// Splits off the first attribute or item: returns its key, which is `None` for a variable, and the text behind it.
fn link(text: &str) -> Option<(Option<Value>, &str)> {
    if let Some(rest) = text.strip_prefix('.') {
        let (key, rest) = name(rest);
        return (!key.is_empty())
            .then(|| (Some(key.parse::<i64>().map_or_else(|_| Value::from(key), Value::from)), rest));
    }
    let (inner, rest) = text.strip_prefix('[')?.split_once(']')?;
    let inner = inner.trim();
    let quoted = ['\'', '"'].iter().find_map(|quote| inner.strip_prefix(*quote)?.strip_suffix(*quote));
    match quoted {
        Some(key) => Some((Some(Value::from(key)), rest)),
        None if inner.contains(['[', '\'', '"', ':']) => None,
        None => Some((inner.parse::<i64>().ok().map(Value::from), rest)),
    }
}
