//! `namespace()`: an object whose attributes a template can set, also inside a loop.

use std::fmt;
use std::sync::Arc;

use indexmap::IndexMap;
use minijinja::Error;
use minijinja::value::{Object, ObjectRepr, Value, ValueKind};
use parking_lot::Mutex;

use super::changing::is_data;
use super::failure::wrong;
use super::lazy;

/// The maximum depth of a value: a loop could nest one until dropping it exhausts the stack.
const DEPTH: usize = 100;
/// How many parts of a value are looked at to find its depth.
const LOOKS: usize = 300;

pub(super) struct Namespace(pub(super) Mutex<IndexMap<Value, Value>>);

impl Namespace {
    /// Sets an attribute of a value, which must be a namespace.
    pub(super) fn set(whole: &Value, name: &str, value: Value) -> Result<(), Error> {
        let own = whole
            .downcast_object_ref::<Self>()
            .ok_or_else(|| wrong("only the attributes of a namespace() can be set"))?;
        if is_too_deep(&value, 0, &mut { LOOKS }) {
            return Err(wrong(format!("lists and mappings are nested more than {DEPTH} deep")));
        }
        own.0.lock().insert(Value::from(name), value);
        Ok(())
    }
}

fn is_too_deep(value: &Value, depth: usize, looks: &mut usize) -> bool {
    // A look at the variables of a playbook would render them.
    let Some(object) = value.as_object().filter(|_| is_data(value) && !lazy::is_lazy(value)) else { return false };
    let values = object.try_iter_pairs().into_iter().flatten().map(|(_, part)| part);
    let mut parts = values.take(if value.kind() == ValueKind::Iterable { 0 } else { *looks });
    depth > DEPTH
        || parts.any(|part| {
            *looks = looks.saturating_sub(1);
            is_too_deep(&part, depth + 1, looks)
        })
}

impl Object for Namespace {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.0.lock().get(key).cloned()
    }
}

impl fmt::Debug for Namespace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<Namespace>")
    }
}
