//! Reads known_hosts strictly: finds the lines for a host, and decides whether its key is trusted. `new_keys.rs` adds lines.
//!
//! Format: sshd(8), SSH_KNOWN_HOSTS FILE FORMAT, OpenSSH 9.9 (read 2026-11-23). quorate is stricter in one way: a bare `*` trusts no host
//! unless it names an authority or revokes.

mod files;

use std::collections::BTreeSet;
use std::fmt;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use russh::keys::ssh_key::known_hosts::HostPatterns;
use russh::keys::ssh_key::public::KeyData;
use russh::keys::ssh_key::{Algorithm, Certificate, Fingerprint, HashAlg, PublicKey, certificate::CertType};
use sha1::Sha1;
use wildmatch::WildMatch;

use super::algorithms::Algorithms;
use files::Indexed;
pub(super) use files::KnownFiles;

/// The maximum length of a line in bytes: the longest is an RSA key of 16384 bits with its names, under 4 KiB.
const LINE_CAP: usize = 64 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Marker {
    Trusted,
    Authority,
    Revoked,
}

/// A line that matches the host.
#[derive(Clone, Debug)]
struct Entry {
    marker: Marker,
    key: KeyData,
    path: PathBuf,
    line: usize,
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{} ({})", self.path.display(), self.line, describe(&self.key))
    }
}

/// All information in the files about one host.
#[derive(Clone, Debug)]
pub(crate) struct Known {
    /// The name as written in the files: `host`, `[host]:2222` or the alias.
    name: String,
    /// The name alone, as a host certificate must contain it.
    principal: String,
    /// The files that were read, and whether one is missing.
    files: Vec<String>,
    entries: Vec<Entry>,
    /// The keys of the name without its port, which count if the name with its port has none (`check_host_key` of OpenSSH).
    portless: Vec<Entry>,
    /// Lines that would match but are ignored.
    notes: Vec<String>,
    /// A file that exists but can't be read: it could contain revocations, so no key is trusted.
    unreadable: Option<String>,
}

/// Returns the type and fingerprint of a key, in the format of `ssh-keygen -l`.
pub(crate) fn describe(key: &KeyData) -> String {
    format!("{} {}", key.algorithm(), Fingerprint::new(HashAlg::Sha256, key))
}

impl Known {
    /// Reads the entries for a host. A missing file is skipped; if a file can't be read, no key is trusted.
    pub(super) fn read(files: &[PathBuf], host: &str, alias: Option<&str>, port: u16, read: &KnownFiles) -> Self {
        let principal = alias.unwrap_or(host).to_ascii_lowercase();
        let name = if alias.is_some() || port == 22 { principal.clone() } else { format!("[{principal}]:{port}") };
        let mut known = Self::named(name, principal.clone(), files, read);
        if known.name != principal {
            let entries = Self::named(principal.clone(), principal, files, read).entries;
            let (keys, marked): (Vec<_>, Vec<_>) = entries.into_iter().partition(|e| e.marker == Marker::Trusted);
            known.entries.extend(marked);
            if known.of(Marker::Trusted).next().is_none() {
                known.portless = keys;
            }
        }
        known
    }

    fn named(name: String, principal: String, files: &[PathBuf], read: &KnownFiles) -> Self {
        let (entries, portless) = (Vec::new(), Vec::new());
        let mut known =
            Self { name, principal, files: Vec::new(), entries, portless, notes: Vec::new(), unreadable: None };
        for path in files {
            let mut shown = path.display().to_string();
            match read.get(path) {
                Ok(file) => known.file(path, &file),
                Err(e) if e.kind() == ErrorKind::NotFound => shown.push_str(" (missing)"),
                Err(e) => known.unreadable = Some(format!("{}: {e}", path.display())),
            }
            known.files.push(shown);
        }
        known
    }

    fn file(&mut self, path: &Path, file: &Indexed) {
        for (index, line) in file.lines_for(&self.name) {
            let note = |what: &str| format!("{}:{}: {what}", path.display(), index + 1);
            let line = line.strip_suffix(b"\r").unwrap_or(line);
            if line.len() > LINE_CAP {
                self.notes.push(note("line too long, ignored"));
                continue;
            }
            // A line that is not text can name neither a host nor a key.
            let Ok(line) = std::str::from_utf8(line) else { continue };
            match parse(line, &self.name) {
                Ok(Some((marker, key))) => {
                    self.entries.push(Entry { marker, key, path: path.to_owned(), line: index + 1 });
                }
                Ok(None) => {}
                Err(what) => self.notes.push(note(&what)),
            }
        }
    }

