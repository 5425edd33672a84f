//! Files that a template includes, imports or extends.

use std::collections::{BTreeSet, HashMap};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use minijinja::{Environment, Error, ErrorKind};
use parking_lot::Mutex;

use super::changing::changes;
use super::questions::{Question, Questions};
use super::rewriting::{Manner, Rewritten, rewritten};
use super::tokens::{names, tokens};
use crate::inventory::{Place, Source, read_text};

/// The files that a template may use, and those that it has used.
#[derive(Debug, Default)]
pub(super) struct Shelf {
    folders: Vec<PathBuf>,
    read: Mutex<HashMap<String, (Place, Rewritten)>>,
}

impl Shelf {
    /// Creates a shelf with these folders, in the order in which they are searched.
    pub(super) fn new(folders: Vec<PathBuf>) -> Arc<Self> {
        Arc::new(Self { folders, read: Mutex::default() })
    }

    /// Returns the whole file with that name, if the template has used it.
    pub(super) fn file(&self, name: &str) -> Option<(Place, Rewritten)> {
        self.read.lock().get(name).cloned()
    }

    /// Returns an engine that can load these files for a template with these variables.
    pub(super) fn engine(
        self: &Arc<Self>,
        env: &Environment<'static>,
        questions: &Arc<Questions>,
        known: &BTreeSet<String>,
        changing: bool,
    ) -> Environment<'static> {
        let (shelf, questions, known) = (Arc::clone(self), Arc::clone(questions), known.clone());
        let mut env = env.clone();
        env.set_loader(move |name| shelf.load(name, &questions, &known, changing));
        env
    }

    fn load(
        &self,
        name: &str,
        questions: &Questions,
        known: &BTreeSet<String>,
        changing: bool,
    ) -> Result<Option<String>, Error> {
        let Some(path) = self.find(name) else { return Ok(None) };
        let fault = |what| Error::new(ErrorKind::InvalidOperation, what);
        let text = read_text(&path).map_err(|error| fault(format!("{}: {error}", path.display())))?;
        let cut = tokens(&text, false);
        let missing: BTreeSet<String> =
            names(&cut).into_iter().filter(|name| !known.contains(*name)).map(str::to_owned).collect();
        if !missing.is_empty() {
            return Err(questions.ask(Question::Names(missing)));
        }
        if !changing && changes(&cut) {
            return Err(questions.ask(Question::Changing));
        }
        let rewritten = rewritten(&text, &cut, Manner { literal: false, changing });
        let template = rewritten.text.clone();
        let place = Place::new(&Source::new(&path, text.clone()), 0, text.len());
        self.read.lock().insert(name.to_owned(), (place, rewritten));
        Ok(Some(template))
    }

    /// Finds a file below one of the folders. Like Jinja, it never leaves them: `/a` is `a` there, and `..` is not found.
    fn find(&self, name: &str) -> Option<PathBuf> {
        let mut below = PathBuf::new();
        for part in Path::new(name).components() {
            match part {
                Component::Normal(part) => below.push(part),
                Component::ParentDir => return None,
                _ => {}
            }
        }
        self.folders.iter().map(|folder| folder.join(&below)).find(|path| path.is_file())
    }

    /// Returns a sentence about where the files are looked for.
    pub(super) fn searched(&self) -> String {
        let folders: Vec<String> = self.folders.iter().map(|folder| folder.display().to_string()).collect();
        if folders.is_empty() {
            return "only template files and templates in a playbook can include files".to_owned();
        }
        format!("searched {}", folders.join(" and "))
    }
}
