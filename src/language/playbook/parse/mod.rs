//! Turns YAML into the typed tree, and reports everything that is wrong at once, each fault with its place.

mod arguments;
mod checks;
mod directives;
mod files;
mod handlers;
mod imports;
mod included;
mod includes;
mod inlined;
mod items;
mod keywords;
mod known;
mod module;
mod play;
mod prompts;
mod roles;
mod search;
mod shapes;
mod task;

#[cfg(test)]
mod tests;

pub use arguments::key_values;
pub use included::{Included, Including, NotIncluded, flat, included_vars};
#[doc(hidden)]
pub use inlined::inlined;
pub use search::{Search, paths_of_vars_file};

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::path::PathBuf;
use std::sync::Arc;

use crate::inventory::{Entry, Node, Place, Problem, Source, from_yaml, looks, nearest};

use super::{Directives, Handler, Item, Playbook, Role, Scope, Vocabulary};
use keywords::{Home, Verdict, keyword, nearest_keyword};

/// Reads a playbook and the files that it imports. Roles are looked for where Ansible does by default.
///
/// Nothing is rendered and no host is contacted. The path of an import is relative to the file that contains it.
///
/// # Errors
/// Everything that is wrong with the playbook and its imports, in the order of the text.
pub fn from_source(source: &Arc<Source>, vocabulary: &Vocabulary) -> Result<Playbook, Vec<Problem>> {
    Parser { vocabulary, search: &Search::beside(&source.name) }.playbook(source).checked()
}

/// Reads playbooks, and what their tasks include.
#[derive(Clone, Copy, Debug)]
pub struct Parser<'a> {
    /// The modules that tasks may call.
    pub vocabulary: &'a Vocabulary,
    /// Where roles and collections are.
    pub search: &'a Search,
}

impl Parser<'_> {
    /// Reads a playbook and the files that it imports. What is wrong with it is kept in [`Playbook::faults`], so that everything else can be checked too.
    #[must_use]
    pub fn playbook(self, source: &Arc<Source>) -> Playbook {
        looks::shared(|| read_all(source, self.vocabulary, self.search))
    }
}

fn read_all(source: &Arc<Source>, vocabulary: &Vocabulary, search: &Search) -> Playbook {
    let mut reader = Reader::new(vocabulary, search);
    reader.files.push((imports::identity(&source.name), source.name.clone()));
    reader.sources.push(Arc::clone(source));
    let plays = match from_yaml(source) {
        Ok(node) => reader.plays(&node),
        Err(problem) => {
            reader.problems.push(problem);
            Vec::new()
        }
    };
    reader.check_plays(&plays);
    let lost = std::mem::take(&mut reader.lost);
    match reader.ended(()) {
        Ok(((), warnings)) => Playbook { plays, warnings, faults: Vec::new(), lost },
        Err(faults) => Playbook { plays, warnings: Vec::new(), faults, lost },
    }
}

/// Sorts problems by file in the order of reading, then by position, and drops duplicates from files that are imported twice.
fn sort(problems: &mut Vec<Problem>, sources: &[Arc<Source>]) {
    let mut said = HashSet::new();
    problems.retain(|problem| said.insert(problem.to_string()));
    problems.sort_by_key(|problem| {
        let file = sources.iter().position(|source| Arc::ptr_eq(source, &problem.place.source));
        (file.unwrap_or(usize::MAX), problem.place.start)
    });
}

/// The state of reading a playbook: what is known, and what has been found so far.
struct Reader<'v> {
    vocabulary: &'v Vocabulary,
    /// The names of its modules.
    modules: HashSet<&'static str>,
    search: &'v Search,
    problems: Vec<Problem>,
    warnings: Vec<Problem>,
    /// The file being read and those that import it, outermost first: the real path, and the name that messages show.
    files: Vec<(PathBuf, PathBuf)>,
    /// The number of files imported so far.
    imported: usize,
    /// The variables of the task that includes what is being read, while the playbook runs.
    including: Option<&'v dyn Scope>,
    /// Whether a task includes what is being read, while the playbook runs.
    is_included: bool,
    /// While an include is read before the run, the number of files that were open when it was reached.
    ahead: Option<usize>,
    /// The number of files that were read for includes before the run.
    read_ahead: usize,
    /// Whether something was left out of the current include, because only the run can read it.
    is_cut: Cell<bool>,
    /// What the templates in paths, names and tags have given.
    rendered: RefCell<Vec<String>>,
    /// The problems that only say that a file or role does not exist.
    absent: Vec<String>,
    /// Whether handlers are being read.
    in_handlers: bool,
    /// Whether a role is being read that a task imports or includes, or one of its dependencies.
    in_import: bool,
    /// Every text that was read, in order.
    sources: Vec<Arc<Source>>,
    /// The variables of the current play, for templates in the paths of imports.
    vars: Vec<Entry>,
    /// The `vars_files` of the current play, for the same templates.
    vars_files: Vec<Node>,
    /// The `vars` of the imports around the current playbook, outermost first.
    above: Vec<Entry>,
    /// The collections in which roles are looked for first.
    collections: Vec<String>,
    /// The folder of the playbook that is being read, which may be an imported one.
    home: PathBuf,
    /// The role whose files are being read.
    role: Option<Arc<Role>>,
    /// The directives of the roles and imports around it, outermost first.
    around: Vec<Directives>,
    /// What the roles of the current play have brought.
    brought: Brought,
    /// Variables that tasks would register that could not be read.
    lost: Vec<String>,
}

