//! Reads the files and their includes into directives, and the `Host` and `Match` lines between them.

use std::fmt;
use std::io::Read as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::conditions::Conditions;
use super::tokens::{at_home, with_variables};
use super::words::{self, Line};

/// The maximum size of one file in bytes. The largest known ssh_config files have some 100 KB; a device or a log named by mistake is larger.
const FILE_CAP: u64 = 1024 * 1024;
/// `READCONF_MAX_DEPTH` of OpenSSH 9.2.
const DEPTH: usize = 16;
/// The maximum number of files; it stops a glob that matches a whole disk.
const FILES: usize = 1000;

/// Where a setting is written: `path:line`, or the name of a variable with options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    name: Arc<str>,
    line: Option<usize>,
}

impl Origin {
    /// Returns an origin that has no lines.
    pub(crate) fn named(name: &str) -> Self {
        Self { name: Arc::from(name), line: None }
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)?;
        self.line.map_or(Ok(()), |line| write!(f, ":{line}"))
    }
}

/// One directive of a file, or one option of ssh(1).
#[derive(Clone, Debug)]
pub(crate) struct Directive {
    /// The keyword in lower case.
    pub(crate) keyword: String,
    /// The words after the keyword; there is at least one.
    pub(crate) words: Vec<String>,
    /// The text after the keyword, as it is written.
    pub(crate) rest: String,
    pub(crate) origin: Origin,
}

impl Directive {
    /// Parses a line; returns nothing for an empty line or a comment.
    ///
    /// # Errors
    /// What is wrong with the line.
    pub(crate) fn parse(line: &str, origin: &Origin) -> Result<Option<Self>, String> {
        match words::split(line)? {
            None => Ok(None),
            Some(Line { keyword, words, .. }) if words.is_empty() => Err(format!("{keyword} without a value")),
            Some(Line { keyword, words, rest }) => Ok(Some(Self { keyword, words, rest, origin: origin.clone() })),
        }
    }

    /// Returns the first word after the keyword.
    pub(crate) fn word(&self) -> &str {
        self.words.first().map_or("", String::as_str)
    }
}

/// A line of a file.
#[derive(Debug)]
pub(super) enum Entry {
    Directive(Directive),
    /// A `Host` line with its patterns, which decides about the lines up to the next `Host` or `Match` in its file.
    Host(Vec<String>),
    /// A `Match` line, which does the same.
    Match(Conditions, Origin),
    /// The lines of an included file.
    File(Vec<Entry>),
}

/// All lines of the files, which are read for every host.
#[derive(Debug, Default)]
pub(crate) struct Files {
    /// In the order in which OpenSSH reads them.
    pub(super) entries: Vec<Entry>,
    /// Whether a `Match final` asks for a second pass.
    pub(super) has_final: bool,
    read: usize,
    /// Whether the operator named the file.
    asked_for: bool,
}

impl Files {
    /// Reads the given file, or the user's and then the system's, as `ssh` does; `none` reads nothing.
    ///
    /// # Errors
    /// What is wrong, with `path:line`.
    pub(crate) fn read(given: Option<&Path>, home: &Path) -> Result<Self, String> {
        let mut files = Self { asked_for: given.is_some(), ..Self::default() };
        let (user, system) = (home.join(".ssh"), Path::new("/etc/ssh"));
        let paths = match given {
            Some(path) if [Path::new("none"), Path::new("/dev/null")].contains(&path) => Vec::new(),
            Some(path) => vec![(path.to_owned(), user.as_path())],
            None => vec![(user.join("config"), user.as_path()), (system.join("ssh_config"), system)],
        };
        for (path, base) in paths.into_iter().filter(|(path, _)| given.is_some() || path.exists()) {
            let file = files.file(&path, base, home, 0)?;
            files.entries.push(file);
        }
        Ok(files)
    }

