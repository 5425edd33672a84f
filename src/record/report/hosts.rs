//! Names of hosts in texts for people: hosts of which the same is said stand together.

use std::collections::BTreeSet;

use indexmap::IndexMap;

use super::value::line;

/// Maximum number of names to show of a long list; its length then says more than the names.
const NAMED: usize = 16;
/// The number of hosts that a sentence names.
const FEW: usize = 3;

/// Names the hosts, and counts them if there are several. A long list is cut, unless `all` are wanted.
pub(super) fn named<H: AsRef<str>>(hosts: &[H], all: bool) -> String {
    let most = if all { hosts.len() } else { NAMED };
    let names = hosts.iter().take(most).map(|host| line(host.as_ref())).collect::<Vec<_>>().join(",");
    match hosts.len() {
        1 => names,
        count if count > most => format!("{names},... ({count} hosts)"),
        count => format!("{names} ({count} hosts)"),
    }
}

/// Puts the hosts of which the same is said together, in the order in which the texts come first.
pub(super) fn together<'t>(said: impl IntoIterator<Item = (&'t str, &'t str)>) -> IndexMap<&'t str, Vec<&'t str>> {
    let mut groups: IndexMap<&str, Vec<&str>> = IndexMap::new();
    for (host, text) in said {
        groups.entry(text).or_default().push(host);
    }
    groups
}

/// Names the first few hosts in a sentence, and counts the others.
pub(super) fn first_few(hosts: &BTreeSet<&str>) -> String {
    let shown: Vec<String> = hosts.iter().take(FEW).map(|host| line(host)).collect();
    match hosts.len().saturating_sub(FEW) {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_list_is_counted_and_cut() {
        let names: Vec<String> = (0..17).map(|n| format!("n{n:02}")).collect();
        assert_eq!(named(&names[..1], false), "n00");
        assert_eq!(named(&names[..2], false), "n00,n01 (2 hosts)");
        assert!(named(&names, false).ends_with(",n15,... (17 hosts)"));
        assert!(named(&names, true).ends_with(",n15,n16 (17 hosts)"));
    }

    #[test]
    fn hosts_stand_together_by_what_is_said_of_them() {
        let groups = together([("a", "x"), ("b", "y"), ("c", "x")]);
        assert_eq!(groups.into_iter().collect::<Vec<_>>(), [("x", vec!["a", "c"]), ("y", vec!["b"])]);
    }
}
