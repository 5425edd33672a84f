//! `mounts`: file systems with a device or a server, and their space.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use super::disks::identifier_of;
use super::texts::{Facts, HostTexts, put};

/// The numbers that `stat -f` prints for a file system.
struct Space {
    /// The size of the blocks that are counted.
    unit: u64,
    /// The best size of a block for a transfer.
    block: u64,
    blocks: u64,
    free: u64,
    inodes: u64,
    free_inodes: u64,
}

impl Space {
    /// Reads six numbers and the folder of the file system.
    fn read(line: &str) -> Option<(String, Self)> {
        let mut parts = line.splitn(7, ' ');
        let mut number = || parts.next()?.parse::<u64>().ok();
        let unit = number()?;
        let block = number()?;
        let blocks = number()?;
        let free = number()?;
        let inodes = number()?;
        let free_inodes = number()?;
        Some((parts.next()?.to_owned(), Self { unit, block, blocks, free, inodes, free_inodes }))
    }

    fn facts(&self) -> Map<String, Value> {
        let numbers = [
            ("size_total", self.unit.saturating_mul(self.blocks)),
            ("size_available", self.unit.saturating_mul(self.free)),
            ("block_size", self.block),
            ("block_total", self.blocks),
            ("block_available", self.free),
            ("block_used", self.blocks.saturating_sub(self.free)),
            ("inode_total", self.inodes),
            ("inode_available", self.free_inodes),
            ("inode_used", self.inodes.saturating_sub(self.free_inodes)),
        ];
        numbers.into_iter().map(|(name, number)| (name.to_owned(), Value::from(number))).collect()
    }
}

/// `mounts`. A server that does not answer in time has no sizes.
pub(super) fn mounts(host: &HostTexts) -> Facts {
    if !host.ran("mounts") {
        return Facts::new();
    }
    let sizes = host.output("sizes") + "\n" + &host.output("servers");
    let spaces: BTreeMap<String, Space> = sizes.lines().filter_map(Space::read).collect();
    // The fourth field is the folder of the file system that is mounted; a part of it was mounted on purpose.
    let binds = host.file("/proc/self/mountinfo").unwrap_or_default();
    let parts = binds.lines().filter_map(|line| {
        let mut fields = line.split(' ').skip(3);
        (fields.next()? != "/").then(|| fields.next().map(unescaped)).flatten()
    });
    let parts: BTreeSet<String> = parts.collect();
    let text = host.file("/proc/mounts").unwrap_or_default();
    let mounts = text.lines().filter_map(|line| {
        let fields: Vec<String> = line.split(' ').map(unescaped).collect();
        let [device, mount, kind, options, dump, pass] = fields.as_slice() else { return None };
        let mut facts = Map::new();
        put(&mut facts, "mount", Some(mount.as_str()));
        put(&mut facts, "device", Some(device.as_str()));
        put(&mut facts, "fstype", Some(kind.as_str()));
        let bind = if parts.contains(mount) { ",bind" } else { "" };
        put(&mut facts, "options", Some(format!("{options}{bind}")));
        put(&mut facts, "dump", dump.parse::<u64>().ok());
        put(&mut facts, "passno", pass.parse::<u64>().ok());
        facts.extend(spaces.get(mount).map(Space::facts).into_iter().flatten());
        put(&mut facts, "uuid", Some(identifier_of(host, device).unwrap_or("N/A")));
        Some(Value::Object(facts))
    });
    Facts::from_iter([("mounts".to_owned(), mounts.collect())])
}

/// Replaces the octal numbers with which the kernel writes white space and backslashes: `\040`.
fn unescaped(field: &str) -> String {
    let mut parts = field.split('\\');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let byte = part.get(..3).and_then(|digits| u8::from_str_radix(digits, 8).ok());
        match byte {
            Some(byte) => {
                text.push(char::from(byte));
                text.push_str(part.get(3..).unwrap_or_default());
            }
            None => {
                text.push('\\');
                text.push_str(part);
            }
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_mount_has_its_space_and_the_identifier_of_its_file_system() {
        let mounts =
            "/dev/sda1 / ext4 rw,relatime 0 0\n/dev/sda1 /srv/a\\040b ext4 rw,relatime 0 0\nnas:/x /nfs nfs4 rw 0 0\n";
        let binds =
            "28 1 8:1 / / rw - ext4 /dev/sda1 rw\n47 28 8:1 /data /srv/a\\040b rw shared:2 - ext4 /dev/sda1 rw\n";
        let files = [("/proc/mounts", mounts), ("/proc/self/mountinfo", binds)];
        let outputs = [
            ("mounts", ""),
            ("servers", ""),
            ("sizes", "4096 8192 1000 300 500 100 /\n4096 8192 1000 300 500 100 /srv/a b\n"),
            ("= 1", ""),
            ("links", "lrwxrwxrwx 1 0 0 10 Dec 21 13:17 /dev/disk/by-uuid/42ba -> ../../sda1\n"),
        ];
        let facts = self::mounts(&HostTexts::made(&files, &outputs));
        let expected = json!({
            "mount": "/", "device": "/dev/sda1", "fstype": "ext4", "options": "rw,relatime", "dump": 0, "passno": 0,
            "size_total": 4_096_000, "size_available": 1_228_800, "block_size": 8192, "block_total": 1000, "block_available": 300,
            "block_used": 700, "inode_total": 500, "inode_available": 100, "inode_used": 400, "uuid": "42ba",
        });
        assert_eq!(facts["mounts"][0], expected);
        assert_eq!(
            (&facts["mounts"][1]["mount"], &facts["mounts"][1]["options"]),
            (&json!("/srv/a b"), &json!("rw,relatime,bind"))
        );
        assert_eq!((facts["mounts"][2].get("size_total"), &facts["mounts"][2]["uuid"]), (None, &json!("N/A")));
        assert!(self::mounts(&HostTexts::default()).is_empty());
    }
}
