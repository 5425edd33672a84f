//! Queries one member over HTTP, through the tunnel of its own host.

mod asking;
pub(crate) mod certificate;
mod grpc;
pub(crate) mod lock;
pub(crate) mod login;
mod v2;
mod view;

use std::time::{Duration, Instant};

use login::{Login, Stranger};
use secrecy::SecretString;
use serde_json::json;

use crate::etcd_rules::{self, Alarm, AnswerError, Api, Health, KeyCount, KeyHash, VersionAnswer};
use crate::remote::{HttpError, HttpErrorKind, HttpRequest, HttpResponse, Probe, Scheme, Tls};

/// Deadline for one question. A healthy member answers within milliseconds; `/health` of 2.0 to 3.0 waits up to 750 ms for its index to move, and a
/// read through raft takes up to one election. A longer silence counts as no answer.
const QUESTION: Duration = Duration::from_secs(3);

/// Deadline for a change of the member list or a downgrade: etcd itself gives up after 5 s and an election (v2.0.5 etcdserver/etcdhttp, read
/// 2026-11-24).
const CHANGE: Duration = Duration::from_secs(10);

/// Deadline for the hash or the count of all keys: a member reads its whole database for this, at most 8 GiB (the maximum quota that etcd
/// recommends), from a page cache or disk that delivers 100 MB/s.
const WHOLE_STORE: Duration = Duration::from_secs(90);

/// Limit for a listing of the whole store, which is how its keys are counted: 256 MiB of JSON is five times the 50 MB of data that the upgrade guides
/// call large.
const STORE_CAP: usize = 256 * 1024 * 1024;

/// A key that does not exist, requested to make a read go through raft.
const ABSENT_KEY: &str = "/v2/keys/quorate-absent-key";

/// One member's client address, as its own host reaches it.
#[derive(Clone)]
pub(super) struct Client {
    probe: Probe,
    scheme: Scheme,
    /// The address that the member listens on.
    pub(super) address: String,
    /// Its port.
    pub(super) port: u16,
    tls: Option<Tls>,
    /// The name to put into the `Host` header, if the member does not answer to its address.
    name: Option<String>,
    /// The login to use if the member requires one.
    login: Login,
    needs_grpc: bool,
    instead: grpc::Instead,
}

/// The authority behind a member's client port, and the certificate and key that it accepts.
pub(super) struct ClientTls {
    /// The authority, in PEM, if the member names one.
    pub(super) ca_pem: Option<Vec<u8>>,
    /// The certificate that the member shows its clients, in PEM.
    pub(super) server_pem: Vec<u8>,
    /// The names that clients use to connect to the member.
    pub(super) names: Vec<String>,
    /// The certificate and key that quorate shows, in PEM.
    pub(super) own: Option<(Vec<u8>, SecretString)>,
    /// Whether the member rejects the connection from its own gateway.
    pub(super) needs_grpc: bool,
}

