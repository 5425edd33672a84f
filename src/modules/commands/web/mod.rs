//! HTTP requests of modules, sent through the session's tunnel, so that the host's own network is used and the host needs no client program.
//!
//! Differs from Ansible: `ciphers` has no effect; the files of `client_cert` and `client_key` are on the control machine, so that no key has to
//! be on the host; a password is sent only with basic authentication, and not to the server that another one redirects to.

mod jar;
mod surroundings;
mod target;
#[cfg(test)]
pub(crate) mod tests;

use std::io::Read as _;
use std::path::PathBuf;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::read::MultiGzDecoder;
use secrecy::SecretString;
use serde_json::Value;
use tempfile::NamedTempFile;

use crate::contract::row::{Argument, Shape};
use crate::events::Fault;
use crate::remote::{
    HttpError, HttpErrorKind, HttpProxy, HttpRequest, HttpResponse, HttpRoute, HttpSink, Scheme, ServerCheck, Tls,
};
use crate::writing::local;
use crate::writing::results::warn_once;
use crate::{Call, Failure};
use jar::Jar;
pub(crate) use surroundings::Surroundings;
pub(crate) use target::{Target, file_name};

/// The maximum size in bytes of a response that is kept in memory.
pub(crate) const CAP: usize = 16 * 1024 * 1024;
/// How often a request may be redirected; Python's limit.
const REDIRECTS: usize = 10;
/// The slowest link over which a body is sent: for each of these portions the request may take one more second.
const BYTES_PER_S: usize = 64 * 1024;

/// Whether the server's certificate is checked.
pub(crate) const VALIDATE_CERTS: Argument =
    Argument::new("validate_certs", Shape::Bool, "check the server's certificate; `no` causes a warning")
        .default("yes");

/// The arguments that all modules with a URL share.
pub(crate) const ARGUMENTS: [Argument; 12] = [
    Argument::new("headers", Shape::Mapping, "additional headers"),
    Argument::new("http_agent", Shape::Text, "the `User-Agent` header").default("ansible-httpget"),
    Argument::new("unredirected_headers", Shape::List, "headers that are not sent after a redirect"),
    Argument::new("force_basic_auth", Shape::Bool, "send the password with the first request").default("no"),
    Argument::new("use_netrc", Shape::Bool, "use the passwords in the host's ~/.netrc").default("yes"),
    Argument::new("use_proxy", Shape::Bool, "use the proxy that the host's environment names for the URL")
        .default("yes"),
    Argument::new("decompress", Shape::Bool, "decompress a response that was compressed with gzip").default("yes"),
    Argument::new("client_cert", Shape::Path, "a local file with the client certificate, in PEM"),
    Argument::new("client_key", Shape::Path, "a local file with the certificate's key, in PEM"),
    VALIDATE_CERTS,
    Argument::new(
        "ciphers",
        Shape::List,
        "has no effect but a warning: quorate offers the safe ciphers of TLS 1.2 and 1.3",
    ),
    Argument::new("use_gssapi", Shape::Bool, "authenticate with Kerberos")
        .default("no")
        .refused("quorate supports only basic authentication"),
];

/// Which redirects are followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Follow {
    None,
    /// Those of GET and HEAD.
    Safe,
    All,
    /// Those that Python follows by default; the next request is always a GET or HEAD.
    Python,
}

/// A request, apart from its URL.
#[derive(Clone, Debug, Default)]
pub(crate) struct Order {
    pub(crate) method: String,
    pub(crate) body: Vec<u8>,
    /// More headers than those of the task.
    pub(crate) headers: Vec<(String, String)>,
}

impl Order {
    /// Asks only for what is newer than the file that is there, which was changed at `since`; with `force`, for everything, and not from a cache.
    pub(crate) fn newer_than(&mut self, since: Option<i64>, force: bool) {
        if force {
            self.headers.push(("Cache-Control".to_owned(), "no-cache".to_owned()));
        } else if let Some(time) = since.and_then(|since| jiff::Timestamp::from_second(since).ok()) {
            let time = time.strftime("%a, %d %b %Y %H:%M:%S GMT").to_string();
            self.headers.push(("If-Modified-Since".to_owned(), time));
        }
    }
}

/// An answer, whatever its status.
pub(crate) struct Answer {
    pub(crate) response: HttpResponse,
    /// The URL that answered in the end.
    pub(crate) target: Target,
    pub(crate) redirected: bool,
    /// Whether the server redirected so often that the last redirect was not followed.
    pub(crate) endless: bool,
    /// The cookies that this answer and those before it have set.
    pub(crate) cookies: Vec<(String, String)>,
}

