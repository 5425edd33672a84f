//! Why a template could not be rendered.

use std::borrow::Cow;

use minijinja::{Error, ErrorKind};

use crate::inventory::Problem;

/// Why something could not be rendered, and the sort of that failure.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{problem}")]
pub(crate) struct Failure {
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
}

/// Returns an error for wrong input.
pub(super) fn wrong(what: impl Into<Cow<'static, str>>) -> Error {
    Error::new(ErrorKind::InvalidOperation, what)
}

/// Returns the error of a template that does more than its budget allows.
pub(super) fn spent() -> Error {
    Error::from(ErrorKind::OutOfFuel)
}
