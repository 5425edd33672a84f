//! The members that were found on each host.

use std::sync::Arc;

use crate::modules::OnHost;
use crate::modules::guard::search::Found;

use super::Members;

impl Members {
    /// Whether the login on the host is root, if the host was searched.
    pub(crate) fn is_root(&self, host: &str) -> Option<bool> {
        Some(self.state().found.get(host)?.get()?.as_root)
    }

    /// Whether a member was found on the host.
    pub(crate) fn is_on(&self, host: &str) -> bool {
        let found = self.state().found.get(host).and_then(|found| found.get().cloned());
        found.is_some_and(|found| found.has_members())
    }

    /// Returns all members that were found.
    pub(crate) fn known(&self) -> Vec<OnHost> {
        let mut known = Vec::new();
        for (host, found) in &self.state().found {
            let units = found.get().map(Found::asked).unwrap_or_default();
            if !units.is_empty() {
                known.push(OnHost { host: host.clone(), units });
            }
        }
        known.sort_by(|a, b| a.host.cmp(&b.host));
        known
    }

    /// Adds a unit that turned out to be a member after its host was queried: the run has installed it.
    pub(crate) fn add_member(&self, host: &str, unit: &str) {
        let mut state = self.state();
        let known = state.found.get(host).and_then(|found| found.get().cloned()).unwrap_or_default();
        if !known.units.iter().any(|name| name == unit) {
            let mut found = known;
            found.units.push(unit.to_owned());
            state.found.insert(host.to_owned(), Arc::new(tokio::sync::OnceCell::new_with(Some(found))));
        }
    }
}
