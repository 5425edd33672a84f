//! `get_url`: downloads a file to a host. The host's own network is used, and nothing has to be installed there: quorate speaks HTTP itself, through a
//! tunnel of the session, keeps the file in a temporary one on the control machine, and uploads it.
//!
//! Differs from Ansible: see `web` for certificates and passwords; FTP is not supported; a diff is shown for small texts.

use std::time::Instant;

use percent_encoding::percent_decode_str;
use serde_json::{Map, Value};

use crate::events::Fault;
use crate::inventory::{Node, Problem};
use crate::remote::{RemotePath, Stat};
use crate::transport::BoxFuture;

use crate::commands::web::{self, Client, Follow, Order, Target, file_name};
use crate::contract::arguments::is_template;
use crate::contract::row::{Argument, Retry, Row, Shape, joined};
use crate::files::copy::BACKUP;
use crate::writing::attributes::{FILE, Sort, Wanted, check_written, describe, needed_path, remote_path, settle};
use crate::writing::deliver::{Content, Delivery, LocalFile, deliver, failed};
use crate::{Call, Failure, Module, Outcome, PathKind};
use checksum::Checksum;

mod checksum;

const OWN: [Argument; 9] = [
    Argument::new(
        "url",
        Shape::Text,
        "the URL, as the host itself would reach it: http, https, or file for one of its own files",
    )
    .required(),
    Argument::new("dest", Shape::Path, "the path on the host; in a folder, the file is named by the server or the URL")
        .required(),
    Argument::new("force", Shape::Bool, "download even if the file exists, and is newer or matches the checksum")
        .default("no"),
    BACKUP,
    Argument::new(
        "checksum",
        Shape::Text,
        "the expected checksum: `sha256:` followed by the digest, or by the URL of a list of checksums",
    ),
    Argument::new("timeout", Shape::Int, "how many seconds the server may be silent").default("10"),
    Argument::new("tmp_dest", Shape::Path, "a folder on the host; it must exist, but the download does not use it"),
    Argument::new("url_username", Shape::Text, "user name for basic authentication").aliases(&["username"]),
    Argument::new("url_password", Shape::Text, "password for basic authentication").aliases(&["password"]).secret(),
];

/// The table row of `get_url`.
pub const ROW: Row = Row {
    arguments: &joined::<30>(&joined::<21>(&OWN, &web::ARGUMENTS), &FILE),
    returns: &[
        ("dest", "the file on the host"),
        ("url", "the URL, without user and password"),
        ("status_code", "the status code of the response"),
        ("msg", "a short summary of the response"),
        ("checksum_src", "the SHA-1 of the download, in hex"),
        ("checksum_dest", "the SHA-1 of the file that was there before"),
        ("md5sum", "the MD5 of the download, in hex"),
        ("backup_file", "the new path of the replaced file"),
        ("elapsed", "the duration in seconds"),
        ("mode", "the permission bits, in octal"),
        ("owner", "the owner"),
        ("group", "the group"),
        ("uid", "the owner's UID"),
        ("gid", "the group's GID"),
        ("size", "the size in bytes"),
        ("state", "`file`"),
    ],
    preflight_local: Some(preflight),
    begins_anew: Retry::Unless("backup", &["true"]),
    module: Some(&GetUrl),
    ..Row::new("get_url", "downloads a file to the host, through the host's own network")
};

struct GetUrl;

impl Module for GetUrl {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let began = Instant::now();
            let dest = needed_path(&call, "dest")?;
            let url = call.text("url").unwrap_or_default().trim().to_owned();
            let mut known = Map::from_iter([
                ("dest".to_owned(), Value::from(dest.as_str())),
                ("url".to_owned(), Value::from(masked(&url))),
            ]);
            match download(&call, &url, dest, &mut known).await {
                Ok(mut outcome) => {
                    outcome.result.insert("elapsed".to_owned(), Value::from(began.elapsed().as_secs()));
                    Ok(outcome)
                }
                Err(mut failure) => {
                    known.insert("elapsed".to_owned(), Value::from(began.elapsed().as_secs()));
                    known.append(&mut failure.result);
                    Err(failure.with(known))
                }
            }
        })
    }

    /// The files for TLS are on the control machine.
    fn path_kind(&self, argument: &str, _: &Map<String, Value>) -> Option<PathKind> {
        matches!(argument, "client_cert" | "client_key").then_some(PathKind::Elsewhere)
    }
}

