//! The known_hosts files of a run, read once, with their lines found by the names in them.

use std::collections::HashMap;
use std::io::{self, Read as _};
use std::ops::Range;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

/// The maximum size of a file in bytes: some 100 000 entries. A larger file is not a known_hosts file.
const FILE_CAP: u64 = 32 * 1024 * 1024;

/// What identifies a version of a file: device, inode, size, and the time of the last change in seconds and nanoseconds.
type Version = (u64, u64, u64, i64, i64);

/// The files that were read so far. A file that has changed since is read again.
#[derive(Default)]
pub(in crate::transport::ssh) struct KnownFiles(Mutex<HashMap<PathBuf, (Version, Arc<Indexed>)>>);

/// A file, with the lines that may be for a host.
#[derive(Default)]
pub(super) struct Indexed {
    bytes: Vec<u8>,
    /// The lines with this name in plain text, by their positions in the file.
    by_name: HashMap<String, Vec<Line>>,
    /// The lines that each host has to be compared with: hashed names, patterns, markers, and those that are not valid.
    for_all: Vec<Line>,
}

/// The number of a line, from 0, and its bytes.
type Line = (usize, Range<usize>);

impl KnownFiles {
    /// Returns a file.
    pub(super) fn get(&self, path: &Path) -> io::Result<Arc<Indexed>> {
        // `open` would block on a FIFO, so the file type is checked first.
        let meta = std::fs::metadata(path)?;
        if !meta.is_file() {
            if path.canonicalize().is_ok_and(|path| path == Path::new("/dev/null")) {
                return Ok(Arc::default());
            }
            return Err(io::Error::other("not a regular file"));
        }
        if meta.len() > FILE_CAP {
            return Err(io::Error::other(format!("larger than {FILE_CAP} bytes")));
        }
        let version = (meta.dev(), meta.ino(), meta.len(), meta.mtime(), meta.mtime_nsec());
        let mut files = self.0.lock();
        if let Some((_, known)) = files.get(path).filter(|(known, _)| *known == version) {
            return Ok(Arc::clone(known));
        }
        let mut bytes = Vec::new();
        std::fs::File::open(path)?.take(FILE_CAP).read_to_end(&mut bytes)?;
        let read = Arc::new(Indexed::new(bytes));
        files.insert(path.to_owned(), (version, Arc::clone(&read)));
        Ok(read)
    }
}

impl Indexed {
    fn new(bytes: Vec<u8>) -> Self {
        let (mut by_name, mut for_all): (HashMap<String, Vec<Line>>, _) = (HashMap::new(), Vec::new());
        let mut start = 0;
        for (number, text) in bytes.split(|b| *b == b'\n').enumerate() {
            let line = (number, start..start + text.len());
            start += text.len() + 1;
            let hosts = std::str::from_utf8(text).ok().and_then(|text| text.split_whitespace().next());
            match hosts {
                Some(hosts) if !hosts.starts_with('#') => {
                    if hosts.contains(['@', '|', '*', '?', '!']) {
                        for_all.push(line);
                        continue;
                    }
                    for name in hosts.split(',').filter(|name| !name.is_empty()) {
                        by_name.entry(name.to_ascii_lowercase()).or_default().push(line.clone());
                    }
                }
                // Empty lines and comments; a line that is not text may still be too long, which is reported.
                Some(_) => {}
                None if text.is_empty() => {}
                None => for_all.push(line),
            }
        }
        Self { bytes, by_name, for_all }
    }

    /// Returns the lines that may be for the host with this name, in their order, each with its number from 0.
    pub(super) fn lines_for(&self, name: &str) -> Vec<(usize, &[u8])> {
        let own = self.by_name.get(name).into_iter().flatten();
        let mut lines: Vec<&Line> = own.chain(&self.for_all).collect();
        lines.sort_by_key(|(number, _)| *number);
        // A line may have the same name twice.
        lines.dedup_by_key(|(number, _)| *number);
        lines.into_iter().map(|(number, place)| (*number, self.bytes.get(place.clone()).unwrap_or_default())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_compared_only_with_lines_that_may_be_for_it() {
        let text = "a,B k x\n# a\n\n*.example k x\nb k x\n|1|s|h k x\n@revoked a k x\na,a k x";
        let numbers = |name: &str| {
            let indexed = Indexed::new(text.as_bytes().to_vec());
            indexed.lines_for(name).into_iter().map(|(number, _)| number).collect::<Vec<_>>()
        };
        assert_eq!(numbers("a"), [0, 3, 5, 6, 7]);
        assert_eq!(numbers("b"), [0, 3, 4, 5, 6]);
        assert_eq!(numbers("c"), [3, 5, 6]);
    }

    #[test]
    fn a_file_is_read_again_once_it_has_changed() {
        let folder = tempfile::tempdir().unwrap();
        let (path, files) = (folder.path().join("known_hosts"), KnownFiles::default());
        assert_eq!(files.get(&path).map(drop).unwrap_err().kind(), io::ErrorKind::NotFound);
        std::fs::write(&path, "a k x\n").unwrap();
        let first = files.get(&path).unwrap();
        assert!(Arc::ptr_eq(&first, &files.get(&path).unwrap()));
        std::fs::write(&path, "a k x\nb k x\n").unwrap();
        assert_eq!(files.get(&path).unwrap().lines_for("b").len(), 1);
    }
}
