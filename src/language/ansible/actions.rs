//! Questions about how Ansible's modules are called.

use serde_json::json;

use super::{Ansible, fields};

impl Ansible {
    /// Returns the full names of the modules in a group for `module_defaults`; `None` if there is no such group.
    ///
    /// # Errors
    /// Why there is no ansible-core that could be asked.
    pub(crate) fn group(&self, name: &str) -> Result<Option<Vec<String>>, String> {
        let question = fields(json!({ "op": "group", "name": name }));
        let answer = self.helper()?.ask(question).map_err(|trouble| trouble.to_string())?;
        Ok(serde_json::from_value(answer.value).unwrap_or_default())
    }

    /// Returns whether the action plugin of a module takes free text.
    pub(crate) fn takes_text(&self, module: &str) -> bool {
        let question = fields(json!({ "op": "takes_text", "name": module }));
        self.helper().is_ok_and(|helper| helper.ask(question).is_ok_and(|answer| answer.value == true))
    }
}
