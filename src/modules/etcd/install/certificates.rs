//! The certificates that a new member gets from a folder on the control machine. They are checked before anything is changed.

use std::collections::BTreeMap;
use std::path::Path;

use semver::Version;

use crate::etcd::checks::peer_names::ALLOW;
use crate::etcd::host::issued::{Issued, Subject, authority};
use crate::etcd_rules::{self, Flags, Side, since};
use crate::{Call, Failure, refused};

use super::{File, USER};

/// The folder on the host.
const FOLDER: &str = "/etc/etcd";
/// The authority that the member trusts.
pub(in crate::etcd) const AUTHORITY: &str = "/etc/etcd/ca.crt";
/// The member's certificate.
pub(in crate::etcd) const CERTIFICATE: &str = "/etc/etcd/member.crt";

/// The files of one host.
pub(super) struct Certificates {
    authority: String,
    issued: Issued,
}

impl Certificates {
    /// Reads the host's files and checks that they fit together, the host and its addresses.
    pub(super) async fn read(
        call: &Call<'_>,
        folder: &Path,
        options: &BTreeMap<String, String>,
    ) -> Result<Self, Failure> {
        let urls = ["initial-advertise-peer-urls", "advertise-client-urls"].map(|option| options.get(option));
        let urls = urls.into_iter().flatten().flat_map(|urls| urls.split(','));
        let here = [call.host, "localhost", "127.0.0.1"];
        // One allowed name is that of all members. In a list, each name belongs to one member.
        let shared = |option: &str| {
            options.get(option).map(String::as_str).filter(|name| !name.is_empty() && !name.contains(','))
        };
        let names = urls.filter_map(etcd_rules::host_of).chain(here).chain(shared("peer-cert-allowed-hostname"));
        let common_name = shared("peer-cert-allowed-cn").unwrap_or(call.host).to_owned();
        let subject = Subject { common_name, names: names.map(str::to_owned).collect(), is_separate: false };
        let issued = Issued::read(call, folder, None, &subject).await?;
        let found = Self { authority: authority(folder, false).await?, issued };
        found.issued.is_accepted_by(&found.authority, "members that trust ca.crt")?;
        let variables =
            options.iter().map(|(name, value)| (etcd_rules::variable_of_option(name), value.clone())).collect();
        if let Some(why) =
            Flags::from_process(&[], &variables).rejects(Side::Peers, found.issued.certificate.as_bytes())
        {
            return Err(
                refused(call.host, format!("the other members would reject its certificate: {why}")).with_next(ALLOW)
            );
        }
        for option in ["initial-advertise-peer-urls", "advertise-client-urls"] {
            let urls = options.get(option).map(String::as_str).unwrap_or_default();
            found.issued.names_hosts_of(option, urls.split(','))?;
        }
        Ok(found)
    }

    /// The options that name the files.
    pub(super) fn options(version: &Version) -> impl Iterator<Item = (String, String)> {
        let file = |name: &str| format!("{FOLDER}/{name}");
        let mut all = vec![
            ("cert-file", file("member.crt")),
            ("key-file", file("member.key")),
            ("peer-cert-file", file("member.crt")),
            ("peer-key-file", file("member.key")),
        ];
        if since::TRUSTED_CA_FILE.holds(version) {
            all.extend([("trusted-ca-file", file("ca.crt")), ("peer-trusted-ca-file", file("ca.crt"))]);
            all.extend(["client-cert-auth", "peer-client-cert-auth"].map(|name| (name, "true".to_owned())));
        } else {
            all.extend([("ca-file", file("ca.crt")), ("peer-ca-file", file("ca.crt"))]);
        }
        all.into_iter().map(|(name, value)| (name.to_owned(), value))
    }

    /// The files on the host.
    pub(super) fn files(self) -> Vec<File> {
        vec![
            File::new(&format!("{FOLDER}/ca.crt"), self.authority, "root", 0o644),
            File::new(&format!("{FOLDER}/member.crt"), self.issued.certificate, "root", 0o644),
            File::new(&format!("{FOLDER}/member.key"), self.issued.key, USER, 0o600),
        ]
    }
}
