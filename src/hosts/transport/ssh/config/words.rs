//! Parses one line of ssh_config into the keyword and its words.

use std::time::Duration;

use wildmatch::WildMatch;

/// A line that is not empty or a comment.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Line {
    /// The keyword in lower case.
    pub(crate) keyword: String,
    /// The words after the keyword.
    pub(crate) words: Vec<String>,
    /// The text after the keyword with its quotes, as a command needs it.
    pub(crate) rest: String,
}

/// Parses a line; returns nothing for an empty line or a comment.
///
/// `Keyword value`, `Keyword=value` and `Keyword = value` are the same (ssh_config(5)); quotes and backslashes work as in OpenSSH's `argv_split`.
///
/// # Errors
/// The reason why the line is invalid.
pub(crate) fn split(line: &str) -> Result<Option<Line>, String> {
    let line = line.trim_matches([' ', '\t', '\r', '\u{c}']);
    if line.is_empty() || line.starts_with('#') {
        return Ok(None);
    }
    if let Some(c) = line.chars().find(|c| c.is_control() && *c != '\t') {
        return Err(format!("a control character ({c:?})"));
    }
    let end = line.find([' ', '\t', '=']).unwrap_or(line.len());
    let (keyword, rest) = line.split_at(end);
    let rest = rest.trim_start();
    let rest = rest.strip_prefix('=').unwrap_or(rest).trim_start();
    Ok(Some(Line { keyword: keyword.to_ascii_lowercase(), words: arguments(rest)?, rest: rest.to_owned() }))
}

fn arguments(rest: &str) -> Result<Vec<String>, String> {
    let mut words = Vec::new();
    let mut chars = rest.chars().peekable();
    loop {
        while chars.next_if(|c| c.is_whitespace()).is_some() {}
        match chars.peek() {
            None | Some('#') => return Ok(words),
            Some(_) => words.push(word(&mut chars)?),
        }
    }
}

fn word(chars: &mut std::iter::Peekable<std::str::Chars<'_>>) -> Result<String, String> {
    let mut word = String::new();
    let mut quote = None;
    while let Some(&c) = chars.peek() {
        if quote.is_none() && c.is_whitespace() {
            break;
        }
        chars.next();
        let escaped = |next: &char| matches!(next, '"' | '\'' | '\\') || (*next == ' ' && quote.is_none());
        match c {
            '\\' => word.push(chars.next_if(escaped).unwrap_or('\\')),
            '"' | '\'' if quote.is_none() => quote = Some(c),
            _ if quote == Some(c) => quote = None,
            _ => word.push(c),
        }
    }
    if quote.is_some() {
        return Err("an unclosed quote".to_owned());
    }
    Ok(word)
}

/// Parses a time in the format of sshd_config(5), TIME FORMATS: `90`, `1m30s`, `2h`.
pub(super) fn time(word: &str) -> Option<Duration> {
    let mut total = 0_u64;
    let mut digits = String::new();
    for c in word.chars() {
        if c.is_ascii_digit() {
            digits.push(c);
            continue;
        }
        let unit = match c.to_ascii_lowercase() {
            's' => 1,
            'm' => 60,
            'h' => 3600,
            'd' => 86_400,
            'w' => 604_800,
            _ => return None,
        };
        total = total.checked_add(digits.parse::<u64>().ok()?.checked_mul(unit)?)?;
        digits.clear();
    }
    if word.is_empty() {
        return None;
    }
    if !digits.is_empty() {
        total = total.checked_add(digits.parse().ok()?)?;
    }
    Some(Duration::from_secs(total))
}

/// Returns a word in the quotes that [`split`] removes.
pub(crate) fn quoted(word: &str) -> String {
    format!("\"{}\"", word.replace('\\', r"\\").replace('"', "\\\""))
}

/// Whether the name matches one of the patterns, and none of those that start with `!`.
pub(crate) fn is_listed<'p>(name: &str, patterns: impl IntoIterator<Item = &'p str>) -> bool {
    let mut is_found = false;
    for pattern in patterns {
        match pattern.strip_prefix('!') {
            Some(negated) if matches(negated, name) => return false,
            Some(_) => {}
            None => is_found |= matches(pattern, name),
        }
    }
    is_found
}

fn matches(pattern: &str, name: &str) -> bool {
    if pattern.contains(['*', '?']) { WildMatch::new(pattern).matches(name) } else { pattern == name }
}

/// Parses `yes` and `no`, as OpenSSH spells them.
pub(super) fn yes(word: &str) -> Option<bool> {
    match word.to_ascii_lowercase().as_str() {
        "yes" | "true" => Some(true),
        "no" | "false" => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<String> {
        split(line).expect("well formed").map(|line| line.words).unwrap_or_default()
    }

    #[test]
    fn options_are_separated_by_an_equals_sign_or_blanks() {
        for line in ["Port 22", "Port=22", "port = 22", "\tPORT\t22 # why", "Port =22"] {
            let found = split(line).expect(line).expect(line);
            assert_eq!((found.keyword.as_str(), found.words), ("port", vec!["22".to_owned()]), "{line}");
        }
    }

    #[test]
    fn quotes_and_backslashes_make_one_word() {
        assert_eq!(words(r#"X "a b" c\ d 'e "f"' g"h"i \#j"#), ["a b", "c d", "e \"f\"", "ghi", "\\#j"]);
        assert!(split("X \"open").is_err());
        assert!(split("X a\0b").is_err());
    }

    #[test]
    fn times_have_units() {
        assert_eq!(time("90"), Some(Duration::from_secs(90)));
        assert_eq!(time("1m30s"), Some(Duration::from_secs(90)));
        assert_eq!(time("1h30"), Some(Duration::from_secs(3630)));
        for bad in ["", "m", "1x", "-1", "99999999999999999999"] {
            assert_eq!(time(bad), None, "{bad}");
        }
    }
}
