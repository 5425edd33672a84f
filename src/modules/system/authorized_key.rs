//! `authorized_key`: adds SSH keys to an account's authorized_keys, and removes them.
//!
//! Differs from Ansible: the file is replaced as a whole, never written in place.

mod keys;

use keys::{Key, Keys, options};
use serde_json::{Map, Value};

use crate::commands::web;
use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Diff, Fault};
use crate::remote::{Attributes, Change, RemotePath};
use crate::system::accounts::{Account, check_name};
use crate::transport::BoxFuture;
use crate::writing::editing::text_of;
use crate::{Call, Failure, Module, Outcome};

/// Prints the account `$1`, the path of its keys (`$2`, or else the usual one), and the file itself.
const LOOK: &str = r#"
entry=$(getent passwd "$1" | head -n 1) path=$2
if [ -z "$path" ]; then
    home=$(printf %s "$entry" | cut -d: -f6)
    path=${home%/}/.ssh/authorized_keys
fi
if [ -n "$3" ]; then path=$(readlink -f -- "$path" || printf %s "$path"); fi
printf '%s\n' "$entry" "$path"
[ ! -e "$path" ] || exec cat -- "$path"
"#;
/// Prepares the folder `$1` for `$2`; without a third argument it only has to exist.
const PREPARE: &str = r#"
dir=$1 owner=$2
[ -n "$3" ] || exec mkdir -p -- "$dir"
[ -e "$dir" ] || mkdir -m 0700 -- "$dir" || exit 1
if [ "$3" = follow ]; then chown -- "$owner" "$dir"; else chown -h -- "$owner" "$dir"; fi && chmod 0700 -- "$dir"
"#;

/// The table row of `authorized_key`.
pub const ROW: Row = Row {
    aliases: &["ansible.posix.authorized_key"],
    arguments: &[
        Argument::new("user", Shape::Text, "the account").required(),
        Argument::new("key", Shape::Text, "the public keys, one a line; or a URL, or file:// and a path on the host")
            .required(),
        Argument::new("state", Shape::Text, "whether the keys are there")
            .choices(&["absent", "present"])
            .default("present"),
        Argument::new("path", Shape::Path, "the file; by default .ssh/authorized_keys in the account's home"),
        Argument::new("manage_dir", Shape::Bool, "create the file's folder, and give it to the account with mode 0700")
            .default("yes"),
        Argument::new("key_options", Shape::Text, "the options before the keys"),
        Argument::new("exclusive", Shape::Bool, "remove all other keys").default("no"),
        Argument::new("comment", Shape::Text, "the comment after the keys, in place of their own"),
        Argument::new("follow", Shape::Bool, "if the file is a link, write to its target").default("no"),
        web::VALIDATE_CERTS,
    ],
    returns: &[
        ("keyfile", "the path of the file"),
        ("user", "the account"),
        ("key", "`key` as given"),
        ("state", "the requested state"),
        ("path", "`path` as given"),
        ("manage_dir", "`manage_dir` as given"),
        ("key_options", "`key_options` as given"),
        ("exclusive", "`exclusive` as given"),
        ("comment", "`comment` as given"),
        ("follow", "`follow` as given"),
        ("validate_certs", "`validate_certs` as given"),
    ],
    begins_anew: Retry::Always,
    module: Some(&AuthorizedKey),
    ..Row::new("authorized_key", "adds SSH keys to an account, and removes them")
};

/// The largest file that is read.
const CAP: usize = 16 * 1024 * 1024;

struct AuthorizedKey;

impl Module for AuthorizedKey {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let given = given(&call).await?;
            let there = look(&call).await?;
            let mut keys = Keys::read(&there.text);
            let present = call.text("state") != Some("absent");
            let changed = keys.apply(given, present, present && call.flag("exclusive"));
            let mut result: Map<String, Value> =
                ROW.arguments.iter().map(|argument| (argument.name.to_owned(), Value::Null)).collect();
            result.extend(call.args.clone());
            result.insert("keyfile".to_owned(), Value::from(there.path.as_str()));
            if !changed {
                return Ok(Outcome { result, ..Outcome::default() });
            }
            let text = keys.to_text();
            if let Some(change) = &call.change {
                write(&call, change, &there, &text).await?;
            }
            let diff = Diff { path: there.path.to_string(), before: there.text, after: text };
            Ok(Outcome { changed, result, diff: Vec::from_iter(call.diff.then_some(diff)), ..Outcome::default() })
        })
    }
}

