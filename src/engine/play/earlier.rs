//! The variables that a handler sees if an earlier run has notified it. Its conditions may ask what changed in that run, and a repeated task reports no
//! change. The journal masks secrets, and a masked value is never used.

use serde_json::{Map, Value};

use crate::events::{Restart, Variables};
use crate::inventory::MASK;

/// What a handler gets from the earlier runs that notified it on a host.
#[derive(Clone, Debug, Default)]
pub(crate) struct Inheritance {
    /// The run that notified it.
    pub(crate) run: String,
    /// Variables to lay over those of this run. The handler runs with the first set that lets its conditions hold.
    pub(crate) views: Vec<Map<String, Value>>,
    /// Whether the journal hides some of the variables.
    pub(crate) is_partial: bool,
    /// The restarts that it was about to make, unless the host was changed again since.
    pub(crate) restarts: Vec<Restart>,
}

/// Returns the views of a handler. The first has the values of this run, since the operator may have corrected them, with the changes of the earlier runs
/// and what only those have set. The others have the values of each earlier run, the newest first.
pub(super) fn views(earlier: &[Variables], now: impl Fn(&str) -> Option<Value>) -> Vec<Map<String, Value>> {
    let mut merged = Map::new();
    let mut views = Vec::new();
    for variables in earlier.iter().rev() {
        let mut view = Map::new();
        for (name, before) in &variables.values {
            let value = match merged.get(name).cloned().or_else(|| now(name)) {
                Some(value) => Some(with_earlier_changes(value, before)),
                None => unmasked(before, None),
            };
            merged.extend(value.map(|value| (name.clone(), value)));
            view.extend(unmasked(before, now(name).as_ref()).map(|value| (name.clone(), value)));
        }
        views.push(view);
    }
    views.insert(0, merged);
    views.dedup();
    views
}

/// Whether the journal hides any of these variables, or parts of them.
pub(super) fn is_partial(variables: &Variables) -> bool {
    variables.is_partial || variables.values.values().any(has_secret)
}

/// Returns a registered result with the changes that its task has made in an earlier run. Any other value stays as it is.
fn with_earlier_changes(mut now: Value, before: &Value) -> Value {
    if !is_result(&now) || !is_result(before) {
        return now;
    }
    let ran_only_before = is_set(&now, "skipped") && !is_set(before, "skipped");
    let has_changed = is_set(before, "changed");
    if ran_only_before || (has_changed && (!is_set(&now, "changed") || is_censored(before))) {
        return unmasked(before, Some(&now)).unwrap_or(now);
    }
    let earlier = before.get("results").and_then(Value::as_array).into_iter().flatten();
    for (item, before) in now.get_mut("results").and_then(Value::as_array_mut).into_iter().flatten().zip(earlier) {
        *item = with_earlier_changes(item.take(), before);
    }
    now
}

/// Returns a value of the journal in which each hidden part is replaced by that of `now`. A part that `now` lacks is left out.
pub(super) fn unmasked(before: &Value, now: Option<&Value>) -> Option<Value> {
    match before {
        _ if !has_secret(before) => Some(before.clone()),
        _ if is_censored(before) => Some(with_flags_of(before, now)),
        Value::Object(map) if !map.keys().any(|key| key.contains(MASK)) => {
            let parts = map
                .iter()
                .filter_map(|(key, value)| Some((key.clone(), unmasked(value, now.and_then(|now| now.get(key)))?)));
            Some(Value::Object(parts.collect()))
        }
        Value::Array(items) => {
            let items = items.iter().enumerate().map(|(at, item)| unmasked(item, now.and_then(|now| now.get(at))));
            items.collect::<Option<_>>().map(Value::Array).or_else(|| now.cloned())
        }
        _ => now.cloned(),
    }
}

/// Returns the result `now` with the flags of a result with `no_log`, which are all that the journal has. Any item of a loop may have changed.
fn with_flags_of(before: &Value, now: Option<&Value>) -> Value {
    let mut result = now.and_then(Value::as_object).cloned().unwrap_or_default();
    result.shift_remove("skipped");
    let flags = before.as_object().into_iter().flatten().filter(|(key, flag)| flag.is_boolean() && *key != "censored");
    result.extend(flags.map(|(key, flag)| (key.clone(), flag.clone())));
    let items = result.get_mut("results").and_then(Value::as_array_mut).into_iter().flatten();
    for item in
        items.filter(|item| is_set(before, "changed") && !is_set(item, "skipped")).filter_map(Value::as_object_mut)
    {
        item.insert("changed".to_owned(), true.into());
    }
    Value::Object(result)
}

fn has_secret(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains(MASK),
        Value::Array(items) => items.iter().any(has_secret),
        Value::Object(map) => {
            is_censored(value) || map.iter().any(|(key, value)| key.contains(MASK) || has_secret(value))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}

fn is_result(value: &Value) -> bool {
    value.get("changed").is_some_and(Value::is_boolean)
}

fn is_censored(value: &Value) -> bool {
    is_result(value) && value.get("censored").is_some()
}

fn is_set(result: &Value, flag: &str) -> bool {
    result.get(flag).and_then(Value::as_bool).unwrap_or(false)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn views_of(before: &Value, now: &Value) -> Value {
        let earlier = Variables { values: before.as_object().unwrap().clone(), is_partial: false };
        views(&[earlier], |name| now.get(name).cloned()).into_iter().map(Value::Object).collect()
    }

    #[test]
    fn corrected_values_come_first_and_changes_are_kept() {
        let before = json!({"port": 1, "only": 2, "conf": {"changed": true, "backup_file": "b"}});
        let now = json!({"port": 3, "conf": {"changed": false}});
        let merged = json!({"port": 3, "only": 2, "conf": {"changed": true, "backup_file": "b"}});
        assert_eq!(views_of(&before, &now), json!([merged, before]));
    }

    #[test]
    fn the_changed_items_of_both_runs_count() {
        let of =
            |items: [bool; 3]| json!({"r": {"changed": true, "results": items.map(|one| json!({"changed": one}))}});
        assert_eq!(views_of(&of([true, false, false]), &of([false, true, false]))[0], of([true, true, false]));
    }

    #[test]
    fn a_masked_part_is_taken_from_this_run_or_left_out() {
        let before = json!({
            "key": "a $REDACTED$",
            "gone": ["$REDACTED$"],
            "r": {"changed": true, "stdout": "$REDACTED$", "cmd": ["x", "$REDACTED$"], "msg": "$REDACTED$"},
        });
        let now = json!({"key": "a secret", "r": {"changed": false, "stdout": "secret", "cmd": ["y", "secret"]}});
        let view = json!({"key": "a secret", "r": {"changed": true, "stdout": "secret", "cmd": ["x", "secret"]}});
        assert_eq!(views_of(&before, &now), json!([view]));
    }

    #[test]
    fn of_a_result_with_no_log_only_the_flags_are_used() {
        let before = json!({"r": {"censored": "hidden because of no_log", "changed": true}});
        let now = json!({"r": {"changed": false, "results": [{"changed": false, "item": "s"}]}});
        let view = json!({"r": {"changed": true, "results": [{"changed": true, "item": "s"}]}});
        assert_eq!(views_of(&before, &now), json!([view]));
        assert_eq!(views_of(&before, &json!({})), json!([{"r": {"changed": true}}]));
    }
}
