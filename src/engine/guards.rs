//! The guards of a run, and the check that they can do their work on its hosts.

use std::collections::BTreeSet;

use crate::events::Fault;
use crate::inventory::{Inventory, Place, Problem};
use crate::modules::{AllGuards, Failure, described};
use crate::transport::BoxFuture;

use super::batch::Batch;
use super::execute::Engine;
use super::fleet::PlayFleet;
use super::halt::Halt;
use super::options::Options;
use super::run::Run;
use super::walk::each_with_directives;

/// Returns the guards that are built in or described in the inventory, and what is wrong with the descriptions.
///
/// A host has the guards of all its groups. If only one value counted, as with other variables, a second group would remove the guard of the first.
pub(super) fn of(options: &Options, inventory: &Inventory) -> (AllGuards, Vec<Problem>) {
    let name = described::VARIABLE;
    let extra = options.extra.iter().find(|entry| entry.key == name).map(|entry| &entry.value);
    let values = inventory.host_names().flat_map(|host| {
        let own = inventory.host_var_everywhere(host, name);
        own.into_iter().chain(extra).map(move |value| (host, value))
    });
    AllGuards::of(options.guards, values)
}

impl Run {
    /// Returns a warning for each place in the playbook that describes guards. They belong to hosts and not to plays, so only the inventory is read.
    pub(super) fn misplaced_guards(&self) -> Vec<String> {
        let name = described::VARIABLE;
        let text = |place: &Place| format!("{place}: `{name}` has no effect in a playbook; put it into the inventory");
        let files = self.plays.iter().flat_map(|planned| planned.files.known.values());
        let mut found: BTreeSet<String> =
            files.filter_map(|vars| vars.get(name)).map(|node| text(&node.place)).collect();
        for play in &self.playbook.plays {
            each_with_directives(play, &mut |_, chain| {
                let vars = chain.iter().flat_map(|directives| &directives.vars);
                found.extend(vars.filter(|entry| entry.key == name).map(|entry| text(&entry.key_place)));
            });
        }
        found.into_iter().collect()
    }

    /// Returns the guards, with those of hosts that tasks have added.
    pub(super) fn guards(&self) -> &AllGuards {
        self.worlds.last().map_or(&self.guards, |world| &world.guards)
    }
}

impl Engine<'_> {
    /// Checks that the guards can do their work on the hosts of the run, before anything is changed.
    pub(super) async fn guards_fit(&self) -> Result<(), Halt> {
        let ask = match self.run.options.command.as_str() {
            "run" | "plan" => true,
            // A single command asks when it is about to stop something.
            "exec" => false,
            _ => return Ok(()),
        };
        let Some((guard, _)) = self.run.guards().for_any_task() else { return Ok(()) };
        let mut known = BTreeSet::new();
        for (play, planned) in self.run.playbook.plays.iter().zip(&self.run.plays) {
            let batch = Batch::new(self, play, planned, None, planned.hosts.clone());
            let (lists, chain) = (batch.lists(), [&play.directives]);
            let fleet = PlayFleet::of(&batch, &lists, &chain).as_a_guard();
            let mut each: Vec<BoxFuture<'_, Option<Failure>>> = Vec::new();
            for host in planned.hosts.iter().filter(|host| known.insert((*host).clone())) {
                let fleet = &fleet;
                each.push(Box::pin(async move { guard.fits(fleet, host, ask).await.err() }));
            }
            // A member may take long to answer.
            let unfit = tokio::select! {
                all = self.on_each(each) => all,
                () = self.interrupt.stopping() => return self.stop_if_asked(),
            };
            if let Some(failure) = unfit.into_iter().flatten().next() {
                let next =
                    "correct the guard's description in the inventory, or give it what it lacks; nothing was changed"
                        .to_owned();
                return Err(Halt { fault: Fault::Input, reason: failure.msg, next });
            }
            guard.doubts(&fleet).into_iter().for_each(|text| self.warn_once(text));
        }
        Ok(())
    }
}
