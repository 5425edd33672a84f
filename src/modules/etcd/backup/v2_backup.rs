//! The backup of a 3.x member's v2 store, beside its snapshot, which contains only the v3 store.
//!
//! It is the member's answer for its whole v2 store, at one index. The two stores are not from the same moment: etcd does not tie them together
//! either.

use std::path::Path;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::etcd::checks::v2_hidden;
use crate::etcd::host::facts::Facts;
use crate::etcd::release::hex;
use crate::etcd_rules::{Api, MemberView, V2Listing, V2Store, api, listing_with_hidden, since, v2_store};
use crate::events::{Fault, Kind};
use crate::{Call, Failure};

/// The name of the file on the control machine.
pub(crate) const FILE: &str = "v2-keys.json";

/// The manifest's entry for the file.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct V2Part {
    /// The file, its size and SHA-256: the answer to `GET /v2/keys/?recursive=true`, with any hidden keys added to its root.
    pub(crate) file: String,
    pub(crate) size: u64,
    pub(crate) sha256: String,
    /// The number of keys and folders in it.
    pub(crate) keys: u64,
    pub(crate) folders: u64,
    /// The store's index when it was read.
    pub(crate) index: u64,
    /// Whether the v2 store required authentication. Its users and roles are not in the file.
    pub(crate) auth: bool,
}

impl V2Part {
    /// Describes the file for the operator.
    pub(crate) fn words(&self) -> String {
        format!("with {} keys and {} folders of the v2 store, at its index {}", self.keys, self.folders, self.index)
    }
}

/// Reads the member's v2 store and writes it into the local folder; `None` if its API is not served, or the store is empty.
///
/// # Errors
/// When the member does not answer, or the file cannot be written.
pub(crate) async fn save(
    call: &Call<'_>,
    facts: &Facts,
    view: &MemberView,
    folder: &Path,
) -> Result<Option<V2Part>, Failure> {
    let version = &view.version.server;
    if api(&view.version) == Api::V2 || since::NO_V2_API.holds(version) {
        return Ok(None);
    }
    let failed = |error: crate::etcd::client::ClientError| {
        Failure::on(Fault::Failed, &facts.host(), format!("read the v2 store: {error}"))
    };
    let Some(listing) = facts.client.v2_listing().await.map_err(failed)? else { return Ok(None) };
    let with_hidden = with_hidden(facts, &listing).await;
    if let Err(why) = &with_hidden {
        let text =
            format!("{}: keys of the v2 store whose names begin with `_` are not in its backup: {why}", call.host);
        (call.say)(Kind::Warning { text })?;
    }
    let V2Listing { store, index, body } = with_hidden.unwrap_or(listing);
    if store == V2Store::default() {
        return Ok(None);
    }
    let auth = facts.client.v2_auth().await.map_err(failed)?;
    let count = |of: usize| u64::try_from(of).unwrap_or(u64::MAX);
    let part = V2Part {
        file: FILE.to_owned(),
        size: count(body.len()),
        sha256: hex(&Sha256::digest(&body)),
        keys: count(store.keys.len()),
        folders: count(store.folders.len()),
        index,
        auth,
    };
    let path = folder.join(FILE);
    write(&path, &body).map_err(|error| Failure::new(Fault::Disk, format!("{}: {error}", path.display())))?;
    Ok(Some(part))
}

/// Returns the listing with the hidden names that it lacks. They are read a moment later than the rest.
async fn with_hidden(facts: &Facts, listing: &V2Listing) -> Result<V2Listing, String> {
    let mut hidden = Vec::new();
    for name in v2_hidden::names(facts).await? {
        hidden.extend(facts.client.v2_below(&name).await.map_err(|error| error.to_string())?);
    }
    if hidden.is_empty() {
        return Ok(listing.clone());
    }
    let body = listing_with_hidden(&listing.body, &hidden).ok_or("the member's answers are not trees of keys")?;
    let store = v2_store(200, &body).map_err(|error| error.to_string())?;
    Ok(V2Listing { store, body, index: listing.index })
}

fn write(path: &Path, body: &[u8]) -> std::io::Result<()> {
    use std::io::Write as _;
    use std::os::unix::fs::OpenOptionsExt as _;
    let mut file = std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    file.write_all(body)?;
    file.sync_all()
}

/// Reads the file beside a backup, and checks that it matches the manifest.
///
/// # Errors
/// What is wrong, as text.
pub(crate) fn read(part: &V2Part, folder: &Path) -> Result<V2Store, String> {
    let path = folder.join(FILE);
    let at = |what: String| format!("{}: {what}", path.display());
    if part.file != FILE {
        return Err(at(format!("manifest.json names it `{}`", part.file)));
    }
    let body = std::fs::read(&path).map_err(|error| at(error.to_string()))?;
    let found = hex(&Sha256::digest(&body));
    if found != part.sha256 {
        let want = &part.sha256;
        return Err(at(format!("not the file that was backed up\nexpected {want} (manifest.json)\nfound    {found}")));
    }
    v2_store(200, &body).map_err(|error| at(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_differs_from_its_manifest_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let body = br#"{"action":"get","node":{"dir":true,"nodes":[{"key":"/x","value":"1","modifiedIndex":5}]}}"#;
        let part = V2Part {
            file: FILE.into(),
            size: 0,
            sha256: hex(&Sha256::digest(body)),
            keys: 1,
            folders: 0,
            index: 5,
            auth: false,
        };
        assert!(read(&part, dir.path()).unwrap_err().contains("v2-keys.json"));
        write(&dir.path().join(FILE), body).unwrap();
        assert_eq!(read(&part, dir.path()).unwrap().keys.len(), 1);
        assert!(write(&dir.path().join(FILE), body).is_err(), "an existing file is never overwritten");
        std::fs::write(dir.path().join(FILE), &body[1..]).unwrap();
        assert!(read(&part, dir.path()).unwrap_err().contains("found "));
        let elsewhere = V2Part { file: "../x".into(), ..part };
        assert!(read(&elsewhere, dir.path()).unwrap_err().contains("`../x`"));
    }
}
