//! A host's disks: ext4 images on loop devices, so that they can be filled, made read-only, and lose unflushed data in a power cut.

use std::fs::{self, File};
use std::path::Path;
use std::time::Duration;

use crate::act::{ActError, Owner, at, folder, run, wait_until};
use crate::member::inside;
use crate::rootfs::ETCD_UID;
use crate::site::{Host, Site};
use crate::systems::{self, System};

/// The disk of a killed host is released within 0.1 s; this limit is for a busy machine.
const RELEASE: Duration = Duration::from_secs(30);

/// A disk of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disk {
    /// Everything except the data directory.
    System,
    /// The data directory, such as `/var/lib/etcd`; only members have one.
    Data,
}

impl Disk {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::System => "system",
            Self::Data => "data",
        }
    }

    fn of(host: &Host) -> &'static [Self] {
        if host.member { &[Self::System, Self::Data] } else { &[Self::System] }
    }
}

/// Makes the lab's folder a mount whose submounts are shared. nspawn copies all mounts of this machine into every host's namespace and keeps
/// them hidden there. Only because they are shared does an unmount here reach those copies, and only then is a disk really released.
pub(crate) fn share_mounts(site: &Site) -> Result<(), ActError> {
    let dir = site.dir().to_string_lossy();
    run("mount", &["--bind", &dir, &dir])?;
    run("mount", &["--make-shared", &dir]).map(drop)
}

/// Makes the images, with a file system on each.
pub(crate) fn format(site: &Site, host: &Host) -> Result<(), ActError> {
    for disk in Disk::of(host) {
        let image = image(site, &host.name, *disk);
        let dir = site.host_dir(&host.name);
        fs::create_dir_all(dir.join(disk.name())).map_err(at("make folder", &dir))?;
        File::create(&image).and_then(|file| file.set_len(site.spec().disk_bytes)).map_err(at("write", &image))?;
        // ext4 writes its tables when they are first needed, so an image costs milliseconds, not seconds.
        run(
            "mkfs.ext4",
            &["-q", "-F", "-m0", "-E", "lazy_itable_init=1,lazy_journal_init=1", &image.to_string_lossy()],
        )?;
    }
    Ok(())
}

/// Mounts the images and, over the shared file system, the host's own root. After a power cut, this replays the journals.
pub(crate) fn mount(site: &Site, host: &Host) -> Result<(), ActError> {
    for disk in Disk::of(host) {
        let image = image(site, &host.name, *disk);
        let place = place(site, &host.name, *disk);
        run("mount", &["-o", "loop,errors=remount-ro", &image.to_string_lossy(), &place.to_string_lossy()])?;
    }
    let system = place(site, &host.name, Disk::System);
    let (upper, work) = (system.join("upper"), system.join("work"));
    folder(&upper, 0o755, Owner(0))?;
    folder(&work, 0o755, Owner(0))?;
    let root = site.root_of(&host.name);
    fs::create_dir_all(&root).map_err(at("make folder", &root))?;
    let options = format!(
        "lowerdir={},upperdir={},workdir={}",
        systems::layers(site.spec().system, site.spec().os)?,
        upper.display(),
        work.display()
    );
    run("mount", &["-t", "overlay", "-o", &options, "overlay", &root.to_string_lossy()])?;
    if host.member { add_data(site, host, &root) } else { Ok(()) }
}

/// Makes the data directory on a new data disk: an empty one for etcd, and a copy of what the packages have made for other systems.
fn add_data(site: &Site, host: &Host, root: &Path) -> Result<(), ActError> {
    let data = data_folder(site, &host.name);
    if data.exists() {
        return Ok(());
    }
    let system = site.spec().system;
    if system == System::Etcd {
        return folder(&data, 0o700, Owner(ETCD_UID));
    }
    let from = inside(root, system.data_dir());
    run("cp", &["-a", "--sparse=always", &from.to_string_lossy(), &data.to_string_lossy()]).map(drop)
}

/// Flushes everything written so far to the disks: a new host must not lose its own unit files in a power cut.
pub(crate) fn flush(site: &Site, host: &Host) -> Result<(), ActError> {
    places(site, host).iter().try_for_each(|place| run("sync", &["--file-system", &*place.to_string_lossy()]).map(drop))
}

/// Unmounts a host's disks; the host must be down. Waits until the kernel has released each image: the namespaces of killed processes
/// disappear a moment after the processes, and a disk that was cut off and mounted again before that would still be the cut-off disk.
pub(crate) fn unmount(site: &Site, host: &Host) -> Result<(), ActError> {
    let mut mounts = vec![site.root_of(&host.name)];
    mounts.extend(places(site, host));
    for mount in mounts {
        wait_until("an unmount", RELEASE, || {
            run("umount", &[&*mount.to_string_lossy()]).map_err(|error| error.to_string())
        })?;
    }
    for disk in Disk::of(host) {
        let image = image(site, &host.name, *disk);
        wait_until("an image to be let go", RELEASE, || {
            match run("losetup", &["--associated", &*image.to_string_lossy()]) {
                Ok(text) if text.is_empty() => Ok(()),
                Ok(text) => Err(text),
                Err(error) => Err(error.to_string()),
            }
        })?;
    }
    Ok(())
}

