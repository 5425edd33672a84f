//! Debian's order of versions, and the packages that a task asks for.

use std::cmp::Ordering;

/// A package as a task names it: `foo`, `foo=1.0`, `foo=1.*` or `foo>=1.0`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Spec<'a> {
    pub(super) name: &'a str,
    pub(super) version: Version<'a>,
}

/// The versions that a task accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Version<'a> {
    Any,
    /// Versions that match this pattern.
    Like(&'a str),
    /// This version or a later one.
    AtLeast(&'a str),
}

impl<'a> Spec<'a> {
    pub(super) fn parse(text: &'a str) -> Self {
        let Some((name, version)) = text.split_once('=') else { return Self { name: text, version: Version::Any } };
        match name.strip_suffix('>') {
            Some(name) => Self { name, version: Version::AtLeast(version) },
            None => Self { name, version: Version::Like(version) },
        }
    }
}

impl Version<'_> {
    pub(super) fn accepts(self, version: &str) -> bool {
        match self {
            Self::Any => true,
            Self::Like(pattern) => {
                pattern == version || glob::Pattern::new(pattern).is_ok_and(|pattern| pattern.matches(version))
            }
            Self::AtLeast(least) => compare(version, least) != Ordering::Less,
        }
    }
}

/// Compares two versions as dpkg does (deb-version(7)).
pub(super) fn compare(a: &str, b: &str) -> Ordering {
    let ((epoch_a, a), (epoch_b, b)) = (epoch(a), epoch(b));
    let ((upstream_a, revision_a), (upstream_b, revision_b)) = (revision(a), revision(b));
    epoch_a
        .cmp(&epoch_b)
        .then_with(|| compare_part(upstream_a, upstream_b))
        .then_with(|| compare_part(revision_a, revision_b))
}

fn epoch(version: &str) -> (u64, &str) {
    version.split_once(':').map_or((0, version), |(epoch, rest)| (epoch.parse().unwrap_or(0), rest))
}

fn revision(version: &str) -> (&str, &str) {
    version.rsplit_once('-').unwrap_or((version, ""))
}

/// Compares text and numbers in turn.
fn compare_part(mut a: &str, mut b: &str) -> Ordering {
    while !a.is_empty() || !b.is_empty() {
        let ((text_a, rest_a), (text_b, rest_b)) = (split(a, false), split(b, false));
        let ((number_a, rest_a), (number_b, rest_b)) = (split(rest_a, true), split(rest_b, true));
        let (number_a, number_b) = (number_a.trim_start_matches('0'), number_b.trim_start_matches('0'));
        let order = compare_text(text_a, text_b)
            .then_with(|| number_a.len().cmp(&number_b.len()))
            .then_with(|| number_a.cmp(number_b));
        if order != Ordering::Equal {
            return order;
        }
        (a, b) = (rest_a, rest_b);
    }
    Ordering::Equal
}

/// Splits after the leading digits, or after everything before the first digit.
fn split(text: &str, digits: bool) -> (&str, &str) {
    let end = text.find(|c: char| c.is_ascii_digit() != digits).unwrap_or(text.len());
    text.split_at_checked(end).unwrap_or((text, ""))
}

/// `~` comes before the end of the text, and letters before everything else.
fn compare_text(a: &str, b: &str) -> Ordering {
    let weight = |c: Option<char>| match c {
        Some('~') => -1,
        None => 0,
        Some(c) if c.is_ascii_alphabetic() => i64::from(u32::from(c)),
        Some(c) => i64::from(u32::from(c)) + 256,
    };
    let mut a = a.chars();
    let mut b = b.chars();
    loop {
        match (a.next(), b.next()) {
            (None, None) => return Ordering::Equal,
            (x, y) if weight(x) == weight(y) => {}
            (x, y) => return weight(x).cmp(&weight(y)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_in_the_order_of_dpkg() {
        let ordered = ["1.0~rc1", "1.0", "1.0-1", "1.0-1+deb12u1", "1.0-2", "1.0a", "1.0+b", "1.2", "1.10", "1:0.1"];
        for (at, version) in ordered.iter().enumerate() {
            for (other_at, other) in ordered.iter().enumerate() {
                assert_eq!(compare(version, other), at.cmp(&other_at), "{version} {other}");
            }
        }
        assert_eq!(compare("1.01", "1.1"), Ordering::Equal);
        assert_eq!(compare("0:1.0-0", "1.0"), Ordering::Equal);
    }

    #[test]
    fn a_spec_has_a_name_and_the_versions_that_it_accepts() {
        assert_eq!(Spec::parse("foo"), Spec { name: "foo", version: Version::Any });
        assert_eq!(Spec::parse("foo=1.*"), Spec { name: "foo", version: Version::Like("1.*") });
        assert_eq!(Spec::parse("foo>=1:1.0"), Spec { name: "foo", version: Version::AtLeast("1:1.0") });
        assert!(Version::Like("1.*").accepts("1.2-3") && !Version::Like("1.*").accepts("2.1"));
        assert!(Version::AtLeast("1.9").accepts("1.10") && !Version::AtLeast("1.9").accepts("1.9~rc1"));
    }
}
