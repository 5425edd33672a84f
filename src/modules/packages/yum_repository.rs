//! `yum_repository`: adds and removes repositories of yum and dnf.
//!
//! Differs from Ansible: comments, and the form of other repositories in the file, stay; passwords are left out of the diff.

use std::collections::BTreeMap;

use configparser::ini::Ini;
use serde_json::Value;

use crate::contract::row::{Argument, Retry, Row, Shape, joined};
use crate::events::{Diff, Fault};
use crate::transport::BoxFuture;
use crate::writing::attributes::{FILE, Wanted, check_written, needed_path};
use crate::writing::deliver::{Content, Delivery, exchange, failed};
use crate::writing::editing::text_of;
use crate::{Call, Failure, Module, Outcome};

/// The arguments that do not become options of the repository.
const ABOUT: [Argument; 5] = [
    Argument::new("name", Shape::Text, "the repository's ID").required(),
    Argument::new("description", Shape::Text, "the repository's display name; needed unless `state` is `absent`"),
    Argument::new("file", Shape::Text, "the name of the file without `.repo`, if it is not the ID"),
    Argument::new("reposdir", Shape::Path, "the folder of the files").default("/etc/yum.repos.d"),
    Argument::new("state", Shape::Text, "whether the repository is there")
        .choices(&["absent", "present"])
        .default("present"),
];

/// The arguments that are options of the repository, under the same names (`man yum.conf`, `man dnf.conf`).
const OPTIONS: [Argument; 34] = [
    Argument::new("bandwidth", Shape::Text, "the bandwidth in bytes per second, of which `throttle` is a part"),
    Argument::new("baseurl", Shape::List, "the URLs of the repository"),
    Argument::new("cost", Shape::Text, "how much the repository costs compared with others"),
    Argument::new("countme", Shape::Bool, "let the server count this host once a week"),
    Argument::new("deltarpm_percentage", Shape::Text, "the size in percent above which deltas are not used"),
    Argument::new("enabled", Shape::Bool, "use the repository"),
    Argument::new("enablegroups", Shape::Bool, "use the repository's groups of packages"),
    Argument::new("exclude", Shape::List, "packages that are ignored, with patterns").aliases(&["excludepkgs"]),
    Argument::new("failovermethod", Shape::Text, "the order in which the URLs are tried")
        .choices(&["priority", "roundrobin"]),
    Argument::new("gpgcheck", Shape::Bool, "check the signatures of packages"),
    Argument::new("gpgkey", Shape::List, "the URLs of the keys"),
    Argument::new("include", Shape::Text, "a file with more settings"),
    Argument::new("includepkgs", Shape::List, "the only packages that are used, with patterns"),
    Argument::new("ip_resolve", Shape::Text, "the version of IP").choices(&["4", "6", "IPv4", "IPv6", "whatever"]),
    Argument::new("metadata_expire", Shape::Text, "how long the lists are valid: seconds, or as in `6h`"),
    Argument::new("metalink", Shape::Text, "the URL of a metalink file, which lists mirrors"),
    Argument::new("mirrorlist", Shape::Text, "the URL of a list of mirrors"),
    Argument::new("module_hotfixes", Shape::Bool, "use packages that modules would hide"),
    Argument::new("password", Shape::Text, "the password for the repository").secret(),
    Argument::new("priority", Shape::Text, "a number from 1 to 99; the lowest wins"),
    Argument::new("proxy", Shape::Text, "the URL of the proxy"),
    Argument::new("proxy_password", Shape::Text, "the password for the proxy").secret(),
    Argument::new("proxy_username", Shape::Text, "the user name for the proxy"),
    Argument::new("repo_gpgcheck", Shape::Bool, "check the signatures of the lists"),
    Argument::new("retries", Shape::Text, "how often a download is tried; 0 means no limit"),
    Argument::new("s3_enabled", Shape::Bool, "the repository is on S3"),
    Argument::new("skip_if_unavailable", Shape::Bool, "continue if the repository can't be reached"),
    Argument::new("sslcacert", Shape::Text, "the host's file or folder with authorities").aliases(&["ca_cert"]),
    Argument::new("sslclientcert", Shape::Text, "the host's file with the client certificate")
        .aliases(&["client_cert"]),
    Argument::new("sslclientkey", Shape::Text, "the host's file with the certificate's key").aliases(&["client_key"]),
    Argument::new("sslverify", Shape::Bool, "whether yum checks certificates").aliases(&["validate_certs"]),
    Argument::new("throttle", Shape::Text, "the bandwidth for downloads: bytes per second, or percent"),
    Argument::new("timeout", Shape::Text, "how many seconds to wait for a connection"),
    Argument::new("username", Shape::Text, "the user name for the repository"),
];

