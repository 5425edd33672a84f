//! A description with the variables of one member.

use std::sync::Arc;

use serde_json::Value;

use crate::events::Fault;
use crate::guards::guard::whole_host::WholeHost;
use crate::inventory::{Node, NodeValue, Problem};
use crate::playbook::{Expression, Scope, Templates, Variable};
use crate::{Failure, Fleet};

use super::description::Description;

/// The variables that a description has beside those of the host.
const OWN: [&str; 4] = ["answer", "unit", "quorate_unit", "quorate_host_stays_up"];

/// The variables of a host, with those of its member.
struct Around<'a> {
    member: Member<'a>,
    answer: &'a Value,
}

impl Scope for Around<'_> {
    fn get(&self, name: &str) -> Option<Variable> {
        let Member { fleet, host, unit, .. } = self.member;
        let unit = (!unit.is_empty()).then(|| Value::from(unit));
        let value = match name {
            "answer" => Some(self.answer.clone()).filter(|answer| !answer.is_null()),
            // An inventory may have a variable of this name.
            "unit" => fleet.var(host, name).or(unit),
            "quorate_unit" => unit,
            "quorate_host_stays_up" => Some(Value::Bool(!WholeHost::may_go_down(fleet, host))),
            _ => fleet.var(host, name),
        };
        value.map(Variable::Data)
    }

    fn names(&self) -> Vec<String> {
        OWN.map(str::to_owned).into()
    }
}

/// A description together with the host for which it is used.
#[derive(Clone, Copy)]
pub(super) struct Member<'a> {
    pub(super) fleet: &'a dyn Fleet,
    pub(super) host: &'a str,
    /// Empty as long as the host has not been searched.
    pub(super) unit: &'a str,
    pub(super) of: &'a Arc<Description>,
}

impl<'a> Member<'a> {
    pub(super) fn in_unit(self, unit: &'a str) -> Self {
        Self { unit, ..self }
    }

    /// The failure of a description that does not fit its host.
    pub(super) fn wrong(&self, problem: &Problem) -> Failure {
        let text = problem.clone().masked().with_line();
        Failure::on(Fault::Input, self.host, text)
    }

    /// Returns a text of the description for this member.
    pub(super) fn text(&self, node: &Node, answer: &Value) -> Result<String, Failure> {
        let scope = Around { member: *self, answer };
        let text = node.as_str().unwrap_or_default();
        Templates::default().text(text, &node.place, &scope).map_err(|problem| self.wrong(&problem))
    }

    /// Returns a command of the description with its prelude, or nothing if the command is empty.
    pub(super) fn command(&self, node: &Node, answer: &Value) -> Result<String, Failure> {
        match (self.text(node, answer)?, &self.of.prelude) {
            (line, _) if line.trim().is_empty() => Ok(String::new()),
            (line, Some(prelude)) => Ok(format!("{}\n{line}", self.text(prelude, &Value::Null)?)),
            (line, None) => Ok(line),
        }
    }

    pub(super) fn holds(&self, expression: &Expression, answer: &Value) -> Result<bool, Problem> {
        let scope = Around { member: *self, answer };
        Ok(Templates::default().judge(std::slice::from_ref(expression), &scope)?.holds())
    }

    pub(super) fn value(&self, expression: &Expression, answer: &Value) -> Result<Value, Problem> {
        Templates::default().evaluate(expression, &Around { member: *self, answer })
    }

    /// Checks that the host has all variables that the description uses.
    ///
    /// # Errors
    /// The first one that it lacks, with its place.
    pub(super) fn has_variables(&self) -> Result<(), Failure> {
        let templates = Templates::default();
        for (text, place, bare) in self.of.templates() {
            let lacks = |name: &String| !OWN.contains(&name.as_str()) && self.fleet.var(self.host, name).is_none();
            if let Some(name) = templates.undeclared(text, bare).into_iter().find(lacks) {
                let place = templates.place_of(&name, text, place, bare);
                let text = match self.fleet.unreadable(self.host, &name) {
                    Some(why) => format!("`{name}` cannot be read: {why}"),
                    None => format!("`{name}` is not defined for this host"),
                };
                return Err(self.wrong(&Problem::new(&place, text)));
            }
        }
        // These are needed before the unit is known.
        self.units()?;
        self.files()?;
        if self.of.peer_port.as_ref().and_then(Node::as_str).is_some_and(|text| self.needs_unit(text, false)) {
            return Ok(());
        }
        self.peer_port().map(drop)
    }

    fn needs_unit(&self, text: &str, bare: bool) -> bool {
        let templates = Templates::default();
        let mut names = templates.undeclared(text, bare).into_iter().chain(templates.guarded(text, bare));
        names.any(|name| name == "quorate_unit" || (name == "unit" && self.fleet.var(self.host, "unit").is_none()))
    }

    /// Returns the port of connections between members, if the description has one.
    pub(super) fn peer_port(&self) -> Result<Option<u16>, Failure> {
        let Some(node) = &self.of.peer_port else { return Ok(None) };
        let port = match node.value {
            NodeValue::Int(port, _) => u16::try_from(port).ok(),
            _ => self.text(node, &Value::Null)?.trim().parse().ok(),
        };
        port.map(Some).ok_or_else(|| self.wrong(&Problem::new(&node.place, "`peer_port` must be the number of a port")))
    }

    /// Returns the files whose change restarts the member.
    pub(super) fn files(&self) -> Result<Vec<String>, Failure> {
        self.of.files.iter().map(|node| self.text(node, &Value::Null)).collect()
    }

    /// Returns the name of the member's cluster: the place of the description, unless that says more. It is not known without the unit if it depends on it.
    pub(super) fn cluster(&self) -> Result<Option<String>, Failure> {
        let Some(expression) = &self.of.cluster else { return Ok(Some(self.of.place.to_string())) };
        if self.unit.is_empty() && self.needs_unit(&expression.text, true) {
            return Ok(None);
        }
        let value = self.value(expression, &Value::Null).map_err(|problem| self.wrong(&problem))?;
        Ok(Some(value.as_str().map_or_else(|| value.to_string(), str::to_owned)))
    }

    /// Returns the names that units may have on this host; an inner list with several names is one member.
    pub(super) fn units(&self) -> Result<Vec<Vec<String>>, Failure> {
        let name = |node| {
            let name = self.text(node, &Value::Null)?.trim().to_owned();
            Ok(if name.contains('.') { name } else { name + ".service" })
        };
        self.of.units.iter().map(|names| names.iter().map(name).collect()).collect()
    }
}
