//! Moves the keys of the v2 store into the v3 store while the cluster serves: each key is copied, compared, and only then removed.

use std::collections::HashMap;

use futures_util::stream::{self, StreamExt as _, TryStreamExt as _};
use parking_lot::{Mutex, MutexGuard};

use crate::etcd::client::{Client, ClientError};
use crate::etcd_rules::{self, Copied, Copy, Removed, V2Key, V2Store};

/// The number of keys processed at a time: each takes four requests through one session.
const AT_ONCE: usize = 8;
/// How many times keys that were written in the meantime are gone over again. A client that keeps writing must be moved first.
const ROUNDS: u32 = 10;

/// The migration, and what it has put into the v3 store so far.
pub(crate) struct Migration<'c> {
    client: &'c Client,
    prefix: &'static str,
    /// Hidden names, whose keys are migrated too.
    hidden: Vec<String>,
    put: Mutex<HashMap<String, String>>,
}

impl<'c> Migration<'c> {
    pub(crate) fn new(client: &'c Client, prefix: &'static str, hidden: Vec<String>) -> Self {
        Self { client, prefix, hidden, put: Mutex::default() }
    }

    /// Moves all keys and removes the folders that are left; returns the number of keys, each counted as often as it was written in the meantime.
    ///
    /// # Errors
    /// The reason, as text. A key is removed only after its copy was read back through raft, and only if it still is as it was read: nothing is lost.
    pub(crate) async fn run(&self) -> Result<usize, String> {
        let mut moved = 0;
        for _ in 0..ROUNDS {
            let store = self.store().await?;
            let folders = store.folders.clone();
            // A folder that expires takes its keys along; the v3 store knows that only by their leases.
            let keys = store.keys_with_their_ends();
            if keys.is_empty() && folders.is_empty() {
                return Ok(moved);
            }
            // All names are checked before the first key is written: if a name has another value, the operator must decide.
            let taken = each(keys.iter().map(|key| self.taken(key)).collect()).await?;
            let taken: Vec<&str> = taken.into_iter().flatten().collect();
            if !taken.is_empty() {
                let count = taken.len();
                let of = keys.len();
                let names = etcd_rules::first_names(taken.iter().copied());
                return Err(format!(
                    "the v3 store has different values for {count} of {of} keys of the v2 store ({names}): move or delete the keys of one store first; nothing was moved"
                ));
            }
            each(keys.iter().map(|key| self.copy(key)).collect()).await?;
            let gone = each(keys.iter().map(|key| self.remove(key)).collect()).await?;
            moved += gone.into_iter().filter(|gone| *gone == Removed::Gone).count();
            for folder in &folders {
                // A folder that is not empty has received a key in the meantime, and stays for the next round.
                let gone = self.client.v2_remove_folder(folder).await;
                gone.map_err(|error| format!("{}: {error}", folder.key))?;
            }
        }
        let left = self.store().await?.keys;
        if left.is_empty() {
            return Ok(moved);
        }
        let names = etcd_rules::first_names(left.iter().map(|key| key.key.as_str()));
        Err(format!(
            "the v2 store has keys again ({names}): a client still writes to it; move that client to the v3 API first; \
             {moved} keys were moved and compared"
        ))
    }

    async fn store(&self) -> Result<V2Store, String> {
        self.client.v2_store(&self.hidden).await.map_err(|error| error.to_string())
    }

    /// Returns the key's name if the v3 store has a value under it that is neither the key's nor written by this migration.
    async fn taken<'k>(&self, key: &'k V2Key) -> Result<Option<&'k str>, String> {
        if self.put().contains_key(&key.key) {
            return Ok(None);
        }
        Ok(match self.read(key).await? {
            Copy::Other => Some(&key.key),
            Copy::None | Copy::Same => None,
        })
    }

    async fn read(&self, key: &V2Key) -> Result<Copy, String> {
        let failed = |error: ClientError| format!("{}: {error}", key.key);
        let answer =
            self.client.question(self.prefix, "kv/range", &etcd_rules::copy_read(key)).await.map_err(failed)?;
        etcd_rules::copy_found(key, answer.status, &answer.body).map_err(|error| failed(error.into()))
    }

    async fn copy(&self, key: &V2Key) -> Result<(), String> {
        let failed = |error: ClientError| format!("{}: {error}", key.key);
        let lease = match key.ttl {
            Some(seconds) => Some(self.client.lease(self.prefix, seconds).await.map_err(failed)?),
            None => None,
        };
        // The key was changed in the v2 store since an earlier round copied it here.
        let before = self.put().get(&key.key).cloned();
        let body = etcd_rules::copy_of(key, lease, before.as_deref());
        let answer = self.client.call(self.prefix, "kv/txn", &body).await.map_err(failed)?;
        match etcd_rules::copied(key, answer.status, &answer.body).map_err(|error| failed(error.into()))? {
            Copied::Other => {
                return Err(format!(
                    "{}: the v3 store has received another value in the meantime; the key was left in the v2 store",
                    key.key
                ));
            }
            Copied::Now => drop(self.put().insert(key.key.clone(), key.value.clone())),
            Copied::Before => {}
        }
        Ok(())
    }

    async fn remove(&self, key: &V2Key) -> Result<Removed, String> {
        let failed = |error: ClientError| format!("{}: {error}", key.key);
        if self.read(key).await? != Copy::Same {
            return Err(format!(
                "{}: its copy in the v3 store differs from the v2 store; the key was left in the v2 store",
                key.key
            ));
        }
        self.client.v2_remove(key).await.map_err(failed)
    }

    fn put(&self) -> MutexGuard<'_, HashMap<String, String>> {
        self.put.lock()
    }
}

/// Runs the futures of all keys, a few at a time.
async fn each<T>(work: Vec<impl Future<Output = Result<T, String>>>) -> Result<Vec<T>, String> {
    stream::iter(work).buffer_unordered(AT_ONCE).try_collect().await
}
