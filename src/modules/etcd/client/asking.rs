//! Sends one request to a member that may require a login.

use std::time::Duration;

use secrecy::{ExposeSecret, SecretString};

use crate::etcd_rules::{self, Asks};
use crate::remote::{HttpRequest, HttpResponse};

use super::login::Stranger;
use super::{CHANGE, Client, ClientError};

/// Path prefixes of the gateways; a longer prefix comes before a shorter one that matches it.
const GATEWAYS: [&str; 3] = ["/v3alpha", "/v3beta", "/v3"];

/// Deadline for a v2 API request with a password: a member computes a bcrypt hash for each one, which takes 70 ms of a core, and simultaneous
/// requests wait for each other. On two cores, shared by three clusters under load, ten at once took longer than the 3 s allowed without a password
/// (seen in the lab 2026-11-28); this is five times that. The limit for the age of an answer is a separate rule and does not change.
const WITH_PASSWORD: Duration = Duration::from_secs(15);

/// Adds the token in the header that 3.3 and later read, and in the one that works for 3.0 to 3.2, which see only what their gateway passes on
/// (3.0.17 to 3.7.3 seen in the lab 2026-11-27).
fn with_token(request: HttpRequest, token: Option<&SecretString>) -> HttpRequest {
    with_header(with_header(request, "Authorization", token), "Grpc-Metadata-Token", token)
}

fn with_password(mut request: HttpRequest, shown: Option<&SecretString>) -> HttpRequest {
    if shown.is_some() {
        request.deadline = request.deadline.max(WITH_PASSWORD);
    }
    with_header(request, "Authorization", shown)
}

fn with_header(mut request: HttpRequest, name: &str, value: Option<&SecretString>) -> HttpRequest {
    request.headers.extend(value.map(|value| (name.to_owned(), value.expose_secret().to_owned())));
    request
}

impl Client {
    /// Sends a request, and logs in if the member requires it. The member has not executed a request that it rejected for this reason, so the request
    /// is sent again.
    pub(super) async fn perform(&self, request: HttpRequest) -> Result<HttpResponse, ClientError> {
        if request.path.starts_with("/v2/") {
            return self.perform_by_v2(request).await;
        }
        let Some(prefix) = GATEWAYS.into_iter().find(|prefix| request.path.starts_with(&format!("{prefix}/"))) else {
            return self.sent(request).await;
        };
        let member = self.member();
        let shown = self.login.token(&member);
        let answer = self.sent(with_token(request.clone(), shown.as_ref())).await?;
        match etcd_rules::asks(answer.status, &answer.body, shown.is_some()) {
            None => return Ok(answer),
            Some(Asks::Who) => {}
            Some(asks) => return Err(self.stranger(asks)),
        }
        let authenticate = |body| async move {
            let mut request = self.request("POST", &format!("{prefix}/auth/authenticate"), CHANGE);
            request.body = body;
            self.sent(request).await
        };
        let token = self.login.renew(&member, shown.as_ref(), authenticate).await?;
        let answer = self.sent(with_token(request, Some(&token))).await?;
        match etcd_rules::asks(answer.status, &answer.body, true) {
            // A member that has just started may not know the token yet.
            None | Some(Asks::Who) => Ok(answer),
            Some(asks) => Err(self.stranger(asks)),
        }
    }

    fn stranger(&self, asks: Asks) -> ClientError {
        let stranger = match asks {
            Asks::OtherCertificate => Stranger::CommonName,
            Asks::Rights(said) => self.login.lacks(said),
            Asks::Who => return ClientError::NoToken("the member does not accept its own token".to_owned()),
        };
        stranger.into()
    }

    async fn perform_by_v2(&self, request: HttpRequest) -> Result<HttpResponse, ClientError> {
        let member = self.member();
        let shown = self.login.basic(&member);
        let answer = self.sent(with_password(request.clone(), shown.as_ref())).await?;
        if !etcd_rules::v2_asks(answer.status) {
            return Ok(answer);
        }
        if shown.is_none() {
            let _turn = self.login.introduce(&member).await?;
            let answer = self.sent(with_password(request, self.login.basic(&member).as_ref())).await?;
            if !etcd_rules::v2_asks(answer.status) {
                return Ok(answer);
            }
        }
        Err(self.login.was_wrong().into())
    }

    pub(super) async fn sent(&self, mut request: HttpRequest) -> Result<HttpResponse, ClientError> {
        let call = GATEWAYS.iter().find_map(|prefix| request.path.strip_prefix(prefix)?.strip_prefix('/'));
        if let Some(call) = call.filter(|_| self.needs_grpc && self.secure()).and_then(etcd_rules::Rpc::of) {
            return Box::pin(self.by_grpc(&call, request)).await;
        }
        // Without this header, 3.2 over TLS denies calls with a good token, and its log names the member's own certificate as the user. The gateway
        // passes the header on, and 3.2 seems to use it to recognize the certificate as the gateway's (3.2.32 seen in the lab 2026-11-27).
        request.headers.push(("Accept".to_owned(), "*/*".to_owned()));
        if let Some(name) = &self.name {
            request.headers.push(("Host".to_owned(), format!("{name}:{}", self.port)));
        }
        let answer = self.probe.http(request.clone()).await.map_err(|error| ClientError::Http(Box::new(error)))?;
        Box::pin(self.or_by_grpc(answer, request)).await
    }
}
