//! Reads the files and their includes into one list of directives, each with the `Host` lines above it.

use std::fmt;
use std::io::Read as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use wildmatch::WildMatch;

use super::apply::with_variables;
use super::words;

/// The maximum size of one file in bytes. The largest known ssh_config files have some 100 KB; a device or a log named by mistake is larger.
const FILE_CAP: u64 = 1024 * 1024;
/// `READCONF_MAX_DEPTH` of OpenSSH 9.2.
const DEPTH: usize = 16;
/// The maximum number of files; it stops a glob that matches a whole disk.
const FILES: usize = 1000;

/// A line of a file; shown as `path:line`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FileLine {
    path: Arc<Path>,
    line: usize,
}

impl fmt::Display for FileLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.path.display(), self.line)
    }
}

/// One directive.
#[derive(Clone, Debug)]
pub(super) struct Directive {
    /// The keyword in lower case.
    pub(super) keyword: String,
    /// The words after the keyword.
    pub(super) words: Vec<String>,
    /// The file and line of the directive.
    pub(super) place: FileLine,
    /// The `Host` lines that the directive is under, including those of each file; all must match.
    scope: Vec<Arc<Patterns>>,
    /// Whether the directive is under `Match final`, which counts only after all others.
    last: bool,
}

impl Directive {
    /// Whether the directive applies to this host, named as on the command line of `ssh`.
    pub(super) fn applies(&self, host: &str) -> bool {
        self.scope.iter().all(|p| p.matches(host))
    }
}

/// The patterns of a `Host` line.
#[derive(Debug)]
struct Patterns(Vec<(bool, WildMatch)>);

impl Patterns {
    fn of(words: &[String]) -> Self {
        let pattern = |w: &String| match w.strip_prefix('!') {
            Some(rest) => (true, WildMatch::new(rest)),
            None => (false, WildMatch::new(w)),
        };
        Self(words.iter().map(pattern).collect())
    }

    /// Whether a pattern matches and no negated pattern does.
    fn matches(&self, host: &str) -> bool {
        let mut hits = self.0.iter().filter(|(_, p)| p.matches(host)).peekable();
        hits.peek().is_some() && !hits.any(|(negated, _)| *negated)
    }
}

/// All directives of the files, which are read for every host.
#[derive(Debug, Default)]
pub(crate) struct Files {
    /// In the order in which OpenSSH reads them; the first value wins.
    pub(super) directives: Vec<Directive>,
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
        let mut files = Self::default();
        let user_base = home.join(".ssh");
        match given {
            Some(path) if [Path::new("none"), Path::new("/dev/null")].contains(&path) => {}
            Some(path) => {
                files.asked_for = true;
                files.file(path, &user_base, home, &[], 0)?;
            }
            None => {
                let system = Path::new("/etc/ssh");
                for (path, base) in
                    [(user_base.join("config"), user_base.as_path()), (system.join("ssh_config"), system)]
                {
                    if path.exists() {
                        files.file(&path, base, home, &[], 0)?;
                    }
                }
            }
        }
        // ssh reads the files a second time for `Match final`; earlier values still win.
        files.directives.sort_by_key(|directive| directive.last);
        Ok(files)
    }

    fn file(
        &mut self,
        path: &Path,
        base: &Path,
        home: &Path,
        outer: &[Arc<Patterns>],
        depth: usize,
    ) -> Result<(), String> {
        if depth > DEPTH {
            return Err(format!("{}: more than {DEPTH} files include each other", path.display()));
        }
        self.read += 1;
        if self.read > FILES {
            return Err(format!("{}: more than {FILES} configuration files", path.display()));
        }
        let text = text(path, self.asked_for)?;
        let shared: Arc<Path> = Arc::from(path);
        let (mut scope, mut last) = (outer.to_vec(), false);
        for (index, line) in text.lines().enumerate() {
            let place = FileLine { path: Arc::clone(&shared), line: index + 1 };
            let Some((keyword, words)) = words::split(line).map_err(|e| format!("{place}: {e}"))? else { continue };
            match (keyword.as_str(), words.as_slice()) {
                (_, []) => return Err(format!("{place}: {keyword} without a value")),
                ("host", patterns) => {
                    (scope, last) = (outer.to_vec(), false);
                    scope.push(Arc::new(Patterns::of(patterns)));
                }
                ("match", [all]) if all.eq_ignore_ascii_case("all") => (scope, last) = (outer.to_vec(), false),
                // Red Hat's own file starts with this.
                ("match", [first, all]) if is_final(first) && all.eq_ignore_ascii_case("all") => {
                    (scope, last) = (outer.to_vec(), true);
                }
                ("match", _) => {
                    return Err(format!(
                        "{place}: Match is not supported (only `Match all` and `Match final all`); use Host, or name another file with -F"
                    ));
                }
                ("include", patterns) => {
                    for pattern in patterns {
                        for included in included(pattern, base, home).map_err(|e| format!("{place}: {e}"))? {
                            self.file(&included, base, home, &scope, depth + 1)
                                .map_err(|e| format!("{e}\n  included at {place}"))?;
                        }
                    }
                }
                _ => self.directives.push(Directive { keyword, words, place, scope: scope.clone(), last }),
            }
        }
        Ok(())
    }
}

fn is_final(word: &str) -> bool {
    word.eq_ignore_ascii_case("final")
}

/// Returns the files that an `Include` names, sorted by name.
fn included(pattern: &str, base: &Path, home: &Path) -> Result<Vec<PathBuf>, String> {
    let pattern = &with_variables(pattern, str::to_owned).map_err(|e| format!("Include {e}"))?;
    let path = match pattern.strip_prefix("~/") {
        Some(rest) => home.join(rest),
        None if pattern.starts_with('~') => return Err(format!("Include {pattern}: only ~/ is expanded")),
        None => base.join(pattern),
    };
    // As in glob(3), `*` does not match an editor's `.config.swp`. `ssh` reads nothing from a folder.
    let visible = glob::MatchOptions { require_literal_leading_dot: true, ..glob::MatchOptions::new() };
    let fault = |e: &dyn fmt::Display| format!("Include {pattern}: {e}");
    let paths = glob::glob_with(&path.to_string_lossy(), visible).map_err(|e| fault(&e))?;
    let files = paths.filter(|path| !path.as_ref().is_ok_and(|path| path.is_dir()));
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
    let mut text = String::new();
    file.take(FILE_CAP + 1).read_to_string(&mut text).map_err(|e| fault(&e))?;
    if text.len() as u64 > FILE_CAP {
        return Err(fault(&format!("larger than {FILE_CAP} bytes")));
    }
    Ok(text)
}
