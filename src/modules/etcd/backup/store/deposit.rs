//! Takes a verified backup from the control machine into a store, and removes old ones there.
//!
//! A backup is in `PREFIX/CLUSTER/RUN/HOST`, as it would be in a folder. Its manifest is sent last: without one, a backup does not count as complete.

use std::collections::BTreeSet;
use std::path::{Path as File, PathBuf};
use std::time::Duration;

use object_store::ObjectMeta;
use object_store::path::Path;

use crate::etcd::release::{digest, hex};
use crate::etcd_rules::MemberView;
use crate::events::Fault;
use crate::{Call, Failure, refused};

use super::super::folders::{is_of, names, outdated};
use super::super::{MANIFEST, Manifest, disk};
use super::client::{Client, Content, Patience};
use super::transit::Transit;
use super::{Environment, usable};

/// Unfinished backups are removed after this time: no upload takes longer, and another run may still be sending a younger one.
const ABANDONED: jiff::SignedDuration = jiff::SignedDuration::from_hours(24);

/// The name of the object with which a store is tried.
const TEST: &str = "write-test";
/// How long a failed upload may take to be removed.
const CLEANUP: Duration = Duration::from_secs(10);

/// A backup on its way into a store.
pub(crate) struct Deposit {
    client: Client,
    /// The folder of the cluster's backups.
    cluster: Path,
    /// The folder of this backup.
    folder: Path,
    staged: PathBuf,
}

impl Deposit {
    /// Tries the store and chooses the backup's folder there. A check run only reads.
    ///
    /// # Errors
    /// When the URL is wrong, keys are missing, or the store does not let quorate list, write and read objects.
    pub(crate) async fn begin(call: &Call<'_>, url: &str, view: &MemberView) -> Result<Self, Failure> {
        let environment = Environment::of_process();
        let address = usable(url, &environment)?;
        let wrong = |what: String| refused(call.host, format!("the store cannot be used: {what}"));
        let client = Client::new(&address, &environment, Patience::Short).map_err(wrong)?;
        let cluster = format!("{:x}", view.cluster);
        let version = &view.version.server;
        let run = client.at([&cluster, call.run]).map_err(wrong)?;
        let there = client.list(&run).await.map_err(wrong)?;
        let is_free = |name: &String| {
            let manifest = run.clone().join(name.as_str()).join(MANIFEST);
            !there.iter().any(|object| object.location == manifest)
        };
        let name = names(call.host, version).find(is_free).unwrap_or_else(|| call.host.to_owned());
        let staged = match call.change {
            Some(_) => {
                try_out(&client, &client.at([&cluster, call.run, &name, TEST]).map_err(wrong)?).await.map_err(wrong)?;
                let transit = call.fleet.kept().of::<Transit>();
                transit.folder(call, "to").map_err(|error| disk(&call.run_dir, &error))?
            }
            None => PathBuf::new(),
        };
        let client = Client::new(&address, &environment, Patience::Long).map_err(wrong)?;
        Self::new(client, &cluster, call.run, &name, staged).map_err(wrong)
    }

    /// Returns the deposit of a backup with the IDs of its cluster and run, and its own name.
    pub(super) fn new(client: Client, cluster: &str, run: &str, name: &str, staged: PathBuf) -> Result<Self, String> {
        let (cluster, folder) = (client.at([cluster])?, client.at([cluster, run, name])?);
        Ok(Self { client, cluster, folder, staged })
    }

    /// Returns the local folder for the backup until it is in the store.
    pub(crate) fn staged(&self) -> &File {
        &self.staged
    }

    /// Returns the backup's URL.
    pub(crate) fn url(&self) -> String {
        self.client.url(&self.folder)
    }

    /// Sends the backup, reads it back, compares it, and removes the local copy, also if that fails.
    ///
    /// # Errors
    /// When the backup is not in the store as it was on this machine. What has arrived is removed if possible.
    pub(crate) async fn finish(&self, host: &str, local: &File, manifest: &Manifest) -> Result<(), Failure> {
        let sent = self.send(local, manifest).await;
        let removed = std::fs::remove_dir_all(local).map_err(|error| disk(local, &error));
        if let Err(what) = sent {
            // The store may be gone, and the error that is reported is the first one.
            let _ =
                tokio::time::timeout(CLEANUP, async { self.remove(self.client.list(&self.folder).await?).await }).await;
            return Err(Failure::on(Fault::Failed, host, format!("the backup is not in the store: {what}")));
        }
        removed
    }

