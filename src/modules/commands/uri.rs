//! `uri`: sends one HTTP request through the session's tunnel to an address that the host can reach; the host needs neither curl nor Python.
//!
//! Differs from Ansible: see `web` for certificates and passwords; `ca_path` is a file of the control machine; the user who logs in must be
//! allowed to use the `unix_socket`, even with `become`; a response without `dest` is at most 16 MiB, and a file that is sent 256 MiB; headers with the
//! name of one of Ansible's own return values are left out of the result; texts in other character sets than UTF-8 and Latin-1 are read as UTF-8.

use std::path::Path;
use std::time::Instant;

use serde_json::{Map, Value};

use crate::events::Fault;
use crate::inventory::{Node, NodeValue, Problem};
use crate::transport::BoxFuture;

use crate::commands::web::{self, Answer, Client, Follow, Target};
use crate::contract::row::{Argument, CheckMode, NamedBy, RoleFile, Row, Shape, joined};
use crate::writing::attributes::{FILE, check_written, remote_path};
use crate::writing::local;
use crate::writing::results::exact_json;
use crate::{Call, Failure, Module, Outcome, PathKind};
use saved::Saved;

mod multipart;
mod request;
mod saved;

/// Return values that the engine or this module uses: a header must not be mistaken for one.
const OURS: &[&str] = &[
    "ansible_facts",
    "attempts",
    "censored",
    "changed",
    "content",
    "cookies",
    "cookies_string",
    "delta",
    "diff",
    "elapsed",
    "end",
    "exception",
    "failed",
    "failed_when_result",
    "finished",
    "invocation",
    "item",
    "json",
    "msg",
    "path",
    "rc",
    "redirected",
    "results",
    "skip_reason",
    "skipped",
    "start",
    "started",
    "status",
    "stderr",
    "stdout",
    "timedout",
    "unreachable",
    "url",
    "warnings",
];

const OWN: [Argument; 18] = [
    Argument::new("url", Shape::Text, "the http or https URL, as the host itself would reach it").required(),
    Argument::new("method", Shape::Text, "the HTTP method").default("GET"),
    Argument::new("status_code", Shape::List, "the status codes that count as success").default("200"),
    Argument::new("body", Shape::Any, "the request body"),
    Argument::new("body_format", Shape::Text, "the encoding of a body that is not text")
        .choices(&["form-multipart", "form-urlencoded", "json", "raw"])
        .default("raw"),
    Argument::new("return_content", Shape::Bool, "return the body of a successful response too").default("no"),
    Argument::new("timeout", Shape::Int, "the time limit of each request in seconds").default("30"),
    Argument::new("url_username", Shape::Text, "user name for basic authentication").aliases(&["user"]),
    Argument::new("url_password", Shape::Text, "password for basic authentication").aliases(&["password"]).secret(),
    Argument::new("follow_redirects", Shape::Text, "which redirects to follow; `safe` means those of GET and HEAD")
        .choices(&["all", "no", "none", "safe", "urllib2", "yes"])
        .default("safe"),
    Argument::new("ca_path", Shape::Path, "a local file with the authorities to trust, in PEM"),
    Argument::new(
        "dest",
        Shape::Path,
        "where the host keeps the response; in a folder, the file is named by the server or the URL",
    ),
    Argument::new("force", Shape::Bool, "request the file even if `dest` is newer, and not from a cache").default("no"),
    Argument::new("src", Shape::Path, "the file to send, in place of `body`"),
    Argument::new("remote_src", Shape::Bool, "files to send are on the host, not on the control machine").default("no"),
    Argument::new("creates", Shape::Path, "a path or glob pattern; if it exists, nothing is sent"),
    Argument::new("removes", Shape::Path, "a path or glob pattern; if it does not exist, nothing is sent"),
    Argument::new("unix_socket", Shape::Path, "the host's Unix socket on which the server listens"),
];

