//! `quorate inventory`: shows the inventory exactly as `ansible-inventory` (ansible-core 2.21) does, byte for byte.

mod documents;

use std::collections::HashSet;
use std::io::Write;
use std::path::{Path, PathBuf};

use self::documents::Documents;
pub(super) use self::documents::Format;
use super::inventories::{warn_of_unread, wrong_path};
use crate::ansible::Ansible;
use crate::inventory::python::{self, Json};
use crate::inventory::{
    Entry, Inventory, InventoryError, Limit, PatternError, Rules, Sources, UnknownNames, Vars, Vault, Warning, merge,
    nearest,
};

/// Variables that Ansible sets itself for every host, and therefore does not list (ansible-core 2.21, `constants.py: INTERNAL_STATIC_VARS`).
const INTERNAL: [&str; 33] = [
    "ansible_async_path",
    "ansible_collection_name",
    "ansible_config_file",
    "ansible_dependent_role_names",
    "ansible_diff_mode",
    "ansible_facts",
    "ansible_forks",
    "ansible_inventory_sources",
    "ansible_limit",
    "ansible_play_batch",
    "ansible_play_hosts",
    "ansible_play_hosts_all",
    "ansible_play_role_names",
    "ansible_playbook_python",
    "ansible_role_name",
    "ansible_role_names",
    "ansible_run_tags",
    "ansible_skip_tags",
    "ansible_verbosity",
    "ansible_version",
    "inventory_dir",
    "inventory_file",
    "inventory_hostname",
    "inventory_hostname_short",
    "groups",
    "group_names",
    "hostvars",
    "playbook_dir",
    "play_hosts",
    "role_name",
    "role_names",
    "role_path",
    "role_uuid",
];

/// Maximum number of lines in a tree, about 100 MiB: a group with several parents is drawn below each, so a few groups can make 2^64 lines.
const MOST_LINES: usize = 2_000_000;

/// What to show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Show {
    /// `--list`: everything as JSON.
    List,
    /// `--graph [GROUP]`: a tree from that group down, from `all` if none is given.
    Graph(Option<String>),
    /// `--host NAME`: the variables of one host as JSON.
    Host(String),
}

/// The parsed options of the command.
#[derive(Clone, Debug)]
pub struct InventoryOptions {
    /// Each `-i`: a file, a folder, or a host list.
    pub sources: Vec<PathBuf>,
    /// `--playbook-dir`: the folder with the playbook's `group_vars` and `host_vars` (default: the current folder).
    pub playbook_dir: Option<PathBuf>,
    /// `--limit`, for `--list`.
    pub limit: Option<String>,
    /// What to show.
    pub show: Show,
    /// `--vars`: include variables in the tree.
    pub vars: bool,
    /// `--export`: show variables where they are set instead of merging them into each host.
    pub export: bool,
}

