//! What a frame renders while the engine runs: parts of variables, and the variables of other hosts.

use minijinja::value::{Value, ValueKind};

use super::super::arguments::Arguments;
use super::super::changing::is_data;
use super::super::data::{from_node, from_plain, key_of};
use super::super::failure::{Failure, Sort};
use super::super::fault::unplaced;
use super::super::layout::HEADER;
use super::super::lazy::{self, Slot};
use super::super::marker::{Marker, is_undefined, note, quietly, watching};
use super::super::owned::Owned;
use super::super::python::items;
use super::super::rendering::{self, Owner, Renderer};
use super::super::scope::Scope;
use super::super::syntax::tokens::is_template;
use super::{Frame, Outcome};
use crate::ansible::Kind;
use crate::inventory::{Node, NodeValue, Place, Problem, Vault};

/// The depth to which the parts of a value are followed; no file and no template nests deeper.
const DEEPEST: usize = 200;

impl Frame<'_> {
    /// Returns the value of a variable as it was written. The templates in its lists and mappings wait until they are used.
    pub(super) fn lazily(&self, path: &str, node: &Node) -> Result<Value, Failure> {
        match &node.value {
            NodeValue::Sequence(items) if node.tag.is_none() => {
                let slots = items.iter().enumerate().map(|(at, item)| self.slot(|| format!("{path}[{at}]"), item));
                Ok(lazy::list(slots.collect()))
            }
            NodeValue::Mapping(entries) if node.tag.is_none() => {
                let mut slots = Vec::with_capacity(entries.len());
                for entry in entries {
                    let key = if is_template(&entry.key) { self.key(entry)? } else { key_of(entry) };
                    slots.push((key, self.slot(|| format!("{path}.{}", entry.key), &entry.value)));
                }
                Ok(lazy::mapping(slots))
            }
            _ => self.node(node),
        }
    }

    fn slot(&self, path: impl Fn() -> String, node: &Node) -> Slot {
        let filled = match (&node.value, node.tag.as_deref()) {
            (_, Some("!vault" | "!binary")) => None,
            (_, Some(_)) => Some(from_node(node)),
            (NodeValue::String(text, _), None) if is_template(text) || text.starts_with(HEADER) => None,
            (NodeValue::Sequence(_) | NodeValue::Mapping(_), None) => self.lazily(&path(), node).ok(),
            _ => Some(from_plain(node)),
        };
        self.is_lazy.set(self.is_lazy.get() || filled.is_none());
        filled.map_or_else(|| Slot::open(path(), node), Slot::Filled)
    }

    /// Calls `act`, which may use lazy values, and fails if one of those that it used has failed.
    pub(in super::super) fn using<T>(&self, act: impl FnOnce() -> T) -> Result<T, Failure> {
        rendering::with(self, || watching(act)).map_err(|marker| self.failure(&marker, None))
    }

    /// Renders all parts of a value, so that it needs this frame no longer, and can't come to contain itself.
    pub(super) fn settled(&self, value: Value) -> Result<Value, Failure> {
        match self.using(|| !self.is_lazy.get() || visit(&value, 0)) {
            Ok(false) => Err(Failure::new(
                Sort::Cycle,
                Problem::new(&unplaced("vars"), "`vars` can't be kept in a part of itself"),
            )),
            // Any other failure stays in its part.
            Err(failure) if failure.sort == Sort::Cycle => Err(failure),
            _ => Ok(value),
        }
    }

    /// Renders a node, and leaves out the items and entries that are undefined.
    pub(in super::super) fn without_undefined(&self, node: &Node) -> Result<Value, Failure> {
        let value = self.written_parts(node)?;
        self.using(|| defined_parts(&value))
    }

    /// Renders a node; a part of it that needs an undefined variable becomes an undefined value.
    fn written_parts(&self, node: &Node) -> Result<Value, Failure> {
        let part = |node: &Node| match self.written_parts(node) {
            Err(failure) if failure.sort == Sort::Undefined => Ok(Value::UNDEFINED),
            part => part,
        };
        match &node.value {
            NodeValue::Sequence(items) if node.tag.is_none() => items.iter().map(part).collect(),
            NodeValue::Mapping(entries) if node.tag.is_none() => {
                let entries = entries.iter().map(|entry| Ok((self.key(entry)?, part(&entry.value)?)));
                entries.collect::<Result<Vec<_>, _>>().map(Value::from_pairs)
            }
            _ => self.node(node),
        }
    }

    /// Returns a variable with all its parts rendered.
    pub(super) fn whole(&self, name: &str) -> Result<Option<Value>, Failure> {
        match self.variable(name) {
            Outcome::Missing => Ok(None),
            Outcome::Value(value) => self.settled(value).map(Some),
            Outcome::Failed(failure) => Err(failure),
        }
    }

    /// Returns a variable of another scope, which is rendered with the variables of that scope.
    fn of_other(&self, scope: Option<Box<dyn Scope + '_>>, name: &str) -> Result<Option<Value>, Failure> {
        let Some(scope) = scope.filter(|_| !matches!(name, "omit" | "vars")) else { return Ok(None) };
        Frame { shared: self.shared, ..Frame::new(&*scope) }.whole(name)
    }
}

