//! Reads what a run is given: its playbook, and the variables of `-e`.

use std::io::Read as _;
use std::path::Path;
use std::sync::Arc;

use super::arguments::Connection;
use super::console::refuse;
use super::exit::Exit;
use super::{diagnostic, inventories, playbooks, secret};
use crate::ansible::Ansible;
use crate::events::Fault;
use crate::inventory::{
    Entry, Node, NodeValue, Place, Problem, Rules, ScalarStyle, Source, Vault, text_of, with_line_feeds,
};
use crate::playbook::{Parser, Playbook, Search, Shipped};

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
        Ok(text) => {
            vault.source(Source::new(path, with_line_feeds(text))).map_err(|problem| diagnostic::refuse(&[problem]))
        }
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
    let method = defaults.r#become.method.as_deref().map(text_setting);
    let port = defaults.remote_port.map(|port| number_setting(port.into()));
    let fatal = defaults.any_errors_fatal.then(|| setting("any_errors_fatal", NodeValue::Bool(true)));
    let no_log = defaults.no_log.then(|| setting("no_log", NodeValue::Bool(true)));
    let strategy = defaults.strategy.as_deref().map(text_setting);
    let transport = defaults.connection.as_deref().map(text_setting);
    let timeout = (defaults.task_timeout > 0).then(|| number_setting(defaults.task_timeout));
    for play in &mut playbook.plays {
        let of_play = &mut play.directives;
        of_play.become_user = of_play.become_user.take().or_else(|| user.clone());
        of_play.become_method = of_play.become_method.take().or_else(|| method.clone());
        of_play.port = of_play.port.take().or_else(|| port.clone());
        of_play.no_log = of_play.no_log.take().or_else(|| no_log.clone());
        play.any_errors_fatal = play.any_errors_fatal.take().or_else(|| fatal.clone());
        play.directives.connection = play.directives.connection.take().or_else(|| transport.clone());
        // Rolling plays and those that come with quorate choose their own order and time limits.
        if !playbooks::is_quorates_own(play) {
            play.strategy = play.strategy.take().or_else(|| strategy.clone());
            play.directives.timeout = play.directives.timeout.take().or_else(|| timeout.clone());
        }
    }
    playbook
}

/// Returns a value of the command line or of ansible.cfg, which messages show as `text`.
fn setting(text: &str, value: NodeValue) -> Node {
    let source = Source::new("<command line or ansible.cfg>", text);
    Node::new(&Place::new(&source, 0, text.len()), value)
}

fn number_setting(number: u32) -> Node {
    setting(&number.to_string(), NodeValue::Int(number.into(), number.to_string()))
}

/// Returns the settings that tasks see as variables.
pub(super) fn setting_variables(connection: &Connection) -> Vec<Entry> {
    let defaults = &connection.defaults;
    let texts = defaults.variables.iter().map(|(name, text)| (*name, text_setting(text)));
    let pipelining = defaults.pipelining.then(|| ("ansible_pipelining", setting("pipelining", NodeValue::Bool(true))));
    texts
        .chain(pipelining)
        .map(|(name, value)| Entry { key: name.to_owned(), key_place: value.place.clone(), value })
        .collect()
}

fn text_setting(text: &str) -> Node {
    setting(text, NodeValue::String(text.to_owned(), ScalarStyle::Quoted))
}

/// Returns where a playbook finds roles and collections; the command line names it as `path`. One process of ansible-core reads the playbook and runs it.
pub(super) fn search(connection: &Connection, path: &Path, text: &Source, extra: Vec<Entry>) -> Search {
    let mut usual = Search::beside(&text.name);
    let set = &connection.defaults;
    if let Some(home) = &set.home {
        usual.roles.insert(0, home.join("roles"));
        usual.collections.insert(0, home.join("collections"));
    }
    Search {
        roles: if set.roles.is_empty() { usual.roles } else { set.roles.clone() },
        collections: if set.collections.is_empty() { usual.collections } else { set.collections.clone() },
        names: Vec::new(),
        extra,
        vault: connection.vault.vault.clone(),
        ansible: Ansible::of(connection.ansible_python.clone(), path.parent().unwrap_or(Path::new("")))
            .with_modules(&connection.module_path),
        private_role_vars: set.private_role_vars,
        ignores_include_keywords: set.ignores_unknown_keywords,
        playbook: usual.playbook,
    }
}

/// Reads `-e`, which must not carry passwords.
pub(super) fn extra_vars(connection: &Connection) -> Result<Vec<Entry>, Exit> {
    variables(&connection.extra_vars, &connection.vault.vault, &connection.inventories.rules)
}

/// Reads the values of `-e` of any command.
pub(super) fn variables(given: &[String], vault: &Vault, rules: &Rules) -> Result<Vec<Entry>, Exit> {
    if let Some(name) = secret::given_openly(given) {
        let why = "every user of this machine can read arguments";
        return Err(refuse(
            Fault::Input,
            &format!("`{name}` must not be on the command line: {why}\n  help: put it into a file and use -e @FILE"),
        ));
    }
    let mut warnings = Vec::new();
    let read = crate::engine::extra_vars_by(given, vault, rules, &mut warnings);
    inventories::warn(warnings);
    read.map_err(|problems: Vec<Problem>| diagnostic::refuse(&problems))
}
