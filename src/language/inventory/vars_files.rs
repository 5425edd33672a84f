//! `group_vars/` and `host_vars/`, beside the inventory and beside the playbook.
//!
//! The rules are those of ansible-core 2.21 (`plugins/vars/host_group_vars.py`, `parsing/dataloader.py:find_vars_files`).

use std::collections::HashSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use super::file::{self, FOLDER_DEPTH, InventoryError, is_host_list, sorted};
use super::hosts::{Inventory, Surroundings, Vars, Warning, check_variable};
use super::rules::has_ending;
use super::vars_plugins::{self, Base, Layer, Wanted};
use super::{Entry, NodeValue, Problem, from_yaml, groups, merging};

/// Reads the variables of every host and group, except those that are in `known`.
///
/// # Errors
/// The first file that can't be read or is not a mapping, or a vars plugin that fails.
pub(super) fn read_into(
    inventory: &mut Inventory,
    known: Option<&Inventory>,
    warnings: &mut Vec<Warning>,
) -> Result<(), InventoryError> {
    let around = inventory.surroundings.clone();
    let of_inventory = inventory_bases(&around.sources).into_iter().map(|path| Base { path, of_playbook: false });
    let of_playbook = around.playbook.iter().map(|path| Base { path: path.clone(), of_playbook: true });
    let bases: Vec<Base> = of_inventory.chain(of_playbook).collect();
    let wanted = wanted(inventory, known);
    let mut given = vars_plugins::run(inventory, &bases, &wanted, warnings)?.into_iter();
    for base in &bases {
        let (before, after) = given.next().map(|given| (given.before, given.after)).unzip();
        add_layer(inventory, before, base, &wanted);
        if around.rules.reads_vars_files {
            add_files(inventory, &around, base, &wanted, warnings)?;
        }
        add_layer(inventory, after, base, &wanted);
    }
    Ok(())
}

fn wanted(inventory: &Inventory, known: Option<&Inventory>) -> Wanted {
    let groups = inventory.group_names().filter(|name| known.is_none_or(|known| !known.groups.contains_key(*name)));
    let hosts = inventory.host_names().filter(|name| known.is_none_or(|known| !known.hosts.contains_key(*name)));
    let implicit = if known.is_none() { inventory.implicit_names() } else { Vec::new() };
    Wanted {
        groups: groups.map(str::to_owned).collect(),
        hosts: hosts.map(str::to_owned).chain(implicit.into_iter().map(str::to_owned)).collect(),
    }
}

/// Adds what `group_vars` and `host_vars` in one folder have.
fn add_files(
    inventory: &mut Inventory,
    around: &Surroundings,
    base: &Base,
    wanted: &Wanted,
    warnings: &mut Vec<Warning>,
) -> Result<(), InventoryError> {
    let groups = Folder::open(base.path.join("group_vars"), around)?;
    let hosts = Folder::open(base.path.join("host_vars"), around)?;
    for name in &wanted.groups {
        let mut locked = Vec::new();
        let vars = groups.vars_of(name, &mut locked, warnings)?;
        add_to_group(inventory, name, vars, locked, base);
    }
    for name in &wanted.hosts {
        let mut locked = Vec::new();
        let vars = hosts.vars_of(name, &mut locked, warnings)?;
        add_to_host(inventory, name, vars, locked, base);
    }
    Ok(())
}

/// Adds what vars plugins have given for one folder.
fn add_layer(inventory: &mut Inventory, layer: Option<Layer>, base: &Base, wanted: &Wanted) {
    let Some(Layer { mut groups, hosts }) = layer else { return };
    for name in &wanted.groups {
        add_to_group(inventory, name, groups.remove(name).unwrap_or_default(), Vec::new(), base);
    }
    for (name, vars) in hosts {
        add_to_host(inventory, &name, vars, Vec::new(), base);
    }
}

/// Adds even empty variables: their position in the list gives their precedence over those of other groups.
fn add_to_group(inventory: &mut Inventory, name: &str, vars: Vars, locked: Vec<Problem>, base: &Base) {
    if let Some(group) = inventory.groups.get_mut(name) {
        group.files.add(vars, locked, base.of_playbook);
    }
}

fn add_to_host(inventory: &mut Inventory, name: &str, vars: Vars, locked: Vec<Problem>, base: &Base) {
    // Most hosts have no file, and a hundred thousand of them would take 40 MB for nothing.
    if vars.is_empty() && locked.is_empty() {
        return;
    }
    if let Some(host) = inventory.hosts.get_mut(name) {
        host.files.get_or_insert_default().add(vars, locked, base.of_playbook);
    } else if let Some(name) = inventory.implicit_names().into_iter().find(|implicit| *implicit == name) {
        inventory.of_implicit.entry(name).or_default().add(vars, locked, base.of_playbook);
    }
}

