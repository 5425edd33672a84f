//! The member and cluster that a write-ahead log belongs to, from its first records.

/// The member and cluster that a log belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WalIdentity {
    /// The member's ID.
    pub member: u64,
    /// The cluster's ID.
    pub cluster: u64,
}

/// Why the identity cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("no member and cluster ID in the first {bytes} bytes of the log: {why}")]
pub struct WalFault {
    /// The number of bytes that were read.
    pub bytes: usize,
    /// The problem.
    pub why: &'static str,
}

impl WalIdentity {
    /// Returns the bytes that every segment of this member's log contains near its start: the metadata of wal.proto, `NodeID` as field 1 and
    /// `ClusterID` as field 2 (etcd v2.0.5 etcdserver/etcdserverpb and wal/wal.go, read 2026-11-24).
    #[must_use]
    pub fn marker(&self) -> Vec<u8> {
        let mut bytes = vec![0x08];
        push_varint(&mut bytes, self.member);
        bytes.push(0x10);
        push_varint(&mut bytes, self.cluster);
        bytes
    }
}

fn push_varint(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push((number & 0x7f) as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut number = 0u64;
    for shift in (0..64).step_by(7) {
        let (&byte, rest) = bytes.split_first()?;
        *bytes = rest;
        number |= u64::from(byte & 0x7f).checked_shl(shift)?;
        if byte & 0x80 == 0 {
            return Some(number);
        }
    }
    None
}

/// Reads the next field of a protobuf message, a number or bytes: `(field number, number, bytes)`.
fn field<'b>(bytes: &mut &'b [u8]) -> Option<(u64, u64, &'b [u8])> {
    let key = varint(bytes)?;
    match key & 7 {
        0 => Some((key >> 3, varint(bytes)?, &[])),
        2 => {
            let size = usize::try_from(varint(bytes)?).ok()?;
            let data = bytes.get(..size)?;
            *bytes = bytes.get(size..)?;
            Some((key >> 3, 0, data))
        }
        _ => None,
    }
}

/// Reads the identity from the first bytes of a log segment; 512 bytes are enough for any release.
///
/// A segment consists of frames, each with a little-endian length and a record (type, crc, data). The first record is the crc, the second, of
/// type 1, is the metadata. From 3.0 on the top byte of the length gives the padding of the frame.
///
/// # Errors
/// If there is no such record.
pub fn identity(head: &[u8]) -> Result<WalIdentity, WalFault> {
    let fault = |why| WalFault { bytes: head.len(), why };
    let mut rest = head;
    // The metadata is the second record; reading three allows for one more before it.
    for _ in 0..3 {
        let (length, after) = rest.split_first_chunk::<8>().ok_or_else(|| fault("the log ends before the metadata"))?;
        let length = u64::from_le_bytes(*length);
        let padding = if length >> 63 == 1 { (length >> 56) & 7 } else { 0 };
        let size = usize::try_from(length & 0x00ff_ffff_ffff_ffff).map_err(|_| fault("a frame's length is invalid"))?;
        let mut record = after.get(..size).ok_or_else(|| fault("a frame is longer than the bytes read"))?;
        rest = after.get(size + padding as usize..).unwrap_or_default();
        let mut kind = 0;
        let mut data: &[u8] = &[];
        while let Some((number, value, bytes)) = field(&mut record) {
            match number {
                1 => kind = value,
                3 => data = bytes,
                _ => {}
            }
        }
        if kind == 1 {
            let (mut member, mut cluster) = (None, None);
            while let Some((number, value, _)) = field(&mut data) {
                match number {
                    1 => member = Some(value),
                    2 => cluster = Some(value),
                    _ => {}
                }
            }
            let found = member.zip(cluster).map(|(member, cluster)| WalIdentity { member, cluster });
            return found.ok_or_else(|| fault("the metadata lacks an ID"));
        }
    }
    Err(fault("there is no metadata in the first records"))
}

/// Returns the index from the name of a raft snapshot, `TERM-INDEX.snap`, both with 16 hex digits (etcd snap/snapshotter.go, the same from 2.0
/// to 3.7).
#[must_use]
pub fn snapshot_index(name: &str) -> Option<u64> {
    let (_, index) = name.strip_suffix(".snap")?.split_once('-')?;
    u64::from_str_radix(index, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds the start of a segment as etcd 2.0 writes it: the crc record, then the metadata record.
    fn head(identity: WalIdentity, padded: bool) -> Vec<u8> {
        let meta = identity.marker();
        let mut second = vec![0x08, 1, 0x10, 0x80, 0x01, 0x1a, meta.len() as u8];
        second.extend(&meta);
        let mut bytes = Vec::new();
        for record in [vec![0x08, 4, 0x10, 0], second] {
            let padding = if padded { (8 - record.len() % 8) % 8 } else { 0 };
            let flag = if padding > 0 { (0x80 | padding as u64) << 56 } else { 0 };
            bytes.extend((record.len() as u64 | flag).to_le_bytes());
            bytes.extend(&record);
            bytes.resize(bytes.len() + padding, 0);
        }
        bytes
    }

    #[test]
    fn the_name_of_a_raft_snapshot_contains_its_index() {
        assert_eq!(snapshot_index("0000000000000004-0000000000000a93.snap"), Some(0xa93));
        for name in ["", "db", "0000000000000004-0000000000000a93.snap.broken", "tmp-1", "x.snap", "1-g.snap"] {
            assert_eq!(snapshot_index(name), None);
        }
    }

    #[test]
    fn reads_the_identity_in_both_frame_formats() {
        let who = WalIdentity { member: 0x924e_2e83_e93f_2560, cluster: 7 };
        assert_eq!(identity(&head(who, false)), Ok(who));
        assert_eq!(identity(&head(who, true)), Ok(who));
    }

    #[test]
    fn the_marker_is_in_the_first_bytes() {
        let who = WalIdentity { member: u64::MAX, cluster: 0x1234_5678_9abc_def0 };
        let head = head(who, false);
        assert!(head.windows(who.marker().len()).any(|window| window == who.marker()));
    }

    #[test]
    fn refuses_what_is_no_log() {
        for bytes in [&b""[..], b"short", &[0xff; 64], &[0; 512]] {
            assert!(identity(bytes).is_err());
        }
    }
}
