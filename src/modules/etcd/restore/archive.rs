//! The backup on the control machine: checks that it is complete, proven, and confirmed.

use std::fs::File;
use std::io::Read;
use std::path::{Component, Path, PathBuf};

use semver::Version;
use sha2::{Digest as _, Sha256};

use crate::etcd::backup::database::Database;
use crate::etcd::backup::proof::Proof;
use crate::etcd::backup::{MANIFEST, Manifest, snapshot, store, v2_backup};
use crate::etcd::release::{digest, hex};
use crate::etcd_rules::V2Store;
use crate::events::Fault;
use crate::writing::local::find_from_here;
use crate::{Call, Failure};

/// A manifest has some twenty lines.
const MANIFEST_CAP: u64 = 1024 * 1024;

/// A backup whose checksum and content match its manifest.
pub(super) struct Backup {
    /// The archive.
    pub(super) tar: PathBuf,
    /// The manifest.
    pub(super) manifest: Manifest,
    /// The version that wrote the data.
    pub(super) version: Version,
    /// The size of the unpacked data in bytes.
    pub(super) unpacked: u64,
    /// The content of the v2 store of a member of 3.x.
    pub(super) v2: V2Store,
    /// The revision of the last entry in a snapshot; meaningless for 2.x.
    pub(super) last_entry: u64,
    /// Whether the file is a snapshot taken without quorate.
    is_plain: bool,
}

fn input(path: &Path, what: impl std::fmt::Display) -> Failure {
    Failure::new(Fault::Input, format!("{}: {what}", path.display()))
}

impl Backup {
    /// Reads the backup that the argument `backup` names. One in a store is fetched first.
    pub(super) async fn from_call(call: &Call<'_>) -> Result<Self, Failure> {
        let named = call.text("backup").unwrap_or_default();
        let fetched = if store::is_url(named) { Some(store::fetch(call, named).await?) } else { None };
        let path = match &fetched {
            Some(path) => path.clone(),
            None => find_from_here(call.playbook_dir, named).map_err(|what| Failure::new(Fault::Input, what))?,
        };
        let read = tokio::task::spawn_blocking(move || Self::read(&path));
        let read = read.await.map_err(|error| Failure::new(Fault::Bug, error.to_string()))?;
        read.map_err(|failure| match &fetched {
            // The copy is gone when the message is read.
            Some(path) => failure.amended(|cause| cause.what = cause.what.replace(&path.display().to_string(), named)),
            None => failure,
        })
    }

    /// Reads the backup in a folder, or a snapshot file.
    fn read(path: &Path) -> Result<Self, Failure> {
        if !path.is_file() {
            return Self::in_folder(path);
        }
        // A backup of quorate, named by its file: the files beside it belong to it.
        let is_ours = |folder: &&Path| path.ends_with(snapshot::FILE) && folder.join(MANIFEST).is_file();
        path.parent().filter(is_ours).map_or_else(|| Self::plain(path), Self::in_folder)
    }

    /// Reads a bare file of `etcdctl snapshot save`: what a manifest would say comes from the file itself.
    fn plain(path: &Path) -> Result<Self, Failure> {
        let sums = Sums::of(path).map_err(|error| input(path, error))?;
        if !sums.are_told {
            let text = "not a complete snapshot: its last 32 bytes are not the checksum that `etcdctl snapshot save` appends\n\
                nothing was changed; take another snapshot, or name the folder of one of quorate's backups";
            return Err(Failure::new(Fault::Refused, format!("{}: {text}", path.display())));
        }
        let read = || -> std::io::Result<_> {
            let database = Database::open(path)?;
            let taken = std::fs::metadata(path)?.modified()?;
            let revisions = (database.last_entry()?, database.revision()?);
            Ok((database.version()?, revisions, database.keys()?, jiff::Timestamp::try_from(taken).unwrap_or_default()))
        };
        let (version, (last_entry, index), keys, taken) = read().map_err(|error| input(path, error))?;
        let manifest = Manifest {
            run: String::new(),
            taken,
            host: String::new(),
            member: String::new(),
            member_id: String::new(),
            cluster_id: String::new(),
            version: version.to_string(),
            kind: "a snapshot that was taken without quorate".to_owned(),
            file: snapshot::FILE.to_owned(),
            size: sums.size,
            sha256: sums.whole,
            owner: "root:root".to_owned(),
            mode: "0700".to_owned(),
            proof: Proof { opened_by: String::new(), keys, live_keys: None, index, live_index: index, hash_kv: None },
            v2: None,
        };
        let tar = path.to_owned();
        let unpacked = sums.size;
        let v2 = V2Store::default();
        Ok(Self { tar, manifest, version, unpacked, v2, last_entry, is_plain: true })
    }

