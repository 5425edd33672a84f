//! The variables that a task has without a definition, because they show its keywords and its connection.

use serde_json::Value;

use crate::inventory::{Node, NodeValue};
use crate::playbook::{Directives, Variable};

use super::HostScope;
use crate::engine::run::nodes::Pick;

/// Pairs of names for one setting. A task sees the value under both names.
const SYNONYMS: [[&str; 2]; 7] = [
    ["ansible_host", "ansible_ssh_host"],
    ["ansible_user", "ansible_ssh_user"],
    ["ansible_port", "ansible_ssh_port"],
    ["ansible_password", "ansible_ssh_pass"],
    ["ansible_private_key_file", "ansible_ssh_private_key_file"],
    ["ansible_timeout", "ansible_ssh_timeout"],
    ["ansible_pipelining", "ansible_ssh_pipelining"],
];

/// Ansible's limit for a connection, in seconds, if nothing sets one.
const TIMEOUT: u64 = 10;

/// Returns the other name of a setting for connections.
pub(crate) fn synonym(name: &str) -> Option<&'static str> {
    let pair = SYNONYMS.iter().find(|pair| pair.contains(&name))?;
    pair.iter().copied().find(|other| *other != name)
}

impl HostScope<'_> {
    /// Returns such a variable. `hostvars` has none of them.
    pub(super) fn of_keywords(&self, name: &str) -> Option<Variable> {
        self.play.filter(|_| !self.host.is_empty())?;
        if name == "environment" {
            return Some(self.environment());
        }
        let options = &self.run.options;
        let value = self.of_synonym(name).or_else(|| match name {
            "ansible_host" | "ansible_ssh_host" => Some(self.host.into()),
            "ansible_user" | "ansible_ssh_user" => {
                self.of_keyword(|own| own.remote_user.as_ref()).or_else(|| options.user.as_deref().map(Value::from))
            }
            "ansible_private_key_file" | "ansible_ssh_private_key_file" => {
                options.identity.as_ref().map(|path| path.to_string_lossy().into())
            }
            "ansible_timeout" | "ansible_ssh_timeout" => {
                Some(options.connect_timeout.map_or(TIMEOUT, |limit| limit.as_secs()).into())
            }
            "ansible_pipelining" | "ansible_ssh_pipelining" => Some(false.into()),
            "ansible_shell_executable" => Some("/bin/sh".into()),
            "ansible_module_compression" => Some("ZIP_DEFLATED".into()),
            "ansible_connection" if self.task.is_some() => Some(self.connection()),
            _ => None,
        });
        value.map(Variable::Data)
    }

    fn environment(&self) -> Variable {
        let nodes: Vec<Node> = self.with_play().iter().flat_map(|own| own.environment.iter().cloned()).collect();
        match nodes.first().map(|first| first.place.clone()) {
            Some(place) => Variable::Source(Node::new(&place, NodeValue::Sequence(nodes))),
            None => Variable::Data(Value::Array(Vec::new())),
        }
    }

    fn of_synonym(&self, name: &str) -> Option<Value> {
        let (other, outside) = (synonym(name)?, self.outside_task()?);
        match outside.defined(other)? {
            Variable::Source(node) => outside.render(&node).ok(),
            Variable::Data(value) => Some(value),
            Variable::Ready(value) => Some(value.to_data()),
        }
    }

    fn connection(&self) -> Value {
        let usual = || if self.run.inventory().is_implicit(self.host) { "local" } else { "ssh" }.into();
        self.of_keyword(|own| own.connection.as_ref()).unwrap_or_else(usual)
    }

    fn of_keyword(&self, pick: Pick) -> Option<Value> {
        self.outside_task()?.keyword(&self.with_play(), pick).ok()?.filter(|value| !value.is_null())
    }

    /// Returns the scope in which the sources of these variables are rendered. It lacks the variables, which such a source may ask for.
    fn outside_task(&self) -> Option<Self> {
        self.task.map(|_| Self { task: None, ..self.clone() })
    }

    /// Returns the directives of the play, of the blocks and of the task.
    fn with_play(&self) -> Vec<&Directives> {
        self.play.iter().map(|play| play.directives).chain(self.chain.iter().copied()).collect()
    }
}
