//! Handlers that are due: they were notified on a host, and have not run there yet.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use sha2::{Digest as _, Sha256};

/// What separates the name of a handler from that of a task which it includes.
const INCLUDES: &str = " > ";

/// What is due on one host in one play, with all that another run needs to finish it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Due {
    /// The run in whose journal it is.
    pub run: String,
    /// The host.
    pub host: String,
    /// The host's [`fingerprint`]: two inventories may use one name for different machines.
    pub address: String,
    /// The play's name, with a number if earlier plays have that name too.
    pub play: String,
    /// The handlers.
    pub handlers: Vec<DueHandler>,
    /// What tasks had registered and set on the host, in each run that notified these handlers, the oldest first.
    pub variables: Vec<Variables>,
    /// The handlers that have finished in the meantime.
    pub finished: Vec<Finished>,
    /// The restarts that the due handlers were about to make.
    pub restarts: Vec<Restart>,
}

/// What a run takes over from an earlier one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TakenOver {
    /// What was due there.
    pub due: Due,
    /// The play in this run, which may have been renamed.
    pub play: String,
    /// The host's fingerprint in this run.
    pub address: String,
}

/// A handler that is due.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct DueHandler {
    /// Its name as written, after that of its role. `None` if only the items of the task's loop say which handlers it notifies.
    pub name: Option<String>,
    /// The name of the task that notified it, as written. Another run notifies the handler when it has passed that task.
    pub task: String,
    /// That task's section of the play: 0 for `pre_tasks`, 1 for roles and `tasks`, 2 for `post_tasks`.
    pub section: usize,
    /// The run that notified it.
    pub run: String,
    /// Whether a failure kept it from running on a host that was not known to have a cluster member. Ansible forgets such handlers.
    pub after_failure: bool,
}

/// Variables that tasks have registered and set, as the journal has them: secrets are masked.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Variables {
    /// The variables.
    pub values: Map<String, Value>,
    /// Whether there were more, which the journal does not have.
    pub is_partial: bool,
}

/// A handler that has finished while others were still due.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Finished {
    /// Its name, as in [`DueHandler`].
    pub handler: String,
    /// What it has registered and set.
    pub variables: Variables,
    /// Whether it has stopped a cluster member.
    pub stopped_member: bool,
}

/// A restart that a handler is about to make. If the run ends there, the host shows whether it has happened.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Restart {
    /// The handler's name, as in [`DueHandler`].
    pub handler: String,
    /// The host that is restarted, or has the unit. It differs from the handler's own with `delegate_to`.
    pub on: String,
    /// The unit; `None` for a reboot.
    pub unit: Option<String>,
    /// The unit's invocation ID before the restart, or the host's boot ID.
    pub before: String,
}

/// What the end of a task will mean for the handlers of its hosts. It is recorded before the task starts, since the run may be killed at any time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Tracked {
    /// The play, as in [`Due`].
    pub play: String,
    /// The hosts that run the task.
    pub hosts: Vec<String>,
    /// The hosts that share its result, with `run_once`.
    pub sharers: Vec<String>,
    /// The task's name, as in [`DueHandler`], if it is a handler that is done when the task ends.
    pub handler: Option<String>,
    /// The variable that gets its result.
    pub register: Option<String>,
    /// What it does to variables besides.
    pub sets: Sets,
    /// The handlers that it notifies if it changes a host.
    pub notices: Vec<Notice>,
    /// The fingerprints of the hosts that the journal does not have yet.
    pub addresses: BTreeMap<String, String>,
}

/// What a task does to variables, apart from `register`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Sets {
    /// It sets those that its result has, as `set_fact` does.
    Variables,
    /// It gathers facts or reads files of variables. Another run does that again.
    Facts,
    /// Nothing.
    #[default]
    #[serde(other)]
    Nothing,
}

/// Handlers, and the hosts that notify them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Notice {
    /// The hosts.
    pub hosts: BTreeSet<String>,
    /// The handlers.
    pub handlers: Vec<DueHandler>,
}

impl DueHandler {
    /// Whether both mean the same handlers.
    #[must_use]
    pub fn is_like(&self, other: &Self) -> bool {
        self.name == other.name && (self.name.is_some() || self.task == other.task)
    }

    /// Returns its name for people.
    #[must_use]
    pub fn shown_name(&self) -> String {
        self.name.clone().unwrap_or_else(|| format!("notified by {}", self.task))
    }

    /// Returns the name of a task that a handler includes.
    #[must_use]
    pub fn included_name(handler: &str, number: usize, task: &str) -> String {
        format!("{handler}{INCLUDES}{number} {task}")
    }

    /// Whether `name` is that of the handler, or of a task that it includes.
    #[must_use]
    pub fn is_part_of(name: &str, handler: &str) -> bool {
        name.strip_prefix(handler).is_some_and(|rest| rest.is_empty() || rest.starts_with(INCLUDES))
    }
}

impl Variables {
    /// Returns the variables that a task with this result has registered and set.
    #[must_use]
    pub fn of(result: &Map<String, Value>, register: Option<&str>, sets: Sets) -> Self {
        let mut values = Map::new();
        if sets == Sets::Variables {
            let items = result.get("results").and_then(Value::as_array).into_iter().flatten();
            let facts =
                result.get("ansible_facts").into_iter().chain(items.filter_map(|item| item.get("ansible_facts")));
            values.extend(
                facts.filter_map(Value::as_object).flatten().map(|(name, value)| (name.clone(), value.clone())),
            );
        }
        values.extend(register.map(|name| (name.to_owned(), Value::Object(result.clone()))));
        Self { values, is_partial: sets == Sets::Variables && result.contains_key("censored") }
    }
}

/// Returns a short sum that stands for a text, such as the address of a host, which may be a secret.
#[must_use]
pub fn fingerprint(text: &str) -> String {
    Sha256::digest(text).iter().take(16).map(|byte| format!("{byte:02x}")).collect()
}
