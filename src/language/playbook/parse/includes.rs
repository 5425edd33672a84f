//! Files that tasks include while the playbook runs: `include_tasks`, `include_role` and `include_vars`.
//!
//! They are read as far as their paths are known, so that faults in them are reported before the run. During the run, the engine reads them again.

use std::path::{Path, PathBuf};

use wildmatch::WildMatch;

use crate::inventory::{Entry, Node, NodeValue, Place, Problem};

use super::Reader;
use super::imports::pairs;
use super::search::file_in;
use super::shapes::is_template;
use crate::playbook::{Block, Directives, Handler, Include, Role, Task};

/// How many files a path with a template may stand for, if these are to be looked at before the run.
const CANDIDATES: usize = 32;

/// What was read for an include before the run.
struct Ahead {
    block: Option<Block>,
    handlers: Vec<Handler>,
    /// The first fault in it.
    fault: Option<Problem>,
    /// Whether only the run can read all of it.
    is_cut: bool,
}

impl Reader<'_> {
    /// Reads what a task may include, if it is an include. Directives under `apply:` leave its arguments, since they are for other tasks.
    pub(super) fn look_ahead(&mut self, task: &mut Task) {
        self.check_end_role(task);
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
        take_pairs(&mut task.args);
        match task.module.as_str() {
            "include_tasks" => self.tasks_ahead(task, &mut include),
            "include_role" => self.role_ahead(task, &mut include),
            _ => self.vars_ahead(task, &mut include),
        }
        if self.is_included {
            // The run has started, so the include reports its faults itself.
            task.missing = None;
        }
        task.include = Some(Box::new(include));
    }

    /// Refuses `meta: end_role` where there is no role to end.
    fn check_end_role(&mut self, task: &Task) {
        let action = task.args.get("_raw_params").and_then(Node::as_str).filter(|_| task.module == "meta");
        if action.map(str::trim) != Some("end_role") {
            return;
        }
        if self.in_handlers {
            self.problem(&task.args.place, "a handler can't end a role");
        } else if self.role.is_none() {
            self.problem_with(&task.args.place, "`end_role` outside of a role", "`end_host` ends the play for a host");
        }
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
                let problem = Problem::new(&node.place, format!("`{keyword}` can't be used with `{}`", task.module));
                let found = if self.search.ignores_include_keywords { &mut self.warnings } else { &mut self.problems };
                found.push(problem.help(format!("for the included tasks, write `apply: {{{keyword}: …}}`")));
            }
        }
    }

    fn applied(&mut self, apply: &Entry) -> Directives {
        let mut directives = Directives::default();
        match &apply.value.value {
            NodeValue::Mapping(entries) => {
                for entry in entries {
                    if entry.key != "name" && !self.directive(entry, &mut directives) {
                        self.problem(&entry.key_place, format!("`apply` can't set `{}`", entry.key));
                    }
                }
            }
            NodeValue::Null => {}
            _ => self.wrong_shape("apply", &apply.value, "a mapping of keywords"),
        }
        directives
    }

    fn tasks_ahead(&mut self, task: &mut Task, include: &mut Include) {
        let Some(node) = path_of(&task.args).cloned() else {
            include.open = true;
            if task.computed.arguments.is_empty() {
                self.problem(&task.module_place, "`include_tasks` does not name a file");
            }
            return;
        };
        let Some(name) = node.as_str().map(str::trim) else { return };
        let folders = self.task_folders(&node.place);
        if is_template(name) {
            include.open = true;
            for path in candidates(name, &folders) {
                let ahead = self.read_ahead(false, |reader| reader.task_file(path, &node.place));
                if ahead.fault.is_none() {
                    ahead.add_to(include);
                }
            }
        } else if let Some(path) = included_file(&folders, name) {
            task.missing = self.read_ahead(true, |reader| reader.task_file(path, &node.place)).add_to(include);
        } else {
            // An earlier task may write the file.
            include.open = true;
            task.missing = (!task.is_conditional()).then(|| missing(&node.place, name, &folders));
        }
    }

    /// Reads a file of tasks that is included at `place`.
    pub(super) fn task_file(&mut self, path: PathBuf, place: &Place) -> Option<Block> {
        let block = self.with_path(path, place, |reader, root| {
            let items = reader.item_list(root, "the file");
            if !matches!(root.value, NodeValue::Sequence(_) | NodeValue::Null) {
                // Ansible treats a file that is not a list like one that does not exist.
                reader.absent.extend(reader.problems.last().map(ToString::to_string));
            }
            items
        })?;
        Some(Block { block, ..Block::new(place) })
    }

    fn role_ahead(&mut self, task: &mut Task, include: &mut Include) {
        if !task.computed.arguments.is_empty() {
            include.open = true;
            return;
        }
        let entry = Entry { key: task.module.clone(), key_place: task.module_place.clone(), value: task.args.clone() };
        let Some(wanted) = self.asked_role(&entry, Directives::default()) else { return };
        let names = wanted.from.iter().map(|(_, node)| node).chain([&wanted.name]);
        let is_certain = !names.filter_map(Node::as_str).any(is_template) && !task.is_conditional();
        let ahead = self.read_ahead(is_certain, |reader| reader.role(wanted));
        // Whatever is wrong with a role that may not be needed is reported when it is included.
        if is_certain || ahead.fault.is_none() {
            task.missing = ahead.add_to(include);
        }
        include.open |= !is_certain;
    }

    /// Reads what a task may include, without adding anything to the play. Its faults do not count as those of the playbook, and its warnings only if
    /// it `is_certain` to be the file that the task means.
    fn read_ahead(&mut self, is_certain: bool, read: impl FnOnce(&mut Self) -> Option<Block>) -> Ahead {
        let (problems, warnings) = (self.problems.len(), self.warnings.len());
        let (handlers, exported) = (self.brought.imported.handlers.len(), self.brought.imported.exported.len());
        let outer = self.ahead.replace(self.files.len());
        let was_cut = self.is_cut.replace(false);
        let block = read(self);
        let is_cut = self.is_cut.replace(was_cut);
        self.ahead = outer;
        self.brought.imported.exported.truncate(exported);
        if !is_certain {
            self.warnings.truncate(warnings);
        }
        let fault = self.problems.drain(problems..).next().filter(|_| !is_cut);
        Ahead { block, handlers: self.brought.imported.handlers.split_off(handlers), fault, is_cut }
    }

    /// Returns the folders where the tasks of a file at `place` find files to include, in order.
    pub(super) fn task_folders(&self, place: &Place) -> Vec<PathBuf> {
        let beside = place.source.name.parent().unwrap_or(Path::new("")).to_path_buf();
        let mut folders = Vec::new();
        if let Some(role) = &self.role {
            folders.extend(self.in_handlers.then(|| role.path.join("handlers")));
            folders.extend([role.path.join("tasks"), beside, role.path.clone(), self.home.join("tasks")]);
        } else {
            folders.push(beside);
        }
        folders.extend([self.home.clone(), self.search.playbook.clone()]);
        folders
    }

    fn vars_ahead(&mut self, task: &Task, include: &mut Include) {
        if let Some(name) = task.args.get("name").and_then(Node::as_str) {
            include.sets.push(name.to_owned());
            return;
        }
        let named = path_of(&task.args).and_then(Node::as_str);
        let folders = vars_folders(self.role.as_deref(), &task.place, &self.home);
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
            let problems = self.problems.len();
            let entries = self.yaml(&path);
            include.open |= entries.is_none();
            self.problems.truncate(problems);
            let entries = entries.iter().filter_map(|root| root.as_mapping()).flatten();
            include.sets.extend(entries.map(|entry| entry.key.clone()));
        }
    }
}

