//! The variables that Ansible's plugins see. A plugin that can use variables asks for them, so others cost nothing.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use serde_json::{Map, Value, json};

/// The variables of a host, not yet rendered: Ansible's code renders each one when it uses it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Variables {
    /// Variables whose texts may be templates. A text that is none, among others that may be, is a mapping: see [`Variables::literal`].
    pub templates: Map<String, Value>,
    /// Variables that are never templates.
    pub data: Map<String, Value>,
}

/// Returns the variables of the task's own host, or those of another host of the inventory, if there is one with that name.
pub type Informant<'i> = dyn Fn(Option<&str>) -> Option<Variables> + 'i;

impl Variables {
    /// Returns a text that is not a template, for a list or mapping in [`Variables::templates`].
    #[must_use]
    pub fn literal(text: &str) -> Value {
        json!({ "\0": text })
    }

    /// Returns the reply to a plugin's question. The variables are a text of JSON with a key, and those that the helper still has are
    /// not sent again.
    pub(super) fn reply(number: u64, call: &Map<String, Value>, informant: &Informant<'_>) -> Value {
        let Some(Self { templates, data }) = informant(call.get("host").and_then(Value::as_str)) else {
            return json!({ "reply": number, "key": null });
        };
        let text = format!(r#"{{"vars":{},"facts":{}}}"#, Value::Object(templates), Value::Object(data));
        let mut hasher = DefaultHasher::new();
        text.hash(&mut hasher);
        let key = Value::from(format!("{:016x}", hasher.finish()));
        let is_known = call.get("known").and_then(Value::as_array).is_some_and(|known| known.contains(&key));
        json!({ "reply": number, "key": key, "variables": (!is_known).then_some(text) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_are_sent_again_only_when_they_have_changed() {
        let asked = |port: u16, known: &[&Value]| {
            let call = json!({ "host": null, "known": known });
            let data = Map::from_iter([("port".to_owned(), port.into())]);
            let informant = |_: Option<&str>| Some(Variables { data: data.clone(), ..Variables::default() });
            Variables::reply(7, call.as_object().unwrap(), &informant)
        };
        let first = asked(80, &[]);
        assert_eq!(first["variables"], r#"{"vars":{},"facts":{"port":80}}"#);
        assert_eq!(asked(80, &[&first["key"]]), json!({ "reply": 7, "key": first["key"], "variables": null }));
        assert_eq!(asked(81, &[&first["key"]])["variables"], r#"{"vars":{},"facts":{"port":81}}"#);
    }
}
