//! Paths on this machine as an operator writes them.

use std::path::{Path, PathBuf};

/// Resolves a path: a leading `~/` is the home folder, and a relative path begins at `folder`.
#[must_use]
pub fn written_path(folder: &Path, text: &str) -> PathBuf {
    match (text.strip_prefix("~/"), std::env::home_dir()) {
        (Some(below), Some(home)) => home.join(below),
        _ => folder.join(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_at_home_absolute_or_in_the_folder() {
        let at = |text: &str| written_path(Path::new("/books"), text);
        assert_eq!(at("a/b"), Path::new("/books/a/b"));
        assert_eq!(at("/a"), Path::new("/a"));
        assert_eq!(at("~/a"), std::env::home_dir().unwrap().join("a"));
        assert_eq!(at("~other/a"), Path::new("/books/~other/a"));
    }
}
