//! Ansible's lookups, for `lookup(…)` in templates and for the loops `with_NAME`.
//!
//! What a lookup reads is data: it is never rendered as a template, except by the lookup `template`.

mod files;
mod first_found;
mod lists;
mod password;
mod processes;
mod sequence;
mod settings;
mod tables;
mod tree;
mod url;
mod variables;

use std::path::PathBuf;

use serde_json::{Map, Value as Json};

use super::about::About;
use super::failure::Failure;
use crate::ansible::Kind;
use crate::inventory::truth;
use crate::playbook::patterns::PatternError;

/// Why a lookup fails.
#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum Trouble {
    /// A plain reason.
    #[error("{0}")]
    Said(String),
    /// A variable is not defined, which `default` forgives.
    #[error("`{0}` is not defined")]
    Undefined(String),
    /// A template or variable that the lookup needs has failed.
    #[error("{0}")]
    Failed(Failure),
}

impl From<String> for Trouble {
    fn from(what: String) -> Self {
        Self::Said(what)
    }
}

impl From<PatternError> for Trouble {
    fn from(error: PatternError) -> Self {
        Self::Said(error.to_string())
    }
}

impl From<&str> for Trouble {
    fn from(what: &str) -> Self {
        Self::Said(what.to_owned())
    }
}

/// What a lookup may use besides its terms and options.
pub(super) trait Around {
    /// Returns the folders in which relative files are looked for, nearest first.
    fn folders(&self) -> Vec<PathBuf>;

    /// Returns whether this is a check run, which must not change anything.
    fn is_check(&self) -> Result<bool, Trouble>;

    /// Returns the value of a variable; `None` if it is not defined.
    fn variable(&self, name: &str) -> Result<Option<Json>, Trouble>;

    /// Returns the name of the task's module.
    fn module(&self) -> Result<Option<String>, Trouble>;

    /// Warns about the place of the lookup. The text must not name a value, since it is also shown for a task with `no_log`.
    fn caution(&self, text: &str) -> Result<(), Trouble>;

    /// Returns the names of all variables.
    fn names(&self) -> Result<Vec<String>, Trouble>;

    /// Returns the hosts of the inventory that a pattern selects.
    fn hosts(&self, pattern: &str) -> Result<Vec<String>, Trouble>;

    /// Applies something that only Ansible has.
    fn by_ansible(
        &self,
        kind: Kind,
        name: &str,
        value: &Json,
        args: &[Json],
        options: &Map<String, Json>,
    ) -> Result<Json, Trouble>;

    /// Renders a template file with additional variables; `header` holds the options of its first line `#jinja2:`.
    fn rendered(&self, about: About<'_>, header: &str, own: &Map<String, Json>) -> Result<Json, Trouble>;

    /// Decrypts a text that ansible-vault has encrypted.
    fn decrypted(&self, text: &str) -> Result<String, Trouble>;
}

/// One call of a lookup.
#[derive(Clone, Copy)]
pub(super) struct Call<'c> {
    pub(super) terms: &'c [Json],
    pub(super) options: &'c Map<String, Json>,
    pub(super) around: &'c dyn Around,
}

impl<'c> Call<'c> {
    /// Returns a text option.
    fn text(&self, name: &str) -> Option<String> {
        self.options.get(name).filter(|value| !value.is_null()).map(text_of)
    }

    /// Returns a yes-or-no option.
    fn flag(&self, name: &str, default: bool) -> bool {
        self.options.get(name).map_or(default, is_true)
    }

    /// Returns the terms as texts.
    fn texts(&self) -> Result<Vec<&'c str>, Trouble> {
        let text = |term: &'c Json| term.as_str().ok_or_else(|| Trouble::Said("expected texts".to_owned()));
        self.terms.iter().map(text).collect()
    }
}

/// Returns whether an option is on: true, a word such as `yes`, or a number other than 0.
pub(super) fn is_true(value: &Json) -> bool {
    match value {
        Json::Bool(yes) => *yes,
        Json::String(word) => truth(word).unwrap_or(false),
        Json::Number(number) => number.as_f64() != Some(0.0),
        _ => false,
    }
}

/// Returns a value as text, as a template prints it.
#[doc(hidden)]
pub fn text_of(value: &Json) -> String {
    value.as_str().map_or_else(
        || super::python::text::text(&super::data::from_json(value)).map(String::from).unwrap_or_default(),
        str::to_owned,
    )
}

/// The names of all lookups.
pub(super) const NAMES: &[&str] = &[
    "cartesian",
    "config",
    "csvfile",
    "dict",
    "env",
    "file",
    "fileglob",
    "filetree",
    "first_found",
    "flattened",
    "indexed_items",
    "ini",
    "inventory_hostnames",
    "items",
    "lines",
    "list",
    "nested",
    "password",
    "pipe",
    "random_choice",
    "sequence",
    "subelements",
    "template",
    "together",
    "unvault",
    "url",
    "varnames",
    "vars",
];

/// Lookups whose result depends on their terms alone, so that they can be tried before a run.
pub(super) const PURE: &[&str] = &[
    "cartesian",
    "dict",
    "env",
    "flattened",
    "indexed_items",
    "items",
    "list",
    "nested",
    "sequence",
    "subelements",
    "together",
];

/// Returns the short name of a lookup. `community.general` has some that were once part of Ansible itself.
pub(super) fn short(name: &str) -> &str {
    let builtin = name.strip_prefix("ansible.builtin.").or_else(|| name.strip_prefix("ansible.legacy."));
    let moved = || name.strip_prefix("community.general.").filter(|rest| MOVED.contains(rest));
    builtin.or_else(moved).unwrap_or(name)
}

const MOVED: &[&str] = &["cartesian", "filetree", "flattened"];

/// The option of `env` that says that its `default` is undefined.
pub(super) const NO_DEFAULT: &str = "_no_default";

/// Looks something up.
pub(super) fn run(name: &str, call: &Call<'_>) -> Result<Vec<Json>, Trouble> {
    match short(name) {
        "cartesian" | "nested" => lists::nested(call),
        "config" => settings::config(call),
        "csvfile" => tables::csvfile(call),
        "dict" => lists::dict(call),
        "env" => processes::env(call),
        "file" => files::file(call),
        "fileglob" => files::fileglob(call),
        "filetree" => tree::filetree(call),
        "first_found" => first_found::first_found(call),
        "flattened" => Ok(lists::flattened(call.terms)),
        "indexed_items" => Ok(lists::indexed_items(call)),
        "ini" => tables::ini(call),
        "inventory_hostnames" => variables::inventory_hostnames(call),
        "items" => Ok(lists::items(call.terms)),
        "lines" => processes::lines(call),
        "list" => Ok(call.terms.to_vec()),
        "password" => password::password(call),
        "pipe" => processes::pipe(call),
        "random_choice" => lists::random_choice(call),
        "sequence" => sequence::sequence(call),
        "subelements" => lists::subelements(call),
        "template" => files::template(call),
        "together" => lists::together(call.terms),
        "unvault" => files::unvault(call),
        "url" => url::url(call),
        "varnames" => variables::varnames(call),
        "vars" => variables::vars(call),
        _ => match call.around.by_ansible(Kind::Lookup, name, &Json::Null, call.terms, call.options)? {
            Json::Array(found) => Ok(found),
            one => Ok(vec![one]),
        },
    }
}
