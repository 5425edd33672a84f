//! The mappings of all variables that an owner has: `vars`, `hostvars` and `ansible_delegated_vars`. A variable is rendered when it is used.

use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;

use minijinja::value::{Enumerator, Object, Value};
use parking_lot::Mutex;

use super::failure::Failure;
use super::marker::{Marker, note};
use super::rendering::{self, Owner};

/// The variables of an owner.
pub(super) struct Owned {
    owner: Owner,
    known: Mutex<HashMap<String, Value>>,
}

impl Owned {
    /// Returns the mapping of an owner's variables.
    pub(super) fn by(owner: Owner) -> Value {
        Value::from_object(Self { owner, known: Mutex::default() })
    }

    /// Returns whose variables a value holds, if it is such a mapping.
    pub(super) fn owner_of(value: &Value) -> Option<&Owner> {
        value.downcast_object_ref::<Self>().map(|owned| &owned.owner)
    }

    /// Returns all entries of such a mapping. A variable that can't be rendered is left out, so that the others can be shown.
    pub(super) fn entries_of(value: &Value) -> Option<Vec<(Value, Value)>> {
        let owned = value.downcast_object_ref::<Self>()?;
        let entry = |name: String| owned.variable(&name).ok().flatten().map(|value| (Value::from(name), value));
        Some(owned.names().into_iter().filter_map(entry).collect())
    }

    fn names(&self) -> Vec<String> {
        rendering::ask(|renderer| renderer.names_of(&self.owner)).unwrap_or_default()
    }

    fn variable(&self, name: &str) -> Result<Option<Value>, Failure> {
        if let Some(known) = self.known.lock().get(name) {
            return Ok(Some(known.clone()));
        }
        let value = rendering::ask(|renderer| renderer.variable_of(&self.owner, name)).transpose()?.flatten();
        self.known.lock().extend(value.clone().map(|value| (name.to_owned(), value)));
        Ok(value)
    }
}

impl Object for Owned {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.variable(key.as_str()?).unwrap_or_else(|failure| Some(note(Marker::from(failure).into_value())))
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Values(self.names().into_iter().map(Value::from).collect())
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let entries = Self::entries_of(&Value::from_dyn_object(Arc::clone(self)));
        write!(f, "{}", Value::from_pairs(entries.unwrap_or_default()))
    }
}

impl fmt::Debug for Owned {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("variables")
    }
}
