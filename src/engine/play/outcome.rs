//! Task results as they are registered.

use std::borrow::Cow;

use serde_json::{Map, Value};

use crate::engine::live::library::Inclusion;
use crate::engine::live::members::NOT_RUN;
use crate::engine::run::halt::{Halt, cause_of, worst};
use crate::events::{Cause, Fault, Status, VERBOSE_ALWAYS, reason};
use crate::modules::conditions::as_registered;
use crate::modules::foreign::NO_JOB;
use crate::modules::{BECOME_REFUSED, Failure, Outcome, UNJUDGED};

/// The text that replaces a result with `no_log`.
const CENSORED: &str = "hidden because of no_log";

/// The key with which an action plugin says that its result is secret.
const NO_LOG: &str = "_ansible_no_log";

/// The key that every failed result has, and its value, as under Ansible without tracebacks.
const EXCEPTION: &str = "exception";
const NO_TRACEBACK: &str = "(traceback unavailable)";

/// Where output differs from a registered result.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unshown {
    /// The keys that only the playbook sees.
    keys: Vec<String>,
    /// What output shows in place of `msg`.
    own_words: Option<String>,
    /// The differences for each item of a loop.
    items: Vec<Self>,
}

impl Unshown {
    fn apply(&self, result: &mut Map<String, Value>) {
        result.retain(|key, _| !self.keys.contains(key));
        result.extend(self.own_words.as_deref().map(|words| ("msg".to_owned(), Value::from(words))));
        let results = result.get_mut("results").and_then(Value::as_array_mut).into_iter().flatten();
        for (item, unshown) in results.filter_map(Value::as_object_mut).zip(&self.items) {
            unshown.apply(item);
        }
    }
}

/// The failures that a task ignores.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Ignoring {
    /// `ignore_errors`.
    pub(crate) errors: bool,
    /// `ignore_unreachable`.
    pub(crate) unreachable: bool,
}

/// How a task, or one item of its loop, ended on one host.
#[derive(Clone, Debug)]
pub(crate) struct TaskResult {
    /// The status of the task.
    pub(crate) status: Status,
    /// The kind of failure, if the task failed.
    pub(crate) fault: Option<Fault>,
    /// The cause of the failure; for a loop, that of the last item that failed.
    pub(crate) cause: Option<Box<Cause>>,
    /// The result as registered.
    pub(crate) result: Map<String, Value>,
    /// What changed, for `--diff`.
    pub(crate) diff: Vec<crate::events::Diff>,
    /// The other host that the task ran on, if any.
    pub(crate) delegated_to: Option<String>,
    /// The rendered names of the handlers that are called if the whole task changed something.
    pub(crate) notify: Vec<String>,
    /// Whether some items of the task's loop did not start because the run is to stop.
    pub(crate) cut: bool,
    /// Whether `no_log` hides the result from everything but the playbook.
    pub(crate) hidden: bool,
    /// Whether the result is shown without `-v`, if that differs from what is usual for the task's module.
    pub(crate) is_verbose: Option<bool>,
    /// Whether the failure is not the module's answer, so that `failed_when`, `changed_when` and `until` do not apply.
    pub(crate) is_unjudged: bool,
    /// Whether an action plugin has answered without running anything on the host.
    pub(crate) has_no_job: bool,
    /// The rendered arguments, if a `rescue` may ask for them.
    pub(crate) arguments: Option<Map<String, Value>>,
    /// Whether `ignore_errors` does not apply to the failure.
    pub(crate) is_binding: bool,
    /// The failures that are ignored, if items decide that: in a loop, those that any item ignores.
    pub(crate) ignoring: Option<Ignoring>,
    pub(crate) unshown: Unshown,
    /// The files that the task includes.
    pub(crate) included: Vec<Inclusion>,
}

impl TaskResult {
    /// Whether the task changed anything.
    pub(crate) fn changed(&self) -> bool {
        self.result.get("changed").and_then(Value::as_bool).unwrap_or(false)
    }

    /// Whether the task failed, ignored or not.
    pub(super) fn failed(&self) -> bool {
        self.result.get("failed").and_then(Value::as_bool).unwrap_or(false)
    }

