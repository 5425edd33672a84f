//! Reads the guards that the inventory describes.

use std::collections::BTreeSet;

use crate::engine::run::options::Options;
use crate::engine::run::prepared::Run;
use crate::inventory::{Inventory, Place, Problem};
use crate::modules::{AllGuards, described};

use super::walk::each_with_directives;

/// Returns the guards that are built in or described in the inventory, and what is wrong with the descriptions.
///
/// A host has the guards of all its groups. If only one value counted, as with other variables, a second group would remove the guard of the first.
pub(crate) fn guards_of(options: &Options, inventory: &Inventory) -> (AllGuards, Vec<Problem>) {
    let name = described::VARIABLE;
    let extra = options.extra.iter().find(|entry| entry.key == name).map(|entry| &entry.value);
    let values = inventory.host_names().flat_map(|host| {
        let own = inventory.host_var_everywhere(host, name);
        own.into_iter().chain(extra).map(move |value| (host, value))
    });
    AllGuards::of(options.guards, values)
}

/// Returns a warning for each place in the playbook that describes guards. They belong to hosts and not to plays, so only the inventory is read.
pub(super) fn misplaced_guards(run: &Run) -> Vec<String> {
    let name = described::VARIABLE;

    let files = run.plays.iter().flat_map(|planned| planned.files.known.values());
    let mut found: BTreeSet<String> =
        files.filter_map(|vars| vars.get(name)).map(|node| misplaced(&node.place)).collect();
    for play in &run.playbook.plays {
        each_with_directives(play, &mut |_, chain| {
            let vars = chain.iter().flat_map(|directives| &directives.vars);
            found.extend(vars.filter(|entry| entry.key == name).map(|entry| misplaced(&entry.key_place)));
        });
    }
    found.into_iter().collect()
}

fn misplaced(place: &Place) -> String {
    format!("{place}: `{}` has no effect in a playbook; put it into the inventory", described::VARIABLE)
}
