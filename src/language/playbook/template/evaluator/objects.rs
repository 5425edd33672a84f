//! The values that tags make: loops, macros and imported files.

use std::fmt;
use std::sync::Arc;

use minijinja::value::{Object, ObjectRepr, Value};
use minijinja::{Error, ErrorKind, State};
use parking_lot::Mutex;

use super::super::failure::wrong;
use super::super::marker::Origin;
use super::super::syntax::tree::{self, Name};

/// Where a macro or a loop is written.
#[derive(Debug)]
pub(super) struct Home {
    pub(super) origin: Arc<Origin>,
    /// The index of the locals that it sees.
    pub(super) scope: usize,
    /// The rendering that has these locals.
    pub(super) identity: Arc<Origin>,
}

/// What all turns of a loop share.
#[derive(Debug)]
pub(super) struct Round {
    pub(super) written: Arc<tree::Loop>,
    pub(super) home: Home,
    pub(super) items: Vec<Value>,
    /// How often the loop has called itself to get here.
    pub(super) depth: usize,
    /// The last arguments of `loop.changed`.
    pub(super) last: Mutex<Option<Vec<Value>>>,
}

/// The variable `loop` in one turn.
#[derive(Debug)]
pub(super) struct Turn(pub(super) Arc<Round>, pub(super) usize);

impl Object for Turn {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let (Round { items, depth, .. }, at) = (&*self.0, self.1);
        Some(match key.as_str()? {
            "index" => Value::from(at + 1),
            "index0" => Value::from(at),
            "revindex" => Value::from(items.len() - at),
            "revindex0" => Value::from(items.len() - at - 1),
            "first" => Value::from(at == 0),
            "last" => Value::from(at + 1 == items.len()),
            "length" => Value::from(items.len()),
            "depth" => Value::from(depth + 1),
            "depth0" => Value::from(*depth),
            "previtem" => items.get(at.checked_sub(1)?)?.clone(),
            "nextitem" => items.get(at + 1)?.clone(),
            _ => return None,
        })
    }

    fn call_method(self: &Arc<Self>, _: &mut State<'_, '_>, method: &str, args: &[Value]) -> Result<Value, Error> {
        match method {
            "cycle" => self
                .1
                .checked_rem(args.len())
                .and_then(|at| args.get(at))
                .cloned()
                .ok_or_else(|| wrong("cycle takes at least one item")),
            "changed" => Ok(Value::from(self.0.last.lock().replace(args.to_vec()).as_deref() != Some(args))),
            _ => Err(ErrorKind::UnknownMethod.into()),
        }
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<LoopContext {}/{}>", self.1 + 1, self.0.items.len())
    }
}

#[derive(Debug)]
pub(super) struct Macro(pub(super) Arc<tree::Macro>, pub(super) Home);

impl Object for Macro {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        Some(match key.as_str()? {
            "name" => Value::from(&*self.0.name),
            "arguments" => self.0.parameters.iter().map(|(name, _)| Value::from(&**name)).collect(),
            "catch_varargs" => Value::from(self.0.has_varargs),
            "catch_kwargs" => Value::from(self.0.has_kwargs),
            _ => return None,
        })
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<Macro '{}'>", self.0.name)
    }
}

/// An imported file: the names that it has set, and its output.
#[derive(Debug)]
pub(super) struct Module(pub(super) Vec<(Name, Value)>, pub(super) Value);

impl Object for Module {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let key = key.as_str().filter(|key| !key.starts_with('_'))?;
        self.0.iter().find(|(name, _)| &**name == key).map(|(_, value)| value.clone())
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.1.is_none() { Ok(()) } else { write!(f, "{}", self.1) }
    }
}
