//! Loads the sources given with `-i` into one inventory: which reader takes which source, and in which order.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::{Inventory, Surroundings, Warning};
use crate::ansible::Ansible;
use crate::inventory::entry::{Hosts, hosts_from};
use crate::inventory::file::{self, FOLDER_DEPTH, InventoryError, is_host_list, sorted};
use crate::inventory::groups::{self, Keys};
use crate::inventory::rules::{RANGES, Rules, has_ending};
use crate::inventory::skipped::Unread;
use crate::inventory::{
    Node, NodeValue, Place, Problem, Source, Vault, dynamic, from_yaml, ini, toml_groups, vars_files,
};

/// Everything that an inventory is read from.
#[derive(Clone, Debug, Default)]
pub struct Sources<'a> {
    /// Files (INI, YAML, JSON or TOML), folders of such files, and host lists with a comma in them (`h1,h2:2222,`).
    pub paths: &'a [PathBuf],
    /// The folder of the playbook, which may have `group_vars` and `host_vars`.
    pub playbook_dir: Option<&'a Path>,
    /// The passwords for files that are encrypted as a whole.
    pub vault: Vault,
    /// The installed ansible-core, which reads all sources if one of them names an inventory plugin.
    pub ansible: Ansible,
}

impl Inventory {
    /// Reads all sources into one inventory, in order, with the variables files beside them and beside the playbook.
    ///
    /// A source is a file (INI, YAML, JSON or TOML), a folder of such files, or a host list with a comma in it (`h1,h2:2222,`).
    ///
    /// # Errors
    /// Anything that is wrong in any source. Ansible warns and continues with what it has read so far; quorate does not, because a
    /// cluster with some of its members missing looks healthy.
    pub fn load(sources: &[PathBuf], playbook_dir: Option<&Path>) -> Result<(Self, Vec<Warning>), InventoryError> {
        Self::from_sources(&Sources { paths: sources, playbook_dir, ..Sources::default() })
    }

    /// Reads all sources like [`Inventory::load`], and decrypts files that are encrypted as a whole.
    ///
    /// A variables file that no password opens is left out: [`Inventory::locked_files`] tells whose variables are incomplete.
    ///
    /// # Errors
    /// Those of [`Inventory::load`], and an inventory file that no password opens.
    #[deprecated(note = "use `from_sources`")]
    pub fn load_with(
        sources: &[PathBuf],
        playbook_dir: Option<&Path>,
        vault: &Vault,
    ) -> Result<(Self, Vec<Warning>), InventoryError> {
        Self::from_sources(&Sources { paths: sources, playbook_dir, vault: vault.clone(), ..Sources::default() })
    }

    /// Reads all sources like [`Inventory::load_with`]; if one of them names an inventory plugin, an installed ansible-core reads them all.
    ///
    /// # Errors
    /// Those of [`Inventory::load_with`], and what Ansible says.
    #[deprecated(note = "use `from_sources`")]
    pub fn load_through(
        sources: &[PathBuf],
        playbook_dir: Option<&Path>,
        vault: &Vault,
        ansible: &Ansible,
    ) -> Result<(Self, Vec<Warning>), InventoryError> {
        Self::from_sources(&Sources { paths: sources, playbook_dir, vault: vault.clone(), ansible: ansible.clone() })
    }

    /// Reads all sources into one inventory, including encrypted files and those for inventory plugins.
    ///
    /// A variables file that no password opens is left out: [`Inventory::locked_files`] tells whose variables are incomplete.
    ///
    /// # Errors
    /// Those of [`Inventory::load`], an inventory file that no password opens, and what Ansible says.
    pub fn from_sources(sources: &Sources<'_>) -> Result<(Self, Vec<Warning>), InventoryError> {
        Self::from_sources_by(sources, &Rules::default())
    }

    /// Reads all sources like [`Inventory::from_sources`], by Ansible's settings.
    ///
    /// # Errors
    /// Those of [`Inventory::from_sources`], and sources that the rules need but that have nothing to read.
    pub fn from_sources_by(sources: &Sources<'_>, rules: &Rules) -> Result<(Self, Vec<Warning>), InventoryError> {
        Self::read(Surroundings {
            sources: sources.paths.to_vec(),
            playbook: sources.playbook_dir.map(Path::to_path_buf).into_iter().collect(),
            vault: sources.vault.clone(),
            ansible: sources.ansible.clone(),
            rules: Arc::new(rules.clone()),
        })
    }