/// The table row of `uri`.
pub const ROW: Row = Row {
    arguments: &joined::<39>(&joined::<30>(&OWN, &web::ARGUMENTS), &FILE),
    one_of: &[(&["body", "src"], false)],
    returns: &[
        ("status", "the status code; -1 if there was no response"),
        ("url", "the final URL, after redirects"),
        ("content", "the body as text, if requested or if the request failed"),
        ("json", "the body, if its content type is JSON"),
        ("elapsed", "the duration in seconds"),
        ("redirected", "whether a redirect was followed"),
        ("msg", "a short summary of the response"),
        ("cookies", "the cookies that the server has set, by name"),
        ("cookies_string", "the cookies, as the header `Cookie` of a later request needs them"),
        ("path", "with `dest`: the file on the host, whose owner, mode and size are returned too"),
    ],
    check: CheckMode::Skipped("remote module (uri) does not support check mode"),
    preflight_local: Some(preflight),
    role_files: &[RoleFile::new("src", "files"), RoleFile::new("body", "files").named_by(NamedBy::Fields("filename"))],
    module: Some(&Uri),
    ..Row::new("uri", "sends one HTTP request from the host's point of view")
};

struct Uri;

impl Module for Uri {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let began = Instant::now();
            let good = good(&call)?;
            if let Some(why) = spared(&call).await? {
                let result = Map::from_iter([("stdout".to_owned(), Value::from(why))]);
                return Ok(Outcome { result, ..Outcome::default() });
            }
            let url = call.text("url").unwrap_or_default();
            let mut order = request::order(&call).await?;
            let mut saved = Saved::look(&call).await?;
            order.newer_than(saved.as_ref().and_then(Saved::since), call.flag("force"));
            let follow = match call.text("follow_redirects") {
                Some("all" | "yes") => Follow::All,
                Some("no" | "none") => Follow::None,
                Some("urllib2") => Follow::Python,
                _ => Follow::Safe,
            };
            let answer = async {
                let mut client = Client::of(&call, url, follow).await?;
                match &mut saved {
                    Some(saved) => saved.receive(&mut client, url, order).await,
                    None => client.send(url, order, None).await,
                }
            };
            match answer.await {
                Ok(answer) => told(&call, answer, saved, &good, began).await,
                Err(failure) => Err(unanswered(&call, failure, &good, began)),
            }
        })
    }

    /// The files for TLS are on the control machine.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        matches!(argument, "ca_path" | "client_cert" | "client_key").then_some(PathKind::Elsewhere)
    }
}

/// Returns why nothing is to be sent, if `creates` or `removes` say so.
async fn spared(call: &Call<'_>) -> Result<Option<String>, Failure> {
    for (name, there, words) in [("creates", true, "exists"), ("removes", false, "does not exist")] {
        if let Some(path) = remote_path(call, name)?
            && call.probe.is_there(&path).await? == there
        {
            return Ok(Some(format!("skipped, since '{path}' {words}")));
        }
    }
    Ok(None)
}

/// Checks before the run: local files and the URL.
fn preflight(args: &Node, dir: &Path) -> Vec<Problem> {
    let mut problems = check_written(args, &["dest", "creates", "removes", "unix_socket"]);
    if args.get("remote_src").is_none_or(|node| matches!(node.value, NodeValue::Bool(false))) {
        problems.extend(local::written(args, "src", "files", dir, false).and_then(Result::err));
    }
    for key in ["ca_path", "client_cert", "client_key"] {
        problems.extend(local::written(args, key, "files", dir, false).and_then(Result::err));
    }
    if let Some(node) = args.get("url")
        && let Some(text) = node.as_str().filter(|text| !crate::contract::arguments::is_template(text))
        && let Err(why) = Target::from_url(text)
    {
        problems.push(Problem::new(&node.place, why));
    }
    problems
}

/// The status codes that count as success.
fn good(call: &Call<'_>) -> Result<Vec<i64>, Failure> {
    let codes = call.args.get("status_code").and_then(Value::as_array).cloned().unwrap_or_default();
    let code = |value: &Value| {
        crate::contract::arguments::int(value)
            .ok_or_else(|| Failure::new(Fault::Failed, format!("uri: status_code {value} is not a number")))
    };
    codes.iter().map(code).collect()
}

