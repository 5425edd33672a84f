//! `quorate run`: runs playbooks, one after the other.

use std::collections::BTreeMap;
use std::io::{IsTerminal as _, stdin};
use std::path::Path;
use std::sync::Arc;

use super::arguments::{Connection, EtcdLogin, Output, Part, Run as Arguments};
use super::defaults::Defaults;
use super::exit::Exit;
use super::inventories::{self, Inventories, Reader};
use super::needed_hosts::{require_hosts, require_sources};
use super::signals::Signals;
use super::sinks::{self, Reasons, Sinks};
use super::{abreast, console, diagnostic, due, inputs, listing, passwords, prepare, prompts, retry, runtime};
use crate::engine::{Gathering, Options, Run};
use crate::events::{Counters, Fault, Owed, Sink};
use crate::inventory::{Entry, Node, NodeValue, Place, ScalarStyle, Source};
use crate::journal::{Backlog, Left, StateDir};
use crate::playbook::Search;
use crate::report::{Brief, Head, Look, Terminal};

/// Number of attempts to connect: 15 s of waiting in all, so that a restarting sshd or a short network failure does not end a rolling play.
/// A question (`exec`, `etcd status`) can simply be asked again.
const CONNECT_ATTEMPTS: u32 = 5;

/// The earlier run that is being resumed.
pub(super) struct Resumed<'a> {
    /// The ID of that run.
    pub(super) run: &'a str,
    /// The arguments of that run, with the time limit of this one.
    pub(super) arguments: &'a [String],
    /// What it and earlier runs owe to handlers, if their journals do not say what is due.
    pub(super) owed: &'a Owed,
}

/// The place of a playbook in its command.
struct Row<'a> {
    /// The start of the command: its playbooks share one maintenance window.
    began: jiff::Zoned,
    /// The playbook's number in the command, from 1.
    number: u64,
    /// The run of the previous playbook.
    follows: Option<String>,
    /// The run that the first playbook resumes.
    resumed: Option<&'a Resumed<'a>>,
    /// What playbooks share that are only checked.
    inventories: Option<&'a Inventories>,
    /// What the earlier playbooks have counted: each recap includes that, as in Ansible.
    counted: BTreeMap<String, Counters>,
}

/// Runs the playbooks until one fails.
pub(super) fn run(arguments: &Arguments) -> Exit {
    all(arguments, 0, None)
}

/// Runs the playbooks from `first` on, counted from 0; the first one may resume an earlier run.
pub(super) fn all(arguments: &Arguments, first: usize, resumed: Option<&Resumed<'_>>) -> Exit {
    let signals = Signals::default();
    let mut row = Row {
        began: jiff::Zoned::now(),
        number: 0,
        follows: None,
        resumed,
        inventories: None,
        counted: BTreeMap::new(),
    };
    let mut left = arguments.playbooks.get(first..).unwrap_or_default();
    if listing::is_asked_for(arguments) {
        let inventories = Inventories::default();
        return abreast::in_order(left, |path| {
            let inventories = Some(&inventories);
            let row = Row {
                began: row.began.clone(),
                number: 1,
                follows: None,
                resumed,
                inventories,
                counted: BTreeMap::new(),
            };
            let prepared = prepared(arguments, path, &row).and_then(|prepared| {
                // `quorate job check` says whether the job would run.
                let is_demanding = arguments.part.strict || arguments.part.limit.is_some();
                if arguments.job.is_some() || (arguments.syntax_check && is_demanding) {
                    require_hosts(&arguments.connection, &prepared.run)?;
                }
                Ok(prepared)
            });
            prepared.map_or_else(|exit| exit, |prepared| console::answer(&listing::of(arguments, path, &prepared.run)))
        });
    }
    while let Some((path, rest)) = left.split_first() {
        row.number = (arguments.playbooks.len() - rest.len()) as u64;
        let exit = one(arguments, path, &mut row, &signals).unwrap_or_else(|exit| exit);
        left = rest;
        // A stop applies to the whole command, even if the run that received it had nothing left to do.
        let stopped = signals.stop(left, row.follows.as_deref().unwrap_or_default());
        if exit != Exit::DONE {
            return exit;
        }
        if let Some(stopped) = stopped {
            return stopped;
        }
    }
    Exit::DONE
}

