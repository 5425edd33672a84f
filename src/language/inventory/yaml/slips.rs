//! Recognizes the usual slips in YAML that is written by hand, and says how to correct them. The help never quotes the text, which may be secret.

pub(super) const TEMPLATE: &str = "a value that begins with a template needs quotes: \"{{ name }}\"";
const COLON: &str = "a text with `: ` in it, or with `:` at its end, needs quotes around the whole text";
const PARTLY_QUOTED: &str =
    "a value that begins with a quote ends at the next one: put the whole value in the other kind of quotes";
const UNCLOSED: &str = "a quote is not closed, in this line or above it";
const BACKSLASH: &str = "in double quotes, a backslash begins an escape: use single quotes, or write `\\\\`";
const SIGN: &str = "a text that begins with one of `[ { * & ! % @ > |` needs quotes";
const COMMENT: &str = "a comment begins with `#`, also in JSON; `//` and `/*` are read as text";
const INDENTATION: &str = "check the indentation, here and in the line above: the keys of a mapping start in the same column, \
    and a space follows each colon";

/// Returns the help for what the parser says about this byte of a text.
pub(super) fn help(text: &str, at: usize, said: &str) -> Option<&'static str> {
    let (before, rest) = text.split_at_checked(at)?;
    let (above, start) = before.rsplit_once('\n').unwrap_or(("", before));
    let line = format!("{start}{}", rest.lines().next().unwrap_or_default());
    let value = value_of(&line);
    let is_in_value = start.len() >= line.len() - value.len();
    if [above.rsplit('\n').next().unwrap_or_default(), &line].iter().any(|line| is_foreign_comment(line)) {
        return Some(COMMENT);
    }
    if said.contains("escape character") || said.contains("hexadecimal") {
        return Some(BACKSLASH);
    }
    // The parser reads on to the next quote, or to a line that is indented less.
    let is_open = |line: &str| after_quotes(value_of(line)) == Some(Quoted::Open);
    if said.contains("quote")
        && (is_open(&line) || above.lines().rev().find(|line| line.contains(['"', '\''])).is_some_and(is_open))
    {
        return Some(UNCLOSED);
    }
    if after_quotes(value) == Some(Quoted::GoesOn) {
        return Some(PARTLY_QUOTED);
    }
    if value.starts_with("{{") || start.contains(": {{") || rest.starts_with("{{") {
        return Some(TEMPLATE);
    }
    if said.contains("mapping values") && is_in_value {
        return Some(COLON);
    }
    let is_unclosed_bracket = value.starts_with(['[', '{']) && !value.contains([']', '}']);
    if value.starts_with(['[', '{', '*', '&', '!', '%', '@', '>', '|'])
        && is_in_value
        && !is_unclosed_bracket
        && !said.contains("flow")
    {
        return Some(SIGN);
    }
    ["mapping values", "block mapping", "block collection", "simple key"]
        .iter()
        .any(|part| said.contains(part))
        .then_some(INDENTATION)
}

fn is_foreign_comment(line: &str) -> bool {
    ["// ", "/* "].iter().any(|start| line.trim_start().starts_with(start))
}

/// Returns the value in a line: what follows the first key, or the dashes of lists.
fn value_of(line: &str) -> &str {
    let mut item = line.trim_start();
    while let Some(rest) = item.strip_prefix("- ") {
        item = rest.trim_start();
    }
    let is_plain_key = |key: &str| !key.starts_with(['"', '\'', '{', '[']);
    item.split_once(": ").filter(|(key, _)| is_plain_key(key)).map_or(item, |(_, value)| value.trim_start())
}

/// How a value that begins with a quote ends.
#[derive(PartialEq, Eq)]
enum Quoted {
    /// The quote is not closed in the line.
    Open,
    Closed,
    /// More text follows the closing quote.
    GoesOn,
}

fn after_quotes(value: &str) -> Option<Quoted> {
    let quote = value.chars().next().filter(|first| matches!(first, '"' | '\''))?;
    let inner = value.get(1..)?;
    let inner = if quote == '"' { inner.replace("\\\\", "").replace("\\\"", "") } else { inner.replace("''", "") };
    Some(match inner.split_once(quote).map(|(_, rest)| rest.trim()) {
        None => Quoted::Open,
        Some(rest) if rest.is_empty() || rest.starts_with(['#', ':', ',', ']', '}']) => Quoted::Closed,
        Some(_) => Quoted::GoesOn,
    })
}