    /// Reads the inventory's sources again. Hosts that tasks have added are not in the result.
    ///
    /// # Errors
    /// Those of [`Inventory::from_sources_by`], and a fault in a source that had none before.
    pub fn read_again(&self) -> Result<(Self, Vec<Warning>), InventoryError> {
        let (inventory, warnings) = Self::read(self.surroundings.clone())?;
        let is_known = |new: &Unread| self.unread.iter().any(|old| old.source == new.source && !old.is_missing);
        match inventory.unread.iter().find(|new| !new.is_missing && !is_known(new)) {
            Some(new) => {
                Err(InventoryError::file(&new.source, format!("cannot be read any more: {}", new.error), "correct it"))
            }
            None => Ok((inventory, warnings)),
        }
    }

    fn read(surroundings: Surroundings) -> Result<(Self, Vec<Warning>), InventoryError> {
        let mut loader = Loader::new(&surroundings);
        for source in &surroundings.sources {
            loader.source(source, 0)?;
        }
        if let Some((file, plugin)) = loader.plugin.take() {
            // A plugin may build on the hosts of all other sources.
            loader.inventory = Self { unread: loader.inventory.unread, ..Self::new(surroundings.clone()) };
            loader.by_ansible(&file, &plugin)?;
        }
        if surroundings.rules.needs_one_source && loader.parsed == 0 {
            let first = surroundings.sources.first().map_or(Path::new("inventory"), PathBuf::as_path);
            let why = loader.inventory.unread.first().map(|unread| format!(": {}", unread.error)).unwrap_or_default();
            let help = "give an inventory, or switch the setting `unparsed_is_failed` off";
            return Err(InventoryError::file(first, format!("no inventory was read{why}"), help));
        }
        let Loader { mut inventory, mut warnings, parsed, .. } = loader;
        inventory.has_whole_source = parsed > 0;
        let nowhere = Place::new(&Source::new("<inventory>", ""), 0, 0);
        inventory.settle(&nowhere)?;
        warnings.append(&mut inventory.doubts);
        vars_files::read_into(&mut inventory, None, &mut warnings)?;
        inventory.look_over(&mut warnings);
        inventory.shrink();
        Ok((inventory, warnings))
    }

    /// Returns the inventory with the `group_vars` and `host_vars` of these folders in place of those beside the playbook. A later folder takes
    /// precedence.
    ///
    /// # Errors
    /// The first variables file that is wrong.
    pub fn beside(&self, folders: &[PathBuf]) -> Result<Self, InventoryError> {
        let mut inventory = self.clone();
        inventory.surroundings.playbook = folders.to_vec();
        inventory.groups.values_mut().for_each(|group| group.files = super::VarsFiles::default());
        inventory.hosts.values_mut().for_each(|host| host.files = None);
        inventory.of_implicit.clear();
        vars_files::read_into(&mut inventory, None, &mut Vec::new())?;
        Ok(inventory)
    }

    /// Returns the names of the groups and hosts that can be read without a password, and without running a script or a plugin. Files with
    /// faults are skipped.
    #[doc(hidden)]
    #[must_use]
    pub fn written_names(sources: &[PathBuf], rules: &Rules) -> Vec<String> {
        let surroundings = Surroundings { rules: Arc::new(rules.clone()), ..Surroundings::default() };
        let mut loader = Loader { only_names: true, ..Loader::new(&surroundings) };
        for source in sources {
            let _ = loader.source(source, 0);
        }
        loader.inventory.group_names().chain(loader.inventory.host_names()).map(str::to_owned).collect()
    }
}

struct Loader<'s> {
    inventory: Inventory,
    warnings: Vec<Warning>,
    vault: &'s Vault,
    rules: &'s Rules,
    /// The first source that only a plugin of Ansible can read, and the place that shows it.
    plugin: Option<(PathBuf, Place)>,
    /// Whether scripts and files with faults are skipped.
    only_names: bool,
    /// The number of files and host lists that were read to their end.
    parsed: usize,
    /// The folders of which no file was read to its end.
    empty_folders: Vec<PathBuf>,
}

impl<'s> Loader<'s> {
    fn new(surroundings: &'s Surroundings) -> Self {
        Self {
            inventory: Inventory::new(surroundings.clone()),
            warnings: Vec::new(),
            vault: &surroundings.vault,
            rules: &surroundings.rules,
            plugin: None,
            only_names: false,
            parsed: 0,
            empty_folders: Vec::new(),
        }
    }

