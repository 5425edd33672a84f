//! `async_status`: tells how a task ended that was started with `async` and `poll: 0`.

use std::collections::HashMap;

use parking_lot::Mutex;
use serde_json::{Map, Value, json};

use crate::contract::row::{Argument, CheckMode, Row, RunsOn, Shape};
use crate::events::Fault;
use crate::transport::{BoxFuture, LateOutput};
use crate::{Call, Failure, Module, Outcome};

/// The table row of `async_status`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("jid", Shape::Text, "the `ansible_job_id` of the task's result").required(),
        Argument::new("mode", Shape::Text, "`cleanup` forgets the result")
            .choices(&["status", "cleanup"])
            .default("status"),
    ],
    returns: &[
        ("finished", "whether the task has finished; if so, its own return values are included"),
        ("started", "true"),
    ],
    check: CheckMode::Runs,
    place: RunsOn::Control,
    module: Some(&AsyncStatus),
    ..Row::new("async_status", "reports whether a background task has finished, and its result")
};

/// The tasks in the background by their IDs, with the results of those that have ended.
#[derive(Default)]
#[doc(hidden)]
pub struct Jobs(Mutex<HashMap<String, Option<Ended>>>);

/// A task that has ended.
#[derive(Clone)]
struct Ended {
    result: Map<String, Value>,
    /// What a child of its command has printed since.
    late: LateOutput,
}

impl Ended {
    /// Returns the result with all output so far.
    fn result(self) -> Map<String, Value> {
        let Self { mut result, late } = self;
        for (key, more) in ["stdout", "stderr"].into_iter().zip(late.so_far()).filter(|(_, more)| !more.is_empty()) {
            let Some(Value::String(text)) = result.get_mut(key) else { continue };
            if !text.is_empty() && !text.ends_with('\n') {
                text.push('\n');
            }
            text.push_str(String::from_utf8_lossy(&more).trim_end_matches(['\r', '\n']));
            let lines = text.lines().collect();
            result.insert(format!("{key}_lines"), lines);
        }
        result
    }
}

impl Jobs {
    pub fn begin(&self, id: &str) {
        self.0.lock().insert(id.to_owned(), None);
    }

    pub fn end(&self, id: &str, result: Map<String, Value>, late: LateOutput) {
        self.0.lock().insert(id.to_owned(), Some(Ended { result, late }));
    }
}

struct AsyncStatus;

impl Module for AsyncStatus {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let id = call.text("jid").unwrap_or_default();
            let jobs = call.fleet.kept().of::<Jobs>();
            let mut result = Map::from_iter([("ansible_job_id".to_owned(), json!(id))]);
            if call.text("mode") == Some("cleanup") {
                jobs.0.lock().remove(id);
                result.insert("erased".to_owned(), json!(id));
                return Ok(Outcome { result, ..Outcome::default() });
            }
            let known = jobs.0.lock().get(id).cloned();
            let Some(ended) = known else {
                result.extend([("started".to_owned(), json!(true)), ("finished".to_owned(), json!(true))]);
                return Err(Failure::new(Fault::Failed, format!("could not find job {id}")).with(result));
            };
            result.insert("started".to_owned(), json!(true));
            result.insert("finished".to_owned(), json!(ended.is_some()));
            let ended = ended.map(Ended::result).unwrap_or_default();
            let is = |key: &str| ended.get(key).and_then(Value::as_bool).unwrap_or(false);
            let changed = is("changed");
            let failed = is("failed");
            let msg = ended.get("msg").and_then(Value::as_str).unwrap_or_default().to_owned();
            result
                .extend(ended.into_iter().filter(|(key, _)| !["changed", "failed", "skipped"].contains(&key.as_str())));
            if failed {
                return Err(Failure::new(Fault::Failed, msg).with(result));
            }
            Ok(Outcome { changed, result, ..Outcome::default() })
        })
    }
}
