//! Variables for Ansible's own code, which renders the templates in them when it uses them.

use serde_json::Value;

use super::scope::{Scope, Variable};
use crate::ansible::Variables;
use crate::inventory::{Node, NodeValue};

/// Variables that a scope has, but does not list, since most tasks do not have them.
const UNLISTED: [&str; 8] = [
    "ansible_host",
    "ansible_parent_role_names",
    "ansible_parent_role_paths",
    "ansible_playbook_python",
    "ansible_python_interpreter",
    "ansible_role_name",
    "role_name",
    "role_path",
];

/// Returns all variables of a scope but `hostvars`, which holds those of all hosts.
#[doc(hidden)]
pub fn unrendered(scope: &dyn Scope) -> Variables {
    let mut variables = Variables::default();
    let names = scope.names().into_iter().chain(UNLISTED.map(str::to_owned)).filter(|name| name != "hostvars");
    for name in names {
        let (into, value) = match scope.get(&name) {
            None => continue,
            // A value that can't be decrypted is not what the operator means.
            Some(Variable::Source(node)) if node.tagged("!vault").is_some() => continue,
            Some(Variable::Source(node)) if node.tag.is_none() => (&mut variables.templates, written(&node, false)),
            Some(Variable::Source(node)) => (&mut variables.data, node.to_json()),
            Some(Variable::Data(value)) => (&mut variables.data, value),
            Some(Variable::Ready(ready)) => (&mut variables.data, ready.to_data()),
        };
        into.insert(name, value);
    }
    let folders: Vec<Value> = scope.folders().iter().map(|folder| folder.to_string_lossy().into()).collect();
    variables.data.insert("ansible_search_path".to_owned(), folders.into());
    variables
}

/// Returns a value as the operator wrote it. What was encrypted, or is marked `!unsafe`, stays data.
fn written(node: &Node, is_in_data: bool) -> Value {
    let is_data = is_in_data || node.tag.is_some();
    match &node.value {
        NodeValue::String(text, _) if is_data => Variables::literal(text),
        NodeValue::Sequence(items) => items.iter().map(|item| written(item, is_data)).collect(),
        NodeValue::Mapping(entries) => {
            entries.iter().map(|entry| (entry.key.clone(), written(&entry.value, is_data))).collect()
        }
        _ => node.to_json(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::json;

    use super::*;
    use crate::inventory::{Entry, Place, ScalarStyle, Source};

    struct Vars(BTreeMap<String, Variable>);

    impl Scope for Vars {
        fn get(&self, name: &str) -> Option<Variable> {
            self.0.get(name).cloned()
        }

        fn names(&self) -> Vec<String> {
            self.0.keys().cloned().collect()
        }
    }

    #[test]
    fn data_never_becomes_a_template_and_what_is_still_encrypted_is_left_out() {
        let place = Place::new(&Source::new("group_vars/all.yml", ""), 0, 0);
        let text = |tag: Option<&str>| {
            let node = Node::new(&place, NodeValue::String("{{ x }}".to_owned(), ScalarStyle::Quoted));
            Node { tag: tag.map(str::to_owned), ..node }
        };
        let inside = |value: Node| {
            let entry = Entry { key: "key".to_owned(), key_place: place.clone(), value };
            Variable::Source(Node::new(&place, NodeValue::Mapping(vec![entry])))
        };
        let scope = Vars(BTreeMap::from([
            ("encrypted".to_owned(), inside(text(Some("!vault")))),
            ("registered".to_owned(), Variable::Data(json!("{{ x }}"))),
            ("role_name".to_owned(), Variable::Data(json!("web"))),
            ("template".to_owned(), inside(text(None))),
            ("unsafe".to_owned(), Variable::Source(text(Some("!unsafe")))),
            ("unsafe_inside".to_owned(), inside(text(Some("!unsafe")))),
        ]));
        let Variables { templates, data } = unrendered(&scope);
        let expected = json!({ "template": { "key": "{{ x }}" }, "unsafe_inside": { "key": { "\0": "{{ x }}" } } });
        assert_eq!(Value::Object(templates), expected);
        let expected = json!({
            "registered": "{{ x }}", "unsafe": "{{ x }}", "role_name": "web", "ansible_search_path": [],
        });
        assert_eq!(Value::Object(data), expected);
    }
}
