//! Makes a call of the gateway directly by gRPC.
//!
//! Over TLS, the gateway connects to its own member as a client. That fails if the member's certificate is for servers only, and always with
//! `client-cert-allowed-hostname` (3.3.27 and 3.5.35 seen in the lab 2026-12-25). With auth on, it rejects clients whose certificate has a common name. And 3.4
//! with a configuration file has no gateway by default.

use semver::Version;
use serde_json::json;

use crate::etcd_rules::{self, AnswerError, Asks, Flags, Rpc};
use crate::remote::{HttpRequest, HttpResponse};

use super::{Client, ClientError};

/// When gRPC is used for a request that the gateway has not taken.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Instead {
    /// Whether the port serves gRPC too.
    pub(super) has_grpc: bool,
    may_lack_gateway: bool,
}

impl Client {
    /// Returns the client for a member with these options.
    pub(in crate::etcd) fn with_options(self, flags: &Flags) -> Self {
        let has_grpc = flags.http_urls() == flags.listen_client_urls();
        Self { instead: Instead { has_grpc, may_lack_gateway: flags.lacks_gateway(&Version::new(3, 4, 23)) }, ..self }
    }

    /// Returns the gateway's answer, or that of gRPC if the request has not reached the member.
    pub(super) async fn or_by_grpc(
        &self,
        answer: HttpResponse,
        request: HttpRequest,
    ) -> Result<HttpResponse, ClientError> {
        let is_missing = self.instead.may_lack_gateway && answer.status == 404 && !answer.body.starts_with(b"{");
        let rejects_name = matches!(etcd_rules::asks(answer.status, &answer.body, false), Some(Asks::OtherCertificate));
        let call = request.path.strip_prefix("/v3/").filter(|_| self.instead.has_grpc && (is_missing || rejects_name));
        let Some(rpc) = call.and_then(Rpc::of) else { return Ok(answer) };
        if rejects_name
            && call != Some("auth/authenticate")
            && request.headers.iter().all(|(name, _)| name != "Authorization")
        {
            // Auth is on. Without a login, gRPC would take the common name as the user, and the checks of an upgrade would not learn of it.
            return Ok(HttpResponse {
                body: json!({ "error": "etcdserver: user name is empty" }).to_string().into_bytes(),
                ..answer
            });
        }
        self.by_grpc(&rpc, request).await
    }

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
