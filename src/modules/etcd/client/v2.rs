//! Reads and changes a member's v2 store through the v2 API, which releases up to 3.5 serve.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, PercentEncode, utf8_percent_encode};
use serde_json::json;

use crate::etcd_rules::{self, Removed, V2Folder, V2Key, V2Listing, V2Made, V2Store};
use crate::remote::HttpResponse;

use super::{CHANGE, Client, ClientError, QUESTION, STORE_CAP, WHOLE_STORE, header};

/// Characters that are not escaped in the path of a URL (RFC 3986, section 2.3), and the path separator.
const PLAIN: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// Escapes a key for use in a URL.
fn escaped(key: &str) -> PercentEncode<'_> {
    utf8_percent_encode(key, PLAIN)
}

/// Returns the form that creates a key or folder if its name does not exist yet.
fn form(what: &[(&str, &str)], ttl: Option<u64>) -> Vec<u8> {
    let end = ttl.map(|ttl| ("ttl", ttl.to_string()));
    let mut form = form_urlencoded::Serializer::new(String::new());
    form.extend_pairs(what).append_pair("prevExist", "false").extend_pairs(end).finish().into_bytes()
}

impl Client {
    /// Lists the keys directly below the root of the v2 store that are not hidden, each with its slash.
    pub(crate) async fn v2_top(&self) -> Result<Vec<String>, ClientError> {
        let answer = self.get("/v2/keys/").await?;
        Ok(etcd_rules::v2_top(answer.status, &answer.body)?)
    }

    /// Lists the top-level keys of the v2 store like `v2_top`; `None` if the member does not serve the v2 API.
    pub(crate) async fn v2_top_if_served(&self) -> Result<Option<Vec<String>>, ClientError> {
        let answer = self.get("/v2/keys/").await?;
        if etcd_rules::lacks_v2_api(answer.status, &answer.body) {
            return Ok(None);
        }
        Ok(Some(etcd_rules::v2_top(answer.status, &answer.body)?))
    }

    /// Removes a key of the v2 store and everything below it.
    pub(crate) async fn v2_delete(&self, key: &str) -> Result<(), ClientError> {
        let path = format!("/v2/keys{}?recursive=true&dir=true", escaped(key));
        let answer = self.json("DELETE", &path, &json!(null), CHANGE).await?;
        Ok(etcd_rules::v2_deleted(answer.status, &answer.body)?)
    }

    /// Reads everything in the v2 store that is not hidden, and the contents of these hidden names, the deepest first.
    pub(crate) async fn v2_store(&self, hidden: &[String]) -> Result<V2Store, ClientError> {
        let answer = self.v2_whole().await?;
        let mut store = etcd_rules::v2_store(answer.status, &answer.body)?;
        for name in hidden.iter().rev() {
            if let Some(body) = self.v2_below(name).await? {
                store = store.with_hidden(etcd_rules::v2_store(200, &body)?);
            }
        }
        Ok(store)
    }

    /// Returns a key, hidden or not, with everything below it that is not hidden: the answer, byte for byte. `None` if the key does not exist.
    pub(crate) async fn v2_below(&self, key: &str) -> Result<Option<Vec<u8>>, ClientError> {
        let path = format!("/v2/keys{}?recursive=true&sorted=true", escaped(key));
        let answer = self.ask(&path, WHOLE_STORE, STORE_CAP).await?;
        Ok(etcd_rules::v2_is_there(answer.status, &answer.body)?.then_some(answer.body))
    }

    /// Whether the key exists.
    pub(crate) async fn v2_has(&self, key: &str) -> Result<bool, ClientError> {
        let answer = self.get(&format!("/v2/keys{}", escaped(key))).await?;
        Ok(etcd_rules::v2_is_there(answer.status, &answer.body)?)
    }

    async fn v2_whole(&self) -> Result<HttpResponse, ClientError> {
        self.ask("/v2/keys/?recursive=true&sorted=true", WHOLE_STORE, STORE_CAP).await
    }

    /// Removes a key of the v2 store if it has not changed.
    pub(crate) async fn v2_remove(&self, key: &V2Key) -> Result<Removed, ClientError> {
        self.v2_removed(format!("/v2/keys{}?prevIndex={}", escaped(&key.key), key.modified)).await
    }

    /// Removes a folder of the v2 store if it is empty.
    pub(crate) async fn v2_remove_folder(&self, folder: &V2Folder) -> Result<Removed, ClientError> {
        self.v2_removed(format!("/v2/keys{}?dir=true", escaped(&folder.key))).await
    }

    async fn v2_removed(&self, path: String) -> Result<Removed, ClientError> {
        let answer = self.json("DELETE", &path, &json!(null), CHANGE).await?;
        Ok(etcd_rules::v2_removed(answer.status, &answer.body)?)
    }

    /// Returns everything in the v2 store that is not hidden, as the member's own store has it, without adding an entry to the cluster's log (etcd
    /// etcdserver/v2_server.go: only a read with `quorum` is proposed, read 2026-11-28). `None` if the member does not serve the v2 API.
    pub(crate) async fn v2_listing(&self) -> Result<Option<V2Listing>, ClientError> {
        let answer = self.v2_whole().await?;
        let index = header(&answer, "X-Etcd-Index", 10).ok();
        Ok(etcd_rules::v2_listing(answer.status, index, answer.body)?)
    }

    /// Whether the v2 store requires a login. This sends no password: a refusal also means that a login is required.
    pub(crate) async fn v2_auth(&self) -> Result<bool, ClientError> {
        let answer = self.sent(self.request("GET", "/v2/auth/enable", QUESTION)).await?;
        Ok(etcd_rules::v2_auth(answer.status, &answer.body)?)
    }

    /// Creates a key in the v2 store if its name does not exist yet.
    pub(crate) async fn v2_make(&self, key: &V2Key) -> Result<V2Made, ClientError> {
        self.v2_made(&key.key, &[("value", &key.value)], key.ttl).await
    }

    /// Creates a folder in the v2 store if its name does not exist yet.
    pub(crate) async fn v2_make_folder(&self, folder: &V2Folder) -> Result<V2Made, ClientError> {
        self.v2_made(&folder.key, &[("dir", "true")], folder.ttl).await
    }

    async fn v2_made(&self, key: &str, what: &[(&str, &str)], ttl: Option<u64>) -> Result<V2Made, ClientError> {
        let mut request = self.request("PUT", &format!("/v2/keys{}", escaped(key)), CHANGE);
        request.headers = vec![("Content-Type".to_owned(), "application/x-www-form-urlencoded".to_owned())];
        request.body = form(what, ttl);
        let answer = self.perform(request).await?;
        Ok(etcd_rules::v2_made(answer.status, &answer.body)?)
    }
}
