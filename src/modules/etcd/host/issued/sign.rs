//! Issues a certificate with an authority's key on the control machine.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

use aws_lc_rs::encoding::AsDer as _;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair as _};
use jiff::{Timestamp, ToSpan as _};
use rustls::SignatureScheme;
use rustls::crypto::aws_lc_rs::sign::any_supported_type;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use x509_cert::Certificate;
use x509_cert::der::asn1::{
    Any, BitString, GeneralizedTime, Ia5String, Null, ObjectIdentifier, UtcTime, Utf8StringRef,
};
use x509_cert::der::pem::{LineEnding, encode_string};
use x509_cert::der::{Decode as _, Encode, Error as DerError, Tag, TagNumber};
use x509_cert::ext::pkix::name::GeneralName;
use x509_cert::ext::pkix::{
    AuthorityKeyIdentifier, ExtendedKeyUsage, KeyUsage, KeyUsages, SubjectAltName, SubjectKeyIdentifier,
};
use x509_cert::ext::{Extension, ToExtension};
use x509_cert::name::Name;
use x509_cert::serial_number::SerialNumber;
use x509_cert::time::Time;

/// How long certificates are valid.
const DAYS: i64 = 365;

/// What a new certificate is for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Subject {
    /// The common name, which may be the name of a user; empty for none.
    pub(crate) common_name: String,
    /// Host names and addresses.
    pub(crate) names: BTreeSet<String>,
    /// Whether the host's general certificate cannot serve in its place.
    pub(crate) is_separate: bool,
}

/// How an authority may sign, by its key, with the object identifier of each (RFC 5758, RFC 8410, RFC 4055).
const SIGNATURES: [(SignatureScheme, &str); 5] = [
    (SignatureScheme::ECDSA_NISTP256_SHA256, "1.2.840.10045.4.3.2"),
    (SignatureScheme::ECDSA_NISTP384_SHA384, "1.2.840.10045.4.3.3"),
    (SignatureScheme::ECDSA_NISTP521_SHA512, "1.2.840.10045.4.3.4"),
    (SignatureScheme::ED25519, "1.3.101.112"),
    (SignatureScheme::RSA_PKCS1_SHA256, RSA),
];
const RSA: &str = "1.2.840.113549.1.1.11";
const COMMON_NAME: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.4.3");
const ORGANIZATION: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.5.4.10");
/// What the certificates are for: servers and clients (RFC 5280, section 4.2.1.12).
const PURPOSES: [ObjectIdentifier; 2] =
    [ObjectIdentifier::new_unwrap("1.3.6.1.5.5.7.3.1"), ObjectIdentifier::new_unwrap("1.3.6.1.5.5.7.3.2")];

/// Returns a certificate and its key, both in PEM, for servers and clients.
pub(super) fn sign(authority: &str, key: &str, subject: &Subject, now: Timestamp) -> Result<(String, String), String> {
    // The file may begin with the parameters of the key's curve.
    let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).map_err(|_| "it is not a private key in PEM".to_owned())?;
    let key = any_supported_type(&key).map_err(|error| error.to_string())?;
    let signer = key.choose_scheme(&SIGNATURES.map(|(scheme, _)| scheme)).ok_or("a key of this kind cannot sign")?;
    let authority = CertificateDer::from_pem_slice(authority.as_bytes())
        .map_err(|_| "its certificate is not in PEM".to_owned())
        .and_then(|der| Certificate::from_der(&der).map_err(|error| format!("its certificate: {error}")))?;
    // The curve that every release of etcd knows.
    let made = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING);
    let pair = made.and_then(|own| Ok((own.public_key().as_der()?, own.to_pkcs8v1()?)));
    let (public, own) = pair.map_err(|_| "no new key could be made".to_owned())?;
    let words = |error: DerError| error.to_string();
    let algorithm = algorithm(signer.scheme()).map_err(words)?;
    let body = body(&authority, &algorithm, public.as_ref(), subject, now).map_err(words)?;
    let signature = signer.sign(&body).map_err(|error| error.to_string())?;
    let signature = BitString::from_bytes(&signature).and_then(|bits| bits.to_der()).map_err(words)?;
    let certificate = sequence(&[body, algorithm, signature]).map_err(words)?;
    let pem = |label, der: &[u8]| encode_string(label, LineEnding::LF, der).map_err(|error| error.to_string());
    Ok((pem("CERTIFICATE", &certificate)?, pem("PRIVATE KEY", own.as_ref())?))
}