    fn of(status: Status, fault: Option<Fault>, result: Map<String, Value>) -> Self {
        Self {
            status,
            fault,
            cause: None,
            result,
            diff: Vec::new(),
            delegated_to: None,
            notify: Vec::new(),
            cut: false,
            hidden: false,
            is_verbose: None,
            is_unjudged: false,
            has_no_job: false,
            arguments: None,
            is_binding: false,
            ignoring: None,
            unshown: Unshown::default(),
            included: Vec::new(),
        }
    }

    /// Creates the result from a module's answer.
    pub(super) fn from_answer(answer: Result<Outcome, Failure>) -> Self {
        match answer {
            Ok(outcome) => {
                let mut result = start(outcome.changed, false);
                if let Some(reason) = &outcome.skipped {
                    result.insert("skipped".to_owned(), Value::from(true));
                    if !outcome.result.contains_key("msg") && !outcome.result.contains_key("skipped_reason") {
                        result.insert("skip_reason".to_owned(), Value::from(reason.as_str()));
                    }
                }
                let status = if outcome.skipped.is_some() { Status::Skipped } else { Status::Ok };
                result.extend(outcome.result);
                Self { diff: outcome.diff, ..Self::of(status, None, with_lines(result)).without_marks() }
            }
            Err(failure)
                if matches!(failure.fault, Fault::Unreachable | Fault::HostKey)
                    && !failure.result.contains_key(BECOME_REFUSED) =>
            {
                Self { cause: Some(failure.cause), ..Self::unreachable(failure.fault, &failure.msg) }
            }
            Err(failure) if failure.result.contains_key(NOT_RUN) => {
                let mut result = start(false, false);
                result.insert("skipped".to_owned(), Value::from(true));
                result.insert("skip_reason".to_owned(), Value::from(failure.msg));
                result.insert(NOT_RUN.to_owned(), Value::from(true));
                Self::of(Status::Skipped, None, result)
            }
            Err(failure) => {
                let msg = registered_message(&failure);
                let mut result = start(false, true);
                result.extend(failure.result);
                if result.get("msg").is_none_or(Value::is_string) {
                    result.insert("msg".to_owned(), Value::from(msg));
                }
                let mut end = Self::of(Status::Failed, None, with_lines(result)).without_marks();
                end.fail(failure.fault);
                end.show_as(failure.cause.to_string());
                Self { cause: Some(failure.cause), ..end }
            }
        }
    }

    /// Takes out of the result what a module says to the engine.
    fn without_marks(mut self) -> Self {
        self.is_verbose = self.result.shift_remove(VERBOSE_ALWAYS).as_ref().and_then(Value::as_bool);
        self.is_unjudged = self.result.shift_remove(UNJUDGED).is_some();
        self.has_no_job = self.result.shift_remove(NO_JOB).is_some();
        self.hidden = self.result.shift_remove(NO_LOG).is_some_and(|value| !value.is_null() && value != false);
        self
    }

    /// Returns the result as `async_status` passes it on. One that is secret says so again.
    pub(super) fn for_job(&self) -> Map<String, Value> {
        let mut result = self.result.clone();
        result.extend(self.hidden.then(|| (NO_LOG.to_owned(), Value::from(true))));
        result
    }

    /// Adds a value that the playbook sees, and output does not show.
    pub(super) fn add_unshown(&mut self, key: &str, value: Value) {
        self.result.insert(key.to_owned(), value);
        self.leave_out_of_output(key);
    }

    /// Keeps a value of the result for the playbook only.
    pub(super) fn leave_out_of_output(&mut self, key: &str) {
        self.unshown.keys.push(key.to_owned());
    }

    /// Sets what output shows in place of `msg`.
    pub(super) fn show_as(&mut self, words: String) {
        self.unshown.own_words = Some(words).filter(|words| self.result.get("msg").is_none_or(|msg| msg != words));
    }

