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

/// The result of a list of conditions that must all hold.
#[derive(Default)]
pub struct Judged {
    /// The index of the first condition that does not hold; later ones were not evaluated.
    pub unmet: Option<usize>,
    /// What the operator should know about those that were.
    pub warnings: Vec<String>,
}

impl Judged {
    fn of(verdict: &Verdict, conditions: &[Expression]) -> Self {
        let loose = verdict.loose.iter().filter_map(|(index, kind)| {
            let Expression { place, text } = conditions.get(*index)?;
            Some(format!("{place}: the condition `{text}` gives {kind}, not true or false"))
        });
        Self { unmet: verdict.unmet, warnings: loose.collect() }
    }

    fn of_one(holds: bool, warning: Option<String>) -> Self {
        Self { unmet: (!holds).then_some(0), warnings: Vec::from_iter(warning) }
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
    /// Whether a text that says "no" fails a condition in which it counts as true, as in `not x`. Otherwise that is a warning.
    pub is_strict: bool,
}

impl<'a> Evaluator<'a> {
    pub(crate) fn of(call: &Call<'a>) -> Self {
        Self {
            templates: call.templates,
            scope: call.scope,
            origins: call.fleet.kept().of(),
            host: call.host,
            is_strict: false,
        }
    }

    /// Evaluates conditions like [`Templates::judge`]. A text that a condition in braces gives is a condition itself.
    ///
    /// # Errors
    /// Those of [`Templates::judge`], and such a text that the operator did not write.
    pub fn judge(&self, conditions: &[Expression]) -> Result<Judged, Problem> {
        if !conditions.iter().any(Expression::is_in_braces)
            && let Ok(verdict) = self.templates.judge(conditions, self.scope)
        {
            return Ok(Judged::of(&verdict, conditions));
        }
        let mut all = Judged::default();
        for (index, condition) in conditions.iter().enumerate() {
            let one = self.judge_one(condition)?;
            all.warnings.extend(one.warnings);
            if one.unmet.is_some() {
                all.unmet = Some(index);
                break;
            }
        }
        Ok(all)
    }

    fn judge_one(&self, condition: &Expression) -> Result<Judged, Problem> {
        let Expression { place, text } = condition;
        let direct = self.as_written(condition);
        let value = match &direct {
            Ok(judged) if condition.is_in_braces() && !judged.warnings.is_empty() => {
                self.templates.evaluate(condition, self.scope)?
            }
            // Several templates are not an expression, but they may give a bool.
            Err(_) if is_all_template(text) => self.templates.value(&text_node(place, text), self.scope)?,
            _ => return direct,
        };
        match value {
            Value::Bool(holds) if direct.is_err() && !condition.is_bare() => Ok(Judged::of_one(holds, None)),
            Value::String(given) if truth(given.trim()).is_none() && !given.is_empty() => {
                if !self.is_written(&given, text) {
                    return Err(untrusted(place));
                }
                self.as_written(&expression(place, &given))
            }
            _ => direct,
        }
    }

    fn as_written(&self, condition: &Expression) -> Result<Judged, Problem> {
        let conditions = std::slice::from_ref(condition);
        match self.templates.judge(conditions, self.scope) {
            Ok(verdict) => Ok(Judged::of(&verdict, conditions)),
            Err(problem) if self.is_strict => Err(problem),
            // If the condition has a value, the problem is a text that says "no".
            Err(problem) => match self.templates.evaluate(condition, self.scope) {
                Ok(Value::Bool(holds)) => Ok(Judged::of_one(holds, Some(problem.to_string()))),
                _ => Err(problem),
            },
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

/// Returns a message with Ansible's words for what is undefined or is not a condition, which playbooks look for.
#[must_use]
pub fn as_registered(message: &str) -> String {
    if message.contains("` must be an expression or a list of them") {
        return "Conditional expressions must be strings.".to_owned();
    }
    let parts = message.split_once("` is not defined").and_then(|(head, after)| Some((head.rsplit_once('`')?, after)));
    let Some(((before, name), after)) = parts else { return message.to_owned() };
    match name.rsplit_once('.') {
        Some((owner, part)) => format!("{before}'{owner}' has no attribute '{part}'{after}"),
        None => format!("{before}'{name}' is undefined{after}"),
    }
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