fn preflight(args: &Node, _: &std::path::Path) -> Vec<Problem> {
    let mut problems = check_written(args, &["dest", "tmp_dest"]);
    let mut check = |key: &str, check: &dyn Fn(&str) -> Result<(), String>| {
        if let Some(node) = args.get(key)
            && let Some(text) = node.as_str().filter(|text| !is_template(text) && !text.is_empty())
            && let Err(why) = check(text)
        {
            problems.push(Problem::new(&node.place, why));
        }
    };
    check("url", &|url| if url.starts_with("file:/") { Ok(()) } else { Target::from_url(url).map(drop) });
    check("checksum", &|text| checksum::split(text).map(drop));
    problems
}

/// What was downloaded.
struct Got {
    content: Content,
    /// Where the bytes are on this machine, if they are.
    local: Option<tempfile::NamedTempFile>,
    /// The name for a file in a folder.
    name: String,
    status: Value,
    msg: String,
}

impl Got {
    /// Returns the digest of the download, in hex.
    async fn digest(&self, call: &Call<'_>, algorithm: &str) -> Result<String, Failure> {
        match (&self.content, &self.local) {
            (Content::Remote(path, _), _) => checksum::of_remote(call, algorithm, path).await,
            (_, Some(file)) => checksum::of_local(algorithm, file.path()).await,
            (_, None) => Ok(String::new()),
        }
    }
}

/// What is at `dest` before the download.
enum Existing {
    Nothing,
    Folder,
    /// A file with the wanted checksum.
    Matching(Box<Stat>),
    /// A file that is replaced whatever its age.
    Outdated,
    /// A file that stays unless the server has a newer one than this time.
    ModifiedAt(i64),
}

/// Brings the file to the host unless it is there already. `known` collects the return values that a failure has too.
async fn download(
    call: &Call<'_>,
    url: &str,
    dest: RemotePath,
    known: &mut Map<String, Value>,
) -> Result<Outcome, Failure> {
    check_tmp_dest(call).await?;
    let wanted = Wanted::of(call)?;
    let sum = expected(call, url).await?;
    let existing = find_existing(call, &dest, sum.as_ref()).await?;
    if let Existing::Matching(stat) = &existing {
        return kept(call, &dest, stat, &wanted, known.clone()).await;
    }
    let Some(got) = fetch(call, url, &existing, known).await? else {
        // Not modified, or a check run, which only asks for the headers.
        let changed = known.remove("changed").is_some();
        return Ok(Outcome { changed, result: known.clone(), ..Outcome::default() });
    };
    let dest = match existing {
        Existing::Folder => in_folder(call, &dest, &got.name)?,
        _ => dest,
    };
    if let Some(sum) = sum.filter(|_| call.change.is_some()) {
        verify(call, url, &got, &sum, &dest).await?;
    }
    install(call, url, got, dest, &wanted).await
}

async fn check_tmp_dest(call: &Call<'_>) -> Result<(), Failure> {
    let Some(folder) = remote_path(call, "tmp_dest")? else { return Ok(()) };
    let msg = match call.probe.stat(&folder, true).await?.map(|stat| stat.kind) {
        Some("directory") => return Ok(()),
        Some(_) => format!("{folder} is a file but should be a directory."),
        None => format!("{folder} directory does not exist."),
    };
    Err(failed(call, &folder, "tmp_dest is not an existing folder").registered_as(msg))
}

/// Finds out what is at `dest`. Fails if its parent folder is missing.
async fn find_existing(call: &Call<'_>, dest: &RemotePath, sum: Option<&Checksum>) -> Result<Existing, Failure> {
    let Some(stat) = call.probe.stat(dest, true).await? else {
        if call.probe.stat(&dest.parent(), true).await?.is_none() {
            return Err(failed(call, dest, &format!("Destination {} does not exist", dest.parent())));
        }
        return Ok(Existing::Nothing);
    };
    if stat.kind == "directory" {
        return Ok(Existing::Folder);
    }
    if call.flag("force") {
        return Ok(Existing::Outdated);
    }
    let Some(sum) = sum else { return Ok(Existing::ModifiedAt(stat.mtime)) };
    let matches = checksum::of_remote(call, sum.algorithm, dest).await? == sum.digest;
    Ok(if matches { Existing::Matching(Box::new(stat)) } else { Existing::Outdated })
}

