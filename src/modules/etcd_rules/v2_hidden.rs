//! Hidden names of the v2 store, which begin with `_`: etcd does not list them or anything below them, but serves requests that name them.

use std::collections::{BTreeSet, HashMap};

use serde_json::Value;

use super::answer::{AnswerError, unforeseen};
use super::v2_keys::{V2Key, V2Store};

fn is_hidden(part: &str) -> bool {
    part.starts_with('_')
}

/// Whether a key of the v2 store is missing from all listings.
#[must_use]
pub fn is_unlisted(key: &str) -> bool {
    key.split('/').any(is_hidden)
}

/// Returns the hidden names in paths from a member's log and snapshots, one per line in the store's own form (`/1/_a/b`): each part of a path that
/// begins with `_`, with everything before it. Some may no longer exist, or may never have existed. The deepest names come first.
#[must_use]
pub fn hidden_names(paths: &str) -> Vec<String> {
    let mut found = BTreeSet::new();
    for line in paths.lines() {
        let Some(path) = line.strip_prefix("/1/") else { continue };
        // In a snapshot the path is a JSON string, in the log it is not.
        let unescaped: Option<String> = serde_json::from_str(&format!("\"{path}\"")).ok();
        for path in [Some(path.to_owned()), unescaped].into_iter().flatten() {
            let mut name = String::new();
            for part in path.split('/') {
                name = format!("{name}/{part}");
                if is_hidden(part) {
                    found.insert(name.clone());
                }
            }
        }
    }
    let mut names: Vec<String> = found.into_iter().collect();
    names.sort_by_key(|name| std::cmp::Reverse(name.matches('/').count()));
    names
}

/// Returns the outermost names: those that are not below another name or below one of `others`.
#[must_use]
pub fn outermost(names: &[String], others: &[String]) -> Vec<String> {
    let below =
        |name: &String, other: &String| name.strip_prefix(other.as_str()).is_some_and(|rest| rest.starts_with('/'));
    let is_outer = |name: &&String| !names.iter().chain(others).any(|other| below(name, other));
    names.iter().filter(is_outer).cloned().collect()
}

/// Whether a key exists, from the answer to a `GET` of the key.
///
/// # Errors
/// If the answer shows neither.
pub fn v2_is_there(status: u16, body: &[u8]) -> Result<bool, AnswerError> {
    let value: Option<Value> = serde_json::from_slice(body).ok();
    let field = |name: &str| value.as_ref()?.get(name);
    match (status, field("errorCode").and_then(Value::as_u64)) {
        // Key not found.
        (404, Some(100)) => Ok(false),
        (200, None) if field("node").is_some() => Ok(true),
        _ => Err(unforeseen("/v2/keys/…", "a key, or error 100", status, body)),
    }
}

impl V2Store {
    /// Merges this store with `hidden`, the contents below a hidden name.
    #[must_use]
    pub fn with_hidden(mut self, mut hidden: Self) -> Self {
        self.keys.append(&mut hidden.keys);
        // A directory comes after the ones in it.
        hidden.folders.append(&mut self.folders);
        Self { folders: hidden.folders, ..self }
    }

    /// Returns the keys, each with a TTL no longer than those of the directories that contain it: an expired directory takes everything in it along
    /// (etcd v3.3.27 store/store.go, `DeleteExpiredKeys`), and the keys themselves do not show that.
    #[must_use]
    pub fn keys_with_their_ends(self) -> Vec<V2Key> {
        let ends: HashMap<&str, u64> =
            self.folders.iter().filter_map(|folder| Some((folder.key.as_str(), folder.ttl?))).collect();
        let ttl = |key: &V2Key| {
            let folders = key.key.match_indices('/').filter_map(|(at, _)| ends.get(key.key.get(..at)?).copied());
            folders.chain(key.ttl).min()
        };
        self.keys.iter().map(|key| V2Key { ttl: ttl(key), ..key.clone() }).collect()
    }
}

