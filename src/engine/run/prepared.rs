//! A run that has passed the static checks.

use std::collections::{BTreeSet, HashMap};
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use elsa::sync::FrozenVec;
use parking_lot::Mutex;

use crate::inventory::{Growth, Inventory, Problem, Vars};
use crate::modules::AllGuards;
use crate::playbook::{Play, Playbook, Templates};

use super::beside::{AtTop, Beside, Read};
use super::options::Options;
use super::vars_files::VarsFiles;

/// A playbook, an inventory and the operator's options, after the static checks.
#[derive(Debug)]
pub struct Run {
    pub(crate) playbook: Playbook,
    pub(crate) inventory: Inventory,
    pub(crate) options: Options,
    pub(crate) templates: Templates,
    /// The merged inventory variables of every host.
    pub(crate) vars: HashMap<String, Vars>,
    /// These variables as they are in other folders than the playbook's.
    beside: Beside,
    /// The number of plays that have started.
    started: AtomicUsize,
    /// For each play, its hosts and the variables from `vars_files`.
    pub(crate) plays: Vec<Planned>,
    /// Warnings: what is not wrong, but the operator should know.
    pub(crate) warnings: Vec<String>,
    /// What is wrong with tasks that may be skipped.
    pub(crate) doubts: Vec<Problem>,
    /// What looks wrong, but may never matter.
    pub(crate) cautions: Vec<Problem>,
    /// The guards that are built in or described in the inventory.
    pub(crate) guards: AllGuards,
    /// The inventory after each task that added hosts or groups.
    pub(crate) worlds: Worlds,
}

/// One play, as prepared for the run.
#[derive(Debug, Default)]
pub struct Planned {
    /// The play's name.
    pub name: String,
    /// The play's hosts, after `--limit`, and in order.
    pub hosts: Vec<String>,
    /// Why the play has no hosts, if it has none.
    pub skipped: Option<String>,
    /// Why the play has no hosts, with the place of its pattern.
    pub(crate) without_hosts: Option<Problem>,
    /// The part of its pattern that matches nothing, if there is one.
    pub(crate) mismatch: Option<Problem>,
    /// The variables from `vars_files`.
    pub(crate) files: VarsFiles,
    /// The folder of the playbook that contains it, if it was imported; otherwise that of the run's playbook.
    pub(crate) folder: PathBuf,
}

impl Run {
    /// Returns a run whose plays have no hosts yet, for the static checks to complete.
    pub(crate) fn unchecked(playbook: Playbook, inventory: Inventory, options: Options, guards: AllGuards) -> Self {
        let templates =
            Templates::default().with_vault(options.vault.clone()).with_extensions(&options.jinja_extensions);
        Self {
            templates: templates.with_ansible(options.search.ansible.clone()),
            vars: inventory.host_names().map(|host| (host.to_owned(), inventory.host_vars(host))).collect(),
            warnings: playbook.warnings.iter().map(ToString::to_string).collect(),
            beside: Beside::default(),
            started: AtomicUsize::new(0),
            plays: Vec::new(),
            doubts: Vec::new(),
            cautions: Vec::new(),
            worlds: Worlds::default(),
            playbook,
            inventory,
            options,
            guards,
        }
    }

    /// Returns the inventory, with the hosts and groups that tasks have added.
    pub(crate) fn inventory(&self) -> &Inventory {
        self.worlds.last().map_or(&self.inventory, |world| &world.inventory)
    }

    /// Returns the merged variables of all hosts, with those beside the run's playbook.
    pub(crate) fn vars(&self) -> &HashMap<String, Vars> {
        self.worlds.last().map_or(&self.vars, |world| &world.vars)
    }

    /// Returns the inventory variables of the host, if it is in the inventory or means this machine. They include those in a folder; without
    /// one, in that of the running play.
    pub(crate) fn vars_of(&self, host: &str, folder: Option<&Path>) -> Option<&Vars> {
        let running = || self.plays.get(self.started.load(Ordering::Relaxed).checked_sub(1)?);
        let folder = folder.or_else(|| running().map(|planned| planned.folder.as_path()));
        let in_folder = folder.and_then(|folder| self.in_folder(folder).as_ref()?.as_ref().ok());
        in_folder.map_or_else(|| self.vars(), |found| &found.vars).get(host)
    }

    /// Reads the variables of all hosts with the `group_vars` and `host_vars` in a folder.
    pub(crate) fn in_folder(&self, folder: &Path) -> &Read {
        let beside = self.worlds.last().map_or(&self.beside, |world| &world.beside);
        beside.of(AtTop { inventory: self.inventory(), vars: self.vars() }, folder)
    }

    /// Notes that the play with this number, from 0, starts.
    pub(crate) fn start_play(&self, number: usize) {
        self.started.store(number + 1, Ordering::Relaxed);
    }

    pub(crate) fn known(&self, host: &str) -> bool {
        self.inventory().host(host).is_some()
    }

    /// Returns each play with its hosts, for `--list-hosts` and for showing what will be done.
    #[must_use]
    pub fn plays(&self) -> &[Planned] {
        &self.plays
    }

    /// Returns the playbook.
    #[must_use]
    pub fn playbook(&self) -> &Playbook {
        &self.playbook
    }

    /// Returns the warnings: what is not wrong, but the operator should know.
    #[must_use]
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Returns what is wrong with tasks that this run may skip, or whose failure it may survive. Such a task fails if it runs, before it does anything.
    #[must_use]
    pub fn doubts(&self) -> &[Problem] {
        &self.doubts
    }

    /// Returns what looks wrong but may never matter, such as an undefined name in a variable that nothing uses.
    #[must_use]
    pub fn cautions(&self) -> &[Problem] {
        &self.cautions
    }

    /// Returns the guards, with those of hosts that tasks have added.
    pub(crate) fn guards(&self) -> &AllGuards {
        self.worlds.last().map_or(&self.guards, |world| &world.guards)
    }

    /// Returns each play as written and as planned.
    pub(crate) fn each_play(&self) -> impl DoubleEndedIterator<Item = (&Play, &Planned)> {
        self.playbook.plays.iter().zip(self.plays())
    }

    /// Returns the hosts of all plays.
    pub(crate) fn hosts(&self) -> BTreeSet<&String> {
        self.plays.iter().flat_map(|play| &play.hosts).collect()
    }
}

/// An inventory, and the merged variables of its hosts.
pub(crate) struct World {
    pub(crate) inventory: Inventory,
    pub(crate) vars: HashMap<String, Vars>,
    pub(crate) guards: AllGuards,
    pub(crate) beside: Beside,
}

/// Each stays until the run ends, since running tasks may use it.
#[derive(Default)]
pub(crate) struct Worlds {
    pub(crate) all: FrozenVec<Box<World>>,
    pub(crate) plays: FrozenVec<Box<Planned>>,
    /// All that tasks have added, in order.
    pub(crate) growths: Mutex<Vec<Growth>>,
}

impl fmt::Debug for Worlds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Worlds").field("count", &self.all.len()).finish_non_exhaustive()
    }
}

impl Worlds {
    pub(crate) fn last(&self) -> Option<&World> {
        self.all.len().checked_sub(1).and_then(|last| self.all.get(last))
    }
}
