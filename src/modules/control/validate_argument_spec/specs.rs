//! Compares values with the description of arguments. Playbooks compare the messages, so they are Ansible's.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use super::conversions::{converted, number, text, type_name};
use crate::contract::arguments::{boolean, is_template};

/// The descriptions of arguments or their values, by name.
type Named = Map<String, Value>;

/// What a comparison has found.
#[derive(Debug, Default)]
pub(super) struct Validation {
    pub(super) errors: Vec<String>,
    /// The values of arguments with `no_log`.
    pub(super) secrets: Vec<String>,
    /// The arguments around those that are being checked, outermost first.
    within: Vec<String>,
    /// The values that are not described, each with the arguments around it.
    unknown: BTreeSet<String>,
    /// The arguments that are described beside the last of these.
    supported: String,
}

impl Validation {
    pub(super) fn of(spec: &Named, values: Named) -> Self {
        let mut found = Self::default();
        found.check(spec, values, &Value::Null);
        if !found.unknown.is_empty() {
            let unknown = Vec::from_iter(std::mem::take(&mut found.unknown)).join(", ");
            found.errors.push(format!("{unknown}. Supported parameters include: {}.", found.supported));
        }
        found
    }

    /// Checks the values of one level. `outer` describes the argument that contains them.
    fn check(&mut self, spec: &Named, mut values: Named, outer: &Value) {
        self.note_unknown(spec, &values);
        for (name, about) in spec {
            let by_alias = words(&about["aliases"]).into_iter().rev().find_map(|alias| values.get(alias).cloned());
            values.extend(by_alias.map(|value| (name.clone(), value)));
            if is(about, "no_log") {
                add_secrets(values.get(name).unwrap_or(&Value::Null), &mut self.secrets);
            }
        }
        self.check_exclusive(&outer["mutually_exclusive"], &values);
        let mut missing = Vec::new();
        for (name, about) in spec {
            if values.contains_key(name) {
                continue;
            } else if is(about, "required") {
                missing.push(name.as_str());
            } else if !about["default"].is_null() && !is_template(&text(&about["default"])) {
                values.insert(name.clone(), about["default"].clone());
            }
        }
        if !missing.is_empty() {
            missing.sort_unstable();
            self.report(format!("missing required arguments: {}", missing.join(", ")));
        }
        values.iter_mut().for_each(|(name, value)| self.convert(name, spec.get(name), value));
        values.iter().for_each(|(name, value)| self.check_choices(name, spec.get(name), value));
        relations(outer, &values).into_iter().for_each(|error| self.report(error));
        for (name, about) in spec {
            self.check_inner(name, about, values.get(name).unwrap_or(&Value::Null));
        }
    }

    fn note_unknown(&mut self, spec: &Named, values: &Named) {
        let aliases: BTreeSet<&str> = spec.values().flat_map(|about| words(&about["aliases"])).collect();
        for name in values.keys().filter(|name| !spec.contains_key(*name) && !aliases.contains(name.as_str())) {
            self.unknown.insert(self.within.iter().chain([name]).cloned().collect::<Vec<_>>().join("."));
            self.supported = Vec::from_iter(spec.keys().cloned().collect::<BTreeSet<_>>()).join(", ");
            if !aliases.is_empty() {
                self.supported = format!("{} ({})", self.supported, Vec::from_iter(aliases.clone()).join(", "));
            }
        }
    }

    fn check_exclusive(&mut self, groups: &Value, values: &Named) {
        let clashing = lists(groups).filter(|group| count(group, values) > 1).map(|group| group.join("|"));
        let clashing: Vec<String> = clashing.collect();
        if !clashing.is_empty() {
            self.report(format!("parameters are mutually exclusive: {}", clashing.join(", ")));
        }
    }

