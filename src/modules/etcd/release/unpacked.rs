//! The programs of release archives, which a run unpacks once.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;
use semver::Version;

use crate::Failure;
use crate::events::Fault;

use super::{Binary, Broken, MOST, hex, input, pour};

/// The programs that releases contain; older ones lack the last.
const PROGRAMS: [&str; 3] = ["etcd", "etcdctl", "etcdutl"];

/// The releases' folder, version and machine.
type Archive = [String; 3];

/// The programs of one archive, by name.
type Programs = BTreeMap<&'static str, Binary>;

/// The archives that the run has already unpacked. A rolling play needs the same programs at every task of every host, and hashing and inflating the 27
/// MB of 3.6.16 takes 0.4 s of a processor each time (2026-12-22). The copies lie in the run's own folder, which no other user can write to.
#[derive(Debug, Default)]
pub(in crate::etcd) struct Unpacked(Mutex<BTreeMap<Archive, Arc<Mutex<Option<Programs>>>>>);

impl Unpacked {
    /// Returns the program `name` of an archive, which `unpack` unpacks once; concurrent callers wait for the result. A failure is not kept, so the next
    /// call tries again.
    pub(super) fn once(
        &self,
        archive: Archive,
        name: &str,
        unpack: impl FnOnce() -> Result<Programs, Failure>,
    ) -> Result<Option<Binary>, Failure> {
        let slot = Arc::clone(self.0.lock().entry(archive).or_default());
        let mut slot = slot.lock();
        if let Some(programs) = slot.as_ref().filter(|programs| programs.values().all(|binary| binary.path.is_file())) {
            return Ok(programs.get(name).cloned());
        }
        let programs = unpack()?;
        let found = programs.get(name).cloned();
        *slot = Some(programs);
        Ok(found)
    }
}

impl Drop for Unpacked {
    /// Removes the copies, since a nightly job would fill the disk with the programs of its runs; a resumed run unpacks them again.
    fn drop(&mut self) {
        for slot in self.0.get_mut().values() {
            for binary in slot.lock().iter().flat_map(BTreeMap::values) {
                let _ = std::fs::remove_file(&binary.path);
                let _ = binary.path.parent().map(std::fs::remove_dir);
            }
        }
    }
}

/// Extracts the programs from an archive; nothing else in it is written to disk, and no name in it becomes a path.
///
/// The copies are not synced: only this run reads them, and each host compares what arrives with the checksum.
pub(super) fn unpack(archive: &Path, version: &Version, into: &Path) -> Result<Programs, Failure> {
    let fault = |error: io::Error| input(format!("{}: {error}", archive.display()));
    let file = File::open(archive).map_err(fault)?;
    let mut tar = tar::Archive::new(flate2::read::GzDecoder::new(file));
    let mut unpacked: BTreeMap<&'static str, (tempfile::NamedTempFile, u64, String)> = BTreeMap::new();
    for entry in tar.entries().map_err(fault)? {
        let entry = entry.map_err(fault)?;
        let named = entry.path().ok().filter(|path| path.components().count() == 2);
        let name =
            named.and_then(|path| PROGRAMS.into_iter().find(|name| path.file_name().is_some_and(|f| f == *name)));
        let Some(name) = name.filter(|name| entry.header().entry_type().is_file() && !unpacked.contains_key(name))
        else {
            continue;
        };
        std::fs::create_dir_all(into).map_err(disk)?;
        let mut out = tempfile::NamedTempFile::new_in(into).map_err(disk)?;
        let (size, sha256) = pour(&mut entry.take(MOST), out.as_file_mut()).map_err(|broken| match broken {
            Broken::Read(error) => input(format!("{}: unpacking {name}: {error}", archive.display())),
            Broken::Write(error) => disk(error),
        })?;
        if size == 0 || size >= MOST {
            return Err(input(format!("{}: {name} in it has {size} bytes, so it is not a program", archive.display())));
        }
        unpacked.insert(name, (out, size, hex(&sha256)));
        if unpacked.len() == PROGRAMS.len() {
            break;
        }
    }
    let keep = |(name, (file, size, sha256)): (&'static str, (tempfile::NamedTempFile, u64, String))| {
        let path = into.join(format!("{name}-{version}-{}", sha256.get(..12).unwrap_or_default()));
        file.persist(&path).map_err(|error| disk(error.error))?;
        Ok((name, Binary { path, size, sha256 }))
    };
    unpacked.into_iter().map(keep).collect()
}

fn disk(error: io::Error) -> Failure {
    Failure::new(Fault::Disk, format!("the run's own folder: {error}"))
}