impl Answer {
    /// Returns a header of the answer.
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.response.headers.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// Returns the file name that the server gives in a `Content-Disposition` header, without folders.
    pub(crate) fn named(&self) -> Option<String> {
        let header = self.header("content-disposition")?;
        let value = header.split(';').find_map(|part| part.trim().strip_prefix("filename="))?;
        let name = value.trim_matches('"').rsplit('/').next()?;
        (!name.is_empty()).then(|| name.to_owned())
    }

    /// Returns the answer's size, or its status if that is not a success, as Ansible shows them.
    pub(crate) fn summary(&self) -> String {
        let status = self.response.status;
        if (200..300).contains(&status) {
            return format!("OK ({} bytes)", self.header("content-length").unwrap_or("unknown"));
        }
        let reason = hyper::StatusCode::from_u16(status).ok().and_then(|status| status.canonical_reason());
        let endless = if self.endless { format!(", after {REDIRECTS} redirects") } else { String::new() };
        format!("HTTP Error {status}: {}{endless}", reason.unwrap_or("no reason given"))
    }
}

/// Returns what is at a URL, for modules that take one in place of a text. Nothing is written to the host, so a check run may do it too.
pub(crate) async fn page(call: &Call<'_>, url: &str) -> Result<Vec<u8>, Failure> {
    let order = Order { method: "GET".to_owned(), ..Order::default() };
    let answer = Client::of(call, url, Follow::Python).await?.send(url, order, None).await?;
    match answer.response.status {
        200 => Ok(answer.response.body),
        status => {
            let what = format!("{}: the server answered with status {status}", answer.target.shown);
            Err(Failure::on(Fault::Failed, call.host, what))
        }
    }
}

/// Sends the requests of one task.
pub(crate) struct Client<'c> {
    call: &'c Call<'c>,
    follow: Follow,
    headers: Vec<(String, String)>,
    host: Surroundings,
    jar: Jar,
}

impl<'c> Client<'c> {
    /// Reads the arguments of the call and the settings of the host.
    pub(crate) async fn of(call: &'c Call<'c>, url: &str, follow: Follow) -> Result<Self, Failure> {
        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
        let given = call.args.get("headers").and_then(Value::as_object).into_iter().flatten();
        let mut headers: Vec<_> = given.map(|(name, value)| (name.clone(), text(value))).collect();
        let mut usual = |name: &str, value: &str| {
            if !headers.iter().any(|(known, _)| known.eq_ignore_ascii_case(name)) {
                headers.push((name.to_owned(), value.to_owned()));
            }
        };
        usual("User-Agent", call.text("http_agent").unwrap_or("ansible-httpget"));
        // Servers may send compressed responses all the same.
        usual("Accept-Encoding", "identity");
        let authorities = url.starts_with("https:") && call.text("ca_path").is_none() && is_checked(call);
        Ok(Self {
            call,
            follow,
            headers,
            host: Surroundings::ask(&call.probe, authorities).await?,
            jar: Jar::default(),
        })
    }

    /// Sends the request and follows redirects; the body of a successful answer goes to the sink, if there is one.
    pub(crate) async fn send(
        &mut self,
        url: &str,
        mut order: Order,
        mut sink: Option<HttpSink<'_>>,
    ) -> Result<Answer, Failure> {
        let first = Target::from_url(url).map_err(|why| Failure::new(Fault::Failed, why))?;
        let mut target = first.clone();
        let mut redirected = 0;
        let mut authorized = self.call.flag("force_basic_auth");
        loop {
            let known = target.may_know_secrets_of(&first);
            let login = self.login(&target).filter(|_| known);
            let request = self.request(&target, &order, login.as_deref().filter(|_| authorized)).await?;
            let route = self.route(&target)?;
            let answer = match sink.as_deref_mut() {
                Some(sink) => self.call.probe.http_on_route(request, &route, Some(sink)).await,
                None => self.call.probe.http_on_route(request, &route, None).await,
            };
            let mut response = answer.map_err(|error| unanswered(&error))?;
            if self.call.flag("decompress") {
                unpack(&mut response)?;
            }
            self.jar.take(&response.headers, &target);
            if response.status == 401 && !authorized && login.is_some() {
                authorized = true;
                continue;
            }
            let elsewhere = target.shown != first.shown;
            let mut answer =
                Answer { response, target, redirected: elsewhere, endless: false, cookies: self.jar.all() };
            let Some(next) = self.next(&answer, &mut order)? else { return Ok(answer) };
            redirected += 1;
            if redirected > REDIRECTS {
                answer.endless = true;
                return Ok(answer);
            }
            if !next.may_know_secrets_of(&first) {
                self.headers.retain(|(name, _)| !name.eq_ignore_ascii_case("authorization"));
            }
            let kept = self.call.args.get("unredirected_headers").and_then(Value::as_array).into_iter().flatten();
            let kept: Vec<&str> = kept.filter_map(Value::as_str).collect();
            self.headers.retain(|(name, _)| !kept.iter().any(|kept| kept.eq_ignore_ascii_case(name)));
            target = next;
        }
    }