/// Why the arguments of [`GONE`] have no effect.
const FOR_YUM: &str = "has no effect: only yum had this option, and ansible-core 2.20 and later do not have it";

/// Arguments that playbooks for older systems still have.
const GONE: [Argument; 10] = [
    Argument::new("deltarpm_metadata_percentage", Shape::Text, FOR_YUM),
    Argument::new("gpgcakey", Shape::Text, FOR_YUM),
    Argument::new("http_caching", Shape::Text, FOR_YUM),
    Argument::new("keepalive", Shape::Text, FOR_YUM),
    Argument::new("keepcache", Shape::Text, FOR_YUM),
    Argument::new("metadata_expire_filter", Shape::Text, FOR_YUM),
    Argument::new("mirrorlist_expire", Shape::Text, FOR_YUM),
    Argument::new("protect", Shape::Text, FOR_YUM),
    Argument::new("ssl_check_cert_permissions", Shape::Text, FOR_YUM),
    Argument::new("ui_repoid_vars", Shape::Text, FOR_YUM),
];

/// The table row of `yum_repository`.
pub const ROW: Row = Row {
    arguments: &joined::<58>(&joined::<48>(&joined::<39>(&ABOUT, &OPTIONS), &FILE), &GONE),
    returns: &[("repo", "the repository's ID"), ("state", "`state` as given")],
    preflight_local: Some(|args, _| check_written(args, &["reposdir"])),
    begins_anew: Retry::Always,
    module: Some(&YumRepository),
    ..Row::new("yum_repository", "adds and removes repositories of yum and dnf")
};

struct YumRepository;

/// The options of a repository.
type Options = BTreeMap<String, String>;

impl Module for YumRepository {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let name = call.text("name").unwrap_or_default();
            let present = call.text("state") != Some("absent");
            let wanted = if present { Some(wanted(&call)?) } else { None };
            let folder = needed_path(&call, "reposdir")?;
            if call.probe.stat(&folder, true).await?.is_none_or(|stat| stat.kind != "directory") {
                return Err(failed(&call, &folder, "Repo directory does not exist"));
            }
            let file = format!("{}.repo", call.text("file").unwrap_or(name));
            let path = folder.child(&file);
            let mut path = path.ok_or_else(|| failed(&call, &folder, &format!("`{file}` is not a file name")))?;
            let there = call.probe.stat(&path, true).await?;
            let mut text = String::new();
            if there.is_some() {
                path = call.probe.canonical(&path).await?;
                text = text_of(&call, path.as_str(), call.probe.read(&path, LARGEST).await?)?;
            }
            let mut sections = sections(&text);
            let own = sections.iter().position(|(known, _)| *known == Some(name));
            let before = own.and_then(|at| sections.get(at)).map(|(_, text)| options(text));
            let mut outcome = Outcome::default();
            outcome.result.insert("repo".to_owned(), Value::from(name));
            outcome.result.insert("state".to_owned(), Value::from(if present { "present" } else { "absent" }));
            let new = if before == wanted {
                text.clone()
            } else {
                outcome.changed = true;
                if call.diff {
                    outcome.diff.push(Diff {
                        path: path.to_string(),
                        before: shown(name, before.as_ref()),
                        after: shown(name, wanted.as_ref()),
                    });
                }
                own.map(|at| sections.remove(at));
                let others = sections.iter().filter(|(_, text)| !text.trim().is_empty());
                let mut new: String = others.map(|(_, text)| format!("{}\n\n", text.trim_end())).collect();
                new.extend(wanted.as_ref().map(|wanted| written(name, wanted)));
                new
            };
            if new.trim().is_empty() {
                if let Some(change) = call.change.as_ref().filter(|_| there.is_some() && outcome.changed) {
                    change.remove(&path, false).await?;
                }
                return Ok(outcome);
            }
            let attributes = Wanted::of(&call)?;
            let content = Content::Bytes(new.into_bytes());
            let order = Delivery { dest: path, content, wanted: &attributes, replace: true, shown_source: None };
            let mut diff = Vec::new();
            let delivered = exchange(&call, order, there, &mut diff).await?;
            if !outcome.changed {
                outcome.diff = diff;
            }
            outcome.changed |= delivered.changed;
            Ok(outcome)
        })
    }
}

/// The maximum size of a file with repositories.
const LARGEST: usize = 4 << 20;

