//! Files that tasks include while the playbook runs: `include_tasks`, `include_role` and `include_vars`.
//!
//! They are read as far as their paths are known, so that faults in them are reported before the run. During the run, the engine reads them again, by
//! the functions at the end.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use wildmatch::WildMatch;

use crate::inventory::{Entry, Node, NodeValue, Place, Problem, Source};

use super::roles::Wanted;
use super::search::{Search, file_in};
use super::shapes::is_template;
use super::{Brought, Parser, Reader};
use crate::playbook::{Block, Directives, Handler, Include, Item, Role, Task};

/// How many files a path with a template may stand for, if these are to be looked at before the run.
const CANDIDATES: usize = 32;

impl Reader<'_> {
    /// Reads what a task may include, if it is an include. Directives under `apply:` leave its arguments, since they are for other tasks.
    pub(super) fn look_ahead(&mut self, task: &mut Task) {
        if !["include_tasks", "include_role", "include_vars"].contains(&task.module.as_str()) {
            return;
        }
        self.check_directives(task);
        let mut include = Include::default();
        if let NodeValue::Mapping(entries) = &mut task.args.value
            && let Some(at) = entries.iter().position(|entry| entry.key == "apply")
        {
            let apply = entries.remove(at);
            include.apply = self.applied(&apply);
        }
        match task.module.as_str() {
            "include_tasks" => self.tasks_ahead(task, &mut include),
            "include_role" => self.role_ahead(task, &mut include),
            _ => self.vars_ahead(task, &mut include),
        }
        task.include = Some(Box::new(include));
    }

    /// Refuses keywords that would have no effect, since the included tasks do not inherit them.
    fn check_directives(&mut self, task: &Task) {
        if task.module == "include_vars" {
            return;
        }
        let own = &task.directives;
        let given = [
            ("become", own.r#become.as_ref()),
            ("become_user", own.become_user.as_ref()),
            ("environment", own.environment.first()),
            ("connection", own.connection.as_ref()),
            ("remote_user", own.remote_user.as_ref()),
            ("check_mode", own.check_mode.as_ref()),
            ("diff", own.diff.as_ref()),
            ("delegate_to", own.delegate_to.as_ref()),
            ("throttle", own.throttle.as_ref()),
            ("any_errors_fatal", own.any_errors_fatal.as_ref()),
        ];
        for (keyword, node) in given {
            if let Some(node) = node {
                let message = format!("`{keyword}` can't be used with `{}`", task.module);
                self.problem_with(
                    &node.place,
                    message,
                    format!("for the included tasks, write `apply: {{{keyword}: …}}`"),
                );
            }
        }
    }

    fn applied(&mut self, apply: &Entry) -> Directives {
        let mut directives = Directives::default();
        match &apply.value.value {
            NodeValue::Mapping(entries) => {
                for entry in entries {
                    if !self.directive(entry, &mut directives) {
                        self.problem(&entry.key_place, format!("`apply` can't set `{}`", entry.key));
                    }
                }
            }
            NodeValue::Null => {}
            _ => self.wrong_shape("apply", &apply.value, "a mapping of keywords"),
        }
        directives
    }

    fn tasks_ahead(&mut self, task: &Task, include: &mut Include) {
        let Some(node) = path_of(&task.args) else { return };
        let Some(name) = node.as_str() else { return };
        let folders = task_folders(self.role.as_deref(), &node.place, &self.search.playbook);
        let read = |reader: &mut Self, path: PathBuf| {
            let mut block = Block::new(&node.place);
            block.block = reader.with_path(path, &node.place, |reader, root| reader.item_list(root, "the file"))?;
            Some(block)
        };
        if !is_template(name) {
            match folders.iter().find_map(|folder| file_in(folder, name)) {
                // A file may include itself until a condition ends that.
                Some(path) if self.is_open(&path) => include.open = true,
                Some(path) => include.known.extend(read(self, path)),
                // It may be written by an earlier task, or never be needed.
                None if task.is_conditional() => include.open = true,
                None => self.problems.push(missing(&node.place, name, &folders)),
            }
            return;
        }
        include.open = true;
        for path in candidates(name, &folders) {
            if !self.is_open(&path) {
                include.known.extend(self.silently(|reader| read(reader, path)).flatten());
            }
        }
    }

    fn role_ahead(&mut self, task: &Task, include: &mut Include) {
        let entry = Entry { key: task.module.clone(), key_place: task.module_place.clone(), value: task.args.clone() };
        let Some(wanted) = self.asked_role(&entry, Directives::default()) else { return };
        let is_open = wanted.from.iter().any(|(_, node)| node.as_str().is_some_and(is_template));
        if is_open || wanted.name.as_str().is_none_or(is_template) || task.is_conditional() {
            // Whatever is wrong with a role that may not be needed is reported when it is included.
            include.open = true;
            let found = self.silently(|reader| reader.role_apart(wanted.clone()));
            if let Some((block, handlers)) = found.flatten() {
                include.known.push(block);
                include.handlers = handlers;
            }
            return;
        }
        if let Some((block, handlers)) = self.role_apart(wanted) {
            include.known.push(block);
            include.handlers = handlers;
        }
    }

    /// Reads a role without adding it to the play.
    fn role_apart(&mut self, wanted: Wanted) -> Option<(Block, Vec<Handler>)> {
        let before = std::mem::take(&mut self.brought);
        let block = self.role(wanted);
        let brought = std::mem::replace(&mut self.brought, before);
        Some((block?, brought.handlers))
    }

    fn vars_ahead(&mut self, task: &Task, include: &mut Include) {
        if let Some(name) = task.args.get("name").and_then(Node::as_str) {
            include.sets.push(name.to_owned());
            return;
        }
        let named = path_of(&task.args).and_then(Node::as_str);
        let folders = vars_folders(self.role.as_deref(), &task.place, &self.search.playbook);
        let files = match (named, task.args.get("dir").and_then(Node::as_str)) {
            (Some(name), _) if is_template(name) => candidates(name, &folders),
            (Some(name), _) => folders.iter().find_map(|folder| file_in(folder, name)).into_iter().collect(),
            (None, Some(dir)) => {
                let of = |folder: &PathBuf| candidates(&format!("{dir}/*"), std::slice::from_ref(folder));
                folders.iter().map(of).find(|found| !found.is_empty()).unwrap_or_default()
            }
            (None, None) => Vec::new(),
        };
        include.open = files.is_empty() || named.is_some_and(is_template);
        for path in files {
            let entries = self.silently(|reader| reader.yaml(&path)).flatten();
            let entries = entries.iter().filter_map(|root| root.as_mapping()).flatten();
            include.sets.extend(entries.map(|entry| entry.key.clone()));
        }
    }

    /// Whether a file is being read.
    fn is_open(&self, path: &Path) -> bool {
        let real = super::imports::identity(path);
        self.files.iter().any(|(file, _)| *file == real)
    }

    /// Reads something that may not be needed: if it has faults, they are not reported, and `None` is returned.
    fn silently<T>(&mut self, read: impl FnOnce(&mut Self) -> T) -> Option<T> {
        let (problems, warnings) = (self.problems.len(), self.warnings.len());
        let found = read(self);
        let is_good = self.problems.len() == problems;
        self.problems.truncate(problems);
        self.warnings.truncate(warnings);
        is_good.then_some(found)
    }
}