    /// Returns the host-key algorithms to ask for, the known ones first, and whether a host certificate could be
    /// trusted.
    ///
    /// Because the known ones come first, a host with several keys shows the one that quorate can check, as with OpenSSH (`order_hostkeyalgs`).
    pub(crate) fn preference(&self, all: &[Algorithm]) -> (Vec<Algorithm>, bool) {
        let known = |a: &Algorithm| self.trusted().any(|e| same_family(&e.key.algorithm(), a));
        let (mut first, rest): (Vec<_>, Vec<_>) = all.iter().cloned().partition(known);
        first.extend(rest);
        (first, self.of(Marker::Authority).next().is_some())
    }

    fn of(&self, marker: Marker) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(move |e| e.marker == marker)
    }

    fn trusted(&self) -> impl Iterator<Item = &Entry> {
        self.of(Marker::Trusted).chain(&self.portless)
    }

    /// Returns the host's name as a line has it.
    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the first key of the host, with its file.
    pub(super) fn first_key(&self) -> Option<(&KeyData, &Path)> {
        self.of(Marker::Trusted).next().map(|entry| (&entry.key, entry.path.as_path()))
    }

    /// Whether the host has no key yet, and nothing speaks for or against this one.
    pub(super) fn is_new(&self, key: &KeyData) -> bool {
        let is_named = self.entries.iter().chain(&self.portless).any(|entry| entry.key == *key);
        self.unreadable.is_none() && self.first_key().is_none() && !is_named
    }

    /// Whether a line revokes this key.
    pub(super) fn revokes(&self, key: &KeyData) -> bool {
        self.of(Marker::Revoked).any(|entry| entry.key == *key)
    }

    /// Returns a line for each file with a key of the host: the command that removes its keys there.
    pub(super) fn removals(&self) -> String {
        let files: BTreeSet<&PathBuf> = self.of(Marker::Trusted).map(|entry| &entry.path).collect();
        let commands = files
            .into_iter()
            .filter_map(|file| shlex::try_join(["ssh-keygen", "-f", &file.to_string_lossy(), "-R", &self.name]).ok());
        commands
            .map(|command| format!("\n  if the key was replaced on purpose, remove the old one: {command}"))
            .collect()
    }

    /// Checks the key against the lines for the host's address, which need not have any (`CheckHostIP`).
    ///
    /// # Errors
    /// Like [`Known::check_key`].
    pub(crate) fn check_address(&self, key: &KeyData) -> Result<(), String> {
        if !self.revokes(key) && self.of(Marker::Trusted).next().is_none() {
            return Ok(());
        }
        self.check_key(key).map_err(|why| format!("CheckHostIP: {why}"))
    }

    /// Checks that this key belongs to the host, according to the files.
    ///
    /// # Errors
    /// The reason for the refusal, with the fingerprint shown, the relevant lines and how to add a line by hand.
    pub(crate) fn check_key(&self, key: &KeyData) -> Result<(), String> {
        self.readable(key)?;
        if let Some(entry) = self.of(Marker::Revoked).find(|e| e.key == *key) {
            return Err(format!(
                "the host key {} is REVOKED by {}:{}",
                describe(key),
                entry.path.display(),
                entry.line
            ));
        }
        if self.trusted().any(|e| e.key == *key) {
            return Ok(());
        }
        Err(self.refusal(key))
    }

    /// Checks that an authority in the files has signed this certificate for the host, or that its key is known by itself.
    ///
    /// # Errors
    /// Like [`Known::check_key`].
    pub(super) fn check_certificate(&self, certificate: &Certificate, algorithms: &Algorithms) -> Result<(), String> {
        let (key, signer) = (certificate.public_key(), certificate.signature_key());
        self.readable(key)?;
        if let Some(revoked) = self.of(Marker::Revoked).find(|e| e.key == *key || e.key == *signer) {
            let place = format!("{}:{}", revoked.path.display(), revoked.line);
            return Err(format!(
                "the host certificate {} or its authority {} is REVOKED by {place}",
                describe(key),
                describe(signer)
            ));
        }
        let Some(authority) = self.of(Marker::Authority).find(|e| e.key == *signer) else {
            // The host has proved that it owns the key in the certificate, so the key itself may still be known.
            return self.check_key(key).map_err(|e| {
                format!(
                    "its certificate is signed by {}, which no @cert-authority line for {} names; {e}",
                    describe(signer),
                    self.name
                )
            });
        };
        self.check_validity(certificate, algorithms).or_else(|why| {
            let id = certificate.key_id();
            self.check_key(key)
                .map_err(|_| format!("the host certificate {id:?} of authority {authority} is refused: {why}"))
        })
    }

    /// Checks a certificate of a known authority.
    fn check_validity(&self, certificate: &Certificate, algorithms: &Algorithms) -> Result<(), String> {
        let (signer, algorithm) = (certificate.signature_key(), certificate.signature().algorithm());
        if !algorithms.allows_authority(&algorithm) {
            let weak = if algorithm == (Algorithm::Rsa { hash: None }) { " (SHA-1)" } else { "" };
            return Err(format!("it is signed with {algorithm}{weak}, which CASignatureAlgorithms does not allow"));
        }
        if certificate.cert_type() != CertType::Host {
            return Err("it is a user certificate".to_owned());
        }
        if !self.vouched(certificate.valid_principals()) {
            return Err(format!("it is for {:?}, not for {:?}", certificate.valid_principals(), self.principal));
        }
        if certificate.critical_options().iter().next().is_some() {
            return Err("it has critical options, which are not defined for host certificates".to_owned());
        }
        let now = jiff::Timestamp::now().as_second();
        let time =
            |second: u64| i64::try_from(second).ok().and_then(|second| jiff::Timestamp::from_second(second).ok());
        if let Some(from) = time(certificate.valid_after()).filter(|from| from.as_second() > now) {
            return Err(format!("it is not valid before {from}, by this machine's clock"));
        }
        if let Some(until) = time(certificate.valid_before()).filter(|until| until.as_second() <= now) {
            return Err(format!("it expired at {until}; have the authority sign the host's key again"));
        }
        certificate.validate(&[Fingerprint::new(HashAlg::Sha256, signer)]).map_err(|e| e.to_string())
    }

    /// Whether the certificate names this host. It may use a pattern (sshkey_cert_check_host of OpenSSH); without any names it is valid for no host.
    fn vouched(&self, principals: &[String]) -> bool {
        principals.iter().any(|p| WildMatch::new(&p.to_ascii_lowercase()).matches(&self.principal))
    }

    fn readable(&self, key: &KeyData) -> Result<(), String> {
        match &self.unreadable {
            Some(fault) => Err(format!("the host key {} cannot be checked: {fault}", describe(key))),
            None => Ok(()),
        }
    }

    fn refusal(&self, key: &KeyData) -> String {
        let shown = describe(key);
        let list = |entries: &[&Entry]| entries.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        let (same, other): (Vec<_>, Vec<_>) =
            self.of(Marker::Trusted).partition(|e| same_family(&e.key.algorithm(), &key.algorithm()));
        let mut text = if !same.is_empty() {
            format!("host key CHANGED: it shows {shown}, but {} is known as {}", self.name, list(&same))
        } else if !other.is_empty() {
            format!("host key of another type: it shows {shown}, but {} is known only as {}", self.name, list(&other))
        } else {
            format!("unknown host key {shown}: no line for {} in {}", self.name, self.files.join(", "))
        };
        if let Some(entry) = self.portless.first() {
            text.push_str(&format!("\n  without its port, the host is known by another key: {entry}"));
        }
        for note in &self.notes {
            text.push_str("\n  ");
            text.push_str(note);
        }
        // The last line is the same for all hosts, so that it can be shown once.
        if same.is_empty() && other.is_empty() {
            let line = PublicKey::new(key.clone(), "").to_openssh().unwrap_or_default();
            text.push_str(&format!(
                "\n  line to add by hand, if this is the host's key: {} {line}\n  nothing was written; compare the fingerprint with one taken on the \
                 host itself: ssh-keygen -lf /etc/ssh/ssh_host_*_key.pub",
                self.name
            ));
        } else {
            text.push_str(&self.removals());
            text.push_str("\n  nothing was written; find out on the host's own console why the key differs before you edit the line");
        }
        text
    }
}

