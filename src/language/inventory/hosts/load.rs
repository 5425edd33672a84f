//! Loads the sources given with `-i` into one inventory: which reader takes which source, and in which order.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::{Inventory, Surroundings, Warning};
use crate::ansible::Ansible;
use crate::inventory::entry::hosts_from;
use crate::inventory::file::{self, Input, InventoryError, is_host_list, sorted};
use crate::inventory::{Node, NodeValue, Place, Problem, Source, Vault, dynamic, from_yaml, groups, ini, vars_files};

/// The maximum depth of nested folders in a source; otherwise a link to a parent folder would never end.
const FOLDER_DEPTH: usize = 16;

/// Endings of files that are skipped in a folder source (ansible-core 2.21: `REJECT_EXTS` and `INVENTORY_IGNORE_EXTS`).
const IGNORED_ENDINGS: [&str; 11] =
    [".pyc", ".pyo", ".swp", ".bak", "~", ".rpm", ".md", ".txt", ".rst", ".orig", ".cfg"];

/// Everything that an inventory is read from.
#[derive(Clone, Debug, Default)]
pub struct Sources<'a> {
    /// Files (INI, YAML or JSON), folders of such files, and host lists with a comma in them (`h1,h2:2222,`).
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
    /// A source is a file (INI, YAML or JSON), a folder of such files, or a host list with a comma in it (`h1,h2:2222,`).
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
        let Sources { paths, playbook_dir, vault, ansible } = sources;
        let mut loader = Loader::new(vault);
        for source in *paths {
            loader.source(source)?;
        }
        if let Some((file, plugin)) = loader.plugin.take() {
            // A plugin may build on the hosts of all other sources.
            loader = Loader { inventory: Self::new(), ..loader };
            loader.by_ansible(ansible, paths, &file, &plugin)?;
        }
        let Loader { mut inventory, mut warnings, .. } = loader;
        let nowhere = Place::new(&Source::new("<inventory>", ""), 0, 0);
        inventory.settle(&nowhere)?;
        inventory.surroundings = Surroundings {
            sources: paths.to_vec(),
            playbook: playbook_dir.map(Path::to_path_buf),
            vault: vault.clone(),
        };
        vars_files::read_into(&mut inventory, None, &mut warnings)?;
        inventory.look_over(&mut warnings);
        inventory.shrink();
        Ok((inventory, warnings))
    }

    /// Returns the names of the groups and hosts that can be read without a password, and without running a script or a plugin. Files with
    /// faults are skipped.
    #[doc(hidden)]
    #[must_use]
    pub fn written_names(sources: &[PathBuf]) -> Vec<String> {
        let vault = Vault::default();
        let mut loader = Loader { only_names: true, ..Loader::new(&vault) };
        for source in sources {
            let _ = loader.source(source);
        }
        loader.inventory.group_names().chain(loader.inventory.host_names()).map(str::to_owned).collect()
    }
}

struct Loader<'v> {
    inventory: Inventory,
    warnings: Vec<Warning>,
    vault: &'v Vault,
    /// The first file that names an inventory plugin, and where.
    plugin: Option<(PathBuf, Place)>,
    /// Whether scripts and files with faults are skipped.
    only_names: bool,
}

impl<'v> Loader<'v> {
    fn new(vault: &'v Vault) -> Self {
        Self { inventory: Inventory::new(), warnings: Vec::new(), vault, plugin: None, only_names: false }
    }

    fn by_ansible(
        &mut self,
        ansible: &Ansible,
        sources: &[PathBuf],
        file: &Path,
        plugin: &Place,
    ) -> Result<(), InventoryError> {
        let (json, said) = ansible.inventory(sources).map_err(|why| {
            Problem::new(plugin, "this is for an inventory plugin, which only Ansible has")
                .help(format!("this needs ansible-core, but {why}"))
        })?;
        // Ansible goes on without a source that it cannot read; a part of the hosts would be a different cluster.
        if let Some(fault) = said.lines().find(|line| line.contains("Failed to parse") || line.starts_with("[ERROR]")) {
            return Err(InventoryError::file(file, fault.trim(), "`ansible-inventory --list` shows more"));
        }
        let listed = dynamic::read(Path::new("ansible-inventory"), &json)?;
        Ok(dynamic::read_into(&mut self.inventory, &listed, file, &mut self.warnings)?)
    }

