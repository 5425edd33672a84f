//! Backups in an S3-compatible store: what a URL may look like, and what is checked before the run.
//!
//! The client of the store is compiled with the feature `s3`. Without it, such a URL is refused.

#[cfg(not(feature = "s3"))]
mod absent;
#[cfg(feature = "s3")]
mod client;
#[cfg(feature = "s3")]
mod deposit;
#[cfg(feature = "s3")]
mod fetch;
#[cfg(test)]
#[cfg(feature = "s3")]
#[path = "store/tests.rs"]
mod server_tests;
#[cfg(feature = "s3")]
mod transit;

#[cfg(not(feature = "s3"))]
pub(crate) use absent::{Deposit, fetch};
#[cfg(feature = "s3")]
pub(crate) use deposit::Deposit;
#[cfg(feature = "s3")]
pub(crate) use fetch::fetch;

use std::fmt;

use crate::Failure;
use crate::contract::arguments::is_template;
use crate::events::Fault;
use crate::inventory::{Node, Problem};

/// The environment variables with the keys, both of which are required.
const KEYS: [&str; 2] = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"];
/// The environment variables with the store's URL, the more specific one first, as `object_store` reads them.
const ENDPOINTS: [&str; 3] = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "AWS_ENDPOINT"];
/// The environment variable that allows a store without TLS.
const ALLOW_HTTP: &str = "AWS_ALLOW_HTTP";

/// Whether this is a URL and not a path. A path that looks like one can be written as `./s3:x`.
pub(crate) fn is_url(text: &str) -> bool {
    text.contains("://") || text.starts_with("s3:")
}

/// A folder in a bucket: `s3://BUCKET/PREFIX`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Address {
    bucket: String,
    /// Without slashes at its ends; empty for the whole bucket.
    prefix: String,
}

