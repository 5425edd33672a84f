//! Splits a command line that no shell reads.

/// Returns the words of a line as Ansible's modules find them; nothing if a quote is not closed.
///
/// The crate `shlex` follows the shell instead: it drops all behind a `#`, and the backslash of `"\$"`.
pub(crate) fn split(line: &str) -> Option<Vec<String>> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    let mut chars = line.chars();
    while let Some(c) = chars.next() {
        match (quote, c) {
            (None, ' ' | '\t' | '\r' | '\n') => words.extend(word.take()),
            (None, '"' | '\'') => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            (None | Some('"'), '\\') => match chars.next()? {
                '\n' if quote.is_none() => {}
                next if quote.is_none() || matches!(next, '"' | '\\') => word.get_or_insert_default().push(next),
                next => word.get_or_insert_default().extend([c, next]),
            },
            (Some(open), _) if open == c => quote = None,
            _ => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    quote.is_none().then_some(words)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_no_comments_and_keeps_backslashes_in_quotes() {
        let words = split("a #b '' \"c\\$\\\"\" 'd\\'e f\\ g \\\n h").unwrap();
        assert_eq!(words, ["a", "#b", "", "c\\$\"", "d\\e", "f g", "h"]);
        assert_eq!((split("a 'b"), split("a \\"), split(" ")), (None, None, Some(Vec::new())));
    }
}
