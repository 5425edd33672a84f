//! Reads versions as an operator writes them, in a playbook, an inventory or on the command line. YAML takes some of them for numbers.

use std::sync::Arc;

use semver::Version;

use crate::contract::arguments::is_template;
use crate::events::Fault;
use crate::inventory::{Node, NodeValue, Problem};
use crate::{Call, Failure};

/// Returns the version under that name before any host is contacted, or what is wrong with it; `None` if it is not given, or not known yet.
pub(crate) fn on_paper(args: &Node, name: &str) -> Option<Result<Version, Problem>> {
    let node = args.get(name)?;
    if let Some(problem) = number(args, name) {
        return Some(Err(problem));
    }
    let text = node.as_str().filter(|text| !is_template(text))?;
    let wrong = || {
        let what = format!("{name}: expected a full version such as 2.1.1, found `{text}`");
        Problem::new(&node.place, what).help("give all three parts")
    };
    Some(parsed(text).ok_or_else(wrong))
}

/// Returns what is wrong if a number was given as a version.
pub(crate) fn number(args: &Node, name: &str) -> Option<Problem> {
    let entry = args.as_mapping()?.iter().find(|entry| entry.key == name)?;
    let (text, number) = match &entry.value.value {
        NodeValue::Int(number, text) => (text, number.to_string()),
        NodeValue::Float(number, text) => (text, number.to_string()),
        _ => return None,
    };
    let what =
        format!("{name}: expected a version such as 2.1.1, found `{text}`, which YAML takes for the number {number}");
    let problem = Problem::new(&entry.value.place, what)
        .help("put the version in quotes, with all of its parts: in YAML, 3.10 and 3.1 are the same number");
    let here = Arc::ptr_eq(&entry.value.place.source, &entry.key_place.source);
    Some(if here { problem } else { problem.related(&entry.key_place, "used here") })
}

/// Reads the argument `version`.
pub(crate) fn version_argument(call: &Call<'_>) -> Result<Version, Failure> {
    version(call.text("version").unwrap_or_default(), "version")
}

/// Parses a text as a full version.
pub(crate) fn parsed(text: &str) -> Option<Version> {
    Version::parse(text.trim_start_matches('v')).ok()
}

/// Parses a text as a version; `name` is the argument that it is from.
pub(crate) fn version(text: &str, name: &str) -> Result<Version, Failure> {
    parsed(text).ok_or_else(|| {
        let what = format!("{name}: expected a full version such as 2.1.1 (in quotes), found `{text}`");
        Failure::new(Fault::Input, what)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::{Source, from_yaml};

    fn read(text: &str) -> Option<Result<String, String>> {
        let args = from_yaml(&Source::new("pb.yml", text)).unwrap();
        on_paper(&args, "version").map(|told| told.map(|v| v.to_string()).map_err(|problem| problem.message))
    }

    #[test]
    fn a_version_that_yaml_reads_as_a_number_is_shown_as_written() {
        let said = read("version: 3.10").unwrap().unwrap_err();
        assert!(said.contains("found `3.10`, which YAML takes for the number 3.1"), "{said}");
        let said = read("version: 3").unwrap().unwrap_err();
        assert!(said.contains("found `3`, which YAML takes for the number 3"), "{said}");
    }

    #[test]
    fn a_version_has_three_parts() {
        assert_eq!(read("version: 3.10.1"), Some(Ok("3.10.1".to_owned())));
        assert_eq!(read("version: 'v3.10.1'"), Some(Ok("3.10.1".to_owned())));
        assert!(read("version: '3.10'").unwrap().unwrap_err().contains("found `3.10`"));
        assert_eq!((read("version: '{{ v }}'"), read("other: 3.10")), (None, None));
    }
}
