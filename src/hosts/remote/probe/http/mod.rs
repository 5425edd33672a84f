//! Sends one HTTP request to a server on a host, through the session's tunnel: no client program is needed on the host.

mod exchange;
mod http2;
mod proxy;
#[cfg(test)]
mod tests;
mod tls;
mod trust;

use std::fmt;
use std::time::{Duration, Instant};

use hyper::Version;
use secrecy::SecretString;
use tokio::io::AsyncWrite;

#[doc(hidden)]
pub use self::proxy::HttpProxy;
use super::Probe;
use crate::transport::{BoxFuture, ExecError};

/// Whether a request uses TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scheme {
    /// Without TLS (inside the tunnel).
    Http,
    /// With TLS, from this machine to the server.
    Https,
}

/// The certificates to trust, and our own.
#[derive(Clone, Debug)]
pub struct Tls {
    /// The only authorities to trust, in PEM. They must have signed the server's certificate for one of its names.
    pub ca_pem: Option<Vec<u8>>,
    /// The certificate that the server is known to use, in PEM. It is enough where there are no authorities, or where they cannot vouch for it
    /// because its form is obsolete, such as a host in the common name only, or a signature with SHA-1.
    pub known_pem: Option<Vec<u8>>,
    /// Our certificate with its chain, in PEM.
    pub cert_pem: Option<Vec<u8>>,
    /// Its key, in PEM.
    pub key_pem: Option<SecretString>,
    /// Names and IP addresses of the server: its certificate must be for one of them, or for the address of the request if there are none.
    pub server_names: Vec<String>,
}

/// An HTTP request.
#[derive(Clone)]
pub struct HttpRequest {
    /// Whether to use TLS.
    pub scheme: Scheme,
    /// The server's address as seen from the host itself, or the path of its Unix socket.
    pub address: String,
    /// Its port.
    pub port: u16,
    /// `GET`, `PUT`, ….
    pub method: String,
    /// The path with its query.
    pub path: String,
    /// More headers. `Host` is made from address and port unless it is given; headers that frame the message are quorate's own and are refused here.
    pub headers: Vec<(String, String)>,
    /// The body to send.
    pub body: Vec<u8>,
    /// The certificates for [`Scheme::Https`].
    pub tls: Option<Tls>,
    /// The time limit for everything together: tunnel, TLS, request, answer.
    pub deadline: Duration,
    /// The maximum size of the answer's body in bytes.
    pub cap: usize,
    /// Whether the request changes nothing on the server, so that it may be repeated if it was lost with its connection.
    pub question: bool,
}

/// An answer, whatever its status.
#[derive(Clone, Debug)]
pub struct HttpResponse {
    /// The status code.
    pub status: u16,
    /// Headers in the order they arrived, with names in lower case, as the host sent them.
    pub headers: Vec<(String, String)>,
    /// The body, as the host sent it.
    pub body: Vec<u8>,
}

/// The kind of a failure.
#[derive(Debug)]
pub enum HttpErrorKind {
    /// Nothing accepts connections there, or the host does not allow a tunnel.
    Refused,
    /// The complete answer did not arrive within the deadline.
    Timeout,
    /// The answer is larger than the cap.
    TooLarge,
    /// What arrived is not one valid HTTP answer.
    Protocol,
    /// Certificates, names or keys do not match.
    Tls,
    /// The session itself is lost: the host is unreachable.
    Lost(ExecError),
    /// The request cannot be sent as it is.
    Request,
    /// This machine could not store the answer.
    Storage,
}

/// Why there is no answer to a request.
#[derive(Debug, thiserror::Error)]
#[error("{host}: {method} {url}: {text}")]
pub struct HttpError {
    /// The host.
    pub host: String,
    /// The method.
    pub method: String,
    /// The requested URL.
    pub url: String,
    /// The kind of failure.
    pub kind: HttpErrorKind,
    /// A description of the failure.
    pub text: String,
}

/// Whether a server must prove who it is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub enum ServerCheck {
    /// Its certificate must be trusted.
    #[default]
    Checked,
    /// Any certificate is accepted.
    Unchecked,
}

/// What an operator's task may ask of its own requests. quorate's requests always go directly to their server, and check its certificate.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct HttpRoute {
    /// Whether the server's certificate is checked.
    pub server: ServerCheck,
    /// The proxy through which the request goes.
    pub proxy: Option<HttpProxy>,
}