impl Address {
    /// Parses a URL; the error says what is wrong with it.
    fn parse(url: &str) -> Result<Self, String> {
        let wrong = |what: &str| format!("expected s3://BUCKET/PREFIX, found `{url}`: {what}");
        let rest = url.strip_prefix("s3://").ok_or_else(|| wrong("it does not begin with s3://"))?;
        let (bucket, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        if bucket.is_empty() {
            return Err(wrong("it has no bucket"));
        }
        if !bucket.chars().all(|c| c.is_ascii_alphanumeric() || ".-_".contains(c)) {
            return Err(wrong("a bucket's name has only letters, digits, dots, hyphens and underscores"));
        }
        let prefix = prefix.strip_suffix('/').unwrap_or(prefix);
        let is_part = |part: &str| !matches!(part, "" | "." | "..") && !part.contains(|c: char| c.is_ascii_control());
        if !prefix.is_empty() && !prefix.split('/').all(is_part) {
            return Err(wrong("a part of the prefix is empty, `.` or `..`, or has a control character"));
        }
        Ok(Self { bucket: bucket.to_owned(), prefix: prefix.to_owned() })
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { bucket, prefix } = self;
        if prefix.is_empty() { write!(f, "s3://{bucket}") } else { write!(f, "s3://{bucket}/{prefix}") }
    }
}

/// The environment variables that configure the store's client.
#[derive(Clone, Default)]
pub(crate) struct Environment(Vec<(String, String)>);

impl Environment {
    /// Reads the variables of this process. An empty variable counts as unset.
    fn of_process() -> Self {
        let known =
            std::env::vars_os().filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
        Self(known.filter(|(name, value)| name.starts_with("AWS_") && !value.is_empty()).collect())
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// Returns what is missing for the client, and what to do about it.
    fn lack(&self) -> Option<(String, String)> {
        let missing: Vec<&str> = KEYS.into_iter().filter(|name| self.get(name).is_none()).collect();
        if !missing.is_empty() {
            let what = format!("the store's keys are missing: {} is not set", missing.join(" and "));
            let help = format!("set the environment variables {} for quorate", KEYS.join(" and "));
            return Some((what, help));
        }
        let endpoint = ENDPOINTS.into_iter().find(|name| self.get(name).is_some())?;
        let is_plain = self.get(endpoint).is_some_and(|url| url.to_ascii_lowercase().starts_with("http://"));
        let is_allowed = self.get(ALLOW_HTTP).is_some_and(|value| !matches!(value, "0" | "false" | "no" | "off"));
        (is_plain && !is_allowed).then(|| {
            let what = format!("{endpoint} is an http:// URL, so backups would be sent without encryption");
            (what, format!("use https://, or set {ALLOW_HTTP}=true"))
        })
    }
}

/// Returns why a store cannot be used, which is known before any host is contacted: the URL is wrong, quorate was built without the feature, or the
/// environment lacks something. The second text says what to do.
fn refusal(url: &str, environment: &Environment) -> Result<Address, (String, Option<String>)> {
    let address = Address::parse(url).map_err(|what| (what, None))?;
    if !cfg!(feature = "s3") {
        let what = "this quorate was built without support for S3-compatible stores".to_owned();
        let help = "install a package of quorate, which has it, or build it from a clone with `cargo install --path . --locked --features s3`";
        return Err((what, Some(help.to_owned())));
    }
    environment.lack().map_or(Ok(address), |(what, help)| Err((what, Some(help))))
}

/// Returns the address of a store that can be used; the failure says why it cannot.
fn usable(url: &str, environment: &Environment) -> Result<Address, Failure> {
    refusal(url, environment).map_err(|(what, help)| {
        let text = help.map_or_else(|| what.clone(), |help| format!("{what}\n{help}"));
        Failure::new(Fault::Input, text)
    })
}

/// Checks before the run whether the store that an argument names can be used; a path is no problem.
pub(crate) fn on_paper(args: &Node, name: &str) -> Vec<Problem> {
    on_paper_with(args, name, &Environment::of_process())
}

fn on_paper_with(args: &Node, name: &str, environment: &Environment) -> Vec<Problem> {
    let Some(node) = args.get(name) else { return Vec::new() };
    let Some(url) = node.as_str().filter(|text| !is_template(text) && is_url(text)) else { return Vec::new() };
    let refused = refusal(url, environment).err();
    let problem = refused.map(|(what, help)| {
        let problem = Problem::new(&node.place, format!("{name}: {what}"));
        match help {
            Some(help) => problem.help(help),
            None => problem,
        }
    });
    problem.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::{Source, from_yaml};

    fn environment(of: &[(&str, &str)]) -> Environment {
        Environment(of.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect())
    }

    #[test]
    fn a_url_names_a_bucket_and_a_folder_in_it() {
        for (url, whole) in
            [("s3://b", "s3://b"), ("s3://b/", "s3://b"), ("s3://my.bucket-1/etcd/prod/", "s3://my.bucket-1/etcd/prod")]
        {
            assert_eq!(Address::parse(url).unwrap().to_string(), whole);
        }
        for (url, why) in [
            ("s3:/b/x", "does not begin with s3://"),
            ("https://s3.example.com/b", "does not begin with s3://"),
            ("s3:///x", "no bucket"),
            ("s3://key:secret@b/x", "a bucket's name"),
            ("s3://b//x", "a part of the prefix"),
            ("s3://b/x/../y", "a part of the prefix"),
        ] {
            assert!(is_url(url) && Address::parse(url).unwrap_err().contains(why), "{url}");
        }
        assert!(!["backups", "/var/backups", "./s3:x", "C:x"].into_iter().any(is_url));
    }

    #[test]
    fn a_store_without_keys_or_encryption_is_refused() {
        let keys = [("AWS_ACCESS_KEY_ID", "id"), ("AWS_SECRET_ACCESS_KEY", "secret")];
        let with = |more: &[(&str, &str)]| environment(&[&keys[..], more].concat()).lack();
        assert_eq!(with(&[]), None);
        let (what, help) = environment(&keys[..1]).lack().unwrap();
        assert!(what.contains("AWS_SECRET_ACCESS_KEY is not set") && !what.contains("AWS_ACCESS_KEY_ID"), "{what}");
        assert!(help.contains("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"), "{help}");
        let plain = ("AWS_ENDPOINT_URL", "http://127.0.0.1:1");
        assert!(with(&[plain]).unwrap().1.contains("AWS_ALLOW_HTTP=true"));
        assert!(with(&[plain, ("AWS_ALLOW_HTTP", "false")]).is_some());
        assert_eq!(with(&[plain, ("AWS_ALLOW_HTTP", "true")]), None);
        assert_eq!(with(&[("AWS_ENDPOINT_URL", "https://127.0.0.1:1")]), None);
    }

    #[test]
    fn what_can_be_known_of_a_store_is_checked_before_the_run() {
        let found = |yaml: &str| {
            let args = from_yaml(&Source::new("pb.yml", yaml)).unwrap();
            let problems = on_paper_with(&args, "dest", &environment(&[]));
            problems.into_iter().map(|problem| (problem.message, problem.help)).next()
        };
        assert_eq!([found("dest: backups"), found("dest: '{{ x }}://y'"), found("keep: 1")], [None, None, None]);
        assert!(found("dest: s3:/b").unwrap().0.starts_with("dest: expected s3://BUCKET/PREFIX, found `s3:/b`"));
        let (what, help) = found("dest: s3://b/etcd").unwrap();
        if cfg!(feature = "s3") {
            assert!(what.contains("the store's keys are missing"), "{what}");
        } else {
            assert!(what.contains("built without") && help.unwrap().contains("--features s3"), "{what}");
        }
    }
}