    /// Gives a value its type, and its items theirs.
    fn convert(&mut self, name: &str, about: Option<&Value>, value: &mut Value) {
        let needs_value = |about: &&Value| !value.is_null() || is(about, "required") || !about["default"].is_null();
        let Some(about) = about.filter(needs_value) else { return };
        let path = self.within.join(" -> ");
        let found = if path.is_empty() { path } else { format!(" found in '{path}'") };
        let wanted = about["type"].as_str().unwrap_or("str");
        match converted(wanted, value) {
            Ok(typed) => *value = typed,
            Err(why) => {
                let (kind, stop) = (type_name(value), if found.is_empty() { "" } else { "." });
                self.errors.push(format!(
                    "argument '{name}' is of type {kind}{found}{stop} and we were unable to convert to {wanted}: {why}"
                ));
            }
        }
        let (Some(wanted), Value::Array(items)) = (about["elements"].as_str(), value) else { return };
        for item in std::mem::take(items) {
            match converted(wanted, &item) {
                Ok(typed) => items.push(typed),
                Err(why) => self.errors.push(format!(
                    "Elements value for option '{name}'{found} is of type {} and we were unable to convert to {wanted}: {why}",
                    type_name(&item)
                )),
            }
        }
    }

    fn check_choices(&mut self, name: &str, about: Option<&Value>, value: &Value) {
        let Some(choices) = about.and_then(|about| about["choices"].as_array()) else { return };
        let is_allowed = |value: &Value| choices.iter().any(|choice| is_same(value, choice));
        let allowed = joined(choices.iter());
        match value {
            Value::Array(items) if items.iter().all(is_allowed) => {}
            Value::Array(items) => {
                let wrong = joined(items.iter().filter(|item| !is_allowed(item)));
                self.report(format!("value of {name} must be one or more of: {allowed}. Got no match for: {wrong}"));
            }
            _ if is_allowed(value) || is_word_for(value, choices) => {}
            _ => self.report(format!("value of {name} must be one of: {allowed}, got: {}", text(value))),
        }
    }

    /// Checks the mappings in a value whose description has `options`.
    fn check_inner(&mut self, name: &str, about: &Value, value: &Value) {
        let has_mappings = about["type"] == "dict" || (about["type"] == "list" && about["elements"] == "dict");
        let Some(options) = about["options"].as_object().filter(|_| has_mappings) else { return };
        let items = match value {
            Value::Null if is(about, "apply_defaults") => vec![Value::Object(Map::new())],
            Value::Null => Vec::new(),
            Value::Array(items) => items.clone(),
            _ => vec![value.clone()],
        };
        self.within.push(name.to_owned());
        for item in items {
            match item {
                Value::Object(values) => self.check(options, values, about),
                _ => self.errors.push(format!("value of '{name}' must be of type dict or list of dicts")),
            }
        }
        self.within.pop();
    }

    fn report(&mut self, error: String) {
        let within = self.within.join(" -> ");
        self.errors.push(if within.is_empty() { error } else { format!("{error} found in {within}") });
    }
}

/// Returns the first violation of each rule that concerns several values. `outer` has the rules.
fn relations(outer: &Value, values: &Named) -> Vec<String> {
    let together = lists(&outer["required_together"]).find(|group| (1..group.len()).contains(&count(group, values)));
    let one_of = lists(&outer["required_one_of"]).find(|group| count(group, values) == 0);
    let errors = [
        together.map(|group| format!("parameters are required together: {}", group.join(", "))),
        one_of.map(|group| format!("one of the following is required: {}", group.join(", "))),
        outer["required_if"].as_array().into_iter().flatten().find_map(|rule| required_if(rule, values)),
        outer["required_by"]
            .as_object()
            .into_iter()
            .flatten()
            .find_map(|(name, needs)| required_by(name, needs, values)),
    ];
    errors.into_iter().flatten().collect()
}

/// Checks a rule of the form `[name, value, [needed, …], is one enough]`.
fn required_if(rule: &Value, values: &Named) -> Option<String> {
    let name = rule[0].as_str().filter(|name| values.get(*name).is_some_and(|value| is_same(value, &rule[1])))?;
    let needed = words(&rule[2]);
    let missing: Vec<&str> = needed.iter().copied().filter(|name| !values.contains_key(*name)).collect();
    let (least, which) = if rule[3] == true { (needed.len(), "any") } else { (1, "all") };
    (missing.len() >= least.max(1)).then(|| {
        format!("{name} is {} but {which} of the following are missing: {}", text(&rule[1]), missing.join(", "))
    })
}

