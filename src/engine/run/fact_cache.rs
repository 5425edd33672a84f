//! `fact_caching = jsonfile`: the facts of each host in a file, which Ansible and quorate can both read and write.

use std::io::{self, Write as _};
use std::path::PathBuf;

use serde_json::{Map, Value, json};
use sha2::{Digest as _, Sha256};

use super::options::FactCache;

/// What the name of a host starts with in the files of ansible-core 2.19 and later.
const SCHEMA: &str = "s1_";
/// The only key of such a file. Its value is the JSON text of the facts.
const PAYLOAD: &str = "__payload__";
/// The key of a value that Ansible has written with its type and its origin.
const TYPE: &str = "__ansible_type";

impl FactCache {
    /// Returns the facts of a host; `None` if its file is missing, damaged or expired.
    pub(super) fn read(&self, host: &str) -> Option<Map<String, Value>> {
        let file = self.files(host).into_iter().find(|file| file.exists())?;
        let age = file.metadata().ok()?.modified().ok()?.elapsed().unwrap_or_default();
        if self.timeout.is_some_and(|timeout| age > timeout) {
            return None;
        }
        let content: Value = serde_json::from_slice(&std::fs::read(file).ok()?).ok()?;
        let facts = match content.get(PAYLOAD).and_then(Value::as_str) {
            Some(payload) => untyped(serde_json::from_str(payload).ok()?),
            None => content,
        };
        if let Value::Object(facts) = facts { Some(facts) } else { None }
    }

    /// Replaces the file of a host. Only its owner can read it, since `set_fact` may cache secrets.
    pub(super) fn write(&self, host: &str, facts: Map<String, Value>) -> io::Result<()> {
        std::fs::create_dir_all(&self.folder)?;
        let mut new = tempfile::NamedTempFile::new_in(&self.folder)?;
        new.write_all(json!({PAYLOAD: Value::Object(facts).to_string()}).to_string().as_bytes())?;
        let [file, _] = self.files(host);
        new.persist(file).map(drop).map_err(|failed| failed.error)
    }

    /// Removes the files of a host.
    pub(super) fn remove(&self, host: &str) -> io::Result<()> {
        self.files(host).into_iter().try_for_each(|file| match std::fs::remove_file(file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed,
        })
    }

    /// Returns the file of a host, and the one that older releases of Ansible write.
    fn files(&self, host: &str) -> [PathBuf; 2] {
        [format!("{SCHEMA}{host}"), host.to_owned()].map(|key| self.folder.join(self.prefix.clone() + &file_name(key)))
    }
}

/// Returns a key as the name of a file: itself, or a part of its checksum if it could lead out of the folder.
fn file_name(key: String) -> String {
    if !key.contains(['/', '<', '>', '|']) && !key.contains("..") {
        return key;
    }
    let digits = Sha256::digest(&key).into_iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).take(key.chars().count().max(12)).collect()
}

/// Replaces each value that Ansible has written with its type by the value itself.
fn untyped(value: Value) -> Value {
    match value {
        Value::Object(mut typed) if typed.contains_key(TYPE) => {
            untyped(typed.shift_remove("value").or_else(|| typed.shift_remove("iso8601")).unwrap_or_default())
        }
        Value::Object(entries) => entries.into_iter().map(|(key, value)| (key, untyped(value))).collect(),
        Value::Array(items) => items.into_iter().map(untyped).collect(),
        scalar => scalar,
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, SystemTime};

    use super::*;

    #[test]
    fn facts_are_kept_until_they_expire_and_never_leave_the_folder() {
        let folder = tempfile::tempdir().unwrap();
        let timeout = Some(Duration::from_secs(60));
        let cache = FactCache { folder: folder.path().join("facts"), prefix: "p_".to_owned(), timeout };
        let facts = json!({"ansible_os_family": "Debian"}).as_object().unwrap().clone();
        for host in ["h1", "../h2"] {
            cache.write(host, facts.clone()).unwrap();
            assert_eq!(cache.read(host).as_ref(), Some(&facts));
        }
        assert_eq!(std::fs::read_dir(&cache.folder).unwrap().count(), 2);
        let file = std::fs::File::open(cache.folder.join("p_s1_h1")).unwrap();
        file.set_modified(SystemTime::now() - Duration::from_secs(61)).unwrap();
        assert_eq!(cache.read("h1"), None);
        cache.remove("../h2").unwrap();
        assert_eq!(cache.read("../h2"), None);
    }

    #[test]
    fn both_formats_of_ansible_are_read() {
        let folder = tempfile::tempdir().unwrap();
        let cache = FactCache { folder: folder.path().to_owned(), prefix: String::new(), timeout: None };
        let payload = json!({"a": [{"value": "x", "tags": [], TYPE: "_AnsibleTaggedStr"}]}).to_string();
        std::fs::write(folder.path().join("s1_new"), json!({PAYLOAD: payload}).to_string()).unwrap();
        std::fs::write(folder.path().join("old"), r#"{"a": ["x"]}"#).unwrap();
        for host in ["new", "old"] {
            assert_eq!(Value::Object(cache.read(host).unwrap()), json!({"a": ["x"]}));
        }
    }
}
