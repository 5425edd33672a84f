//! Renders templates before the run. Nothing is looked up, and an answer counts only if the run cannot give another one.

use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::Value;

use crate::ansible::Variables;
use crate::engine::run::nodes::texts_of;
use crate::engine::run::scope::HostScope;
use crate::inventory::{Node, NodeValue, Place, Problem, ScalarStyle};
use crate::modules::arguments::is_template;
use crate::playbook::{Expression, Scope, Templates, TextKind, Variable};

/// How many variables deep a fault is followed.
const DEPTH: usize = 8;

/// Tells whether the run may have another value for a name. The flag says whether there is one now.
pub(super) type MayDiffer<'t> = &'t (dyn Fn(&str, bool) -> bool + Sync);

/// The variables of a host, without those that the run may change.
pub(super) struct Trial<'t> {
    scope: &'t HostScope<'t>,
    may_differ: MayDiffer<'t>,
    /// Whether the current template has asked for something that is not known yet.
    has_guessed: AtomicBool,
}

impl<'t> Trial<'t> {
    pub(super) fn new(scope: &'t HostScope<'t>, may_differ: MayDiffer<'t>) -> Self {
        Self { scope, may_differ, has_guessed: AtomicBool::new(false) }
    }

    /// Returns a trial that takes the variables as they are, and doubts those that are missing.
    pub(super) fn plain(scope: &'t HostScope<'t>) -> Self {
        Self::new(scope, &|_, is_there| !is_there)
    }

    /// Returns a value, if it is certain.
    pub(super) fn value(&self, node: &Node) -> Option<Value> {
        if looks_outside(node) {
            return None;
        }
        self.certain(|templates| templates.value(node, self))?.ok()
    }

    /// Returns whether a condition holds, if that is certain.
    pub(super) fn holds(&self, condition: &Expression) -> Option<bool> {
        if Templates::looks_outside(&condition.text, true) {
            return None;
        }
        self.certain(|templates| templates.holds(std::slice::from_ref(condition), self))?.ok()
    }

    /// Whether it is certain that a text cannot be rendered.
    pub(super) fn fails(&self, text: &str, place: &Place, kind: TextKind) -> bool {
        self.fails_as_a_whole(text, place, kind) || self.lacks(text, kind == TextKind::Expression)
    }

    fn fails_as_a_whole(&self, text: &str, place: &Place, kind: TextKind) -> bool {
        if Templates::looks_outside(text, kind == TextKind::Expression) {
            return false;
        }
        let answer = self.certain(|templates| match kind {
            TextKind::Expression => {
                templates.holds(&[Expression { place: place.clone(), text: text.to_owned() }], self).map(drop)
            }
            TextKind::File => templates.file(text, place, self).map(drop),
            TextKind::Value => templates
                .value(&Node::new(place, NodeValue::String(text.to_owned(), ScalarStyle::Quoted)), self)
                .map(drop),
        });
        matches!(answer, Some(Err(_)))
    }

    /// Whether a text needs a variable that will be missing or wrong, whatever its other variables will be.
    pub(super) fn lacks(&self, text: &str, bare: bool) -> bool {
        self.lacks_within(text, bare, DEPTH)
    }

    fn lacks_within(&self, text: &str, bare: bool, depth: usize) -> bool {
        let names = Templates::names_in(text, bare);
        let mut needed = names.undeclared.iter().filter(|name| Templates::always_needs(text, bare, name));
        needed.any(|name| match self.scope.get(name) {
            None => !(self.may_differ)(name, false),
            Some(Variable::Source(node)) if depth > 0 && node.tag.is_none() && !(self.may_differ)(name, true) => {
                let templates = &self.scope.run.templates;
                node.as_str().filter(|text| is_template(text)).is_some_and(|text| {
                    let is_wrong = !templates.faults_in(text, &node.place, TextKind::Value).is_empty();
                    (is_wrong && !Templates::may_pass_by(text, false)) || self.lacks_within(text, false, depth - 1)
                })
            }
            Some(_) => false,
        })
    }

    fn certain<T>(&self, render: impl FnOnce(&Templates) -> Result<T, Problem>) -> Option<Result<T, Problem>> {
        self.has_guessed.store(false, Ordering::Relaxed);
        let answer = render(&self.scope.run.templates);
        (!self.has_guessed.load(Ordering::Relaxed)).then_some(answer)
    }

    fn guess<T: Default>(&self) -> T {
        self.has_guessed.store(true, Ordering::Relaxed);
        T::default()
    }
}

impl Scope for Trial<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        // These render other variables, with their lookups.
        if matches!(name, "hostvars" | "vars") {
            return self.guess();
        }
        match self.scope.get(name) {
            value if (self.may_differ)(name, value.is_some()) => self.guess(),
            Some(Variable::Source(node)) if looks_outside(&node) => self.guess(),
            value => value,
        }
    }

    fn names(&self) -> Vec<String> {
        self.guess()
    }

    fn alike(&self) -> Vec<String> {
        Vec::new()
    }

    fn hosts(&self, _: &str) -> Option<Vec<String>> {
        self.guess()
    }

    fn of_host(&self, _: &str) -> Option<Variables> {
        self.guess()
    }

    fn decrypted(&self, text: &str) -> Option<Result<String, String>> {
        self.scope.decrypted(text)
    }
}

/// Whether a template in the value depends on more than variables.
pub(super) fn looks_outside(node: &Node) -> bool {
    let mut texts = Vec::new();
    texts_of(node, &mut texts);
    texts.iter().any(|(text, _)| Templates::looks_outside(text, false))
}
