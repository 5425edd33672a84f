//! Checks a module's arguments against its table row: statically before the run, and in full once they are rendered.

use std::borrow::Cow;

use serde_json::{Map, Value};

use crate::events::Fault;
use crate::inventory::{Entry, Node, NodeValue, Problem, ScalarStyle, nearest, truth};
use crate::playbook::template::text_of;
use crate::playbook::{Task, is_all_template};

use crate::Failure;
use crate::contract::row::{Argument, Row, RunsOn, Shape};

/// The key under which free-form text is stored.
pub const FREE_FORM: &str = "_raw_params";
/// The modules that ignore arguments they do not know, as in Ansible.
const LENIENT: [&str; 2] = ["fetch", "raw"];

/// Returns the arguments as written, with the `key=value` words (`creates=/x`) of free-form text as arguments of their
/// own.
///
/// This happens before anything is rendered, so the text of a variable can't add arguments.
#[must_use]
pub fn written(task: &Task, row: &Row) -> Node {
    as_written(task, row).into_owned()
}

/// Returns the arguments like [`written`], and only copies them if there are such words.
#[doc(hidden)]
pub fn as_written<'t>(task: &'t Task, row: &Row) -> Cow<'t, Node> {
    let (Some(keys), NodeValue::Mapping(entries)) = (row.free_form, &task.args.value) else {
        return Cow::Borrowed(&task.args);
    };
    let is_plain = |text: &str| !text.contains('=') && text.contains(|c| c != ' ');
    if entries.iter().all(|entry| entry.key != FREE_FORM || entry.value.as_str().is_none_or(is_plain)) {
        return Cow::Borrowed(&task.args);
    }
    let mut found = Vec::new();
    let mut kept: Vec<Entry> = Vec::new();
    for entry in entries {
        let Some(text) = entry.value.as_str().filter(|_| entry.key == FREE_FORM && entry.value.tag.is_none()) else {
            kept.push(entry.clone());
            continue;
        };
        let mut words = Vec::new();
        for word in words_with_templates_whole(text) {
            match word.split_once('=').filter(|(key, _)| keys.contains(key)) {
                Some((key, value)) => found.push(Entry {
                    key: key.to_owned(),
                    key_place: entry.key_place.clone(),
                    value: Node::new(&entry.value.place, text_value(unquoted(value))),
                }),
                None => words.push(word),
            }
        }
        let mut entry = entry.clone();
        if !found.is_empty() {
            entry.value.value = text_value(&words.join(" "));
        }
        if !words.is_empty() {
            kept.push(entry);
        }
    }
    kept.extend(found);
    Cow::Owned(Node { place: task.args.place.clone(), tag: task.args.tag.clone(), value: NodeValue::Mapping(kept) })
}

fn text_value(text: &str) -> NodeValue {
    NodeValue::String(text.to_owned(), ScalarStyle::Quoted)
}

fn unquoted(value: &str) -> &str {
    ['"', '\'']
        .iter()
        .find_map(|quote| value.strip_prefix(*quote).and_then(|rest| rest.strip_suffix(*quote)))
        .unwrap_or(value)
}

/// Splits at spaces outside quotes and outside `{{ }}`; quotes are kept as written.
fn words_with_templates_whole(text: &str) -> Vec<&str> {
    let (mut words, mut start, mut quote, mut depth, mut last) = (Vec::new(), 0, None, 0_usize, '\0');
    for (at, c) in text.char_indices() {
        match (quote, c) {
            (Some(open), _) if open == c && last != '\\' => quote = None,
            (None, '"' | '\'') if last != '\\' => quote = Some(c),
            (_, '{') if last == '{' => depth += 1,
            (_, '}') if last == '}' => depth = depth.saturating_sub(1),
            (None, ' ') if depth == 0 => {
                words.push(text.get(start..at).unwrap_or_default());
                start = at + 1;
            }
            _ => {}
        }
        last = c;
    }
    words.push(text.get(start..).unwrap_or_default());
    words.retain(|word| !word.is_empty());
    words
}

/// Whether a text contains a template, so that its value is not known before the run.
#[must_use]
pub fn is_template(text: &str) -> bool {
    crate::playbook::template::is_template(text)
}