/// Returns where an image is mounted on this machine.
pub(crate) fn place(site: &Site, host: &str, disk: Disk) -> std::path::PathBuf {
    site.host_dir(host).join(disk.name())
}

/// Returns the folder on the data disk that the host sees as its data directory, such as `/var/lib/etcd`. It is not
/// the disk's own root, so that the member does not see `lost+found` and the file that fills the disk.
pub(crate) fn data_folder(site: &Site, host: &str) -> std::path::PathBuf {
    place(site, host, Disk::Data).join(site.spec().system.name())
}

fn image(site: &Site, host: &str, disk: Disk) -> std::path::PathBuf {
    site.host_dir(host).join(format!("{}.img", disk.name()))
}

/// Allocates every free block of a disk, or frees them again.
pub(crate) fn fill(site: &Site, host: &str, disk: Disk, on: bool) -> Result<(), ActError> {
    let place = place(site, host, disk);
    let file = place.join("filled");
    if !on {
        return fs::remove_file(&file).map_err(at("remove", &file));
    }
    let free = run("stat", &["-f", "--format=%a %S", &place.to_string_lossy()])?;
    let mut numbers = free.split_whitespace().map(|word| word.parse::<u64>());
    let (Some(Ok(blocks)), Some(Ok(size))) = (numbers.next(), numbers.next()) else {
        return Err(ActError::Mismatch {
            what: format!("free blocks of {}", place.display()),
            expected: "two numbers".to_owned(),
            found: free,
        });
    };
    // The extents of a large file need blocks of their own, so the last few
    // blocks are requested in ever smaller steps until there are none.
    let mut step = blocks.saturating_sub(64) * size;
    let mut length = 0;
    while step >= size {
        let (at, more) = (length.to_string(), step.to_string());
        let file = file.to_string_lossy();
        match run("fallocate", &["-o", &at, "-l", &more, &file]) {
            Ok(_) => length += step,
            Err(_) => step /= 2,
        }
    }
    Ok(())
}

/// Makes a disk read-only as a drive error does, even for files that are open for writing. ext4 is
/// told that it met an error (`trigger_fs_error`, `Documentation/ABI/testing/sysfs-fs-ext4`), and was
/// mounted so that it accepts no more writes after one. Only a new mount ends that state.
pub(crate) fn fail_read_only(site: &Site, host: &str, disk: Disk) -> Result<(), ActError> {
    let place = place(site, host, disk);
    let device = run("findmnt", &["--noheadings", "--output=SOURCE", &*place.to_string_lossy()])?;
    let device = device.trim().trim_start_matches("/dev/").to_owned();
    let trigger = Path::new("/sys/fs/ext4").join(device).join("trigger_fs_error");
    fs::write(&trigger, "lab").map_err(at("write", &trigger))
}

/// Cuts a disk off instantly: anything that is not on the disk by now, even
/// the last entries of its journal, is missing after the next mount.
///
/// This is ext4's own shutdown call (`EXT4_IOC_SHUTDOWN`, 0x8004587d, with `NOLOGFLUSH`, 2; see `fs/ext4/ioctl.c`), made
/// for such tests. Calling `ioctl` from here would be unsafe code; perl is on every Debian and can make the call.
pub(crate) fn cut(mount: &Path) -> Result<(), ActError> {
    const CALL: &str = r#"open(my $d, "<", $ARGV[0]) or die "$!\n";
        my $how = pack("L", 2);
        ioctl($d, 0x8004587d, $how) or die "$!\n";"#;
    run("perl", &["-e", CALL, &mount.to_string_lossy()]).map(drop)
}

/// Whether a host's disks are mounted; either all of them are, or none.
pub(crate) fn is_mounted(site: &Site, host: &Host) -> Result<bool, ActError> {
    let mounts = Path::new("/proc/self/mountinfo");
    let text = fs::read_to_string(mounts).map_err(at("read", mounts))?;
    let place = place(site, &host.name, Disk::System);
    Ok(text.lines().any(|line| line.split(' ').nth(4).is_some_and(|mount| Path::new(mount) == place)))
}

/// Returns the files that contain a host's disks.
pub(crate) fn images(site: &Site, host: &Host) -> Vec<std::path::PathBuf> {
    Disk::of(host).iter().map(|disk| image(site, &host.name, *disk)).collect()
}

/// Returns where each disk of a host is mounted.
pub(crate) fn places(site: &Site, host: &Host) -> Vec<std::path::PathBuf> {
    Disk::of(host).iter().map(|disk| place(site, &host.name, *disk)).collect()
}
