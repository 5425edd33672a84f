//! Options that have stricter effects in the next minor than in the running one.

use semver::Version;

use super::super::rules::{Rules, Stricter};
use super::{FlagFault, Flags};

/// Whether this value sets an option and does not switch it off, as Go reads it (`strconv.ParseBool`).
fn is_set(value: &str) -> bool {
    !matches!(value, "" | "0" | "f" | "F" | "FALSE" | "false" | "False")
}

/// Whether an option with the value `own` becomes stricter by this rule; `value` returns the values of the other options.
pub(in crate::etcd_rules) fn demands_more<'v>(
    row: &Stricter,
    own: &str,
    value: impl Fn(&str) -> Option<&'v str>,
) -> bool {
    let is_on = |name: &String| value(name).is_some_and(is_set);
    is_set(own) && value(&row.urls).is_some_and(|urls| urls.contains("https://")) && !row.unless.iter().any(is_on)
}

impl Flags {
    /// Whether an option is set and not switched off.
    #[must_use]
    pub fn is_set(&self, name: &str) -> bool {
        self.get(name).is_some_and(is_set)
    }

    /// The options that would lock clients out after the step from one version to another, because they are stricter there.
    #[must_use]
    pub fn shuts_out(&self, rules: &Rules, from: &Version, to: &Version) -> Vec<FlagFault> {
        let row = |name: &str| {
            let row = rules.stricter(name, from, to)?;
            let set = row.unless.first().cloned().unwrap_or_default();
            let fault = FlagFault::DemandsMore { name: name.to_owned(), set, why: row.why.clone() };
            demands_more(row, self.get(name)?, |name| self.get(name)).then_some(fault)
        };
        self.names().filter_map(row).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn shut_out(words: &[&str], from: &str, to: &str) -> Vec<String> {
        let words: Vec<String> = ["etcd", "--listen-client-urls=https://10.0.0.1:2379"]
            .iter()
            .chain(words)
            .map(|w| (*w).to_owned())
            .collect();
        let flags = Flags::from_process(&words, &BTreeMap::new());
        let faults = flags.shuts_out(Rules::built_in(), &from.parse().unwrap(), &to.parse().unwrap());
        faults.iter().map(|fault| fault.subject().to_owned()).collect()
    }

    #[test]
    fn trusted_ca_file_alone_requires_client_certificates_from_3_4_on() {
        let ca = "--trusted-ca-file=/ca";
        assert_eq!(shut_out(&[ca], "3.3.27", "3.4.23"), ["trusted-ca-file"]);
        assert_eq!(shut_out(&[ca, "--client-cert-auth=false"], "3.3.27", "3.4.23"), ["trusted-ca-file"]);
        // A certificate that is already required stays required.
        for (words, from, to) in [
            (&[ca, "--client-cert-auth"][..], "3.3.27", "3.4.23"),
            (&[ca, "--ca-file=/ca"], "3.3.27", "3.4.23"),
            (&[ca, "--listen-client-urls=http://10.0.0.1:2379"], "3.3.27", "3.4.23"),
            (&["--trusted-ca-file="], "3.3.27", "3.4.23"),
            (&[ca], "3.2.32", "3.3.27"),
            (&[ca], "3.4.23", "3.5.35"),
        ] {
            assert_eq!(shut_out(words, from, to), [""; 0], "{words:?} {from} {to}");
        }
    }
}
