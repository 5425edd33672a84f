//! Expressions that a template gives, as in `when: "{{ rule }}"`, `that: "{{ rules }}"` and `debug: var="{{ item }}"`.
//!
//! Such a text is evaluated only if the operator wrote it. What a host returned, or what a template put together, is data.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value;

use crate::Call;
use crate::inventory::{Node, NodeValue, Place, Problem, ScalarStyle, truth};
use crate::playbook::template::{Verdict, is_template};
use crate::playbook::{Expression, Scope, Templates, Variable, inlined, is_all_template};

/// The values of the playbook that each variable of a host was made from.
type OfHost = HashMap<String, Vec<Arc<Node>>>;

/// What the variables that tasks have set were made from, by host.
#[derive(Default)]
pub struct Origins(Mutex<HashMap<String, OfHost>>);

impl Origins {
    /// Notes that a variable of a host is made from these values of the playbook.
    pub fn note(&self, host: &str, name: &str, nodes: Vec<Arc<Node>>) {
        self.0.lock().entry(host.to_owned()).or_default().insert(name.to_owned(), nodes);
    }

    fn of(&self, host: &str, name: &str) -> Vec<Arc<Node>> {
        self.0.lock().get(host).and_then(|known| known.get(name)).cloned().unwrap_or_default()
    }
}

/// Evaluates conditions with the variables of one host.
pub struct Evaluator<'a> {
    /// The template engine.
    pub templates: &'a Templates,
    /// The variables.
    pub scope: &'a dyn Scope,
    /// What those variables were made from that tasks have set.
    pub origins: Arc<Origins>,
    /// The host.
    pub host: &'a str,
}

impl<'a> Evaluator<'a> {
    pub(crate) fn of(call: &Call<'a>) -> Self {
        Self { templates: call.templates, scope: call.scope, origins: call.fleet.kept().of(), host: call.host }
    }

    /// Evaluates conditions like [`Templates::judge`]. A text that a condition in braces gives is a condition itself.
    ///
    /// # Errors
    /// Those of [`Templates::judge`], and such a text that the operator did not write.
    pub fn judge(&self, conditions: &[Expression]) -> Result<Verdict, Problem> {
        if !conditions.iter().any(Expression::is_in_braces) {
            return self.templates.judge(conditions, self.scope);
        }
        let mut all = Verdict { unmet: None, loose: Vec::new() };
        for (index, condition) in conditions.iter().enumerate() {
            let verdict = self.judge_one(condition)?;
            all.loose.extend(verdict.loose.iter().map(|(_, kind)| (index, *kind)));
            if !verdict.holds() {
                all.unmet = Some(index);
                break;
            }
        }
        Ok(all)
    }

    fn judge_one(&self, condition: &Expression) -> Result<Verdict, Problem> {
        let Expression { place, text } = condition;
        let direct = self.templates.judge(std::slice::from_ref(condition), self.scope);
        let value = match &direct {
            Ok(verdict) if condition.is_in_braces() && !verdict.loose.is_empty() => {
                self.templates.evaluate(condition, self.scope)?
            }
            // Several templates are not an expression, but they may give one.
            Err(_) if is_all_template(text) => self.templates.value(&text_node(place, text), self.scope)?,
            _ => return direct,
        };
        match value {
            Value::Bool(holds) => Ok(Verdict { unmet: (!holds).then_some(0), loose: Vec::new() }),
            Value::String(given) if truth(given.trim()).is_none() && !given.is_empty() => {
                if !self.is_written(&given, text) {
                    return Err(untrusted(place));
                }
                self.templates.judge(&[expression(place, &given)], self.scope)
            }
            _ => direct,
        }
    }

    /// Returns the value of a template as the operator wrote it, if the template only names a variable: the templates in it are not yet rendered.
    #[must_use]
    pub fn followed(&self, node: &Node) -> Node {
        let (mut node, mut seen) = (node.clone(), HashSet::new());
        while let Some(name) = only_variable(&node).filter(|name| seen.insert(name.clone())) {
            let Some(Variable::Source(value)) = self.scope.get(&name) else { break };
            node = value;
        }
        node
    }

    /// Marks all in a value that the template has given as data, but for the texts without templates that the operator wrote.
    pub fn mark_data(&self, node: &mut Node, template: &str) {
        match &mut node.value {
            NodeValue::Sequence(items) => items.iter_mut().for_each(|item| self.mark_data(item, template)),
            NodeValue::String(text, _) if !is_template(text) && self.is_written(text, template) => {}
            NodeValue::String(..) | NodeValue::Mapping(_) => node.tag = Some("!unsafe".to_owned()),
            _ => {}
        }
    }

    /// Returns whether the operator wrote this very text in one of the variables that a template uses, directly or through others.
    pub(crate) fn is_written(&self, text: &str, template: &str) -> bool {
        let mut open: Vec<String> = words(template).collect();
        let mut seen = HashSet::new();
        while let Some(name) = open.pop() {
            if !seen.insert(name.clone()) {
                continue;
            }
            let mut nodes = self.origins.of(self.host, &name);
            if let Some(Variable::Source(node)) = self.scope.get(&name) {
                nodes.push(Arc::new(node));
            }
            if nodes.iter().any(|node| has_text(node, text, &mut open)) {
                return true;
            }
        }
        // This lookup gives the names of variables.
        seen.contains("varnames") && self.scope.get(text).is_some()
    }
}

/// Returns whether the message of a template's failure says that something is undefined.
#[must_use]
pub fn is_about_undefined(message: &str) -> bool {
    message.contains("undefined") || message.contains("is not defined")
}

/// Returns the problem with a text that is data, where an expression must be.
pub(crate) fn untrusted(place: &Place) -> Problem {
    let message =
        "an untrusted template or expression: only a text that is written in a playbook or an inventory is evaluated";
    Problem::new(place, message).help("write the expression itself here, without braces")
}

/// Returns a text as a condition. Templates in its quotes become a part of it.
pub(crate) fn expression(place: &Place, text: &str) -> Expression {
    let text = text.trim();
    Expression { place: place.clone(), text: inlined(text).unwrap_or_else(|| text.to_owned()) }
}

pub(crate) fn text_node(place: &Place, text: &str) -> Node {
    Node::new(place, NodeValue::String(text.to_owned(), ScalarStyle::Quoted))
}

/// Returns the name of the variable if a value is only `{{ name }}`.
fn only_variable(node: &Node) -> Option<String> {
    let name = node.as_str().filter(|_| node.tag.is_none())?.trim().strip_prefix("{{")?.strip_suffix("}}")?.trim();
    name.chars().all(is_in_name).then(|| name.to_owned())
}

/// Returns whether a text is written in a value, as a scalar or a key. Adds the words of the templates in it to `names`.
fn has_text(node: &Node, wanted: &str, names: &mut Vec<String>) -> bool {
    match &node.value {
        _ if node.tag.is_some() => false,
        NodeValue::String(text, _) if is_template(text) => {
            names.extend(words(text));
            false
        }
        NodeValue::String(text, _) => text == wanted,
        NodeValue::Sequence(items) => items.iter().any(|item| has_text(item, wanted, names)),
        NodeValue::Mapping(entries) => {
            entries.iter().any(|entry| entry.key == wanted || has_text(&entry.value, wanted, names))
        }
        _ => false,
    }
}

/// Returns the words of a template, among which are the variables that it uses.
fn words(template: &str) -> impl Iterator<Item = String> {
    template.split(|c| !is_in_name(c)).filter(|word| !word.is_empty()).map(str::to_owned)
}

fn is_in_name(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}
