//! Warnings, failures and differences in the form in which playbooks know them from Ansible.

use std::collections::HashSet;

use parking_lot::Mutex;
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
