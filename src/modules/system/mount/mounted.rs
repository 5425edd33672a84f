//! What is mounted on a host, by /proc/self/mountinfo.

use std::collections::HashMap;

use super::fstab::value;

/// The sources of all mount points.
#[derive(Clone, Debug, Default)]
pub(super) struct Mounted {
    /// For each mount point the device, and the folder if a part of a file system is mounted there. The last mount counts.
    sources: HashMap<String, (String, String)>,
}

struct Mount {
    parent: u32,
    root: String,
    point: String,
    device: String,
}

impl Mounted {
    pub(super) fn read(text: &str) -> Self {
        let read = |line: &str| {
            let fields: Vec<&str> = line.split_whitespace().collect();
            let [id, parent, _, root, point, ..] = fields.as_slice() else { return None };
            let device = value(fields.get(fields.len().checked_sub(2)?)?);
            let mount = Mount { parent: parent.parse().ok()?, root: value(root), point: value(point), device };
            Some((id.parse::<u32>().ok()?, mount))
        };
        let all: Vec<(u32, Mount)> = text.lines().filter_map(read).collect();
        let by_id: HashMap<u32, &Mount> = all.iter().map(|(id, mount)| (*id, mount)).collect();
        let source = |mount: &Mount| {
            // A folder that is mounted elsewhere (`bind`) has the device of its file system, and its path there.
            let Some(parent) = by_id.get(&mount.parent).filter(|_| mount.parent != 1) else {
                return mount.device.clone();
            };
            let inner =
                mount.root.strip_prefix(&parent.root).filter(|rest| parent.root.len() > 1 && rest.starts_with('/'));
            let root = inner.unwrap_or(&mount.root);
            if parent.point == "/" { root.to_owned() } else { format!("{}{root}", parent.point) }
        };
        let sources = all.iter().map(|(_, mount)| (mount.point.clone(), (mount.device.clone(), source(mount))));
        Self { sources: sources.collect() }
    }

    /// Whether anything is mounted there.
    pub(super) fn has(&self, point: &str) -> bool {
        self.sources.contains_key(point)
    }

    /// Whether this device or folder is mounted there.
    pub(super) fn is(&self, point: &str, src: &str) -> bool {
        self.sources.get(point).is_some_and(|(device, folder)| device == src || folder == src)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sources_of_devices_and_folders_are_known() {
        let text = "25 1 8:1 / / rw - ext4 /dev/sda1 rw\n30 25 0:30 / /run rw - tmpfs tmpfs rw\n\
                    31 25 8:1 /srv/a /srv/b\\040c rw shared:1 - ext4 /dev/sda1 rw\n32 30 0:30 /x /mnt rw - tmpfs tmpfs rw\n";
        let mounted = Mounted::read(text);
        assert!(mounted.has("/run") && mounted.has("/srv/b c") && !mounted.has("/srv"));
        assert!(mounted.is("/", "/dev/sda1") && mounted.is("/run", "tmpfs"));
        assert!(mounted.is("/srv/b c", "/srv/a") && !mounted.is("/srv/b c", "/srv/x"));
        assert!(mounted.is("/mnt", "/run/x"));
    }
}
