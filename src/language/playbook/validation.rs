//! The task that checks variables against the description of a role's or a play's arguments.

use crate::inventory::{Entry, Node, NodeValue, Place, ScalarStyle};

use super::Task;
use super::gathering::implied_task;

/// What the task checks.
#[derive(Debug)]
pub struct Validation<'v> {
    /// The task's name.
    pub name: String,
    /// The description, with the arguments under `options`.
    pub spec: &'v Node,
    /// The parameters of the role, all of which must be described.
    pub provided: &'v [Entry],
    /// `validate_args_context`: where the description comes from.
    pub context: [(&'static str, String); 4],
}

impl Validation<'_> {
    /// Creates the task.
    #[must_use]
    pub fn task(self, tags: Vec<String>) -> Box<Task> {
        let place = &self.spec.place;
        let mapping = |entries: Vec<Entry>| Node::new(place, NodeValue::Mapping(entries));
        let options = self.spec.get("options").and_then(Node::as_mapping).unwrap_or_default();
        let context = self.context.map(|(key, text)| {
            entry(key, as_data(Node::new(place, NodeValue::String(text, ScalarStyle::Quoted))), place)
        });
        let mut arguments = vec![
            entry("argument_spec", mapping(described(options)), place),
            entry("validate_args_context", mapping(context.into()), place),
        ];
        if !self.provided.is_empty() {
            arguments.push(entry("provided_arguments", mapping(self.provided.to_vec()), place));
        }
        let mut task = implied_task(place, &self.name, "validate_argument_spec", arguments);
        task.directives.tags = tags;
        task
    }
}

/// Returns the descriptions of arguments, in which only what decides about a value is rendered. Texts for people and defaults often quote templates.
fn described(options: &[Entry]) -> Vec<Entry> {
    let mut options = options.to_vec();
    for option in &mut options {
        let NodeValue::Mapping(about) = &mut option.value.value else { continue };
        for part in about {
            match (part.key.as_str(), &mut part.value.value) {
                ("options", NodeValue::Mapping(inner)) => *inner = described(inner),
                ("choices" | "required" | "type" | "elements" | "no_log" | "options", _) => {}
                _ => part.value = as_data(part.value.clone()),
            }
        }
    }
    options
}

fn as_data(node: Node) -> Node {
    Node { tag: Some("!unsafe".to_owned()), ..node }
}

fn entry(key: &str, value: Node, place: &Place) -> Entry {
    Entry { key: key.to_owned(), key_place: place.clone(), value }
}