/// Returns the algorithm of a signature; that of RSA has a parameter, which is null.
fn algorithm(scheme: SignatureScheme) -> Result<Vec<u8>, DerError> {
    let name = SIGNATURES.iter().find(|(known, _)| *known == scheme).map_or(RSA, |(_, name)| name);
    let null = if name == RSA { Null.to_der()? } else { Vec::new() };
    sequence(&[ObjectIdentifier::new(name)?.to_der()?, null])
}

/// Returns what the authority signs (RFC 5280, section 4.1.2). The issuer is the authority's own name, byte for byte: two names with the same words in
/// other types of text, or with one of two equal parts left out, belong to different authorities.
fn body(
    authority: &Certificate,
    algorithm: &[u8],
    public: &[u8],
    subject: &Subject,
    now: Timestamp,
) -> Result<Vec<u8>, DerError> {
    let issuer = authority.tbs_certificate();
    let serial = SerialNumber::<x509_cert::certificate::Rfc5280>::new(ulid::Ulid::generate().to_bytes().as_slice())?;
    // Clocks of hosts may be behind by some hours.
    let validity = [moment(now, -1)?.to_der()?, moment(now, DAYS)?.to_der()?];
    let (kind, text) = if subject.common_name.is_empty() {
        (ORGANIZATION, "etcd")
    } else {
        (COMMON_NAME, subject.common_name.as_str())
    };
    let only_part = [kind.to_der()?, Utf8StringRef::new(text)?.to_der()?];
    let name = sequence(&[Any::new(Tag::Set, sequence(&only_part)?)?.to_der()?])?;
    let extensions = sequence(&extensions(issuer, &subject.names, &Name::from_der(&name)?)?)?;
    sequence(&[
        part(0, 2u8.to_der()?)?,
        serial.to_der()?,
        algorithm.to_vec(),
        issuer.subject().to_der()?,
        sequence(&validity)?,
        name,
        public.to_vec(),
        part(3, extensions)?,
    ])
}

fn extensions(
    issuer: &x509_cert::TbsCertificate,
    names: &BTreeSet<String>,
    subject: &Name,
) -> Result<Vec<Vec<u8>>, DerError> {
    let name = |name: &String| match name.parse::<IpAddr>() {
        Ok(address) => Ok(GeneralName::from(address)),
        Err(_) => Ia5String::new(name).map(GeneralName::DnsName),
    };
    let mut all: Vec<Extension> = Vec::new();
    if let Some((_, id)) = issuer.get_extension::<SubjectKeyIdentifier>()? {
        let id = AuthorityKeyIdentifier { key_identifier: Some(id.0), ..AuthorityKeyIdentifier::default() };
        all.push(id.to_extension(subject, &all)?);
    }
    if !names.is_empty() {
        let names = names.iter().map(name).collect::<Result<_, _>>()?;
        all.push(SubjectAltName(names).to_extension(subject, &all)?);
    }
    all.push(KeyUsage(KeyUsages::DigitalSignature | KeyUsages::KeyEncipherment).to_extension(subject, &all)?);
    all.push(ExtendedKeyUsage(PURPOSES.to_vec()).to_extension(subject, &all)?);
    all.iter().map(Encode::to_der).collect()
}

fn sequence(parts: &[Vec<u8>]) -> Result<Vec<u8>, DerError> {
    Any::new(Tag::Sequence, parts.concat())?.to_der()
}

/// Returns an optional part with its number.
fn part(number: u32, content: Vec<u8>) -> Result<Vec<u8>, DerError> {
    Any::new(Tag::ContextSpecific { constructed: true, number: TagNumber(number) }, content)?.to_der()
}

/// Returns the time that many days from now: up to 2049 in the short form (RFC 5280, section 4.1.2.5).
fn moment(now: Timestamp, days: i64) -> Result<Time, DerError> {
    let then = now.saturating_add((days * 24).hours()).unwrap_or(now);
    let since = Duration::from_secs(u64::try_from(then.as_second()).unwrap_or_default());
    UtcTime::from_unix_duration(since)
        .map(Time::from)
        .or_else(|_| GeneralizedTime::from_unix_duration(since).map(Time::from))
}

