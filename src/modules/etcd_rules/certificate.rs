//! etcd's certificates: their validity periods and the names in them.

// Address types only; the types that open sockets are in `std`.
use core::net::IpAddr;

use jiff::Timestamp;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use x509_cert::Certificate as Parsed;
use x509_cert::der::asn1::{ObjectIdentifier, PrintableStringRef, Utf8StringRef};
use x509_cert::der::{Decode, Tag, Tagged};
use x509_cert::ext::pkix::name::GeneralName;
use x509_cert::ext::pkix::{ExtendedKeyUsage, SubjectAltName};
use x509_cert::time::Time;

/// `id-at-commonName` (RFC 5280, appendix A.1).
const COMMON_NAME: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.4.3");
/// `id-ce-subjectAltName` (RFC 5280, 4.2.1.6).
const ALT_NAME: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.29.17");
/// `id-kp-clientAuth` and `anyExtendedKeyUsage` (RFC 5280, 4.2.1.12).
const FOR_CLIENTS: [ObjectIdentifier; 2] =
    [ObjectIdentifier::new_unwrap("1.3.6.1.5.5.7.3.2"), ObjectIdentifier::new_unwrap("2.5.29.37.0")];
/// `sha1WithRSAEncryption`, `ecdsa-with-SHA1` and `dsa-with-sha1` (RFC 3279, 2.2).
const SHA1: [ObjectIdentifier; 3] = [
    ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.5"),
    ObjectIdentifier::new_unwrap("1.2.840.10045.4.1"),
    ObjectIdentifier::new_unwrap("1.2.840.10040.4.3"),
];
/// How many days before its expiry a certificate is reported: the usual 90-day certificates have been renewed by then.
const SOON: i64 = 30;
const DAY: i64 = 24 * 60 * 60;

/// The parts of a certificate that matter to a rolling restart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    /// The subject, in the form of RFC 4514.
    pub subject: String,
    /// The common name in the subject.
    pub common_name: Option<String>,
    /// Whether it has a subjectAltName extension.
    pub alt_names: bool,
    /// The host names in the subjectAltName.
    pub names: Vec<String>,
    /// The IP addresses in the subjectAltName.
    pub addresses: Vec<IpAddr>,
    /// Whether it may be used as a client certificate.
    pub for_clients: bool,
    /// Whether it was signed by another certificate, with SHA-1.
    pub sha1: bool,
    /// The start of its validity period.
    pub begins: Timestamp,
    /// The end of its validity period.
    pub ends: Timestamp,
}

/// Why no certificate could be read from a file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CertificateFault {
    /// There is no PEM block with a certificate.
    #[error("the file contains no certificate")]
    None,
    /// The PEM or DER data is invalid.
    #[error("the file contains a certificate that cannot be read: {0}")]
    Broken(String),
}

/// Whether a certificate is valid at a given time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Term {
    /// It is valid, and does not expire soon.
    Holds,
    /// It is valid for this many whole days more.
    EndsSoon(i64),
    /// It has expired.
    Over,
    /// It is not valid yet.
    NotYet,
}

/// Whether a name in a certificate matches a host; a star matches its first label.
fn covers(name: &str, host: &str) -> bool {
    let tail = name.strip_prefix('*').and_then(|tail| Some((tail, host.split_once('.')?.1)));
    name.eq_ignore_ascii_case(host)
        || tail.is_some_and(|(tail, rest)| tail.trim_start_matches('.').eq_ignore_ascii_case(rest))
}

impl Certificate {
    /// Whether its subjectAltName has this host name or address.
    pub(crate) fn is_for(&self, host: &str) -> bool {
        host.parse().map_or_else(
            |_| self.names.iter().any(|name| covers(name, host)),
            |address| self.addresses.contains(&address),
        )
    }

    /// Whether the certificate is valid at `now`.
    #[must_use]
    pub fn at(&self, now: Timestamp) -> Term {
        let left = self.ends.as_second() - now.as_second();
        if now < self.begins {
            Term::NotYet
        } else if left < 0 {
            Term::Over
        } else if left < SOON * DAY {
            Term::EndsSoon(left / DAY)
        } else {
            Term::Holds
        }
    }
}

/// Returns all certificates of a PEM file in their order; keys and other blocks are skipped, as in Go.
///
/// # Errors
/// If there is no certificate, or one that cannot be read.
pub fn certificates(pem: &[u8]) -> Result<Vec<Certificate>, CertificateFault> {
    let mut found = Vec::new();
    for der in CertificateDer::pem_slice_iter(pem) {
        let der = der.map_err(|error| CertificateFault::Broken(error.to_string()))?;
        found.push(parsed(&der).map_err(|error| CertificateFault::Broken(error.to_string()))?);
    }
    if found.is_empty() { Err(CertificateFault::None) } else { Ok(found) }
}

fn parsed(der: &[u8]) -> Result<Certificate, x509_cert::der::Error> {
    let parsed = Parsed::from_der(der)?;
    let body = parsed.tbs_certificate();
    let names = body.subject().iter();
    let common = names.filter(|part| part.oid == COMMON_NAME).find_map(|part| {
        let text = match part.value.tag() {
            Tag::PrintableString => part.value.decode_as::<PrintableStringRef<'_>>().ok()?.as_str().to_owned(),
            Tag::Utf8String => part.value.decode_as::<Utf8StringRef<'_>>().ok()?.as_str().to_owned(),
            // An old string type, which Go reads too: characters outside ASCII do not matter here.
            _ => String::from_utf8_lossy(part.value.value()).into_owned(),
        };
        Some(text).filter(|text| !text.is_empty())
    });
    let moment = |time: &Time| {
        let seconds = i64::try_from(time.to_unix_duration().as_secs()).unwrap_or(i64::MAX);
        // A date beyond the range of `Timestamp` counts as never.
        Timestamp::from_second(seconds).unwrap_or(Timestamp::MAX)
    };
    // An invalid extension counts as absent here; the programs that use it report it.
    let alt = body.get_extension::<SubjectAltName>().ok().flatten().map(|(_, names)| names.0).unwrap_or_default();
    let uses = body.get_extension::<ExtendedKeyUsage>().ok().flatten().map(|(_, uses)| uses.0);
    let signed_by_another = body.issuer() != body.subject();
    Ok(Certificate {
        names: alt.iter().filter_map(host_name).collect(),
        addresses: alt.iter().filter_map(address).collect(),
        for_clients: uses.is_none_or(|uses| uses.iter().any(|one| FOR_CLIENTS.contains(one))),
        sha1: signed_by_another && SHA1.contains(&parsed.signature_algorithm().oid),
        subject: body.subject().to_string(),
        common_name: common,
        alt_names: body.extensions().is_some_and(|all| all.iter().any(|one| one.extn_id == ALT_NAME)),
        begins: moment(&body.validity().not_before),
        ends: moment(&body.validity().not_after),
    })
}

fn host_name(name: &GeneralName) -> Option<String> {
    if let GeneralName::DnsName(name) = name { Some(name.as_str().to_owned()) } else { None }
}

fn address(name: &GeneralName) -> Option<IpAddr> {
    let GeneralName::IpAddress(bytes) = name else { return None };
    let four = <[u8; 4]>::try_from(bytes.as_bytes()).map(IpAddr::from);
    four.or_else(|_| <[u8; 16]>::try_from(bytes.as_bytes()).map(IpAddr::from)).ok()
}

#[cfg(test)]
mod tests;
