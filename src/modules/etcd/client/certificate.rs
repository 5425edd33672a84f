//! The operator's own certificate and key for the members' client ports, used instead of the members' certificates.

use secrecy::SecretString;
use serde_json::Value;

use crate::events::Fault;
use crate::{Failure, Fleet};

/// The variables: paths on this machine, relative to where quorate was started.
const CERTIFICATE: &str = "etcd_client_cert";
const KEY: &str = "etcd_client_key";

/// The certificate shown to members that require one from clients; kept in memory only.
pub(crate) struct ClientCertificate {
    /// The certificate with its chain, in PEM.
    pub(crate) cert_pem: Vec<u8>,
    /// Its key, in PEM.
    pub(crate) key: SecretString,
}

impl ClientCertificate {
    /// Reads the certificate that a host's variables name; `None` if they name none.
    pub(crate) fn of(fleet: &dyn Fleet, host: &str) -> Result<Option<Self>, Failure> {
        let path = |name: &str| match fleet.var(host, name) {
            None | Some(Value::Null) => Ok(None),
            Some(Value::String(path)) if !path.is_empty() => Ok(Some(path)),
            Some(other) => Err(wrong(host, format!("{name}: expected a path, found {other}"))),
        };
        let (cert, key) = match (path(CERTIFICATE)?, path(KEY)?) {
            (None, None) => return Ok(None),
            (Some(cert), Some(key)) => (cert, key),
            (Some(_), None) => return Err(wrong(host, format!("{CERTIFICATE} is set without its key: set {KEY} too"))),
            (None, Some(_)) => {
                return Err(wrong(host, format!("{KEY} is set without its certificate: set {CERTIFICATE} too")));
            }
        };
        let read = |name: &str, path: &str| {
            std::fs::read(path).map_err(|error| wrong(host, format!("{name}: {path}: {error}")))
        };
        let cert_pem = read(CERTIFICATE, &cert)?;
        // The error could quote the key, so it is not shown.
        let text =
            String::from_utf8(read(KEY, &key)?).map_err(|_| wrong(host, format!("{KEY}: {key} is not a PEM file")))?;
        Ok(Some(Self { cert_pem, key: SecretString::from(text) }))
    }
}

fn wrong(host: &str, what: String) -> Failure {
    Failure::on(Fault::Input, host, what)
}
