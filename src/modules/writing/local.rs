//! Files of the control machine that a task names: where they are searched for, and checks of them before the run.

use std::path::{Path, PathBuf};

use crate::Failure;
use crate::contract::arguments::is_template;
use crate::events::Fault;
use crate::inventory::{Node, Problem, looks, written_path};

/// The paths where a local name is searched for: the name itself if absolute, else in `folder` (`files`, `templates`) next to the playbook, then next
/// to the playbook itself, as Ansible does outside of roles.
fn candidates(playbook_dir: &Path, folder: &str, name: &str) -> Vec<PathBuf> {
    looked_for([&playbook_dir.join(folder), playbook_dir], name)
}

/// Returns the path in each of the folders, or only the name itself if it is absolute.
fn looked_for(folders: [&Path; 2], name: &str) -> Vec<PathBuf> {
    let mut tried: Vec<PathBuf> = folders.iter().map(|folder| written_path(folder, name)).collect();
    tried.dedup();
    tried
}

/// Finds the local file or folder of that name.
pub(crate) fn find(playbook_dir: &Path, folder: &str, name: &str) -> Result<PathBuf, Failure> {
    first(name, &candidates(playbook_dir, folder, name)).map_err(|what| {
        // Playbooks look for these words in `failed_when`.
        let registered = format!("Could not find or access '{name}': {what}");
        Failure::new(Fault::Failed, what).registered_as(registered)
    })
}

/// Finds a file or folder that is usually named on the command line: relative to the folder in which quorate was started, else to the playbook's.
pub(crate) fn find_from_here(playbook_dir: &Path, name: &str) -> Result<PathBuf, String> {
    let here = std::env::current_dir().unwrap_or_default();
    first(name, &looked_for([&here, playbook_dir], name))
}

fn first(name: &str, tried: &[PathBuf]) -> Result<PathBuf, String> {
    // An empty name would lead to the folder itself.
    tried.iter().find(|path| !name.is_empty() && path.exists()).cloned().ok_or_else(|| not_found(name, tried))
}

fn not_found(name: &str, tried: &[PathBuf]) -> String {
    let tried: Vec<String> = tried.iter().map(|path| path.display().to_string()).collect();
    format!("could not find `{name}` on this machine; searched {}", tried.join(" and "))
}

/// Returns the local file that an argument names, if it is known before the run, or what is wrong with it: missing, not readable, or neither a
/// regular file nor (where allowed) a folder.
pub(crate) fn written(
    args: &Node,
    key: &str,
    folder: &str,
    dir: &Path,
    folders: bool,
) -> Option<Result<PathBuf, Problem>> {
    let node = args.get(key)?;
    let name = node.as_str().filter(|name| !is_template(name))?;
    let problem = |what: String| Some(Err(Problem::new(&node.place, what)));
    let tried = candidates(dir, folder, name);
    let found = tried.iter().find_map(|path| Some((path, looks::at(path, state)?)));
    let Some((path, state)) = found else { return problem(not_found(name, &tried)) };
    match state {
        State::Folder if folders => Some(Ok(path.clone())),
        State::Folder => problem(format!("{} is a folder; expected a regular file", path.display())),
        State::Other => problem(format!("{} is not a regular file", path.display())),
        State::File(Some(error)) => problem(format!("{}: {error}", path.display())),
        State::File(None) => Some(Ok(path.clone())),
    }
}

/// What is at a path.
#[derive(Clone)]
enum State {
    Folder,
    /// A regular file, and why it can't be read.
    File(Option<String>),
    Other,
}

/// Returns what is at a path, if anything.
fn state(path: &Path) -> Option<State> {
    let about = std::fs::metadata(path).ok()?;
    Some(match (about.is_dir(), about.is_file()) {
        (true, _) => State::Folder,
        (_, true) => State::File(std::fs::File::open(path).err().map(|error| error.to_string())),
        _ => State::Other,
    })
}
