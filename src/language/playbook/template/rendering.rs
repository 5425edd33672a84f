//! The way back from the engine's values and functions to the frame that renders a template.
//!
//! Those values outlive every scope, so they can't borrow it. The frame is known to its thread instead, for as long as the engine runs.

use minijinja::value::Value;
use scoped_tls_hkt::scoped_thread_local;

use super::failure::{Failure, Sort};
use crate::inventory::{Node, Vault};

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

    /// Renders the templates in a text literal.
    fn embedded(&self, text: &str) -> Result<Value, Failure>;

    /// Returns the names of an owner's variables.
    fn names_of(&self, owner: &Owner) -> Vec<String>;

    /// Returns one variable of an owner, if it has one with that name.
    fn variable_of(&self, owner: &Owner, name: &str) -> Result<Option<Value>, Failure>;

    /// Replaces the failure that the template has met so far, and returns it.
    fn replace_met(&self, failure: Option<Failure>) -> Option<Failure>;

    /// Returns the vault, which knows the secrets of the run.
    fn vault(&self) -> Option<&Vault>;

    /// Notes a warning for the operator.
    fn warn(&self, warning: String);
}

/// Calls `act` with `renderer` as the current one. Returns its result, and the first failure that a value had meanwhile.
///
/// The engine does not notice every failed value: it may print one, or compare it.
pub(super) fn with<T>(renderer: &dyn Renderer, act: impl FnOnce() -> T) -> (T, Option<Failure>) {
    let around = renderer.replace_met(None);
    let result = CURRENT.set(renderer, act);
    (result, renderer.replace_met(around))
}

/// Asks the current renderer, if there is one.
pub(super) fn ask<T>(question: impl FnOnce(&dyn Renderer) -> T) -> Option<T> {
    CURRENT.is_set().then(|| CURRENT.with(|renderer| question(renderer)))
}

/// Notes a warning for the operator. Each text is shown once in a run.
pub(super) fn warn(warning: String) {
    ask(|renderer| renderer.warn(warning));
}

/// Notes that the template has used a value that fails, and returns what the engine gets in its place.
pub(super) fn failed(failure: Failure) -> Value {
    ask(|renderer| {
        let first = renderer.replace_met(None).unwrap_or_else(|| failure.clone());
        renderer.replace_met(Some(first));
    });
    failure.into_value()
}

/// Takes a part of a value before `default` or `is defined`: a part that needs an undefined variable is undefined, and does not fail.
pub(super) fn guarded<E>(take: impl FnOnce() -> Result<Value, E>) -> Result<Value, E> {
    let around = ask(|renderer| renderer.replace_met(None)).flatten();
    let part = take();
    match ask(|renderer| renderer.replace_met(around)).flatten() {
        None => part,
        Some(failure) if failure.sort == Sort::Undefined => Ok(Value::UNDEFINED),
        Some(failure) => Ok(failed(failure)),
    }
}
