//! The filters, tests and lookups that a template names, and which of them quorate has.

use std::ops::Range;

use minijinja::{ErrorKind, State};

use super::engine::ENGINE;
use super::lookups;
use super::questions::{embedded, names_files};
use super::tokens::{Kind, Token};
use crate::ansible::{self, Ansible};
use crate::inventory::{Place, Problem, nearest};
use crate::playbook::missing;

/// Filters that are suggested for a misspelt name; the others are known too, but never suggested.
pub(super) const FILTERS: &[&str] = &[
    "abs",
    "attr",
    "b64decode",
    "b64encode",
    "basename",
    "batch",
    "bool",
    "capitalize",
    "center",
    "checksum",
    "combinations",
    "combine",
    "comment",
    "commonpath",
    "count",
    "default",
    "dict2items",
    "dictsort",
    "difference",
    "dirname",
    "escape",
    "expanduser",
    "expandvars",
    "extract",
    "fileglob",
    "filesizeformat",
    "first",
    "flatten",
    "float",
    "forceescape",
    "format",
    "from_json",
    "from_yaml",
    "from_yaml_all",
    "groupby",
    "hash",
    "human_readable",
    "human_to_bytes",
    "indent",
    "int",
    "intersect",
    "ipaddr",
    "ipmath",
    "ipsubnet",
    "ipv4",
    "ipv6",
    "ipwrap",
    "items",
    "items2dict",
    "join",
    "json_query",
    "last",
    "length",
    "list",
    "log",
    "lower",
    "mandatory",
    "map",
    "mask_secrets",
    "max",
    "md5",
    "min",
    "normpath",
    "nthhost",
    "password_hash",
    "path_join",
    "permutations",
    "pow",
    "pprint",
    "product",
    "quote",
    "random",
    "realpath",
    "regex_escape",
    "regex_findall",
    "regex_replace",
    "regex_search",
    "register_secret",
    "reject",
    "rejectattr",
    "rekey_on_member",
    "relpath",
    "replace",
    "reverse",
    "root",
    "round",
    "safe",
    "select",
    "selectattr",
    "sha1",
    "shuffle",
    "slice",
    "sort",
    "split",
    "splitext",
    "strftime",
    "string",
    "striptags",
    "subelements",
    "sum",
    "symmetric_difference",
    "ternary",
    "title",
    "to_datetime",
    "to_json",
    "to_nice_json",
    "to_nice_yaml",
    "to_uuid",
    "to_yaml",
    "tojson",
    "trim",
    "truncate",
    "type_debug",
    "union",
    "unique",
    "unvault",
    "upper",
    "urldecode",
    "urlencode",
    "urlize",
    "urlsplit",
    "vault",
    "win_basename",
    "win_dirname",
    "win_splitdrive",
    "wordcount",
    "wordwrap",
    "xmlattr",
    "zip",
    "zip_longest",
];

/// Tests that are suggested for a misspelt name.
pub(super) const TESTS: &[&str] = &[
    "abs",
    "all",
    "any",
    "boolean",
    "callable",
    "changed",
    "contains",
    "defined",
    "directory",
    "divisibleby",
    "equalto",
    "even",
    "exists",
    "failed",
    "falsy",
    "file",
    "filter",
    "finished",
    "float",
    "in",
    "integer",
    "iterable",
    "link",
    "link_exists",
    "lower",
    "mapping",
    "match",
    "mount",
    "nan",
    "none",
    "number",
    "odd",
    "reachable",
    "regex",
    "same_file",
    "sameas",
    "search",
    "sequence",
    "skipped",
    "started",
    "string",
    "subset",
    "succeeded",
    "success",
    "superset",
    "test",
    "timedout",
    "truthy",
    "undefined",
    "unreachable",
    "upper",
    "uri",
    "url",
    "urn",
    "vault_encrypted",
    "vaulted_file",
    "version",
];

/// The kind of thing that a name in a template refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sort {
    Filter,
    Test,
    Lookup,
}

impl Sort {
    /// Returns whether there is a filter, test or lookup with that name.
    ///
    /// The engine can't be asked directly, so filters and tests are called without arguments: only the error that there is no such
    /// thing counts.
    fn has(self, state: &mut State<'_, '_>, name: &str) -> bool {
        let missing = |error: minijinja::Error, kind| error.kind() == kind && error.detail().is_none();
        match self {
            Self::Filter => !state.apply_filter(name, &[]).is_err_and(|e| missing(e, ErrorKind::UnknownFilter)),
            Self::Test => !state.perform_test(name, &[]).is_err_and(|e| missing(e, ErrorKind::UnknownTest)),
            Self::Lookup => lookups::NAMES.contains(&lookups::short(name)),
        }
    }

    /// Returns the kind as Ansible has it.
    pub(super) const fn kind(self) -> ansible::Kind {
        match self {
            Self::Filter => ansible::Kind::Filter,
            Self::Test => ansible::Kind::Test,
            Self::Lookup => ansible::Kind::Lookup,
        }
    }

