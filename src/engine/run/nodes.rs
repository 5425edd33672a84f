//! Values as the operator wrote them: keywords among directives, templates in a value, and nodes for computed values.

use serde_json::Value;

use crate::inventory::{Entry, Node, NodeValue, Place, ScalarStyle};
use crate::modules::arguments::is_template;
use crate::playbook::Directives;

/// Chooses a keyword.
pub(crate) type Pick = fn(&Directives) -> Option<&Node>;

/// Returns a keyword from the innermost of play, blocks and task that sets it.
pub(crate) fn innermost<'p>(chain: &[&'p Directives], pick: Pick) -> Option<&'p Node> {
    chain.iter().rev().find_map(|directives| pick(directives))
}

/// Returns a rendered value as text, without quotes around a string.
pub(crate) fn as_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned)
}

/// Collects the texts with templates in a value, each with its place.
pub(crate) fn texts_of(node: &Node, found: &mut Vec<(String, Place)>) {
    if node.tag.is_some() {
        return;
    }
    match &node.value {
        NodeValue::String(text, _) if is_template(text) => found.push((text.clone(), node.place.clone())),
        NodeValue::Sequence(items) => items.iter().for_each(|item| texts_of(item, found)),
        NodeValue::Mapping(entries) => {
            for entry in entries {
                if is_template(&entry.key) {
                    found.push((entry.key.clone(), entry.key_place.clone()));
                }
                texts_of(&entry.value, found);
            }
        }
        _ => {}
    }
}

/// Returns a variable whose value is data, whatever it looks like.
pub(crate) fn data(name: &str, value: &Value, place: &Place) -> Entry {
    let node = placed(place, value.clone());
    Entry { key: name.to_owned(), key_place: place.clone(), value: Node { tag: Some("!unsafe".to_owned()), ..node } }
}

/// Creates a node from a template's value, at the place of the template.
pub(crate) fn placed(place: &Place, value: Value) -> Node {
    let value = match value {
        Value::Null => NodeValue::Null,
        Value::Bool(bool) => NodeValue::Bool(bool),
        Value::Number(number) => match number.as_i64() {
            Some(whole) => NodeValue::Int(whole, number.to_string()),
            None => NodeValue::Float(number.as_f64().unwrap_or(f64::NAN), number.to_string()),
        },
        Value::String(text) => NodeValue::String(text, ScalarStyle::Quoted),
        Value::Array(items) => NodeValue::Sequence(items.into_iter().map(|item| placed(place, item)).collect()),
        Value::Object(entries) => NodeValue::Mapping(
            entries
                .into_iter()
                .map(|(key, value)| Entry { key, key_place: place.clone(), value: placed(place, value) })
                .collect(),
        ),
    };
    Node::new(place, value)
}

/// Merges a mapping into an earlier one, at all levels. Any other value replaces the earlier one.
pub(crate) fn merge(earlier: &mut Node, later: Node) {
    match (&mut earlier.value, later.value) {
        (NodeValue::Mapping(known), NodeValue::Mapping(entries)) => {
            for entry in entries {
                match known.iter_mut().find(|known| known.key == entry.key) {
                    Some(known) => merge(&mut known.value, entry.value),
                    None => known.push(entry),
                }
            }
        }
        (_, value) => *earlier = Node { value, ..later },
    }
}
