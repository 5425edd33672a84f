//! The options with which a member accepts only certificates that have certain names.

use super::super::certificate::certificates;
use super::Flags;

/// The connections that an option restricts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    /// Those between members, in both directions.
    Peers,
    Clients,
}

/// Each option as a flag, and as a key in the sections of a configuration file.
const OPTIONS: [(Side, &str, &str); 4] = [
    (Side::Peers, "peer-cert-allowed-cn", "peer-allowed-cn"),
    (Side::Peers, "peer-cert-allowed-hostname", "peer-allowed-hostname"),
    (Side::Clients, "client-cert-allowed-hostname", "allowed-hostname"),
    (Side::Clients, "allowed-cn", "allowed-cn"),
];

impl Flags {
    /// Returns the options that restrict the names on this side, each with its value.
    pub(crate) fn allowed_names(&self, side: Side) -> Vec<(&'static str, &str)> {
        let options = OPTIONS.iter().filter(|(of, ..)| *of == side);
        options
            .filter_map(|(_, flag, key)| Some((*flag, self.path(if self.file.is_some() { key } else { flag })?)))
            .collect()
    }

    /// Returns why the member rejects the first certificate in this PEM text for its names.
    pub(crate) fn rejects(&self, side: Side, pem: &[u8]) -> Option<String> {
        let shown = certificates(pem).ok()?.into_iter().next()?;
        self.allowed_names(side).into_iter().find_map(|(option, allowed)| {
            // Newer releases take a list.
            let mut names = allowed.split(',').chain([allowed]);
            if option.ends_with("-cn") {
                let own = shown.common_name.as_deref().unwrap_or_default();
                let why = format!("its common name is `{own}`, but `{option}` allows only `{allowed}`");
                return (!names.any(|name| name == own)).then_some(why);
            }
            let why = format!("it is not valid for `{allowed}`, as `{option}` requires");
            let is_named =
                |name: &str| shown.is_for(name) || (!shown.alt_names && shown.common_name.as_deref() == Some(name));
            (!names.any(is_named)).then_some(why)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::etcd_rules::{Key, Shape};

    #[test]
    fn a_certificate_needs_one_of_the_allowed_names() {
        let mut params = rcgen::CertificateParams::new(["*.lab".to_owned(), "10.0.0.1".to_owned()]).unwrap();
        params.distinguished_name.push(rcgen::DnType::CommonName, "peer");
        let pem = params.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap().pem();
        let rejected =
            |flags: Flags| [Side::Peers, Side::Clients].map(|side| flags.rejects(side, pem.as_bytes()).is_some());
        for (flag, expected) in [
            ("--peer-cert-allowed-cn=", [false, false]),
            ("--peer-cert-allowed-cn=other,peer", [false, false]),
            ("--peer-cert-allowed-cn=Peer", [true, false]),
            ("--peer-cert-allowed-hostname=A.lab", [false, false]),
            ("--peer-cert-allowed-hostname=10.0.0.1", [false, false]),
            ("--peer-cert-allowed-hostname=peer", [true, false]),
            ("--client-cert-allowed-hostname=a.b.lab", [false, true]),
        ] {
            assert_eq!(
                rejected(Flags::from_process(&["etcd".to_owned(), flag.to_owned()], &BTreeMap::new())),
                expected,
                "{flag}"
            );
        }
        let key = Key { name: "peer-allowed-cn".to_owned(), value: "other".to_owned(), shape: Shape::List };
        assert_eq!(rejected(Flags::default().with_file(vec![key])), [true, false]);
    }
}