    fn file(&mut self, path: &Path, base: &Path, home: &Path, depth: usize) -> Result<Entry, String> {
        if depth > DEPTH {
            return Err(format!("{}: more than {DEPTH} files include each other", path.display()));
        }
        self.read += 1;
        if self.read > FILES {
            return Err(format!("{}: more than {FILES} configuration files", path.display()));
        }
        let name: Arc<str> = Arc::from(path.to_string_lossy());
        let mut entries = Vec::new();
        for (index, line) in text(path, self.asked_for)?.lines().enumerate() {
            let origin = Origin { name: Arc::clone(&name), line: Some(index + 1) };
            let here = |why: String| format!("{origin}: {why}");
            let Some(directive) = Directive::parse(line, &origin).map_err(here)? else { continue };
            match directive.keyword.as_str() {
                "host" => entries.push(Entry::Host(directive.words)),
                "match" => {
                    let conditions = Conditions::parse(&directive.words).map_err(here)?;
                    self.has_final |= conditions.has_final();
                    entries.push(Entry::Match(conditions, origin));
                }
                "include" => {
                    for pattern in &directive.words {
                        for path in included(pattern, base, home).map_err(here)? {
                            let file = self.file(&path, base, home, depth + 1);
                            entries.push(file.map_err(|e| format!("{e}\n  included at {origin}"))?);
                        }
                    }
                }
                _ => entries.push(Entry::Directive(directive)),
            }
        }
        Ok(Entry::File(entries))
    }
}

/// Returns the files that an `Include` names, sorted by name.
fn included(pattern: &str, base: &Path, home: &Path) -> Result<Vec<PathBuf>, String> {
    let pattern = &with_variables(pattern, str::to_owned).map_err(|e| format!("Include {e}"))?;
    let path = base.join(at_home(pattern, home).map_err(|e| format!("Include {e}"))?);
    // As in glob(3), `*` does not match an editor's `.config.swp`. `ssh` reads nothing from a folder, or from a link that leads nowhere.
    let visible = glob::MatchOptions { require_literal_leading_dot: true, ..glob::MatchOptions::new() };
    let fault = |e: &dyn fmt::Display| format!("Include {pattern}: {e}");
    let paths = glob::glob_with(&path.to_string_lossy(), visible).map_err(|e| fault(&e))?;
    let files = paths.filter(|path| !path.as_ref().is_ok_and(|path| path.is_dir() || !path.exists()));
    files.take(FILES + 1).map(|path| path.map_err(|e| fault(&e))).collect()
}

/// Reads one file, which only its owner (quorate's user or root) may be able to write. A file that the operator named may also be writable by its
/// group, as in a checkout made with umask 002; `ssh` does not check the mode of such a file at all.
fn text(path: &Path, asked_for: bool) -> Result<String, String> {
    let fault = |e: &dyn fmt::Display| format!("{}: {e}", path.display());
    // `open` would block on a FIFO, so the file type is checked first.
    let meta = std::fs::metadata(path).map_err(|e| fault(&e))?;
    if !meta.is_file() {
        return Err(fault(&"not a regular file"));
    }
    let others = if asked_for { 0o002 } else { 0o022 };
    if meta.mode() & others != 0 {
        return Err(fault(&format!(
            "mode {:04o}: others may write it, so it is not trusted (run chmod go-w)",
            meta.mode() & 0o7777
        )));
    }
    if !asked_for && meta.uid() != 0 && meta.uid() != rustix::process::geteuid().as_raw() {
        return Err(fault(&format!("owned by uid {}, neither you nor root, so it is not trusted", meta.uid())));
    }
    let file = std::fs::File::open(path).map_err(|e| fault(&e))?;
    let mut bytes = Vec::new();
    file.take(FILE_CAP + 1).read_to_end(&mut bytes).map_err(|e| fault(&e))?;
    if bytes.len() as u64 > FILE_CAP {
        return Err(fault(&format!("larger than {FILE_CAP} bytes")));
    }
    if bytes.starts_with(b"\xff\xfe") || bytes.starts_with(b"\xfe\xff") {
        return Err(fault(&"the file is in UTF-16; save it as UTF-8"));
    }
    // `ssh` takes comments in any encoding.
    Ok(String::from_utf8_lossy(&bytes).trim_start_matches('\u{feff}').to_owned())
}