async fn told(
    call: &Call<'_>,
    answer: Answer,
    saved: Option<Saved>,
    good: &[i64],
    began: Instant,
) -> Result<Outcome, Failure> {
    let mut kind = String::new();
    let mut result = Map::new();
    let fine = good.contains(&i64::from(answer.response.status));
    let summary = answer.summary();
    let mut changed = false;
    if let Some(saved) = &saved {
        changed = saved.keep(call, &answer, fine, &mut result).await?;
    }
    let pairs = answer.cookies.iter().map(|(name, value)| format!("{name}={value}"));
    result.insert("cookies_string".to_owned(), Value::from(pairs.collect::<Vec<_>>().join("; ")));
    let pairs = answer.cookies.into_iter().map(|(name, value)| (name, Value::from(value)));
    result.insert("cookies".to_owned(), Value::Object(pairs.collect()));
    let target = answer.target;
    let redirected = answer.redirected;
    let answer = answer.response;
    let url = &target.shown;
    for (name, mut value) in answer.headers {
        if name == "location" {
            value = target.redirected(&value).map_or(value, |to| to.shown);
        }
        if name == "content-type" {
            kind = value.to_ascii_lowercase();
        }
        let name = name.replace('-', "_");
        if OURS.contains(&name.as_str()) {
            continue;
        }
        match result.get_mut(&name) {
            Some(Value::String(text)) => text.push_str(&format!(", {value}")),
            _ => {
                result.insert(name, Value::from(value));
            }
        }
    }
    let media = kind.split(';').next().unwrap_or_default().trim();
    let subtype = media.split_once('/').map_or("", |(_, subtype)| subtype);
    let is_json = matches!(subtype.split_once('+').map_or(subtype, |(_, suffix)| suffix), "json" | "javascript");
    let wants_content = call.flag("return_content") || !fine;
    let body = match saved {
        Some(saved) if answer.body.is_empty() && (is_json || wants_content) => saved.body()?,
        _ => answer.body,
    };
    if is_json && let Some(json) = exact_json(&body) {
        result.insert("json".to_owned(), json);
    }
    if wants_content {
        result.insert("content".to_owned(), Value::from(decoded(&body, &kind)));
    }
    result.insert("status".to_owned(), Value::from(answer.status));
    result.insert("url".to_owned(), Value::from(url.as_str()));
    result.insert("redirected".to_owned(), Value::from(redirected));
    result.insert("elapsed".to_owned(), Value::from(began.elapsed().as_secs()));
    if fine {
        result.insert("msg".to_owned(), Value::from(summary));
        return Ok(Outcome { changed, result, ..Outcome::default() });
    }
    let what = format!("status code was {} and not {good:?}: {summary} ({url})", answer.status);
    let msg = format!("Status code was {} and not {good:?}: {summary}", answer.status);
    Err(Failure::on(Fault::Failed, call.host, what).with(result).registered_as(msg))
}

/// Returns a body as text: Latin-1 if its content type says so, or else UTF-8.
fn decoded(body: &[u8], kind: &str) -> String {
    let charset = kind.split(';').find_map(|part| part.trim().strip_prefix("charset="));
    match charset.map(|charset| charset.trim_matches('"')) {
        Some("iso-8859-1" | "latin-1" | "latin1") => body.iter().copied().map(char::from).collect(),
        _ => String::from_utf8_lossy(body).into_owned(),
    }
}

fn unanswered(call: &Call<'_>, failure: Failure, good: &[i64], began: Instant) -> Failure {
    let url = call.text("url").unwrap_or_default();
    let url = Target::from_url(url).map_or_else(|_| url.to_owned(), |target| target.shown);
    let introduction = format!("status code was -1 and not {good:?}: ");
    let msg = format!("Status code was -1 and not {good:?}: Request failed: {}", failure.cause.what);
    let failure = failure.amended(|cause| {
        *cause = std::mem::take(cause).quoted_on(call.host, &introduction).followed_by(&format!(" ({url})"));
    });
    let mut result = Map::from_iter([
        ("status".to_owned(), Value::from(-1)),
        ("url".to_owned(), Value::from(url)),
        ("redirected".to_owned(), Value::from(false)),
        ("elapsed".to_owned(), Value::from(began.elapsed().as_secs())),
    ]);
    if call.flag("return_content") {
        result.insert("content".to_owned(), Value::from(""));
    }
    // Only the messages of failed tasks are Ansible's.
    let failure = failure.with(result);
    if failure.fault == Fault::Failed { failure.registered_as(msg) } else { failure }
}

#[cfg(test)]
mod tests;
