//! Names the undefined part of a list or a mapping. A template may make such a value; it fails only when the value leaves the engine.

use minijinja::ErrorKind;
use minijinja::value::Value;

use super::super::data::to_json;
use super::super::failure::Failure;
use super::super::fault::{Circumstances, Spot, undefined_part};
use super::super::reading;
use super::super::scope::Variable;
use super::super::tokens::{expressions, is_template};
use super::Frame;
use crate::inventory::{Node, NodeValue, Place};

impl Frame<'_> {
    /// Returns the failure for the first undefined part in the value of a node, if that part can be found.
    pub(in super::super) fn undefined_in(&self, node: &Node) -> Option<Failure> {
        match &node.value {
            NodeValue::String(text, _) if is_template(text) && self.node(node).is_ok_and(|value| has_hole(&value)) => {
                self.undefined_in_text(text, &node.place, false)
            }
            NodeValue::Sequence(items) => items.iter().find_map(|item| self.undefined_in(item)),
            NodeValue::Mapping(entries) => entries.iter().find_map(|entry| self.undefined_in(&entry.value)),
            _ => None,
        }
    }

    /// Returns the failure for the first undefined part in a text with templates, or with `bare` an expression, or in the variables that it uses.
    pub(in super::super) fn undefined_in_text(&self, text: &str, place: &Place, bare: bool) -> Option<Failure> {
        let (defined, unrendered) = self.variables(&reading::read(text, bare).names, false);
        let seen = Circumstances { defined: &defined, unrendered: &unrendered, ..Circumstances::none(self.scope) };
        let spot = Spot { place, whole: text, offset: 0, literal: false };
        let own = expressions(text, bare).into_iter().find_map(|expression| undefined_part(expression, spot, &seen));
        own.or_else(|| {
            defined.iter().filter(|(_, value)| has_hole(value)).find_map(|(name, _)| self.undefined_in_variable(name))
        })
    }

    fn undefined_in_variable(&self, name: &str) -> Option<Failure> {
        let Some(Variable::Source(node)) = self.scope.get(name).filter(|_| self.way_back_to(name).is_none()) else {
            return None;
        };
        self.open.borrow_mut().push(name.to_owned());
        let failure = self.undefined_in(&node);
        self.open.borrow_mut().pop();
        failure
    }
}

fn has_hole(value: &Value) -> bool {
    to_json(value).is_err_and(|error| error.kind() == ErrorKind::UndefinedError)
}
