//! Fetches a backup from a store for a restore.

use std::path::{Path as File, PathBuf};

use object_store::path::Path;

use crate::events::Fault;
use crate::{Call, Failure};

use super::super::{MANIFEST, disk, snapshot, with_signs_of_life};
use super::client::{Client, Patience};
use super::transit::Transit;
use super::{Environment, usable};

/// Fetches what the URL names, once for the whole run, and returns its local path: the folder of a backup, or a snapshot that was taken without quorate.
///
/// # Errors
/// When there is no backup at the URL, or it cannot be read or stored.
pub(crate) async fn fetch(call: &Call<'_>, url: &str) -> Result<PathBuf, Failure> {
    let environment = Environment::of_process();
    let address = usable(url, &environment)?;
    let transit = call.fleet.kept().of::<Transit>();
    let mut fetched = transit.fetched.lock().await;
    if let Some(path) = fetched.get(url) {
        return Ok(path.clone());
    }
    let client = Client::new(&address, &environment, Patience::Long).map_err(input)?;
    let into = transit.folder(call, &format!("from/{}", fetched.len())).map_err(|error| disk(&call.run_dir, &error))?;
    let path = with_signs_of_life(call, "restore", format!("fetching {url}"), fetch_into(&client, &into)).await?;
    fetched.insert(url.to_owned(), path.clone());
    Ok(path)
}

/// Fetches a backup with its manifest, or a single file if it has none.
pub(super) async fn fetch_into(client: &Client, into: &File) -> Result<PathBuf, Failure> {
    let at = client.root().map_err(input)?;
    let name = at.filename().unwrap_or_default().to_owned();
    // A backup of quorate may be named by its file, too.
    let folder = if name == snapshot::FILE { parent(&at) } else { at.clone() };
    let files = client.files(&folder).await.map_err(unread)?;
    if files.iter().any(|file| file.location.filename() == Some(MANIFEST)) {
        for file in &files {
            fetch_file(client, &file.location, into).await?;
        }
        return Ok(into.to_owned());
    }
    if client.files(&parent(&at)).await.map_err(unread)?.iter().any(|file| file.location == at) {
        return fetch_file(client, &at, into).await;
    }
    let what = "there is no backup: expected a folder with a manifest.json, or a file of `etcdctl snapshot save`";
    Err(input(format!("{}: {what}", client.url(&at))))
}

async fn fetch_file(client: &Client, path: &Path, into: &File) -> Result<PathBuf, Failure> {
    let to = into.join(path.filename().unwrap_or_default());
    let file = tokio::fs::File::create(&to).await.map_err(|error| disk(&to, &error))?;
    client.read(path, file).await.map_err(unread)?;
    Ok(to)
}

fn parent(path: &Path) -> Path {
    let mut parts: Vec<_> = path.parts().collect();
    parts.pop();
    parts.into_iter().collect()
}

fn input(what: String) -> Failure {
    Failure::new(Fault::Input, what)
}

fn unread(what: String) -> Failure {
    Failure::new(Fault::Failed, format!("the backup cannot be fetched: {what}"))
}