    fn in_folder(folder: &Path) -> Result<Self, Failure> {
        let path = folder.join(MANIFEST);
        let mut text = Vec::new();
        let file = File::open(&path).map_err(|error| {
            let what = "a backup without a manifest was never completed; take another backup, or name a file of `etcdctl snapshot save` itself";
            input(&path, format!("{error}\n{what}"))
        })?;
        file.take(MANIFEST_CAP).read_to_end(&mut text).map_err(|error| input(&path, error))?;
        let manifest: Manifest = serde_json::from_slice(&text)
            .map_err(|error| input(&path, format!("not the manifest of a verified backup: {error}")))?;
        let mut parts = Path::new(&manifest.file).components();
        let (Some(Component::Normal(name)), None) = (parts.next(), parts.next()) else {
            return Err(input(
                &path,
                format!("`file` is `{}`, which is not the name of a file beside it", manifest.file),
            ));
        };
        let version = Version::parse(&manifest.version)
            .map_err(|_| input(&path, format!("`version` is `{}`, which is not a version", manifest.version)))?;
        let tar = folder.join(name);
        let (_, found) = digest(&tar)?;
        let found = hex(&found);
        if found != manifest.sha256 {
            let path = tar.display();
            let want = &manifest.sha256;
            let text = format!(
                "{path}: not the file that was backed up\nexpected {want} (manifest.json)\nfound    {found}\n\
                 nothing was changed; take another backup"
            );
            return Err(Failure::new(Fault::Refused, text));
        }
        // A snapshot is a single file, whose own checksum was verified when it was saved.
        let unpacked = if name == snapshot::FILE { manifest.size } else { content(&tar)? };
        let v2 = match &manifest.v2 {
            Some(part) => v2_backup::read(part, folder).map_err(|what| {
                Failure::new(Fault::Refused, format!("{what}\nnothing was changed; take another backup"))
            })?,
            None => V2Store::default(),
        };
        let last_entry = Database::open(&tar).and_then(|database| database.last_entry());
        let last_entry = last_entry.unwrap_or(manifest.proof.index);
        Ok(Self { tar, manifest, version, unpacked, v2, last_entry, is_plain: false })
    }

    /// Whether it is a snapshot of 3.x.
    pub(super) fn is_snapshot(&self) -> bool {
        self.manifest.file == snapshot::FILE
    }

    /// Checks that replacing the cluster with this backup was confirmed: by the cluster's ID, or by the SHA-256 of the file.
    pub(super) fn confirmed(&self, confirm: Option<&str>) -> Result<(), Failure> {
        let Manifest { cluster_id, host, taken, proof, sha256, .. } = &self.manifest;
        let given = confirm.unwrap_or_default().trim();
        if [cluster_id, sha256].iter().any(|known| !known.is_empty() && given.eq_ignore_ascii_case(known)) {
            return Ok(());
        }
        let found = if given.is_empty() { "nothing".to_owned() } else { format!("`{given}`") };
        let (expected, whole) = match self.is_plain {
            true => (
                sha256,
                format!(
                    "the whole cluster back to this snapshot of etcd {}.{}, a file from {taken}",
                    self.version.major, self.version.minor
                ),
            ),
            false => (cluster_id, format!("the whole cluster {cluster_id} back to the state of {host} at {taken}")),
        };
        let text = format!(
            "not confirmed, nothing was changed: expected confirm={expected}, found {found}\n\
             this takes {whole} ({} keys);\n\
             everything written since is lost, and the old data is moved aside on every host\n\
             to confirm: -e confirm={expected}",
            proof.keys
        );
        Err(Failure::new(Fault::Refused, text))
    }
}

/// The checksums of a snapshot file.
struct Sums {
    size: u64,
    /// Of the whole file, in hex.
    whole: String,
    /// Whether its last 32 bytes are the checksum of everything before them.
    are_told: bool,
}

impl Sums {
    fn of(path: &Path) -> std::io::Result<Self> {
        let mut file = File::open(path)?;
        let size = file.metadata()?.len();
        let mut sum = Sha256::new();
        let mut end = Vec::new();
        let mut buffer = vec![0; 256 * 1024];
        let mut before = (&mut file).take(size.saturating_sub(32));
        loop {
            let count = before.read(&mut buffer)?;
            let Some(bytes) = buffer.get(..count).filter(|bytes| !bytes.is_empty()) else { break };
            sum.update(bytes);
        }
        let before = sum.clone().finalize();
        file.read_to_end(&mut end)?;
        sum.update(&end);
        Ok(Self { size, whole: hex(&sum.finalize()), are_told: before.as_slice() == end })
    }
}