/// Returns the path that an include names.
fn path_of(args: &Node) -> Option<&Node> {
    args.get("file").or_else(|| args.get("_raw_params"))
}

fn missing(place: &Place, name: &str, folders: &[PathBuf]) -> Problem {
    let folders = folders.iter().map(|folder| match folder.as_os_str().is_empty() {
        true => ".".to_owned(),
        false => folder.display().to_string(),
    });
    let mut folders: Vec<String> = folders.collect();
    folders.dedup();
    Problem::new(place, format!("there is no file `{name}` in {}", folders.join(", ")))
}

/// Returns the files that a path with templates may stand for.
fn candidates(name: &str, folders: &[PathBuf]) -> Vec<PathBuf> {
    let mut pattern = String::new();
    let mut rest = name;
    while let Some(at) = rest.find("{{").or_else(|| rest.find("{%")) {
        let (before, template) = rest.split_at(at);
        let end = template.find("}}").or_else(|| template.find("%}")).map_or(template.len(), |end| end + 2);
        pattern.push_str(before);
        pattern.push('*');
        rest = template.get(end..).unwrap_or_default();
    }
    pattern.push_str(rest);
    let (folder, file) = pattern.rsplit_once('/').unwrap_or(("", &pattern));
    // A pattern that fits everything says nothing about what will be included.
    if folder.contains('*') || file.trim_matches('*').is_empty() && !name.ends_with("/*") {
        return Vec::new();
    }
    let wild = WildMatch::new(file);
    let mut found = Vec::new();
    for place in folders {
        let entries = std::fs::read_dir(place.join(folder)).into_iter().flatten().flatten();
        let fits = entries.filter(|entry| wild.matches(&entry.file_name().to_string_lossy())).map(|entry| entry.path());
        let mut fits: Vec<PathBuf> = fits.filter(|path| path.is_file()).collect();
        fits.sort();
        found.extend(fits);
        if !found.is_empty() {
            break;
        }
    }
    found.truncate(CANDIDATES);
    found
}

