//! Modules that quorate does not have itself: they run as Ansible's own code, from an installed ansible-core.
//!
//! What Ansible does beside quorate is in `ansible/`; what it wants done on the host goes over quorate's own session (`foreign/on_host.rs`). A module
//! can stop anything, so it has the guard of an operator's command.

mod interpreter;
mod on_host;

use serde_json::{Map, Value, json};

use crate::ansible::{Answer, Trouble, masked};
use crate::events::{Diff, Fault, Kind};
use crate::inventory::{MASK, Node, NodeValue, Vault};
use crate::transport::{BoxFuture, Target};

use crate::contract::arguments::is_template;
use crate::contract::row::Row;
use crate::{Call, Failure, Module, Outcome, Stops};
use interpreter::Wanted;
pub(crate) use interpreter::check_python;
#[doc(hidden)]
pub use interpreter::python;
use on_host::OnHost;

/// The table row of all modules that quorate does not have: their names contain the collection. Ansible checks their arguments when they run.
#[doc(hidden)]
pub const ROW: Row = Row {
    open: true,
    module: Some(&Foreign),
    ..Row::new("a module of Ansible", "runs with an installed ansible-core")
};

/// Whether this is the row of a module that runs with Ansible's code on the host.
#[doc(hidden)]
pub fn is_row(row: &Row) -> bool {
    row.name == ROW.name
}

/// Returns why a module of Ansible cannot run here, if that is known beforehand.
#[doc(hidden)]
pub fn refusal(module: &str) -> Option<&'static str> {
    const WINDOWS: [&str; 3] = ["ansible.windows.", "community.windows.", "microsoft.ad."];
    let is_for_windows = WINDOWS.iter().any(|collection| module.starts_with(collection));
    is_for_windows.then_some("quorate does not support Windows hosts")
}

struct Foreign;

/// Keys of a result that Ansible uses itself, or that say again what the task said.
const OWN_KEYS: [&str; 2] = ["invocation", "ansible_parsed"];

/// The length in characters from which on all output hides a secret wherever it is. A shorter one is removed from the result itself.
const ALWAYS_HIDDEN: usize = 7;

/// The key with which an action plugin says that its result is secret. The engine hides such a result.
const NO_LOG: &str = "_ansible_no_log";

/// The key of a result that says that an action plugin has run nothing on the host, so that `async` has no job to wait for.
#[doc(hidden)]
pub const NO_JOB: &str = "_quorate_no_job";

impl Module for Foreign {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let ansible = call.templates.ansible();
            let found = ansible.find(crate::ansible::Kind::Module, call.module, &[], &[]);
            let action = found.ok().flatten().is_some_and(|found| found.action);
            call.fleet.may_stop(&Stops::Unknown).await?;
            let mut data = interpreter::variables(&call)?;
            if !data.contains_key(interpreter::NAMED) && call.probe.host().place() == Target::HERE {
                // A `localhost` that is not in the inventory has the variable without a definition.
                let own = call.fleet.var(call.probe.name(), interpreter::NAMED);
                data.extend(own.map(|value| (interpreter::NAMED.to_owned(), value)));
            }
            let wanted = Wanted::of(&data, ansible);
            let python = match wanted.on(call.fleet, &call.probe, call.module).await {
                // An action plugin may run no module on the host.
                Err(failure) if action && failure.fault == Fault::Refused => interpreter::USUAL.to_owned(),
                found => found?,
            };
            // quorate has found it: Ansible would take the first that exists, even one that cannot run.
            data.insert(interpreter::NAMED.to_owned(), python.as_str().into());
            let host = OnHost::of(&call, ansible, python.clone());
            if host.is_here() {
                // Some plugins must not do to this machine what they do to others.
                data.insert("ansible_connection".to_owned(), "local".into());
            }
            let folders: Vec<String> =
                call.scope.folders().iter().map(|folder| folder.to_string_lossy().into_owned()).collect();
            let mut known = KnownSecrets::default();
            call.args.values().for_each(|value| known.look(value, call.templates.vault()));
            let task = json!({
                "op": "action", "name": call.module, "host": call.host, "args": call.args,
                "is_plugin": action, "facts": data, "search_path": folders, "check": call.change.is_none(), "diff": call.diff,
                // A module writes its arguments to the host's log, and need not know that one of them was in a vault.
                "no_log": known.are_there || call.fleet.task().is_none_or(|task| task.is_no_log()),
                "secrets": known.whole,
                "literal": if action { literal_texts(call.written) } else { Value::Null },
            });
            let answer = ansible.run(task, &host).await;
            if let Some(failure) = host.lost() {
                return Err(failure);
            }
            let (mut result, warnings) = result(&call, answer)?;
            if !action {
                remove_restricted(&mut result);
            }
            warn(&call, &result, warnings)?;
            let mut outcome = outcome(&call, result)?;
            if !action {
                wanted.report(&call, &python, &mut outcome.result);
            } else if !host.has_run() {
                outcome.result.insert(NO_JOB.to_owned(), true.into());
            }
            Ok(outcome)
        })
    }
}

