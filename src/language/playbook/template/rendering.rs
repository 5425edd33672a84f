//! The way back from the engine's values and functions to the frame that renders a template.
//!
//! Those values outlive every scope, so they can't borrow it. The frame is known to its thread instead, for as long as the engine runs.

use minijinja::value::Value;
use scoped_tls_hkt::scoped_thread_local;

use super::arguments::Arguments;
use super::failure::Failure;
use crate::ansible::Kind;
use crate::inventory::{Node, Place, Vault};

scoped_thread_local!(static CURRENT: for<'a> &'a (dyn Renderer + 'a));

/// Whose variables a mapping holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Owner {
    /// `vars`: those of the template itself.
    Task,
    /// `hostvars`: one entry for each host.
    Hosts,
    /// An entry of `hostvars`.
    Host(String),
    /// `ansible_delegated_vars`: one entry, if the task is delegated.
    Delegates,
    /// The entry of `ansible_delegated_vars`.
    Delegate,
}

/// What values and functions may ask of the frame.
pub(super) trait Renderer {
    /// Renders a part of a variable; `path` names it, as in `ports.web`.
    fn part(&self, path: &str, node: &Node) -> Result<Value, Failure>;

    /// Returns the names of an owner's variables.
    fn names_of(&self, owner: &Owner) -> Vec<String>;

    /// Returns one variable of an owner, if it has one with that name.
    fn variable_of(&self, owner: &Owner, name: &str) -> Result<Option<Value>, Failure>;

    /// Calls the lookup that the first argument names, for a template at this place. The result may be a marker.
    fn look_up(&self, arguments: Arguments, gives_list: bool, place: &Place) -> Value;

    /// Applies a filter or test of Ansible to the first of the arguments. The result may be a marker.
    fn apply(&self, kind: Kind, name: &str, arguments: &Arguments) -> Value;

    /// Returns the vault, which knows the secrets of the run.
    fn vault(&self) -> Option<&Vault>;

    /// Notes a warning for the operator.
    fn warn(&self, warning: String);
}

/// Calls `act` with `renderer` as the current one.
pub(super) fn with<T>(renderer: &dyn Renderer, act: impl FnOnce() -> T) -> T {
    CURRENT.set(renderer, act)
}

/// Asks the current renderer, if there is one.
pub(super) fn ask<T>(question: impl FnOnce(&dyn Renderer) -> T) -> Option<T> {
    CURRENT.is_set().then(|| CURRENT.with(|renderer| question(renderer)))
}

/// Notes a warning for the operator. Each text is shown once in a run.
pub(super) fn warn(warning: String) {
    ask(|renderer| renderer.warn(warning));
}
