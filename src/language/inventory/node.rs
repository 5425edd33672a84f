//! Values as the operator wrote them, with their places; YAML files and INI lines are read into these.

use super::Place;

/// How a scalar was written; a quoted `"no"` is never a bool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScalarStyle {
    /// Bare, so it is resolved by the rules of YAML 1.1, like in PyYAML.
    Plain,
    /// In quotes or as a block (`|`, `>`), so it is always text.
    Quoted,
}

/// A value and its place in the source.
#[derive(Clone, Debug)]
pub struct Node {
    /// Where the value was written.
    pub place: Place,
    /// The YAML tag, if there is one: `!vault`, `!unsafe`.
    pub tag: Option<String>,
    /// The value.
    pub value: NodeValue,
}

/// The value of a [`Node`].
#[derive(Clone, Debug)]
pub enum NodeValue {
    /// `~`, `null`, or nothing at all.
    Null,
    /// `yes`, `True`, `off`, …
    Bool(bool),
    /// A whole number, with its text as written (`0644` is 420 and still `0644`).
    Int(i64, String),
    /// A number with a fraction, with its text as written (`3.10` is 3.1 and still `3.10`).
    Float(f64, String),
    /// Text.
    String(String, ScalarStyle),
    /// A list.
    Sequence(Vec<Node>),
    /// A mapping in the order of the source; keys are unique.
    Mapping(Vec<Entry>),
}

/// One key of a mapping with its value.
#[derive(Clone, Debug)]
pub struct Entry {
    /// The key as text.
    pub key: String,
    /// Where the key was written.
    pub key_place: Place,
    /// Its value.
    pub value: Node,
}

impl NodeValue {
    fn is_same(&self, other: &Self) -> bool {
        let same_entry = |(one, other): (&Entry, &Entry)| one.key == other.key && one.value.is_same(&other.value);
        match (self, other) {
            (Self::Null, Self::Null) => true,
            (Self::Bool(one), Self::Bool(other)) => one == other,
            // The text says what the number is.
            (Self::Int(_, one), Self::Int(_, other)) | (Self::Float(_, one), Self::Float(_, other)) => one == other,
            (Self::String(one, style), Self::String(other, other_style)) => one == other && style == other_style,
            (Self::Sequence(one), Self::Sequence(other)) => {
                one.len() == other.len() && one.iter().zip(other).all(|(one, other)| one.is_same(other))
            }
            (Self::Mapping(one), Self::Mapping(other)) => {
                one.len() == other.len() && one.iter().zip(other).all(same_entry)
            }
            _ => false,
        }
    }
}

impl Node {
    /// Creates a node without a tag.
    #[must_use]
    pub fn new(place: &Place, value: NodeValue) -> Self {
        Self { place: place.clone(), tag: None, value }
    }

    /// Returns whether the other node is this one or a copy of it: the same value, written at the same place.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        self.place.is_same(&other.place) && self.tag == other.tag && self.value.is_same(&other.value)
    }

    /// Returns the place of the first value with that tag: the node itself or something in it.
    #[must_use]
    pub fn tagged(&self, tag: &str) -> Option<&Place> {
        if self.tag.as_deref() == Some(tag) {
            return Some(&self.place);
        }
        match &self.value {
            NodeValue::Sequence(items) => items.iter().find_map(|item| item.tagged(tag)),
            NodeValue::Mapping(entries) => entries.iter().find_map(|entry| entry.value.tagged(tag)),
            _ => None,
        }
    }

    /// Returns the text, if the value is text.
    #[must_use]
    pub fn as_str(&self) -> Option<&str> {
        match &self.value {
            NodeValue::String(text, _) => Some(text),
            _ => None,
        }
    }

    /// Returns the entries, if the value is a mapping.
    #[must_use]
    pub fn as_mapping(&self) -> Option<&[Entry]> {
        match &self.value {
            NodeValue::Mapping(entries) => Some(entries),
            _ => None,
        }
    }

    /// Returns the items, if the value is a sequence.
    #[must_use]
    pub fn as_sequence(&self) -> Option<&[Node]> {
        match &self.value {
            NodeValue::Sequence(items) => Some(items),
            _ => None,
        }
    }

    /// Returns the value under `key`, if the node is a mapping with that key.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<&Node> {
        self.as_mapping()?.iter().find(|entry| entry.key == key).map(|entry| &entry.value)
    }

    /// Converts the value to JSON, and leaves templates in it untouched.
    ///
    /// An infinite or not-a-number float has no JSON form, so it becomes text as written.
    #[must_use]
    pub fn to_json(&self) -> serde_json::Value {
        use serde_json::Value;
        match &self.value {
            NodeValue::Null => Value::Null,
            NodeValue::Bool(b) => Value::Bool(*b),
            NodeValue::Int(i, _) => Value::from(*i),
            NodeValue::Float(f, text) => {
                serde_json::Number::from_f64(*f).map_or_else(|| Value::String(text.clone()), Value::Number)
            }
            NodeValue::String(text, _) => Value::String(text.clone()),
            NodeValue::Sequence(items) => Value::Array(items.iter().map(Node::to_json).collect()),
            NodeValue::Mapping(entries) => {
                Value::Object(entries.iter().map(|e| (e.key.clone(), e.value.to_json())).collect())
            }
        }
    }
}