/// What roles add to their play.
#[derive(Default)]
struct Brought {
    /// The tasks of `roles:`, which run before `tasks:`.
    tasks: Vec<Item>,
    /// How many lists of handlers there are so far.
    lists: usize,
    /// What `roles:` brings.
    listed: OfRoles,
    /// What the roles bring that tasks import.
    imported: OfRoles,
}

/// The handlers and variables of some roles.
#[derive(Default)]
struct OfRoles {
    handlers: Vec<Handler>,
    /// The roles as the rest of the play sees them.
    exported: Vec<Arc<Role>>,
}

impl<'v> Reader<'v> {
    fn new(vocabulary: &'v Vocabulary, search: &'v Search) -> Self {
        Self {
            vocabulary,
            modules: vocabulary.modules.iter().copied().collect(),
            search,
            problems: Vec::new(),
            warnings: Vec::new(),
            files: Vec::new(),
            imported: 0,
            including: None,
            is_included: false,
            ahead: None,
            read_ahead: 0,
            is_cut: Cell::new(false),
            rendered: RefCell::default(),
            absent: Vec::new(),
            in_handlers: false,
            in_import: false,
            sources: Vec::new(),
            vars: Vec::new(),
            vars_files: Vec::new(),
            above: Vec::new(),
            collections: search.names.clone(),
            home: search.playbook.clone(),
            role: None,
            around: Vec::new(),
            brought: Brought::default(),
            lost: Vec::new(),
        }
    }

    /// Returns what was read, with its warnings, or everything that is wrong with it.
    fn ended<T>(self, read: T) -> Result<(T, Vec<Problem>), Vec<Problem>> {
        let Self { mut problems, mut warnings, sources, .. } = self;
        if problems.is_empty() {
            sort(&mut warnings, &sources);
            Ok((read, warnings))
        } else {
            sort(&mut problems, &sources);
            Err(problems)
        }
    }
}

impl Reader<'_> {
    /// Whether the file being read is not the playbook itself, but part of a role or included by a task.
    fn is_apart(&self) -> bool {
        self.is_included || self.role.is_some() || self.files.len() > 1
    }

    fn problem(&mut self, place: &Place, message: impl Into<String>) {
        self.problems.push(Problem::new(place, message));
    }

    fn problem_with(&mut self, place: &Place, message: impl Into<String>, help: impl Into<String>) {
        self.problems.push(Problem::new(place, message).help(help));
    }

    /// Reports that a file or role does not exist. Unlike other faults in included files, that can be rescued.
    fn report_absent(&mut self, problem: Problem) {
        self.absent.push(problem.to_string());
        self.problems.push(problem);
    }

    fn warn(&mut self, place: &Place, message: impl Into<String>, help: impl Into<String>) {
        self.warnings.push(Problem::new(place, message).help(help));
    }

    /// Returns whether a key is a keyword that is read in this place, or `None` if it is not a keyword at all.
    ///
    /// A keyword that is not allowed here is reported.
    fn keyword(&mut self, entry: &Entry, home: Home) -> Option<bool> {
        // `with_NAME` loops over what the lookup of that name gives; whether there is one is checked with the templates.
        if entry.key.starts_with("with_") && matches!(home, Home::Task | Home::Handler) {
            return Some(true);
        }
        let row = keyword(keyword_name(&entry.key))?;
        if !row.belongs_to(home) {
            // `user` is a keyword for plays, and a module.
            let is_module = self.modules.contains(entry.key.as_str());
            if is_module && matches!(home, Home::Task | Home::Handler) {
                return None;
            }
            let message = format!("`{}` is a keyword for {}, not for a {}", row.name, row.owners(), home.name());
            self.problem(&entry.key_place, message);
            return Some(false);
        }
        match row.verdict {
            Verdict::Read => return Some(true),
            Verdict::Removed(instead) => {
                self.problem_with(&entry.key_place, format!("Ansible has removed `{}`", row.name), instead);
            }
        }
        Some(false)
    }

    /// Reports that a key is not a keyword.
    fn unknown_keyword(&mut self, entry: &Entry, home: Home) {
        let mut problem = Problem::new(&entry.key_place, format!("unknown keyword `{}`", entry.key));
        if let Some(name) = nearest_keyword(&entry.key, home) {
            problem = problem.help(format!("did you mean `{name}`?"));
        }
        self.problems.push(problem);
    }

    /// Checks the keys of a mapping that is not a play, block or task; any key that is not in `known` is an error.
    fn check_keys(&mut self, entries: &[Entry], known: &[&str], what: &str) {
        for entry in entries {
            if known.contains(&keyword_name(&entry.key)) {
                continue;
            }
            let mut problem = Problem::new(&entry.key_place, format!("unknown key `{}` in {what}", entry.key));
            problem = match nearest(&entry.key, known.iter().copied()) {
                Some(name) => problem.help(format!("did you mean `{name}`?")),
                None => problem.help(format!("known keys are {}", listed(known))),
            };
            self.problems.push(problem);
        }
    }
}

/// Strips the collection of Ansible's own modules and keywords from a name.
fn without_collection(name: &str) -> &str {
    name.strip_prefix("ansible.builtin.").or_else(|| name.strip_prefix("ansible.legacy.")).unwrap_or(name)
}

/// Returns the name of a keyword without its collection; only imports and `include` have one.
fn keyword_name(key: &str) -> &str {
    let name = without_collection(key);
    if name.starts_with("import_") || name == "include" { name } else { key }
}

/// Lists names as in a sentence: "`a`, `b` and `c`".
fn listed(names: &[&str]) -> String {
    match names.split_last() {
        Some((last, [])) => format!("`{last}`"),
        Some((last, before)) => format!("`{}` and `{last}`", before.join("`, `")),
        None => String::new(),
    }
}
