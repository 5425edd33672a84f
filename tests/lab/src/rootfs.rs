//! The hosts' root file system: a minimal Debian with systemd and its own sshd, made once.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use crate::act::{ActError, at, feed, run};
use crate::cache;

/// The hosts' operating system.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Os {
    /// Debian 12, with systemd 252 and OpenSSH 9.2.
    #[default]
    Bookworm,
    /// Debian 13, with systemd 257 and OpenSSH 10.0.
    Trixie,
}

/// Python is not included: a host may only be expected to have sshd and a POSIX shell.
const PACKAGES: &str = "systemd,systemd-sysv,dbus,openssh-server,sudo,iproute2,procps,ca-certificates";

/// Increase this number when the steps below change, so that an old file system is not used.
const EDITION: u32 = 1;

/// debootstrap takes 45 s on two idle cores with a nearby mirror; a distant mirror may take ten minutes.
const DEBOOTSTRAP: Duration = Duration::from_secs(1200);

/// The numeric user and group ID of the account that runs etcd.
pub(crate) const ETCD_UID: u32 = 901;
/// The numeric user and group ID of `ops`.
pub(crate) const OPS_UID: u32 = 1001;

/// Timers and mounts that are useless on a host that lives for minutes.
const NEEDLESS: [&str; 8] = [
    "getty.target.wants/getty@tty1.service",
    "multi-user.target.wants/e2scrub_reap.service",
    "sysinit.target.wants/systemd-pstore.service",
    "timers.target.wants/apt-daily-upgrade.timer",
    "timers.target.wants/apt-daily.timer",
    "timers.target.wants/dpkg-db-backup.timer",
    "timers.target.wants/e2scrub_all.timer",
    "timers.target.wants/fstrim.timer",
];

/// Returns the folder with the file system, which is made first if it is not in the cache.
///
/// # Errors
/// debootstrap fails, or the cache cannot be written.
pub fn base() -> Result<PathBuf, ActError> {
    of(Os::default())
}

/// Returns the folder with the file system of this operating system.
pub(crate) fn of(os: Os) -> Result<PathBuf, ActError> {
    let suite = match os {
        Os::Bookworm => "bookworm",
        Os::Trixie => "trixie",
    };
    cache::folder(&format!("debian-{suite}-{EDITION}"), |root| make(suite, root))
}

fn make(suite: &str, root: &Path) -> Result<(), ActError> {
    let place = root.to_string_lossy();
    let include = format!("--include={PACKAGES}");
    feed("debootstrap", &["--variant=minbase", &include, suite, &place], "", DEBOOTSTRAP)?;
    add_accounts(&place)?;
    let wants = root.join("etc/systemd/system");
    for unit in NEEDLESS {
        forget(&wants.join(unit))?;
    }
    // Every host gets its own keys.
    for kind in ["rsa", "ecdsa", "ed25519"] {
        forget(&root.join(format!("etc/ssh/ssh_host_{kind}_key")))?;
        forget(&root.join(format!("etc/ssh/ssh_host_{kind}_key.pub")))?;
    }
    run("chroot", &[&*place, "apt-get", "clean"])?;
    // The archive's package lists are a fifth of the file system, and no host installs anything.
    let lists = root.join("var/lib/apt/lists");
    fs::remove_dir_all(&lists).map_err(at("remove", &lists))
}

fn add_accounts(root: &str) -> Result<(), ActError> {
    let etcd = ETCD_UID.to_string();
    let ops = OPS_UID.to_string();
    for (uid, name, extra) in [
        (&etcd, "etcd", ["--system", "--home-dir=/var/lib/etcd", "--no-create-home"]),
        (&ops, "ops", ["--shell=/bin/bash", "--home-dir=/home/ops", "--create-home"]),
    ] {
        run("chroot", &[root, "groupadd", "--gid", uid, name])?;
        let mut argv = vec![root, "useradd", "--uid", uid, "--gid", uid];
        argv.extend(extra);
        argv.push(name);
        run("chroot", &argv)?;
    }
    Ok(())
}

fn forget(path: &Path) -> Result<(), ActError> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(at("remove", path)(error)),
        _ => Ok(()),
    }
}