/// Checks a task's arguments before the run, and returns what the module fails for.
#[must_use]
pub fn check_args(task: &Task, row: &Row) -> Vec<Problem> {
    let args = as_written(task, row);
    let entries = args.as_mapping().unwrap_or_default();
    let mut problems = Vec::new();
    for entry in entries.iter().filter(|entry| entry.key != FREE_FORM || row.free_form.is_none()) {
        match row.argument(&entry.key) {
            Some(argument) if !is_collection_for_text(argument, &entry.value) => {
                problems.extend(wrong_shape(row, argument, &entry.value));
            }
            // An argument that only other releases of Ansible have may be omitted here.
            None if !accepts_any(row) && !may_be_omitted(&entry.value) => problems.push(unknown(row, entry)),
            _ => {}
        }
    }
    // A template may give all that is missing.
    let is_whole = task.computed.arguments.is_empty();
    let find = |name: &str| entries.iter().find(|entry| primary(row, &entry.key) == name).map(|entry| &entry.value);
    for argument in row.arguments.iter().filter(|argument| argument.required && is_whole) {
        if find(argument.name).is_none() {
            let missing = format!("{} needs `{}`", row.name, argument.name);
            problems.push(Problem::new(&task.module_place, missing).help(argument.doc));
        }
    }
    for (names, needed) in row.one_of {
        let given: Vec<&Node> = names.iter().filter_map(|name| find(name)).collect();
        if given.iter().filter(|value| is_surely_set(value)).count() > 1 {
            problems.push(Problem::new(&task.module_place, only_one_of(row, names)));
        } else if given.is_empty() && *needed && is_whole {
            problems.push(Problem::new(&task.module_place, one_of(row, names)));
        }
    }
    problems
}

/// Returns what is probably a mistake in a task's arguments, although the module accepts it.
#[must_use]
pub fn odd_args(task: &Task, row: &Row) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut seen: Vec<(&str, &Entry)> = Vec::new();
    for entry in task.args.as_mapping().unwrap_or_default() {
        let Some(argument) = row.argument(&entry.key) else {
            let is_ignored = LENIENT.contains(&row.name) && entry.key != FREE_FORM;
            problems.extend(is_ignored.then(|| unknown(row, entry)));
            continue;
        };
        if let Some((_, first)) = seen.iter().find(|(name, _)| *name == argument.name && !row.open) {
            let twice = format!("`{}` and `{}` are the same argument", first.key, entry.key);
            problems.push(Problem::new(&entry.key_place, twice).related(&first.key_place, "first given here"));
        }
        seen.push((argument.name, entry));
        if is_collection_for_text(argument, &entry.value) {
            problems.extend(wrong_shape(row, argument, &entry.value));
        }
    }
    problems
}

/// Whether a module accepts arguments that its row does not list.
fn accepts_any(row: &Row) -> bool {
    row.open || LENIENT.contains(&row.name)
}

/// Returns the name under which a module gets an argument.
fn primary<'k>(row: &Row, key: &'k str) -> &'k str {
    row.argument(key).map_or(key, |argument| argument.name)
}

/// Whether a value is a list or a mapping, which becomes the text that Python prints, as in Ansible.
fn is_collection_for_text(argument: &Argument, value: &Node) -> bool {
    takes_any_text(argument) && matches!(value.value, NodeValue::Sequence(_) | NodeValue::Mapping(_))
}

fn takes_any_text(argument: &Argument) -> bool {
    argument.shape == Shape::Text && argument.choices.is_empty() && argument.refused.is_none()
}

/// Whether an argument has a value, whatever the variables are. A template may give null, an empty text or `omit`.
fn is_surely_set(value: &Node) -> bool {
    !matches!(value.value, NodeValue::Null)
        && value.as_str().is_none_or(|text| !text.is_empty() && !is_all_template(text))
}

fn only_one_of(row: &Row, names: &[&str]) -> String {
    format!("{} takes only one of `{}`", row.name, names.join("`, `").replace(FREE_FORM, "free form text"))
}

fn one_of(row: &Row, names: &[&str]) -> String {
    format!("{} needs one of `{}`", row.name, names.join("`, `").replace(FREE_FORM, "free form text"))
}

/// Whether a template in the value may omit the argument.
fn may_be_omitted(value: &Node) -> bool {
    value.as_str().is_some_and(|text| text.contains("{{") && text.contains("omit"))
}

fn unknown(row: &Row, entry: &Entry) -> Problem {
    let problem = Problem::new(&entry.key_place, format!("{} has no argument `{}`", row.name, entry.key));
    let known = || row.arguments.iter().flat_map(|a| std::iter::once(a.name).chain(a.aliases.iter().copied()));
    match nearest(&entry.key, known()) {
        Some(name) => problem.help(format!("did you mean `{name}`?")),
        None => {
            problem.help(format!("it has: {}", row.arguments.iter().map(|a| a.name).collect::<Vec<_>>().join(", ")))
        }
    }
}

fn wrong_shape(row: &Row, argument: &Argument, node: &Node) -> Option<Problem> {
    if node.tag.is_some() || matches!(node.value, NodeValue::Null) || holds_template(node) {
        return None;
    }
    let why = coerce(argument, node.to_json()).err()?;
    Some(Problem::new(&node.place, format!("{}: `{}` {why}", row.name, argument.name)).help(argument.doc))
}