/// Gets the file from the host itself or from a server. Returns nothing if there is nothing to write.
async fn fetch(
    call: &Call<'_>,
    url: &str,
    existing: &Existing,
    known: &mut Map<String, Value>,
) -> Result<Option<Got>, Failure> {
    if url.starts_with("file:/") {
        return local_to_host(call, url).await.map(Some);
    }
    let since = match existing {
        Existing::ModifiedAt(time) => Some(*time),
        _ => None,
    };
    let force = call.flag("force") || matches!(existing, Existing::Outdated);
    from_server(call, url, since, force, known).await
}

fn in_folder(call: &Call<'_>, folder: &RemotePath, name: &str) -> Result<RemotePath, Failure> {
    folder.child(name).ok_or_else(|| failed(call, folder, &format!("`{name}` is not a valid name for a file in it")))
}

/// Checks that the download has the wanted checksum.
async fn verify(call: &Call<'_>, url: &str, got: &Got, sum: &Checksum, dest: &RemotePath) -> Result<(), Failure> {
    let found = got.digest(call, sum.algorithm).await?;
    if found != sum.digest {
        let what = format!("The checksum for {} did not match {}; it was {found}.", masked(url), sum.digest);
        return Err(failed(call, dest, &what));
    }
    Ok(())
}

/// Puts the download in its place on the host, and describes the result.
async fn install(call: &Call<'_>, url: &str, got: Got, dest: RemotePath, wanted: &Wanted) -> Result<Outcome, Failure> {
    let md5 = if call.change.is_some() { Value::from(got.digest(call, "md5").await?) } else { Value::Null };
    let old = call.probe.stat(&dest, true).await?.filter(|stat| stat.kind == "file");
    let before = if old.is_some() { Value::from(call.probe.sha1(&dest).await?) } else { Value::Null };
    let there = call.probe.stat(&dest, false).await?;
    let mut diff = Vec::new();
    let order = Delivery { dest, content: got.content, wanted, replace: true, shown_source: None };
    let mut done = deliver(call, order, &mut diff).await?;
    let sum = done.result.insert("checksum".to_owned(), Value::Null).unwrap_or_default();
    done.result.insert("checksum_src".to_owned(), sum);
    done.result.insert("checksum_dest".to_owned(), before);
    done.result.insert("msg".to_owned(), Value::from(got.msg));
    done.result.insert("url".to_owned(), Value::from(masked(url)));
    done.result.remove("checksum");
    if call.change.is_some() {
        done.result.insert("md5sum".to_owned(), md5);
        done.result.insert("status_code".to_owned(), got.status);
    } else {
        // A check run describes the file that is there, not the one that would be.
        done.result.retain(|name, _| !matches!(name.as_str(), "size" | "state"));
        if let Some(stat) = &there {
            describe(stat, &mut done.result);
        }
    }
    Ok(Outcome { changed: done.changed, result: done.result, diff, ..Outcome::default() })
}

/// Leaves a file that has the right contents, and sets only its attributes.
async fn kept(
    call: &Call<'_>,
    dest: &RemotePath,
    stat: &Stat,
    wanted: &Wanted,
    mut result: Map<String, Value>,
) -> Result<Outcome, Failure> {
    let mut diff = Vec::new();
    let attributes = wanted.with_umask(call).await?.for_file(Some(stat), Sort::File, None);
    let changed = settle(call, dest, stat, &attributes, &mut diff).await?;
    let changed = wanted.labels.settle(call, &[dest.to_string()], &mut diff).await? || changed;
    let after = if changed { call.probe.stat(dest, true).await? } else { None };
    describe(after.as_ref().unwrap_or(stat), &mut result);
    let msg = if changed { "file already exists but file attributes changed" } else { "file already exists" };
    result.insert("msg".to_owned(), Value::from(msg));
    result.insert("checksum_src".to_owned(), Value::Null);
    result.insert("checksum_dest".to_owned(), Value::Null);
    Ok(Outcome { changed, result, diff, ..Outcome::default() })
}

