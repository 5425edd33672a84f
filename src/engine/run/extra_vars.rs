//! Reads the values of `-e`.

use std::path::Path;
use std::sync::Arc;

use crate::inventory::{
    Entry, Node, NodeValue, Place, Problem, Rules, ScalarStyle, Source, Vault, Warning, from_yaml, merge, read_text,
    unwrapped, written_path,
};
use crate::playbook;

/// Reads the values of `-e`: `key=value …`, a YAML or JSON mapping, or `@file` with one. Later values take precedence.
///
/// # Errors
/// All values that cannot be read, each with its place.
pub fn extra_vars(given: &[String]) -> Result<Vec<Entry>, Vec<Problem>> {
    extra_vars_with(given, &Vault::default())
}

/// Reads the values of `-e` like [`extra_vars`], and decrypts files that are encrypted as a whole.
///
/// # Errors
/// Those of [`extra_vars`], and a file that no password opens.
pub fn extra_vars_with(given: &[String], vault: &Vault) -> Result<Vec<Entry>, Vec<Problem>> {
    extra_vars_by(given, vault, &Rules::default(), &mut Vec::new())
}

/// Reads the values of `-e` like [`extra_vars_with`]. The rules say whether mappings are merged, and whether a word without a value is only a warning.
///
/// # Errors
/// Those of [`extra_vars_with`].
pub fn extra_vars_by(
    given: &[String],
    vault: &Vault,
    rules: &Rules,
    warnings: &mut Vec<Warning>,
) -> Result<Vec<Entry>, Vec<Problem>> {
    let mut entries: Vec<Entry> = Vec::new();
    let mut problems = Vec::new();
    for text in given {
        let mut doubts = Vec::new();
        match one(text, vault, &mut doubts) {
            Ok(more) => more.into_iter().for_each(|entry| set(&mut entries, entry, rules.merges_hashes)),
            Err(problem) => problems.push(problem),
        }
        if rules.is_lenient {
            warnings.extend(doubts.into_iter().map(Warning::from));
        } else {
            problems.append(&mut doubts);
        }
    }
    if problems.is_empty() { Ok(entries) } else { Err(problems) }
}

fn set(entries: &mut Vec<Entry>, mut entry: Entry, merges: bool) {
    let lower = entries.iter().position(|known| known.key == entry.key).map(|at| entries.remove(at));
    if let Some(mut lower) = lower.filter(|_| merges) {
        merge(&mut lower.value, entry.value);
        entry.value = lower.value;
    }
    entries.push(entry);
}

/// Reads one value. Words that Ansible passes over go into `doubts`.
fn one(text: &str, vault: &Vault, doubts: &mut Vec<Problem>) -> Result<Vec<Entry>, Problem> {
    let source = Source::new("<-e>", text);
    let place = Place::new(&source, 0, text.len());
    if let Some(path) = text.strip_prefix('@') {
        let read = read_text(&written_path(Path::new(""), path));
        let content = read.map_err(|error| Problem::new(&place, format!("can't read `{path}`: {error}")))?;
        let source = vault.source(Source::new(path, content))?;
        let entries = mapping(&source, &place)?;
        entries.iter().for_each(|entry| vault.hide(&entry.value));
        return Ok(entries);
    }
    if text.trim_start().starts_with(['{', '[']) {
        return mapping(&source, &place);
    }
    if text.starts_with(['/', '.']) {
        return Err(Problem::new(&place, "the name of a file needs `@` in front").help(format!("write -e @{text}")));
    }
    let words = playbook::key_values(text).map_err(|_| Problem::new(&place, "a quote or a template is not closed"));
    let (pairs, rest) = words?;
    if !rest.is_empty() {
        let help = "-e takes key=value, a YAML or JSON mapping, or @FILE; a value with spaces needs its own quotes";
        doubts.push(Problem::new(&place, format!("`{rest}` is not `key=value`")).help(help));
    }
    Ok(pairs.into_iter().map(|(key, value)| word(key, value, &place)).collect())
}

fn word(key: String, value: String, place: &Place) -> Entry {
    let value = Node::new(place, NodeValue::String(value, ScalarStyle::Quoted));
    Entry { key, key_place: place.clone(), value }
}

fn mapping(source: &Arc<Source>, place: &Place) -> Result<Vec<Entry>, Problem> {
    let node = unwrapped(&from_yaml(source)?);
    match node.value {
        NodeValue::Mapping(entries) => Ok(entries),
        NodeValue::Null => Ok(Vec::new()),
        _ => Err(Problem::new(&node.place, "must be a mapping of variables").related(place, "given here")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_of_words_are_text_and_of_mappings_what_they_are() {
        let given = ["x=5 y='a b'".to_owned(), r#"{"x": 5}"#.to_owned()];
        let entries = extra_vars(&given).unwrap();
        let json: Vec<_> = entries.iter().map(|e| (e.key.as_str(), e.value.to_json())).collect();
        assert_eq!(json, [("y", "a b".into()), ("x", 5.into())]);
    }

    #[test]
    fn a_word_without_a_value_is_refused() {
        assert!(extra_vars(&["x".to_owned()]).unwrap_err()[0].message.contains("key=value"));
    }
}
