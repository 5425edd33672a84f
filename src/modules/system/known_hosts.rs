//! `known_hosts`: adds keys of other hosts to a known_hosts file, and removes them.
//!
//! Differs from Ansible: the host needs no ssh-keygen; each line of `key` is a key of its own; a line that names an authority or revokes a key is never
//! replaced by another key; no copy of the old file (`known_hosts.old`) is left behind.

use serde_json::{Map, Value};

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Diff, Fault};
use crate::remote::RemotePath;
use crate::transport::BoxFuture;
use crate::transport::ssh::{hashed_name, names_host};
use crate::writing::editing::{TextFile, ended, lines};
use crate::writing::host_paths::expanded;
use crate::writing::results::registered;
use crate::{Call, Failure, Module, Outcome};

/// The table row of `known_hosts`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("name", Shape::Text, "the host's name as in `key`; `[name]:2222` if it has its own port")
            .aliases(&["host"])
            .required(),
        Argument::new("key", Shape::Text, "the lines to add, with the names first, as ssh-keyscan prints them"),
        Argument::new("path", Shape::Path, "the file; its folder must exist").default("~/.ssh/known_hosts"),
        Argument::new("hash_host", Shape::Bool, "write the name as a hash").default("no"),
        Argument::new("state", Shape::Text, "whether the keys are there; without `key`, `absent` removes all")
            .choices(&["absent", "present"])
            .default("present"),
    ],
    returns: &[
        ("name", "`name` as given"),
        ("key", "`key` as given"),
        ("path", "the file"),
        ("hash_host", "`hash_host` as given"),
        ("state", "the requested state"),
    ],
    begins_anew: Retry::Always,
    module: Some(&KnownHosts),
    ..Row::new("known_hosts", "adds keys of hosts to a known_hosts file, and removes them")
};

struct KnownHosts;

impl Module for KnownHosts {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let wrong = |msg: &str| Failure::new(Fault::Failed, format!("known_hosts: {msg}"));
            let present = call.text("state") != Some("absent");
            let host = call.text("name").unwrap_or_default().trim().to_lowercase();
            if host.is_empty() || host.contains([',', ' ', '\t', '\n']) {
                let msg = "Comma separated list of names is not supported. Please pass a single name to lookup in the known_hosts file.";
                return Err(wrong("`name` must be one name").registered_as(msg));
            }
            let given = call.text("key").unwrap_or_default();
            let keys: Vec<Entry<'_>> = given.lines().filter_map(Entry::read).collect();
            if keys.is_empty() && (present || !given.trim().is_empty()) {
                return Err(wrong("`key` has no line with names, the type of the key, and the key"));
            }
            if let Some(key) = keys.iter().find(|key| !names_host(key.hosts, &host)) {
                let failure = wrong(&format!("`key` is for {}, not for {host}", key.hosts));
                let failure = failure.with(Map::from_iter([("rc".to_owned(), Value::from(1))]));
                return Err(failure.registered_as("Host parameter does not match hashed host field in supplied key"));
            }
            let path = expanded(&call.probe, vec![call.text("path").unwrap_or_default().to_owned()]).await?.concat();
            let at = RemotePath::from_absolute(&path);
            let at = at.ok_or_else(|| wrong(&format!("`{path}` is not an absolute path without `..`")))?;
            let mut result: Map<String, Value> =
                ROW.arguments.iter().map(|argument| (argument.name.to_owned(), Value::Null)).collect();
            result.extend(call.args.clone());
            result.insert("path".to_owned(), Value::from(path.as_str()));
            // In a check run, an earlier task would have made it.
            if present && call.change.is_some() && !call.probe.is_there(&at.parent()).await? {
                return Err(wrong(&format!("the folder of {at} does not exist")));
            }
            let file = TextFile::at(&call, at).await?;
            let text = if present {
                let hashed = call.flag("hash_host").then(|| hashed_name(&host)).transpose();
                let hashed = hashed.map_err(|error| wrong(&error.to_string()))?;
                with(&file.text, &host, &keys, hashed.as_deref())
            } else {
                without(&file.text, &host, &keys)
            };
            // As in Ansible, this is returned without `--diff` too.
            let diff = Diff { path, before: file.text.clone(), after: text.clone() };
            result.insert("diff".to_owned(), registered(&diff));
            if text == file.text {
                return Ok(Outcome { result, ..Outcome::default() });
            }
            let done = file.write(&call, text, "", "backup_file").await?;
            Ok(Outcome { result, ..done })
        })
    }
}

/// A line with a key.
#[derive(Clone, Copy, Debug)]
struct Entry<'l> {
    /// `@cert-authority`, `@revoked`, or nothing.
    marker: &'l str,
    hosts: &'l str,
    kind: &'l str,
    key: &'l str,
    /// The whole line, which may end with a comment.
    line: &'l str,
}

impl<'l> Entry<'l> {
    fn read(line: &'l str) -> Option<Self> {
        let mut fields = line.split_whitespace().peekable();
        let marker = fields.next_if(|field| field.starts_with('@')).unwrap_or_default();
        let hosts = fields.next().filter(|hosts| !hosts.starts_with('#'))?;
        Some(Self { marker, hosts, kind: fields.next()?, key: fields.next()?, line: line.trim() })
    }

