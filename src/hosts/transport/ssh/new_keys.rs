//! Remembers host keys that are accepted at the first connection, as `StrictHostKeyChecking accept-new` does.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, FileExt as _, OpenOptionsExt as _};
use std::path::Path;

use parking_lot::Mutex;
use russh::keys::ssh_key::PublicKey;
use russh::keys::ssh_key::public::KeyData;

use super::hop::Hop;
use super::known_hosts::{Known, KnownFiles, describe, hashed_name};

/// The keys that a run has accepted.
#[derive(Default)]
pub(super) struct NewKeys(Mutex<Accepted>);

#[derive(Default)]
struct Accepted {
    /// A sentence about each key.
    notices: Vec<String>,
    /// How many of them have been taken.
    taken: usize,
}

impl NewKeys {
    /// Adds the key to known_hosts, unless another connection has done so meanwhile.
    ///
    /// # Errors
    /// The host has become known by another key, or no file can be written.
    pub(super) fn remember(&self, hop: &Hop, key: &KeyData, files: &KnownFiles) -> Result<(), String> {
        let mut accepted = self.0.lock();
        let known = known(hop, files);
        if !known.is_new(key) {
            return known.check_key(key);
        }
        let unsaved = |why: String| format!("the new host key {} cannot be remembered: {why}", describe(key));
        let (path, file) = writable(hop).map_err(unsaved)?;
        append(file, known.name(), hop.hashes_names, key)
            .map_err(|error| unsaved(format!("{}: {error}", path.display())))?;
        accepted.notices.push(notice(hop, key, path));
        Ok(())
    }

    /// Notes the key that this machine's `ssh` has added for a host that had none.
    pub(super) fn note_added(&self, hop: &Hop, files: &KnownFiles) {
        if let Some((key, path)) = known(hop, files).first_key() {
            self.0.lock().notices.push(notice(hop, key, path));
        }
    }

    /// Returns a sentence about each key that was accepted since the last call.
    pub(super) fn take_notices(&self) -> Vec<String> {
        let mut accepted = self.0.lock();
        let new = accepted.notices.get(accepted.taken..).unwrap_or_default().to_vec();
        accepted.taken = accepted.notices.len();
        new
    }

    /// Returns a sentence about each key.
    pub(super) fn notices(&self) -> Vec<String> {
        self.0.lock().notices.clone()
    }
}

/// Returns what the files say about the hop's host.
pub(super) fn known(hop: &Hop, files: &KnownFiles) -> Known {
    Known::read(&hop.known_hosts, &hop.host, hop.alias.as_deref(), hop.port, files)
}

/// Opens the first of the hop's files for new keys that can be written, and makes it if necessary.
///
/// # Errors
/// What is wrong with each file.
pub(super) fn writable(hop: &Hop) -> Result<(&Path, File), String> {
    let mut faults = Vec::new();
    for path in &hop.files_for_new_keys {
        match open(path) {
            Ok(file) => return Ok((path, file)),
            Err(error) => faults.push(format!("{}: {error}", path.display())),
        }
    }
    Err(faults.join("; "))
}

fn open(path: &Path) -> io::Result<File> {
    if let Some(folder) = path.parent() {
        DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    }
    if path.metadata().is_ok_and(|meta| !meta.is_file()) {
        return Err(io::Error::other("not a regular file"));
    }
    OpenOptions::new().read(true).append(true).create(true).mode(0o600).open(path)
}

/// Writes the line at once, since another program may add a line at the same time.
fn append(mut file: File, name: &str, is_hashed: bool, key: &KeyData) -> io::Result<()> {
    // Other characters would make the name a pattern, a list or a comment.
    let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || ".-_:[]%".contains(c));
    let name = if is_hashed || !is_plain { hashed_name(name)? } else { name.to_owned() };
    let key = PublicKey::new(key.clone(), "").to_openssh().map_err(io::Error::other)?;
    let mut last = [b'\n'];
    if let Some(end) = file.metadata()?.len().checked_sub(1) {
        file.read_exact_at(&mut last, end)?;
    }
    let before = if last == [b'\n'] { "" } else { "\n" };
    file.write_all(format!("{before}{name} {key}\n").as_bytes())
}

fn notice(hop: &Hop, key: &KeyData, path: &Path) -> String {
    format!("{}: accepted the unknown host key {}, and added it to {}", hop.label, describe(key), path.display())
}
