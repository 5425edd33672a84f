//! `quorate inventory`: turns the arguments into the output.

use std::io::{BufWriter, ErrorKind, Write as _, stdout};

use super::arguments::Inventory as Arguments;
use super::exit::Exit;
use super::inventory::{InventoryCommandError, InventoryOptions, Show, inventory_with};
use super::{console, inputs, settings, vault_passwords};
use crate::events::Fault;
use crate::report::escaped_line;

/// Shows the inventory.
pub(super) fn run(arguments: &Arguments) -> Exit {
    let show = match (&arguments.host, arguments.graph) {
        (Some(host), _) => Show::Host(host.clone()),
        (None, true) => Show::Graph(arguments.group.clone()),
        (None, false) => Show::List,
    };
    let mut sources = arguments.inventory.clone();
    let mut passwords = arguments.vault.passwords.clone();
    match settings::offline() {
        Ok(found) => {
            if sources.is_empty() {
                sources.extend(found.inventories.into_iter().map(Into::into));
            }
            passwords.settings = found.vault;
        }
        Err(exit) => return exit,
    }
    if sources.is_empty() {
        return inputs::no_inventory();
    }
    if let Err(exit) = vault_passwords::open(&mut passwords) {
        return exit;
    }
    let options = InventoryOptions {
        sources,
        playbook_dir: arguments.playbook_dir.clone(),
        limit: arguments.limit.clone(),
        show,
        vars: arguments.vars,
        export: arguments.export,
    };
    let mut out = BufWriter::new(stdout().lock());
    let shown = inventory_with(&options, &passwords.vault, &mut out);
    match shown.and_then(|warnings| Ok(out.flush().map(|()| warnings)?)) {
        Ok(warnings) => {
            for warning in warnings {
                let place = warning.place.map(|place| format!("{place}: ")).unwrap_or_default();
                console::say(&format!("[WARNING]: {}", escaped_line(&format!("{place}{}", warning.message))));
            }
            Exit::DONE
        }
        // A reader that has gone away has what it wanted.
        Err(InventoryCommandError::Write(error)) if error.kind() == ErrorKind::BrokenPipe => Exit::DONE,
        Err(InventoryCommandError::Write(error)) => console::refuse(Fault::Disk, &format!("standard output: {error}")),
        Err(InventoryCommandError::Inventory(error)) => inputs::inventory_fault(&error),
        Err(error) => console::refuse(Fault::Input, &error.to_string()),
    }
}