impl Ahead {
    /// Adds what was read to its include, and returns its first fault.
    fn add_to(self, include: &mut Include) -> Option<Problem> {
        include.open |= self.is_cut || self.fault.is_some();
        include.known.extend(self.block);
        include.handlers.extend(self.handlers);
        self.fault
    }
}

/// Turns free text that consists of `key=value` words into arguments.
fn take_pairs(args: &mut Node) {
    if let Some(own) = args.get("_raw_params").and_then(pairs)
        && let NodeValue::Mapping(entries) = &mut args.value
    {
        entries.retain(|entry| entry.key != "_raw_params" && own.iter().all(|other| other.key != entry.key));
        entries.extend(own);
    }
}

/// Returns the path that an include names.
fn path_of(args: &Node) -> Option<&Node> {
    args.get("file").or_else(|| args.get("_raw_params"))
}

pub(super) fn missing(place: &Place, name: &str, folders: &[PathBuf]) -> Problem {
    let folders = folders.iter().map(|folder| match folder.as_os_str().is_empty() {
        true => ".".to_owned(),
        false => folder.display().to_string(),
    });
    let mut folders: Vec<String> = folders.collect();
    let mut seen = std::collections::HashSet::new();
    folders.retain(|folder| seen.insert(folder.clone()));
    Problem::new(place, format!("there is no file `{name}` in {}", folders.join(", ")))
}

/// Returns the file that `include_tasks` names.
///
/// From an included file, Ansible also finds `../x.yml` in the nearest folder itself, and published roles rely on that.
pub(super) fn included_file(folders: &[PathBuf], name: &str) -> Option<PathBuf> {
    let found = folders.iter().find_map(|folder| file_in(folder, name));
    found.or_else(|| file_in(folders.first()?, name.strip_prefix("../")?))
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

/// Returns the folders where `include_vars` finds its files, in order: those of the role, of the roles around it, of the task's file and of the playbook.
pub(super) fn vars_folders(role: Option<&Role>, place: &Place, playbook: &Path) -> Vec<PathBuf> {
    let beside = place.source.name.parent().unwrap_or(Path::new(""));
    let roles = role.into_iter().flat_map(|role| std::iter::once(role).chain(role.parents.iter().map(AsRef::as_ref)));
    let folders = roles.map(|role| role.path.as_path()).chain([beside, playbook]);
    folders.flat_map(|folder| [folder.join("vars"), folder.to_path_buf()]).collect()
}
