//! Puts the keys of the v2 store back into a cluster that was restored from a snapshot, which contains only the v3 store.

use std::collections::HashSet;

use futures_util::stream::{self, StreamExt as _, TryStreamExt as _};

use crate::Failure;
use crate::etcd::client::{Client, ClientError};
use crate::etcd::host::facts::Facts;
use crate::etcd_rules::{V2Key, V2Made, first_names, is_unlisted};
use crate::events::Kind;

use super::{Restore, failed};

/// The number of keys in flight at a time: each is a proposal of its own.
const AT_ONCE: usize = 16;

impl Restore<'_> {
    /// Puts the keys back through this host's member and reads them again. Clients may have come back by then: what they have written stays, since it
    /// is newer than the backup.
    pub(super) async fn v2_keys(&self) -> Result<(), Failure> {
        let Some(part) = &self.backup.manifest.v2 else { return Ok(()) };
        let facts = Facts::gather(self.call.fleet, &self.call.probe, self.unit()).await?;
        let client = &facts.client;
        // Outer folders come first: the backup lists each one after those inside it.
        for folder in self.backup.v2.folders.iter().rev() {
            client.v2_make_folder(folder).await.map_err(|error| self.not_put(&folder.key, error))?;
        }
        let keys = &self.backup.v2.keys;
        let put: Vec<_> = keys.iter().map(|key| self.v2_key(client, key)).collect();
        let there: Vec<Option<&V2Key>> = stream::iter(put).buffer_unordered(AT_ONCE).try_collect().await?;
        let there: Vec<&V2Key> = there.into_iter().flatten().collect();
        self.compare(client, &there).await?;
        // This is an act of its own: a reader that drops frequent messages of one act still shows this at once.
        let host = self.host().to_owned();
        let act = "v2 store".to_owned();
        let text = format!("{} keys of the v2 store put back", keys.len() - there.len());
        (self.call.say)(Kind::Progress { host, act, text, done: None, total: None })?;
        if !there.is_empty() {
            self.warn(format!(
                "{} keys of the v2 store already existed, written by clients in the meantime, and were left as they are: {}",
                there.len(),
                first_names(there.iter().map(|key| key.key.as_str()))
            ))?;
        }
        self.warn(
            "the index of the v2 store starts again from the beginning: restart clients that watch its keys, or they may miss changes"
                .to_owned(),
        )?;
        if part.auth {
            self.warn(
                "the v2 store required authentication when the backup was taken, and is now open to everyone: its users and roles are not in the \
                 backup; create them again (`etcdctl user add`, `etcdctl role add`, `etcdctl auth enable`)"
                    .to_owned(),
            )?;
        }
        Ok(())
    }

    /// Puts one key back; returns the key if one of its name already exists.
    async fn v2_key<'k>(&self, client: &Client, key: &'k V2Key) -> Result<Option<&'k V2Key>, Failure> {
        let made = client.v2_make(key).await.map_err(|error| self.not_put(&key.key, error))?;
        Ok((made == V2Made::There).then_some(key))
    }

    fn not_put(&self, name: &str, error: ClientError) -> Failure {
        failed(self.host(), format!("put {name} into the v2 store: {error}"))
    }

    fn warn(&self, text: String) -> Result<(), Failure> {
        (self.call.say)(Kind::Warning { text: format!("{}: {text}", self.host()) })
    }

    /// Warns about keys that were put back, do not expire, and are missing now: only a client can have removed them, since each write was
    /// acknowledged, and the operator should know.
    async fn compare(&self, client: &Client, there: &[&V2Key]) -> Result<(), Failure> {
        let listing = client.v2_listing().await.map_err(|error| failed(self.host(), error))?;
        let store = listing.map(|listing| listing.store).unwrap_or_default();
        let found: HashSet<&str> = store.keys.iter().chain(there.iter().copied()).map(|key| key.key.as_str()).collect();
        // Hidden keys are in no listing.
        let lasting = self.backup.v2.keys.iter().filter(|key| key.ttl.is_none() && !is_unlisted(&key.key));
        let lasting = lasting.map(|key| key.key.as_str());
        let missing: Vec<&str> = lasting.filter(|key| !found.contains(key)).collect();
        if missing.is_empty() {
            return Ok(());
        }
        self.warn(format!(
            "{} keys of the v2 store were put back and are now missing, so a client has removed them: {}",
            missing.len(),
            first_names(missing.iter().copied())
        ))
    }
}