    fn by_ansible(&mut self, file: &Path, plugin: &Place) -> Result<(), InventoryError> {
        let Surroundings { ansible, sources, .. } = &self.inventory.surroundings;
        let (json, said) = ansible.inventory_with(sources, &self.rules.plugin_options).map_err(|why| {
            Problem::new(plugin, "this is for an inventory plugin, which only Ansible has")
                .help(format!("this needs ansible-core, but {why}"))
        })?;
        let listed = dynamic::read(Path::new("ansible-inventory"), &json)?;
        dynamic::read_into(&mut self.inventory, &listed, file, &mut self.warnings)?;
        if self.has_lost_more(&said) {
            let faults = said.lines().filter(|line| line.starts_with("[WARNING]") && line.contains(" to parse "));
            let faults: Vec<&str> = faults.map(|line| line.trim_start_matches("[WARNING]:").trim()).collect();
            self.parsed -= 1;
            self.skip(file, InventoryError::file(file, faults.join("; "), "`ansible-inventory --list` shows more"))?;
        }
        Ok(())
    }

    /// Whether Ansible says that it has gone on without a source, other than an empty folder or one that is known to be unreadable.
    fn has_lost_more(&self, said: &str) -> bool {
        // Older releases wrap their warnings, even within a path.
        let unwrapped = |text: &str| text.split_whitespace().collect::<String>();
        let known = self.inventory.unread.iter().map(|unread| &unread.source).chain(&self.empty_folders);
        let known: Vec<String> =
            known.map(|path| unwrapped(&path.file_name().unwrap_or_default().to_string_lossy())).collect();
        let said = unwrapped(said);
        let mut lost = said.split("Unabletoparse").skip(1).filter_map(|rest| rest.split_once("asaninventorysource"));
        lost.any(|(path, _)| !known.iter().any(|name| Path::new(path).ends_with(name)))
    }

    /// Reads a source, or a file or folder at that depth in one.
    fn source(&mut self, source: &Path, depth: usize) -> Result<(), InventoryError> {
        let read = match source {
            _ if depth == 0 && is_host_list(source) => self.list(source),
            _ if source == Path::new("/dev/null") => {
                self.parsed += 1;
                Ok(())
            }
            _ if source.is_dir() => self.folder(source, depth),
            _ if source.try_exists().is_ok_and(|exists| !exists) => Err(InventoryError::missing(source)),
            _ => self.file(source),
        };
        read.or_else(|error| self.skip(source, error))
    }

    /// Goes on without the rest of a source, if the rules allow it.
    fn skip(&mut self, source: &Path, error: InventoryError) -> Result<(), InventoryError> {
        if !self.only_names && (!self.rules.skips_missing || self.rules.needs_all_sources) {
            return Err(error);
        }
        self.inventory.unread.push(Unread::new(source, error));
        Ok(())
    }

    fn list(&mut self, source: &Path) -> Result<(), InventoryError> {
        let Some(plugin) = self.rules.host_list_plugin() else { return self.unread(source) };
        self.host_list(source, plugin == RANGES)?;
        self.parsed += 1;
        Ok(())
    }

    /// Reads all files and folders in a folder, in the byte order of their names.
    fn folder(&mut self, folder: &Path, depth: usize) -> Result<(), InventoryError> {
        if depth > FOLDER_DEPTH {
            let message = format!("more than {FOLDER_DEPTH} levels of nested folders");
            return Err(InventoryError::file(folder, message, "look for a link to a parent folder"));
        }
        let before = self.parsed;
        for path in sorted(folder)? {
            if !self.rules.ignores(&path.file_name().unwrap_or_default().to_string_lossy()) {
                self.source(&path, depth + 1)?;
            }
        }
        if self.parsed == before {
            if self.rules.needs_all_sources {
                let help = "remove the folder, or switch the setting `any_unparsed_is_failed` off";
                return Err(InventoryError::file(folder, "this folder has no inventory", help));
            }
            self.empty_folders.push(folder.to_path_buf());
        }
        Ok(())
    }

    /// Deals with a source that none of the enabled plugins that quorate has can read.
    fn unread(&mut self, source: &Path) -> Result<(), InventoryError> {
        if self.rules.has_foreign_plugin() {
            let text = Source::new("<inventory>", source.to_string_lossy());
            self.leave_to_ansible(source, &Place::new(&text, 0, text.text.len()));
            return Ok(());
        }
        let help = "add its plugin to `enable_plugins` in ansible.cfg";
        Err(InventoryError::file(source, "no enabled inventory plugin reads this", help))
    }

    fn leave_to_ansible(&mut self, source: &Path, place: &Place) {
        self.parsed += 1;
        self.plugin.get_or_insert_with(|| (source.to_path_buf(), place.clone()));
    }