/// Why there is nothing to show; every variant is invalid input.
#[derive(Debug, thiserror::Error)]
pub enum InventoryCommandError {
    /// No `-i`.
    #[error("no inventory given; use `-i FILE`, `-i FOLDER` or `-i h1,h2,`")]
    NoSource,
    /// The inventory is invalid.
    #[error(transparent)]
    Inventory(#[from] InventoryError),
    /// The limit or the host is invalid.
    #[error(transparent)]
    Pattern(#[from] PatternError),
    /// `--graph` was given a group that does not exist.
    #[error("there is no group `{name}`{}", meant(nearest.as_deref()))]
    NotAGroup {
        /// The name as given.
        name: String,
        /// The group that may have been meant.
        nearest: Option<String>,
    },
    /// `--host` was given a pattern that does not match exactly one host.
    #[error("`--host {pattern}` matches {count} hosts; it takes exactly one")]
    NotOneHost {
        /// The pattern as given.
        pattern: String,
        /// The number of hosts that match.
        count: usize,
    },
    /// The tree is too large.
    #[error("the tree has more than {MOST_LINES} lines; start it from a group further down")]
    TooBig,
    /// The output cannot be written.
    #[error("cannot write the output: {0}")]
    Write(#[from] std::io::Error),
}

fn meant(nearest: Option<&str>) -> String {
    nearest.map(|name| format!("; did you mean `{name}`?")).unwrap_or_default()
}

/// Reads the inventory and writes what was requested, with a newline at the end; returns the warnings.
///
/// # Errors
/// See [`InventoryCommandError`]; nothing has been written in that case, unless writing itself failed.
pub fn inventory(options: &InventoryOptions, out: &mut dyn Write) -> Result<Vec<Warning>, InventoryCommandError> {
    inventory_with(options, &Vault::default(), out)
}

/// Works like [`inventory`], and decrypts files that are encrypted as a whole.
///
/// # Errors
/// Those of [`inventory`], and a file with variables to show that no password opens.
pub fn inventory_with(
    options: &InventoryOptions,
    vault: &Vault,
    out: &mut dyn Write,
) -> Result<Vec<Warning>, InventoryCommandError> {
    if options.sources.is_empty() {
        return Err(InventoryCommandError::NoSource);
    }
    let manner = Manner { vault: vault.clone(), rules: Rules::default(), extra: Vec::new(), format: None };
    show(options, &manner, out)
}

/// What the settings and further options of the command decide.
pub(super) struct Manner {
    pub(super) vault: Vault,
    pub(super) rules: Rules,
    /// The variables of `-e`, which each host gets.
    pub(super) extra: Vec<Entry>,
    /// The format in place of JSON.
    pub(super) format: Option<Format>,
}

/// Works like [`inventory_with`], also without any source.
pub(super) fn show(
    options: &InventoryOptions,
    manner: &Manner,
    out: &mut dyn Write,
) -> Result<Vec<Warning>, InventoryCommandError> {
    let vault = &manner.vault;
    let playbook_dir = options.playbook_dir.as_deref().unwrap_or(Path::new("."));
    let ansible = Ansible::of(std::env::var_os("QUORATE_ANSIBLE_PYTHON").map(PathBuf::from), playbook_dir);
    let sources = Sources { paths: &options.sources, playbook_dir: Some(playbook_dir), vault: vault.clone(), ansible };
    let (inventory, mut warnings) = Inventory::from_sources_by(&sources, &manner.rules)?;
    wrong_path(&inventory).map_or(Ok(()), Err)?;
    warn_of_unread(&inventory);
    let view = View { inventory: &inventory, options, manner };
    let text = match &options.show {
        Show::List => {
            complete(&inventory, None)?;
            let limit = match &options.limit {
                Some(limit) => Limit::from_text(limit, &inventory, &mut warnings)?,
                None => None,
            };
            let hosts = inventory.select("all", limit.as_ref(), UnknownNames::Refuse, &mut warnings)?;
            match manner.format {
                Some(format) => view.document(&hosts, format)?,
                None => view.list(&hosts, out).map(|()| String::new())?,
            }
        }
        Show::Graph(group) => {
            if options.vars {
                complete(&inventory, None)?;
            }
            warnings.extend(inventory.locked_files(None).into_iter().map(|problem| Warning {
                message: format!("{}; the tree does not need it", problem.message),
                place: Some(problem.place),
            }));
            view.graph(group.as_deref().unwrap_or("all"))?
        }
        Show::Host(pattern) => {
            let hosts = inventory.select(pattern, None, UnknownNames::Refuse, &mut warnings)?;
            match hosts.as_slice() {
                [host] => {
                    complete(&inventory, Some(host))?;
                    let vars = view.host_vars(host);
                    manner.format.map_or_else(|| Ok(python::json(vars_json(&vars))), |format| format.of_vars(&vars))?
                }
                _ => {
                    let pattern = pattern.clone();
                    return Err(InventoryCommandError::NotOneHost { pattern, count: hosts.len() });
                }
            }
        }
    };
    writeln!(out, "{text}")?;
    Ok(warnings)
}

/// Refuses to show the variables of a host, or of all, if some are in encrypted files that no password opens.
fn complete(inventory: &Inventory, host: Option<&str>) -> Result<(), InventoryCommandError> {
    let locked = inventory.locked_files(host);
    if locked.is_empty() { Ok(()) } else { Err(InventoryError::Text(locked).into()) }
}

fn vars_json(vars: &Vars) -> Json<'_> {
    Json::Map(vars.iter().map(|(key, value)| (key.as_str(), Json::Node(value))).collect())
}

struct View<'i> {
    inventory: &'i Inventory,
    options: &'i InventoryOptions,
    manner: &'i Manner,
}

impl View<'_> {
    /// Returns a host's variables: all of them merged, or with `--export` only its own.
    fn host_vars(&self, host: &str) -> Vars {
        let vars = if self.options.export {
            self.inventory.own_host_vars(host, self.options.playbook_dir.is_some())
        } else {
            self.with_extra(self.inventory.host_vars(host))
        };
        self.shown(vars)
    }

    fn with_extra(&self, mut vars: Vars) -> Vars {
        for Entry { key, value, .. } in self.manner.extra.iter().cloned() {
            match vars.get_mut(&key).filter(|_| self.manner.rules.merges_hashes) {
                Some(lower) => merge(lower, value),
                None => drop(vars.insert(key, value)),
            }
        }
        vars
    }