/// Inserts the answers for hidden names into the root of the answer to `GET /v2/keys/?recursive=true`, where [`super::v2_store`] finds them.
#[must_use]
pub fn listing_with_hidden(listing: &[u8], hidden: &[Vec<u8>]) -> Option<Vec<u8>> {
    let mut whole: Value = serde_json::from_slice(listing).ok()?;
    let nodes = whole.get_mut("node")?.as_object_mut()?.entry("nodes").or_insert_with(|| Value::Array(Vec::new()));
    for answer in hidden {
        let mut answer: Value = serde_json::from_slice(answer).ok()?;
        nodes.as_array_mut()?.push(answer.get_mut("node")?.take());
    }
    serde_json::to_vec(&whole).ok()
}

#[cfg(test)]
mod tests {
    use super::super::v2_keys::v2_store;
    use super::*;

    #[test]
    fn hidden_names_are_found_in_the_data_directory() {
        let paths = "/1/_coreos.com/updateengine/rebootlock/semaphore\n/1/_coreos.com\n/1/app/_locks/_a\n/0/members/_x\n/1/_a\\u0026b";
        let names = hidden_names(paths);
        assert_eq!(names, ["/app/_locks/_a", "/app/_locks", "/_a&b", "/_a\\u0026b", "/_coreos.com"]);
        assert_eq!(outermost(&names, &["/app".to_owned()]), ["/_a&b", "/_a\\u0026b", "/_coreos.com"]);
        assert_eq!(outermost(&names[..2], &[]), ["/app/_locks"]);
        assert!(is_unlisted("/app/_locks/x") && !is_unlisted("/app_/x"));
    }

    #[test]
    fn only_found_and_missing_are_valid_answers_to_a_read() {
        assert_eq!(v2_is_there(200, br#"{"action":"get","node":{"key":"/_a","dir":true}}"#), Ok(true));
        assert_eq!(v2_is_there(404, br#"{"errorCode":100,"message":"Key not found"}"#), Ok(false));
        assert!(v2_is_there(404, b"404 page not found").is_err() && v2_is_there(401, b"{}").is_err());
    }

    #[test]
    fn a_key_expires_at_the_latest_with_its_folders() {
        let body = br#"{"node":{"dir":true,"nodes":[
            {"key":"/d","dir":true,"ttl":60,"nodes":[
                {"key":"/d/a","value":"1"},{"key":"/d/b","value":"1","ttl":9},{"key":"/d/c","value":"1","ttl":90},
                {"key":"/d/e","dir":true,"nodes":[{"key":"/d/e/f","value":"1"}]}]},
            {"key":"/dx","value":"1"}]}}"#;
        let keys = v2_store(200, body).unwrap().keys_with_their_ends();
        let ends: Vec<(&str, Option<u64>)> = keys.iter().map(|key| (key.key.as_str(), key.ttl)).collect();
        let expected = [("/d/a", 60), ("/d/b", 9), ("/d/c", 60), ("/d/e/f", 60)].map(|(key, ttl)| (key, Some(ttl)));
        assert_eq!(ends, [&expected[..], &[("/dx", None)]].concat());
    }

    #[test]
    fn hidden_keys_are_read_with_the_others() {
        let hidden = br#"{"action":"get","node":{"key":"/_a","dir":true,"nodes":[{"key":"/_a/b","value":"1","modifiedIndex":4}]}}"#;
        for listing in [
            &br#"{"action":"get","node":{"dir":true}}"#[..],
            br#"{"node":{"dir":true,"nodes":[{"key":"/c","value":"2"}]}}"#,
        ] {
            let both = v2_store(200, &listing_with_hidden(listing, &[hidden.to_vec()]).unwrap()).unwrap();
            assert!(both.keys.iter().any(|key| key.key == "/_a/b" && key.modified == 4));
            assert_eq!(both.folders[0].key, "/_a");
            let merged = v2_store(200, listing).unwrap().with_hidden(v2_store(200, hidden).unwrap());
            assert_eq!((merged.keys.len(), merged.folders), (both.keys.len(), both.folders));
        }
    }
}
