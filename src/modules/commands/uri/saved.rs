//! The response as a file of the host (`dest`).

use std::io::Read as _;

use percent_encoding::percent_decode_str;
use serde_json::{Map, Value};
use tempfile::NamedTempFile;

use crate::commands::web::{Answer, CAP, Client, Order};
use crate::remote::{RemotePath, Stat};
use crate::writing::attributes::{Wanted, describe, remote_path};
use crate::writing::deliver::{Content, Delivery, LocalFile, deliver, failed};
use crate::{Call, Failure};

use super::request::wrong;

/// Where the response goes.
pub(super) struct Saved {
    dest: RemotePath,
    there: Option<Stat>,
    /// The response on this machine; empty unless its status was a success.
    file: Option<NamedTempFile>,
}

impl Saved {
    /// Looks at what is at `dest`; returns nothing if the task has none.
    pub(super) async fn look(call: &Call<'_>) -> Result<Option<Self>, Failure> {
        let Some(dest) = remote_path(call, "dest")? else { return Ok(None) };
        let there = call.probe.stat(&dest, true).await?;
        Ok(Some(Self { dest, there, file: None }))
    }

    /// Returns when the file that is there was changed.
    pub(super) fn since(&self) -> Option<i64> {
        self.there.as_ref().filter(|stat| stat.kind == "file").map(|stat| stat.mtime)
    }

    /// Sends the request and keeps the response on this machine.
    pub(super) async fn receive(
        &mut self,
        client: &mut Client<'_>,
        url: &str,
        order: Order,
    ) -> Result<Answer, Failure> {
        let (file, answer) = client.save(url, order).await?;
        self.file = Some(file);
        Ok(answer)
    }

    /// Writes the response to the host if its status is one that the task wants. Adds the file to the result, and returns whether it was written.
    pub(super) async fn keep(
        &self,
        call: &Call<'_>,
        answer: &Answer,
        fine: bool,
        result: &mut Map<String, Value>,
    ) -> Result<bool, Failure> {
        let mut dest = self.dest.clone();
        if self.there.as_ref().is_some_and(|stat| stat.kind == "directory") {
            let name = answer.named().unwrap_or_else(|| last_part(&answer.target.shown));
            let named = dest.child(&name);
            dest =
                named.ok_or_else(|| failed(call, &dest, &format!("`{name}` is not a valid name for a file in it")))?;
        }
        result.insert("path".to_owned(), Value::from(dest.as_str()));
        if !fine || answer.response.status == 304 {
            if let Some(stat) = call.probe.stat(&dest, true).await? {
                describe(&stat, result);
            }
            return Ok(false);
        }
        let content = match &self.file {
            Some(file) if answer.response.body.is_empty() => Content::Local(LocalFile::look(file.path()).await?),
            _ => Content::Bytes(answer.response.body.clone()),
        };
        let wanted = Wanted::of(call)?;
        let order = Delivery { dest, content, wanted: &wanted, replace: true, shown_source: None };
        let done = deliver(call, order, &mut Vec::new()).await?;
        let shown = |name: &str| !matches!(name, "checksum" | "dest");
        result.extend(done.result.into_iter().filter(|(name, _)| shown(name)));
        // As in Ansible, a file that was downloaded counts as changed even if it has the same contents.
        Ok(true)
    }

    /// Returns the response as bytes.
    pub(super) fn body(self) -> Result<Vec<u8>, Failure> {
        let mut body = Vec::new();
        let Some(file) = self.file else { return Ok(body) };
        let read = file.reopen().and_then(|file| file.take(CAP as u64 + 1).read_to_end(&mut body));
        read.map_err(|error| wrong(&format!("the response on this machine: {error}")))?;
        if body.len() > CAP {
            return Err(wrong(&format!(
                "the response is larger than {CAP} bytes, which is too large for a return value"
            )));
        }
        Ok(body)
    }
}

/// Returns the last part of a URL's path that is not empty, which names the file.
fn last_part(url: &str) -> String {
    let path = url.split_once("://").and_then(|(_, rest)| rest.split_once('/')).map_or("", |(_, path)| path);
    let path = path.split('?').next().unwrap_or_default().trim_end_matches('/');
    let name = path.rsplit('/').next().unwrap_or_default();
    let name = percent_decode_str(name).decode_utf8_lossy().into_owned();
    if name.is_empty() { "index.html".to_owned() } else { name }
}
