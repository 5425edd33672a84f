//! Reads the database file of a v3 store from a snapshot on this machine: which release wrote it, its revision, and the number of its keys.
//!
//! The file is a bbolt database: pages of one size, each an ordered list of keys, with branch pages above the leaf pages; the buckets of etcd are
//! keys of the first tree (go.etcd.io/bbolt internal/common/page.go, meta.go and bucket.go, version 2 of the format; seen in snapshots of 3.0.17 to
//! 3.7.3).

use std::collections::HashSet;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use semver::Version;
use sha2::{Digest as _, Sha256};

const MAGIC: u64 = 0xED0C_DAED;
/// Size of the header before the elements of a page, and before the page in the value of a small bucket; also the size of each element.
const HEADER: usize = 16;
const BRANCH: u64 = 1;
const LEAF: u64 = 2;

/// The database file of a store.
pub(crate) struct Database {
    file: File,
    /// The size in bytes, without a checksum after the pages.
    size: u64,
    page: u64,
    /// The root page of the first tree.
    root: u64,
}

/// Where a tree starts: at a page of the file, or inside an element of another page.
enum Tree {
    At(u64),
    Within(Vec<u8>),
}

/// The contents of a page.
enum Page {
    Branch(Vec<u64>),
    Leaf(Vec<(Vec<u8>, Vec<u8>)>),
}

fn damaged(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("not the database of an etcd store: {what}"))
}

/// Reads a little-endian number of `length` bytes.
fn number(bytes: &[u8], at: usize, length: usize) -> Option<u64> {
    let bytes = bytes.get(at..at.checked_add(length)?)?;
    Some(bytes.iter().rev().fold(0, |number, byte| (number << 8) | u64::from(*byte)))
}

fn slice(bytes: &[u8], at: usize, length: usize) -> Option<Vec<u8>> {
    bytes.get(at..at.checked_add(length)?).map(<[u8]>::to_vec)
}

fn small(number: u64) -> Option<usize> {
    usize::try_from(number).ok()
}

impl Page {
    fn read(bytes: &[u8]) -> Option<Self> {
        let kind = number(bytes, 8, 2)?;
        let count = small(number(bytes, 10, 2)?)?;
        let elements = (0..count).map(|n| HEADER + n * 16);
        if kind & BRANCH != 0 {
            return elements.map(|at| number(bytes, at + 8, 8)).collect::<Option<_>>().map(Self::Branch);
        }
        if kind & LEAF == 0 {
            return None;
        }
        let element = |at: usize| {
            let [place, key, value] = [4, 8, 12].map(|field| number(bytes, at + field, 4).and_then(small));
            let place = at.checked_add(place?)?;
            let key = key?;
            let value = value?;
            Some((slice(bytes, place, key)?, slice(bytes, place.checked_add(key)?, value)?))
        };
        elements.map(element).collect::<Option<_>>().map(Self::Leaf)
    }
}

/// Returns the main part of a revision from the key of a store entry.
fn revision(key: &[u8]) -> Option<u64> {
    key.get(..8)?.try_into().ok().map(u64::from_be_bytes)
}

/// Returns the key name in an entry (mvccpb.KeyValue, field 1); `None` for an entry without a name, which a restore uses to raise the revision.
fn name(entry: &[u8]) -> Option<&[u8]> {
    let mut bytes = entry.strip_prefix(&[0x0A])?;
    let mut length = 0usize;
    let mut shift = 0u32;
    loop {
        let (first, rest) = bytes.split_first()?;
        bytes = rest;
        length |= usize::from(first & 0x7F).checked_shl(shift)?;
        if first & 0x80 == 0 {
            return bytes.get(..length);
        }
        shift += 7;
    }
}

