//! `quorate inventory`: turns the arguments into the output.

use std::io::{BufWriter, ErrorKind, Write as _, stdout};
use std::path::{Path, PathBuf};

use super::arguments::Inventory as Arguments;
use super::defaults::InventorySettings;
use super::exit::Exit;
use super::inventory::{Format, InventoryCommandError, InventoryOptions, Manner, Show, show};
use super::settings::Offline;
use super::{console, inputs, inventories, settings, vault_passwords, written};
use crate::events::Fault;

/// Shows the inventory.
pub(super) fn run(arguments: &Arguments) -> Exit {
    shown(arguments).unwrap_or_else(|exit| exit)
}

fn shown(arguments: &Arguments) -> Result<Exit, Exit> {
    let Offline { inventories: set, vault } = settings::offline()?;
    let mut passwords = arguments.vault.passwords.clone();
    passwords.settings = vault;
    vault_passwords::open(&mut passwords)?;
    let mut rules = inventories::for_plugins(&set.rules, &arguments.extra_vars, arguments.flush_cache);
    rules.skips_missing = true;
    let manner = Manner {
        extra: inputs::variables(&arguments.extra_vars, &passwords.vault, &rules)?,
        format: arguments.yaml.then_some(Format::Yaml).or(arguments.toml.then_some(Format::Toml)),
        vault: passwords.vault,
        rules,
    };
    let options = options(arguments, &set);
    if options.sources.is_empty() && !set.hides_emptiness {
        console::say("[WARNING]: no inventory given; use `-i INVENTORY`, or set `inventory` in ansible.cfg");
    }
    match &arguments.output {
        Some(file) => to_file(&options, &manner, file),
        None => to_stdout(&options, &manner),
    }
    .map_err(|error| refusal(&error))
}

fn options(arguments: &Arguments, set: &InventorySettings) -> InventoryOptions {
    let show = match (&arguments.host, arguments.graph) {
        (Some(host), _) => Show::Host(host.clone()),
        (None, true) => Show::Graph(arguments.group.clone()),
        (None, false) => Show::List,
    };
    let sources = match arguments.inventory.as_slice() {
        [] => set.sources.iter().map(PathBuf::from).collect(),
        named => named.to_vec(),
    };
    InventoryOptions {
        sources,
        playbook_dir: arguments.playbook_dir.clone().or_else(|| set.playbook_dir.clone()),
        limit: arguments.limit.clone(),
        show,
        vars: arguments.vars,
        export: arguments.export || set.export,
    }
}

fn to_stdout(options: &InventoryOptions, manner: &Manner) -> Result<Exit, InventoryCommandError> {
    let mut out = BufWriter::new(stdout().lock());
    let warnings = show(options, manner, &mut out)?;
    out.flush()?;
    inventories::warn(warnings);
    Ok(Exit::DONE)
}

fn to_file(options: &InventoryOptions, manner: &Manner, file: &Path) -> Result<Exit, InventoryCommandError> {
    let mut bytes = Vec::new();
    inventories::warn(show(options, manner, &mut bytes)?);
    Ok(written::file(file, &String::from_utf8_lossy(&bytes)))
}

fn refusal(error: &InventoryCommandError) -> Exit {
    match error {
        // A reader that has gone away has what it wanted.
        InventoryCommandError::Write(error) if error.kind() == ErrorKind::BrokenPipe => Exit::DONE,
        InventoryCommandError::Write(error) if error.kind() != ErrorKind::InvalidData => {
            console::refuse(Fault::Disk, &format!("standard output: {error}"))
        }
        InventoryCommandError::Inventory(error) => inventories::fault(error),
        error => console::refuse(Fault::Input, &error.to_string()),
    }
}