/// Whether two algorithms use the same type of key. RSA keys are one type, whatever the hash of the signature.
fn same_family(a: &Algorithm, b: &Algorithm) -> bool {
    a == b || matches!((a, b), (Algorithm::Rsa { .. }, Algorithm::Rsa { .. }))
}

/// Returns the marker and the key of a line if it is for this host.
///
/// # Errors
/// The reason why a line that is for this host, or might be, is invalid.
fn parse(line: &str, name: &str) -> Result<Option<(Marker, KeyData)>, String> {
    let line = line.trim();
    if line.is_empty() || line.starts_with('#') {
        return Ok(None);
    }
    let mut fields = line.split([' ', '\t']).filter(|f| !f.is_empty());
    let mut next = || fields.next().unwrap_or_default();
    let mut hosts = next();
    let marker = match hosts {
        "@cert-authority" => Marker::Authority,
        "@revoked" => Marker::Revoked,
        other if other.starts_with('@') => return Err(format!("unknown marker {other:?}, line ignored")),
        _ => Marker::Trusted,
    };
    if marker != Marker::Trusted {
        hosts = next();
    }
    let (kind, base64) = (next(), next());
    let Some(bare) = matches(hosts, name)? else { return Ok(None) };
    if bare && marker == Marker::Trusted {
        return Err("`*` would trust one key for every host, line ignored".to_owned());
    }
    let key =
        PublicKey::from_openssh(&format!("{kind} {base64}")).map_err(|e| format!("bad key ({e}), line ignored"))?;
    Ok(Some((marker, key.key_data().clone())))
}