/// Returns the texts without templates that the operator wrote, each in its place, and null for all else. An action plugin may evaluate only these
/// as expressions.
fn literal_texts(node: &Node) -> Value {
    match &node.value {
        _ if node.tag.is_some() => Value::Null,
        NodeValue::String(text, _) if !is_template(text) => Value::from(text.as_str()),
        NodeValue::Sequence(items) => items.iter().map(literal_texts).collect(),
        NodeValue::Mapping(entries) => {
            entries.iter().map(|entry| (entry.key.clone(), literal_texts(&entry.value))).collect()
        }
        _ => Value::Null,
    }
}

/// The secrets in the arguments of a task that quorate knows.
#[derive(Default)]
struct KnownSecrets {
    are_there: bool,
    /// Those that are a whole text. Modules hide them in what they log.
    whole: Vec<String>,
}

impl KnownSecrets {
    fn look(&mut self, value: &Value, vault: &Vault) {
        match value {
            Value::Array(items) => items.iter().for_each(|item| self.look(item, vault)),
            Value::Object(fields) => fields.values().for_each(|field| self.look(field, vault)),
            Value::Null | Value::Bool(_) => {}
            Value::String(_) | Value::Number(_) => {
                let text = text(value.clone());
                let Some(masked) = vault.masked(&text) else { return };
                self.are_there = true;
                self.whole.extend(Some(text).filter(|text| masked == MASK && !is_short(text)));
            }
        }
    }
}

fn is_short(secret: &str) -> bool {
    secret.trim().chars().count() < ALWAYS_HIDDEN
}

/// Returns Ansible's result and its warnings. The secrets that it names are hidden in all output from now on.
fn result(call: &Call<'_>, answer: Result<Answer, Trouble>) -> Result<(Map<String, Value>, Vec<String>), Failure> {
    let failed = |text: String| Failure::on(Fault::Failed, call.host, text);
    let Answer { value, warnings, mut secrets } = match answer {
        Ok(answer) => answer,
        Err(Trouble::Unreachable(why)) => return Err(Failure::new(Fault::Unreachable, why)),
        // The plugin has raised an error in place of a result.
        Err(trouble) => {
            return Err(failed(trouble.to_string()).registered_as(format!("Task failed: {trouble}")).unjudged());
        }
    };
    secrets.iter().for_each(|secret| call.templates.vault().hide_text(secret));
    // Output would not recognize a long secret from which a short one has been removed.
    let short: Vec<String> = secrets.iter().filter(|secret| is_short(secret)).cloned().collect();
    secrets.retain(|secret| short.iter().any(|short| !short.is_empty() && secret.contains(short)));
    let Value::Object(mut result) = without(value, &secrets) else { return Err(failed("no result".to_owned())) };
    result.retain(|key, value| match key.as_str() {
        NO_LOG => !value.is_null() && *value != false,
        "warnings" | "deprecations" => value.as_array().is_some_and(|items| !items.is_empty()),
        key => !key.starts_with("_ansible_") && !OWN_KEYS.contains(&key),
    });
    Ok((result, warnings.into_iter().map(|text| masked(text, &secrets)).collect()))
}