    fn file(&mut self, path: &Path) -> Result<(), InventoryError> {
        if file::is_program(path)? {
            return self.script(path);
        }
        let is_toml = path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("toml"));
        let is_yaml = has_ending(path, &self.rules.yaml_endings);
        let source = self.vault.source(file::read(path, !is_yaml && !is_toml, self.rules, &mut self.warnings)?)?;
        let file = std::path::absolute(path).map_err(InventoryError::read(path))?;
        if is_toml {
            return self.groups(&toml_groups::read(&source)?, &file, Keys::Text);
        }
        if !is_yaml && path.extension().is_some() {
            return self.ini(&source, &file);
        }
        // A file is YAML if it reads as a mapping. Otherwise it may be INI, whatever its name.
        let mut is_meant_as_yaml = is_yaml || source.text.starts_with("---");
        let fault = match from_yaml(&source) {
            Ok(root) if matches!(root.value, NodeValue::Null | NodeValue::Mapping(_)) => {
                return self.groups(&root, &file, Keys::Typed);
            }
            Ok(root) => {
                // YAML takes a list of hosts for one text.
                is_meant_as_yaml &= is_yaml || root.as_str().is_none();
                groups::not_groups(&root)
            }
            Err(problem) => problem,
        };
        let before = is_meant_as_yaml.then(|| self.inventory.clone());
        match (self.ini(&source, &file), before) {
            (Err(_), Some(before)) => {
                // Words of broken YAML must not stay as hosts.
                self.inventory = before;
                Err(fault.into())
            }
            (read, _) => read,
        }
    }

    fn script(&mut self, path: &Path) -> Result<(), InventoryError> {
        if !self.rules.enables("script") {
            return self.unread(path);
        }
        if !self.only_names {
            dynamic::run_into(&mut self.inventory, path, &mut self.warnings)?;
        }
        self.parsed += 1;
        Ok(())
    }

    fn ini(&mut self, source: &Arc<Source>, file: &Path) -> Result<(), InventoryError> {
        if !self.rules.enables("ini") {
            return self.unread(&source.name);
        }
        ini::read_into(&mut self.inventory, source, file, &mut self.warnings).map_err(InventoryError::Text)?;
        self.parsed += 1;
        Ok(())
    }

    /// Reads the groups of a YAML or TOML file.
    fn groups(&mut self, root: &Node, file: &Path, keys: Keys) -> Result<(), InventoryError> {
        self.vault.hide(root);
        if let Some(plugin) = root.get("plugin") {
            self.leave_to_ansible(file, &plugin.place);
            return Ok(());
        }
        let is_empty = root.as_mapping().is_none_or(<[_]>::is_empty);
        let plugin = if keys == Keys::Text { "toml" } else { "yaml" };
        if !(self.rules.enables(plugin) || is_empty && self.rules.enables("ini")) {
            return self.unread(&root.place.source.name);
        }
        let skipped = groups::read_into(&mut self.inventory, root, file, keys, &mut self.warnings)?;
        self.parsed += 1;
        if skipped.is_empty() { Ok(()) } else { Err(InventoryError::Text(skipped)) }
    }

    /// Reads a host list such as `a,b:22,`, whose names have ranges only if `has_ranges`.
    fn host_list(&mut self, list: &Path, has_ranges: bool) -> Result<(), Problem> {
        let text = list.to_string_lossy().into_owned();
        let source: Arc<Source> = Source::new("<host list>", text.clone());
        let mut start = 0;
        for part in text.split(',') {
            let name = part.trim();
            let at = start + (part.len() - part.trim_start().len());
            start += part.len() + 1;
            if name.is_empty() {
                continue;
            }
            let place = Place::new(&source, at, at + name.len());
            let hosts = match listed_hosts(name, &place, has_ranges) {
                // Ansible takes what it cannot expand for a name.
                Err(problem) if self.rules.skips_missing && name.contains('[') => {
                    self.warnings.push(
                        Problem { message: format!("{}, so this is one name", problem.message), ..problem }.into(),
                    );
                    Hosts { names: vec![name.to_owned()], port: None }
                }
                hosts => hosts?,
            };
            for host in &hosts.names {
                if self.inventory.host(host).is_none() {
                    self.inventory.add_host(host, "ungrouped", hosts.port.as_ref(), &place, list)?;
                }
            }
        }
        Ok(())
    }
}

/// Reads one entry of a host list.
fn listed_hosts(name: &str, place: &Place, has_ranges: bool) -> Result<Hosts, Problem> {
    if !has_ranges && name.contains(['[', ']']) && !name.starts_with('[') {
        return Err(Problem::new(place, "a host list can't contain ranges")
            .help("write the range in an inventory file, or set ANSIBLE_INVENTORY_ENABLED=advanced_host_list"));
    }
    hosts_from(name, place)
}

#[cfg(test)]
mod tests;