/// Returns the checksum that the file must have, if one is given.
async fn expected(call: &Call<'_>, url: &str) -> Result<Option<Checksum>, Failure> {
    let wrong = |why: String| Failure::new(Fault::Failed, why);
    let Some(text) = call.text("checksum").filter(|text| !text.is_empty()) else { return Ok(None) };
    let (algorithm, rest) = checksum::split(text).map_err(wrong)?;
    if !checksum::is_url(rest) {
        return Checksum::new(algorithm, rest).map(Some).map_err(wrong);
    }
    let list = if rest.starts_with("file:/") {
        call.probe.read(&path_of(rest)?, 1024 * 1024).await?
    } else {
        web::page(call, rest).await?
    };
    let name = file_name(url);
    let found = Checksum::listed(algorithm, &String::from_utf8_lossy(&list), &name);
    let missing = || wrong(format!("Unable to find a checksum for file '{name}' in '{}'", masked(rest)));
    found.ok_or_else(missing)?.map(Some).map_err(wrong)
}

/// Returns the path in a URL that starts with `file:`.
fn path_of(url: &str) -> Result<RemotePath, Failure> {
    let path = url.trim_start_matches("file:");
    let path = path.strip_prefix("//").unwrap_or(path);
    let path = percent_decode_str(path).decode_utf8_lossy().into_owned();
    let wrong = || Failure::new(Fault::Failed, format!("{url} has no absolute path without `..`"));
    RemotePath::from_absolute(&path).ok_or_else(wrong)
}

async fn local_to_host(call: &Call<'_>, url: &str) -> Result<Got, Failure> {
    let path = path_of(url)?;
    let Some(stat) = call.probe.stat(&path, true).await?.filter(|stat| stat.kind == "file") else {
        return Err(failed(call, &path, "there is no such file on the host"));
    };
    let msg = format!("OK ({} bytes)", stat.size);
    let name = path.name().to_owned();
    Ok(Got { content: Content::Remote(path, Box::new(stat)), local: None, name, status: Value::Null, msg })
}

/// Downloads to this machine. Returns nothing if there is nothing to write: the file was not modified, or this is a check run; `known` says more.
async fn from_server(
    call: &Call<'_>,
    url: &str,
    since: Option<i64>,
    force: bool,
    known: &mut Map<String, Value>,
) -> Result<Option<Got>, Failure> {
    let method = if call.change.is_some() { "GET" } else { "HEAD" };
    let mut order = Order { method: method.to_owned(), ..Order::default() };
    order.newer_than(since, force);
    // This stays if no server answers.
    known.insert("status_code".to_owned(), Value::from(-1));
    let (file, answer) = Client::of(call, url, Follow::Python).await?.save(url, order).await?;
    let status = answer.response.status;
    let msg = answer.summary();
    known.insert("status_code".to_owned(), Value::from(status));
    if !(200..300).contains(&status) {
        if status == 304 {
            known.insert("msg".to_owned(), Value::from(msg));
            return Ok(None);
        }
        known.insert("response".to_owned(), Value::from(msg.as_str()));
        return Err(Failure::on(Fault::Failed, call.host, format!("Request failed with msg {msg}")));
    }
    if call.change.is_none() {
        known.remove("status_code");
        known.insert("msg".to_owned(), Value::from(msg));
        known.insert("changed".to_owned(), Value::from(true));
        return Ok(None);
    }
    let name = answer.named().unwrap_or_else(|| answer.target.file_name());
    let content = Content::Local(LocalFile::look(file.path()).await?);
    Ok(Some(Got { content, local: Some(file), name, status: Value::from(status), msg }))
}

/// Returns the URL with stars instead of its user and password.
fn masked(url: &str) -> String {
    let Some((scheme, rest)) = url.split_once("://") else { return url.to_owned() };
    let (place, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    match place.rsplit_once('@') {
        Some((login, place)) if login.contains(':') => format!("{scheme}://****:****@{place}{path}"),
        Some((_, place)) => format!("{scheme}://****@{place}{path}"),
        None => url.to_owned(),
    }
}

#[cfg(test)]
mod tests;
