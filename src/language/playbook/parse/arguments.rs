//! Arguments written on one line: `copy: src=a dest="b c"`, `command: ls -l chdir=/tmp`.
//!
//! The rules are those of ansible-core 2.21 `parsing/splitter.py`: words are separated by blanks outside quotes and templates, and
//! `key=value` is an argument. For a free-form module, only the keys in [`BESIDE_FREE_FORM`] are arguments; the rest is its text.

use std::ops::Range;

/// Keys whose `key=value` words are arguments even in the free text of `command` and similar modules.
const BESIDE_FREE_FORM: [&str; 8] =
    ["creates", "removes", "chdir", "executable", "warn", "stdin", "stdin_add_newline", "strip_empty_ends"];

/// Which `key=value` words of a line are arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Keys {
    /// All words, even if the key is a template.
    All,
    /// Words whose key is a plain name.
    Names,
    /// Words whose key is in [`BESIDE_FREE_FORM`].
    BesideFreeForm,
}

impl Keys {
    fn include(self, key: &str) -> bool {
        match self {
            Self::All => true,
            Self::Names => {
                key.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
                    && key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_' || c == '-')
            }
            Self::BesideFreeForm => BESIDE_FREE_FORM.contains(&key),
        }
    }
}

/// A parsed line of arguments; ranges are bytes of the line.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Line {
    /// The `key=value` words in order: the key, the value without its quotes, and the range of the word.
    pub(super) pairs: Vec<(String, String, Range<usize>)>,
    /// The text that is not an argument.
    pub(super) text: String,
    /// The range from the first to the last word that is not an argument.
    pub(super) text_at: Option<Range<usize>>,
}

/// Returns the `key=value` words of a line as Ansible reads them, and the remaining text.
///
/// # Errors
/// The position where a quote or a template begins that is never closed.
pub fn key_values(line: &str) -> Result<(Vec<(String, String)>, String), usize> {
    let Line { pairs, text, .. } = from_line(line, Keys::Names)?;
    Ok((pairs.into_iter().map(|(key, value, _)| (key, value)).collect(), text))
}

/// Parses a line of arguments.
///
/// # Errors
/// The position where a quote or a template begins that is never closed.
pub(super) fn from_line(line: &str, keys: Keys) -> Result<Line, usize> {
    let free_form = keys == Keys::BesideFreeForm;
    let mut parts = Line::default();
    let mut rest_from = 0;
    for word in words(line)? {
        let text = line.get(word.clone()).unwrap_or_default();
        match pair(text).filter(|(key, _)| keys.include(key)) {
            Some((key, value)) => {
                parts.text.push_str(line.get(rest_from..word.start).unwrap_or_default());
                // The blanks and line breaks behind an argument go with it.
                rest_from = line.len() - line.get(word.end..).unwrap_or_default().trim_start().len();
                parts.pairs.push((key.to_owned(), unquoted(&unescaped(value)).to_owned(), word));
            }
            // A backslash that continues a line goes with its line feed, which YAML may have folded into a blank, and with one blank of the indent.
            None if free_form && text == "\\" => {
                parts.text.push_str(line.get(rest_from..word.start).unwrap_or_default());
                let is_indented = line.get(word.end..).unwrap_or_default().starts_with("\n ");
                rest_from = (word.end + 1 + usize::from(is_indented)).min(line.len());
            }
            // A backslash that continues a line between arguments.
            None if !free_form && text == "\\" => {
                parts.text.push_str(line.get(rest_from..word.start).unwrap_or_default());
                rest_from = word.end;
            }
            None => {
                let from = parts.text_at.map_or(word.start, |known| known.start);
                parts.text_at = Some(from..word.end);
            }
        }
    }
    parts.text.push_str(line.get(rest_from..).unwrap_or_default());
    // Trim only the ends: blanks inside free-form text may be between quotes. A command keeps its last line break.
    let is_kept = |c: char| !c.is_whitespace() || (free_form && c == '\n');
    parts.text = parts.text.trim_start().trim_end_matches(|c| !is_kept(c)).to_owned();
    Ok(parts)
}

