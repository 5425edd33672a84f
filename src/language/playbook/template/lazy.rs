//! Lists and mappings of variables, whose templates are rendered when they are used.
//!
//! As in Ansible, a part that no template uses runs no lookup and may be undefined, and one part may use another.
//! Lists and mappings with markers are of the same kinds, since these note each marker that they hand out.

use std::fmt;
use std::sync::{Arc, OnceLock};

use indexmap::IndexMap;
use minijinja::value::{Enumerator, Object, ObjectRepr, Value, ValueKind};

use super::failure::{Failure, Sort};
use super::marker::{Marker, is_marker, note};
use super::rendering;
use crate::inventory::Node;

/// An item of a list, or a value of a mapping.
pub(super) enum Slot {
    /// A value that needs no rendering.
    Filled(Value),
    /// A template.
    Open(Box<Template>),
}

/// A template in a variable, and what it gave.
pub(super) struct Template {
    path: String,
    node: Node,
    outcome: OnceLock<Result<Value, Failure>>,
}

impl Slot {
    /// Creates the slot of a template; `path` names it, as in `ports.web`.
    pub(super) fn open(path: String, node: &Node) -> Self {
        Self::Open(Box::new(Template { path, node: node.clone(), outcome: OnceLock::new() }))
    }

    fn is_plain(&self) -> bool {
        matches!(self, Self::Filled(value) if !is_marker(value))
    }

    fn value(&self) -> Option<Value> {
        Some(note(match self {
            Self::Filled(value) => value.clone(),
            Self::Open(template) => template.rendered()?.unwrap_or_else(|failure| Marker::from(failure).into_value()),
        }))
    }
}

impl Template {
    fn rendered(&self) -> Option<Result<Value, Failure>> {
        if let Some(known) = self.outcome.get() {
            return Some(known.clone());
        }
        let outcome = rendering::ask(|renderer| renderer.part(&self.path, &self.node))?;
        if !outcome.as_ref().is_err_and(|failure| failure.sort == Sort::Cycle) {
            self.outcome.get_or_init(|| outcome.clone());
        }
        Some(outcome)
    }
}

/// Returns a list of these items.
pub(super) fn list(items: Vec<Slot>) -> Value {
    if items.iter().all(Slot::is_plain) {
        return items.iter().filter_map(Slot::value).collect();
    }
    Value::from_object(List(items))
}

/// Returns a mapping of these entries.
///
/// A key such as `80` or `true` is also found by its text, and the other way round: keys become texts when a task keeps a mapping or loops over it.
pub(super) fn mapping(entries: Vec<(Value, Slot)>) -> Value {
    let has_typed_keys = entries.iter().any(|(key, _)| key.as_str().is_none_or(is_typed));
    if !has_typed_keys && entries.iter().all(|(_, slot)| slot.is_plain()) {
        return Value::from_pairs(entries.into_iter().filter_map(|(key, slot)| Some((key, slot.value()?))));
    }
    let entries: IndexMap<Value, Slot> = entries.into_iter().collect();
    let texts = entries.keys().filter(|_| has_typed_keys).map(key_text).enumerate();
    let by_text = texts.map(|(at, text)| (text, at)).collect();
    Value::from_object(Mapping { entries, by_text })
}

/// Returns a list of values, among which there may be markers.
pub(super) fn values(items: Vec<Value>) -> Value {
    if items.iter().any(is_marker) {
        Value::from_object(List(items.into_iter().map(Slot::Filled).collect()))
    } else {
        Value::from(items)
    }
}

/// Returns a mapping of values, among which there may be markers.
pub(super) fn entries(entries: Vec<(Value, Value)>) -> Value {
    if entries.iter().any(|(_, value)| is_marker(value)) {
        return mapping(entries.into_iter().map(|(key, value)| (key, Slot::Filled(value))).collect());
    }
    Value::from_pairs(entries)
}

/// Returns the markers among the items of a list, without rendering any.
pub(super) fn markers_in(list: &Value) -> impl Iterator<Item = Marker> {
    let slots = list.downcast_object_ref::<List>().into_iter().flat_map(|list| &list.0);
    slots.filter_map(|slot| if let Slot::Filled(value) = slot { Marker::of(value) } else { None })
}

/// Whether a value is a list or a mapping of this file.
pub(super) fn is_lazy(value: &Value) -> bool {
    is_mapping(value) || value.downcast_object_ref::<List>().is_some()
}

/// Whether a value is a mapping of this file.
pub(super) fn is_mapping(value: &Value) -> bool {
    value.downcast_object_ref::<Mapping>().is_some()
}

/// Returns a key as `json.dumps` writes it.
pub(super) fn key_text(key: &Value) -> String {
    match key.kind() {
        ValueKind::Bool => if key.is_true() { "true" } else { "false" }.to_owned(),
        ValueKind::None => "null".to_owned(),
        _ => key.as_str().map_or_else(|| key.to_string(), str::to_owned),
    }
}

/// Whether a key may have been a whole number or a bool.
fn is_typed(text: &str) -> bool {
    matches!(text, "true" | "false") || text.parse::<i64>().is_ok()
}

struct List(Vec<Slot>);

impl Object for List {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Seq
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.0.get(key.as_usize()?)?.value()
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Seq(self.0.len())
    }
}

impl fmt::Debug for List {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list")
    }
}

struct Mapping {
    entries: IndexMap<Value, Slot>,
    /// The index of each key by its text; empty if all keys are ordinary texts.
    by_text: IndexMap<String, usize>,
}

impl Object for Mapping {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let by_text = || self.entries.get_index(*self.by_text.get(&key_text(key))?).map(|(_, slot)| slot);
        self.entries.get(key).or_else(by_text)?.value()
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Values(self.entries.keys().cloned().collect())
    }

    fn enumerator_len(self: &Arc<Self>) -> Option<usize> {
        Some(self.entries.len())
    }
}

impl fmt::Debug for Mapping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a mapping")
    }
}