/// Removes what a host must not say: which programs run modules, and whether its result is shown.
fn remove_restricted(result: &mut Map<String, Value>) {
    result.shift_remove(NO_LOG);
    if let Some(Value::Object(facts)) = result.get_mut("ansible_facts") {
        let is_discovered = |name: &str| name.trim_start_matches("ansible_").starts_with("discovered_interpreter_");
        facts.retain(|name, _| !interpreter::is_interpreter(name) && !is_discovered(name));
    }
}

/// Shows each warning of the result and of Ansible itself once.
fn warn(call: &Call<'_>, result: &Map<String, Value>, of_ansible: Vec<String>) -> Result<(), Failure> {
    let own = result.get("warnings").and_then(Value::as_array).into_iter().flatten().filter_map(said);
    let mut said: Vec<String> = Vec::new();
    for text in of_ansible.into_iter().chain(own) {
        if !said.contains(&text) {
            (call.say)(Kind::Warning { text: format!("{}: {text}", call.host) })?;
            said.push(text);
        }
    }
    Ok(())
}

/// Returns what Ansible's result means.
fn outcome(call: &Call<'_>, mut result: Map<String, Value>) -> Result<Outcome, Failure> {
    let diff = result.get("diff").map(diffs).unwrap_or_default();
    let flag = |result: &mut Map<String, Value>, key: &str| {
        result.shift_remove(key).as_ref().and_then(crate::contract::arguments::boolean).unwrap_or(false)
    };
    let failed = flag(&mut result, "failed");
    let skipped = flag(&mut result, "skipped");
    if failed {
        let msg = result.shift_remove("msg").map_or_else(|| "the module failed".to_owned(), text);
        return Err(Failure::new(Fault::Failed, msg).with(result));
    }
    let changed = flag(&mut result, "changed");
    let skipped = skipped.then(|| result.get("msg").cloned().map_or_else(|| "skipped".to_owned(), text));
    // Modules and action plugins skip themselves in a check run that they don't support, each with other words.
    let is_unsupported = |why: &&String| why.to_lowercase().replace('_', " ").contains("check mode");
    if let Some(why) = skipped.as_ref().filter(|_| call.change.is_none() && !changed).filter(is_unsupported) {
        return call.unforeseen(why, result);
    }
    Ok(Outcome { changed, skipped, result, diff })
}

fn text(value: Value) -> String {
    if let Value::String(text) = value { text } else { value.to_string() }
}

/// Returns the text of a warning, which newer releases put into an object.
fn said(warning: &Value) -> Option<String> {
    let inner = ["/event/msg", "/msg"].into_iter().find_map(|path| warning.pointer(path));
    warning.as_str().or(inner.and_then(Value::as_str)).map(ToOwned::to_owned)
}

/// Masks secrets in all texts of a value, and numbers that are secrets.
fn without(value: Value, secrets: &[String]) -> Value {
    match value {
        _ if secrets.is_empty() => value,
        Value::String(text) => Value::String(masked(text, secrets)),
        Value::Number(number) if secrets.contains(&number.to_string()) => masked(number.to_string(), secrets).into(),
        Value::Array(items) => items.into_iter().map(|item| without(item, secrets)).collect(),
        Value::Object(fields) => fields.into_iter().map(|(key, value)| (key, without(value, secrets))).collect(),
        other => other,
    }
}

/// Returns the differences that a module reports: one, or a list of them.
fn diffs(diff: &Value) -> Vec<Diff> {
    let all = diff.as_array().map_or_else(|| vec![diff], |all| all.iter().collect());
    let side = |diff: &Value, name: &str| match diff.get(name) {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) => text.clone(),
        Some(other) => serde_json::to_string_pretty(other).unwrap_or_default() + "\n",
    };
    let one = |diff: &Value| {
        let header = ["after_header", "before_header"].into_iter().find_map(|name| diff.get(name)?.as_str());
        let path = header.unwrap_or_default().to_owned();
        match diff.get("prepared").and_then(Value::as_str) {
            Some(prepared) => Diff { path, before: String::new(), after: prepared.to_owned() },
            None => Diff { path, before: side(diff, "before"), after: side(diff, "after") },
        }
    };
    all.into_iter().map(one).filter(|diff| diff.before != diff.after).collect()
}