/// Writes a file that only its owner can read. What is there is kept as `FILE.before`.
pub(super) fn write(path: &Path, text: &str) -> std::io::Result<()> {
    if path.exists() {
        std::fs::copy(path, path.with_added_extension("before"))?;
    }
    let folder = path.parent().unwrap_or(Path::new("."));
    let mut file = tempfile::Builder::new()
        .permissions(std::os::unix::fs::PermissionsExt::from_mode(0o600))
        .tempfile_in(folder)?;
    file.write_all(text.as_bytes())?;
    file.as_file().sync_all()?;
    file.persist(path).map(drop).map_err(|error| error.error)
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;
    use crate::remote::Tls;

    fn openssl(folder: &Path, args: &[&str]) -> String {
        let ran = Command::new("openssl").args(args).current_dir(folder).output().unwrap();
        assert!(ran.status.success(), "openssl {args:?}: {}", String::from_utf8_lossy(&ran.stderr));
        String::from_utf8(ran.stdout).unwrap()
    }

    /// Authorities with keys of each kind. Their names have two parts of one type, as those of an Active Directory.
    #[test]
    fn a_signed_certificate_fits_its_key_authority_and_names() {
        let folder = tempfile::tempdir().unwrap();
        let names = ["10.0.0.1", "::1", "etcd1.example.org"].map(str::to_owned).into_iter().collect();
        let subject = Subject { common_name: "Jörg, etcd1".to_owned(), names, is_separate: false };
        for kind in ["ec:P-256", "ec:P-384", "ec:P-521", "ed25519", "rsa:2048"] {
            let (new, curve) = kind.split_once(':').filter(|(name, _)| *name == "ec").unwrap_or((kind, ""));
            let curve = format!("ec_paramgen_curve:{curve}");
            let curve: &[&str] = if new == "ec" { &["-pkeyopt", &curve] } else { &[] };
            let make = ["req", "-x509", "-nodes", "-keyout", "ca.key", "-out", "ca.pem", "-days", "30", "-subj"];
            let uses = ["/DC=org/DC=example/CN=ca", "-addext", "keyUsage=critical,keyCertSign", "-newkey", new];
            let make = [&make[..], &uses, curve].concat();
            openssl(folder.path(), &make);
            let read = |name: &str| std::fs::read_to_string(folder.path().join(name)).unwrap();
            let (ca, key) = (read("ca.pem"), read("ca.key"));
            let (pem, own) = sign(&ca, &key, &subject, Timestamp::now()).unwrap();
            assert!(Tls::is_pair(pem.as_bytes(), own.as_bytes()) && Tls::takes_client(ca.as_bytes(), pem.as_bytes()));
            let found = crate::etcd_rules::certificates(pem.as_bytes()).unwrap().remove(0);
            assert_eq!(found.common_name.as_deref(), Some("Jörg, etcd1"), "{kind}");
            assert_eq!((found.names.len(), found.addresses.len()), (1, 2), "{kind}");
            std::fs::write(folder.path().join("new.pem"), &pem).unwrap();
            std::fs::write(folder.path().join("new.key"), &own).unwrap();
            openssl(
                folder.path(),
                &["verify", "-x509_strict", "-purpose", "sslserver", "-CAfile", "ca.pem", "new.pem"],
            );
            openssl(folder.path(), &["pkey", "-check", "-noout", "-in", "new.key"]);
            let (unnamed, _) = sign(&ca, &key, &Subject::default(), Timestamp::now()).unwrap();
            assert_eq!(crate::etcd_rules::certificates(unnamed.as_bytes()).unwrap()[0].common_name, None);
            assert!(sign(&ca, "no key", &subject, Timestamp::now()).is_err());
            assert!(sign("no certificate", &key, &subject, Timestamp::now()).is_err());
        }
    }

    #[test]
    fn dates_after_2049_have_the_long_form() {
        let at = |year: i64| moment(Timestamp::from_second((year - 1970) * 31_556_952).unwrap(), 0).unwrap();
        assert!(matches!(at(2049), Time::UtcTime(_)) && matches!(at(2051), Time::GeneralTime(_)));
    }
}