/// Returns the folders where the tasks of a file at `place` find files to include, in order.
fn task_folders(role: Option<&Role>, place: &Place, playbook: &Path) -> Vec<PathBuf> {
    let beside = place.source.name.parent().unwrap_or(Path::new("")).to_path_buf();
    let of_role = role.map(|role| role.path.join("tasks"));
    of_role
        .into_iter()
        .chain([beside])
        .chain(role.map(|role| role.path.clone()))
        .chain([playbook.to_path_buf()])
        .collect()
}

/// Returns the folders where `include_vars` finds its files, in order.
fn vars_folders(role: Option<&Role>, place: &Place, playbook: &Path) -> Vec<PathBuf> {
    let beside = place.source.name.parent().unwrap_or(Path::new("")).to_path_buf();
    let of_role = role.iter().flat_map(|role| [role.path.join("vars"), role.path.clone()]).collect::<Vec<_>>();
    of_role.into_iter().chain([beside.join("vars"), beside, playbook.join("vars"), playbook.to_path_buf()]).collect()
}

/// What a file or role adds to a run.
#[derive(Debug)]
pub struct Included {
    /// The roles that a role depends on, in the order in which they run before it.
    pub needs: Vec<Block>,
    /// Its tasks.
    pub block: Block,
    /// Its handlers.
    pub handlers: Vec<Handler>,
    /// The role whose variables the rest of the play sees too.
    pub exported: Vec<Arc<Role>>,
}

impl Included {
    /// Takes the roles that the role depends on out of its tasks, since a host that has run one of them does not run it again.
    pub fn take_needs(&mut self) {
        take_needs(&mut self.block, &[], &mut self.needs);
    }
}

fn take_needs(block: &mut Block, around: &[Directives], needs: &mut Vec<Block>) {
    let around: Vec<Directives> = around.iter().chain([&block.directives]).cloned().collect();
    for item in std::mem::take(&mut block.block) {
        match item {
            Item::Block(mut inner) if inner.directives.role.as_ref().is_some_and(|role| role.is_dependency) => {
                take_needs(&mut inner, &around, needs);
                let within = |inner: Block, directives: &Directives| {
                    let place = inner.place.clone();
                    Block {
                        directives: directives.clone(),
                        block: vec![Item::Block(Box::new(inner))],
                        ..Block::new(&place)
                    }
                };
                // Only the dependency itself says which role the block belongs to.
                let role = inner.directives.role.clone();
                let mut whole = around.iter().rev().fold(*inner, within);
                whole.directives.role = role;
                needs.push(whole);
            }
            item => block.block.push(item),
        }
    }
}

