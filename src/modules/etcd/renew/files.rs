//! The files with certificates, keys and authorities that a member uses, and what each is to contain in a round.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::etcd::host::certificates::path_of;
use crate::etcd::host::facts::{Facts, PEM_CAP};
use crate::etcd::host::issued::{Issued, Subject, authority};
use crate::etcd_rules::{self, Certificate, Flags, Side, Term};
use crate::remote::{Content, Probe, RemotePath, Tls};
use crate::{Call, Failure, refused};

/// Options that name a certificate and its key, with the part of the file's name on the control machine that stands for this usage, and the option
/// with the URLs for which the certificate must be valid.
const PAIRS: [(&str, &str, Option<&str>, Option<&str>); 4] = [
    ("cert-file", "key-file", None, Some("advertise-client-urls")),
    ("client-cert-file", "client-key-file", Some("client"), None),
    ("peer-cert-file", "peer-key-file", Some("peer"), Some("initial-advertise-peer-urls")),
    ("peer-client-cert-file", "peer-client-key-file", Some("peer-client"), None),
];
/// Options that name trusted authorities, and whether they are those of peers.
const AUTHORITIES: [(&str, bool); 4] =
    [("trusted-ca-file", false), ("ca-file", false), ("peer-trusted-ca-file", true), ("peer-ca-file", true)];

/// What a run changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Round {
    /// The new authority is trusted beside the old one.
    Trust,
    /// Certificates and keys are replaced.
    Renew,
    /// Only the new authority stays trusted.
    Drop,
    /// Everything at once, for certificates that have expired.
    Together,
}

/// One file of the member.
pub(super) struct Slot {
    pub(super) path: RemotePath,
    /// The options that name it.
    options: Vec<&'static str>,
    /// Whether it holds trusted authorities, which etcd reads only at its start.
    pub(super) authorities: bool,
    /// What is there now.
    now: Content,
    /// What it is to contain, if this round changes it.
    pub(super) wanted: Option<String>,
    /// Why no new certificate was issued for it.
    pub(super) stays: Option<String>,
}

impl Slot {
    /// Whether one of these options names it.
    fn is(&self, option: &str) -> bool {
        self.options.contains(&option)
    }

    /// Whether it holds the authorities that peers trust.
    pub(super) fn is_trusted_by_peers(&self) -> bool {
        AUTHORITIES.iter().any(|(option, of_peers)| *of_peers && self.is(option))
    }

    /// Whether it holds the certificate that peers see.
    pub(super) fn is_shown_to_peers(&self) -> bool {
        self.is("peer-cert-file")
    }

    /// Returns why a member with these options would reject the new certificate for its names, although it accepts the old one.
    pub(super) fn rejected_by(&self, flags: &Flags) -> Option<String> {
        let sides = [
            (Side::Peers, ["peer-cert-file", "peer-client-cert-file"]),
            (Side::Clients, ["cert-file", "client-cert-file"]),
        ];
        let used = sides.into_iter().filter(|(_, options)| options.iter().any(|option| self.is(option)));
        let mut accepted = used.filter(|(side, _)| flags.rejects(*side, self.text().as_bytes()).is_none());
        accepted.find_map(|(side, _)| flags.rejects(side, self.wanted.as_ref()?.as_bytes()))
    }

    pub(super) fn differs(&self) -> bool {
        let now = if let Content::Bytes(bytes) = &self.now { bytes.as_slice() } else { &[] };
        self.wanted.as_ref().is_some_and(|wanted| wanted.as_bytes() != now)
    }

    /// Returns the certificates in the file now.
    fn certificates(&self) -> Vec<Certificate> {
        match &self.now {
            Content::Bytes(pem) => etcd_rules::certificates(pem).unwrap_or_default(),
            Content::None | Content::Other => Vec::new(),
        }
    }

    /// Whether the file can no longer be used: of authorities one that is valid is enough, of a chain all must be.
    pub(super) fn has_expired(&self, now: jiff::Timestamp) -> bool {
        let found = self.certificates();
        let over = |one: &Certificate| one.at(now) == Term::Over;
        !found.is_empty() && if self.authorities { found.iter().all(over) } else { found.iter().any(over) }
    }

    pub(super) fn text(&self) -> String {
        match &self.now {
            Content::Bytes(bytes) => String::from_utf8_lossy(bytes).into_owned(),
            Content::None | Content::Other => String::new(),
        }
    }
}