/// Whether the names of a line, which may be hashed, include this host. Its name is in lower case, and `[host]:2222` if it has its own port.
#[doc(hidden)]
pub fn names_host(hosts: &str, name: &str) -> bool {
    matches(hosts, name).is_ok_and(|found| found.is_some())
}

/// Returns the host's name as a line has it that does not show the name: hashed with a salt.
///
/// # Errors
/// If the system has no random numbers.
#[doc(hidden)]
pub fn hashed_name(name: &str) -> io::Result<String> {
    let mut salt = [0; 20];
    getrandom::fill(&mut salt).map_err(|error| io::Error::other(error.to_string()))?;
    let mut mac = Hmac::<Sha1>::new_from_slice(&salt).map_err(io::Error::other)?;
    mac.update(name.as_bytes());
    Ok(format!("|1|{}|{}", STANDARD.encode(salt), STANDARD.encode(mac.finalize().into_bytes())))
}

/// Checks whether the names of a line match this host: returns nothing if not, else whether only a bare `*` matches.
fn matches(hosts: &str, name: &str) -> Result<Option<bool>, String> {
    if hosts.starts_with('|') {
        return match hosts.parse::<HostPatterns>() {
            Ok(HostPatterns::HashedName { salt, hash }) => Ok(hashed(&salt, name, &hash).then_some(false)),
            _ => Err("bad hashed name, line ignored".to_owned()),
        };
    }
    let (mut exact, mut bare) = (false, false);
    for pattern in hosts.split(',').filter(|p| !p.is_empty()) {
        let (negated, pattern) = pattern.strip_prefix('!').map_or((false, pattern), |p| (true, p));
        if !WildMatch::new(&pattern.to_ascii_lowercase()).matches(name) {
            continue;
        }
        if negated {
            return Ok(None);
        }
        if pattern.chars().all(|c| c == '*') { bare = true } else { exact = true }
    }
    Ok((exact || bare).then_some(!exact))
}

/// Whether the hash is the HMAC-SHA1 of the name, with the salt as key; the crate compares in constant time.
fn hashed(salt: &[u8], name: &str, hash: &[u8]) -> bool {
    Hmac::<Sha1>::new_from_slice(salt).is_ok_and(|mut mac| {
        mac.update(name.as_bytes());
        mac.verify_slice(hash).is_ok()
    })
}

#[cfg(test)]
mod tests;
