//! The filters, tests and lookups that a template names, and which of them quorate has.

use super::engine::ENGINE;
use super::syntax::tree::Span;
use super::uses::Names;
use super::{calls, lookups};
use crate::ansible::{Ansible, Kind};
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

/// Whether quorate has a filter, test or lookup with that name.
fn has(kind: Kind, name: &str) -> bool {
    let name = lookups::short(name);
    match kind {
        Kind::Lookup => lookups::NAMES.contains(&name),
        Kind::Filter if FILTERS.contains(&name) => true,
        Kind::Test if TESTS.contains(&name) => true,
        _ => calls::exists(&mut ENGINE.empty_state(), kind, name),
    }
}

/// Reports a filter, test or lookup that does not exist.
pub(super) fn problem(kind: Kind, place: &Place, name: &str, ansible: &Ansible) -> Problem {
    let (known, help) = match kind {
        Kind::Filter => (FILTERS, "templates have the filters of Jinja and Ansible, and a few from collections"),
        Kind::Test => (TESTS, "templates have the tests of Jinja and Ansible, none from collections"),
        _ => (lookups::NAMES, "templates have the lookups of Ansible, and a few from collections"),
    };
    let problem = Problem::new(place, format!("there is no {} `{name}`", kind.word()));
    let near = nearest(name, known.iter().copied()).filter(|_| !name.contains('.'));
    let near = near.map(|near| format!("did you mean `{near}`?"));
    if !ansible.is_there() {
        return problem.help(near.unwrap_or_else(|| help.to_owned()));
    }
    // The operator's own may have a similar name.
    let why = ansible.find(kind, name, &[], &[]).err();
    problem.help(match (near, why) {
        (Some(near), Some(why)) => format!("{near} Other {}s need ansible-core, but {why}", kind.word()),
        (Some(near), None) => near,
        (None, _) => missing::help(ansible, kind, name),
    })
}

/// Returns the filters, tests and lookups in a text that quorate does not have.
pub(super) fn foreign(names: &Names) -> impl Iterator<Item = &(Kind, String, Span)> {
    names.plugins.iter().filter(|(kind, name, _)| !has(*kind, name))
}

/// Returns whether the result of a template depends on more than its text: on files, programs, the time or chance.
pub(super) fn looks_outside(names: &Names) -> bool {
    const FILTERS: [&str; 10] = [
        "fileglob",
        "mask_secrets",
        "password_hash",
        "random",
        "realpath",
        "register_secret",
        "shuffle",
        "strftime",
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
    let is_outside = |(kind, name, _): &(Kind, String, Span)| match kind {
        Kind::Filter => FILTERS.contains(&lookups::short(name)),
        Kind::Test => TESTS.contains(&lookups::short(name)),
        _ => !lookups::PURE.contains(&lookups::short(name)),
    };
    names.has_open_lookup
        || ["now", "vars"].iter().any(|name| names.first_uses.contains_key(*name))
        || names.plugins.iter().any(is_outside)
        || foreign(names).next().is_some()
}