/// The reason why a member has not answered.
#[derive(Debug, thiserror::Error)]
pub(super) enum ClientError {
    /// No HTTP answer.
    #[error("{}", without_request(.0))]
    Http(Box<HttpError>),
    /// The answer is not valid.
    #[error(transparent)]
    Answer(#[from] AnswerError),
    /// The answer contains no valid version.
    #[error("/version: {0}")]
    Version(#[from] etcd_rules::VersionFault),
    /// The cluster is below 3.0, or has not decided yet.
    #[error("the v3 API is not available yet")]
    NoV3,
    /// The member requires a login and rejects ours.
    #[error(transparent)]
    Stranger(#[from] Stranger),
    /// The member gave no token, for a reason that may pass.
    #[error("auth/authenticate: {0}")]
    NoToken(String),
    /// A header is missing or is not a number.
    #[error("/v2/keys/: expected a number in the header {header}, found `{found}`")]
    Header {
        /// The name of the header.
        header: &'static str,
        /// The value that was found.
        found: String,
    },
}

/// Describes a failed request without its path: the reason is the same for every request to the member.
fn without_request(error: &HttpError) -> String {
    match error.kind {
        // These name the address or the host themselves.
        HttpErrorKind::Refused | HttpErrorKind::Lost(_) => error.text.clone(),
        _ => format!("{}: {}", error.url.split('/').take(3).collect::<Vec<_>>().join("/"), error.text),
    }
}

impl ClientError {
    /// Whether the SSH session itself is lost: then the host is unreachable, not the member.
    pub(super) fn lost(&self) -> bool {
        matches!(self, Self::Http(error) if matches!(error.kind, HttpErrorKind::Lost(_)))
    }

    /// Whether the answer took too long.
    pub(super) fn late(&self) -> bool {
        matches!(self, Self::Http(error) if matches!(error.kind, HttpErrorKind::Timeout))
    }

    /// Whether the certificates, names or keys do not match.
    pub(super) fn tls(&self) -> bool {
        matches!(self, Self::Http(error) if matches!(error.kind, HttpErrorKind::Tls))
    }

    /// Whether the host could not open a connection to the member: nothing listens there, or the SSH server does not allow it.
    pub(super) fn refused(&self) -> bool {
        matches!(self, Self::Http(error) if matches!(error.kind, HttpErrorKind::Refused))
    }

    /// Whether the member does not know our user, or the user lacks permissions; retrying does not help.
    pub(super) fn strange(&self) -> bool {
        matches!(self, Self::Stranger(_))
    }
}

/// A member's position in raft: applied index, term, and the cluster's ID.
pub(super) struct Position {
    pub(super) index: u64,
    pub(super) term: u64,
    pub(super) cluster: u64,
}

/// Reads a number from a header of an answer.
fn header(answer: &HttpResponse, header: &'static str, radix: u32) -> Result<u64, ClientError> {
    let value = answer.headers.iter().find(|(name, _)| name.eq_ignore_ascii_case(header));
    let text = value.map(|(_, value)| value.as_str()).unwrap_or_default();
    let found = || text.chars().take(40).collect();
    u64::from_str_radix(text, radix).map_err(|_| ClientError::Header { header, found: found() })
}

/// Splits a URL without its scheme into host and port.
fn place(rest: &str) -> Option<(&str, &str)> {
    let (address, port) = rest.split('/').next()?.rsplit_once(':')?;
    Some((address.trim_start_matches('[').trim_end_matches(']'), port))
}

/// Returns the host names in https URLs.
pub(super) fn names(urls: &[String]) -> Vec<String> {
    let hosts = urls.iter().filter_map(|url| place(url.strip_prefix("https://")?));
    hosts.map(|(host, _)| host.to_owned()).collect()
}

impl Client {
    /// Returns a client for the member that listens at `url` on the host of `probe`; `None` if `url` is not a URL with a host and port.
    pub(super) fn new(probe: &Probe, url: &str, tls: Option<ClientTls>, login: Login) -> Option<Self> {
        let (scheme, rest) = url.split_once("://")?;
        let scheme = match scheme {
            "http" => Scheme::Http,
            "https" => Scheme::Https,
            _ => return None,
        };
        let (address, port) = place(rest)?;
        // Query a member that listens on all addresses through the host's loopback address.
        let address = if matches!(address, "0.0.0.0" | "::" | "") { "127.0.0.1" } else { address };
        let needs_grpc = tls.as_ref().is_some_and(|tls| tls.needs_grpc);
        let tls = tls.map(|ClientTls { ca_pem, server_pem, names, own, .. }| {
            let (cert_pem, key_pem) = own.unzip();
            // Other clients use the advertised name and check it; the certificate may or may not contain the listening address.
            let server_names = names.into_iter().chain([address.to_owned()]).collect();
            Tls { ca_pem, known_pem: Some(server_pem), cert_pem, key_pem, server_names }
        });
        let tls = if scheme == Scheme::Https { tls } else { None };
        let port = port.parse().ok()?;
        Some(Self {
            probe: probe.clone(),
            scheme,
            address: address.to_owned(),
            port,
            tls,
            name: None,
            login,
            needs_grpc,
            instead: grpc::Instead::default(),
        })
    }

    /// Returns a client for another member of the cluster, through this member's host, with the same certificates and the same user. `None` if that
    /// member advertises only loopback or unspecified addresses.
    pub(super) fn of_peer(&self, urls: &[String]) -> Option<Self> {
        let from_afar = |url: &&String| {
            let host = etcd_rules::host_of(url).unwrap_or("localhost");
            let is_own = |address: std::net::IpAddr| address.is_loopback() || address.is_unspecified();
            host != "localhost" && !host.parse().is_ok_and(is_own)
        };
        let url = urls.iter().find(from_afar)?;
        let (scheme, rest) = url.split_once("://")?;
        let (address, port) = place(rest)?;
        let scheme = if scheme == "https" { Scheme::Https } else { Scheme::Http };
        let tls = self.tls.clone().filter(|_| scheme == Scheme::Https);
        let tls = tls.map(|tls| Tls { known_pem: None, server_names: vec![address.to_owned()], ..tls });
        Some(Self {
            probe: self.probe.clone(),
            scheme,
            address: address.to_owned(),
            port: port.parse().ok()?,
            tls,
            name: None,
            login: self.login.clone(),
            needs_grpc: self.needs_grpc,
            instead: self.instead,
        })
    }

    /// Returns this client with that name in the `Host` header.
    pub(super) fn called(self, name: Option<String>) -> Self {
        Self { name, ..self }
    }

    /// Returns a client that reports a lost connection instead of retrying.
    pub(super) fn once(self) -> Self {
        Self { probe: self.probe.once(), ..self }
    }

    /// The member's address as a URL.
    pub(super) fn url(&self) -> String {
        let scheme = if self.secure() { "https" } else { "http" };
        let address = if self.address.contains(':') { format!("[{}]", self.address) } else { self.address.clone() };
        format!("{scheme}://{address}:{}", self.port)
    }

    /// The name of the member's host.
    pub(super) fn host(&self) -> &str {
        self.probe.name()
    }

    /// The probe of the member's host.
    pub(super) fn probe(&self) -> &Probe {
        &self.probe
    }

    /// Whether the connection uses TLS.
    pub(super) fn secure(&self) -> bool {
        self.scheme == Scheme::Https
    }

    /// The login that this client uses.
    pub(super) fn login(&self) -> &Login {
        &self.login
    }

    /// Whether the member has required a login.
    pub(super) fn has_auth(&self) -> bool {
        self.login.asked(&self.member())
    }

    /// Whether the certificate that quorate shows has a common name, on a port that has only the gateway.
    pub(super) fn shows_common_name(&self) -> bool {
        let shown = self.tls.as_ref().and_then(|tls| etcd_rules::certificates(tls.cert_pem.as_ref()?).ok());
        !self.instead.has_grpc && shown.is_some_and(|chain| chain.first().is_some_and(|own| own.common_name.is_some()))
    }

    /// Whether a member that requires client certificates can accept the one that quorate shows.
    pub(super) fn shows_clients_certificate(&self) -> bool {
        let shown = self.tls.as_ref().and_then(|tls| tls.ca_pem.as_ref().zip(tls.cert_pem.as_ref()));
        shown.is_none_or(|(ca, cert)| Tls::takes_client(ca, cert))
    }

    /// The common name of the member's own certificate.
    pub(super) fn own_common_name(&self) -> Option<String> {
        let own = etcd_rules::certificates(self.tls.as_ref()?.known_pem.as_ref()?).ok()?;
        own.into_iter().next()?.common_name
    }

    /// The key under which the member's token is stored.
    fn member(&self) -> String {
        format!("{} {}:{}", self.host(), self.address, self.port)
    }

    fn request(&self, method: &str, path: &str, deadline: Duration) -> HttpRequest {
        let mut request = HttpRequest::get(self.scheme, &self.address, self.port, path);
        request.method = method.to_owned();
        request.question = matches!(method, "GET" | "HEAD");
        request.deadline = deadline;
        request.tls = self.tls.clone();
        request
    }

    async fn ask(&self, path: &str, deadline: Duration, cap: usize) -> Result<HttpResponse, ClientError> {
        let mut request = self.request("GET", path, deadline);
        request.cap = cap;
        self.perform(request).await
    }

    async fn get(&self, path: &str) -> Result<HttpResponse, ClientError> {
        self.ask(path, QUESTION, 1024 * 1024).await
    }

    /// Sends JSON to change the member list; a member answers once the others have agreed.
    pub(super) async fn send(
        &self,
        method: &str,
        path: &str,
        body: &serde_json::Value,
    ) -> Result<HttpResponse, ClientError> {
        let started = Instant::now();
        loop {
            let answer = self.json(method, path, body, CHANGE).await?;
            // A member refuses changes until it has been connected to the others for 5 s, as after a restart.
            let is_early = answer.status >= 500 && String::from_utf8_lossy(&answer.body).contains("unhealthy cluster");
            if !is_early || started.elapsed() > CHANGE {
                return Ok(answer);
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    async fn json(
        &self,
        method: &str,
        path: &str,
        body: &serde_json::Value,
        deadline: Duration,
    ) -> Result<HttpResponse, ClientError> {
        self.perform(self.with_json(method, path, body, deadline)).await
    }

    fn with_json(&self, method: &str, path: &str, body: &serde_json::Value, deadline: Duration) -> HttpRequest {
        let mut request = self.request(method, path, deadline);
        request.headers = vec![("Content-Type".to_owned(), "application/json".to_owned())];
        request.body = body.to_string().into_bytes();
        request
    }

    /// `/version`.
    pub(super) async fn version(&self) -> Result<VersionAnswer, ClientError> {
        Ok(etcd_rules::from_version_body(&self.get("/version").await?.body)?)
    }

    /// Queries `/health`, for members with the v2 API. It takes at least a quarter of a second, since it waits for the applied index to move (etcd
    /// v2.0.5, v2.2.5, v2.3.8 etcdserver/etcdhttp/client.go and api/v2http/client.go, read 2026-11-28). So it is queried once at the end of a wait,
    /// and not in each look at the cluster.
    pub(super) async fn health(&self) -> Result<Health, ClientError> {
        let answer = self.get("/health").await?;
        Ok(etcd_rules::health(answer.status, &answer.body)?)
    }

    /// Reads the index and term from the headers of the store's root. The body may be long, so this requests only the headers.
    pub(super) async fn position(&self) -> Result<Position, ClientError> {
        let answer = self.perform(self.request("HEAD", "/v2/keys/", QUESTION)).await?;
        Ok(Position {
            index: header(&answer, "X-Raft-Index", 10)?,
            term: header(&answer, "X-Raft-Term", 10)?,
            cluster: header(&answer, "X-Etcd-Cluster-Id", 16)?,
        })
    }

    /// Makes one call to the gateway. A member that has not fully started accepts the connection and does not answer.
    pub(super) async fn call(
        &self,
        prefix: &str,
        method: &str,
        body: &serde_json::Value,
    ) -> Result<HttpResponse, ClientError> {
        self.json("POST", &format!("{prefix}/{method}"), body, QUESTION).await
    }

    /// Makes a gateway call that changes nothing, so it can be repeated after a lost connection.
    pub(super) async fn question(
        &self,
        prefix: &str,
        method: &str,
        body: &serde_json::Value,
    ) -> Result<HttpResponse, ClientError> {
        let mut request = self.with_json("POST", &format!("{prefix}/{method}"), body, QUESTION);
        request.question = true;
        self.perform(request).await
    }

    /// Whether there is a user of that name with the role root.
    pub(super) async fn has_root(&self, user: &str) -> Result<bool, ClientError> {
        let Api::V3 { prefix } = etcd_rules::api(&self.version().await?) else { return Err(ClientError::NoV3) };
        let answer = self.question(prefix, "auth/user/get", &json!({ "name": user })).await?;
        Ok(etcd_rules::has_root(answer.status, &answer.body))
    }

    /// Defragments the member's database. Until this is finished the member answers no other request, and it answers this one only at the end.
    pub(super) async fn defragment(&self, prefix: &str, deadline: Duration) -> Result<HttpResponse, ClientError> {
        self.json("POST", &format!("{prefix}/maintenance/defragment"), &json!({}), deadline).await
    }

    /// Disarms an alarm in the whole cluster.
    pub(super) async fn disarm(&self, prefix: &str, alarm: &Alarm) -> Result<HttpResponse, ClientError> {
        let body = json!({ "action": "DEACTIVATE", "memberID": alarm.member.to_string(), "alarm": alarm.kind });
        self.send("POST", &format!("{prefix}/maintenance/alarm"), &body).await
    }

    /// Validates or enables a downgrade to the version's minor.
    pub(super) async fn downgrade(&self, action: &str, version: &semver::Version) -> Result<(), ClientError> {
        let Api::V3 { prefix } = etcd_rules::api(&self.version().await?) else { return Err(ClientError::NoV3) };
        let path = format!("{prefix}/maintenance/downgrade");
        let body = etcd_rules::downgrade_to(action, version);
        let answer = self.json("POST", &path, &body, CHANGE).await?;
        Ok(etcd_rules::downgrade_taken(answer.status, &answer.body)?)
    }

    /// Reads through raft: this member and a quorum answer together.
    pub(super) async fn read(&self) -> Result<(), ClientError> {
        match etcd_rules::api(&self.version().await?) {
            Api::V2 => self.read_v2().await,
            Api::V3 { prefix } => self.read_v3(prefix).await,
        }
    }

    async fn read_v2(&self) -> Result<(), ClientError> {
        let answer = self.get(&format!("{ABSENT_KEY}?quorum=true")).await?;
        Ok(etcd_rules::read_probe(answer.status, &answer.body)?)
    }

    async fn read_v3(&self, prefix: &str) -> Result<(), ClientError> {
        let answer = self.question(prefix, "kv/range", &etcd_rules::absent_key()).await?;
        Ok(etcd_rules::gateway_read(answer.status, &answer.body)?)
    }

    /// Counts the keys in this member's v3 store at a revision; `None` if that revision has been compacted.
    pub(super) async fn keys_at(&self, revision: u64) -> Result<Option<KeyCount>, ClientError> {
        let Api::V3 { prefix } = etcd_rules::api(&self.version().await?) else { return Err(ClientError::NoV3) };
        let answer =
            self.json("POST", &format!("{prefix}/kv/range"), &etcd_rules::keys_at(revision), WHOLE_STORE).await?;
        Ok(etcd_rules::gateway_count(answer.status, &answer.body)?)
    }

    /// Returns the hash of this member's keys at a revision; `None` if the member cannot compute it. The member reads all keys for it.
    pub(super) async fn key_hash(&self, revision: u64) -> Result<Option<KeyHash>, ClientError> {
        let Api::V3 { prefix } = etcd_rules::api(&self.version().await?) else { return Err(ClientError::NoV3) };
        let path = format!("{prefix}/maintenance/hashkv");
        let body = etcd_rules::key_hash_at(revision);
        let answer = self.json("POST", &path, &body, WHOLE_STORE).await?;
        Ok(etcd_rules::key_hash(answer.status, &answer.body)?)
    }

    /// Grants a lease of the v3 store and returns its ID.
    pub(super) async fn lease(&self, prefix: &str, seconds: u64) -> Result<u64, ClientError> {
        let answer = self.call(prefix, "lease/grant", &etcd_rules::lease_of(seconds)).await?;
        Ok(etcd_rules::lease_granted(answer.status, &answer.body)?)
    }

    /// Counts the keys of the whole v2 store and returns the store's index at that very moment: both are read under one lock (etcd v2.0.5
    /// store/store.go, `Get`, read 2026-11-28). Under load, the keys would be some writes ahead of an index that was read earlier.
    pub(super) async fn keys(&self, deadline: Duration) -> Result<(KeyCount, u64), ClientError> {
        let answer = self.ask("/v2/keys/?recursive=true&sorted=false", deadline, STORE_CAP).await?;
        Ok((etcd_rules::count_keys(answer.status, &answer.body)?, header(&answer, "X-Etcd-Index", 10)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_request_names_the_address_once_and_no_path() {
        let said = |kind, text: &str| {
            let url = "http://10.0.0.1:2379/v3/maintenance/status".to_owned();
            let error =
                HttpError { host: "h1".to_owned(), method: "POST".to_owned(), url, kind, text: text.to_owned() };
            ClientError::Http(Box::new(error)).to_string()
        };
        assert_eq!(said(HttpErrorKind::Refused, "cannot connect to 10.0.0.1:2379"), "cannot connect to 10.0.0.1:2379");
        assert_eq!(said(HttpErrorKind::Timeout, "no answer"), "http://10.0.0.1:2379: no answer");
    }
}
