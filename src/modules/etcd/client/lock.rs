//! A key that one run at a time holds, and that expires unless the run renews it.

use serde_json::json;

use crate::etcd_rules::{self, Api, Copied, V2Key, V2Made};

use super::{CHANGE, Client, ClientError};

/// The key. It is at the top, since a folder would stay in the v2 store.
pub(crate) const KEY: &str = "/quorate-stop-lock";
/// The seconds after which the key of a run that is gone expires.
const LEASE: u64 = 90;

fn key(holder: &str) -> V2Key {
    V2Key { key: KEY.to_owned(), value: holder.to_owned(), modified: 0, ttl: Some(LEASE) }
}

impl Client {
    /// Takes the lock or renews it. Returns whether `holder`, a word of letters and digits, has it now.
    pub(crate) async fn take_lock(&self, holder: &str) -> Result<bool, ClientError> {
        let key = key(holder);
        let Api::V3 { prefix } = etcd_rules::api(&self.version().await?) else {
            let renew = format!("/v2/keys{KEY}?prevValue={holder}&value={holder}&ttl={LEASE}");
            return Ok(self.v2_make(&key).await? == V2Made::Now
                || self.perform(self.request("PUT", &renew, CHANGE)).await?.status == 200);
        };
        // Not every gateway can keep a lease alive, so the key gets a new one each time.
        let lease = Some(self.lease(prefix, LEASE).await?);
        for replaces in [Some(holder), None] {
            let answer = self.call(prefix, "kv/txn", &etcd_rules::copy_of(&key, lease, replaces)).await?;
            match etcd_rules::copied(&key, answer.status, &answer.body) {
                // There is no key to compare.
                Err(_) if replaces.is_some() => {}
                copied => return Ok(copied? == Copied::Now),
            }
        }
        Ok(false)
    }

    /// Releases the lock, if `holder` has it.
    pub(crate) async fn release_lock(&self, holder: &str) -> Result<(), ClientError> {
        match etcd_rules::api(&self.version().await?) {
            Api::V2 => self.send("DELETE", &format!("/v2/keys{KEY}?prevValue={holder}"), &json!(null)).await.map(drop),
            Api::V3 { prefix } => self.call(prefix, "kv/txn", &etcd_rules::removal_of(&key(holder))).await.map(drop),
        }
    }
}
