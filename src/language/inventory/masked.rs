//! Keeps passwords and tokens out of the lines that a problem quotes.

use super::source::{Problem, Source};

/// Parts of keys whose values are secret. The key may be what is misspelt.
const WORDS: [&str; 6] = ["passw", "pasw", "pass:", "header", "token", "secret"];

/// Returns where the value of the line's first secret key starts.
fn secret_from(line: &str) -> Option<usize> {
    let line = line.to_ascii_lowercase();
    let value = |(at, _): (usize, &str)| {
        let rest = line.get(at..)?.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || "_-'\"".contains(c));
        rest.strip_prefix(':').map(|value| line.len() - value.len())
    };
    WORDS.iter().flat_map(|word| line.match_indices(word).filter_map(value)).min()
}

/// Replaces with stars what follows a secret key, the lines below it, and logins in URLs. Every byte keeps its position.
fn masked(text: &str) -> String {
    let (mut all, mut below) = (String::with_capacity(text.len()), None);
    for line in text.split_inclusive('\n') {
        let depth = line.len() - line.trim_start_matches([' ', '-']).len();
        below.take_if(|key| depth <= *key && !line.trim().is_empty());
        let from = below.map(|_| 0).or_else(|| secret_from(line));
        below = below.or(from.map(|_| depth));
        let login = line.find("://").zip(line.rfind('@')).map_or(0..0, |(start, end)| start + 3..end);
        for (at, c) in line.char_indices() {
            if !c.is_whitespace() && (from.is_some_and(|from| at >= from) || login.contains(&at)) {
                all.push_str(&"*".repeat(c.len_utf8()));
            } else {
                all.push(c);
            }
        }
    }
    all
}

impl Problem {
    /// Returns the problem with stars in place of the secrets in its lines.
    #[doc(hidden)]
    pub fn masked(mut self) -> Self {
        for place in [&mut self.place].into_iter().chain(self.related.as_mut().map(|(place, _)| place)) {
            let (text, line) = (masked(&place.source.text), place.line_col().0 - 1);
            if !place.source.is_secret() && text.lines().nth(line) != place.source.text.lines().nth(line) {
                place.source = Source::new(&place.source.name, text);
            }
        }
        self
    }

    /// Masks the problem of a text that is not YAML. Its message may quote a value that was taken for a tag or an alias.
    pub(super) fn masked_yaml(self) -> Self {
        let before = self.place.source.text.get(..self.place.start).unwrap_or_default();
        let is_in_secret = masked(&format!("{before}x")).ends_with('*');
        let mut problem = self.masked();
        if let Some(at) = problem.message.find("`!").or_else(|| problem.message.find("`*")).filter(|_| is_in_secret) {
            problem.message.truncate(at);
            problem.message = problem.message.trim_end().to_owned();
        }
        if is_in_secret && problem.help.is_none() {
            problem.help = Some("put a value with special characters in quotes".to_owned());
        }
        problem
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::from_yaml;

    #[test]
    fn only_secrets_are_masked() {
        let text = "- headers:\n    A: b\n  url: http://u:p@h/\n  db_password: ä\n  name: the password is set\n";
        assert_eq!(
            masked(text),
            "- headers:\n    ** *\n  url: http://***@h/\n  db_password: **\n  name: the password is set\n"
        );
    }

    #[test]
    fn a_password_without_quotes_is_in_no_message() {
        for value in ["@sesame", "*sesame", "!sesame", "open: sesame", "'sesame"] {
            let problem = from_yaml(&Source::new("a.yml", format!("password: {value}\n"))).unwrap_err();
            assert!(!format!("{} {:?}", problem.with_line(), problem.help).contains("sesame"), "{problem:?}");
        }
    }
}