impl HttpRequest {
    /// A GET with a limit of 5 s and 1 MiB: a healthy etcd answers within milliseconds and with a few KiB, even on a loaded host; both limits are for
    /// one that is not healthy.
    #[must_use]
    pub fn get(scheme: Scheme, address: &str, port: u16, path: &str) -> Self {
        Self {
            scheme,
            address: address.to_owned(),
            port,
            method: "GET".to_owned(),
            path: path.to_owned(),
            headers: Vec::new(),
            body: Vec::new(),
            tls: None,
            deadline: Duration::from_secs(5),
            cap: 1024 * 1024,
            question: false,
        }
    }

    /// Address and port in a URL's notation.
    fn authority(&self) -> String {
        let Self { address, port, .. } = self;
        let address = if address.contains(':') { format!("[{address}]") } else { address.clone() };
        match (self.scheme, port) {
            (Scheme::Http, 80) | (Scheme::Https, 443) => address,
            _ => format!("{address}:{port}"),
        }
    }

    fn url(&self) -> String {
        let scheme = if self.scheme == Scheme::Http { "http" } else { "https" };
        format!("{scheme}://{}{}", self.authority(), self.path)
    }
}

impl fmt::Debug for HttpRequest {
    /// Headers and body may contain secrets, so neither is shown.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "HttpRequest({} {}, {} headers, {} bytes)",
            self.method,
            self.url(),
            self.headers.len(),
            self.body.len()
        )
    }
}

impl Probe {
    /// Sends the request and reads the answer; a redirect is an answer like any other and is not followed.
    ///
    /// # Errors
    /// When there is no valid answer; see [`HttpErrorKind`].
    pub async fn http(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        self.http_by(request, Version::HTTP_11, &HttpRoute::default()).await
    }

    /// Sends the request over HTTP/2 with TLS. Trailers follow the headers of the answer.
    #[doc(hidden)]
    pub async fn http2(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        self.http_by(request, Version::HTTP_2, &HttpRoute::default()).await
    }

    async fn http_by(
        &self,
        request: HttpRequest,
        version: Version,
        route: &HttpRoute,
    ) -> Result<HttpResponse, HttpError> {
        let first = Instant::now();
        let mut attempts = 0;
        loop {
            attempts += 1;
            let answer = self.http_once(request.clone(), version, route).await;
            let Err(HttpError { kind: HttpErrorKind::Lost(lost), .. }) = &answer else { return answer };
            let may = request.question && self.host.repeats;
            if !may || !self.host.session().again(lost, attempts, first).await {
                return answer;
            }
        }
    }

    /// Sends the request and writes the body of the answer to `sink` as it arrives, whatever its size; the answer that is returned has no body then. If
    /// the status is not a success, nothing is written, and the body is returned as by [`Probe::http`]. The deadline is for each step, not for everything
    /// together, since a large file may take long.
    ///
    /// # Errors
    /// As for [`Probe::http`], and when the sink fails.
    pub async fn http_into(&self, request: HttpRequest, sink: Sink<'_>) -> Result<HttpResponse, HttpError> {
        self.http_on_route(request, &HttpRoute::default(), Some(sink)).await
    }

    /// Sends the request of an operator's task like [`Probe::http_into`], or without a sink like [`Probe::http`].
    #[doc(hidden)]
    pub async fn http_on_route(
        &self,
        request: HttpRequest,
        route: &HttpRoute,
        sink: Option<Sink<'_>>,
    ) -> Result<HttpResponse, HttpError> {
        if sink.is_none() {
            return self.http_by(request, Version::HTTP_11, route).await;
        }
        let answer = exchange::ask(self.host.session(), &request, sink, route).await;
        answer.map_err(|fault| self.fault(fault, request))
    }

    async fn http_once(
        &self,
        request: HttpRequest,
        version: Version,
        route: &HttpRoute,
    ) -> Result<HttpResponse, HttpError> {
        let asked: BoxFuture<'_, _> = match version {
            Version::HTTP_2 => Box::pin(http2::ask(self.host.session(), &request)),
            _ => Box::pin(exchange::ask(self.host.session(), &request, None, route)),
        };
        let answer = match tokio::time::timeout(request.deadline, asked).await {
            Ok(answer) => answer,
            Err(_) => {
                let text = format!("no complete answer within {} s", request.deadline.as_secs_f32());
                Err(Fault { kind: HttpErrorKind::Timeout, text })
            }
        };
        answer.map_err(|fault| self.fault(fault, request))
    }

    fn fault(&self, Fault { kind, text }: Fault, request: HttpRequest) -> HttpError {
        let url = request.url();
        HttpError { host: self.name().to_owned(), method: request.method, url, kind, text }
    }
}

/// Where the body of an answer is written.
pub type Sink<'s> = &'s mut (dyn AsyncWrite + Send + Unpin);

/// An [`HttpError`] without its host and request.
struct Fault {
    kind: HttpErrorKind,
    text: String,
}
