//! TLS from this machine to the server on the host; the session in between only sees ciphertext.

use std::io;
use std::sync::Arc;

use rustls::ClientConfig;
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{PrivateKeyDer, ServerName};
use secrecy::ExposeSecret;
use tokio_rustls::client::TlsStream;

use super::trust::{self, AnyServer, Trust, certificates};
use super::{Fault, HttpErrorKind, HttpRequest, ServerCheck, Tls};
use crate::transport::ByteStream;

/// TLS settings that were checked before anything is sent.
pub(super) struct Connector {
    config: Arc<ClientConfig>,
    name: ServerName<'static>,
}

impl Connector {
    pub(super) fn new(request: &HttpRequest, server: ServerCheck) -> Result<Self, Fault> {
        let Some(tls) = &request.tls else { return Err(fault("https without trusted authorities")) };
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let name = trust::names(tls, &request.address)?
            .into_iter()
            .next()
            .ok_or_else(|| fault("the server's name is missing"))?;
        let verifier: Arc<dyn ServerCertVerifier> = match server {
            ServerCheck::Checked => Arc::new(Trust::new(tls, &request.address, &provider)?),
            ServerCheck::Unchecked => Arc::new(AnyServer(provider.signature_verification_algorithms)),
        };
        let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
        let builder = builder.map_err(|error| fault(error.to_string()))?;
        // `Trust` uses rustls' own check of certificates.
        let builder = builder.dangerous().with_custom_certificate_verifier(verifier);
        let config = match (&tls.cert_pem, &tls.key_pem) {
            (None, None) => builder.with_no_client_auth(),
            (Some(chain), Some(key)) => {
                let key = PrivateKeyDer::from_pem_slice(key.expose_secret().as_bytes());
                // The error could quote the key, so it is not shown.
                let key = key.map_err(|_| fault("the client key is not a PEM private key"))?;
                let chain = certificates(chain, "client certificate")?;
                let config = builder.with_client_auth_cert(chain, key);
                config.map_err(|error| fault(format!("client certificate: {error}")))?
            }
            _ => return Err(fault("a client certificate needs its key, and a key its certificate")),
        };
        Ok(Self { config: Arc::new(config), name })
    }

    /// Asks the server for HTTP/2 in the handshake.
    pub(super) fn for_http2(mut self) -> Self {
        Arc::make_mut(&mut self.config).alpn_protocols = vec![b"h2".to_vec()];
        self
    }

    pub(super) async fn connect(self, tunnel: Box<dyn ByteStream>) -> io::Result<TlsStream<Box<dyn ByteStream>>> {
        tokio_rustls::TlsConnector::from(self.config).connect(self.name, tunnel).await
    }
}

impl Tls {
    /// Whether a private key belongs to a certificate; both in PEM.
    #[must_use]
    pub fn is_pair(cert_pem: &[u8], key_pem: &[u8]) -> bool {
        trust::is_pair(cert_pem, key_pem, &rustls::crypto::aws_lc_rs::default_provider())
    }

    /// Returns the PEM text of these authorities with the new ones that are not among them.
    #[must_use]
    pub fn joined(authorities: &str, new: &str) -> String {
        trust::joined(authorities, new)
    }

    /// Whether a server that trusts these authorities would accept this client certificate; both in PEM.
    #[must_use]
    pub fn takes_client(ca_pem: &[u8], cert_pem: &[u8]) -> bool {
        trust::takes_client(ca_pem, cert_pem, Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
    }
}

pub(super) fn fault(text: impl Into<String>) -> Fault {
    Fault { kind: HttpErrorKind::Request, text: text.into() }
}