    /// Marks the task as failed.
    pub(super) fn fail(&mut self, fault: Fault) {
        self.result.insert("failed".to_owned(), Value::from(true));
        let exception = self.result.get(EXCEPTION).cloned();
        self.add_unshown(EXCEPTION, exception.unwrap_or_else(|| Value::from(NO_TRACEBACK)));
        self.status = Status::Failed;
        self.fault = Some(fault);
    }

    /// Notes that a keyword such as `failed_when` takes the place of the module's own failure, if there is one.
    pub(super) fn suppress_failure(&mut self, keyword: &str) {
        if self.status == Status::Failed
            && let Some(exception) = self.result.shift_remove(EXCEPTION)
        {
            self.add_unshown(&format!("{keyword}_suppressed_exception"), exception);
        }
    }

    /// Whether the task is left to do on the host: it failed, or the host was lost, or it did not run since the run stopped.
    pub(super) fn is_left_to_do(&self) -> bool {
        self.result.contains_key(NOT_RUN) || matches!(self.status, Status::Failed | Status::Unreachable)
    }

    /// Whether an item of the task's loop has succeeded with a change.
    pub(super) fn has_changed_items(&self) -> bool {
        let mut items = self.result.get("results").and_then(Value::as_array).into_iter().flatten();
        items.any(|item| item.get("changed") == Some(&true.into()) && item.get("failed") != Some(&true.into()))
    }

    /// Whether the task was skipped because of its conditions, or because its loop has no items.
    pub(super) fn is_ruled_out(&self) -> bool {
        let is_unmet = |result: &Value| result.get("false_condition").is_some();
        let items = self.result.get("results").and_then(Value::as_array);
        self.status == Status::Skipped
            && (self.result.contains_key("false_condition") || items.is_some_and(|items| items.iter().all(is_unmet)))
    }

    /// Creates the result of a failure before any module ran.
    pub(crate) fn failure(fault: Fault, msg: impl Into<String>) -> Self {
        Self::from_answer(Err(Failure::new(fault, msg)))
    }

    /// Creates the result for an unreachable host.
    fn unreachable(fault: Fault, msg: &str) -> Self {
        let mut result = start(false, false);
        result.insert("unreachable".to_owned(), Value::from(true));
        result.insert("msg".to_owned(), Value::from(msg));
        Self::of(Status::Unreachable, Some(fault), result)
    }

    /// Creates the result of a task that is skipped because a condition does not hold.
    pub(super) fn skipped(false_condition: &str) -> Self {
        let mut result = start(false, false);
        result.insert("skipped".to_owned(), Value::from(true));
        result.insert("skip_reason".to_owned(), Value::from("Conditional result was False"));
        let condition = match false_condition {
            "false" | "False" => Value::from(false),
            text => Value::from(text),
        };
        result.insert("false_condition".to_owned(), condition);
        Self::of(Status::Skipped, None, result)
    }

    /// Creates the result of a loop without items.
    pub(super) fn no_items() -> Self {
        let why = Value::from("No items in the list");
        let mut result = start(false, false);
        result.insert("skipped".to_owned(), Value::from(true));
        result.insert("results".to_owned(), Value::Array(Vec::new()));
        result.insert("skip_reason".to_owned(), why.clone());
        result.insert("skipped_reason".to_owned(), why);
        Self::of(Status::Skipped, None, result)
    }

