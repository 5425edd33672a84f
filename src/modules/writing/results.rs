//! Warnings, failures and differences in the form in which playbooks know them from Ansible.

use std::collections::HashSet;
use std::sync::LazyLock;

use parking_lot::Mutex;
use regex::bytes::{Captures, Regex};
use serde_json::{Map, Value, json};

use crate::events::{Diff, Fault, Kind};
use crate::{Call, Failure, Outcome};

/// The warnings of one call. Each is shown at once, and returned as `warnings`.
#[derive(Debug, Default)]
pub(crate) struct Warnings(Vec<String>);

impl Warnings {
    /// Shows a warning about the host, and keeps it for the result.
    pub(crate) fn add(&mut self, call: &Call<'_>, text: String) -> Result<(), Failure> {
        (call.say)(Kind::Warning { text: format!("{}: {text}", call.host) })?;
        self.0.push(text);
        Ok(())
    }

    /// Shows a warning about an argument once for its place in the playbook, and keeps it for the result.
    pub(crate) fn add_once(&mut self, call: &Call<'_>, argument: &str, text: String) -> Result<(), Failure> {
        warn_once(call, argument, &text)?;
        self.0.push(text);
        Ok(())
    }

    /// Adds the warnings to a module's answer.
    pub(crate) fn attach(self, mut answer: Result<Outcome, Failure>) -> Result<Outcome, Failure> {
        if !self.0.is_empty() {
            let result = match &mut answer {
                Ok(outcome) => &mut outcome.result,
                Err(failure) => &mut failure.result,
            };
            result.insert("warnings".to_owned(), Value::from(self.0));
        }
        answer
    }
}

/// The warnings about arguments that the run has shown.
#[derive(Default)]
struct Shown(Mutex<HashSet<String>>);

/// Warns about an argument once for its place in the playbook, however many hosts and items the task has.
pub(crate) fn warn_once(call: &Call<'_>, argument: &str, text: &str) -> Result<(), Failure> {
    let place = &call.written.get(argument).unwrap_or(call.written).place;
    let text = format!("{place}: {text}");
    if !call.fleet.kept().of::<Shown>().0.lock().insert(text.clone()) {
        return Ok(());
    }
    (call.say)(Kind::Warning { text })
}

/// Returns a failure whose message is exactly this text, since playbooks compare it. `values` are its return values.
pub(crate) fn worded(msg: impl Into<String>, values: Value) -> Failure {
    let values = if let Value::Object(values) = values { values } else { Map::new() };
    Failure::new(Fault::Failed, msg).with(values)
}

/// Returns a difference as it is registered.
pub(crate) fn registered(diff: &Diff) -> Value {
    json!({ "before_header": diff.path, "before": diff.before, "after_header": diff.path, "after": diff.after })
}

/// Returns the first difference as `diff`, for modules that register a mapping.
pub(crate) fn with_single_diff(mut outcome: Outcome) -> Outcome {
    outcome.result.extend(outcome.diff.first().map(|diff| ("diff".to_owned(), registered(diff))));
    outcome
}

/// Reads JSON from a host. A whole number of more than 64 bits becomes text, since a float would lose digits.
pub(crate) fn exact_json(json: &[u8]) -> Option<Value> {
    static TOKEN: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r#"(?-u)"(?:[^"\\]|\\.)*"|[-+.0-9eE]+"#).unwrap_or_else(|_| unreachable!()));
    if json.split(|byte| !byte.is_ascii_digit()).all(|digits| digits.len() < 19) {
        return serde_json::from_slice(json).ok();
    }
    let exact = TOKEN.replace_all(json, |token: &Captures<'_>| {
        let token = token.get(0).map_or(&[][..], |token| token.as_bytes());
        if is_large_number(token) { [b"\"", token, b"\""].concat() } else { token.to_vec() }
    });
    serde_json::from_slice(&exact).ok()
}

fn is_large_number(token: &[u8]) -> bool {
    let digits = token.strip_prefix(b"-").unwrap_or(token);
    let text = String::from_utf8_lossy(token);
    matches!(digits, [b'1'..=b'9', rest @ ..] if rest.iter().all(u8::is_ascii_digit))
        && text.parse::<i64>().is_err()
        && text.parse::<u64>().is_err()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_numbers_keep_their_digits() {
        let text = br#"[18446744073709551615, 18446744073709551616, -9223372036854775809, "\" 18446744073709551617", 0.50000000000000000000, true]"#;
        let expected =
            json!([u64::MAX, "18446744073709551616", "-9223372036854775809", "\" 18446744073709551617", 0.5, true]);
        assert_eq!(exact_json(text), Some(expected));
        assert_eq!(exact_json(b"[section]"), None);
    }
}
