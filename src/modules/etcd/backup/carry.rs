//! Transfers a copy off its host: complete and with the announced size and checksum, or not at all.

use std::path::Path;

use crate::Failure;
use crate::etcd::release::scratch::Copy;
use crate::events::Fault;
use crate::remote::Probe;

use super::disk;

/// Transfers a copy into the local folder `partial`, under its own name, and returns its size. The result must have the size and the checksum that
/// the host announced. If it does not, nothing is left of it.
pub(super) async fn carry_off(probe: &Probe, copy: &Copy, partial: &Path) -> Result<u64, Failure> {
    let carried = carry(probe, copy, partial).await;
    if carried.is_err() {
        // Report the original error; the next run removes a folder that is left.
        std::fs::remove_dir_all(partial).ok();
    }
    carried
}

async fn carry(probe: &Probe, copy: &Copy, partial: &Path) -> Result<u64, Failure> {
    let fresh = || -> std::io::Result<std::fs::File> {
        use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
        // Keep the folder itself: it is locked for this backup.
        std::fs::create_dir_all(partial)?;
        std::fs::set_permissions(partial, std::fs::Permissions::from_mode(0o700))?;
        for left in std::fs::read_dir(partial)? {
            let left = left?;
            match left.file_type()?.is_dir() {
                true => std::fs::remove_dir_all(left.path())?,
                false => std::fs::remove_file(left.path())?,
            }
        }
        std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(partial.join(copy.file))
    };
    let host = probe.name();
    let Some(stat) = probe.stat(&copy.path, true).await? else {
        return Err(Failure::on(Fault::Failed, host, format!("the backup has disappeared: there is no {}", copy.path)));
    };
    let file = fresh().map_err(|e| disk(partial, &e))?;
    let durable = file.try_clone().map_err(|e| disk(partial, &e))?;
    let came = probe.download(&copy.path, stat.size, tokio::fs::File::from_std(file)).await?;
    if came != copy.sha256 {
        let hashed = &copy.sha256;
        let text = format!("the backup did not arrive intact\nexpected {hashed}\nfound    {came}");
        return Err(Failure::on(Fault::Failed, host, text));
    }
    durable.sync_all().map_err(|e| disk(partial, &e))?;
    Ok(stat.size)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::etcd::release::sha256;
    use crate::remote::{RemoteHost, RemotePath};
    use crate::transport::LocalSession;

    async fn carried(folder: &Path, of: &str, sum: String) -> Result<u64, Failure> {
        let path = format!("{}:/usr/sbin:/usr/bin:/sbin:/bin", folder.join("bin").display());
        let host = RemoteHost::new(Arc::new(LocalSession::new("h1"))).with_environment(vec![("PATH".to_owned(), path)]);
        let at = RemotePath::from_absolute(folder.to_str().unwrap()).unwrap().join(of);
        let copy = Copy { path: at, file: "copy.tar", sha256: sum, made_by: "a test" };
        carry_off(&Probe::new(host), &copy, &folder.join("h1.partial")).await
    }

    #[tokio::test]
    async fn a_copy_arrives_complete_or_leaves_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let (folder, partial) = (dir.path(), dir.path().join("h1.partial"));
        std::fs::write(folder.join("copy.tar"), "a backup").unwrap();
        assert_eq!(carried(folder, "copy.tar", sha256(b"a backup")).await.unwrap(), 8);
        assert_eq!(std::fs::read_to_string(partial.join("copy.tar")).unwrap(), "a backup");
        let failure = carried(folder, "copy.tar", sha256(b"another")).await.unwrap_err();
        assert!(failure.msg.contains("did not arrive intact") && !partial.exists(), "{}", failure.msg);
        let failure = carried(folder, "none", sha256(b"a backup")).await.unwrap_err();
        assert!(failure.msg.contains("there is no"), "{}", failure.msg);
    }

    #[tokio::test]
    async fn a_copy_longer_than_announced_does_not_fill_the_disk() {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path();
        std::fs::write(folder.join("copy.tar"), "a backup").unwrap();
        crate::program::install("/dev/stdin", &folder.join("bin/cat"), "#!/bin/sh\nexec yes\n");
        let failure = carried(folder, "copy.tar", sha256(b"a backup")).await.unwrap_err();
        assert!(
            failure.msg.contains("h1: download") && failure.msg.contains("expected 8 bytes, found "),
            "{}",
            failure.msg
        );
        assert!(!folder.join("h1.partial").exists());
    }
}