    /// Combines the results of a loop's items: changed or failed if any item is, skipped if all are.
    pub(super) fn of_items(items: Vec<Self>) -> Self {
        let failed = items.iter().any(Self::failed);
        let skipped = items.iter().all(|item| item.status == Status::Skipped);
        let unreachable = items.iter().find(|item| item.status == Status::Unreachable);
        let mut result = start(items.iter().any(Self::changed), failed);
        let (status, msg) = match (unreachable, skipped, failed) {
            (Some(_), ..) => (Status::Unreachable, "All items completed"),
            (None, true, _) => (Status::Skipped, "All items skipped"),
            (None, _, true) => (Status::Failed, "One or more items failed"),
            _ => (Status::Ok, "All items completed"),
        };
        if status == Status::Skipped {
            result.insert("skipped".to_owned(), Value::from(true));
        }
        if let Some(item) = unreachable {
            result.insert("unreachable".to_owned(), Value::from(true));
            result.insert("msg".to_owned(), item.result.get("msg").cloned().unwrap_or_default());
        } else {
            result.insert("msg".to_owned(), Value::from(msg));
        }
        let faults: Vec<Fault> = items.iter().filter_map(|item| item.fault).collect();
        let mut all = Self::of(status, worst(&faults), Map::new());
        for item in items {
            all.hidden |= item.hidden;
            all.is_binding |= item.is_binding;
            all.unshown.items.push(item.unshown);
            if let Some(own) = item.ignoring {
                let any = all.ignoring.get_or_insert_default();
                any.errors |= own.errors;
                any.unreachable |= own.unreachable;
            }
            if item.fault.is_some() {
                all.cause = item.cause;
            }
            all.diff.extend(item.diff);
            all.notify.extend(item.notify);
            all.included.extend(item.included);
            all.delegated_to = item.delegated_to;
            let results = result.entry("results").or_insert_with(|| Value::Array(Vec::new()));
            if let Value::Array(results) = results {
                results.push(Value::Object(item.result));
            }
        }
        all.result = result;
        all
    }

    /// Marks a loop as cut short because the run stops. The task counts as failed, with this fault unless an item failed itself.
    pub(super) fn cut_short(mut self, fault: Fault, why: &str, ended: usize, of: usize) -> Self {
        let msg = format!("{why}: {ended} of {of} items finished; the rest were not started");
        self.result.shift_remove("skipped");
        self.result.insert("failed".to_owned(), Value::from(true));
        self.result.insert("msg".to_owned(), Value::from(msg));
        self.status = Status::Failed;
        self.fault = self.fault.or(Some(fault));
        self.cut = true;
        self
    }

    /// Returns the reason for the result, if it is a failure and may be shown.
    pub(crate) fn message(&self) -> Cow<'_, str> {
        if self.hidden {
            return Cow::Borrowed(CENSORED);
        }
        Cow::Owned(reason(&self.shown()).unwrap_or_default().into_owned())
    }

    /// Returns the halt for this failure of a task on the host.
    pub(crate) fn halt(&self, fault: Fault, host: &str) -> Halt {
        Halt::summarizing(fault, &cause_of(&self.message(), self.cause.as_deref(), host))
    }

    /// Returns the cause behind `msg`, if the task has failed and may be shown.
    pub(super) fn own_cause(&self, host: &str) -> Option<Cause> {
        self.fault.filter(|_| !self.hidden)?;
        let message = self.unshown.own_words.as_deref().or_else(|| self.result.get("msg")?.as_str())?;
        Some(cause_of(message, self.cause.as_deref(), host))
    }

    /// Returns the reason to stop the run if this result could not be written to the journal. A failure still counts without the journal, and may be
    /// the graver one.
    pub(super) fn unwritten(&self, host: &str, halt: Halt) -> Halt {
        match self.fault {
            Some(fault) => self.halt(fault, host).on(host).joined(halt),
            None => halt,
        }
    }

    /// Returns the parts of the result that may be shown.
    pub(super) fn shown(&self) -> Map<String, Value> {
        if !self.hidden {
            let mut shown = self.result.clone();
            self.unshown.apply(&mut shown);
            shown.extend(self.is_verbose.map(|is_verbose| (VERBOSE_ALWAYS.to_owned(), Value::from(is_verbose))));
            return shown;
        }
        let mut shown = Map::new();
        shown.insert("censored".to_owned(), Value::from(CENSORED));
        for key in ["changed", "failed", "skipped", "unreachable"] {
            if let Some(flag) = self.result.get(key).filter(|value| value.is_boolean()) {
                shown.insert(key.to_owned(), flag.clone());
            }
        }
        shown
    }
}

/// Returns the `msg` of a failure. As in Ansible, it says so if it is not the module's answer.
fn registered_message(failure: &Failure) -> String {
    let has_own_words = failure.msg == failure.cause.to_string();
    let start = if has_own_words && failure.result.contains_key(UNJUDGED) { "Task failed: " } else { "" };
    format!("{start}{}", as_registered(&failure.msg))
}

