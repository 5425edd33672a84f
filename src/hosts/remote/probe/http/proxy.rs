//! Requests that go through an HTTP proxy.

use hyper::Request;
use hyper::header::{HeaderValue, PROXY_AUTHORIZATION};
use secrecy::{ExposeSecret as _, SecretString};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::{Fault, HttpErrorKind, HttpRequest};
use crate::transport::ByteStream;

/// The maximum size of a proxy's answer to `CONNECT`.
const HEAD_CAP: usize = 16 * 1024;

/// An HTTP proxy, as a host reaches it.
#[derive(Clone, Debug)]
pub struct HttpProxy {
    /// Its name or address.
    pub address: String,
    /// Its port.
    pub port: u16,
    /// The value of the header `Proxy-Authorization`, if it needs one.
    pub authorization: Option<SecretString>,
}

impl HttpProxy {
    /// Makes a request without TLS one for the proxy, which needs the whole URL.
    pub(super) fn readdress<B>(&self, message: &mut Request<B>, request: &HttpRequest) -> Result<(), Fault> {
        *message.uri_mut() = request.url().parse().map_err(|error| self.fault(HttpErrorKind::Request, &error))?;
        if let Some(login) = &self.authorization {
            let login = HeaderValue::from_str(login.expose_secret());
            message
                .headers_mut()
                .insert(PROXY_AUTHORIZATION, login.map_err(|error| self.fault(HttpErrorKind::Request, &error))?);
        }
        Ok(())
    }

    /// Asks the proxy to connect the stream to the server of a request with TLS.
    pub(super) async fn connect(&self, stream: &mut Box<dyn ByteStream>, request: &HttpRequest) -> Result<(), Fault> {
        let broken = |error: std::io::Error| self.fault(HttpErrorKind::Protocol, &error);
        let HttpRequest { address, port, .. } = request;
        let server = if address.contains(':') { format!("[{address}]:{port}") } else { format!("{address}:{port}") };
        let login =
            self.authorization.as_ref().map(|login| format!("Proxy-Authorization: {}\r\n", login.expose_secret()));
        let order = format!("CONNECT {server} HTTP/1.1\r\nHost: {server}\r\n{}\r\n", login.unwrap_or_default());
        stream.write_all(order.as_bytes()).await.map_err(broken)?;
        stream.flush().await.map_err(broken)?;
        // Byte by byte, since what follows belongs to the server.
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") && head.len() < HEAD_CAP {
            head.push(stream.read_u8().await.map_err(broken)?);
        }
        let head = String::from_utf8_lossy(&head);
        match head.split_whitespace().nth(1).and_then(|status| status.parse::<u16>().ok()) {
            Some(200..300) => Ok(()),
            Some(status) => Err(self.fault(HttpErrorKind::Refused, &format!("answers with status {status}"))),
            None => Err(self.fault(HttpErrorKind::Protocol, &"does not answer in HTTP")),
        }
    }

    fn fault(&self, kind: HttpErrorKind, what: &dyn std::fmt::Display) -> Fault {
        Fault { kind, text: format!("the proxy {}:{}: {what}", self.address, self.port) }
    }
}
