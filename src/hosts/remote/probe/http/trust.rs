//! Decides whether to trust a server's certificate, and whether a server would trust ours.

use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::CertifiedKey;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use super::tls::fault;
use super::{Fault, Tls};

/// The requirements for a server's certificate.
#[derive(Debug)]
pub(super) struct Trust {
    /// The check that an authority has signed it, for one of the names.
    signed: Option<Arc<WebPkiServerVerifier>>,
    names: Vec<ServerName<'static>>,
    /// The certificates that the server is known to use.
    known: Vec<CertificateDer<'static>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Trust {
    pub(super) fn new(tls: &Tls, address: &str, provider: &Arc<CryptoProvider>) -> Result<Self, Fault> {
        let names = names(tls, address)?;
        let known = match &tls.known_pem {
            Some(pem) => certificates(pem, "the server's certificate")?,
            None => Vec::new(),
        };
        let signed = match &tls.ca_pem {
            Some(pem) => {
                let roots = Arc::new(roots(pem)?);
                let built = WebPkiServerVerifier::builder_with_provider(roots, Arc::clone(provider)).build();
                Some(built.map_err(|error| fault(format!("authorities: {error}")))?)
            }
            None if known.is_empty() => return Err(fault("https without trusted authorities")),
            None => None,
        };
        Ok(Self { signed, names, known, algorithms: provider.signature_verification_algorithms })
    }

    /// Whether an authority has signed the certificate for one of the names.
    fn is_signed(
        &self,
        signed: &WebPkiServerVerifier,
        shown: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let mut outcome = Err(Error::InvalidCertificate(CertificateError::NotValidForName));
        for name in &self.names {
            let one = signed.verify_server_cert(shown, chain, name, ocsp, now);
            let other_name = matches!(
                one,
                Err(Error::InvalidCertificate(
                    CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. }
                ))
            );
            if !other_name {
                return one;
            }
            // Other clients use the first name, so its error is the one to report.
            if matches!(outcome, Err(Error::InvalidCertificate(CertificateError::NotValidForName))) {
                outcome = one;
            }
        }
        outcome
    }
}

/// Returns the names of the server. The first is sent in the handshake.
pub(super) fn names(tls: &Tls, address: &str) -> Result<Vec<ServerName<'static>>, Fault> {
    let names: Vec<&str> = tls.server_names.iter().map(String::as_str).collect();
    let names = if names.is_empty() { vec![address] } else { names };
    let name = |name: &str| {
        ServerName::try_from(name.to_owned()).map_err(|_| fault(format!("{name:?} is not a valid TLS server name")))
    };
    names.into_iter().map(name).collect()
}

/// Whether a certificate was refused for a form that today's rules forbid and that was allowed at the time of etcd 2: its host in the common name
/// only, a signature with SHA-1, an authority's own certificate on a server (Go 1.4 crypto/x509, `VerifyHostname` and `checkSignature`).
fn is_old_form(error: &Error) -> bool {
    let Error::InvalidCertificate(error) = error else { return false };
    match error {
        CertificateError::NotValidForNameContext { presented, .. } => presented.is_empty(),
        CertificateError::UnsupportedSignatureAlgorithmContext { .. }
        | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. }
        | CertificateError::Other(_) => true,
        _ => false,
    }
}

impl ServerCertVerifier for Trust {
    fn verify_server_cert(
        &self,
        shown: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let is_known = self.known.contains(shown);
        let outcome = match &self.signed {
            Some(signed) => self.is_signed(signed, shown, chain, ocsp, now),
            None => Err(Error::InvalidCertificate(CertificateError::ApplicationVerificationFailure)),
        };
        match outcome {
            Err(_) if is_known && self.signed.is_none() => Ok(ServerCertVerified::assertion()),
            Err(error) if is_known && is_old_form(&error) => Ok(ServerCertVerified::assertion()),
            outcome => outcome,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        shown: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, shown, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        shown: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, shown, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// Accepts every server. Its signatures are not checked either: they prove nothing without a trusted certificate, and rustls cannot read the key of a
/// certificate of version 1, which many appliances have.
#[derive(Debug)]
pub(super) struct AnyServer(pub(super) WebPkiSupportedAlgorithms);

impl ServerCertVerifier for AnyServer {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}

/// Explains a TLS error whose own text is not clear.
pub(super) fn meaning(error: &Error) -> Option<&'static str> {
    let Error::InvalidCertificate(error) = error else { return None };
    match error {
        // The second error occurs if another authority has the same name.
        CertificateError::UnknownIssuer | CertificateError::BadSignature => {
            Some("none of the authorities has signed it")
        }
        CertificateError::NotValidForNameContext { presented, .. } if presented.is_empty() => {
            Some("it names no host in a subjectAltName")
        }
        CertificateError::UnsupportedSignatureAlgorithmContext { .. } => {
            Some("its signature algorithm is obsolete, such as SHA-1")
        }
        CertificateError::ApplicationVerificationFailure => Some("it is not the one in the server's certificate file"),
        _ => None,
    }
}

/// Whether a private key belongs to a certificate; both in PEM.
pub(super) fn is_pair(cert_pem: &[u8], key_pem: &[u8], provider: &CryptoProvider) -> bool {
    let (Ok(chain), Ok(key)) = (certificates(cert_pem, "certificate"), PrivateKeyDer::from_pem_slice(key_pem)) else {
        return false;
    };
    let signs = provider.key_provider.load_private_key(key);
    signs.is_ok_and(|key| CertifiedKey::new(chain, key).keys_match().is_ok())
}

/// Returns the PEM text of authorities with the new ones that are not among them.
pub(super) fn joined(authorities: &str, new: &str) -> String {
    let known = certificates(authorities.as_bytes(), "authorities").unwrap_or_default();
    let added = certificates(new.as_bytes(), "authorities").unwrap_or_default();
    match added.iter().all(|one| known.contains(one)) {
        true => authorities.to_owned(),
        false => format!("{}\n{}", authorities.trim_end(), new),
    }
}

/// Whether a server that trusts these authorities would accept this client certificate; both in PEM.
pub(super) fn takes_client(ca_pem: &[u8], cert_pem: &[u8], provider: Arc<CryptoProvider>) -> bool {
    let (Ok(roots), Ok(chain)) = (roots(ca_pem), certificates(cert_pem, "client certificate")) else { return false };
    let (Some((own, rest)), Ok(verifier)) =
        (chain.split_first(), WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider).build())
    else {
        return false;
    };
    verifier.verify_client_cert(own, rest, UnixTime::now()).is_ok()
}

fn roots(pem: &[u8]) -> Result<RootCertStore, Fault> {
    let mut roots = RootCertStore::empty();
    for authority in certificates(pem, "authorities")? {
        roots.add(authority).map_err(|error| fault(format!("authorities: {error}")))?;
    }
    Ok(roots)
}

pub(super) fn certificates(pem: &[u8], what: &str) -> Result<Vec<CertificateDer<'static>>, Fault> {
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    match found {
        Ok(found) if !found.is_empty() => Ok(found),
        Ok(_) => Err(fault(format!("{what}: no certificate in the PEM text"))),
        Err(error) => Err(fault(format!("{what}: {error}"))),
    }
}
