//! `apt_key`: adds and removes keys that apt trusts.
//!
//! Differs from Ansible: reads and writes the keyrings itself, so the host needs neither gpg nor apt-key, which new releases of Debian don't have. A key
//! from a URL or a keyserver comes through the session's tunnel.

mod keyrings;
mod openpgp;

use serde_json::{Map, Value};

use crate::events::Fault;
use crate::transport::BoxFuture;

use crate::commands::web;
use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::writing::attributes::{needed_path, remote_path};
use crate::{Call, Failure, Module, Outcome};
pub(crate) use keyrings::Keyrings;
use openpgp::Certificate;
pub(crate) use openpgp::certificates;

/// The largest key file.
const CAP: usize = 16 * 1024 * 1024;

/// The table row of `apt_key`.
pub const ROW: Row = Row {
    arguments: &[
        Argument::new("id", Shape::Text, "the key's ID or fingerprint: 8, 16 or more digits"),
        Argument::new("data", Shape::Text, "the key itself"),
        Argument::new("file", Shape::Path, "a file on the host with the key"),
        Argument::new("url", Shape::Text, "where the host can get the key"),
        Argument::new("keyserver", Shape::Text, "a keyserver that has the key"),
        Argument::new("keyring", Shape::Path, "the file for the key; by default /etc/apt/trusted.gpg"),
        Argument::new("state", Shape::Text, "whether apt trusts the key")
            .choices(&["absent", "present"])
            .default("present"),
        web::VALIDATE_CERTS,
    ],
    one_of: &[(&["data", "file", "keyserver", "url"], false)],
    returns: &[
        ("id", "the key's ID, as the task or the key says"),
        ("key_id", "the ID in upper case, without `0x`"),
        ("fp", "the last 16 digits of the ID"),
        ("short_id", "the last 8 digits of the ID"),
        ("before", "the IDs of all keys before the task"),
        ("after", "the IDs of all keys after the task"),
    ],
    begins_anew: Retry::Always,
    module: Some(&AptKey),
    ..Row::new("apt_key", "adds and removes keys that apt trusts")
};

struct AptKey;

impl Module for AptKey {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move { run(&call).await })
    }
}

async fn run(call: &Call<'_>) -> Result<Outcome, Failure> {
    let wrong = |msg: &str| Failure::new(Fault::Failed, msg);
    let mut new = None;
    let given = match call.text("id") {
        Some(id) => id.to_owned(),
        None if call.text("keyserver").is_some() => return Err(wrong("Missing key_id, required with keyserver.")),
        None => {
            let keys = keys(call, "").await?;
            let first = keys.first().and_then(|key| key.keys.first()).map(|key| key.id().to_owned());
            new = Some(keys);
            first.ok_or_else(|| wrong("apt_key needs `id`, or a key to read it from"))?
        }
    };
    let mut result = Map::new();
    result.insert("id".to_owned(), Value::from(given.as_str()));
    let id = given.to_ascii_uppercase();
    let id = id.strip_prefix("0X").unwrap_or(&id);
    if !id.bytes().all(|byte| byte.is_ascii_hexdigit()) || !(id.len() == 8 || id.len() >= 16) {
        return Err(wrong("Invalid key_id").with(result));
    }
    let end = |digits: usize| id.get(id.len().saturating_sub(digits)..).unwrap_or(id);
    for (name, value) in [("short_id", end(8)), ("fp", end(16)), ("key_id", id)] {
        result.insert(name.to_owned(), Value::from(value));
    }
    let short = id.len() == 8;
    let keyring = remote_path(call, "keyring")?;
    let keyring = keyring.as_ref().map(|path| path.as_str());
    let before = Keyrings::ask(call, keyring).await?;
    let listed = |keys: Vec<String>| keys.into_iter().map(Value::from).collect::<Value>();
    let there = before.ids(short).iter().any(|known| known == end(16));
    result.insert("before".to_owned(), listed(before.ids(short)));
    let present = call.text("state") != Some("absent");
    if there == present {
        return Ok(Outcome { result, ..Outcome::default() });
    }
    let Some(change) = &call.change else { return Ok(Outcome { changed: true, result, ..Outcome::default() }) };
    if present {
        let new = match new {
            Some(new) => new,
            None => keys(call, id).await?,
        };
        before.add(change, keyring, &new).await?;
    } else {
        before.remove(change, end(16)).await?;
    }
    let after = Keyrings::ask(call, keyring).await?;
    result.insert("after".to_owned(), listed(after.ids(short)));
    if after.ids(short).iter().any(|known| known == end(16)) == present {
        return Ok(Outcome { changed: true, result, ..Outcome::default() });
    }
    let msg = if present {
        format!("the key that was added is not {id}, or it has expired")
    } else {
        format!("{id} was not removed: it is the ID of a subkey")
    };
    result.insert("changed".to_owned(), Value::from(true));
    Err(Failure::new(Fault::Failed, msg).with(result))
}

/// Returns the keys that the task wants to add.
async fn keys(call: &Call<'_>, id: &str) -> Result<Vec<Certificate>, Failure> {
    let (bytes, from) = if let Some(data) = call.text("data") {
        (data.as_bytes().to_vec(), "data".to_owned())
    } else if let Some(file) = call.text("file") {
        (call.probe.read(&needed_path(call, "file")?, CAP).await?, file.to_owned())
    } else if let Some(url) = call.text("url") {
        (web::page(call, url).await?, url.to_owned())
    } else if let Some(server) = call.text("keyserver") {
        let url = lookup(server, id);
        (web::page(call, &url).await?, url)
    } else {
        return Err(Failure::new(
            Fault::Failed,
            "apt_key needs one of `data`, `file`, `url`, `keyserver` to add a key",
        ));
    };
    certificates(&bytes).map_err(|why| Failure::on(Fault::Failed, call.host, format!("{from} {why}")))
}

/// Returns the URL for a key on a keyserver (draft-shaw-openpgp-hkp-00); `keyserver` may be only a name.
pub(crate) fn lookup(keyserver: &str, id: &str) -> String {
    let (scheme, place) = keyserver.split_once("://").unwrap_or(("hkp", keyserver));
    let place = place.trim_end_matches('/');
    let has_port = place.rsplit(']').next().is_some_and(|end| end.contains(':'));
    let (scheme, port) = match scheme {
        "hkps" | "https" => ("https", ""),
        "http" => ("http", ""),
        _ => ("http", if has_port { "" } else { ":11371" }),
    };
    format!("{scheme}://{place}{port}/pks/lookup?op=get&options=mr&search=0x{id}")
}

#[cfg(test)]
mod tests;
