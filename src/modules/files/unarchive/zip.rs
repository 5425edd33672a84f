//! What a ZIP archive contains, from the directory at its end (APPNOTE.TXT 6.3, sections 4.3.12, 4.3.16 and 4.5).

/// The size of the record that ends an archive, without its comment, which has at most 65535 bytes.
const END: usize = 22;
/// How many bytes from the end of an archive contain the end record in any case.
pub(super) const TAIL: u64 = 65_535 + END as u64;

/// One file, folder or link in an archive.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) name: String,
    /// `f`, `d` or `l`.
    pub(super) kind: char,
    /// The permission bits; none if the archive has only those of DOS.
    pub(super) mode: Option<u32>,
    pub(super) size: u64,
    pub(super) crc: u32,
    pub(super) time: Time,
}

/// When a file was changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Time {
    /// Seconds since the epoch.
    Epoch(i64),
    /// `YYYYMMDDhhmmss` in the time zone of the host, exact to two seconds.
    Local(String),
}

impl Default for Time {
    fn default() -> Self {
        Self::Epoch(0)
    }
}

fn u16_at(bytes: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_le_bytes(bytes.get(at..at + 2)?.try_into().ok()?))
}

fn u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    Some(u32::from_le_bytes(bytes.get(at..at + 4)?.try_into().ok()?))
}

/// Returns how many bytes from the end of the archive the directory begins, given at least its last [`TAIL`] bytes. Returns nothing for what is no
/// archive, or one in the format for more than 65535 files or 4 GiB.
pub(super) fn directory_from_end(tail: &[u8]) -> Option<usize> {
    let end = (0..=tail.len().checked_sub(END)?).rev().find(|at| u32_at(tail, *at) == Some(0x0605_4b50))?;
    let size = u32_at(tail, end + 12).filter(|size| *size != u32::MAX)?;
    u16_at(tail, end + 10).filter(|count| *count != u16::MAX)?;
    Some(usize::try_from(size).ok()? + tail.len() - end)
}

/// Returns the entries of a directory; nothing if it is damaged.
pub(super) fn entries(mut directory: &[u8]) -> Option<Vec<Entry>> {
    let mut found = Vec::new();
    while u32_at(directory, 0) == Some(0x0201_4b50) {
        let length = |at| u16_at(directory, at).map(usize::from);
        let name = length(28)?;
        let extra = length(30)?;
        let comment = length(32)?;
        let text = String::from_utf8_lossy(directory.get(46..46 + name)?).into_owned();
        // The upper byte says which system made the entry: 3 is Unix.
        let unix = u16_at(directory, 4)? >> 8 == 3;
        let attributes = u32_at(directory, 38)? >> 16;
        let kind = match attributes >> 12 {
            _ if text.ends_with('/') => 'd',
            0o12 if unix => 'l',
            _ => 'f',
        };
        let extra = directory.get(46 + name..46 + name + extra)?;
        found.push(Entry {
            kind,
            mode: unix.then_some(attributes & 0o777),
            size: u32_at(directory, 24)?.into(),
            crc: u32_at(directory, 16)?,
            time: epoch(extra).unwrap_or(dos(u16_at(directory, 14)?, u16_at(directory, 12)?)),
            name: text,
        });
        directory = directory.get(46 + name + extra.len() + comment..)?;
    }
    Some(found)
}

/// Returns the time in the field `UT`, if there is one.
fn epoch(mut extra: &[u8]) -> Option<Time> {
    loop {
        let tag = u16_at(extra, 0)?;
        let size = usize::from(u16_at(extra, 2)?);
        if tag == 0x5455 && extra.get(4)? & 1 == 1 {
            let time = i32::from_le_bytes(extra.get(5..9)?.try_into().ok()?);
            return Some(Time::Epoch(time.into()));
        }
        extra = extra.get(4 + size..)?;
    }
}

fn dos(date: u16, time: u16) -> Time {
    let year = 1980 + (date >> 9);
    let month = (date >> 5) & 15;
    let day = date & 31;
    Time::Local(format!("{year:04}{month:02}{day:02}{:02}{:02}{:02}", time >> 11, (time >> 5) & 63, (time & 31) * 2))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_is_read_completely() {
        let entry = |name: &str, host: u8, attributes: u32, extra: &[u8]| {
            let size = |length: usize| u16::try_from(length).unwrap().to_le_bytes();
            let mut bytes = vec![0x50, 0x4b, 1, 2, 30, host, 20, 0, 0, 0, 8, 0];
            // 12:34:56 on 2026-02-03.
            bytes.extend(((12_u16 << 11) | (34 << 5) | 28).to_le_bytes());
            bytes.extend(((46_u16 << 9) | (2 << 5) | 3).to_le_bytes());
            bytes.extend(7_u32.to_le_bytes());
            bytes.extend([4, 0, 0, 0, 6, 0, 0, 0]);
            bytes.extend([size(name.len()), size(extra.len()), [0, 0]].concat());
            bytes.extend([0; 4]);
            bytes.extend((attributes << 16).to_le_bytes());
            bytes.extend([0; 4]);
            [bytes.as_slice(), name.as_bytes(), extra].concat()
        };
        let ut = [0x55, 0x54, 5, 0, 1, 1, 0, 0, 0];
        let all = [entry("d/", 3, 0o40755, &ut), entry("a", 3, 0o100_640, &[]), entry("b", 0, 0, &[])].concat();
        let mut archive = [all.as_slice(), &[0x50, 0x4b, 5, 6, 0, 0, 0, 0, 3, 0, 3, 0]].concat();
        archive.extend(u32::try_from(all.len()).unwrap().to_le_bytes());
        archive.extend([0; 6]);
        assert_eq!(directory_from_end(&archive), Some(archive.len()));
        let found = entries(&archive).unwrap();
        let short: Vec<_> = found.iter().map(|entry| (entry.name.as_str(), entry.kind, entry.mode)).collect();
        assert_eq!(short, [("d/", 'd', Some(0o755)), ("a", 'f', Some(0o640)), ("b", 'f', None)]);
        assert_eq!((&found[0].time, found[1].size, found[1].crc), (&Time::Epoch(1), 6, 7));
        assert_eq!(found[1].time, Time::Local("20260203123456".to_owned()));
        assert_eq!(directory_from_end(b"not an archive, but long enough"), None);
    }
}
