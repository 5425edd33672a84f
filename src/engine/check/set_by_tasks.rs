//! The names of variables that exist only once tasks have run.

use std::collections::BTreeSet;

use crate::engine::run::prepared::Run;
use crate::engine::run::store::FACTS;
use crate::modules;
use crate::playbook::names::{called, defines};
use crate::playbook::template::GATHERED;

/// The names of variables that tasks may set, directly or as facts.
pub(crate) struct SetByTasks(BTreeSet<String>);

impl SetByTasks {
    pub(crate) fn of(run: &Run) -> Self {
        Self(defines(&run.playbook).into_iter().chain(facts(run)).collect())
    }

    pub(crate) fn contains(&self, name: &str) -> bool {
        name == FACTS || name.strip_prefix("ansible_").is_some_and(is_gathered) || self.0.contains(name)
    }
}

fn is_gathered(fact: &str) -> bool {
    GATHERED.binary_search(&fact).is_ok()
}

/// Returns the names of the facts that the playbook's modules set.
pub(crate) fn facts(run: &Run) -> impl Iterator<Item = String> {
    let rows = called(&run.playbook).into_iter().filter_map(modules::find);
    // Those that a play gathers count as known once it does.
    let own = rows.flat_map(|row| row.facts).filter(|name| !name.starts_with("ansible_"));
    own.map(|name| (*name).to_owned())
}