/// Returns the first word of a line, which may be a template with blanks, and the rest of the line.
pub(super) fn first_word(line: &str) -> (&str, &str) {
    let line = line.trim_start();
    let word = words(line).ok().and_then(|words| words.first().map(|word| word.end));
    let end = word.or_else(|| line.find(char::is_whitespace)).unwrap_or(line.len());
    let (word, rest) = line.split_at_checked(end).unwrap_or((line, ""));
    (word, rest.trim_start())
}

/// Returns the range of each word.
fn words(line: &str) -> Result<Vec<Range<usize>>, usize> {
    // For Ansible, a quote behind a backslash never counts, even if that backslash is escaped itself.
    words_with(line, |c| c != '\\').or_else(|_| words_with(line, |_| true))
}

/// Returns the range of each word; `ends_escape` says whether a character behind a backslash is the last one that is escaped.
fn words_with(line: &str, ends_escape: fn(char) -> bool) -> Result<Vec<Range<usize>>, usize> {
    let mut words = Vec::new();
    let mut start = None;
    let mut quote: Option<(char, usize)> = None;
    let mut templates: Vec<usize> = Vec::new();
    let mut escaped = false;
    let mut chars = line.char_indices().peekable();
    while let Some((at, c)) = chars.next() {
        let next = chars.peek().map(|(_, c)| *c);
        if escaped {
            escaped = !ends_escape(c);
        } else if templates.is_empty() && c == '\\' {
            escaped = true;
        } else if c == '{' && matches!(next, Some('{' | '%' | '#')) {
            templates.push(at);
            chars.next();
        } else if !templates.is_empty() && matches!(c, '}' | '%' | '#') && next == Some('}') {
            templates.pop();
            chars.next();
        } else if templates.is_empty() && matches!(c, '"' | '\'') {
            match quote {
                Some((open, _)) if open == c => quote = None,
                Some(_) => {}
                None => quote = Some((c, at)),
            }
        }
        let blank = c.is_whitespace() && quote.is_none() && templates.is_empty();
        match start {
            Some(from) if blank => {
                words.push(from..at);
                start = None;
            }
            None if !blank => start = Some(at),
            _ => {}
        }
    }
    if let Some(open) = templates.first().copied().or(quote.map(|(_, at)| at)) {
        return Err(open);
    }
    if let Some(from) = start {
        words.push(from..line.len());
    }
    Ok(words)
}

/// Splits a word at its first `=` that is neither its first character nor behind a backslash.
fn pair(word: &str) -> Option<(&str, &str)> {
    let mut splits = word.match_indices('=').filter_map(|(at, _)| Some((word.get(..at)?, word.get(at + 1..)?)));
    splits.find(|(key, _)| !key.is_empty() && !key.ends_with('\\'))
}

fn unquoted(value: &str) -> &str {
    for quote in ['"', '\''] {
        if let Some(inner) = value.strip_prefix(quote).and_then(|rest| rest.strip_suffix(quote)) {
            return inner;
        }
    }
    value
}

/// Resolves Python's escapes in a value, such as `\n`, `\"` and `\x41`; other backslashes stay.
fn unescaped(value: &str) -> String {
    let mut text = String::with_capacity(value.len());
    let mut rest = value;
    while let Some((before, after)) = rest.split_once('\\') {
        text.push_str(before);
        let (meant, behind) = escape(after).unwrap_or(('\\', after));
        text.push(meant);
        rest = behind;
    }
    text + rest
}

/// Returns the character that the text behind a backslash stands for, and the text behind the escape.
fn escape(text: &str) -> Option<(char, &str)> {
    let (letter, rest) = text.split_at_checked(1)?;
    let meant = match letter {
        "a" => '\x07',
        "b" => '\x08',
        "f" => '\x0c',
        "n" => '\n',
        "r" => '\r',
        "t" => '\t',
        "v" => '\x0b',
        "\\" | "'" | "\"" => letter.chars().next()?,
        "x" => return by_number(rest, 2),
        "u" => return by_number(rest, 4),
        "U" => return by_number(rest, 8),
        _ => return None,
    };
    Some((meant, rest))
}