/// Checks a playbook before its run.
fn prepared<'a>(arguments: &'a Arguments, path: &Path, row: &Row<'_>) -> Result<Prepared<'a>, Exit> {
    let asks = !listing::is_asked_for(arguments);
    Prepared::new(&arguments.connection, &arguments.output, &arguments.part, path, asks, row.inventories, |options| {
        options.check = arguments.check;
        options.diff = arguments.diff || arguments.connection.defaults.diff;
        options.start_at.clone_from(&arguments.start_at_task);
        options.step = arguments.step;
        options.flush_cache = arguments.flush_cache;
        options.force_handlers |= arguments.force_handlers;
        options.began = row.began.clone();
        options.number = Some(row.number);
        options.follows.clone_from(&row.follows);
        if let Some(resumed) = row.resumed {
            options.arguments = resumed.arguments.to_vec();
            if row.follows.is_none() {
                options.resumes = Some(resumed.run.to_owned());
                options.left_handlers.clone_from(&resumed.owed.handlers);
                options.changed_before.clone_from(&resumed.owed.changes);
            }
        }
    })
}

fn one(arguments: &Arguments, path: &Path, row: &mut Row<'_>, signals: &Signals) -> Result<Exit, Exit> {
    let output = &arguments.output;
    let mut prepared = prepared(arguments, path, row)?;
    if arguments.step && !stdin().is_terminal() {
        return Err(console::refuse(
            Fault::Input,
            "--step asks before each task, but standard input is not a terminal",
        ));
    }
    row.follows = Some(prepared.id.clone());
    if arguments.job.is_some() {
        prepared.reasons = Reasons::Elsewhere;
    }
    let brief = Brief::default();
    if arguments.connection.defaults.retry_files || arguments.playbooks.len() > 1 {
        prepared.also.push(Box::new(brief.clone()));
    }
    let Defaults { hides_ok, hides_skipped, .. } = arguments.connection.defaults;
    let exit = prepared.perform(output, &arguments.login, signals, |_, journal, head| {
        let terminal = Terminal::on_stdout(Look::of_stdout(output.verbose, Some(journal), head));
        Box::new(terminal.hiding(hides_ok, hides_skipped).counting_from(row.counted.clone()))
    });
    brief.add_counters_to(&mut row.counted);
    retry::write(&arguments.connection.defaults, path, &brief);
    exit
}

/// A playbook that has passed the static checks.
pub(super) struct Prepared<'a> {
    connection: &'a Connection,
    run: Arc<Run>,
    /// The folder in which runs keep their state.
    pub(super) state: StateDir,
    /// The run's ID.
    pub(super) id: String,
    /// The runs of the playbook that may have left handlers due.
    backlog: Backlog,
    /// More readers of its events.
    also: Vec<Box<dyn Sink>>,
    /// Where the reasons for a failure are shown.
    reasons: Reasons,
}

impl<'a> Prepared<'a> {
    /// Prepares a playbook. All static checks are done before passwords are asked for or a host is contacted. Only with `asks` are the plays' own
    /// questions (`vars_prompt`) put to the operator. With `inventories`, it shares those.
    pub(super) fn new(
        connection: &'a Connection,
        output: &Output,
        part: &Part,
        path: &Path,
        asks: bool,
        inventories: Option<&Inventories>,
        set: impl FnOnce(&mut Options),
    ) -> Result<Self, Exit> {
        let extra = inputs::extra_vars(connection)?;
        let text = inputs::source(path, &connection.vault.vault)?;
        let search = inputs::search(connection, path, &text, extra);
        let mut playbook = inputs::playbook(&text, connection, &search);
        let asks = asks && playbook.faults.is_empty();
        prompts::answer(&mut playbook, &search.extra, connection, asks)?;
        let (state, id) = prepare::new_run(output)?;
        let mut options = options(connection, part, path, search, &state, &id)?;
        options.verbosity = output.verbose;
        // A listing has no journal, and may name thousands of playbooks. It needs the arguments only to say where a tag comes from.
        if inventories.is_none() || !options.tags.only.is_empty() || !options.tags.skip.is_empty() {
            options.arguments = prepare::arguments();
        }
        set(&mut options);
        let backlog = Backlog::of(&state, path, connection.ssh_config.as_deref());
        if asks {
            options.due = due::of_playbook(&backlog)?;
        }
        let folder = options.playbook_dir();
        let reader = Reader { playbook: &playbook, folder: Some(&folder), ansible: &options.search.ansible };
        let inventory = match inventories {
            Some(inventories) => inventories.of(connection, reader)?,
            None => inventories::read(connection, reader)?,
        };
        let run = Run::prepare(playbook, inventory, options).map_err(|problems| {
            let exit = diagnostic::refuse(&problems);
            if part.strict {
                console::say("note: with `--strict` or QUORATE_STRICT, most warnings are errors");
            }
            exit
        })?;
        require_sources(connection, &run)?;
        diagnostic::warn(&run);
        Ok(Self {
            connection,
            run: Arc::new(run),
            state,
            id,
            backlog,
            also: Vec::new(),
            reasons: Reasons::OnStandardError,
        })
    }