fn required_by(name: &str, needs: &Value, values: &Named) -> Option<String> {
    let is_set = |name: &str| values.get(name).is_some_and(|value| !value.is_null());
    let missing: Vec<&str> = words(needs).into_iter().filter(|name| !is_set(name)).collect();
    (is_set(name) && !missing.is_empty())
        .then(|| format!("missing parameter(s) required by '{name}': {}", missing.join(", ")))
}

fn is(about: &Value, key: &str) -> bool {
    boolean(&about[key]).unwrap_or(false)
}

/// Whether two values are equal in Python, where `1`, `1.0` and `True` are.
fn is_same(a: &Value, b: &Value) -> bool {
    a == b || (!a.is_string() && !b.is_string() && number(a).is_some() && number(a) == number(b))
}

/// Whether a value is a `yes` or `no` that YAML has read as a bool, and exactly one choice means the same.
fn is_word_for(value: &Value, choices: &[Value]) -> bool {
    let meant = (value == "True" || value == "False").then(|| value == "True");
    meant.is_some() && choices.iter().filter(|choice| boolean(choice) == meant).count() == 1
}

/// Returns the texts of a list, or one text.
fn words(value: &Value) -> Vec<&str> {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice).iter().filter_map(Value::as_str).collect()
}

fn lists(value: &Value) -> impl Iterator<Item = Vec<&str>> {
    value.as_array().into_iter().flatten().map(words)
}

fn count(names: &[&str], values: &Named) -> usize {
    names.iter().filter(|name| values.contains_key(**name)).count()
}

fn joined<'v>(values: impl Iterator<Item = &'v Value>) -> String {
    values.map(text).collect::<Vec<_>>().join(", ")
}

fn add_secrets(value: &Value, secrets: &mut Vec<String>) {
    match value {
        Value::Null | Value::Bool(_) => {}
        Value::Number(_) | Value::String(_) => secrets.push(text(value)),
        Value::Array(items) => items.iter().for_each(|item| add_secrets(item, secrets)),
        Value::Object(entries) => entries.values().for_each(|item| add_secrets(item, secrets)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn validated(spec: &Value, values: &Value) -> Validation {
        Validation::of(spec.as_object().unwrap(), values.as_object().unwrap().clone())
    }

    #[test]
    fn values_are_converted_as_far_as_ansible_does() {
        let spec = json!({"port": {"type": "int", "required": true}, "on": {"type": "bool"}, "hosts": {"type": "list", "elements": "str"}});
        let errors = |values: Value| validated(&spec, &values).errors;
        assert_eq!(errors(json!({"port": "80", "on": "yes", "hosts": "a,b"})), Vec::<String>::new());
        assert_eq!(errors(json!({"on": "maybe"})).len(), 2);
        assert!(errors(json!({"port": "x"}))[0].contains("argument 'port' is of type str"));
    }

    #[test]
    fn choices_and_nested_options_are_checked() {
        let spec = json!({
            "state": {"choices": ["on", "off"]},
            "disks": {"type": "list", "elements": "dict", "options": {"name": {"required": true}, "size": {"type": "int"}}},
        });
        let errors = |values: Value| validated(&spec, &values).errors;
        assert_eq!(errors(json!({"state": true, "disks": [{"name": "a", "size": "1"}]})), Vec::<String>::new());
        let found = errors(json!({"state": "up", "disks": [{"size": 1, "kind": "x"}]}));
        assert_eq!(found.len(), 3, "{found:?}");
        assert!(found[0].contains("must be one of: on, off, got: up"));
    }

    #[test]
    fn values_with_no_log_are_secrets_at_any_level() {
        let spec = json!({"a": {"no_log": true}, "b": {"type": "dict", "options": {"c": {"no_log": true}, "d": {}}}});
        assert_eq!(validated(&spec, &json!({"a": "one", "b": {"c": 1234, "d": "open"}})).secrets, ["one", "1234"]);
    }
}