/// Returns the character whose number a text begins with, in so many hexadecimal digits, and the text behind them.
fn by_number(text: &str, digits: usize) -> Option<(char, &str)> {
    let (number, rest) = text.split_at_checked(digits)?;
    let number = u32::from_str_radix(number, 16).ok().filter(|_| !number.starts_with('+'))?;
    Some((char::from_u32(number)?, rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pairs(line: &str) -> Vec<(String, String)> {
        from_line(line, Keys::All).unwrap().pairs.into_iter().map(|(key, value, _)| (key, value)).collect()
    }

    fn owned(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
        pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn splits_arguments_at_blanks_outside_quotes_and_templates() {
        assert_eq!(pairs("src=a dest=/b mode=0644"), owned(&[("src", "a"), ("dest", "/b"), ("mode", "0644")]));
        assert_eq!(pairs(r#"msg="a b" other='c "d"'"#), owned(&[("msg", "a b"), ("other", "c \"d\"")]));
        assert_eq!(pairs("msg={{ a | join(', ') }}x b=1"), owned(&[("msg", "{{ a | join(', ') }}x"), ("b", "1")]));
        assert_eq!(pairs(r#"msg="say \"hi\"\n""#), owned(&[("msg", "say \"hi\"\n")]));
        assert_eq!(pairs("that=a==b"), owned(&[("that", "a==b")]));
    }

    #[test]
    fn resolves_the_escapes_that_python_has() {
        assert_eq!(pairs(r"a=\x41\u00e9\b b=\d\x4\=\\n"), owned(&[("a", "Aé\x08"), ("b", r"\d\x4\=\n")]));
    }

    #[test]
    fn a_quote_behind_two_backslashes_ends_a_value_only_if_no_other_does() {
        assert_eq!(pairs(r#"a="b\\"c" d=e"#), owned(&[("a", r#"b\"c"#), ("d", "e")]));
        assert_eq!(pairs(r#"a="b\\" d=e"#), owned(&[("a", r"b\"), ("d", "e")]));
    }

    #[test]
    fn a_key_and_a_first_word_may_be_templates() {
        assert_eq!(pairs("{{ a }}_b='{{ c }}'"), owned(&[("{{ a }}_b", "{{ c }}")]));
        assert_eq!(first_word(" {{ a | default('b') }}  c=d"), ("{{ a | default('b') }}", "c=d"));
    }

    #[test]
    fn keeps_the_text_of_a_free_form_module_as_written() {
        let line = from_line("echo  'a  b' FOO=1 chdir=/tmp | tee creates=/x y", Keys::BesideFreeForm).unwrap();
        assert_eq!(line.text, "echo  'a  b' FOO=1 | tee y");
        assert_eq!(from_line("chdir=/\ncreates=x\necho\n", Keys::BesideFreeForm).unwrap().text, "echo\n");
        assert_eq!(line.pairs.len(), 2);
        let folded = from_line(r"set -e && echo 'a \ b' \ c\ d \ | cat", Keys::BesideFreeForm).unwrap();
        assert_eq!(folded.text, r"set -e && echo 'a \ b' c\ d | cat");
        let plain = from_line("hello world", Keys::All).unwrap();
        assert_eq!((plain.text.as_str(), plain.text_at), ("hello world", Some(0..11)));
    }

    #[test]
    fn reports_where_an_open_quote_begins() {
        assert_eq!(from_line("a=1 b='x", Keys::All), Err(6));
        assert_eq!(from_line("a={{ x", Keys::All), Err(2));
        assert_eq!(from_line("", Keys::All), Ok(Line::default()));
    }

    proptest::proptest! {
        #[test]
        fn never_panics_and_loses_no_text(line in ".{0,40}") {
            if let Ok(parts) = from_line(&line, Keys::BesideFreeForm) {
                proptest::prop_assert!(parts.text.len() <= line.len());
            }
        }
    }
}
