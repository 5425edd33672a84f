//! The variables that a template sees.

use std::path::PathBuf;

use serde_json::Value;

use super::data::EngineValue;
use crate::ansible::{Ansible, Variables};
use crate::inventory::Node;

/// A variable, either written by the operator or computed.
#[derive(Clone, Debug)]
pub enum Variable {
    /// A value as the operator wrote it; it may hold templates, which are rendered when it is used.
    Source(Node),
    /// A registered value, a fact, or a result: data, never a template, whatever it looks like.
    Data(Value),
    /// Data that is already in the engine's form.
    Ready(EngineValue),
}

/// The variables that a template sees.
pub trait Scope: Send + Sync {
    /// Returns the variable with that name.
    fn get(&self, name: &str) -> Option<Variable>;
    /// Returns all names.
    fn names(&self) -> Vec<String>;
    /// Returns the names among which the one that is nearest to a misspelt name is looked for: "did you mean".
    fn alike(&self) -> Vec<String> {
        self.names()
    }
    /// Returns the folders in which lookups and templates find files, nearest first: those of the role, the playbook and the task file. Each is
    /// searched with its `files` or `templates`.
    fn folders(&self) -> Vec<PathBuf> {
        Vec::new()
    }
    /// Returns the hosts of the inventory that a pattern selects, for the lookup `inventory_hostnames`; `None` if there is no inventory.
    fn hosts(&self, _pattern: &str) -> Option<Vec<String>> {
        None
    }
    /// Returns the installed ansible-core, which has filters, tests and lookups that quorate does not have.
    fn ansible(&self) -> Option<&Ansible> {
        None
    }
    /// Returns the variables of a host of the inventory outside plays, for Ansible's own code; `None` if there is no such host.
    fn of_host(&self, _name: &str) -> Option<Variables> {
        None
    }
    /// Decrypts a text that ansible-vault has encrypted, or says why that is not possible; `None` if vaults are not supported.
    fn decrypted(&self, _text: &str) -> Option<Result<String, String>> {
        None
    }
    /// Returns the scope that this one adds to. It answers the methods below, unless this one does.
    #[doc(hidden)]
    fn outer(&self) -> Option<&dyn Scope> {
        None
    }
    /// Returns the hosts that `hostvars` lists.
    #[doc(hidden)]
    fn host_names(&self) -> Vec<String> {
        self.outer().map(Scope::host_names).unwrap_or_default()
    }
    /// Returns the variables that a host has in `hostvars`; `None` if there is no such host.
    #[doc(hidden)]
    fn host_scope(&self, host: &str) -> Option<Box<dyn Scope + '_>> {
        self.outer()?.host_scope(host)
    }
    /// Returns the host that the task is delegated to.
    #[doc(hidden)]
    fn delegate(&self) -> Option<String> {
        self.outer()?.delegate()
    }
    /// Returns the variables that the task would have on the host that it is delegated to.
    #[doc(hidden)]
    fn delegate_scope(&self) -> Option<Box<dyn Scope + '_>> {
        self.outer()?.delegate_scope()
    }
    /// Returns the setting `ansible_managed`.
    #[doc(hidden)]
    fn managed(&self) -> Option<&str> {
        self.outer()?.managed()
    }
    /// Returns the name of the task's module.
    #[doc(hidden)]
    fn module(&self) -> Option<&str> {
        self.outer()?.module()
    }
}

/// A scope without variables, for the checks before a run.
pub(super) struct OnPaper<'a>(pub(super) &'a Ansible);

impl Scope for OnPaper<'_> {
    fn get(&self, _: &str) -> Option<Variable> {
        None
    }

    fn names(&self) -> Vec<String> {
        Vec::new()
    }

    fn ansible(&self) -> Option<&Ansible> {
        Some(self.0)
    }
}
