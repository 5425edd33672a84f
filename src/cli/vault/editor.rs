//! The operator's editor, on a decrypted copy that no other user can read and that is removed in any case.

use std::fs::{File, OpenOptions, Permissions};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use tempfile::TempDir;
use tokio::process::Command;
use tokio::signal::unix::{SignalKind, signal};
use zeroize::Zeroizing;

/// The type of a file system in memory (statfs(2), `TMPFS_MAGIC`).
const IN_MEMORY: u64 = 0x0102_1994;

/// Why a text was not edited.
#[derive(Debug)]
pub(super) enum EditError {
    /// A signal has ended the command.
    Stopped,
    /// The editor can't be run, or has failed.
    Failed(String),
}

/// Shows the text in the editor, and returns what the operator has made of it. The copy has the file's name, by which editors know its type.
/// `set` is the editor of Ansible's settings, over which `$EDITOR` takes precedence.
pub(super) fn edited(file: &Path, text: &[u8], set: Option<&str>) -> Result<Zeroizing<Vec<u8>>, EditError> {
    let failed =
        |error: io::Error| EditError::Failed(format!("cannot make the decrypted copy for the editor: {error}"));
    let folder = private_folder().map_err(failed)?;
    let copy = folder.path().join(file.file_name().unwrap_or("vault".as_ref()));
    let new = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&copy);
    new.and_then(|mut file| file.write_all(text)).map_err(failed)?;
    run(&copy, set)?;
    let mut bytes = Zeroizing::new(Vec::new());
    File::open(&copy).and_then(|mut file| file.read_to_end(&mut bytes)).map_err(failed)?;
    Ok(bytes)
}

/// Creates a folder that only we can enter, in memory if possible: a disk may keep what was removed.
fn private_folder() -> io::Result<TempDir> {
    let create = |parent: &Path| {
        let (mut builder, only_we) = (tempfile::Builder::new(), Permissions::from_mode(0o700));
        builder.prefix("quorate-vault-").permissions(only_we).tempdir_in(parent)
    };
    let own = std::env::var_os("XDG_RUNTIME_DIR").map(PathBuf::from);
    let places = own.into_iter().chain([PathBuf::from("/dev/shm")]);
    let in_memory = places.filter(|place| is_in_memory(place)).find_map(|place| create(&place).ok());
    in_memory.map_or_else(|| create(&std::env::temp_dir()), Ok)
}

fn is_in_memory(folder: &Path) -> bool {
    rustix::fs::statfs(folder).is_ok_and(|about| u64::try_from(about.f_type).is_ok_and(|kind| kind == IN_MEMORY))
}

/// Runs the editor on the file until it ends.
fn run(copy: &Path, set: Option<&str>) -> Result<(), EditError> {
    let editor = std::env::var("EDITOR").ok().filter(|editor| !editor.trim().is_empty());
    let editor = editor.unwrap_or_else(|| set.unwrap_or("vi").to_owned());
    let failed = |why: String| EditError::Failed(format!("the editor `{editor}` {why}; set EDITOR to another one"));
    let words = shlex::split(&editor).unwrap_or_default();
    let Some((program, arguments)) = words.split_first() else {
        return Err(failed("has an unclosed quote".to_owned()));
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| failed(format!("can't be waited for: {error}")))?;
    runtime.block_on(async {
        let caught = |kind| signal(kind).map_err(|error| failed(format!("can't be waited for: {error}")));
        // Uncaught, a signal would end this process and leave the copy. Those of the keyboard reach the editor too, which decides what they mean.
        let _of_keyboard = (caught(SignalKind::interrupt())?, caught(SignalKind::quit())?);
        let (mut end, mut hang_up) = (caught(SignalKind::terminate())?, caught(SignalKind::hangup())?);
        let mut child = Command::new(program)
            .args(arguments)
            .arg(copy)
            .kill_on_drop(true)
            .spawn()
            .map_err(|error| failed(format!("can't be started: {error}")))?;
        let status = tokio::select! {
            status = child.wait() => status.map_err(|error| failed(format!("can't be waited for: {error}")))?,
            _ = end.recv() => return Err(EditError::Stopped),
            _ = hang_up.recv() => return Err(EditError::Stopped),
        };
        if status.success() { Ok(()) } else { Err(failed(format!("failed ({status})"))) }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_copy_is_in_a_folder_of_our_own() {
        let folder = private_folder().unwrap();
        assert_eq!(std::fs::metadata(folder.path()).unwrap().permissions().mode() & 0o7777, 0o700);
        assert!(!is_in_memory(Path::new("/nowhere")));
    }
}
