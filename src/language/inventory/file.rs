//! Input files, which other users should not be able to change, and which are only read up to a maximum size.

use std::fs::File;
use std::io::Read as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::encoding::{text_of, with_line_feeds};
use super::rules::Rules;
use super::warning::Warning;
use super::{Place, Problem, Source, nearest};

/// The maximum size of an inventory or variables file: 10 000 hosts with 20 variables each take about 5 MiB.
pub(super) const MOST_BYTES: u64 = 16 * 1024 * 1024;

/// The maximum depth of nested folders; otherwise a link to a parent folder would never end.
pub(super) const FOLDER_DEPTH: usize = 16;

/// The start of each message about a file that every user can change.
const EVERY_USER: &str = "every user on this machine";

/// Why an inventory, or one of its sources, can't be used.
#[derive(Debug, thiserror::Error)]
pub enum InventoryError {
    /// Its text is wrong at these places, of which there is at least one.
    #[error("{}", .0.first().map_or_else(String::new, ToString::to_string))]
    Text(Vec<Problem>),
    /// A file as a whole is wrong.
    #[error("{}: {message}", path.display())]
    File {
        /// The file or folder.
        path: PathBuf,
        /// What is wrong with it.
        message: String,
        /// What to do about it.
        help: Option<String>,
    },
    /// A file or folder can't be read.
    #[error("{}: {source}", path.display())]
    Read {
        /// The file or folder.
        path: PathBuf,
        /// The error from the operating system.
        source: std::io::Error,
    },
}

impl InventoryError {
    pub(super) fn file(path: &Path, message: impl Into<String>, help: impl Into<String>) -> Self {
        Self::File { path: path.to_path_buf(), message: message.into(), help: Some(help.into()) }
    }

    /// Reports a source that does not exist.
    #[must_use]
    pub fn missing(source: &Path) -> Self {
        let help = match meant(source) {
            Some(near) => format!("did you mean `{}`?", near.strip_prefix(".").unwrap_or(&near).display()),
            None => "a host list needs a comma, even for one host: `-i h1,`".to_owned(),
        };
        Self::file(source, "no such inventory file or folder", help)
    }

    pub(super) fn read(path: &Path) -> impl FnOnce(std::io::Error) -> Self {
        let path = path.to_path_buf();
        move |source| Self::Read { path, source }
    }
}

impl From<Problem> for InventoryError {
    fn from(problem: Problem) -> Self {
        Self::Text(vec![problem])
    }
}

/// Reads one file: its text as it is, which may be encrypted, without a byte order mark.
///
/// # Errors
/// A file that is not a plain file, that is larger than 16 MiB, or that is not UTF-8. In comment lines of an INI file (`comments_may_be_odd`),
/// bytes that are not UTF-8 are accepted, as in Ansible. Unless the rules are lenient, a file that other users can write to.
pub(super) fn read(
    path: &Path,
    comments_may_be_odd: bool,
    rules: &Rules,
    warnings: &mut Vec<Warning>,
) -> Result<Arc<Source>, InventoryError> {
    let file = open(path)?;
    let about = file.metadata().map_err(InventoryError::read(path))?;
    match refuse_writable_by_others(path, about.permissions().mode()) {
        Ok(()) => {}
        Err(error) if !rules.is_lenient => return Err(error),
        // If one file is open to all, most are.
        Err(_) if warnings.iter().any(|known| known.message.contains(EVERY_USER)) => {}
        Err(error) => warnings.push(Warning { message: error.to_string(), place: None }),
    }
    let mut bytes = Vec::new();
    file.take(MOST_BYTES + 1).read_to_end(&mut bytes).map_err(InventoryError::read(path))?;
    if bytes.len() as u64 > MOST_BYTES {
        let message = format!("larger than {} MiB", MOST_BYTES >> 20);
        return Err(InventoryError::file(path, message, "split it into several files in one folder"));
    }
    Ok(Source::new(path, text_from(path, bytes, comments_may_be_odd)?))
}

