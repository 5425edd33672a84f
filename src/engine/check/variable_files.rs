//! Reads the `vars_files` of plays, and finds encrypted files of variables that no password opens.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::engine::run::prepared::{Planned, Run};
use crate::engine::run::scope::HostScope;
use crate::engine::run::vars_files::{self, VarsFiles};
use crate::inventory::{Node, NodeValue, Problem, Source, Vars, Vault, from_yaml, read_text};
use crate::playbook::Play;

use super::before_play::BeforePlay;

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

/// Reads the `vars_files` of every play for every host.
pub(super) fn read_vars_files(run: &mut Run) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut all = Vec::new();
    let mut cache: HashMap<PathBuf, Vars> = HashMap::new();
    for (play, planned) in run.each_play() {
        let (files, found) = files_of_play(run, play, planned, &mut cache);
        problems.extend(found);
        all.push(files);
    }
    for (planned, files) in run.plays.iter_mut().zip(all) {
        planned.files = files;
    }
    problems
}

/// Reads the `vars_files` of a play, and returns what is wrong with them.
pub(super) fn files_of_play(
    run: &Run,
    play: &Play,
    planned: &Planned,
    cache: &mut HashMap<PathBuf, Vars>,
) -> (VarsFiles, Option<Problem>) {
    let mut files = VarsFiles::default();
    if play.vars_files.is_empty() {
        return (files, None);
    }
    let (_, late) = vars_files::split(&play.vars_files);
    let problem = files.add_late(late, |path, node| read_vars(path, node, &run.options.vault)).err();
    for scope in BeforePlay::of(run, play, planned).scopes() {
        match files_of_host(run, play, &scope, cache) {
            Ok(vars) => files.known.insert(scope.host.to_owned(), vars),
            Err(wrong) => return (files, problem.or(Some(wrong))),
        };
    }
    (files, problem)
}

fn files_of_host(
    run: &Run,
    play: &Play,
    scope: &HostScope<'_>,
    cache: &mut HashMap<PathBuf, Vars>,
) -> Result<Vars, Problem> {
    let mut merged = Vars::new();
    for node in vars_files::split(&play.vars_files).0 {
        let choices = match run.templates.value(node, scope)? {
            Value::Array(list) => list,
            one => vec![one],
        };
        let base = node.place.source.name.parent().unwrap_or(Path::new("")).to_path_buf();
        let paths: Vec<PathBuf> = choices.iter().filter_map(Value::as_str).map(|path| base.join(path)).collect();
        let Some(path) = paths.iter().find(|path| path.exists()) else {
            let shown = paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(", ");
            return Err(Problem::new(&node.place, format!("no such file: {shown}"))
                .help("Ansible silently skips missing vars files; quorate requires them"));
        };
        if !cache.contains_key(path) {
            cache.insert(path.clone(), read_vars(path, node, &run.options.vault)?);
        }
        merged.extend(cache.get(path).cloned().unwrap_or_default());
    }
    Ok(merged)
}

fn read_vars(path: &Path, named: &Node, vault: &Vault) -> Result<Vars, Problem> {
    let text = read_text(path)
        .map_err(|error| Problem::new(&named.place, format!("can't read {}: {error}", path.display())))?;
    let source = vault.source(Source::new(path, text))?;
    let node = from_yaml(&source)?;
    vault.hide(&node);
    match node.value {
        NodeValue::Mapping(entries) => Ok(entries.into_iter().map(|entry| (entry.key, entry.value)).collect()),
        NodeValue::Null => Ok(Vars::new()),
        _ => Err(Problem::new(&node.place, "a variables file must be a mapping").related(&named.place, "read here")),
    }
}