    async fn send(&self, local: &File, manifest: &Manifest) -> Result<(), String> {
        let data = Content { size: manifest.size, sha256: manifest.sha256.clone() };
        let v2 = manifest
            .v2
            .iter()
            .map(|part| (part.file.as_str(), Content { size: part.size, sha256: part.sha256.clone() }));
        for (name, content) in std::iter::once((manifest.file.as_str(), data)).chain(v2) {
            self.send_file(local, name, &content).await?;
        }
        let (size, sum) = digest(&local.join(MANIFEST)).map_err(|failure| failure.msg)?;
        self.send_file(local, MANIFEST, &Content { size, sha256: hex(&sum) }).await
    }

    async fn send_file(&self, local: &File, name: &str, content: &Content) -> Result<(), String> {
        let path = self.folder.clone().join(name);
        self.client.send(&local.join(name), &path).await?;
        let found = self.client.read(&path, tokio::io::sink()).await?;
        if found == *content {
            return Ok(());
        }
        let (url, Content { size, sha256 }) = (self.client.url(&path), content);
        Err(format!(
            "{url} is not what was sent\nexpected {sha256}, {size} bytes\nfound    {}, {} bytes",
            found.sha256, found.size
        ))
    }

    /// Removes the host's backups beyond the newest `keep`, and unfinished ones, as in a folder. `resumed` is the dead run that this one resumes.
    ///
    /// # Errors
    /// When something cannot be removed. The new backup is complete all the same: keys that may not remove anything protect the backups.
    pub(crate) async fn retain(&self, host: &str, keep: usize, resumed: Option<&str>) -> Result<(), String> {
        let objects = self.client.list(&self.cluster).await?;
        self.remove(going(&self.cluster, &objects, host, keep, resumed)).await
    }

    /// Removes objects, manifests first: a backup that is removed in part must not count as complete.
    async fn remove(&self, mut objects: Vec<ObjectMeta>) -> Result<(), String> {
        objects.sort_by_key(|object| object.location.filename() != Some(MANIFEST));
        for object in objects {
            self.client.remove(&object.location).await?;
        }
        Ok(())
    }
}

/// Writes an object, reads it and removes it.
async fn try_out(client: &Client, path: &Path) -> Result<(), String> {
    let content = b"quorate checks whether it can write here\n";
    client.put(path, content.to_vec()).await?;
    let mut found = Vec::new();
    client.read(path, &mut found).await?;
    // Keys that may not remove anything are allowed; the object goes with the backup beside it.
    let _ = client.remove(path).await;
    if found == content {
        Ok(())
    } else {
        Err(format!("{}: the store does not return the data that was written", client.url(path)))
    }
}

/// Returns the objects of the host that are no longer needed: its surplus backups, and unfinished ones of runs before the newest complete backup if they
/// are a day old or of the dead run that is `resumed`.
pub(super) fn going(
    cluster: &Path,
    objects: &[ObjectMeta],
    host: &str,
    keep: usize,
    resumed: Option<&str>,
) -> Vec<ObjectMeta> {
    // The run, the backup's folder and the file of each object.
    let place = |object: &ObjectMeta| -> Option<[String; 3]> {
        let mut parts = object.location.prefix_match(cluster)?.map(|part| part.as_ref().to_owned());
        Some([parts.next()?, parts.next()?, parts.next()?])
    };
    let complete: BTreeSet<[String; 2]> = objects
        .iter()
        .filter_map(place)
        .filter_map(|[run, name, file]| (file == MANIFEST).then_some([run, name]))
        .collect();
    let runs: Vec<&String> = complete.iter().filter(|[_, name]| name == host).map(|[run, _]| run).collect();
    let surplus = outdated(&runs, keep);
    // By the store's own clock.
    let now = objects.iter().map(|object| object.last_modified.timestamp()).max().unwrap_or_default();
    let is_going = |object: &ObjectMeta| {
        let Some([run, name, _]) = place(object).filter(|[_, name, _]| is_of(name, host)) else { return false };
        let is_old = now - object.last_modified.timestamp() > ABANDONED.as_secs() || resumed == Some(&run);
        let is_before = runs.last().is_some_and(|newest| run < **newest);
        surplus.contains(&&run) || (is_before && is_old && !complete.contains(&[run, name]))
    };
    objects.iter().filter(|object| is_going(object)).cloned().collect()
}
