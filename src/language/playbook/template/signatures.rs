//! The parameters of filters and tests. As in Python, each may be given by position or by name.

use minijinja::value::Value;
use minijinja::{Error, ErrorKind};

use super::arguments::Arguments;
use crate::ansible::Kind;

/// Returns the parameters after the value, in their order: those that the code takes by position, and those that it takes by name.
fn parameters(kind: Kind, name: &str) -> Option<(&'static [&'static str], &'static [&'static str])> {
    Some(match (kind, name) {
        (Kind::Test, "match" | "search") => (&["pattern"], &["ignorecase", "multiline"]),
        (Kind::Test, "regex") => (&["pattern"], &["ignorecase", "multiline", "match_type"]),
        (Kind::Test, "version" | "version_compare") => (&["version"], &["operator", "strict", "version_type"]),
        (Kind::Test, "truthy" | "falsy") => (&[], &["convert_bool"]),
        (Kind::Test, "uri" | "url") => (&["schemes"], &[]),
        (Kind::Test, "divisibleby") => (&["num"], &[]),
        (Kind::Test, "in") => (&["seq"], &[]),
        (Kind::Test, _) => return None,
        (_, "attr") => (&["name"], &[]),
        (_, "b64decode" | "b64encode") => (&[], &["encoding", "urlsafe"]),
        (_, "batch") => (&["linecount", "fill_with"], &[]),
        (_, "combinations" | "permutations") => (&["r"], &[]),
        (_, "dict2items" | "items2dict") => (&[], &["key_name", "value_name"]),
        (_, "dictsort") => (&["case_sensitive", "by", "reverse"], &[]),
        (_, "extract") => (&["container", "morekeys"], &[]),
        (_, "filesizeformat") => (&["binary"], &[]),
        (_, "flatten") => (&[], &["levels", "skip_nulls"]),
        (_, "groupby") => (&["attribute", "default", "case_sensitive"], &[]),
        (_, "hash") => (&["hashtype"], &[]),
        (_, "join") => (&["d", "attribute"], &[]),
        (_, "max" | "min" | "unique") => (&["case_sensitive", "attribute"], &[]),
        (_, "password_hash") => (&["hashtype", "salt"], &["salt_size", "rounds", "ident"]),
        (_, "pow") => (&["y"], &[]),
        (_, "regex_findall") => (&["regex"], &["multiline", "ignorecase"]),
        (_, "regex_replace") => (&["pattern", "replacement"], &["ignorecase", "multiline", "count", "mandatory_count"]),
        (_, "rekey_on_member") => (&["key"], &["duplicates"]),
        (_, "relpath") => (&["start"], &[]),
        (_, "replace") => (&["old", "new", "count"], &[]),
        (_, "round") => (&["precision", "method"], &[]),
        (_, "slice") => (&["slices", "fill_with"], &[]),
        (_, "sort") => (&["reverse", "case_sensitive", "attribute"], &[]),
        (_, "split") => (&["sep", "maxsplit"], &[]),
        (_, "subelements") => (&["subelement_obj", "skip_missing"], &[]),
        (_, "sum") => (&["attribute", "start"], &[]),
        (_, "to_nice_json") => (&[], &["indent", "sort_keys"]),
        (_, "tojson") => (&["indent"], &[]),
        (_, "trim") => (&["chars"], &[]),
        (_, "urlize") => (&[], &["trim_url_limit", "nofollow", "target", "rel"]),
        (_, "urlsplit") => (&["query"], &[]),
        (_, "wordwrap") => (&[], &["width", "break_long_words", "wrapstring", "break_on_hyphens"]),
        (_, "xmlattr") => (&["autospace"], &[]),
        _ => return None,
    })
}

/// Returns the arguments of a filter or test as its code takes them. The first one is the value.
pub(super) fn arranged(kind: Kind, name: &str, mut arguments: Arguments) -> Result<Arguments, Error> {
    let Some((by_position, by_name)) = parameters(kind, name) else { return Ok(arguments) };
    let further = arguments.plain.split_off(arguments.plain.len().min(1 + by_position.len()));
    if further.len() > by_name.len() {
        return Err(Error::from(ErrorKind::TooManyArguments));
    }
    for (name, value) in by_name.iter().zip(further) {
        if arguments.take(name).is_some() {
            return Err(Error::new(ErrorKind::InvalidOperation, format!("`{name}` is given twice")));
        }
        arguments.named.push(((*name).into(), value));
    }
    for (at, name) in by_position.iter().enumerate().skip(arguments.plain.len().saturating_sub(1)) {
        if let Some(value) = arguments.take(name) {
            // The code takes null for an argument that is left out.
            arguments.plain.resize(at + 1, Value::from(()));
            arguments.plain.push(value);
        }
    }
    Ok(arguments)
}