/// Returns the options that the task asks for.
fn wanted(call: &Call<'_>) -> Result<Options, Failure> {
    let wrong = |why: &str| Failure::new(Fault::Failed, format!("yum_repository: state is present but {why}"));
    if !["baseurl", "mirrorlist", "metalink"].into_iter().any(|name| call.args.contains_key(name)) {
        return Err(wrong("any of the following are missing: baseurl, mirrorlist, metalink"));
    }
    let description = call.text("description").ok_or_else(|| wrong("`description` is missing"))?;
    let mut options = Options::from_iter([("name".to_owned(), description.to_owned())]);
    for name in OPTIONS.iter().map(|argument| argument.name) {
        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), ToOwned::to_owned);
        let between = if matches!(name, "baseurl" | "gpgkey") { "\n" } else { " " };
        let value = match call.args.get(name) {
            None => continue,
            Some(Value::Bool(truth)) => u8::from(*truth).to_string(),
            Some(Value::Array(items)) => items.iter().map(text).collect::<Vec<_>>().join(between),
            Some(value) => text(value),
        };
        options.insert(name.to_owned(), value);
    }
    Ok(options)
}

/// Splits a file in front of each section; what is in front of the first one has no name.
fn sections(text: &str) -> Vec<(Option<&str>, &str)> {
    let mut starts = vec![0];
    let mut at = 0;
    for line in text.split_inclusive('\n') {
        if line.starts_with('[') && at > 0 {
            starts.push(at);
        }
        at += line.len();
    }
    starts.push(text.len());
    let section = |pair: &[usize]| {
        let text = text.get(*pair.first()?..*pair.last()?)?;
        let name = text.strip_prefix('[').and_then(|rest| rest.split_once(']')).map(|(name, _)| name);
        Some((name, text))
    };
    starts.windows(2).filter_map(section).collect()
}

/// Reads the options of a section, as Python's configparser does.
fn options(section: &str) -> Options {
    let mut ini = Ini::new_cs();
    ini.set_comment_symbols(&['#', ';']);
    ini.set_inline_comment_symbols(Some(&[]));
    ini.set_multiline(true);
    let read = ini.read(section.to_owned()).unwrap_or_default();
    let options = read.into_values().flatten();
    options.map(|(name, value)| (name.to_lowercase(), value.unwrap_or_default())).collect()
}

/// Returns the section as Python writes it.
fn written(name: &str, options: &Options) -> String {
    let lines = options.iter().map(|(name, value)| format!("{name} = {}\n", value.replace('\n', "\n\t")));
    format!("[{name}]\n{}\n", lines.collect::<String>())
}

/// Returns the section for a diff, without passwords.
fn shown(name: &str, options: Option<&Options>) -> String {
    let Some(options) = options else { return String::new() };
    let mut options = options.clone();
    for secret in OPTIONS.iter().filter(|argument| argument.secret) {
        if let Some(value) = options.get_mut(secret.name) {
            "********".clone_into(value);
        }
    }
    written(name, &options)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::Bench;

    #[tokio::test]
    async fn other_repositories_and_comments_stay() {
        let mut bench = Bench::new();
        let file = "# by hand\n[a]\nname=A # one\nbaseurl=http://a/\n  http://b/\n\n[b]\nname = B\n";
        bench.file("x.repo", file);
        let yaml = "{name: a, description: 'A # one', baseurl: [http://a/, http://b/], file: x, reposdir: $D}";
        assert!(!bench.ok(&ROW, yaml).await.changed && bench.read("x.repo") == file);
        let yaml = "{name: a, description: A, metalink: http://m/, password: hidden, gpgcheck: no, file: x, reposdir: $D, mode: '0600'}";
        let done = bench.converges(&ROW, yaml).await;
        let new =
            "# by hand\n\n[b]\nname = B\n\n[a]\ngpgcheck = 0\nmetalink = http://m/\nname = A\npassword = hidden\n\n";
        assert_eq!((bench.read("x.repo").as_str(), bench.mode("x.repo")), (new, 0o600));
        assert!(!format!("{:?}", done.diff).contains("hidden"), "{:?}", done.diff);
    }

    #[tokio::test]
    async fn a_file_without_repositories_goes() {
        let mut bench = Bench::new();
        bench.converges(&ROW, "{name: a, description: A, baseurl: http://a/, reposdir: $D}").await;
        bench.converges(&ROW, "{name: a, state: absent, reposdir: $D}").await;
        assert!(!bench.path("a.repo").exists());
        for wrong in [
            "{name: a, reposdir: $D}",
            "{name: a, baseurl: x, reposdir: $D}",
            "{name: a, state: absent, reposdir: $D/none}",
        ] {
            bench.fails(&ROW, wrong).await;
        }
    }
}