/// Returns whether a file is a script or a compiled program that may be run.
///
/// # Errors
/// The file can't be read, or is a program that other users can change.
pub(super) fn is_program(path: &Path) -> Result<bool, InventoryError> {
    let about = std::fs::metadata(path).map_err(InventoryError::read(path))?;
    let mode = about.permissions().mode();
    if !about.is_file() || mode & 0o111 == 0 {
        return Ok(false);
    }
    let mut start = Vec::new();
    open(path)?.take(4).read_to_end(&mut start).map_err(InventoryError::read(path))?;
    if !start.starts_with(b"#!") && start != b"\x7fELF" {
        return Ok(false);
    }
    refuse_writable_by_others(path, mode).map(|()| true)
}

/// Opens a file, or a pipe that this process was given. A named pipe is refused, since it may never get a writer.
fn open(path: &Path) -> Result<File, InventoryError> {
    let about = std::fs::metadata(path).map_err(InventoryError::read(path))?;
    if about.is_file() || ["/dev/stdin", "/dev/fd", "/proc/self/fd"].iter().any(|given| path.starts_with(given)) {
        return File::open(path).map_err(InventoryError::read(path));
    }
    Err(InventoryError::file(path, "not a plain file", "give a file, a folder or a host list such as `h1,h2,`"))
}

/// Refuses a file that users other than its owner and group can write to or replace.
///
/// Anyone who can write to the inventory decides which hosts are changed, and as which user.
fn refuse_writable_by_others(path: &Path, mode: u32) -> Result<(), InventoryError> {
    const OTHERS_WRITE: u32 = 0o002;
    const STICKY: u32 = 0o1000;
    if mode & OTHERS_WRITE != 0 {
        let help = format!("run `chmod o-w {}`", path.display());
        return Err(InventoryError::file(path, format!("{EVERY_USER} can write to this file"), help));
    }
    let folder = match path.parent() {
        Some(folder) if !folder.as_os_str().is_empty() => folder,
        _ => Path::new("."),
    };
    let mode = std::fs::metadata(folder).map_err(InventoryError::read(folder))?.permissions().mode();
    // In a sticky folder such as /tmp, users can't replace each other's files.
    if mode & OTHERS_WRITE != 0 && mode & STICKY == 0 {
        let help = format!("run `chmod o-w {}`", folder.display());
        return Err(InventoryError::file(path, format!("{EVERY_USER} can replace files in its folder"), help));
    }
    Ok(())
}

fn text_from(path: &Path, bytes: Vec<u8>, comments_may_be_odd: bool) -> Result<String, InventoryError> {
    let bytes = match text_of(bytes) {
        Ok(text) => return Ok(with_line_feeds(text)),
        Err(odd) => odd.into_bytes(),
    };
    let text = String::from_utf8_lossy(&bytes).into_owned();
    let source = Source::new(path, text.clone());
    let mut start = 0;
    for line in bytes.split_inclusive(|byte| *byte == b'\n') {
        let shown = String::from_utf8_lossy(line);
        let comment = comments_may_be_odd && (line.starts_with(b"#") || line.starts_with(b";"));
        if let (Err(fault), false) = (std::str::from_utf8(line), comment) {
            let at = start + fault.valid_up_to();
            let place = Place::new(&source, at, at + char::REPLACEMENT_CHARACTER.len_utf8());
            return Err(Problem::new(&place, "not UTF-8 text").help("save the file as UTF-8").into());
        }
        start += shown.len();
    }
    Ok(text)
}

/// Returns whether a source is a host list and not a path.
#[doc(hidden)]
#[must_use]
pub fn is_host_list(source: &Path) -> bool {
    source.to_string_lossy().contains(',') && !source.exists()
}

/// Returns the paths in a folder, in the byte order of their names.
pub(super) fn sorted(folder: &Path) -> Result<Vec<PathBuf>, InventoryError> {
    let entries = std::fs::read_dir(folder).map_err(InventoryError::read(folder))?;
    let mut paths = Vec::new();
    for entry in entries {
        paths.push(entry.map_err(InventoryError::read(folder))?.path());
    }
    paths.sort_by(|a, b| a.file_name().cmp(&b.file_name()));
    Ok(paths)
}

/// Returns the file or folder beside a missing one that has nearly the same name.
pub(super) fn meant(missing: &Path) -> Option<PathBuf> {
    let folder = Path::new(".").join(missing.parent()?);
    let paths = sorted(&folder).ok()?;
    let names = paths.iter().filter_map(|path| path.file_name()?.to_str());
    nearest(missing.file_name()?.to_str()?, names).map(|name| folder.join(name))
}
