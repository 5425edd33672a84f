//! Tags in JSON, which has none: Ansible writes `{"__ansible_vault": "…"}` for a text that is tagged `!vault`.

use super::{Node, NodeValue};

/// The keys that stand for tags.
const KEYS: [(&str, &str); 2] = [("__ansible_vault", "!vault"), ("__ansible_unsafe", "!unsafe")];

/// Replaces every mapping that stands for a tagged text by that text.
pub(super) fn of_json(node: &mut Node) {
    match &mut node.value {
        NodeValue::Sequence(items) => items.iter_mut().for_each(of_json),
        NodeValue::Mapping(entries) => {
            entries.iter_mut().for_each(|entry| of_json(&mut entry.value));
            if let [only] = entries.as_slice()
                && let Some((_, tag)) = KEYS.iter().find(|(key, _)| *key == only.key)
                && only.value.tag.is_none()
                && only.value.as_str().is_some()
            {
                *node = Node { tag: Some((*tag).to_owned()), ..only.value.clone() };
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Source, from_yaml};

    #[test]
    fn a_text_that_ansible_inventory_has_printed_is_read_back() {
        let read = |text: &str| from_yaml(&Source::new("vars", text)).unwrap();
        let root = read(
            r#"{"a": [{"__ansible_vault": "x"}], "b": {"__ansible_unsafe": "{{ y }}"}, "c": {"__ansible_vault": 1}}"#,
        );
        let first = &root.get("a").unwrap().as_sequence().unwrap()[0];
        assert_eq!((first.tag.as_deref(), first.as_str()), (Some("!vault"), Some("x")));
        assert_eq!(root.get("b").unwrap().tag.as_deref(), Some("!unsafe"));
        assert!(root.get("c").unwrap().as_mapping().is_some());
        // In YAML, the key is a key like any other.
        assert!(read("a:\n  __ansible_vault: x\n").get("a").unwrap().as_mapping().is_some());
    }
}