impl<'a> Parser<'a> {
    /// Reads the tasks that `include_tasks` names at `place`, for a task of this role.
    ///
    /// # Errors
    /// Everything that is wrong with the file and those that it imports.
    pub fn included_tasks(
        self,
        name: &str,
        place: &Place,
        role: Option<&Arc<Role>>,
    ) -> Result<(PathBuf, Included), Vec<Problem>> {
        let folders = task_folders(role.map(AsRef::as_ref), place, &self.search.playbook);
        let path = folders.iter().find_map(|folder| file_in(folder, name));
        let path = path.ok_or_else(|| vec![missing(place, name, &folders)])?;
        let mut reader = self.reader_for_include(role);
        let mut block = Block::new(place);
        let tasks = reader.with_path(path.clone(), place, |reader, root| reader.item_list(root, "the file"));
        block.block = tasks.unwrap_or_default();
        let Brought { handlers, exported, .. } = std::mem::take(&mut reader.brought);
        reader.ended(()).map(|_| (path, Included { needs: Vec::new(), block, handlers, exported }))
    }

    /// Reads the role that `include_role` names with these arguments, for a task of `role`.
    ///
    /// # Errors
    /// Everything that is wrong with the role.
    pub fn included_role(self, arguments: &Entry, role: Option<&Arc<Role>>) -> Result<Included, Vec<Problem>> {
        let mut reader = self.reader_for_include(role);
        let wanted = reader.asked_role(arguments, Directives::default());
        let block = wanted.and_then(|wanted| reader.role(wanted)).unwrap_or_else(|| Block::new(&arguments.key_place));
        let Brought { handlers, exported, .. } = std::mem::take(&mut reader.brought);
        reader.ended(()).map(|_| Included { needs: Vec::new(), block, handlers, exported })
    }

    fn reader_for_include(self, role: Option<&Arc<Role>>) -> Reader<'a> {
        Reader { role: role.cloned(), is_included: true, ..Reader::new(self.vocabulary, self.search) }
    }
}

/// Reads the variables that `include_vars` names at `place`, for a task of this role: a file, or all files of a folder whose names fit.
///
/// # Errors
/// If there is no such file, or it contains no variables.
pub fn included_vars(
    name: &str,
    place: &Place,
    role: Option<&Role>,
    search: &Search,
) -> Result<(PathBuf, Vec<Entry>), Problem> {
    let folders = vars_folders(role, place, &search.playbook);
    let path = folders.iter().find_map(|folder| file_in(folder, name)).ok_or_else(|| missing(place, name, &folders))?;
    let text = crate::inventory::read_text(&path);
    let text = text.map_err(|why| Problem::new(place, format!("can't read `{}`: {why}", path.display())))?;
    let root = crate::inventory::from_yaml(&search.vault.source(Source::new(&path, text))?)?;
    search.vault.hide(&root);
    match root.value {
        NodeValue::Mapping(entries) => Ok((path, entries)),
        NodeValue::Null => Ok((path, Vec::new())),
        _ => Err(Problem::new(&root.place, "a file of variables must be a mapping")),
    }
}

/// Returns all tasks of a list, each with the directives of the blocks around it; `rescue` and `always` are left out.
#[must_use]
pub fn flat(items: &[Item]) -> Vec<(Task, Vec<Directives>)> {
    let mut tasks = Vec::new();
    for item in items {
        match item {
            Item::Task(task) => tasks.push(((**task).clone(), Vec::new())),
            Item::Block(block) => {
                let within = |(task, inner): (Task, Vec<Directives>)| {
                    (task, std::iter::once(block.directives.clone()).chain(inner).collect())
                };
                tasks.extend(flat(&block.block).into_iter().map(within));
            }
        }
    }
    tasks
}