    /// Downloads to a temporary file of this machine, and decompresses the file if the task wants that. It is empty unless the status is a success.
    pub(crate) async fn save(&mut self, url: &str, order: Order) -> Result<(NamedTempFile, Answer), Failure> {
        let wrong = |error: std::io::Error| {
            Failure::new(Fault::Failed, format!("request failed: a temporary file on this machine: {error}"))
        };
        let file = NamedTempFile::new().map_err(wrong)?;
        let mut sink = tokio::fs::File::from_std(file.reopen().map_err(wrong)?);
        let answer = self.send(url, order, Some(&mut sink)).await?;
        let packed = answer.header("content-encoding").is_some_and(|coding| coding.ends_with("gzip"));
        if !packed || !self.call.flag("decompress") || !(200..300).contains(&answer.response.status) {
            return Ok((file, answer));
        }
        let unpacked = tokio::task::spawn_blocking(move || -> std::io::Result<NamedTempFile> {
            let mut unpacked = NamedTempFile::new()?;
            std::io::copy(&mut MultiGzDecoder::new(std::io::BufReader::new(file)), &mut unpacked)?;
            Ok(unpacked)
        });
        let unpacked = unpacked.await.map_err(|error| Failure::new(Fault::Bug, error.to_string()))?;
        Ok((unpacked.map_err(wrong)?, answer))
    }

    /// Returns the `Authorization` header for the target, if a user is known.
    fn login(&self, target: &Target) -> Option<String> {
        let user = self.call.text("url_username").filter(|user| !user.is_empty());
        let given = user.map(|user| (user.to_owned(), self.call.text("url_password").unwrap_or_default().to_owned()));
        let (user, password) = given.or_else(|| target.login.clone())?;
        Some(basic(&user, &password))
    }

    /// Returns how the target is reached: through the proxy that the host's environment names, unless the task says otherwise.
    fn route(&self, target: &Target) -> Result<HttpRoute, Failure> {
        let is_direct =
            self.call.args.get("use_proxy") == Some(&Value::Bool(false)) || self.call.text("unix_socket").is_some();
        Ok(HttpRoute {
            server: if is_checked(self.call) { ServerCheck::Checked } else { ServerCheck::Unchecked },
            proxy: self.host.proxy(target).filter(|_| !is_direct).map(proxy).transpose()?,
        })
    }

    async fn request(&mut self, target: &Target, order: &Order, login: Option<&str>) -> Result<HttpRequest, Failure> {
        let socket = self.call.text("unix_socket");
        let mut request = target.request();
        request.method.clone_from(&order.method);
        request.body.clone_from(&order.body);
        request.cap = CAP;
        request.deadline =
            self.call.args.get("timeout").and_then(Value::as_u64).map_or(Duration::from_secs(10), Duration::from_secs);
        request.deadline += Duration::from_secs((order.body.len() / BYTES_PER_S) as u64);
        request.headers = [self.headers.as_slice(), &order.headers].concat();
        let has = |request: &HttpRequest, name: &str| {
            request.headers.iter().any(|(known, _)| known.eq_ignore_ascii_case(name))
        };
        if let Some(cookies) = self.jar.header(target).filter(|_| !has(&request, "cookie")) {
            request.headers.push(("Cookie".to_owned(), cookies));
        }
        if let Some(socket) = socket {
            socket.clone_into(&mut request.address);
            if !has(&request, "host") {
                request.headers.push(("Host".to_owned(), target.place().to_owned()));
            }
        }
        let named = has(&request, "authorization");
        let netrc = || self.host.login(target).filter(|_| self.call.flag("use_netrc") && self.login(target).is_none());
        let login = login.map(ToOwned::to_owned).or_else(|| netrc().map(|(user, password)| basic(&user, &password)));
        if let Some(login) = login.filter(|_| !named) {
            request.headers.push(("Authorization".to_owned(), login));
        }
        if target.scheme == Scheme::Https {
            let server_names = if socket.is_some() { vec![target.address.clone()] } else { Vec::new() };
            request.tls = Some(Tls { server_names, ..self.tls().await? });
        }
        Ok(request)
    }

