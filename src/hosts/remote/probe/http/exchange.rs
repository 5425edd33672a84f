//! One request and its answer over a byte stream.

use std::error::Error;
use std::io;

use futures_util::FutureExt;
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::{Body, Bytes, Incoming};
use hyper::client::conn::http1;
use hyper::header::{
    ACCEPT_ENCODING, CONNECTION, CONTENT_ENCODING, CONTENT_LENGTH, HOST, HeaderMap, HeaderName, HeaderValue,
    TRANSFER_ENCODING, UPGRADE,
};
use hyper::{Method, Request, Response, Uri};
use hyper_util::rt::TokioIo;
use tokio::io::AsyncWriteExt as _;

use super::{Fault, HttpErrorKind, HttpRequest, HttpResponse, HttpRoute, Scheme, Sink, tls, trust};
use crate::transport::{ByteStream, ExecError, Session};

/// The maximum size of status line and headers together; etcd's are below 1 KiB, and curl accepts 300 KiB at most.
const HEAD_CAP: usize = 64 * 1024;

/// Sends the request and returns the answer; with a sink, the body of a successful answer goes there.
pub(super) async fn ask(
    session: &dyn Session,
    request: &HttpRequest,
    sink: Option<Sink<'_>>,
    route: &HttpRoute,
) -> Result<HttpResponse, Fault> {
    let mut message = message(request)?;
    // Errors on our side are found before the host is asked.
    let tls = match request.scheme {
        Scheme::Http => None,
        Scheme::Https => Some(tls::Connector::new(request, route.server)?),
    };
    let (address, port) =
        route.proxy.as_ref().map_or((&request.address, request.port), |proxy| (&proxy.address, proxy.port));
    let mut tunnel = step(request, session.tunnel(address, port)).await?.map_err(no_tunnel)?;
    if let Some(proxy) = &route.proxy {
        let fault = |kind, what: String| Fault { kind, text: format!("the proxy {address}:{port}: {what}") };
        if tls.is_some() {
            let status = step(request, proxy.connect(&mut tunnel, &request.address, request.port)).await?;
            let status = status.map_err(|error| fault(HttpErrorKind::Protocol, error.to_string()))?;
            if !(200..300).contains(&status) {
                return Err(fault(HttpErrorKind::Refused, format!("answers with status {status}")));
            }
        } else {
            proxy
                .readdress(&mut message, &request.url())
                .map_err(|error| fault(HttpErrorKind::Request, error.to_string()))?;
        }
    }
    let stream: Box<dyn ByteStream> = match tls {
        None => tunnel,
        Some(tls) => Box::new(step(request, tls.connect(tunnel)).await?.map_err(|error| seen(&error))?),
    };
    exchange(stream, message, request, sink).await
}

/// Waits for one step of the request, for as long as the deadline says.
async fn step<T>(request: &HttpRequest, step: impl Future<Output = T>) -> Result<T, Fault> {
    tokio::time::timeout(request.deadline, step).await.map_err(|_| {
        let text = format!("nothing arrived for {} s", request.deadline.as_secs_f32());
        Fault { kind: HttpErrorKind::Timeout, text }
    })
}

/// Drives the connection during the exchange; if both fail, the connection's error is the better explanation.
async fn exchange(
    stream: Box<dyn ByteStream>,
    message: Request<Full<Bytes>>,
    request: &HttpRequest,
    sink: Option<Sink<'_>>,
) -> Result<HttpResponse, Fault> {
    let handshake = http1::Builder::new().max_buf_size(HEAD_CAP).handshake(TokioIo::new(stream)).await;
    let (mut sender, connection) = handshake.map_err(|error| seen(&error))?;
    let mut connection = Box::pin(connection).fuse();
    let mut whole =
        Box::pin(async move { read(step(request, sender.send_request(message)).await?, request, sink).await });
    let mut ended = None;
    let answer = loop {
        tokio::select! {
            biased;
            answer = &mut whole => break answer,
            end = &mut connection, if ended.is_none() => ended = Some(end),
        }
    };
    let ended = ended.or_else(|| connection.now_or_never());
    match (answer, ended) {
        (Err(Fault { kind: HttpErrorKind::Protocol, .. }), Some(Err(error))) => Err(seen(&error)),
        (answer, _) => answer,
    }
}

async fn read(
    answer: hyper::Result<Response<Incoming>>,
    request: &HttpRequest,
    sink: Option<Sink<'_>>,
) -> Result<HttpResponse, Fault> {
    let (head, body) = answer.map_err(|error| seen(&error))?.into_parts();
    check_framing(&head.headers, request)?;
    if head.status.as_u16() < 200 {
        return Err(protocol(format!("status {} is not a final answer", head.status.as_u16())));
    }
    let text = |value: &HeaderValue| String::from_utf8_lossy(value.as_bytes()).into_owned();
    let headers = head.headers.iter().map(|(name, value)| (name.as_str().to_owned(), text(value))).collect();
    let status = head.status.as_u16();
    if let Some(sink) = sink.filter(|_| head.status.is_success()) {
        write(body, request, sink).await?;
        return Ok(HttpResponse { status, headers, body: Vec::new() });
    }
    let too_large =
        || Fault { kind: HttpErrorKind::TooLarge, text: format!("the answer is larger than {} bytes", request.cap) };
    if body.size_hint().lower() > request.cap as u64 {
        return Err(too_large());
    }
    let body = Limited::new(body, request.cap)
        .collect()
        .await
        .map_err(|error| if error.is::<LengthLimitError>() { too_large() } else { seen(error.as_ref()) })?;
    Ok(HttpResponse { status, headers, body: body.to_bytes().to_vec() })
}

