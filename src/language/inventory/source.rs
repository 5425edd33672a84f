//! Text that an operator wrote, places in it, and problems at these places.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// An input text, with the name that error messages use for it.
#[derive(Debug)]
pub struct Source {
    /// The path as the operator gave it, or a name such as `<command line>`.
    pub name: PathBuf,
    /// The whole text.
    pub text: String,
    /// Whether the text was encrypted.
    secret: bool,
}

impl Source {
    /// Creates a source with a name and a text.
    #[must_use]
    pub fn new(name: impl AsRef<Path>, text: impl Into<String>) -> Arc<Self> {
        Arc::new(Self { name: name.as_ref().to_path_buf(), text: text.into(), secret: false })
    }

    /// Creates the source of a decrypted file.
    pub(super) fn decrypted(name: impl AsRef<Path>, text: String) -> Arc<Self> {
        Arc::new(Self { name: name.as_ref().to_path_buf(), text, secret: true })
    }

    /// Returns whether the text was encrypted, so that messages must not show its lines.
    #[must_use]
    pub fn is_secret(&self) -> bool {
        self.secret
    }
}

/// A byte range in a source text.
#[derive(Clone)]
pub struct Place {
    /// The source that contains the range.
    pub source: Arc<Source>,
    /// The first byte of the range, from 0.
    pub start: usize,
    /// The byte after the last one of the range, never before `start`.
    pub end: usize,
}

impl Place {
    /// Creates the place of bytes `start..end` in `source`, clipped to the text.
    #[must_use]
    pub fn new(source: &Arc<Source>, start: usize, end: usize) -> Self {
        let size = source.text.len();
        let start = start.min(size);
        Self { source: Arc::clone(source), start, end: end.clamp(start, size) }
    }

    /// Returns whether both are the same bytes of the same text.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.source, &other.source) && (self.start, self.end) == (other.start, other.end)
    }

    /// Returns the line and the column, both from 1; the column is counted in characters.
    #[must_use]
    pub fn line_col(&self) -> (usize, usize) {
        let before = self.source.text.get(..self.start).unwrap_or_default();
        let line = before.matches('\n').count() + 1;
        let col = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
        (line, col)
    }
}

impl fmt::Display for Place {
    /// Writes `path:line:col`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (line, col) = self.line_col();
        write!(f, "{}:{line}:{col}", self.source.name.display())
    }
}

impl fmt::Debug for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

/// A problem in an input text, with its place; `cli` shows it with the line and a caret.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{place}: {message}")]
pub struct Problem {
    /// Where the problem is.
    pub place: Place,
    /// What is wrong, as a lower-case fragment: "unknown keyword `hots`".
    pub message: String,
    /// What to do: "did you mean `hosts`?".
    pub help: Option<String>,
    /// A second place that is related to the problem, and how: "first defined here".
    pub related: Option<(Place, String)>,
}

/// Number of characters to show on either side of a place.
const AROUND: usize = 100;

impl Problem {
    /// Creates a problem without help.
    #[must_use]
    pub fn new(place: &Place, message: impl Into<String>) -> Self {
        Self { place: place.clone(), message: message.into(), help: None, related: None }
    }

    /// Returns the problem with its line and a caret, for messages of a run.
    #[must_use]
    pub fn with_line(&self) -> String {
        let Place { source, start, .. } = &self.place;
        if source.is_secret() {
            return self.to_string();
        }
        let (before, after) = source.text.split_at_checked(*start).unwrap_or_default();
        let before = before.rsplit('\n').next().unwrap_or_default();
        let after = after.lines().next().unwrap_or_default();
        // A file may be a single line.
        let before: String = before.chars().skip(before.chars().count().saturating_sub(AROUND)).collect();
        let after: String = after.chars().take(AROUND).collect();
        let line = self.place.line_col().0.to_string();
        let caret = " ".repeat(before.chars().count());
        format!("{self}\n{line} | {before}{after}\n{} | {caret}^", " ".repeat(line.len()))
    }

    /// Adds a line of help.
    #[must_use]
    pub fn help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(help.into());
        self
    }

    /// Adds a second place.
    #[must_use]
    pub fn related(mut self, place: &Place, label: impl Into<String>) -> Self {
        self.related = Some((place.clone(), label.into()));
        self
    }
}

/// Returns how similar two names with this many slips between them are, from 0 to 1.
///
/// Jaro-Winkler rates a single slip in a short name too low (`mgs` for `msg`), and a common beginning too high (`etcd_restore` for
/// `etcd_version`). So a single slip always rates 0.8 or more, and two letters of three must be right.
fn likeness(word: &str, name: &str, slips: usize) -> f64 {
    if slips * 3 > word.chars().count().max(3) {
        return 0.0;
    }
    strsim::jaro_winkler(word, name).max(if word.len() > 2 && slips == 1 { 0.8 } else { 0.0 })
}

/// Returns the name in `known` that is most similar to `word`, if it is similar enough for a typing error.
#[must_use]
pub fn nearest<'k>(word: &str, known: impl IntoIterator<Item = &'k str>) -> Option<&'k str> {
    // A Jaro-Winkler similarity of 0.8 keeps `ansbile_user` for `ansible_user`, and drops unrelated words with the same stem.
    known
        .into_iter()
        .map(|name| (strsim::osa_distance(word, name), name))
        .map(|(slips, name)| (slips, likeness(word, name, slips), name))
        .filter(|(_, likeness, _)| *likeness >= 0.8)
        .max_by(|a, b| b.0.cmp(&a.0).then(a.1.total_cmp(&b.1)))
        .map(|(.., name)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_with_the_fewest_slips_is_meant() {
        let names: Vec<String> = (0..100).map(|n| format!("h{n:05}")).collect();
        let meant = nearest("h0001l", names.iter().map(String::as_str)).unwrap();
        assert!(meant.starts_with("h0001"), "{meant}");
        assert_eq!(nearest("mgs", ["msg", "that"]), Some("msg"));
        assert_eq!(nearest("web", ["database"]), None);
    }
}
