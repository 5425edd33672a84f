//! Known faults of the target release that do not prevent its use.

use semver::Version;

use crate::etcd_rules::{Rules, minor_of};

/// Returns the warnings about a target release: faults that its later patches fix, and the end of its support.
pub(crate) fn known_faults(rules: &Rules, to: &Version) -> Option<String> {
    let faults: Vec<String> =
        rules.known_faults(to).into_iter().map(|(row, patch)| format!("{} (fixed in {patch})", row.fault)).collect();
    let (major, minor) = minor_of(to);
    let ended = rules.ended((major, minor));
    let ended = ended.map(|row| format!("etcd {major}.{minor} gets no more patches; its last one is {}", row.last));
    let faults = (!faults.is_empty()).then(|| format!("etcd {to} has known faults: {}", faults.join("; ")));
    let said: Vec<String> = faults.into_iter().chain(ended).collect();
    (!said.is_empty()).then(|| said.join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_faults_of_a_target_are_listed_with_the_fixing_patch() {
        let said = |to: &str| known_faults(Rules::built_in(), &to.parse().unwrap()).unwrap_or_default();
        let text = said("3.5.21");
        assert!(text.starts_with("etcd 3.5.21 has known faults: ") && text.contains("CVE-2026-33413"), "{text}");
        assert!(text.contains("(fixed in 3.5.28)"), "{text}");
        assert_eq!(said("3.4.45"), "etcd 3.4 gets no more patches; its last one is 3.4.45");
        assert_eq!((said("3.5.35"), said("3.6.16"), said("3.7.3")), Default::default());
    }
}
