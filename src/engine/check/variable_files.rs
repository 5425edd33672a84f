//! Reads the `vars_files` of plays, and finds encrypted files of variables that no password opens.

use std::collections::HashMap;
use std::path::PathBuf;

use serde_json::Value;

use crate::engine::run::nodes::{merge, texts_of};
use crate::engine::run::prepared::{Planned, Run};
use crate::engine::run::scope::{HostScope, PlayScope};
use crate::engine::run::store::Store;
use crate::engine::run::vars_files::{self, Awaited, VarsFiles, read_vars};
use crate::inventory::{Node, Problem, Vars};
use crate::playbook::{Play, paths_of_vars_file};

use super::before_play::BeforePlay;
use super::problems::{Findings, Weight};

/// Finds the encrypted variables files that hosts of the run need and no password opens. Those of other hosts only get a warning.
pub(super) fn locked_files(run: &mut Run) -> Vec<Problem> {
    let mut left = run.inventory.locked_files(None);
    let mut needed = Vec::new();
    let hosts = run.plays.iter().flat_map(|play| &play.hosts);
    for host in hosts.take_while(|_| !run.options.may_lack_variables) {
        // Most inventories have no such file, and large ones have thousands of hosts.
        if left.is_empty() {
            break;
        }
        let of_host = run.inventory.locked_files(Some(host));
        let is_of_host =
            |problem: &Problem| of_host.iter().any(|known| known.place.source.name == problem.place.source.name);
        let (new, others): (Vec<Problem>, Vec<Problem>) = left.into_iter().partition(is_of_host);
        needed.extend(new);
        left = others;
    }
    run.warnings.extend(left.iter().map(|problem| format!("{problem}; its variables are missing")));
    needed
}

/// Reads the `vars_files` of every play for every host. A file that is missing is skipped with a warning.
pub(super) fn read_vars_files(run: &mut Run) -> Findings {
    let mut findings = Findings::default();
    let store = Store::default();
    let mut reader = Reader::new(run, &store);
    let mut all = Vec::new();
    for (play, planned) in run.each_play() {
        all.push(reader.files_of_play(play, planned).unwrap_or_else(|problem| {
            findings.problems.push(problem);
            VarsFiles::default()
        }));
    }
    findings.add(if run.options.strict { Weight::Refusal } else { Weight::Caution }, reader.skipped);
    for (planned, files) in run.plays.iter_mut().zip(all) {
        planned.files = files;
    }
    findings
}

/// Returns a play that is about to start, with its `vars_files` as they are now.
pub(crate) fn with_files(run: &Run, play: &Play, planned: Planned, store: &Store) -> Result<Planned, Problem> {
    let files = Reader::new(run, store).files_of_play(play, &planned)?;
    Ok(Planned { files, ..planned })
}

/// Returns the variables of those `vars_files` that can be read before the play has hosts.
pub(super) fn files_without_hosts(run: &Run, play: &Play, planned: &Planned, store: &Store) -> VarsFiles {
    Reader::new(run, store).files_of_play(play, planned).unwrap_or_default()
}

/// Reads files of variables, each once.
struct Reader<'r> {
    run: &'r Run,
    store: &'r Store,
    read: HashMap<PathBuf, Vars>,
    /// Why items of `vars_files` were skipped.
    skipped: Vec<Problem>,
}

impl<'r> Reader<'r> {
    fn new(run: &'r Run, store: &'r Store) -> Self {
        Self { run, store, read: HashMap::new(), skipped: Vec::new() }
    }