fn failed(call: &Call<'_>, what: impl std::fmt::Display) -> Failure {
    Failure::on(Fault::Failed, call.host, what.to_string())
}

/// The keys of the task, with its options and comment.
async fn given(call: &Call<'_>) -> Result<Vec<Key>, Failure> {
    let text = call.text("key").unwrap_or_default();
    let text = if text.starts_with("http") {
        String::from_utf8_lossy(&web::page(call, text).await?).into_owned()
    } else if let Some(path) = text.strip_prefix("file:") {
        let path = path.strip_prefix("//").unwrap_or(path);
        let path = RemotePath::from_absolute(path).ok_or_else(|| failed(call, format!("{path} is not a path")))?;
        String::from_utf8_lossy(&call.probe.read(&path, CAP).await?).into_owned()
    } else {
        text.to_owned()
    };
    let mut keys = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let mut key = Key::read(line).ok_or_else(|| failed(call, format!("invalid key specified: {line}")))?;
        if let Some(text) = call.text("key_options") {
            key.options = options(text);
        }
        if let Some(comment) = call.text("comment") {
            comment.clone_into(&mut key.comment);
        }
        keys.push(key);
    }
    Ok(keys)
}

/// What is on the host.
struct There {
    account: Option<Account>,
    path: RemotePath,
    text: String,
}

async fn look(call: &Call<'_>) -> Result<There, Failure> {
    let user = call.text("user").unwrap_or_default();
    let path = call.text("path").unwrap_or_default();
    check_name(user)?;
    let options = crate::remote::RunOptions { cap: Some(CAP), ..crate::remote::RunOptions::default() };
    let args = [user, path, if call.flag("follow") { "yes" } else { "" }];
    let ran = call.probe.script_with(&format!("read the keys of {user}"), LOOK, &args, options).await?;
    if !ran.success() || ran.cut {
        return Err(failed(call, format!("read the keys of {user}: {}", ran.words())));
    }
    let text = text_of(call, &format!("the keys of {user}"), ran.stdout)?;
    let (entry, rest) = text.split_once('\n').unwrap_or_default();
    let (file, text) = rest.split_once('\n').unwrap_or_default();
    let account = Account::read(entry).filter(|account| account.name == user);
    if account.is_none() && (call.change.is_some() || path.is_empty()) {
        let hint = if call.change.is_none() { "; a check run needs the account or `path`" } else { "" };
        return Err(failed(call, format!("there is no account {user}{hint}")));
    }
    let path =
        RemotePath::from_absolute(file).ok_or_else(|| failed(call, format!("{file} is not an absolute path")))?;
    Ok(There { account, path, text: text.to_owned() })
}

async fn write(call: &Call<'_>, change: &Change, there: &There, text: &str) -> Result<(), Failure> {
    let Some(account) = &there.account else { return Ok(()) };
    let folder = there.path.parent();
    let how = match (call.flag("manage_dir"), call.flag("follow")) {
        (true, true) => "follow",
        (true, false) => "manage",
        (false, _) => "",
    };
    let owner = format!("{}:{}", account.uid, account.gid);
    let ran = change.script(&format!("prepare {folder}"), PREPARE, &[folder.as_str(), &owner, how], None).await?;
    if !ran.success() {
        return Err(failed(call, format!("prepare {folder}: {}", ran.words())));
    }
    let uid = account.uid.to_string();
    let gid = account.gid.to_string();
    let attributes = Attributes { mode: Some(0o600), owner: Some(uid), group: Some(gid) };
    Ok(change.write(&there.path, text.as_bytes(), &attributes).await?)
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, Write as _};

    use super::*;
    use crate::tests::Bench;

    #[tokio::test]
    async fn keys_are_fetched_from_a_url() {
        let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let port = server.local_addr().unwrap().port();
        let serving = std::thread::spawn(move || {
            let (mut stream, _) = server.accept().unwrap();
            let read = stream.read(&mut [0; 4096]).unwrap();
            assert!(read > 0);
            let answer = "HTTP/1.1 200 OK\r\nContent-Length: 17\r\nConnection: close\r\n\r\nssh-ed25519 AAAA\n";
            stream.write_all(answer.as_bytes()).unwrap();
        });
        let bench = Bench::new().checking(true);
        let yaml = format!("{{user: root, path: $D/keys, key: 'http://127.0.0.1:{port}/ann.keys'}}");
        let outcome = bench.ok(&ROW, &yaml).await;
        serving.join().unwrap();
        assert!(outcome.changed);
        assert_eq!(outcome.diff.first().unwrap().after, "ssh-ed25519 AAAA \n");
    }
}