    /// Returns where the answer redirects to, if that is to be followed, and changes the request as it has to be for that.
    fn next(&self, answer: &Answer, order: &mut Order) -> Result<Option<Target>, Failure> {
        let status = answer.response.status;
        let Some(to) = answer.header("location").filter(|_| matches!(status, 301 | 302 | 303 | 307 | 308)) else {
            return Ok(None);
        };
        let safe = matches!(order.method.as_str(), "GET" | "HEAD");
        let followed = match self.follow {
            Follow::None => false,
            Follow::Safe => safe,
            Follow::All => true,
            Follow::Python => safe || (order.method == "POST" && status < 304),
        };
        if !followed {
            return Ok(None);
        }
        let next = answer.target.redirected(to);
        let next = next.map_err(|why| Failure::new(Fault::Failed, format!("request failed: redirected to {why}")))?;
        if status < 304 || self.follow == Follow::Python {
            order.body.clear();
            order.headers.retain(|(name, _)| !name.eq_ignore_ascii_case("content-type"));
            let becomes_get = self.follow == Follow::Python || status != 301 || order.method == "POST";
            if order.method != "HEAD" && becomes_get {
                "GET".clone_into(&mut order.method);
            }
        }
        Ok(Some(next))
    }

    async fn tls(&mut self) -> Result<Tls, Failure> {
        let read = |name: &str| {
            let path: PathBuf = local::find(self.call.playbook_dir, "files", name)?;
            std::fs::read(path).map_err(|error| Failure::new(Fault::Failed, format!("{name}: {error}")))
        };
        let cert_pem = self.call.text("client_cert").map(read).transpose()?;
        let key_pem = self.call.text("client_key").map(read).transpose()?;
        // The certificate's file may contain the key as well.
        let key_pem = key_pem.or_else(|| cert_pem.clone());
        let key_pem = key_pem.map(|key| SecretString::from(String::from_utf8_lossy(&key).into_owned()));
        if self.call.args.contains_key("ciphers") {
            warn_once(
                self.call,
                "ciphers",
                "`ciphers` has no effect: quorate offers the safe ciphers of TLS 1.2 and 1.3",
            )?;
        }
        if !is_checked(self.call) {
            let text = "`validate_certs: no`: the server's certificate is not checked, so others can read and change this request";
            warn_once(self.call, "validate_certs", text)?;
            return Ok(Tls { ca_pem: None, known_pem: None, cert_pem, key_pem, server_names: Vec::new() });
        }
        let ca_pem = match self.call.text("ca_path") {
            Some(name) => read(name)?,
            None => {
                if self.host.authorities.is_empty() {
                    self.host = Surroundings::ask(&self.call.probe, true).await?;
                }
                self.host.authorities.clone()
            }
        };
        if ca_pem.is_empty() {
            let what = "the host has no list of trusted authorities; install its package ca-certificates";
            return Err(Failure::new(Fault::Failed, what));
        }
        Ok(Tls { ca_pem: Some(ca_pem), known_pem: None, cert_pem, key_pem, server_names: Vec::new() })
    }
}

/// Reads the value of a variable such as `https_proxy`. No message quotes it, since it may contain a password.
fn proxy(url: &str) -> Result<HttpProxy, Failure> {
    let whole = if url.contains("://") { url.to_owned() } else { format!("http://{url}") };
    let Ok(Target { address, port, login, .. }) = Target::from_url(&whole) else {
        return Err(Failure::new(Fault::Failed, "the proxy in the host's environment is not an http:// URL"));
    };
    Ok(HttpProxy { address, port, authorization: login.map(|(user, password)| basic(&user, &password).into()) })
}

/// Whether the certificates of servers are checked, as they are for modules without `validate_certs`.
fn is_checked(call: &Call<'_>) -> bool {
    call.args.get("validate_certs") != Some(&Value::Bool(false))
}

/// Returns the value of an `Authorization` header.
pub(crate) fn basic(user: &str, password: &str) -> String {
    format!("Basic {}", STANDARD.encode(format!("{user}:{password}")))
}

/// Decompresses a body that is in memory.
fn unpack(response: &mut HttpResponse) -> Result<(), Failure> {
    let packed = response.headers.iter().any(|(name, value)| name == "content-encoding" && value.ends_with("gzip"));
    if !packed || response.body.is_empty() {
        return Ok(());
    }
    let mut plain = Vec::new();
    let mut reader = MultiGzDecoder::new(response.body.as_slice()).take(CAP as u64 + 1);
    let read = reader.read_to_end(&mut plain);
    read.map_err(|error| Failure::new(Fault::Failed, format!("request failed: the response is damaged: {error}")))?;
    if plain.len() > CAP {
        return Err(Failure::new(Fault::Failed, format!("request failed: the response is larger than {CAP} bytes")));
    }
    response.body = plain;
    Ok(())
}

fn unanswered(error: &HttpError) -> Failure {
    let fault = if matches!(error.kind, HttpErrorKind::Lost(_)) { Fault::Unreachable } else { Fault::Failed };
    Failure::new(fault, format!("request failed: {}", error.text))
}
