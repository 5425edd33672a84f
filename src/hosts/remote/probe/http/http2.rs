//! One request and its answer over HTTP/2, as gRPC needs it.

use h2::client::SendRequest;
use hyper::Request;
use hyper::body::Bytes;

use super::exchange::{no_tunnel, seen};
use super::{Fault, HttpErrorKind, HttpRequest, HttpResponse, Scheme, tls};
use crate::transport::{ByteStream, Session};

/// The maximum size of the answer's headers.
const HEAD_CAP: u32 = 64 * 1024;

pub(super) async fn ask(session: &dyn Session, request: &HttpRequest) -> Result<HttpResponse, Fault> {
    let head = Request::builder().method(request.method.as_str()).uri(request.url());
    let head = request.headers.iter().fold(head, |head, (name, value)| head.header(name, value));
    let head = head.body(()).map_err(|error| Fault { kind: HttpErrorKind::Request, text: error.to_string() })?;
    let tls = (request.scheme == Scheme::Https)
        .then(|| tls::Connector::new(request, super::ServerCheck::Checked))
        .transpose()?;
    let tunnel = session.tunnel(&request.address, request.port).await.map_err(no_tunnel)?;
    let stream: Box<dyn ByteStream> = match tls {
        Some(tls) => Box::new(tls.for_http2().connect(tunnel).await.map_err(|error| seen(&error))?),
        None => tunnel,
    };
    let (sender, connection) = h2::client::Builder::new().max_header_list_size(HEAD_CAP).handshake(stream).await?;
    tokio::select! {
        biased;
        answer = exchange(sender, head, request) => answer,
        Err(error) = connection => Err(error.into()),
    }
}

async fn exchange(sender: SendRequest<Bytes>, head: Request<()>, request: &HttpRequest) -> Result<HttpResponse, Fault> {
    let mut sender = sender.ready().await?;
    let (answer, mut sending) = sender.send_request(head, false)?;
    sending.send_data(request.body.clone().into(), true)?;
    let (head, mut incoming) = answer.await?.into_parts();
    let mut body = Vec::new();
    while let Some(piece) = incoming.data().await.transpose()? {
        if body.len() + piece.len() > request.cap {
            return Err(Fault {
                kind: HttpErrorKind::TooLarge,
                text: format!("the answer is larger than {} bytes", request.cap),
            });
        }
        body.extend_from_slice(&piece);
        incoming.flow_control().release_capacity(piece.len())?;
    }
    let trailers = incoming.trailers().await?.unwrap_or_default();
    let headers = head.headers.iter().chain(&trailers);
    let headers =
        headers.map(|(name, value)| (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned()));
    Ok(HttpResponse { status: head.status.as_u16(), headers: headers.collect(), body })
}

impl From<h2::Error> for Fault {
    fn from(error: h2::Error) -> Self {
        error.get_io().map_or_else(|| seen(&error), |cause| seen(cause))
    }
}
