//! Reads what a run is given: its playbook, its inventory, and the variables of `-e`.

use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::arguments::Connection;
use super::console::{self, refuse};
use super::exit::Exit;
use super::{diagnostic, playbooks, secret};
use crate::ansible::Ansible;
use crate::events::Fault;
use crate::inventory::{
    Entry, Inventory, InventoryError, Node, NodeValue, Place, Problem, ScalarStyle, Source, Sources, Vault, Warning,
    text_of,
};
use crate::playbook::{Parser, Playbook, Search, Shipped};
use crate::report::escaped_line;

/// Maximum size of a playbook: playbooks are written by hand, so a file above 16 MiB is something else.
const LARGEST: u64 = 16 << 20;

/// Reads a playbook's text: a file, which may be encrypted, or one that comes with the program.
pub(super) fn source(path: &Path, vault: &Vault) -> Result<Arc<Source>, Exit> {
    let file = playbooks::file(path);
    if let (None, Some(shipped)) = (&file, Shipped::of(path)) {
        return Ok(Source::new(shipped.path(), shipped.text));
    }
    let path = file.as_deref().unwrap_or(path);
    let mut bytes = Vec::with_capacity(8 << 10);
    let read = std::fs::File::open(path).and_then(|file| file.take(LARGEST + 1).read_to_end(&mut bytes));
    let wrong = |why: &dyn std::fmt::Display| refuse(Fault::Input, &format!("{}: {why}", path.display()));
    read.map_err(|error| match playbooks::meant(path).filter(|_| error.kind() == std::io::ErrorKind::NotFound) {
        Some(help) => wrong(&format!("{error}\n  help: {help}")),
        None => wrong(&error),
    })?;
    if bytes.len() as u64 > LARGEST {
        return Err(wrong(&"larger than 16 MiB"));
    }
    match text_of(bytes) {
        Ok(text) => vault.source(Source::new(path, text)).map_err(|problem| diagnostic::refuse(&[problem])),
        Err(error) => {
            let at = error.utf8_error().valid_up_to();
            Err(wrong(&format!("not UTF-8: first invalid byte at {at}")))
        }
    }
}

/// Reads a playbook; what is wrong with it is reported with everything else, by `Run::prepare`. `--become-user` applies to plays that name no user
/// themselves, as in Ansible.
pub(super) fn playbook(text: &Arc<Source>, connection: &Connection, search: &Search) -> Playbook {
    let mut playbook = Parser { vocabulary: &crate::modules::vocabulary(), search }.playbook(text);
    let defaults = &connection.defaults;
    let user = connection.become_user.as_deref().map(text_setting);
    let port = defaults.remote_port.map(|port| setting("", NodeValue::Int(port.into(), port.to_string())));
    let fatal = defaults.any_errors_fatal.then(|| setting("any_errors_fatal", NodeValue::Bool(true)));
    let no_log = defaults.no_log.then(|| setting("no_log", NodeValue::Bool(true)));
    let strategy = defaults.strategy.as_deref().map(text_setting);
    for play in &mut playbook.plays {
        let of_play = &mut play.directives;
        of_play.become_user = of_play.become_user.take().or_else(|| user.clone());
        of_play.port = of_play.port.take().or_else(|| port.clone());
        of_play.no_log = of_play.no_log.take().or_else(|| no_log.clone());
        play.any_errors_fatal = play.any_errors_fatal.take().or_else(|| fatal.clone());
        play.strategy = play.strategy.take().or_else(|| strategy.clone());
    }
    playbook
}

/// Returns a value of the command line or of ansible.cfg, which messages show as `text`.
fn setting(text: &str, value: NodeValue) -> Node {
    let source = Source::new("<command line or ansible.cfg>", text);
    Node::new(&Place::new(&source, 0, text.len()), value)
}

fn text_setting(text: &str) -> Node {
    setting(text, NodeValue::String(text.to_owned(), ScalarStyle::Quoted))
}

/// Returns where a playbook finds roles and collections; the command line names it as `path`. One process of ansible-core reads the playbook and runs it.
pub(super) fn search(connection: &Connection, path: &Path, text: &Source, extra: Vec<Entry>) -> Search {
    let usual = Search::beside(&text.name);
    let set = &connection.defaults;
    Search {
        roles: if set.roles.is_empty() { usual.roles } else { set.roles.clone() },
        collections: if set.collections.is_empty() { usual.collections } else { set.collections.clone() },
        names: Vec::new(),
        extra,
        vault: connection.vault.vault.clone(),
        ansible: Ansible::of(connection.ansible_python.clone(), path.parent().unwrap_or(Path::new(""))),
        playbook: usual.playbook,
    }
}

/// Reports that neither the command line nor ansible.cfg names an inventory.
pub(super) fn no_inventory() -> Exit {
    let help = "use `-i INVENTORY`, or set `inventory = …` under `[defaults]` in ansible.cfg";
    refuse(Fault::Input, &format!("no inventory given\n  help: {help}"))
}

/// An inventory, and what may not be intended in it.
pub(super) type Loaded = (Inventory, Vec<Warning>);

/// Reads the inventory and prints its warnings.
pub(super) fn inventory(connection: &Connection, playbook_dir: Option<&Path>) -> Result<Inventory, Exit> {
    checked(load(connection, playbook_dir)?)
}

/// Reads the inventory.
pub(super) fn load(connection: &Connection, playbook_dir: Option<&Path>) -> Result<Loaded, Exit> {
    let sources: Vec<PathBuf> = connection.inventory.iter().map(PathBuf::from).collect();
    let ansible = Ansible::of(connection.ansible_python.clone(), playbook_dir.unwrap_or(Path::new("")));
    let loaded = Inventory::from_sources(&Sources {
        paths: &sources,
        playbook_dir,
        vault: connection.vault.vault.clone(),
        ansible,
    });
    loaded.map_err(|error| inventory_fault(&error))
}

/// Prints the warnings about an inventory.
pub(super) fn checked(loaded: Loaded) -> Result<Inventory, Exit> {
    let (inventory, warnings) = loaded;
    for warning in warnings {
        let place = warning.place.map(|place| format!("{place}: ")).unwrap_or_default();
        console::say(&format!("[WARNING]: {}", escaped_line(&format!("{place}{}", warning.message))));
    }
    Ok(inventory)
}

/// Prints what is wrong with an inventory.
pub(super) fn inventory_fault(error: &InventoryError) -> Exit {
    match error {
        InventoryError::Text(problems) => diagnostic::refuse(problems),
        InventoryError::File { help: Some(help), .. } => refuse(Fault::Input, &format!("{error}\n  help: {help}")),
        error => refuse(Fault::Input, &error.to_string()),
    }
}

/// Reads `-e`, which must not carry passwords.
pub(super) fn extra_vars(connection: &Connection) -> Result<Vec<Entry>, Exit> {
    if let Some(name) = secret::given_openly(&connection.extra_vars) {
        let why = "every user of this machine can read arguments";
        return Err(refuse(
            Fault::Input,
            &format!("`{name}` must not be on the command line: {why}\n  help: put it into a file and use -e @FILE"),
        ));
    }
    let read = crate::engine::extra_vars_with(&connection.extra_vars, &connection.vault.vault);
    read.map_err(|problems: Vec<Problem>| diagnostic::refuse(&problems))
}
