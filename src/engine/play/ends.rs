//! What the results of a task mean for the next steps of its hosts.

use std::collections::BTreeSet;

use crate::engine::live::library::Inclusion;
use crate::events::{Fault, Status};

use super::outcome::TaskResult;

/// The failures that a task caused on its hosts.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ends {
    /// Hosts that failed, or count as failed because another host did.
    pub(crate) failed: BTreeSet<String>,
    /// The hosts among them that failed themselves.
    pub(crate) own: BTreeSet<String>,
    /// What hosts include by the task.
    pub(crate) included: Vec<(String, Inclusion)>,
    /// Whether `any_errors_fatal` or `run_once` extends the failure to all hosts.
    pub(crate) fatal: bool,
    /// The gravest of the hosts' faults.
    pub(crate) fault: Option<Fault>,
}

impl Ends {
    /// Adds the result of one host.
    pub(crate) fn add(&mut self, host: &str, end: &TaskResult) {
        let fault = match end.status {
            Status::Failed => {
                self.own.insert(host.to_owned());
                self.failed.insert(host.to_owned());
                end.fault.unwrap_or(Fault::Failed)
            }
            Status::Unreachable => end.fault.unwrap_or(Fault::Unreachable),
            Status::Ok => {
                self.included.extend(end.included.iter().map(|inclusion| (host.to_owned(), inclusion.clone())));
                return;
            }
            Status::Skipped | Status::Ignored => return,
        };
        self.fault = Some(self.fault.map_or(fault, |known| known.gravest(fault)));
    }
}
