//! The arguments of a call.

use minijinja::value::{Kwargs, Value};

use super::syntax::tree::Name;

#[derive(Clone, Default)]
pub(crate) struct Arguments {
    pub(crate) plain: Vec<Value>,
    pub(crate) named: Vec<(Name, Value)>,
}

impl Arguments {
    /// Reads arguments as the engine passes them: those with names are in the last value.
    pub(crate) fn of(values: &[Value]) -> Self {
        let Some((last, plain)) = values.split_last().filter(|(last, _)| last.is_kwargs()) else {
            return Self { plain: values.to_vec(), named: Vec::new() };
        };
        let entries = last.as_object().and_then(|named| named.try_iter_pairs()).into_iter().flatten();
        Self {
            plain: plain.to_vec(),
            named: entries.filter_map(|(name, value)| Some((name.to_str()?, value))).collect(),
        }
    }

    /// Returns the arguments as the engine takes them.
    pub(crate) fn into_values(mut self) -> Vec<Value> {
        if !self.named.is_empty() {
            let named: Kwargs = self.named.iter().map(|(name, value)| (&**name, value.clone())).collect();
            self.plain.push(Value::from(named));
        }
        self.plain
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &Value> {
        self.plain.iter().chain(self.named.iter().map(|(_, value)| value))
    }

    /// Removes and returns the argument with this name.
    pub(crate) fn take(&mut self, name: &str) -> Option<Value> {
        let at = self.named.iter().position(|(own, _)| &**own == name)?;
        Some(self.named.remove(at).1)
    }

    /// Returns these arguments with a value before them.
    pub(crate) fn after(&self, first: Value) -> Self {
        Self { plain: [first].into_iter().chain(self.plain.iter().cloned()).collect(), named: self.named.clone() }
    }
}
