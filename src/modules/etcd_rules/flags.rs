//! The options of a running etcd, from its command line and environment, as etcd itself reads them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use semver::Version;

use super::command_line::{is_true, option_of_variable, spoken};
use super::config_file::{self, Key};
use super::path::ENABLE_V2;

pub(crate) use allowed::Side;
pub use faults::FlagFault;

mod allowed;
mod faults;
mod stricter;

pub(super) use stricter::demands_more;

/// The options of a running etcd, by their long name without dashes.
///
/// A flag wins over the variable `ETCD_NAME` up to 3.3 (etcd-io/etcd pkg/flags, read 2026-11-24).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Flags {
    options: BTreeMap<String, String>,
    /// The names of the options on the command line.
    spoken: BTreeSet<String>,
    /// The names of the options in the environment.
    environment: BTreeSet<String>,
    /// The contents of the configuration file, if there is one; etcd then ignores flags and variables.
    file: Option<Vec<Key>>,
}

/// The variable `ETCD_UNSUPPORTED_ARCH`, written like an option's name although it is not an option.
const UNSUPPORTED: &str = "unsupported-arch";

/// Options that name certificate files (etcd v2.0.5 etcdmain/config.go, v3.7.1 embed/config.go).
const CERTIFICATES: [&str; 8] = [
    "cert-file",
    "client-cert-file",
    "trusted-ca-file",
    "ca-file",
    "peer-cert-file",
    "peer-client-cert-file",
    "peer-trusted-ca-file",
    "peer-ca-file",
];

impl Flags {
    /// Reads the options of a process from its command line (the program first) and environment.
    #[must_use]
    pub fn from_process(command_line: &[String], environment: &BTreeMap<String, String>) -> Self {
        let mut options = BTreeMap::new();
        for (name, value) in environment {
            options.extend(option_of_variable(name).map(|option| (option, value.clone())));
        }
        let environment = options.keys().cloned().collect();
        let spoken = spoken(command_line);
        options.extend(spoken.iter().map(|option| (option.name.clone(), option.value.clone())));
        let spoken = spoken.into_iter().map(|option| option.name).collect();
        Self { options, spoken, environment, file: None }
    }

    /// The configuration file, which replaces all other options, if one is named: a path on the host.
    #[must_use]
    pub fn config_file(&self) -> Option<&str> {
        self.path("config-file")
    }

    /// Replaces the options by those of the configuration file; of the flags and variables only `config-file` still applies.
    #[must_use]
    pub fn with_file(self, keys: Vec<Key>) -> Self {
        // etcd itself checks the environment for the architecture before it reads any option.
        let name = self.options.into_iter().filter(|(name, _)| name == "config-file" || name == UNSUPPORTED);
        let options = name.chain(keys.iter().map(|key| (key.name.clone(), key.value.clone()))).collect();
        Self { options, file: Some(keys), ..Self::default() }
    }

    /// The options in the configuration file; empty if there is none.
    #[must_use]
    pub fn keys(&self) -> &[Key] {
        self.file.as_deref().unwrap_or_default()
    }

    /// Whether a version has no gateway with these options; quorate needs the gateway to query members of 3.x.
    #[must_use]
    pub fn lacks_gateway(&self, version: &Version) -> bool {
        config_file::lacks_gateway(self.get(config_file::GATEWAY), self.file.is_some(), version)
    }

    /// The changes to the configuration file that a version requires.
    #[must_use]
    pub fn reshapes(&self, version: &Version) -> Vec<config_file::Reshape> {
        self.file.as_ref().map(|keys| config_file::reshapes(keys, version)).unwrap_or_default()
    }

    /// Whether the option is on the command line.
    #[must_use]
    pub fn is_spoken(&self, name: &str) -> bool {
        self.spoken.contains(name)
    }

    /// Whether the option is in the environment.
    #[must_use]
    pub fn is_variable(&self, name: &str) -> bool {
        self.environment.contains(name)
    }