    fn word(self) -> &'static str {
        match self {
            Self::Filter => "filter",
            Self::Test => "test",
            Self::Lookup => "lookup",
        }
    }

    pub(super) fn problem(self, place: &Place, name: &str, ansible: &Ansible) -> Problem {
        let (known, help) = match self {
            Self::Filter => (FILTERS, "templates have the filters of Jinja and Ansible, and a few from collections"),
            Self::Test => (TESTS, "templates have the tests of Jinja and Ansible, none from collections"),
            Self::Lookup => (lookups::NAMES, "templates have the lookups of Ansible, and a few from collections"),
        };
        let problem = Problem::new(place, format!("there is no {} `{name}`", self.word()));
        let near = nearest(name, known.iter().copied()).filter(|_| !name.contains('.'));
        let near = near.map(|near| format!("did you mean `{near}`?"));
        if !ansible.is_there() {
            return problem.help(near.unwrap_or_else(|| help.to_owned()));
        }
        // The operator's own may have a similar name.
        let why = ansible.find(self.kind(), name, &[], &[]).err();
        problem.help(match (near, why) {
            (Some(near), Some(why)) => {
                format!("{near} Other {}s need ansible-core, but {why}", self.word())
            }
            (Some(near), None) => near,
            (None, _) => missing::help(ansible, self.kind(), name),
        })
    }
}

/// Returns the filters, tests and lookups in a text that quorate does not have.
pub(super) fn foreign(cut: &[Token<'_>]) -> Vec<(Sort, String, Range<usize>)> {
    let mut found = named(cut);
    found.retain(|(sort, name, _)| match sort {
        Sort::Filter => !FILTERS.contains(&name.as_str()),
        Sort::Test => !TESTS.contains(&name.as_str()),
        Sort::Lookup => true,
    });
    if found.is_empty() {
        return found;
    }
    let mut state = ENGINE.empty_state();
    for (_, name, range) in &mut found {
        let own = ["ansible.builtin.", "ansible.legacy."].iter().find_map(|prefix| name.strip_prefix(prefix));
        if let Some(own) = own.map(str::to_owned) {
            range.start += name.len() - own.len();
            *name = own;
        }
    }
    found.retain(|(sort, name, _)| !sort.has(&mut state, name));
    found
}

/// Returns whether the result of a template depends on more than its text: on files, programs, the time or chance.
pub(super) fn looks_outside(cut: &[Token<'_>]) -> bool {
    const FILTERS: [&str; 9] = [
        "fileglob",
        "mask_secrets",
        "password_hash",
        "random",
        "realpath",
        "register_secret",
        "shuffle",
        "unvault",
        "vault",
    ];
    const TESTS: [&str; 14] = [
        "directory",
        "exists",
        "file",
        "is_dir",
        "is_file",
        "is_link",
        "is_mount",
        "is_same_file",
        "link",
        "link_exists",
        "mount",
        "same_file",
        "vault_encrypted",
        "vaulted_file",
    ];
    let outside = |(sort, name, _): &(Sort, String, Range<usize>)| match sort {
        Sort::Filter => FILTERS.contains(&lookups::short(name)),
        Sort::Test => TESTS.contains(&lookups::short(name)),
        Sort::Lookup => !lookups::PURE.contains(&lookups::short(name)),
    };
    let found = named(cut);
    if !foreign(cut).is_empty() {
        return true;
    }
    let calls =
        cut.iter().filter(|token| token.kind == Kind::Name && matches!(token.text, "lookup" | "query" | "q" | "vars"));
    let named = found.iter().filter(|(sort, ..)| *sort == Sort::Lookup).count();
    // A lookup may have a computed name.
    names_files(cut) || !embedded(cut).is_empty() || found.iter().any(outside) || calls.count() > named
}

/// Returns the filters, tests and lookups that the tokens name, including those named in a text literal, as in `map('upper')`.
fn named(cut: &[Token<'_>]) -> Vec<(Sort, String, Range<usize>)> {
    let mut found = Vec::new();
    for at in 0..cut.len() {
        let word = |n: usize| cut.get(at + n).map_or("", |token| token.text);
        let call = word(2) == "(";
        match word(0) {
            "|" => {
                found.extend(name(cut, at + 1).map(|(name, range)| (Sort::Filter, name, range)));
                let inner = match word(1) {
                    "map" if call => Some((Sort::Filter, at + 3)),
                    "select" | "reject" if call => Some((Sort::Test, at + 3)),
                    "selectattr" | "rejectattr" if call && word(4) == "," => Some((Sort::Test, at + 5)),
                    _ => None,
                };
                found.extend(inner.and_then(|(sort, at)| literal(cut, at).map(|(name, range)| (sort, name, range))));
            }
            "is" => {
                let at = if word(1) == "not" { at + 2 } else { at + 1 };
                found.extend(name(cut, at).map(|(name, range)| (Sort::Test, name, range)));
            }
            "lookup" | "query" | "q" if word(1) == "(" => {
                found.extend(literal(cut, at + 2).map(|(name, range)| (Sort::Lookup, name, range)));
            }
            _ => {}
        }
    }
    found
}

/// Returns a name with its dots; names from collections are longer than one word.
fn name(cut: &[Token<'_>], at: usize) -> Option<(String, Range<usize>)> {
    let first = cut.get(at).filter(|token| token.kind == Kind::Name)?;
    let (mut whole, mut end) = (first.text.to_owned(), first.range.end);
    let mut rest = cut.get(at + 1..).unwrap_or_default();
    while let [dot, part, more @ ..] = rest {
        if dot.text != "." || part.kind != Kind::Name || dot.range.start != end {
            break;
        }
        whole = format!("{whole}.{}", part.text);
        (end, rest) = (part.range.end, more);
    }
    Some((whole, first.range.start..end))
}

/// Returns a text literal that is a whole argument.
fn literal(cut: &[Token<'_>], at: usize) -> Option<(String, Range<usize>)> {
    let token = cut.get(at).filter(|token| token.kind == Kind::Text)?;
    let whole = cut.get(at + 1).is_some_and(|next| matches!(next.text, "," | ")"));
    let inner = token.text.get(1..token.text.len().saturating_sub(1))?;
    whole.then(|| (inner.to_owned(), token.range.start + 1..token.range.end.saturating_sub(1)))
}
