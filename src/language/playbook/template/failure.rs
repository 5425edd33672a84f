//! Why a template could not be rendered.

use minijinja::value::Value;
use minijinja::{Error, ErrorKind};

use crate::inventory::Problem;

/// Why something could not be rendered, and the sort of that failure.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{problem}")]
pub(super) struct Failure {
    pub(super) sort: Sort,
    pub(super) problem: Box<Problem>,
}

/// Sorts of failures that are treated differently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sort {
    /// An undefined name, which `default` and `is defined` forgive.
    Undefined,
    /// Variables that need each other; this depends on which of them was used first, so it is never cached.
    Cycle,
    /// Something that the engine lacks, and that Ansible's Jinja may have.
    Beyond,
    /// Anything else.
    Other,
}

impl Failure {
    pub(super) fn new(sort: Sort, problem: Problem) -> Self {
        Self { sort, problem: Box::new(problem) }
    }

    /// Says what to install for a tag or a method that the engine lacks.
    pub(super) fn wanting(mut self, why_no_ansible: &str) -> Self {
        let is_lack = ["unknown statement", "has no method"].iter().any(|what| self.problem.message.contains(what));
        if is_lack && self.problem.help.is_none() {
            self.problem.help = Some(format!("this may work with ansible-core, but {why_no_ansible}"));
        }
        self
    }

    /// Whether the result of a lookup is reported as undefined.
    pub(super) fn is_of_lookup(&self) -> bool {
        self.sort == Sort::Undefined
            && ["lookup(", "query(", "`q("].iter().any(|call| self.problem.message.contains(call))
    }

    /// Turns the failure into an error that carries it through the engine.
    pub(super) fn into_error(self) -> Error {
        Error::new(ErrorKind::InvalidOperation, "a variable could not be rendered").with_source(self)
    }

    /// Turns the failure into the value of a variable, so that the engine returns it wherever the variable is used.
    pub(super) fn into_value(self) -> Value {
        Value::from(self.into_error())
    }
}
