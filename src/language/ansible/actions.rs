//! Questions about how Ansible's modules are called.

use serde_json::json;

use super::{Ansible, fields};

/// A group of modules, as a collection defines it.
pub(crate) struct Group {
    /// The full names of the modules.
    pub(crate) members: Vec<String>,
    /// What is wrong with its definition.
    pub(crate) warnings: Vec<String>,
}

impl Ansible {
    /// Returns a group for `module_defaults`; `None` if there is no such group.
    ///
    /// # Errors
    /// Why there is no ansible-core that could be asked.
    pub(crate) fn group(&self, name: &str) -> Result<Option<Group>, String> {
        let question = fields(json!({ "op": "group", "name": name }));
        let answer = self.helper()?.ask(question).map_err(|trouble| trouble.to_string())?;
        let members = serde_json::from_value(answer.value).ok();
        Ok(members.map(|members| Group { members, warnings: answer.warnings }))
    }

    /// Returns the modules that share their `module_defaults` with this one, since a collection redirects them to the same action plugin.
    pub(crate) fn with_same_action(&self, module: &str) -> Vec<String> {
        let question = fields(json!({ "op": "same_action", "name": module }));
        let answer = self.helper().ok().and_then(|helper| helper.ask(question).ok());
        answer.and_then(|answer| serde_json::from_value(answer.value).ok()).unwrap_or_default()
    }

    /// Returns whether the action plugin of a module takes free text.
    pub(crate) fn takes_text(&self, module: &str) -> bool {
        let question = fields(json!({ "op": "takes_text", "name": module }));
        self.helper().is_ok_and(|helper| helper.ask(question).is_ok_and(|answer| answer.value == true))
    }
}
