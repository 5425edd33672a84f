//! Files that are imported while the playbook is read: `import_tasks` and `import_playbook`.

use std::fs;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use crate::ansible::Ansible;
use crate::inventory::{Entry, Node, NodeValue, Place, Problem, ScalarStyle, Source, looks};

use super::arguments::{first_word, key_values};
use super::files::{self, Unread};
use super::keywords::{Home, IMPORT_PLAYBOOK, Keyword, keyword};
use super::search::{file_in, from_home, in_a_collection};
use super::{Reader, keyword_name};
use crate::playbook::{Block, Directives, Play, Shipped};

/// The keyword that imports a playbook in place of a play.
pub(super) const PLAYBOOK: &str = "import_playbook";

/// The maximum depth of nested imports; real playbooks need three or four.
const DEPTH: usize = 32;
/// The maximum number of files that one playbook imports. Large ones with their roles have some thousands; a file imported twice on each of 16 levels would
/// make 65 536.
const FILES: usize = 50_000;
/// The maximum number of files that are read for includes before the run. The run reads the rest.
const AHEAD: usize = 10_000;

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
        block.directives = self.import_directives(entries, "import_tasks");
        self.around.push(block.directives.clone());
        let items = self.imported_tasks(entries, import).and_then(|(path, place)| {
            self.with_path(path, &place, |reader, root| {
                reader.item_list(root, &format!("`{}`", root.place.source.name.display()))
            })
        });
        self.around.pop();
        block.block = items?;
        Some(block)
    }

    /// Reads the keywords beside an import of tasks or of a role.
    pub(super) fn import_directives(&mut self, entries: &[Entry], import: &str) -> Directives {
        let mut directives = Directives::default();
        for entry in entries {
            match keyword_name(&entry.key) {
                key if key == import || matches!(key, "args" | "name") => {}
                key if key == "loop" || key.starts_with("with_") => {
                    let message = format!("`{key}` can't be used with `{import}`, which is not a task of the run");
                    let instead = import.replace("import", "include");
                    self.problem_with(&entry.key_place, message, format!("write `{instead}`"));
                }
                key if keyword(key).is_some_and(|row| self.is_of_tasks_only(row)) => {
                    let message = format!("`{key}` has no effect on `{import}`, which is not a task of the run");
                    self.warn(&entry.key_place, message, "put it on the imported tasks");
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
        directives
    }

    fn is_of_tasks_only(&self, row: &Keyword) -> bool {
        let home = if self.in_handlers { Home::Handler } else { Home::Task };
        row.belongs_to(home) && !row.belongs_to(Home::Block) && !row.name.starts_with("import_")
    }

    /// Returns the file that `import_tasks` names, and the place of its name. `entries` are the keys of its task.
    pub(super) fn imported_tasks(&mut self, entries: &[Entry], import: &Entry) -> Option<(PathBuf, Place)> {
        let (name, place) = self.import_path(&with_arguments(entries, import), "file")?;
        Some((self.path_of_tasks(&name, &place), place))
    }

    /// Returns where a file of tasks is: beside the file that imports it, or else in the folder of the role or the playbook.
    fn path_of_tasks(&self, name: &str, place: &Place) -> PathBuf {
        let name = from_home(name);
        let beside = place.source.name.parent().unwrap_or(Path::new("")).join(&name);
        let of_role = self.role.iter().flat_map(|role| [role.path.join("tasks"), role.path.clone()]);
        let folders = of_role.chain([self.home.clone(), self.home.join("tasks"), self.search.playbook.clone()]);
        let mut more = folders.map(|folder| folder.join(&name));
        let is_there = |path: &PathBuf| looks::at(path, Path::exists);
        if is_there(&beside) { beside } else { more.find(is_there).unwrap_or(beside) }
    }

    /// Reads the plays of another playbook; their tasks inherit the keywords of the import.
    pub(super) fn import_playbook(&mut self, entries: &[Entry], import: &Entry) -> Vec<Play> {
        let above = self.playbook_directives(entries);
        let outer = self.above.len();
        self.above.extend(above.vars.iter().cloned());
        // What the previous play has defined does not count here.
        (self.vars, self.vars_files) = (Vec::new(), Vec::new());
        let mut plays = self.plays_of(import).unwrap_or_default();
        self.above.truncate(outer);
        for play in &mut plays {
            inherit(&mut play.directives, &above);
        }
        plays
    }

    /// Reads the keywords beside `import_playbook`.
    fn playbook_directives(&mut self, entries: &[Entry]) -> Directives {
        let mut above = Directives::default();
        for entry in entries {
            let is_shared = |row: &Keyword| row.belongs_to(Home::Play) && row.belongs_to(Home::Task);
            if matches!(entry.key.as_str(), "when" | "tags" | "vars") {
                self.directive(entry, &mut above);
            } else if entry.key != "name" && keyword(&entry.key).is_some_and(is_shared) {
                let message = format!("`{}` has no effect on `import_playbook`", entry.key);
                self.warn(&entry.key_place, message, "put it on the imported plays");
            } else {
                self.check_keys(std::slice::from_ref(entry), IMPORT_PLAYBOOK, "`import_playbook`");
            }
        }
        // A variable of this name is a further way to write tags.
        if let Some(at) = above.vars.iter().position(|entry| entry.key == "tags") {
            let tags = above.vars.remove(at);
            above.tags.extend(self.tags(&tags));
        }
        above
    }

    /// Reads the plays of the playbook that an import names. Modules and filters beside it become known.
    fn plays_of(&mut self, import: &Entry) -> Option<Vec<Play>> {
        let (name, place) = self.import_path(import, "file")?;
        let path = self.path_of_playbook(&name, &place);
        let folder = path.parent().unwrap_or(Path::new("")).to_path_buf();
        if folder != self.search.playbook && looks::at(&folder, Ansible::has_plugins) {
            self.search.ansible.learn_from(&folder);
        }
        let home = std::mem::replace(&mut self.home, folder);
        let plays = self.with_path(path, &place, |reader, root| reader.plays(root));
        self.home = home;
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
        let path = place.source.name.parent().unwrap_or(Path::new("")).join(from_home(name));
        if path.exists() {
            return path;
        }
        if let Some((namespace, collection, playbook)) = in_a_collection(name) {
            let folders = self.search.in_collection(namespace, collection, "playbooks");
            let among = |folders: Vec<PathBuf>| folders.iter().find_map(|folder| file_in(folder, playbook));
            let is_shipped = Shipped::of(Path::new(name)).is_some();
            let in_python = || (!is_shipped).then(|| self.search.in_python(namespace, collection, "playbooks"));
            if let Some(found) = among(folders).or_else(|| among(in_python()?)) {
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
        if !self.may_open(&real, &path, place) {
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
                self.report_absent(Problem::new(place, format!("can't read `{}`: {why}", path.display())));
                None
            }
            Err(Unread::Text(problem)) => {
                self.problems.push(problem);
                None
            }
        }
    }

    /// Counts a file, and returns whether it may be read: it is not open yet, and no limit is reached.
    fn may_open(&mut self, real: &Path, path: &Path, place: &Place) -> bool {
        let open = self.files.iter().rposition(|(file, _)| file == real);
        if let Some(outside) = self.ahead {
            self.read_ahead += 1;
            // A file may include itself until a condition ends that.
            if open.is_some_and(|at| at < outside) || self.files.len() > DEPTH || self.read_ahead > AHEAD {
                self.is_cut.set(true);
                return false;
            }
        } else {
            self.imported += 1;
        }
        if open.is_some() {
            let folder = place.source.name.parent().unwrap_or(Path::new(""));
            let name = path.strip_prefix(folder).unwrap_or(path).display();
            let chain: Vec<String> = self.files.iter().map(|(_, name)| name.display().to_string()).collect();
            let help = format!("the files being read are {}", chain.join(" → "));
            self.problem_with(place, format!("`{name}` imports itself"), help);
            return false;
        }
        let is_within = self.files.len() <= DEPTH && self.imported <= FILES;
        if !is_within {
            self.problem(place, format!("more than {DEPTH} nested imports, or more than {FILES} files in all"));
        }
        is_within
    }

    fn read(&mut self, path: &Path, part: bool) -> Result<Arc<Node>, Unread> {
        files::read(path, part, &self.search.vault, |source| self.sources.push(Arc::clone(source)))
    }

    /// Whether a file is one of the tasks or handlers of the role that is being read.
    fn is_part(&self, path: &Path) -> bool {
        let is_inside = |rest: &Path| rest.components().all(|part| part != Component::ParentDir);
        self.role.as_ref().is_some_and(|role| path.strip_prefix(&role.path).is_ok_and(is_inside))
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

/// Returns the keys of a task with `action: import_tasks FILE` or `action: import_role …` as if the import were a key; `None` for any other task.
pub(super) fn of_action(entries: &[Entry]) -> Option<Vec<Entry>> {
    let action = entries.iter().find(|entry| entry.key == "action")?;
    let line = action.value.get("module").unwrap_or(&action.value);
    let (name, rest) = first_word(line.as_str()?);
    if !matches!(keyword_name(name), "import_tasks" | "import_role") {
        return None;
    }
    let value = if rest.trim().is_empty() {
        let beside = action.value.as_mapping().unwrap_or_default().iter().filter(|entry| entry.key != "module");
        NodeValue::Mapping(beside.cloned().collect())
    } else {
        NodeValue::String(rest.to_owned(), ScalarStyle::Quoted)
    };
    let import = Entry { key: name.to_owned(), key_place: line.place.clone(), value: Node::new(&line.place, value) };
    Some(entries.iter().filter(|entry| entry.key != "action").cloned().chain([import]).collect())
}

/// Returns an import with all of its arguments in one mapping, also those in one line (`name=x`) and under `args:`. A bare path stays as it is.
pub(super) fn with_arguments(entries: &[Entry], import: &Entry) -> Entry {
    let more = entries.iter().filter(|entry| entry.key == "args").filter_map(|entry| entry.value.as_mapping());
    let mut all: Vec<Entry> = more.flatten().cloned().collect();
    match &import.value.value {
        NodeValue::Mapping(own) => all.extend(own.iter().cloned()),
        NodeValue::Null if !all.is_empty() => {}
        _ => match pairs(&import.value) {
            Some(own) => all.extend(own),
            None => return import.clone(),
        },
    }
    let mut merged: Vec<Entry> = Vec::new();
    for entry in all {
        merged.retain(|known| known.key != entry.key);
        merged.push(entry);
    }
    Entry { value: Node::new(&import.value.place, NodeValue::Mapping(merged)), ..import.clone() }
}

/// Returns the arguments of a line that consists of `key=value` words only.
pub(super) fn pairs(line: &Node) -> Option<Vec<Entry>> {
    let (pairs, rest) = key_values(line.as_str()?).ok()?;
    let entries = pairs.into_iter().map(|(key, text)| Entry {
        key,
        key_place: line.place.clone(),
        value: Node::new(&line.place, NodeValue::String(text, ScalarStyle::Quoted)),
    });
    Some(entries.collect::<Vec<_>>()).filter(|entries| rest.is_empty() && !entries.is_empty())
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
