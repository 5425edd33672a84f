//! The `group_vars` and `host_vars` beside an imported playbook, which its plays see in place of those beside the run's playbook.

use std::collections::HashMap;
use std::fmt;
use std::path::{Path, PathBuf};

use elsa::sync::FrozenMap;

use crate::inventory::{Inventory, InventoryError, Problem, Vars};

/// Prefixes of variables by which guards find and ask the members of clusters.
const OF_GUARDS: [&str; 2] = ["quorate_", "etcd_"];

/// The inventory variables of all hosts, as they are in one folder.
pub(crate) struct InFolder {
    pub(crate) vars: HashMap<String, Vars>,
    /// The encrypted files of each host that no password opens.
    pub(crate) locked: HashMap<String, Vec<Problem>>,
}

/// The result of reading a folder; `None` if hosts have the same variables there as beside the run's playbook.
pub(crate) type Read = Option<Result<InFolder, InventoryError>>;

/// The variables of one inventory in other folders. Each folder is read when it is first needed.
#[derive(Default)]
pub(crate) struct Beside(FrozenMap<PathBuf, Box<Read>>);

impl fmt::Debug for Beside {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Beside").finish_non_exhaustive()
    }
}

/// An inventory as it was read for the run's playbook.
#[derive(Clone, Copy)]
pub(crate) struct AtTop<'t> {
    pub(crate) inventory: &'t Inventory,
    pub(crate) vars: &'t HashMap<String, Vars>,
}

impl Beside {
    /// Returns the variables in a folder.
    pub(crate) fn of(&self, top: AtTop<'_>, folder: &Path) -> &Read {
        self.0.get(folder).unwrap_or_else(|| self.0.insert(folder.to_path_buf(), Box::new(read(top, folder))))
    }
}

fn read(top: AtTop<'_>, folder: &Path) -> Read {
    let own = top.inventory.playbook_dir()?;
    if folder == own || !(has_variables(folder) || has_variables(own)) || is_same(folder, own) {
        return None;
    }
    // A guard must not lose sight of a member because a play is in another folder.
    let is_of_guards = |name: &String| OF_GUARDS.iter().any(|prefix| name.starts_with(prefix));
    let keeps_own = top.vars.values().flat_map(Vars::keys).any(is_of_guards);
    let folders: Vec<PathBuf> = keeps_own.then_some(own).into_iter().chain([folder]).map(Path::to_path_buf).collect();
    Some(top.inventory.beside(&folders).map(|inventory| InFolder {
        vars: top.vars.keys().map(|host| (host.clone(), inventory.host_vars(host))).collect(),
        locked: top.vars.keys().map(|host| (host.clone(), inventory.locked_files(Some(host)))).collect(),
    }))
}

fn has_variables(folder: &Path) -> bool {
    ["group_vars", "host_vars"].iter().any(|name| folder.join(name).is_dir())
}

fn is_same(one: &Path, other: &Path) -> bool {
    one.canonicalize().is_ok_and(|one| other.canonicalize().is_ok_and(|other| one == other))
}