impl Database {
    /// Opens the file and finds its newest state.
    ///
    /// # Errors
    /// When the file cannot be read, or is something else.
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;
        let size = file.metadata()?.len();
        let mut head = vec![0; HEADER + 64];
        file.read_exact_at(&mut head, 0).map_err(|_| damaged("the file is too short"))?;
        let is_meta = |head: &[u8]| number(head, HEADER, 4) == Some(MAGIC) && number(head, HEADER + 4, 4) == Some(2);
        let page = number(&head, HEADER + 8, 4).filter(|page| is_meta(&head) && page.is_power_of_two());
        let page = page.filter(|page| *page >= 1024).ok_or_else(|| damaged("its first page has a different format"))?;
        // Each commit writes the older one of the first two pages; the higher number is the newer one.
        let mut other = vec![0; head.len()];
        file.read_exact_at(&mut other, page).map_err(|_| damaged("the file has only one page"))?;
        let state = |head: &[u8]| Some((number(head, HEADER + 48, 8)?, number(head, HEADER + 16, 8)?));
        let newest = [head, other].iter().filter(|head| is_meta(head) && is_whole(head)).filter_map(|h| state(h)).max();
        let (_, root) = newest.ok_or_else(|| damaged("both of its first pages are damaged"))?;
        Ok(Self { file, size: size - size % 512, page, root })
    }

    fn page(&self, id: u64) -> io::Result<Page> {
        let read = |pages: u64| {
            let from = id.checked_mul(self.page)?;
            let length = pages.checked_mul(self.page)?;
            let mut bytes =
                vec![0; small(length).filter(|_| from.checked_add(length).is_some_and(|end| end <= self.size))?];
            Some(self.file.read_exact_at(&mut bytes, from).map(|()| bytes))
        };
        let none = || damaged(&format!("there is no page {id}"));
        let first = read(1).ok_or_else(none)??;
        let more = number(&first, 12, 4).unwrap_or_default();
        let bytes = if more == 0 { first } else { read(more + 1).ok_or_else(none)?? };
        Page::read(&bytes).ok_or_else(|| damaged(&format!("page {id} is damaged")))
    }

    /// Walks through a tree in order; with `last`, only down to its last leaf.
    fn walk(&self, tree: Tree, last: bool, see: &mut dyn FnMut(&[u8], &[u8])) -> io::Result<()> {
        let mut left = match tree {
            Tree::At(root) => vec![root],
            Tree::Within(bytes) => match Page::read(&bytes) {
                Some(Page::Leaf(entries)) => {
                    entries.iter().for_each(|(key, value)| see(key, value));
                    return Ok(());
                }
                _ => return Err(damaged("a small bucket is damaged")),
            },
        };
        // No page occurs twice in a tree.
        for _ in 0..=self.size / self.page {
            let Some(id) = left.pop() else { return Ok(()) };
            match self.page(id)? {
                Page::Leaf(entries) => entries.iter().for_each(|(key, value)| see(key, value)),
                Page::Branch(pages) => {
                    let skipped = if last { pages.len().saturating_sub(1) } else { 0 };
                    left.extend(pages.into_iter().skip(skipped).rev());
                }
            }
        }
        Err(damaged("its pages form a loop"))
    }

    fn bucket(&self, name: &str) -> io::Result<Tree> {
        let mut found = None;
        self.walk(Tree::At(self.root), false, &mut |key, value| {
            if key == name.as_bytes() {
                found = Some(value.to_vec());
            }
        })?;
        let value = found.ok_or_else(|| damaged(&format!("there is no bucket `{name}`")))?;
        match (number(&value, 0, 8), value.get(HEADER..)) {
            (Some(0), Some(page)) => Ok(Tree::Within(page.to_vec())),
            (Some(root), _) => Ok(Tree::At(root)),
            (None, _) => Err(damaged(&format!("its bucket `{name}` is damaged"))),
        }
    }

    fn value(&self, bucket: &str, name: &str) -> io::Result<Option<Vec<u8>>> {
        let mut found = None;
        self.walk(self.bucket(bucket)?, false, &mut |key, value| {
            if key == name.as_bytes() {
                found = Some(value.to_vec());
            }
        })?;
        Ok(found)
    }

    /// Returns the cluster version on which the members had agreed.
    pub(crate) fn version(&self) -> io::Result<Version> {
        let value = self.value("cluster", "clusterVersion")?;
        let text = value.as_deref().and_then(|value| std::str::from_utf8(value).ok());
        text.and_then(|text| Version::parse(text).ok()).ok_or_else(|| damaged("it does not contain its version"))
    }

    /// Returns the revision of the last entry.
    pub(crate) fn last_entry(&self) -> io::Result<u64> {
        let mut last = 0;
        self.walk(self.bucket("key")?, true, &mut |key, _| last = revision(key).unwrap_or_default().max(last))?;
        Ok(last)
    }

    /// Returns the revision at which a store restored from this file starts: that of the last entry, unless the last write was a delete that has been
    /// compacted. Releases up to 3.4.33 and 3.5.15 keep no entry for such a delete (etcd pull requests 18474 and 18475). A store without any entry is
    /// at 1.
    pub(crate) fn revision(&self) -> io::Result<u64> {
        let compacted = self.value("meta", "finishedCompactRev")?.and_then(|value| revision(&value));
        Ok(self.last_entry()?.max(compacted.unwrap_or_default()).max(1))
    }

    /// Counts the keys at that revision. This reads all of them.
    pub(crate) fn keys(&self) -> io::Result<u64> {
        // Hash the names: they may be long, and there are millions of them.
        let mut living: HashSet<[u8; 32]> = HashSet::new();
        self.walk(self.bucket("key")?, false, &mut |key, entry| {
            let Some(name) = name(entry) else { return };
            let name: [u8; 32] = Sha256::digest(name).into();
            // A revision has 17 bytes, and one more if it deleted the key.
            if key.len() > 17 {
                living.remove(&name)
            } else {
                living.insert(name)
            };
        })?;
        Ok(u64::try_from(living.len()).unwrap_or(u64::MAX))
    }
}

