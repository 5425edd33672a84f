//! Hides secrets in output, by the rules of ansible-core 2.22: the longer a secret is, the fewer conditions it has to meet.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use zeroize::Zeroize as _;

/// What takes the place of a secret.
#[doc(hidden)]
pub const MASK: &str = "$REDACTED$";
/// The minimum length of a secret in characters: shorter ones would hide parts of everything.
const SHORTEST: usize = 4;
/// The length in characters from which on a secret is hidden inside words, too.
const LONG: usize = 7;
/// The maximum length that is looked for, in characters.
const LONGEST: usize = 65_536;

/// The texts to hide.
#[derive(Default)]
pub(super) struct Secrets(BTreeSet<String>);

/// A place in a text with a secret.
struct Found {
    start: usize,
    end: usize,
    /// Whether the secret is hidden there even if it stands alone.
    counts: bool,
}

impl Secrets {
    /// Adds a secret, as it is and as JSON writes it.
    pub(super) fn add(&mut self, text: &str) {
        let text: String = text.trim_matches([' ', '\t', '\r', '\n']).chars().take(LONGEST).collect();
        if text.chars().nth(SHORTEST - 1).is_none() {
            return;
        }
        let json = serde_json::Value::from(text.as_str()).to_string();
        let json = json.get(1..json.len().saturating_sub(1)).unwrap_or_default().to_owned();
        self.0.extend([ascii(&json), json, text]);
    }

    /// Returns the text without secrets, if there are any in it.
    pub(super) fn masked(&self, text: &str) -> Option<String> {
        let mut all: Vec<Found> = self.0.iter().flat_map(|secret| found(text, secret)).collect();
        if all.is_empty() {
            return None;
        }
        all.sort_by_key(|one| (one.start, Reverse(one.end)));
        let mut runs: Vec<Found> = Vec::new();
        for one in outermost(all) {
            match runs.last_mut() {
                // Secrets that touch each other are hidden together.
                Some(run) if one.start <= run.end => (run.end, run.counts) = (one.end, true),
                _ => runs.push(one),
            }
        }
        runs.retain(|run| run.counts);
        let (mut masked, mut at) = (String::new(), 0);
        for run in &runs {
            masked.push_str(text.get(at..run.start)?);
            masked.push_str(MASK);
            at = run.end;
        }
        masked.push_str(text.get(at..)?);
        (!runs.is_empty()).then_some(masked)
    }
}

impl Drop for Secrets {
    fn drop(&mut self) {
        std::mem::take(&mut self.0).into_iter().for_each(|mut secret| secret.zeroize());
    }
}

/// Merges secrets that are inside another one into it.
fn outermost(all: Vec<Found>) -> Vec<Found> {
    let mut outer: Vec<Found> = Vec::new();
    for one in all {
        match outer.last_mut() {
            Some(last) if one.end <= last.end => last.counts |= one.counts,
            _ => outer.push(one),
        }
    }
    outer
}

/// Returns all places of a secret, which may overlap.
fn found(text: &str, secret: &str) -> Vec<Found> {
    let (long, step) = (secret.chars().count() >= LONG, secret.chars().next().map_or(1, char::len_utf8));
    let (mut places, mut from) = (Vec::new(), 0);
    while let Some(at) = text.get(from..).and_then(|rest| rest.find(secret)) {
        let (start, end) = (from + at, from + at + secret.len());
        let before = text.get(..start).and_then(|before| before.chars().next_back());
        let after = text.get(end..).and_then(|after| after.chars().next());
        let apart = [before, after].into_iter().flatten().all(|c| !c.is_alphanumeric());
        places.push(Found { start, end, counts: long || apart });
        from = start + step;
    }
    places
}

/// Writes all characters beyond ASCII as JSON's `\uXXXX`.
fn ascii(json: &str) -> String {
    let mut text = String::with_capacity(json.len());
    for c in json.chars() {
        if c.is_ascii() {
            text.push(c);
        } else {
            text.extend(c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn masked(secrets: &[&str], text: &str) -> Option<String> {
        let mut all = Secrets::default();
        secrets.iter().for_each(|secret| all.add(secret));
        all.masked(text)
    }

    /// The examples of Ansible's documentation, and what follows from its rules.
    #[test]
    fn hides_secrets_as_ansible_does() {
        for (secrets, text, expected) in [
            (&["abcd"][..], "password=abcd", Some("password=$REDACTED$")),
            (&["abcd"], r#"{"pass": "abcd"}"#, Some(r#"{"pass": "$REDACTED$"}"#)),
            (&["abcd"], "abcdef", None),
            (&["abcd"], "xabcd", None),
            (&["abcd", "efgh"], "xabcdefghx", Some("x$REDACTED$x")),
            (&["abcd", "bcde"], "xabcdex", Some("x$REDACTED$x")),
            (&["abcd", "efgh"], "xabcd efghx", None),
            (&["0000"], "a000000b", Some("a$REDACTED$b")),
            (&["abcd-x", "abcd"], "xx abcd-xy", Some("xx $REDACTED$y")),
            (&["abcdef", "bcde"], "xabcdefx", None),
            (&["hunter22"], "xhunter22x hunter22", Some("x$REDACTED$x $REDACTED$")),
            (&["abc"], "abc", None),
            (&[" hunter22\n"], "a hunter22 b", Some("a $REDACTED$ b")),
            (
                &["größe\"7"],
                r#"{"a": "größe\"7", "b": "gr\u00f6\u00dfe\"7"}"#,
                Some(r#"{"a": "$REDACTED$", "b": "$REDACTED$"}"#),
            ),
            (&[], "abcd", None),
        ] {
            assert_eq!(masked(secrets, text).as_deref(), expected, "{secrets:?} in {text}");
        }
    }
}