/// Returns a value without the items and entries that are undefined, at every depth.
fn defined_parts(value: &Value) -> Value {
    let defined = |part: Value| (!is_undefined(&part)).then(|| defined_parts(&note(part)));
    match value.kind() {
        _ if !is_data(value) => value.clone(),
        ValueKind::Map => {
            let entries = quietly(|| items::entries(value)).unwrap_or_default();
            Value::from_pairs(entries.into_iter().filter_map(|(key, part)| Some((key, defined(part)?))))
        }
        _ => quietly(|| items::items(value)).unwrap_or_default().into_iter().filter_map(defined).collect(),
    }
}

/// Uses every part of a value. Returns `false` if `vars` is among them.
fn visit(value: &Value, depth: usize) -> bool {
    if Owned::owner_of(value) == Some(&Owner::Task) {
        return false;
    }
    if depth > DEEPEST || !is_data(value) {
        return true;
    }
    value.try_iter().into_iter().flatten().all(|item| match value.kind() {
        ValueKind::Map => visit(&value.get_item(&item).unwrap_or_default(), depth + 1),
        _ => visit(&item, depth + 1),
    })
}

impl Renderer for Frame<'_> {
    fn part(&self, path: &str, node: &Node) -> Result<Value, Failure> {
        self.opened(path, &node.place, || self.settled(self.node(node)?))
    }

    fn look_up(&self, arguments: Arguments, gives_list: bool, place: &Place) -> Value {
        self.looked_up(arguments, gives_list, place).unwrap_or_else(Marker::into_value)
    }

    fn apply(&self, kind: Kind, name: &str, arguments: &Arguments) -> Value {
        self.applied_by_ansible(kind, name, arguments).unwrap_or_else(Marker::into_value)
    }

    fn names_of(&self, owner: &Owner) -> Vec<String> {
        let names = |scope: Option<Box<dyn Scope + '_>>| scope.map(|scope| scope.names()).unwrap_or_default();
        match owner {
            Owner::Task => self.scope.names(),
            Owner::Hosts => self.scope.host_names(),
            Owner::Host(host) => names(self.scope.host_scope(host)),
            Owner::Delegates => self.scope.delegate().into_iter().collect(),
            Owner::Delegate => names(self.scope.delegate_scope()),
        }
    }

    fn variable_of(&self, owner: &Owner, name: &str) -> Result<Option<Value>, Failure> {
        match owner {
            Owner::Task if name == "vars" => Ok(None),
            Owner::Task => self.whole(name),
            Owner::Hosts => Ok(self.scope.host_scope(name).map(|_| Owned::by(Owner::Host(name.to_owned())))),
            Owner::Host(host) => self.of_other(self.scope.host_scope(host), name),
            Owner::Delegates => {
                Ok(self.scope.delegate().filter(|host| host == name).map(|_| Owned::by(Owner::Delegate)))
            }
            Owner::Delegate => self.of_other(self.scope.delegate_scope(), name),
        }
    }

    fn vault(&self) -> Option<&Vault> {
        self.shared.map(|shared| &shared.vault)
    }

    fn warn(&self, warning: String) {
        if let Some(shared) = self.shared {
            shared.warn(warning);
        }
    }
}