    fn files_of_play(&mut self, play: &Play, planned: &Planned) -> Result<VarsFiles, Problem> {
        let mut files = VarsFiles::default();
        if play.vars_files.is_empty() {
            return Ok(files);
        }
        let (early, late) = vars_files::split(&play.vars_files);
        let before = BeforePlay::of(self.run, play, planned);
        let scopes = before.scopes().map(|scope| HostScope { store: self.store, ..scope });
        let of_hosts: Vec<_> = scopes.map(|scope| move |node: &Node| scope.render(node).ok()).collect();
        self.skipped.extend(files.add_late(late, &of_hosts, &self.run.options.vault));
        for scope in before.scopes() {
            let vars = self.files_of_host(early, &HostScope { store: self.store, ..scope }, &mut files)?;
            files.known.insert(scope.host.to_owned(), vars);
        }
        // The play's own keywords are rendered without a host. Names that need one are no fault there.
        let skipped = self.skipped.len();
        let scope = HostScope { store: self.store, ..before.scope("") };
        let vars = self.files_of_host(early, &scope, &mut VarsFiles::default()).unwrap_or_default();
        files.known.insert(String::new(), vars);
        self.skipped.truncate(skipped);
        Ok(files)
    }

    /// Returns the variables of a host from these items. Files that do not exist are noted in `files`.
    fn files_of_host(&mut self, items: &[Node], scope: &HostScope<'_>, files: &mut VarsFiles) -> Result<Vars, Problem> {
        let mut merged = Vars::new();
        let mut awaited: Vec<Awaited> = Vec::new();
        for item in items {
            let mut absent = Vec::new();
            let path = match find(item, scope, &merged, &mut absent) {
                Ok(path) => path,
                Err(problem) => {
                    files.is_open = true;
                    self.skipped.push(problem.help("the file is skipped"));
                    continue;
                }
            };
            let Some(path) = path else {
                self.skipped.push(no_file(item, &absent));
                awaited.extend(absent.into_iter().rev());
                continue;
            };
            if !self.read.contains_key(&path) {
                self.read.insert(path.clone(), read_vars(&path, item, &self.run.options.vault)?);
            }
            let vars = self.read.get(&path).cloned().unwrap_or_default();
            awaited.iter_mut().for_each(|file| file.shadowed.extend(vars.keys().cloned()));
            add(&mut merged, vars, self.run.options.merges_hashes);
        }
        files.await_all(awaited);
        Ok(merged)
    }
}

/// Returns the first file of an item that exists. Its name may use the variables of `earlier` files.
fn find(
    item: &Node,
    scope: &HostScope<'_>,
    earlier: &Vars,
    absent: &mut Vec<Awaited>,
) -> Result<Option<PathBuf>, Problem> {
    let mut templates = Vec::new();
    texts_of(item, &mut templates);
    let mut files = VarsFiles::default();
    files.known.extend((!templates.is_empty()).then(|| (scope.host.to_owned(), earlier.clone())));
    let scope = HostScope { play: scope.play.map(|play| PlayScope { files: &files, ..play }), ..scope.clone() };
    for choice in item.as_sequence().unwrap_or(std::slice::from_ref(item)) {
        let rendered = scope.run.templates.value(choice, &scope)?;
        let names = rendered.as_array().map_or(std::slice::from_ref(&rendered), Vec::as_slice);
        let paths: Vec<PathBuf> =
            names.iter().filter_map(Value::as_str).flat_map(|name| paths_of_vars_file(name, choice)).collect();
        if let Some(path) = paths.iter().find(|path| path.exists()) {
            return Ok(Some(path.clone()));
        }
        absent.push(Awaited::new(choice, rendered, paths));
    }
    Ok(None)
}

fn no_file(item: &Node, absent: &[Awaited]) -> Problem {
    let paths: Vec<String> = absent.iter().filter_map(|file| Some(file.paths.last()?.display().to_string())).collect();
    Problem::new(&item.place, format!("no such file: {}", paths.join(", ")))
        .help("Ansible skips it, unless a task makes it")
}

/// Adds the variables of a later file. With `merges`, mappings of the same name are merged.
fn add(all: &mut Vars, later: Vars, merges: bool) {
    for (name, value) in later {
        match all.get_mut(&name) {
            Some(known) if merges => merge(known, value),
            _ => drop(all.insert(name, value)),
        }
    }
}