    /// Returns the inventory as a file in that format.
    fn document(&self, hosts: &[&str], format: Format) -> std::io::Result<String> {
        let documents = Documents {
            inventory: self.inventory,
            shown: hosts.iter().copied().collect(),
            host_vars: &|host| self.host_vars(host),
            group_vars: &|group| if self.options.export { self.group_vars(group) } else { Vars::new() },
        };
        documents.written(format)
    }

    fn group_vars(&self, group: &str) -> Vars {
        let vars = self.inventory.own_group_vars(group, self.options.playbook_dir.is_some());
        self.shown(vars)
    }

    /// Leaves out Ansible's own variables, and hides what was encrypted. The tree shows values decrypted, JSON shows them encrypted.
    fn shown(&self, mut vars: Vars) -> Vars {
        vars.retain(|key, _| !INTERNAL.contains(&key.as_str()));
        for value in vars.values_mut() {
            if matches!(self.options.show, Show::Graph(_)) {
                *value = self.manner.vault.opened(value).into_owned();
            }
            self.manner.vault.mask(value);
        }
        vars
    }

    /// Writes hosts and groups. The variables of a host are merged when it is its turn: together they would fill the memory.
    fn list(&self, hosts: &[&str], out: &mut dyn Write) -> std::io::Result<()> {
        let mut names = hosts.to_vec();
        names.sort_unstable();
        let vars_of = |host: &str| self.host_vars(host);
        let exported = |group| if self.options.export { self.group_vars(group) } else { Vars::new() };
        let group_vars: Vec<(&str, Vars)> = self.inventory.group_names().map(|name| (name, exported(name))).collect();
        let shown: HashSet<&str> = hosts.iter().copied().collect();
        let meta =
            Json::Map(vec![("hostvars", Json::Each(names, &vars_of)), ("profile", Json::Text("inventory_legacy"))]);
        let mut whole = vec![("_meta", meta)];
        for (group, vars) in &group_vars {
            let group = *group;
            let mut parts = Vec::new();
            let members: Vec<&str> = self.inventory.members_of(group).filter(|host| shown.contains(host)).collect();
            // Ansible never lists hosts below `all`, even hosts that are written there.
            if group != "all" && !members.is_empty() {
                parts.push(("hosts", Json::List(members)));
            }
            let children: Vec<&str> = self.inventory.children_of(group).collect();
            if !children.is_empty() {
                parts.push(("children", Json::List(children)));
            }
            if !vars.is_empty() {
                parts.push(("vars", vars_json(vars)));
            }
            if !parts.is_empty() {
                whole.push((group, Json::Map(parts)));
            }
        }
        python::write_json(Json::Map(whole), out)
    }

    fn graph(&self, group: &str) -> Result<String, InventoryCommandError> {
        let Some(top) = self.inventory.group_names().find(|name| *name == group) else {
            let nearest = nearest(group, self.inventory.group_names()).map(str::to_owned);
            return Err(InventoryCommandError::NotAGroup { name: group.to_owned(), nearest });
        };
        let mut lines = Vec::new();
        self.branch(top, 0, &mut lines)?;
        Ok(lines.join("\n"))
    }

    /// Draws a group with its children before its hosts; groups are at most 64 levels deep.
    fn branch(&self, group: &str, depth: usize, lines: &mut Vec<String>) -> Result<(), InventoryCommandError> {
        if lines.len() > MOST_LINES {
            return Err(InventoryCommandError::TooBig);
        }
        lines.push(indented(&format!("@{group}:"), depth));
        for child in self.inventory.children_of(group) {
            self.branch(child, depth + 1, lines)?;
        }
        if group != "all" {
            for host in self.inventory.members_of(group) {
                lines.push(indented(host, depth + 1));
                if self.options.vars {
                    leaves(&self.host_vars(host), depth + 2, lines);
                }
            }
        }
        if self.options.vars {
            leaves(&self.group_vars(group), depth + 1, lines);
        }
        Ok(())
    }
}

fn leaves(vars: &Vars, depth: usize, lines: &mut Vec<String>) {
    let mut sorted: Vec<_> = vars.iter().collect();
    sorted.sort_by(|a, b| a.0.cmp(b.0));
    lines.extend(sorted.iter().map(|(key, value)| indented(&format!("{{{key} = {}}}", python::str(value)), depth)));
}

fn indented(text: &str, depth: usize) -> String {
    if depth == 0 { text.to_owned() } else { format!("{}--{text}", "  |".repeat(depth)) }
}