/// Returns the size of the archive's content, after checking that it contains only a member's files.
fn content(tar: &Path) -> Result<u64, Failure> {
    let fault = |error: std::io::Error| input(tar, format!("not a valid archive: {error}"));
    let mut archive = tar::Archive::new(File::open(tar).map_err(fault)?);
    let mut size = 0u64;
    let mut logs = 0;
    for entry in archive.entries().map_err(fault)? {
        let entry = entry.map_err(fault)?;
        let path = entry.path().map_err(fault)?.into_owned();
        let kind = entry.header().entry_type();
        let plain = path.components().all(|part| matches!(part, Component::Normal(_)));
        if !plain || !path.starts_with("copy") || !(kind.is_dir() || kind.is_file()) {
            return Err(input(tar, format!("contains `{}`, which is not part of a member's data", path.display())));
        }
        if kind.is_file() && path.starts_with("copy/member/wal") {
            logs += 1;
        }
        size = size.saturating_add(entry.size());
    }
    if logs == 0 {
        return Err(input(tar, "contains no write-ahead log"));
    }
    Ok(size)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::etcd::backup::database::tests::snapshot;

    fn backup(entries: &[(&str, &[u8])]) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        let mut builder = tar::Builder::new(File::create(dir.path().join("copy.tar")).unwrap());
        for (path, bytes) in entries {
            let mut header = tar::Header::new_gnu();
            header.set_size(bytes.len() as u64);
            header.set_mode(0o600);
            builder.append_data(&mut header, path, *bytes).unwrap();
        }
        builder.finish().unwrap();
        let (size, sum) = digest(&dir.path().join("copy.tar")).unwrap();
        let manifest = Manifest { size, sha256: hex(&sum), ..Manifest::sample() };
        std::fs::write(dir.path().join("manifest.json"), serde_json::to_vec(&manifest).unwrap()).unwrap();
        dir
    }

    const SOUND: &[(&str, &[u8])] = &[("copy/member/wal/0-0.wal", b"12345")];

    #[test]
    fn a_backup_is_confirmed_by_its_cluster_id() {
        let dir = backup(SOUND);
        let backup = Backup::read(dir.path()).unwrap();
        assert_eq!((backup.unpacked, backup.version.clone()), (5, Version::new(2, 0, 5)));
        assert!(backup.confirmed(Some("65BC3A05A25D06DD")).is_ok());
        for wrong in [None, Some(""), Some("yes"), Some("65bc3a05a25d06de")] {
            let failure = backup.confirmed(wrong).unwrap_err();
            assert_eq!(failure.fault, Fault::Refused);
            assert!(failure.msg.contains("-e confirm=65bc3a05a25d06dd"));
        }
    }

    #[test]
    fn one_changed_byte_is_refused() {
        let dir = backup(SOUND);
        let path = dir.path().join("copy.tar");
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[600] ^= 1;
        std::fs::write(&path, bytes).unwrap();
        assert_eq!(Backup::read(dir.path()).err().unwrap().fault, Fault::Refused);
    }

    #[test]
    fn a_folder_without_manifest_is_not_a_backup() {
        let dir = backup(SOUND);
        std::fs::remove_file(dir.path().join("manifest.json")).unwrap();
        assert_eq!(Backup::read(dir.path()).err().unwrap().fault, Fault::Input);
    }

    #[test]
    fn an_archive_with_anything_but_a_members_data_is_refused() {
        for entries in [&[("etc/passwd", &b"x"[..])][..], &[("copy/member/snap/1.snap", b"x")]] {
            assert_eq!(Backup::read(backup(entries).path()).err().unwrap().fault, Fault::Input);
        }
    }

    #[test]
    fn a_plain_snapshot_is_confirmed_by_its_checksum() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("nightly.db");
        std::fs::write(&path, snapshot()).unwrap();
        let backup = Backup::read(&path).unwrap();
        let proof = &backup.manifest.proof;
        assert_eq!((backup.version.clone(), proof.keys, proof.index), (Version::new(3, 6, 0), 2, 7));
        assert!(backup.is_snapshot() && backup.last_entry == 7);
        let sum = hex(&digest(&path).unwrap().1);
        assert!(backup.confirmed(Some(&sum)).is_ok());
        for wrong in [None, Some(""), Some("yes")] {
            let text = backup.confirmed(wrong).unwrap_err().msg;
            assert!(text.contains(&format!("-e confirm={sum}")) && text.contains("(2 keys)"), "{text}");
        }
    }

    #[test]
    fn a_snapshot_that_is_cut_off_or_changed_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("nightly.db");
        let whole = snapshot();
        let mut changed = whole.clone();
        changed[9000] ^= 1;
        // The last one is `member/snap/db` itself, which has no checksum.
        for bytes in [&changed[..], &whole[..8192], &whole[..whole.len() - 32], b""] {
            std::fs::write(&path, bytes).unwrap();
            let failure = Backup::read(&path).err().unwrap();
            assert!(
                failure.fault == Fault::Refused && failure.msg.contains("not a complete snapshot"),
                "{}",
                failure.msg
            );
        }
    }

    #[test]
    fn the_file_of_a_backup_may_be_given_instead_of_its_folder() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("snapshot.db");
        std::fs::write(&path, snapshot()).unwrap();
        let (size, sum) = digest(&path).unwrap();
        let (file, version) = ("snapshot.db".to_owned(), "3.6.16".to_owned());
        let manifest = Manifest { size, sha256: hex(&sum), file, version, ..Manifest::sample() };
        std::fs::write(dir.path().join("manifest.json"), serde_json::to_vec(&manifest).unwrap()).unwrap();
        for named in [dir.path(), &path] {
            let backup = Backup::read(named).unwrap();
            assert_eq!(backup.version, Version::new(3, 6, 16));
            assert!(backup.confirmed(Some("65bc3a05a25d06dd")).is_ok() && backup.confirmed(Some(&hex(&sum))).is_ok());
        }
    }
}