fn start(changed: bool, failed: bool) -> Map<String, Value> {
    let mut result = Map::new();
    result.insert("changed".to_owned(), Value::from(changed));
    result.insert("failed".to_owned(), Value::from(failed));
    result
}

/// Adds `stdout_lines` and `stderr_lines` where there is output.
fn with_lines(mut result: Map<String, Value>) -> Map<String, Value> {
    for (key, lines_key) in [("stdout", "stdout_lines"), ("stderr", "stderr_lines")] {
        if result.contains_key(lines_key) {
            continue;
        }
        if let Some(text) = result.get(key).and_then(Value::as_str) {
            let lines: Vec<Value> = text.lines().map(Value::from).collect();
            result.insert(lines_key.to_owned(), Value::Array(lines));
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loop_that_is_cut_short_is_no_success_and_no_skip() {
        let items = vec![TaskResult::skipped("false"), TaskResult::skipped("false")];
        let cut = TaskResult::of_items(items).cut_short(Fault::Stopped, "asked to stop", 2, 5);
        assert_eq!((cut.status, cut.fault, cut.failed()), (Status::Failed, Some(Fault::Stopped), true));
        assert!(!cut.result.contains_key("skipped"), "{:?}", cut.result);
        let msg = "asked to stop: 2 of 5 items finished; the rest were not started";
        assert_eq!(cut.result["msg"], msg);
        let failed = vec![TaskResult::failure(Fault::Failed, "why")];
        let cut = TaskResult::of_items(failed).cut_short(Fault::Stopped, "asked to stop", 1, 2);
        assert_eq!((cut.fault, cut.cut), (Some(Fault::Failed), true), "the item failed, and that is not hidden");
    }

    #[test]
    fn a_skipped_result_names_the_condition() {
        let skipped = TaskResult::skipped("false");
        let keys: Vec<&String> = skipped.result.keys().collect();
        assert_eq!(keys, ["changed", "failed", "skipped", "skip_reason", "false_condition"]);
    }

    #[test]
    fn a_result_that_says_it_is_secret_is_hidden_with_its_loop() {
        let result = Map::from_iter([(NO_LOG.to_owned(), Value::from("yes")), ("msg".to_owned(), "secret".into())]);
        let done = TaskResult::from_answer(Ok(Outcome { result: result.clone(), ..Outcome::default() }));
        let failed = TaskResult::from_answer(Err(Failure::new(Fault::Failed, "secret").with(result)));
        assert_eq!(done.result["msg"], "secret");
        let all = TaskResult::of_items(vec![TaskResult::skipped("false"), done.clone()]);
        for end in [done, failed, all] {
            assert!(!format!("{:?} {}", end.shown(), end.message()).contains("secret"));
        }
    }

    #[test]
    fn output_has_the_cause_and_the_playbook_has_the_message() {
        let end = TaskResult::from_answer(Err(Failure::new(Fault::Failed, "own").registered_as("Ansible's")));
        let all = TaskResult::of_items(vec![end]);
        assert_eq!(all.result["results"][0]["msg"], "Ansible's");
        assert_eq!(all.result["results"][0][EXCEPTION], NO_TRACEBACK);
        assert_eq!(all.shown()["results"][0], serde_json::json!({"changed": false, "failed": true, "msg": "own"}));
        assert_eq!(all.message(), "own");
    }

    #[test]
    fn playbooks_find_ansibles_words_for_what_is_undefined() {
        assert_eq!(as_registered("pb.yml:1:2: `x` is not defined"), "pb.yml:1:2: 'x' is undefined");
        assert_eq!(as_registered("`x.y.z` is not defined"), "'x.y' has no attribute 'z'");
        assert_eq!(as_registered("`x` is empty"), "`x` is empty");
    }

    #[test]
    fn no_log_hides_the_next_step_of_a_failure() {
        let end = TaskResult::failure(Fault::Failed, "no\nnext: a secret");
        assert_eq!(end.own_cause("h1").unwrap().next.as_deref(), Some("a secret"));
        assert_eq!(TaskResult { hidden: true, ..end }.own_cause("h1"), None);
    }
}
