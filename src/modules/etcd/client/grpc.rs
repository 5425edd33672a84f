//! Makes a call of the gateway directly by gRPC.
//!
//! Over TLS, the gateway connects to its own member as a client. That fails if the member's certificate is for servers only, and always with
//! `client-cert-allowed-hostname` (3.3.27 and 3.5.35 seen in the lab 2026-12-25).

use serde_json::json;

use crate::etcd::{AnswerError, Rpc};
use crate::remote::{HttpRequest, HttpResponse};

use super::{Client, ClientError};

impl Client {
    /// Sends a request that was made for the gateway, and returns the answer in the gateway's form.
    pub(super) async fn by_grpc(&self, call: &Rpc, request: HttpRequest) -> Result<HttpResponse, ClientError> {
        let odd =
            |expected, found: &str| AnswerError { path: "gRPC", expected, found: format!("{found} for {}", call.path) };
        let body = call.request(&request.body).and_then(|message| Some([prefix(&message)?, message].concat()));
        let body = body.ok_or_else(|| odd("a request with known fields", "another one"))?;
        let token = request
            .headers
            .iter()
            .find(|(name, _)| name == "Authorization")
            .map(|(_, token)| ("token", token.as_str()));
        let headers = [("content-type", "application/grpc"), ("te", "trailers")].into_iter().chain(token);
        let headers = headers.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let sent = self.probe.http2(HttpRequest { path: call.path.clone(), headers, body, ..request }).await;
        let answer = sent.map_err(|error| ClientError::Http(Box::new(error)))?;
        let header =
            |wanted: &str| answer.headers.iter().rfind(|(name, _)| name == wanted).map(|(_, value)| value.as_str());
        let (status, body) = match header("grpc-status") {
            Some("0") => {
                let whole =
                    answer.body.split_at_checked(5).filter(|(head, message)| prefix(message).as_deref() == Some(head));
                (
                    200,
                    whole
                        .and_then(|(_, message)| call.response(message))
                        .ok_or_else(|| odd("one message", "other bytes"))?,
                )
            }
            Some(code) => (500, json!({ "error": header("grpc-message"), "code": code })),
            None => return Err(odd("a gRPC status", &format!("HTTP status {}", answer.status)).into()),
        };
        Ok(HttpResponse { status, headers: Vec::new(), body: body.to_string().into_bytes() })
    }
}

/// Returns what comes before a message: that it is not compressed, and its length.
fn prefix(message: &[u8]) -> Option<Vec<u8>> {
    Some(std::iter::once(0).chain(u32::try_from(message.len()).ok()?.to_be_bytes()).collect())
}