/// Returns the folders that may contain `group_vars` and `host_vars`: a source that is a folder, or the folder of a source file.
///
/// A folder that occurs twice counts at its later position, where it would take precedence anyway.
pub(super) fn inventory_bases(sources: &[PathBuf]) -> Vec<PathBuf> {
    let mut bases: Vec<PathBuf> = Vec::new();
    for source in sources.iter().filter(|source| !is_host_list(source)) {
        let base = match source.parent() {
            _ if source.is_dir() => source.clone(),
            Some(folder) if !folder.as_os_str().is_empty() => folder.to_path_buf(),
            _ => PathBuf::from("."),
        };
        bases.retain(|known| *known != base);
        bases.push(base);
    }
    bases
}

/// A `group_vars` or `host_vars` folder with the names in it, so that 10 000 hosts do not need one disk access each.
struct Folder<'v> {
    path: PathBuf,
    names: HashSet<OsString>,
    around: &'v Surroundings,
}

/// The variables of one name while its files are read.
struct Found<'f> {
    vars: Vars,
    /// The encrypted files that no password opens.
    locked: &'f mut Vec<Problem>,
    warnings: &'f mut Vec<Warning>,
    around: &'f Surroundings,
}

impl<'v> Folder<'v> {
    fn open(path: PathBuf, around: &'v Surroundings) -> Result<Self, InventoryError> {
        let mut names = HashSet::new();
        if path.is_dir() {
            names.extend(sorted(&path)?.iter().filter_map(|entry| entry.file_name().map(OsString::from)));
        }
        Ok(Self { path, names, around })
    }

    /// Reads the variables of one name, from the first that exists of `name`, `name.yml`, `name.yaml` and `name.json` only.
    fn vars_of(
        &self,
        name: &str,
        locked: &mut Vec<Problem>,
        warnings: &mut Vec<Warning>,
    ) -> Result<Vars, InventoryError> {
        let mut found = Found { vars: Vars::new(), locked, warnings, around: self.around };
        let endings = [""].into_iter().chain(self.around.rules.vars_endings.iter().map(String::as_str));
        let candidates = endings.map(|ending| OsString::from(format!("{name}{ending}")));
        let mut there = candidates.filter(|candidate| self.names.contains(candidate));
        let Some(first) = there.next() else { return Ok(found.vars) };
        let path = self.path.join(first);
        for shadowed in there {
            let shadowed = self.path.join(shadowed);
            let message = format!("{} is not read, because {} exists", shadowed.display(), path.display());
            found.warnings.push(Warning { message, place: None });
        }
        if path.is_dir() {
            read_folder(&path, 0, &mut found)?
        } else {
            read_file(&path, &mut found)?
        }
        Ok(found.vars)
    }
}

/// Reads all variables files of a folder in order, of which the last wins, and its subfolders unless their name has a dot.
fn read_folder(folder: &Path, depth: usize, found: &mut Found<'_>) -> Result<(), InventoryError> {
    if depth > FOLDER_DEPTH {
        let message = format!("more than {FOLDER_DEPTH} levels of nested folders");
        return Err(InventoryError::file(folder, message, "look for a link to a parent folder"));
    }
    for path in sorted(folder)? {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if name.starts_with('.') || name.ends_with('~') {
            continue;
        }
        let extension = path.extension();
        if path.is_dir() {
            if extension.is_none() {
                read_folder(&path, depth + 1, found)?;
            }
        } else if extension.is_none() || has_ending(&path, &found.around.rules.vars_endings) {
            read_file(&path, found)?;
        }
    }
    Ok(())
}

fn read_file(path: &Path, found: &mut Found<'_>) -> Result<(), InventoryError> {
    let Surroundings { vault, rules, .. } = found.around;
    let source = match vault.source(file::read(path, false, rules, found.warnings)?) {
        Ok(source) => source,
        Err(problem) => {
            found.locked.push(problem);
            return Ok(());
        }
    };
    let root = from_yaml(&source)?;
    vault.hide(&root);
    let entries = match root.value {
        NodeValue::Null => return Ok(()),
        NodeValue::Sequence(items) if items.is_empty() => return Ok(()),
        NodeValue::Mapping(entries) => entries,
        _ => {
            let message = format!("a variables file must be a mapping, found {}", groups::kind(&root));
            return Err(Problem::new(&root.place, message).into());
        }
    };
    for Entry { key, key_place, value } in entries {
        check_variable(&key, &key_place, &value, rules, found.warnings)?;
        merging::set(&mut found.vars, &key, value, rules.merges_hashes);
    }
    Ok(())
}
