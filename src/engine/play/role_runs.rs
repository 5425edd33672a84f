//! The roles that the hosts of a batch have run. A role runs once in a play, unless it allows duplicates or gets other parameters.

use std::collections::{HashMap, HashSet};

use crate::playbook::Role;

/// The hosts of each role, by the role's identity.
#[derive(Debug, Default)]
pub(super) struct RoleRuns<'b> {
    /// The hosts on which one of the role's tasks has run. A task that was skipped does not count.
    started: HashMap<&'b str, HashSet<String>>,
    /// Those of them that have reached the role's end since.
    completed: HashMap<&'b str, HashSet<String>>,
}

impl<'b> RoleRuns<'b> {
    pub(super) fn note_task(&mut self, role: &'b Role, host: &str) {
        let hosts = self.started.entry(&role.identity).or_default();
        if !hosts.contains(host) {
            hosts.insert(host.to_owned());
        }
    }

    pub(super) fn note_end(&mut self, role: &'b Role, host: &str) {
        if has(&self.started, role, host) {
            self.completed.entry(&role.identity).or_default().insert(host.to_owned());
        }
    }

    /// Whether a host passes over the tasks of a role.
    pub(super) fn skips(&self, role: &Role, host: &str) -> bool {
        !role.repeats && has(&self.completed, role, host)
    }
}

fn has(all: &HashMap<&str, HashSet<String>>, role: &Role, host: &str) -> bool {
    all.get(role.identity.as_str()).is_some_and(|hosts| hosts.contains(host))
}
