//! Files that are imported while the playbook is read: `import_tasks` and `import_playbook`.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::inventory::{Entry, Node, NodeValue, Place, Source, looks};

use super::files::{self, Unread};
use super::keywords::{Home, IMPORT_PLAYBOOK, keyword};
use super::search::{file_in, in_a_collection};
use super::{Reader, keyword_name};
use crate::playbook::{Block, Directives, Play, Shipped};

/// The keyword that imports a playbook in place of a play.
pub(super) const PLAYBOOK: &str = "import_playbook";

/// The maximum depth of nested imports; real playbooks need three or four.
const DEPTH: usize = 16;
/// The maximum number of files that one playbook imports. Large ones with their roles have some thousands; a file imported twice on each of 16 levels would
/// make 65 536.
const FILES: usize = 10_000;

/// Returns the real path of a file, or its name if there is none.
pub(super) fn identity(name: &Path) -> PathBuf {
    looks::at(name, |name| fs::canonicalize(name).unwrap_or_else(|_| name.to_path_buf()))
}

impl Reader<'_> {
    /// Reads the tasks of another file into a block, which has the keywords of the import.
    pub(super) fn import_tasks(&mut self, node: &Node, entries: &[Entry], import: &Entry) -> Option<Block> {
        let mut block = Block::new(&node.place);
        // The name of an import is never shown, like that of a block.
        block.name = entries.iter().find(|entry| entry.key == "name").and_then(|entry| self.text(entry));
        block.directives = self.import_directives(entries, "import_tasks")?;
        let (path, place) = self.imported_tasks(import)?;
        self.around.push(block.directives.clone());
        let items = self.with_path(path, &place, |reader, root| {
            let what = format!("`{}`", root.place.source.name.display());
            reader.item_list(root, &what)
        });
        self.around.pop();
        block.block = items?;
        Some(block)
    }

    /// Reads the keywords beside an import of tasks or of a role. `None` if it calls a module too.
    pub(super) fn import_directives(&mut self, entries: &[Entry], import: &str) -> Option<Directives> {
        let mut directives = Directives::default();
        for entry in entries {
            match keyword_name(&entry.key) {
                key if key == import || matches!(key, "args" | "name") => {}
                key if keyword(key).is_some_and(|row| row.belongs_to(Home::Task) && !row.belongs_to(Home::Block)) => {
                    let message = format!("`{key}` can't be used with `{import}`, which is not a task of the run");
                    self.problem(&entry.key_place, message);
                }
                _ => match self.keyword(entry, Home::Block) {
                    Some(true) => {
                        self.directive(entry, &mut directives);
                    }
                    Some(false) => {}
                    None => self.unknown_keyword(entry, Home::Block),
                },
            }
        }
        Some(directives)
    }

    /// Returns the file that `import_tasks` names, and the place of its name.
    pub(super) fn imported_tasks(&mut self, import: &Entry) -> Option<(PathBuf, Place)> {
        let (name, place) = self.import_path(import, "file")?;
        Some((self.path_of_tasks(&name, &place), place))
    }

    /// Returns where a file of tasks is: beside the file that imports it, or else in the folder of the role or the playbook.
    fn path_of_tasks(&self, name: &str, place: &Place) -> PathBuf {
        let beside = place.source.name.parent().unwrap_or(Path::new("")).join(name);
        let of_role = self.role.iter().flat_map(|role| [role.path.join("tasks").join(name), role.path.join(name)]);
        let more = of_role.chain([self.search.playbook.join(name)]).collect::<Vec<_>>();
        let is_there = |path: &PathBuf| looks::at(path, Path::exists);
        if is_there(&beside) { beside } else { more.into_iter().find(is_there).unwrap_or(beside) }
    }

    /// Reads the plays of another playbook; their tasks inherit the keywords of the import.
    pub(super) fn import_playbook(&mut self, entries: &[Entry], import: &Entry) -> Vec<Play> {
        self.check_keys(entries, IMPORT_PLAYBOOK, "`import_playbook`");
        let mut above = Directives::default();
        for entry in entries {
            if matches!(entry.key.as_str(), "when" | "tags" | "vars") {
                self.directive(entry, &mut above);
            }
        }
        let Some((name, place)) = self.import_path(import, "file") else { return Vec::new() };
        let path = self.path_of_playbook(&name, &place);
        let folder = path.parent().unwrap_or(Path::new("")).to_path_buf();
        let home = std::mem::replace(&mut self.home, folder);
        let mut plays = self.with_path(path, &place, |reader, root| reader.plays(root)).unwrap_or_default();
        self.home = home;
        for play in &mut plays {
            inherit(&mut play.directives, &above);
        }
        plays
    }

    /// Reads the path of an import, which is text or a mapping that contains it.
    fn import_path(&mut self, entry: &Entry, key: &str) -> Option<(String, Place)> {
        let node = match &entry.value.value {
            NodeValue::Mapping(inner) => {
                self.check_keys(inner, &[key], &format!("`{}`", entry.key));
                entry.value.get(key).unwrap_or(&entry.value)
            }
            _ => &entry.value,
        };
        if node.as_str().is_none_or(|name| name.trim().is_empty()) {
            self.wrong_shape(&entry.key, node, "the path of a file");
            return None;
        }
        let rendered = match self.rendered(node) {
            Ok(name) => name,
            Err(problem) => {
                let help =
                    "the file is read before the run, so only variables of the play and of `-e` can be used here";
                self.problems.push(problem.help(help));
                return None;
            }
        };
        let name = rendered.trim();
        if name.contains("://") {
            self.problem(&node.place, format!("`{}` only takes files on this machine", entry.key));
            return None;
        }
        Some((name.to_owned(), node.place.clone()))
    }

    /// Returns where a playbook to import is: beside this one, in a collection, or in the program.
    fn path_of_playbook(&self, name: &str, place: &Place) -> PathBuf {
        let path = place.source.name.parent().unwrap_or(Path::new("")).join(name);
        if path.exists() {
            return path;
        }
        if let Some((namespace, collection, playbook)) = in_a_collection(name) {
            let folders = self.search.in_collection(namespace, collection, "playbooks");
            if let Some(found) = folders.iter().find_map(|folder| file_in(folder, playbook)) {
                return found;
            }
        }
        // A copy of a playbook that comes with the program may import another one of these.
        Shipped::of(Path::new(name)).map_or(path, Shipped::path)
    }

    /// Reads a file and passes it to `take`, with the file on the stack of files being read.
    pub(super) fn with_path<T>(
        &mut self,
        path: PathBuf,
        place: &Place,
        take: impl FnOnce(&mut Self, &Node) -> T,
    ) -> Option<T> {
        let real = identity(&path);
        if self.files.iter().any(|(file, _)| *file == real) {
            let folder = place.source.name.parent().unwrap_or(Path::new(""));
            let name = path.strip_prefix(folder).unwrap_or(&path).display();
            let chain: Vec<String> = self.files.iter().map(|(_, name)| name.display().to_string()).collect();
            let help = format!("the files being read are {}", chain.join(" → "));
            self.problem_with(place, format!("`{name}` imports itself"), help);
            return None;
        }
        self.imported += 1;
        if self.files.len() > DEPTH || self.imported > FILES {
            let message = format!("more than {DEPTH} nested imports, or more than {FILES} files in all");
            self.problem(place, message);
            return None;
        }
        match self.read(&path, self.is_part(&path)) {
            Ok(root) => {
                self.files.push((real, path));
                let taken = take(self, &root);
                self.files.pop();
                Some(taken)
            }
            Err(Unread::File(why)) => {
                self.problem(place, format!("can't read `{}`: {why}", path.display()));
                None
            }
            Err(Unread::Text(problem)) => {
                self.problems.push(problem);
                None
            }
        }
    }

    fn read(&mut self, path: &Path, part: bool) -> Result<Arc<Node>, Unread> {
        files::read(path, part, &self.search.vault, |source| self.sources.push(Arc::clone(source)))
    }

    /// Whether a file is one of the tasks or handlers of the role that is being read.
    fn is_part(&self, path: &Path) -> bool {
        let folder = path.parent().and_then(Path::parent);
        self.role.as_ref().is_some_and(|role| folder == Some(role.path.as_path()))
    }

    /// Reads a file of a role that contains no tasks.
    pub(super) fn yaml(&mut self, path: &Path) -> Option<Arc<Node>> {
        match self.read(path, true) {
            Ok(root) => {
                self.search.vault.hide(&root);
                Some(root)
            }
            Err(Unread::File(why)) => {
                let whole = Source::new(path, "");
                self.problem(&Place::new(&whole, 0, 0), format!("can't read it: {why}"));
                None
            }
            Err(Unread::Text(problem)) => {
                self.problems.push(problem);
                None
            }
        }
    }
}

/// Merges the keywords of an import into those of a play: `when` comes first, `tags` add up, `vars` win.
fn inherit(own: &mut Directives, above: &Directives) {
    own.when.splice(0..0, above.when.iter().cloned());
    for tag in &above.tags {
        if !own.tags.contains(tag) {
            own.tags.push(tag.clone());
        }
    }
    own.vars.retain(|entry| !above.vars.iter().any(|over| over.key == entry.key));
    own.vars.extend(above.vars.iter().cloned());
}