/// Verifies the FNV-1a checksum of everything before it.
fn is_whole(head: &[u8]) -> bool {
    let summed = head.get(HEADER..HEADER + 56).unwrap_or_default();
    let sum = summed
        .iter()
        .fold(0xCBF2_9CE4_8422_2325_u64, |sum, byte| (sum ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01B3));
    number(head, HEADER + 56, 8) == Some(sum)
}

#[cfg(test)]
pub(crate) mod tests {
    use std::io::Read as _;

    use super::*;

    /// `etcdctl snapshot save` of 3.4.23 after `put b 1`, `put a 1`, `del a`, `compact 4`, `put c 3`, `put d 4`, `del d`, `compact 7`.
    const COMPACTED_DELETE: &[u8] = include_bytes!("../../../../tests/cases/snapshots/compacted-delete-3.4.23.db.gz");
    /// A snapshot of 3.6.16 after the same commands, without the last compaction.
    const DELETE: &[u8] = include_bytes!("../../../../tests/cases/snapshots/delete-3.6.16.db.gz");

    fn unpacked(packed: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::new();
        flate2::read::GzDecoder::new(packed).read_to_end(&mut bytes).unwrap();
        bytes
    }

    /// A snapshot of 3.6.16 with two keys at revision 7.
    pub(crate) fn snapshot() -> Vec<u8> {
        unpacked(DELETE)
    }

    /// A snapshot of 3.4.23 with two keys, whose newest write was a delete at revision 7, which is compacted away.
    pub(crate) fn compacted_delete() -> Vec<u8> {
        unpacked(COMPACTED_DELETE)
    }

    fn read(bytes: &[u8]) -> io::Result<(String, u64, u64, u64)> {
        let file = tempfile::NamedTempFile::new()?;
        std::fs::write(file.path(), bytes)?;
        let database = Database::open(file.path())?;
        Ok((database.version()?.to_string(), database.last_entry()?, database.revision()?, database.keys()?))
    }

    #[test]
    fn after_a_compacted_delete_a_store_starts_at_the_compacted_revision() {
        assert_eq!(read(&compacted_delete()).unwrap(), ("3.4.0".to_owned(), 5, 7, 2));
        assert_eq!(read(&snapshot()).unwrap(), ("3.6.0".to_owned(), 7, 7, 2));
    }

    #[test]
    fn invalid_and_truncated_databases_are_reported() {
        let whole = snapshot();
        for bytes in [&b"{}"[..], &[0; 9000], &whole[..100], &whole[..5000], &whole[..8192]] {
            let error = read(bytes).unwrap_err();
            assert!(error.to_string().starts_with("not the database of an etcd store: "), "{error}");
        }
        for at in (0..whole.len()).step_by(7) {
            let mut bytes = whole.clone();
            bytes[at] ^= 0xFF;
            // Whatever the result, the function returns.
            read(&bytes).ok();
        }
    }
}