/// Returns the files that the member's options name, with what they contain now.
pub(super) async fn slots(probe: &Probe, facts: &Facts) -> Result<Vec<Slot>, Failure> {
    let named = AUTHORITIES.iter().map(|(option, _)| (*option, true));
    let pairs = PAIRS.iter().flat_map(|(certificate, key, ..)| [(*certificate, false), (*key, false)]);
    let mut files: BTreeMap<RemotePath, (Vec<&'static str>, bool)> = BTreeMap::new();
    for (option, authorities) in named.chain(pairs) {
        let Some(path) = facts.flags.get(option).filter(|path| !path.is_empty()) else { continue };
        let none = || refused(probe.name(), format!("{option}: `{path}` is not a path"));
        let path = probe.canonical(&path_of(facts, path).ok_or_else(none)?).await?;
        files.entry(path).or_insert((Vec::new(), authorities)).0.push(option);
    }
    let paths: Vec<RemotePath> = files.keys().cloned().collect();
    let contents = probe.texts(&paths, PEM_CAP).await?;
    let slot =
        |((path, (options, authorities)), now)| Slot { path, options, authorities, now, wanted: None, stays: None };
    Ok(files.into_iter().zip(contents).map(slot).collect())
}

/// Decides what each file is to contain, from the folder on the control machine. Returns warnings.
pub(super) async fn plan(
    call: &Call<'_>,
    facts: &Facts,
    folder: &Path,
    round: Round,
    slots: &mut [Slot],
) -> Result<Vec<String>, Failure> {
    let host = facts.host();
    if round != Round::Renew {
        for slot in slots.iter_mut().filter(|slot| slot.authorities) {
            let new = authority(folder, slot.is_trusted_by_peers()).await?;
            let drops = round == Round::Drop;
            slot.wanted = Some(if drops { new } else { Tls::joined(&slot.text(), &new) });
        }
    }
    let mut warnings = Vec::new();
    if matches!(round, Round::Trust | Round::Drop) {
        return Ok(warnings);
    }
    for (certificate, key, usage, urls) in PAIRS {
        if facts.flags.get(certificate).is_none_or(str::is_empty) {
            continue;
        }
        let old =
            slots.iter().find(|slot| slot.is(certificate)).and_then(|slot| slot.certificates().into_iter().next());
        let side = if certificate.starts_with("peer") { Side::Peers } else { Side::Clients };
        let is_shared = slots.iter().any(|slot| slot.is(certificate) && slot.is("cert-file"));
        let is_separate = !is_shared && !facts.flags.allowed_names(side).is_empty();
        let subject = Subject { is_separate, ..subject(&host, old.as_ref(), &facts.flags) };
        let issued = Issued::read(call, folder, usage, &subject).await?;
        if let Some(option) = urls {
            issued.names_hosts_of(option, addresses(&facts.flags, option).iter().map(String::as_str))?;
        }
        let lacks = old.map(|old| issued.lacks(&old)).unwrap_or_default();
        if !lacks.is_empty() {
            let lacks = lacks.join(", ");
            warnings.push(format!("{host}: {certificate}: the new certificate is no longer valid for {lacks}"));
        }
        for slot in slots.iter_mut() {
            let text = match (slot.is(certificate), slot.is(key)) {
                (true, true) => format!("{}\n{}", issued.certificate.trim_end(), issued.key),
                (true, false) => issued.certificate.clone(),
                (false, true) => issued.key.clone(),
                (false, false) => continue,
            };
            if slot.wanted.as_ref().is_some_and(|wanted| *wanted != text) {
                let what = format!(
                    "{}: one file serves clients and peers, but the folder has different certificates for them",
                    slot.path
                );
                return Err(refused(&host, what));
            }
            slot.wanted = Some(text);
            slot.stays.clone_from(&issued.stays);
        }
    }
    if slots.iter().all(|slot| slot.wanted.is_none()) {
        return Err(refused(
            &host,
            "the member's options name no certificate files\n\
             with `auto-tls` or `peer-auto-tls`, etcd makes new ones at its next start if you remove the folder `fixtures` from its data directory",
        ));
    }
    Ok(warnings)
}

/// Returns what a new certificate is for: the same as the old one, and the addresses that the member advertises now.
fn subject(host: &str, old: Option<&Certificate>, flags: &Flags) -> Subject {
    // One certificate may serve clients and peers.
    let options = PAIRS.iter().filter_map(|(.., urls)| *urls);
    let urls: Vec<String> = options.flat_map(|option| addresses(flags, option)).collect();
    let mut names: BTreeSet<String> =
        urls.iter().filter_map(|url| etcd_rules::host_of(url)).map(str::to_owned).collect();
    names.extend(old.iter().flat_map(|old| old.names.iter().cloned()));
    names.extend(old.iter().flat_map(|old| old.addresses.iter().map(ToString::to_string)));
    // A certificate without a common name gets none: with authentication on, the gateway would reject it.
    let common_name = old.map_or_else(|| host.to_owned(), |old| old.common_name.clone().unwrap_or_default());
    Subject { common_name, names, is_separate: false }
}

/// Returns the URLs in an option, as etcd reads it.
fn addresses(flags: &Flags, option: &str) -> Vec<String> {
    let urls = flags.get(option).unwrap_or_default().split(',').map(str::trim);
    urls.filter(|url| url.starts_with("https://")).map(str::to_owned).collect()
}
