//! Reads the files, roles and variables that a task includes, when the task runs.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::inventory::{Entry, NodeValue, Place, Problem, Source};

use super::includes::{included_file, missing, vars_folders};
use super::search::{Search, file_in};
use super::{OfRoles, Parser, Reader};
use crate::playbook::{Block, Directives, Handler, Item, Role, Scope, Task};

/// The task that includes a file or role.
#[derive(Clone, Copy)]
pub struct Including<'t> {
    /// The role that the task belongs to.
    pub role: Option<&'t Arc<Role>>,
    /// The folder of the playbook that contains the task's play.
    pub folder: &'t Path,
    /// Whether the task is a handler.
    pub is_handler: bool,
    /// The task's variables, for templates in the paths of imports.
    pub scope: Option<&'t dyn Scope>,
}

impl std::fmt::Debug for Including<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Including").field("folder", &self.folder).finish_non_exhaustive()
    }
}

/// Why a file or role cannot be included.
#[derive(Debug)]
pub struct NotIncluded {
    /// Everything that is wrong with it.
    pub problems: Vec<Problem>,
    /// Whether a file or role does not exist or is not a list, and nothing else is wrong.
    pub is_absent: bool,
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
    /// Its roles, with those of their variables that the rest of the play sees too.
    pub exported: Vec<Arc<Role>>,
    /// What the templates in the paths of its imports have given. With other variables, it may consist of other files.
    pub rendered: Vec<String>,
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
        let parser: Parser<'_> = self;
        let by = parser.including(role);
        let folders = parser.reader_for(by).task_folders(place);
        let path = included_file(&folders, name).unwrap_or_default();
        parser.tasks_for(by, name, place).map(|included| (path, included)).map_err(|why| why.problems)
    }

    /// Reads the role that `include_role` names with these arguments, for a task of `role`.
    ///
    /// # Errors
    /// Everything that is wrong with the role.
    pub fn included_role(self, arguments: &Entry, role: Option<&Arc<Role>>) -> Result<Included, Vec<Problem>> {
        let parser: Parser<'_> = self;
        parser.role_for(parser.including(role), arguments, Vec::new()).map_err(|why| why.problems)
    }

    /// Reads the tasks that `include_tasks` names at `place`.
    ///
    /// # Errors
    /// If the file does not exist, or something is wrong with it or with those that it imports.
    pub fn tasks_for(self, by: Including<'a>, name: &str, place: &Place) -> Result<Included, NotIncluded> {
        let mut reader = self.reader_for(by);
        let folders = reader.task_folders(place);
        let Some(path) = included_file(&folders, name) else {
            return Err(NotIncluded { problems: vec![missing(place, name, &folders)], is_absent: true });
        };
        let block = reader.task_file(path, place);
        reader.included(block.unwrap_or_else(|| Block::new(place)))
    }

    /// Reads the role that `include_role` names with these arguments. With other `vars`, it does not count as the same role.
    ///
    /// # Errors
    /// If the role does not exist, or something is wrong with it.
    pub fn role_for(self, by: Including<'a>, arguments: &Entry, vars: Vec<Entry>) -> Result<Included, NotIncluded> {
        let mut reader = self.reader_for(by);
        let wanted = reader.asked_role(arguments, Directives { vars, ..Directives::default() });
        let mut block =
            wanted.and_then(|wanted| reader.role(wanted)).unwrap_or_else(|| Block::new(&arguments.key_place));
        // The engine passes them as parameters.
        block.directives.vars.clear();
        reader.included(block)
    }

    fn including(self, role: Option<&'a Arc<Role>>) -> Including<'a> {
        Including { role, folder: &self.search.playbook, is_handler: false, scope: None }
    }

    fn reader_for(self, by: Including<'a>) -> Reader<'a> {
        let mut reader = Reader::new(self.vocabulary, self.search);
        reader.collections.splice(0..0, by.role.iter().flat_map(|role| role.collections.iter().cloned()));
        reader.role = by.role.cloned();
        reader.home = by.folder.to_path_buf();
        reader.in_handlers = by.is_handler;
        reader.including = by.scope;
        reader.is_included = true;
        reader
    }
}

impl Reader<'_> {
    /// Returns the tasks that were read with all that their roles bring, or what is wrong with them.
    fn included(mut self, block: Block) -> Result<Included, NotIncluded> {
        let OfRoles { handlers, exported } = std::mem::take(&mut self.brought.imported);
        let included = Included { needs: Vec::new(), block, handlers, exported, rendered: self.rendered.take() };
        let is_absent = self.problems.iter().all(|problem| self.absent.contains(&problem.to_string()));
        self.ended(included).map(|(included, _)| included).map_err(|problems| NotIncluded { problems, is_absent })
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