    fn source(&mut self, source: &Path) -> Result<(), InventoryError> {
        if is_host_list(source) {
            return Ok(self.host_list(source)?);
        }
        if source == Path::new("/dev/null") {
            return Ok(());
        }
        if !source.exists() {
            let help = "a host list needs a comma, even for one host: `-i h1,`";
            return Err(InventoryError::file(source, "no such inventory file or folder", help));
        }
        if source.is_dir() { self.folder(source, 0) } else { self.file(source) }
    }

    /// Reads all files and folders in a folder, in the byte order of their names.
    fn folder(&mut self, folder: &Path, depth: usize) -> Result<(), InventoryError> {
        if depth > FOLDER_DEPTH {
            let message = format!("more than {FOLDER_DEPTH} levels of nested folders");
            return Err(InventoryError::file(folder, message, "look for a link to a parent folder"));
        }
        for path in sorted(folder)? {
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let passed_over = name.starts_with('.')
                || matches!(name.as_str(), "group_vars" | "host_vars" | "vars_plugins")
                || name.ends_with(".retry")
                || IGNORED_ENDINGS.iter().any(|ending| name.ends_with(ending));
            if passed_over {
                continue;
            }
            if path.is_dir() {
                self.folder(&path, depth + 1)?;
            } else if let (Err(error), false) = (self.file(&path), self.only_names) {
                return Err(error);
            }
        }
        Ok(())
    }

    fn file(&mut self, path: &Path) -> Result<(), InventoryError> {
        let extension = path.extension().map(|extension| extension.to_string_lossy().to_ascii_lowercase());
        if extension.as_deref() == Some("toml") {
            return Err(InventoryError::file(path, "TOML inventories are not supported", "write it as YAML or INI"));
        }
        let yaml = matches!(extension.as_deref(), Some("yml" | "yaml" | "json"));
        let Input { source, executable } = file::read(path, !yaml)?;
        let source = self.vault.source(source)?;
        if executable && source.text.starts_with("#!") {
            if self.only_names {
                return Ok(());
            }
            return dynamic::run_into(&mut self.inventory, path, &mut self.warnings);
        }
        let absolute = std::path::absolute(path).map_err(InventoryError::read(path))?;
        if yaml {
            let root = from_yaml(&source)?;
            return Ok(self.yaml(&root, &absolute)?);
        }
        // A file without an extension is YAML if it reads as a mapping, and INI otherwise.
        if extension.is_none() {
            match from_yaml(&source) {
                Ok(root) if root.as_mapping().is_some_and(|entries| !entries.is_empty()) => {
                    return Ok(self.yaml(&root, &absolute)?);
                }
                Err(problem) if source.text.starts_with("---") => return Err(problem.into()),
                Ok(_) | Err(_) => {}
            }
        }
        ini::read_into(&mut self.inventory, &source, &absolute, &mut self.warnings).map_err(InventoryError::Text)
    }

    fn yaml(&mut self, root: &Node, file: &Path) -> Result<(), Problem> {
        self.vault.hide(root);
        match &root.value {
            NodeValue::Null => Ok(()),
            NodeValue::Mapping(entries) if entries.is_empty() => Ok(()),
            _ if root.get("plugin").is_some() => {
                let place = root.get("plugin").map_or(&root.place, |plugin| &plugin.place);
                self.plugin.get_or_insert_with(|| (file.to_path_buf(), place.clone()));
                Ok(())
            }
            _ => groups::read_into(&mut self.inventory, root, file, &mut self.warnings),
        }
    }

    /// Reads a host list such as `a,b:22,`, which has names without ranges.
    fn host_list(&mut self, list: &Path) -> Result<(), Problem> {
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
            if name.contains(['[', ']']) && !name.starts_with('[') {
                return Err(Problem::new(&place, "a host list can't contain ranges")
                    .help("write the range in an inventory file"));
            }
            let hosts = hosts_from(name, &place)?;
            for host in &hosts.names {
                if self.inventory.host(host).is_none() {
                    self.inventory.add_host(host, "ungrouped", hosts.port.as_ref(), &place, list)?;
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
