//! Requirements: the names of packages with versions, as pip reads them.

use std::str::FromStr as _;
use std::sync::LazyLock;

use pep440_rs::{Version, VersionSpecifiers};
use regex::Regex;

/// A name, its extras, and the rest.
static REQUIREMENT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^\s*([A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?)\s*(?:\[([^\]]*)\])?\s*(.*?)\s*$")
        .unwrap_or_else(|_| unreachable!())
});

/// A package that a task names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Package {
    /// How pip gets it.
    pub(super) text: String,
    /// The name and the allowed versions; none for a URL, a path or an archive.
    known: Option<(String, VersionSpecifiers)>,
}

impl Package {
    pub(super) fn read(text: &str) -> Self {
        Self::parse(text).unwrap_or_else(|| Self { text: text.to_owned(), known: None })
    }

    fn parse(text: &str) -> Option<Self> {
        let found = REQUIREMENT.captures(text)?;
        let part = |group| found.get(group).map_or("", |part| part.as_str());
        let mut shown = part(1).to_owned();
        if found.get(2).is_some() {
            shown.push_str(&format!("[{}]", sorted(part(2))));
        }
        let specifiers = if let Some(url) = part(3).strip_prefix('@') {
            shown.push_str(&format!(" @ {}", url.trim()));
            VersionSpecifiers::empty()
        } else {
            let (versions, marker) = part(3).split_once(';').unwrap_or((part(3), ""));
            let versions = versions.trim().trim_start_matches('(').trim_end_matches(')');
            let read = VersionSpecifiers::from_str(versions).ok()?;
            shown.push_str(&sorted(versions));
            if !marker.is_empty() {
                shown.push_str(&format!("; {}", marker.trim()));
            }
            read
        };
        Some(Self { text: shown, known: Some((canonical(part(1)), specifiers)) })
    }

    /// Whether the task asks for certain versions.
    pub(super) fn has_versions(&self) -> bool {
        self.known.as_ref().is_some_and(|(_, versions)| !versions.is_empty())
    }

    /// Adds the version of the argument `version`; none if the package has no name that a version could belong to.
    pub(super) fn with_version(&self, version: &str) -> Option<Self> {
        let version = version.trim_start();
        let exact = if version.starts_with(|c: char| c.is_ascii_digit()) { "==" } else { " " };
        Self::parse(&format!("{}{exact}{version}", self.text))
    }

    /// Whether a line of `pip list --format=freeze` is this package, in an allowed version.
    pub(super) fn is(&self, line: &str) -> bool {
        let (Some((name, versions)), Some((there, version))) = (&self.known, line.split_once("==")) else {
            return false;
        };
        canonical(there) == *name
            && (versions.is_empty()
                || Version::from_str(version.trim()).is_ok_and(|version| versions.contains(&version)))
    }
}

/// Sorts a list as pip's own library shows it.
fn sorted(list: &str) -> String {
    let mut parts: Vec<String> = list.split(',').map(|part| part.split_whitespace().collect()).collect();
    parts.sort_unstable();
    parts.dedup();
    parts.retain(|part| !part.is_empty());
    parts.join(",")
}

/// A name as it is compared: lower case, with `-` for any run of `-`, `_` and `.`.
fn canonical(name: &str) -> String {
    let parts = name.split(['-', '_', '.']).filter(|part| !part.is_empty());
    parts.collect::<Vec<_>>().join("-").to_lowercase()
}

/// Puts the versions of packages back together, which were split at commas: `a>1` and `<2` are one package.
pub(super) fn joined(names: &[String]) -> Vec<Package> {
    let (mut found, mut parts, mut in_brackets): (Vec<String>, Vec<&str>, bool) = (Vec::new(), Vec::new(), false);
    for name in names.iter().flat_map(|name| name.split(',')) {
        let is_version = name.trim_start().starts_with(['<', '>', '=', '!', '~']);
        if !is_version && !in_brackets && !parts.is_empty() {
            found.push(parts.join(","));
            parts.clear();
        }
        in_brackets = (in_brackets || name.contains('[')) && !name.contains(']');
        parts.push(name);
    }
    found.extend((!parts.is_empty()).then(|| parts.join(",")));
    found.iter().map(|text| Package::read(text)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(names: &[&str]) -> Vec<String> {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        joined(&names).into_iter().map(|package| package.text).collect()
    }

    #[test]
    fn names_and_versions_that_were_split_are_joined() {
        assert_eq!(texts(&["django>1.11.1", " <1.11.3", "ipaddress"]), ["django<1.11.3,>1.11.1", "ipaddress"]);
        assert_eq!(texts(&["a[x", "b]>1", "!=2", "c~=3"]), ["a[b,x]!=2,>1", "c~=3"]);
        assert_eq!(texts(&["git+https://h/a.git@v1#egg=a"]), ["git+https://h/a.git@v1#egg=a"]);
        assert_eq!(texts(&["./a.whl", "A @ file:///a.whl"]), ["./a.whl", "A @ file:///a.whl"]);
    }

    #[test]
    fn an_installed_package_is_compared_by_name_and_version() {
        let is = |package: &str, line: &str| Package::read(package).is(line);
        assert!(is("Zope.Interface", "zope_interface==5.0"));
        assert!(is("a>=1.0,<2", "a==1.5.post1") && !is("a>=1.0,<2", "a==2.0"));
        assert!(is("a>=1", "a==2.0rc1"), "as in Ansible, early versions count");
        assert!(is("a==1.*", "a==1.4") && !is("a==1.4", "a==1.4.1"));
        assert!(is("a", "a==whatever") && !is("a>1", "a==whatever") && !is("a", "ab==1") && !is("/srv/a", "a==1"));
    }

    #[test]
    fn a_version_is_added_to_a_name_only() {
        let with = |package: &str, version| Package::read(package).with_version(version).map(|package| package.text);
        assert_eq!(with("a", "1.2").as_deref(), Some("a==1.2"));
        assert_eq!(with("a[x]", ">=1.2, <2").as_deref(), Some("a[x]<2,>=1.2"));
        assert_eq!(with("git+https://h/a", "1"), None);
        assert!(Package::read("a>1").has_versions() && !Package::read("a").has_versions());
    }
}