    /// The names of all options that are set.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.options.keys().map(String::as_str)
    }

    /// The value of an option, if it is set.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&str> {
        self.options.get(name).map(String::as_str)
    }

    fn list(&self, name: &str, default: &str) -> Vec<String> {
        let text = self.get(name).unwrap_or(default);
        text.split(',').map(str::trim).filter(|url| !url.is_empty()).map(str::to_owned).collect()
    }

    /// The member's name.
    #[must_use]
    pub fn name(&self) -> &str {
        self.get("name").unwrap_or("default")
    }

    /// The data directory, as set or by default; relative to the working directory of the process.
    #[must_use]
    pub fn data_dir(&self) -> String {
        self.get("data-dir")
            .filter(|dir| !dir.is_empty())
            .map_or_else(|| format!("{}.etcd", self.name()), str::to_owned)
    }

    /// The directory of the write-ahead log, if it is not inside the data directory (2.2 and later).
    #[must_use]
    pub fn wal_dir(&self) -> Option<&str> {
        self.get("wal-dir").filter(|dir| !dir.is_empty())
    }

    /// The URLs on which the member listens for clients.
    #[must_use]
    pub fn listen_client_urls(&self) -> Vec<String> {
        self.list("listen-client-urls", "http://localhost:2379,http://localhost:4001")
    }

    /// The URLs on which the member serves HTTP: with `listen-client-http-urls` all of HTTP moves there from the client port (3.4.25 and 3.5.8 on).
    #[must_use]
    pub fn http_urls(&self) -> Vec<String> {
        let apart = self.list("listen-client-http-urls", "");
        if apart.is_empty() { self.listen_client_urls() } else { apart }
    }

    /// The client URLs that the member advertises.
    #[must_use]
    pub fn advertise_client_urls(&self) -> Vec<String> {
        self.list("advertise-client-urls", "http://localhost:2379,http://localhost:4001")
    }

    /// The election timeout; 1 s by default.
    #[must_use]
    pub fn election_timeout(&self) -> Duration {
        Duration::from_millis(self.get("election-timeout").and_then(|text| text.parse().ok()).unwrap_or(1000))
    }

    /// The certificate, key and CA for client connections, as paths on the host.
    #[must_use]
    pub fn client_tls(&self) -> (Option<&str>, Option<&str>, Option<&str>) {
        // `ca-file` is the name of 2.0; 2.1 knows both.
        let ca = self.path("trusted-ca-file").or_else(|| self.path("ca-file"));
        (self.path("cert-file"), self.path("key-file"), ca)
    }

    /// The certificate that the member makes for its client port with `auto-tls`, unless the options name one: a path on the host.
    pub(crate) fn self_signed_certificate(&self) -> Option<String> {
        let makes = self.is_set("auto-tls") && self.path("cert-file").is_none();
        makes.then(|| format!("{}/fixtures/client/cert.pem", self.data_dir()))
    }

    /// The certificate and key that the member uses when it is a client itself (3.5 and later), as paths on the host.
    #[must_use]
    pub fn clients_pair(&self) -> Option<(&str, &str)> {
        self.path("client-cert-file").zip(self.path("client-key-file"))
    }

    /// The CA, and the certificate and key if clients need them, for etcdctl: paths on the host. A member without a CA requires no client
    /// certificate, and its own certificate serves as the CA: Go accepts a certificate that is itself among the roots (crypto/x509
    /// `Certificate.Verify` of Go 1.19 and 1.26, read 2026-11-28).
    #[must_use]
    pub fn client_tls_shown(&self) -> (Option<&str>, Option<&str>, Option<&str>) {
        let (cert, key, ca) = self.client_tls();
        match (ca, self.clients_pair()) {
            (None, _) => (cert, None, None),
            (ca, Some((cert, key))) => (ca, Some(cert), Some(key)),
            (ca, None) => (ca, cert, key),
        }
    }

    /// Whether the member stops listening on localhost:4001 with this upgrade: by default 2.x listens there and 3.0 does not (etcd v2.3.8 and
    /// v3.0.17 etcdmain/config.go, read 2026-11-28).
    #[must_use]
    pub fn loses_4001(&self, from: &Version, to: &Version) -> bool {
        from.major < 3 && to.major >= 3 && self.path("listen-client-urls").is_none()
    }

    /// The certificate and key for peer connections, as paths on the host.
    #[must_use]
    pub fn peer_tls(&self) -> (Option<&str>, Option<&str>) {
        (self.path("peer-cert-file"), self.path("peer-key-file"))
    }

    /// Whether the options switch the v2 API on or off, as Go reads the value; `None` if they do not set it.
    #[must_use]
    pub fn tells_v2(&self) -> Option<bool> {
        self.path(ENABLE_V2.0).map(is_true)
    }

    /// All certificate files that the member reads, each with its option: paths on the host.
    #[must_use]
    pub fn certificate_files(&self) -> Vec<(&'static str, &str)> {
        CERTIFICATES.iter().filter_map(|name| Some((*name, self.path(name)?))).collect()
    }

    fn path(&self, name: &str) -> Option<&str> {
        self.get(name).filter(|path| !path.is_empty())
    }
}

#[cfg(test)]
mod tests;
