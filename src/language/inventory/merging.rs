//! Sets variables over those of lower precedence, by replacing or by merging mappings (`hash_behaviour`).

use indexmap::IndexMap;

use super::{Entry, Node, NodeValue};

/// Sets a variable. With `merges`, a mapping is merged into the mapping that the variable has.
pub(super) fn set(vars: &mut IndexMap<String, Node>, key: &str, value: Node, merges: bool) {
    match vars.get_mut(key) {
        Some(lower) if merges => merge(lower, value),
        Some(lower) => *lower = value,
        None => drop(vars.insert(key.to_owned(), value)),
    }
}

/// Merges two mappings, at every depth. Any other value replaces the lower one.
#[doc(hidden)]
pub fn merge(lower: &mut Node, higher: Node) {
    match (&mut lower.value, higher.value) {
        (NodeValue::Mapping(known), NodeValue::Mapping(mut entries)) => {
            // `!unsafe` on a mapping counts for its own values, and not for those of the other one.
            pass_on(lower.tag.take(), known);
            pass_on(higher.tag, &mut entries);
            for entry in entries {
                match known.iter_mut().find(|known| known.key == entry.key) {
                    Some(known) => merge(&mut known.value, entry.value),
                    None => known.push(entry),
                }
            }
        }
        (_, value) => *lower = Node { value, ..higher },
    }
}

/// Gives the tag of a mapping to its values.
fn pass_on(tag: Option<String>, entries: &mut [Entry]) {
    entries.iter_mut().filter(|entry| entry.value.tag.is_none()).for_each(|entry| entry.value.tag.clone_from(&tag));
}
