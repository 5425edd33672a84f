//! `vars_prompt:`: variables that the operator is asked for.

use crate::inventory::{Entry, Node, NodeValue, truth};

use super::Reader;
use super::shapes::{is_identifier, scalar_text};
use crate::playbook::Prompt;

const KEYS: [&str; 9] = ["name", "prompt", "default", "private", "confirm", "encrypt", "salt_size", "salt", "unsafe"];

impl Reader<'_> {
    /// Reads the list of variables; each is a mapping.
    pub(super) fn prompts(&mut self, entry: &Entry) -> Vec<Prompt> {
        let items = match &entry.value.value {
            NodeValue::Sequence(items) => items.as_slice(),
            NodeValue::Null => &[],
            _ => std::slice::from_ref(&entry.value),
        };
        items.iter().filter_map(|item| self.prompt(item)).collect()
    }

    fn prompt(&mut self, item: &Node) -> Option<Prompt> {
        let Some(entries) = item.as_mapping() else {
            self.wrong_shape("vars_prompt", item, "a list of variables, each with its `name` and `prompt`");
            return None;
        };
        self.check_keys(entries, &KEYS, "`vars_prompt`");
        let Some(name) = item.get("name").and_then(scalar_text) else {
            self.problem(&item.place, "the variable to ask for has no `name`");
            return None;
        };
        if !is_identifier(&name) {
            self.bad_identifier(&name, &item.place);
            return None;
        }
        let text = |key: &str| item.get(key).and_then(scalar_text);
        let flag = |key: &str, default: bool| match item.get(key).map(|node| &node.value) {
            Some(NodeValue::Bool(flag)) => *flag,
            Some(NodeValue::String(text, _)) => truth(text).unwrap_or(default),
            _ => default,
        };
        Some(Prompt {
            name,
            place: item.place.clone(),
            prompt: text("prompt"),
            default: item.get("default").cloned(),
            private: flag("private", true),
            confirm: flag("confirm", false),
            encrypt: text("encrypt"),
            salt_size: text("salt_size").and_then(|size| size.trim().parse().ok()),
            salt: text("salt"),
            r#unsafe: flag("unsafe", false),
        })
    }
}
