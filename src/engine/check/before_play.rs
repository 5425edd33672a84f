//! The variables of a play before it starts: no host has failed, and no task has set anything.

use std::collections::HashSet;
use std::sync::Arc;

use crate::engine::run::options::VarsRoot;
use crate::engine::run::prepared::{Planned, Run};
use crate::engine::run::scope::{HostScope, Lists, PlayScope};
use crate::engine::run::store::Store;
use crate::inventory::Node;
use crate::playbook::{Play, Scope as _};

/// A play that has not started.
pub(crate) struct BeforePlay<'r> {
    pub(super) run: &'r Run,
    pub(super) play: &'r Play,
    pub(super) planned: &'r Planned,
    lists: Lists,
    store: Store,
}

impl<'r> BeforePlay<'r> {
    pub(crate) fn of(run: &'r Run, play: &'r Play, planned: &'r Planned) -> Self {
        let hosts: Arc<[String]> = planned.hosts.as_slice().into();
        let lists = Lists {
            all: Arc::clone(&hosts),
            live: Arc::clone(&hosts),
            batch: hosts,
            roles: play.roles.clone(),
            ..Lists::default()
        };
        Self { run, play, planned, lists, store: Store::default() }
    }

    /// Returns the variables of one host.
    pub(crate) fn scope<'s>(&'s self, host: &'s str) -> HostScope<'s> {
        let play = PlayScope::of(self.play, self.planned, &self.lists);
        HostScope { play: Some(play), ..HostScope::new(self.run, &self.store, host) }
    }

    /// Whether the play gathers facts with other modules than `setup`, which may return any.
    pub(super) fn has_own_fact_modules(&self) -> bool {
        self.distinct_scopes().any(|scope| scope.get("ansible_facts_modules").is_some())
    }

    /// Returns the variables of the first of all hosts that have them from the same lines of the inventory.
    pub(super) fn distinct_scopes(&self) -> impl Iterator<Item = HostScope<'_>> {
        let options = &self.run.options;
        let may_differ =
            !self.play.vars_files.is_empty() || options.merges_hashes || options.vars_root == VarsRoot::Role;
        let mut seen = HashSet::new();
        self.scopes().filter(move |scope| {
            let vars = self.run.vars_of(scope.host, Some(&self.planned.folder)).filter(|_| !may_differ);
            let line = |node: &Node| (Arc::as_ptr(&node.place.source).addr(), node.place.start);
            vars.is_none_or(|vars| seen.insert(vars.values().map(line).collect::<Vec<_>>()))
        })
    }

    /// Returns the variables of each host of the play.
    pub(super) fn scopes(&self) -> impl Iterator<Item = HostScope<'_>> {
        self.planned.hosts.iter().map(|host| self.scope(host))
    }
}
