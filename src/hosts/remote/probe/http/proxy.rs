//! Requests that go through an HTTP proxy.

use std::io;

use hyper::header::{HeaderValue, PROXY_AUTHORIZATION};
use hyper::{Request, Uri};
use secrecy::{ExposeSecret as _, SecretString};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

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
    pub(super) fn readdress<B>(&self, message: &mut Request<B>, url: &str) -> Result<(), hyper::http::Error> {
        *message.uri_mut() = url.parse::<Uri>()?;
        if let Some(login) = &self.authorization {
            message.headers_mut().insert(PROXY_AUTHORIZATION, HeaderValue::from_str(login.expose_secret())?);
        }
        Ok(())
    }

    /// Asks the proxy to connect the stream to a server, for a request with TLS. Returns the status of its answer.
    pub(super) async fn connect(&self, stream: &mut Box<dyn ByteStream>, address: &str, port: u16) -> io::Result<u16> {
        let server = if address.contains(':') { format!("[{address}]:{port}") } else { format!("{address}:{port}") };
        let login =
            self.authorization.as_ref().map(|login| format!("Proxy-Authorization: {}\r\n", login.expose_secret()));
        let order = format!("CONNECT {server} HTTP/1.1\r\nHost: {server}\r\n{}\r\n", login.unwrap_or_default());
        stream.write_all(order.as_bytes()).await?;
        stream.flush().await?;
        // Byte by byte, since what follows belongs to the server.
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") && head.len() < HEAD_CAP {
            head.push(stream.read_u8().await?);
        }
        let head = String::from_utf8_lossy(&head);
        let status = head.split_whitespace().nth(1).and_then(|status| status.parse().ok());
        status.ok_or_else(|| io::Error::other("does not answer in HTTP"))
    }
}