    /// Executes the run. `people` makes the output for people, unless JSON was requested, from the prepared run, the journal's path and its head.
    pub(super) fn perform(
        mut self,
        output: &Output,
        login: &EtcdLogin,
        signals: &Signals,
        people: impl FnOnce(&Self, String, Head) -> Box<dyn Sink>,
    ) -> Result<Exit, Exit> {
        require_hosts(self.connection, &self.run)?;
        let connector = prepare::connector(self.connection, &self.run, &self.state)?;
        let passwords = passwords::read(self.connection)?.with_etcd(login)?;
        let (journal, path) = sinks::journal(&self.state, &self.id, output)?;
        let mut readers = sinks::reader(output, sinks::head(&journal), |head| people(&self, path, head));
        readers.append(&mut self.also);
        let interrupt = signals.caught()?;
        let journal = journal.with_backlog(self.backlog.clone(), &self.id);
        let sinks = Sinks { vital: Box::new(journal), readers, reasons: self.reasons };
        let exit = runtime::perform(&self.run, &self.state, &connector, passwords, interrupt, sinks);
        // Takes the run off the backlog if it has left nothing due. The next run of the playbook would do so too.
        let _ = Left::of(&self.backlog);
        Ok(exit)
    }
}

fn options(
    connection: &Connection,
    part: &Part,
    path: &Path,
    mut search: Search,
    state: &StateDir,
    id: &str,
) -> Result<Options, Exit> {
    if part.accept_downtime {
        search.extra.push(switched_on("accept_downtime"));
    }
    if let Some(file) = &part.etcd_rules {
        // Relative to the folder in which quorate was started; tasks look for files next to the playbook.
        let file = std::path::absolute(file).unwrap_or_else(|_| file.clone());
        search.extra.push(variable("etcd_rules", &file.to_string_lossy()));
    }
    let mut options = prepare::options(path, connection, search, state, id)?;
    options.connect_tries = CONNECT_ATTEMPTS;
    // Outside the window its last end has passed, so no host is started.
    let of_day = part.window.as_ref().and_then(|text| crate::engine::window_of_day(text, &jiff::Zoned::now()).ok());
    options.until = part.until.as_ref().map(|window| window.ends).or(of_day);
    options.limit.clone_from(&part.limit);
    options.strict = part.strict;
    options.gathering = connection.defaults.gathering.unwrap_or(Gathering::Implicit);
    options.tags = listing::tags(part, &connection.defaults);
    Ok(options)
}

/// Returns the variable that an option sets to true.
fn switched_on(name: &str) -> Entry {
    of_option(name, NodeValue::Bool(true))
}

fn variable(name: &str, value: &str) -> Entry {
    of_option(name, NodeValue::String(value.to_owned(), ScalarStyle::Quoted))
}

fn of_option(name: &str, value: NodeValue) -> Entry {
    let source = Source::new("<command line>", name);
    let place = Place::new(&source, 0, name.len());
    Entry { key: name.to_owned(), key_place: place.clone(), value: Node::new(&place, value) }
}