/// Writes the body to the sink, piece by piece.
async fn write(mut body: Incoming, request: &HttpRequest, sink: Sink<'_>) -> Result<(), Fault> {
    let stored =
        |error: io::Error| Fault { kind: HttpErrorKind::Storage, text: format!("the answer was not stored: {error}") };
    while let Some(frame) = step(request, body.frame()).await? {
        if let Ok(bytes) = frame.map_err(|error| seen(&error))?.into_data() {
            sink.write_all(&bytes).await.map_err(stored)?;
        }
    }
    sink.flush().await.map_err(stored)
}

/// Checks the headers that frame the body: two lengths are an error (RFC 9112, section 6.3), and a coding that was not requested is not decoded.
fn check_framing(headers: &HeaderMap, request: &HttpRequest) -> Result<(), Fault> {
    let lengths = headers.get_all(CONTENT_LENGTH).iter().count();
    let coded = headers.contains_key(TRANSFER_ENCODING);
    if lengths > 1 || (lengths == 1 && coded) || headers.get_all(TRANSFER_ENCODING).iter().count() > 1 {
        return Err(protocol("the answer gives its length twice".to_owned()));
    }
    let asked = request.headers.iter().any(|(name, _)| name.eq_ignore_ascii_case(ACCEPT_ENCODING.as_str()));
    match headers.get(CONTENT_ENCODING) {
        Some(coding) if !asked && !coding.as_bytes().eq_ignore_ascii_case(b"identity") => {
            Err(protocol(format!("the answer is encoded as {coding:?}, which was not requested")))
        }
        _ => Ok(()),
    }
}

fn message(request: &HttpRequest) -> Result<Request<Full<Bytes>>, Fault> {
    let wrong = |text: String| Fault { kind: HttpErrorKind::Request, text };
    let method = Method::from_bytes(request.method.as_bytes())
        .map_err(|_| wrong(format!("invalid method {:?}", request.method)))?;
    let path: Uri = request.path.parse().map_err(|error| wrong(format!("invalid path {:?}: {error}", request.path)))?;
    if !request.path.starts_with('/') || path.host().is_some() {
        return Err(wrong(format!("path {:?} does not start with a single slash", request.path)));
    }
    let mut message = Request::new(Full::new(Bytes::from(request.body.clone())));
    *message.method_mut() = method;
    *message.uri_mut() = path;
    for (name, value) in &request.headers {
        let name =
            HeaderName::from_bytes(name.as_bytes()).map_err(|_| wrong(format!("invalid header name {name:?}")))?;
        if [CONNECTION, CONTENT_LENGTH, TRANSFER_ENCODING, UPGRADE].contains(&name) {
            return Err(wrong(format!("header {name} must not be set")));
        }
        let value =
            HeaderValue::from_bytes(value.as_bytes()).map_err(|_| wrong(format!("invalid value for header {name}")))?;
        message.headers_mut().append(name, value);
    }
    let host = HeaderValue::from_str(&request.authority())
        .map_err(|_| wrong(format!("invalid address {:?}", request.address)))?;
    message.headers_mut().entry(HOST).or_insert(host);
    message.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    Ok(message)
}

pub(super) fn no_tunnel(error: ExecError) -> Fault {
    // The request's own error names the host.
    let (_, text) = error.host_and_what();
    let kind = match error {
        ExecError::TunnelRefused { .. } => HttpErrorKind::Refused,
        ExecError::Deadline { .. } => HttpErrorKind::Timeout,
        other => HttpErrorKind::Lost(other),
    };
    Fault { kind, text }
}

/// Converts an error of the stream or of HTTP, with all of its causes in the text.
pub(super) fn seen(error: &(dyn Error + 'static)) -> Fault {
    let causes: Vec<&(dyn Error + 'static)> = std::iter::successors(Some(error), |error| inner(*error)).collect();
    let mut text = causes.iter().map(ToString::to_string).collect::<Vec<_>>();
    text.dedup();
    let mut text = text.join(": ");
    if let Some(error) = causes.iter().find_map(|cause| cause.downcast_ref::<rustls::Error>()) {
        text.extend(trust::meaning(error).map(|meaning| format!(" ({meaning})")));
        return Fault { kind: HttpErrorKind::Tls, text };
    }
    let http = causes.iter().find_map(|cause| cause.downcast_ref::<hyper::Error>());
    // hyper offers its clients no other way to tell this parse error from the rest.
    if http.is_some_and(|error| error.is_parse() && error.to_string().contains("too large")) {
        return Fault { kind: HttpErrorKind::TooLarge, text };
    }
    if http.is_some_and(hyper::Error::is_incomplete_message) {
        text.push_str(" (is it http instead of https, or the reverse?)");
    }
    protocol(text)
}

/// The cause of an error. An I/O error hides its cause from `source`, which skips to the cause's own cause.
fn inner<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a (dyn Error + 'static)> {
    if let Some(hidden) = error.downcast_ref::<io::Error>().and_then(io::Error::get_ref) {
        return Some(hidden);
    }
    error.source()
}

fn protocol(text: String) -> Fault {
    Fault { kind: HttpErrorKind::Protocol, text }
}
