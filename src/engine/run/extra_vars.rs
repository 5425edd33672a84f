//! Reads the values of `-e`.

use std::path::Path;
use std::sync::Arc;

use crate::inventory::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, Source, Vault, from_yaml, read_text};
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
    let mut entries: Vec<Entry> = Vec::new();
    let mut problems = Vec::new();
    for text in given {
        match one(text, vault) {
            Ok(more) => {
                for entry in more {
                    entries.retain(|known| known.key != entry.key);
                    entries.push(entry);
                }
            }
            Err(problem) => problems.push(problem),
        }
    }
    if problems.is_empty() { Ok(entries) } else { Err(problems) }
}

fn one(text: &str, vault: &Vault) -> Result<Vec<Entry>, Problem> {
    let source = Source::new("<-e>", text);
    let place = Place::new(&source, 0, text.len());
    if let Some(path) = text.strip_prefix('@') {
        let read = read_text(Path::new(path));
        let content = read.map_err(|error| Problem::new(&place, format!("can't read `{path}`: {error}")))?;
        let source = vault.source(Source::new(path, content))?;
        let entries = mapping(&source, &place)?;
        entries.iter().for_each(|entry| vault.hide(&entry.value));
        return Ok(entries);
    }
    if text.trim_start().starts_with(['{', '[']) {
        return mapping(&source, &place);
    }
    let words = playbook::key_values(text).map_err(|_| Problem::new(&place, "a quote or a template is not closed"))?;
    match words {
        (pairs, rest) if rest.is_empty() => {
            Ok(pairs.into_iter().map(|(key, value)| word(key, value, &place)).collect())
        }
        (_, rest) => Err(Problem::new(&place, format!("`{rest}` is not `key=value`"))
            .help("-e takes key=value, a YAML or JSON mapping, or @FILE")),
    }
}

fn word(key: String, value: String, place: &Place) -> Entry {
    let value = Node::new(place, NodeValue::String(value, ScalarStyle::Quoted));
    Entry { key, key_place: place.clone(), value }
}

fn mapping(source: &Arc<Source>, place: &Place) -> Result<Vec<Entry>, Problem> {
    let node = from_yaml(source)?;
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
