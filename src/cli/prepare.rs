//! Prepares a run: its ID, its options and its connections.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use indexmap::IndexMap;

use super::arguments::{Connection, Output};
use super::console::refuse;
use super::exit::Exit;
use super::inventories::Reader;
use super::sinks::journal_fault;
use super::{diagnostic, inputs, inventories, needed_hosts};
use crate::engine::{Options, Run};
use crate::events::Fault;
use crate::inventory::{Place, Source, is_host_list, looks};
use crate::journal::StateDir;
use crate::playbook::Search;
use crate::transport::ConnectError;
use crate::transport::ssh::{SshConnector, SshOptions};

/// Returns the folder in which runs keep their state, and an ID for this run.
pub(super) fn new_run(output: &Output) -> Result<(StateDir, String), Exit> {
    let state = StateDir::from_environment(output.state_dir.as_deref()).map_err(|error| journal_fault(&error))?;
    Ok((state, ulid::Ulid::generate().to_string()))
}

/// Returns the options that the arguments set for every run, whatever its command.
pub(super) fn options(
    what: impl Into<PathBuf>,
    connection: &Connection,
    search: Search,
    state: &StateDir,
    id: &str,
) -> Result<Options, Exit> {
    let folder = state.run(id).map_err(|error| refuse(error.fault(), &error.to_string()))?;
    let mut options = Options::new(what, id, folder);
    options.folder = std::env::current_dir().unwrap_or_default();
    options.inventory_dir = inventory_dir(&connection.inventory);
    options.inventory_sources = connection.inventory.iter().map(|source| whole(source)).collect();
    options.forks = connection.forks.unwrap_or(options.forks);
    options.identity.clone_from(&connection.private_key);
    options.jump.clone_from(&connection.jump);
    options.ssh_arguments.clone_from(&connection.defaults.ssh_arguments);
    options.connect_timeout = connection.ssh_timeout.map(Duration::from_secs);
    options.extra.clone_from(&search.extra);
    options.search = Search { playbook: options.search.playbook, ..search };
    options.user.clone_from(&connection.user);
    options.r#become = connection.r#become;
    options.force_handlers = connection.defaults.force_handlers;
    options.vault = connection.vault.vault.clone();
    options.error_on_missing_handler = !connection.defaults.allows_missing_handlers;
    options.jinja_extensions = connection.defaults.extensions.clone().unwrap_or_default();
    options.managed.clone_from(&connection.defaults.managed);
    options.injects_facts = !connection.defaults.hides_facts;
    options.settings = inputs::setting_variables(connection);
    options.vars_root = connection.defaults.vars_root;
    options.merges_hashes = connection.inventories.rules.merges_hashes;
    options.fact_cache = connection.defaults.cache.cache();
    options.become_settings.clone_from(&connection.defaults.r#become);
    options.host_key_checking = !connection.defaults.accepts_new_keys;
    Ok(options)
}

/// Returns the command's arguments for its journal. Those that are not UTF-8 cannot be recorded; such a run has to be repeated by hand.
pub(super) fn arguments() -> Vec<String> {
    std::env::args_os().skip(1).map(|word| word.into_string().ok()).collect::<Option<_>>().unwrap_or_default()
}

/// A run with one play that is not in a file, and that has passed the static checks.
pub(super) struct OneTask {
    pub(super) run: Arc<Run>,
    pub(super) state: StateDir,
    pub(super) id: String,
    pub(super) connector: Arc<SshConnector>,
}

impl OneTask {
    /// Prepares the run; `what` is the command's name for it. If the play's name has a folder, that is the playbook's folder.
    pub(super) fn new(
        play: &Arc<Source>,
        what: &str,
        connection: &Connection,
        output: &Output,
        set: impl FnOnce(&mut Options),
    ) -> Result<Self, Exit> {
        let search = inputs::search(connection, &play.name, play, inputs::extra_vars(connection)?);
        let mut playbook = inputs::playbook(play, connection, &search);
        // Messages show the pattern as it was typed, not the play around it.
        for hosts in playbook.plays.iter_mut().map(|play| &mut play.hosts) {
            let pattern = Source::new(&play.name, hosts.as_str().unwrap_or_default());
            hosts.place = Place::new(&pattern, 0, pattern.text.len());
        }
        let folder = play.name.parent().filter(|folder| !folder.as_os_str().is_empty());
        let inventory =
            inventories::read(connection, Reader { playbook: &playbook, folder, ansible: &search.ansible })?;
        let (state, id) = new_run(output)?;
        let mut options = options(what, connection, search, &state, &id)?;
        options.arguments = arguments();
        what.clone_into(&mut options.command);
        options.playbook_folder = folder.map(Path::to_path_buf);
        options.search.playbook = folder.unwrap_or(Path::new("")).to_path_buf();
        options.verbosity = output.verbose;
        set(&mut options);
        let run = Run::prepare(playbook, inventory, options).map_err(|problems| diagnostic::refuse(&problems))?;
        let run = Arc::new(run);
        needed_hosts::require_sources(connection, &run)?;
        needed_hosts::require_hosts(connection, &run)?;
        let connector = connector(connection, &run, &state)?;
        Ok(Self { run, state, id, connector })
    }
}

/// Returns an inventory source with its whole path; a list of hosts stays as it is.
fn whole(source: &str) -> String {
    let absolute = |path: &Path| std::path::absolute(path).ok();
    let path = (!is_list(source)).then(|| looks::at(Path::new(source), absolute)).flatten();
    path.map_or_else(|| source.to_owned(), |path| path.to_string_lossy().into_owned())
}

fn is_list(source: &str) -> bool {
    is_host_list(Path::new(source))
}

/// Returns the folder of the first inventory that is a file or a folder: the value of `inventory_dir`.
fn inventory_dir(sources: &[String]) -> Option<PathBuf> {
    let first = sources.iter().find(|source| !is_list(source))?;
    looks::at(Path::new(first), |first| {
        let path = std::fs::canonicalize(first).ok()?;
        if path.is_dir() { Some(path) } else { path.parent().map(Path::to_path_buf) }
    })
}

/// Prepares the connections, after checking the configuration of all routes to the run's hosts.
pub(super) fn connector(connection: &Connection, run: &Run, state: &StateDir) -> Result<Arc<SshConnector>, Exit> {
    let connector = ssh(connection).with_own_known_hosts(state.path().join("known_hosts"));
    let mut wrong: IndexMap<String, Vec<String>> = IndexMap::new();
    for (target, login) in run.logins() {
        if let Err(ConnectError::Config { host, detail }) = connector.check_with(&target, &login) {
            let hosts = wrong.entry(detail).or_default();
            if !hosts.contains(&host) {
                hosts.push(host);
            }
        }
    }
    for (detail, hosts) in &wrong {
        refuse(Fault::Input, &format!("{detail}\n  on the route to {}", hosts.join(", ")));
    }
    if wrong.is_empty() { Ok(Arc::new(connector)) } else { Err(Fault::Input.into()) }
}

/// Returns what opens the sessions: over SSH, as the command line says.
fn ssh(connection: &Connection) -> SshConnector {
    SshConnector::new(SshOptions {
        config_file: connection.ssh_config.clone(),
        known_hosts: connection.known_hosts.iter().cloned().collect(),
        // Without a terminal to ask on, the key stays locked, and the login error says so.
        ask: Some(Arc::new(super::secret::for_login)),
        ..SshOptions::default()
    })
}
