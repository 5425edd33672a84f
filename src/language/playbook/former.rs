//! Functions of earlier releases, so that programs written for them still compile.

use std::path::PathBuf;
use std::sync::Arc;

use super::{Included, Parser, Playbook, Role, Search, Vocabulary};
use crate::inventory::{Entry, Place, Problem, Source};

/// The former form of [`Parser::playbook`], followed by [`Playbook::checked`].
///
/// # Errors
/// As there.
#[deprecated(note = "use `Parser::playbook` and `Playbook::checked`")]
pub fn read(source: &Arc<Source>, vocabulary: &Vocabulary, search: &Search) -> Result<Playbook, Vec<Problem>> {
    Parser { vocabulary, search }.playbook(source).checked()
}

/// The former form of [`Parser::playbook`].
#[must_use]
#[deprecated(note = "use `Parser::playbook`")]
pub fn read_anyway(source: &Arc<Source>, vocabulary: &Vocabulary, search: &Search) -> Playbook {
    Parser { vocabulary, search }.playbook(source)
}

/// The former form of [`Parser::included_tasks`].
///
/// # Errors
/// As there.
#[deprecated(note = "use `Parser::included_tasks`")]
pub fn included_tasks(
    name: &str,
    place: &Place,
    role: Option<&Arc<Role>>,
    parser: (&Vocabulary, &Search),
) -> Result<(PathBuf, Included), Vec<Problem>> {
    Parser { vocabulary: parser.0, search: parser.1 }.included_tasks(name, place, role)
}

/// The former form of [`Parser::included_role`].
///
/// # Errors
/// As there.
#[deprecated(note = "use `Parser::included_role`")]
pub fn included_role(
    arguments: &Entry,
    role: Option<&Arc<Role>>,
    parser: (&Vocabulary, &Search),
) -> Result<Included, Vec<Problem>> {
    Parser { vocabulary: parser.0, search: parser.1 }.included_role(arguments, role)
}