    /// Whether both lines say the same; a hashed name has another salt in each line.
    fn is(&self, other: &Self) -> bool {
        let hashed = |entry: &Self| entry.hosts.starts_with("|1|");
        (self.marker, self.kind, self.key) == (other.marker, other.kind, other.key)
            && (self.hosts == other.hosts || hashed(self) && hashed(other))
    }

    /// Finds the line of this key, or else the line with the host's key of the same type.
    fn find(&self, all: &[String], host: &str) -> Option<(usize, bool)> {
        let of_host = all.iter().enumerate().filter_map(|(at, line)| Some((at, Entry::read(line)?)));
        of_host.filter(|(_, found)| names_host(found.hosts, host)).find_map(|(at, found)| {
            let same = self.is(&found);
            let other = (self.marker, found.marker) == ("", "") && self.kind == found.kind;
            (same || other).then_some((at, same))
        })
    }
}

/// Returns the file with these keys. Each replaces the host's key of the same type, and goes to the end.
fn with(text: &str, host: &str, keys: &[Entry<'_>], hashed: Option<&str>) -> String {
    let mut all = lines(text);
    let mut new = Vec::new();
    for key in keys {
        let line = hashed.map(|hashed| key.line.replacen(key.hosts, hashed, 1));
        let key = line.as_deref().and_then(Entry::read).unwrap_or(*key);
        match key.find(&all, host) {
            Some((_, true)) => continue,
            Some((at, false)) => drop(all.remove(at)),
            None => {}
        }
        new.push(format!("{}\n", key.line));
    }
    if let Some(last) = all.last_mut().filter(|_| !new.is_empty()) {
        *last = ended(last);
    }
    all.into_iter().chain(new).collect()
}

/// Returns the file without these keys, or without any key of the host.
fn without(text: &str, host: &str, keys: &[Entry<'_>]) -> String {
    let mut all = lines(text);
    if keys.is_empty() {
        let goes = |entry: Entry<'_>| entry.marker.is_empty() && names_host(entry.hosts, host);
        all.retain(|line| !Entry::read(line).is_some_and(goes));
    }
    for key in keys {
        let goes = |entry: Entry<'_>| {
            (entry.marker, entry.kind, entry.key) == (key.marker, key.kind, key.key) && names_host(entry.hosts, host)
        };
        all.retain(|line| !Entry::read(line).is_some_and(goes));
    }
    all.concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::Bench;

    #[tokio::test]
    async fn keys_are_added_replaced_and_removed() {
        let mut bench = Bench::new();
        bench.file("known", "# own\na ssh-rsa OLD\n@revoked a ssh-rsa BAD\nb ssh-rsa B");
        let key = "key: \"# a:22 SSH-2.0\\na ssh-rsa NEW comment\\na,10.0.0.1 ssh-ed25519 E\\n\"";
        bench.converges(&ROW, &format!("{{name: A, path: $D/known, {key}}}")).await;
        let after = "# own\n@revoked a ssh-rsa BAD\nb ssh-rsa B\na ssh-rsa NEW comment\na,10.0.0.1 ssh-ed25519 E\n";
        assert_eq!(bench.read("known"), after);
        bench.converges(&ROW, "{name: a, path: $D/known, state: absent}").await;
        assert_eq!(bench.read("known"), "# own\n@revoked a ssh-rsa BAD\nb ssh-rsa B\n");
        assert!(!bench.ok(&ROW, "{name: b, path: $D/known, key: b ssh-rsa OTHER, state: absent}").await.changed);
        bench.converges(&ROW, "{name: b, path: $D/known, key: b ssh-rsa B, state: absent}").await;
        assert_eq!(bench.read("known"), "# own\n@revoked a ssh-rsa BAD\n");
    }

    #[tokio::test]
    async fn a_hashed_name_is_found_again() {
        let bench = Bench::new();
        let yaml = "{name: '[a]:2222', path: $D/known, key: '[a]:2222 ssh-rsa A', hash_host: yes}";
        assert!(bench.ok(&ROW, yaml).await.changed);
        let first = bench.read("known");
        assert!(first.starts_with("|1|") && first.ends_with("= ssh-rsa A\n") && !first.contains("2222"), "{first}");
        assert!(!bench.ok(&ROW, yaml).await.changed);
        assert!(bench.ok(&ROW, "{name: '[a]:2222', path: $D/known, state: absent}").await.changed);
        assert_eq!(bench.read("known"), "");
    }

    #[tokio::test]
    async fn what_is_not_a_key_of_the_host_is_refused() {
        let bench = Bench::new();
        for (yaml, why) in [
            ("{name: a, path: $D/known}", "`key` has no line"),
            ("{name: a, path: $D/known, key: ssh-rsa AAAA}", "`key` has no line"),
            ("{name: a, path: $D/known, key: b ssh-rsa AAAA}", "`key` is for b, not for a"),
            ("{name: 'a,b', path: $D/known, key: a ssh-rsa AAAA}", "one name"),
            ("{name: a, path: $D/none/known, key: a ssh-rsa AAAA}", "does not exist"),
        ] {
            let failure = bench.fails(&ROW, yaml).await;
            assert!(failure.cause.what.contains(why), "{yaml}: {}", failure.cause);
        }
        bench.file("known", b"b ssh-rsa \xe4\n");
        let failure = bench.fails(&ROW, "{name: a, path: $D/known, key: a ssh-rsa AAAA}").await;
        assert!(failure.msg.contains("is not UTF-8"), "{}", failure.msg);
    }
}
