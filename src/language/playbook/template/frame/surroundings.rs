//! What the evaluator gets from a frame: variables and files.

use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use minijinja::value::Value;

use super::super::evaluator::{Surroundings, Template};
use super::super::failure::{Failure, wrong};
use super::super::fault::{place_in, refused, unplaced};
use super::super::marker::{Marker, Origin};
use super::super::reading::{self, Reading};
use super::super::scope::Variable;
use super::{Beside, Frame, Outcome};
use crate::inventory::{Place, Source, read_text};

impl Surroundings for Frame<'_> {
    fn variable(&self, name: &str) -> Option<Value> {
        match Frame::variable(self, name) {
            Outcome::Missing => None,
            Outcome::Value(value) => Some(value),
            Outcome::Failed(failure) => Some(Marker::from(failure).into_value()),
        }
    }

    fn encrypted(&self, name: &str) -> Option<Value> {
        let Some(Variable::Source(node)) = self.scope.get(name) else { return None };
        (node.tag.as_deref() == Some("!vault")).then(|| Value::from(node.as_str()))
    }

    fn embedded(&self, text: &str) -> Value {
        let place = unplaced(text);
        self.opened(text, &place, || self.text(text, &place))
            .unwrap_or_else(|failure| Marker::from(failure).into_value())
    }

    fn file(&self, name: &str) -> Result<Option<Template>, Marker> {
        if let Some(known) = self.files.borrow().get(name) {
            return Ok(Some(known.clone()));
        }
        let Some(path) = self.find(name) else { return Ok(None) };
        let text = read_text(&path).map_err(|error| wrong(format!("{}: {error}", path.display())))?;
        let reading = reading::read_as(&self.layout().usual(&text), self.layout().manner());
        let place = Place::new(&Source::new(&path, text), 0, usize::MAX);
        let template = self.template(&reading, &place)?;
        self.files.borrow_mut().insert(name.to_owned(), template.clone());
        Ok(Some(template))
    }

    fn searched(&self) -> String {
        let folders: Vec<String> = self.shelves().iter().map(|folder| folder.display().to_string()).collect();
        if folders.is_empty() {
            return "only template files and templates in a playbook can include files".to_owned();
        }
        format!("searched {}", folders.join(" and "))
    }

    fn line_end(&self) -> &str {
        self.layout().line_end()
    }
}

impl Frame<'_> {
    /// Returns the template of a text, and warns of the tags that Ansible would refuse.
    pub(super) fn template(&self, reading: &Reading, place: &Place) -> Result<Template, Failure> {
        let tree = reading.tree.as_ref().map_err(|refusal| refused(refusal, &reading.text, place))?;
        for (shared, (word, span)) in
            self.shared.into_iter().flat_map(|shared| tree.extensions.iter().map(move |tag| (shared, tag)))
        {
            let extension = if *word == "do" { "jinja2.ext.do" } else { "jinja2.ext.loopcontrols" };
            if !shared.extensions.contains(extension) {
                let place = place_in(&reading.text, place, span);
                shared.caution(format!(
                    "{place}: Ansible would refuse `{word}`, since its setting `jinja2_extensions` lacks `{extension}`"
                ));
            }
        }
        Ok(Template {
            tree: Arc::clone(tree),
            origin: Arc::new(Origin { place: place.clone(), text: Arc::clone(&reading.text) }),
        })
    }

    /// Returns the folders in which included files are searched for.
    pub(super) fn shelves(&self) -> Vec<PathBuf> {
        let folders = self.scope.folders();
        let mut shelves: Vec<PathBuf> =
            folders.iter().flat_map(|folder| [folder.join("templates"), folder.clone()]).collect();
        match &self.beside {
            Some(Beside::First(folder)) => shelves.insert(0, folder.clone()),
            Some(Beside::Last(folder)) => shelves.extend([folder.join("templates"), folder.clone()]),
            None => {}
        }
        shelves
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
        self.shelves().iter().map(|folder| folder.join(&below)).find(|path| path.is_file())
    }
}