fn holds_template(node: &Node) -> bool {
    match &node.value {
        NodeValue::String(text, _) => is_template(text),
        NodeValue::Sequence(items) => items.iter().any(holds_template),
        NodeValue::Mapping(entries) => entries.iter().any(|entry| holds_template(&entry.value)),
        _ => false,
    }
}

/// Returns the rendered arguments under their primary names, converted to their shapes, with defaults filled in.
///
/// # Errors
/// If an argument is invalid, missing or unknown.
pub fn complete(row: &Row, rendered: Map<String, Value>) -> Result<Map<String, Value>, Failure> {
    check_names(row, &rendered)?;
    let given: Vec<String> = rendered.keys().cloned().collect();
    let mut args = Map::new();
    for (key, value) in rendered {
        let is_beside = |name: &str| key != name && given.iter().any(|other| other == name);
        match row.argument(&key) {
            // Where any name is an argument, an alias is one of its own beside the primary name.
            Some(argument) if !(row.open && is_beside(argument.name)) => {
                let keeps_null = argument.shape == Shape::Any && row.place == RunsOn::Control;
                // As in Ansible, an alias takes precedence.
                let is_overridden = key == argument.name && !row.open && args.contains_key(argument.name);
                if (keeps_null || !value.is_null()) && !is_overridden {
                    args.insert(argument.name.to_owned(), converted(row, argument, &key, value)?);
                }
            }
            _ => drop(args.insert(key, value)),
        }
    }
    check_sets(row, &given, &args).map_err(|failure| {
        match row.module.and_then(|module| module.own_words(&failure.msg)) {
            Some(words) => failure.registered_as(words),
            None => failure,
        }
    })?;
    for argument in row.arguments {
        if let Some(default) = argument.default.filter(|_| !args.contains_key(argument.name)) {
            args.insert(argument.name.to_owned(), converted(row, argument, argument.name, Value::from(default))?);
        }
    }
    Ok(args)
}

/// Fails if the module does not have one of the arguments.
fn check_names(row: &Row, rendered: &Map<String, Value>) -> Result<(), Failure> {
    let is_known =
        |key: &str| accepts_any(row) || row.argument(key).is_some() || (key == FREE_FORM && row.free_form.is_some());
    let mut unknown: Vec<&str> = rendered.keys().map(String::as_str).filter(|key| !is_known(key)).collect();
    let Some(first) = unknown.first() else { return Ok(()) };
    let failure = Failure::new(Fault::Failed, format!("{}: no argument `{first}`", row.name));
    unknown.sort_unstable();
    Err(failure.registered_as(format!("Unsupported parameters for ({}) module: {}", row.name, unknown.join(", "))))
}

/// Fails if an argument is missing, or excludes another one. `given` has the keys of the task, also those without a value.
fn check_sets(row: &Row, given: &[String], args: &Map<String, Value>) -> Result<(), Failure> {
    let is_set = |name: &str| args.get(name).is_some_and(|value| !value.is_null() && value != "");
    if let Some((names, _)) = row.one_of.iter().find(|(names, _)| names.iter().filter(|name| is_set(name)).count() > 1)
    {
        let failure = Failure::new(Fault::Failed, only_one_of(row, names));
        return Err(failure.registered_as(format!("parameters are mutually exclusive: {}", names.join("|"))));
    }
    let required = row.arguments.iter().filter(|argument| argument.required && argument.default.is_none());
    let mut missing: Vec<&str> =
        required.map(|argument| argument.name).filter(|name| !args.contains_key(*name)).collect();
    if let Some(first) = missing.first() {
        let failure = Failure::new(Fault::Failed, format!("{}: `{first}` is missing", row.name));
        missing.sort_unstable();
        return Err(failure.registered_as(format!("missing required arguments: {}", missing.join(", "))));
    }
    let is_given = |names: &[&str]| given.iter().any(|key| names.contains(&primary(row, key)));
    let Some((names, _)) = row.one_of.iter().find(|(names, needed)| *needed && !is_given(names)) else { return Ok(()) };
    let failure = Failure::new(Fault::Failed, one_of(row, names));
    Err(failure.registered_as(format!("one of the following is required: {}", names.join(", "))))
}

/// Converts a rendered value, which the task has given as `key`, to the argument's shape.
fn converted(row: &Row, argument: &Argument, key: &str, value: Value) -> Result<Value, Failure> {
    let is_collection = argument.shape == Shape::Text && (value.is_array() || value.is_object());
    let value = if is_collection { text_of(&value).into() } else { value };
    let choice = (!argument.choices.is_empty() && argument.refused.is_none()).then(|| text_of(&value));
    coerce(argument, value).map_err(|why| {
        let failure = Failure::new(Fault::Failed, format!("{}: `{key}` {why}", row.name));
        let Some(choice) = choice else { return failure };
        let choices = argument.choices.join(", ");
        failure.registered_as(format!("value of {} must be one of: {choices}, got: {choice}", argument.name))
    })
}

