//! Tests of files on the control machine: `is exists`, `is file`, `is directory` and others.

use std::io::Read as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use minijinja::value::Value;
use minijinja::{Environment, Error, ErrorKind};

use super::super::filters::paths::{expanded, with_variables};

type Test = fn(&Path) -> bool;

/// Each test with its names.
const TESTS: &[(&[&str], Test)] = &[
    (&["exists"], Path::exists),
    (&["file", "is_file"], Path::is_file),
    (&["directory", "is_dir"], Path::is_dir),
    (&["link", "is_link"], Path::is_symlink),
    (&["link_exists"], |path| path.symlink_metadata().is_ok()),
    (&["abs", "is_abs"], Path::is_absolute),
    (&["mount", "is_mount"], is_mount),
    (&["vaulted_file"], is_encrypted),
];

pub(super) fn add(env: &mut Environment<'static>) {
    for (names, test) in TESTS {
        for name in *names {
            env.add_test(*name, move |path: &Value| path_of(path).map(|path| test(&path)));
        }
    }
    for name in ["same_file", "is_same_file"] {
        env.add_test(name, |path: &Value, other: &Value| {
            let id = |path: PathBuf| {
                let fault = |error| Error::new(ErrorKind::InvalidOperation, format!("{}: {error}", path.display()));
                path.metadata().map(|data| (data.dev(), data.ino())).map_err(fault)
            };
            Ok::<_, Error>(id(path_of(path)?)? == id(path_of(other)?)?)
        });
    }
}

/// Returns a path with `~` and variables of the environment replaced.
fn path_of(value: &Value) -> Result<PathBuf, Error> {
    let text = value.as_str().ok_or_else(|| match value.is_undefined() {
        true => Error::from(ErrorKind::UndefinedError),
        false => Error::new(ErrorKind::InvalidOperation, "expected a path"),
    })?;
    Ok(PathBuf::from(expanded(&with_variables(text))))
}

/// Returns whether ansible-vault has encrypted a file.
fn is_encrypted(path: &Path) -> bool {
    let mut begin = Vec::new();
    let read = std::fs::File::open(path).and_then(|file| file.take(15).read_to_end(&mut begin));
    read.is_ok() && begin == b"$ANSIBLE_VAULT;"
}

/// Returns whether another file system begins at a path.
fn is_mount(path: &Path) -> bool {
    let Ok(own) = path.symlink_metadata() else { return false };
    if own.is_symlink() {
        return false;
    }
    let Ok(parent) = path.join("..").symlink_metadata() else { return false };
    own.dev() != parent.dev() || own.ino() == parent.ino()
}
