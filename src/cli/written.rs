//! Files that commands write: complete, or not there at all.

use std::fs::{self, File, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, fchown};
use std::path::{Path, PathBuf};

use tempfile::{Builder, NamedTempFile};

use super::console;
use super::exit::Exit;
use crate::events::Fault;

/// Which other users may use a file that is written. One that exists keeps its owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Others {
    /// None, even if they could before.
    Never,
    /// The users who could read the file before; none if it is new.
    AsBefore,
    /// The users who could read the file before; if it is new, as with every new file, which the umask decides.
    AsUsual,
}

/// Writes a file for other programs, which see it complete at once; `-` is standard output. A missing folder is made. A pipe or a device is
/// written to directly.
pub(super) fn file(path: &Path, text: &str) -> Exit {
    if path == Path::new("-") {
        return console::answer(text);
    }
    let is_special = path.metadata().is_ok_and(|known| !known.is_file());
    let written = if is_special {
        fs::write(path, text)
    } else {
        path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| replace(path, text.as_bytes(), Others::AsUsual))
    };
    match written {
        Ok(()) => Exit::DONE,
        Err(error) => console::refuse(Fault::Disk, &format!("{} was not written: {error}", path.display())),
    }
}

/// Creates a temporary file that can take the place of this one; also returns the real path of the file, and its folder. Of a link, the target is replaced.
pub(super) fn beside(path: &Path) -> io::Result<(NamedTempFile, PathBuf, PathBuf)> {
    let path = fs::canonicalize(path).unwrap_or_else(|_| path.to_path_buf());
    let folder = match path.parent() {
        Some(folder) if !folder.as_os_str().is_empty() => folder.to_path_buf(),
        _ => PathBuf::from("."),
    };
    if !folder.try_exists()? {
        return Err(io::Error::new(io::ErrorKind::NotFound, format!("there is no folder {}", folder.display())));
    }
    Ok((Builder::new().prefix(".quorate-").tempfile_in(&folder)?, path, folder))
}

/// Replaces a file: either all of it is new afterwards, or nothing.
pub(super) fn replace(path: &Path, bytes: &[u8], others: Others) -> io::Result<()> {
    let (mut new, path, folder) = beside(path)?;
    new.write_all(bytes)?;
    if let Ok(before) = fs::metadata(&path) {
        let about = new.as_file().metadata()?;
        if (before.uid(), before.gid()) != (about.uid(), about.gid()) {
            fchown(new.as_file(), Some(before.uid()), Some(before.gid()))?;
        }
        let mask = if others == Others::Never { 0o700 } else { 0o7777 };
        new.as_file().set_permissions(Permissions::from_mode(before.mode() & mask))?;
    } else if others == Others::AsUsual {
        // Only a new file shows what the umask leaves.
        let usual = Builder::new().permissions(Permissions::from_mode(0o666)).tempfile_in(&folder)?;
        new.as_file().set_permissions(usual.as_file().metadata()?.permissions())?;
    }
    new.as_file().sync_all()?;
    new.persist(&path).map_err(|error| error.error)?;
    File::open(folder)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_users_may_read_a_new_file_as_the_umask_allows() {
        let folder = tempfile::tempdir().unwrap();
        let (usual, written) = (folder.path().join("a"), folder.path().join("b"));
        fs::write(&usual, "").unwrap();
        replace(&written, b"x", Others::AsUsual).unwrap();
        let mode = |path: &Path| fs::metadata(path).unwrap().mode();
        assert_eq!(mode(&written), mode(&usual));
        fs::set_permissions(&written, Permissions::from_mode(0o640)).unwrap();
        replace(&written, b"y", Others::AsUsual).unwrap();
        assert_eq!((mode(&written) & 0o7777, fs::read(&written).unwrap()), (0o640, b"y".to_vec()));
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2);
    }
}