/// Converts the value to the argument's shape, or says what is wrong with it.
fn coerce(argument: &Argument, value: Value) -> Result<Value, String> {
    let value = shaped(argument, value)?;
    if let Some(why) = argument.refused
        && argument.default.and_then(|text| shaped(argument, Value::from(text)).ok()).as_ref() != Some(&value)
    {
        return Err(format!("is not supported: {why}"));
    }
    Ok(value)
}

fn shaped(argument: &Argument, value: Value) -> Result<Value, String> {
    let value = match argument.shape {
        Shape::Any => value,
        Shape::Text | Shape::Path => match (&value, word_for(argument, &value)) {
            (Value::Bool(_), Some(word)) => Value::from(word),
            _ => Value::from(text(&value)?),
        },
        Shape::Bool => Value::from(boolean(&value).ok_or_else(|| format!("must be yes or no, not {value}"))?),
        Shape::Int => Value::from(int(&value).ok_or_else(|| format!("must be a whole number, not {value}"))?),
        Shape::List => match value {
            Value::Array(_) => value,
            Value::String(text) => text.split(',').map(|part| Value::from(part.trim())).collect(),
            Value::Object(_) => return Err("must be a list, not a mapping".to_owned()),
            other => Value::Array(vec![other]),
        },
        Shape::Mapping => match value {
            Value::Object(_) => value,
            Value::String(text) => match serde_json::from_str(&text) {
                Ok(Value::Object(map)) => Value::Object(map),
                _ => Value::Object(pairs(&text).ok_or("must be a mapping, not text")?),
            },
            other => return Err(format!("must be a mapping, not {other}")),
        },
    };
    if argument.choices.is_empty() {
        return Ok(value);
    }
    let chosen = value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
    if argument.choices.contains(&chosen.as_str()) {
        return Ok(value);
    }
    let near = nearest(&chosen, argument.choices.iter().copied());
    let near = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
    Err(format!("must be one of {}, not `{chosen}`{near}", argument.choices.join(", ")))
}

/// Reads a mapping that is written as `key=value` words, with blanks or commas between them.
fn pairs(text: &str) -> Option<Map<String, Value>> {
    let mut quote = None;
    let is_between = |c: char| {
        if matches!(c, '"' | '\'') && quote.is_none_or(|open| open == c) {
            quote = quote.xor(Some(c));
        }
        quote.is_none() && matches!(c, ' ' | ',')
    };
    let words = text.split(is_between).filter(|word| !word.is_empty());
    let pairs = words.map(|word| word.split_once('=').map(|(key, value)| (key.to_owned(), unquoted(value).into())));
    pairs.collect::<Option<Map<String, Value>>>().filter(|pairs| !pairs.is_empty())
}

/// Returns the only choice that means the same as a bool: YAML reads `upgrade: yes` as one.
fn word_for(argument: &Argument, value: &Value) -> Option<&'static str> {
    let wanted = value.as_bool()?;
    let mut words = argument.choices.iter().filter(|choice| truth(choice) == Some(wanted));
    words.next().copied().filter(|_| words.next().is_none())
}

fn text(value: &Value) -> Result<String, String> {
    match value {
        Value::String(text) => Ok(text.clone()),
        Value::Bool(true) => Ok("True".to_owned()),
        Value::Bool(false) => Ok("False".to_owned()),
        Value::Number(number) => Ok(number.to_string()),
        Value::Null => Ok(String::new()),
        Value::Array(_) => Err("must be text, not a list".to_owned()),
        Value::Object(_) => Err("must be text, not a mapping".to_owned()),
    }
}

/// The bool that Ansible reads the value as, if it is one of Ansible's words for a bool
/// (`ansible.module_utils.parsing.convert_bool`, read 2026-11-24).
#[must_use]
pub fn boolean(value: &Value) -> Option<bool> {
    let word = match value {
        Value::Bool(b) => return Some(*b),
        Value::String(text) => text.clone(),
        Value::Number(number) => number.to_string(),
        _ => return None,
    };
    truth(&word)
}

/// The value as a whole number, if it is one or a text with one.
#[must_use]
pub fn int(value: &Value) -> Option<i64> {
    match value {
        Value::Number(number) => number.as_i64().or_else(|| whole(number.as_f64()?)),
        Value::String(text) => text.trim().parse().ok(),
        _ => None,
    }
}

/// The float as a whole number, if it is whole and fits into an `i64`.
fn whole(float: f64) -> Option<i64> {
    (float.fract() == 0.0).then(|| format!("{float:.0}").parse().ok()).flatten()
}

#[cfg(test)]
mod tests;
